"""The Zab cores against their specs."""

import json
from collections import deque
from dataclasses import replace
from random import Random

import pytest

from quorate.harness import sessions
from quorate.implementations import zab as core
from quorate.implementations.zab import messages as m
from quorate.implementations.zab.adapter import ZabSession
from quorate.runtime.contract import TimedOut
from quorate.tests.depth import by_depth, when_deep
from quorate.tests.implementations.conforming import case, check_edges, check_walks, pair, violation

pytestmark = pytest.mark.slow

WIDE = "max_joins=60 max_transactions=20 max_crashes=9 capacity=41"


@pytest.mark.parametrize(
    ("model", "settings", "flaws", "states", "edges"),
    [
        case("zab/crash", "servers=2 max_joins=1", 250, 708),
        case("zab-election/two", "servers=2 max_zxid=0", 81, 144),
        *when_deep(
            case("zab-zookeeper/two-epochs", "servers=2 max_crashes=0 diff=true", 1096, 2972)
        ),
    ],
)
def test_every_edge(model, settings, flaws, states, edges):
    check_edges(*pair(model, settings, flaws), states, edges)


class Calm:
    """An instance whose walks seldom take a fault. Uniform walks hardly get past discovery."""

    def __init__(self, instance):
        self.ir = instance.ir
        self.parameters = instance.parameters
        self.flaws = instance.flaws
        self.all = instance.evaluator()
        self.random = Random(0)
        self.taken = set()
        self.leader = None

    def evaluator(self):
        return self

    def __getattr__(self, name):
        return getattr(self.all, name)

    def weight(self, label):
        """Servers mostly join the last leader: else five split into groups without a quorum."""
        rare = {"crash_node": 0.01, "break_connection": 0.01, "step_down": 0.03, "broadcast": 0.2}
        return rare.get(label.action, 1) if self.leader_after(label) == self.leader else 0.03

    def leader_after(self, label):
        return dict(label.parameters).get("leader", self.leader)

    def successors(self, state):
        steps = self.all.successors(state)
        weights = [self.weight(step.label) for step in steps]
        chosen = self.random.choices(steps, weights) if steps else []
        for step in chosen:
            self.taken.add(step.label.action)
            self.leader = self.leader_after(step.label)
        return chosen


@pytest.mark.parametrize(
    ("settings", "walks"),
    [
        ("servers=3 diff=true", 1),
        *when_deep(("servers=3", 10), ("servers=5 diff=true", 10)),
    ],
)
def test_long_runs_of_several_epochs(settings, walks):
    instance, adapter = pair("zab-zookeeper", f"{settings} {WIDE}")
    calm = Calm(instance)
    check_walks(calm, adapter, walks, 250)
    assert calm.taken == {action.name for action in instance.ir.actions}


def expanded(value):
    """A value of the core, with the transactions in the place of each snapshot."""
    match value:
        case [m.Snapshot(_, state), *rest]:
            return (*(m.Transaction(m.Zxid(*zxid), v) for *zxid, v in json.loads(state)), *rest)
        case m.Change(keep, append, m.Snapshot() as snapshot):
            return m.Change(keep, expanded((snapshot, *append)))
        case m.AckEpoch(history=history, snapshot=m.Snapshot() as snapshot):
            return replace(value, history=expanded((snapshot, *history)))
        case m.NewLeader(epoch, change):
            return m.NewLeader(epoch, expanded(change))
        case deque():
            return tuple(map(expanded, value))
    return value


class Compacting(ZabSession):
    """Replicas that compact all deliveries whenever their disk is free."""

    def feed(self, name, event):
        super().feed(name, event)
        done = self.delivered[name]
        if done and not self.replica(name).writes:
            state = json.dumps([(one.zxid.epoch, one.zxid.counter, one.value) for one in done])
            super().feed(name, core.Compact(m.Snapshot(done[-1].zxid, state)))
            if self.replica(name).writes:
                self.sites[name].timers.discard(core.ZabTimer.DISK)
                super().feed(name, TimedOut(core.ZabTimer.DISK))

    def carry_out_one(self, site, effect):
        if isinstance(effect, core.Restore):
            self.delivered[site.name] = expanded([effect.snapshot])
            self.restored.append(effect)
        super().carry_out_one(site, effect)

    def image(self, sender, to, message):
        return super().image(sender, to, expanded(message))

    def share(self, site):
        return {name: expanded(value) for name, value in super().share(site).items()}

    def state(self):
        seen = [one._replace(initial=expanded(one.initial)) for one in self.common["primaries"]]
        return {**super().state(), "primaries": seen}


def test_snapshots_change_nothing_that_the_spec_sees():
    instance, _ = pair("zab", f"servers=3 {WIDE}")
    Compacting.restored = []
    check_walks(Calm(instance), sessions.InProcess(Compacting), by_depth(1, 10), 250)
    assert Compacting.restored


def test_elections_of_three_servers_over_several_rounds():
    check_walks(*pair("zab-election", "servers=3 max_round=3 max_messages=30"), 6, 60)


def test_simulated_servers_keep_the_properties_of_the_spec():
    assert violation("zab-zookeeper", seeds=2) is None
