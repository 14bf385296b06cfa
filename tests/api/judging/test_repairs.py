"""A saved counterexample still tests the code after the design has been repaired."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from quorate.cli.testing import UnexpectedResult, replayed
from quorate.support.limits import Deadline
from quorate.tests.cli.specs import edited, write
from quorate.tests.depth import by_depth, quick_cases, when_deep
from quorate.traces.itf.document import read_document

JOURNAL = """
from quorate.language import Spec, action, deliver, invariant, request, require, timeout


class Journal(Spec):
    written: bool = False
    local: bool = False
    shipped: bool = False

    @request
    def write(self) -> None:
        require(not self.written)
        self.written = True
        self.local = True

    @action
    def ship(self) -> None:
        require(self.local)
        self.shipped = True

    @timeout
    def trim(self) -> None:
        require(self.local)
        self.local = False

    @invariant
    def nothing_lost(self) -> bool:
        return self.local or self.shipped or not self.written
"""
TRIM = "        self.local = False\n"
GUARD = TRIM, f"        require(self.shipped)\n{TRIM}"
EFFECT = TRIM, "        self.local = not self.shipped\n"
VARIABLE = (
    ("    shipped: bool = False\n", "    shipped: bool = False\n    acked: bool = False\n"),
    ("self.shipped = True", "self.shipped = self.acked = True"),
    (TRIM, f"        require(self.acked)\n{TRIM}"),
)
UNCOMPILED = "self.written = True", "self.written = eval('True')"
MODULE = r"""---- MODULE Journal ----
VARIABLES written, local, shipped
Init == written = FALSE /\ local = FALSE /\ shipped = FALSE
write == ~written /\ written' = TRUE /\ local' = TRUE /\ UNCHANGED shipped
ship == local /\ shipped' = TRUE /\ UNCHANGED <<written, local>>
trim == local /\ local' = FALSE /\ UNCHANGED <<written, shipped>>
Next == write \/ ship \/ trim
nothing_lost == local \/ shipped \/ ~written
====
"""
CFG = "INIT Init\nNEXT Next\nINVARIANT nothing_lost\nCHECK_DEADLOCK FALSE\n"
SERVER = """
from quorate.harness import Control, StepRefused

def refuse(): raise StepRefused("not shipped")

class Adapter:
    control = Control.IN_PROCESS
    trusted = {trusted!r}
    written = local = shipped = False
    def start(self, parameters, flaws): return Adapter()
    def apply(self, label, before, after):
        if label.action == "write":
            self.local = self.local or not self.written
            self.written = True
        elif label.action == "ship":
            self.shipped = self.shipped or self.local
        else:
            self.local = {trim}
    def project(self): return {{name: getattr(self, name) for name in {shown!r}}}
    def close(self): pass
"""
MANIFEST = """
[model]
name = "journal"
spec = "{}"
title = "A journal"

[[instances]]
name = "small"
parameters = {{}}

