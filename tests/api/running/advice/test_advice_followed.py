"""Each kind of advice is taken from the output, pasted back, and run."""

from __future__ import annotations

import re
import shlex
import textwrap
from pathlib import Path

import pytest

from quorate.api.running import advice
from quorate.checkers.specs.explorer.bfs import search
from quorate.checkers.specs.symbolic.infer import strengthening
from quorate.checkers.specs.symbolic.infer.clauses import ClauseTemplate
from quorate.tests.cli.conftest import Quorate, Ran
from quorate.tests.depth import quick_cases, when_deep

HEAD = """
from collections import Counter, OrderedDict, defaultdict
from dataclasses import dataclass
from typing import Annotated, NamedTuple, TypedDict
from quorate.language import *

@dataclass(frozen=True, kw_only=True)
class Ping:
    seq: int

@dataclass(frozen=True)
class Stop:
    pass

class Pair(NamedTuple):
    left: int
    right: int

class Entry(TypedDict):
    n: int

@dataclass
class Box:
    n: int = 0

class Model(Spec):
"""


def write(body: str) -> str:
    """Write a spec with this class body to a new file, which no import has cached."""
    name = f"model{len(list(Path().glob('*.py')))}.py"
    Path(name).write_text(HEAD + textwrap.indent(textwrap.dedent(body), "    "), encoding="utf-8")
    return name


def found(pattern: str, ran: Ran) -> str:
    match = re.search(pattern, ran.out + ran.err, re.MULTILINE)
    assert match, ran.out + ran.err
    return match[1]


def typed(quorate: Quorate, command: str, *more: str) -> Ran:
    """Run a printed command."""
    return quorate(*shlex.split(command)[1:], *more)


# --- A limit for variables that grow ---

GROWING = [
    ("int = 100", "self.v += 10"),
    ("int | None = None", "self.v = (self.v or 0) - 1"),
    (
        "set[tuple[int, Ping]] = set()",
        "self.v = {(0, Ping(seq=1 + sum(p.seq for _, p in self.v)))}",
    ),
    (
        "Ping | Stop = Stop()",
        "self.v = Ping(seq=self.v.seq + 1 if isinstance(self.v, Ping) else 0)",
    ),
    (
        "tuple[int, int] = (0, 0)",
        "self.v = choose([(self.v[0] + 1, 0), (0, self.v[1] + 1)])",
    ),
    ("dict[str, int | None] = {'a': None, 'b': 0}", "self.v['b'] = (self.v['b'] or 0) + 1"),
    ("Entry = Entry(n=0)", "self.v['n'] += 1"),
    *when_deep(
        ("list[bool] = [True] * 5", "self.v.append(True)"),
        ("tuple[bool, ...] = ()", "self.v += (True,)"),
        ("Pair = Pair(0, 0)", "self.v = Pair(0, self.v.right + 1)"),
        ("Box = Box()", "self.v.n += 1"),
        ("Counter[bool] = Counter()", "self.v[True] += 1"),
        ("int | str = 'none'", "self.v = self.v + 1 if isinstance(self.v, int) else 0"),
        ("dict[int, bool] = {}", "self.v[len(self.v)] = True"),
    ),
]


def growing(cases: list[tuple[str, str]], last_line: str = "") -> str:
    """A spec in which each run makes one of the variables grow, so that each needs its limit."""
    lines = ["mode: Annotated[int, between(0, 20)] = 0", "@start", "def begin(self) -> None:"]
    lines.append(f"    self.mode = choose(range({len(cases)}))")
    for at, (variable, step) in enumerate(cases):
        lines += [f"v{at}: {variable}", "@action", f"def step{at}(self) -> None:"]
        body = f"require(self.mode == {at})", step.replace("self.v", f"self.v{at}"), last_line
        lines += [f"    {line}" for line in body]
    return "\n".join([*lines, "@invariant", "def fine(self) -> bool:", "    return True", ""])


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["explore", "python"])
@pytest.mark.parametrize("as_constraint", [False, *when_deep(True)])
def test_a_proposed_limit_ends_the_search(quorate, monkeypatch, engine, as_constraint):
    monkeypatch.setattr("quorate.api.running.follow_ups.bounds._SECONDS", 600)
    ran = quorate("check", write(growing(GROWING)), "--engine", engine, "--max-depth", 15)
    assert "cannot end" not in ran.out
    limit = found(r"`within\((.*)\)`", ran)
    limited = growing(GROWING, f"within({limit})")
    if as_constraint:
        limited = f"{growing(GROWING)}@constraint\ndef small(self) -> bool:\n    return {limit}\n"
    again = quorate("check", write(limited), "--engine", engine, "--max-depth", 15, "--json", "-")
    assert (again.json["verdict"], again.json["not_compiled"]) == ("holds", ""), limit
    assert all(again.json["coverage"].values()), limit


