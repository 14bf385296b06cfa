"""As free nodes, a Raft with safe habits passes, and one with a bug breaks a claim."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from quorate.api.catalog.built_in import CORPUS
from quorate.tests.depth import when_deep


@pytest.mark.slow
@pytest.mark.parametrize(
    ("trace", "habits", "broken"),
    [
        ("R07", "old_votes", "ElectionSafety"),
        ("R27", "drops_news", None),
        *when_deep(
            (None, "old_votes", "ElectionSafety"),
            (None, "acks_all", "CommittedOnMajority"),
            (None, "acks_all_and_drops_news", "CommittedOnMajority"),
            (None, "plain", None),
            (None, "gives_up", None),
            (None, "drops_news", None),
        ),
    ],
)
def test_only_the_bugs_are_found(quorate, trace, habits, broken):
    shutil.copytree(Path(__file__).parent / "own-raft", ".", dirs_exist_ok=True)
    command = ["conform", "raft", "--runs", "150", "--time-limit", "3600"]
    if trace:
        command = ["replay", *(CORPUS / "raft").glob(f"{trace}*"), "--fixed"]
    ran = quorate(*command, "--against", f"nodes.py:{habits}")
    # A node that drops the request for its vote cannot be led through R27, so it is not cleared.
    without_failure = 3 if trace else 0
    assert ran.status == (1 if broken else without_failure), ran.out
    if broken:
        assert f"{broken} is broken" in " ".join(ran.out.split())
