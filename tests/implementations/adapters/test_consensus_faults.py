"""Faults that Raft and Multi-Paxos once had are put back: conformance and simulation find them."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from quorate.checkers.conformance import conform
from quorate.checkers.simulation import Judge
from quorate.cli import check, registry
from quorate.implementations import multi_paxos
from quorate.implementations.multi_paxos.gate import Gate
from quorate.implementations.raft.adapters.membership import MembershipSession
from quorate.implementations.raft.rules import Rules
from quorate.implementations.simulation import RAISES, SETTLES, simulate


def refusals_from_acceptors_only(patch: pytest.MonkeyPatch) -> None:
    def checked(self: Gate, sender: str, *_: object) -> None:
        if sender not in self.acceptors:
            raise multi_paxos.RemoteError(f"{sender} is no acceptor")

    patch.setattr(Gate, "_check_answer", checked)


def records_apart(patch: pytest.MonkeyPatch) -> None:
    patch.setattr(Rules, "join_records", lambda self, records: None)
    patch.setattr(Rules, "known_committed", lambda server: 0)


def candidates_wait(patch: pytest.MonkeyPatch) -> None:
    options = MembershipSession.options
    patch.setattr(MembershipSession, "options", lambda s: replace(options(s), elects_by_log=False))


def groups(name: str, against: str) -> int:
    """The kinds of divergence in the instance that CI drives an implementation through."""
    model = registry.find(name)
    assert model.manifest is not None
    (code,) = (one for one in model.manifest.implementations if one.name == against)
    parameters = {**model.manifest.driven_on(code).parameters, **code.parameters}
    return len(conform(check.build(model, parameters, ()), model.adapter(against)).groups)


def found(name: str, *flaws: str, seeds: int, **given: Any) -> str | None:
    """The first violation in short simulations of a model's first instance."""
    model = registry.find(name)
    assert model.manifest is not None
    first = model.instances[0]
    instance = check.build(model, {**first.parameters, **given}, flaws)
    adapter = model.adapter(model.manifest.implementations[0].name)
    judge = Judge(instance.ir, instance.universe, first.properties)
    runs = (
        simulate(instance, adapter, seed=seed, events=400, watch=judge, settle=not flaws)
        for seed in range(seeds)
    )
    return next((run.violated for run in runs if run.violated), None)


@pytest.mark.parametrize(
    ("name", "against", "fault"),
    [
        ("multi-paxos-system", "multi-paxos", refusals_from_acceptors_only),
        pytest.param("raft-membership", "raft-at-apply", records_apart, marks=pytest.mark.slow),
        pytest.param("raft-membership", "raft-at-apply", candidates_wait, marks=pytest.mark.slow),
    ],
)
def test_conformance_finds(
    name: str, against: str, fault: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert groups(name, against) == 0
    fault(monkeypatch)
    assert groups(name, against) > 0


def test_simulation_finds_a_refusal_taken_for_an_error(monkeypatch: pytest.MonkeyPatch) -> None:
    assert found("multi-paxos-system", seeds=2) is None
    refusals_from_acceptors_only(monkeypatch)
    assert found("multi-paxos-system", seeds=50) == RAISES


def test_simulation_judges_what_replicas_execute() -> None:
    assert found("multi-paxos", "multi_gap_skip", seeds=50) == "executed_in_order"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "broken"), [(records_apart, "one_change_pending"), (candidates_wait, SETTLES)]
)
def test_simulation_finds_in_raft(fault: Any, broken: str, monkeypatch: pytest.MonkeyPatch) -> None:
    given: Any = {"membership": "joint", "max_applied": 3}
    assert found("raft-membership", seeds=20, **given) is None
    fault(monkeypatch)
    assert found("raft-membership", seeds=200, **given) == broken
