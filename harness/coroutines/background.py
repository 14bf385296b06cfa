"""The tasks, timers and threads that a session starts: which have raised, and which are pending.

Python only prints what they raise, and for a task only once it is garbage. So their creation is
intercepted while `watching`, on every event loop, and credited to the session that was called last.
"""

from __future__ import annotations

import asyncio
import logging
import sys
import threading
import traceback
import weakref
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from functools import partial, wraps
from types import FrameType
from typing import Any

from ..user_errors import error_line, is_users, place
from .bystanders import Bystanders, hand_over

_current: BackgroundTasks | None = None
_left: weakref.WeakSet[Any] = weakref.WeakSet()
"""Tasks and threads of closed sessions. Closing may be the reason why they raise."""
_read: weakref.WeakSet[Future[Any]] = weakref.WeakSet()
"""Jobs of thread pools whose exception was read. Only asyncio records that by itself."""
_HELPERS = "asyncio.", "concurrent.futures."  # modules whose threads idle between jobs


class BackgroundTasks:
    """The background work of one session."""

    def __init__(self) -> None:
        self._futures: list[Any] = []
        self._promises: list[Any] = []
        self._jobs: list[Future[Any]] = []
        self._timers: list[Any] = []
        self._threads: list[threading.Thread] = []
        self._errors: list[tuple[str, BaseException]] = []
        self._excused: tuple[type[BaseException], ...] = (asyncio.CancelledError,)
        self._kept: list[Any] = []

    def enter(self) -> None:
        """Credit new work, and what threads and callbacks raise, to this session."""
        global _current
        _current = self

    def keep(self) -> None:
        """Let the work so far outlive the session: an adapter's `start` may share a server."""
        self._kept = [*self._futures, *self._timers]

    def leave(self) -> None:
        """Disown all work, and cancel the tasks and timers, which would run in the next session."""
        global _current
        if _current is self:
            _current = None
        if self.is_empty:
            return
        _left.update([*self._futures, *self._threads])
        for future in (*self._futures, *self._promises):
            if future._log_traceback:
                future.exception()  # it was reported, so asyncio need not print it
        tasks = (future for future in self._futures if isinstance(future, asyncio.Task))
        for work in (*tasks, *filter(_timer, self._timers)):
            if work not in self._kept and not (work._loop.is_running() or work._loop.is_closed()):
                work.cancel()

    @property
    def is_empty(self) -> bool:
        """True if there is nothing to look at. This is quick."""
        return not (self._futures or self._jobs or self._timers or self._threads or self._errors)

    def raised(self) -> str:
        """Describe the first exception that nobody has handled so far; else return ""."""
        # asyncio clears this flag when a future's exception is read.
        _prune(self._futures, lambda future: not future.done() or future._log_traceback)
        failed = [
            ("thread" if type(future) is asyncio.Future else "task", future._exception)
            for future in self._futures
            if future._log_traceback
        ]
        _prune(self._promises, lambda future: not future.done() or future._log_traceback)
        failed += [
            ("task", promise._exception) for promise in self._promises if promise._log_traceback
        ]
        _prune(
            self._jobs,
            lambda job: not job.done() or (job._exception is not None and job not in _read),
        )
        failed += [("thread", job._exception) for job in self._jobs if job._exception is not None]
        for kind, error in (*self._errors, *failed):
            if not isinstance(error, self._excused):
                return f"a {kind} raised {error_line(error)}"
        return ""

    def excuse(self, kind: type[BaseException]) -> None:
        """Ignore a kind of exception from now on."""
        self._excused += (kind,)

    def pending(self) -> list[str]:
        """Name each unfinished task, timer and thread, with the line at which it stands."""
        _prune(self._timers, lambda timer: timer._scheduled and not timer.cancelled())
        _prune(self._threads, threading.Thread.is_alive)
        tasks = (
            future
            for future in self._futures
            if isinstance(future, asyncio.Task) and not future.done()
        )
        names = [*map(_task, tasks), *map(_timer, self._timers), *map(_thread, self._threads)]
        return list(dict.fromkeys(filter(None, names)))

    def is_due(self, seconds: float) -> bool:
        """True if a callback is ready to run, or a timer fires within this time."""
        loops = (future._loop for future in self._futures if not future.done())
        return any(getattr(loop, "_ready", False) for loop in loops) or bool(self.delays(seconds))

    def delays(self, seconds: float) -> list[float]:
        """The times left until the timers fire, those of sleeping tasks too, up to a limit."""
        running = (timer for timer in self._timers if timer._scheduled and not timer.cancelled())
        return [left for work in running if (left := work.when() - work._loop.time()) < seconds]

    def may_wake(self) -> bool:
        """True if a thread or a socket may cause more work at any time."""
        loops = {future._loop for future in self._futures if not future.done()}
        jobs = [future for future in self._futures if type(future) is asyncio.Future]
        busy = not all(job.done() for job in jobs) or not all(job.done() for job in self._jobs)
        return busy or any(map(_listens, loops)) or any(map(_thread, self._threads))


