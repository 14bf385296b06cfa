"""A spec without its sizes says of an instance what the instance says of itself."""

from __future__ import annotations

import random

import pytest

from quorate.checkers.specs.symbolic import bits
from quorate.language.ir.nodes import PropertyKind
from quorate.language.values.core import State
from quorate.language.values.labels import Trap
from quorate.tests.checkers.specs.symbolic.test_system import reached
from quorate.tests.depth import by_depth

from .finite import Finite

SIZES: dict[str, dict[str, int]] = {
    "transaction-commit": {"rms": 2},
    "two-phase-commit": {"rms": 2},
    "voting": {"acceptors": 3, "values": 2, "ballots": 2},
    "paxos": {"acceptors": 3, "values": 2, "ballots": 2},
    "ring-leader-election": {"processes": 3, "numbers": 3},
    "distributed-lock": {"nodes": 2, "epochs": 3},
    "raft-election": {"servers": 3, "max_term": 2},
    "lock-service": {"clients": 2, "max_token": 2},
}
STATES = {"voting": 1, "paxos": 1}
"""States of a model that are looked at, where its formulas are large; of others three."""


LARGE = "paxos", "lock-service", "distributed-lock"
"""Models whose formulas take long when they are written out."""


@pytest.fixture(
    scope="module", params=by_depth([one for one in SIZES if one not in LARGE], [*SIZES])
)
def finite(request: pytest.FixtureRequest) -> Finite:
    return Finite(request.param, SIZES[request.param])


def sampled(finite: Finite) -> list[State]:
    found = reached(finite.instance.evaluator(), 300)[:300]
    return random.Random(2).sample(found, STATES.get(finite.model.name, 3))


@pytest.mark.slow
def test_invariants_hold_where_the_evaluator_says(finite: Finite) -> None:
    semantics = finite.instance.evaluator()
    theory = finite.theory
    for state in sampled(finite):
        here = finite.is_state(finite.world, state)
        for item in theory.lifted.ir.properties:
            if item.kind in (PropertyKind.ALWAYS, PropertyKind.SOMETIMES):
                said = theory.holds(item.predicate, finite.world)
                expected = semantics.holds(item.name, state)
                assert finite.possible(here, said) is expected, item.name
                assert finite.possible(here, bits.negation(said)) is not expected, item.name


@pytest.mark.slow
def test_steps_are_those_of_the_evaluator(finite: Finite) -> None:
    semantics = finite.instance.evaluator()
    theory = finite.theory
    for state in sampled(finite):
        here = finite.is_state(finite.world, state)
        taken = [s for s in semantics.successors(state) if not isinstance(s.target, Trap)]
        for move in theory.moves(finite.world):
            ours = [s.target for s in taken if s.label.action == move.name]
            targets = {target for target in ours if not isinstance(target, Trap)}
            arrives = [finite.is_state(move.after, target) for target in targets]
            for bit in arrives:
                assert finite.possible(here, move.enabled, bit), move.name
            elsewhere = [bits.negation(bit) for bit in arrives]
            more = finite.possible(here, move.enabled, *elsewhere)
            # What is left out of an action may make more possible, never less.
            assert not more or move.left_out, move.name


def test_the_start_is_that_of_the_evaluator(finite: Finite) -> None:
    start = finite.theory.start()
    states = [s for s in finite.instance.evaluator().initial_states() if not isinstance(s, Trap)]
    arrives = [finite.is_state(start.after, state) for state in states]
    assert all(finite.possible(start.enabled, bit) for bit in arrives)
    assert not finite.possible(start.enabled, *(bits.negation(bit) for bit in arrives))
