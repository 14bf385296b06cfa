"""Ends child processes when their parent dies, even by SIGKILL.

The parent holds the only write end of a pipe. A thread in each child blocks on the read end, and
kills the child at end of file.
"""

from __future__ import annotations

import _thread
import contextlib
import multiprocessing
import os
import runpy
import signal
import sys
from collections.abc import Callable, Iterable, Iterator
from multiprocessing.connection import Connection
from multiprocessing.process import BaseProcess
from typing import Any

INTERRUPTS = (signal.SIGINT, signal.SIGTERM)

_ends: tuple[Connection[Any, Any], Connection[Any, Any]] | None = None


def end_to_watch() -> Connection[Any, Any]:
    """Return the read end of the pipe, for this process's children."""
    global _ends
    if _ends is None:
        _ends = multiprocessing.Pipe(duplex=False)
    return _ends[0]


def _forget() -> None:
    """Close the write end in a forked child: only the parent may hold it."""
    global _ends
    if _ends is not None:
        _ends[1].close()
        _ends = None


os.register_at_fork(after_in_child=_forget)


def start(work: Callable[..., object], *given: object, daemon: bool = True) -> BaseProcess:
    """Fork a child that runs `work` and dies with this process."""
    context = multiprocessing.get_context("fork")
    process = context.Process(target=_work, args=(end_to_watch(), work, *given), daemon=daemon)
    process.start()
    return process


def _work(watched: Connection[Any, Any], work: Callable[..., object], *given: object) -> None:
    watch(watched)
    work(*given)


def command(module: str, *words: str) -> list[str]:
    """The command that runs a module as a program, which ends with this process.

    To be started with `pass_fds=passed()`.
    """
    return [sys.executable, "-m", __name__, str(end_to_watch().fileno()), module, *words]


def passed() -> tuple[int]:
    """The descriptor that a program has to inherit."""
    return (end_to_watch().fileno(),)


def watch(watched: Connection[Any, Any] | int) -> None:
    """Kill this process, and its process group if it leads one, when the pipe closes."""
    if isinstance(watched, int):
        watched = Connection(watched, writable=False)
    with blocked(signal.valid_signals()):  # signals must go to the main thread
        _thread.start_new_thread(_wait, (watched,))


@contextlib.contextmanager
def blocked(signals: Iterable[int]) -> Iterator[None]:
    """Delay signals until the block ends. Threads and processes started in it inherit the mask."""
    before = signal.pthread_sigmask(signal.SIG_BLOCK, signals)
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, before)


def _wait(watched: Connection[Any, Any]) -> None:
    with contextlib.suppress(EOFError):
        watched.recv_bytes()
    if os.getpgrp() == os.getpid():
        os.killpg(os.getpid(), signal.SIGKILL)
    os.kill(os.getpid(), signal.SIGKILL)


if __name__ == "__main__":
    watch(int(sys.argv[1]))
    sys.argv[:] = sys.argv[2:]
    runpy.run_module(sys.argv[0], run_name="__main__", alter_sys=True)
