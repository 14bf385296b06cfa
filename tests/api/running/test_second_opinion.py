"""CPython has the last word in a check: it runs what is not compiled, and confirms the rest."""

import json
import sys
from dataclasses import replace
from decimal import Decimal
from itertools import count
from pathlib import Path
from types import SimpleNamespace

import pytest

from quorate.api.running import instances, second_opinion
from quorate.checkers.result import SecondOpinion
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.second_opinion import comparison, sampling
from quorate.checkers.specs.second_opinion.background import BackgroundCrossCheck
from quorate.language import instantiate
from quorate.language.cpython.views import ObjectViewFactory
from quorate.language.cpython_fallback import under_cpython
from quorate.tests.checkers.specs.cpython.specs import source
from quorate.tests.cli.specs import write
from quorate.tests.depth import shallow_cases
from quorate.tests.generated.sources import loaded
from quorate.traces.differences import differences

JOB = "@dataclass\nclass Job:\n    tries: int = 0\n"
SHARED = """
    log: dict[Node, list[int]] = each([])
    step write(n: Node): require(not any(self.log.values())); self.log[n].append(1)
    step copy(a: Node, b: Node): require(not self.log[b]); self.log[a] = {}
    claim: sum(len(self.log[n]) for n in self.nodes) <= 1
"""
REFUSED = """
    job: Job = Job()
    seen: list = []
    impatient: bool = flaw("a job is tried twice")
    step work():
        require(self.job.tries < 1 + self.impatient)
        try: self.job.tries += 1
        except Exception: pass
        self.seen = [self.job, 0.5, OrderedDict(a=(1, "x"))]
        print("tried")
    claim: self.job.tries < 2
"""
ADAPTER = """
from quorate.harness import Control, StepRefused
class Job:
    tries = 0
class Session:
    def __init__(self): self.job = Job()
    def apply(self, label, before, after): self.job.tries += STEP
    def project(self): return {"job": self.job}
    def close(self): pass
class Adapter:
    control = Control.IN_PROCESS
    def start(self, parameters, flaws): return Session()
"""
MANIFEST = """
[model]
name = "jobs"
spec = "jobs:Generated"
title = "Jobs"
[flaws]
impatient = "made up"
[[instances]]
name = "right"
parameters = { nodes = 2 }
distinct = 2
provenance = "counted"
[[instances]]
name = "wrong"
parameters = { nodes = 2 }
flaws = ["impatient"]
expected = "violated"
violates = "claim"
length = 3
"""


def put(body, before=JOB):
    sys.modules.pop("jobs", None)
    write(Path(), "jobs.py", source(body, before))


@pytest.fixture
def confirming(quorate, monkeypatch):
    monkeypatch.delenv("QUORATE_CONFIRM")
    monkeypatch.setattr(sys, "dont_write_bytecode", True)


@pytest.fixture
def check(quorate, confirming):
    def run(body, *words, before=JOB):
        put(body, before)
        return quorate("check", "jobs.py:Generated", "--set", "nodes=2", *words)

    return run


@pytest.mark.slow
@pytest.mark.parametrize(
    ("body", "status", "length", "cause"),
    [
        (
            SHARED.format("self.log[b]"),
            1,
            3,
            "jobs.py:16 in copy leaves one object in two places of log",
        ),
        (
            "rows: list[list[int]] = [[]] * 2\nstep go(): require(not self.rows[0]); self.rows[0].append(1)\nclaim: not self.rows[1]",
            1,
            2,
            "the start leaves one object in two places of rows",
        ),
        (
            "xs: list[int] = [1]\nstep go(): self.xs = (1,)\nclaim: self.xs == [1]",
            1,
            2,
            "stores a tuple as a list",
        ),
        (
            "mine: Job = Job()\nall: list[Job] = []\nstep put(): require(not self.all); self.all.append(self.mine)\nstep go(): require(self.all and not self.all[0].tries); self.all[0].tries = 1\nclaim: all(job == self.mine for job in self.all)",
            0,
            None,
            "leaves one object in mine and all",
        ),
        (
            "n: int = 2**62\nstep go(): self.n = self.n * 4 % 5\nclaim: self.n >= 0",
            0,
            None,
            "64 bits",
        ),
    ],
    ids=["store", "start", "class", "holds", "limit"],
)
def test_python_decides_where_compiled_code_differs(check, quorate, body, status, length, cause):
    ran = check(body, "--json", "-")
    found = ran.json
    assert (ran.status, found["engine"]) == (status, "python")
    assert [one["length"] for one in found["violations"]] == [length] * status
    assert cause in found["second_opinion"]["difference"]
    assert not status or quorate("replay", found["violations"][0]["trace"]).status == 0


