"""Replays `three-phase-commit-quorum` on `implementations.three_phase_commit.quorum`."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from copy import deepcopy
from functools import lru_cache
from typing import Any, TypeVar

from quorate.harness import sessions
from quorate.harness.adapter import StepRefused
from quorate.models.atomic_commit import three_phase_quorum as spec
from quorate.runtime.storage import StorageLog
from quorate.traces.partial_states import IGNORE

from .. import AskVote, Decide, Notify, Vote, VoteCast
from .. import quorum as core
from .. import quorum_messages as wire

N = TypeVar("N", bound=sessions.Network)
T = "t"
VOTES = {True: spec.Vote.YES, False: spec.Vote.NO}
NO_RECORD = wire.QuorumEntered(T, (), wire.QuorumState.INITIAL, 1, 0)


class QuorumSites(sessions.CoreSession[N]):
    """The sites, on any network. A subclass says how they are elected."""

    vocabulary = sessions.Vocabulary(
        spec=spec.QuorumThreePhaseCommit,
        network=sessions.FifoNetwork,
        persist=wire.persist,
        timers=None,
        wire={
            Vote: lambda sender, to, vote: spec.VoteReply(VOTES[vote.yes]),
            wire.Inquire: spec.Inquiry,
            wire.Number: spec.Numbered,
            Decide: spec.DecisionNotice,
        },
        actions={
            "begin": lambda self, given: self.feed(
                given["site"].name, wire.QuorumBegin(T, self.names)
            ),
            "elect": lambda self, given: self.elect(given["leader"].name),
        },
        once=("begin",),
        unprompted=("elect",),
        answers={AskVote: lambda _, given: VoteCast(T, given["vote"] is spec.Vote.YES)},
    )

    def recover(self, name: str, log: StorageLog) -> tuple[Any, tuple[wire.QuorumEffect, ...]]:
        """The site from its log."""
        return core.QuorumSite.recover(name, wire.load(log), flaws=self.flaws)

    def effects(self) -> Iterable[str]:
        """An application that was not told exactly the decision in its site's log."""
        for name, site in self.sites.items():
            decided = {core.DECIDED.get(last_record(site).state)} - {None}
            if {one.decision for one in site.past(Notify)} != decided:
                yield f"the notifications of {name} differ from its log"

    def unsettled(self) -> str:
        """A site that has voted Yes and not decided."""
        for name, site in self.sites.items():
            if last_record(site).state not in (wire.QuorumState.INITIAL, *core.DECIDED):
                return f"{name} is undecided"
        return ""

    def state(self) -> Mapping[str, Any]:
        """The spec's variables. Fields that a site's role lacks have their initial values."""
        return {
            **self.each_field(last_record, state=None, last_elected=1, last_attempt=0),
            "role": self.each(role_name),
            **self.each_field(role, leader=None, awaited=(), members=(), highest=0),
            **self.each_field(role, reports={}, target=None, accepted=()),
            "vote": self.each(vote),
        }


class QuorumSession(
    QuorumSites[sessions.FifoNetwork], sessions.PartitionedSession[sessions.FifoNetwork]
):
    """Sites on FIFO channels that lose messages in a partition."""

    def elect(self, name: str) -> None:
        """Announce a new view to its leader."""
        if not self.due(name):
            raise StepRefused(f"no election of {name} is due")
        # A view cannot be undone, so a copy of the core is asked first, and may refuse.
        deepcopy(self.sites[name].core).handle(wire.Elected(T, frozenset({name})))
        self.feed(name, wire.Elected(T, self.view(name)))

    def due(self, name: str) -> bool:
        """True once after each change of the connections."""
        return self.sites[name].up and name in self.changed


class SimulatedQuorumCommit(QuorumSession):
    """Quorum commit on a network that also loses messages between connected sites."""

    def due(self, name: str) -> bool:
        """True while a site is undecided."""
        return bool(self.unsettled())

    def state(self) -> Mapping[str, Any]:
        """The simulation carries the messages, so the channels here say nothing."""
        return {**super().state(), "channels": IGNORE}


def last_record(site: sessions.NodeUnderTest) -> wire.QuorumEntered:
    """The last record in a site's log, or the initial state if the log is empty."""
    entries = site.log.entries()
    return decoded(*entries[-1]) if entries else NO_RECORD


@lru_cache(maxsize=1024)
def decoded(key: str, entry: bytes) -> wire.QuorumEntered:
    """The record of a log entry; cached, as every step reads it many times."""
    return wire.CODEC.from_entry(key, entry)


def role(site: sessions.NodeUnderTest) -> core.QuorumRole:
    """A site's role. A crashed or decided site counts as a follower without a leader."""
    known = site.running and site.running.state(T)
    undecided = known and known.state not in core.DECIDED
    return known.role if undecided else core.Follower(None)


def role_name(site: sessions.NodeUnderTest) -> str:
    """The spec's name for a site's role."""
    name = type(role(site)).__name__.lower()
    return "following" if name == "follower" else name


def vote(site: sessions.NodeUnderTest) -> spec.Vote | None:
    """A site's vote. Beginning the transaction counts as Yes."""
    if site.past(wire.QuorumBegin):
        return spec.Vote.YES
    return next((VOTES[cast.yes] for cast in site.past(VoteCast)), None)


# Only the membership service knows that the connections have changed.
adapter = sessions.InProcess(
    QuorumSession, simulated=SimulatedQuorumCommit, assumed=("elect: self.changed[leader]",)
)
