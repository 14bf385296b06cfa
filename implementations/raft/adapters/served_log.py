"""Maps the event logs of `quorate serve raft` to steps of the model `raft-served`."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from quorate.harness.log_map import Line, LogMap, Numbered, consistent_cut
from quorate.traces.trace import Setting

_COMMANDS = 8
"""The number of values for commands, whose checksums are taken modulo this."""

_ACTIONS = {
    "Start": "restart_node",
    "Campaign": "time_out",
    "Withdraw": "withdraw",
    "LearnTerm": "learn_term",
    "Append": "client_request",
    "AddServer": "add_server",
    "RemoveServer": "remove_server",
    "Compact": "compact",
    "Send": "send_from",
    "RequestVote": "receive_request_vote",
    "RequestVoteReply": "receive_request_vote_reply",
    "AppendEntries": "receive_append_entries",
    "AppendEntriesReply": "receive_append_entries_reply",
}


def survey(lines: Numbered, _: Mapping[str, Setting]) -> tuple[Numbered, Mapping[str, Setting]]:
    """Translate the lines, and size the instance by the nodes and configurations in them."""
    steps = [(at, line) for at, line in consistent_cut(lines) if line["event"] in _ACTIONS]
    try:
        names = _SpecNames([line for _, line in steps])
        return [(at, names.translate(line)) for at, line in _thinned(steps)], names.parameters()
    except (KeyError, TypeError, AttributeError) as error:
        raise ValueError(f"not the events of `quorate serve raft`: {error!r}") from None


def _thinned(steps: list[tuple[int, Line]]) -> Iterator[tuple[int, Line]]:
    """The steps without snapshots that are sent in vain: each costs a copy of the whole log."""

    def key(sender: str, to: str, message: Line) -> tuple[object, ...]:
        return sender, to, message["term"], message["entries"]["length"]

    snapshots = {
        at for at, line in steps if isinstance(line.get("message", {}).get("entries"), dict)
    }
    awaited = {
        key(line["sender"], line["node"], line["message"])
        for at, line in steps
        if at in snapshots and "sender" in line
    }
    for at, line in steps:
        if at in snapshots and "to" in line:
            if (sent := key(line["node"], line["to"], line["message"])) not in awaited:
                continue
            awaited.remove(sent)
        yield at, line


class _SpecNames:
    """The spec's names for the servers and entries of a run."""

    def __init__(self, lines: list[Line]) -> None:
        starts = sorted((one for one in lines if one["event"] == "Start"), key=lambda x: x["time"])
        self._founders: list[str] = next((one["voters"] for one in starts if one["voters"]), [])
        self._size = 10 ** len(str(len(lines)))
        terms = (one.get("message", one).get("term", 0) for one in lines)
        self._terms = 10 ** len(str(max(terms, default=0) + 1))
        changes = [one["entry"][1] for one in lines if "peer" in one]
        nodes = {one["node"] for one in lines}.union(self._founders, *changes)
        self._servers = {name: f"server{at}" for at, name in enumerate(sorted(nodes), 1)}
        # If members change, the spec has one value for all commands.
        self._commands = 1 if changes or len(nodes) > len(self._founders) else _COMMANDS
        distinct = dict.fromkeys(map(tuple, changes))
        self._changes = {one: at for at, one in enumerate(distinct, self._commands + 1)}

    def parameters(self) -> dict[str, Setting]:
        found: dict[str, Setting] = {"servers": len(self._servers), "values": _COMMANDS}
        # A line adds at most one entry or crash, and one message for each server.
        found |= dict.fromkeys(("max_log", "batch", "max_crashes"), self._size)
        found["max_term"] = self._terms  # the spec has a map with a key for each term
        found["max_messages"] = self._size * len(self._servers)
        if self._commands == 1:
            found["membership"] = "single_server"
            found["values"] = 2 + len(self._changes)
            found["newcomers"] = len(self._servers) - len(self._founders)
        return found

    def translate(self, line: Line) -> Line:
        event = line["event"]
        node = self._servers[line["node"]]
        step: Line = {"event": event, "node": node, "time": line["time"]}
        given: Line = {name: line[name] for name in ("term", "index") if name in line}
        if "entry" in line:
            given["value"] = self._entry(*line["entry"])["value"]
        if "peer" in line:
            given["peer"] = self._servers[line["peer"]]
        if event == "Start" and self._commands == 1:
            step["global"] = {"first": [[self._servers[one] for one in self._founders]]}
        elif event == "Send":
            message = self._message(node, self._servers[line["to"]], line["message"])
            entries = message["entries"]
            count = entries["length"] if isinstance(entries, dict) else len(entries)
            given = {"peer": message["to"], "previous": message["prev_log_index"], "count": count}
            if isinstance(entries, list):
                step["global"] = _adds("AppendEntries", message)
        elif "message" in line:
            sender = self._servers[line["sender"]]
            step["message"] = self._message(sender, node, line["message"])
            if reply := line.get("reply"):
                answer = self._message(node, sender, reply["message"])
                step["global"] = _adds(reply["event"], answer)
        if "state" in line:
            step["state"] = self._state(line["state"])
        return {**step, "parameters": given}

    def _message(self, sender: str, to: str, fields: Line) -> Line:
        message = {**fields, "sender": sender, "to": to}
        if isinstance(fields.get("entries"), list):
            message["entries"] = [self._entry(*one) for one in fields["entries"]]
        return message

    def _entry(self, term: int, content: Any) -> Line:
        is_command = isinstance(content, int)
        value = content % self._commands + 1 if is_command else self._changes[tuple(content)]
        return {"term": term, "value": f"value{value}"}

    def _state(self, state: Line) -> Line:
        return {
            "current_term": state["term"],
            "voted_for": state["voted_for"] and self._servers[state["voted_for"]],
            "role": state["role"].replace("pre_candidate", "follower"),
            "commit_index": state["commit_index"],
            "log": {"length": state["last_index"]},
            "match_index": {self._servers[peer]: at for peer, at in state["match_index"].items()},
        }


def _adds(kind: str, message: Line) -> Line:
    return {"network": {"adds": [{"tag": kind, "value": message}]}}


log_map = LogMap(events=_ACTIONS, before={"Start": ("crash_node",)}, unlogged=(), survey=survey)
