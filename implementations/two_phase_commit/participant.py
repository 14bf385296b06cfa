"""The participant: votes once, and after a Yes waits to learn the decision."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from enum import Enum
from types import MappingProxyType
from typing import Any, Self, assert_never

from quorate.runtime.contract import (
    BaseCore,
    CoreInterface,
    LocalError,
    NodeSetup,
    Persist,
    Received,
    RemoteError,
    Send,
    TimedOut,
    switch_to_flawed,
)

from .effects import (
    CancelTimer,
    Decided,
    Effect,
    Ended,
    ProceedWhenSent,
    SetTimer,
    TimerKind,
    VoteRequested,
)
from .events import CastVote, Enlist, Forget, ParticipantEvent, Proceed, transaction_of
from .messages import (
    Acknowledgement,
    Decision,
    DecisionNotice,
    DecisionRequest,
    Message,
    Uncertain,
    Vote,
    VoteReply,
    VoteRequest,
)
from .options import TerminationMode, TwoPhaseOptions
from .records import CODEC, DecisionRecord, EndRecord, Record, StartRecord, YesRecord


class ParticipantPhase(Enum):
    """A transaction's progress at a participant."""

    WORKING = "working"
    VOTING = "voting"  # the application has been asked
    UNCERTAIN = "uncertain"  # voted Yes, knows no decision
    FORWARDING = "forwarding"  # knows the decision, is telling the others first
    DECIDED = "decided"


@dataclass(frozen=True)
class ParticipantTransaction:
    """A participant's state for one transaction.

    Invariants: 1. UNCERTAIN and FORWARDING imply `vote` is YES. 2. `decision` is set exactly in
    FORWARDING and DECIDED. 3. Without a YES vote, `decision` is ABORT or None.
    """

    phase: ParticipantPhase
    coordinator: str | None = None
    """None while only others than the coordinator have named the transaction to us."""
    participants: tuple[str, ...] = ()
    vote: Vote | None = None
    decision: Decision | None = None
    recovered: bool = False
    """True after a crash: it may have missed the decision, so a time-out proves nothing."""
    owes_forwarding: bool = False
    """Used by `flaws.py` only."""


_State = ParticipantTransaction | None
_Step = tuple[_State, tuple[Effect, ...]]
_KnownStep = tuple[ParticipantTransaction, tuple[Effect, ...]]


