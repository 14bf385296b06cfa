"""A cluster in which a script drives every timer, delivery, write to disk and crash.

Servers have one letter for a name, so "abc" is a group of three. A step that does not fit the
state of the cluster does nothing. After each step the cluster looks for harm, and keeps the first.
"""

import asyncio
import importlib.util
import sys
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path, PurePath
from types import SimpleNamespace
from typing import Any, TypeVarTuple

Args = TypeVarTuple("Args")

ATTEMPTS = 3  # at an election, since a candidate may first have to learn the term
ROUNDS = 50  # of deliveries, after which an exchange that does not end is cut off


def load(path: Path) -> Any:
    """Load a Raft from its file, with fake disks and without chance."""
    spec = importlib.util.spec_from_file_location("raft_under_test", path)
    if spec is None or spec.loader is None:
        raise ImportError(f"{path} is no Python module")
    raft: Any = importlib.util.module_from_spec(spec)
    sys.modules[spec.name] = raft
    spec.loader.exec_module(raft)
    raft.random = SimpleNamespace(uniform=lambda low, high: (low + high) / 2)
    raft.os = SimpleNamespace(
        O_RDONLY=0,
        open=lambda file, flags: file,
        fsync=lambda file: file.sync(),
        close=lambda file: None,
    )
    return raft


class PowerLostError(Exception):
    """The power went in the middle of a write."""


@dataclass
class Content:
    """The text of a file, and what a loss of power leaves of it."""

    text: str = ""
    synced: str = ""


@dataclass
class Disk:
    """A folder in memory. A loss of power leaves only the names and texts that were synced."""

    files: dict[str, Content] = field(default_factory=dict)
    synced: dict[str, Content] = field(default_factory=dict)
    fails_at_sync: bool = False

    def __truediv__(self, name: str) -> "File":
        return File(self, name)

    def sync(self) -> None:
        """Make the names durable."""
        self.synced = dict(self.files)

    def lose_power(self) -> None:
        """Forget all that was not synced."""
        self.fails_at_sync = False
        self.files = {name: Content(c.synced, c.synced) for name, c in self.synced.items()}
        self.sync()


@dataclass
class File:
    """The part of `pathlib.Path` that a server uses."""

    parent: Disk
    name: str

    def with_suffix(self, suffix: str) -> "File":
        """Return a file beside this one."""
        return self.parent / PurePath(self.name).with_suffix(suffix).name

    def exists(self) -> bool:
        """Tell whether the folder has this name."""
        return self.name in self.parent.files

    def read_text(self) -> str:
        """Return the text."""
        return self.parent.files[self.name].text

    def write_text(self, text: str) -> None:
        """Truncate the file at once, and write a text that is not yet durable."""
        content = self.parent.files.setdefault(self.name, Content())
        content.synced = ""
        content.text = text

    def replace(self, target: "File") -> None:
        """Rename the file."""
        self.parent.files[target.name] = self.parent.files.pop(self.name)

    def sync(self) -> None:
        """Make the text durable."""
        if self.parent.fails_at_sync:
            raise PowerLostError
        content = self.parent.files[self.name]
        content.synced = content.text


class Loop(asyncio.BaseEventLoop):
    """The event loop of one life of a server. Timers and threads wait for the script."""

    def __init__(self, clock: Callable[[], float], crash: Callable[[BaseException], None]) -> None:
        super().__init__()
        self.clock = clock
        self.crash = crash
        self.ready: deque[asyncio.Handle] = deque()
        self.timers: list[asyncio.TimerHandle] = []
        self.writes: list[tuple[Callable[[], Any], asyncio.Future[Any]]] = []
        self.tasks: list[asyncio.Task[Any]] = []
        self.is_stalled = False

    def __del__(self) -> None:
        """There is nothing to close."""

    def time(self) -> float:
        """Return the time of the cluster."""
        return self.clock()

    def call_soon(
        self, callback: Callable[[*Args], object], *args: *Args, context: Any = None
    ) -> asyncio.Handle:
        """Queue a callback for the present step."""
        self.ready.append(asyncio.Handle(callback, args, self, context))
        return self.ready[-1]

    def call_at(
        self, when: float, callback: Callable[[*Args], object], *args: *Args, context: Any = None
    ) -> asyncio.TimerHandle:
        """Keep a timer until the script fires it."""
        self.timers.append(asyncio.TimerHandle(when, callback, args, self, context))
        return self.timers[-1]

    def run_in_executor(
        self, executor: Any, func: Callable[[*Args], Any], *args: *Args
    ) -> asyncio.Future[Any]:
        """Keep a write until the disk gets to it."""
        done = self.create_future()
        self.writes.append((partial(func, *args), done))
        return done

    def create_task(self, coro: Any, **options: Any) -> asyncio.Task[Any]:
        """Start a task whose exception is a crash."""
        task: asyncio.Task[Any] = super().create_task(coro, **options)
        task.add_done_callback(lambda done: done.cancelled() or done.result())
        self.tasks.append(task)
        return task

    def call_exception_handler(self, context: dict[str, Any]) -> None:
        """Report the exception of a callback. Tasks that a restart cut off are no harm."""
        if "handle" in context:
            self.crash(context["exception"])

    def finish_write(self, position: int = 0) -> None:
        """Carry out one of the waiting writes."""
        write, done = self.writes.pop(position)
        done.set_result(write())

    def settle(self) -> None:
        """Run until only timers and stalled writes are left."""
        asyncio._set_running_loop(self)
        try:
            while self.ready or (self.writes and not self.is_stalled):
                if not self.ready:
                    self.finish_write()
                handle = self.ready.popleft()
                if not handle.cancelled():
                    handle._run()
        finally:
            asyncio._set_running_loop(None)


