"""One node's part in a range of keys. Messages may be lost, repeated and reordered."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Any, Self

from quorate.runtime import contract


@dataclass(frozen=True)
class Put:
    """Request and record: store a value."""

    key: str
    value: str


@dataclass(frozen=True)
class Get:
    """Request: the `Reply` to a `Call` of it has the value of a key."""

    key: str


@dataclass(frozen=True)
class Give:
    """Request and record: hand the range over."""

    to: str


@dataclass(frozen=True)
class Transfer:
    """Message and record: the range, for the owner of `epoch`."""

    epoch: int
    data: tuple[tuple[str, str], ...]


@dataclass(frozen=True)
class Taken:
    """Message and record: the heir has stored the transfer of `epoch`."""

    epoch: int


@dataclass(frozen=True)
class Written:
    """Effect: acknowledge a `Put`."""

    key: str


Record = Put | Give | Transfer | Taken
CODEC = contract.JsonCodec[Record]({"put": Put, "give": Give, "transfer": Transfer, "taken": Taken})
_RETRY = "retry"


class ShardServer(contract.BaseCore[object]):
    """Serves a range while it owns it, and hands it over on request."""

    interface = contract.CoreInterface(
        messages=Transfer | Taken, requests=Put | Get | Give, timers=str, journal=CODEC.journal
    )

    def __init__(
        self, name: str, first_owner: str, records: Iterable[Record] = (), flaws: Iterable[str] = ()
    ) -> None:
        """Rebuild the node from its log. All nodes must name the same `first_owner`, always."""
        contract.switch_to_flawed(self, frozenset(flaws))
        self.name = name
        self.owns = name == first_owner
        self.epoch = 0
        self.data: dict[str, str] = {}
        self.heir: str | None = None
        for record in records:
            self._apply(record)

    def resume(self) -> tuple[object, ...]:
        """Return the effects of a restart."""
        return () if self.heir is None else (contract.SetTimer(_RETRY),)

    def get(self, key: str) -> str | None:
        """Read a key. Raises LocalError unless this node serves the range."""
        if not self._serves():
            raise contract.LocalError(f"{self.name} does not own the range")
        return self.data.get(key)

    def report(self) -> dict[str, Any]:
        """The role, the epoch and the number of keys."""
        role = "owner" if self.owns else "idle"
        return {"role": role, "epoch": self.epoch, "keys": len(self.data)}

    @classmethod
    def _open(
        cls, setup: contract.NodeSetup, records: Sequence[Record]
    ) -> tuple[Self, Sequence[object]]:
        return cls(setup.name, setup.server, records, setup.flaws), ()

    def _start(self) -> Sequence[object]:
        return self.resume()

    def _handle(self, event: object) -> tuple[object, ...]:
        match event:
            case Put(key) if self._serves():
                return self._apply(event), Written(key)
            case Get() if self._serves():
                return ()
            case Give(to) if self.owns and to != self.name:
                return self._apply(event), *self._offer(to)
            case contract.TimedOut() if self.heir is not None:
                return self._offer(self.heir)
            case contract.Received(sender, Transfer() as transfer):
                answer = contract.Send(sender, Taken(transfer.epoch))
                if self._is_new(transfer):
                    return self._apply(transfer), contract.CancelTimer(_RETRY), answer
                return (answer,)
            case contract.Received(sender, Taken() as taken):
                if (sender, taken.epoch) == (self.heir, self.epoch):
                    return self._apply(taken), contract.CancelTimer(_RETRY)
                return ()
            case Put() | Get():
                raise contract.NotLeaderError(self.heir)
        role = "the owner" if self.owns else "not the owner"
        raise contract.LocalError(f"{self.name}, {role}, cannot take {event!r}")

    def _result(self, request: object, effects: Sequence[object]) -> object:
        if isinstance(request, Get):
            return self.get(request.key)
        return effects[-1] if isinstance(request, Put) else None

    def _apply(self, record: Record) -> contract.Persist[Record]:
        match record:
            case Put(key, value):
                self.data[key] = value
            case Give(to):
                self.owns = False
                self.epoch = self.epoch + 1
                self.heir = to
            case Transfer(epoch, data):
                self.owns = True
                self.epoch = epoch
                self.heir = None
                self.data = dict(data)
            case Taken():
                self.heir = None
                self.data = {}
        return contract.Persist(record)

    def _offer(self, to: str) -> tuple[object, ...]:
        return contract.Send(
            to, Transfer(self.epoch, tuple(sorted(self.data.items())))
        ), contract.SetTimer(_RETRY)

    def _serves(self) -> bool:
        return self.owns

    def _is_new(self, transfer: Transfer) -> bool:
        return transfer.epoch > self.epoch