[[implementations]]
name = "server"
adapter = "server:Adapter"
"""
LOSES = "False"
IGNORES = "not self.shipped"
REFUSES = "False if self.shipped else refuse()"


def server(trim, *, shown=("written", "local", "shipped"), trusted=()):
    write(Path(), "server.py", SERVER.format(trim=trim, shown=shown, trusted=trusted))


def saved(quorate, *repair, spec=JOURNAL) -> Path:
    """The counterexample of a design, which is then repaired."""
    file = "Journal.tla" if spec is MODULE else "journal.py"
    write(Path(), file, spec)
    write(Path(), "Journal.cfg", CFG)
    write(Path(), "manifest.toml", MANIFEST.format(file if spec is MODULE else "journal:Journal"))
    write(Path(), "pyproject.toml", '[tool.quorate]\nmanifests = ["."]\nworkers = 1\n')
    server(LOSES)
    assert quorate("check", "journal").status == 1
    write(Path(), file, edited(spec, *repair))
    (trace,) = Path().rglob("*.itf.json")
    return trace


def replay(quorate, trace, *options):
    ran = quorate("replay", trace, "--against", "server", *options, "--json", "-")
    return ran.status, ran.json["traces"][0].get("evidence")


REPAIRS = {
    "guard": (JOURNAL, [GUARD]),
    "effect": (JOURNAL, [EFFECT]),
    "variable": (JOURNAL, VARIABLE),
    "uncompiled": (edited(JOURNAL, UNCOMPILED), [GUARD]),
    "module": (MODULE, [("trim == local", r"trim == local /\ shipped")]),
}


@pytest.mark.slow
@pytest.mark.parametrize("name", REPAIRS)
def test_the_code_is_run_although_the_spec_has_lost_the_trace(quorate, name):
    spec, repair = REPAIRS[name]
    trace = saved(quorate, *repair, spec=spec)
    assert replay(quorate, trace, "--fixed") == (1, "flawed")
    server(IGNORES)
    assert replay(quorate, trace, "--fixed") == (0, "correct")
    server(LOSES, shown=("written", "shipped"))
    assert replay(quorate, trace, "--fixed") == (3, "not_shown")
    if name != "effect":
        server(REFUSES)
        assert replay(quorate, trace, "--fixed") == (0, "correct")
        server(LOSES, trusted=("trim",))
        assert replay(quorate, trace, "--fixed") == (0, "assumed")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("trusted", "evidence"), [("trim: shipped", "assumed"), ("trim: local", "flawed")]
)
def test_one_condition_can_be_an_assumption(quorate, trusted, evidence):
    trace = saved(quorate, GUARD)
    server(LOSES, trusted=(trusted,))
    assert replay(quorate, trace, "--fixed")[1] == evidence


@pytest.mark.slow
def test_the_trace_is_to_be_kept_and_the_fixture_agrees(quorate):
    trace = saved(quorate, GUARD)
    ran = quorate("replay", trace)
    assert (ran.status, "delete" in ran.out, "keep the trace" in ran.out) == (1, False, True)
    with pytest.raises(UnexpectedResult, match=r"(?s)has this mistake.*refuses step 2"):
        replayed([trace], against="server", fixed=True)
    server(IGNORES)
    assert replayed([trace], against="server", fixed=True) == 1


@pytest.mark.slow
@pytest.mark.parametrize(("engine", "if_right"), [("explore", 1), ("conform", 0)])
def test_the_trace_of_a_campaign_needs_no_option(quorate, engine, if_right):
    trace = saved(quorate, GUARD)
    document = json.loads(trace.read_text())
    document["#meta"]["engine"] = engine
    trace.write_text(json.dumps(document))
    assert replay(quorate, trace) == (1, "flawed")
    server(IGNORES)
    assert replay(quorate, trace) == (if_right, "correct")


def test_a_failing_assertion_is_repaired_by_a_guard(quorate):
    spec = edited(JOURNAL, (TRIM, f"        assert self.shipped\n{TRIM}"))
    trace = saved(quorate, ("assert self.shipped", "require(self.shipped)"), spec=spec)
    assert replay(quorate, trace, "--fixed") == (1, "flawed")
    server(REFUSES)
    assert replay(quorate, trace, "--fixed") == (0, "correct")


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "is_named"), [("deliver", True), ("timeout", False)])
def test_a_flaw_that_needs_no_message_is_named_as_such(quorate, kind, is_named):
    spec = edited(
        JOURNAL.replace("shipped", "inbox"),
        ("deliver, ", "deliver, flaw, "),
        ("    local: bool = False\n", '    local: bool = False\n    early: bool = flaw("x")\n'),
        ("@timeout", f"@{kind}"),
        (TRIM, f"        require(self.inbox or self.early)\n{TRIM}"),
    )
    write(Path(), "journal.py", spec)
    write(Path(), "manifest.toml", MANIFEST.format("journal:Journal"))
    write(Path(), "pyproject.toml", '[tool.quorate]\nmanifests = ["."]\nworkers = 1\n')
    server(LOSES, shown=("written", "local"))
    assert quorate("check", "journal", "--flaw", "early").status == 1
    ran = quorate("replay", "quorate-traces", "--against", "server", "--fixed", "--json", "-")
    assert ran.status == 1
    assert any("without the message" in note for note in ran.replayed["notes"]) is is_named


def test_a_flaw_may_add_a_delivery(quorate):
    flawed = """