def _prune(items: list[Any], keep: Callable[[Any], bool]) -> None:
    """Filter a list in place, while other threads may append to it."""
    count = len(items)
    items[:count] = [item for item in items[:count] if keep(item)]


@contextmanager
def watching(adapter: object = None) -> Iterator[None]:
    """Intercept new tasks, timers and threads, and the exceptions that Python would only print."""
    global _current
    loop = asyncio.BaseEventLoop
    gathered = vars(asyncio.tasks)["_GatheringFuture"]
    hooks: list[tuple[Any, str, Callable[..., Any]]] = [
        (loop, "create_task", _on_future),
        (loop, "create_future", _on_promise),
        (asyncio.futures, "_chain_future", _on_chain),
        (gathered, "__init__", _on_gather),
        (loop, "call_soon_threadsafe", _on_handover),
        (loop, "call_at", _on_timer),
        (loop, "call_exception_handler", _on_loop_error),
        (ThreadPoolExecutor, "submit", _on_job),
        (Future, "result", _on_read),
        (Future, "exception", _on_read),
        (logging.getLogger("concurrent.futures"), "exception", _on_callback_error),
        (threading.Thread, "start", _on_thread),
        (threading, "excepthook", _on_thread_error),
    ]
    if hasattr(Future, "_get_snapshot"):  # asyncio reads a result through it
        hooks.append((Future, "_get_snapshot", _on_read))
    bystanders = Bystanders(adapter)
    with ExitStack() as undo:
        for owner, name, hook in hooks:
            original = getattr(owner, name)
            undo.callback(setattr, owner, name, original)
            setattr(owner, name, _hooked(original, hook, bystanders))
        try:
            yield
        finally:
            _current = None


def adopt(loop: asyncio.AbstractEventLoop) -> None:
    """Watch the tasks of a loop that is not asyncio's own, such as uvloop's."""

    def task(loop: Any, coroutine: Any, **options: Any) -> Any:
        return asyncio.Task(coroutine, loop=loop, **options)

    if not isinstance(loop, asyncio.BaseEventLoop):
        loop.set_task_factory(_hooked(task, _on_future))
        loop.set_exception_handler(_hooked(type(loop).default_exception_handler, _on_loop_error))


# -- hooks: each gets the session's background, the intercepted call, and its arguments ------------


def _hooked(
    original: Callable[..., Any], hook: Callable[..., Any], bystanders: Bystanders | None = None
) -> Callable[..., Any]:
    @wraps(original)
    def hooked(*args: Any, **options: Any) -> Any:
        if (owner := _current) is None:
            return original(*args, **options)
        if bystanders and hook is not _on_read and bystanders.are_calling(args):
            if hook is _on_thread:
                bystanders.threads.add(args[0])
            return original(*args, **options)
        return hook(owner, partial(original, *args, **options), *args)

    return hooked


def _on_handover(owner: BackgroundTasks, call: Callable[[], Any], *_: Any) -> Any:
    return hand_over(call)


def _noting_in(work: Callable[[BackgroundTasks], list[Any]]) -> Callable[..., Any]:
    """A hook that adds the result of its call to one of the session's lists."""

    def hook(owner: BackgroundTasks, call: Callable[[], Any], *_: Any) -> Any:
        made = call()
        work(owner).append(made)
        return made

    return hook


_on_future = _noting_in(lambda owner: owner._futures)
_on_timer = _noting_in(lambda owner: owner._timers)
_on_job = _noting_in(lambda owner: owner._jobs)
_on_promise = _noting_in(lambda owner: owner._promises)
"""`shield` and its like read the exception of a task, and pass it to a plain future."""


