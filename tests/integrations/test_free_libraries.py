"""The findings in raftos and PySyncObj, and the plain scenarios that prove them."""

import inspect
import os
import subprocess
import sys
from pathlib import Path

import pytest

from quorate.benchmarks.nodes.libraries import NODES, RELEASES, campaign, folder_of
from quorate.tests.depth import by_depth, shallow_cases, when_deep

pytestmark = pytest.mark.usefixtures("shared_interception")
RAFTOS, OLD_SYNCOBJ, NEW_SYNCOBJ = RELEASES
PROVEN = {
    RAFTOS: [
        "match_index_moves_back",
        "committed_entry_erased",
        "committed_entry_replaced",
        "commit_stops_at_earlier_term",
        "vote_forgotten",
        "vote_carried_into_later_term",
        "refusal_raises",
        "next_index_below_match_index",
        "term_lost_in_a_write",
    ],
    OLD_SYNCOBJ: [
        "commit_index_moves_back",
        "next_index_below_match_index",
        "match_index_moves_back",
        "earlier_term_counted",
        "two_leaders_in_a_term",
        "term_forgotten",
        "committed_entry_replaced",
    ],
    NEW_SYNCOBJ: [],
}


@pytest.mark.slow
@shallow_cases("raftos==0.2.6", "pysyncobj==0.3.17")
@pytest.mark.usefixtures("package_index")
@pytest.mark.parametrize("release", RELEASES)
def test_the_defects_show_without_quorate(release):
    script = Path(__file__).parent / release.partition("==")[0] / "scenarios.py"
    environment = {**os.environ, "PYTHONPATH": folder_of(release)}
    printed = subprocess.check_output([sys.executable, "-S", script], env=environment, text=True)
    assert printed.split() == PROVEN[release]


@shallow_cases("raftos==0.2.6-2-OneVotePerTerm")
@pytest.mark.usefixtures("package_index")
@pytest.mark.parametrize(
    ("release", "runs", "claims"),
    [
        (OLD_SYNCOBJ, 4, "TermMonotonic"),
        (RAFTOS, 2, "OneVotePerTerm"),
        *when_deep(
            (RAFTOS, None, "MatchMonotonic CommittedOnMajority CommitsWhatItMay"),
            (OLD_SYNCOBJ, None, "CommitMonotonic NextAboveMatch CommitsByOwnTerm ElectionSafety"),
        ),
    ],
)
def test_a_campaign_finds_the_known_defects(release, runs, claims):
    result = campaign(release, runs=runs, steers=runs is None)
    assert {failure.name for failure in result.failures} >= set(claims.split())
    assert result.is_deterministic


@pytest.mark.slow
@pytest.mark.usefixtures("package_index")
def test_the_repaired_release_is_quiet():
    result = campaign(NEW_SYNCOBJ, runs=by_depth(1, 50), steers=False)
    assert not result.failures
    assert result.settled > result.undecided_progress == 0


@pytest.mark.parametrize("node_class", NODES.values())
def test_the_glue_is_short(node_class):
    assert len(inspect.getsource(inspect.getmodule(node_class)).splitlines()) <= 40
