"""The event loop: asyncio's own, with a selector that asks the scheduler."""

from __future__ import annotations

import asyncio
import errno
import gc
import math
import re
import selectors
import sys
import traceback
import warnings
import weakref
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from contextvars import Context, copy_context
from dataclasses import dataclass, replace
from operator import attrgetter
from types import CodeType
from typing import Any, Protocol

from quorate.support.omissions import OmissionKind
from quorate.support.system import POLLIN, POLLOUT

from .. import outside
from ..servers.errors import is_disconnect
from ..user_errors import STAND_INS, is_own, place
from .drivers.runs import DriverState
from .faults import FaultTargets
from .files import FileWatcher
from .frames import (
    IN_PYTHON,
    await_stack,
    function_name,
    innermost_line,
    is_pool_worker,
    line_and_library,
    program_lines,
    responsible_line,
)
from .hosts import Hosts, task_of
from .patience import Patience
from .schedule import STALL
from .scheduler import (
    NEVER,
    TASK_GROUP,
    UNSCHEDULABLE,
    AbortKind,
    AbortReason,
    Deadlocked,
    DelayChooser,
    RunAborted,
    Scheduler,
    TaskGroup,
    here,
)
from .servers.connections import ServerConnections
from .servers.descriptors import RelayedDescriptors
from .servers.faults import ServerFaults
from .servers.sockets import RelayingNetwork, is_relayed, is_remote_server, unresolved
from .set_order import NumberedFuture
from .sockets import FIRST_FD, Pollable, SimulatedNetwork, SimulatedSocket
from .sqlite.databases import SqliteDatabases
from .threaded import threads
from .threaded.waking import LoopSleep
from .unretrieved import StoredExceptions, follows_a_death, group_of, wrap_unheeding

_TURN = 10e-6
"""The time of a turn. It is added in hundreds, and only to a loop that does not rest."""
_EAGER = getattr(asyncio, "eager_task_factory", None)
_call_soon = vars(asyncio.BaseEventLoop)["_call_soon"]
_SPINNING = 2000  # turns
_NUMBER = re.compile(r"#\d+|(?<= job) \d+|(?<= thread) \d+")
"""The part of a label that tells the tasks, threads or jobs of one function apart."""


@dataclass(eq=False, slots=True)
class _Idler:
    """A call of `SimulatedLoop.idle`. `patience` is made once its task waits for a timer."""

    future: asyncio.Future[None]
    task: asyncio.Future[Any] | None
    began: float
    patience: Patience | None = None


class TimerHolder(Protocol):
    """Keeps some timers of a loop from firing, by moving them beyond `NEVER`."""

    def add(self, handle: asyncio.TimerHandle) -> None:
        """Hear of a timer that has just been set."""

    def holds(self, handle: object) -> bool:
        """True for a timer that is held."""

    @property
    def has_short_ones(self) -> bool:
        """True if some work waits for a timer that is a delay within a step."""

    def note_met(self, until: object) -> None:
        """Hear that a thread's wait with a time limit has ended by its condition."""

    def release(self) -> None:
        """Let all timers fire at their times, until the next step."""

    def resume(self) -> None:
        """Begin a step, in which no loop counts as polling yet."""

    def names(self) -> set[str]:
        """Name the kinds of timer that are held."""


class DeterministicTask(asyncio.Task[Any]):
    """A task with a name and a hash that are the same in every run."""

    label: str
    number: int = 0
    group: TaskGroup | None = None
    has_parent: bool = True
    """False if a callback has started it, and not a task."""
    is_main: bool = False
    """True if a loop was started for it."""
    readers: frozenset[CodeType] = frozenset()
    """The functions that have asked for its exception."""

    def exception(self) -> BaseException | None:
        """The exception that ended it."""
        if (error := super().exception()) is not None:
            self.readers |= {sys._getframe(1).f_code}
        return error

    def __hash__(self) -> int:
        return self.number


