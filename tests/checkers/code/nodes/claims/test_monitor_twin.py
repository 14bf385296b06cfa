"""A campaign's monitor agrees with one that decodes, derives and judges everything afresh."""

import pytest

from quorate.api.running import nodes
from quorate.checkers.code.nodes.campaign import run_campaign
from quorate.checkers.code.nodes.claims import ClaimMonitor
from quorate.harness.programs import Program
from quorate.tests.depth import by_depth, when_deep
from quorate.tests.harness.programs.driving import HERE, needs_node

pytestmark = needs_node


class ForgetfulMonitor(ClaimMonitor):
    """Keeps no decoded value and no result, and takes no object for unchanged."""

    def see(self, recorded):
        for whole in self.semantics._decoders.values():
            for decoder in whole.context.decoders:
                decoder.begin()
                decoder.is_unchanged = lambda private, value: False
                getattr(decoder, "_certain", {}).clear()
        for share in self.cluster.shares.values():
            share.reports = {}
        self._timeline.now.reads = {}
        self.tracker.forget_results()
        return super().see(recorded)


def with_twin(tester):
    """Have each event of a tester compared."""
    monitor = tester.monitor
    twin = ForgetfulMonitor(tester.instance, tester.layout, tester.options)
    twin.muted = monitor.muted
    twin.tracker.wanted = monitor.tracker.wanted

    def begin():
        ClaimMonitor.begin(monitor)
        twin.begin()

    def see(recorded):
        first = ClaimMonitor.see(monitor, recorded)
        assert twin.see(recorded) == first
        assert twin.broken == monitor.broken
        assert twin.state == monitor.state
        assert twin._timeline.now.reads.items() <= monitor._timeline.now.reads.items()
        assert twin.tracker.reached_now == monitor.tracker.reached_now
        assert twin.is_lagging() == monitor.is_lagging()
        return first

    monitor.begin = begin
    monitor.see = see


@pytest.mark.slow
@pytest.mark.parametrize("bug", ["", "forgets_vote", *when_deep("cuts_always", "stores_late")])
def test_each_event_gets_the_same_state_and_verdict(bug):
    with nodes.tester_of("raft", Program(["node", HERE / "raft.js", bug])) as tester:
        with_twin(tester)
        result = run_campaign(tester, {}, runs=by_depth(6, 100), shrinks=False)
    assert bool(result.failures) == bool(bug)
