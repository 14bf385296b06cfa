"""A proxy in every link, for TCP and UDP. A cut loses nothing of TCP: bytes wait, or are reset."""

from __future__ import annotations

import asyncio
import errno
import socket
import struct
from collections.abc import Callable
from contextlib import ExitStack, suppress

from ..calls import HOST
from ..schedule import Link
from .datagrams import DatagramRelay
from .network import UNKNOWN, FaultyNetwork, Route

_PIECE = 1 << 16
_DIALS = 20
_ABORT = struct.pack("ii", 1, 0)  # SO_LINGER: close with RST


def free_port() -> tuple[socket.socket, socket.socket]:
    """A TCP and a UDP socket that are bound to the same port."""
    while True:
        with ExitStack() as stack:
            stream = stack.enter_context(socket.socket())
            datagrams = stack.enter_context(socket.socket(type=socket.SOCK_DGRAM))
            stream.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            stream.bind((HOST, 0))
            try:
                datagrams.bind(stream.getsockname())
            except OSError as error:
                if error.errno != errno.EADDRINUSE:
                    raise
            else:
                stack.pop_all()
                return stream, datagrams


class FaultProxyNetwork(FaultyNetwork):
    """Ports that lead to those of nodes."""

    def __init__(
        self,
        caller: Callable[[int, int], str | None],
        sender: Callable[[int], str | None] = lambda _: UNKNOWN,
        seed: int = 0,
    ) -> None:
        """`caller` names the node that has connected from one port to another.

        `sender` names the one that has a UDP port. None stands for a process outside the run.
        """
        super().__init__(seed)
        self._caller = caller
        self._ports: dict[Route, socket.socket] = {}
        self._tasks: dict[asyncio.Task[None], tuple[str, ...]] = {}
        self.datagrams = DatagramRelay(self, sender)

    def port(self, source: str | None, node: str, port: int) -> int:
        """The port by which `source` reaches one of a node; without `source`, any node does."""
        if (route := Route(source, node, port)) not in self._ports:
            listener, inlet = free_port()
            listener.listen(512)
            listener.setblocking(False)
            self._ports[route] = listener
            self.loop.call_soon_threadsafe(
                self.loop.add_reader, listener, self._accept, listener, *route
            )
            self.loop.call_soon_threadsafe(self.datagrams.serve, route, inlet)
        return int(self._ports[route].getsockname()[1])

    def destinations(self) -> dict[int, int]:
        """The port of a node behind each proxy."""
        return {one.getsockname()[1]: port for (_, _, port), one in self._ports.items()}

    async def silence(self, node: str) -> None:
        """Hold back all that a node sends from now on."""
        self.silenced.add(node)

    async def bury(self, node: str) -> None:
        """Drop all that a silenced node, which is dead now, has left in the proxies."""
        for route, listener in [*self._ports.items()]:
            self._accept(listener, *route)
        self.datagrams.bury(node)
        await self.reset(node)
        self.down.add(node)

    async def revive(self, node: str) -> None:
        """End the silence of a node that is dead."""
        await self.bury(node)
        self.silenced.discard(node)
        self.down.discard(node)

    async def reset(self, node: str) -> bool:
        """Reset the connections of a node at both ends. False if it has none."""
        tasks = [task for task, ends in self._tasks.items() if node in ends]
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
        return bool(tasks)

    async def _cancel(self) -> None:
        for listener in self._ports.values():
            self.loop.remove_reader(listener)
            listener.close()
        self.datagrams.close()
        await super()._cancel()

    def _accept(self, listener: socket.socket, source: str | None, node: str, port: int) -> None:
        with suppress(OSError):
            while True:
                near, (_, remote) = listener.accept()
                caller = source or self._caller(remote, listener.getsockname()[1])
                self._join(near, caller, node, port)

    def _join(self, near: socket.socket, source: str | None, node: str, port: int) -> None:
        ends = near, socket.socket()
        for end in ends:
            end.setblocking(False)
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            end.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, _ABORT)

        def close(task: asyncio.Task[None] | None = None) -> None:
            if task is not None:
                del self._tasks[task]
            for end in ends:
                end.close()

        if source is None or (source == UNKNOWN and self.is_silenced(source)):
            return close()
        task = self.loop.create_task(self._connect(*ends, (source, node), port))
        self._tasks[task] = source, node
        return task.add_done_callback(close)

    async def _connect(
        self, near: socket.socket, far: socket.socket, link: Link, port: int
    ) -> None:
        with suppress(OSError, ExceptionGroup):
            await self._passage(link)
            await self._dial(far, link[1], port)
            async with asyncio.TaskGroup() as both:
                both.create_task(self._carry(near, far, link))
                both.create_task(self._carry(far, near, link[::-1]))
            for end in (near, far):
                end.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, bytes(len(_ABORT)))

    async def _dial(self, far: socket.socket, node: str, port: int) -> None:
        """The caller is connected already and cannot try again, so a living node gets a moment."""
        for _ in range(0 if node in self.silenced else _DIALS):
            with suppress(ConnectionRefusedError, ConnectionAbortedError):
                return await self.loop.sock_connect(far, (HOST, port))
            await asyncio.sleep(0.02)
        return await self.loop.sock_connect(far, (HOST, port))

    async def _carry(self, source: socket.socket, sink: socket.socket, link: Link) -> None:
        while True:
            try:
                data = await self.loop.sock_recv(source, _PIECE)
            finally:  # Neither does a reset cross a partition.
                if not (task := asyncio.current_task()) or not task.cancelling():
                    await self._passage(link)
            if not data:
                return sink.shutdown(socket.SHUT_WR)
            await self.loop.sock_sendall(sink, data)
            await asyncio.sleep(0)  # a sender that never pauses must not starve the others

    async def _passage(self, link: Link) -> None:
        if delay := self.delay(link):
            await asyncio.sleep(delay)
        await self.wait_while(link, self._is_closed)

    def _is_closed(self, link: Link) -> bool:
        return self.is_cut(link) or link[0] in self.silenced
