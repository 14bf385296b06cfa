"""Answers on small logs: names, orders, times and additions are taken at their word."""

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
    Seq,
    Set,
    Spec,
    action,
    at_most,
    between,
    choose,
    deliver,
    each,
    empty,
    instantiate,
    record,
    require,
)
from quorate.traces import TraceError


@record
class Ask:
    sender: Node
    to: Node


@record
class Stop:
    to: Node


class Office(Spec):
    """Letters that stay where they are, a key that one holds, and a counter."""

    nodes: Nodes
    letters: Set[Ask | Stop] = empty()
    marked: Set[Node] = empty()
    owner: Node | None = None
    copies: Annotated[Bag[Node], at_most(2, copies=2)] = empty()
    numbers: Annotated[Seq[Annotated[int, between(0, 3)]], at_most(3)] = empty()
    count: Annotated[int, between(0, 50)] = 0
    liked: Map[Node, Set[Node]] = each(empty())

    @action
    def ask(self, node: Node, peer: Node) -> None:
        self.letters.add(Ask(node, peer))

    @deliver
    def hear(self, letter: Ask | Stop) -> None:
        require(letter in self.letters)

    @action
    def mark(self) -> None:
        one = choose(self.nodes)
        self.marked.add(one)
        self.owner = one

    @action
    def unmark(self, node: Node) -> None:
        require(len(self.marked) > 0)
        self.marked = self.marked - {node}

    @action
    def recall(self, node: Node, peer: Node) -> None:
        self.letters.add(Ask(node, peer))
        self.letters.discard(Ask(node, peer))

    @action
    def take(self, node: Node) -> None:
        require(self.owner is None)
        self.owner = node

    @action
    def like(self, node: Node, peer: Node) -> None:
        self.liked[node].add(peer)

    @action
    def greet(self, node: Node, peer: Node) -> None:
        require(peer in self.liked[node])

    @action
    def pass_on(self, node: Node) -> None:
        self.owner = node

    @action
    def look(self, node: Node) -> None:
        pass

    @action
    def leave(self, node: Node) -> None:
        require(self.owner == node)
        self.owner = None

    @action
    def copy(self, node: Node) -> None:
        require(len(self.copies) < 2)
        self.copies.add(node)

    @action
    def note(self, number: Annotated[int, between(0, 3)]) -> None:
        require(len(self.numbers) < 3)
        self.numbers.append(number)

    @action
    def up(self) -> None:
        require(self.count < 50)
        self.count += 1

    @action
    def full(self, at: Annotated[int, between(0, 50)]) -> None:
        require(self.count == at)


INSTANCE = instantiate(Office, {"nodes": 3})


def judged(*lines: dict[str, Any], log_map: LogMap | None = None, **limits: Any) -> Validation:
    events = read_log(map(json.dumps, lines), "log", INSTANCE, log_map)
    return validate(INSTANCE, events, log_map, limits=ValidationLimits(**limits))


def at(event: str, node: str, **more: Any) -> dict[str, Any]:
    return {"event": event, "node": node, **more}


ASKED = at("ask", "node1", parameters={"peer": "node2"})
MARKED: dict[str, Any] = {"event": "mark", "global": {"marked": {"adds": ["node1"]}}}
LETTER = {"tag": "Ask", "value": {"sender": "node1", "to": "node2"}}

CASES: dict[str, tuple[list[dict[str, Any]], int]] = {
    "a message that is told in part arrives where the event was": (
        [
            ASKED,
            at(
                "hear", "node3", parameters={"letter": {"tag": "Ask", "value": {"sender": "node1"}}}
            ),
        ],
        1,
    ),
    "one of several kinds of messages, too": ([ASKED, at("hear", "node3")], 1),
    "a step that needs a message does not add it": (
        [ASKED, at("hear", "node2", **{"global": {"letters": {"adds": [LETTER]}}})],
        1,
    ),
    "a step adds again what is there": (
        [ASKED, ASKED | {"global": {"letters": {"adds": [LETTER]}}}],
        2,
    ),
    "a choice adds only what was chosen": (
        [MARKED, MARKED, {**MARKED, "global": {**MARKED["global"], "owner": "node2"}}],
        2,
    ),
    "what a step takes out again is not added, though another is there that fits": (
        [
            ASKED,
            at(
                "recall",
                "node1",
                parameters={"peer": "node3"},
                **{"global": {"letters": {"adds": [{"tag": "Ask", "value": {"sender": "node1"}}]}}},
            ),
        ],
        1,
    ),
    "a guard that needs what is there does not add it": (
        [MARKED, at("unmark", "node2", **{"global": MARKED["global"]})],
        1,
    ),
    "a line that is no step adds nothing": (
        [MARKED, {**MARKED, "event": "Seen"}],
        1,
    ),
    "what is added for one node was not there anyway": (
        [
            at("like", "node1", parameters={"peer": "node2"}),
            at(
                "greet", "node1", parameters={"peer": "node2"}, state={"liked": {"adds": ["node2"]}}
            ),
        ],
        1,
    ),
    "it may be told of the whole map": (
        [
            at("like", "node1", parameters={"peer": "node2"}),
            at(
                "greet",
                "node1",
                parameters={"peer": "node2"},
                **{"global": {"liked": {"node1": {"adds": ["node2"]}}}},
            ),
        ],
        1,
    ),
    "one node's value may be added again": (
        [at("like", "node1", parameters={"peer": "node2"}, state={"liked": {"adds": ["node2"]}})]
        * 2,
        2,
    ),
    "a step adds one copy": (
        [
            at("copy", "node1"),
            at("copy", "node1", **{"global": {"copies": {"adds": ["node1"] * 2}}}),
        ],
        1,
    ),
    "copies in a bag count": (
        [at("copy", "node1", **{"global": {"copies": {"includes": ["node1", "node1"]}}})],
        0,
    ),
    "the last element may be 0": (
        [{"event": "note", "parameters": {"number": 1}, "global": {"numbers": {"last": 0}}}],
        0,
    ),
    "events that have heard of each other cannot begin": (
        [at("up", "node1", clock={"node1": 0}), at("up", "node2", clock={"node2": 0})],
        0,
    ),
    "times that overlap leave the events of a node as they are": (
        [at("take", "node1", time=[5, 20]), at("leave", "node1", time=[3, 25])],
        2,
    ),
    "times that go back leave the others of the node in the order of the log": (
        [
            at("leave", "node1", time=[20, 30]),
            at("take", "node1", time=[0, 10]),
            at("leave", "node1", time=[5, 25]),
            at("take", "node1", time=[20, 40]),
        ],
        2,
    ),
    "an event comes as late as its time allows": (
        [
            at("leave", "node1", time=[20, 30]),
            at("take", "node1", time=[0, 10]),
            at("take", "node1", time=[5, 40]),
        ],
        3,
    ),
    "what comes before a later event of its node has no more time than that": (
        [
            at("leave", "node1", time=[0, 100]),
            at("up", "node1", time=[50, 60]),
            at("take", "node2", parameters={"node": "node1"}, time=[70, 80]),
        ],
        0,
    ),
}


