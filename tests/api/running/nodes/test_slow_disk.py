"""Raft on a disk that takes time: right servers pass, and races and early answers are found."""

import shutil
from pathlib import Path

import pytest

from quorate.api.running.nodes import clusters
from quorate.checkers.code.nodes.campaign import run_campaign
from quorate.harness.nodes import Compacted, PlainNode
from quorate.harness.nodes.simulator import SLOW_WORK
from quorate.tests.depth import by_depth, when_deep

pytestmark = pytest.mark.slow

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


class CompactsAtOnce(PlainNode):
    """Each entry is in a snapshot before any report has shown it."""

    def start(self):
        self.dropped = self.stored or 0

    def request(self, request):
        self.dropped += 1
        self.store(self.dropped)

    def receive(self, sender, message):
        pass

    def state(self):
        log = Compacted(self.dropped, [], {"term": 1})
        return {"current_term": 1, "log": log, "commit_index": self.dropped}


def test_the_doubt_about_entries_that_no_report_has_shown_says_so(quorate):
    against = f"{__name__}:CompactsAtOnce"
    ran = quorate("conform", "raft", "--against", against, "--runs", 4, "--json", "-")
    omissions = (*ran.json["doubts"], *ran.json["limits"])
    remedies = {omission["subject"]: omission["remedy"] for omission in omissions}
    assert "before any report had shown them" in remedies["commits_again (needs log)"]
    assert "report these variables" in remedies["ElectionSafety (needs role)"]
