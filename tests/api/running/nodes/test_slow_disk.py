"""Raft on a disk that takes time: right servers pass, and races and early answers are found."""

import shutil
from pathlib import Path

import pytest

from quorate.api.running.nodes import clusters
from quorate.checkers.code.nodes.campaign import run_campaign
from quorate.harness.nodes.simulator import SLOW_WORK
from quorate.tests.depth import by_depth, when_deep

HERE = Path(__file__).parent
TEMPLATE = HERE.parents[3] / "cli/scaffolding/template/nodes/python"


@pytest.fixture
def campaign(quorate):
    for file in (TEMPLATE / "raft.py", TEMPLATE / "glue.py", HERE / "slow_disk/servers.py"):
        shutil.copy(file, ".")

    def run(server, runs):
        with clusters.tester_of("raft", f"servers.py:{server}") as tester:
            return run_campaign(tester, {}, runs=runs, stops_at_first=True, shrinks=False)

    return run


@pytest.mark.parametrize("server", ["locked", *when_deep("writes_behind", "writer_thread")])
def test_half_done_state_is_no_failure(campaign, server):
    result = campaign(server, by_depth(4, 150))
    assert not result.failures
    assert result.happened[SLOW_WORK] > 10
    assert result.is_deterministic
    assert not result.coverage.undefined


@pytest.mark.parametrize(
    "server",
    ["chooses_index_early", *when_deep("acknowledges_early", "acknowledges_before_its_thread")],
)
def test_a_race_or_an_early_acknowledgement_fails(campaign, server):
    assert campaign(server, 60).failures
