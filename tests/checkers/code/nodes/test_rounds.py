"""Rounds aim their crashes at a node that has spoken before its write has ended."""

import pytest

from quorate.api.running.nodes import clusters
from quorate.checkers.code.nodes.search import NodeSearch
from quorate.harness.nodes import NotDurable, PlainNode
from quorate.harness.nodes.events import EventKind
from quorate.support.limits import NO_DEADLINE


class Follower(PlainNode):
    """Raises its term, and tells a peer: before the write has ended if it `is_hasty`."""

    is_hasty = False

    def start(self):
        self.term = self.saved = self.stored or 0
        self.set_timer("term", 100)

    def timeout(self, timer):
        self.set_timer(timer, 100)
        if self.term == self.saved:
            self.term += 1
            self.work(self.written)
            if self.is_hasty:
                self.send(self.peers[0], "term")

    def written(self):
        self.saved = self.term
        self.store(self.term)
        if not self.is_hasty:
            self.send(self.peers[0], "term")

    def receive(self, sender, message):
        pass

    def request(self, request):
        pass

    def state(self):
        return {"current_term": NotDurable(self.term, self.saved)}


class Hasty(Follower):
    is_hasty = True


@pytest.mark.slow
@pytest.mark.parametrize(("code", "least", "most"), [(Hasty, 0.3, 1), (Follower, 0, 0.2)])
def test_the_share_of_slow_steps_that_a_crash_follows(code, least, most):
    crashed = []
    with clusters.tester_of("raft", code) as tester:
        for seed in range(12):
            search = NodeSearch(tester, seed, NO_DEADLINE)
            with tester.running(seed) as run:
                search._go_on(run, 40)
            pairs = zip(run.steps, run.steps[1:], strict=False)
            crashed += [after.kind is EventKind.CRASH for step, after in pairs if step.slow]
    assert least <= sum(crashed) / len(crashed) <= most
