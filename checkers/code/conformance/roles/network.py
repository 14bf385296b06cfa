"""Finds the variables that hold a spec's messages, so that none is delivered before it is sent."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass

from quorate.checkers.specs.explorer.queries.graph import StateGraph
from quorate.harness.lockstep.torn_steps import NETWORK_NAME, holds_message
from quorate.language.base.kinds import Kind
from quorate.language.values.core import State, Value
from quorate.language.values.labels import Label
from quorate.traces.claims.disabled import FalseGuard
from quorate.traces.display.events import message_of
from quorate.traces.display.glossary import RECEIVERS
from quorate.traces.formatting import is_record, record_fields

from .sample import SampledStep

ROUTING_FIELDS = frozenset({"type", "kind", "tag", "mtype", *RECEIVERS})
"""The fields that say for which action, or which node, a message is."""
_NEGATION = re.compile(r"^not\b|\bnot in\b|^~|\\notin")


@dataclass(frozen=True)
class Network:
    """The `variables` that hold messages, and those in which each action finds its argument.

    Deliveries were seen to take messages from the `certain` ones. The `suspected` variables are not
    counted, but their records may be messages in a spec that marks no action as a delivery.
    """

    variables: frozenset[str]
    carriers: Mapping[str, frozenset[int]]
    certain: frozenset[str]
    suspected: frozenset[str]

    @classmethod
    def of(cls, graph: StateGraph, sample: Iterable[list[SampledStep]]) -> Network:
        """Learn from the steps of each action.

        A variable counts if a delivery always finds its message there, or else empties it. So does
        one with a usual name, such as `msgs`. In a spec that marks no action as a delivery, any
        internal step may be one if it consumes a record, or takes one with a type or a receiver.
        """
        ir = graph.instance.ir
        names = [variable.name for variable in ir.variables]
        named = frozenset(at for at, name in enumerate(names) if NETWORK_NAME.fullmatch(name))
        has_deliveries = any(action.kind is Kind.DELIVER for action in ir.actions)
        kind = Kind.DELIVER if has_deliveries else Kind.INTERNAL
        start = graph.state(int(graph.initial[0]))
        found = set(named)
        carriers = {}
        suspected: set[int] = set()
        for steps in (steps for steps in sample if steps[0].label.kind is kind):
            own = _carriers(steps, start, named)
            if own and (has_deliveries or own & named or _is_delivery(steps, own)):
                carriers[steps[0].label.action] = own
                found |= own
            elif not has_deliveries:
                suspected |= own | _with_routed_records(steps, start)
            elif not named:
                found |= _emptied(steps, start)
        certain = {at for own in carriers.values() for at in own}
        if has_deliveries and not certain:
            certain = set(named)
        return cls(
            variables=frozenset(names[at] for at in found),
            carriers=carriers,
            certain=frozenset(names[at] for at in certain),
            suspected=frozenset(names[at] for at in suspected - found),
        )

    def received(self, label: Label, taken: Iterable[Value]) -> frozenset[Value]:
        """The messages of a step: its argument, or else those `taken` out of the network."""
        return frozenset([_message(label)] if label.action in self.carriers else taken)

    def lacks_message(self, label: Label, state: State) -> bool:
        """True for the delivery of a message that is not on its way."""
        carriers = self.carriers.get(label.action, ())
        return not all(holds_message(state[at], _message(label)) for at in carriers)

    def is_awaited_by(self, guard: FalseGuard) -> bool:
        """True for a false guard that wants some message to be on its way."""
        words = re.findall(r"\w+", " ".join([guard.text, *(name for name, _ in guard.values)]))
        return not self.variables.isdisjoint(words) and not _NEGATION.search(guard.text)


def taken_out(before: Value, after: Value) -> set[Value]:
    """The messages that a step takes out of a set, a sequence, or one of these for each node."""
    return set(Counter(_contents(before)) - Counter(_contents(after)))


def _contents(value: Value) -> Iterator[Value]:
    if isinstance(value, Mapping) and not is_record(value):
        for part in value.values():
            yield from _contents(part)
    elif isinstance(value, frozenset | tuple):
        yield from value


def _is_routed(value: Value) -> bool:
    return any(name in ROUTING_FIELDS for name, _ in record_fields(value))


def _is_delivery(steps: list[SampledStep], carriers: frozenset[int]) -> bool:
    """True if the steps of an action, whose argument some variables hold, look like deliveries."""
    return any(
        _is_routed(_message(step.label)) or not holds_message(step.after[at], _message(step.label))
        for step in steps
        for at in carriers
    )


def _with_routed_records(steps: list[SampledStep], start: State) -> set[int]:
    """The variables that gain records with a type or a receiver."""
    return {
        at
        for step in steps
        for at, first in enumerate(start)
        if any(map(_is_routed, taken_out(step.before[at], first)))
    }


def _message(label: Label) -> Value:
    """The record among a step's arguments or, in a delivery, the last of them."""
    record = message_of(label)
    if record is None and label.kind is Kind.DELIVER and label.parameters:
        return label.parameters[-1][1]
    return record


def _carriers(steps: list[SampledStep], start: State, named: frozenset[int]) -> frozenset[int]:
    """The variables that have an action's message before each of its steps, and not at first."""
    pairs = [(step, _message(step.label)) for step in steps]
    if any(message is None for _, message in pairs):
        return frozenset()
    holding = frozenset(
        at
        for at, first in enumerate(start)
        if all(holds_message(step.before[at], message) for step, message in pairs)
        and not all(holds_message(first, message) for _, message in pairs)
    )
    taken_from = frozenset(
        at
        for at in holding
        if not all(holds_message(step.after[at], message) for step, message in pairs)
    )
    is_ambiguous = len(holding) > 1 and not any(is_record(message) for _, message in pairs)
    return holding & named or taken_from or (frozenset() if is_ambiguous else holding)


def _emptied(steps: list[SampledStep], start: State) -> set[int]:
    """The variables that some step gives their first value again."""
    return {
        at
        for step in steps
        for at, first in enumerate(start)
        if step.before[at] != first and step.after[at] == first
    }