def test_a_limit_allows_for_classes_that_the_search_has_not_seen(quorate: Quorate) -> None:
    body = """
    late: bool = parameter(False)
    last: Ping | Stop | None = Ping(seq=0)
    @action
    def step(self) -> None:
        require(isinstance(self.last, Ping))
        self.last = choose([None, Stop()]) if self.late else Ping(seq=self.last.seq + 1)
    """
    limit = found(r"`within\((.*)\)`", quorate("check", write(body), "--max-depth", 15))
    limited = write(f"{body}    within({limit})")
    words = "--set", "late=true", "--engine", "python", "--json", "-"
    again = quorate("check", limited, *words).json
    assert [doubt["kind"] for doubt in again["doubts"]] == ["no_claim"]
    assert again["distinct_states"] == 3


# --- A shorter search ---

TANKS = """
tanks: Nodes = parameter(3)
level: dict[Node, int] = each(0)
lowest: int = 0
@action
def fill(self, tank: Node) -> None:
    require(self.level[tank] < 3)
    self.level[tank] += 1
    self.lowest = min(self.level.values())
@invariant
def not_over(self) -> bool:
    return self.lowest <= 3
"""
LISTED = "[self.level[t] for t in self.tanks if t != tank] + [self.level[tank]]"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("body", "advised"),
    [
        (TANKS, True),
        (TANKS.replace("self.level.values()", LISTED), True),
        (TANKS.replace("self.level.values()", f"({LISTED})[:1]"), False),
    ],
    ids=["symmetric", "listed", "watched"],
)
def test_symmetry_is_advised_only_if_it_is_then_used(
    quorate: Quorate, monkeypatch: pytest.MonkeyPatch, body: str, advised: bool
) -> None:
    monkeypatch.setattr(search, "_EVERY", -1.0)
    monkeypatch.setattr(advice, "_LONG", 0.0)
    monkeypatch.setattr(advice, "_SHARE", 0.0)
    model = write(body)
    assert ("would help: --symmetry" in quorate("check", model).err) is advised
    ran = quorate("check", model, "--symmetry", "--json", "-")
    assert bool(ran.json["unreduced"]) is not advised


def test_a_stopped_search_is_resumed(quorate: Quorate) -> None:
    words = "check", write(TANKS)
    stopped = quorate(*words, "--checkpoint", "saved", "--max-depth", 3)
    assert quorate(*words, *shlex.split(found("run this check with (.*)", stopped))).status == 0


@pytest.mark.slow
def test_the_properties_named_for_partial_order_allow_it(quorate: Quorate) -> None:
    claim = "@always_possible()\ndef full(self) -> bool:\n    return self.lowest == 3\n"
    words = "check", write(TANKS + claim), "--partial-order"
    again = quorate(*words, *found("ask for (.*)", quorate(*words)).split(), "--json", "-")
    assert (again.json["skipped_steps"] is not None, again.json["unskipped"]) == (True, "")


def test_proposed_bounds_hold(quorate: Quorate) -> None:
    ran = quorate("check", write(TANKS), "-v")
    body = TANKS
    for name in ("level", "lowest"):
        body = re.sub(rf"(?m)^{name}: [^=]*", found(rf"^  ({name}: .*)", ran) + " ", body)
    assert "between(0, 3)" in body
    assert quorate("check", write(body)).status == 0


# --- Proofs ---