class SimulatedSelector(selectors.SelectSelector):
    """Tells a loop which of the sockets in memory are ready."""

    def __init__(self, loop: SimulatedLoop) -> None:
        super().__init__()
        self._loop = loop
        self._network = loop.network
        self._keys: dict[int, selectors.SelectorKey] = vars(self)["_fd_to_key"]

    def register(self, fileobj: Any, events: int, data: Any = None) -> selectors.SelectorKey:
        key = super().register(fileobj, events, data)
        if key.fd < FIRST_FD:
            if (relayed := self._loop.descriptors.find(key.fd)) is None:
                self.unregister(fileobj)
                self._loop.scheduler.escape("it waits for a real socket, pipe or file")
            relayed.flush(blocks=False)
        if (found := self._network.pollable(key.fd)) is not None:
            self._network.stirred[key.fd] = found
        return key

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        loop = self._loop
        if timeout != 0 and loop.threads.alive and loop.scheduler.chooser.schedule.rules > 1:
            loop.sleep = LoopSleep(loop)
        found = loop.poll(self._ready)
        if loop.sleep is not None:  # After a deadlock it stays, to tell what the loop has missed.
            loop.sleep.end()
        return found

    def _ready(self) -> list[tuple[selectors.SelectorKey, int]]:
        return self.among(self._network.stirred)

    def sockets(self) -> dict[int, Pollable]:
        """The open sockets that are registered."""
        return {fd: found for fd in self._keys if (found := self._network.pollable(fd))}

    def among(self, sockets: dict[int, Pollable]) -> list[tuple[selectors.SelectorKey, int]]:
        """The sockets that are ready. The others are removed."""
        found = []
        for fd, endpoint in tuple(sockets.items()):
            key = self._keys.get(fd)
            flags = endpoint.readiness()
            read = flags & POLLIN and selectors.EVENT_READ
            write = flags & POLLOUT
            if key and (events := key.events & (read | (write and selectors.EVENT_WRITE))):
                found.append((key, events))
            else:
                del sockets[fd]
        return found


