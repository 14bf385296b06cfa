"""Every form of output of every command shows the same omissions, and doubts by the verdict."""

import html
import json
import re
import typing
from importlib import import_module
from pathlib import Path
from xml.etree import ElementTree

import pytest

from quorate.api.catalog.registry import find
from quorate.api.judging.bisection import BisectStepResult
from quorate.api.running.instances import build
from quorate.checkers.code.stress.run import StressRunResult
from quorate.checkers.result import SecondOpinion
from quorate.checkers.specs.review.result import ClaimStrength, ClaimStrengthRating, ReviewResult
from quorate.checkers.specs.second_opinion.background import BackgroundCrossCheck
from quorate.cli.commands.table import COMMANDS, load_command
from quorate.cli.explore_server.questions import ExploreOptions, WebUiRequest
from quorate.cli.explore_server.server import ExploreServer
from quorate.cli.explore_server.session import ExploreSession
from quorate.cli.terminal import screen
from quorate.support.omissions import Cause, OmissionKind, Variant, omission_keys
from quorate.support.results import CommandResult
from quorate.tests.depth import quick_cases
from quorate.traces import Trace, TraceMeta, itf
from quorate.traces.trace import Outcome

pytest_plugins = "pytester"

# Compiled code copies at `self.saved = self.items`, no step can `overflow`, and the adapter hides
# `saved`. Without a second opinion, as in all tests, nothing rules out that Python shares the list.
SPEC = """
from quorate.harness import Control
from quorate.language import Spec, invariant, request, require


class Shelf(Spec):
    items: list[int] = []
    saved: list[int] = []

    @request
    def add(self) -> None:
        require(len(self.items) < 2)
        self.items.append(1)

    @request
    def save(self) -> None:
        self.saved = self.items

    @request
    def overflow(self) -> None:
        require(len(self.items) > 2)
        self.items = NOTHING

    @invariant
    def saved_is_older(self) -> bool:
        return len(self.saved) <= len(self.items)


NOTHING = []


class Session:
    def __init__(self):
        self.items = []

    def apply(self, label, before, after):
        self.items += [1] * (label.action == "add")

    def project(self):
        return {"items": list(self.items)}

    def close(self): ...


class Adapter:
    control = Control.IN_PROCESS

    def start(self, parameters, flaws):
        return Session()
"""
MANIFEST = """
[model]
name = "shelf"
spec = "shelf:Shelf"
title = "A shelf"

[[instances]]
name = "small"
parameters = {}

[[implementations]]
name = "code"
adapter = "shelf:Adapter"
"""
SHARED = {("aliased_object", "items"), ("aliased_object", "saved")}
OF_SPEC = {*SHARED, ("untaken_action", "overflow")}
HIDDEN = {("hidden_state", "saved")}
OF_CODE = {*SHARED, *HIDDEN, ("undriven_action", "overflow")}


def a_run():
    """Write a trace without a claim."""

    instance = build(find("shelf.py"), {}, ())
    evaluator = instance.evaluator()
    (first,) = evaluator.initial_states()
    step = next(iter(evaluator.successors(first)))
    trace = Trace(("items", "saved"), (first, step.target), (step.label,), TraceMeta("shelf.py"))
    itf.write(trace, "run.itf.json", instance.ir, instance.universe)


def a_log():
    Path("log").write_text('{"event": "add", "state": {"items": [1]}}\n')


def a_cut_history():
    events = ({"process": 0, "type": x, "f": "write", "value": 1} for x in ("invoke", "ok"))
    Path("history").write_text("".join(f"{json.dumps(one)}\n" for one in events) + '{"proc')


def a_program():
    Path("program.py").write_text("async def main(): ...\n")


def some_rates():
    Path("rates.toml").write_text('[rates]\nadd = "1 s"\nsave = "1 s"\noverflow = "1 s"\n')


def no_mutants():
    return {"quorate.checkers.specs.mutation.judging.judge_mutants": lambda *_, **__: ()}


