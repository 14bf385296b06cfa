"""Both ends of a file share with client caching. Calls return False if it is not their turn."""

import asyncio
from collections import deque
from typing import NamedTuple

READ, WRITE = "read", "write"


class Packet(NamedTuple):
    """A want, grant, recall or return."""

    kind: str
    client: str
    mode: str
    data: bytes | None = None


class Server:
    """Hands out delegations in the order of the requests."""

    def __init__(self, volume, send):
        self._volume = volume
        self._send = send
        self._lock = asyncio.Lock()
        self.delegations = {}
        self.recalled = set()
        self.backlog = deque()

    def _blockers(self, want):
        return [
            client
            for client, mode in self.delegations.items()
            if client == want.client or WRITE in (mode, want.mode)
        ]

    async def handle(self, packet):
        if packet.kind == "want":
            self.backlog.append(packet)
        elif packet.kind == "return":
            await self._take_back(packet)

    async def _take_back(self, packet):
        async with self._lock:
            if packet.data is not None:
                await self._volume.write(packet.data)
            del self.delegations[packet.client]
            self.recalled.discard(packet.client)

    async def grant_next(self):
        """Serve the oldest request. The main loop polls this and `recall_blockers`."""
        async with self._lock:
            if not self.backlog or self._blockers(self.backlog[0]):
                return False
            data = await self._volume.read()
            want = self.backlog.popleft()
            self.delegations[want.client] = want.mode
            self._send(Packet("grant", want.client, want.mode, data))
            return True

    async def recall_blockers(self):
        async with self._lock:
            if not self.backlog:
                return False
            late = [c for c in self._blockers(self.backlog[0]) if c not in self.recalled]
            for client in late:
                self.recalled.add(client)
                self._send(Packet("recall", client, self.delegations[client]))
            return bool(late)

    async def write_locally(self, data):
        """A write by a process on the server itself."""
        async with self._lock:
            if self.delegations:
                return False
            await self._volume.write(data)
            return True


class Client:
    """Caches the file for as long as it has a delegation."""

    def __init__(self, name, send):
        self.name = name
        self._send = send
        self.mode = None
        self.buffer = None
        self.opening = False
        self.recall_pending = False

    def open(self, mode):
        if self.mode or self.opening:
            return False
        self.opening = True
        self._send(Packet("want", self.name, mode))
        return True

    def write(self, data):
        if self.mode != WRITE:
            return False
        self.buffer = data
        return True

    def handle(self, packet):
        if packet.kind == "grant":
            self.opening = False
            self.mode, self.buffer = packet.mode, packet.data
        elif packet.kind == "recall":
            self.recall_pending = True
        # A recall can overtake the grant that it is about.
        if self.recall_pending and self.mode:
            self._give_back()

    def _give_back(self):
        data = self.buffer if self.mode == WRITE else None
        self._send(Packet("return", self.name, self.mode, data))
        self.mode = self.buffer = None
        self.recall_pending = False
