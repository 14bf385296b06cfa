"""One life of a node: it runs until it rests after each event, and ends in a crash."""

from __future__ import annotations

import atexit
import errno
import os
import pickle
import random
import shutil
import sqlite3
import struct
import sys
import threading
import warnings
from asyncio import IncompleteReadError, futures
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path
from typing import Any

from quorate.language.base.attributes import replaced
from quorate.support.errors import UsageError
from quorate.support.stalls import abandon_thread

from ...event_loop.frames import caller
from ...event_loop.loop import SimulatedLoop
from ...event_loop.resources import Point, PointKind
from ...event_loop.schedule import FORGET, Schedule, ScheduleDecision
from ...event_loop.scheduler import (
    NEVER,
    SLACK,
    AbortKind,
    AbortReason,
    DelayChooser,
    HostDied,
    RunAborted,
    TaskGroup,
    unscheduled,
)
from ...event_loop.threaded import threads
from ...user_errors import BUGS
from .. import hangs
from ..base import ClientRequest, FreeNode, introduce
from ..events import ClientAnswer, ClusterSetup, EventKind, NodeEvent, Outgoing, Reaction
from ..output import NodeOutput
from ..panics import glue_error, is_glue_mistake, panic_text
from .calls import NodeCalls
from .folders import NodeFolders
from .imports import PrivateModules
from .jobs import NodeJobs
from .network import ClusterNetwork, HostNetwork
from .polling import TimeSlices
from .work import SlowWork

TIMER = "timer"
"""The name of a node's earliest timer, sleep or time-out."""
MOST_TURNS = 100_000
"""The turns of loops and threads, and the sends and writes, that one event may take."""
_WALL = 1_800_000_000
_MONOTONIC = 100_000
_NETWORK_ERRORS = (ConnectionError, TimeoutError)
_PARSING_ERRORS = (EOFError, ValueError, struct.error, pickle.UnpicklingError)


def _ends_connection(event: NodeEvent) -> bool:
    is_without_data = event.message is not None and isinstance(event.message.content, str)
    return is_without_data or event.kind is EventKind.DISCONNECT


