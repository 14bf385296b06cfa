"""The base of coordinator, backup and participant: options, and a state for each transaction."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Hashable, Mapping, Sequence
from types import MappingProxyType
from typing import Any, ClassVar, Generic, TypeVar

from quorate.runtime.contract import BaseCore, switch_to_flawed

from . import events
from .effects import Decided, Effect
from .options import TwoPhaseOptions

S = TypeVar("S")
E = TypeVar("E", bound=events.CoordinatorEvent | events.ParticipantEvent | events.BackupEvent)


class TwoPhaseRole(BaseCore[Effect], ABC, Generic[S, E]):
    """Runs independent transactions in one role, whose rules are in `_step`."""

    _role: ClassVar[str]

    def __init__(self, options: TwoPhaseOptions | None = None) -> None:
        self._options = options or TwoPhaseOptions()
        switch_to_flawed(self, self._options.flaws)
        self._transactions: dict[str, S] = {}

    @property
    def transactions(self) -> Mapping[str, S]:
        """The transactions not yet forgotten."""
        return MappingProxyType(self._transactions)

    def report(self) -> dict[str, Any]:
        """The role, and the number of transactions that are not forgotten."""
        return {"role": self._role, "transactions": len(self._transactions)}

    def _handle(self, event: E) -> tuple[Effect, ...]:
        transaction = events.transaction_of(event)
        after, effects = self._step(transaction, self._transactions.get(transaction), event)
        self._store(transaction, after)
        return effects

    def _awaits(self, request: object, effects: Sequence[object]) -> Hashable | None:
        begins = events.Request | events.Enlist | events.TakeOver
        return request.transaction if isinstance(request, begins) else None

    def _answers(self, effect: object) -> tuple[Hashable, object] | None:
        return (effect.transaction, effect) if isinstance(effect, Decided) else None

    def _store(self, transaction: str, state: S | None) -> None:
        if state is None:
            self._transactions.pop(transaction, None)
        else:
            self._transactions[transaction] = state

    @abstractmethod
    def _step(self, name: str, state: S | None, event: E, /) -> tuple[S | None, tuple[Effect, ...]]:
        """Compute a transaction's next state and the effects, without changing anything."""
