"""Maps the event logs that `RaftRecorder` writes to steps of the model `raft`."""

from __future__ import annotations

from typing import Any

from quorate.harness.log_map import Line, LogMap
from quorate.models.raft import spec

VALUES = 8
"""The number of values in the spec. Commands are numbers, taken modulo this."""


def read(line: Line) -> Line | None:
    """Translate a line to the spec's names."""
    node = _server(line["node"])
    state = line.get("state")
    step: Line = {"event": line["event"], "node": node}
    if "clock" in line:
        step["clock"] = {_server(name): count for name, count in line["clock"].items()}
    sent = line.get("sent", [])
    match line["event"]:
        case "Received":
            step["event"] = _RECEIVED[line["message"]["type"]]
            step["message"] = _message(_server(line["sender"]), line["message"])["value"]
        case "Send":
            sent = [line["message"]]
            step["parameters"] = {"peer": _server(line["message"]["to"])}
            step["event"] = "send_entries" if sent[0]["entries"] else "send_heartbeat"
        case "ClientRequest":
            step["parameters"] = {"value": _value(line["data"])}
    if state is not None:
        step["state"] = _state(state)
    if sent:
        step["global"] = {"network": {"adds": [_message(node, one) for one in sent]}}
    return step


def _server(name: str) -> str:
    return f"server{name.lstrip('abcdefghijklmnopqrstuvwxyz')}"


def _value(data: str) -> str:
    return f"value{int(data) % VALUES + 1}"


def _entry(entry: dict[str, Any]) -> Line:
    data = entry["data"] if "data" in entry else entry["payload"]["data"]
    return {"term": entry["term"], "value": _value(data)}


def _message(sender: str, message: Line) -> Line:
    """Translate a message: add sender and receiver, and drop the fields that the spec lacks."""
    name = message["type"]
    fields = {one: message[one] for one in _FIELDS[name] if one in message}
    if "entries" in fields:
        fields["entries"] = [_entry(one) for one in fields["entries"]]
    ends = {"sender": sender, "to": _server(message["to"])}
    return {"tag": name, "value": {**fields, **ends}}


def _state(state: Line) -> Line:
    voted_for = state["voted_for"]
    last = state["last"]
    log: Line = {"length": state["last_index"]}
    return {
        "current_term": state["term"],
        "voted_for": voted_for and _server(voted_for),
        "role": state["role"],
        "commit_index": state["commit_index"],
        "log": {**log, "last": _entry(last)} if last else log,
        "match_index": {_server(peer): known for peer, known in state["match_index"].items()},
    }


_RECEIVED = {
    "RequestVote": "receive_request_vote",
    "RequestVoteReply": "receive_request_vote_reply",
    "AppendEntries": "receive_append_entries",
    "AppendEntriesReply": "receive_append_entries_reply",
}
_FIELDS = {name: tuple(getattr(spec, name).__annotations__) for name in _RECEIVED}

log_map = LogMap(
    events={
        "ElectionTimeout": "time_out",
        "QuorumTimeout": "step_down",
        "ClientRequest": "client_request",
        "Recovered": "restart_node",
    },
    before={"Recovered": ("crash_node",)},
    read=read,
)
