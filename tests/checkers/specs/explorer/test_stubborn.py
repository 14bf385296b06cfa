"""Partial order reduction: the steps that it takes for independent, and what it must not lose."""

from __future__ import annotations

import pytest

from quorate.api.catalog import registry
from quorate.api.running.instances import build
from quorate.benchmarks.partial_order import findings
from quorate.checkers.result import EVERY_STATE, Verdict
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.explorer.partial_order import choice, formulas, search
from quorate.tests.generated.ir.processes import HEADER
from quorate.tests.generated.sources import instance_of
from quorate.tests.reference_stubborn import Twin


def once_each(variable, *bodies, **predicates):
    """A spec in which each body runs once; `done0` says that the first has."""
    lines = [f"v: {variable}", "r: int = 0"]
    for n, body in enumerate(bodies):
        lines += [f"done{n}: bool = False", "@action", f"def step{n}(self):"]
        lines += [f"    require(not self.done{n}); self.done{n} = True", f"    {body}"]
    for kind, answer in predicates.items():
        lines += [f"@{kind}", f"def the_{kind}(self) -> bool: return {answer}"]
    text = "".join(f"    {line}\n" for line in lines)
    return instance_of(HEADER + text.replace("V", "self.v"))


PUSH = "require(len(V) < 3); V.append(2)"
POP = "require(V); self.r = V.pop(0)"
WIDE = "Annotated[set[Annotated[int, between(0, 20)]], at_most(3)] = {1}"


@pytest.mark.slow
@pytest.mark.parametrize("swapped", [False, True])
@pytest.mark.parametrize(
    ("variable", "one", "other", "independent"),
    [
        ("dict[Small, int] = {0: 0, 1: 0}", "V[0] = 1", "V[1] = 2", True),
        ("dict[Small, int] = {0: 0, 1: 0}", "V[0] = 1", "V[0] = 2", False),
        ("dict[Small, Box] = {0: Box()}", "V[0].n = 1", "V[0].full = True", True),
        ("set[Small] = {1}", "V.add(0)", "V.discard(1)", True),
        ("set[Small] = {1}", "V.add(1)", "V.discard(1)", False),
        ("set[Small] = {1}", "V.add(0)", "require(len(V) > 0)", True),
        (WIDE, "V.discard(1)", "self.r = len(V)", False),
        ("set[int] = {1}", "V.discard(1)", "self.r = sum(V)", False),
        ("list[Small] = [1]", PUSH, POP, True),
        ("list[Small] = [1]", PUSH, "require(V); V.pop(0); V.append(0)", False),
        ("list[Small] = [1]", PUSH, PUSH.replace("2", "0"), False),
        ("list[Small] = [1]", PUSH, "require(V); self.r = V[-1]", False),
        ("list[Small] = [1, 0]", "V = V[1:]", POP, False),
        ("int = 1", "V = 2", "V = 2", True),
        ("int = 1", "V = 2", "require(V > 0)", True),
        ("int = 100", "V = 200", "self.r = V", False),
    ],
)
def test_one_order_of_independent_steps_is_enough(variable, one, other, independent, swapped):
    bodies = (other, one) if swapped else (one, other)
    twin = Twin(once_each(variable, *bodies, invariant="not (self.done0 and self.done1)"))
    assert twin.skipped(0, ()) == ({1} if independent else set())


CASES = {
    "assert": ("int = 0", ["V = 1", "assert V == 0"], {}, Verdict.VIOLATED),
    "assert between two waits": (
        "set[Small] = set()",
        ["x = choose(V & {1}); assert x == 0; require(2 in V)", "V.add(1)"],
        {},
        Verdict.VIOLATED,
    ),
    "bound": ("Small = 1", ["V += 1", "V += 1"], {}, Verdict.ERROR),
    "valueless": ("list[int] = [1]", ["V.clear()"], {"invariant": "V[0] == V[0]"}, Verdict.ERROR),
    "room": (
        "list[int] = []",
        ["V += [1, 1, 1]"] * 2,
        {"invariant": "len(V) < 6"},
        Verdict.VIOLATED,
    ),
    "only one order is inside": (
        "int = 0",
        ["pass", "pass"],
        {"invariant": "not (self.done0 and self.done1)", "constraint": "not self.done0"},
        Verdict.VIOLATED,
    ),
    "a cut excuses a witness": (
        "int = 0",
        ["pass"],
        {"witness": "V == 1", "constraint": "not self.done0"},
        Verdict.INCONCLUSIVE,
    ),
    "many successors": (
        "int = 0",
        ["V = 40 * choose(range(30)) + choose(range(40))"],
        {"invariant": "V != 1199"},
        Verdict.VIOLATED,
    ),
}


@pytest.mark.slow
@pytest.mark.parametrize(("variable", "bodies", "claims", "verdict"), CASES.values(), ids=CASES)
def test_nothing_is_lost(variable, bodies, claims, verdict):
    instance = once_each(variable, *bodies, "pass", **claims)
    reduced = explore(instance, partial_order=True, once=True)
    assert reduced.verdict is verdict
    assert findings(reduced) == findings(explore(instance, once=True))
    assert reduced.search.skipped_steps or "constraint" in claims


NUMBERED = """
    rank: Map[Node, Small] = each(0)
    done: bool = False
    @start
    def number(self):
        for at, node in enumerate(self.nodes): self.rank[node] = RANK
    @action
    def step(self, node: Node):
        require(self.rank[node] == 1); self.done = True
    @invariant
    def never(self) -> bool: return not self.done
"""