def a_run_without_faults():
    def run(setup, faults, folder):
        (folder / "history.jsonl").touch()
        return StressRunResult(folder)

    return {"quorate.checkers.code.stress.search.run": run}


def a_version_without_a_result():
    a_run()
    Path("manifest.toml").write_text(f'{MANIFEST}package = "shelves"\n')
    tried = {
        "code@1": BisectStepResult(None, Outcome.ADAPTER_ERROR, ""),
        "code@2": BisectStepResult(True, Outcome.REPRODUCED, ""),
    }
    return {
        "quorate.api.functions.bisect.versions": lambda _: ("1", "2"),
        "quorate.api.functions.bisect._attempt": lambda _, against: tried[against],
    }


# command: its words, the kinds and subjects of its doubts, and a function that writes its inputs
# and may return stand-ins for what takes long
SCENARIOS = {
    "check": ("shelf.py", OF_SPEC, None),
    "conform": ("shelf.py", OF_CODE, None),
    "replay": ("run.itf.json --against code", HIDDEN, a_run),
    "ci": ("", OF_SPEC | OF_CODE, None),
    "report": ("--trials 0", OF_SPEC | OF_CODE, None),
    "validate": ("log --model shelf.py", {*SHARED, ("unlogged_state", "saved")}, a_log),
    "histories": (
        "history --model register --drop-cut-line",
        {("unobserved_writes", "")},
        a_cut_history,
    ),
    "interleave": (
        "program.py:main --fault reset --schedules 3 --time-limit 600 --workers 1",
        {("ineffective_fault", "reset")},
        a_program,
    ),
    "stress": ("raft --faults crash", {("ineffective_fault", "crash")}, a_run_without_faults),
    "measure": ("shelf.py --rates rates.toml --reach saved_is_older", SHARED, some_rates),
    "mutate": ("shelf", {*SHARED, ("no_mutant", "")}, no_mutants),
    "review": ("shelf --time-limit 600", SHARED, None),
    "bisect": (
        "run.itf.json --package shelves --model shelf",
        {("unjudged_version", "1")},
        a_version_without_a_result,
    ),
    "import": ("run.itf.json --model shelf.py", SHARED, a_run),
    "export": ("shelf.py --to tla", SHARED, None),
    "infer": ("shelf.py", SHARED, None),
}
WITHOUT_DOUBTS = {
    "list": "it describes models, and judges none",
    "tlc": "it has none of our forms of output; tests/cli/tlc compares its omissions",
    "init": "it writes files",
    "manual": "it prints a page",
    "translate": "it writes a file, and judges nothing",
    "serve": "it runs a node, and judges nothing",
    "cluster": "it runs nodes, and judges nothing",
    "resolve": "it guesses nothing: a transaction that the logs do not decide is its verdict",
}
"""The commands that cannot have a doubt, each with the reason."""

FIXTURES = {
    "check_spec": ('check_spec("shelf.py:Shelf")', "check"),
    "check_instance": ("check_instance()", "check"),
    "check_code": ('check_code("shelf.py:Shelf")', "conform"),
    "replay_corpus": ('replay_corpus("run.itf.json", against="code")', "replay"),
    "check_history": ('check_history("history", "register", drop_cut_line=True)', "histories"),
}


def write_project(prepare):
    Path("shelf.py").write_text(SPEC)
    Path("manifest.toml").write_text(MANIFEST)
    Path("pyproject.toml").write_text('[tool.quorate]\nmanifests = ["manifest.toml"]\n')
    return (prepare and prepare()) or {}


def wordings(name):
    """The variants of a kind, and the kind itself unless it has no sentence of its own."""
    kind = OmissionKind[name.upper()]
    variants = [one for one in Variant if one.kind is kind]
    return variants if variants and kind.template == "{}" else [kind, *variants]


