"""Complete servers keep one order under loss, copies, reordering, partitions and crashes."""

from dataclasses import replace

import pytest

from quorate.implementations import zab as core
from quorate.implementations.zab.adapters.cluster import ZabCluster
from quorate.implementations.zab.disk import last_zxid
from quorate.tests.depth import by_depth, shallow_cases
from quorate.tests.harness.simulation.deployment import ROUGH, Deployment, first_failure, vocabulary

FAULTS = replace(ROUGH, crash=2, stale=0.05, slow=0.03, partition=1)


class Ensemble(Deployment):
    """Each value says how many precede it, as a state update depends on those before it."""

    vocabulary = vocabulary(persist=core.persist, timers=ZabCluster.vocabulary.timers)
    events = 1200
    diff = True
    flawed = frozenset()
    done = None
    window = None

    def recover(self, name, log):
        options = core.ZabOptions(
            self.names, diff=self.diff, flaws=self.flawed, max_outstanding=self.window
        )
        applied = last_zxid(self.done[name] if self.done else ())
        return core.ZabServer.recover(name, options, self.load(log), applied)

    def start(self):
        self.done = {name: [] for name in self.names}
        self.order = {}
        self.epochs = set()
        self.goal = None
        for name in self.names:
            self.restart(name)

    def work(self):
        for site in self.running():
            if site.core.replica.is_primary and site.core.replica.has_room:
                site.memory["next"] += 1
                self.feed(site.name, core.Broadcast(f"ü {site.memory['next']}"))

    def react(self, site, effect):
        done = self.done[site.name]
        assert not isinstance(effect, core.Rejected), "rejected"
        match effect:
            case core.Ready(epoch):
                assert epoch not in self.epochs, "two primaries"
                self.epochs.add(epoch)
                site.memory["next"] = len(done)
            case core.Deliver(transaction):
                done.append(transaction)
                assert self.order.setdefault(len(done), transaction) == transaction, "order"
                assert transaction.value == f"ü {len(done)}", "order"

    def open_work(self):
        if self.fault_free and self.goal is None:
            self.goal = len(self.order) + 1
        behind = self.goal is None or min(map(len, self.done.values())) < self.goal
        return "a server has delivered nothing new" if behind else ""


class Compacting(Ensemble):
    """Applications that take snapshots at any time, and lose their state in half of the crashes."""

    window = 3
    installed = 0

    def recover(self, name, log):
        if self.done and self.random.random() < 0.5:
            self.done[name].clear()
        return super().recover(name, log)

    def work(self):
        super().work()
        for site in self.running():
            done = self.done[site.name][: self.random.choice([None, None, -1, -3])]
            if done and self.random.random() < 0.3:
                snapshot = core.Snapshot(done[-1].zxid, f"{site.name} {len(done)}")
                self.feed(site.name, core.Compact(snapshot))

    def react(self, site, effect):
        super().react(site, effect)
        if isinstance(effect, core.Restore):
            author, count = effect.snapshot.state.split()
            assert int(count) > len(self.done[site.name]), "a step back"
            assert self.order[int(count)].zxid == effect.snapshot.zxid
            self.done[site.name] = [self.order[at + 1] for at in range(int(count))]
            self.installed += author != site.name


@pytest.mark.slow
@pytest.mark.parametrize(("servers", "diff"), [(3, True), (3, False), (5, True)])
def test_order_and_progress_with_snapshots(servers, diff):
    seeds = by_depth(3, 60)
    assert sum(Compacting.run(seed, servers, FAULTS, diff=diff).installed for seed in range(seeds))


@pytest.mark.slow
@shallow_cases("3-True", "4-False")
@pytest.mark.parametrize(
    ("servers", "diff"), [(1, True), (2, True), (3, True), (3, False), (4, False), (5, True)]
)
def test_order_and_progress(servers, diff):
    seeds = by_depth(4, 100)
    runs = [Ensemble.run(seed, servers, FAULTS, diff=diff) for seed in range(seeds)]
    assert any(len({one.zxid.epoch for one in run.order.values()}) > 1 for run in runs)


def test_same_seed_same_events():
    assert len({Ensemble.run(7, 3, FAULTS, events=300).result.log() for _ in range(2)}) == 1


@pytest.mark.parametrize(
    ("flaw", "reasons", "known"),
    [
        (core.ZabFlaw.DISCONTINUOUS_COMMITTED_LOG, ("order",), 10),
        (core.ZabFlaw.PROPOSE_ONLY_TO_SYNCED, ("order", "rejected"), 0),
    ],
)
def test_the_simulation_finds_flaws(flaw, reasons, known):
    flawed = frozenset({flaw})
    found = first_failure(
        lambda seed: Ensemble.run(seed, 3, FAULTS, flawed=flawed), range(60), known
    )
    assert any(reason in found for reason in reasons), found
