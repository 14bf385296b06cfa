"""A lock that hosts hand to each other (IronFleet, section 3), with a log and retransmission."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Any, Self

from quorate.runtime import contract

RETRY = "retry"


@dataclass(frozen=True)
class Grant:
    """Event: hand the lock to a host in a later epoch, usually the next."""

    to: str
    epoch: int


@dataclass(frozen=True)
class Transfer:
    """Message: the lock is yours in this epoch."""

    epoch: int


@dataclass(frozen=True)
class Locked:
    """The host has taken the lock: an effect, and the message that acknowledges a transfer."""

    epoch: int


@dataclass(frozen=True)
class HostRecord:
    """The record of a host's whole state. `pending` is its unacknowledged grant."""

    held: bool = False
    epoch: int = 0
    pending: Grant | None = None


CODEC = contract.JsonCodec({"state": HostRecord})


class LockHost(contract.BaseCore[object]):
    """One host. The lock is unavailable while its holder is down."""

    interface = contract.CoreInterface(
        messages=Transfer | Locked, requests=Grant, timers=str, journal=CODEC.journal
    )

    def __init__(
        self, name: str, first: str, records: Iterable[HostRecord] = (), flaws: Iterable[str] = ()
    ) -> None:
        """All hosts name the same `first` holder. The driver then carries out `resume()`."""
        contract.switch_to_flawed(self, flaws)
        self.name = name
        *_, self.state = HostRecord(held=name == first), *records

    def resume(self) -> list[object]:
        """Repeat the pending transfer, or announce that the host has the lock."""
        if grant := self.state.pending:
            return [contract.Send(grant.to, Transfer(grant.epoch)), contract.SetTimer(RETRY)]
        return [Locked(self.state.epoch)] if self.state.held else []

    def report(self) -> dict[str, Any]:
        """The epoch, and whether the host has the lock."""
        return {"held": self.state.held, "epoch": self.state.epoch}

    @classmethod
    def _open(
        cls, setup: contract.NodeSetup, records: Sequence[HostRecord]
    ) -> tuple[Self, Sequence[object]]:
        return cls(setup.name, setup.server, records, setup.flaws), ()

    def _start(self) -> Sequence[object]:
        return self.resume()

    def _handle(self, event: object) -> list[object]:
        match event:
            case Grant(to, epoch) if self.state.held and to != self.name and self._may_grant(epoch):
                return [self._save(self._after(event)), *self.resume()]
            case contract.TimedOut() if self.state.pending:
                return self.resume()
            case contract.Received(sender, Transfer(epoch)):
                reply = contract.Send(sender, Locked(epoch))
                if not self._is_fresh(epoch):
                    return [reply]
                saved = self._save(HostRecord(True, epoch))
                return [saved, contract.CancelTimer(RETRY), reply, Locked(epoch)]
            case contract.Received(sender, Locked(epoch)):
                if self.state.pending != Grant(sender, epoch):
                    return []
                return [self._save(replace(self.state, pending=None)), contract.CancelTimer(RETRY)]
            case contract.Received(sender, message):
                raise contract.RemoteError(f"{sender} sent {message!r}, which is not for a host")
        raise contract.LocalError(f"{self.name} cannot handle {event!r} in {self.state}")

    def _save(self, state: HostRecord) -> contract.Persist[HostRecord]:
        self.state = state
        return contract.Persist(state)

    def _after(self, grant: Grant) -> HostRecord:
        return HostRecord(False, self.state.epoch, grant)

    def _may_grant(self, epoch: int) -> bool:
        return epoch > self.state.epoch

    def _is_fresh(self, epoch: int) -> bool:
        return epoch > self.state.epoch
