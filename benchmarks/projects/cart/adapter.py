from cart_replica import Disk, Replica
from quorate.harness import Control, StepRefused
from shopping import Dot, Gossip, Shopping, Stamp


class Session:
    def __init__(self, parameters):
        self.nodes = {node.name: node for node in Shopping(**parameters).replicas}
        self.disks = {name: Disk() for name in self.nodes}
        self.replicas = {name: Replica(name, self.disks[name], self.send) for name in self.nodes}
        self.up = dict.fromkeys(self.nodes, True)
        self.network = set()

    def dots(self, dots):
        return frozenset(Dot(item, self.nodes[name], number) for item, name, number in dots)

    def seen(self, clock):
        return frozenset(Stamp(self.nodes[name], n + 1) for name, last in clock.items() for n in range(last))

    def send(self, peer, state):
        self.network.add(Gossip(self.nodes[peer], self.dots(state["dots"]), self.seen(state["clock"])))

    async def apply(self, label, before, after):
        given = dict(label.parameters)
        called = given["message"].to if "message" in given else given.get("replica")
        if called is not None and not self.up[called.name]:
            raise StepRefused("nothing listens until the replica has recovered")
        match label.action:
            case "add":
                await self.replicas[given["replica"].name].add(given["item"])
            case "remove":
                await self.replicas[given["replica"].name].remove(given["item"])
            case "gossip":
                await self.replicas[given["replica"].name].gossip(given["peer"].name)
            case "compact":
                await self.replicas[given["replica"].name].compact()
            case "merge":
                message, clock = given["message"], {}
                self.network.discard(message)
                for name, number in sorted((stamp.replica.name, stamp.number) for stamp in message.seen):
                    clock[name] = number
                dots = sorted([dot.item, dot.replica.name, dot.number] for dot in message.dots)
                await self.replicas[message.to.name].on_gossip({"dots": dots, "clock": clock})
            case "crash_node":
                name = given["node"].name
                self.disks[name].process_died()
                self.up[name], self.replicas[name] = False, Replica(name, self.disks[name], self.send)
            case "restart_node":
                name = given["node"].name
                await self.replicas[name].recover()
                self.up[name] = True

    def project(self):
        def each(value):
            return {node: value(name) for name, node in self.nodes.items()}

        return {
            "network": set(self.network),
            "up": each(self.up.get),
            "dots": each(lambda n: self.dots(self.replicas[n].cart.dots)),
            "seen": each(lambda n: self.seen(self.replicas[n].cart.clock)),
            "journaled": each(lambda n: bool(self.disks[n].files.get("journal"))),
        }

    def close(self): ...


class Adapter:
    control = Control.SCHEDULED
    concurrent = True
    trusted = {"gossip: peer != replica": "the caller picks the peer"}

    def start(self, parameters, flaws):
        return Session(parameters)
