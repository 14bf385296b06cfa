"""The system calls that change files, the filter that pauses them, and its listener."""

from __future__ import annotations

import fcntl
import os
import platform
import re
import socket
import struct
import sys
from collections.abc import Iterator, Sequence
from contextlib import suppress
from enum import Enum, auto
from typing import NamedTuple

from . import install


class Unwatchable(Exception):
    """The files of a program cannot be watched, for the reason in the message."""


class Effect(Enum):
    """The things that a call may do."""

    WRITE = auto()
    RESIZE = auto()
    NAME = auto()  # It is given a path, and creates, truncates, renames or removes.
    SYNC = auto()
    SYNC_ALL = auto()
    MAP = auto()
    ATTRIBUTE = auto()
    QUEUE = auto()  # It serves a queue, through which files can change without further calls.


class Syscall(NamedTuple):
    """A call's numbers, and the position of its descriptor among its arguments.

    It is paused only if each argument in `flags` has one of the bits that are given for it.
    """

    effect: Effect
    x86_64: int
    aarch64: int | None
    descriptor: int | None = None
    flags: tuple[tuple[int, int], ...] = ()


_CHANGING = 0o100 | 0o1000  # O_CREAT and O_TRUNC
_SHARED_AND_WRITABLE = (2, 0x2), (3, 0x1)
_SUBMITTING = ((1, 0xFFFFFFFF),)
SYSCALLS = {
    "write": Syscall(Effect.WRITE, 1, 64, descriptor=0),
    "writev": Syscall(Effect.WRITE, 20, 66, descriptor=0),
    "pwrite64": Syscall(Effect.WRITE, 18, 68, descriptor=0),
    "pwritev": Syscall(Effect.WRITE, 296, 70, descriptor=0),
    "pwritev2": Syscall(Effect.WRITE, 328, 287, descriptor=0),
    "sendfile": Syscall(Effect.WRITE, 40, 71, descriptor=0),
    "splice": Syscall(Effect.WRITE, 275, 76, descriptor=2),
    "copy_file_range": Syscall(Effect.WRITE, 326, 285, descriptor=2),
    "ftruncate": Syscall(Effect.RESIZE, 77, 46, descriptor=0),
    "fallocate": Syscall(Effect.RESIZE, 285, 47, descriptor=0),
    "fsync": Syscall(Effect.SYNC, 74, 82, descriptor=0),
    "fdatasync": Syscall(Effect.SYNC, 75, 83, descriptor=0),
    "sync": Syscall(Effect.SYNC_ALL, 162, 81),
    "syncfs": Syscall(Effect.SYNC_ALL, 306, 267, descriptor=0),
    "open": Syscall(Effect.NAME, 2, None, flags=((1, _CHANGING),)),
    "openat": Syscall(Effect.NAME, 257, 56, flags=((2, _CHANGING),)),
    "openat2": Syscall(Effect.NAME, 437, 437),
    "creat": Syscall(Effect.NAME, 85, None),
    "truncate": Syscall(Effect.NAME, 76, 45),
    "rename": Syscall(Effect.NAME, 82, None),
    "renameat": Syscall(Effect.NAME, 264, 38),
    "renameat2": Syscall(Effect.NAME, 316, 276),
    "unlink": Syscall(Effect.NAME, 87, None),
    "unlinkat": Syscall(Effect.NAME, 263, 35),
    "rmdir": Syscall(Effect.NAME, 84, None),
    "mkdir": Syscall(Effect.NAME, 83, None),
    "mkdirat": Syscall(Effect.NAME, 258, 34),
    "link": Syscall(Effect.NAME, 86, None),
    "linkat": Syscall(Effect.NAME, 265, 37),
    "symlink": Syscall(Effect.NAME, 88, None),
    "symlinkat": Syscall(Effect.NAME, 266, 36),
    "setxattr": Syscall(Effect.ATTRIBUTE, 188, 5),
    "lsetxattr": Syscall(Effect.ATTRIBUTE, 189, 6),
    "fsetxattr": Syscall(Effect.ATTRIBUTE, 190, 7),
    "removexattr": Syscall(Effect.ATTRIBUTE, 197, 14),
    "lremovexattr": Syscall(Effect.ATTRIBUTE, 198, 15),
    "fremovexattr": Syscall(Effect.ATTRIBUTE, 199, 16),
    "mmap": Syscall(Effect.MAP, 9, 222, descriptor=4, flags=_SHARED_AND_WRITABLE),
    "io_uring_setup": Syscall(Effect.QUEUE, 425, 425),
    "io_uring_enter": Syscall(Effect.QUEUE, 426, 426, descriptor=0, flags=_SUBMITTING),
    "io_submit": Syscall(Effect.QUEUE, 209, 2),
}
ARCHITECTURES = {"x86_64": (0xC000003E, 317), "aarch64": (0xC00000B7, 277)}
"""The kernel's code for each processor, and the number of the call `seccomp` there."""

_OLDEST_LINUX = 5, 5
_LOAD = 0x20
_IF_EQUAL = 0x15
_IF_ABOVE = 0x25
_IF_ANY_BIT = 0x45
_RETURN = 0x06
ALLOW = 0x7FFF0000
NOTIFY = 0x7FC00000
_NUMBER_AT = 0
_ARCHITECTURE_AT = 4
_ARGUMENTS_AT = 16
_STANDARD_ERROR = 2

_RECEIVE = 0xC0502100
_SEND = 0xC0182101
_SET_FLAGS = 0x40082104
_WAKE_AT_ONCE = 1
_CONTINUE = 1
_NOTIFICATION = struct.Struct("QIIiIQ6Q")
_RESPONSE = struct.Struct("QqiI")
_SYNCING_WRITE = 0x2 | 0x4  # RWF_DSYNC and RWF_SYNC, the last argument of pwritev2