@dataclass
class Packet:
    """A datagram on its way."""

    sender: str
    receiver: str
    data: bytes


class Cluster:
    """Five servers, "abcde", of which the `founders` are members. `harm` is the verdict."""

    def __init__(self, raft: Any, founders: str = "abc") -> None:
        self.raft = raft
        self.founders = founders
        self.harm: str | None = None
        self.now = 1.0
        self.wire: list[Packet] = []
        self.disks = {name: Disk() for name in "abcde"}
        self.loops: dict[str, Loop] = {}
        self.nodes: dict[str, Any] = {}
        self.leaders: dict[int, str] = {}  # by term
        self.registers: dict[int, tuple[str, Any]] = {}  # by commit index, with the first witness
        self.entries: dict[int, tuple[str, Any]] = {}  # the committed ones, likewise
        self.acknowledged: set[int] = set()
        self.outdated_by: dict[int, set[int | None]] = {}  # the values that each write replaces
        for name in self.disks:
            self.restart(name)

    # Clients

    def write(self, name: str, value: int) -> None:
        """Begin a write. Each value may be used once."""
        self.outdated_by[value] = {None, *self.acknowledged}

        async def client() -> None:
            await self.nodes[name].write(value)
            self.acknowledged.add(value)

        self._request(name, client)

    def read(self, name: str) -> None:
        """Begin a read."""
        earlier = sorted(self.acknowledged)

        async def client() -> None:
            result = await self.nodes[name].read()
            for value in earlier:
                if result in self.outdated_by[value]:
                    self._report(f"{name} read {result} after {value} was acknowledged.")

        self._request(name, client)

    def add(self, name: str, server: str) -> None:
        """Begin to add a member."""
        self._request(name, partial(self.nodes[name].add_server, server))

    def remove(self, name: str, server: str) -> None:
        """Begin to remove a member."""
        self._request(name, partial(self.nodes[name].remove_server, server))

    def reconfigure(self, name: str, members: str) -> None:
        """Begin a joint change."""
        self._request(name, partial(self.nodes[name].reconfigure, list(members)))

    # The network

    def take(self, sender: str, receiver: str) -> list[Packet]:
        """Take the packets of one link off the wire, to deliver them later or never."""
        taken = [p for p in self.wire if (p.sender, p.receiver) == (sender, receiver)]
        self.wire = [p for p in self.wire if p not in taken]
        return taken

    def deliver(self, packets: list[Packet]) -> None:
        """Hand packets to their receivers."""
        for packet in packets:
            receive = self.nodes[packet.receiver].datagram_received
            self._step(packet.receiver, partial(receive, packet.data, packet.sender))

    def hop(self, sender: str, receivers: str) -> None:
        """Deliver what one server has sent to some others. Their answers stay on the wire."""
        for receiver in receivers:
            self.deliver(self.take(sender, receiver))

    def round_trip(self, sender: str, receivers: str) -> None:
        """Deliver what one server has sent to some others, and then their answers."""
        self.hop(sender, receivers)
        for receiver in receivers:
            self.hop(receiver, sender)

    def drop(self) -> None:
        """Lose all packets on the wire."""
        self.wire = []

    def exchange(self, group: str) -> None:
        """Deliver within a group until it is quiet, and lose all other packets."""
        for _ in range(ROUNDS):
            packets = [p for p in self.wire if p.sender in group and p.receiver in group]
            self.drop()
            self.deliver(packets)

    # Timers

    def tick(self, name: str) -> None:
        """Fire the heartbeat of a leader, or the election timeout of another server."""
        self._fire(name, self.nodes[name].timer)

    def compact(self, name: str) -> None:
        """Fire the timer of a snapshot that is due."""
        self._fire(name, self.nodes[name].compaction)

    # Disks and crashes

    def stall(self, name: str) -> None:
        """Let a server's writes wait from now on."""
        self.loops[name].is_stalled = True

    def resume(self, name: str, newest_first: bool = False) -> None:
        """Finish the waiting writes, and later ones at once."""
        loop = self.loops[name]
        while newest_first and loop.writes:
            self._step(name, partial(loop.finish_write, -1))
        loop.is_stalled = False
        self._step(name, lambda: None)

    def finish_write(self, name: str) -> None:
        """Finish the oldest waiting write only."""
        if self.loops[name].writes:
            self._step(name, self.loops[name].finish_write)

    def tear_write(self, name: str) -> None:
        """Cut the power during the oldest waiting write, just before its first sync."""
        self.disks[name].fails_at_sync = True
        if self.loops[name].writes:
            with suppress(PowerLostError):
                self.loops[name].finish_write()
        self.restart(name)

    def restart(self, name: str) -> None:
        """Cut a server's power, and start it again from its disk."""
        self.disks[name].lose_power()
        self.loops[name] = Loop(lambda: self.now, partial(self._crash, name))
        self._step(name, partial(self._boot, name))

    # Common sequences

    def elect(self, name: str, voters: str) -> None:
        """Let a server campaign among some voters. Its first Appends stay on the wire."""
        for _ in range(ATTEMPTS):
            self.tick(name)
            for _ in range(2):  # The first round may be a pre-vote.
                self.round_trip(name, voters)
                if self.nodes[name].role == "leader":
                    return

    def spread(self, leader: str, followers: str) -> None:
        """Bring some followers up to date with a leader's log and commit index."""
        self.exchange(leader + followers)
        for _ in range(2):
            if self.nodes[leader].role == "leader":
                self.tick(leader)
                self.exchange(leader + followers)

    def lead(self, name: str, followers: str) -> None:
        """Elect a server, and commit its first entry."""
        self.elect(name, followers)
        self.spread(name, followers)

    def commit(self, leader: str, followers: str, value: int) -> None:
        """Write a value with the help of some followers."""
        self.write(leader, value)
        self.spread(leader, followers)

    def take_over(self, name: str, followers: str) -> None:
        """Elect a server and read from it, which shows a write that it lacks."""
        self.drop()
        self.lead(name, followers)
        self.read(name)
        self.spread(name, followers)

    # Steps and verdicts

    def _boot(self, name: str) -> None:
        def sendto(data: bytes, receiver: str) -> None:
            self.wire.append(Packet(name, receiver, data))

        addresses = {server: server for server in self.disks}
        founders = list(self.founders)
        node = self.raft.Raft(name, addresses, founders, self.disks[name], snapshot_every=1)
        self.nodes[name] = node
        node.connection_made(SimpleNamespace(sendto=sendto))

    def _request(self, name: str, client: Callable[[], Any]) -> None:
        async def request() -> None:
            with suppress(self.raft.RefusedError, self.raft.OutcomeUnknownError):
                await client()

        self._step(name, lambda: self.loops[name].create_task(request()))

    def _fire(self, name: str, timer: asyncio.TimerHandle | None) -> None:
        loop = self.loops[name]
        if timer is not None and any(timer is waiting for waiting in loop.timers):
            loop.timers = [waiting for waiting in loop.timers if waiting is not timer]
            self.now = max(self.now, timer.when())
            loop.ready.append(timer)
            self._step(name, lambda: None)

    def _step(self, name: str, action: Callable[[], object]) -> None:
        self.loops[name].call_soon(action)
        self.loops[name].settle()
        if name in self.nodes:
            self._inspect(name, self.nodes[name])

    def _inspect(self, name: str, node: Any) -> None:
        if node.role == "leader":
            first = self.leaders.setdefault(node.term, name)
            if first != name:
                self._report(f"{first} and {name} both led term {node.term}.")
        index = node.commit_index
        witness, value = self.registers.setdefault(index, (name, node.register))
        if value != node.register:
            self._report(
                f"After entry {index}, {witness} held {value} and {name} holds {node.register}."
            )
        start = node.snapshot["index"] + 1
        for position, entry in zip(range(start, index + 1), node.log, strict=False):
            witness, known = self.entries.setdefault(position, (name, entry))
            if known != entry:
                self._report(f"At {position}, {witness} committed {known} and {name} {entry}.")

    def _crash(self, name: str, error: BaseException) -> None:
        self._report(f"{name} crashed with {type(error).__name__}: {error}.")

    def _report(self, harm: str) -> None:
        self.harm = self.harm or harm
