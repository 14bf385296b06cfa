"""Conformance and simulation find the bugs that Multi-Paxos once had."""

from __future__ import annotations

import pytest

from quorate.harness.simulation import RAISES
from quorate.implementations import multi_paxos
from quorate.implementations.multi_paxos.gate import EventValidator
from quorate.tests.implementations.conforming import divergences, violation


def refusals_from_acceptors_only(patch: pytest.MonkeyPatch) -> None:
    def checked(self: EventValidator, sender: str, *_: object) -> None:
        if sender not in self.acceptors:
            raise multi_paxos.RemoteError(f"{sender} is no acceptor")

    patch.setattr(EventValidator, "_check_answer", checked)


@pytest.mark.slow
def test_conformance_finds_a_refusal_taken_for_an_error(monkeypatch: pytest.MonkeyPatch) -> None:
    assert divergences("multi-paxos-system", "multi-paxos") == 0
    refusals_from_acceptors_only(monkeypatch)
    assert divergences("multi-paxos-system", "multi-paxos") > 0


def test_simulation_finds_a_refusal_taken_for_an_error(monkeypatch: pytest.MonkeyPatch) -> None:
    assert violation("multi-paxos-system", seeds=2) is None
    refusals_from_acceptors_only(monkeypatch)
    assert violation("multi-paxos-system", seeds=50) == RAISES


def test_simulation_judges_what_replicas_execute() -> None:
    assert violation("multi-paxos", "multi_gap_skip", seeds=50) == "executed_in_order"
