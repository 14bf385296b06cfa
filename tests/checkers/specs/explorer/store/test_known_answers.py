"""Searches whose answers are known in closed form, at the places where a store could lose them."""

import itertools
from typing import Annotated

import pytest

from quorate.checkers.result import PropertyVerdict, Verdict
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.explorer.store import budget, levels, local, sorting
from quorate.language import (
    Map,
    Spec,
    action,
    between,
    choose,
    constraint,
    each,
    instantiate,
    invariant,
    refines,
    require,
    step_property,
    witness,
)
from quorate.tests.checkers.specs.explorer.store.small import checker, facts, squeeze


def lengths(result):
    return {one.property: len(one.trace) for one in result.violations}


class Fan(Spec):
    """One state in the middle of the second level has thousands of successors."""

    x: Annotated[int, between(0, 1000)] = 0
    y: Annotated[int, between(0, 5000)] = 0

    @action
    def spread(self) -> None:
        require(self.x == 0)
        self.x = 1001 - choose(range(1, 1001))

    @action
    def fan(self) -> None:
        require(self.x > 0 and self.y == 0)
        self.y = choose(range(1, 5001 if self.x == 500 else 3))

    @invariant
    def not_at_an_end(self) -> bool:
        return self.y != 1 or 1 < self.x < 1000


def test_a_path_leads_past_states_that_a_limit_left_unexpanded():
    result = explore(instantiate(Fan), max_states=1100, workers=1)
    assert lengths(result) == {"not_at_an_end": 3}


@pytest.mark.slow
@pytest.mark.parametrize("during", ["reshape", "records"])
def test_a_search_goes_on_after_workers_found_no_memory(during, monkeypatch, tmp_path):
    """Both a new shape and a save are given up then."""
    plain = checker("zab/two-servers")()
    failed = []
    calls = itertools.count()
    squeeze(monkeypatch, most=400 if during == "records" else 64)
    begin = getattr(levels.FinishedBfsLevels, during)
    advance = local.LocalStateStore.advance

    def no_memory(*_):
        failed.append(during)
        raise MemoryError

    def failing(*given):
        with monkeypatch.context() as patch:
            if not failed:
                patch.setattr(sorting.KeySorter, "pack", no_memory)
            done = begin(*given)
            return done if during == "reshape" else iter(list(done))

    def counted(*given):
        assert next(calls) < 5000, "the search does not get on"
        return advance(*given)

    monkeypatch.setattr(levels.FinishedBfsLevels, during, failing)
    monkeypatch.setattr(levels.FinishedBfsLevels, "better_shape", lambda self: self.tree.shape)
    monkeypatch.setattr(local.LocalStateStore, "advance", counted)
    result = checker("zab/two-servers")(checkpoint=tmp_path, checkpoint_every=1e-9)
    assert failed
    assert facts(result) == facts(plain)


def test_a_closed_level_is_not_sorted_again_when_memory_runs_out_after_it(monkeypatch):
    """Its keys are still in the table then, and sorting them takes more memory."""
    squeeze(monkeypatch)
    capacity = budget.StoreMemoryBudget.next_capacity
    sort = sorting.KeySorter.sort
    events = []

    def next_capacity(self, keys):
        if self._table.count():
            events.append("no memory")
            raise MemoryError
        return capacity(self, keys)

    monkeypatch.setattr(budget.StoreMemoryBudget, "next_capacity", next_capacity)
    monkeypatch.setattr(sorting.KeySorter, "sort", lambda *a: events.append("sort") or sort(*a))
    result = explore(instantiate(Fan), workers=1)
    assert result.verdict is Verdict.INCONCLUSIVE
    assert events[-2:] == ["sort", "no memory"]


class Row(Spec):
    """A variable of several words, of which steps change only the last."""

    cells: Map[Annotated[int, between(0, 19)], Annotated[int, between(0, 255)]] = each(0)

    @action
    def add(self, amount: Annotated[int, between(1, 3)]) -> None:
        require(self.cells[19] < 20)
        self.cells[19] += amount

    @invariant
    def not_ten(self) -> bool:
        return self.cells[19] != 10

    @step_property
    def not_to_ten(self, after: "Row") -> bool:
        return after.cells[19] != 10


def test_a_change_in_the_last_word_of_a_variable_is_seen():
    assert lengths(explore(instantiate(Row))) == {"not_ten": 5, "not_to_ten": 5}


class Short(Spec):
    y: Annotated[int, between(0, 9)] = 0

    @action
    def up(self) -> None:
        require(self.y < 6)
        self.y += 1


class Pair(Spec):
    """A step property and a refinement read different parts of one word."""

    x: Annotated[int, between(0, 9)] = 0
    y: Annotated[int, between(0, 9)] = 0

    @action
    def up(self, first: bool) -> None:
        require((self.x if first else self.y) < 9)
        self.x += first
        self.y += not first

    @step_property
    def rising(self, after: "Pair") -> bool:
        return after.x >= self.x

    @refines(Short)
    def short(self) -> Short:
        return Short(y=self.y)


def test_a_step_that_was_right_for_a_property_may_be_wrong_for_a_refinement():
    assert lengths(explore(instantiate(Pair))) == {"short": 8}


class Fenced(Spec):
    """The constraint cuts the search on the second level only."""

    x: Annotated[int, between(0, 9)] = 0

    @action
    def up(self) -> None:
        require(self.x < 5)
        self.x += 1

    @action
    def leap(self) -> None:
        require(self.x in (0, 8))
        self.x = 8 if self.x == 0 else 9

    @constraint
    def near(self) -> bool:
        return self.x < 8

    @witness
    def beyond(self) -> bool:
        return self.x == 9


def test_a_checkpoint_remembers_that_the_constraint_cut_the_search(tmp_path):
    explore(instantiate(Fenced), checkpoint=tmp_path, max_depth=4)
    result = explore(instantiate(Fenced), resume=tmp_path)
    assert (result.verdict, result.distinct_states) == (Verdict.INCONCLUSIVE, 6)
    assert result.properties == {"beyond": PropertyVerdict.INCONCLUSIVE}
