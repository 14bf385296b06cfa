from quorate.harness import Control
from service import Ask, Cursor, Issuer, Master, Range, Store
from spec import Message


class Session:
    def __init__(self, parameters):
        self.duplicating = parameters.get("duplicating", False)
        self.size, self.pool = parameters.get("size", 2), parameters.get("pool", 4)
        self.network, self.ids, self.store = set(), [], Store()
        self.master = Master(self.store, self.send, self.size, self.pool)

    def begin(self, initial):
        self.nodes = {node.name: node for node in initial["seq"]}
        self.stores = {name: Store() for name in self.nodes}
        self.issuers = {name: Issuer(name, self.stores[name], self.send) for name in self.nodes}

    def send(self, to, body):
        if isinstance(body, Ask):
            self.network.add(Message("ask", self.nodes[body.node], body.seq, 0, 0))
        else:
            self.network.add(Message("range", self.nodes[to], body.seq, body.low, body.high))

    async def apply(self, label, before, after):
        given = dict(label.parameters)
        m = given.get("message")
        name = m.node.name if m is not None else given["node"].name if "node" in given else None
        if m is not None and not self.duplicating:
            self.network.discard(Message(m.kind, m.node, m.seq, m.low, m.high))
        match label.action:
            case "admit":
                await self.master.admit(name)
            case "evict":
                await self.master.evict(name)
            case "next_id":
                if (new := await self.issuers[name].next_id()) is not None:
                    self.ids.append(new)
            case "on_ask":
                await self.master.on_ask(Ask(name, m.seq))
            case "on_range":
                await self.issuers[name].on_range(Range(name, m.seq, m.low, m.high))
            case "crash_node":
                self.issuers[name] = None
            case "restart_node":
                self.issuers[name] = await Issuer.open(name, self.stores[name], self.send)
            case "crash_master":
                self.master = None
            case "restart_master":
                self.master = Master(self.store, self.send, self.size, self.pool)

    def project(self):
        data = self.store.data
        grants = {node: data.get(("grant", name), Range(name, 0, 0, 0)) for name, node in self.nodes.items()}
        cursors = {node: self.issuers[name].cursor if self.issuers[name]
                   else self.stores[name].data.get("cursor", Cursor()) for name, node in self.nodes.items()}

        def column(table, field):
            return {node: getattr(row, field) for node, row in table.items()}

        return {"members": {self.nodes[name] for name in data.get("members", ())}, "top": data.get("top", 0),
                "granted_seq": column(grants, "seq"), "granted_low": column(grants, "low"),
                "granted_high": column(grants, "high"), "seq": column(cursors, "seq"),
                "cursor": column(cursors, "next"), "high": column(cursors, "high"),
                "issued": set(self.ids), "repeated": len(set(self.ids)) < len(self.ids),
                "network": set(self.network), "master_up": self.master is not None,
                "up": {node: self.issuers[name] is not None for name, node in self.nodes.items()}}

    def close(self): ...


class Adapter:
    control = Control.SCHEDULED
    concurrent = True

    def start(self, parameters, flaws):
        return Session(parameters)
