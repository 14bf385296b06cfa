"""The DynamoDB disruption of 20 September 2015, after Amazon's public summary.

Storage servers renew their membership with a metadata service. After a network
blip many ask at once. An answer that takes too long is useless: the server
stays out of service and asks again, which keeps the service overloaded.

The service shares its capacity equally among the open requests. The correct
design admits only as many as it can answer in time, and the rest wait in line.
"""

from collections import Counter
from typing import TypedDict

from quorate.language import (
    Node, Nodes, Spec, each, flaw, invariant, parameter,
    partition, request, require, timeout, witness,
)


class Call(TypedDict):
    age: int
    left: int


class Membership(Spec):
    """Storage servers and the metadata service."""

    servers: Nodes
    capacity: int = parameter(6)  # units of work in a tick
    cost: int = parameter(6)  # units of work in an answer
    patience: int = parameter(2)  # ticks until a server gives up
    max_outage: int = parameter(6)
    unthrottled: bool = flaw("the metadata service works on every request and retry at once")

    status: dict[Node, str] = each("serving")
    outage: dict[Node, int] = each(0)
    line: list[Node] = []
    calls: dict[Node, Call] = {}
    recovered: bool = False

    def limit(self) -> int:
        if self.unthrottled:
            return len(self.servers)
        return max(1, self.capacity * self.patience // self.cost)

    def admit(self) -> None:
        room = self.limit() - len(self.calls)
        admitted, self.line = self.line[:room], self.line[room:]
        for server in admitted:
            self.calls[server] = {"age": 0, "left": self.cost}

    @request
    def renew(self, server: Node) -> None:
        """Routine renewals are spread out, and the server goes on serving."""
        require(all(s == "serving" for s in self.status.values()))
        self.status[server] = "renewing"
        self.line.append(server)

    @partition
    def blip(self, server: Node) -> None:
        """The server loses touch, and must confirm its membership."""
        require(self.status[server] != "out")
        self.status[server] = "out"
        if server not in self.line and server not in self.calls:
            self.line.append(server)

    @timeout
    def tick(self) -> None:
        """The service works for one unit of time."""
        require(bool(self.line or self.calls))
        self.admit()
        share = self.capacity // len(self.calls)
        for server, call in list(self.calls.items()):
            call["left"] -= share
            call["age"] += 1
            if call["left"] <= 0:
                self.recovered |= self.status[server] == "out"
                self.status[server] = "serving"
                del self.calls[server]
            elif call["age"] >= self.patience:
                self.status[server] = "out"
                call.update(age=0, left=self.cost)
        self.outage = {
            server: min(ticks + 1, self.max_outage + 1) if self.status[server] == "out" else 0
            for server, ticks in self.outage.items()
        }

    @invariant
    def outages_are_short(self) -> bool:
        """No server stays out of service for long."""
        return max(self.outage.values()) <= self.max_outage

    @invariant
    def one_request_each(self) -> bool:
        """A server that needs an answer has exactly one request open."""
        requests = Counter(self.line + list(self.calls))
        return all(requests[s] == int(self.status[s] != "serving") for s in self.servers)

    @witness
    def all_out_at_once(self) -> bool:
        return Counter(self.status.values())["out"] == len(self.servers)

    @witness
    def recovers(self) -> bool:
        return self.recovered and not self.calls and not self.line
