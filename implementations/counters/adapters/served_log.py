"""Maps the event logs of `quorate serve counters` to `gossip-counter` and `shared-counter`."""

from __future__ import annotations

from collections.abc import Iterator

from quorate.harness.log_map import Line
from quorate.harness.sessions.served_logs import ServedLogMap

_MOST_STEPS = 1_000_000


class GossipLogMap(ServedLogMap):
    """An addition is as many steps as its amount."""

    nodes = "replicas"

    def __init__(self, lines: list[Line]) -> None:
        """Size the instance."""
        super().__init__(lines)
        peers = {one["to"] for line in lines for one in line.get("sent", ())}
        self.name_nodes(sorted(peers | {line["node"] for line in lines}), "replica")
        total = sum(abs(one["parameters"]["amount"]) for one in lines if one["event"] == "Add")
        if total > _MOST_STEPS:
            raise ValueError(f"the spec counts by one, and {total:,} steps are too many")
        self._most = total + 1
        """Stands for all higher counts, which the spec cannot hold and no correct run has."""
        sizes = {
            "max_increments": self._most,
            "max_decrements": total,
            "max_messages": len(lines) + 1,
        }
        self.parameters |= {**sizes, "max_incarnation": 0, "keeps_copies": True}

    def steps(self, line: Line) -> Iterator[Line]:
        """See `ServedLogMap`."""
        node = line["node"]
        match line["event"]:
            case "Start":
                yield from self.restart(node)
            case "Add" if "core" not in line:
                amount = line["parameters"]["amount"]
                yield from [self.step("increment" if amount > 0 else "decrement", node)] * abs(
                    amount
                )
            case "TimedOut":
                (sent,) = line["sent"]
                message = self._payload(sent["to"], sent["message"])
                shown = {"network": {"includes": [message]}}
                yield self.step("gossip", node, shown, parameters={"to": message["to"]})
            case "PNCounter":
                yield self.step("merge", node, message=self._payload(node, line["message"]))

    def _payload(self, to: str, counter: Line) -> Line:
        payload: Line = {"to": self.names[to]}
        for half in "pn":
            counts = dict.fromkeys(self.names, 0)
            for identity, count in counter[half]["entries"]:
                counts[identity.partition("/")[0]] += count
            payload[half] = {
                self.names[name]: {"0": min(count, self._most)} for name, count in counts.items()
            }
        return payload


class SharedCounterLogMap(ServedLogMap):
    """Each node is a client, and the first is the server too."""

    nodes = "clients"

    def __init__(self, lines: list[Line]) -> None:
        """Size the instance."""
        super().__init__(lines)
        self.name_nodes(sorted({line["node"] for line in lines}), "client")
        self._most = 1 + sum(line["event"] == "Add" for line in lines)
        self.parameters["max_increments"] = self._most

    def steps(self, line: Line) -> Iterator[Line]:
        """See `ServedLogMap`."""
        for fields in (line["state"], line.get("message", {})):
            # The spec's counts cannot hold these, and a wrong count is no malformed log.
            wrong = [x for x in ("seen", "value") if not 0 <= fields.get(x, 0) <= self._most]
            fields.update(dict.fromkeys(wrong, self._most))
        return self._server(line) if line["core"] == "server" else self._client(line)

    def _server(self, line: Line) -> Iterator[Line]:
        if line["event"] == "Start":
            yield from (self.step("crash_server"), self.step("restart_server"))
        elif "sender" in line:
            message = {**line["message"], "sender": self.names[line["sender"].partition("/")[0]]}
            message.pop("value", None)
            shown = {"value": line["state"]["value"]}
            yield self.step(line["event"].lower(), message=message, whole=shown)

    def _client(self, line: Line) -> Iterator[Line]:
        node = line["node"]
        message = dict(line.get("message", {}))
        state = {"finished": line["state"]["finished"], "result": line["state"]["value"]}
        match line["event"]:
            case "Start":
                yield from self.restart(node)
            case "Add" if line["sent"]:
                if line["parameters"]["amount"] != 1:
                    self.unmodelled = "an amount other than 1"
                yield self.step("increment", node)
            case "TimedOut":
                yield self.step("retry", node)
            case "Value":
                yield self.step("modify", node, message=message)
            case "Written":
                del message["client"]
                yield self.step("finish", node, message=message, state=state)


gossip = GossipLogMap.log_map()
shared = SharedCounterLogMap.log_map()