def gate(variable: str, enter: str, leave: str, inside: str) -> str:
    """A spec whose invariant is true but not inductive: it needs a lemma about the variable."""
    return f"""
users: Nodes = parameter(2)
open: bool = True
v: {variable}
@action
def go_in(self, u: Node) -> None:
    require(self.open)
    self.open = False
    {enter}
@action
def go_out(self, u: Node) -> None:
    require(self.inside(u))
    self.open = True
    {leave}
def inside(self, u: Node) -> bool:
    return {inside}
@invariant
def alone(self) -> bool:
    return sum(self.inside(u) for u in self.users) <= 1
"""


def stored(variable: str, place: str, inside: str, outside: str) -> str:
    return gate(variable, f"{place} = {inside}", f"{place} = {outside}", f"{place} == {inside}")


GATE = stored('dict[Node, str] = each("out")', "self.v[u]", '"{in}"', '"out"')
GATES = [
    gate("dict[Node, int] = {}", "self.v[u] = 1", "del self.v[u]", "u in self.v"),
    *when_deep(
        stored("dict[Node, Node | None] = each(None)", "self.v[u]", "u", "None"),
        stored("dict[Node, Entry] = each(Entry(n=0))", "self.v[u]['n']", "1", "0"),
        stored("dict[Node, Box] = each(Box())", "self.v[u].n", "1", "0"),
        stored("dict[Node, dict[str, int]] = each({'a': 0})", "self.v[u]['a']", "1", "0"),
        stored("Counter[Node] = Counter()", "self.v[u]", "1", "0"),
        gate(
            "defaultdict[Node, int] = defaultdict(int)",
            "self.v[u] = 1",
            "self.v[u] = 0",
            "self.v.get(u, 0) != 0",
        ),
        gate(
            "OrderedDict[Node, int] = OrderedDict()",
            "self.v[u] = 1",
            "del self.v[u]",
            "u in self.v",
        ),
        gate(
            "dict[tuple[Node, bool], int] = {}",
            "self.v[u, True] = 1",
            "del self.v[u, True]",
            "(u, True) in self.v",
        ),
        gate("set[Node | str] = {'x'}", "self.v.add(u)", "self.v.remove(u)", "u in self.v"),
    ),
]


def pasted(quorate: Quorate, body: str, inferred: Ran) -> Ran:
    """Paste the printed invariants into the class, and run the printed check."""
    assert inferred.status == 0, inferred.out + inferred.err
    model = write(body + inferred.out[inferred.out.index("@invariant") :])
    return typed(quorate, re.sub(r"model\d+\.py", model, found("then check: (.*)", inferred)))


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["prove", *when_deep("induction")])
def test_a_failed_proof_leads_to_invariants_that_finish_it(quorate: Quorate, engine: str) -> None:
    failed = quorate("check", write(GATE), "--engine", engine)
    assert failed.status == 3
    proved = pasted(quorate, GATE, typed(quorate, found("would help: (quorate .*)", failed)))
    assert proved.out.startswith("holds: proved for any number of users\n")


@pytest.mark.parametrize("body", GATES, ids=lambda body: body.split("v: ")[1].split(" =")[0])
def test_invariants_about_any_dict_can_be_pasted(quorate: Quorate, body: str) -> None:
    assert pasted(quorate, body, quorate("infer", write(body))).status == 0


FLAGS = """
a: bool = False
b: bool = False
c: bool = False
d: bool = False
bad: bool = False
@action
def flip(self, w: bool, x: bool, y: bool, z: bool) -> None:
    require(not (w and x and y and z))
    self.a, self.b, self.c, self.d = w, x, y, z
@action
def fail(self) -> None:
    self.bad = self.a and self.b and self.c and self.d
@invariant
def good(self) -> bool:
    return not self.bad
"""


@pytest.mark.slow
def test_infer_tries_longer_clauses_or_names_them(quorate: Quorate) -> None:
    model = write(FLAGS)
    short = quorate("infer", model, "--literals", 3)
    assert short.status == 3
    assert quorate("infer", model, *found("longer clauses: (.*)", short).split()).status == 0
    assert quorate("infer", model).status == 0


