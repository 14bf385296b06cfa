"""Logs on which a shortcut of the search, or a loose reading of a line, changes the verdict."""

from __future__ import annotations

import json
from typing import Annotated, Any

import pytest

from quorate.checkers.code.validation import (
    EventOrder,
    Validation,
    ValidationLimits,
    Verdict,
    read_log,
    validate,
)
from quorate.harness import LogMap
from quorate.language import (
    Bag,
    Map,
    Node,
    Nodes,
    Set,
    Spec,
    action,
    at_most,
    between,
    choose,
    deliver,
    drop,
    each,
    empty,
    instantiate,
    record,
    require,
)
from quorate.traces import TraceError

Small = Annotated[int, between(0, 3)]


@record
class Ping:
    to: Node
    number: Small


@record
class Pong:
    to: Node


class Shelf(Spec):
    """A set with room for two, and a set without a limit."""

    nodes: Nodes
    shelf: Set[Small] = empty()
    heap: Set[Small] = empty()
    count: Small = 0
    flags: Map[bool, bool] = each(False)
    marks: Map[Small, bool] = each(False)
    links: Map[Node, Map[Node, Set[Small]]] = each(each(empty()))
    bag: Annotated[Bag[Ping], at_most(2, copies=2)] = empty()

    @action
    def put(self, x: Small) -> None:
        require(len(self.shelf) < 2)
        self.shelf.add(x)

    @action
    def put_two(self) -> None:
        for x in range(2):
            self.put(x)

    @action
    def take(self, x: Small) -> None:
        self.shelf.discard(x)

    @action
    def pile(self, x: Small) -> None:
        self.heap.add(x)

    @action
    def pile_and_mark(self, x: Small) -> None:
        self.heap.add(x)
        self.marks[x] = True

    @action
    def unpile(self, x: Small) -> None:
        self.heap.remove(x)

    @action
    def toss(self) -> None:
        result = 0
        coin = choose({0, 1})
        if coin == 1:
            result = 2
        self.count = result

    @action
    def up(self) -> None:
        self.count += 1

    @action
    def idle(self) -> None:
        pass

    @action
    def link(self, node: Node) -> None:
        self.links[node][node].add(1)
        self.bag.add(Ping(node, 1))

    @deliver
    def hear(self, message: Ping | Pong) -> None:
        if isinstance(message, Ping):
            self.marks[message.number] = True


class Lossy(Shelf):
    @drop
    def lose(self, x: Small) -> None:
        self.shelf.discard(x)


class Full(Lossy):
    shelf: Set[Small] = Set({2, 3})


def line(event: str, node: str = "", x: int | None = None, **told: Any) -> dict[str, Any]:
    return {
        "event": event,
        "node": node,
        "parameters": {} if x is None else {"x": x},
        "global": told,
    }


def judged(
    *lines: dict[str, Any], spec: type[Spec] = Shelf, log_map: LogMap | None = None, **options: Any
) -> Validation:
    instance = instantiate(spec, {"nodes": 2})
    events = read_log(map(json.dumps, lines), "log", instance, log_map)
    return validate(instance, events, log_map, **options)


def test_a_loss_makes_room_for_a_broadcast() -> None:
    assert judged(line("put", x=3), line("put_two"), spec=Lossy).verdict is Verdict.VALID


def test_a_loss_makes_room_at_the_start() -> None:
    assert judged(line("put", x=0), spec=Full).verdict is Verdict.VALID


def test_a_choice_that_sets_a_local_is_kept() -> None:
    assert judged(line("toss", count=2)).verdict is Verdict.VALID


@pytest.mark.parametrize(
    "lines",
    [
        [line("put", "a", 0), line("put", "a", 1), line("put", "b", 2), line("take", "b", 2)],
        [line("unpile", "a", 1), line("pile", "b", 1)],
        [
            line("pile_and_mark", "a", heap={"includes": [1]}),
            line("pile", "b", 1),
            line("idle", "a", marks={"2": True}),
        ],
    ],
    ids=["room", "remove", "includes"],
)
def test_an_event_may_have_to_wait_for_one_of_another_node(lines: list[dict[str, Any]]) -> None:
    found = judged(*lines, order=EventOrder.NODE, limits=ValidationLimits(window=0))
    assert found.verdict is Verdict.INCONCLUSIVE
    assert judged(*lines, order=EventOrder.NODE).verdict is Verdict.VALID


def test_a_limit_at_an_earlier_event_leaves_the_answer_open() -> None:
    lines = line("Woke"), line("idle", count=3)
    log_map = LogMap({"Woke": "idle"}, {"Woke": ("up",)})
    assert (
        judged(*lines, log_map=log_map, limits=ValidationLimits(unlogged=2)).verdict
        is Verdict.INCONCLUSIVE
    )


def test_a_message_of_another_variant_is_ordered() -> None:
    heard = {"event": "hear", "node": "node1", "message": {"to": "node1"}}
    assert (
        judged(heard, line("idle", "b", count=1), order=EventOrder.NODE).verdict is Verdict.INVALID
    )


def test_a_message_arrives_at_its_receiver_only() -> None:
    heard = {"event": "hear", "node": "node2", "message": {"to": "node1"}}
    assert judged(heard).verdict is Verdict.INVALID


@pytest.mark.parametrize(("event", "right"), [("link", Verdict.VALID), ("idle", Verdict.INVALID)])
def test_adds_counts_inside_maps_of_maps(event: str, right: Verdict) -> None:
    added = line(event, "node1", links={"node1": {"node1": {"adds": [1]}}})
    assert judged(line("link", "node1"), added).verdict is right


def test_one_copy_is_not_two_elements() -> None:
    both = line("link", "node1", bag={"includes": [{"number": 1}, {"to": "node1"}]})
    assert judged(both).verdict is Verdict.INVALID
    assert judged(line("link", "node2"), both).verdict is Verdict.VALID


@pytest.mark.parametrize(
    ("told", "reason"),
    [
        ({"flags": {"True": False}}, "true or false"),
        ({"heap": {"any_of": [{"adds": [1]}]}}, "adds"),
    ],
)
def test_a_value_that_would_be_misread_is_refused(told: dict[str, Any], reason: str) -> None:
    with pytest.raises(TraceError, match=reason):
        judged(line("idle", **told))


def test_a_contradictory_order_is_found_before_any_step() -> None:
    first = line("idle", "a", count=3) | {"clock": {"a": 1}}
    found = judged(first, *(line("idle", node) | {"clock": {"a": 2, "b": 1}} for node in "ab"))
    assert found.stuck is not None
    assert (found.verdict, found.stuck.line) == (Verdict.INVALID, 2)
