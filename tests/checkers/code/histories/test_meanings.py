"""A value or time of a history stands for what the manual says, and for nothing else."""

from enum import Enum
from typing import NamedTuple

import pytest

from quorate.checkers.code.histories import SpecModel
from quorate.language import Node, Nodes, Spec, choose, request
from quorate.tests.checkers.code.histories.engine import check_history
from quorate.tests.checkers.code.histories.test_specs import Colour, Spot, run


class Odd(Enum):
    NONE = 0
    a = 1
    A = 2


class Pair(NamedTuple):
    left: int
    right: int


RESULTS = {
    "by colour": {Colour.RED: 1},
    "by number": {1: 5, 2: 6},
    "mixed keys": {1: 1, "1": 2},
    "long key": {"x" * 40 + "1" + "x" * 40: 1},
    "mixed set": frozenset({Colour.RED, 1}),
    "colours": frozenset(Colour),
    "spot": Spot(1, Colour.RED),
    "pair": Pair(1, 2),
    "none": Odd.NONE,
    "small": Odd.a,
    "bytes": b"a",
}


class Values(Spec):
    counts: dict[int, int] = {}  # noqa: RUF012

    @request
    def get(self, name: str) -> object:
        return self.counts.keys() if name == "keys" else RESULTS[name]

    @request
    def put(self, counts: dict[int, int]) -> bool:
        self.counts = counts
        return True

    @request
    def size(self, limit: int) -> int | bool:
        return len(self.counts) <= limit or len(self.counts)

    @request
    def listed(self, size: int) -> list[int]:
        return list(set(range(size)))

    @request
    def picked(self) -> int:
        return choose([one + 1 for one in set(range(7))])


class Election(Spec):
    servers: Nodes
    leader: Node | None = None

    @request
    def elect(self) -> Node | None:
        if self.leader is None:
            self.leader = choose(self.servers)
        return self.leader

    @request
    def leads(self, who: Node | Colour) -> bool:
        return who == self.leader

    @request
    def roles(self) -> dict[Node, bool]:
        return {one: one == self.leader for one in self.servers}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "right", "wrong"),
    [
        ("by colour", [{"RED": 1}, {"red": 1}, {1: 1}, {"1": 1}], [{"blue": 1}, {"red": 2}]),
        ("by number", [{"1": 5, "2": 6}], [{"1": 6, "2": 5}, {"1": 5, "2": 6, 2: 6}]),
        ("mixed keys", [RESULTS["mixed keys"]], [{"1": 2}, {1: 2, "1": 1}]),
        ("long key", [RESULTS["long key"]], [{"x" * 40 + "2" + "x" * 40: 1}]),
        ("mixed set", [["RED", 1]], [[1, "other"]]),
        ("colours", [["red", 2]], [["red", "RED"]]),
        ("spot", [[1, "RED"], {"x": 1.0, "colour": 1}], [[1], [2, "RED"]]),
        ("pair", [[1, 2], {"left": 1, "right": 2}], [{"left": 2, "right": 1}]),
        ("none", ["none", 0], [None, False]),
        ("small", ["a", 1], ["A", True]),
        ("bytes", ["a"], ["b'a'"]),
        ("keys", [[]], [[1]]),
    ],
)
def test_the_ways_to_write_a_result(name, right, wrong):
    model = SpecModel(Values)
    for answers, word in ((right, "linearizable"), (wrong, "not linearizable")):
        for answer in answers:
            assert check_history(run((0, "get", name, answer)), model).word == word, answer


@pytest.mark.slow
def test_the_value_of_the_call_is_true_only_if_it_can_be_no_result():
    put = 0, "put", {"1": 1.0}, {"1": 1}
    assert check_history(run(put, (0, "get", "keys", [1]), (0, "size", 3, True)), Values)
    assert check_history(run(put, (0, "size", 3, 3)), Values).word == "not linearizable"


def test_an_order_of_a_set_that_was_not_tried_is_no_refutation():
    assert check_history(run((0, "listed", 3, [1, 0, 2])), Values)
    assert check_history(run((0, "listed", 3, [1, 0])), Values).word == "not linearizable"
    assert check_history(run((0, "picked", None, 9)), Values).word == "not linearizable"
    found = check_history(run((0, "listed", 7, [3, 0, 6, 1, 5, 2, 4])), Values)
    assert found.word == "not decided"
    assert "depends on the order of a set" in found.reason


@pytest.mark.parametrize(
    ("calls", "right"),
    [
        ([("elect", None, "n1"), ("elect", None, "n1")], True),
        ([("elect", None, "n1"), ("elect", None, "n2")], False),
        ([("elect", None, False)], False),
        ([("elect", None, "n1"), ("leads", "n2", False)], True),
        ([("elect", None, "server1"), ("leads", "n2", False)], True),
        ([("leads", "n2", False), ("elect", None, "n2"), ("leads", "server1", False)], True),
        ([("elect", None, 7), ("roles", None, {"7": True, "8": False})], True),
        ([("elect", None, 7), ("roles", None, {"7": False, "8": True})], False),
        ([("elect", None, "red"), ("leads", "red", True)], False),
        ([("elect", None, 9), ("leads", 7, False), ("leads", 8, False)], False),
    ],
)
def test_values_that_only_answers_have_take_nodes_too(calls, right):
    found = check_history(run(*((0, *one) for one in calls)), SpecModel(Election, {"servers": 2}))
    assert found.word == ("linearizable" if right else "not linearizable")


def test_a_counter_takes_whole_numbers_that_have_a_point():
    assert check_history(run((0, "add", 2.0, 2), (0, "read", None, 2.0)), "counter")


def stale(*times):
    events = run((0, "write", 1, 1), (1, "read", None, None))
    return [one | {"time": time} for one, time in zip(events, times, strict=True)]


def test_the_clock_of_the_nemesis_changes_no_verdict():
    fault = {"process": "nemesis", "type": "info", "f": "start", "time": 0}
    assert check_history([*stale(1, 2, 3, 4), fault], "register").word == "not linearizable"
    assert not check_history([*stale(1, 2, 3, 4), fault], "register").omissions


@pytest.mark.parametrize("form", ["2020-01-01T00:00:00.00000000{}Z", "170000000000000000{}"])
def test_times_keep_their_nanoseconds(form):
    times = [form.format(n) for n in range(4)]
    events = stale(times[0], *(int(one) if one.isdigit() else one for one in times[1:]))
    assert check_history(events[2:] + events[:2], "register").word == "not linearizable"