class Participant(BaseCore[Effect]):
    """A participant's core. `handle` either does the whole step or raises and does nothing.

    A `Call` of `Enlist` is answered with `Decided`.
    """

    interface = CoreInterface(
        messages=Message,
        requests=Enlist | CastVote | Proceed | Forget,
        timers=str,
        durations={str: (2000, 2000)},  # Forwarding needs it to outlast the coordinator's.
        journal=CODEC.journal,
    )

    def __init__(self, name: str, options: TwoPhaseOptions | None = None) -> None:
        self._name = name
        self._options = options or TwoPhaseOptions()
        switch_to_flawed(self, self._options.flaws)
        self._transactions: dict[str, ParticipantTransaction] = {}
        self._forgotten: dict[str, ParticipantTransaction] = {}

    @classmethod
    def recover(
        cls,
        name: str,
        records: Iterable[Record],
        options: TwoPhaseOptions | None = None,
        *,
        unfinished: Iterable[tuple[str, str]] = (),
    ) -> tuple[Self, tuple[Effect, ...]]:
        """Rebuild the core from its log; return it with the effects of recovery.

        `unfinished`: (transaction, coordinator) pairs that the application was working on when it
        crashed. One without a yes record is aborted; one with a yes record and no decision is
        uncertain and asks (BHG 7.4, recovery). Raises LocalError on a coordinator's log.
        """
        core = cls(name, options)
        found: dict[str, list[Record]] = {}
        for record in records:
            found.setdefault(record.transaction, []).append(record)
        effects: list[Effect] = []
        for transaction, own in found.items():
            core._transactions[transaction], more = core._recovered(transaction, own)
            effects.extend(more)
        for transaction, coordinator in unfinished:
            known = core._transactions.get(transaction)
            if known is None:
                working = ParticipantTransaction(ParticipantPhase.WORKING, coordinator)
                core._transactions[transaction], more = core._abort_alone(transaction, working)
                effects.extend(more)
            elif known.coordinator is None:
                # Aborted before any vote request: the record does not say who counts the
                # acknowledgement, and whoever tells us the outcome need not be the coordinator.
                core._transactions[transaction] = replace(known, coordinator=coordinator)
        return core, tuple(effects)

    @property
    def name(self) -> str:
        """The name that vote requests spell."""
        return self._name

    @property
    def transactions(self) -> Mapping[str, ParticipantTransaction]:
        """The transactions not yet forgotten."""
        return MappingProxyType(self._transactions)

    @property
    def forgotten(self) -> Mapping[str, ParticipantTransaction]:
        """The outcomes of forgotten transactions whose messages may still arrive."""
        return MappingProxyType(self._forgotten)

    def report(self) -> dict[str, Any]:
        """The role, and the number of transactions that are not forgotten."""
        return {"role": "participant", "transactions": len(self._transactions)}

    @classmethod
    def _open(cls, setup: NodeSetup, records: Sequence[Record]) -> tuple[Self, Sequence[object]]:
        unfinished = setup.get("unfinished", tuple[tuple[str, str], ...], ())
        return cls.recover(setup.name, records, setup.fill(TwoPhaseOptions), unfinished=unfinished)

    def _handle(self, event: ParticipantEvent) -> tuple[Effect, ...]:
        transaction = transaction_of(event)
        table = self._forgotten if transaction in self._forgotten else self._transactions
        after, effects = self._step(transaction, table.get(transaction), event)
        if isinstance(event, Forget):
            del table[transaction]
            table = self._forgotten
        if after is not None:
            table[transaction] = after
        return effects

    def _awaits(self, request: object, effects: Sequence[object]) -> Hashable | None:
        return request.transaction if isinstance(request, Enlist) else None

    def _answers(self, effect: object) -> tuple[Hashable, object] | None:
        return (effect.transaction, effect) if isinstance(effect, Decided) else None

    def _step(self, transaction: str, state: _State, event: ParticipantEvent) -> _Step:
        match event:
            case Received():
                return self._receive(transaction, state, event)
            case Enlist(coordinator=coordinator):
                return self._enlist(transaction, state, coordinator)
            case CastVote(vote=vote):
                return self._cast_vote(transaction, state, vote)
            case TimedOut():
                return self._time_out(transaction, state)
            case Proceed():
                return self._proceed(transaction, state)
            case Forget(copies=copies):
                return self._forget(transaction, state, copies=copies)
            case _:
                assert_never(event)

    def _forget(self, transaction: str, state: _State, *, copies: bool) -> _Step:
        """Keep only the outcome, durably; or nothing, once no message can arrive."""
        if state is None or state.phase is not ParticipantPhase.DECIDED:
            raise LocalError(f"transaction {transaction!r} is not decided here")
        assert state.decision is not None
        if not copies:
            return None, (Ended(transaction),)
        if transaction in self._forgotten:
            raise LocalError(f"transaction {transaction!r} is forgotten already")
        outcome = replace(state, participants=())
        if self._forces(state, state.decision):
            return outcome, ()
        # A crash would make us uncertain again, and a peer that kept nothing would answer Abort.
        return outcome, (Persist(DecisionRecord(transaction, state.decision), forced=True),)

    def _enlist(self, transaction: str, state: _State, coordinator: str) -> _Step:
        if state is None:
            working = ParticipantTransaction(ParticipantPhase.WORKING, coordinator)
            return working, (SetTimer(transaction, TimerKind.VOTE_REQUEST),)
        if state.phase is ParticipantPhase.DECIDED and state.vote is None:
            return state, (Decided(transaction, Decision.ABORT),)  # the work comes too late
        raise LocalError(f"transaction {transaction!r} is known already")

    def _receive(self, transaction: str, state: _State, event: Received[Message]) -> _Step:
        match event.message:
            case VoteRequest(participants=participants):
                return self._vote_request(transaction, state, event.sender, participants)
            case DecisionNotice(decision=decision):
                return self._notice(transaction, state, event.sender, decision)
            case DecisionRequest():
                return self._answer(transaction, state, event.sender)
            case Uncertain():
                return self._uncertain_peer(transaction, state)
            case Acknowledgement():
                return state, ()  # of a decision that was passed on: the coordinator counts them
            case VoteReply():
                raise RemoteError(f"{event.sender!r} votes to a participant on {transaction!r}")
            case _:
                assert_never(event.message)

    def _vote_request(
        self, transaction: str, state: _State, sender: str, participants: tuple[str, ...]
    ) -> _Step:
        """VOTE-REQ: ask the application, once. A repeated request gets the same vote again."""
        if self._name not in participants:
            raise RemoteError(f"{self._name!r} is not among the participants of {transaction!r}")
        if state is None:
            state = ParticipantTransaction(ParticipantPhase.WORKING)
        if state.coordinator not in (None, sender):
            raise RemoteError(f"{sender!r} does not coordinate {transaction!r}")
        state = replace(state, coordinator=sender)
        match state.phase:
            case ParticipantPhase.WORKING:
                after = replace(state, phase=ParticipantPhase.VOTING, participants=participants)
                return after, (CancelTimer(transaction), VoteRequested(transaction))
            case ParticipantPhase.VOTING | ParticipantPhase.FORWARDING:
                return state, ()
            case ParticipantPhase.UNCERTAIN:
                return state, (Send(sender, VoteReply(transaction, Vote.YES)),)
            case ParticipantPhase.DECIDED:
                if state.vote is Vote.YES:
                    return state, ()
                return state, (Send(sender, VoteReply(transaction, Vote.NO)),)
            case _:
                assert_never(state.phase)

    def _cast_vote(self, transaction: str, state: _State, vote: Vote) -> _Step:
        """BHG 7.4, second step: the yes record before YES; or abort, and NO."""
        asked = ParticipantPhase.VOTING, ParticipantPhase.DECIDED
        if state is None or state.coordinator is None or state.phase not in asked:
            raise LocalError(f"no vote on {transaction!r} was asked for")
        if state.phase is ParticipantPhase.DECIDED:
            if state.vote is Vote.YES:
                raise LocalError(f"the vote on {transaction!r} was cast already")
            return state, ()  # the decision came while the application was making up its mind
        reply = Send(state.coordinator, VoteReply(transaction, vote))
        if vote is Vote.NO:
            aborted, effects = self._abort_alone(transaction, state)
            return aborted, (effects[0], reply, *effects[1:])
        record = YesRecord(transaction, state.coordinator, state.participants)
        after = replace(state, phase=ParticipantPhase.UNCERTAIN, vote=Vote.YES)
        wait = SetTimer(transaction, TimerKind.DECISION)
        return after, (self._force_yes(record), reply, wait)

    def _force_yes(self, record: Record) -> Effect:
        """A Yes vote binds the participant across crashes."""
        return Persist(record, forced=True)

    def _time_out(self, transaction: str, state: _State) -> _Step:
        if state is None:
            raise LocalError(f"no timer is set for {transaction!r}")
        match state.phase:
            case ParticipantPhase.WORKING:
                # BHG 7.4: waiting for VOTE-REQ, a participant may abort: it has not voted.
                return self._abort_alone(transaction, state)
            case ParticipantPhase.UNCERTAIN:
                return self._time_out_uncertain(transaction, state)
            case ParticipantPhase.VOTING | ParticipantPhase.FORWARDING | ParticipantPhase.DECIDED:
                raise LocalError(f"the timer of {transaction!r} is cancelled")
            case _:
                assert_never(state.phase)

    def _time_out_uncertain(self, transaction: str, state: ParticipantTransaction) -> _Step:
        """Waiting for the decision: start the termination protocol, never decide alone."""
        if self._options.termination is TerminationMode.FORWARDING and not state.recovered:
            # Sites forward before they decide, so silence means that none has decided.
            return self._decided(transaction, state, Decision.ABORT)
        return state, self._inquiries(transaction, state)

    def _inquiries(self, transaction: str, state: ParticipantTransaction) -> tuple[Effect, ...]:
        """Cooperative termination: DECISION-REQ to the coordinator and to every peer."""
        assert state.coordinator is not None
        ask = DecisionRequest(transaction)
        sends = (Send(site, ask) for site in (state.coordinator, *self._peers(state)))
        return (*sends, SetTimer(transaction, TimerKind.DECISION))

    def _peers(self, state: ParticipantTransaction) -> tuple[str, ...]:
        return tuple(name for name in state.participants if name != self._name)

    def _answer(self, transaction: str, state: _State, sender: str) -> _Step:
        """Answer a DECISION-REQ with the decision or Uncertain; abort first if not yet voted."""
        if state is None:
            after, effects = self._refuse_unknown(transaction)
            return after, (*effects, Send(sender, DecisionNotice(transaction, Decision.ABORT)))
        match state.phase:
            case ParticipantPhase.WORKING | ParticipantPhase.VOTING:
                after, effects = self._abort_alone(transaction, state)
                return after, (*effects, Send(sender, DecisionNotice(transaction, Decision.ABORT)))
            case ParticipantPhase.UNCERTAIN | ParticipantPhase.FORWARDING:
                forwards = self._options.termination is TerminationMode.FORWARDING
                return state, (Send(sender, Uncertain(transaction, forwards and state.recovered)),)
            case ParticipantPhase.DECIDED:
                assert state.decision is not None
                return state, (Send(sender, DecisionNotice(transaction, state.decision)),)
            case _:
                assert_never(state.phase)

    def _uncertain_peer(self, transaction: str, state: _State) -> _Step:
        """A peer cannot help. (It may be uncertain while others have committed.)"""
        return state, ()

    def _notice(self, transaction: str, state: _State, sender: str, decision: Decision) -> _Step:
        """COMMIT or ABORT arrives."""
        if state is None:
            return self._notice_of_unknown(transaction, sender, decision)
        match state.phase:
            case ParticipantPhase.WORKING | ParticipantPhase.VOTING:
                if decision is Decision.COMMIT:
                    raise RemoteError(f"{sender!r} commits {transaction!r} without our vote")
                return self._acknowledging(transaction, state, sender, decision)
            case ParticipantPhase.UNCERTAIN:
                if self._options.termination is TerminationMode.FORWARDING:
                    return self._forward(transaction, state, decision)
                return self._acknowledging(transaction, state, sender, decision)
            case ParticipantPhase.FORWARDING:
                if decision is not state.decision:
                    raise RemoteError(f"{sender!r} reverses the decision on {transaction!r}")
                return state, ()
            case ParticipantPhase.DECIDED:
                if decision is not state.decision:
                    # NOTE(stale-inquiry): a late copy of our own DECISION-REQ reached a coordinator
                    # that had forgotten the transaction and answered by presumption.
                    return state, ()
                return state, self._acknowledgement(transaction, state, sender, decision)
            case _:
                assert_never(state.phase)

    def _notice_of_unknown(self, transaction: str, sender: str, decision: Decision) -> _Step:
        """A decision on a transaction we know nothing of.

        A commit we have forgotten: only the acknowledgement was lost. An abort may be news, or the
        late answer of NOTE(stale-inquiry): the application does no work here, so is not told.
        """
        unknown = ParticipantTransaction(ParticipantPhase.WORKING)
        acknowledgement = self._acknowledgement(transaction, unknown, sender, decision)
        if decision is Decision.COMMIT:
            return None, acknowledgement
        after, effects = self._refuse_unknown(transaction)
        return after, (*effects, *acknowledgement)

    def _refuse_unknown(self, transaction: str) -> _KnownStep:
        """Record an abort, so that a vote request that was overtaken is not answered Yes."""
        refused = ParticipantTransaction(ParticipantPhase.DECIDED, decision=Decision.ABORT)
        record = DecisionRecord(transaction, Decision.ABORT)
        return refused, (Persist(record, forced=True),)

    def _acknowledging(
        self, transaction: str, state: ParticipantTransaction, sender: str, decision: Decision
    ) -> _KnownStep:
        after, effects = self._decided(transaction, state, decision)
        acknowledgement = self._acknowledgement(transaction, state, sender, decision)
        return after, (*effects, *acknowledgement)

    def _acknowledgement(
        self, transaction: str, state: ParticipantTransaction, sender: str, decision: Decision
    ) -> tuple[Effect, ...]:
        """Acknowledge to the coordinator, even if the decision came from a peer."""
        if not self._options.acknowledged(decision):
            return ()
        return (Send(state.coordinator or sender, Acknowledgement(transaction)),)

    def _forward(
        self, transaction: str, state: ParticipantTransaction, decision: Decision
    ) -> _Step:
        """FORWARDING: everybody is told before anybody decides (Babaoglu and Toueg 1993)."""
        knowing = replace(state, phase=ParticipantPhase.FORWARDING, decision=decision)
        sends = self._forwards(transaction, state, decision)
        return knowing, (CancelTimer(transaction), *sends, ProceedWhenSent(transaction))

    def _forwards(
        self, transaction: str, state: ParticipantTransaction, decision: Decision
    ) -> tuple[Effect, ...]:
        notice = DecisionNotice(transaction, decision)
        return tuple(Send(peer, notice) for peer in self._peers(state))

    def _proceed(self, transaction: str, state: _State) -> _Step:
        """FORWARDING: the peers have been told, so this participant may decide."""
        if state is None or state.phase is not ParticipantPhase.FORWARDING:
            raise LocalError(f"nothing is being forwarded for {transaction!r}")
        assert state.coordinator is not None
        assert state.decision is not None
        return self._acknowledging(transaction, state, state.coordinator, state.decision)

    def _abort_alone(self, transaction: str, state: ParticipantTransaction) -> _KnownStep:
        """Unilateral abort, in effect a No vote. Only before a Yes."""
        return self._decided(transaction, replace(state, vote=Vote.NO), Decision.ABORT)

    def _forces(self, state: ParticipantTransaction, decision: Decision) -> bool:
        if self._options.termination is TerminationMode.FORWARDING and decision is Decision.ABORT:
            return True  # see NOTE(total-failure)
        # An acknowledgement promises the record, so it is forced. So is an abort without a yes
        # record: BHG leave it to a later force, but then a crash forgets that we aborted, and a
        # copy of the vote request would find us free to vote Yes.
        return self._options.acknowledged(decision) or state.vote is not Vote.YES

    def _decided(
        self, transaction: str, state: ParticipantTransaction, decision: Decision
    ) -> _KnownStep:
        after = replace(state, phase=ParticipantPhase.DECIDED, decision=decision)
        return after, (
            Persist(DecisionRecord(transaction, decision), self._forces(state, decision)),
            CancelTimer(transaction),
            Decided(transaction, decision),
        )

    def _recovered(self, transaction: str, records: list[Record]) -> _KnownStep:
        state = ParticipantTransaction(ParticipantPhase.WORKING, recovered=True)
        for record in records:
            match record:
                case YesRecord(coordinator=coordinator, participants=participants):
                    state = replace(state, coordinator=coordinator, participants=participants)
                    state = replace(state, phase=ParticipantPhase.UNCERTAIN, vote=Vote.YES)
                case DecisionRecord(decision=decision):
                    state = replace(state, phase=ParticipantPhase.DECIDED, decision=decision)
                case StartRecord() | EndRecord():
                    raise LocalError(f"the log of {transaction!r} is a coordinator's")
                case _:
                    assert_never(record)
        if state.decision is not None:
            return state, (Decided(transaction, state.decision),)
        return self._recover_uncertain(transaction, state)

    def _recover_uncertain(self, transaction: str, state: ParticipantTransaction) -> _KnownStep:
        """BHG 7.4: there is no independent recovery from the uncertainty period."""
        return state, self._inquiries(transaction, state)
