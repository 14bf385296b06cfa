"""Random runs of a spec find what is there to be found, and say how far they came."""

from __future__ import annotations

import pytest

from quorate.api.catalog.registry import find
from quorate.api.running.instances import build
from quorate.checkers.code.simulation import walk
from quorate.checkers.result import PropertyVerdict, Verdict
from quorate.language import Spec, action, instantiate, invariant, witness

pytestmark = pytest.mark.slow

LARGE = {"servers": 5, "values": 2, "max_term": 4, "max_log": 4, "max_messages": 10}


def test_a_flaw_of_an_instance_too_large_to_exhaust_is_found() -> None:
    instance = build(find("raft"), LARGE, ("vote_not_persisted",))
    result = walk(instance, properties=["ElectionSafety", "OneVotePerTerm"], time_limit=600)
    assert result.verdict is Verdict.VIOLATED
    (found,) = result.violations
    assert found.trace is not None
    assert [label.action for label in found.trace.labels][-1] == "restart_node"
    assert len(found.trace) <= 5


def test_what_was_not_found_is_not_proved(manual_clock) -> None:
    manual_clock.tick = 0.02
    instance = build(find("raft"), LARGE, ())
    result = walk(instance, max_depth=300, time_limit=2)
    assert result.verdict is Verdict.INCONCLUSIVE
    assert "nothing found in" in result.reason
    assert result.random_runs.events is not None
    assert result.random_runs.events == sum(result.search.coverage.values()) > 0
    assert result.properties["ElectionSafety"] is PropertyVerdict.INCONCLUSIVE
    assert result.properties["two-leaders"] is PropertyVerdict.REACHED
    assert "claims that this engine cannot judge: electable" in result.not_checked


def test_the_same_seed_walks_the_same_way() -> None:
    instance = build(find("raft"), LARGE, ("no_uptodate_check",))
    first, second = (walk(instance, seed=5, time_limit=600).search.coverage for _ in range(2))
    assert first == second


class Ladder(Spec):
    rung: int = 0

    @action
    def climb(self) -> None:
        self.rung = min(self.rung + 1, 5)

    @invariant
    def is_low(self) -> bool:
        return self.rung < 5


@pytest.mark.parametrize(("time_limit", "is_cut_short"), [(1e9, False), (100, True)])
def test_only_the_time_limit_cuts_shortening_short(manual_clock, time_limit, is_cut_short) -> None:
    manual_clock.tick = 1
    result = walk(instantiate(Ladder), time_limit=time_limit)
    assert result.verdict is Verdict.VIOLATED
    assert any("lack of time" in one for one in result.not_checked) is is_cut_short


class Switch(Spec):
    on: bool = False

    @action
    def press(self) -> None:
        self.on = True

    @witness
    def lit(self) -> bool:
        return self.on

    @witness
    def warm(self) -> bool:
        return self.on


def test_witnesses_of_the_same_state_are_all_reached() -> None:
    result = walk(instantiate(Switch, {}), max_depth=7)
    assert (result.verdict, result.claims.witnesses) == (Verdict.HOLDS, {"lit": 2, "warm": 2})
    assert (result.engine, result.random_runs.events, result.random_runs.reach) == (
        "simulate",
        7,
        None,
    )
