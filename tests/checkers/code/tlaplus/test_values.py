"""The plain values of code agree with those of TLA+ that they stand for, and with no others."""

import json
import random
from dataclasses import dataclass
from enum import Enum

import pytest

from quorate.checkers.code.judge.messages import only_lacks
from quorate.checkers.code.validation.untyped import matches
from quorate.harness import IGNORE, any_of, plain
from quorate.language.tlaplus.public import exact_value
from quorate.language.values.tla import ModelNode, TlaSequence, TlaSet, TlaString, tla_function
from quorate.tests.depth import by_depth
from quorate.traces.differences import state_differences


class Role(Enum):
    PRE_VOTE = 1
    BOSS = "leader"


@dataclass
class Vote:
    from_: str
    last_term: int


def record(**fields):
    return tla_function((TlaString(name), value) for name, value in fields.items())


def agrees(value, item):
    return not state_differences({"x": TlaSequence([value])}, {"x": [item]})


NODE = ModelNode("n1")
EMPTY = TlaSequence()
VOTE = record(**{"from": NODE, "lastTerm": 1})
TWO = TlaSet([record(a=1, b=1), record(a=1, b=2)])


@pytest.mark.parametrize(
    ("value", "right", "wrong"),
    [
        (1, [1, any_of(1, 2)], [True, "1", None, any_of(2, 3)]),
        (False, [False], [0, None, []]),
        (NODE, ["n1", NODE], ["n2", TlaString("n1"), None, object()]),
        (ModelNode("Nil"), [None, "Nil"], [0, ""]),
        (ModelNode("Normal"), ["Normal"], [None]),
        (ModelNode("PreVote"), [Role.PRE_VOTE], [Role.BOSS]),
        (TlaString("leader"), ["leader", Role.BOSS], ["Leader", Role.PRE_VOTE]),
        (EMPTY, [[], (), {}], [set(), None, "", [1], {"a": 1}]),
        (TlaSet(), [[], set(), {"#set": []}], [{}, None, [{"a": [None]}], [1, "a", {2: 1}]]),
        (TlaSet([1, 2]), [{2, 1}, [2, 1, 2]], [{True, 2}, [1, 1], [1, 2, 3]]),
        (TlaSequence([5, 6]), [[5, 6], {2: 6, "1": 5}], [[6, 5], {5, 6}, {0: 5, 1: 6}]),
        (TlaSequence([5]), [{1: 5}], [{True: 5}, {"#map": [1]}]),
        (tla_function([(0, 5), (1, 6)]), [[5, 6]], [[5], TlaSequence([5, 6])]),
        (VOTE, [Vote("n1", 1), Vote("n1", IGNORE)], [Vote("n1", True), {"from": "n1"}]),
        (tla_function([(VOTE, 2)]), [{VOTE: 2}, {"#map": [[Vote("n1", 1), 2]]}], [{VOTE: 1}, {}]),
        (TWO, [[{"a": 1, "b": IGNORE}, {"a": 1, "b": 1}]], [[{"a": 1, "b": IGNORE}]]),
    ],
    ids=lambda value: "" if isinstance(value, list) else repr(value),
)
def test_the_forms_of_a_value(value, right, wrong):
    assert [item for item in right if not agrees(value, item)] == []
    assert [item for item in wrong if agrees(value, item)] == []


def drawn(shape, chance):
    """A value whose collections are nested as the letters of a shape say."""
    if not shape:
        return chance.choice([2, 3, True, NODE, TlaString("a")])
    parts = [drawn(shape[1:], chance) for _ in range(chance.randrange(3))]
    if shape[0] in "sq":
        return (TlaSet if shape[0] == "s" else TlaSequence)(parts)
    keys = [3, 7, NODE, TlaString("a"), TlaSequence([1])]
    return tla_function((chance.choice(keys), part) for part in parts)


def test_values_agree_through_json_exactly_if_they_are_equal():
    chance = random.Random(0)
    for _ in range(by_depth(300, 10_000)):
        shape = chance.choices("sqf", k=chance.randrange(4))
        first, second = (drawn(shape, chance) for _ in range(2))
        item = json.loads(json.dumps(plain(first)))
        assert agrees(first, item)
        assert matches(item, first)
        assert agrees(second, item) == (exact_value(first) == exact_value(second))


@pytest.mark.parametrize(
    ("network", "fewer", "more"),
    [
        (TlaSet([VOTE]), [], [Vote("n1", 2)]),
        (tla_function([(VOTE, 2)]), {VOTE: 1}, {VOTE: 3}),
        (tla_function([(NODE, TlaSequence([VOTE]))]), {"n1": []}, {"n1": [VOTE, VOTE]}),
        (TlaSequence([TlaSequence([VOTE]), EMPTY]), [[], []], [[], [VOTE]]),
    ],
)
def test_a_crash_may_lose_messages_but_adds_none(network, fewer, more):
    assert only_lacks(network, fewer, ())
    assert not only_lacks(network, more, ())
