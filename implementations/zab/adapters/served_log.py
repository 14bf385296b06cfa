"""Maps the event logs of `quorate serve zab` to steps of the model `zab-served`."""

from __future__ import annotations

from collections.abc import Mapping

from quorate.harness.log_map import Line, LogMap, Numbered, consistent_cut
from quorate.traces.trace import Setting

_ACTIONS = {
    "Start": "restart",
    "Promise": "promise",
    "Lead": "lead",
    "SaveHistory": "save_history",
    "SaveEpoch": "save_epoch",
    "Broadcast": "broadcast",
    "SaveProposal": "save_proposal",
    "Deliver": "deliver_next",
    "Restore": "restore",
}


def survey(lines: Numbered, _: Mapping[str, Setting]) -> tuple[Numbered, Mapping[str, Setting]]:
    """Order and translate the lines, and size the instance by them."""
    steps = [(at, line) for at, line in consistent_cut(lines) if line["event"] in _ACTIONS]
    steps.sort(key=lambda one: one[1]["time"])
    names = {name for _, line in steps for name in (line["node"], *line.get("members", ()))}
    servers = {name: f"server{at}" for at, name in enumerate(sorted(names), 1)}
    sizes = {
        "servers": max(len(servers), 1),
        "max_epoch": max([1, *(line.get("epoch", 0) for _, line in steps)]),
        "max_counter": max([1, *(line["zxid"]["counter"] for _, line in steps if "zxid" in line)]),
    }

    def translate(line: Line) -> Line:
        given = {name: line[name] for name in ("epoch", "zxid") if name in line}
        return {"event": line["event"], "node": servers[line["node"]], "parameters": given}

    return [(at, translate(line)) for at, line in steps], sizes


log_map = LogMap(events=_ACTIONS, unlogged=(), survey=survey)