def test_python_decides_where_an_abstract_spec_shares(check, quorate):
    abstract = """
class Same(Spec):
    xs: list[int] = []
    ys: list[int] = []
    @action
    def share(self): require(not self.xs); self.xs = [0]; self.ys = self.xs
    @action
    def go(self): require(self.xs); self.xs.append(0)
"""
    body = """n: int = 0
step go(): require(self.n < {}); self.n += 1
@refines(Same)
def same(self): return Same(xs=[0] if self.n == 1 else [0, 0] if self.n else [], ys=[0] if self.n else [])"""
    harmless = check(body.format(1), "--confirm", "none", before=abstract)
    assert (harmless.status, "another class: Same.ys" in harmless.out) == (3, True)
    found = check(body.format(2), "--json", "-", before=abstract).json
    assert "in Same, after go" in found["second_opinion"]["difference"]
    assert [one["length"] for one in found["violations"]] == [3]
    assert quorate("replay", found["violations"][0]["trace"]).status == 0


@pytest.mark.slow
@pytest.mark.parametrize(
    "body",
    [
        "d: dict[Node, Set[int]] = each(set())\nstep go(a: Node, b: Node): require(not self.d[b]); self.d[a] = self.d[b]; self.d[a].add(1)\nclaim: True",
        "rows: Seq[Seq[int]] = [[1]]\nstep go(): pass\nclaim: len({row for row in self.rows + [[1]]}) < len({row for row in [[2]] + self.rows})",
    ],
    ids=["in a dict", "joined with a list"],
)
def test_both_sides_take_the_collections_of_the_library_for_values(check, body):
    opinion = check(body, "--json", "-").json["second_opinion"]
    assert opinion["whole"]
    assert opinion["states"]
    assert opinion["difference"] == opinion["obstacle"] == opinion["store"] == ""


SNAP = """x: list[int] = []
y: list[int] = []
step snap(): self.y = {}
step put(): require(not self.x); self.x.append(1)
claim: len(self.y) < 2"""


@pytest.mark.slow
@pytest.mark.parametrize(("stored", "status"), [("self.x", 2), ("list(self.x)", 0)])
def test_a_command_that_needs_compiled_code_refuses_where_it_differs(
    confirming, quorate, stored, status
):
    put(SNAP.format(stored))
    write(Path(), "log.ndjson", '{"event": "snap"}\n')
    for words in (
        ["export", "jobs.py", "--to", "tla", "--out", "tla"],
        ["validate", "log.ndjson", "--model", "jobs.py"],
    ):
        ran = quorate(*words, "--set", "nodes=2")
        assert (ran.status, "leaves one object in x and y" in ran.err) == (status, bool(status))


@pytest.mark.slow
def test_a_search_of_one_size_is_no_proof(check):
    body = """x: set[Node] = set()
y: set[Node] = set()
step snap(a: Node, b: Node):
    if {}: self.y = self.x
step put(a: Node): self.x.add(a)
claim: all(one in self.x for one in self.y)"""
    ran = check(body.format("True"), "--engine", "prove", "--json", "-")
    assert (ran.status, "nothing is proved" in ran.json["reason"]) == (3, True)
    with_three = "any(c != a and c != b for c in self.nodes) and a != b"
    for guard in (with_three, "len(self.nodes) > 2"):
        ran = check(body.format(guard), "--engine", "prove", "--json", "-")
        assert (ran.status, "one object in y" in ran.json["second_opinion"]["store"]) == (3, True)
    ran = check(body.format("a in self.y and a not in self.x"), "--engine", "prove", "--json", "-")
    assert (ran.status, ran.doubts) == (0, {})


