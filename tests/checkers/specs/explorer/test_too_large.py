"""Specs too large for any engine are rejected, at the line that has to change."""

from __future__ import annotations

from typing import Annotated

import pytest

from quorate.checkers.specs.explorer import explore
from quorate.language import (
    Nodes,
    Set,
    Spec,
    SpecErrors,
    action,
    at_most,
    between,
    empty,
    instantiate,
    invariant,
    record,
    require,
)

Number = Annotated[int, between(0, 999)]


@record
class Reading:
    a: Number
    b: Number
    c: Number


class Unbounded(Spec):
    """A set over a billion possible elements."""

    nodes: Nodes
    seen: Set[Reading] = empty()

    @action
    def see(self, a: Number) -> None:
        self.seen.add(Reading(a, 0, 0))


class Bounded(Spec):
    """The same with room for two of them; one is taken away by a step that runs over the set."""

    nodes: Nodes
    seen: Annotated[Set[Reading], at_most(2)] = empty()

    @action
    def see(self, a: Annotated[int, between(0, 9)]) -> None:
        require(len(self.seen) < 2)
        self.seen.add(Reading(a, 0, 0))

    @action
    def forget(self, reading: Reading) -> None:
        require(reading in self.seen)
        self.seen.remove(reading)


class Unguarded(Spec):
    """A step tries a billion values."""

    nodes: Nodes
    flag: bool = False

    @action
    def see(self, reading: Reading) -> None:
        require(reading.a == reading.b)
        self.flag = True


class Gathering(Spec):
    """A local set grows in a loop, beyond the capacity that compiled code gives it."""

    count: Number = 0

    @action
    def gather(self) -> None:
        readings: Set[Reading] = Set()
        for a in range(100):
            readings = readings | {Reading(a, self.count, 0)}
        self.count = len(readings)


class Still(Spec):
    """No step at all."""

    nodes: Nodes
    flag: bool = False

    @invariant
    def off(self) -> bool:
        return not self.flag


def test_too_large_is_an_error_of_the_spec_at_the_line_that_has_to_change() -> None:
    with pytest.raises(SpecErrors) as caught:
        explore(instantiate(Unguarded, {"nodes": 1}))
    (diagnostic,) = caught.value.diagnostics
    assert diagnostic.code.value == "Q502"
    assert "1,000,000,000" in diagnostic.message
    assert "reading.a == reading.b" in str(caught.value) or "def see" in str(caught.value)


def test_a_local_set_that_overflows_is_an_error_also_in_cached_code() -> None:
    for _ in range(2):
        with pytest.raises(SpecErrors, match=r"Q502.*a set has more elements at once"):
            explore(instantiate(Gathering, {}))


@pytest.mark.slow
def test_a_set_over_many_elements_needs_no_bound() -> None:
    assert explore(instantiate(Unbounded, {"nodes": 1}), max_depth=2).distinct_states == 1 + 1000


def test_with_a_bound_it_is_explored() -> None:
    result = explore(instantiate(Bounded, {"nodes": 1}))
    # No reading, one of ten, two of ten.
    assert result.distinct_states == 1 + 10 + 45


def test_a_spec_without_steps_has_its_initial_state() -> None:
    result = explore(instantiate(Still, {"nodes": 1}))
    assert (result.distinct_states, result.generated_states, result.search.coverage) == (1, 1, {})