@pytest.mark.slow
@pytest.mark.parametrize("rank", ["at", "1 - at"])
def test_the_representative_of_an_initial_state_need_not_be_one(rank):
    instance = instance_of(HEADER + NUMBERED.replace("RANK", rank))
    result = explore(instance, partial_order=True, symmetry=True, once=True)
    assert (result.verdict, result.search.partial_order_obstacle, result.unreduced) == (
        Verdict.VIOLATED,
        "",
        (),
    )


def test_nothing_is_said_about_all_states():
    bodies = "V = 1", "require(V == 1); within(V == 0, 'more')"
    instance = once_each("int = 0", *bodies, invariant="V < 2", constraint="V < 5")
    result = explore(instance, partial_order=True, once=True)
    assert (result.verdict, result.distinct_states, result.generated_states) == (
        Verdict.HOLDS,
        1,
        1,
    )
    assert result.covered.endswith("to find any violation inside the constraint")
    assert not result.bounds.proposed
    constraint = "the steps from states outside the constraint"
    assert {constraint, "more: steps may be left out in skipped states"} < {*result.not_checked}


def test_an_empty_set_is_no_deadlock():
    result = explore(
        build(registry.find("paxos"), {"acceptors": 1, "values": 1, "ballots": 1}, ()),
        properties=(),
        deadlock=True,
        partial_order=True,
    )
    assert (result.verdict, result.distinct_states) == (Verdict.HOLDS, 1)


def test_a_spec_that_is_too_large_is_searched_in_full(monkeypatch):
    for name in ("EARLY_WORK", "MOST_WORK", "LARGE"):
        monkeypatch.setattr(choice, name, 1)
    result = explore(once_each("int = 0", "V = 1", invariant="V < 2"), partial_order=True)
    assert "too many cases" in result.search.partial_order_obstacle
    assert (result.covered, result.distinct_states, result.search.skipped_steps) == (
        EVERY_STATE,
        2,
        None,
    )


def test_the_analysis_counts_against_the_time_limit(monkeypatch):
    instance = once_each("int = 0", "V = 1", invariant="V < 2")
    spend = formulas.FormulaBuilder.spend
    operations = []

    def slowly(self, work):
        operations.append(work)
        spend(self, work)

    monkeypatch.setattr(formulas.FormulaBuilder, "spend", slowly)
    monkeypatch.setattr(formulas, "_CHECK_EVERY", 1)
    monkeypatch.setattr("time.monotonic", lambda: float(len(operations)))
    result = explore(instance, partial_order=True, time_limit=3.5, once=True)
    assert (result.verdict, len(operations)) == (Verdict.INCONCLUSIVE, 4)
    assert "time ran out" in result.search.partial_order_obstacle


@pytest.mark.slow
@pytest.mark.parametrize("symmetry", [False, True])
def test_counts_do_not_depend_on_workers(symmetry):
    instance = build(registry.find("two-phase-commit"), {"rms": 6}, ())
    asked = {"properties": ["AC1", "all-abort", "all-commit"], "symmetry": symmetry}
    full = explore(instance, **asked)
    one, three = (
        explore(instance, partial_order=True, workers=n, witness_traces=True, **asked)
        for n in (1, 3)
    )
    assert findings(one) == findings(three) == findings(full)
    assert (one.search.levels, one.search.skipped_steps) == (
        three.search.levels,
        three.search.skipped_steps,
    )
    assert 2 * one.distinct_states < full.distinct_states


def commit(**options):
    instance = build(registry.find("two-phase-commit"), {"rms": 5}, ())
    return explore(instance, partial_order=True, properties=["AC1"], **options)


@pytest.mark.slow
def test_a_long_analysis_waits_until_the_search_is_large_or_at_its_limit(monkeypatch):
    reduced = commit().distinct_states
    monkeypatch.setattr(choice, "EARLY_WORK", 10)
    small = commit()
    assert (small.distinct_states, small.search.skipped_steps) == (8832, None)
    assert "at this size" in small.search.partial_order_obstacle
    assert commit(max_states=2000).distinct_states == reduced
    monkeypatch.setattr(choice, "LARGE", 2000)
    large = commit()
    assert (large.distinct_states, large.search.partial_order_obstacle) == (reduced, "")


def appends():
    """No two steps commute, and the list outgrows several capacities."""
    bodies = [f"V.extend([{n}] * 4)" for n in range(6)]
    return once_each("list[int] = []", *bodies, invariant="len(V) < 25")


@pytest.mark.slow
def test_a_check_that_cannot_reduce_gives_up_once(monkeypatch):
    analyses = []
    analyse = search.rules_of
    monkeypatch.setattr(search, "rules_of", lambda *given: analyses.append(1) or analyse(*given))
    monkeypatch.setattr(choice, "TRIAL", 3)
    instance = appends()
    result = explore(instance, partial_order=True, once=True)
    assert instance.capacities
    assert (len(analyses), result.distinct_states, result.search.skipped_steps) == (1, 1957, None)
    assert "almost no step" in result.search.partial_order_obstacle


def test_a_saved_search_keeps_its_choice(monkeypatch, tmp_path):
    with monkeypatch.context() as patch:
        patch.setattr(choice, "_WORTH", 100)
        patch.setattr(choice, "TRIAL", 10)
        first = commit(checkpoint=tmp_path, max_states=500)
    resumed = commit(resume=tmp_path)
    assert (resumed.distinct_states, resumed.search.partial_order_obstacle) == (
        8832,
        first.search.partial_order_obstacle,
    )
