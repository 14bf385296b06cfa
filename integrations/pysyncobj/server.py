"""A server of PySyncObj as a core: events in, messages out.

The library is not edited; only its environment is replaced. The transport collects outgoing
messages, events advance the clock, and all timeouts have one length. The journal is a real file, so
restarts exercise the library's recovery.
"""

from __future__ import annotations

import shutil
import tempfile
import threading
import weakref
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path
from types import SimpleNamespace
from typing import Any, NamedTuple

from pysyncobj import SyncObj, SyncObjConf, replicated, syncobj
from pysyncobj.node import Node
from pysyncobj.transport import Transport

from quorate.runtime.contract import ProtocolError, Received

# In seconds, and so far apart that no run of events reaches the next by adding up: the time between
# two ticks, the period of AppendEntries, an election timeout, and what never ends. Once a second a
# journal notes the commit index: at every tick here.
TICK = 1.1
PERIOD = 1e4
TIMEOUT = 1e9
NEVER = 1e15

# Bytes of a command in the log, about. A message ends with the entry that takes it to its limit,
# which is 64 KiB by default; it is lowered here, as journals before 0.3.16 fail at long commands.
COMMAND = 256

NO_OP = b"\x01"
ROLES = ("follower", "candidate", "leader")


@dataclass(frozen=True)
class ElectionTimeout:
    """A server hears from no leader for too long."""


@dataclass(frozen=True)
class Replicate:
    """The period ends after which a leader sends AppendEntries to all, with or without entries."""


@dataclass(frozen=True)
class Command:
    """A client calls a replicated method."""


@dataclass(frozen=True)
class Compact:
    """A server dumps its state, and forgets entries that are applied: all but two."""


@dataclass(frozen=True)
class Connected:
    """A connection to another server is made."""

    peer: str


@dataclass(frozen=True)
class Disconnected:
    """A connection to another server breaks."""

    peer: str


@dataclass(frozen=True)
class Killed:
    """The process ends, a second after its last event; its files stay."""


_LinkEvent = Connected | Disconnected | Received[Any]
Event = ElectionTimeout | Replicate | Command | Compact | _LinkEvent | Killed


class Send(NamedTuple):
    """The one effect: a message to another server."""

    to: str
    message: Mapping[str, Any]


def persist(effects: tuple[Any, ...], log: object) -> tuple[Any, ...]:
    """All effects: servers write their journals themselves."""
    return effects


class _VirtualClock(threading.local):
    """The library's clock, set to the time of the server that is running."""

    now = 0.0


_clock = _VirtualClock()
syncobj.monotonicTime = lambda: _clock.now
syncobj.random = SimpleNamespace(random=lambda: 0.0)


class _RecordingTransport(Transport):  # type: ignore[misc]
    """A transport that collects outgoing messages."""

    def __init__(self) -> None:
        super().__init__(None, None, [])
        self.sent: list[Send] = []

    def send(self, node: Node, message: Any) -> bool:
        self.sent.append(Send(node.id, message))
        return True


class _NoOpStateMachine(SyncObj):  # type: ignore[misc]
    """A state machine with a command that does nothing."""

    @replicated  # type: ignore[untyped-decorator]
    def command(self, data: bytes) -> None:
        pass


