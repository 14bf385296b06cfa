"""Sockets in memory that lead to a real server, for drivers that are written in Python."""

from __future__ import annotations

import socket
import sys
from typing import Any

from ...servers.contract import Address
from ...servers.protocols import DRIVERS, WireProtocol, known_servers
from ..scheduler import here, unscheduled
from ..sockets import SimulatedNetwork, SocketEndpoint, is_local, is_real
from .connections import ServerConnection

_served: set[Address] = set()
"""The addresses at which a real server was seen. Looking takes milliseconds."""


class RelayingNetwork(SimulatedNetwork):
    """A network whose sockets can also reach databases."""

    def endpoint(self, family: int, kind: int, name: str = "") -> SocketEndpoint:
        """Open a socket."""
        return _RelayingEndpoint(self, family, kind, name)


class _RelayingEndpoint(SocketEndpoint):
    """A socket like any other, unless it dials a database that is not the program's own."""

    _connection: ServerConnection | None = None

    def connect(self, address: Any) -> None:
        target = address[:2] if is_remote_server(address) else self._address(address)
        if (protocol := self._protocol_at(target)) is None:
            super().connect(address)
            return
        self._source()
        self.remote = target
        self._connection = self.network.scheduler.loop.servers.connect(protocol, target, self)

    def _protocol_at(self, target: Address) -> WireProtocol | None:
        if self.kind != socket.SOCK_STREAM or self.network.has_bound(target):
            return None
        if target in known_servers:
            return known_servers[target]
        if (protocol := _calling_driver()) is None:
            return None
        if is_remote_server(target):
            return protocol
        with unscheduled():
            if target not in _served and not is_real(self.family, self.kind, target):
                return None
        _served.add(target)
        return protocol

    def deliver(self, data: bytes) -> None:
        self._data += data
        self._stir()

    def hang_up(self) -> None:
        self._ended()

    def send(self, data: Any, flags: int = 0, /) -> int:
        if self._connection is None or self._fd < 0 or not self._is_in_its_run():
            return super().send(data, flags)
        self._connection.send(sent := bytes(data), blocks=self.getblocking())
        return len(sent)

    def readiness(self) -> int:
        if self._connection is not None and not self._is_in_its_run():
            self._eof = True
        return super().readiness()

    def _is_in_its_run(self) -> bool:
        return not self.network.scheduler.loop.is_closed()

    def shutdown(self, how: int, /) -> None:
        if self._connection is None:
            super().shutdown(how)
        elif here.scheduler is self.network.scheduler:
            self._connection.close()

    def close(self) -> None:
        if self._connection is not None and self._fd >= 0:
            self._connection.close()
        super().close()


def is_remote_server(address: Any) -> bool:
    """True for a database that is not on loopback. Only the relay resolves its name."""
    if not isinstance(address, tuple) or not isinstance(address[0], str) or is_local(address[0]):
        return False
    return address[:2] in known_servers or _calling_driver() is not None


def unresolved(host: str, port: Any) -> list[Any]:
    """An answer of `getaddrinfo` that leaves the name as it is."""
    return [(socket.AF_INET, socket.SOCK_STREAM, socket.IPPROTO_TCP, "", (host, int(port)))]


def is_relayed(endpoint: SocketEndpoint) -> bool:
    """True for a socket that leads to a real server."""
    return isinstance(endpoint, _RelayingEndpoint) and endpoint._connection is not None


def _calling_driver() -> WireProtocol | None:
    """The protocol of the driver that runs. Nothing is sent to a server to find out what it is."""
    frame: Any = sys._getframe(1)
    while frame is not None:
        if (package := str(frame.f_globals.get("__name__")).partition(".")[0]) in DRIVERS:
            return DRIVERS[package]
        frame = frame.f_back
    return None