class Flawed(Journal):
    is_hasty: bool = flaw("a message trims the journal")

    @deliver
    def purge(self) -> None:
        require(self.is_hasty)
        self.local = False
"""
    write(Path(), "journal.py", edited(JOURNAL, GUARD, ("deliver, ", "deliver, flaw, ")) + flawed)
    manifest = MANIFEST.format("journal:Journal")
    write(Path(), "manifest.toml", edited(manifest, ("title", 'flawed = "journal:Flawed"\ntitle')))
    write(Path(), "pyproject.toml", '[tool.quorate]\nmanifests = ["."]\nworkers = 1\n')
    server(LOSES)
    assert quorate("check", "journal", "--flaw", "is_hasty").status == 1
    assert replay(quorate, "quorate-traces", "--fixed") == (1, "flawed")


@pytest.mark.parametrize(
    ("names", "expected"), [(None, (3, None)), ("shipped", (3, None)), ((), (1, "flawed"))]
)
def test_a_repair_may_let_a_delivery_wait_in_a_variable_of_any_name(quorate, names, expected):
    trace = saved(quorate, GUARD, spec=edited(JOURNAL, ("@timeout", "@deliver")))
    if names is not None:
        with Path("server.py").open("a") as file:
            file.write(f"    message_variables = {names!r}\n")
    assert replay(quorate, trace, "--fixed") == expected


def test_right_code_gets_no_message_that_it_has_not_sent(quorate):
    spec = edited(
        JOURNAL,
        ("    shipped: bool = False\n", "    shipped: bool = False\n    asked: bool = False\n"),
        (
            "    @timeout\n    def trim(self) -> None:\n        require(self.local)\n",
            (
                "    @timeout\n    def ask(self) -> None:\n        require(self.local)\n"
                "        self.asked = True\n\n"
                "    @deliver\n    def trim(self) -> None:\n        require(self.asked)\n"
            ),
        ),
    )
    repair = "        self.asked = True", "        require(self.shipped)\n        self.asked = True"
    trace = saved(quorate, repair, spec=spec)
    server("self.local if label.action == 'ask' else open('delivered', 'w').close() or False")
    assert replay(quorate, trace, "--fixed") == (3, "not_shown")
    assert not Path("delivered").exists()


@quick_cases("False-1-module")
@pytest.mark.parametrize("name", by_depth(["guard", "module"], [*REPAIRS]))
@pytest.mark.parametrize(("trim", "status"), [(LOSES, 1), *when_deep((IGNORES, 0))])
def test_ci_runs_the_saved_trace(quorate, name, trim, status):
    spec, repair = REPAIRS[name]
    trace = saved(quorate, *repair, spec=spec)
    server(trim)
    ran = quorate("ci", "--stages", "transitions", "--json", "-")
    assert (ran.status, ran.json["doubts"]) == (status, [])
    if (name, trim) != ("effect", LOSES):  # The campaign sees this step, too.
        _, replayed_trace = ran.json["implementations"]
        assert trace.name in json.dumps(replayed_trace)


def test_a_module_may_get_a_variable(quorate):
    repair = (
        ("VARIABLES written,", "VARIABLES acked, written,"),
        ("Init == ", r"Init == acked = FALSE /\ "),
        ("write == ", r"write == UNCHANGED acked /\ "),
        ("ship == ", r"ship == acked' = TRUE /\ "),
        ("trim == ", r"trim == acked /\ UNCHANGED acked /\ "),
    )
    trace = saved(quorate, *repair, spec=MODULE)
    assert replay(quorate, trace, "--fixed") == (1, "flawed")
    server(IGNORES)
    assert replay(quorate, trace, "--fixed") == (0, "correct")


@pytest.mark.slow
def test_a_trace_that_cannot_be_read_is_named_and_fails_nothing(quorate):
    trace = saved(quorate, GUARD, ("def write(", "def append("))
    write(Path(), "server.py", Path("server.py").read_text().replace('"write"', '"append"'))
    ran = quorate("ci", "--stages", "transitions", "--json", "-")
    assert (ran.status, ran.json["doubts"]) == (0, [])
    assert trace.name in json.dumps(ran.json)
    assert quorate("report", "--out", "page.html").status == 0


@pytest.mark.slow
def test_the_report_tells_of_the_saved_trace(quorate):
    trace = saved(quorate, GUARD)
    with Path("pyproject.toml").open("a") as file:
        file.write('stages = ["transitions"]\n')
    quorate("report", "--out", "page.html")
    page = Path("page.html").read_text(encoding="utf-8")
    assert f"fails on the saved counterexample {trace.name.removesuffix('.itf.json')}" in page


@pytest.mark.slow
def test_a_run_that_never_ends_is_repaired_by_a_guard(quorate):
    spec = edited(
        JOURNAL,
        ("action, deliver, invariant,", "action, eventually, weak_fairness,"),
        ("@invariant", "fair = weak_fairness(write, ship)\n\n    @eventually"),
        ("return self.local or self.shipped or not self.written", "return self.shipped"),
    )
    trace = saved(quorate, GUARD, spec=spec)
    assert replay(quorate, trace, "--fixed") == (1, "flawed")
    server(IGNORES)
    assert replay(quorate, trace, "--fixed") == (0, "correct")


@pytest.mark.slow
def test_code_that_dies_on_a_saved_trace_is_not_cleared(quorate):
    trace = saved(quorate, GUARD)
    server("False if self.shipped else __import__('os')._exit(7)")
    ran = quorate("ci", "--stages", "transitions", "--json", "-")
    (doubt,) = ran.json["doubts"]
    assert (ran.status, doubt["kind"]) == (3, "uncleared_trace")
    assert trace.name in doubt["text"]
    assert "exit status 7" in doubt["text"]


def test_a_saved_trace_for_which_no_time_is_left_is_undone_work(quorate, monkeypatch):
    saved(quorate, GUARD)
    server(IGNORES)
    with Path("pyproject.toml").open("a") as file:
        file.write("total_time = 9000\n")
    monkeypatch.setattr("quorate.api.judging.project.Deadline", lambda _: Deadline(0))
    ran = quorate("ci", "--stages", "transitions", "--json", "-")
    assert (ran.status, [doubt["kind"] for doubt in ran.json["doubts"]]) == (3, ["unfinished_work"])


@pytest.mark.slow
def test_a_missing_guard_is_not_cached_without_its_trace(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0")
    saved(quorate, GUARD).unlink()
    for _ in range(2):
        assert quorate("ci").status == 1
        (trace,) = Path().rglob("*missing-guard.itf.json")
        trace.unlink()


@pytest.mark.slow
def test_two_missing_guards_of_an_action_have_a_trace_each(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0")
    claim = "    @invariant\n    def once(self) -> bool:\n        return not self.twice\n\n"
    repair = (
        ("    shipped: bool = False\n", "    shipped: bool = False\n    twice: bool = False\n"),
        (TRIM, f"        require(self.shipped)\n        self.twice = not self.local\n{TRIM}"),
        ("    @invariant\n", f"{claim}    @invariant\n"),
    )
    saved(quorate, *repair).unlink()
    trim = "setattr(self, 'twice', self.shipped and not self.local) or False"
    server(trim, shown=("written", "local", "shipped", "twice"))
    write(Path(), "server.py", f"{Path('server.py').read_text()}    twice = False\n")
    quorate("conform", "journal")
    claims = [read_document(path).required_header().property for path in Path().rglob("*.itf.json")]
    assert sorted(claims) == ["nothing_lost", "once"]


@pytest.mark.slow
def test_a_missing_guard_is_one_failure_however_often_ci_runs(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0")
    saved(quorate, GUARD).unlink()
    server("False")
    for command in ("conform", "journal"), ("ci",), ("ci",):
        ran = quorate(*command)
        assert (ran.status, ran.out.count("lacks the guard"), "doubt: " in ran.out) == (1, 1, False)


@pytest.mark.slow
def test_a_missing_guard_is_no_mistake_once_its_claim_allows_the_run(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0")
    saved(quorate, GUARD).unlink()
    server("False")
    quorate("conform", "journal")
    (trace,) = Path().rglob("*.itf.json")
    assert replay(quorate, trace, "--fixed") == (1, "flawed")
    weaker = "self.local or self.shipped or not self.written", "self.written or not self.shipped"
    write(Path(), "journal.py", edited(JOURNAL, GUARD, weaker))
    assert replay(quorate, trace, "--fixed") == (0, "assumed")


@pytest.mark.slow
def test_code_may_end_its_process_on_a_forbidden_step(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0")
    saved(quorate, GUARD).unlink()
    server("False if self.shipped else __import__('os')._exit(7)")
    ran = quorate("ci", "--json", "-")
    assert (ran.status, [doubt["kind"] for doubt in ran.json["doubts"]]) == (3, ["untested_guard"])
    assert quorate("conform", "journal").status == 0


PUSHES = """
from dataclasses import dataclass
from quorate.language import deliver, invariant, request, require, within
from quorate.models.environment import UnorderedNetwork

