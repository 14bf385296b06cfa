from quorate.harness import Control, StepRefused
from sessions import Backup, Disk, Primary
from sessions_spec import Ack, Copy, Row

SID, USER = "s1", "ann"


def as_row(row):
    return Row(row["version"], row["expires"], row["ended"]) if row else Row(0, 0, False)


class Session:
    def __init__(self, parameters):
        self.ttl = parameters.get("ttl", 2)
        self.duplicating = parameters.get("duplicating", False)
        self.now = 0
        self.network = {}  # the spec's message -> the code's

    def begin(self, initial):
        self.nodes = {node.name: node for node in sorted(initial["up"])}
        self.first, *self.backups = self.nodes
        self.disks = {name: Disk() for name in self.nodes}
        self.stores = {name: self.build(name) for name in self.nodes}

    def build(self, name):
        common = (name, self.disks[name], self.send, lambda: self.now)
        return Primary(*common, self.backups, self.ttl) if name == self.first else Backup(*common)

    def send(self, to, message):
        if message["type"] == "copy":
            self.network[Copy(self.nodes[to], as_row(message["row"]))] = message
        else:
            self.network[Ack(self.nodes[message["from"]], message["version"])] = message

    def take(self, message):
        if message not in self.network:
            raise StepRefused("no such message")
        return self.network[message] if self.duplicating else self.network.pop(message)

    async def apply(self, label, before, after):
        given = dict(label.parameters)
        match label.action:
            case "tick":
                self.now += 1
            case "lose":
                del self.network[given["message"]]
            case "crash_node":
                del self.stores[given["node"].name]
            case "restart_node":
                store = self.build(given["node"].name)
                await store.recover()
                self.stores[store.name] = store
            case action:
                return await self.serve(action, given)

    async def serve(self, action, given):
        store = self.stores.get(given["store"].name)
        if store is None:
            raise StepRefused("the store is down")
        match action:
            case "login":
                return await store.login(SID, USER)
            case "touch":
                return await store.touch(SID)
            case "logout":
                return await store.logout(SID)
            case "lookup":
                return await store.lookup(SID) == USER
            case "sweep":
                await store.sweep()
            case "resync":
                await store.resync()
            case "take_copy" | "take_ack":
                await store.on_message(self.take(given["message"]))

    def project(self):
        nodes = self.nodes.items()
        state = {
            "now": self.now,
            "network": set(self.network),
            "up": {node: name in self.stores for name, node in nodes},
            "disk": {node: as_row(self.disks[name].rows.get(SID)) for name, node in nodes},
            "memory": {
                node: as_row(self.stores[name].sessions.get(SID) if name in self.stores else None)
                for name, node in nodes
            },
        }
        if self.first in self.stores:
            acked = self.stores[self.first].acked
            state["acked"] = {node: acked.get((name, SID), 0) for name, node in nodes}
        return state

    def close(self): ...


class Adapter:
    control = Control.SCHEDULED
    concurrent = True

    def start(self, parameters, flaws):
        return Session(parameters)