class NodeLife:
    """A node from a start to its crash, on a run of the event loop of its own."""

    def __init__(
        self,
        *,
        node_class: type[FreeNode],
        name: str,
        restarts: int,
        setup: ClusterSetup,
        network: ClusterNetwork,
        folder: Path,
        modules: PrivateModules,
    ) -> None:
        self._node_class = node_class
        self._name = name
        self._restarts = restarts
        self._setup = setup
        self._network = network
        self._folder = folder
        self._folders = NodeFolders(folder)
        self._remains = folder.with_name(f"{name}.remains")
        self._modules = modules
        self._output = NodeOutput(is_shown=setup.options.prints)
        self._event = NodeEvent(EventKind.START, name, 0)
        self._reaction = Reaction()
        self._mistake: UsageError | None = None
        self._work = SlowWork()
        self._has_lost_connection = False
        """True if a connection has ended in this event, or while work was under way until now."""
        self._has_failed_write = False
        self._is_over = False
        """True once nothing counts that its code still does."""
        self.unretrieved: list[str] = []
        """Names the exceptions that lie in the futures of the node, while it is up."""
        chance = random.Random(f"{setup.seed} {name} {restarts}")
        schedule = Schedule(seed=chance.getrandbits(62), wall=_WALL, monotonic=_MONOTONIC)
        self._random = chance.getstate()
        self._host = TaskGroup(name)
        run = SimulatedLoop(DelayChooser(schedule), partial(HostNetwork, network, name, self._send))
        run.scheduler.fault_free = True
        run.threads.patience = hangs.PATIENCE
        run.threads.hook = threading.__excepthook__
        run.threads.on_work = self._work.take_time
        run.on_error = self._raised
        run.stored.is_excused = self._survives
        run.drivers.on_grpc = self._refuse_grpc
        run.hosts.owner = lambda _: self._host
        run.hosts.on_point = lambda _, point: self._before_write(point)
        run.databases.watch(is_on=True)
        run.files.is_on = True
        run.files.names_lines = False
        run.files.guard = self._guard
        self._slices = TimeSlices(run.scheduler)
        run.scheduler.on_poll = self._slices.charge
        run.files.disk.load(str(folder), run.files.disk.root(str(folder.parent)))
        self._run = run
        self._jobs = NodeJobs(run)
        self._calls = NodeCalls(run, self._host, self._fail)

    def _make_node(self) -> Any:
        node = self._modules.own_class(self._node_class)()
        introduce(node, self._name, self._setup)
        node.addresses = dict(self._network.addresses)
        node.address = node.addresses[self._name]
        node.peer_addresses = [node.addresses[peer] for peer in node.peers]
        node.folder = self._folder
        return node

    @contextmanager
    def _as_process(self) -> Iterator[None]:
        """Give the node what a process has for itself."""
        callers_random = random.getstate()
        random.setstate(self._random)
        try:
            with (
                self._output,
                warnings.catch_warnings(action="ignore"),  # The caller may make errors of them.
                self._modules.installed(),
                self._folders.entered(),
                replaced(sys.modules["_signal"], "signal", lambda *_: 0),
                replaced(atexit, "register", lambda function, *_, **__: function),
                replaced(threading, "excepthook", threading.__excepthook__),
                replaced(os, "_exit", self._exit),
                replaced(futures, "wrap_future", self._jobs.wrap_future),
            ):
                yield
        finally:
            self._random = random.getstate()
            random.setstate(callers_random)

    # -- an event ----------------------------------------------------------------------------------

    def handle(self, event: NodeEvent) -> Reaction:
        """Let the node react. Raises UsageError."""
        self._event = event
        reaction = self._reaction = Reaction()
        self._has_lost_connection &= self._work.is_under_way
        self._has_lost_connection |= _ends_connection(event)
        self._work.begin_event(event, reaction)
        crashes = event.cut is not None or event.kind is EventKind.CRASH
        with self._as_process(), self._run.entered(), suppress(RunAborted):
            if event.kind is not EventKind.CRASH:
                self._begin(event)
                self._run_until_rest()
            if not (crashes or self._is_over):
                self._report()
        self._raise_mistake()
        if self._run.files.disk.unsynced and not self._setup.options.cuts_power:
            self._run.files.disk.settle(lambda _: True)  # Each write looks at all unsynced ones.
        has_stopped = self._has_failed_write and event.kind is EventKind.CRASH
        if (crashes and not self._is_over) or has_stopped:
            self._crash()
        if self._host.dead:
            self.close()
            shutil.rmtree(self._folder)
            self._remains.rename(self._folder)
        return reaction

    def _begin(self, event: NodeEvent) -> None:
        scheduler = self._run.scheduler
        scheduler.now = max(scheduler.now, scheduler.began + event.now / 1000)
        self._slices.begin_event()
        if event.kind is not EventKind.TIMEOUT:
            self._slices.note_activity()
        match event.kind:
            case EventKind.START:
                self._calls.start(self._make_node)
            case EventKind.DELIVER:
                self._network.deliver(event.message)
            case EventKind.TIMEOUT if event.timer == TIMER:
                scheduler.now = max(scheduler.now, scheduler.wake_at + SLACK)
            case EventKind.REQUEST if event.request is not None:
                self._calls.request(ClientRequest(event.request, self._answer))
            case EventKind.DISCONNECT:
                self._network.hosts[self._name].disconnect(event.peer)

    def _run_until_rest(self) -> None:
        run = self._run
        last_turn = run.turns + MOST_TURNS
        passes = 0
        while run.turns + passes < last_turn:
            passes += 1
            run.scheduler.complete()
            if run.threads.running is not None:  # It hangs.
                raise RunAborted
            if run.scheduler.wake_at > run.scheduler.now:
                run.find_unretrieved(BUGS)
                self._jobs.find_unretrieved()
                return
        busy = ", ".join(run.waiting())
        raise UsageError(f"{self._name} never rests: it must wait for a socket or a timer: {busy}")

    def _report(self) -> None:
        scheduler = self._run.scheduler
        self._reaction.state = self._calls.state(is_busy=self._work.is_under_way)
        self.unretrieved = self._run.left_unretrieved()  # An excuse may hold only in this event.
        seconds = scheduler.wake_at - scheduler.began - self._event.now / 1000
        self._reaction.timers[TIMER] = round(seconds * 1000, 3) if seconds < NEVER else None

    def _send(self, outgoing: Outgoing) -> None:
        is_by_code = threads.local.thread is not None and not self._host.dead
        if is_by_code and isinstance(outgoing.message.content, bytes):
            self._pass_point()
        if not self._is_over:
            self._reaction.sent.append(outgoing)

    def _answer(self, answer: ClientAnswer) -> None:
        if not self._is_over:
            self._reaction.answers.append(answer)

    def _pass_point(self) -> None:
        """Count a write or a send. Raises HostDied if the node crashes before it."""
        cut = self._event.cut
        if self._reaction.points >= MOST_TURNS:
            self._fail(UsageError(f"{self._name} sends or writes without end ({caller()})"))
        if not self._is_over and cut is not None and self._reaction.points >= cut.effects:
            self._crash()
        if self._is_over:
            raise HostDied
        self._reaction.points += 1
        self._slices.note_activity()

    def _before_write(self, point: Point) -> None:
        """Raises HostDied if the node crashes before a point, and the disk's error if it fails."""
        self._pass_point()
        if not self._reaction.write_fails(self._event):
            return
        self._has_failed_write = True
        if point.kind is PointKind.COMMIT:
            raise sqlite3.OperationalError("database or disk is full")
        number = errno.EIO if point.kind is PointKind.SYNC else errno.ENOSPC
        raise OSError(number, os.strerror(number))

    def _guard(self, path: str, folder: int | None) -> None:
        """End the test before the node changes a file that is not its own. Raises HostDied."""
        if folder is not None:
            disk = self._run.files.disk
            inode = disk.find(os.fstat(folder))
            path = os.path.join(disk.paths().get(inode, "/...") if inode else "/...", path)
        if not self._folders.may_write(path):
            what = f"{self._name} tries to write {path}, which other nodes and runs would see"
            self._fail(UsageError(f"{what} ({caller()}): keep its files in `self.folder`"))
            raise HostDied

    def _refuse_grpc(self) -> None:
        """End the test before gRPC opens real sockets. Raises HostDied."""
        self._fail(
            UsageError(
                f"{self._name} uses gRPC ({caller()}), whose sockets, threads and timers are in "
                "native code that Quorate cannot control\n"
                "replace the transport in the test, as `quorate manual own-raft` shows"
            )
        )
        raise HostDied

    # -- exceptions --------------------------------------------------------------------------------

    def _raised(self, error: BaseException) -> None:
        """Judge an exception that has ended a callback, a task or a thread."""
        if not self._survives(error):
            self._fail(error, is_fatal=False)

    def _survives(self, error: BaseException) -> bool:
        """True for the usual ends of a broken connection's handler, and after a failed write."""
        if self._has_failed_write:
            return True
        if any(kind.__name__ in self._setup.options.survives for kind in type(error).__mro__):
            return True
        if isinstance(error, _PARSING_ERRORS):
            return self._has_lost_connection or isinstance(error, IncompleteReadError)
        is_closed = isinstance(error, OSError) and error.errno in (errno.ENOTCONN, errno.EBADF)
        return is_closed or isinstance(error, _NETWORK_ERRORS)

    def _exit(self, status: int) -> None:
        self._fail(SystemExit(f"os._exit({status}) ({caller()})"))
        raise HostDied

    def _fail(self, error: BaseException, *, is_fatal: bool = True) -> None:
        if self._is_over or self._run.scheduler.ending is not None:
            return
        is_first_start = self._event.kind is EventKind.START and not self._restarts
        with unscheduled():
            if is_first_start or is_glue_mistake(error, self._node_class):
                self._mistake = glue_error(self._name, error)
            elif is_fatal or not self._reaction.panic:
                self._reaction.panic = panic_text(error, self._output.last_lines())
                self._reaction.goes_on = not is_fatal
        if is_fatal or self._mistake is not None:
            self._stop()

    def _raise_mistake(self) -> None:
        run = self._run
        if self._mistake is not None:
            raise self._mistake
        if run.scheduler.ending is not None and not self._is_over:
            raise UsageError(f"{self._name} cannot be scheduled: {run.scheduler.ending.text}")
        if run.threads.running is not None:
            raise hangs.overdue(self._name, run.threads.running.stack())

    # -- the end -----------------------------------------------------------------------------------

    def _stop(self) -> None:
        self._is_over = True
        self.unretrieved = []
        self._work.end()
        self._run.scheduler.end(AbortReason(AbortKind.STUCK, "the node is down"))

    def _crash(self) -> None:
        """Kill the node, and set its files aside: while it is unwound, mmap could change them."""
        files = self._run.files
        with unscheduled():
            self._run.hosts.crash(self._host)
            self._stop()
            if self._setup.options.cuts_power:
                kept = self._event.cut.kept if self._event.cut else 0
                exposed = files.exposed(lambda _: True)
                losses = tuple(ScheduleDecision(change.key, FORGET) for change in exposed[kept:])
                files.forget(exposed, DelayChooser(Schedule(losses)))
            self._run.network.remove_files()
            shutil.copytree(self._folder, self._remains, symlinks=True)

    def close(self) -> None:
        """End the threads and tasks, and close the files."""
        run = self._run
        if run.is_closed():
            return
        self._stop()
        with self._as_process():
            if run.threads.running is not None:
                hangs.interrupt(run.threads.running.real)
            elif not self._host.dead:
                run.hosts.crash(self._host)
            for loop in run.loops:
                loop.set_exception_handler(lambda *_: None)
            run.close()
        del threads.local.threads  # It would keep this life's objects from being finalized.
        if run.threads.alive:
            abandon_thread()
