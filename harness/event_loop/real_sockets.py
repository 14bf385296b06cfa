"""Finds the real connections of a run. Native code, such as a database's driver, makes them.

No interception sees those, so a profile function looks at the descriptors whenever a call returns.
That is slow, and is done only for the first call of each kind.
"""

from __future__ import annotations

import _socket
import os
import select
import socket
import sys
import threading
from collections.abc import Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager, nullcontext, suppress
from types import FrameType
from typing import Any

from ..outside import Contact, OutsideRecord, current_record
from ..servers.links import is_link
from ..user_errors import is_foreign
from .frames import innermost_line, thread_stack
from .scheduler import unscheduled
from .threaded.tracing import restore_profile

RELAY_PREFIX = "quorate-relay-"
"""Begins the name of a folder in which libpq finds the relay."""
copied_sockets: set[int] = set()
"""The inodes of older connections that were only asked for their settings, or are named already."""
_EVENTS = 300_000  # calls and returns after which a watch ends
_STANDARD_STREAMS = 3
_UNKNOWN = "an unknown address"
_INTERNET = socket.AF_INET, socket.AF_INET6


def watching_first(call: str) -> AbstractContextManager[None]:
    """Record the real connections within a block, if it is the first with this name."""
    record = current_record()
    if record is None or call in record.watched:
        return nullcontext()
    record.watched.add(call)
    return _watching(record)


@contextmanager
def _watching(record: OutsideRecord) -> Iterator[None]:
    outer = sys.getprofile()
    of_threads = threading.getprofile()
    with _noting_older_connections(record), open(os.devnull, "rb", buffering=0) as null:
        watch = _DescriptorWatch(record, null.fileno())
        threading.setprofile(watch)
        sys.setprofile(watch)
        try:
            yield
        finally:
            watch.events_left = 0
            sys.setprofile(None)
            restore_profile(outer)
            threading.setprofile(of_threads)


class _DescriptorWatch:
    """A profile function that notes new connections. A new descriptor is the lowest free one."""

    def __init__(self, record: OutsideRecord, any_descriptor: int) -> None:
        self._record = record
        self.events_left = _EVENTS
        self._any = any_descriptor
        self._free = self._lowest_free()
        self._older = set(map(inode, _open_descriptors()))

    def __call__(self, frame: FrameType, event: str, _: object) -> None:
        self.events_left -= 1
        if self.events_left < 0:
            if sys.getprofile() is self:  # Else the one that lays points calls it.
                sys.setprofile(None)
        elif event != "c_call" and is_foreign(frame.f_code.co_filename):
            before = self._free
            self._free = self._lowest_free()
            new = (fd for fd in range(before, self._free) if inode(fd) not in self._older)
            for server in filter(None, map(_unscheduled_server, new)):
                self._record.servers.add(server)
                self._record.add(Contact.CONNECTED, innermost_line(thread_stack(frame)))

    def _lowest_free(self) -> int:
        try:
            free = _socket.dup(self._any)  # The functions of `os` are intercepted.
        except OSError:  # None is free.
            return 0
        _socket.close(free)
        return free


@contextmanager
def _noting_older_connections(record: OutsideRecord) -> Iterator[None]:
    """Note the connections that are open already, if they are used within the block."""
    numbers = _open_descriptors()
    if (ray := sys.modules.get("ray")) and ray.is_initialized():  # Its connections are always busy.
        numbers = []
    peers = {fd: _unscheduled_server(fd) for fd in numbers if fd >= _STANDARD_STREAMS}
    servers = {fd: peer for fd, peer in peers.items() if peer not in ("", _UNKNOWN)}
    with ExitStack() as stack:
        edges: Any = None
        if servers and hasattr(select, "epoll"):
            # A socket that is writable is reported once more after anything has arrived.
            edges = stack.enter_context(vars(select)["epoll"]())
            for fd in servers:
                edges.register(fd, select.POLLIN | select.POLLOUT | vars(select)["EPOLLET"])
            edges.poll(0)
        yield
        for fd in servers if edges is None else dict(edges.poll(0)):
            if servers[fd] not in record.servers and inode(fd) not in copied_sockets:
                record.add(Contact.CONNECTED, f"an earlier connection to {servers[fd]}")


def inode(fd: int) -> int:
    """Tells a socket from an earlier one with the same number."""
    try:
        return os.fstat(fd).st_ino
    except OSError:
        return 0


def _open_descriptors() -> list[int]:
    with unscheduled():
        return [int(name) for name in os.listdir("/dev/fd")]


def _unscheduled_server(fd: int) -> str:
    """The peer of a connection that is no part of the relay; else empty."""
    peer = server_of(fd)
    return "" if RELAY_PREFIX in peer or is_link(fd) else peer


def server_of(fd: int) -> str:
    """The peer of a descriptor that is a connection, and not one of a pair; else empty."""
    timeout = socket.getdefaulttimeout()
    socket.setdefaulttimeout(None)  # Otherwise the descriptor would stop blocking.
    try:
        real = _socket.socket(fileno=fd)
    except OSError:
        return ""
    finally:
        socket.setdefaulttimeout(timeout)
    peer = _UNKNOWN if real.family in _INTERNET else ""  # It may be connecting.
    with suppress(OSError):
        peer = real.getpeername()
    listens = False
    with suppress(OSError):
        listens = bool(real.getsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN))
    real.detach()
    if listens or real.type != socket.SOCK_STREAM:
        return ""
    return f"{peer[0]}:{peer[1]}" if isinstance(peer, tuple) else os.fsdecode(peer)