def _instruction(code: int, operand: int, *, else_skip: int = 0) -> bytes:
    return struct.pack("HBBI", code, 0, else_skip, operand)


def _rule(number: int, call: Syscall) -> Iterator[bytes]:
    """The instructions for one call. The standard streams are never paused."""
    tests = [(at, _IF_ANY_BIT, bits) for at, bits in call.flags]
    if call.effect is Effect.WRITE and call.descriptor is not None:
        tests.append((call.descriptor, _IF_ABOVE, _STANDARD_ERROR))
    yield _instruction(_IF_EQUAL, number, else_skip=2 * len(tests) + 2)
    for done, (argument, test, operand) in enumerate(tests, 1):
        yield _instruction(_LOAD, _ARGUMENTS_AT + 8 * argument)
        yield _instruction(test, operand, else_skip=2 * (len(tests) - done) + 1)
    yield _instruction(_RETURN, NOTIFY)
    yield _instruction(_RETURN, ALLOW)


def numbered(machine: str) -> dict[int, str]:
    """The name of each call by its number on a processor."""
    numbers = ((getattr(call, machine), name) for name, call in SYSCALLS.items())
    return {number: name for number, name in numbers if number is not None}


def seccomp_filter(machine: str) -> bytes:
    """The program in classic BPF that pauses the calls."""
    rules = [x for number, name in numbered(machine).items() for x in _rule(number, SYSCALLS[name])]
    head = (
        _instruction(_LOAD, _ARCHITECTURE_AT),
        _instruction(_IF_EQUAL, ARCHITECTURES[machine][0], else_skip=len(rules) + 1),
        _instruction(_LOAD, _NUMBER_AT),
    )
    return b"".join((*head, *rules, _instruction(_RETURN, ALLOW)))


def watched_command(channel: socket.socket) -> tuple[str, ...]:
    """The words that run the command after them under the filter. Raises Unwatchable."""
    machine = platform.machine()
    release = tuple(map(int, re.findall(r"\d+", platform.release())[:2]))
    if sys.platform != "linux" or release < _OLDEST_LINUX or machine not in ARCHITECTURES:
        system = f"{platform.system()} {platform.release()} on {machine}"
        raise Unwatchable(f"that needs Linux 5.5 on x86-64 or ARM, and this is {system}")
    arguments = channel.fileno(), ARCHITECTURES[machine][1], seccomp_filter(machine).hex()
    return sys.executable, "-I", "-S", install.__file__, *map(str, arguments)


class PausedCall(NamedTuple):
    """A call that a thread waits to make."""

    key: int
    thread: int
    name: str
    arguments: Sequence[int]

    @property
    def effect(self) -> Effect:
        """The thing that it may do."""
        return SYSCALLS[self.name].effect

    @property
    def link(self) -> str:
        """A path that leads to the file of its descriptor; empty if it has none."""
        at = SYSCALLS[self.name].descriptor
        return "" if at is None else f"/proc/{self.thread}/fd/{self.arguments[at] & 0xFFFFFFFF}"

    def facts(self) -> str:
        """The kernel's description of its descriptor; empty if that is not open."""
        with suppress(OSError), open(self.link.replace("/fd/", "/fdinfo/")) as facts:
            return facts.read()
        return ""

    def _flags(self) -> int | None:
        found = re.search(r"flags:\s*(\d+)", self.facts())
        return int(found[1], 8) if found else None

    def is_refused(self) -> bool:
        """True if Linux takes no such call on its descriptor, which is closed or only a path."""
        return bool(self.link) and ((flags := self._flags()) is None or bool(flags & os.O_PATH))

    def syncs(self) -> bool:
        """True for a write that returns only once it is on the disk."""
        if self.name == "pwritev2" and self.arguments[-1] & _SYNCING_WRITE:
            return True
        return self.effect is Effect.WRITE and bool((self._flags() or 0) & os.O_DSYNC)


class Listener:
    """Receives the calls of one program and of its children, and lets them go on."""

    def __init__(self, channel: socket.socket) -> None:
        """Wait for the descriptor that `install.py` sends. Raises Unwatchable."""
        text, descriptors, _, _ = socket.recv_fds(channel, 200, 1)
        if not descriptors:
            raise Unwatchable(text.decode() or "the filter was not installed")
        self.descriptor = descriptors[0]
        os.set_inheritable(self.descriptor, False)
        self._names = numbered(platform.machine())
        with suppress(OSError):  # before Linux 6.6
            fcntl.ioctl(self.descriptor, _SET_FLAGS, _WAKE_AT_ONCE)

    def receive(self) -> PausedCall | None:
        """The next call. None if a signal has interrupted it, in which case it comes again."""
        notification = bytearray(_NOTIFICATION.size)
        try:
            fcntl.ioctl(self.descriptor, _RECEIVE, notification)
        except (FileNotFoundError, InterruptedError):
            return None
        key, thread, _, number, _, _, *arguments = _NOTIFICATION.unpack(notification)
        return PausedCall(key, thread, self._names[number], arguments)

    def resume(self, call: PausedCall, *, skips: bool = False, error: int = 0) -> None:
        """Let a call happen. If it `skips`, it only seems to succeed, or fails with an `error`."""
        with suppress(FileNotFoundError):  # Its thread has ended, or makes the call again.
            response = _RESPONSE.pack(call.key, 0, -error, 0 if skips else _CONTINUE)
            fcntl.ioctl(self.descriptor, _SEND, response)
