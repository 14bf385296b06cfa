"""The election cores on every edge of small graphs, and in larger simulated clusters."""

import pytest

from quorate.checkers.code.conformance import ConformanceVerdict, conform
from quorate.implementations.leader_election import bully, heartbeats, ring
from quorate.tests.depth import by_depth
from quorate.tests.harness.simulation.deployment import Deployment, vocabulary
from quorate.tests.implementations.conforming import check_walks, pair, violation


@pytest.mark.slow
@pytest.mark.parametrize(
    ("model", "settings"),
    [
        ("ring-leader-election", "processes=3 numbers=3"),
        ("chang-roberts", "processes=2 lossy=true"),
        ("bully", "nodes=2 duplicating=true max_incarnation=2"),
    ],
)
def test_every_edge(model, settings):
    found = conform(*pair(model, settings))
    assert found.agreement is ConformanceVerdict.CONFORMS, [
        one.reason for one in found.divergences[:1]
    ]
    assert found.transitions.driven == found.transitions.edges


def test_three_bullies_follow_the_spec_with_wrong_suspicions():
    check_walks(*pair("bully", "nodes=3 max_incarnation=5 max_mistakes=2"), by_depth(3, 10), 50)


@pytest.mark.slow
def test_five_bullies_agree_if_the_detector_does_not_err():
    assert violation("bully", seeds=3, nodes=5) is None


class Ring(Deployment):
    """Numbers with ties, in no order; the last process only relays."""

    vocabulary = vocabulary(begin=ring.Start())
    events = 300

    def recover(self, name, log):
        at = self.names.index(name)
        core = ring.RingElector(name, (7, 2, 7, 5, 9)[at], self.names[at - 1], initiator=at < 4)
        return core, core.handle(ring.Start())

    def start(self):
        pass

    def work(self):
        assert {site.core.leader for site in self.running()} <= {None, self.names[2]}

    def open_work(self):
        return "" if all(site.core.leader == self.names[2] for site in self.running()) else "open"


class Bullies(Deployment):
    vocabulary = vocabulary(begin=bully.Start(), persist=bully.CODEC.persist)
    events = 600

    def recover(self, name, log):
        return heartbeats.HeartbeatElector(
            bully.BullyElector(name, self.names, self.load(log)), 1
        ), ()

    def restart(self, name):
        super().restart(name)
        self.feed(name, bully.Start())

    def start(self):
        self.groups = {}

    def work(self):
        for core in (site.core.elector for site in self.running()):
            group = core.coordinator, core.epoch
            assert self.groups.setdefault(group, core.members) == core.members

    def open_work(self):
        whole = all(site.core.elector.members == set(self.names) for site in self.running())
        return "" if whole else "several groups"


def test_a_ring_elects_its_highest_initiator():
    for seed in range(10):
        Ring.run(seed, 5)


@pytest.mark.slow
def test_bullies_with_heartbeats_split_and_unite():
    leaders = {leader for seed in range(10) for leader, _ in Bullies.run(seed, 5).groups}
    assert len(leaders - {None}) > 1