@pytest.mark.slow
def test_infer_proves_only_the_given_size_if_a_larger_one_shares(quorate):
    body = """x: set[Node] = set()
y: set[Node] = set()
seen: set[Node] = set()
step see(a: Node): self.seen.add(a)
step snap(): require(len(self.seen) > 2 and not self.x); self.y = self.x
step put(a: Node): self.x.add(a)
claim: not self.y"""
    Path("late.py").write_text(source(body))
    ran = quorate("infer", "late.py", "--set", "nodes=2", "--json", "-")
    assert (ran.status, ran.json["engine"]) == (3, "induction")
    assert "aliased_object" in ran.doubts
    assert "one object in y" in ran.out


def test_values_without_a_form_in_traces_are_compared_and_shown(check, quorate):
    body = """due: dict = {}
step put(k: Literal["x"]): self.due[Decimal("1.5")] = b"a", k
claim: not self.due"""
    trace = check(body, "--json", "-", before="from decimal import Decimal").json["violations"][0]
    assert "put(x)" in quorate("export", trace["trace"], "--to", "mermaid").out
    assert quorate("export", trace["trace"], "--to", "tlc", "--model", "jobs.py").status == 2
    viewed = ObjectViewFactory({})({Decimal("1.5"): {(b"a", 1)}})
    assert not list(differences(viewed, {Decimal("1.5"): {(b"a", 1)}}, "due"))
    assert list(differences(viewed, {Decimal("1.5"): {(b"b", 1)}}, "due"))


@pytest.mark.slow
def test_cpython_goes_on_where_compiled_code_has_no_room(check):
    body = """path: str = ""
step down(d: Literal["a", "b"]): require(len(self.path) < 18); self.path += "/" + d
claim: self.path != "/b" * 9"""
    found = check(body, "--json", "-").json
    assert [one["length"] for one in found["violations"]] == [10]
    assert "string" in found["not_compiled"]


@pytest.mark.slow
def test_an_induction_that_fails_is_not_called_confirmed(check):
    body = """d: dict[int | None, int | None] = {}
n: int = 0
step put(): require(self.n < 2); self.d[None if self.n else 3] = None; self.n += 1
claim: None not in self.d"""
    lines = check(body, "--engine", "induction").out
    assert "up to the failure" not in lines
    assert "it meets a failure" in lines


@pytest.mark.slow
def test_the_verdict_says_how_far_it_is_confirmed(check):
    copied = SHARED.format("list(self.log[b])")
    assert check(copied).out.splitlines()[2] == "confirmed by CPython on all 3 states"
    doubt = "doubt: objects that Python may share or keep in another class: log"
    lines = check(SHARED.format("self.log[b]"), "--confirm", "none").out.splitlines()
    assert lines[3] == "not confirmed by CPython"
    assert lines[1].startswith(doubt)
    values = copied.replace("log: dict[", "log: Map[").replace("list[", "Seq[")
    assert check(values, "--confirm", "none", "--json", "-").omissions("aliased_object") == []
    assert check(copied, "--confirm", "much").status == 2


@pytest.mark.slow
def test_a_solver_is_overruled_too(check):
    ran = check(SHARED.format("self.log[b]"), "--engine", "bmc", "--max-depth", 4)
    assert (ran.status, ran.out.splitlines()[2][:15]) == (1, "CPython decides")


