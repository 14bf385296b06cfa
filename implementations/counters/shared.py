"""A counter on one server, and its clients. Messages may be lost, repeated and reordered."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Sequence
from dataclasses import dataclass
from typing import Any, Self

from quorate.runtime.contract import (
    BaseCore,
    BusyError,
    CancelTimer,
    CoreInterface,
    Discard,
    JsonCodec,
    LocalError,
    NodeSetup,
    Persist,
    Received,
    RemoteError,
    Send,
    SetTimer,
    TimedOut,
    switch_to_flawed,
)

RETRY = "retry"


@dataclass(frozen=True)
class Add:
    """Event: add an amount, which may be negative. A client does one addition at a time."""

    amount: int = 1


@dataclass(frozen=True)
class Read:
    """Message: a request for the value."""


@dataclass(frozen=True)
class Value:
    """Message: the answer to a Read, and to a Write that came too late."""

    value: int


@dataclass(frozen=True)
class Write:
    """Message: store `value` if the counter is still at `seen`."""

    serial: int
    seen: int
    value: int


@dataclass(frozen=True)
class Written:
    """Message, record of both sides, and effect at the client: an addition has stored `value`."""

    client: str
    serial: int
    value: int


@dataclass(frozen=True)
class BegunRecord:
    """Record: a client has accepted an addition."""

    client: str
    serial: int
    amount: int


Record = BegunRecord | Written
Message = Read | Value | Write | Written
Effects = tuple[
    Send[Message] | Persist[Record] | Discard | SetTimer[str] | CancelTimer[str] | Written, ...
]
CODEC: JsonCodec[Record] = JsonCodec(
    {"begun": BegunRecord, "written": Written}, key=lambda one: f"{one.client}/{one.serial % 2}"
)


def _save(written: Written) -> Effects:
    """Log an addition, then drop the client's previous one."""
    return Persist(written), Discard((f"{written.client}/{1 - written.serial % 2}",))


class CounterServer(BaseCore[object]):
    """A register with compare-and-set, which remembers each client's last write."""

    interface = CoreInterface(messages=Message, journal=CODEC.journal)

    def __init__(self, records: Iterable[Record] = (), flaws: Iterable[str] = ()) -> None:
        """Recover from the records of the log, oldest first."""
        switch_to_flawed(self, flaws)
        writes = [one for one in records if isinstance(one, Written)]
        self.value = writes[-1].value if writes else 0
        self.last = {one.client: one for one in writes}

    def report(self) -> dict[str, Any]:
        """The value."""
        return {"value": self.value}

    @classmethod
    def _open(cls, setup: NodeSetup, records: Sequence[Record]) -> tuple[Self, Sequence[object]]:
        return cls(records, setup.flaws), ()

    def _handle(self, event: Received[Message]) -> Effects:
        match event:
            case Received(client, Read()):
                return (Send(client, Value(self.value)),)
            case Received(client, Write() as write):
                if self._is_retry(client, write):
                    return (Send(client, self.last[client]),)
                if self._conflicts(write):
                    return (Send(client, Value(self.value)),)
                self.value = write.value
                self.last[client] = written = Written(client, write.serial, write.value)
                return *_save(written), Send(client, written)
        raise RemoteError(f"not a request: {event!r}")

    def _is_retry(self, client: str, write: Write) -> bool:
        return client in self.last and write.serial <= self.last[client].serial

    def _conflicts(self, write: Write) -> bool:
        return write.seen != self.value


class CounterClient(BaseCore[object]):
    """Adds exactly once, across its own crashes too. Its name must not outlive its log."""

    interface = CoreInterface(messages=Message, requests=Add, timers=str, journal=CODEC.journal)

    def __init__(self, name: str, server: str, records: Iterable[Record] = ()) -> None:
        """Recover from the records of the log, oldest first. Carry out `resume()` next."""
        self.name = name
        self.server = server
        self.begun = BegunRecord(name, 0, 0)
        self.finished = Written(name, 0, 0)
        for record in records:
            if isinstance(record, BegunRecord):
                self.begun = record
            else:
                self.finished = record

    @property
    def busy(self) -> bool:
        """True while an addition is unfinished."""
        return self.begun.serial > self.finished.serial

    def resume(self) -> Effects:
        """The effects that continue an interrupted addition."""
        return (SetTimer(RETRY),) if self.busy else ()

    def report(self) -> dict[str, Any]:
        """The number of finished additions, and the value after the last."""
        return {"busy": self.busy, "finished": self.finished.serial, "value": self.finished.value}

    @classmethod
    def _open(cls, setup: NodeSetup, records: Sequence[Record]) -> tuple[Self, Sequence[object]]:
        return cls(setup.name, setup.server, records), ()

    def _start(self) -> Effects:
        return self.resume()

    def _handle(self, event: Add | TimedOut[str] | Received[Message]) -> Effects:
        match event:
            case Add(amount):
                if self.busy:
                    raise BusyError(f"{self.name} is busy, and refuses {event!r}")
                self.begun = BegunRecord(self.name, self.begun.serial + 1, amount)
                return Persist(self.begun), Send(self.server, Read()), SetTimer(RETRY)
            case TimedOut() if self.busy:
                return Send(self.server, Read()), SetTimer(RETRY)
            case Received(self.server, Value(seen)):
                write = Write(self.begun.serial, seen, seen + self.begun.amount)
                return (Send(self.server, write),) if self.busy else ()
            case Received(self.server, Written() as written) if written.serial <= self.begun.serial:
                if written.serial <= self.finished.serial:
                    return ()
                self.finished = written
                return *_save(written), CancelTimer(RETRY), written
            case Received():
                raise RemoteError(f"not an answer to {self.name}: {event!r}")
        raise LocalError(f"{self.name} is idle, and refuses {event!r}")

    def _awaits(self, request: object, effects: Sequence[object]) -> Hashable | None:
        return self.begun.serial

    def _answers(self, effect: object) -> tuple[Hashable, object] | None:
        return (effect.serial, effect) if isinstance(effect, Written) else None
