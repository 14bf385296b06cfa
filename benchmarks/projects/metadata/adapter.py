from collections import defaultdict

from quorate.harness import Control
from service import TERM, Client, Disk, Server
from spec import Message


class Session:
    def __init__(self, parameters):
        self.duplicating = parameters.get("duplicating", False)
        self.now = 0
        self.networks = defaultdict(dict)
        self.disk = Disk()
        self.server = Server(self.disk, self.send, self.clock)
        self.up = True
        self.select_key(0)

    def select_key(self, key):
        self.path = f"/{key}"
        self.network = self.networks[self.path]

    async def begin(self, initial):
        self.nodes = {node.name: node for node in initial["lease"]}
        self.clients = {name: Client(name, self.send, self.clock) for name in self.nodes}
        await self.server.start()

    def clock(self):
        return self.now * TERM

    def send(self, to, body):
        client = self.nodes[body.get("client", to)]
        self.networks[body["path"]][Message(body["type"], client, body["version"], body.get("until", 0) // TERM)] = body

    def take(self, message):
        key = Message(message.kind, message.client, message.version, message.until)
        return self.network[key] if self.duplicating else self.network.pop(key)

    async def apply(self, label, before, after):
        given = dict(label.parameters)
        match label.action:
            case "lookup":
                await self.server.call("lookup", given["client"].name, self.path)
            case "update":
                await self.server.call("update", self.path, 512)
            case "sweep":
                await self.server.call("sweep", self.path)
            case "checkpoint":
                await self.server.call("checkpoint")
            case "at_client":
                self.clients[given["message"].client.name].handle(self.take(given["message"]))
            case "at_server":
                body = self.take(given["message"])
                await self.server.call("released", body["client"], body["path"], body["version"])
            case "tick":
                self.now += 1
            case "crash_server":
                self.server.worker.cancel()
                self.up = False
            case "restart_server":
                self.server = Server(self.disk, self.send, self.clock)
                await self.server.start()
                self.up = True

    def project(self):
        grants = {node: self.clients[name].cache.get(self.path, {}) for name, node in self.nodes.items()}
        state = {"now": self.now, "up": self.up, "network": set(self.network),
                 "cached": {node: grant.get("version", -1) for node, grant in grants.items()},
                 "cached_until": {node: grant.get("until", 0) // TERM for node, grant in grants.items()},
                 "floor": {node: self.clients[name].floor.get(self.path, 0) for name, node in self.nodes.items()}}
        if self.up:
            leases = self.server.leases.get(self.path, {})
            state |= {"version": self.server.stat(self.path)["version"], "pending": self.path in self.server.pending,
                      "lease": {node: leases.get(name, 0) // TERM for name, node in self.nodes.items()}}
        return state

    def close(self):
        if self.server.worker:
            self.server.worker.cancel()


class Adapter:
    control = Control.SCHEDULED
    concurrent = True
    plays = ("tick",)
    shared_steps = ("tick", "checkpoint")

    def start(self, parameters, flaws):
        return Session(parameters)