class SimulatedLoop(asyncio.SelectorEventLoop):
    """One run's loop. It must run within `entered`, while `intercepting`."""

    _ready: Any
    _scheduled: list[asyncio.TimerHandle]
    _stopping: bool
    _closed: bool
    _asyncgens: Any
    _task_factory: Any
    sleep: LoopSleep | None = None
    """Is set while the loop waits for its sockets and timers, if there are other threads."""
    held_timers: TimerHolder | None = None

    def __init__(
        self,
        chooser: DelayChooser,
        network: Callable[[Scheduler], SimulatedNetwork] = RelayingNetwork,
    ) -> None:
        self.scheduler = Scheduler(chooser)
        self.network = self.scheduler.network = network(self.scheduler)
        self.threads = threads.ThreadScheduler(self.scheduler, self.raised)
        self.hosts = Hosts(self)
        self.faults = self.scheduler.faults = FaultTargets(self.network, self)
        self.files = self.scheduler.files = FileWatcher(self)
        self.databases = self.scheduler.databases = SqliteDatabases(self)
        self.servers = ServerConnections(self)
        self.server_faults = ServerFaults(self.servers)
        self.descriptors = RelayedDescriptors(self)
        self.drivers = DriverState()
        self.hosts.resources += self.databases, self.files, self.servers
        self.tasks: dict[DeterministicTask, None] = {}
        """The tasks that are not done."""
        self.killed: list[DeterministicTask] = []
        """Tasks that stand still in mid-course. If they were freed, their `finally` would run."""
        self._failed = weakref.WeakKeyDictionary[DeterministicTask, DeterministicTask | None]()
        self.stored = StoredExceptions()
        self.turns = self.timers = self._made = self._futures = self._restless = 0
        self.durations: dict[float, None] = {}
        """The times for which timers were set."""
        self.before_turn: Callable[[], None] | None = None
        self._idlers: list[_Idler] = []
        self.hidden: object = None
        """A task that only drives the program, and is left out of tables."""
        self.parks = False
        """True once there is a dead or a held group."""
        self.held_tasks: set[object] = set()
        self.held_turns: list[Any] = []
        """The tasks that stand still, and the callbacks that would have let them go on."""
        self._timer_keys: dict[int, str] = {}
        self._logged: dict[DeterministicTask, set[CodeType]] = {}
        """The tasks whose exception was logged, each with the functions that did so."""
        self.warns_of_open_sockets = False
        """True if a socket that is freed while it is open gives a `ResourceWarning`."""
        self.on_error: Callable[[BaseException], None] | None = None
        """If it is set, it gets the exceptions that nobody handles, and the run goes on."""
        self.on_timer: Callable[[float], None] | None = None
        self.loops = weakref.WeakSet[SimulatedLoop]()
        """The loops that the program has made. They use this one's `shared` attributes."""
        self.shared = frozenset(vars(self))
        self.scheduler.loop = self
        super().__init__(SimulatedSelector(self))
        self.set_debug(False)  # it would read the clock, and so change the run

    @contextmanager
    def entered(self) -> Iterator[None]:
        """Route this thread's calls of the standard library to this run."""
        threads.local.threads = self.threads  # first, since a finaliser may run between the two
        here.scheduler = self.scheduler
        try:
            yield
        finally:
            here.scheduler = None
            self.threads.core.release()

    # -- between two turns -------------------------------------------------------------------------

    def poll(self, ready: Callable[[], list[Any]]) -> list[Any]:
        """Decide what has happened since the last turn, and let time pass if nothing has."""
        scheduler = self.scheduler
        self.turns += 1
        self._restless += 1
        scheduler.since += 1
        if not self._restless % 100:
            scheduler.now += 100 * _TURN
            while not self._restless % _SPINNING and self._wake_idler(scheduler.now):
                pass
        if self.before_turn is not None:
            self.before_turn()
        if not scheduler.fault_free:
            self._decide(f"{scheduler.last} +{scheduler.since}", timer=False)
        if (stepwise := self.threads.stepwise) is not None:
            stepwise.run_others(
                lambda: self._ready or self._stopping or self._scheduled or self._idlers
            )
            has_sockets = not all(map(is_relayed, self.network.open.values()))
            if self._scheduled or self._idlers or has_sockets:
                stepwise.give_up()
        while True:
            scheduler.complete()
            timer = self._scheduled[0] if self._scheduled else None
            fires = timer is not None and timer.when() <= scheduler.now
            if fires:
                self.timers += not scheduler.fault_free
                scheduler.happened(self._timer_keys[id(timer)], is_timer=True)
                self._decide(scheduler.last, timer=True)
            if self.parks:
                self._park()
            if self.held_tasks:
                self._hold_turns()
            found = ready() if self.network.stirred else []
            if found or fires or self._ready or self._stopping:
                return found
            when = math.inf if timer is None else timer.when()
            if self._idlers and scheduler.wake_at == math.inf and self._wake_idler(when):
                return []
            self._restless *= scheduler.wake_at <= scheduler.now
            try:
                scheduler.advance(when)
            except Deadlocked:
                if not gc.collect(1):  # a finalizer may yet release something
                    raise

    def idle(self, task: asyncio.Future[Any] | None = None) -> asyncio.Future[None]:
        """A future that is done once only a timer can change anything, or the loop only spins.

        With a task, timers fire until it is done, or its `Patience` has ended.
        """
        self._idlers.append(idler := _Idler(asyncio.Future(loop=self), task, self.scheduler.now))
        self._restless = 0
        return idler.future

    def idle_after_others(self) -> asyncio.Future[None]:
        """Like `idle`, but others who wait for that go first, and do what they can.

        Those who watch a task do not, since they would take it for blocked.
        """
        future = self.idle()
        watchers = [at for at, idler in enumerate(self._idlers) if idler.task is not None]
        self._idlers.insert(max(watchers, default=-1) + 1, self._idlers.pop())
        return future

    def _wake_idler(self, next_timer: float) -> bool:
        """Wake only one: what it goes on to do ends the idleness that the others wait for."""
        for idler in reversed(self._idlers):
            if idler.task is not None and not idler.task.done():
                idler.patience = idler.patience or Patience(self, [idler.task], idler.began)
                if next_timer < idler.patience.until or idler.patience.extend():
                    continue
            elif self.sleep is not None and self.sleep.first_miss:
                return True  # Whoever waits would wake the loop, which is not idle then.
            self._idlers.remove(idler)
            if not idler.future.done():
                idler.future.set_result(None)
            if self.sleep is not None:
                self.sleep.end(goes_first=False)  # The idler is to find its task blocked.
            return True
        return False

    def is_resting(self) -> bool:
        """True if nothing is under way: what waits now will wait until it is called."""
        return not (self._ready or self.scheduler.is_busy or self.deadlines())

    def _decide(self, key: str, *, timer: bool) -> None:
        scheduler = self.scheduler
        if scheduler.fault_free or (decision := scheduler.chooser.turn(key, timer)) is None:
            return
        if decision.kind != STALL:
            self.faults.strike(decision)
            return
        scheduler.take(decision, f"{key} fires" if timer else "the loop goes on")
        scheduler.now += decision.seconds

    def _park(self) -> None:
        for handle in [*self._ready]:
            if (group := handle._context.get(TASK_GROUP)) is None:
                continue
            steps = isinstance(getattr(handle._callback, "__self__", None), asyncio.Task)
            if group.passes and steps:
                group.passes -= 1
            elif group.dead or (group.held and steps):
                self._ready.remove(handle)
                group.parked.append(handle)

    def _hold_turns(self) -> None:
        """Keep the `held_tasks` from their next turn."""
        for handle in [*self._ready]:
            if task_of(handle) in self.held_tasks:
                self._ready.remove(handle)
                self.held_turns.append(handle)

    def release(self, group: TaskGroup, most: int) -> None:
        """Let some of the callbacks that a held group has missed run in the next turn."""
        released = group.parked[:most]
        group.parked = group.parked[most:]
        group.passes += len(released)
        self._ready.extend(released)

    def deadlines(self, group: TaskGroup | None = None) -> list[float]:
        """The times at which timers fire: all, or those that a group has set."""
        if not (self._scheduled or self.loops):
            return []
        last = self.scheduler.now + NEVER
        timers = list[Any](self._scheduled)
        for other in self.loops or ():
            timers += other._scheduled if other is not self and other.is_running() else ()
        timers = [
            timer for timer in timers if group is None or timer._context.get(TASK_GROUP) is group
        ]
        return [timer.when() for timer in timers if not timer.cancelled() and timer.when() < last]

    def timer_callbacks(self) -> set[str]:
        """The names of the functions that the timers will call."""
        callbacks = (timer._callback for timer in list[Any](self._scheduled))
        return {getattr(callback, "__qualname__", "") for callback in callbacks if callback}

    # -- asyncio's interface -----------------------------------------------------------------------

    def time(self) -> float:
        """The virtual time."""
        is_asked = self.threads.stepwise and sys._getframe(1).f_code.co_name != "_run_once"
        return self.scheduler.time(by_program=bool(is_asked))

    def call_at(self, when: float, callback: Any, *args: Any, **options: Any) -> Any:  # type: ignore[override]
        """Set a timer."""
        timer = super().call_at(when, callback, *args, **options)
        self._timer_keys[id(timer)] = self.scheduler.numbered(f"{threads.actor()} timer ")
        self.durations[round(when - self.scheduler.now, 4)] = None
        if self.on_timer is not None:
            self.on_timer(when)
        if self.held_timers is not None:
            self.held_timers.add(timer)
        if self.sleep is not None and self.sleep.misses_call():
            self.sleep.hide_timer(timer)
        return timer

    def _call_soon(self, callback: Any, args: Any, context: Any) -> Any:
        if self.sleep is None or not self.sleep.misses_call():
            return _call_soon(self, callback, args, context)
        handle = asyncio.Handle(callback, args, self, context)
        self.sleep.callbacks.append(handle)
        return handle

    def stop(self) -> None:
        """Stop after the next turn."""
        if self.sleep is not None and self.sleep.misses_call():
            self.sleep.is_stopped = True
        else:
            super().stop()

    def call_soon_threadsafe(self, callback: Any, *args: Any, **options: Any) -> Any:  # type: ignore[override]
        """Schedule a callback from a thread, which may be late."""
        if here.scheduler is not self.scheduler:
            if self.is_running():
                self.scheduler.escape("a thread that began before the run calls the loop")
        elif threads.local.thread is not None:
            threads.local.thread.pause("calls the loop", acts=False)
        return super().call_soon_threadsafe(callback, *args, **options)

    def create_future(self) -> asyncio.Future[Any]:
        """Make a future. One for the program has a hash that is the same in every run."""
        maker = sys._getframe(1).f_code
        if not is_own(maker.co_filename):
            plain: asyncio.Future[Any] = asyncio.Future(loop=self)
            if maker.co_name in ("shield", "wrap_future"):
                self.stored.watch(plain)
            return plain
        future = NumberedFuture(loop=self)
        future.number = self._futures = self._futures + 1
        return future

    def create_task(self, coro: Any, **options: Any) -> Any:
        """Start a task. It is known by its name, or by its function and a number."""
        if not asyncio.iscoroutine(coro) or self._closed:
            return super().create_task(coro, **options)
        function = function_name(getattr(coro, "__qualname__", "task"))
        factory = self._task_factory
        number = self._made = self._made + 1
        label = self.scheduler.numbered(f"{function}#")
        parent = asyncio.current_task(self)
        is_main = number == 1 or not self.is_running()
        known = {"number": number, "label": label, "has_parent": bool(parent), "is_main": is_main}
        if self.servers.open:  # SQLAlchemy commits in a task of its own.
            known["started_at"] = responsible_line(parent)
            known["parent"] = weakref.ref(parent) if parent else lambda: None
        coro = self.faults.hosted(coro, label, self)
        if factory is None or factory is _EAGER:
            task = DeterministicTask.__new__(DeterministicTask)
            _assign(task, known)
            if options.get("name") is None:
                options["name"] = f"Task-{number}"
            if factory is not None and options.get("eager_start") is None:
                options["eager_start"] = True
            DeterministicTask.__init__(task, coro, loop=self, **options)
        else:
            task = super().create_task(coro, **options)  # type: ignore[assignment]
            _assign(task, known)
        self.adopt(task)
        self.faults.started(task, options.get("context"))
        return task

    def adopt(self, task: DeterministicTask) -> None:
        """Count a task among `tasks` until it is done."""
        task.add_done_callback(self._ended, context=Context())
        self.tasks[task] = None

    def _ended(self, task: Any) -> None:
        """Let go of a task as asyncio does, so that what it holds is freed."""
        del self.tasks[task]
        if (error := task._exception) is not None:  # `exception()` would count as reading it
            self._failed[task] = task if isinstance(error, AssertionError) else None

    def default_exception_handler(self, context: dict[str, Any]) -> None:
        """End the run for an exception that asyncio would log."""
        error = context.get("exception")
        task = context.get("future") or context.get("task")
        if error is None or isinstance(error, asyncio.CancelledError):
            return
        group = group_of(context.get("future"))
        if group is not None and group.dead and not isinstance(error, AssertionError):
            return  # The host may have been about to ask.
        failed = (future for future in (*self._failed, *self.tasks) if _has_raised(future))
        holder: Any = next((future for future in failed if future._exception is error), None)
        if holder is not None and "future" not in context:  # it may yet be retrieved
            self._logged[holder] = {
                frame.f_code for frame, _ in traceback.walk_stack(sys._getframe())
            }
            if "asyncgen" in context and program_lines([*traceback.walk_tb(error.__traceback__)]):
                self.stored.note_failed(holder, error)  # Only the loop's shutdown has read it.
        else:
            kind = "a future" if asyncio.isfuture(task) else "a callback"
            self.raised(task_name(task) if isinstance(task, asyncio.Task) else kind, error)

    async def getaddrinfo(self, host: Any, port: Any, **options: Any) -> Any:
        """Resolve a name. In a thread, nothing would show that a database's driver asks."""
        if is_remote_server((host, port)):
            return unresolved(host, port)
        return await super().getaddrinfo(host, port, **options)

    def add_signal_handler(self, *_: Any) -> None:  # type: ignore[override]
        """Do nothing: no signal arrives in a run, and one that the program sends escapes."""

    async def _sock_sendfile_native(self, *_: Any) -> None:
        raise asyncio.SendfileNotAvailableError

    def _make_self_pipe(self) -> None:
        """Do nothing: a callback that is ready ends the loop's sleep."""

    _close_self_pipe = _make_self_pipe

    def _write_to_self(self) -> None:
        if self.sleep is not None and not self._ready:
            _call_soon(self, int, (), Context())

    # -- endings -----------------------------------------------------------------------------------

    def raised(self, who: str, error: BaseException, *, handled: bool = False) -> None:
        """End the run for an exception. Unless it is `handled`, nobody has retrieved it."""
        while isinstance(error, BaseExceptionGroup):
            error = error.exceptions[0]
        if isinstance(error, Deadlocked):
            self.stuck(list(traceback.walk_tb(error.__traceback__)), who)
        elif self.network.fds > FIRST_FD and _has_false_descriptor(error):
            line = innermost_line(list(traceback.walk_tb(error.__traceback__)))
            text = f"it needs a socket's real descriptor ({line})"
            self.scheduler.end(AbortReason(AbortKind.ESCAPED, text, UNSCHEDULABLE))
        elif not isinstance(error, RunAborted) and not follows_a_death(error):
            if self.on_error is not None:
                self.on_error(error)
                return
            found = described_error(who, error, handled=handled)
            self.scheduler.end(replace(found, details=(*found.details, *self.missed_calls())))

    def stuck(self, blocked: list[Any] | None = None, who: str = "") -> None:
        """End a run in which everything waits. An exception is the likelier cause."""
        self.find_unretrieved()
        first = [f"{who} blocks the loop ({line_and_library(blocked)})"] if blocked else []
        waiting = self.threads.deadlock or (*first, *self.waiting())
        text = "; ".join(("it waits for ever", *self.missed_calls()))
        self.scheduler.end(AbortReason(AbortKind.STUCK, text, "waits", waiting))

    def missed_calls(self) -> list[str]:
        """Describe the calls by other threads that the run's loops are sleeping through."""
        sleeps = (loop.sleep for loop in (self.scheduler.loop, *self.loops))
        return sorted(sleep.first_miss for sleep in sleeps if sleep and sleep.first_miss)

    def find_unretrieved(self, kinds: tuple[type[BaseException], ...] = (BaseException,)) -> None:
        """End the run for a task whose exception nobody read, or whose assertion was dropped.

        A function that has read an exception and then logged it does not count as a reader.
        An exception that is neither logged nor of one of the `kinds` may still be read later.
        """
        for task in list[Any]((*(self._failed or ()), *filter(_has_raised, self.tasks))):
            if task.group is not None and task.group.held:  # its parent has had no chance to ask
                continue
            if not (task in self._logged or isinstance(task._exception, kinds)):
                continue
            if self.on_error is not None:  # The run goes on, and is not to hear of it again.
                self._failed.pop(task, None)
            unread = task._log_traceback
            task._log_traceback = False
            error = task._exception
            is_only_logged = task in self._logged and not (
                getattr(task, "readers", set()) - self._logged[task]
                or _was_raised_again(task, error)
            )
            if unread and task not in self._logged:
                context = {"message": "", "exception": error, "future": task}
                task.get_loop().call_exception_handler(context)
            elif is_only_logged:
                self.raised(task_name(task), error)
            elif isinstance(error, AssertionError) and not _was_raised_again(task, error):
                self.raised(task_name(task), error, handled=True)

    def left_unretrieved(self) -> list[str]:
        """Name the exceptions of tasks and jobs that still lie in futures."""
        return sorted(self.stored.names(self._failed, self.tasks))

    def note_unretrieved(self) -> None:
        """Make a doubt of each exception that is `left_unretrieved`."""
        for name in self.left_unretrieved():
            outside.note_omission(OmissionKind.STORED_EXCEPTION.of(name))

    def waiting(self, *, by_function: bool = False) -> list[str]:
        """Describe the unfinished tasks and threads, with the program's line of each.

        With `by_function`, those that run the same function have the same name.
        """
        alive = (task for task in self.tasks if not task.done() and self.faults.lives(task))
        named = attrgetter("label") if by_function else task_name
        lines = {named(task): await_stack(task.get_coro()) for task in alive}
        lines = {name: found for name, found in lines.items() if not is_pool_worker(found)}
        mine = {name: found for name, found in lines.items() if program_lines(found)}
        mine = mine or {name: at for name, at in lines.items() if innermost_line(at) != IN_PYTHON}
        tasks = [f"{name} ({innermost_line(found)})" for name, found in mine.items()]
        found = [*tasks, *self.threads.waiting()]
        return [_NUMBER.sub("", text) for text in found] if by_function else found

    def has_leftovers(self) -> bool:
        """True if `cancel_all` has anything to wind up."""
        return bool(self._asyncgens or self.threads.jobs) or not all(t.done() for t in self.tasks)

    def has_unfinished_threads(self, *, with_daemons: bool = False) -> bool:
        """True if a thread, a job or a job's callback still has work."""
        for thread in self.threads.remaining(with_daemons=with_daemons):
            stack = thread.stack()
            if program_lines(stack) or (thread.name and not is_pool_worker(stack)):
                return True
        return any(job._state == "PENDING" for job in self.threads.jobs)

    async def cancel_all(self) -> None:
        """Wind up as `asyncio.run` does."""
        mine = (task for task in self.tasks if task.get_loop() is self)
        others = (task for task in mine if task is not asyncio.current_task())
        cancelled = [task for task in others if not task.done() and self.faults.lives(task)]
        for task in cancelled:
            task.cancel()
        if cancelled:
            await asyncio.wait(cancelled)
        await self.shutdown_asyncgens()
        if jobs := list(map(wrap_unheeding, self.threads.jobs_that_end())):
            await asyncio.gather(*jobs, return_exceptions=True)

    def close(self) -> None:
        """End the threads and the tasks that are left, too. What they still do stays in the run."""
        self.scheduler.end(AbortReason(AbortKind.STUCK, "the loop is closed"))
        self.threads.end()
        with self.entered():
            for task in list[Any]((*self.tasks, *self.killed)):
                task._log_destroy_pending = False
                # Its clean-up may make coroutines, which nothing awaits any more.
                with warnings.catch_warnings(action="ignore"), suppress(BaseException):
                    copy_context().run(task.get_coro().close)  # What it sets would outlive the run.
        self.hosts.end()
        self.descriptors.end()
        self.drivers.at_end.close()
        self.servers.end()
        self.network.remove_files()
        for address in self.network.unreached():
            outside.note(outside.Contact.REFUSED, address)
        for other in [*self.loops]:
            with suppress(RuntimeError):  # its thread does not yield
                other.close()
        self.files.end()
        super().close()


