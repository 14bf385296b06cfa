"""A backup coordinator: drives cooperative termination when the coordinator is down.

Based on `BTM` in 2PCwithBTM of tlaplus/Examples, which reads all states atomically; this one uses
messages. It takes no decision of its own, so it needs no log. It relays a known decision, and makes
participants abort if they have not voted. If all that it reaches are uncertain, it blocks.
"""

from __future__ import annotations

from collections.abc import Hashable, Mapping, Sequence
from dataclasses import dataclass, replace
from types import MappingProxyType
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

from .effects import CancelTimer, Decided, Effect, Ended, SetTimer, TimerKind
from .events import BackupEvent, Forget, TakeOver, transaction_of
from .messages import (
    Acknowledgement,
    Decision,
    DecisionNotice,
    DecisionRequest,
    Message,
    Uncertain,
    VoteReply,
    VoteRequest,
)
from .options import TwoPhaseOptions


@dataclass(frozen=True)
class BackupTransaction:
    """The answers so far: the uncertain participants, and the decision if one knew it."""

    participants: tuple[str, ...]
    uncertain: frozenset[str] = frozenset()
    decision: Decision | None = None


_State = BackupTransaction | None
_Step = tuple[_State, tuple[Effect, ...]]


class BackupCoordinator(BaseCore[Effect]):
    """The backup's core. `handle` either does the whole step or raises and does nothing.

    A `Call` of `TakeOver` is answered with `Decided`.
    """

    interface = CoreInterface(
        messages=Message, requests=TakeOver | Forget, timers=str, durations={str: (1000, 1000)}
    )

    def __init__(self, options: TwoPhaseOptions | None = None) -> None:
        self._options = options or TwoPhaseOptions()
        switch_to_flawed(self, self._options.flaws)
        self._transactions: dict[str, BackupTransaction] = {}

    @property
    def transactions(self) -> Mapping[str, BackupTransaction]:
        """The transactions taken over and not yet forgotten."""
        return MappingProxyType(self._transactions)

    def report(self) -> dict[str, Any]:
        """The role, and the number of transactions that are not forgotten."""
        return {"role": "backup", "transactions": len(self._transactions)}

    @classmethod
    def _open(cls, setup: NodeSetup, records: Sequence[Any]) -> tuple[Self, Sequence[object]]:
        return cls(setup.fill(TwoPhaseOptions)), ()

    def _handle(self, event: BackupEvent) -> tuple[Effect, ...]:
        transaction = transaction_of(event)
        state = self._transactions.get(transaction)
        after, effects = self._step(transaction, state, event)
        if after is None:
            self._transactions.pop(transaction, None)
        else:
            self._transactions[transaction] = after
        return effects

    def _awaits(self, request: object, effects: Sequence[object]) -> Hashable | None:
        return request.transaction if isinstance(request, TakeOver) else None

    def _answers(self, effect: object) -> tuple[Hashable, object] | None:
        return (effect.transaction, effect) if isinstance(effect, Decided) else None

    def _step(self, transaction: str, state: _State, event: BackupEvent) -> _Step:
        match event:
            case TakeOver(participants=participants):
                if state is not None:
                    raise LocalError(f"transaction {transaction!r} is taken over already")
                if not participants or len(set(participants)) != len(participants):
                    raise LocalError(f"participants must be distinct and some: {participants!r}")
                asking = BackupTransaction(participants)
                return asking, _inquiries(transaction, asking)
            case Received():
                return self._receive(transaction, state, event)
            case TimedOut():
                return self._time_out(transaction, state)
            case Forget():
                if state is None or state.decision is None:
                    raise LocalError(f"transaction {transaction!r} is not decided here")
                return None, ()
            case _:
                assert_never(event)

    def _receive(self, transaction: str, state: _State, event: Received[Message]) -> _Step:
        match event.message:
            case DecisionNotice(decision=decision):
                if state is None or state.decision is decision:
                    return state, ()
                if state.decision is not None:
                    raise RemoteError(f"{event.sender!r} reverses the decision on {transaction!r}")
                return self._pass_on(transaction, state, decision)
            case Uncertain():
                return self._report(transaction, state, event.sender)
            case DecisionRequest():
                if state is None or state.decision is None:
                    return state, ()
                answer = DecisionNotice(transaction, state.decision)
                return state, (Send(event.sender, answer),)
            case Acknowledgement():
                return state, ()
            case VoteRequest() | VoteReply():
                raise RemoteError(f"{event.sender!r} votes with the backup on {transaction!r}")
            case _:
                assert_never(event.message)

    def _report(self, transaction: str, state: _State, sender: str) -> _Step:
        if state is None or state.decision is not None:
            return state, ()
        if sender not in state.participants:
            raise RemoteError(f"{sender!r} is not a participant of {transaction!r}")
        return self._keep_waiting(transaction, replace(state, uncertain=state.uncertain | {sender}))

    def _keep_waiting(self, transaction: str, state: BackupTransaction) -> _Step:
        """Even if all participants are uncertain, the coordinator may have decided either way."""
        return state, ()

    def _time_out(self, transaction: str, state: _State) -> _Step:
        if state is None or state.decision is not None:
            raise LocalError(f"no timer is set for {transaction!r}")
        return self._ask_again(transaction, state)

    def _ask_again(self, transaction: str, state: BackupTransaction) -> _Step:
        """A silent participant may know the decision."""
        return state, _inquiries(transaction, state)

    def _pass_on(self, transaction: str, state: BackupTransaction, decision: Decision) -> _Step:
        notice = DecisionNotice(transaction, decision)
        return replace(state, decision=decision), (
            CancelTimer(transaction),
            *(Send(participant, notice) for participant in state.participants),
            Decided(transaction, decision),
            Ended(transaction),
        )


def _inquiries(transaction: str, state: BackupTransaction) -> tuple[Effect, ...]:
    ask = DecisionRequest(transaction)
    sends = tuple(Send(participant, ask) for participant in state.participants)
    return (*sends, SetTimer(transaction, TimerKind.REPORTS))