def unshown(doubts, text):
    """The doubts that a text does not tell: with their own words, and perhaps further subjects."""

    def is_shown(kind, subject):
        before, _, after = map(re.escape, kind.template.partition("{}"))
        return re.search(rf"doubt: .*{before}[^;\n]*{re.escape(subject)}[^;\n]*{after}", text)

    return {one for one in doubts if not any(is_shown(kind, one[1]) for kind in wordings(one[0]))}


def unlisted(omissions, text):
    """The entries of the JSON that no line of a text has, with their words and their cause."""

    def is_listed(omission, kind):
        words = [*kind.template.split("{}"), omission["subject"]]
        if omission["class"] == "information":
            words.append(f"[{Cause(omission['cause'])}]")
        lines = text.replace("`", "").splitlines()
        return any(all(word.replace("`", "") in line for word in words) for line in lines)

    return [
        one["text"]
        for one in omissions
        if not any(is_listed(one, kind) for kind in wordings(one["kind"]))
    ]


def whole_text(option, text):
    """All the words of a file, with a line for each item."""
    if option == "--sarif":
        notes = json.loads(text)["runs"][0]["invocations"][0]["toolExecutionNotifications"]
        return "\n".join([of_sarif(text), *(note["message"]["text"] for note in notes)])
    return html.unescape(re.sub("<[^>]*>", "", text.replace("<li", "\n<li"))).replace("\\", "")


@pytest.fixture
def results(monkeypatch):
    """The omissions of each result that a terminal is given, as the JSON has them."""
    found = []
    with_limits = screen._with_limits

    def noting(parts, result):
        keys = omission_keys(result.omissions)
        found.append(keys["doubts"] + keys["limits"])
        return with_limits(parts, result)

    monkeypatch.setattr(screen, "_with_limits", noting)
    return found


def below_the_verdict(text):
    lines = text.splitlines()[1:]
    return "\n".join(lines[: next((n for n, x in enumerate(lines) if x[:6] != "doubt:"), None)])


def of_junit(text):
    return "\n".join(one.text for one in ElementTree.fromstring(text).iterfind(".//testcase/*"))


def of_sarif(text):
    results = json.loads(text)["runs"][0]["results"]
    return "\n".join(one["message"]["text"] for one in results if one["level"] == "warning")


def of_markdown(text):
    return "\n".join(text.split("\n\n")[:2]).replace("\\", "")


def of_page(text):
    """The first screen: what stands above the page's first table or fold."""
    top = re.split("<table|<details", text.partition("<body")[2] or text)[0]
    return html.unescape(re.sub("<[^>]*>", "", top.replace("<li", "\n<li")))


FILES = {
    "--junit": of_junit,
    "--sarif": of_sarif,
    "--markdown": of_markdown,
    "--html": of_page,
    "--out": of_page,
}


def test_every_command_has_a_scenario():
    assert {*SCENARIOS, *WITHOUT_DOUBTS, "explore"} == {*COMMANDS}  # a server: see below


@pytest.mark.slow
@pytest.mark.parametrize("name", [name for name in COMMANDS if not COMMANDS[name].is_foreign])
def test_a_command_returns_the_one_result(name):
    command = import_module(f".{COMMANDS[name].module}", "quorate.cli.commands").command
    returned = typing.get_type_hints(command.__wrapped__)["return"]
    assert issubclass(typing.get_origin(returned) or returned, CommandResult)


