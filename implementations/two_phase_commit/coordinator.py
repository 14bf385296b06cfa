"""The coordinator: collects votes, decides, and resends the decision until it is acknowledged."""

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
    DecisionReady,
    Effect,
    Ended,
    ProceedWhenSent,
    SetTimer,
    TimerKind,
)
from .events import CoordinatorEvent, Decide, Proceed, Request, transaction_of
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


class CoordinatorPhase(Enum):
    """A transaction's progress at the coordinator. A forgotten one has no phase."""

    COLLECTING = "collecting"
    FORWARDING = "forwarding"  # the decision is on its way, but not taken yet
    DECIDED = "decided"
    ASKING = "asking"  # recovered under FORWARDING: participants may know what we forgot


@dataclass(frozen=True)
class CoordinatorTransaction:
    """The coordinator's state for one transaction.

    Invariants: 1. `yes`, `no` and `acknowledged` are among `participants`; `yes` and `no` are
    disjoint, and empty once there is a decision. 2. `decision` is set exactly in FORWARDING and
    DECIDED.
    """

    participants: tuple[str, ...]
    phase: CoordinatorPhase = CoordinatorPhase.COLLECTING
    yes: frozenset[str] = frozenset()
    no: frozenset[str] = frozenset()
    acknowledged: frozenset[str] = frozenset()
    decision: Decision | None = None


_State = CoordinatorTransaction | None
_Step = tuple[_State, tuple[Effect, ...]]


