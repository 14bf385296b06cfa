"""Agreement, validity and progress of Paxos under loss, duplication, reordering and crashes."""

from collections import defaultdict
from dataclasses import replace

import pytest

from quorate.harness import sessions
from quorate.harness.simulation import NO_FAULTS
from quorate.implementations import paxos as core
from quorate.implementations.paxos import PaxosFlaw, PaxosOptions, PaxosPhase
from quorate.tests.depth import by_depth
from quorate.tests.harness.simulation.deployment import ROUGH, Deployment, first_failure, vocabulary

SEEDS = range(by_depth(8, 60))
INSTANCES = ("i0", "i1")


class Paxos(Deployment):
    """Two proposers, two learners, and acceptors. The first learner is the distinguished one."""

    vocabulary = vocabulary(persist=core.persist, timers=sessions.TimerEffects(lasts={"i0": 25}))
    options = PaxosOptions()
    events = 200
    reboots = True

    def recover(self, name, log):
        p1, p2, l1, l2, *acceptors = self.names
        if name in acceptors:
            return core.Acceptor.recover(name, [l1], self.load(log), self.options), ()
        if name in (p1, p2):
            return core.Proposer.recover(name, acceptors, self.load(log), self.options), ()
        inform, ask = ((l2, p1, p2), (l2, p1)) if name == l1 else ((), (l1, p1))
        return core.Learner(name, acceptors, self.options, inform=inform, ask=ask), ()

    def start(self):
        self.voters = defaultdict(set)
        self.proposed = set()
        self.chosen = {}

    def work(self):
        """Idle proposers propose. In the calm the second gives way (2.4), and learners ask."""
        if not self.fault_free and self.random.random() < 0.5:
            # A quick restart, with the site's messages still in flight.
            site = self.sites[self.random.choice(self.names)]
            if site.up and self.reboots:
                self.crash(site.name)
                self.restart(site.name)
        for site in self.running():
            for instance in INSTANCES:
                state = site.core.instance(instance)
                if self.fault_free and site.name == self.names[1]:
                    if state.phase not in (PaxosPhase.IDLE, PaxosPhase.DONE):
                        self.feed(site.name, core.Abandon(instance))
                elif isinstance(site.core, core.Proposer):
                    if state.phase is PaxosPhase.IDLE and self.random.random() < 0.6:
                        value = f"{site.name} {len(self.proposed)}"
                        self.proposed.add((instance, value))
                        self.feed(site.name, core.Propose(instance, value))
                elif isinstance(site.core, core.Learner) and self.fault_free and not state.asking:
                    self.feed(site.name, core.Ask(instance))

    def react(self, site, effect):
        match effect:
            case core.Persist(core.AcceptorRecord(instance, _, core.Vote(_, value) as vote)):
                self.voters[instance, vote].add(site.name)
                if 2 * len(self.voters[instance, vote]) > len(self.names[4:]):
                    assert self.chosen.setdefault(instance, value) == value, "agreement"
                    assert (instance, value) in self.proposed, "validity"
            case core.Learned(instance, value):
                assert self.chosen.get(instance) == value, "learned but not chosen"

    def open_work(self):
        proposer, _, *learners = (self.sites[name].core for name in self.names[:4])
        for instance in INSTANCES:
            if not all(one.instance(instance).learned for one in learners):
                return "a learner has learned nothing"
            if proposer.instance(instance).phase is not PaxosPhase.DONE:
                return "the proposer has not stopped"
        return ""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("acceptors", "options", "faults"),
    [
        *((acceptors, PaxosOptions(), ROUGH) for acceptors in (1, 2, 3, 5)),
        (3, PaxosOptions(refusals=False), ROUGH),
        (3, PaxosOptions(promises_again=False), ROUGH),
        (3, PaxosOptions(resends=0), ROUGH),
        (3, PaxosOptions(), NO_FAULTS),
    ],
)
def test_agreement_and_progress(acceptors, options, faults):
    runs = (
        Paxos.run(seed, 4 + acceptors, faults, options=options, reboots=faults is ROUGH)
        for seed in SEEDS
    )
    winners = {run.chosen["i0"].split()[0] for run in runs}
    assert len(winners) == 2


def test_same_seed_same_events():
    assert Paxos.run(7, 7).result.log() == Paxos.run(7, 7).result.log()


# These need three ballots in an order that random runs rarely take.
RARE = {
    PaxosFlaw.ADOPT_LOWEST,
    PaxosFlaw.ADOPT_ANY,
    PaxosFlaw.ACCEPT_KEEPS_MAXBAL,
    PaxosFlaw.REPORT_FIRST_ACCEPTED,
}
# These change nothing here, where quorums are majorities.
FLEXIBLE = {PaxosFlaw.PHASE_1_MAJORITY, PaxosFlaw.PHASE_2_MAJORITY}
KNOWN_SEEDS = {
    PaxosFlaw.FORGET_PROMISE: 18,
    PaxosFlaw.ACCEPT_WITHOUT_CHECK: 17,
    PaxosFlaw.PROMISE_NOT_RECORDED: 18,
    PaxosFlaw.FORGET_BALLOT: 22,
    PaxosFlaw.PROMISE_OF_OTHER_BALLOT: 35,
    PaxosFlaw.LEARNER_CROSSES_BALLOTS: 23,
}


@pytest.mark.slow
@pytest.mark.parametrize("flaw", [flaw for flaw in PaxosFlaw if flaw not in RARE | FLEXIBLE])
def test_the_simulation_finds_flaws(flaw):
    options = PaxosOptions(flaws=frozenset({flaw}), resends=0 if flaw is PaxosFlaw.ACCEPT_GT else 1)
    faults = replace(ROUGH, duplicate=0.4, slow=0.3)
    size = 8 if flaw is PaxosFlaw.QUORUM_HALF else 7
    assert first_failure(
        lambda seed: Paxos.run(seed, size, faults, options=options),
        range(400),
        KNOWN_SEEDS.get(flaw, 0),
    )