def task_name(task: asyncio.Task[Any]) -> str:
    """The name by which a task is shown."""
    name = task.get_name()
    return getattr(task, "label", "a task") if name.startswith("Task-") else name


def _assign(task: object, attributes: dict[str, object]) -> None:
    for name, value in attributes.items():
        setattr(task, name, value)


def _has_raised(task: Any) -> bool:
    return task.done() and task._exception is not None


def _has_false_descriptor(error: BaseException) -> bool:
    """True if the system has refused the number of a socket in memory."""
    if not isinstance(error, OSError) or error.errno != errno.EBADF:
        return False
    frames = [frame for frame, _ in traceback.walk_tb(error.__traceback__)]
    if not frames or frames[-1].f_globals["__name__"] == SimulatedNetwork.__module__:
        return False
    frames = [frame for frame in frames if frame.f_code.co_filename not in STAND_INS]
    values = (value for frame in frames[-3:] for value in frame.f_locals.values())
    return any(type(v) is SimulatedSocket or (type(v) is int and v > FIRST_FD) for v in values)


def _was_raised_again(task: Any, error: BaseException) -> bool:
    first = error.__traceback__
    return first is not None and first.tb_frame.f_code is not getattr(task.get_coro(), "cr_code", 0)


def _is_time_out(error: BaseException) -> bool:
    """Libraries have classes of their own, as `PoolTimeout`, which only their names tell apart."""
    kind = type(error)
    file = getattr(sys.modules.get(kind.__module__), "__file__", None)
    is_named_so = kind.__name__.endswith(("Timeout", "TimeoutError"))
    return isinstance(error, TimeoutError) or bool(is_named_so and file and not is_own(file))