@pytest.mark.parametrize(("between", "window"), [(2, 3), (2, 1), (40, 32), (600, 1)])
def test_an_order_may_show_long_after_the_events_it_is_about(between: int, window: int) -> None:
    """The last holder of the key is revealed only when it leaves."""
    clocks = {"node2": 1}
    lines = [
        at("pass_on", "node1", clock={"node1": 1}),
        at("pass_on", "node2", clock={"node2": 1}),
        *(at("look", "node1", clock={"node1": 2 + n, **clocks}) for n in range(between)),
    ]
    last = {"node1": 2 + between, **clocks}
    assert judged(*lines, at("leave", "node1", clock=last), window=window).verdict is Verdict.VALID
    found = judged(*lines, at("leave", "node3", clock=last | {"node3": 1}), window=window)
    assert (found.verdict, found.passed) == (Verdict.INVALID, len(lines))


def test_an_order_that_contradicts_itself_is_no_matter_of_limits() -> None:
    both = {"node1": 1, "node2": 1}
    lines = [
        at("full", "node3", parameters={"at": 9}, clock={"node3": 1}),
        at("up", "node1", clock=both),
        at("up", "node2", clock=both),
    ]
    found = judged(*lines, log_map=LogMap(unlogged=("up",)), unlogged=1)
    assert (found.verdict, found.stuck and found.stuck.line) == (Verdict.INVALID, 2)
    assert "order" in found.reasons[0].step


def test_events_that_would_have_to_be_moved_too_far_leave_the_answer_open() -> None:
    lines = [at("leave", "node1"), *(at("look", "node1") for _ in range(4)), at("take", "node2")]
    lines[-1]["parameters"] = {"node": "node1"}
    events = read_log(map(json.dumps, lines), "log", INSTANCE)
    for window, verdict in ((2, Verdict.INCONCLUSIVE), (5, Verdict.VALID)):
        limits = ValidationLimits(window=window)
        assert validate(INSTANCE, events, order=EventOrder.NODE, limits=limits).verdict is verdict


@pytest.mark.parametrize("name", CASES)
def test_a_log_gets_as_far_as_it_should(name: str) -> None:
    lines, passed = CASES[name]
    found = judged(*lines, log_map=LogMap(events={"Seen": ()}))
    assert (found.passed, found.verdict is Verdict.VALID) == (passed, passed == len(lines)), found
    assert found.verdict is Verdict.VALID or found.reasons


def test_a_node_that_is_not_there_is_refused() -> None:
    with pytest.raises(TraceError, match="no node 'node-2'; did you mean 'node2'"):
        judged(at("take", "node-2"))
    assert judged(at("up", "a server")).verdict is Verdict.VALID  # the action is about no node
    told = at("take", "a server", parameters={"node": "node1"})
    assert judged(told).verdict is Verdict.VALID


def test_steps_before_an_event_may_reach_a_limit() -> None:
    log_map = LogMap(events={"Full": "full"}, before={"Full": ("up",)})
    line = {"event": "Full", "parameters": {"at": 9}}
    found = judged(line, log_map=log_map)
    assert (found.verdict, found.limit[:6]) == (Verdict.INCONCLUSIVE, "more t")
    assert judged(line, log_map=log_map, unlogged=9).verdict is Verdict.VALID


def test_time_ends_a_search() -> None:
    found = judged({"event": "full"}, {"event": "up"}, seconds=1e-9)
    assert (found.verdict, found.passed) == (Verdict.INCONCLUSIVE, 0)
    assert "time limit" in found.limit
    assert not found.reasons  # the next event is possible, with one parameter of many
