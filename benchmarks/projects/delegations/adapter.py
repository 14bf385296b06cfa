"""Plays the network, the volume and the applications, which number their writes."""

import asyncio
import random

from fileshare import Client, Packet, Server

from quorate.harness import Control, Host, StepRefused, plain


def content(number):
    """The bytes of a numbered write."""
    return str(number).encode() if number else None


def number(data):
    """The number of the write that made these bytes."""
    return int(data or 0)


class Volume:
    """The server's disk."""

    def __init__(self):
        self.data = content(1)

    async def read(self):
        await asyncio.sleep(random.uniform(0.001, 0.005))
        return self.data

    async def write(self, data):
        await asyncio.sleep(random.uniform(0.001, 0.005))
        self.data = data


class Session:
    """One fresh copy of the system."""

    def begin(self, initial):
        self.net, self.volume = [], Volume()
        self.server = Server(self.volume, self.net.append)
        self.clients = {name: Client(name, self.net.append) for name in plain(initial["mode"])}
        self.writes = self.opens = 0
        self.local_process = asyncio.Lock()

    async def apply(self, label, before, after):
        match label.action, plain(dict(label.parameters)):
            case "Open", {"c": c, "how": how}:
                with Host(c):
                    done = self.clients[c].open(how)
                self.opens += done
            case "Write", {"c": c}:
                with Host(c):
                    done = self.clients[c].write(content(self.writes + 2))
                self.writes += done
            case "LocalWrite", _:
                async with self.local_process:
                    with Host("server"):
                        done = await self.server.write_locally(content(self.writes + 2))
                    self.writes += done
            case "Grant", _:
                with Host("server"):
                    done = await self.server.grant_next()
            case "Recall", _:
                with Host("server"):
                    done = await self.server.recall_blockers()
            case "OnWant" | "OnReturn" | "OnGrant" | "OnRecall", {"m": m}:
                done = await self.deliver(
                    Packet(m["kind"], m["client"], m["mode"], content(m["data"]))
                )
        if not done:
            raise StepRefused("not now")

    async def deliver(self, packet):
        if packet not in self.net:
            return False
        self.net.remove(packet)
        if packet.kind in ("want", "return"):
            with Host("server"):
                await self.server.handle(packet)
        else:
            with Host(packet.client):
                self.clients[packet.client].handle(packet)
        return True

    def project(self):
        clients, server = self.clients, self.server
        return {
            "mode": {name: c.mode or "closed" for name, c in clients.items()},
            "waiting": {name for name, c in clients.items() if c.opening},
            "owed": {name for name, c in clients.items() if c.recall_pending},
            "cache": {name: number(c.buffer) for name, c in clients.items()},
            "holders": {name: server.delegations.get(name, "closed") for name in clients},
            "recalled": set(server.recalled),
            "queue": [{"client": want.client, "mode": want.mode} for want in server.backlog],
            "stored": number(self.volume.data),
            "net": [{**p._asdict(), "data": number(p.data)} for p in self.net],
            "writes": self.writes,
            "opens": self.opens,
        }

    def close(self):
        pass


class Adapter:
    """Starts sessions."""

    control = Control.SCHEDULED
    concurrent = True

    def start(self, parameters, flaws):
        return Session()
