"""Steps that a bound of the model leaves out are counted, by every engine that steps alike."""

from __future__ import annotations

from typing import Annotated, Any

import pytest

from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.symbolic import bmc
from quorate.language import (
    Map,
    Node,
    Nodes,
    Set,
    Spec,
    action,
    between,
    choose,
    crash,
    each,
    empty,
    instantiate,
    invariant,
    parameter,
    require,
    restart,
    start,
    within,
)
from quorate.support.plurals import counted
from quorate.tests.reference_search import reference_search


class Bounded(Spec):
    """Two bounds, one of them behind a choice in a loop."""

    nodes: Nodes
    most: int = parameter(2, at_least=0)
    up: Map[Node, bool] = each(True)
    crashes: Annotated[int, between(0, "most")] = 0
    sum: Annotated[int, between(0, 9)] = 0

    @crash
    def stop(self, node: Node) -> None:
        """A node crashes."""
        require(self.up[node])
        within(self.crashes < self.most, "more crashes")
        self.up[node] = False
        self.crashes += 1

    @restart
    def begin(self, node: Node) -> None:
        """It is back."""
        require(not self.up[node])
        self.up[node] = True

    @action
    def add(self, node: Node) -> None:
        """A number for each node."""
        require(self.up[node])
        for _ in self.nodes:
            number = choose({1, 2, 3})
            within(self.sum + number < 6)
            self.sum += number

    @invariant
    def small(self) -> bool:
        """Less than the type allows."""
        return self.sum < 6


CRASHES = "more crashes (most={})"
SUM = "beyond sum + number < 6"


@pytest.mark.slow
@pytest.mark.parametrize("most", [0, 1, 2])
@pytest.mark.parametrize("workers", [1, 2])
def test_all_that_step_count_the_same(most: int, workers: int) -> None:
    instance = instantiate(Bounded, {"nodes": 2, "most": most})
    evaluator: Any = instance.evaluator()
    reference: Any = instance.reference()
    states = reference_search(evaluator).states
    evaluator.left_out.clear()
    cuts: list[Any] = []
    for state in states:
        evaluator.successors(state)
    with (machine := reference.machine).entered():
        seen = machine.initial_states()
        for one in seen:
            seen += {step.target for step in machine.steps(one, cuts=cuts)} - {*seen}
    found = explore(instance, workers=workers)
    assert found.distinct_states == len(states)
    assert found.bounds.cut_steps == evaluator.left_out
    assert found.bounds.cut_steps.keys() == {CRASHES.format(most), SUM}
    assert sum(found.bounds.cut_steps.values()) == len(cuts)
    (note,) = (note for note in found.not_checked if "more crashes" in note)
    assert note.endswith("steps were left out")


def test_one_of_a_thing_is_counted_as_one() -> None:
    assert [counted(n, "state") for n in (0, 1, 1.0, 2, 12_000)] == [
        *("0 states", "1 state", "1 state", "2 states", "12,000 states")
    ]
    assert counted(1, "query", "queries") == "1 query"
    found = explore(instantiate(Bounded, {"nodes": 1, "most": 40}), max_states=1)
    assert found.reason == "the limit of 1 state was reached"
    assert found.covered == "1 state was visited"


def test_a_bound_that_leaves_nothing_out_is_not_mentioned() -> None:
    found = explore(instantiate(Bounded, {"nodes": 1, "most": 40}), max_depth=4)
    assert CRASHES.format(40) not in found.bounds.cut_steps


class Crowded(Spec):
    """Some of its starts do not fit."""

    nodes: Nodes
    here: Set[Node] = empty()

    @start
    def enter(self) -> None:
        """Nobody, or everybody who comes."""
        coming = choose({0, 1, 2})
        for node in self.nodes:
            if coming > 0:
                within(len(self.here) < 1, "more of them")
                self.here.add(node)

    @invariant
    def few(self) -> bool:
        """Broken where there is room for two."""
        return len(self.here) < 2


def test_starts_beyond_a_bound_are_said_to_be_left_out() -> None:
    instance = instantiate(Crowded, {"nodes": 3})
    found = explore(instance)
    assert found.bounds.cut_steps == {"more of them": 2}
    assert "more of them: 2 steps were left out" in found.not_checked
    solved = bmc.search(instance)
    assert "more of them" in solved.not_checked
    assert bmc.search(instance, properties=[]).covered.startswith("nothing was claimed: ")


def test_engines_that_do_not_count_name_the_bounds() -> None:
    found = bmc.search(instantiate(Bounded, {"nodes": 1, "most": 0}), max_depth=1)
    assert {CRASHES.format(0), SUM} <= set(found.not_checked)
