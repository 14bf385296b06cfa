"""Clusters beyond the spec: `Ring.join` and `leave`, many keys, queues, and nodes that die."""

from collections import Counter
from itertools import count

import pytest

from quorate.harness.simulation import Faults
from quorate.implementations.sharding import (
    STORE_CODEC,
    Done,
    Publish,
    Read,
    Redirect,
    Ring,
    ShardDirectory,
    StoreNode,
    Unknown,
    Write,
)
from quorate.runtime.contract import Start
from quorate.tests.depth import by_depth
from quorate.tests.harness.simulation.deployment import Deployment, first_failure, vocabulary

FAULTS = Faults(loss=0.05, duplicate=0.15, slow=0.1, stale=0.03, crash=1.5, partition=0.5)
KEYS = "abcdef"


def is_linearizable(calls):
    """Judge a register with unique values. A call is (value, start, end).

    A write and its reads are adjacent in any valid order, so no two such groups may each have a
    call that ends before one of the other starts.
    """
    groups = {None: [(-1, -1)]}
    for value, *times in calls:
        groups.setdefault(value, []).append(times)
    zones = [
        (min(end for _, end in one), max(start for start, _ in one)) for one in groups.values()
    ]
    return not any(a[0] < b[1] and b[0] < a[1] for at, a in enumerate(zones) for b in zones[:at])


class Cluster(Deployment):
    """The first site is the directory. With replicas, one node that leaves is never heard again."""

    vocabulary = vocabulary(persist=STORE_CODEC.persist)
    flawed = ()
    dead = None
    events = 2500

    def create(self, name):
        return None

    def recover(self, name, log):
        if name == self.names[0]:
            return ShardDirectory(self.load(log), arcs=16), ()
        node = StoreNode(name, self.load(log), directory=self.names[0], flaws=self.flawed)
        return node, node.handle(Start())

    def start(self):
        self.time = count()
        self.asked = {}
        self.ended = {}
        self.seen = Counter()
        for name in self.names:
            self.restart(name)
        first = Ring.of(self.names[1:4], copies=self.copies, virtual_nodes=4)
        self.feed(self.names[0], Publish(first))

    @property
    def view(self):
        return self.sites[self.names[0]].core.views[-1]

    def carry_out_one(self, site, effect):
        """Every second node seldom reaches the directory, so that views differ for long."""
        lags = site.name in self.names[1::2] and site.core.views and not self.fault_free
        if not (lags and getattr(effect, "to", "") == self.names[0] and self.random.random() < 0.8):
            super().carry_out_one(site, effect)

    def restart(self, name):
        self.stay_down = name == self.dead
        super().restart(name)

    def work(self):
        name = self.random.choice(self.names[1:])
        ring = self.view.ring
        if self.fault_free or name == self.dead:
            return
        if self.random.random() > 0.05:
            for _ in range(3):
                self.ask(self.sites[name].core.views, self.random.choice(KEYS))
        elif name not in ring.shares():
            self.feed(self.names[0], Publish(ring.join(name)))
        elif len(ring.shares()) > 2:
            self.feed(self.names[0], Publish(ring.leave(name)))
            if self.copies > 1 and not self.dead:
                self.dead = name
                self.crash(name)

    def ask(self, views, key):
        """A client routes by the view of some node, however old."""
        site = views and self.sites[views[-1].primary(views[-1].arc_of(key))]
        if site and site.up and site.core.views:
            request = str(next(self.time))
            # A write would block a deposed primary, so some keys are only read there.
            reads = self.random.random() < 0.5 or (key < "d" and site.core.views[-1] != self.view)
            event = Read(request, key) if reads else Write(request, key, request)
            self.asked[request] = event, site.name, site.crashes
            self.feed(site.name, event)

    def react(self, site, effect):
        self.seen[type(effect)] += 1
        if isinstance(effect, Done | Redirect | Unknown):
            assert effect.request not in self.ended
            self.ended[effect.request] = effect, next(self.time)

    def open_work(self):
        nodes = [self.sites[name].core for name in self.names[1:] if name != self.dead]
        if not (self.fault_free and all(node.is_settled(self.view.ring.version) for node in nodes)):
            return "hand-overs go on"
        return ""

    def verify(self):
        """Exactly the holders have each key, and its history ends in their value."""
        nodes = [self.sites[name].core for name in self.names[1:] if name != self.dead]
        for key in KEYS:
            held = {
                n.name: r.copy.data[key] for n in nodes for r in n.replicas if key in r.copy.data
            }
            assert not held or set(held) == set(self.view.ring.holders(key)), "wrong holders"
            now = next(self.time)
            calls = [(value, now, now) for value in held.values() or [None]]
            written = {None}
            for request, (event, name, crashes) in self.asked.items():
                answer, end = self.ended.get(request, (None, None))
                assert answer or self.sites[name].crashes > crashes, "no answer"
                if event.key != key or isinstance(answer, Redirect):
                    continue
                if isinstance(event, Write):
                    written.add(request)
                    calls.append((request, int(request), end if type(answer) is Done else now))
                elif isinstance(answer, Done):
                    calls.append((answer.value, int(request), end))
            assert {value for value, _, _ in calls} <= written, "never written"
            assert is_linearizable(calls), "not linearizable"
        return self


@pytest.mark.slow
@pytest.mark.parametrize("copies", [1, 2, 3])
def test_histories_are_linearizable_and_keys_end_on_their_holders(copies):
    seeds = by_depth(2, 60)
    runs = [Cluster.run(seed, 7, FAULTS, copies=copies).verify() for seed in range(seeds)]
    seen = sum((run.seen for run in runs), Counter())
    assert seen[Done] > 50 * seeds
    assert seen[Redirect]
    assert any(len(run.view.ring.arcs) == 16 for run in runs)  # The first ring has 8.
    assert copies == 1 or (seen[Unknown] and any(run.dead for run in runs))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("flaw", "known"), [("lookup_during_handover", 14), ("offer_before_view", 18)]
)
def test_the_simulation_finds_flaws(flaw, known):
    """Few seeds show a flaw, so one that is known to comes first."""

    def run(seed):
        Cluster.run(seed, 7, FAULTS, copies=2, flawed=[flaw]).verify()

    assert "not linearizable" in first_failure(run, range(40), known)


def test_the_judge_of_histories():
    writes = [("1", 0, 1), ("2", 2, 9)]
    assert is_linearizable([*writes, ("1", 3, 4), ("2", 5, 6)])
    assert not is_linearizable([*writes, ("2", 3, 4), ("1", 5, 6)])
    assert not is_linearizable([*writes, (None, 3, 4)])
