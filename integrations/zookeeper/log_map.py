"""Maps the events of a ZooKeeper ensemble to steps of the model `zab-zookeeper`."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from math import inf

from quorate.harness.log_map import Line, LogMap, Numbered
from quorate.traces.trace import Setting


def survey(lines: Numbered, given: Mapping[str, Setting]) -> tuple[Numbered, Mapping[str, Setting]]:
    """Take the bounds from the log, unless they are given."""
    lines = list(lines)
    counts = Counter(str(line.get("event")) for _, line in lines)
    named = (line.get(key) for _, line in lines for key in ("server", "from", "leader"))
    ids = {one for one in named if type(one) is int}
    transactions = max(counts["Proposing"], 1000)
    sizes = {
        "servers": max(len(ids), 3),
        "max_joins": max(counts["Connected"], 100),
        "max_crashes": max(counts["Started"], 100),
        "max_transactions": transactions,
        "capacity": 2 * transactions + 1,
    }
    _mark_races([line for _, line in lines])
    return lines, {**sizes, **given}


def _mark_races(lines: list[Line]) -> None:
    """Name the situations in which the threads of a correct server may log out of order."""
    servers: set[str] = set()
    syncing: dict[str, Line] = {}
    for line in lines:
        server = str(line.get("server"))
        servers.add(server)
        if len(servers) > 3:
            line["unmodelled"] = "the order of log lines with more than three servers"
        match line.get("event"):
            case "ACKEPOCH":
                syncing[str(line.get("from"))] = line
            case "UPTODATE" | "Started" | "Looking":
                syncing.pop(server, None)
            case "Proposing":
                for one in syncing.values():
                    one["unmodelled"] = "the order of log lines for writes during a synchronization"


def read(line: Line) -> Line:
    """Translate an event to the spec's names. Raises ValueError if it lacks a field."""
    try:
        step = {"event": line["event"], "node": f"server{line['server']}", "time": line["time"]}
        if "from" in line:
            step["parameters"] = {"sender": f"server{line['from']}"}
        return step | _details(line) | {"unmodelled": line.get("unmodelled")}
    except KeyError as error:
        raise ValueError(f"the event has no {error}") from error


def _details(line: Line) -> Line:
    found: Line = {}
    match line["event"]:
        case "Looking":
            history = _ending(line["zxid"], line["epoch"])
            found["state"] = {"leader": None, "current_epoch": line["epoch"], "history": history}
        case "Connected":
            found["parameters"] = {"leader": f"server{line['leader']}"}
        case "LEADERINFO":
            found["message"] = {"epoch": line["epoch"]}
        case "ACKEPOCH":
            found["message"] = {"zxid": _position(line["zxid"])}
        case "NEWLEADER":
            found = _new_leader(line)
        case "Established":
            found["state"] = {"phase": "broadcast", "current_epoch": line["epoch"]}
        case "Proposing" | "Committing":
            last = {"zxid": _zxid(line["zxid"]), "value": line["request"]}
            variable = "memory" if line["event"] == "Proposing" else "delivered"
            found["state"] = {variable: {"last": last}}
            if "logged" in line:  # or an inferred write of the leader could complete the quorum
                found["state"]["history"] = _ending(line["logged"])
        case "Logged":
            found["state"] = {"history": {"last": {"zxid": _zxid(line["zxid"])}}}
        case "PROPOSAL":
            found["message"] = {"transaction": {"zxid": _zxid(line["zxid"])}}
        case "ACK" | "COMMIT":
            found["message"] = {"zxid": _zxid(line["zxid"])}
    return found


def _new_leader(line: Line) -> Line:
    """DIFF and TRUNC must be the spec's change. Of a snapshot, only the end is known."""
    epoch = line["epoch"]
    if line["sync"] == "SNAP":
        last = line["proposals"][-1][0] if line["proposals"] else line["zxid"]
        return {"message": {"epoch": epoch}, "state": {"memory": _ending(last, epoch)}}
    keep = _position(line["zxid"], epoch) if line["sync"] == "TRUNC" else None
    append = [{"zxid": _zxid(zxid), "value": request} for zxid, request in line["proposals"]]
    found: Line = {"message": {"epoch": epoch, "change": {"keep": keep, "append": append}}}
    # A DIFF names the last committed zxid. The follower gets it now, or its history ends there.
    if keep is None and line["zxid"] not in dict(line["proposals"]):
        found["state"] = {"history": _ending(line["zxid"], epoch)}
    return found


def _zxid(text: str) -> Line:
    epoch, counter = divmod(int(text, 16), 2**32)
    return {"epoch": epoch, "counter": counter}


def _position(text: str, latest: float = inf) -> Line:
    """The last zxid of a history. With counter 0, ZooKeeper names an epoch and no transaction.

    No history matches an epoch after `latest`.
    """
    zxid = _zxid(text)
    if 0 < zxid["epoch"] <= latest and not zxid["counter"]:
        return {"epoch": {"any_of": list(range(zxid["epoch"]))}}
    return zxid


def _ending(text: str, latest: float = inf) -> Line:
    zxid = _zxid(text)
    last = {"last": {"zxid": _position(text, latest)}}
    return last if zxid["counter"] or zxid["epoch"] > latest else {"any_of": [[], last]}


log_map = LogMap(
    events={
        "Started": "restart_node",
        "Looking": (),
        "Connected": "join",
        "FOLLOWERINFO": "receive_cepoch",
        "LEADERINFO": "receive_new_epoch",
        "ACKEPOCH": "receive_ack_epoch",
        "NEWLEADER": "receive_new_leader",
        "NEWLEADER-ACK": "receive_ack_leader",
        "Established": (),
        "UPTODATE": "receive_commit_leader",
        "Proposing": "broadcast",
        "PROPOSAL": "receive_propose",
        "Logged": "save_proposal",
        "ACK": "receive_ack",
        "COMMIT": "receive_commit",
        "Committing": (),
    },
    before={"Started": ("crash_node",), "Looking": ("break_connection", "step_down")},
    unlogged=("save_history", "save_epoch", "save_proposal"),
    read=read,
    survey=survey,
)
