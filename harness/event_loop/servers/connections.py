"""The connections of a run to real servers. Each round trip is a point, and takes no virtual time.

Only one request is at work in the servers at a time. All others are answered or wait for something,
so the order of the requests decides the run.
"""

from __future__ import annotations

import asyncio
import math
from collections import deque
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from contextvars import Context
from dataclasses import dataclass, replace
from enum import Enum
from functools import partial
from typing import Any, Protocol

from quorate.support.omissions import OmissionKind

from ...outside import note_omission
from ...servers.contract import Address, Request, Server, Unschedulable
from ...servers.protocols import WireProtocol
from ...user_errors import place
from ..frames import responsible_line
from ..hosts import running_actor
from ..resources import Point, PointKind, Resource, RunProfile
from ..scheduler import HostDied, PendingEvent, Scheduler, TaskGroup, here
from ..threaded import threads
from ..threaded.tracing import untraced

__tracebackhide__ = True  # for pytest

SERVERS = "servers"
_MOST_ABANDONED = 24  # Beyond that, the pools of many lives would use up the server's connections.
_NOBODY = object()


class Client(Protocol):
    """The program's end of a connection."""

    def deliver(self, data: bytes) -> None:
        """Let bytes arrive."""

    def hang_up(self) -> None:
        """End the stream."""


@dataclass(eq=False, slots=True)
class RoundTrip:
    """A request, with the name of the task or thread that made it, and the program's line."""

    request: Request
    actor: str
    file: str = ""
    line: int = 0
    is_repeat: bool = False
    """True if the driver has sent it again by itself, after its answer was lost."""
    is_observers: bool = False
    """True if it only serves to read the state for a comparison with the spec."""

    @property
    def place(self) -> str:
        """The line for people."""
        return place(self.file, self.line) if self.file else "in a library"


class Happening(Enum):
    """The kinds of entry in a run's log."""

    ANSWERED = "answered"
    WAITS = "waits"
    ANSWER_LOST = "answer lost"
    DROPPED = "dropped"  # within a transaction or a request, so that the server rolls back


@dataclass(slots=True)
class LogEntry:
    """Something that has happened on a connection, at a virtual time."""

    kind: Happening
    time: float
    connection: ServerConnection
    trip: RoundTrip | None = None
    blockers: tuple[ServerConnection, ...] = ()
    is_in_transaction: bool = False


class Gatekeeper(Protocol):
    """Can stop a request before it arrives, and the answer to a commit."""

    def __call__(
        self, connection: ServerConnection, trip: RoundTrip, *, blocks: bool
    ) -> TaskGroup | None:
        """Return a gate, which is closed while it is `held`; None lets it pass."""


class _OutsideRun:
    """Like `unscheduled`, and ends the run on Unschedulable. A generator takes thrice as long."""

    def __init__(self, scheduler: Scheduler) -> None:
        self._scheduler = scheduler
        self._outer = here.scheduler

    def __enter__(self) -> None:
        here.scheduler = None

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        here.scheduler = self._outer
        if isinstance(error, Unschedulable):
            self._scheduler.escape(str(error))


