"""A UDP relay in every link. A cut link loses its datagrams.

A datagram arrives from the address by which its receiver reaches the sender's socket. So a reply
takes the link back, and a node that knows its peers by their addresses recognises them.
"""

from __future__ import annotations

import asyncio
import socket
from collections import Counter, OrderedDict
from collections.abc import Callable
from contextlib import suppress
from functools import cache

from ..calls import HOST
from ..schedule import CLIENTS
from .network import UNKNOWN, FaultyNetwork, Route

_LARGEST = 1 << 16
_BATCH = 64  # A sender that never pauses must not starve the others.
_MOST_UNDER_WAY = 4096
MOST_RETURN_ROUTES = 256


class DatagramRelay:
    """The UDP sockets of the proxies. It is used only in the network's thread."""

    def __init__(self, network: FaultyNetwork, sender: Callable[[int], str | None]) -> None:
        """`sender` names the owner of a port. None stands for a process outside the run."""
        self._network = network
        self._sender = sender
        self._sockets: dict[Route, socket.socket] = {}
        self._return_routes = OrderedDict[Route, None]()  # the one that has been idle longest first
        self._node_ports: set[int] = set()
        self._under_way: set[asyncio.Task[None]] = set()
        self._deaths = Counter[str]()
        self.has_linked_nodes = False
        """True once a node has sent a datagram to another."""
        self.ports: set[int] = set()
        """The ports from which and to which datagrams were sent."""

    def serve(self, route: Route, inlet: socket.socket) -> None:
        """Pass on all that arrives at a socket, until the run ends."""
        if route in self._sockets:
            self._remove(route)
        self._node_ports.add(route.port)
        self._add(route, inlet)

    def bury(self, node: str) -> None:
        """Lose all that a silenced node, which is dead now, has left in sockets and held links."""
        self._deaths[node] += 1
        for route, inlet in [*self._sockets.items()]:
            self._receive(route, inlet, _MOST_UNDER_WAY)

    def close(self) -> None:
        """Close the sockets, and lose what is under way."""
        for task in self._under_way:
            task.cancel()
        for route in [*self._sockets]:
            self._remove(route)

    def _add(self, route: Route, inlet: socket.socket) -> None:
        inlet.setblocking(False)
        self._sockets[route] = inlet
        self._network.loop.add_reader(inlet, self._receive, route, inlet, _BATCH)

    def _remove(self, route: Route) -> None:
        self._return_routes.pop(route, None)
        with self._sockets.pop(route) as inlet:
            self._network.loop.remove_reader(inlet)

    def _receive(self, route: Route, inlet: socket.socket, most: int) -> None:
        network = self._network
        sender_at = cache(self._sender)  # A search for each datagram would not keep up with many.
        for _ in range(most):
            try:
                data, (_, port) = inlet.recvfrom(_LARGEST)
            except OSError:
                return
            self.ports.update((port, route.port))
            self._renew(route)
            sender = route.source or sender_at(port)
            if sender is None or network.is_silenced(sender):
                continue
            if len(self._under_way) < _MOST_UNDER_WAY:
                is_shared = route.source is None
                back = Route(None if is_shared else route.node, sender, port)
                task = network.loop.create_task(self._carry(data, route, back))
                self._under_way.add(task)
                task.add_done_callback(self._under_way.discard)

    async def _carry(self, data: bytes, route: Route, back: Route) -> None:
        network = self._network
        if route.node == UNKNOWN:  # The socket that this answers is closed.
            return
        link = back.node, route.node
        if CLIENTS not in link and back.node != route.node:
            self.has_linked_nodes = True
        deaths = self._deaths[back.node]
        await network.wait_while(link, network.is_held)
        if self._deaths[back.node] > deaths:  # An aimed crash comes before the sending.
            return
        waited = 0.0
        for delay in sorted(network.arrivals(link)):
            await asyncio.sleep(delay - waited)
            waited = delay
            if route.node not in network.down:  # or a stranger may have its port
                with suppress(OSError):
                    self._outlet(back).sendto(data, (HOST, route.port))

    def _outlet(self, back: Route) -> socket.socket:
        if back not in self._sockets:
            if len(self._return_routes) >= MOST_RETURN_ROUTES:
                self._remove(next(iter(self._return_routes)))
            self._add(back, self._spare_socket())
            self._return_routes[back] = None
        self._renew(back)
        return self._sockets[back]

    def _renew(self, route: Route) -> None:
        if route in self._return_routes:
            self._return_routes.move_to_end(route)

    def _spare_socket(self) -> socket.socket:
        """A socket on a port that no node will want."""
        while True:
            spare = socket.socket(type=socket.SOCK_DGRAM)
            spare.bind((HOST, 0))
            if spare.getsockname()[1] not in self._node_ports:
                return spare
            spare.close()
