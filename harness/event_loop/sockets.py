"""Sockets on loopback, in memory. They behave as Linux's do, and each transfer is an event."""

from __future__ import annotations

import errno
import ipaddress
import os
import socket
import stat
import warnings
from collections import deque
from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import lru_cache, partial
from typing import Any, NoReturn, Protocol

from quorate.support.system import POLLIN, POLLOUT, is_served

from .frames import caller
from .schedule import LOSS
from .scheduler import PendingEvent, Scheduler, TaskGroup, here, unscheduled
from .threaded.threads import actor, current_group, wait

FIRST_FD = 1 << 24
"""Above any real descriptor."""
_WINDOW = 4 << 20  # bytes that a connection holds, which is Linux's largest send buffer
_SEGMENT = 1 << 16
_PEEK = int(socket.MSG_PEEK)  # Enumerations are slow.
_DONTWAIT = int(getattr(socket, "MSG_DONTWAIT", 0))
_UNIX: int = getattr(socket, "AF_UNIX", 1)
_FLAGS = _PEEK | _DONTWAIT | int(getattr(socket, "MSG_NOSIGNAL", 0))
_ANY: dict[int, str] = {socket.AF_INET: "0.0.0.0", socket.AF_INET6: "::"}
_LOOPBACK: dict[int, str] = {socket.AF_INET: "127.0.0.1", socket.AF_INET6: "::1"}


def _error(number: int) -> OSError:
    return OSError(number, os.strerror(number))


@lru_cache(1024)
def is_local(host: str) -> bool:
    """True for a host that means this machine, and needs no name server."""
    with suppress(ValueError):
        address = ipaddress.ip_address(host)
        return address.is_loopback or address.is_unspecified
    return host in ("", "localhost")


def shown(address: Any) -> str:
    """An address for people."""
    return f"{address[0]}:{address[1]}" if isinstance(address, tuple) else str(address)


def is_real(family: int, kind: int, address: Any) -> bool:
    """True if a server of this machine has an address."""
    if isinstance(address, tuple) or address.startswith("\0"):
        return is_served(family, kind, address)
    return os.path.exists(address) and stat.S_ISSOCK(os.stat(address).st_mode)


class Pollable(Protocol):
    """Something with a descriptor that the program can wait for."""

    def readiness(self) -> int:
        """The flags that `poll` would give."""


