"""Conformance and simulation find the bugs that the core once had."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from quorate.harness.simulation import SETTLES
from quorate.implementations.raft.adapters.membership import MembershipSession
from quorate.implementations.raft.rules import RaftRules
from quorate.tests.depth import by_depth, sample, when_deep
from quorate.tests.implementations.conforming import divergences, violation

AT_APPLY: Any = {"membership": "joint", "max_applied": 3}


def records_apart(patch: pytest.MonkeyPatch) -> None:
    patch.setattr(RaftRules, "join_records", lambda self, records: None)
    patch.setattr(RaftRules, "known_committed", lambda server: 0)


def candidates_wait(patch: pytest.MonkeyPatch) -> None:
    options = MembershipSession.options
    patch.setattr(MembershipSession, "options", lambda s: replace(options(s), elects_by_log=False))


def simulation_finds_nothing() -> None:
    assert violation("raft-membership", seeds=by_depth(3, 20), **AT_APPLY) is None


def conformance_finds_nothing() -> None:
    assert divergences("raft-membership", "raft-at-apply") == 0


@pytest.mark.parametrize("check", [simulation_finds_nothing, *when_deep(conformance_finds_nothing)])
def test_nothing_is_found_without_them(check: Any) -> None:
    check()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("bug", "violated"),
    sample([(records_apart, "one_change_pending"), (candidates_wait, SETTLES)], 1),
)
def test_both_find_the_bug(bug: Any, violated: str, monkeypatch: pytest.MonkeyPatch) -> None:
    bug(monkeypatch)
    assert divergences("raft-membership", "raft-at-apply", max_states=by_depth(400, None)) > 0
    assert violation("raft-membership", seeds=200, **AT_APPLY) == violated
