"""The states that were visited are those that the reference search reaches."""

from __future__ import annotations

import pytest

from quorate.api.catalog.registry import find
from quorate.api.running.instances import build
from quorate.checkers.specs.explorer.queries.visited import visited_states
from quorate.language import Instance
from quorate.tests.reference_search import reference_search


def instance_of(name: str) -> Instance:
    model = find(name)
    return build(model, model.instances[0].parameters, ())


@pytest.mark.slow
@pytest.mark.parametrize("name", ["two-phase-commit", "distributed-lock"])
def test_all_states_are_visited_once(name: str) -> None:
    instance = instance_of(name)
    found = visited_states(instance)
    assert found.complete
    assert found.number == len(found.states) == len(set(found.states))
    assert set(found.states) == set(reference_search(instance.reference()).states)


@pytest.mark.slow
def test_some_of_them_are_spread_over_all() -> None:
    instance = instance_of("two-phase-commit")
    every = visited_states(instance).states
    some = visited_states(instance, most=50)
    assert some.number == len(every)
    assert some.states == every[::6]
