"""Tells if a queue of io_uring or of Linux's AIO may carry calls on files.

An event loop, such as that of Node.js, may have a ring only for its polling and its sockets.
"""

from __future__ import annotations

import os
import re
import sys

from .calls import PausedCall

_FLAGS_AT = 8  # bytes into the parameters of a new ring
_KERNEL_POLLS = 0x2  # IORING_SETUP_SQPOLL: the kernel takes entries without being called
_WITHOUT_CHANGE = re.compile(
    r"NOP|EPOLL\w*|POLL\w*|(LINK_)?TIMEOUT\w*|ASYNC_CANCEL|READ\w*|STATX|CLOSE"
    r"|SOCKET|BIND|LISTEN|ACCEPT|CONNECT|SHUTDOWN|SEND\w*|RECV\w*|\w+_BUFFERS"
)


def may_change_files(call: PausedCall) -> bool:
    """True unless all that a call puts into its queue is known to leave files alone."""
    if call.name == "io_uring_setup":
        return _is_polled(call)
    entries = re.findall(r"opcode:(\w+)", call.facts()) if call.link else []
    return not (entries and all(map(_WITHOUT_CHANGE.fullmatch, entries)))


def _is_polled(setup: PausedCall) -> bool:
    try:
        with open(f"/proc/{setup.thread}/mem", "rb", buffering=0) as memory:
            flags = os.pread(memory.fileno(), 4, setup.arguments[1] + _FLAGS_AT)
    except (OSError, OverflowError):
        return True
    return bool(int.from_bytes(flags, sys.byteorder) & _KERNEL_POLLS)
