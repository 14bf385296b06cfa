"""The counter cores on every edge of small graphs, and simulated with any amounts."""

from itertools import product

import pytest

from quorate.checkers.code.conformance import ConformanceVerdict, conform
from quorate.implementations.counters import gossip, shared
from quorate.runtime.contract import Persist
from quorate.tests.harness.simulation.deployment import Deployment, first_failure, vocabulary
from quorate.tests.implementations.conforming import check_walks, listed, pair


@pytest.mark.slow
@pytest.mark.parametrize(
    ("model", "settings"),
    [
        ("shared-counter", "clients=1 duplicating=true"),
        ("gossip-counter", listed("gossip-counter", "grow-only") + " max_increments=1"),
    ],
)
def test_every_edge(model, settings):
    found = conform(*pair(model, settings))
    assert found.agreement is ConformanceVerdict.CONFORMS, [
        one.reason for one in found.divergences[:1]
    ]
    assert found.transitions.driven == found.transitions.edges


def test_walks_with_three_nodes():
    check_walks(*pair("shared-counter", "clients=3 max_increments=2"), 5, 60)
    check_walks(*pair("gossip-counter", "replicas=3 max_decrements=2"), 5, 30)


def test_merge_is_a_least_upper_bound():
    counters = [gossip.PNCounter().add("a", a).add("b", b) for a in (-2, 0, 1, 3) for b in (-1, 2)]
    for x, y, z in product(counters, repeat=3):
        assert x.merge(x) == x
        assert x.merge(y) == y.merge(x)
        assert x.merge(y).merge(z) == x.merge(y.merge(z))


class Shared(Deployment):
    vocabulary = vocabulary(persist=shared.CODEC.persist)
    events = 300

    def recover(self, name, log):
        if name == self.names[0]:
            return shared.CounterServer(self.load(log), self.mistakes), ()
        client = shared.CounterClient(name, self.names[0], self.load(log))
        return client, client.resume()

    def start(self):
        self.total = 0

    def work(self):
        for site in self.running():
            if site.name != self.names[0] and not site.core.busy and not self.fault_free:
                self.feed(site.name, shared.Add(self.random.randint(-9, 99)))

    def react(self, site, effect):
        match effect:
            case Persist(shared.BegunRecord(amount=amount)):
                self.total += amount

    def open_work(self):
        server, *clients = (site.core for site in self.sites.values())
        if not self.fault_free or any(one.busy for one in clients):
            return "busy"
        return "" if server.value == self.total else "a wrong sum"


class Gossiping(Deployment):
    vocabulary = vocabulary(begin=gossip.Start(), persist=gossip.CODEC.persist)
    events = 300

    def recover(self, name, log):
        nonce = str(self.random.random())
        core = gossip.CounterReplica(name, self.names, nonce, self.load(log), self.mistakes)
        return core, core.handle(gossip.Start())

    def start(self):
        self.total = self.adding = 0

    def work(self):
        for site in () if self.fault_free else self.running():
            self.adding = self.random.randint(-99, 99)
            try:
                self.feed(site.name, gossip.Add(self.adding))
            finally:
                self.adding = 0

    def react(self, site, effect):
        self.total += self.adding * isinstance(effect, Persist)

    def open_work(self):
        values = {site.core.counter.value for site in self.sites.values()}
        return "" if self.fault_free and values == {self.total} else "not converged"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("cluster", "flaw"),
    [
        (Shared, ""),
        (Shared, "read_modify_write"),
        (Shared, "retry_without_id"),
        (Gossiping, ""),
        (Gossiping, "merge_by_sum"),
    ],
)
def test_the_sum_is_exact_unless_there_is_a_flaw(cluster, flaw):
    failure = first_failure(lambda seed: cluster.run(seed, 5, mistakes=flaw.split()), range(8))
    assert bool(failure) == bool(flaw), failure
