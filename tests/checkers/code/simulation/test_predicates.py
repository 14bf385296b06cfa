"""Translation of predicates that the models' invariants do not exercise."""

from typing import Annotated

import pytest

from quorate.checkers.code.simulation import InvariantMonitor
from quorate.harness.sessions import ValueTranslator
from quorate.language import Spec, between, instantiate, invariant
from quorate.tests.generated.sources import instance_of
from quorate.traces.claims.hidden_values import with_placeholders
from quorate.traces.partial_states import IGNORE


class Counter(Spec):
    count: Annotated[int, between(0, 3)] = 0

    @invariant
    def rebound(self) -> bool:
        total = self.count
        total = sum(total + i for i in range(3))
        return total == 3

    @invariant
    def divided(self) -> bool:
        return 6 // self.count > 1


def judged(name, count):
    instance = instantiate(Counter)
    judge = InvariantMonitor(instance.ir, instance.universe, [name])
    state = {"count": count}
    return judge.begin(state, state, instance.universe), list(judge.not_judged)


def test_a_local_that_is_set_twice_has_its_last_value():
    assert judged("rebound", 0) == (None, [])
    assert judged("rebound", 3) == ("rebound", [])


def test_a_division_by_zero_leaves_the_property_unjudged():
    assert judged("divided", 2) == (None, [])
    assert judged("divided", 0) == (None, ["divided"])


DICTS = """
from typing import Annotated
from quorate.language import *
class Generated(Spec):
    nodes: Nodes
    d: {} = {{}}
    @action
    def go(self): pass
    @invariant
    def claim(self): return {}
"""
SMALL = "dict[Annotated[int, between(0, 3)], int]"


def verdicts(kind, claim, *values):
    """True, False or None (not judged) for each value of a session."""
    instance = instance_of(DICTS.format(kind, claim))
    translation = ValueTranslator.of(instance.spec, {"nodes": 2})
    for value in values:
        judge = InvariantMonitor(instance.ir, instance.universe)
        state = {"d": with_placeholders(translation.variable("d", value))}
        broken = judge.begin(state, state, translation.shape.universe)
        yield None if judge.not_judged else not broken


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "claim", "good", "bad"),
    [
        (
            "dict[Node, int]",
            "len(set(self.d.values())) < 2",
            {"node2": 1},
            {"node1": 1, "node2": 2},
        ),
        ("dict[Node, int]", "self.d == {}", {}, {"node1": 0}),
        (
            "dict[Node, int]",
            "{k: v for k, v in self.d.items() if v} == self.d",
            {"node2": 1},
            {"node2": 0},
        ),
        (
            "dict[Node, Node | None]",
            "all(k != v for k, v in self.d.items())",
            {"node1": None},
            {"node2": "node2"},
        ),
        ("dict[int, int]", "self.d.get(70, 0) < 2", {70: 1, 2: 5}, {k: k for k in range(71)}),
        ("dict[int, int]", "len(self.d) < 9", {1: 1}, {k: k for k in range(9)}),
        (SMALL, "sum(self.d.values()) < len(self.d)", {3: 0}, {0: 1, 3: 1}),
        (SMALL, "sorted(self.d) == [3]", {3: 0}, {0: 1, 3: 1}),
        (
            "dict[Node, list[int]]",
            "all(v == sorted(v) for v in self.d.values())",
            {"node1": range(9)},
            {"node1": [*range(9), 7]},
        ),
        (
            "dict[Node, list[int]]",
            "all(v[::-1] == [x for _, x in enumerate(v)] for v in self.d.values())",
            {"node1": [0] * 20},
            {"node1": [0] * 9 + [1] + [0] * 10},
        ),
        (
            "dict[Node, dict[int, int]]",
            "all(1 in v for v in self.d.values())",
            {"node1": {1: 0}},
            {"node1": {}},
        ),
    ],
)
def test_a_property_of_a_dict_is_judged(kind, claim, good, bad):
    assert list(verdicts(kind, claim, good, bad)) == [True, False]


def test_a_hidden_entry_or_a_key_beyond_its_bound_leaves_the_property_unjudged():
    assert list(verdicts(SMALL, "sum(self.d.values()) < 1", {0: IGNORE}, {4: 1})) == [None, None]
