"""Drives a cluster of two nodes, `a` and `b`, event by event."""

from contextlib import closing, contextmanager

from quorate.harness.nodes.events import ClusterSetup, EventKind, NodeEvent, Request
from quorate.harness.nodes.options import NodeOptions
from quorate.harness.simulation.steps import CrashPoint


class ManualDriver:
    def __init__(self, cluster):
        self.cluster = cluster
        self.flying = []
        self.last = {}
        self.clocks = {"a": 0, "b": 0}
        self.panics = []
        self.start("a")
        self.start("b")

    def event(self, kind, node, **details):
        reaction = self.cluster.handle(NodeEvent(kind, node, self.clocks[node], **details))
        self.last[node] = reaction
        self.flying += [(node, outgoing) for outgoing in reaction.sent]
        if reaction.panic:
            self.panics.append(reaction.panic)
        return reaction

    def start(self, node):
        return self.event(EventKind.START, node)

    def crash(self, node, kept=0):
        return self.event(EventKind.CRASH, node, cut=CrashPoint(0, kept))

    def ask(self, node, value="x", cut=None):
        request = Request(1, "write", {"value": value})
        return self.event(EventKind.REQUEST, node, request=request, cut=cut)

    def fire(self, node):
        ((timer, delay),) = self.last[node].timers.items()
        self.clocks[node] += delay
        return self.event(EventKind.TIMEOUT, node, timer=timer)

    def deliver(self):
        sender, outgoing = self.flying.pop(0)
        return self.event(EventKind.DELIVER, outgoing.to, peer=sender, message=outgoing.message)

    def flush(self):
        reactions = []
        while self.flying:
            reactions.append(self.deliver())
        return reactions

    def disconnect(self):
        self.flying.clear()
        self.event(EventKind.DISCONNECT, "a", peer="b")
        self.event(EventKind.DISCONNECT, "b", peer="a")


@contextmanager
def driven(node_class, seed=0, **options):
    with closing(node_class.system()) as system:
        chosen = NodeOptions().updated({**system.options(), **options})
        with closing(system.open(ClusterSetup(("a", "b"), {}, (), seed, chosen))) as cluster:
            driver = ManualDriver(cluster)
            yield driver
        driver.unretrieved = system.unretrieved()