@pytest.mark.slow
def test_a_counterexample_beyond_the_budget_is_followed(check):
    body = """
    left: int = 40
    mine: Job = Job()
    all: list[Job] = []
    step wait(): require(self.left); self.left -= 1
    step put(): require(not self.left and not self.all); self.all.append(self.mine)
    step go(): require(self.all and not self.all[0].tries); self.all[0].tries = 1
    claim: all(job == self.mine for job in self.all)
    """
    assert check(body, "--confirm", "none").status == 1
    assert check(body, "--confirm", "1e-9").status == 0


def test_a_counterexample_gets_more_time_than_the_sample(check, monkeypatch):
    clock = count(step=0.1)  # Each state takes that many seconds.
    monkeypatch.setattr(sampling, "time", SimpleNamespace(thread_time=lambda: next(clock)))
    body = """
    left: int = 30
    step wait(): require(self.left); self.left -= 1
    claim: self.left > 0
    """
    ran = check(body, "--confirm", "1", "--json", "-")
    assert (ran.status, ran.json["doubts"]) == (1, [])


@pytest.mark.slow
def test_a_spec_that_is_not_compiled_serves_every_command_that_needs_no_ir(check, quorate):
    ran = check(REFUSED, "--flaw", "impatient")
    line = ran.out.splitlines()[2]
    assert ran.status == 1
    assert line.startswith("not compiled: jobs.py:")
    assert line.endswith("times slower")
    assert "> tried" in ran.out
    for words in (("check", "--engine", "bmc"), ("export", "--to", "tla")):
        refused = quorate(*words, "jobs.py", "--set", "nodes=2")
        assert (refused.status, line in refused.err) == (2, True)

    (trace,) = Path("quorate-traces").iterdir()
    for step, status in ((1, 0), (2, 1)):
        name = write(Path(), f"by{step}.py", ADAPTER.replace("STEP", str(step)))
        assert quorate("replay", trace, "--against", f"{name}:Adapter").status == status
        words = "jobs.py", "--set", "nodes=2", "--against", f"{name}:Adapter", "--trace-dir", "own"
        assert quorate("conform", *words).status == status
    assert quorate("replay", "own").status == 0

    write(Path(), "manifest.toml", MANIFEST)
    write(Path(), "pyproject.toml", '[tool.quorate]\nmanifests = ["."]\n')
    assert quorate("ci").status == 0
    assert quorate("report", "--out", "report.html", "--trials", 0).status == 0
    assert "not compiled" in Path("report.html").read_text()

    edited = json.loads(trace.read_text())
    edited["states"][1]["job"]["fields"]["tries"] = {"#bigint": "7"}
    trace.write_text(json.dumps(edited))
    assert "diverged on spec" in quorate("replay", trace).out


@pytest.mark.slow
def test_ci_does_not_take_a_store_for_the_copy_that_it_has_judged(check, quorate):
    write(Path(), "pyproject.toml", '[tool.quorate]\nmanifests = ["."]\n')
    manifest = MANIFEST.replace('[flaws]\nimpatient = "made up"\n', "").partition("distinct")[0]
    write(Path(), "manifest.toml", manifest)
    statuses = []
    for stored in ("list(self.log[b])", "self.log[b]"):
        write(Path(), "jobs.py", source(SHARED.format(stored), JOB))
        statuses.append(quorate("ci").status)
    assert statuses == [0, 1]


def test_a_sequence_from_a_set_keeps_its_hash_when_it_grows(check):
    body = """
    done: bool = False
    step finish(): self.done = True
    @invariant
    def orders(self):
        nobody: Annotated[Seq[Node], at_most(2)] = Seq()
        return len({order + [n] for order in Set({nobody}) for n in self.nodes}) == 2
    """
    found = check(body, "--json", "-").json
    assert (found["verdict"], found["engine"]) == ("holds", "explore")


