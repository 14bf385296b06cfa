"""Drives the cores of a node: events in, and effects out once their records are durable."""

from __future__ import annotations

import asyncio
import secrets
from collections.abc import Callable, Coroutine, Hashable, Iterable, Sequence
from dataclasses import replace
from itertools import count
from random import Random
from time import monotonic
from typing import Any, Generic, TypeVar

import msgspec

from .. import contract
from .config import USUAL_TIMEOUT, NodeConfig
from .disk import DataFolder, LogPartition
from .events import NodeEventLog
from .metrics import NodeMetrics
from .request import ForwardRequest, HttpError
from .timers import TimerTable

C = TypeVar("C", bound=contract.BaseCore[Any])
Done = Callable[[contract.Reply | contract.Refusal], None]
"""Takes the answer to a call."""
Line = dict[str, Any]
Describe = Callable[[Any, Sequence[Any]], Iterable[Line]]

_STATUS = {
    contract.RefusalReason.INVALID: 409,
    contract.RefusalReason.BUSY: 503,
    contract.RefusalReason.UNKNOWN: 504,
}
_pack = msgspec.msgpack.Encoder().encode
_unpack = msgspec.msgpack.Decoder().decode
_Deferred = tuple[Callable[[Any], None], Any]


class CoreDriver:
    """Group commit: the events of one turn of the loop share a write, and their effects wait.

    The write blocks the loop. Whatever arrives meanwhile forms the next group.
    """

    def __init__(
        self,
        config: NodeConfig,
        disk: DataFolder,
        events: NodeEventLog,
        metrics: NodeMetrics,
        send: Callable[[str, str, bytes], None],
    ) -> None:
        """`send` takes the name of the sending core, the receiver, and the encoded message."""
        self.loop = asyncio.get_running_loop()
        self.disk = disk
        self.events = events
        self.send = send
        self.random = Random(None if config.seed is None else f"{config.seed} {config.name}")
        self.tick = config.timeout / USUAL_TIMEOUT / 1000
        """The seconds in one millisecond of the cores."""
        self.ended: asyncio.Future[BaseException | None] = self.loop.create_future()
        self.timers = TimerTable[tuple["HostedCore[Any]", Hashable]](
            lambda key: self.guarded(key[0].handle, contract.TimedOut(key[1]))
        )
        self._stall = config.timeout / 4
        self._metrics = metrics
        self._waiting: list[_Deferred] = []
        self._is_due = False
        self._tasks: set[asyncio.Task[Any]] = set()

    def end(self, error: BaseException | None) -> None:
        """Stop for good: after an error, a core's state may be ahead of its records."""
        if not self.ended.done():
            self.ended.set_result(error)
            for task in self._tasks:
                task.cancel()

    def guarded(self, function: Callable[..., object], *arguments: Any) -> None:
        """Call a function, and stop the node if it raises."""
        try:
            if not self.ended.done():
                function(*arguments)
        except Exception as error:  # noqa: BLE001 - the node's main task raises it
            self.end(error)

    def spawn(self, work: Coroutine[Any, Any, object]) -> asyncio.Task[Any]:
        """Run outside work, and stop the node if it raises."""
        task = self.loop.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        task.add_done_callback(lambda _: None if task.cancelled() else self.guarded(task.result))
        return task

    def defer(self, work: list[_Deferred]) -> None:
        """Add effects to the group. Lines alone need no write of their own: nothing leaves."""
        self._waiting += work
        if not self._is_due and (work or self.disk.must_force):
            self._is_due = True
            self.loop.call_soon(self.guarded, self.commit)

    def commit(self) -> None:
        """Write the group's lines and records, then carry out its other effects."""
        group = self._waiting
        self._waiting = []
        self._is_due = False
        log = self.disk.log
        began = monotonic()
        forces = self.disk.must_force and log.unforced > 0
        self.disk.must_force = False
        self.events.write(log.writes + forces)
        if forces:
            log.force()
            self.disk.history.note_write()
            self._metrics.syncs.observe(monotonic() - began)
        for carry_out, effect in group:
            carry_out(effect)
        # A node that has not listened, as during a large snapshot, must not blame its peers.
        if (seconds := monotonic() - began) > self._stall:
            self.timers.put_off(seconds)

    def close(self) -> None:
        """Release the files. Records that were never forced are dropped, as in a crash."""
        self.disk.log.abandon()
        self.events.close()
        self.disk.peer_marks.close()


