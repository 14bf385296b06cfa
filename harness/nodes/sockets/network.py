"""Joins the sockets of several runs of the event loop. A port belongs to the node that binds it."""

from __future__ import annotations

import errno
from collections.abc import Callable, Hashable, Sequence
from functools import partial
from typing import Any, cast

from ...event_loop.scheduler import Scheduler
from ...event_loop.sockets import SimulatedNetwork, SocketEndpoint
from ...servers.protocols import known_servers
from ..events import Outgoing
from .packets import Packet

_FIRST_PORT = 7100
_SPACING = 100  # A node may use the ports above its own.
_FIRST_EPHEMERAL = 32768


class ClusterNetwork:
    """The addresses of a cluster, and what each packet does when it arrives."""

    def __init__(self, nodes: Sequence[str]) -> None:
        self.owners = {_FIRST_PORT + _SPACING * at: name for at, name in enumerate(nodes)}
        self.addresses = {name: ("127.0.0.1", port) for port, name in self.owners.items()}
        self.hosts: dict[str, HostNetwork] = {}
        """The sockets of each node's latest life."""
        self.last_port = _FIRST_EPHEMERAL
        self._arrivals: list[Callable[[], object]] = []

    def packet(self, content: bytes | str, arrive: Callable[[], object]) -> Packet:
        """Make a packet."""
        self._arrivals.append(arrive)
        return Packet(content, len(self._arrivals) - 1)

    def deliver(self, packet: Packet) -> None:
        """Let a packet arrive."""
        self._arrivals[packet.number]()

    def clear(self) -> None:
        """Let go of all sockets."""
        self.hosts.clear()
        self._arrivals.clear()


class HostNetwork(SimulatedNetwork):
    """The sockets of one life of a node. What leaves the node is given to `send`."""

    def __init__(
        self,
        cluster: ClusterNetwork,
        name: str,
        send: Callable[[Outgoing], None],
        scheduler: Scheduler,
    ) -> None:
        super().__init__(scheduler)
        self.cluster = cluster
        self.name = name
        self.send = send
        cluster.hosts[name] = self

    def endpoint(self, family: int, kind: int, name: str = "") -> SocketEndpoint:
        """See `SimulatedNetwork`."""
        return _HostEndpoint(self, family, kind, name)

    def refuse(self, family: int, kind: int, address: Any) -> None:
        """Note nothing: the servers of this machine are no part of the cluster."""
        if not self.other_owner(kind, address):
            self.check_server(address)

    def check_server(self, address: Any) -> None:
        """Each life of a node is a run of its own, and would get its own copy of the database."""
        if address in known_servers:
            self.scheduler.escape(
                "it uses the server of `postgres_url` or `redis_url`, which free nodes cannot"
                " share; attach the code with a step-by-step adapter, or use `quorate interleave`"
            )

    def other_owner(self, kind: int, address: Any) -> str:
        """The other node that an address leads to; empty if there is none."""
        if not isinstance(address, tuple) or self.at(kind, address) is not None:
            return ""
        owner = self.cluster.owners.get(address[1], "")
        return "" if owner == self.name else owner

    def disconnect(self, peer: str) -> None:
        """Reset the connections with a peer, also those that are being made."""
        for endpoint in self.open.values():
            if isinstance(endpoint, _HostEndpoint) and endpoint.far_node == peer:
                endpoint.reset()


class _HostEndpoint(SocketEndpoint):
    """A socket whose peer may belong to another node."""

    network: HostNetwork
    far_node = ""
    """The node at the other end of its connection, unless that is its own."""
    _stream: Hashable = None

    def _take(self, address: Any) -> None:
        cluster = self.network.cluster
        self.network.ports = cluster.last_port
        super()._take(address)
        cluster.last_port = self.network.ports
        if isinstance(self.local, tuple):
            cluster.owners.setdefault(self.local[1], self.network.name)

    def _post(self, to: str, what: bytes | str, arrive: Callable[[], object]) -> None:
        cluster = self.network.cluster
        latest = cluster.hosts[self.network.name]  # It resets the connections of earlier lives.
        latest.send(Outgoing(to, cluster.packet(what, arrive), self._stream))

    def _transfer(
        self, what: str | bytes, to: SocketEndpoint | None, action: Callable[[], object]
    ) -> None:
        if self.far_node:
            self._unread = 0  # No event would tell the sender that the window has opened.
            self._post(self.far_node, what, action)
        else:
            super()._transfer(what, to, action)

    def _send_datagram(self, data: bytes, source: Any, target: Any) -> None:
        owner = self.network.other_owner(self.kind, target)

        def arrive() -> None:
            if receiver := self.network.cluster.hosts[owner].at(self.kind, target):
                receiver._take_datagram(data, source)

        if owner:
            self._post(owner, data, arrive)
        else:
            super()._send_datagram(data, source, target)

    def _dial(self, target: Any, listener: SocketEndpoint | None) -> None:
        self.far_node = self.network.other_owner(self.kind, target)
        if self.far_node:
            self._stream = (self.local[1], target[1])
            self._post(self.far_node, "a connection", partial(self._knock, target))
        else:
            super()._dial(target, listener)

    def _knock(self, target: Any) -> None:
        """Let the other node accept or refuse this socket's connection."""
        cluster = self.network.cluster
        server = cluster.hosts[self.far_node]
        listener = server.at(self.kind, target)
        way_back = (target[1], self.local[1])
        if listener is None or not listener._listens:
            reply = cluster.packet("refused", self._refused)
        else:
            accepted = cast(_HostEndpoint, listener._admit(self, target))
            accepted.far_node = self.network.name
            accepted._stream = way_back
            reply = cluster.packet("accepted", partial(self._accepted, accepted))
        server.send(Outgoing(self.network.name, reply, way_back))

    def _refused(self) -> None:
        self.far_node = ""
        self._connecting = False
        self._error = errno.ECONNREFUSED
        self._stir()

    def _accepted(self, peer: SocketEndpoint) -> None:
        if self._broken:  # It was closed meanwhile.
            self._transfer("a reset", peer, peer.reset)
            return
        self._connecting = False
        self.remote = peer.local
        self.peer = peer
        self._stir()
