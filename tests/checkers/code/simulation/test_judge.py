"""The judge of long runs says what the evaluator of the IR says, step by step."""

from __future__ import annotations

from collections import Counter
from functools import cache, lru_cache
from itertools import product
from random import Random
from typing import Annotated, Any

import pytest

from quorate.api.catalog.registry import find
from quorate.api.running.instances import build
from quorate.checkers.code.simulation import InvariantMonitor
from quorate.harness.conformance import walk
from quorate.language import (
    Map,
    Node,
    Nodes,
    Spec,
    action,
    between,
    each,
    instantiate,
    step_property,
)
from quorate.language.values.core import FrozenMap, State
from quorate.tests.depth import shallow_cases
from quorate.traces.claims.hidden_values import with_placeholders
from quorate.traces.trace import TraceMeta

RAFT = {"servers": 3, "values": 2, "max_term": 3, "max_log": 3, "batch": 2, "max_messages": 6}
PAXOS = {"proposers": 2, "acceptors": 3, "learners": 1, "values": 2, "ballots": 3}
SPECS = {
    "raft": RAFT,
    "paxos-system": PAXOS,
    "two-phase-commit-system": {"participants": 2, "max_crashes": 0, "timely": True},
    "raft-membership": {},
    "multi-paxos": {},
}


@lru_cache(maxsize=1000)
def projected(state: State) -> tuple[Any, ...]:
    return tuple(map(with_placeholders, state))


class Kept:
    """Two states as a simulation keeps them up, and what has changed between them."""

    def __init__(self, names: tuple[str, ...], state: State) -> None:
        self.names = names
        self.now = {
            n: self.own(with_placeholders(value)) for n, value in zip(names, state, strict=True)
        }
        self.before = {
            n: self.own(with_placeholders(value)) for n, value in zip(names, state, strict=True)
        }

    @staticmethod
    def own(value: Any) -> Any:
        if not isinstance(value, list):
            return value
        return [list(one) if isinstance(one, tuple) else one for one in value]

    def step(self, before: State, after: State) -> list[tuple[str, int | None, int | None]]:
        changes: list[tuple[str, int | None, int | None]] = []
        for name, old, new in zip(self.names, projected(before), projected(after), strict=True):
            was = self.own(old)
            now = self.own(new)
            if not isinstance(now, list):
                self.before[name] = was
                self.now[name] = now
                changes += [(name, None, None)] if was != now else []
                continue
            self.before[name][:] = was
            self.now[name][:] = now
            changes += [(name, at, None) for at, one in enumerate(now) if one != was[at]]
        return changes


@pytest.mark.slow
@shallow_cases("raft", "two-phase-commit-system", "multi-paxos")
@pytest.mark.parametrize("name", SPECS)
def test_the_judge_agrees_with_the_evaluator(name: str) -> None:
    """On runs of the spec, into which values of other runs are mixed so that properties break."""
    model = find(name)
    random = Random(1)
    instance = build(model, {**model.instances[0].parameters, **SPECS[name]}, ())
    names = tuple(variable.name for variable in instance.ir.variables)
    runs = [
        walk(instance.evaluator(), instance.ir, TraceMeta(name), steps=40, seed=seed).states
        for seed in range(6)
    ]
    every = InvariantMonitor(instance.ir, instance.universe)
    judged = [item for item in instance.ir.properties if item.name not in every.not_judged]
    evaluated = cache(instance.evaluator().holds)
    answers = Counter[tuple[str, bool]]()
    judges = {
        item.name: InvariantMonitor(instance.ir, instance.universe, [item.name]) for item in judged
    }
    for item, number in product(judged, range(15)):
        judge = judges[item.name]
        run = random.choice(runs)
        state = Kept(names, run[0])
        before = run[0]
        assert judge.begin(state.now, state.before, instance.universe) is None
        for there in run[1:]:
            after = there if number % 5 == 0 else mixed(random, before, there, runs)
            holds = evaluated(item.name, *((before, after) if item.kind.of_steps else (after,)))
            changes = state.step(before, after)
            found = judge.judge(changes) if changes else None
            assert found == (None if holds else item.name), (item.name, number)
            answers[item.name, holds] += 1
            if not holds:
                break
            before = after
    assert any(not holds for _, holds in answers), answers


def mixed(random: Random, before: State, after: State, runs: list[tuple[State, ...]]) -> State:
    """The next state, or now and then one in which a variable is that of another run, or a part."""
    if random.random() < 0.7:
        return after
    other = random.choice(random.choice(runs))
    at = random.randrange(len(after))
    value = other[at]
    if isinstance(value, FrozenMap):
        key = random.choice(list(value))
        value = FrozenMap({**before[at], key: value[key]})
    return (*before[:at], value, *before[at + 1 :])


def test_what_is_not_judged_is_said() -> None:
    model = find("raft")
    instance = build(model, dict(model.instances[0].parameters), ())
    judge = InvariantMonitor(instance.ir, instance.universe)
    assert set(judge.not_judged) == {
        "two-leaders", "earlier-term-committed", "suffix-overwritten", "electable"
    }  # fmt: skip


class Marching(Spec):
    """Nodes that should all move at once, and do not."""

    nodes: Nodes
    place: Map[Node, Annotated[int, between(0, 9)]] = each(0)

    @action
    def move(self, node: Node) -> None:
        self.place[node] += 1

    @step_property
    def together(self, after: Marching) -> bool:
        return all(after.place[node] >= self.place[node] + 1 for node in self.nodes)


def test_a_step_property_may_be_false_of_what_a_step_leaves_as_it_is() -> None:
    instance = instantiate(Marching, {"nodes": 2})
    judge = InvariantMonitor(instance.ir, instance.universe)
    (first,) = instance.evaluator().initial_states()
    assert isinstance(first, tuple)
    state = Kept(("place",), first)
    assert judge.begin(state.now, state.before, instance.universe) is None
    state.now["place"][0] = 1
    assert judge.judge([("place", 0, None)]) == "together"