class SimulatedNetwork:
    """The open sockets of a run."""

    def __init__(self, scheduler: Scheduler) -> None:
        self.scheduler = scheduler
        self.open: dict[int, SocketEndpoint] = {}
        self.bound: dict[tuple[int, Any], SocketEndpoint] = {}
        self.stirred: dict[int, Pollable] = {}
        """The sockets that may be ready, in the order in which they became so."""
        self.refused: dict[Any, str] = {}
        """By port or path, the address and line that dialled it; empty once it has been bound."""
        self._outside: set[Any] = set()
        """The ports and paths among those at which a real server listens."""
        self.replies = 0
        """The number of sends by the accepting end of a connection."""
        self.files: list[str] = []
        self.fds = FIRST_FD
        self.ports = 40_000
        self.holds: Callable[[SocketEndpoint, str | bytes, Any, Any], bool] | None = None
        """Gets a transfer's sender, content, address and arrival. True if it takes that over."""
        self._homes: dict[Any, str] = {}

    def endpoint(self, family: int, kind: int, name: str = "") -> SocketEndpoint:
        """Open a socket."""
        return SocketEndpoint(self, family, kind, name)

    def at(self, kind: int, address: Any) -> SocketEndpoint | None:
        """The socket that gets what is sent to an address."""
        if not isinstance(address, tuple):
            return self.bound.get((kind, address))
        hosts = address[0], "::" if ":" in address[0] else "0.0.0.0"
        return next(filter(None, (self.bound.get((kind, (h, address[1]))) for h in hosts)), None)

    def home_of(self, address: Any) -> str:
        """The host that has last bound a port or a path, even if it is down; empty if none has."""
        return self._homes.get(address[1] if isinstance(address, tuple) else address, "")

    def pollable(self, fd: int) -> Pollable | None:
        """The open socket or the relayed descriptor with a number."""
        return self.open.get(fd) or self.scheduler.loop.descriptors.open.get(fd)

    def check_server(self, address: Any) -> None:
        """End the run if it may not use the database server at an address. By default it may."""

    def has_bound(self, address: Any) -> bool:
        """True if the program has had a port or a path for itself at any time."""
        return self.refused.get(address[1] if isinstance(address, tuple) else address) == ""

    def refuse(self, family: int, kind: int, address: Any) -> None:
        """Note that the program dials an address at which it does not listen."""
        key = address[1] if isinstance(address, tuple) else address
        if key in self.refused:
            return
        with unscheduled():
            is_outside = is_real(family, kind, address)
        if is_outside:
            self._outside.add(key)
        if is_outside or kind == socket.SOCK_STREAM:
            self.refused[key] = f"{shown(address)} ({caller()})"

    def unreached(self) -> list[str]:
        """The addresses that only the simulation has refused, each with the line that dialled.

        One that the program has bound at any time is its own server, which may well be down.
        """
        return [text for key, text in self.refused.items() if text and key in self._outside]

    def remove_files(self) -> None:
        """Remove the files of Unix sockets."""
        for file in self.files:
            with suppress(OSError):
                os.unlink(file)

    def pair(self, family: int = _UNIX, kind: int = socket.SOCK_STREAM) -> tuple[Any, Any]:
        """`socket.socketpair`."""
        first = SocketEndpoint(self, family, kind)
        other = SocketEndpoint(self, family, kind)
        first.peer = other
        other.peer = first
        first.remote = ""
        other.remote = ""
        first.is_pair = other.is_pair = True
        return first.socket(), other.socket()


class SimulatedSocket(socket.socket):
    """The program's handle of a `SocketEndpoint`, without a descriptor. Dropping it closes that."""

    proto = 0
    _end: SocketEndpoint

    def __init__(self, *_: Any, **__: Any) -> None:
        """Nothing: see `SocketEndpoint.socket`."""

    family = property(lambda self: socket.AddressFamily(self._end.family))
    type = property(lambda self: socket.SocketKind(self._end.kind))

    def _real_close(self, *_: Any) -> None:
        if here.scheduler is self._end.network.scheduler:
            self._end.last_fd = -1
            self._end.close()

    def __del__(self) -> None:
        scheduler = self._end.network.scheduler
        is_open = self._end.fileno() >= 0
        self._real_close()
        if is_open and here.scheduler is scheduler and scheduler.loop.warns_of_open_sockets:
            warnings.warn(f"unclosed {self!r}", ResourceWarning, stacklevel=2)

    def _escape(self, *_: Any) -> NoReturn:
        self._end.network.scheduler.escape("it needs a socket's real descriptor")

    detach = dup = recvmsg = recvmsg_into = _escape

    def __repr__(self) -> str:
        return f"<socket {self._end.name}>"


