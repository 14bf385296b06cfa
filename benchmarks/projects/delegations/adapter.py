"""Plays the volume and the applications, which number their writes."""

import asyncio

from fileshare import Client, Server

from quorate.harness.system import Network, StepRefused, System, host, latency


def number(data):
    """The number of the write that made these bytes."""
    return int(data or 0)


def taken(is_done):
    """Count a step that the code has taken, and refuse any other."""
    if not is_done:
        raise StepRefused("not now")
    return 1


class Volume:
    """The server's disk."""

    data = b"1"

    async def read(self):
        await latency()
        return self.data

    async def write(self, data):
        await latency()
        self.data = data


class Adapter(System):
    """One fresh copy of the system."""

    concurrent = True
    net = Network()

    def setup(self):
        self.volume = Volume()
        self.writes = self.opens = 0
        self.local_process = asyncio.Lock()

    @host
    def server(self):
        return Server(self.volume, self.send)

    @host(each="Clients")
    def clients(self, name):
        return Client(name, self.send)

    def send(self, packet):
        self.net.send({**packet._asdict(), "data": number(packet.data)}, packet)

    def open(self, c, how):
        self.opens += taken(self.clients[c].open(how))

    def write(self, c):
        self.writes += taken(self.clients[c].write(b"%d" % (self.writes + 2)))

    async def local_write(self):
        async with self.local_process:
            is_done = await self.server.write_locally(b"%d" % (self.writes + 2))
            self.writes += taken(is_done)

    async def grant(self):
        taken(await self.server.grant_next())

    async def recall(self):
        taken(await self.server.recall_blockers())

    async def deliver(self, payload):
        if payload.kind in ("want", "return"):
            await self.server.handle(payload)
        else:
            self.clients[payload.client].handle(payload)

    def project(self):
        clients, server = self.clients, self.server
        return {
            "mode": clients.each(lambda c: c.mode or "closed"),
            "waiting": {name for name, c in clients.items() if c.opening},
            "owed": {name for name, c in clients.items() if c.recall_pending},
            "cache": clients.each(lambda c: number(c.buffer)),
            "holders": {name: server.delegations.get(name, "closed") for name in clients},
            "recalled": set(server.recalled),
            "queue": [{"client": want.client, "mode": want.mode} for want in server.backlog],
            "stored": number(self.volume.data),
            "writes": self.writes,
            "opens": self.opens,
        }
