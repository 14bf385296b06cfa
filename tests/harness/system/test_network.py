"""One network follows the sets, bags and queues of both languages."""

from dataclasses import dataclass

import pytest

from quorate.harness.system import Network, System, host
from quorate.language import Node, Nodes, action, deliver, require
from quorate.models.environment import (
    BoundedNetwork,
    CountingNetwork,
    FifoNetwork,
    UnorderedNetwork,
)
from quorate.tests.depth import quick_cases
from quorate.tests.harness.system.outcomes import reason, varied
from quorate.tests.harness.system.services import Peer, Receiver, Sender, SilentSender


@dataclass(frozen=True)
class Ping:
    number: int


class Sets(UnorderedNetwork[Ping]):
    sent: int = 0
    last: int = 0

    @action
    def ping(self) -> None:
        require(self.sent < 3)
        self.sent += 1
        self.send(Ping(self.sent % 2))

    @deliver
    def hear(self, message: Ping) -> None:
        self.receive(message)
        self.last = message.number


class BoundedSets(BoundedNetwork[Ping]):
    sent: int = 0
    last: int = 0
    ping = Sets.ping
    hear = Sets.hear


class Bags(CountingNetwork[Ping]):
    sent: int = 0
    last: int = 0
    hear = Sets.hear

    @action
    def ping(self) -> None:
        require(self.sent < 3 and self.network.count(Ping(1)) < self.copies)
        self.sent += 1
        self.send(Ping(self.sent % 2))


class Queues(FifoNetwork[Ping]):
    nodes: Nodes
    sent: int = 0
    last: int = 0

    @action
    def ping(self, sender: Node, to: Node) -> None:
        require(self.sent < 3 and sender != to)
        self.sent += 1
        self.send(sender, to, Ping(self.sent % 2))

    @deliver
    def hear(self, sender: Node, to: Node, message: Ping) -> None:
        self.receive(sender, to, message)
        self.last = message.number


class Pings(System):
    code = Sender

    @host
    def sender(self):
        return self.code(self.send)

    @host
    def receiver(self):
        return Receiver()

    def ping(self):
        self.sender.ping()

    def hear(self, payload):
        self.receiver.handle(payload)

    def project(self):
        return {"sent": self.sender.sent, "last": self.receiver.last}


class OnNetwork(Pings):
    network = Network()

    def send(self, message):
        self.network.send({"number": message["number"]}, message)


class OnChannels(Pings):
    channels = Network()

    def ping(self, sender, to):
        self.channel = self.channels[sender][to]
        self.sender.ping()

    def send(self, message):
        self.channel.send(message)


class OnInbox(OnChannels):
    def ping(self, to):
        self.channel = self.channels[to]
        self.sender.ping()


MODULE = """
CONSTANT Nodes
VARIABLES sent, last, {variable}
New == [number |-> (sent + 1) % 2]
Init == sent = 0 /\\ last = 0 /\\ {variable} = {empty}
Ping(to) == sent < 3 /\\ sent' = sent + 1 /\\ {variable}' = {added} /\\ UNCHANGED last
Hear(m) == last' = m.number /\\ {variable}' = {left} /\\ UNCHANGED sent
Next == (\\E to \\in Nodes : Ping(to)) \\/ \\E m \\in {messages} : Hear(m)
"""
SET = {"empty": "{}", "added": "network \\cup {New}", "messages": "network"}
BAG = {
    "empty": "EmptyBag",
    "added": "network (+) SetToBag({New})",
    "left": "network (-) SetToBag({m})",
    "messages": "BagToSet(network)",
}
INBOXES = """
CONSTANT Nodes
VARIABLES sent, last, channels
Init == sent = 0 /\\ last = 0 /\\ channels = [n \\in Nodes |-> <<>>]
Ping(to) == /\\ sent < 3 /\\ sent' = sent + 1 /\\ UNCHANGED last
            /\\ channels' = [channels EXCEPT ![to] = Append(@, [number |-> sent' % 2, secret |-> "known"])]
Hear(n) == /\\ channels[n] # <<>> /\\ last' = Head(channels[n]).number /\\ UNCHANGED sent
           /\\ channels' = [channels EXCEPT ![n] = Tail(@)]
Next == \\E n \\in Nodes : Ping(n) \\/ Hear(n)
"""  # noqa: E501


def module(**parts):
    return MODULE.format(variable="network", **parts), "CONSTANT Nodes = {n}"


CASES = {
    "set": (Sets, OnNetwork, {"lossy": True}),
    "set that keeps": (Sets, OnNetwork, {"lossy": True, "duplicating": True}),
    "set that may keep": (BoundedSets, OnNetwork, {"duplicating": True}),
    "bag": (Bags, OnNetwork, {"lossy": True, "duplicating": True, "copies": 2}),
    "queues": (Queues, OnChannels, {"nodes": 2, "lossy": True, "capacity": 3}),
    "module's set": (module(**SET, left="network \\ {m}"), OnNetwork, {}),
    "module's set that keeps": (module(**SET, left="network"), OnNetwork, {}),
    "module's bag": (module(**BAG), varied(OnNetwork, network=Network(bag=True)), {}),
    "module's queues": ((INBOXES, "CONSTANT Nodes = {a, b}"), OnInbox, {}),
    "named queues": ((INBOXES, 'CONSTANT Nodes = {"a", "b"}'), OnInbox, {}),
    "numbered queues": ((INBOXES, "CONSTANT Nodes = {1, 2}"), OnInbox, {}),
}


@quick_cases("named queues")
@pytest.mark.parametrize(("spec", "adapter", "parameters"), CASES.values(), ids=CASES)
def test_it_does_as_the_spec_does_and_adds_no_message(tested, spec, adapter, parameters):
    assert reason(tested(spec, adapter, **parameters)) == ""
    silent = reason(tested(spec, varied(adapter, code=SilentSender), **parameters))
    assert silent.startswith(("the states differ in network", "the states differ in channels"))


class OverTcp(System):
    network = Network()

    @host
    def client(self):
        return Peer()

    @host
    async def server(self):
        server = Peer()
        await server.listen(7001)
        return server

    def intercept(self, sender, to, data):
        assert (sender, to) == ("client", "server")
        if len(data) <= data[0]:
            raise EOFError
        self.network.send(Ping(int(data[1:]) % 2), data)

    async def ping(self):
        await self.client.ping(7001)

    def project(self):
        return {"sent": self.client.sent, "last": self.server.last}


@pytest.mark.parametrize("duplicating", [False, True])
def test_it_holds_whole_messages_on_the_codes_own_connections(tested, duplicating):
    assert reason(tested(Sets, OverTcp, duplicating=duplicating)) == ""


def test_bytes_that_are_not_held_arrive_at_once(tested):
    def intercept(self, sender, to, data):
        if len(data) == 1 and data.isdigit():
            self.network.send(Ping(int(data) % 2))

    assert "differ in last" in reason(tested(Sets, varied(OverTcp, intercept=intercept)))
