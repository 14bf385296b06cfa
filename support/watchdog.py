"""The watchdog: the one module that sets timers, or raises exceptions in code from outside.

A scope (`watched`) has a check, which is called at each tick, and ends the work by raising. Scopes
nest, and among those of one `Clock` outer checks come first. Ticks come from one of three sources:

- The main thread gets the signal of an interval timer. That also ends a call that blocks, and is
  heard in native code that keeps the interpreter's lock, such as a regular expression.
- On Windows, or if the calling program uses that timer, a ticker thread sends a signal instead.
- Other threads get no signals. The ticker calls their checks, and injects the class of an error.

An exception from outside comes between any two steps of Python code. In the middle of a function of
Z3 it leaves a term that is counted wrongly: the function fails in some other way, or the process
crashes. Such work defers interrupts, and hears them where it is safe to stop.

These are the scopes:

- `limited_overall` ends any phase of a check 1.2 seconds after its time limit, with `Cancelled`.
- `interrupting_after` ends one long evaluation in a TLA+ module, with `LimitReached`.
- `ending_stuck_calls` ends a step of a spec, or an event of a node, that does not return.
- The scheduler's `Alarm` ends a run that spins or blocks, with `RunAborted`.
- A campaign's `cancelled_at` ends planning or compiling that overruns the user's time limit.

The first two and the last work only in the main thread. `stalls.py` deals with a call that hears no
signal.
"""

from __future__ import annotations

import _thread
import atexit
import gc
import os
import signal
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass
from enum import Enum
from time import process_time, sleep  # Users' tests replace the attributes of that module.
from types import FrameType

Check = Callable[[FrameType | None], None]
"""Looks at the innermost frame of a thread, and may raise."""

TICK = 0.05  # seconds
_LONGEST_DELAY = 86_400.0  # seconds; a timer refuses very large numbers
_SIGNALS = (signal.SIGINT, signal.SIGTERM)
_IS_POSIX = all(hasattr(signal, name) for name in ("setitimer", "SIGALRM", "pthread_sigmask"))
_WAKE = signal.SIGCONT if _IS_POSIX else signal.SIGABRT
"""The ticker's signal. One that comes after its scope does no harm, and Windows has few others."""
_start_thread: Callable[..., int] = _thread.start_new_thread.__call__  # type: ignore[operator]
"""The scheduler replaces the references to that function, but not this one within its method."""


class Clock(Enum):
    """The source of ticks that a scope asks for. A scope around users' code leaves them `ALARM`."""

    ALARM = "ITIMER_REAL", "SIGALRM"
    CPU = "ITIMER_VIRTUAL", "SIGVTALRM"  # It stands still while the process waits.
    TICKER = None  # It stands still while native code keeps the interpreter's lock.


_watches: dict[tuple[int, int, Clock], _Watch] = {}  # by process and thread: a fork has no timers
_tickers: dict[int, object] = {}  # by process; `setdefault` is a lock that no fork inherits


class _Watch:
    """The checks of the current thread, outermost first, and the source of their ticks."""

    def __init__(self, clock: Clock) -> None:
        self.checks: list[Check] = []
        self.process = os.getpid()
        self.thread = threading.get_ident()
        self.is_main = is_main_thread()
        self.clock = clock
        self._timer: int = getattr(signal, clock.value[0]) if clock.value else 0
        self._signal: int = getattr(signal, clock.value[1]) if clock.value else _WAKE
        self._handler = signal.signal(self._signal, self._tick) if self.is_main else None
        _watches[self.process, self.thread, clock] = self

    def start(self, delay: float) -> None:
        """Have ticks come after a delay, unless they come sooner already."""
        if self.clock is Clock.TICKER:
            _start_ticker()
        elif not 0 < signal.getitimer(self._timer)[0] <= delay:
            signal.setitimer(self._timer, delay, TICK)

    def close(self) -> None:
        """Give the timer and the signal back."""
        _watches.pop((self.process, self.thread, self.clock), None)
        if self.clock is not Clock.TICKER:
            signal.setitimer(self._timer, 0)
        if self.is_main and is_main_thread():
            signal.signal(self._signal, self._handler or signal.SIG_DFL)

    def tick_from_outside(self) -> None:
        """Give the thread a tick of the ticker."""
        try:
            if self.is_main:
                _signal_main_thread(_WAKE)
            else:
                self._tick(0, sys._current_frames().get(self.thread))
        except BaseException as error:  # noqa: BLE001 - It is meant for the other thread.
            inject(self.thread, type(error))

    def _tick(self, _: int, frame: FrameType | None) -> None:
        for check in tuple(self.checks):
            check(frame)


def _watch_of(clock: Clock) -> _Watch:
    watch = _watches.get((os.getpid(), threading.get_ident(), clock))
    if watch or clock is Clock.TICKER:
        return watch or _Watch(clock)
    has_timers = _IS_POSIX and is_main_thread()
    is_free = has_timers and not any(signal.getitimer(getattr(signal, clock.value[0])))
    return _Watch(clock) if is_free else _watch_of(Clock.TICKER)


@contextmanager
def watched(check: Check, delay: float = 0.0, clock: Clock = Clock.ALARM) -> Iterator[None]:
    """Call a check at each tick within the block. It may be spared those of the first seconds."""
    watch = _watch_of(clock)
    try:
        watch.checks.append(check)
        watch.start(min(max(delay, TICK), _LONGEST_DELAY))
        yield
    finally:
        watch.checks.remove(check)
        if not watch.checks:
            watch.close()