class ServerConnections(Resource):
    """The connections of one run. A server is another machine, and takes everything back."""

    name = SERVERS
    profile = RunProfile(
        cost=20,
        points=frozenset(
            {PointKind.WRITE, PointKind.COMMIT, PointKind.ROUND_TRIP, PointKind.ANSWER}
        ),
    )

    def __init__(self, loop: Any) -> None:
        self.loop = loop
        self.scheduler: Scheduler = loop.scheduler
        self.open: list[ServerConnection] = []
        self.log: list[LogEntry] = []
        self.loses_answer: Callable[[ServerConnection, RoundTrip], bool] = lambda *_: False
        """Is asked after each commit. If it says so, the connection breaks before the answer."""
        self.on_request: list[Callable[[ServerConnection, RoundTrip], None]] = []
        """Each is told of a request before it leaves, in the task or thread that makes it."""
        self.sweep: Callable[[], bool] = bool
        """Takes what native code has written or closed unnoticed. True if there was anything."""
        self.gate: Gatekeeper | None = None
        self.is_used = False
        self.observer: object = _NOBODY
        """The task or the thread that is reading the state."""
        self._does_observer_wait = True
        self._servers: dict[Address, Server] = {}
        self._timer: asyncio.TimerHandle | None = None
        self._deadline = math.inf

    def connect(self, protocol: WireProtocol, address: Address, client: Client) -> ServerConnection:
        """Begin a connection."""
        if (stepwise := self.loop.threads.stepwise) is not None:
            stepwise.watches[self._poll] = None
        else:
            self.scheduler.watches[self._watch] = None
        with self.really():
            if address not in self._servers:
                self._servers[address] = protocol(address, self.scheduler)
            connection = ServerConnection(self, self._servers[address], client)
        self.open.append(connection)
        if not self.is_used:
            self.is_used = True
            self.profile.note()
        return connection

    @contextmanager
    def observing(self) -> Iterator[None]:
        """Read the state. That gives no connection to a host, and takes none away."""
        outer = self.observer
        events = self.scheduler.digest
        self.observer = running_actor()
        try:
            yield
        finally:
            self.observer = outer
            self._does_observer_wait = events != self.scheduler.digest

    @contextmanager
    def peeking(self) -> Iterator[None]:
        """Read the state in the middle of a step, and leave no mark on the run.

        Raises BlockingIOError while the code is in a transaction: the observer might wait for its
        locks, or share its connection. Nor can an observer that awaits be broken off safely.
        """
        in_use = (x for x in self.open if x.session.is_in_transaction and not x.is_observers)
        if self._does_observer_wait or any(in_use):
            raise BlockingIOError
        logged = len(self.log)
        try:
            with self.loop.threads.peeking(), self.observing():
                yield
        finally:
            self.log[logged:] = (
                x for x in self.log[logged:] if not (x.trip and x.trip.is_observers)
            )

    def disown(self, host: TaskGroup) -> None:
        """Let the connections that a host has used so far survive it, unless it uses them again."""
        for connection in self.open:
            if connection.host is host:
                connection.host = None

    def really(self) -> _OutsideRun:
        """Talk to the servers, outside the run."""
        return _OutsideRun(self.scheduler)

    def settle(self) -> None:
        """Let the servers work until each request is answered, or waits."""
        while any(connection.advance() for connection in [*self.open]):
            pass
        deadlines = [connection.session.deadline for connection in self.open]
        self._deadline = min(deadlines, default=math.inf)

    def _poll(self) -> float:
        """Do what is due, and return the time at which to look again."""
        if self.sweep() or self._deadline <= self.scheduler.now:
            self.settle()
            return self.scheduler.now
        return self._deadline

    def _watch(self) -> float:
        """While the loop turns, a server's deadline is a timer: it does not keep the loop busy."""
        due = self._poll()
        if self._timer is not None and (self._timer.cancelled() or self._timer.when() != due):
            self._timer.cancel()
            self._timer = None
        is_turning = not (self.loop.threads.is_main_waiting or self.loop.threads.is_plain)
        if not is_turning or not self.scheduler.now < due < math.inf:
            return due
        self._timer = self._timer or self.loop.call_at(due, int, context=Context())
        return math.inf

    def end(self) -> None:
        """Close all connections, and give back the databases."""
        for connection in [*self.open]:
            connection.detach()
        with self.really():
            while self._servers:
                self._servers.popitem()[1].end()

    def abort(self, host: TaskGroup) -> None:
        """Drop the host's connections. Those that wait go first, or they would get their locks."""
        owned = [connection for connection in self.open if connection.belongs_to(host)]
        for connection in sorted(owned, key=lambda owned: not owned.session.is_waiting):
            connection.drop()
        abandoned = [connection for connection in self.open if connection.is_abandoned]
        for connection in abandoned[:-_MOST_ABANDONED]:
            connection.break_off()
        self.settle()


