"""Maps the event logs of `quorate serve gfs` to the model `gfs`, for the busiest chunk."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from quorate.harness.log_map import Line
from quorate.harness.sessions.served_logs import LEASE, ServedLogMap, busiest


class ChunkLogMap(ServedLogMap):
    """In the spec all servers begin with an empty replica, so its versions are higher by one.

    A record is one place in the spec's data, whatever its size.
    """

    nodes = "servers"

    def __init__(self, lines: list[Line]) -> None:
        """Size the instance."""
        super().__init__(lines)
        self._chunk = busiest((line["chunk"] for line in lines if "chunk" in line), "chunk")
        self._master = next(line for line in lines if "lease" in line)
        self.name_nodes(sorted({line["node"] for line in lines}), "server")
        counts = Counter(line["event"] for line in lines if line.get("chunk") == self._chunk)
        self.parameters |= {
            "lease": LEASE,
            "drift": 0,
            "keeps_copies": True,
            "max_version": counts["Round"] + 2,
            "max_requests": counts["Round"],
            "max_appends": counts["Append"] + 1,
            "max_messages": (len(self.names) + 2) * counts.total(),
        }
        self._log: Line = {}
        """The master's entry; empty until the chunk exists."""
        self._announced: dict[int, list[str] | None] = {}
        """The current servers when a version was announced; None if no version was committed."""
        self._lengths: Counter[object] = Counter()
        """The records on a server, and in the clone of a version."""
        self._appends: dict[tuple[int, int], tuple[int, Line]] = {}
        """The checksum and the spec's mutation, by version and offset."""

    def steps(self, line: Line) -> Iterator[Line]:
        """See `ServedLogMap`."""
        restarts = line["event"] == "Start" and self._log
        if not restarts and line.get("chunk") != self._chunk:
            return
        lease, drift = (self._master[name] * self._master["tick"] for name in ("lease", "drift"))
        yield from self.ticks(line, int(lease), int(drift))
        if self._master["upkeep"]:
            self.unmodelled = "extend_leases and collect_stale"
        if restarts and "lease" in line:
            if not self._log["version"]:
                self.unmodelled = "a crash of the master before a chunk's first lease"
            yield self.step("crash_master")
            yield self.step("restart_master", parameters={"from_backup": False})
        elif restarts:
            yield from (self.step(one, line["node"]) for one in ("crash_node", "restart_node"))
        elif "log" in line:
            yield from self._at_master(line)
        elif "entry" in line:
            yield self.step("back_up", message=_shifted(line["entry"]))
        else:
            yield self._at_server(line["event"], line["node"], line)

    def _at_master(self, line: Line) -> Iterator[Line]:
        self._log = line["log"]
        log = _shifted(self._log)
        match line["event"]:
            case "Round":
                members = [self.names[one] for one in line["members"]]
                yield self.step("assign", line["primary"], parameters={"members": members})
            case "Logged":
                current = line["current"] if self._log["version"] else None
                self._announced.setdefault(self._log["issued"], current)
                yield self.step("logged", message={"entry": log})
            case "Reported" if line["version"] is None:
                self.unmodelled = "a lost replica"
            case "Reported":  # also by a heartbeat, which may be late like any message
                message = {"sender": self.names[line["server"]], "version": line["version"] + 1}
                yield self.step("has_version", message=message)
            case "Located":
                yield from (self.step("read", one) for one in line["servers"])
        yield self.step("observe", whole={"log": log})

    def _at_server(self, event: str, node: str, line: Line) -> Line:
        version = line["version"]
        lengths = self._lengths
        message: Line = {"version": version + 1}
        if event in ("NewVersion", "Clone"):
            current = self._announced.get(version)
            if event == "Clone" and current is not None:
                lengths[node] = lengths[version]
                return self.step("clone", node, message=message, state=dict(message))
            if line["leads"]:
                lengths[version] = lengths[node]
            elif current is not None and node not in current:
                self.unmodelled = "a replica that is reported while its round is under way"
            told = {**message, "leads": line["leads"]}
            return self.step("new_version", node, message=told, state=message)
        if event == "Grant":
            return self.step("become_primary", node, message=message)
        if event == "Append":
            mutation = {"offset": lengths[node], "data": len(self._appends) + 1}
            self._appends[version, line["offset"]] = line["data"], mutation
            lengths[node] += 1
            return self.step("append", node)
        checksum, mutation = self._appends.get((version, line["offset"]), (None, _UNKNOWN))
        if event == "Write":
            lengths[node] = max(lengths[node], mutation["offset"] + 1)
            message["mutation"] = mutation if checksum == line["data"] else _UNKNOWN
            return self.step("write", node, message=message)
        if event == "Written":
            message |= {"sender": self.names[line["sender"]], "offset": mutation["offset"]}
            return self.step("written", node, message=message)
        return self.step("observe", whole={"acknowledged": {"includes": [mutation]}})


_UNKNOWN = {"offset": 0, "data": 0}
"""A mutation that no primary of the spec makes."""


def _shifted(entry: Line) -> Line:
    return {name: number + 1 for name, number in entry.items()}


log_map = ChunkLogMap.log_map()
