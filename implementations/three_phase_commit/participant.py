"""A participant of three-phase commit: it votes, prepares, takes over, recovers.

When the one it follows is silent, a participant turns to the next in the line of succession. If
that is itself, it takes over as the backup: it collects the states of those after it, and applies
the termination rule (BHG 1987, section 7.5). It heeds nobody before the one it follows: messages
of a dead coordinator that are still on their way come too late.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any, Self, assert_never

from quorate.runtime.contract import (
    BaseCore,
    CoreInterface,
    LocalError,
    NodeSetup,
    Received,
    RemoteError,
    Send,
    TimedOut,
    switch_to_flawed,
)

from .coordinator import decision_of, settled_state
from .messages import (
    Acknowledge,
    AskVote,
    CancelTimer,
    Decide,
    Decision,
    DecisionRequest,
    Effect,
    Forget,
    GiveUp,
    Message,
    Notify,
    Persist,
    PreCommit,
    SetTimer,
    SiteDown,
    SiteState,
    StateRecord,
    StateReport,
    StateRequest,
    TakeOver,
    Vote,
    VoteCast,
    VoteRequest,
    check_flaws,
    forget,
)
from .records import CODEC
from .termination import TerminationAction, termination_rule


@dataclass(frozen=True, slots=True)
class Following:
    """It waits for the coordinator, or for a backup."""

    leader: str


@dataclass(frozen=True, slots=True)
class Polling:
    """It has taken over and collects states; `awaited` have not answered yet."""

    awaited: frozenset[str]
    reports: Mapping[str, SiteState]


@dataclass(frozen=True, slots=True)
class Preparing:
    """It has taken over and waits for acknowledgements before it commits."""

    awaited: frozenset[str]


@dataclass(frozen=True, slots=True)
class Recovering:
    """It crashed while it was uncertain or prepared: it asks, and takes no part in termination."""


Role = Following | Polling | Preparing | Recovering


@dataclass(frozen=True, slots=True)
class ParticipantTransaction:
    """A transaction at a participant.

    1. `voted` is False in q, and in an a where no vote was sent (since the last restart).
    2. `role` matters only in w and p; a Polling or Preparing one awaits somebody.
    3. The timer runs exactly in w and p.
    """

    coordinator: str
    participants: tuple[str, ...]
    state: SiteState
    role: Role
    voted: bool


_Step = tuple[ParticipantTransaction, tuple[Effect, ...]]

_UNKNOWN = ParticipantTransaction("", (), SiteState.INITIAL, Following(""), False)
"""A transaction that the participant has not heard of. It may still abort it."""


class Participant(BaseCore[Effect]):
    """The participating side of a site. One event at a time goes in, the effects come out.

    `handle` raises LocalError or RemoteError for an impossible event, and leaves the state
    unchanged.
    """

    interface = CoreInterface(
        messages=Message,
        requests=VoteCast | GiveUp | SiteDown | Forget,
        timers=str,
        durations={str: (3000, 3000)},  # It outlasts both waits of the coordinator.
        journal=CODEC.journal,
    )

    def __init__(self, site: str, *, flaws: Iterable[str] = ()) -> None:
        self.site = site
        switch_to_flawed(self, check_flaws(frozenset(flaws)))
        self._transactions: dict[str, ParticipantTransaction] = {}
        self._timers: set[str] = set()

    @classmethod
    def recover(
        cls, site: str, records: Iterable[StateRecord], *, flaws: Iterable[str] = ()
    ) -> tuple[Self, tuple[Effect, ...]]:
        """Rebuild the core from its log; return it with the effects of recovery.

        A yes vote binds: in w and in p it must ask, for the others may have decided either way
        while it was down (Skeen and Stonebraker 1983: no independent recovery). If all sites
        failed, it stays blocked until one that has decided is back, or all are: finding out
        which failed last is not attempted.
        """
        core = cls(site, flaws=flaws)
        for record in records:
            if record.coordinator == site:
                continue  # of the site's coordinator, in a shared log
            voted = record.transaction in core._transactions or record.state is SiteState.UNCERTAIN
            core._transactions[record.transaction] = ParticipantTransaction(
                record.coordinator, record.participants, record.state, Recovering(), voted
            )
        effects: list[Effect] = []
        for name, known in list(core._transactions.items()):
            effects += core._enter(name, core._resume(name, known))
        return core, tuple(effects)

    def state(self, transaction: str) -> ParticipantTransaction | None:
        """The state of a transaction, or None if it is unknown here."""
        return self._transactions.get(transaction)

    def report(self) -> dict[str, Any]:
        """The role, and the number of known transactions."""
        return {"role": "participant", "transactions": len(self._transactions)}

    @classmethod
    def _open(
        cls, setup: NodeSetup, records: Sequence[StateRecord]
    ) -> tuple[Self, Sequence[object]]:
        return cls.recover(setup.name, records, flaws=setup.flaws)

    def _handle(
        self, event: VoteCast | GiveUp | SiteDown | Forget | Received[Message] | TimedOut[str]
    ) -> tuple[Effect, ...]:
        match event:
            case Received(sender, message):
                return self._enter(message.transaction, self._receive(sender, message))
            case VoteCast(name, yes):
                return self._enter(name, self._vote(name, self._asked(name), yes))
            case GiveUp(name):
                if name not in self._transactions:
                    return self._enter(name, self._settle(name, _UNKNOWN, Decision.ABORT))
                return self._enter(name, self._vote(name, self._asked(name), False))
            case TimedOut(name):
                known = self._transactions.get(name)
                if known is None or name not in self._timers:
                    raise LocalError(f"no timer runs for {name!r}")
                return self._enter(name, self._timed_out(name, known), fired=True)
            case SiteDown(site):
                return tuple(
                    effect
                    for name, known in list(self._transactions.items())
                    if _waits(known)
                    for effect in self._enter(name, self._lost(name, known, site))
                )
            case Forget(name):
                return forget(self._transactions, name)
            case _:
                assert_never(event)

    def _resume(self, name: str, known: ParticipantTransaction) -> _Step:
        made = decision_of(known.state)
        if made is not None:
            return known, (Notify(name, made),)
        return self._recover_undecided(name, known)

    def _recover_undecided(self, name: str, known: ParticipantTransaction) -> _Step:
        """There is no independent recovery from w or p: ask the other sites."""
        return known, self._ask_all(name, known)

    def _enter(self, name: str, step: _Step, *, fired: bool = False) -> tuple[Effect, ...]:
        """Make the new state current: its record goes first, and the timer follows from it."""
        after, effects = step
        before = self._transactions.get(name, _UNKNOWN)
        if before.state is not after.state:
            record = StateRecord(name, after.state, after.coordinator, after.participants)
            effects = (Persist(record), *effects)
        self._transactions[name] = after
        running = name in self._timers and not fired
        if not _waits(after):
            self._timers.discard(name)
            return (*effects, CancelTimer(name)) if running else effects
        if running and not effects and before == after:
            return ()
        self._timers.add(name)
        return (*effects, SetTimer(name))

    def _asked(self, name: str) -> ParticipantTransaction:
        known = self._transactions.get(name)
        if known is None or known.state is not SiteState.INITIAL:
            raise LocalError(f"no vote is due on {name!r}")
        return known

    def _vote(self, name: str, known: ParticipantTransaction, yes: bool) -> _Step:
        """BHG 7.5, step 2: a participant that votes No aborts at once."""
        answer = Send(known.coordinator, Vote(name, yes))
        if yes:
            return replace(known, state=SiteState.UNCERTAIN, voted=True), (answer,)
        aborted, effects = self._settle(name, replace(known, voted=True), Decision.ABORT)
        return aborted, (answer, *effects)

    def _receive(self, sender: str, message: Message) -> _Step:
        name = message.transaction
        known = self._transactions.get(name, _UNKNOWN)
        if isinstance(message, VoteRequest):
            return self._requested(sender, message, known)
        self._check_sender(sender, name, known)
        match message:
            case PreCommit():
                return self._prepare(sender, name, known)
            case Decide(_, decision):
                return self._told(sender, name, known, decision)
            case StateRequest():
                return self._report(sender, name, known)
            case StateReport() | Acknowledge() if known is _UNKNOWN:
                raise RemoteError(f"{sender!r} answers what was never asked: {message}")
            case StateReport(_, state):
                return self._collect(sender, name, known, state)
            case Acknowledge():
                if not isinstance(known.role, Preparing) or not _waits(known):
                    return known, ()
                return self._prepared(name, known, known.role.awaited - {sender})
            case TakeOver() | DecisionRequest():
                known, effects = self._no_longer_vote(name, known)
                made = decision_of(known.state)
                if made is not None:
                    return known, (*effects, Send(sender, Decide(name, made)))
                if isinstance(message, TakeOver) and self._is_next(known):
                    return self._take_over(name, known)
                return known, ()
            case Vote():
                raise RemoteError(f"{sender!r} sent its vote to a participant: {message}")
            case _:
                assert_never(message)

    def _check_sender(self, sender: str, name: str, known: ParticipantTransaction) -> None:
        """Reject outsiders. The members are unknown until the VoteRequest arrives."""
        if known.participants and sender not in (known.coordinator, *known.participants):
            raise RemoteError(f"{sender!r} takes no part in {name!r}")

    def _requested(self, sender: str, message: VoteRequest, known: ParticipantTransaction) -> _Step:
        """Asks for the vote once. One that has aborted without a vote says so."""
        name = message.transaction
        participants = message.participants
        if self.site not in participants or sender in participants:
            raise RemoteError(f"{sender!r} asks {self.site!r} to vote, not {list(participants)}")
        if known is _UNKNOWN:
            fresh = ParticipantTransaction(
                sender, participants, SiteState.INITIAL, Following(sender), False
            )
            return fresh, (AskVote(name),)
        if known.state is SiteState.ABORTED and not known.voted:
            return replace(known, voted=True), (Send(sender, Vote(name, False)),)
        return known, ()

    def _no_longer_vote(self, name: str, known: ParticipantTransaction) -> _Step:
        """A site that has not voted counts as aborted, so it aborts before it answers (BHG 7.5)."""
        if known.state is not SiteState.INITIAL:
            return known, ()
        if known is _UNKNOWN:
            return self._settle(name, known, Decision.ABORT)
        return self._vote(name, known, False)

    def _prepare(self, sender: str, name: str, known: ParticipantTransaction) -> _Step:
        """BHG 7.5, step 4; a repeated PreCommit is acknowledged again."""
        if known.state is SiteState.INITIAL:
            raise RemoteError(f"{sender!r} sends PreCommit on {name!r}, which has no vote yet")
        if not _waits(known) or not self._heeds(known, sender):
            return known, ()
        prepared = replace(known, state=SiteState.PREPARED, role=Following(sender))
        return prepared, (Send(sender, Acknowledge(name)),)

    def _told(
        self, sender: str, name: str, known: ParticipantTransaction, decision: Decision
    ) -> _Step:
        made = decision_of(known.state)
        if made is decision:
            return known, ()
        if made is not None or (known.state is SiteState.INITIAL and decision is Decision.COMMIT):
            raise RemoteError(
                f"{sender!r} decided {decision.value} on {name!r}, here it is in "
                f"{known.state.value}"
            )
        if isinstance(known.role, Polling | Preparing):
            return self._announce(name, known, decision)  # those that follow it wait for it
        return self._settle(name, known, decision)

    def _report(self, sender: str, name: str, known: ParticipantTransaction) -> _Step:
        known, effects = self._no_longer_vote(name, known)
        if _waits(known):
            if not self._heeds(known, sender):
                return known, ()
            known = replace(known, role=Following(sender))
        return known, (*effects, Send(sender, StateReport(name, known.state)))

    def _heeds(self, known: ParticipantTransaction, sender: str) -> bool:
        """True for the current leader and its successors; never during recovery."""
        line = (known.coordinator, *known.participants)
        match known.role:
            case Following(leader):
                return line.index(sender) >= line.index(leader)
            case Polling() | Preparing():
                return line.index(sender) > line.index(self.site)
            case Recovering():
                return False
            case _:
                assert_never(known.role)

    def _timed_out(self, name: str, known: ParticipantTransaction) -> _Step:
        match known.role:
            case Following(leader):
                return self._succeed(name, known, leader)
            case Polling(_, reports):
                return self._conclude(name, known, reports)
            case Preparing():
                return self._prepared(name, known, frozenset())
            case Recovering():
                return known, self._ask_all(name, known)
            case _:
                assert_never(known.role)

    def _lost(self, name: str, known: ParticipantTransaction, site: str) -> _Step:
        match known.role:
            case Following(leader) if leader == site:
                return self._succeed(name, known, leader)
            case Polling(awaited, reports) if site in awaited:
                return self._polled(name, known, awaited - {site}, reports)
            case Preparing(awaited) if site in awaited:
                return self._prepared(name, known, awaited - {site})
            case _:
                return known, ()

    def _succeed(self, name: str, known: ParticipantTransaction, leader: str) -> _Step:
        """Follow the next in line, and prompt it: if it has decided, it will not time out."""
        line = (known.coordinator, *known.participants)
        after = line[line.index(leader) + 1 :]
        if after and after[0] != self.site:
            turned = replace(known, role=Following(after[0]))
            return turned, (Send(after[0], TakeOver(name)),)
        return self._take_over(name, known)

    def _is_next(self, known: ParticipantTransaction) -> bool:
        """True if this site's current leader precedes it in the line of succession."""
        line = (known.coordinator, *known.participants)
        return isinstance(known.role, Following) and (
            line.index(known.role.leader) < line.index(self.site)
        )

    def _take_over(self, name: str, known: ParticipantTransaction) -> _Step:
        others = known.participants[known.participants.index(self.site) + 1 :]
        known, effects = self._polled(name, known, frozenset(others), {})
        return known, (*(Send(site, StateRequest(name)) for site in others), *effects)

    def _collect(
        self, sender: str, name: str, known: ParticipantTransaction, state: SiteState
    ) -> _Step:
        role = known.role
        if not (_waits(known) and isinstance(role, Polling) and sender in role.awaited):
            return known, ()
        return self._polled(name, known, role.awaited - {sender}, {**role.reports, sender: state})

    def _polled(
        self,
        name: str,
        known: ParticipantTransaction,
        awaited: frozenset[str],
        reports: Mapping[str, SiteState],
    ) -> _Step:
        if awaited:
            return replace(known, role=Polling(awaited, reports)), ()
        return self._conclude(name, known, reports)

    def _conclude(
        self, name: str, known: ParticipantTransaction, reports: Mapping[str, SiteState]
    ) -> _Step:
        """The termination rule, on the states of those that answered and its own."""
        match self._termination_rule({known.state, *reports.values()}):
            case TerminationAction.ABORT:
                return self._announce(name, known, Decision.ABORT)
            case TerminationAction.COMMIT:
                return self._announce(name, known, Decision.COMMIT)
            case TerminationAction.PREPARE_OTHERS:
                known = replace(known, state=SiteState.PREPARED)
                uncertain = [s for s, state in reports.items() if state is SiteState.UNCERTAIN]
                known, effects = self._prepared(name, known, frozenset(uncertain))
                requests = (Send(site, PreCommit(name)) for site in sorted(uncertain))
                return known, (*requests, *effects)

    def _termination_rule(self, states: set[SiteState]) -> TerminationAction:
        return termination_rule(states)

    def _prepared(self, name: str, known: ParticipantTransaction, awaited: frozenset[str]) -> _Step:
        if awaited:
            return replace(known, role=Preparing(awaited)), ()
        return self._announce(name, known, Decision.COMMIT)

    def _announce(self, name: str, known: ParticipantTransaction, decision: Decision) -> _Step:
        known, effects = self._settle(name, known, decision)
        others = (site for site in known.participants if site != self.site)
        return known, (*(Send(site, Decide(name, decision)) for site in others), *effects)

    def _settle(self, name: str, known: ParticipantTransaction, decision: Decision) -> _Step:
        return replace(known, state=settled_state(decision)), (Notify(name, decision),)

    def _ask_all(self, name: str, known: ParticipantTransaction) -> tuple[Effect, ...]:
        others = (s for s in (known.coordinator, *known.participants) if s != self.site)
        return tuple(Send(site, DecisionRequest(name)) for site in others)


def _waits(known: ParticipantTransaction) -> bool:
    return known.state in (SiteState.UNCERTAIN, SiteState.PREPARED)