def test_a_longer_search_that_runs_out_of_time_leaves_the_shorter_one(
    quorate: Quorate, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(strengthening, "LARGER_SHARE", 1e-12)
    result = quorate("infer", write(FLAGS), "--json", "-").json
    assert result["reason"] == "not inductive: good"
    assert f"longer clauses: {ClauseTemplate(3, 4)}" in result["would_help"]
    assert "a higher --time-limit" in result["would_help"][-1]


THIRDS = """
nodes: Nodes = parameter(2)
votes: set[Node] = set()
won: bool = False
@action
def vote(self, n: Node) -> None:
    self.votes.add(n)
@action
def win(self) -> None:
    require(3 * len(self.votes) > 2 * len(self.nodes))
    self.won = True
@invariant
def voted(self) -> bool:
    return not self.won or len(self.votes) >= 1
"""


@pytest.mark.slow
def test_a_guard_beyond_the_logic_is_named_with_the_engine_that_takes_it(quorate: Quorate) -> None:
    model = write(THIRDS)
    failed = quorate("check", model, "--engine", "prove")
    line = int(found(r"would help: a rewrite of model0.py:(\d+)", failed))
    assert "3 * len" in Path(model).read_text(encoding="utf-8").splitlines()[line - 1]
    assert quorate("check", model, *found(r"help: (--engine \w+)", failed).split()).status == 0


ANNOUNCED = """announced: bool = False
@action
def announce(self) -> None:
    require(self.won)
    self.announced = True
"""
"""With `announced` in the claim, it is a lemma that fails in the proof for any size."""


@quick_cases("body0")
@pytest.mark.parametrize(
    "body", [THIRDS, THIRDS.replace("not self.won", "not self.announced") + ANNOUNCED]
)
def test_infer_proves_the_given_sizes_if_not_all(quorate: Quorate, body: str) -> None:
    result = quorate("infer", write(body), "--json", "-").json
    assert (result["verdict"], result["engine"]) == ("holds", "induction")
    assert any(one.startswith("other sizes, whose proof fails") for one in result["not_checked"])


@pytest.mark.slow
def test_a_refused_proof_names_an_engine_that_accepts_it(quorate: Quorate) -> None:
    model = write(THIRDS.replace("len(self.votes) >= 1", "3 * len(self.votes) > len(self.nodes)"))
    refused = quorate("check", model, "--engine", "prove")
    assert refused.status == 2
    assert quorate("check", model, *found(r"; (--engine \w+) may", refused).split()).status == 0


@pytest.mark.slow
def test_prove_looks_for_an_untaken_action_in_a_larger_instance(quorate: Quorate) -> None:
    model = write(
        THIRDS.replace("3 * len(self.votes) > 2 * len(self.nodes)", "len(self.votes) > 2")
    )
    ran = quorate("check", model, "--engine", "prove", "--json", "-")
    assert (ran.status, ran.omissions("untaken_action")) == (0, [])
    assert any("true of nodes=3" in one for one in ran.json["assumptions"])


# --- Commands that a result prints ---


@pytest.mark.slow
def test_the_commands_of_a_counterexample_repeat_it(quorate: Quorate) -> None:
    ran = quorate("check", write(TANKS.replace("<= 3", "<= 1")), "--set", "tanks=2", "-v")
    assert typed(quorate, found("^check again: (.*)", ran)).out.startswith(ran.out.split("\n")[0])
    assert "not_over" in typed(quorate, found("^replay: +(.*)", ran)).out


@pytest.mark.slow
def test_the_remedies_of_limits_close_them(quorate: Quorate) -> None:
    words = "check", write(TANKS), "--json", "-"
    (limit,) = (one for one in quorate(*words).json["limits"] if one["kind"] == "deadlock")
    again = quorate(*words, *re.findall(r"--[\w-]+", limit["remedy"]))
    assert [one["property"] for one in again.json["violations"]] == ["deadlock"]


# --- A review ---


@pytest.mark.slow
def test_a_guard_that_review_calls_never_false_can_be_an_assertion(quorate: Quorate) -> None:
    guard = "require(self.lowest < 4)"
    body = TANKS.replace("    self.lowest = ", f"    {guard}\n    self.lowest = ")
    reviewed = quorate("review", write(body), "--set", "tanks=1")
    assert "self.lowest < 4" in found(r"Guards never false\n(.*)\n.*make them assertions", reviewed)
    assert quorate("check", write(body.replace(guard, "assert self.lowest < 4"))).status == 0
