"""Finds the variables that hold a spec's messages, so that none is delivered before it is sent."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import NamedTuple

from .....harness.lockstep.torn_steps import holds_message
from .....language.base.kinds import Kind
from .....language.values.core import State, Value
from .....language.values.labels import Label
from .....traces.claims.disabled import FalseGuard
from .....traces.display.events import message_of
from ....specs.explorer.queries.graph import StateGraph

_SAMPLED_STATES = 400
_USUAL_NAME = re.compile(
    r"(.*_)?(net(work)?|msgs|messages|chan(nel)?s?|(in|mail)box(es)?|in_?flight|wire|packets)",
    re.IGNORECASE,
)
_NEGATION = re.compile(r"^not\b|\bnot in\b|^~|\\notin")


class _Edge(NamedTuple):
    before: State
    label: Label
    after: State


@dataclass(frozen=True)
class Network:
    """The `variables` that hold messages, and those in which each action finds its argument."""

    variables: frozenset[str]
    carriers: Mapping[str, frozenset[int]]

    @classmethod
    def of(cls, graph: StateGraph) -> Network:
        """Learn from a sample of steps.

        A variable counts if a delivery always finds its message there, or else empties it. So does
        one with a usual name, such as `msgs`. In a spec that marks no action as a delivery, any
        internal step whose argument is a record may be one.
        """
        ir = graph.instance.ir
        names = [variable.name for variable in ir.variables]
        named = frozenset(at for at, name in enumerate(names) if _USUAL_NAME.fullmatch(name))
        has_deliveries = any(action.kind is Kind.DELIVER for action in ir.actions)
        kind = Kind.DELIVER if has_deliveries else Kind.INTERNAL
        by_action: dict[str, list[_Edge]] = {}
        for edge in _sample(graph):
            if edge.label.kind is kind:
                by_action.setdefault(edge.label.action, []).append(edge)
        found = set(named)
        carriers = {}
        for action, edges in by_action.items():
            start = graph.state(int(graph.initial[0]))
            if own := _carriers(edges, start, named):
                carriers[action] = own
                found |= own
            elif has_deliveries and not named:
                found |= _emptied(edges, start)
        return cls(frozenset(names[at] for at in found), carriers)

    def lacks_message(self, label: Label, state: State) -> bool:
        """True for the delivery of a message that is not on its way."""
        carriers = self.carriers.get(label.action, ())
        return not all(holds_message(state[at], _message(label)) for at in carriers)

    def is_awaited_by(self, guard: FalseGuard) -> bool:
        """True for a false guard that wants some message to be on its way."""
        words = re.findall(r"\w+", " ".join([guard.text, *(name for name, _ in guard.values)]))
        return not self.variables.isdisjoint(words) and not _NEGATION.search(guard.text)


def _sample(graph: StateGraph) -> Iterator[_Edge]:
    stride = 1 + graph.expanded // _SAMPLED_STATES
    for number in range(0, graph.expanded, stride):
        for label, target in zip(graph.labels(number), graph.targets(number), strict=True):
            if label.kind in (Kind.DELIVER, Kind.INTERNAL):
                yield _Edge(graph.state(number), label, graph.state(target))


def _message(label: Label) -> Value:
    """The record among a step's arguments or, in a delivery, the last of them."""
    record = message_of(label)
    if record is None and label.kind is Kind.DELIVER and label.parameters:
        return label.parameters[-1][1]
    return record


def _carriers(edges: list[_Edge], start: State, named: frozenset[int]) -> frozenset[int]:
    """The variables that have an action's message before each of its steps, and not at first."""
    pairs = [(edge, _message(edge.label)) for edge in edges]
    if any(message is None for _, message in pairs):
        return frozenset()
    holding = frozenset(
        at
        for at, first in enumerate(start)
        if all(holds_message(edge.before[at], message) for edge, message in pairs)
        and not all(holds_message(first, message) for _, message in pairs)
    )
    taken_from = frozenset(
        at
        for at in holding
        if not all(holds_message(edge.after[at], message) for edge, message in pairs)
    )
    return holding & named or taken_from or holding


def _emptied(edges: list[_Edge], start: State) -> set[int]:
    """The variables that some step gives their first value again."""
    return {
        at
        for edge in edges
        for at, first in enumerate(start)
        if edge.before[at] != first and edge.after[at] == first
    }