@atexit.register
def _close_watches() -> None:
    """Python takes its signal handlers away at the end. A tick would then kill the process."""
    for watch in list(_watches.values()):
        watch.close()


def _watches_without_timer() -> list[_Watch]:
    every = list(_watches.values())
    return [
        watch for watch in every if watch.process == os.getpid() and watch.clock is Clock.TICKER
    ]


def _start_ticker() -> None:
    token = object()
    if _tickers.setdefault(os.getpid(), token) is token:
        _start_thread(_run_ticker, ())


def _run_ticker() -> None:
    """Tick until no scope is left. Nobody joins this thread, so for forks it may take no lock."""
    if _IS_POSIX:  # Signals must go to the main thread.
        signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
    while _watches_without_timer():
        sleep(TICK)
        for watch in _watches_without_timer():
            watch.tick_from_outside()
    del _tickers[os.getpid()]
    if _watches_without_timer():  # A scope has begun meanwhile.
        _start_ticker()


def ending_stuck_calls(
    under_way: Callable[[], object], seconds: float, error: type[BaseException], *, is_cpu: bool
) -> AbstractContextManager[None]:
    """A scope that raises an error if `under_way` names the same call for so long. None is no call.

    Real time is counted in ticks, since the process may be suspended. If the call swallows the
    error, that comes again. A finalizer, which would drop it, gets twice the time.
    """
    last = None
    ticks = 0
    due = 0.0

    def check(frame: FrameType | None) -> None:
        nonlocal last, ticks, due
        ticks += 1
        now = process_time() if is_cpu else ticks * TICK
        call = under_way()
        if call is None or call != last:
            last = call
            due = now + seconds
        elif now >= due and (now >= due + seconds or not drops_exceptions(frame)):
            due = now + seconds / 10
            raise error

    return watched(check, clock=Clock.CPU if is_cpu else Clock.TICKER)


def inject(thread: int | None, error: type[BaseException]) -> None:
    """Raise an error in the thread with that `ident`, as soon as it runs Python code."""
    import ctypes  # Most commands need none of it.

    ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(thread or 0), ctypes.py_object(error))


def interrupt_again() -> None:
    """Repeat an interrupt that a finalizer has dropped, once that has had time to return."""
    again = threading.Timer(TICK, _signal_main_thread, (signal.SIGTERM,))
    again.daemon = True
    again.start()


def _signal_main_thread(number: signal.Signals) -> None:
    if _IS_POSIX:
        signal.pthread_kill(threading.main_thread().ident or 0, number)
    else:  # It calls the handler, but ends no call that blocks.
        _thread.interrupt_main(number)


def is_main_thread() -> bool:
    """True in the only thread that gets signals."""
    return threading.get_ident() == threading.main_thread().ident


def drops_exceptions(frame: FrameType | None) -> bool:
    """True within a finalizer, or a callback of the garbage collector such as Hypothesis has."""
    callbacks = [getattr(callback, "__code__", None) for callback in gc.callbacks]
    while frame is not None:
        if frame.f_code.co_name == "__del__" or frame.f_code in callbacks:
            return True
        frame = frame.f_back
    return False


def interrupt_handling() -> tuple[object, ...]:
    """A value that changes while work blocks or defers interrupts, in whichever way."""
    is_blocked = _IS_POSIX and signal.SIGINT in signal.pthread_sigmask(signal.SIG_BLOCK, ())
    return is_blocked, *map(signal.getsignal, _SIGNALS)


@dataclass
class _InterruptState:
    held: bool = False
    came: bool = False
    at_once: bool = False


_state = _InterruptState()


def _note(number: int, frame: object) -> None:
    if _state.at_once:
        raise KeyboardInterrupt
    _state.came = True


@contextmanager
def handling_interrupts(
    handler: Callable[[int, object], None], *, even_fatal: bool = False
) -> Iterator[None]:
    """Within it, the signals that would raise KeyboardInterrupt in this thread call a handler.

    With `even_fatal`, so do those of them that would end the process at once.
    """
    usual = (
        (signal.default_int_handler, signal.SIG_DFL)
        if even_fatal
        else (signal.default_int_handler,)
    )
    handlers = {number: signal.getsignal(number) for number in _SIGNALS if is_main_thread()}
    replaced = {number: before for number, before in handlers.items() if before in usual}
    try:
        for number in replaced:
            signal.signal(number, handler)
        yield
    finally:
        for number, before in replaced.items():
            signal.signal(number, before)


@contextmanager
def deferring_interrupts() -> Iterator[None]:
    """Within it, a KeyboardInterrupt waits for `raise_if_interrupted` or `allowing_interrupts`.

    One that comes too late for them is dropped: the work is done.
    """
    if _state.held or not is_main_thread():
        yield
        return
    _state.held = True
    _state.came = False
    try:
        with handling_interrupts(_note):
            yield
    finally:
        _state.held = False


def raise_if_interrupted() -> None:
    """Raise KeyboardInterrupt if one came since."""
    if _state.came:
        _state.came = False
        raise KeyboardInterrupt


@contextmanager
def allowing_interrupts() -> Iterator[None]:
    """Within it, nothing of Z3 can be cut short: an interrupt is heard as it comes."""
    raise_if_interrupted()
    _state.at_once = True
    try:
        yield
    finally:
        _state.at_once = False
