"""Reads a trace as directions for any implementation: who acts, and how its state changes."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import Enum
from itertools import pairwise
from random import Random

from quorate.language.base.kinds import Kind
from quorate.language.values.core import Node, Value
from quorate.language.values.labels import Label
from quorate.language.values.tla import PlainMember, TlaValues
from quorate.traces.formatting import is_record, record_fields
from quorate.traces.partial_states import Named
from quorate.traces.participants.actors import certain_roles
from quorate.traces.participants.events import copies_sent_in, events_of, message_of
from quorate.traces.trace import Trace

from .layout import ClusterLayout, entries_in, is_name


@dataclass(frozen=True)
class Waypoint:
    """A step of a trace at a `host`, with the old and new values of the variables it `changes`.

    A message comes from `peer`, was sent in the step `sent_in`, and may arrive `again` later.
    """

    number: int
    label: Label
    host: str
    changes: Mapping[str, tuple[Value, Value]]
    state: Named
    """The host's share of the state after the step."""
    peer: str = ""
    sent_in: int | None = None
    again: bool = False
    audience: list[str] = field(default_factory=list)
    """The hosts that later hear what this step sends."""
    is_global: bool = False
    """True if the spec names no node for the step, as when its time passes."""

    @property
    def ends_in_crash(self) -> bool:
        """True if the host goes down, by the variable that `CrashRestart` keeps."""
        return self.changes.get("up") == (True, False)


def waypoints_of(trace: Trace, layout: ClusterLayout) -> list[Waypoint]:
    """The steps of a trace, up to the first at a node that the cluster lacks."""
    named = {node.name: host for node, host in layout.host_of.items()}
    for node, host_name in layout.host_of.items():
        if isinstance(node, PlainMember):
            named[str(node.value)] = host_name
    sorts = {node.sort.name for node in layout.host_of}
    sendings = copies_sent_in(trace, trace.labels)
    messages = [message_of(label) for label in trace.labels]
    meta = replace(trace.meta, roles=certain_roles(trace.meta.roles))
    events = events_of(replace(trace, meta=meta))
    stand_ins: dict[Value, int] = {}
    found: list[Waypoint] = []
    for at, (label, event) in enumerate(zip(trace.labels, events, strict=False)):
        arguments = [value for _, value in label.parameters]
        nodes = [node for node in _nodes_in(tuple(arguments)) if node.sort.name in sorts]
        if any(node not in layout.host_of for node in nodes):
            break
        # Only the options of the nodes may know which sets of a module are nodes.
        involved = layout.hosts_in(label) if isinstance(label.parameters, TlaValues) else []
        actor = named.get(_bare(event.target)) or next(iter(involved), None)
        host = actor or (event.target if event.target in layout.others else None)
        if host is None:
            # A spec may name an actor only by its first argument, such as a leader by its ballot.
            hosts = layout.others or list(layout.hosts)
            number = stand_ins.setdefault(tuple(arguments[:1]), len(stand_ins))
            host = hosts[number % len(hosts)]
        sending = sendings[at]
        involved += [layout.host_of[node] for node in nodes]
        others = (other for other in involved if other != host)
        peer = named.get(_bare(event.source or "")) or (found[sending - 1].host if sending else "")
        before = share_of(trace.named(at), layout.hosts[host])
        after = share_of(trace.named(at + 1), layout.hosts[host])
        waypoint = Waypoint(
            number=at + 1,
            label=replace(label, kind=layout.kind_of(label)),
            host=host,
            changes={
                name: (before[name], new) for name, new in after.items() if before[name] != new
            },
            state=after,
            peer=peer or next(others, ""),
            sent_in=sending,
            again=messages[at] is not None and messages[at] in messages[at + 1 :],
            is_global=actor is None,
        )
        found.append(waypoint)
        if sending and label.kind is not Kind.DROP:
            found[sending - 1].audience.append(host)
    return found


def _bare(lifeline: str) -> str:
    """The string or number in the name of a module's lifeline, such as `node 2`."""
    return lifeline.strip('"') if lifeline.startswith('"') else lifeline.rpartition(" ")[2]


def hosts_in(waypoints: Sequence[Waypoint]) -> list[str]:
    """The hosts that take part, in the order in which they appear."""
    ends = (host for waypoint in waypoints for host in (waypoint.peer, waypoint.host))
    return list(dict.fromkeys(filter(None, ends)))


def reordered(waypoints: Sequence[Waypoint], random: Random) -> Sequence[Waypoint]:
    """The steps as they are, or in one of the orders that code may need instead."""
    chance = random.random()
    if chance < 0.3:
        return timeouts_first(waypoints)
    return requests_earlier(waypoints) if chance < 0.5 else waypoints


def timeouts_first(waypoints: Sequence[Waypoint]) -> list[Waypoint]:
    """The same steps, with each time-out right after the previous step of its host.

    A node that asks its peers before it acts, as with PreVote, may only be allowed to that early.
    """
    order: list[Waypoint] = []
    for waypoint in waypoints:
        position = len(order)
        if waypoint.label.kind is Kind.TIMEOUT:
            while position and order[position - 1].host != waypoint.host:
                position -= 1
        order.insert(position, waypoint)
    return order


