"""AC1 to AC5 (BHG, chapter 7) in every variant, under crashes, loss and duplication."""

from collections import defaultdict
from dataclasses import replace

import pytest

from quorate.harness import sessions
from quorate.harness.adapter import StepRefused
from quorate.harness.simulation import NO_FAULTS
from quorate.implementations import two_phase_commit as core
from quorate.implementations.two_phase_commit import (
    Decision,
    PresumedOutcome,
    TerminationMode,
    TwoPhaseFlaw,
    TwoPhaseOptions,
    Vote,
)
from quorate.implementations.two_phase_commit.coordinator import CoordinatorPhase
from quorate.implementations.two_phase_commit.participant import ParticipantPhase
from quorate.tests.depth import by_depth
from quorate.tests.harness.simulation.deployment import ROUGH, Deployment, first_failure, vocabulary

pytestmark = pytest.mark.slow

SEEDS = range(by_depth(10, 100))
CRASH_STOP = {"stay_down": True, "no_votes": 0, "faults": replace(ROUGH, crash=1, within=1)}


class Commit(Deployment):
    """Three overlapping transactions. The first site coordinates; applications may answer late."""

    vocabulary = vocabulary(persist=core.persist)
    options = TwoPhaseOptions()
    events = 100
    no_votes = 0.2
    application_remembers = True
    working = frozenset()

    def recover(self, name, log):
        coordinator = self.names[0]
        records = self.load(log)
        if name == coordinator:
            return core.Coordinator.recover(records, self.options)
        unfinished = [(t, coordinator) for at, t in sorted(self.working) if at == name]
        known = unfinished if self.application_remembers else []
        return core.Participant.recover(name, records, self.options, unfinished=known)

    def start(self):
        self.outcomes = {}
        self.votes = defaultdict(list)

    def work(self):
        if self.fault_free and not any(self.sites[name].timers for name in self.names[1:]):
            self.repair()  # only now: with forwarding, the survivors must decide alone
        for site in self.running():
            while site.memory:
                self.answer(site)
        if len(self.outcomes) == 3:
            raise StepRefused("all transactions have begun")
        transaction = f"t{len(self.outcomes)}"
        self.outcomes[transaction] = {}
        for name in self.names[1:]:
            if self.sites[name].up and self.random.random() < 0.8:
                self.working |= {(name, transaction)}
                self.feed(name, core.Enlist(transaction, self.names[0]))
        if self.sites[self.names[0]].up:
            self.feed(self.names[0], core.Request(transaction, self.names[1:]))

    def observe(self, site):
        if site.memory and self.random.random() < 0.5:
            self.answer(site)

    def answer(self, site):
        transaction, event = site.memory.popitem()
        if isinstance(event, core.CastVote):
            self.votes[site.name, transaction].append(event.vote)
        self.feed(site.name, event)

    def react(self, site, effect):
        match effect:
            case core.VoteRequested(t):
                self.working |= {(site.name, t)}
                vote = Vote.NO if self.random.random() < self.no_votes else Vote.YES
                site.memory[t] = core.CastVote(t, vote)
            case core.DecisionReady(t):
                site.memory[t] = core.Decide(t)
            case core.ProceedWhenSent(t):
                site.memory[t] = core.Proceed(t)
            case core.Decided(t, decision):
                self.working -= {(site.name, t)}
                site.memory.pop(t, None)
                assert set(self.outcomes[t].values()) <= {decision}, "AC1, AC2"
                self.outcomes[t][site.name] = decision
                if decision is Decision.COMMIT:
                    assert all(self.votes[one, t] == [Vote.YES] for one in self.names[1:]), "AC3"

    def open_work(self):
        coordinator, *participants = (site.core for site in self.sites.values())
        phases = {state.phase for one in participants for state in one.transactions.values()}
        unfinished = coordinator.transactions or phases - {ParticipantPhase.DECIDED}
        down = len(self.running()) < len(self.sites)
        return "AC5" if down or unfinished or len(self.outcomes) < 3 else ""


