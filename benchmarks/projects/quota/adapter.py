import service
import spec
from quorate.harness import Control, StepRefused


class Session:
    def __init__(self, parameters):
        self.total = parameters.get("total", 2)
        self.duplicating = parameters.get("duplicating", False)
        self.network = set()
        self.crashes = 0
        self.disk = service.Disk()
        self.central = service.Central(self.total, self.disk, self.send)
        self.central_up = True

    async def begin(self, initial):
        self.nodes = {node.name: node for node in initial["up"]}
        self.up = dict.fromkeys(self.nodes, True)
        self.limiters = {name: service.Limiter(name, service.Disk(), self.send) for name in self.nodes}
        await self.central.start()

    def send(self, to, message):
        match message["type"]:
            case "borrow":
                self.network.add(spec.Borrow(self.nodes[message["region"]], message["upto"]))
            case "return":
                self.network.add(spec.Return(self.nodes[message["region"]], message["total"]))
            case "grant":
                self.network.add(spec.Grant(self.nodes[to], message["total"]))

    def take(self, message, up):
        if not up or message not in self.network:
            raise StepRefused("the message is not in flight, or its receiver is down")
        if not self.duplicating:
            self.network.remove(message)

    def limiter(self, node):
        if not self.up[node.name]:
            raise StepRefused("the region is down")
        return self.limiters[node.name]

    async def apply(self, label, before, after):
        given = dict(label.parameters)
        m = given.get("message")
        match label.action:
            case "borrow":
                self.limiter(given["region"]).borrow(given["amount"])
            case "admit":
                return await self.limiter(given["region"]).admit()
            case "give_back":
                return await self.limiter(given["region"]).give_back()
            case "lend":
                self.take(spec.Borrow(m.sender, m.upto), self.central_up)
                await self.central.receive({"type": "borrow", "region": m.sender.name, "upto": m.upto})
            case "credit":
                self.take(spec.Return(m.sender, m.total), self.central_up)
                await self.central.receive({"type": "return", "region": m.sender.name, "total": m.total})
            case "accept":
                self.take(spec.Grant(m.to, m.total), self.up[m.to.name])
                await self.limiter(m.to).receive({"type": "grant", "total": m.total})
            case "crash_central":
                self.central.stop()
                self.central_up = False
                self.crashes += 1
            case "restart_central":
                self.central = service.Central(self.total, self.disk, self.send)
                await self.central.start()
                self.central_up = True
            case "crash_node":
                self.up[given["node"].name] = False
                self.crashes += 1
            case "restart_node":
                name = given["node"].name
                self.limiters[name] = service.Limiter(name, self.limiters[name].disk, self.send)
                await self.limiters[name].start()
                self.up[name] = True

    def account(self, name):  # of a node that is down, we show the disk
        if self.central_up:
            return self.central.account(name)
        checkpoint = self.disk.data.get("checkpoint", {"seq": 0, "accounts": {}})
        seq, account = checkpoint["seq"], checkpoint["accounts"].get(name, {"granted": 0, "returned": 0})
        while record := self.disk.data.get(f"journal/{seq + 1}"):
            seq += 1
            if record["region"] == name:
                account = record["account"]
        return account

    def books(self, name):
        limiter = self.limiters[name]
        if self.up[name]:
            return limiter.books
        return limiter.disk.data.get("books", {"received": 0, "used": 0, "returned": 0})

    def each(self, source, field):
        return {node: source(name)[field] for name, node in self.nodes.items()}

    def project(self):
        return {
            "network": set(self.network),
            "crashes": self.crashes,
            "central_up": self.central_up,
            "up": {node: self.up[name] for name, node in self.nodes.items()},
            "granted": self.each(self.account, "granted"),
            "credited": self.each(self.account, "returned"),
            "received": self.each(self.books, "received"),
            "used": self.each(self.books, "used"),
            "returned": self.each(self.books, "returned"),
        }

    def close(self):
        if self.central.worker:
            self.central.stop()


class Adapter:
    control = Control.SCHEDULED
    concurrent = True

    def start(self, parameters, flaws):
        return Session(parameters)
