"""A worker as the peer of a `BatchScheduler`. It has no log: after a crash it joins as another."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any, Self

from quorate.runtime import contract

from .core import MASTER, BatchWorker
from .messages import Alive, Attempt, FetchFailed, Finished, Message, Order, Ping, Report


class BatchExecutor(contract.BaseCore[object]):
    """Carries out each order once, and repeats its report whenever the order comes again.

    The driver goes on passing messages while a task runs.
    """

    interface = contract.CoreInterface(messages=Message, requests=Finished | FetchFailed)

    def __init__(self, flaws: tuple[str, ...] = ()) -> None:
        contract.switch_to_flawed(self, flaws)
        self.worker = BatchWorker(flaws)
        self._running: dict[Attempt, int] = {}
        self._reports: dict[int, Report] = {}

    def report(self) -> dict[str, Any]:
        """The numbers of running and finished attempts."""
        return self.worker.report() | {"running": len(self._running)}

    @classmethod
    def _open(
        cls, setup: contract.NodeSetup, records: Sequence[Any]
    ) -> tuple[Self, Sequence[object]]:
        return cls(tuple(setup.flaws)), ()

    def _handle(self, event: object) -> list[object]:
        match event:
            case contract.Received(_, Ping()):
                return [contract.Send(MASTER, Alive())]
            case contract.Received(_, Order(number)) if number in self._reports:
                return [contract.Send(MASTER, self._reports[number])]
            case contract.Received(sender, Order(number, body)):
                if body.attempt in self._running:
                    return []
                effects = self.worker.handle(contract.Received(sender, body))
                self._running[body.attempt] = number
                return self._numbered(effects)
            case contract.Received():
                raise contract.RemoteError(f"neither an order nor a ping: {event}")
            case Finished(attempt) | FetchFailed(attempt) if attempt in self._running:
                return self._numbered(self.worker.handle(event))
        raise contract.LocalError(f"not the end of a running attempt: {event}")

    def _numbered(self, effects: Iterable[object]) -> list[object]:
        numbered: list[object] = []
        for effect in effects:
            if isinstance(effect, contract.Send) and effect.to == MASTER:
                number = self._running.pop(effect.message.attempt)
                self._reports[number] = Report(number, effect.message)
                numbered.append(contract.Send(MASTER, self._reports[number]))
            else:
                numbered.append(effect)
        return numbered