class HostedCore(Generic[C]):
    """A core that runs on this node. `NodeRuntime.host` creates one."""

    def __init__(self, driver: CoreDriver, kind: type[C], setup: contract.NodeSetup) -> None:
        self.name = setup.name
        """The node's name, or NODE/PART for a further core of the node."""
        self.on_effect: Callable[[Any], Coroutine[Any, Any, object] | None] = lambda _: None
        """Takes the protocol's own effects, in order and after the write. A coroutine that it
        returns runs as a task."""
        self.describe: Describe = self._describe
        """Gives the event log's lines for an event and its effects, right after the step."""
        self.delay: Callable[[Any], float] = lambda _: 0
        """Gives the seconds for which to hold a `Send` back. Later messages overtake it."""
        self.clock_step = 1
        """The milliseconds that must pass before the core is told the time again."""
        self.admits: Callable[[Any], bool] = lambda _: True
        """Says if the core is to get a message. If not, the message counts as lost."""
        self._driver = driver
        self._part = setup.name.partition("/")[2]
        self._calls: dict[Hashable, Done] = {}
        self._ids = count()
        self._now = int(monotonic() / driver.tick)
        self.journal = kind.interface.journal(LogPartition(driver.disk, self._part))
        setup = replace(setup, now=self._now, nonce=secrets.randbits(63))
        self.core = kind.open(setup, self.journal.load())

    def handle(self, event: object) -> None:
        """Give the core an event. Raises the core's ProtocolError."""
        now = int(monotonic() / self._driver.tick)
        if self.core.interface.clock and now >= self._now + self.clock_step:
            self._now = now
            self.step(contract.Clock(now))
        self.step(event)

    def step(self, event: object) -> None:
        """Give the core an event without telling it the time."""
        driver = self._driver
        try:
            effects = tuple(self.core.handle(event))
        except Exception as error:
            if not isinstance(error, contract.ProtocolError):
                driver.end(error)
            raise
        if effects or type(event) is not contract.Clock:
            driver.guarded(self._note, event, effects)

    def call(self, request: object, done: Done) -> Hashable:
        """Make a request. `done` gets the answer after the write. Returns the call's id."""
        self._calls[number := next(self._ids)] = done
        self.handle(contract.Call(number, request))
        return number

    async def ask(self, request: object) -> Any:
        """Make a request and return its result. Raises the HttpError that fits a refusal."""
        answered: asyncio.Future[contract.Reply | contract.Refusal] = (
            self._driver.loop.create_future()
        )
        number = self.call(
            request, lambda one: None if answered.done() else answered.set_result(one)
        )
        try:
            answer = await answered
        finally:
            if self._calls.pop(number, None):
                self._driver.guarded(self.handle, contract.Cancel(number))
        if isinstance(answer, contract.Refusal):
            raise error_for(answer)
        return answer.result

    def timed(self, describe: Describe) -> Describe:
        """Add to each line the `core`'s name, and in microseconds its `tick` and its `lag`.

        The lag is the time since the core was told the time. A log map needs both to check leases.
        """

        def lines(event: Any, effects: Sequence[Any]) -> Iterable[Line]:
            tick = self._driver.tick * 1e6
            for line in describe(event, effects):
                lag = int(monotonic() * 1e6 - self._now * tick)
                yield {**line, "core": self.name, "tick": tick, "lag": lag}

        return lines

    def stop(self) -> None:
        """Cancel the core's timers."""
        self._driver.timers.cancel_if(lambda key: key[0] is self)

    def receive(self, sender: str, data: bytes) -> None:
        """Give the core an encoded message. Raises a ProtocolError or msgspec's DecodeError."""
        codec = self.core.interface.codec
        message = codec.decode(data) if data[:1] == b"[" else codec.from_plain(_unpack(data))
        if self.admits(message):
            self.handle(contract.Received(sender, message))

    def _note(self, event: object, effects: Sequence[Any]) -> None:
        for line in self.describe(event, effects):
            self._driver.events.add(line)
        records: list[object] = []
        work: list[_Deferred] = []
        for effect in effects:
            if isinstance(effect, contract.Send):
                work.append((self.send, effect))
            elif isinstance(effect, (contract.Persist, contract.Discard)):
                records.append(effect)
            # Timers do not wait for the write: a cancelled one must not expire meanwhile.
            elif isinstance(effect, contract.SetTimer):
                duration = self._driver.random.uniform(*self.core.duration(effect))
                self._driver.timers.set((self, effect.timer), duration * self._driver.tick)
            elif isinstance(effect, contract.CancelTimer):
                self._driver.timers.cancel((self, effect.timer))
            else:
                work.append((self._carry_out, effect))
        if records:
            self.journal.write(records)
        self._driver.defer(work)

    def send(self, effect: Any) -> None:
        """Carry out a `Send` whose records are durable."""
        codec = self.core.interface.codec
        try:
            data = _pack(codec.to_plain(effect.message))
        except (OverflowError, UnicodeError):  # MessagePack holds less than JSON.
            data = codec.encode(effect.message)
        if seconds := self.delay(effect):
            self._driver.loop.call_later(seconds, self._driver.send, self._part, effect.to, data)
        else:
            self._driver.send(self._part, effect.to, data)

    def _carry_out(self, effect: Any) -> None:
        if isinstance(effect, (contract.Reply, contract.Refusal)):
            if done := self._calls.pop(effect.id, None):
                done(effect)
        elif isinstance(effect, contract.FollowUpEffect):
            self.handle(effect.event)
        elif work := self.on_effect(effect):
            self._driver.spawn(work)

    def _describe(self, event: Any, effects: Sequence[Any]) -> Iterable[Line]:
        line: Line = {"core": self._part} if self._part else {}
        if isinstance(event, contract.Received):
            line["sender"] = event.sender
            line["message"] = event = event.message
        else:
            line["parameters"] = event = (
                event.request if isinstance(event, contract.Call) else event
            )
        line["sent"] = [
            {"to": one.to, "type": type(one.message).__name__, "message": one.message}
            for one in effects
            if isinstance(one, contract.Send)
        ]
        return [{"event": type(event).__name__, **line, "state": self.core.report()}]


def error_for(refusal: contract.Refusal) -> HttpError:
    """The error that tells a client of a core's refusal."""
    if refusal.reason is contract.RefusalReason.NOT_LEADER:
        return ForwardRequest(refusal.leader)
    return HttpError(_STATUS[refusal.reason], refusal.message)