def described_error(who: str, error: BaseException, *, handled: bool) -> AbortReason:
    """The reason to end a run for an exception."""
    lines = list(traceback.walk_tb(error.__traceback__))
    kind = type(error).__name__
    while lines and lines[-1][0].f_code.co_filename in STAND_INS:
        lines.pop()
    causes: list[BaseException] = [error]
    while (cause := causes[-1].__cause__ or causes[-1].__context__) and cause not in causes:
        causes.append(cause)
    try:
        first, *more = str(error).strip().splitlines() or [""]
    except Exception:  # noqa: BLE001 - it is the program's method
        first = ""
        more = []
    last = lines[-1] if lines else None
    inner = last and not is_own(last[0].f_code.co_filename) and program_lines(lines)
    library = [f"raised in {place(last[0].f_code.co_filename, last[1])}"] if last and inner else []
    text = f"{who} raised {kind}{f': {first[:500]}' if first else ''}"
    text += f" ({innermost_line(lines)})" if lines else ""
    text += "" if handled else ", and nobody retrieved it"
    details = (*(line[:200] for line in more[:12]), *library)
    after_time_out = any(map(_is_time_out, causes))
    timed_out = after_time_out and not isinstance(error, AssertionError)
    signature = f"{kind} {innermost_line(lines)}"
    return AbortReason(
        kind=AbortKind.RAISED,
        text=text,
        signature=signature,
        details=details,
        timed_out=timed_out,
        exception=kind,
        message=first,
        raised_by=who,
        is_disconnect=is_disconnect(error),
        has_program_line=innermost_line(lines) != IN_PYTHON,
    )
