"""A failure detector by heartbeats, around a node of the bully election."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, Self

from quorate.runtime import contract

from .bully import CODEC, BullyElector, IncarnationRecord, Message, Suspected, Trusted, Watch

BEAT = "beat"


@dataclass(frozen=True)
class Heartbeat:
    """Message: the sender is running."""


class HeartbeatElector(contract.BaseCore[object]):
    """An elector that needs only `Start`, messages and timers. Its detector can err."""

    interface = contract.CoreInterface(
        messages=Message | Heartbeat,
        requests=Suspected | Trusted,
        timers=str,
        durations={str: (50, 50)},
        journal=CODEC.journal,
    )

    def __init__(self, elector: BullyElector, patience: int = 3) -> None:
        """A peer is suspected after more than `patience` beats without one of its own."""
        if patience < 1:
            raise contract.LocalError(f"patience={patience}: it must be at least 1")
        self.elector = elector
        self._patience = patience
        self._silence = dict.fromkeys((*elector.lower, *elector.higher), 0)

    def report(self) -> dict[str, Any]:
        """See `BullyElector`."""
        return self.elector.report()

    @classmethod
    def _open(
        cls, setup: contract.NodeSetup, records: Sequence[IncarnationRecord]
    ) -> tuple[Self, Sequence[object]]:
        elector = BullyElector(setup.name, setup.nodes, records, setup.flaws)
        return cls(elector, setup.get("patience", int, 3)), ()

    def _start(self) -> Sequence[object]:
        return *self._tell(contract.Start()), *self._beat()

    def _handle(self, event: Any) -> tuple[object, ...]:
        match event:
            case contract.TimedOut(timer) if timer == BEAT:
                return self._beat()
            case contract.Received(sender, Heartbeat()) if sender in self._silence:
                self._silence[sender] = 0
                return self._tell(Trusted(sender))
        return self._tell(event)

    def _beat(self) -> tuple[object, ...]:
        effects: list[object] = [contract.SetTimer(BEAT)]
        for peer in self._silence:
            effects.append(contract.Send(peer, Heartbeat()))
            self._silence[peer] += 1
            if self._silence[peer] > self._patience:
                effects += self._tell(Suspected(peer))
        return tuple(effects)

    def _tell(self, event: Any) -> tuple[object, ...]:
        effects = self.elector.handle(event)
        for effect in effects:
            if isinstance(effect, Watch):
                self._silence.update(dict.fromkeys(effect.peers, 0))
        return tuple(one for one in effects if not isinstance(one, Watch))