@pytest.mark.slow
def test_initial_values_that_share_an_object_are_a_doubt(check):
    body = "a: list[int] = []\nb: list[int] = a\nstep go(): self.a.clear()\nclaim: self.a == self.b"
    assert check(body, "--confirm", "none", "--json", "-").doubts["aliased_object"] == ["b"]


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["explore", "python"])
@pytest.mark.parametrize("guard", ["within", "require"])
def test_a_goal_that_a_bound_may_hide_is_called_so(check, engine, guard):
    body = f"""n: int = 0
step go(): {guard}(self.n < 3); self.n += 1
@always_possible()
def even(self): return self.n % 2 == 0"""
    ran = check(body, "--engine", engine)
    assert (ran.status, "may lie beyond" in ran.out) == (1, guard == "within")


AS_TUPLE = "xs: list[int] = [1]\nstep go(): self.xs = (1,)\n"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("more", "words"),
    [
        ("@step_property\ndef kept(self, after): return after.xs == [1]", "kept is"),
        (
            "def asks(self): return self.xs != [1]\n@leads_to(when=asks)\ndef told(self): return True",
            "told is",
        ),
        ("step cut(): within(self.xs == [1]); require(False)", "cut ends at a `within` only"),
    ],
    ids=["step", "when", "within"],
)
def test_every_part_of_a_spec_is_compared(check, more, words):
    assert words in check(AS_TUPLE + more, "--json", "-").json["second_opinion"]["difference"]


def test_random_runs_find_a_difference_below_the_first_levels(check, monkeypatch):
    monkeypatch.setattr(sampling, "_BY_LEVELS", -1)
    found = check(AS_TUPLE + "claim: self.xs == [1]", "--json", "-").json["second_opinion"]
    assert (found["runs"], bool(found["difference"])) == (1, True)


@pytest.mark.parametrize(
    ("claim", "states", "words"),
    [("True", 3, "reaches 3 states"), ("not self.n", 2, "a claim fails")],
)
def test_a_wrong_result_of_the_native_search_is_noticed(claim, states, words):
    with loaded(source(f"n: int = 0\nstep go(): self.n = 1\nclaim: {claim}")) as spec:
        instance = instantiate(spec, {"nodes": 2})
        wrong = replace(explore(instance, properties=[]), distinct_states=states)
        with BackgroundCrossCheck(
            instance, lambda: under_cpython(spec, {"nodes": 2}), None, 60
        ) as asking:
            assert words in asking.opinion(wrong).difference


def test_a_mapping_with_two_stars_loses_no_variable(check):
    abstract = "class Still(Spec):\n    n: int = 0\n"
    body = """n: int = 0
step go(): self.n = 1
@refines(Still)
def still(self): return Still(**{"n": self.n})"""
    assert check(body, "--confirm", "none", before=abstract).status == 1


@pytest.mark.slow
@pytest.mark.parametrize("call", ["sorted(self.xs, r=1)[0]", "sum(self.xs, r=1)"])
def test_a_keyword_of_another_function_is_not_compiled(check, call):
    ran = check(f"xs: list[int] = [1]\nn: int = 0\nstep go(): self.n = {call}", "--confirm", "none")
    assert (ran.status, "TypeError" in ran.out) == (2, True)


LATE = """
left: int = 6
busy: dict[Node, bool] = each(False)
a: list[int] = []
b: list[int] = []
step work(n: Node): self.busy[n] = not self.busy[n]
step wait(): require(self.left > 0); self.left -= 1
step put(): require(self.left < 0 and not self.a); self.a.append(1)
step snap(): require(self.left == 0); self.left = -1; self.b = {}
claim: not self.b
"""
BRIEFLY = "--confirm", "1e-9"


@pytest.mark.slow
@shallow_cases("", "--engine bmc", "--engine stateful --seeds 2")
@pytest.mark.parametrize(
    "words",
    [
        (),
        ("--symmetry", "--partial-order"),
        ("--engine", "bmc"),
        ("--engine", "induction"),
        ("--engine", "stateful", "--seeds", 2),
        ("--engine", "simulate"),
        ("--engine", "swarm", "--seeds", 2),
    ],
    ids=lambda words: " ".join(map(str, words)),
)
def test_python_decides_if_a_sharing_store_runs_beyond_the_second_opinion(check, words):
    ran = check(LATE.format("self.a"), *BRIEFLY, *words, "--json", "out.json")
    assert (ran.status, ran.violations) == (1, {"claim": 9})
    for told in (ran.out, ran.err):
        told = " ".join(told.split())
        assert "jobs.py:23 may leave one object in b" in told
        assert "`list(self.a)`" in told


