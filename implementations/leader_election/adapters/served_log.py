"""Maps the event logs of `quorate serve leader-election` to `bully` and `chang-roberts`."""

from __future__ import annotations

from collections.abc import Iterator

from quorate.harness.log_map import Line
from quorate.harness.sessions.served_logs import ServedLogMap


class BullyLogMap(ServedLogMap):
    """A crash comes right before its restart, so to the spec each suspicion is a mistake."""

    nodes = "nodes"
    _ACTIONS = (("Suspected", "suspect_wrongly"), ("Trusted", "trust"), ("TimedOut", "check"))

    def __init__(self, lines: list[Line]) -> None:
        """Size the instance."""
        super().__init__(lines)
        self.name_nodes(sorted({one for x in lines for one in x.get("nodes", ())}), "node")
        self.parameters |= {"max_incarnation": len(lines), "max_mistakes": len(lines)}

    def steps(self, line: Line) -> Iterator[Line]:
        """See `ServedLogMap`."""
        event = line["event"]
        node = line["node"]
        if event == "Start":
            yield from self.restart(node)
        elif "message" in line:
            message = self._named(line["message"]) | {"sender": self.names[line["sender"]]}
            yield self.step(f"receive_{event.lower()}", node, message=message)
        elif action := dict(self._ACTIONS).get(event):
            peer = {"node": self.names[line["peer"]]} if "peer" in line else {}
            yield self.step(action, node, parameters=peer)
        if "state" in line:
            state = self._named(line["state"])
            state["coordinator"] = self.names.get(state.pop("leader"))
            del state["role"]
            yield self.step("observe", node, state=state)

    def _named(self, fields: Line) -> Line:
        if "members" not in fields:
            return fields
        return {**fields, "members": [self.names[one] for one in fields["members"]]}


class RingLogMap(ServedLogMap):
    """A process's number is its place among the names."""

    nodes = "processes"

    def __init__(self, lines: list[Line]) -> None:
        """Size the instance."""
        super().__init__(lines)
        peers = {one["to"] for line in lines for one in line.get("sent", ())}
        self.name_nodes(sorted(peers | {line["node"] for line in lines}), "process")

    def steps(self, line: Line) -> Iterator[Line]:
        """See `ServedLogMap`."""
        event = line["event"]
        node = line["node"]
        told: Line = {}
        if event == "Start":
            yield from self.restart(node)
            action = "wake"
        elif "message" in line:
            action = f"receive_{event.lower()}"
            told = {"message": self._message(line["message"])}
        elif event == "TimedOut" and line["sent"]:
            action = "resend"
        else:
            return
        sent = [self._message(x["message"]) | {"to": self.names[x["to"]]} for x in line["sent"]]
        state = {"leader": self.names.get(line["state"]["leader"])}
        yield self.step(action, node, {"network": {"includes": sent}}, state=state, **told)

    def _message(self, fields: Line) -> Line:
        return {name: self.names[fields[name]] for name in fields.keys() - {"number"}}


bully = BullyLogMap.log_map()
ring = RingLogMap.log_map()
