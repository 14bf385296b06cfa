"""Writes a node's events as lines for `quorate validate`.

    log = EventLog("server1", open("server1.ndjson", "a"))
    clock = log.write("elected", state={"term": 3})      # send the clock along with each message
    log.write("received", heard=message.clock, message=message)

Nodes may share a file, or have one each. Vector clocks order the events, so files can be
concatenated in any order.
"""

from __future__ import annotations

import dataclasses
import json
import sys
from collections.abc import Iterable, Mapping
from collections.abc import Set as AbstractSet
from enum import Enum
from typing import Any, Protocol

Clock = Mapping[str, int]


class TextStream(Protocol):
    """A writable text stream."""

    def write(self, text: str, /) -> object:
        """Add text."""


class EventLog:
    """The events of one node, with its vector clock."""

    def __init__(self, node: str, stream: TextStream, clock: Clock | None = None) -> None:
        """After a restart, pass the node's last `clock`: clocks must not go back."""
        self.node = node
        self.clock: dict[str, int] = {node: 0, **(clock or {})}
        self._stream = stream

    def write(self, event: str, *, heard: Clock | None = None, **told: Any) -> Clock:
        """Write a line, and return the clock for the messages that the event sends.

        `heard` is the clock of a received message. Other fields may hold dataclasses, enumeration
        members, sets, sequences and bytes.
        """
        for node, count in (heard or {}).items():
            self.clock[node] = max(count, self.clock.get(node, 0))
        self.clock[self.node] += 1
        line = {"node": self.node, "event": event, **told, "clock": self.clock}
        self._stream.write(json.dumps(as_json(line), separators=(",", ":")) + "\n")
        return dict(self.clock)


def distinct_runs(
    runs: Iterable[Iterable[tuple[int, dict[str, Any]]]], noun: str
) -> list[tuple[int, dict[str, Any]]]:
    """The numbered lines of many short runs, each with its `run`. Equal runs are given once."""
    courses: dict[str, list[tuple[int, dict[str, Any]]]] = {}
    total = 0
    for total, run in enumerate(map(list, runs), 1):  # noqa: B007 - it is the count
        courses.setdefault(repr([line for _, line in run]), run)
    sys.stderr.write(f"note: {noun}: {total:,}; distinct runs among them: {len(courses):,}\n")
    return [(at, {**line, "run": n}) for n, run in enumerate(courses.values()) for at, line in run]


def as_json(value: Any) -> Any:
    """A value as JSON: objects for dataclasses, names for members of enumerations."""
    match value:
        case Enum():
            return value.name
        case bytes():
            return value.decode(errors="surrogateescape")
        case Mapping():
            return {str(as_json(key)): as_json(one) for key, one in value.items()}
        case AbstractSet():
            return sorted((as_json(one) for one in value), key=repr)
        case tuple() | list():
            return [as_json(one) for one in value]
    if dataclasses.is_dataclass(value):
        return {one.name: as_json(getattr(value, one.name)) for one in dataclasses.fields(value)}
    return value