@pytest.mark.slow
def test_a_limit_after_a_sharing_store_is_inconclusive(check):
    assert check(LATE.format("self.a"), *BRIEFLY, "--max-depth", 7).status == 3


@pytest.mark.slow
def test_a_search_that_is_resumed_still_watches_its_stores(check):
    body = LATE.format("self.a")
    assert check(body, *BRIEFLY, "--max-depth", 3, "--checkpoint", "saved").status == 3
    assert check(body, *BRIEFLY, "--resume", "saved").status == 1


@pytest.mark.slow
@pytest.mark.parametrize(("stored", "status"), [("self.a", 1), ("self.a; require(self.b)", 3)])
def test_a_search_that_was_saved_without_traps_is_resumed_with_a_doubt(
    check, monkeypatch, stored, status
):
    """`--confirm none` saves what releases without traps did."""
    body = LATE.format(stored)
    saving = ("--max-depth", 3, "--checkpoint", "saved")
    assert check(body, "--confirm", "none", *saving).status == 3
    monkeypatch.setattr(comparison.CompilerCrossCheck, "searched", lambda *_: SecondOpinion())
    ran = check(body, "--confirm", 60, "--resume", "saved")
    assert (ran.status, "Python may share" in ran.out) == (status, status == 3)
    changed = check(body.replace("= 6", "= 7"), *BRIEFLY, "--resume", "saved")
    assert (changed.status, "its code has changed" in " ".join(changed.err.split())) == (2, True)


@pytest.mark.slow
@pytest.mark.parametrize("stored", ["self.a", "self.a; require(self.b)"])
def test_a_watched_search_is_resumed_without_a_second_opinion(check, stored):
    body = LATE.format(stored)
    vouching = ("--confirm", "none", "--json", "-")
    assert check(body, *BRIEFLY, "--max-depth", 3, "--checkpoint", "saved").status == 3
    resumed = check(body, *vouching, "--resume", "saved")
    fresh = check(body, *vouching)
    assert (resumed.status, resumed.json["doubts"][0]["kind"]) == (3, "aliased_object"), resumed
    assert all(resumed.json[key] == fresh.json[key] for key in ("distinct_states", "doubts"))


@pytest.mark.slow
@pytest.mark.parametrize("stored", ["list(self.a)", "self.a; require(self.b)"])
def test_there_is_no_doubt_if_no_sharing_store_has_run(check, stored):
    ran = check(LATE.format(stored), *BRIEFLY, "--json", "-")
    assert (ran.status, ran.json["engine"]) == (0, "explore")
    assert ran.json["second_opinion"]["unconfirmed"] == []


def test_a_watched_store_keeps_the_symmetry(check):
    body = """a: dict[Node, list[int]] = each([])
b: dict[Node, list[int]] = each([])
step put(n: Node): require(not self.a[n]); self.a[n].append(1)
step snap():
    for n in self.nodes:
        if len(self.a[n]) > 1: self.b[n] = self.a[n]
claim: not any(self.b[n] for n in self.nodes)"""
    assert check(body, *BRIEFLY, "--symmetry", "--json", "-").json["distinct_states"] == 3


def test_a_small_instance_keeps_its_engine_if_sharing_makes_no_difference(check):
    body = LATE.format("self.a").replace("self.left < 0 and", "self.left > 0 and")
    found = check(body.replace("not self.b\n", "len(self.b) < 2\n"), "--json", "-").json
    assert (found["verdict"], found["engine"]) == ("holds", "explore")


