"""An adapter that shows a server's memory while it is up, and counts requests and answers."""

import asyncio
from copy import copy
from functools import partial

from ledger import Note

from quorate.harness import Control, StepRefused


class Session:
    def __init__(self, server, disk):
        self.make, self.make_disk = server, disk
        self.servers, self.network, self.receipts = {}, set(), set()
        self.made = {}
        self.asked = self.answered = self.crashes = 0

    async def begin(self, initial):
        self.disks = {node: self.make_disk() for node in initial["up"]}
        for node in self.disks:
            await self.boot(node)

    async def boot(self, node):
        def send(number):
            self.network.add(Note(node, number))

        server = self.made[node] = self.make(self.disks[node], send, partial(self.receipt, node))
        await server.start()
        self.servers[node] = server

    async def pay(self, server):
        await server.pay()

    def receipt(self, node, number):
        self.receipts.add((node, number))

    def at(self, node):
        if node not in self.servers:
            raise StepRefused("it is down")
        return self.servers[node]

    async def apply(self, label, before, after):
        match label.action, dict(label.parameters):
            case "pay", {"server": node}:
                server = self.at(node)
                self.asked += 1
                await self.pay(server)
                self.answered += 1
            case "note", {"message": message}:
                server = self.at(message.to)
                self.network.remove(message)
                await server.note(message.number)
            case "crash_node", {"node": node}:
                self.crashes += 1
                self.made[node].stop()
                del self.servers[node]
            case "restart_node", {"node": node}:
                await self.boot(node)

    def project(self):
        books = {node: disk.data for node, disk in self.disks.items()}
        books |= {node: server.book for node, server in self.servers.items()}
        shown = {key: {n: one[key] for n, one in books.items()} for key in books[min(books)]}
        own = "network", "receipts", "asked", "answered", "crashes"
        up = {node: node in self.servers for node in self.disks}
        return {**shown, "up": up, **{name: getattr(self, name) for name in own}}

    def close(self): ...


class WaitsToProject(Session):
    async def project(self):
        await asyncio.sleep(0)
        return super().project()


class HandlerForEachRequest(Session):
    async def pay(self, server):
        await copy(server).pay()


class PaysByItself(Session):
    async def pay(self, server):
        number = server.book["credit"] + 1
        await server.disk.write(debit=number, credit=number)
        server.book.update(debit=number, credit=number)
        self.network.add(
            Note(node := next(n for n, one in self.servers.items() if one is server), number)
        )
        self.receipts.add((node, number))


class Adapter:
    control, concurrent = Control.SCHEDULED, True

    def __init__(self, server, disk, *, cancellable=False, session="Session"):
        self.session = globals()[session]
        self.server, self.disk, self.cancellable = server, disk, cancellable

    def start(self, parameters, flaws):
        return self.session(self.server, self.disk)