@quick_cases("bisect")
@pytest.mark.parametrize("name", SCENARIOS)
def test_every_form_shows_every_omission(name, quorate, monkeypatch, results):
    words, doubts, prepare = SCENARIOS[name]
    for target, stand_in in write_project(prepare).items():
        monkeypatch.setattr(target, stand_in)
    options = {word for one in load_command(name).params for word in one.opts}
    files = [one for one in FILES if one in options and (one != "--out" or name == "report")]
    writing = [word for one in {*files, "--json"} & options for word in (one, one.lstrip("-"))]
    ran = quorate(name, *words.split(), *writing)
    assert ran.status in (0, 3), ran
    forms = {"terminal": below_the_verdict(ran.err if name == "export" else ran.out)}
    forms |= {one: FILES[one](Path(one.lstrip("-")).read_text()) for one in files}
    (omissions,) = results
    for option in files:
        text = whole_text(option, Path(option.lstrip("-")).read_text())
        assert unlisted(omissions, text) == [], option
    if "-v" in options:
        assert unlisted(omissions, quorate(name, *words.split(), "-v").out) == []
    else:
        assert unlisted(omissions, ran.out + ran.err) == []
    if "--json" in options:
        document = json.loads(Path("json").read_text())
        assert document["doubts"] + document["limits"] == omissions
        found = document["doubts"]
        assert {(one["kind"], one["subject"]) for one in found} == doubts
        assert all(one["remedy"] for one in found)
    if "-q" in options:
        (forms["-q"],) = quorate(name, *words.split(), "-q").out.splitlines()
    if name == "ci":  # from the cache, by now
        monkeypatch.setenv("GITHUB_ACTIONS", "true")
        annotations = "\n".join(re.findall("::(?:warning|notice) .*", quorate(name).out))
        assert unlisted(omissions, annotations.replace("%0A", "\n")) == []
        forms["annotations"] = "\n".join(re.findall("::warning file=.*", annotations))
    missing = {form: unshown(doubts, text) for form, text in forms.items()}
    assert missing == {form: set() for form in forms}


@pytest.mark.slow
@pytest.mark.parametrize("fixture", FIXTURES)
def test_pytest_shows_every_omission(fixture, quorate, pytester, monkeypatch):
    call, name = FIXTURES[fixture]
    words, doubts, prepare = SCENARIOS[name]
    monkeypatch.delenv("PYTEST_XDIST_WORKER", raising=False)
    monkeypatch.setenv("COLUMNS", "1000")
    write_project(prepare)
    document = quorate(name, *words.split(), "--json", "-").json
    omissions = document["doubts"] + document["limits"]
    marked = 'import pytest\n@pytest.mark.quorate("manifest.toml")\n'
    pytester.makepyfile(f"{marked}def test_it({fixture}):\n    {call}\n")
    ran = pytester.runpytest_inprocess("-v", "-W", "ignore", "--junitxml=junit.xml")
    ran.assert_outcomes(failed=1)
    assert unshown(doubts, "\n".join(one for one in ran.outlines if one[:6] == "FAILED")) == set()
    properties = ElementTree.parse("junit.xml").iterfind(".//property")
    assert unshown(doubts, "\n".join(one.get("value") for one in properties)) == set()
    assert unlisted(omissions, "\n".join(ran.outlines)) == []
    assert unlisted(omissions, html.unescape(Path("junit.xml").read_text())) == []


@pytest.mark.slow
def test_ci_has_the_omissions_of_check_and_conform(quorate):
    def omitted(*words):
        document = quorate(*words, "--json", "-").json
        return {(x["kind"], x["subject"]) for x in document["doubts"] + document["limits"]}

    write_project(None)
    assert omitted("ci") == omitted("check", "shelf") | omitted("conform", "shelf")


def accept(kind, keys):
    entry = f'[[accepted_doubts]]\nkind = "{kind}"\nbecause = "It is known."\n{keys}\n'
    others = (
        f'[[accepted_doubts]]\nkind = "{other}"\nbecause = "It is beside the point."\n'
        for other in ("aliased_object", "undriven_action")
    )
    Path("manifest.toml").write_text("".join([MANIFEST, entry, *others]))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "kind", "keys", "is_accepted"),
    [
        ("check", "untaken_action", 'instances = ["small"]', True),
        ("check", "untaken_action", 'implementation = "code"', False),
        ("conform", "hidden_state", 'implementation = "code"', True),
        ("replay", "hidden_state", 'implementation = "code"', True),
        ("replay", "hidden_state", 'subjects = ["items"]', False),
        ("replay", "library_state", "", False),  # retired
    ],
)
def test_a_command_shows_an_accepted_doubt_as_such(name, kind, keys, is_accepted, quorate):
    words, _, prepare = SCENARIOS[name]
    write_project(prepare)
    accept(kind, keys)
    ran = quorate(name, *words.split(), "-v")
    assert (ran.status, "It is known." in ran.out) == (0, is_accepted)