class Coordinator(BaseCore[Effect]):
    """The coordinator's core. `handle` either does the whole step or raises and does nothing.

    A `Call` of `Request` is answered with `Decided`.
    """

    interface = CoreInterface(
        messages=Message,
        requests=Request | Decide | Proceed,
        timers=str,
        durations={str: (1000, 1000)},
        journal=CODEC.journal,
    )

    def __init__(self, options: TwoPhaseOptions | None = None) -> None:
        self._options = options or TwoPhaseOptions()
        switch_to_flawed(self, self._options.flaws)
        self._transactions: dict[str, CoordinatorTransaction] = {}

    @classmethod
    def recover(
        cls, records: Iterable[Record], options: TwoPhaseOptions | None = None
    ) -> tuple[Self, tuple[Effect, ...]]:
        """Rebuild the core from its log; return it with the effects of recovery.

        A start record without a decision is aborted (BHG 7.4, recovery); a decision that
        participants acknowledge is sent again. Raises LocalError on a participant's log.
        """
        core = cls(options)
        found: dict[str, list[Record]] = {}
        for record in records:
            found.setdefault(record.transaction, []).append(record)
        effects: list[Effect] = []
        for transaction, own in found.items():
            state, more = core._recovered(transaction, own)
            core._store(transaction, state)
            effects.extend(more)
        return core, tuple(effects)

    @property
    def transactions(self) -> Mapping[str, CoordinatorTransaction]:
        """The transactions not yet forgotten."""
        return MappingProxyType(self._transactions)

    def report(self) -> dict[str, Any]:
        """The role, and the number of transactions that are not forgotten."""
        return {"role": "coordinator", "transactions": len(self._transactions)}

    @classmethod
    def _open(cls, setup: NodeSetup, records: Sequence[Record]) -> tuple[Self, Sequence[object]]:
        return cls.recover(records, setup.fill(TwoPhaseOptions))

    def _handle(self, event: CoordinatorEvent) -> tuple[Effect, ...]:
        transaction = transaction_of(event)
        state = self._transactions.get(transaction)
        after, effects = self._step(transaction, state, event)
        self._store(transaction, after)
        return effects

    def _awaits(self, request: object, effects: Sequence[object]) -> Hashable | None:
        return request.transaction if isinstance(request, Request) else None

    def _answers(self, effect: object) -> tuple[Hashable, object] | None:
        return (effect.transaction, effect) if isinstance(effect, Decided) else None

    def _store(self, transaction: str, state: _State) -> None:
        if state is None:
            self._transactions.pop(transaction, None)
        else:
            self._transactions[transaction] = state

    def _step(self, transaction: str, state: _State, event: CoordinatorEvent) -> _Step:
        match event:
            case Request(participants=participants):
                return self._request(transaction, state, participants)
            case Received():
                return self._receive(transaction, state, event)
            case Decide():
                return self._decide(transaction, state)
            case TimedOut():
                return self._time_out(transaction, state)
            case Proceed():
                return self._proceed(transaction, state)
            case _:
                assert_never(event)

    def _request(self, transaction: str, state: _State, participants: tuple[str, ...]) -> _Step:
        """BHG 7.4, first step: start record, then VOTE-REQ to all participants."""
        if state is not None:
            raise LocalError(f"transaction {transaction!r} is under way: use a new identifier")
        if not participants or len(set(participants)) != len(participants):
            raise LocalError(f"participants must be distinct and at least one: {participants!r}")
        effects: list[Effect] = []
        if self._options.logs_start:
            effects.append(Persist(StartRecord(transaction, participants), forced=True))
        ask = VoteRequest(transaction, participants)
        effects += [Send(participant, ask) for participant in participants]
        effects.append(SetTimer(transaction, TimerKind.VOTES))
        return CoordinatorTransaction(participants), tuple(effects)

    def _receive(self, transaction: str, state: _State, event: Received[Message]) -> _Step:
        sender = event.sender
        match event.message:
            case VoteReply(vote=vote):
                return self._vote(transaction, state, sender, vote)
            case Acknowledgement():
                return self._acknowledge(transaction, state, sender)
            case DecisionRequest():
                return self._answer(transaction, state, sender)
            case DecisionNotice(decision=decision):
                return self._notice(transaction, state, sender, decision)
            case Uncertain(recovered=recovered):
                return self._stranded(transaction, state, sender) if recovered else (state, ())
            case VoteRequest():
                raise RemoteError(f"{sender!r} asks the coordinator for a vote on {transaction!r}")
            case _:
                assert_never(event.message)

    def _vote(self, transaction: str, state: _State, sender: str, vote: Vote) -> _Step:
        """Record a vote. Votes for a decided or forgotten transaction come late: ignored."""
        if state is None:
            return None, ()
        _expect_participant(transaction, state, sender)
        if state.phase is not CoordinatorPhase.COLLECTING:
            return state, ()
        if sender in (state.no if vote is Vote.YES else state.yes):
            raise RemoteError(f"{sender!r} votes both ways on {transaction!r}")
        if vote is Vote.YES:
            after = replace(state, yes=state.yes | {sender})
        else:
            after = replace(state, no=state.no | {sender})
        if self._ready(after) and not self._ready(state):
            return after, (CancelTimer(transaction), DecisionReady(transaction))
        return after, ()

    def _all_voted_yes(self, state: CoordinatorTransaction) -> bool:
        """AC3: Commit requires a Yes from every participant."""
        return len(state.yes) == len(state.participants)

    def _ready(self, state: CoordinatorTransaction) -> bool:
        return self._all_voted_yes(state) or bool(state.no)

    def _decide(self, transaction: str, state: _State) -> _Step:
        """BHG 7.4, third step: Commit if all votes are Yes, Abort if one is No."""
        if state is None or state.phase is not CoordinatorPhase.COLLECTING:
            raise LocalError(f"no votes are being collected for {transaction!r}")
        if not self._ready(state):
            raise LocalError(f"votes on {transaction!r} are missing: neither all Yes nor one No")
        decision = Decision.COMMIT if self._all_voted_yes(state) else Decision.ABORT
        return self._conclude(transaction, state, decision)

    def _time_out(self, transaction: str, state: _State) -> _Step:
        if state is None:
            raise LocalError(f"no timer is set for {transaction!r}")
        again = SetTimer(transaction, TimerKind.ACKNOWLEDGEMENTS)
        match state.phase:
            case CoordinatorPhase.COLLECTING if not self._ready(state):
                # BHG 7.4: waiting for votes, the coordinator may decide Abort.
                return self._conclude(transaction, state, Decision.ABORT)
            case CoordinatorPhase.DECIDED:
                return state, (*_notices(transaction, state), again)
            case CoordinatorPhase.ASKING:
                return state, _inquiries(transaction, state)
            case CoordinatorPhase.COLLECTING | CoordinatorPhase.FORWARDING:
                raise LocalError(f"the timer of {transaction!r} is cancelled")
            case _:
                assert_never(state.phase)

    def _conclude(
        self, transaction: str, state: CoordinatorTransaction, decision: Decision
    ) -> _Step:
        """Take a decision. Participants that voted No have already aborted and get no notice."""
        after = CoordinatorTransaction(
            state.participants, CoordinatorPhase.DECIDED, acknowledged=state.no, decision=decision
        )
        notices = _notices(transaction, after)
        record = self._decision_record(transaction, after)
        if self._options.termination is TerminationMode.FORWARDING:
            after = replace(after, phase=CoordinatorPhase.FORWARDING)
            early = record if decision is Decision.ABORT else ()  # see NOTE(total-failure)
            return after, (*early, CancelTimer(transaction), *notices, ProceedWhenSent(transaction))
        first = self._write_ahead(record, notices)
        after_all, last = self._await_acknowledgements(transaction, after)
        return after_all, (*first, Decided(transaction, decision), *last)

    def _write_ahead(
        self, record: tuple[Effect, ...], notices: tuple[Effect, ...]
    ) -> tuple[Effect, ...]:
        """BHG 7.4: the decision is in the DT log before any participant hears of it."""
        return (*record, *notices)

    def _proceed(self, transaction: str, state: _State) -> _Step:
        """FORWARDING: everybody is told, so the coordinator may decide itself."""
        if state is None or state.phase is not CoordinatorPhase.FORWARDING:
            raise LocalError(f"nothing is being forwarded for {transaction!r}")
        assert state.decision is not None
        after = replace(state, phase=CoordinatorPhase.DECIDED)
        logged = state.decision is Decision.ABORT
        record = () if logged else self._decision_record(transaction, after)
        after_all, last = self._await_acknowledgements(transaction, after)
        return after_all, (*record, Decided(transaction, state.decision), *last)

    def _decision_record(
        self, transaction: str, state: CoordinatorTransaction
    ) -> tuple[Persist[Record], ...]:
        assert state.decision is not None
        if not self._options.logs_decision(state.decision):
            return ()
        record = DecisionRecord(transaction, state.decision, state.participants)
        return (Persist(record, forced=True),)

    def _await_acknowledgements(self, transaction: str, state: CoordinatorTransaction) -> _Step:
        """Keep a decision as long as an inquiry could get the wrong answer by presumption."""
        assert state.decision is not None
        if not self._options.acknowledged(state.decision):
            return None, (CancelTimer(transaction), Ended(transaction))
        if self._may_forget(state):
            return None, self._ending(transaction)
        return state, (SetTimer(transaction, TimerKind.ACKNOWLEDGEMENTS),)

    def _may_forget(self, state: CoordinatorTransaction) -> bool:
        """A participant that has acknowledged the decision will not ask for it again."""
        return state.acknowledged >= set(state.participants)

    def _ending(self, transaction: str) -> tuple[Effect, ...]:
        # Lazy: losing it costs another round of notices and acknowledgements, nothing else.
        end = Persist(EndRecord(transaction), forced=False)
        return (end, CancelTimer(transaction), Ended(transaction))

    def _acknowledge(self, transaction: str, state: _State, sender: str) -> _Step:
        if state is None:
            return None, ()  # a late copy: the transaction has ended
        _expect_participant(transaction, state, sender)
        if state.phase is CoordinatorPhase.COLLECTING:
            return state, ()  # a peer that had not voted told the sender Abort before we know
        after = replace(state, acknowledged=state.acknowledged | {sender})
        if self._may_forget(after) and after.phase is CoordinatorPhase.DECIDED:
            return None, self._ending(transaction)
        return after, ()

    def _answer(self, transaction: str, state: _State, sender: str) -> _Step:
        """Answer a DECISION-REQ: from memory, or by presumption; not at all while undecided."""
        if state is None:
            return None, (Send(sender, DecisionNotice(transaction, self._options.presumed)),)
        if state.decision is None:
            return state, ()
        return state, (Send(sender, DecisionNotice(transaction, state.decision)),)

    def _notice(self, transaction: str, state: _State, sender: str, decision: Decision) -> _Step:
        """A decision that comes back to the coordinator: news only if it is asking."""
        if state is None:
            return None, ()
        if state.phase is CoordinatorPhase.ASKING:
            return self._conclude(transaction, state, decision)
        if state.decision is not decision:
            raise RemoteError(
                f"{sender!r} knows {decision.value} of {transaction!r}, which nobody was told"
            )
        return state, ()

    def _stranded(self, transaction: str, state: _State, sender: str) -> _Step:
        """FORWARDING: commit once every participant has recovered without a decision.

        NOTE(total-failure): all have voted Yes then, and none will abort alone. Nobody has aborted
        before, because every abort is forced to a log before anybody hears of it.
        """
        if state is None or state.phase is not CoordinatorPhase.ASKING:
            return state, ()
        _expect_participant(transaction, state, sender)
        after = replace(state, yes=state.yes | {sender})
        if after.yes < set(state.participants):
            return after, ()
        return self._conclude(transaction, after, Decision.COMMIT)

    def _recovered(self, transaction: str, records: list[Record]) -> _Step:
        participants: tuple[str, ...] = ()
        decision: Decision | None = None
        for record in records:
            match record:
                case StartRecord():
                    participants = record.participants
                case DecisionRecord():
                    decision = record.decision
                    participants = record.participants
                case EndRecord():
                    return None, (Ended(transaction),)
                case YesRecord():
                    raise LocalError(f"the log of {transaction!r} is a participant's")
                case _:
                    assert_never(record)
        if decision is None:
            return self._recovered_undecided(transaction, CoordinatorTransaction(participants))
        state = CoordinatorTransaction(participants, CoordinatorPhase.DECIDED, decision=decision)
        after, last = self._await_acknowledgements(transaction, state)
        notices = _notices(transaction, state) if after is not None else ()
        return after, (*notices, Decided(transaction, decision), *last)

    def _recovered_undecided(self, transaction: str, state: CoordinatorTransaction) -> _Step:
        """BHG 7.4, recovery: a start record and no decision. Nobody can have been told Commit."""
        if self._options.termination is TerminationMode.FORWARDING:
            # Here notices leave before the record is forced, so somebody may have been told.
            asking = replace(state, phase=CoordinatorPhase.ASKING)
            return asking, _inquiries(transaction, asking)
        return self._conclude(transaction, state, Decision.ABORT)


def _notices(transaction: str, state: CoordinatorTransaction) -> tuple[Effect, ...]:
    assert state.decision is not None
    notice = DecisionNotice(transaction, state.decision)
    waiting = (one for one in state.participants if one not in state.acknowledged)
    return tuple(Send(participant, notice) for participant in waiting)


def _inquiries(transaction: str, state: CoordinatorTransaction) -> tuple[Effect, ...]:
    ask = DecisionRequest(transaction)
    sends = tuple(Send(participant, ask) for participant in state.participants)
    return (*sends, SetTimer(transaction, TimerKind.DECISION))


def _expect_participant(transaction: str, state: CoordinatorTransaction, sender: str) -> None:
    if sender not in state.participants:
        raise RemoteError(f"{sender!r} is not a participant of {transaction!r}")
