"""Specs as models."""

from enum import Enum
from random import Random
from typing import Annotated

import pytest

from quorate.checkers.code.histories import SpecModel
from quorate.checkers.specs.explorer import explore
from quorate.language import (
    Node,
    Nodes,
    Spec,
    between,
    choose,
    instantiate,
    invariant,
    record,
    request,
    require,
    timeout,
)
from quorate.support.errors import UsageError
from quorate.tests.checkers.code.histories.brute_force import has_order
from quorate.tests.checkers.code.histories.engine import check_history
from quorate.tests.checkers.code.histories.generated import history, mutated
from quorate.tests.depth import by_depth


class Fifo(Spec):
    items: list[int] = []  # noqa: RUF012

    @request
    def enqueue(self, item: int) -> None:
        self.items.append(item)

    @request
    def dequeue(self) -> int | None:
        return self.items.pop(0) if self.items else None


class Flaky(Spec):
    """A write may get lost."""

    value: Annotated[int, between(0, 3)] = 0

    @request
    def write(self, new: Annotated[int, between(1, 3)]) -> None:
        self.value = choose([new, self.value])

    @request
    def bump(self) -> int:
        require(self.value != 2)
        self.value += self.value != 3
        return self.value

    @request
    def read(self) -> int:
        return self.value

    @invariant
    def small(self) -> bool:
        return self.value <= 3


class Overflowing(Flaky):
    @request
    def bump(self) -> int:
        self.value += 9
        return self.value


class Lease(Spec):
    clients: Nodes
    owner: Node | None = None

    @request
    def lend(self, client: Node) -> None:
        require(self.owner is None)
        self.owner = client

    @request
    def holder(self) -> Node | None:
        return self.owner

    @timeout
    def expire(self) -> None:
        self.owner = None


class Colour(Enum):
    RED = 1
    BLUE = 2


@record
class Spot:
    x: int
    colour: Colour


class Board(Spec):
    spots: dict[str, Spot] = {}  # noqa: RUF012

    @request
    def paint(self, key: str, spot: Spot) -> bool:
        self.spots[key] = spot
        return True

    @request
    def look(self) -> tuple[set[str], list[Spot]]:
        return set(self.spots), list(self.spots.values())


def run(*calls, **more):
    """One after the other: process, operation, argument and answer."""
    return [
        {"process": process, "type": kind, "f": f, "value": value, **more}
        for process, f, given, answer in calls
        for kind, value in (("invoke", given), ("ok", answer))
    ]


@pytest.mark.slow
def test_a_spec_agrees_with_brute_force():
    chance = Random(0)
    model = SpecModel(Fifo)
    seen = set()
    for _ in range(by_depth(60, 1500)):
        events = mutated(chance, history(chance, "queue", 6, 3, values=3, keys=2, lost=0.1))
        for sequential in (False, True):
            right = has_order(events, "queue", sequential=sequential)
            found = check_history(events, model, sequential=sequential)
            assert (bool(found), found.reason) == (right, ""), events
            seen.add(right)
    assert seen == {True, False}


def test_any_choice_may_explain_a_history_but_it_is_made_once():
    write = 0, "write", 3, 3
    assert check_history(run(write, (0, "read", None, 0)), Flaky)
    assert check_history(run(write, (0, "read", None, 3)), Flaky)
    found = check_history(run(write, (0, "read", None, 0), (1, "read", None, 3)), Flaky)
    assert found.word == "not linearizable"
    assert "read() → 3 of process 1 could have answered 0" in found.why
    assert not check_history(run((0, "read", None, 9)), Flaky)


def test_the_explorer_compiles_actions_that_return():
    result = explore(instantiate(Flaky))
    assert (result.verdict.value, result.distinct_states) == ("holds", 4)


def test_a_spec_that_fails_gives_no_verdict():
    found = check_history(run((0, "bump", None, 9)), Overflowing)
    assert found.word == "not decided"
    assert "fails in some order" in found.reason


def test_processes_are_nodes_and_unlogged_actions_happen_only_on_request():
    events = run((7, "lend", None, None), (8, "lend", None, None), (7, "holder", None, 8))
    found = check_history(events, SpecModel(Lease, {"clients": 2}))
    assert found.word == "not linearizable"
    assert "never taken: expire" in found.why[-1]
    expiring = SpecModel(Lease, {"clients": 2}, unlogged=["expire"])
    assert check_history(events, expiring)
    assert not check_history([*events[:-1], events[-1] | {"value": 7}], expiring)


def test_keys_records_enums_and_sets():
    paint = run((0, "paint", {"x": 1, "colour": "red"}, True), key="a")
    for colour, right in (("RED", True), (1, True), ("blue", False)):
        look = run((0, "look", None, [["a"], [{"x": 1, "colour": colour}]]))
        assert bool(check_history(paint + look, Board)) is right


@pytest.mark.parametrize(
    ("call", "message"),
    [
        ((0, "erase", None, None), r":1: Flaky has no operation erase \(allowed: write, bump"),
        ((0, "write", 9, 9), r":1: new of Flaky.write cannot be 9 \(allowed: 1 to 3"),
        ((0, "read", None, False), r":2: read is answered false \(allowed: the return type of"),
        ((0, "write", 1, 2), ":2: the answer is 2, but Flaky.write returns nothing"),
    ],
)
def test_calls_that_the_spec_does_not_have(call, message):
    with pytest.raises(UsageError, match=message):
        check_history(run(call), Flaky)