@dataclass(frozen=True)
class Push:
    version: int

class Journal(UnorderedNetwork[Push]):
    latest: int = 0
    applied: int = 0
    highest: int = 0

    @request
    def publish(self) -> None:
        within(self.latest < 2, "more versions")
        self.latest += 1
        self.send(Push(self.latest))

    @deliver
    def install(self, message: Push) -> None:
        self.receive(message)
        self.applied = message.version
        self.highest = max(self.highest, message.version)

    @invariant
    def nothing_lost(self) -> bool:
        return self.applied == self.highest
"""
INSTALLER = """
from journal import Push
from quorate.harness import Control

class Adapter:
    control = Control.IN_PROCESS
    def start(self, parameters, flaws): return Session()

class Session:
    def __init__(self): vars(self).update(latest=0, applied=0, highest=0, network=set())
    def apply(self, label, before, after):
        if label.action == "publish":
            self.latest += 1
            return self.network.add(Push(self.latest))
        message = dict(label.parameters)["message"]
        self.network.remove(message)
        if {}:
            self.applied = message.version
            self.highest = max(self.highest, self.applied)
    def project(self): return vars(self)
    def close(self): pass
"""


@pytest.mark.slow
@pytest.mark.parametrize(("test", "status"), [("message.version > self.applied", 0), ("True", 1)])
def test_code_may_refuse_a_message_by_discarding_it(quorate, test, status):
    receive = "        self.receive(message)\n"
    guard = f"        require(message.version > self.applied)\n{receive}"
    trace = saved(quorate, (receive, guard), spec=PUSHES)
    Path("server.py").write_text(INSTALLER.format(test))
    assert replay(quorate, trace, "--fixed")[0] == status


@pytest.mark.slow
@pytest.mark.parametrize(
    ("guard", "names", "expected"),
    [
        ("order != (True, True)", None, (1, "flawed")),
        ("self.shipped", None, (3, None)),
        ("self.shipped", (), (1, "flawed")),
        ("self.shipped", ("shipped",), (0, "assumed")),
    ],
)
def test_a_message_from_outside_the_spec_does_not_excuse_the_code(quorate, guard, names, expected):
    spec = edited(
        JOURNAL,
        ("@timeout", "@deliver"),
        ("def trim(self)", "def trim(self, order: tuple[bool, bool])"),
        ("require(self.local)\n" + TRIM, "require(self.local and order == (True, True))\n" + TRIM),
    )
    trace = saved(quorate, (TRIM, f"        require({guard})\n{TRIM}"), spec=spec)
    with Path("server.py").open("a") as file:
        file.write(f"    message_variables = {names!r}\n")
    assert replay(quorate, trace, "--fixed") == expected