def test_other_commands_look_beyond_a_late_store(confirming, quorate, monkeypatch):
    put(LATE.format("self.a"))
    monkeypatch.setattr(comparison.CompilerCrossCheck, "searched", lambda *_: SecondOpinion())
    ran = quorate("export", "jobs.py", "--to", "tla", "--out", "tla", "--set", "nodes=2")
    assert (ran.status, "leaves one object in a and b" in ran.err) == (2, True)


@pytest.fixture
def unseen_difference(confirming, monkeypatch):
    """A spec whose unsafe store runs, while CPython's searches end before its effect."""
    put(LATE.format("self.a"))
    for search in ("searched", "continued"):
        monkeypatch.setattr(comparison.CompilerCrossCheck, search, lambda *_: SecondOpinion())


@pytest.mark.slow
@pytest.mark.usefixtures("unseen_difference")
@pytest.mark.parametrize("words", [("export", "--to", "tla"), ("review",), ("infer",)], ids=str)
def test_other_commands_doubt_a_store_that_is_seen_to_run(quorate, words):
    ran = quorate(*words, "jobs.py", "--set", "nodes=2")
    told = " ".join((ran.out + ran.err).split())
    assert (ran.status != 2, "after an unsafe store: jobs.py:23" in told) == (True, True), ran


@pytest.mark.slow
@pytest.mark.usefixtures("unseen_difference")
@pytest.mark.parametrize("more", [(), ("snap", "put")])
def test_a_log_has_a_doubt_only_if_it_needs_the_store(quorate, more):
    events = *["wait"] * 6, *more
    write(Path(), "log.ndjson", "".join(f'{{"event": "{one}"}}\n' for one in events))
    ran = quorate("validate", "log.ndjson", "--model", "jobs.py", "--set", "nodes=2")
    assert (ran.status, "unsafe store" in ran.out) == (3 if more else 0, bool(more))


def test_a_log_is_validated_on_a_spec_whose_stores_cannot_be_searched_for(confirming, quorate):
    put(LATE.format("self.a") + "step set(n: int): self.left = n")
    write(Path(), "log.ndjson", '{"event": "wait"}\n')
    ran = quorate("validate", "log.ndjson", "--model", "jobs.py", "--set", "nodes=2")
    assert (ran.status, "Python may share" in ran.out) == (3, True)


@pytest.mark.slow
@shallow_cases("comparison-plain", "search-symmetry")
@pytest.mark.parametrize("words", [(), ("--symmetry",)], ids=["plain", "symmetry"])
@pytest.mark.parametrize("ends_first", ["comparison", "search"])
def test_the_shortest_run_to_each_branch_is_followed(check, monkeypatch, words, ends_first):
    background = "quorate.checkers.specs.second_opinion.background"
    monkeypatch.setattr(f"{background}._MANY_STATES", 0)
    monkeypatch.setattr(f"{background}.BackgroundTask.is_running", ends_first == "search")
    body = """
    left: int = 9
    busy: dict[Node, bool] = each(False)
    step work(n: Node): self.busy[n] = not self.busy[n]
    @action
    def wait(self, n: Node):
        require(self.left > 0 and self.busy[n])
        if self.left == 1: self.left = LAST
        else: self.left -= 1
    claim: self.left >= 0
    """
    monkeypatch.setattr(comparison.CompilerCrossCheck, "searched", lambda *_: SecondOpinion(1))
    words = *words, "--confirm", 60, "--json", "-"
    found = check(body, *words, before="LAST = 0").json["second_opinion"]
    assert (found["shortest_runs"], found["branches"], found["difference"]) == (4, 4, "")

    def with_other_constant(model, *given, **options):
        monkeypatch.setattr(sys.modules[model.spec.__module__], "LAST", -1)
        return instances.under_python(model, *given, **options)

    monkeypatch.setattr(second_opinion, "under_python", with_other_constant)
    found = check(body, *words, before="LAST = 0").json
    assert "left is -1 under CPython" in found["second_opinion"]["difference"]
