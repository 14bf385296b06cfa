"""Ends forked processes when their parent dies, even by SIGKILL. For others, see `programs.py`.

A lifeline is a pair of sockets, of which only the parent holds one end. A thread in the fork blocks
on the other, and kills the fork at end of file.
"""

from __future__ import annotations

import _thread
import contextlib
import functools
import multiprocessing
import os
import signal
import threading
import warnings
import weakref
from collections.abc import Callable, Iterable, Iterator
from multiprocessing.connection import Connection
from multiprocessing.process import BaseProcess
from typing import Any

INTERRUPTS = (signal.SIGINT, signal.SIGTERM)

_held: weakref.WeakSet[Connection[Any, Any]] = weakref.WeakSet()
_forking = threading.local()


def pair() -> tuple[Connection[Any, Any], Connection[Any, Any]]:
    """A new lifeline: the end to watch, and the end to hold, which no fork inherits."""
    watched, held = multiprocessing.Pipe()
    _held.add(held)
    return watched, held


_of_process = functools.cache(pair)


def start(work: Callable[..., object], *given: object, daemon: bool = True) -> BaseProcess:
    """Fork a child that runs `work` and dies with this process."""
    context, watched = multiprocessing.get_context("fork"), _of_process()[0]
    process = context.Process(target=_work, args=(watched, work, *given), daemon=daemon)
    with warnings.catch_warnings():  # the thread of `_watch` holds no lock
        warnings.filterwarnings("ignore", r".* is multi-threaded, use of fork", DeprecationWarning)
        process.start()
    return process


def _work(watched: Connection[Any, Any], work: Callable[..., object], *given: object) -> None:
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
    _of_process.cache_clear()
    if hasattr(_forking, "ends"):
        _watch(_forking.ends[0])


os.register_at_fork(before=_before_fork, after_in_child=_after_fork)


def _watch(watched: Connection[Any, Any]) -> None:
    """Kill this process, and its process group if it leads one, when the lifeline closes."""

    def wait() -> None:
        with contextlib.suppress(EOFError):
            watched.recv_bytes()
        os.kill(-os.getpid() if os.getpgrp() == os.getpid() else os.getpid(), signal.SIGKILL)

    with blocked(signal.valid_signals()):  # signals must go to the main thread
        _thread.start_new_thread(wait, ())


@contextlib.contextmanager
def blocked(signals: Iterable[int]) -> Iterator[None]:
    """Delay signals until the block ends. Threads and processes started in it inherit the mask."""
    before = signal.pthread_sigmask(signal.SIG_BLOCK, signals)
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, before)
