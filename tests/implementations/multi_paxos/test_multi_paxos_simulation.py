"""Multi-Paxos keeps one log under loss, duplication, reordering, crashes and lost disks."""

import json
from collections import defaultdict
from dataclasses import replace

import pytest

from quorate.harness import sessions
from quorate.implementations import multi_paxos as core
from quorate.implementations.multi_paxos import MultiPaxosFlaw, MultiPaxosOptions
from quorate.runtime.storage import MemoryLog
from quorate.tests.depth import by_depth
from quorate.tests.harness.simulation.deployment import ROUGH, Deployment, first_failure, vocabulary

pytestmark = pytest.mark.slow

SEEDS = range(by_depth(5, 60))


class MultiPaxos(Deployment):
    """Replicas, and two clients that repeat each of their four commands until it is answered."""

    vocabulary = vocabulary(
        persist=core.persist, timers=sessions.TimerEffects(lasts={core.PaxosTimer.HEARTBEAT: 60})
    )
    options = MultiPaxosOptions()
    events = 250
    disks_to_lose = 0
    lost = frozenset()

    def recover(self, name, log):
        lost = name in self.lost and not log.entries()
        return core.PaxosReplica.recover(
            name, self.names, self.load(log), self.options, disk_lost=lost
        )

    def start(self):
        self.to_do = {c: [core.Command(c, n, f"{c}{n}") for n in range(1, 5)] for c in "ab"}
        self.voters = defaultdict(set)
        self.chosen = {}
        self.submitted = set()
        self.order = {}
        for name in self.names:
            self.restart(name)

    def crash(self, name):
        super().crash(name)
        if len(self.lost) < self.disks_to_lose and self.random.random() < 0.3:
            self.lost |= {name}
            self.sites[name].log = MemoryLog()

    def work(self):
        """Submit commands; sometimes take a checkpoint, or let a timer expire early."""
        site = self.sites[self.random.choice(self.names)]
        for command in [commands[0] for commands in self.to_do.values() if commands]:
            self.submitted.add(command)
            self.feed(site.name, core.Submit(command))
        ledger = site.core.ledger
        if ledger.executed > ledger.discarded and self.random.random() < 0.2:
            state = json.dumps(site.memory.get("done", []))
            self.feed(site.name, core.Checkpoint(ledger.executed, state))
        if not self.fault_free and site.core.timer and self.random.random() < 0.2:
            self.run_out(site.name, site.core.timer)

    def carry_out_one(self, site, effect):
        if isinstance(effect, core.SetTimer):
            site.timers.clear()  # a replica has one timer
        super().carry_out_one(site, effect)

    def react(self, site, effect):
        done = site.memory.setdefault("done", [])
        match effect:
            case core.Persist(core.VoteRecord(slot, _, value) as vote):
                self.voters[vote].add(site.name)
                if 2 * len(self.voters[vote]) > len(self.names):
                    assert self.chosen.setdefault(slot, value) == value, "agreement"
            case core.Execute(slot, command):
                assert self.chosen.get(slot) == command, "executed but not chosen"
                assert command in self.submitted, "validity"
                assert command.operation not in done, "executed twice"
                assert self.order.setdefault(len(done), command) == command, "order"
                done.append(command.operation)
                self.answer(command)
            case core.Repeated(command):
                assert command.operation in done, "repeated but not executed"
                self.answer(command)
            case core.Restore(_, state):
                done[:] = json.loads(state)
                assert done == [self.order[at].operation for at in range(len(done))], "order"

    def answer(self, command):
        if command in self.to_do[command.client]:
            self.to_do[command.client].remove(command)

    def open_work(self):
        finished = all(len(site.memory.get("done", ())) == 8 for site in self.sites.values())
        return "" if finished else "a replica has not executed every command"


def simulated(seed, replicas, **settings):
    """Odd seeds lose more messages, which leaves gaps in the log."""
    faults = replace(ROUGH, loss=0.3, crash=1) if seed % 2 else ROUGH
    return MultiPaxos.run(seed, replicas, faults, **settings)


@pytest.mark.parametrize(
    ("replicas", "settings"),
    [
        *((replicas, {}) for replicas in (1, 2, 5)),
        (3, {"options": MultiPaxosOptions(window=1)}),
        (3, {"options": MultiPaxosOptions(window=2, batch=1)}),
        (3, {"disks_to_lose": 1}),
        (5, {"disks_to_lose": 2}),
    ],
)
def test_agreement_order_and_progress(replicas, settings):
    lost = [len(simulated(seed, replicas, **settings).lost) for seed in SEEDS]
    assert max(lost) == settings.get("disks_to_lose", 0)


def test_three_replicas_agree_through_gaps_snapshots_and_leader_changes():
    runs = [simulated(seed, 3) for seed in range(by_depth(30, 60))]
    assert any(core.Noop() in run.chosen.values() for run in runs)
    assert any(site.core.ledger.checkpoint for run in runs for site in run.running())
    assert any("Snapshot(" in run.result.log() for run in runs)
    assert any(len({vote.ballot.proposer for vote in run.voters}) > 1 for run in runs)


def test_same_seed_same_events():
    assert simulated(7, 3).result.log() == simulated(7, 3).result.log()


RARE = {MultiPaxosFlaw.MARK_NONVOTING_REJOIN}
# These change nothing here, where quorums are majorities.
FLEXIBLE = {MultiPaxosFlaw.PHASE_1_MAJORITY, MultiPaxosFlaw.PHASE_2_MAJORITY}


@pytest.mark.parametrize("flaw", [one for one in MultiPaxosFlaw if one not in RARE | FLEXIBLE])
def test_the_simulation_finds_flaws(flaw):
    """The rare flaw needs an order of events that random runs rarely take."""
    options = MultiPaxosOptions(flaws=frozenset({flaw}))
    known = 27 if flaw is MultiPaxosFlaw.MULTI_GAP_NEVER_FILLED else 0
    assert first_failure(lambda seed: simulated(seed, 3, options=options), range(200), known)