def _on_gather(owner: BackgroundTasks, call: Callable[[], None], future: Any, *_: Any) -> None:
    """`gather` reads the exceptions of its tasks, and passes the first to a future of its own."""
    call()
    owner._futures.append(future)


def _on_chain(owner: BackgroundTasks, call: Callable[[], None], _: Any, future: Any) -> None:
    """An exception that passes between a loop and a thread is read, and goes to another future."""
    call()
    (owner._jobs if isinstance(future, Future) else owner._futures).append(future)


def _on_read(owner: BackgroundTasks, call: Callable[[], Any], job: Any, *_: Any) -> Any:
    try:
        return call()
    finally:
        if job._exception is not None:
            _read.add(job)


def _on_callback_error(owner: BackgroundTasks, *_: Any) -> None:
    """A pool only logs what a callback of one of its jobs raises."""
    if (error := sys.exception()) is not None:
        owner._errors.append(("callback", error))


def _on_thread(owner: BackgroundTasks, call: Callable[[], None], thread: threading.Thread) -> None:
    call()
    owner._threads.append(thread)


def _on_loop_error(owner: BackgroundTasks, call: Callable[[], None], _: Any, context: Any) -> None:
    error = context.get("exception")
    if error is not None and "handle" in context:
        owner._errors.append(("callback", error))
    elif error is not None and context["message"].endswith("client_connected_cb"):
        owner._errors.append(("task", error))
    elif type(context.get("future")) is asyncio.Task and context["future"] not in _left:
        owner._errors.append(("task", error))  # one that was not made by `create_task`
    else:
        call()


def _on_thread_error(owner: BackgroundTasks, call: Callable[[], None], raised: Any) -> None:
    if raised.thread in _left or raised.exc_type is SystemExit:
        call()
    else:
        owner._errors.append(("thread", raised.exc_value))


# -- in words --------------------------------------------------------------------------------------


def by_function(pending: Iterable[str]) -> list[str]:
    """Group names from `BackgroundTasks.pending`: each function once, with all its lines."""
    places: dict[str, list[str]] = {}
    for description in sorted(set(pending)):
        name, _, where = description.partition(" (")
        places.setdefault(name, []).append(where.removesuffix(")"))
    lines = {name: ", ".join(filter(None, where)) for name, where in places.items()}
    return [f"{name} ({where})" if where else name for name, where in lines.items()]


def listed(pending: Iterable[str]) -> str:
    """Join names from `BackgroundTasks.pending`, each function once with all its lines."""
    return ", ".join(by_function(pending))


def _task(task: asyncio.Task[Any]) -> str:
    frames = []
    inner: Any = task.get_coro()
    while (frame := getattr(inner, "cr_frame", None)) is not None:
        frames.append(frame)
        inner = getattr(inner, "cr_await", None)
    return f"task {_location(frames) or _name(task.get_coro())}"


def _timer(timer: Any) -> str:
    """A callback of `call_later`; none for the timer of a task that sleeps."""
    callback = timer._callback
    return "" if callback is None or _is_helper(callback) else f"timer {_name(callback)}"


def _thread(thread: threading.Thread) -> str:
    innermost = sys._current_frames().get(thread.ident or 0)
    if innermost is None:
        return ""
    if found := _location([frame for frame, _ in traceback.walk_stack(innermost)][::-1]):
        return f"thread {found}"
    target = getattr(thread, "function", None) or getattr(thread, "_target", None)
    return "" if target is None or _is_helper(target) else f"thread {_name(target)}"


def _location(frames: list[FrameType]) -> str:
    """The outermost function and the innermost line of the user's code, if there is any."""
    own = [frame for frame in frames if is_users(frame.f_code.co_filename)]
    if not own:
        return ""
    name = own[0].f_code.co_qualname.rpartition("<locals>.")[2]
    return f"{name} ({place(own[-1].f_code.co_filename, own[-1].f_lineno)})"


def _name(function: Any) -> str:
    function = function.func if isinstance(function, partial) else function
    return str(getattr(function, "__qualname__", type(function).__qualname__))


def _is_helper(function: Any) -> bool:
    return str(getattr(function, "__module__", "")).startswith(_HELPERS)


def _listens(loop: Any) -> bool:
    """True if a loop waits for more than the socket that wakes it, or if that is unknown."""
    selector = getattr(loop, "_selector", None)
    return not loop.is_closed() and (selector is None or len(selector.get_map()) > 1)
