"""The judge learns from the servers' log that a step has committed more than once."""

from unittest.mock import Mock

import pytest

from quorate.checkers.code.conformance.runner.contention import facts_of
from quorate.harness.history import SeveralCommits


@pytest.mark.parametrize(
    ("actors", "facts"),
    [
        (["one", "one"], [SeveralCommits(0)]),
        (["one", "one job"], [SeveralCommits(0)]),
        (["one", "two"], []),
        (["one"], []),
    ],
)
def test_only_a_step_with_two_commits_of_its_own_has_a_first_half(monkeypatch, actors, facts):
    monkeypatch.setattr(f"{facts_of.__module__}.lane_name", lambda lanes, at: lanes[at])
    commit = Mock(commits=True, is_contended=False)
    log = [Mock(trip=Mock(actor=actor, request=commit)) for actor in actors]
    assert list(facts_of(0, log, "one", ("one", "two"))) == facts
