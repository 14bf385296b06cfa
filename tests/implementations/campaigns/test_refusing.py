"""A campaign fails a core that takes an impossible event, or changes while it refuses one."""

import pytest

from quorate.benchmarks.nodes.cores import CoreCase
from quorate.implementations.two_phase_commit import RemoteError, coordinator
from quorate.tests.implementations.campaigns.two_phase import RefusingSite


def admit_all(transaction, state, sender):
    pass


def count_and_refuse(transaction, state, sender):
    if sender not in state.participants:
        vars(state)["acknowledged"] |= {sender}
        raise RemoteError(sender)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("check", "failure"),
    [
        (coordinator._expect_participant, ""),
        (admit_all, "has taken"),
        (count_and_refuse, "has changed the core"),
    ],
)
def test_a_coordinator_must_refuse_a_stranger(check, failure, monkeypatch):
    monkeypatch.setattr(coordinator, "_expect_participant", check)
    result = CoreCase("two-phase-commit-system", glue=RefusingSite).campaign(steers=False, runs=4)
    assert bool(result.failures) == bool(failure)
    assert all(failure in found.text for found in result.failures)