class SocketEndpoint:
    """One end of a stream, or a datagram socket. `home` is its side of a partition."""

    def __init__(self, network: SimulatedNetwork, family: int, kind: int, name: str = "") -> None:
        kind &= 0xF
        scheduler = network.scheduler
        if family not in (*_ANY, socket.AF_UNIX) or kind > socket.SOCK_DGRAM:
            scheduler.escape("it opens a socket that is neither TCP, UDP nor a Unix socket")
        self.network = network
        self.family = family
        self.kind = kind
        self.name = name or scheduler.numbered(f"{actor()} socket ")
        self.group: TaskGroup | None = current_group()
        self.home = self.group.name if self.group else ""
        self.local: Any = None
        self.remote: Any = None
        self.peer: SocketEndpoint | None = None
        self._listens = self._connecting = self._eof = self._shut = self._broken = False
        self.is_pair = self._is_accepted = False
        self._finished = False  # the peer has sent all
        self._data = bytearray()
        self._queue = deque[Any]()  # datagrams or connections
        self._unread = self._sent = self._error = 0
        self._timeout = socket.getdefaulttimeout()
        self._options: dict[tuple[int, int], Any] = {}
        self._fd = network.fds = network.fds + 1
        self.last_fd = -1
        """The number of a socket that a crash has closed, until the program closes it too."""
        network.open[self._fd] = self

    def socket(self) -> Any:
        """The handle. It has those methods of this class that a real socket has."""
        made: Any = SimulatedSocket()
        made._end = self
        made._io_refs = 0
        made._closed = False
        return made

    def _lacks(self, what: str) -> NoReturn:
        self.network.scheduler.escape(f"it uses {what}, which a socket in memory lacks")

    # -- events ------------------------------------------------------------------------------------

    def readiness(self) -> int:
        """The flags that `poll` would give."""
        if self._error or self._broken:
            return POLLIN | POLLOUT
        ready = POLLIN if self._data or self._queue or self._eof else 0
        return ready | (0 if self._connecting or self._unread >= _WINDOW else POLLOUT)

    def _stir(self) -> None:
        self.network.stirred[self._fd] = self

    def _transfer(
        self, what: str | bytes, to: SocketEndpoint | None, action: Callable[[], object]
    ) -> None:
        if self.is_pair:  # it wakes a loop or a thread, and stands for no network
            action()
            return
        holds = self.network.holds
        if holds and self.kind == socket.SOCK_STREAM and holds(self, what, self.remote, action):
            return
        text = what if isinstance(what, str) else repr(what[:24])
        self._sent += 1
        key = f"{self.name} #{self._sent}"
        stream = self.kind == socket.SOCK_STREAM
        sender = self.name.removesuffix(" peer")
        event = PendingEvent(key, sender, f"{text} from {self.name} arrives", action)
        lossy = not stream and LOSS in self.network.scheduler.chooser.schedule.faults
        event.lane = None if lossy else self
        event.is_datagram = not stream
        event.group = current_group()
        event.ends = (self.home, to.home) if to is not None and to.home != self.home else ()
        self.network.scheduler.issue(event)

    def _arrived(self, data: bytes, sender: SocketEndpoint) -> None:
        if self._fd < 0 and not self._broken:
            self._broken = True
            self._transfer("a reset", sender, sender.reset)
        elif not self._broken:
            self._data += data
            self._stir()

    def _ended(self) -> None:
        self._eof = self._finished = True
        self._stir()

    def reset(self) -> None:
        """Break the connection at this end."""
        if not (self._broken or (self._shut and self._finished)):
            self._broken = True
            self._error = errno.EPIPE if self._finished else errno.ECONNRESET
            self._stir()

    def _wait(self, flag: int, flags: int = 0) -> None:
        if flags & ~_FLAGS:
            self._lacks(f"the flags {flags:#x}")
        if self._fd < 0:
            raise _error(errno.EBADF)
        if not self.readiness() & flag:
            if self._timeout == 0 or flags & _DONTWAIT:
                if (on_poll := self.network.scheduler.on_poll) is not None:
                    on_poll(0)
                raise _error(errno.EAGAIN)
            if not wait(self.network.scheduler, lambda: self.readiness() & flag, self._timeout):
                raise TimeoutError("timed out")

    def _raise_pending(self) -> None:
        number = self._error
        self._error = 0
        if number:
            raise _error(number)

    # -- addresses ---------------------------------------------------------------------------------

    def _address(self, given: Any, *, binding: bool = False) -> Any:
        if self.family == socket.AF_UNIX:
            return os.fsdecode(given)
        host, port = given[:2]
        if not is_local(host):
            self.network.scheduler.escape(f"it needs a real socket, for {shown(given)}")
        if host in ("", *_ANY.values()) and binding:
            return _ANY[self.family], port
        return _LOOPBACK[self.family] if host in ("", "localhost", *_ANY.values()) else host, port

    def _told(self, address: Any) -> Any:
        return (*address, 0, 0) if self.family == socket.AF_INET6 else address

    def bind(self, address: Any) -> None:
        """Take an address."""
        self._take(address)
        self._serve()

    def _take(self, address: Any) -> None:
        network = self.network
        address = self._address(address, binding=True)
        if isinstance(address, tuple) and not address[1]:
            network.ports += 1
            address = address[0], network.ports
        wild = isinstance(address, tuple) and address[0] == _ANY[self.family]
        other = network.at(self.kind, (_LOOPBACK[self.family], address[1]) if wild else address)
        if other is not None and other.family == self.family:
            if self._options.get((socket.SOL_SOCKET, socket.SO_REUSEPORT)):
                self._lacks("one port with several sockets")
            raise _error(errno.EADDRINUSE)
        if isinstance(address, str) and address[:1] not in ("", "\0"):
            with suppress(FileExistsError, PermissionError):  # programs look at the file
                os.mknod(address, stat.S_IFSOCK | 0o755)
                network.files.append(os.path.abspath(address))
        self.local = address
        self.home = self.home or shown(address)
        network.bound[self.kind, address] = self

    def _serve(self) -> None:
        """Make the address the program's own. A client's port may also be a real server's."""
        place = self.local[1] if isinstance(self.local, tuple) else self.local
        self.network.refused[place] = ""
        self.network._homes[place] = self.group.name if self.group else ""

    def _source(self) -> Any:
        if self.family == socket.AF_UNIX:
            return self.local or ""
        if self.local is None:
            home = self.home
            self._take((_LOOPBACK[self.family], 0))
            self.home = home
            if self.kind == socket.SOCK_DGRAM:  # It gets the answers there.
                self._serve()
        return self._address(self.local)

    def getsockname(self) -> Any:
        """The own address."""
        unbound = (_ANY[self.family], 0) if self.family in _ANY else ""
        return self._told(self.local or unbound)

    def getpeername(self) -> Any:
        """The peer's address."""
        if self.remote is None or self._broken:
            raise _error(errno.ENOTCONN)
        return self._told(self.remote)

    # -- connections -------------------------------------------------------------------------------

    def listen(self, backlog: int = 0, /) -> None:
        """Take connections."""
        self._source()
        self._serve()
        self._listens = True

    def accept(self) -> tuple[Any, Any]:
        """The next connection."""
        self._wait(POLLIN)
        if not self._listens:
            raise _error(errno.EINVAL)
        accepted = self._queue.popleft()
        return accepted.socket(), self._told(accepted.remote)

    def connect(self, address: Any) -> None:
        """Begin a connection, and wait for it unless the socket does not block."""
        network = self.network
        target = self._address(address)
        self._source()
        if (listener := network.at(self.kind, target)) is None:
            network.refuse(self.family, self.kind, target)
        if self.kind == socket.SOCK_DGRAM:
            self.remote = target
            return
        if listener is None and isinstance(target, str):
            is_missing = target[:1] != "\0" and not os.path.exists(target)
            raise _error(errno.ENOENT if is_missing else errno.ECONNREFUSED)
        self._connecting = True
        self._dial(target, listener)
        if self._timeout == 0:
            raise _error(errno.EINPROGRESS)
        self._wait(POLLOUT)
        self._raise_pending()

    def connect_ex(self, address: Any) -> int:
        """`connect`, with the error as a number."""
        try:
            self.connect(address)
        except OSError as error:
            return error.errno or errno.EAGAIN
        return 0

    def _dial(self, target: Any, listener: SocketEndpoint | None) -> None:
        self._transfer("a connection", listener, lambda: self._dialled(target))

    def _dialled(self, target: Any) -> None:
        listener = self.network.at(self.kind, target)
        self._connecting = False
        if listener is None or not listener._listens:
            self._error = errno.ECONNREFUSED
        elif self._fd >= 0:
            self.remote = target
            self.peer = listener._admit(self, target)
        self._stir()

    def _admit(self, client: SocketEndpoint, target: Any) -> SocketEndpoint:
        """Queue a connection at this listener, and return its accepting end."""
        accepted = self.network.endpoint(client.family, client.kind, f"{client.name} peer")
        accepted.local = target
        accepted.remote = client._source()
        accepted.peer = client
        accepted.group = self.group
        accepted.home = self.home
        accepted._is_accepted = True
        self._queue.append(accepted)
        self._stir()
        return accepted

    def shutdown(self, how: int, /) -> None:
        """End one direction, or both."""
        if self._fd < 0:
            raise _error(errno.EBADF)
        if self._listens:
            self._listens = False
            self._ended()
            return
        if self.peer is None or self._broken or (self._shut and self._finished):
            raise _error(errno.ENOTCONN)
        if how != socket.SHUT_WR:
            self._eof = True
            self._stir()
        if how != socket.SHUT_RD and not self._shut:
            self._shut = True
            self._transfer("the end of the stream", self.peer, self.peer._ended)

    def close(self) -> None:
        """Close it. Unread data makes that a reset."""
        network = self.network
        peer = self.peer
        if network.open.pop(self._fd, None) is None:
            return
        if network.bound.get((self.kind, self.local)) is self:
            del network.bound[self.kind, self.local]
        for waiting in self._queue if self._listens else ():
            waiting._data += b"unread"
            waiting.close()
        linger = self._options.get((socket.SOL_SOCKET, socket.SO_LINGER), b"")
        if peer is not None and not self._broken:
            if self._data or (linger[:1] == b"\1" and not any(linger[1:])):
                self._broken = True
                self._transfer("a reset", peer, peer.reset)
            elif not self._shut:
                self.shutdown(socket.SHUT_WR)
        self._fd = -1
        self._broken = self._broken or peer is None

    # -- data --------------------------------------------------------------------------------------

    def send(self, data: Any, flags: int = 0, /) -> int:
        """Send as much as fits."""
        if self.kind == socket.SOCK_DGRAM:
            return self.sendto(data, self.remote)
        self._wait(POLLOUT, flags)
        self._raise_pending()
        if (peer := self.peer) is None or self._shut or self._broken:
            raise _error(errno.EPIPE)
        fits = memoryview(data).cast("B")[: _WINDOW - self._unread]
        self._unread += len(fits)
        self.network.replies += self._is_accepted
        for at in range(0, len(fits), _SEGMENT):
            part = bytes(fits[at : at + _SEGMENT])
            self._transfer(part, peer, partial(peer._arrived, part, self))
        return len(fits)

    def sendall(self, data: Any, flags: int = 0, /) -> None:
        """Send everything."""
        rest = memoryview(data).cast("B")
        while rest := rest[self.send(rest) :]:
            pass

    def sendmsg(self, buffers: Iterable[Any], *_: Any) -> int:
        """Send several buffers."""
        return self.send(b"".join(buffers))

    def sendto(self, data: Any, *more: Any) -> int:
        """Send a datagram."""
        if more[-1] is None and self.peer is None:
            raise _error(errno.EDESTADDRREQ)
        if len(data := bytes(data)) > 65_507:
            raise _error(errno.EMSGSIZE)
        self._wait(POLLOUT)
        self._raise_pending()
        self._send_datagram(data, self._source(), more[-1] and self._address(more[-1]))
        return len(data)

    def _take_datagram(self, data: bytes, source: Any) -> bool:
        """Queue a datagram. False if this socket is connected to another source."""
        if self.remote not in (None, source):
            return False
        self._queue.append((data, source))
        self._stir()
        return True

    def _send_datagram(self, data: bytes, source: Any, target: Any) -> None:
        network = self.network

        def arrive() -> None:
            to = self.peer or network.at(self.kind, target)
            is_taken = to is not None and to._take_datagram(data, source)
            if not is_taken and self.remote is not None:
                self._error = errno.ECONNREFUSED
                self._stir()

        if not (network.holds and network.holds(self, data, target, arrive)):
            self._transfer(data, network.at(self.kind, target), arrive)

    def recvfrom(self, size: int, flags: int = 0, /) -> tuple[bytes, Any]:
        """Receive what has arrived, with its source."""
        if self.kind == socket.SOCK_STREAM and self.peer is self.remote is None and self._fd >= 0:
            raise _error(errno.ENOTCONN)
        self._wait(POLLIN, flags)
        if self.kind == socket.SOCK_DGRAM:
            self._raise_pending()
            data, source = self._queue[0] if flags & _PEEK else self._queue.popleft()
            return data[:size], self._told(source)
        data = bytes(self._data[:size])
        if not data and not self._eof:
            self._raise_pending()
        if not flags & _PEEK:
            del self._data[:size]
        if self.peer is not None and not flags & _PEEK:
            if self.peer._unread >= _WINDOW:
                self.peer._stir()
            self.peer._unread -= len(data)
        return data, None

    def recv(self, size: int, flags: int = 0, /) -> bytes:
        """Receive what has arrived."""
        return self.recvfrom(size, flags)[0]

    def recvfrom_into(self, buffer: Any, nbytes: int = 0, flags: int = 0) -> tuple[int, Any]:
        """Receive into a buffer, with the source."""
        view = memoryview(buffer).cast("B")
        data, source = self.recvfrom(nbytes or len(view), flags)
        view[: len(data)] = data
        return len(data), source

    def recv_into(self, buffer: Any, nbytes: int = 0, flags: int = 0) -> int:
        """Receive into a buffer."""
        return self.recvfrom_into(buffer, nbytes, flags)[0]

    # -- settings ----------------------------------------------------------------------------------

    def fileno(self) -> int:
        """A number that only the scheduler knows."""
        return max(self._fd, self.last_fd)

    def settimeout(self, value: float | None, /) -> None:
        """Set the virtual time for which a call blocks."""
        self._timeout = value

    def gettimeout(self) -> float | None:
        """The virtual time for which a call blocks."""
        return self._timeout

    def setblocking(self, flag: bool, /) -> None:
        """Block without a limit, or never."""
        self._timeout = None if flag else 0.0

    def getblocking(self) -> bool:
        """True if calls block."""
        return self._timeout != 0

    def setsockopt(self, level: int, option: int, value: Any, *_: Any) -> None:
        """Remember an option. Only SO_LINGER has an effect."""
        self._options[level, option] = value

    def getsockopt(self, level: int, option: int, *length: int) -> Any:
        """An option, the type, or the pending error."""
        if (level, option) == (socket.SOL_SOCKET, socket.SO_ERROR):
            number = self._error
            self._error = 0
            return number
        if length:
            self._lacks("an option of the system")
        usual = {socket.SO_TYPE: self.kind, socket.SO_SNDBUF: _WINDOW, socket.SO_RCVBUF: _WINDOW}
        default = usual.get(option, 0) if level == socket.SOL_SOCKET else 0
        return self._options.get((level, option), default)

    def set_inheritable(self, inheritable: bool) -> None:
        """Do nothing: no program is started."""


def _forwarded(method: str) -> Callable[..., Any]:
    return lambda handle, *args, **options: getattr(handle._end, method)(*args, **options)


for _name in (vars(SocketEndpoint).keys() & dir(socket.socket)) - {"close"}:
    if not _name.startswith("_"):
        setattr(SimulatedSocket, _name, _forwarded(_name))
