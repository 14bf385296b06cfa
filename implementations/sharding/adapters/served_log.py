"""Maps the event logs of `quorate serve sharding` to `sharded-store`, for the busiest arc."""

from __future__ import annotations

from collections.abc import Iterator
from math import factorial, lcm

from quorate.harness.log_map import Line
from quorate.harness.sessions.served_logs import ServedLogMap, busiest

from ..tokens import TokenPlacement

_DELIVERIES = {
    "Snapshot": "replicate",
    "Update": "replicate",
    **{name: name.lower() for name in ("Stored", "Fetch", "Offer", "Leaving", "Release")},
}


class StoreLogMap(ServedLogMap):
    """A round is one request, and an arc's data is the number of the last that wrote."""

    nodes = "nodes"

    def __init__(self, lines: list[Line]) -> None:
        """Give the spec's ring the order of the real one, as seen from the arc."""
        super().__init__(lines)
        rings = [line for line in lines if line["event"] == "Publish"]
        self._real = busiest((line["arc"] for line in lines if line.get("rounds")), "arc")
        self._members = set(rings[0]["members"])
        copies = rings[0]["copies"]
        founders = sorted(self._members)
        later = [one for ring in rings for one in ring["members"] if one not in founders]
        # The spec's first node starts outside the ring, and only that one.
        self.name_nodes([*(later[:1] or [""]), *founders], "node")
        real = [name for name in self.names if name]
        tokens = TokenPlacement.hashed(real, arcs=rings[0]["arcs"], copies=len(real))
        order = [*tokens.ring(real).arcs[self._real], *({""} & self.names.keys())]
        # The number of an arc decides which of its holders is the primary.
        self._arc = self._real % lcm(*range(1, min(copies, len(real)) + 1))
        start = self._arc * len(order) // (self._arc + 1)
        self.parameters |= {
            "arcs": self._arc + 1,
            "virtual_nodes": 1,
            "copies": copies,
            "layout": _layout(list(self.names), order[-start:] + order[:-start]),
            "max_version": len(rings),
            "max_requests": 1 + sum(len(x["rounds"]) for x in lines if x.get("arc") == self._real),
        }
        self._data: dict[str, dict[int, int]] = {name: {} for name in self.names}
        self._contents = [self._content(founders[0])]
        """The hash of the data after each request. The following hold numbers of requests."""
        self._held = dict.fromkeys(self.names, 0)
        self._rounds = {(0, 0): 0}
        self._offered: dict[tuple[str, int, int], int] = {}

    def steps(self, line: Line) -> Iterator[Line]:
        """See `ServedLogMap`."""
        event = line["event"]
        node = line["node"]
        if not {node, line.get("sender", node)} <= self.names.keys():
            return
        if event == "Publish":
            members = set(line["members"])
            before = self._members
            self._members = members
            if members - self.names.keys():
                self.unmodelled = "a second new node"
            for name in sorted((members ^ before) & self.names.keys()):
                yield self.step("join" if name in members else "leave", name)
        elif event == "Start" and line["version"] >= 0:
            yield from (self.step("crash_node", node), self.step("restart_node", node))
        elif event == "Learn" and line["version"] > 0:
            yield self.step("learn", node, state={"known": line["version"]})
        elif line.get("arc") == self._real:
            yield from self._in_arc(event, node, line)

    def _in_arc(self, event: str, node: str, line: Line) -> Iterator[Line]:
        arc = {"arc": self._arc}
        number = self._held[node]
        if event in _DELIVERIES:
            sender = line["sender"]
            message = {**line["message"], **arc}
            if event == "Fetch":
                self._offered[node, message["epoch"], line["epoch"]] = number
            elif event == "Offer":
                message["data"] = self._offered.get((sender, message["epoch"], message["held"]), 0)
            elif _DELIVERIES[event] == "replicate":
                message["data"] = self._rounds.get((message["epoch"], message["serial"]), 0)
            number = message.get("data", 0) if line["rounds"] and event != "Stored" else number
            ends = {"sender": self.names[sender], "to": self.names[node]}
            yield self.step(_DELIVERIES[event], node, message=message | ends)
        elif event in ("TimedOut", "Answered"):
            yield self.step("retry" if event == "TimedOut" else "get", node, parameters=arc)
        for kind, epoch, serial, changes in line["rounds"]:
            data = {} if kind == "Snapshot" else self._data[node]
            self._data[node] = {k: v for k, v in (data | dict(changes)).items() if v is not None}
            if kind == "Update" and event != "Update":
                self._contents.append(self._content(node))
                number = len(self._contents) - 1 if changes else number
                yield self.step("put" if changes else "get", node, parameters=arc)
            self._rounds.setdefault((epoch, serial), number)
        self._held[node] = number
        if self._contents[number] != self._content(node):
            number = len(self._contents)  # that of no request so far
        state = {
            "copy": {"epoch": line["epoch"], "serial": line["serial"], "data": number},
            "source": line["source"],
            "waiting": [self.names[one] for one in line["waiting"] if one in self.names],
        }
        yield self.step("observe", node, state={x: {str(self._arc): state[x]} for x in state})

    def _content(self, node: str) -> int:
        return hash(frozenset(self._data[node].items()))


def _layout(nodes: list[str], order: list[str]) -> int:
    """The number for which the spec's `scatter` puts one token of each node in this order."""
    after = (order[order.index(node) :] for node in nodes)
    return sum(factorial(at) * len({*nodes[:at]} & {*later}) for at, later in enumerate(after))


log_map = StoreLogMap.log_map()