class SyncObjServer:
    """A `SyncObj` that takes one event at a time, each followed by a tick."""

    def __init__(
        self, name: str, names: Iterable[str], disk: Mapping[str, bytes], batch: int = 0
    ) -> None:
        """A server that is connected to nobody.

        `disk` are the files that it finds, by name; `batch` commands fill a message, or none do.
        """
        self._given = (name, tuple(names), dict(disk), batch)
        self._past: list[Event] = []
        self._folder = Path(tempfile.mkdtemp(prefix="quorate-pysyncobj-"))
        for file, content in disk.items():
            (self._folder / file).write_bytes(content)
        self.answers: list[int] = []
        """The results of clients' commands, as members of the library's `FAIL_REASON`."""
        self._now = _clock.now = 0.0
        self._wires = _RecordingTransport()
        others = [Node(one) for one in names if one != name]
        settings = self._settings(batch)
        self._machine = _NoOpStateMachine(Node(name), others, settings, transport=self._wires)
        weakref.finalize(self, shutil.rmtree, self._folder, ignore_errors=True)
        self._end = weakref.finalize(self, self._machine.destroy)
        self._dropped: list[Any] = []
        self._tick(TICK)

    def __deepcopy__(self, memo: object) -> SyncObjServer:
        """An independent copy, made by replaying all events."""
        copied = SyncObjServer(*self._given)
        for event in self._past:
            copied.handle(event)
        return copied

    def handle(self, event: Event) -> tuple[Send, ...]:
        """Return the messages that an event causes, or raise ProtocolError and change nothing."""
        leads = self.role == "leader"
        if leads and isinstance(event, ElectionTimeout):
            raise ProtocolError("a leader waits for no leader")
        if not leads and isinstance(event, Replicate | Command):
            raise ProtocolError("it does not lead")
        _clock.now = self._now
        match event:
            case Command():
                self._machine.command(bytes(COMMAND - 64), callback=self._hear)
            case Compact():
                self._machine.forceLogCompaction()
                self._tick(TICK)  # the next one removes the entries
            case Connected(peer):
                self._wires._onNodeConnected(Node(peer))
            case Disconnected(peer):
                self._wires._onNodeDisconnected(Node(peer))
            case Received(sender, message):
                self._wires._onMessageReceived(Node(sender), message)
        self._tick({ElectionTimeout: 2 * TIMEOUT, Replicate: 2 * PERIOD}.get(type(event), TICK))
        if isinstance(event, Killed):
            self._end()
        self._past.append(event)
        sent = tuple(self._wires.sent)
        self._wires.sent = []
        return sent

    def successor(self) -> SyncObjServer:
        """The server that starts from the files that this one, which was killed, has left."""
        name, names, _, batch = self._given
        files = {f.name: f.read_bytes() for f in self._folder.iterdir()}
        return SyncObjServer(name, names, files, batch)

    @property
    def role(self) -> str:
        """`follower`, `candidate` or `leader`; the first where the process has ended."""
        return ROLES[self.known("raftState")] if self._end.alive else ROLES[0]

    def known(self, name: str, *, only: str = "") -> Any:
        """A private attribute of `SyncObj`; with `only`, None unless the server has that role."""
        told = not only or self.role == only
        return getattr(self._machine, f"_SyncObj__{name}") if told else None

    @property
    def log(self) -> list[Any] | None:
        """All entries, each (command, index, term); None where only a dump knows the first."""
        kept = self.known("raftLog")[:]
        return [*self._dropped, *kept] if kept[0][1] == len(self._dropped) + 1 else None

    @property
    def dumped(self) -> int:
        """The index of the last entry that the dump covers, 0 where there is none."""
        kept = self.known("raftLog")
        return kept[1][1] if kept[0][1] > 1 else 0

    def _hear(self, result: object, reason: int) -> None:
        self.answers.append(reason)

    def _tick(self, seconds: float) -> None:
        self._now += seconds
        _clock.now = self._now
        before = self.log
        self._machine.doTick(0.0)
        if before is not None:
            self._dropped = before[: self.known("raftLog")[0][1] - 1]

    def _settings(self, batch: int) -> SyncObjConf:
        return SyncObjConf(
            autoTick=False,
            journalFile=str(self._folder / "journal"),
            fullDumpFile=str(self._folder / "dump"),
            useFork=False,
            appendEntriesBatchSizeBytes=int((batch - 0.5) * COMMAND) if batch else 2**16,
            appendEntriesPeriod=PERIOD,
            raftMinTimeout=TIMEOUT,
            raftMaxTimeout=2 * TIMEOUT,
            connectionTimeout=2 * TIMEOUT,
            leaderFallbackTimeout=NEVER,
            logCompactionMinTime=NEVER,
            pollerType="select",
        )