@pytest.mark.slow
def test_the_fixtures_show_an_accepted_doubt_as_such(pytester, monkeypatch):
    monkeypatch.delenv("PYTEST_XDIST_WORKER", raising=False)
    write_project(a_run)
    accept("hidden_state", 'implementation = "code"')
    names = "check_code", "replay_corpus"
    pytester.makepyfile("".join(f"def test_{x}({x}): {FIXTURES[x][0]}\n" for x in names))
    ran = pytester.runpytest_inprocess("-q", "-W", "ignore", "-W", "error:code")
    ran.assert_outcomes(passed=2)
    told = [line for line in ran.outlines if "not compared: saved" in line]
    assert ["accepted doubt" in line for line in told] == [True, True]


@pytest.mark.slow
def test_the_marker_interleave_shows_every_doubt(pytester, monkeypatch):
    monkeypatch.delenv("PYTEST_XDIST_WORKER", raising=False)
    marked = '@pytest.mark.interleave(schedules=3, workers=1, time_limit=600, faults=["reset"])'
    pytester.makepyfile(f"import pytest\n{marked}\nasync def test_it(): ...")
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    ran = pytester.runpytest_subprocess("-q", "-W", "error", "-p", "quorate.cli.plugin")
    ran.assert_outcomes(failed=1)
    assert unshown(SCENARIOS["interleave"][1], "\n".join(ran.outlines)) == set()


def test_explore_shows_every_doubt_on_its_page_and_in_the_terminal(quorate, monkeypatch):
    write_project(None)
    monkeypatch.setattr(ExploreServer, "serve_forever", lambda _: None)
    ran = quorate("explore", "shelf.py")
    session = ExploreSession(ExploreOptions("shelf.py", None, (), (), None, Path(), 600))
    page = session.answer(WebUiRequest("view", whole=True))["note"]
    assert (ran.status, unshown(SHARED, ran.err), unshown(SHARED, page)) == (0, set(), set())


@pytest.mark.slow
def test_the_first_screen_of_a_report_has_the_doubts_of_figures_only(quorate, monkeypatch):
    write_project(None)
    rating = ClaimStrengthRating("saved_is_older", "small", ClaimStrength.UNDECIDED, "no time")
    undecided = ReviewResult("shelf", ("small",), ratings=(rating,))
    monkeypatch.setattr("quorate.checkers.specs.review.engine.review", lambda *_, **__: undecided)
    some_rates()
    measure = '[[measures]]\nname = "soon"\nreach = "saved_is_older"\n'
    Path("manifest.toml").write_text(MANIFEST + measure + Path("rates.toml").read_text())
    quorate("report", "--out", "page")
    page = of_page(Path("page").read_text())
    assert "doubt: shelf, measure soon: objects that Python may share" in page
    assert "doubt: review of shelf" not in page
    assert "in each instance: saved_is_older" in Path("page").read_text()


@pytest.mark.slow
def test_a_doubt_names_its_line_and_what_would_close_it(quorate):
    write_project(None)
    line = SPEC.splitlines().index("    def overflow(self) -> None:") + 1
    told = f"doubt: actions never taken: overflow (shelf.py:{line}); look at the guards"
    assert told in quorate("check", "shelf.py").out


@pytest.mark.slow
def test_a_second_opinion_on_all_states_closes_the_doubt_about_sharing(quorate):
    write_project(None)
    doubts = quorate("check", "shelf.py", "--confirm", "all", "--json", "-").json["doubts"]
    assert [one["kind"] for one in doubts] == ["untaken_action"]


@pytest.mark.slow
def test_no_doubt_can_turn_a_counterexample(quorate):
    write_project(None)
    Path("shelf.py").write_text(SPEC.replace("<= len(self.items)", "< 2"))
    found = quorate("check", "shelf.py", "--confirm", "all", "--json", "-").json
    assert (found["verdict"], found["doubts"]) == ("violated", [])
    assert ("untaken_action", "overflow") in {(x["kind"], x["subject"]) for x in found["limits"]}


