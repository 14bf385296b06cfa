"""Real descriptors that lead to the relay, for drivers on libpq, which opens its own sockets.

libpq is told to dial a Unix socket. No thread serves that: the connection is accepted and read when
the driver begins to wait for it. The file then goes, so that a killed worker leaves none behind.
"""

from __future__ import annotations

import _socket
import os
import re
import select
import socket
import tempfile
from collections.abc import Callable
from contextlib import AbstractContextManager, suppress
from typing import Any

from quorate.language.base.attributes import replaced

from ...servers.contract import Address
from ...servers.postgres.server import PostgresServer
from ..real_sockets import RELAY_PREFIX, inode, server_of
from ..scheduler import unscheduled
from ..threaded.threads import wait

_CHUNK = 1 << 16
_USABLE_FOLDER = rb"[^,]{1,55}"  # The path of a socket has 103 bytes, and commas separate hosts.


class RelayedDescriptors:
    """The descriptors of one run."""

    def __init__(self, loop: Any) -> None:
        self.loop = loop
        self.open: dict[int, RelayedDescriptor] = {}
        """By the number that the driver has."""
        self._listeners: dict[str, tuple[Any, Address]] = {}
        self._ends: dict[int, RelayedDescriptor] = {}
        self._poll: Any = None

    def listen(self, address: Address, port: int, tag: int) -> str:
        """The `host` by which libpq reaches a server through the relay, once. It has the tag."""
        self.loop.network.check_server(address)
        with unscheduled():
            self._poll = self._poll or select.poll()
            is_usable = re.fullmatch(_USABLE_FOLDER, os.fsencode(tempfile.gettempdir()))
            parent = None if is_usable else "/tmp"
            folder = tempfile.mkdtemp(prefix=f"{RELAY_PREFIX}{tag}-", dir=parent)
        path = os.path.join(folder, f".s.PGSQL.{port}")
        listener = _socket.socket(socket.AF_UNIX)
        self._listeners[path] = listener, address
        listener.bind(path)
        listener.listen()
        self.loop.servers.sweep = self._sweep
        return folder

    def _stop_listening(self, path: str) -> None:
        self._listeners.pop(path)[0].close()
        with unscheduled(), suppress(OSError):
            os.unlink(path)
            os.rmdir(os.path.dirname(path))

    def cancel(self, fd: int) -> None:
        """Cancel the statement of a connection."""
        if (found := self.find(fd)) is not None and found.connection.is_open:
            found.connection.cancel()

    def find(self, fd: int) -> RelayedDescriptor | None:
        """The relay's side of a descriptor, if it leads there."""
        if (known := self.open.get(fd)) is not None:
            if known.inode == inode(fd):
                return known
            del self.open[fd]
        if fd < 0 or not self._listeners or (path := server_of(fd)) not in self._listeners:
            return None
        listener, address = self._listeners[path]
        end = _socket.socket(fileno=listener._accept()[0])
        end.setblocking(False)
        self._stop_listening(path)
        found = self.open[fd] = self._ends[end.fileno()] = RelayedDescriptor(self, fd, end, address)
        self._poll.register(end, select.POLLIN)
        return found

    def discard(self, end: _socket.socket) -> None:
        """Close our end of a descriptor."""
        if self._ends.pop(end.fileno(), None) is not None:
            self._poll.unregister(end)
            end.close()

    def _sweep(self) -> bool:
        if not (numbers := dict(self._poll.poll(0))):
            return False
        ready = [found for fd, found in self._ends.items() if fd in numbers and found.is_swept]
        for descriptor in ready:
            descriptor.flush(blocks=False)
        return bool(ready)

    def end(self) -> None:
        """Close the sockets, and remove their folders."""
        for descriptor in [*self._ends.values()]:
            descriptor.hang_up()
        for path in [*self._listeners]:
            self._stop_listening(path)


class RelayedDescriptor:
    """Our end of a driver's connection. See `Client`."""

    def __init__(
        self, owner: RelayedDescriptors, fd: int, end: _socket.socket, address: Address
    ) -> None:
        self._owner = owner
        self.loop = owner.loop
        self.is_swept = True
        """False while a real thread writes to it, at times that no run repeats."""
        self._fd = fd
        self.inode = inode(fd)
        self._end = end
        self._unsent = bytearray()
        with unscheduled():
            self._poll = select.poll()
        self._poll.register(fd, select.POLLIN | select.POLLOUT)
        self.connection = owner.loop.servers.connect(PostgresServer, address, self)

    def flush(self, *, blocks: bool) -> None:
        """Pass on what the driver has written."""
        data = b""
        try:
            data = self._end.recv(_CHUNK)
            while len(data) % _CHUNK == 0 and (more := self._end.recv(_CHUNK)):
                data += more
        except BlockingIOError:
            if not data:
                return
        except OSError:
            data = b""
        if data:
            self.connection.send(data, blocks=blocks)
        else:
            self._owner.discard(self._end)
            self.connection.close()

    def without_points(self) -> AbstractContextManager[None]:
        """Answer our own statements at once."""
        return replaced(self.connection, "has_points", False)

    def await_bytes(self, is_done: Callable[[], bool]) -> bool:
        """Wait in real time until a real thread has written. False if it is done instead."""
        with unscheduled():
            poll = select.poll()
            if self._end.fileno() >= 0:
                poll.register(self._end, select.POLLIN)
            while not (poll.poll(1) or is_done()):
                self._write()
            self.is_swept = is_done()
        return not self.is_swept

    def relay_and_wait(self) -> None:
        """Pass on what a real thread has written, and wait in virtual time for the answer."""
        relayed = self.connection
        self.flush(blocks=True)
        wait(
            self.loop.scheduler, lambda: not (relayed.is_open and relayed.session.is_waiting), None
        )

    def readiness(self) -> int:
        """The flags that `poll` gives for the driver's end."""
        if self._unsent:
            self._write()
        ready = self._poll.poll(0)
        return ready[0][1] if ready else 0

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
