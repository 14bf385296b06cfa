"""The shapes of network, each as a class, a module, a server and an adapter write it."""

from __future__ import annotations

from dataclasses import dataclass, replace


@dataclass(frozen=True)
class InClass:
    base: str = "UnorderedNetwork[Note]"
    parameter: str = ""
    declaration: str = ""
    send: str = "self.send(Note(item))"
    receive: str = "self.receive(message)"
    report: str = "frozenset(map(message_to, sent))"
    """The adapter's expression for the network, if the server has `sent`."""


@dataclass(frozen=True)
class InModule:
    empty: str = "{}"
    can_arrive: str = r"[to |-> item] \in network"
    after_send: str = r"network \cup {[to |-> item]}"
    after_receive: str = r"network \ {[to |-> item]}"
    report: str = "list(map(message_to, sent))"


@dataclass(frozen=True)
class InServer:
    empty: str = "frozenset()"
    arriving: str = "self.network"
    send: str = "self.network |= {item}"
    receive: str = "self.network -= {item}"


@dataclass(frozen=True)
class Network:
    name: str
    in_class: InClass = InClass()
    in_module: InModule = InModule()
    in_server: InServer = InServer()

    @property
    def is_set(self) -> bool:
        return self.in_module.empty == "{}"


SET = Network("set")
LOSSY = replace(SET, name="lossy", in_class=InClass(parameter="lossy = true"))
DUPLICATING = Network(
    "duplicating",
    InClass(parameter="duplicating = true"),
    InModule(after_receive="network"),
    InServer(receive="pass"),
)
QUEUE = Network(
    "queue",
    InClass(
        base="Spec",
        declaration="network: list[Note] = []",
        send="if Note(item) not in self.network:\n    self.network.append(Note(item))",
        receive=(
            "require(len(self.network) > 0 and self.network[0] == message)\nself.network.pop(0)"
        ),
        report="list(map(message_to, sent))",
    ),
    InModule(
        empty="<<>>",
        can_arrive=r"network # <<>> /\ Head(network) = [to |-> item]",
        after_send=(
            r"(IF \E i \in DOMAIN network : network[i].to = item"
            " THEN network ELSE Append(network, [to |-> item]))"
        ),
        after_receive="Tail(network)",
    ),
    InServer(
        empty="()",
        arriving="self.network[:1]",
        send="self.network += () if item in self.network else (item,)",
        receive="self.network = self.network[1:]",
    ),
)
BAG = Network(
    "bag",
    InClass(
        base="CountingNetwork[Note]",
        parameter="copies = 2",
        send="if self.network.count(Note(item)) < 2:\n    self.send(Note(item))",
        report="Counter(map(message_to, sent))",
    ),
    InModule(
        empty=r"[to \in Items |-> 0]",
        can_arrive="network[item] > 0",
        after_send="[network EXCEPT ![item] = IF @ < 2 THEN @ + 1 ELSE @]",
        after_receive="[network EXCEPT ![item] = @ - 1]",
        report="{to: sent.count(to) for to in plain(self.empty)}",
    ),
    InServer(
        empty="()",
        send=(
            "copies = (item,) if self.network.count(item) < 2 else ()\n"
            "self.network = tuple(sorted(self.network + copies, key=str))"
        ),
        receive=(
            "place = (*self.network, item).index(item)\n"
            "self.network = self.network[:place] + self.network[place + 1 :]"
        ),
    ),
)
MAILBOXES = Network(
    "mailboxes",
    InClass(
        base="Spec",
        declaration="network: dict[Node, set[Note]] = each(set())",
        send="self.network[item].add(Note(item))",
        receive=(
            "require(message in self.network[message.to])\nself.network[message.to].remove(message)"
        ),
        report="{to: set(map(message_to, sent & {to})) for to in self.empty}",
    ),
    InModule(
        empty=r"[to \in Items |-> {}]",
        can_arrive=r"[to |-> item] \in network[item]",
        after_send=r"[network EXCEPT ![item] = @ \cup {[to |-> item]}]",
        after_receive=r"[network EXCEPT ![item] = @ \ {[to |-> item]}]",
        report="{to: list(map(message_to, sent & {to})) for to in plain(self.empty)}",
    ),
)
NETWORKS = SET, LOSSY, DUPLICATING, QUEUE, BAG, MAILBOXES