class Forwarding(Commit):
    """A synchronous network, with time-outs that outlast all forwarding."""

    vocabulary = replace(
        Commit.vocabulary,
        needs=(sessions.NetworkGuarantee.NO_LOSS, sessions.NetworkGuarantee.BOUNDED_DELAY),
    )
    told = frozenset()
    """(site, transaction) pairs for which a decision was sent since the site's last time-out."""

    def carry_out_one(self, site, effect):
        match effect:
            case core.Send(_, core.DecisionNotice(transaction)):
                self.told |= {(name, transaction) for name in self.names}
        super().carry_out_one(site, effect)

    def run_out(self, name, key=None):
        site = self.sites[name]
        coordinator = self.sites[self.names[0]].running
        state = coordinator and coordinator.transactions.get(key)
        may_hear = (
            (name, key) in self.told
            or (state and state.phase is CoordinatorPhase.COLLECTING)
            or any(key in one.memory for one in self.running())
        )
        self.told -= {(name, key)}
        if may_hear and site.core.transactions[key].phase is ParticipantPhase.UNCERTAIN:
            self.carry_out(site, (core.SetTimer(key, core.TimerKind.DECISION),))
        else:
            super().run_out(name, key)


def run(seed, participants, options, faults=ROUGH, **settings):
    kind = Forwarding if options.termination is TerminationMode.FORWARDING else Commit
    return kind.run(seed, 1 + participants, faults, options=options, **settings)


@pytest.mark.parametrize("presumption", PresumedOutcome)
@pytest.mark.parametrize(
    ("participants", "termination", "settings"),
    [
        *((participants, TerminationMode.COOPERATIVE, {}) for participants in (1, 2, 3)),
        (
            2,
            TerminationMode.COOPERATIVE,
            {"application_remembers": False, "faults": replace(ROUGH, duplicate=0.5, crash=8)},
        ),
        (3, TerminationMode.FORWARDING, {}),
        (3, TerminationMode.FORWARDING, CRASH_STOP),
    ],
)
def test_agreement_and_termination(presumption, participants, termination, settings):
    seen = set()
    for seed in SEEDS:
        outcomes = run(
            seed, participants, TwoPhaseOptions(presumption, termination), **settings
        ).outcomes
        seen |= {decision for one in outcomes.values() for decision in one.values()}
    assert seen == set(Decision)


@pytest.mark.parametrize("presumption", PresumedOutcome)
@pytest.mark.parametrize("termination", TerminationMode)
def test_all_yes_and_no_failure_is_commit(presumption, termination):
    for seed in range(by_depth(8, 30)):
        done = run(seed, 3, TwoPhaseOptions(presumption, termination), NO_FAULTS, no_votes=0)
        assert [*done.outcomes.values()] == 3 * [dict.fromkeys(done.names, Decision.COMMIT)]


def test_same_seed_same_events():
    assert Commit.run(7, 4).result.log() == Commit.run(7, 4).result.log()


VARIANTS = {
    TwoPhaseFlaw.PRESUMED_ABORT_FORGETS_COMMIT: TwoPhaseOptions(PresumedOutcome.ABORT),
    TwoPhaseFlaw.PRESUMED_COMMIT_NO_COLLECTING_RECORD: TwoPhaseOptions(PresumedOutcome.COMMIT),
    TwoPhaseFlaw.DELIVER_BEFORE_FORWARD: TwoPhaseOptions(termination=TerminationMode.FORWARDING),
}
NOT_DRIVEN = {
    TwoPhaseFlaw.BACKUP_TM_READS_STATE,
    TwoPhaseFlaw.FORGET_DROPS_OUTCOME,
    TwoPhaseFlaw.FORGET_NOT_FORCED,
}


@pytest.mark.parametrize("flaw", [flaw for flaw in TwoPhaseFlaw if flaw not in NOT_DRIVEN])
def test_the_simulation_finds_every_flaw(flaw):
    options = replace(VARIANTS.get(flaw, TwoPhaseOptions()), flaws=frozenset({flaw}))
    settings = CRASH_STOP if flaw is TwoPhaseFlaw.DELIVER_BEFORE_FORWARD else {}
    reason = first_failure(lambda seed: run(seed, 2, options, **settings), range(400))
    assert reason.startswith(("AssertionError: AC", "RemoteError"))
