"""Ends forked processes when their parent dies, even by SIGKILL. For others, see `programs.py`.

A lifeline is a pair of sockets, of which only the parent holds one end. A thread in the fork blocks
on the other, and kills the fork at end of file.

A fork has only the thread that made it, so the locks of all other threads stay taken there:

- Our own threads are joined before a fork, which `tests/forks.py` enforces. Some remain, and hold
  no lock at that moment: watchdogs, and the one that prints stages, which a fork waits out.
- Others cannot be stopped: a user's, a library's such as Ray, or one that hangs in the code under
  test. Python renews its locks for imports and logging, and we renew those of the standard streams.
  A fork then waits only if it calls code that shares a lock with such a thread. That call hangs
  like any other of that code, until its time limit or Ctrl-C, to which the parent still reacts.
"""

from __future__ import annotations

import _thread
import contextlib
import functools
import io
import multiprocessing
import os
import signal
import sys
import threading
import warnings
import weakref
from collections.abc import Callable, Iterable, Iterator
from multiprocessing.connection import Connection
from multiprocessing.process import BaseProcess
from typing import Any

from .launch import tie_to_this_process
from .supervisor import send
from .system import fork_obstacle, keep_fork_from_frameworks, register_at_fork

INTERRUPTS = (signal.SIGINT, signal.SIGTERM)
_ALL_SIGNALS = signal.valid_signals()

_held: weakref.WeakSet[Connection[Any, Any]] = weakref.WeakSet()
_forking = threading.local()


def pair() -> tuple[Connection[Any, Any], Connection[Any, Any]]:
    """A new lifeline: the end to watch, and the end to hold, which no fork inherits."""
    watched, held = multiprocessing.Pipe()
    _held.add(held)
    return watched, held


of_process = functools.cache(pair)
"""The lifeline that closes when this process ends."""


def start(work: Callable[..., object], *given: object, daemon: bool = True) -> BaseProcess:
    """Start a child that runs `work` and dies with this process. Without forks, all is pickled."""
    context: Any = multiprocessing.get_context("spawn" if fork_obstacle() else "fork")
    arguments = of_process()[0], work, *given
    process: BaseProcess = context.Process(target=_work, args=arguments, daemon=daemon)
    with _forking_ourselves():
        process.start()
    tie_to_this_process(process.sentinel)
    return process


def fork() -> int:
    """Like `os.fork`, but the child dies with this process. Flush the standard streams first."""
    watched = of_process()[0]
    with _forking_ourselves():
        child = os.fork()
    if not child:
        _watch(watched)
        multiprocessing.current_process().daemon = False  # A daemon may start no processes.
    return child


def reap(child: int, *, waits: bool = False) -> int | None:
    """The exit code of a `fork`, or None while it runs."""
    try:
        ended, status = os.waitpid(child, 0 if waits else os.WNOHANG)
    except ChildProcessError:  # The program ignores SIGCHLD, or reaps all its children.
        return 0
    return os.waitstatus_to_exitcode(status) if ended else None


def kill(child: int) -> int:
    """Kill a `fork` that was not reaped yet, and return its exit code."""
    send([child], signal.SIGKILL)
    return reap(child, waits=True) or 0


@contextlib.contextmanager
def _forking_ourselves() -> Iterator[None]:
    with warnings.catch_warnings():  # Python cannot tell the threads named above from unsafe ones
        warnings.filterwarnings("ignore", r".* is multi-threaded, use of fork", DeprecationWarning)
        _forking.is_ours = True
        try:
            yield
        finally:
            _forking.is_ours = False


def _work(watched: Connection[Any, Any], work: Callable[..., object], *given: object) -> None:
    if sys.platform != "win32":
        _watch(watched)
    work(*given)


@contextlib.contextmanager
def tied_forks() -> Iterator[None]:
    """Make the forks of other people's code in this thread die with the block or the process."""
    _forking.ends = []  # made at the first fork, since threads may be many and descriptors few
    try:
        yield
    finally:
        for end in vars(_forking).pop("ends"):
            end.close()


def _before_fork() -> None:
    if getattr(_forking, "ends", None) == []:
        _forking.ends = pair()


def _after_fork() -> None:
    for end in _held:
        end.close()
    of_process.cache_clear()
    if hasattr(_forking, "ends"):
        _watch(_forking.ends[0])
    if vars(_forking).pop("is_ours", False):
        _renew_streams()
        keep_fork_from_frameworks()


def _renew_streams() -> None:
    """Give the standard streams new locks and empty buffers, in place, since others refer to them.

    `multiprocessing` has flushed them before the fork, and goes on to close stdin.
    """
    for stream in (sys.stdin, sys.stdout, sys.stderr, sys.__stdout__, sys.__stderr__):
        with contextlib.suppress(OSError, ValueError):  # it may be closed
            buffer: Any = getattr(stream, "buffer", None)
            if type(buffer) in (io.BufferedReader, io.BufferedWriter):
                buffer.__init__(buffer.raw)


register_at_fork(before=_before_fork, after_in_child=_after_fork)


def _watch(watched: Connection[Any, Any]) -> None:
    """Kill this process, and its process group if it leads one, when the lifeline closes.

    The thread is harmless to further forks: it takes no lock, and makes no object that could start
    the garbage collector, whose finalisers might. A signal cannot replace it on every system.
    """

    def wait() -> None:
        os.read(watched.fileno(), 1)
        os.kill(-os.getpid() if os.getpgrp() == os.getpid() else os.getpid(), signal.SIGKILL)

    start_watchdog(wait)


def start_watchdog(watch: Callable[[], None]) -> None:
    """Run a function in a thread that nobody joins. For the sake of forks, it may take no lock."""
    with blocked(_ALL_SIGNALS):  # signals must go to the main thread
        _thread.start_new_thread(watch, ())


@contextlib.contextmanager
def blocked(signals: Iterable[int]) -> Iterator[None]:
    """Delay signals until the block ends. Threads and processes started in it inherit the mask."""
    if sys.platform == "win32":
        yield
        return
    before = signal.pthread_sigmask(signal.SIG_BLOCK, signals)
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, before)


def unblock_interrupts() -> None:
    """Let them reach a child that was started within `blocked`, once it has its handlers."""
    if sys.platform != "win32":
        signal.pthread_sigmask(signal.SIG_UNBLOCK, INTERRUPTS)