class ServerConnection:
    """One connection. It belongs to the host that has used it last."""

    def __init__(self, connections: ServerConnections, server: Server, client: Client) -> None:
        self._connections = connections
        self._scheduler = connections.scheduler
        self._hosts = connections.loop.hosts
        self._client = client
        self.server = server
        self.session = server.session()
        self.host: TaskGroup | None = None
        self.user: Any = None
        """The task or the thread that has used it last."""
        self.is_open = True
        self.has_points = True
        self.is_abandoned = False
        """True if nothing has used it since its host crashed."""
        self.is_observers = False
        """True if it was last used to read the state."""
        self._actor = ""
        self._blocks = True
        self._unanswered = 0
        self._arrived = deque[RoundTrip]()
        self._running: RoundTrip | None = None
        self._answered: RoundTrip | None = None
        self._blockers: tuple[ServerConnection, ...] | None = None
        self._in_flight = {"request": 0, "answer": 0}

    def belongs_to(self, host: TaskGroup) -> bool:
        """True if a crash of a host drops it."""
        is_declared = self.host is not None and self.host.is_called
        return self.host is host or (not is_declared and getattr(self.user, "group", None) is host)

    @untraced
    def send(self, data: bytes, *, blocks: bool) -> None:
        """Take bytes from the program, in the task or thread that sends them.

        If that `blocks` until the answer, it may be overtaken or die here. Raises HostDied.
        """
        self.is_observers = running_actor() is self._connections.observer
        if not self.is_observers:
            self._claim(blocks=blocks)
        self._actor = threads.actor()
        self._blocks = blocks
        self.is_abandoned = False
        with self._connections.really():
            requests = self.session.requests(data) if self.is_open else ()
        self._unanswered += len(requests)
        for request in requests:
            request.is_point &= self.has_points
            request.is_urgent = self.is_observers
            trip = RoundTrip(request, self._actor, is_observers=self.is_observers)
            trip.file, trip.line = responsible_line(running_actor())
            for observe in () if self.is_observers else self._connections.on_request:
                observe(self, trip)
            if blocks and self.is_observers:
                self._arrive(trip)
            elif blocks and request.is_point and self._scheduler.ending is None:
                self._exchange(trip)
            else:
                self._transfer("request", trip, partial(self._arrive, trip))

    def _claim(self, *, blocks: bool) -> None:
        """Give it to the host whose code runs. Nothing that a dead host sends arrives."""
        host = self._hosts.owner(SERVERS)
        if host is not None and host.dead:
            self.sever()
            if blocks:
                raise HostDied
        self.host = host
        self.user = running_actor()

    def _exchange(self, trip: RoundTrip) -> None:
        """Make a round trip for code that blocks."""
        try:
            if not self._stops_at_gate(trip):
                self._give_way(trip)
                self._announce(PointKind.WRITE, "before a request to", trip)
            self._arrive(trip)
            if trip.request.commits and not self._stops_at_gate(trip):
                self._announce(PointKind.COMMIT, "after a commit to", trip)
        except BaseException:  # The driver would wait for an answer while it is unwound.
            self.sever()
            raise

    def _gate(self, trip: RoundTrip) -> TaskGroup | None:
        keeper = self._connections.gate
        if keeper is None or trip.is_observers or not trip.request.is_point:
            return None
        return keeper(self, trip, blocks=self._blocks)

    def _stops_at_gate(self, trip: RoundTrip) -> bool:
        """Wait until a gate opens, or the loop's thread needs this one. False if there is none."""
        if (gate := self._gate(trip)) is None:
            return False
        others = threads.local.threads
        threads.wait(self._scheduler, lambda: not gate.held or others.is_main_waiting, None)
        return True

    def _give_way(self, trip: RoundTrip) -> None:
        thread = threads.local.thread
        is_service = threads.local.threads.service is not None
        if thread is not None and not is_service:
            thread.pause(f"reaches {self.server.name} ({trip.place})")
        elif thread is not None or not is_service:
            threads.local.threads.point(is_moment=False)

    def _announce(self, kind: PointKind, when: str, trip: RoundTrip) -> None:
        if self.host is not None:
            text = f"{when} {self.server.name} ({trip.place})"
            self._hosts.announce(self.host, Point(kind, SERVERS, text))

    def _transfer(self, what: str, trip: RoundTrip | None, action: Callable[[], None]) -> None:
        """Let a request or an answer arrive. For code that awaits, that is an event."""
        is_event = trip is not None and trip.request.is_point and not self._blocks
        if not (is_event or self._in_flight[what]):
            action()
            return
        group = threads.current_group() if what == "request" else None
        if trip is not None and is_event and (what == "request" or trip.request.commits):
            group = self._gate(trip) or group
        if trip is None:
            self._issue(what, self._actor, what, action, group)
        else:
            self._issue(what, trip.actor, f"{what} ({trip.place})", action, group)

    def _push(self, message: bytes) -> None:
        """Let something arrive that answers no request, as a message to a subscriber."""
        deliver = partial(self._client.deliver, message)
        if self._blocks or self.is_observers:
            if not (self.is_observers or self.session.has_ended):
                note_omission(OmissionKind.PROMPT_MESSAGES.of(self.server.name))
            self._transfer("answer", None, deliver)
        else:
            self._issue("answer", self._actor, "message", deliver, None)

    def _issue(
        self, what: str, actor: str, title: str, action: Callable[[], None], group: TaskGroup | None
    ) -> None:
        """Begin an event, behind the others in its direction."""

        def arrive() -> None:
            self._in_flight[what] -= 1
            action()

        self._in_flight[what] += 1
        key = self._scheduler.numbered(f"{actor} {what} ")
        text = f"{actor}'s {self.server.name} {title} arrives"
        self._scheduler.issue(PendingEvent(key, actor, text, arrive, (self, what), group))

    def _arrive(self, trip: RoundTrip) -> None:
        self._connections.sweep()
        if self.is_open and (trip.is_observers or self.host is None or not self.host.dead):
            self._arrived.append(trip)
            self.advance()
            self._connections.settle()

    def advance(self) -> bool:
        """Let the server work for this connection. Return True if others may notice that."""
        session = self.session
        is_broken = False
        output = b""
        with self._connections.really():
            try:
                if self._running is None and self._arrived:
                    self._running = self._arrived.popleft()
                    session.begin(self._running.request)
                output = session.advance()
            except OSError:
                is_broken = True
        trip = self._running
        has_changed = trip is not None and not is_broken and self._follow(trip)
        if output and trip is None:
            self._push(output)
        elif output and self.is_open:
            self._transfer("answer", trip, partial(self._client.deliver, output))
        if is_broken or session.has_ended:
            self.break_off()
        return has_changed or not self.is_open

    def _follow(self, trip: RoundTrip) -> bool:
        """Log what has become of the running request. Return False if that is nothing new."""
        for omission in trip.request.omissions:
            note_omission(omission, trip.place)
        if self.session.is_waiting:
            others = self._connections.open
            blockers = tuple(other for other in others if other.session in self.session.blockers)
            if blockers == self._blockers:
                return False
            self._blockers = blockers
            self._log(Happening.WAITS, trip)
            return True
        self._running = None
        self._answered = trip
        self._blockers = None
        self._unanswered -= 1
        if trip.request.is_point or trip.request.has_failed or trip.request.commits:
            self._log(Happening.ANSWERED, trip)
        if trip.request.commits and self._connections.loses_answer(self, trip):
            self._log(Happening.ANSWER_LOST, trip)
            self.break_off()
        return True

    def _log(self, kind: Happening, trip: RoundTrip | None = None) -> None:
        entry = LogEntry(kind, self._scheduler.now, self, trip, self._blockers or ())
        entry.is_in_transaction = self.session.is_in_transaction
        self._connections.log.append(entry)

    @property
    def is_idle(self) -> bool:
        """True if the client neither waits for an answer nor is in a transaction."""
        return not (self._unanswered or self._in_flight["answer"] or self.session.is_in_transaction)

    @untraced
    def close(self) -> None:
        """Note that the program has closed its end. What it has sent still arrives."""
        if not any(host.dead for host in (self.host, getattr(self.user, "group", None)) if host):
            self._transfer("request", None, self.sever)

    def cancel(self) -> None:
        """Cancel the statement that was sent last, if it waits. The session must know how."""

        def arrive() -> None:
            if self.is_open:
                with self._connections.really(), suppress(OSError):
                    self.session.cancel()  # type: ignore[attr-defined]
                self._connections.settle()

        self._transfer("request", None, arrive)

    def drop(self) -> None:
        """Lose all that it holds. If idle it stays usable, since a global pool outlives a crash."""
        if not (self.is_idle or self.is_observers):
            self.break_off()
            return
        self.host = None
        self.user = None
        self.is_abandoned = True
        with self._connections.really(), suppress(OSError):
            self.session.forget()

    def sever(self) -> None:
        """End it at both ends, and let those go on that have waited for it."""
        self.break_off()
        self._connections.settle()

    def break_off(self) -> None:
        """End it at both ends. The caller lets the others `settle`."""
        if self.is_open:
            self._run_sequel()
            if self.session.is_in_transaction or self.session.is_waiting:
                self._log(Happening.DROPPED)
            self.detach()
            self._transfer("answer", None, self._client.hang_up)

    def _run_sequel(self) -> None:
        """Let the server finish what needs no word from the client. The answer reaches nobody."""
        last = self._answered
        if last is None or last.request.sequel is None or last.request.has_failed:
            return
        if self._running or self.session.has_ended or self._scheduler.ending is not None:
            return
        trip = replace(last, request=last.request.sequel)
        with self._connections.really(), suppress(OSError):
            self.session.begin(trip.request)
            self.session.advance()
        for omission in trip.request.omissions:
            note_omission(omission, trip.place)
        if not self.session.is_waiting:
            self._log(Happening.ANSWERED, trip)

    def detach(self) -> None:
        """End it at the server."""
        self.is_open = False
        self._connections.open.remove(self)
        with self._connections.really():
            self.session.close()