def requests_earlier(waypoints: Sequence[Waypoint]) -> list[Waypoint]:
    """The same steps, with each request ahead of a message that its host gets just before.

    Code may discard a reply about something that it lacks yet. A new role is still awaited.
    """
    order = list(waypoints)
    for position, (first, second) in enumerate(pairwise(waypoints)):
        is_pair = first.label.kind is Kind.DELIVER and second.label.kind is Kind.REQUEST
        keeps_role = not any(isinstance(new, Enum) for _, new in first.changes.values())
        if is_pair and keeps_role and first.host == second.host:
            order[position] = second
            order[position + 1] = first
    return order


def share_of(state: Named, nodes: tuple[Node, ...]) -> Named:
    """The part of a state that belongs to the nodes of one host."""
    return {name: _entry(value, nodes) for name, value in state.items()}


def _entry(value: Value, nodes: tuple[Node, ...]) -> Value:
    entries = entries_in(value)
    return next((entries[node] for node in nodes if node in entries), value)


def _nodes_in(value: Value) -> Iterator[Node]:
    if isinstance(value, Node):
        yield value
    elif is_record(value):
        for _, item in record_fields(value):
            yield from _nodes_in(item)
    elif isinstance(value, tuple | frozenset):
        for item in value:
            yield from _nodes_in(item)


@dataclass
class Likeness:
    """Decides if code has changed as the spec has, though its numbers and payloads are others.

    With `counts_own_entries`, an entry that the code has added itself stands for a client's.
    """

    layout: ClusterLayout
    counts_own_entries: bool
    _offsets: dict[str, int | None] = field(default_factory=dict)
    """The distance of the code's numbers from the spec's, where they count in the same way."""
    _initial_entries: set[Value] = field(default_factory=set)
    _numbers: dict[str, set[tuple[int, int]]] = field(default_factory=dict)
    """For each variable, the spec's numbers with those that the code had in their place."""

    def discount(self, initial: Named) -> None:
        """Leave out of all lengths the entries that a node starts with, such as a configuration."""
        for value in initial.values():
            if isinstance(value, tuple):
                self._initial_entries.update(value)

    def learn(self, waypoint: Waypoint, before: Named, now: Named) -> None:
        """Note which numbers and lengths have made the spec's step, at their first change."""
        for name, (old, new) in waypoint.changes.items():
            was = self._distance(old, before.get(name))
            offset = self._distance(new, now.get(name))
            self._offsets.setdefault(name, offset if offset == was else None)
        for name, number in now.items():
            if type(number) is type(waypoint.state.get(name)) is int:
                self._numbers.setdefault(name, set()).add((waypoint.state[name], number))

    def is_renumbered(self, name: str) -> bool:
        """True if the code's numbers in a variable have so far compared as the spec's do."""
        pairs = sorted(self._numbers.get(name, ()))
        rises = (low[0] < high[0] and low[1] < high[1] for low, high in pairwise(pairs))
        return bool(pairs) and all(rises)

    def ahead(self, waypoint: Waypoint, before: Named, now: Named) -> Iterator[str]:
        """The variables that have done more than the spec's, as after an election too many."""
        for name, offset in self._offsets.items():
            distance = self._distance(waypoint.state[name], now.get(name))
            if offset is not None and distance is not None and distance > offset:
                yield name
        for name in sorted(waypoint.state.keys() - waypoint.changes.keys()):
            match before.get(name), now.get(name):
                case tuple(was), tuple(rewritten) if rewritten[: len(was)] != was:
                    yield name

    def _distance(self, wanted: Value, actual: Value) -> int | None:
        """The amount by which a number or a collection of the code is larger than the spec's."""
        if type(wanted) is type(actual) is int:
            return actual - wanted
        if not (isinstance(wanted, tuple | frozenset) and isinstance(actual, tuple | frozenset)):
            return None
        wanted = tuple(item for item in wanted if item not in self._initial_entries)
        actual = tuple(item for item in actual if item not in self._initial_entries)
        if self.counts_own_entries or (wanted and not any(_nodes_in(wanted))):
            return len(actual) - len(wanted)
        return sum(any(_nodes_in(item)) for item in actual) - len(wanted)

    def unmet(self, waypoint: Waypoint, before: Named, now: Named) -> list[str]:
        """The reported variables that have not followed. Maps count if nothing else changes."""
        changes = {name: change for name, change in waypoint.changes.items() if name in now}
        plain = {
            name: (old, new) for name, (old, new) in changes.items() if not isinstance(new, Mapping)
        }
        return [
            name
            for name, (old, new) in (plain or changes).items()
            if not self._follows(old, new, before.get(name), now[name])
        ]

    def _follows(self, old: Value, new: Value, was: Value, now: Value) -> bool:
        """True if the code's step from `was` to `now` is like the spec's from `old` to `new`."""
        if is_name(new) or (type(new) is not int and new in self.layout.host_of):
            return bool(now == new)
        if all(type(number) is int for number in (old, new, was, now)):
            return bool(now == new or (now - was) * (new - old) > 0)
        if all(isinstance(value, Mapping) for value in (old, new, was, now)):
            changed = [key for key in new if key in now and old.get(key) != new[key]]
            return all(
                self._follows(old.get(key), new[key], was.get(key), now[key]) for key in changed
            )
        distance = self._distance(new, now)
        if distance is not None and isinstance(old, tuple | frozenset) and len(old) != len(new):
            return distance * (len(new) - len(old)) >= 0
        return bool(now == new or now != was)