@pytest.mark.slow
def test_an_instance_that_takes_an_action_closes_the_doubt_of_another(quorate):
    write_project(None)
    spec = SPEC.replace("< 2)", "< self.most)").replace(
        "    items:", "    most: int = p(2)\n    items:"
    )
    Path("shelf.py").write_text(spec.replace("invariant, ", "invariant, parameter as p, "))

    def untaken():
        doubts = quorate("ci", "--json", "-").json["doubts"]
        return [(one["scope"], one["subject"]) for one in doubts if one["kind"] == "untaken_action"]

    assert untaken() == [("shelf/small", "overflow")]
    Path("manifest.toml").write_text(f'{MANIFEST}[[instances]]\nname = "more"\nparameters.most = 3')
    assert untaken() == []


@pytest.mark.slow
def test_a_small_window_cuts_no_doubt(quorate, monkeypatch):
    write_project(None)
    monkeypatch.setenv("COLUMNS", "40")
    monkeypatch.setenv("LINES", "20")
    assert unshown(OF_SPEC | OF_CODE, " ".join(quorate("ci").out.split())) == set()


def kinds_of(document):
    return {one["kind"] for one in document["doubts"]}


@pytest.mark.slow
def test_a_cached_verdict_on_code_keeps_no_second_opinion_of_another_effort(quorate, monkeypatch):
    write_project(None)
    for effort in ("all", "none"):
        monkeypatch.setenv("QUORATE_CONFIRM", effort)
        (code,) = quorate("ci", "--json", "-").json["implementations"]
        assert ("aliased_object" in kinds_of(code["result"])) == (effort == "none")


def write_false_counterexample():
    """The claim holds under CPython, where `add` also lengthens the list that is shared."""
    write_project(None)
    spec = SPEC.replace("self.items = [*self.items, 1]", "self.items.append(1)")
    claim = "len(self.saved) in (0, len(self.items))"
    Path("shelf.py").write_text(spec.replace("len(self.saved) <= len(self.items)", claim))


@pytest.mark.slow
def test_a_counterexample_that_cpython_has_not_seen_keeps_the_doubt_about_sharing(quorate):
    write_false_counterexample()
    assert quorate("check", "shelf.py", "--confirm", "all").status == 0
    found = quorate("check", "shelf.py", "--json", "-").json
    assert (found["verdict"], kinds_of(found)) == ("violated", {"aliased_object"})


@pytest.mark.slow
@pytest.mark.parametrize(("effort", "kind"), [("none", "aliased_object"), ("all", "unconfirmed")])
def test_a_replay_on_the_spec_doubts_a_run_of_compiled_code(quorate, monkeypatch, effort, kind):
    write_false_counterexample()
    quorate("check", "shelf.py")
    monkeypatch.setenv("QUORATE_CONFIRM", effort)
    found = quorate("replay", "quorate-traces", "--json", "-").json
    assert (found["status"], kinds_of(found)) == (3, {kind})


@pytest.mark.slow
def test_a_replay_that_cpython_follows_has_no_doubt(quorate, monkeypatch):
    write_project(a_run)
    monkeypatch.setenv("QUORATE_CONFIRM", "all")
    assert quorate("replay", "run.itf.json", "--json", "-").json["doubts"] == []


@pytest.mark.slow
@pytest.mark.parametrize(
    "body", ["pass", "require(bool(name.encode()))"], ids=["compiled", "interpreted"]
)
def test_conform_doubts_the_strings_that_it_has_not_tried(quorate, body):
    write_project(None)
    save = f'def save(self, name: str) -> None:\n        {body}\n        require(name != "old")'
    Path("shelf.py").write_text(SPEC.replace("def save(self) -> None:", save))
    found = quorate("conform", "shelf.py", "--json", "-").json
    is_compiled = "not compiled" not in "".join(found["about_the_spec"])
    assert (found["verdict"], is_compiled) == ("inconclusive", body == "pass")
    assert ("untried_value", "save(name)") in {(x["kind"], x["subject"]) for x in found["doubts"]}


