"""Pauses backends of ours that wait for a lock, so that they wake one at a time.

A commit wakes all who wait for it, and they would race for the row in real time. SQL has no means
to hold one back, but a signal has, if the server runs on this machine.
"""

from __future__ import annotations

import os
import signal
import socket
import struct
from contextlib import suppress

from quorate.support import system

with suppress(ImportError):  # Windows runs none of this, but `ci` loads it.
    import fcntl

_paused: dict[int, tuple[int, int]] = {}
"""For each process, a pipe whose closing has the kernel resume it, even if we are killed."""


def can_pause(pid: int, link: socket.socket) -> bool:
    """True if we may signal a process, and it is provably the backend behind our socket."""
    if pid <= 1 or not system.can_trace_processes():
        return False
    try:
        os.kill(pid, 0)
        parent, title = system.parent_and_title(pid)
        if link.family == socket.AF_UNIX:
            credentials = link.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12)
            is_peer: bool = 0 < struct.unpack("3i", credentials)[0] == parent
        else:
            host, port = link.getsockname()[:2]
            is_peer = f" {host}({port})" in title
    except OSError:
        return False
    return is_peer and title.startswith("postgres: ")


def pause(pid: int) -> None:
    """Stop a backend for which `can_pause` holds. It runs no further instruction of its own."""
    if pid not in _paused:
        _paused[pid] = os.pipe()
        with suppress(ProcessLookupError):
            for end in _paused[pid]:
                fcntl.fcntl(end, fcntl.F_SETOWN, pid)
                fcntl.fcntl(end, fcntl.F_SETSIG, signal.SIGCONT)
                fcntl.fcntl(end, fcntl.F_SETFL, os.O_ASYNC)
            os.kill(pid, signal.SIGSTOP)


def resume(pid: int) -> bool:
    """Let a backend go on. Return False if it was not paused."""
    if pid not in _paused:
        return False
    with suppress(ProcessLookupError):
        os.kill(pid, signal.SIGCONT)
    for end in _paused.pop(pid):
        os.close(end)
    return True


def resume_all() -> None:
    """Let all backends go on."""
    for pid in [*_paused]:
        resume(pid)
