"""Reads a trace as directions for any implementation: who acts, and how its state changes."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from enum import Enum

from ....language.values.core import Node, Value
from ....language.values.labels import Label
from ....traces.display.events import events_of, message_of, sent_in
from ....traces.formatting import is_record, record_fields
from ....traces.partial_states import Named
from ....traces.trace import Trace
from .layout import ClusterLayout


@dataclass(frozen=True)
class Waypoint:
    """A step of a trace at a `host`, with the old and new values of the variables it `changes`.

    A message comes from `peer`, was sent in the step `sent_in`, and may arrive `again` later.
    """

    label: Label
    host: str
    changes: Mapping[str, tuple[Value, Value]]
    peer: str = ""
    sent_in: int | None = None
    again: bool = False


def waypoints_of(trace: Trace, layout: ClusterLayout) -> list[Waypoint]:
    """The steps of a trace, up to the first at a node that the cluster lacks."""
    named = {node.name: host for node, host in layout.host_of.items()}
    sorts = {node.sort.name for node in layout.host_of}
    sendings = sent_in(trace, trace.labels)
    messages = [message_of(label) for label in trace.labels]
    stand_ins: dict[Value, int] = {}
    found: list[Waypoint] = []
    for at, (label, event) in enumerate(zip(trace.labels, events_of(trace), strict=False)):
        arguments = [value for _, value in label.parameters]
        nodes = [node for node in _nodes_in(tuple(arguments)) if node.sort.name in sorts]
        if any(node not in layout.host_of for node in nodes):
            break
        if (host := named.get(event.target)) is None:
            # A spec may name an actor only by its first argument, such as a leader by its ballot.
            hosts = layout.others or list(layout.hosts)
            number = stand_ins.setdefault(tuple(arguments[:1]), len(stand_ins))
            host = hosts[number % len(hosts)]
        sending = sendings[at]
        others = (layout.host_of[node] for node in nodes if layout.host_of[node] != host)
        peer = named.get(event.source or "") or (found[sending - 1].host if sending else "")
        waypoint = Waypoint(
            label=label,
            host=host,
            changes=dict(_changes(trace.named(at), trace.named(at + 1), layout.hosts[host])),
            peer=peer or next(others, ""),
            sent_in=sending,
            again=messages[at] is not None and messages[at] in messages[at + 1 :],
        )
        found.append(waypoint)
    return found


def _changes(
    before: Named, after: Named, nodes: tuple[Node, ...]
) -> Iterator[tuple[str, tuple[Value, Value]]]:
    for name in before:
        old = _entry(before[name], nodes)
        new = _entry(after[name], nodes)
        if old != new:
            yield name, (old, new)


def _entry(value: Value, nodes: tuple[Node, ...]) -> Value:
    if isinstance(value, Mapping):
        return next((value[node] for node in nodes if node in value), value)
    return value


def _nodes_in(value: Value) -> Iterator[Node]:
    if isinstance(value, Node):
        yield value
    elif is_record(value):
        for _, field in record_fields(value):
            yield from _nodes_in(field)
    elif isinstance(value, tuple | frozenset):
        for item in value:
            yield from _nodes_in(item)


@dataclass(frozen=True)
class Likeness:
    """Decides if code has changed as the spec has, though its numbers and payloads are others.

    With `counts_own_entries`, an entry that the code has added itself stands for a client's.
    """

    layout: ClusterLayout
    counts_own_entries: bool

    def unmet(self, waypoint: Waypoint, before: Named, now: Named) -> list[str]:
        """The reported variables that have not followed. Maps count if nothing else changes."""
        changes = {name: change for name, change in waypoint.changes.items() if name in now}
        plain = {name: x for name, x in changes.items() if not isinstance(x[1], Mapping)}
        return [
            name
            for name, (old, new) in (plain or changes).items()
            if not self._follows(old, new, before.get(name), now[name])
        ]

    def _follows(self, old: Value, new: Value, was: Value, now: Value) -> bool:
        """True if the code's step from `was` to `now` is like the spec's from `old` to `new`."""
        if new is None or isinstance(new, bool | Enum) or new in self.layout.host_of:
            return bool(now == new)
        if all(type(number) is int for number in (old, new, was, now)):
            return bool(now == new or (now - was) * (new - old) > 0)
        if all(isinstance(value, Mapping) for value in (old, new, was, now)):
            changed = [key for key in new if key in now and old.get(key) != new[key]]
            return all(self._follows(old.get(x), new[x], was.get(x), now[x]) for x in changed)
        if all(isinstance(value, tuple | frozenset) for value in (old, new, now)):
            if len(old) == len(new):
                return bool(now != was)
            has_payloads = any(_nodes_in(new)) and not self.counts_own_entries
            size = sum(any(_nodes_in(item)) for item in now) if has_payloads else len(now)
            return size >= len(new) if len(new) > len(old) else size <= len(new)
        return bool(now == new or now != was)
