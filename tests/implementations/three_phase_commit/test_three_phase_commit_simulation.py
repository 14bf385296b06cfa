"""Three-phase commit under crashes, delays and duplication.

As the protocol assumes (BHG 7.5), the network does not partition, and a timer expires only if
every awaited site has crashed.
"""

from collections import defaultdict
from dataclasses import replace

import pytest

from quorate.harness import sessions
from quorate.harness.adapter import StepRefused
from quorate.implementations import three_phase_commit as core
from quorate.tests.depth import sample, when_deep
from quorate.tests.harness.simulation.deployment import ROUGH, Deployment, first_failure, vocabulary


class Commit(Deployment):
    """Concurrent transactions, coordinated by the first site."""

    vocabulary = vocabulary(persist=core.persist, needs=(sessions.NetworkGuarantee.NO_LOSS,))
    events = 60
    transactions = 1
    mistakes = ()

    def recover(self, name, log):
        kind = core.Coordinator if name == self.names[0] else core.Participant
        return kind.recover(name, self.load(log), flaws=self.mistakes)

    def start(self):
        self.yes = defaultdict(set)
        self.outcomes = {f"t{k}": {} for k in range(self.transactions)}
        for name in self.outcomes:
            self.feed(self.names[0], core.Begin(name, self.names[1:]))

    def feed(self, name, event):
        """A crash loses the vote requests to a site, and some messages on their way out of it."""
        if isinstance(event, core.Received):
            missed = isinstance(event.message, core.VoteRequest) and self.sites[name].crashes
            if missed or (not self.sites[event.sender].up and self.random.random() < 0.5):
                raise StepRefused("lost in a crash")
        super().feed(name, event)

    def run_out(self, name, key=None):
        site = self.sites[name]
        role = getattr(site.core.state(key), "role", site.core.state(key))
        awaited = (
            [role.leader] if isinstance(role, core.Following) else getattr(role, "awaited", ())
        )
        if site.crashes or all(self.sites[one].crashes for one in awaited):
            super().run_out(name, key)
        else:
            self.started.append((name, key))

    def work(self):
        """Sites that stay down return only after the survivors have decided without them."""
        if not self.fault_free:
            raise StepRefused("nothing to do")
        for site in self.running():
            for name in self.outcomes:
                if site.core.state(name) is None and self.sites[self.names[0]].crashes:
                    self.feed(site.name, core.GiveUp(name))
        if not self.undecided(site for site in self.running() if not site.crashes):
            self.repair()

    def observe(self, site):
        if name := site.memory.pop("asked", None):
            if yes := self.random.random() < 0.85:
                self.yes[name].add(site.name)
            self.feed(site.name, core.VoteCast(name, yes))

    def react(self, site, effect):
        match effect:
            case core.AskVote(name):
                site.memory["asked"] = name
            case core.CancelTimer(name):
                assert name in site.timers
            case core.Notify(name, decision):
                assert set(self.outcomes[name].values()) <= {decision}, "AC1, AC2"
                self.outcomes[name][site.name] = decision
                all_yes = self.yes[name] == set(self.names[1:])
                if decision is core.Decision.COMMIT:
                    assert all_yes, "AC3"
                else:
                    assert not all_yes or any(one.crashes for one in self.sites.values()), "AC4"

    def undecided(self, sites):
        return any(
            site.timers or (site.core.state(name) and site.name not in decided)
            for site in sites
            for name, decided in self.outcomes.items()
        )

    def open_work(self):
        down = len(self.running()) < len(self.sites)
        return "blocked" if down or self.undecided(self.sites.values()) else ""


def run(seed, participants, crash, **settings):
    faults = replace(ROUGH, crash=crash)
    return Commit.run(seed, 1 + participants, faults, stay_down=seed % 2, **settings)


@pytest.mark.slow
@pytest.mark.parametrize("participants", [1, 3, *when_deep(2, 4)])
def test_survivors_decide_alone_and_the_others_agree_once_all_are_back(participants):
    crashed = set()
    for seed in sample(range(480), 96):
        done = run(seed, participants, (0, 1, 3, 10)[seed // 120], transactions=1 + seed % 3)
        crashed.add(sum(site.crashes > 0 for site in done.sites.values()))
    assert crashed == set(range(participants + 2))


@pytest.mark.parametrize(
    "flaw",
    [
        "uncertain_means_commit",
        "recover_p_commits",
        "recover_aborts",
        *when_deep("backup_skips_phase1"),
    ],
)
def test_each_flaw_breaks_agreement_in_some_run(flaw):
    known = {"uncertain_means_commit": 89, "recover_p_commits": 92}.get(flaw, 0)
    reason = first_failure(lambda seed: run(seed, 2, 3, mistakes=[flaw]), range(6000), known)
    assert "AC" in reason or "decided" in reason


def test_same_seed_same_events():
    assert run(7, 3, 3).result.log() == run(7, 3, 3).result.log()
