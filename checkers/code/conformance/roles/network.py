"""Finds the variables that hold a spec's messages, so that none is delivered before it is sent."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from quorate.checkers.specs.explorer.queries.graph import StateGraph
from quorate.harness.assumptions import Assumptions
from quorate.harness.lockstep.torn_steps import holds_message
from quorate.language.base.kinds import Kind
from quorate.language.values.core import State, Value
from quorate.language.values.labels import Label
from quorate.traces.claims.disabled import FalseGuard
from quorate.traces.display.glossary import RECEIVERS
from quorate.traces.display.messages import message_of
from quorate.traces.formatting import is_record, record_fields

from .needs import StepNeeds
from .sample import SampledStep

ROUTING_FIELDS = frozenset({"type", "kind", "tag", "mtype", *RECEIVERS})
"""The fields that say for which action, or which node, a message is."""
_NEGATION = re.compile(r"^not\b|\bnot in\b|^~|\\notin")


@dataclass(frozen=True)
class Receipt:
    """The `variables` in which an action waits for messages.

    The `carriers` are the positions of those that hold its argument. A `doubt` says why its guards
    on these variables may be up to the code all the same.
    """

    variables: frozenset[str]
    carriers: frozenset[int] = frozenset()
    doubt: str = ""


@dataclass(frozen=True)
class Network:
    """The `variables` that are known to hold messages, and the actions that wait for some."""

    variables: frozenset[str]
    receipts: Mapping[str, Receipt]

    @classmethod
    def of(
        cls, graph: StateGraph, sample: Sequence[list[SampledStep]], assumptions: Assumptions
    ) -> Network:
        """Learn from the steps of each action, unless the adapter names the variables."""
        finder = _NetworkFinder(graph, sample, assumptions)
        receipts = {steps[0].label.action: finder.receipt(steps) for steps in sample}
        waiting = {action: receipt for action, receipt in receipts.items() if receipt.variables}
        return cls(finder.known, waiting)

    def receipt(self, action: str) -> Receipt:
        """The receipt of an action, which is empty if it waits for no message."""
        return self.receipts.get(action) or Receipt(frozenset())

    def received(self, label: Label, taken: Iterable[Value]) -> frozenset[Value]:
        """The messages of a step: its argument, or else those `taken` out of the network."""
        return frozenset([_message(label)] if self.receipt(label.action).carriers else taken)

    def lacks_message(self, label: Label, state: State) -> bool:
        """True for the delivery of a message that is not on its way."""
        carriers = self.receipt(label.action).carriers
        return not all(holds_message(state[at], _message(label)) for at in carriers)

    def is_awaited_by(self, action: str, guard: FalseGuard) -> bool:
        """True for a false guard that may want some message to be on its way."""
        words = re.findall(r"\w+", " ".join([guard.text, *(name for name, _ in guard.values)]))
        awaited = self.receipt(action).variables
        return not awaited.isdisjoint(words) and not _NEGATION.search(guard.text)


class _NetworkFinder:
    """Tells the variables that are `known` to hold messages from those that only may."""

    def __init__(
        self, graph: StateGraph, sample: Sequence[list[SampledStep]], assumptions: Assumptions
    ) -> None:
        ir = graph.instance.ir
        self._names = [variable.name for variable in ir.variables]
        self._start = graph.state(int(graph.initial[0]))
        self._needs = StepNeeds(graph.instance, self._start)
        self._named = frozenset(filter(assumptions.may_hold_messages, self._names))
        self._is_declared = assumptions.message_variables is not None
        self.known = self._named
        self._suspected = frozenset[str]()
        if self._is_declared:
            return
        records = self._records(sample)
        deliveries = [steps for steps in sample if steps[0].label.kind is Kind.DELIVER]
        self.known = self._named.intersection(records).union(*map(self._source, deliveries))
        self._suspected = self._named
        if not any(action.kind is Kind.DELIVER for action in ir.actions):
            routed = (name for name, found in records.items() if any(map(_is_routed, found)))
            self._suspected = self._named.union(routed, *map(self._consumed, sample))

    def receipt(self, steps: list[SampledStep]) -> Receipt:
        """The receipt of the action that has these steps."""
        if awaited := self._needs.variables(steps, self.known):
            carriers = frozenset(map(self._names.index, awaited & self._holding(steps)))
            is_counting = self._needs.several_messages(steps, self.known)
            doubt = f"it counts the messages in {_listed(awaited)}" if is_counting else ""
            return Receipt(awaited, carriers, doubt)
        guessed = self._needs.variables(steps, self._guesses(steps[0].label.kind))
        return Receipt(guessed, doubt=f"it may wait for a message in {_listed(guessed)}")

    def _guesses(self, kind: Kind) -> Collection[str]:
        """The variables in which a step may wait for a message that is in no known one."""
        if self._is_declared or kind not in (Kind.DELIVER, Kind.INTERNAL):
            return ()
        return self._names if kind is Kind.DELIVER else self._suspected

    def _source(self, steps: list[SampledStep]) -> frozenset[str]:
        """The variables from which a delivery takes its message, if that is clear."""
        holding = self._holding(steps)
        if named := holding & self._named or self._needs.variables(steps, self._named):
            return named
        if is_record(_message(steps[0].label)):
            needed = self._needs.variables(steps, holding)
            return needed & self._consumed(steps) or needed
        needed = self._needs.variables(steps, self._names)
        return needed & holding if len(needed) == 1 else frozenset()

    def _holding(self, steps: list[SampledStep]) -> frozenset[str]:
        """The variables that have an action's message before each of its steps."""
        pairs = [(step.before, _message(step.label)) for step in steps]
        return frozenset(
            name
            for at, name in enumerate(self._names)
            if all(x is not None and holds_message(state[at], x) for state, x in pairs)
        )

    def _consumed(self, steps: list[SampledStep]) -> frozenset[str]:
        """Those of them from which some step removes it."""
        return frozenset(
            name
            for name in self._holding(steps)
            for step in steps
            if not holds_message(step.after[self._names.index(name)], _message(step.label))
        )

    def _records(self, sample: Sequence[list[SampledStep]]) -> dict[str, set[Value]]:
        """The records and tuples that steps have put into each variable, if there are any."""
        found: dict[str, set[Value]] = {}
        for step in (step for steps in sample for step in steps):
            for at in step.changed:
                added = taken_out(step.after[at], step.before[at])
                if records := {x for x in added if is_record(x) or isinstance(x, tuple)}:
                    found.setdefault(self._names[at], set()).update(records)
        return found


def taken_out(before: Value, after: Value) -> set[Value]:
    """The messages that a step takes out of a set, a sequence, a bag, or one for each node."""
    return set(Counter(_contents(before)) - Counter(_contents(after)))


def _contents(value: Value) -> Iterator[Value]:
    if isinstance(value, Mapping):
        for key, part in value.items():
            is_bag = is_record(key) and type(part) is int
            yield from [key] * part if is_bag else _contents(part)
    elif isinstance(value, frozenset | tuple):
        yield from value


def _is_routed(value: Value) -> bool:
    return any(name in ROUTING_FIELDS for name, _ in record_fields(value))


def _message(label: Label) -> Value:
    """The record among a step's arguments or, in a delivery, the last of them."""
    record = message_of(label)
    if record is None and label.kind is Kind.DELIVER and label.parameters:
        return label.parameters[-1][1]
    return record


def _listed(names: Iterable[str]) -> str:
    return ", ".join(sorted(names))
