"""Real descriptors that lead to the relay, for drivers on libpq, which opens its own sockets.

libpq is told to dial a Unix socket of the run. No thread serves that: the connection is accepted
and read when the driver begins to wait for it.
"""

from __future__ import annotations

import _socket
import os
import select
import shutil
import socket
import tempfile
from contextlib import suppress
from typing import Any

from ...servers.contract import Address
from ...servers.postgres.server import PostgresServer
from ..real_sockets import RELAY_PREFIX, server_of
from ..scheduler import unscheduled

_CHUNK = 1 << 16


class RelayedDescriptors:
    """The descriptors of one run."""

    def __init__(self, loop: Any) -> None:
        self.loop = loop
        self.open: dict[int, RelayedDescriptor] = {}
        """By the number that the driver has."""
        self._folders: dict[Address, str] = {}
        self._listeners: dict[str, tuple[Any, Address]] = {}
        self._ends: dict[int, RelayedDescriptor] = {}
        self._poll: Any = None

    def folder_for(self, address: Address, port: int) -> str:
        """The `host` by which libpq reaches a server through the relay."""
        if address not in self._folders:
            with unscheduled():
                self._poll = self._poll or select.poll()
                folder = self._folders[address] = tempfile.mkdtemp(prefix=RELAY_PREFIX)
            path = os.path.join(folder, f".s.PGSQL.{port}")
            listener = _socket.socket(socket.AF_UNIX)
            self._listeners[path] = listener, address
            listener.bind(path)
            listener.listen()
            self.loop.servers.sweep = self._sweep
        return self._folders[address]

    def find(self, fd: int) -> RelayedDescriptor | None:
        """The relay's side of a descriptor, if it leads there."""
        if (known := self.open.get(fd)) is not None:
            if known.inode == _inode(fd):
                return known
            del self.open[fd]
        if not self._listeners or (path := server_of(fd)) not in self._listeners:
            return None
        listener, address = self._listeners[path]
        end = _socket.socket(fileno=listener._accept()[0])
        end.setblocking(False)
        found = self.open[fd] = self._ends[end.fileno()] = RelayedDescriptor(self, fd, end, address)
        self._poll.register(end, select.POLLIN)
        return found

    def discard(self, end: _socket.socket) -> None:
        """Close our end of a descriptor."""
        if self._ends.pop(end.fileno(), None) is not None:
            self._poll.unregister(end)
            end.close()

    def _sweep(self) -> bool:
        ready = [fd for fd, _ in self._poll.poll(0)]
        for descriptor in [found for fd, found in self._ends.items() if fd in ready]:
            descriptor.flush(blocks=False)
        return bool(ready)

    def end(self) -> None:
        """Close the sockets, and remove their folders."""
        for descriptor in [*self._ends.values()]:
            descriptor.hang_up()
        for listener, _ in self._listeners.values():
            listener.close()
        for folder in self._folders.values():
            with unscheduled():
                shutil.rmtree(folder, ignore_errors=True)


class RelayedDescriptor:
    """Our end of a driver's connection. See `Client`."""

    def __init__(
        self, owner: RelayedDescriptors, fd: int, end: _socket.socket, address: Address
    ) -> None:
        self._owner = owner
        self._fd = fd
        self.inode = _inode(fd)
        self._end = end
        self._unsent = bytearray()
        with unscheduled():
            self._poll = select.poll()
        self._poll.register(fd, select.POLLIN | select.POLLOUT)
        self.connection = owner.loop.servers.connect(PostgresServer, address, self)

    def flush(self, *, blocks: bool) -> None:
        """Pass on what the driver has written."""
        try:
            data = self._end.recv(_CHUNK)
            with suppress(BlockingIOError):
                while len(data) % _CHUNK == 0 and (more := self._end.recv(_CHUNK)):
                    data += more
        except BlockingIOError:
            return
        except OSError:
            data = b""
        if data:
            self.connection.send(data, blocks=blocks)
        else:
            self._owner.discard(self._end)
            self.connection.close()

    def readiness(self) -> int:
        """The flags that `poll` gives for the driver's end."""
        if self._unsent:
            self._write()
        return sum(flags for _, flags in self._poll.poll(0))

    def deliver(self, data: bytes) -> None:
        """See `Client`."""
        self._unsent += data
        self._write()
        self._stir()

    def hang_up(self) -> None:
        """See `Client`."""
        self._owner.discard(self._end)
        self._stir()

    def _stir(self) -> None:
        if self._owner.open.get(self._fd) is self:
            self._owner.loop.network.stirred[self._fd] = self

    def _write(self) -> None:
        with suppress(OSError):  # It is full, or closed.
            del self._unsent[: self._end.send(self._unsent)]


def _inode(fd: int) -> int:
    """Tells a socket from an earlier one with the same number."""
    try:
        return os.fstat(fd).st_ino
    except OSError:
        return 0