@pytest.mark.slow
@pytest.mark.parametrize("name", ["measure", "mutate", "review"])
def test_other_searches_doubt_the_strings_too(quorate, name):
    words, _, prepare = SCENARIOS[name]
    write_project(prepare)
    save = 'def save(self, name: str) -> None:\n        require(name != "old")'
    Path("shelf.py").write_text(SPEC.replace("def save(self) -> None:", save))
    assert "untried_value" in kinds_of(quorate(name, *words.split(), "--json", "-").json)


@pytest.mark.slow
def test_conform_doubts_a_second_opinion_that_was_cut_short(quorate, monkeypatch):
    write_project(None)
    cut = SecondOpinion(obstacle="a step takes too long")
    monkeypatch.setattr(BackgroundCrossCheck, "opinion", lambda _: cut)
    assert "unconfirmed" in kinds_of(quorate("conform", "shelf.py", "--json", "-").json)


@pytest.mark.slow
def test_markdown_shows_the_scope_of_a_doubt_as_it_is_written(quorate):
    write_project(None)
    Path("manifest.toml").write_text(MANIFEST.replace("small", "~a~ &lt; $b$"))
    assert r"doubt: shelf/\~a\~ \&lt; \$b\$: " in quorate("ci", "--markdown", "-").out


@pytest.mark.slow
def test_a_doubt_about_several_subjects_has_the_place_of_the_first(quorate):
    write_project(None)
    assert "class: items, saved (shelf.py:7);" in " ".join(quorate("check", "shelf").out.split())


@pytest.mark.slow
def test_an_empty_claim_is_doubted_once_and_only_in_its_own_test_case(quorate):
    write_project(None)
    claim = """
    def is_overfull(self) -> bool:
        return len(self.items) > 2

    @leads_to(when=is_overfull)
    def emptied(self) -> bool:
        return not self.items

    @invariant"""
    spec = SPEC.replace("\n    @invariant", claim).replace("invariant,", "invariant, leads_to,")
    Path("shelf.py").write_text(spec)
    assert quorate("check", "shelf", "-v").out.count("`when` is never true") == 1
    quorate("ci", "--junit", "junit.xml")
    cases = ElementTree.parse("junit.xml").iter("testcase")
    told = {one.get("name"): one.findtext("system-out").count("is never true") for one in cases}
    assert (told["emptied (explore)"], told["saved_is_older (explore)"]) == (1, 0)


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["induction", "bmc --max-depth 9"])
def test_a_solver_doubts_the_actions_that_the_explorer_has_not_taken(quorate, monkeypatch, engine):
    monkeypatch.setattr("quorate.checkers.specs.symbolic.crosscheck.SECONDS", 600)
    write_project(None)
    inductive = SPEC.replace("self.items = NOTHING", "self.items = self.saved")
    Path("shelf.py").write_text(inductive)
    found = quorate("check", "shelf.py", "--engine", *engine.split(), "--json", "-").json
    assert (found["verdict"], found["properties"]["saved_is_older"]) == ("inconclusive", "holds")
    assert {(one["kind"], one["subject"]) for one in found["doubts"]} == OF_SPEC


@pytest.mark.slow
@pytest.mark.parametrize("words", ["ci", "report --trials 0 --out page"])
@pytest.mark.parametrize(
    "mistake",
    [("<= len(self.items)", "< 2"), ("+= [1]", "+= [2]")],
    ids=["of the spec", "of the code"],
)
def test_v_lists_what_a_failure_has_not_checked(words, mistake, quorate, results):
    write_project(None)
    Path("shelf.py").write_text(SPEC.replace(*mistake))
    ran = quorate(*words.split(), "-v")
    assert ran.status == 1
    assert unlisted(results[0], ran.out) == []
