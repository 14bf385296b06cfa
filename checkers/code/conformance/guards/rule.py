"""Tells the guards that are up to the code from those that describe its world."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property

from quorate.checkers.specs.explorer.queries.graph import StateGraph
from quorate.harness.assumptions import Assumptions, TrustedGuard
from quorate.harness.lockstep.session_run import BY_ENVIRONMENT
from quorate.language.base.kinds import Kind
from quorate.language.bound_parameters import size_attributes
from quorate.language.guards import Guard, UnguardedStep
from quorate.language.values.core import State, Value
from quorate.language.values.labels import Trap

from ..roles.downtime import Downtime
from ..roles.network import ROUTING_FIELDS, Network, taken_out
from ..roles.sample import labels_by_action, sampled_steps

_UPPER_LIMIT = re.compile(
    r"(?:len|Len|Cardinality)?\(?(?:self\.)?(\w+)(?:\[.*\])?\)?\s*(?:<[^<]|=<|\\leq)"
)
_ENDS_IN_NUMBER = re.compile(r"(?:<=?|\\leq)\s*\d+$")
_TYPE_INVARIANT = re.compile(r"type_?(ok|inv(ariant)?|correct)?", re.IGNORECASE)
_FIELD_EQUATION = re.compile(r"^\w+\.\w+ ?= ?[^=]|[^=<>!]= ?\w+\.\w+$")


class GuardRule:
    """The rule for the guards of one instance. It notes those that it has been asked about."""

    def __init__(self, graph: StateGraph, assumptions: Assumptions) -> None:
        self.instance = graph.instance
        self._kinds = {action.name: action.kind for action in graph.instance.ir.actions}
        sample = list(sampled_steps(graph))
        steered = {action for process in graph.instance.processes for action in process.actions}
        self._askable = {steps[0].label.action for steps in sample} - steered
        self._names = [variable.name for variable in graph.instance.ir.variables]
        self._start = graph.state(int(graph.initial[0]))
        self._seen: set[Guard] = set()
        self.assumptions = assumptions
        self.network = Network.of(graph, sample, assumptions)
        self.downtime = Downtime.of(self._names, sample)
        self.known = labels_by_action(graph)
        """Some steps that the design takes."""
        named = (action for action, receipt in self.network.receipts.items() if receipt.carriers)
        labels = (label for action in named for label in self.known.get(action, ()))
        self._delivered = {x for label in labels for x in self.network.received(label, ())}
        self.awaited: set[str] = set()
        """The variables in which some guard waits for a message."""
        self.up: set[str] = set()
        """The variables in which some guard looks if a node is up."""

    def may_drop(self, guard: Guard) -> bool:
        """True if the code may have to refuse a step for which a guard is false, in some state.

        An action that the instance never takes may be switched off by a parameter. A process
        cannot be asked for a step, since it takes its steps by itself.
        """
        if guard.action not in self._askable:
            return False
        kind = self._kinds[guard.action]
        self._seen.add(guard)
        if kind in BY_ENVIRONMENT or self._is_assumed(guard):
            return False
        receipt = self.network.receipt(guard.action)
        if awaited := self._awaited_by(guard):
            if receipt.doubt:
                return True
            self.awaited |= awaited
            if guard.is_drawn:
                return not _is_routing(guard)
            return bool(guard.reads - awaited) and not guard.reads & self.downtime.flags
        if self._reads_only_flags(guard):
            self.up |= guard.reads
            return True
        if guard.reads or not (receipt.variables or kind is Kind.DELIVER):
            return True
        return bool(receipt.carriers) and not _is_routing(guard)

    def _is_assumed(self, guard: Guard) -> bool:
        return self.assumptions.covers(guard.action, self._kinds[guard.action], guard.text)

    def applies(self, entry: TrustedGuard) -> bool:
        """False for an assumption that names no action, or no guard that was seen to be false."""
        if not entry.condition:
            return any(entry.covers(action, kind, "") for action, kind in self._kinds.items())
        return any(entry.covers(x.action, self._kinds[x.action], x.text) for x in self._seen)

    def possible(self, state: State, steps: Sequence[UnguardedStep]) -> Iterator[UnguardedStep]:
        """Yield those of the steps out of a state that the code's world may ask it for."""
        restarts = [step.label for step in steps if step.label.kind is Kind.RESTART]
        tests = {step: list(filter(self._tests_message, step.dropped)) for step in steps}
        handled: set[Value] = set()
        if any(tests.values()):
            others = (x for x in steps if not tests[x] and x.label.kind not in BY_ENVIRONMENT)
            handled.update(message for step in others for message in self._received(state, step))
        for step in steps:
            if self.downtime.rules_out(step, restarts):
                continue
            if not tests[step] or self._is_unwanted(state, step, tests[step], handled):
                yield step

    def is_withheld(self, state: State, step: UnguardedStep) -> bool:
        """True for a possible step that may need an unsent message, or a node that is down."""
        if any(map(self.doubt_on_messages, step.dropped)):
            return True
        if not any(map(self._may_be_on_the_actor, step.dropped)):
            return False
        values = zip(self._names, state, self._start, strict=True)
        return any(now != first for name, now, first in values if name in self.downtime.flags)

    def doubt(self, guard: Guard) -> str:
        """The reason, if there is one, why a guard of withheld steps may be up to the code."""
        if self._may_be_on_the_actor(guard) and len(self._on_who_is_up(guard.action)) > 1:
            return "it may be about another node than the one that takes the step"
        return self.doubt_on_messages(guard)

    def uncertainty(self, guard: Guard) -> str:
        """The reason, if there is one, why a dropped guard may describe the code's world."""
        if self._reads_only_flags(guard):
            return "the guard may be an assumption about the detection of failures"
        if guard.is_negation or self._tests_message(guard):
            return ""
        receipt = self.network.receipt(guard.action)
        if receipt.variables and not receipt.carriers and _FIELD_EQUATION.search(guard.text):
            return "the step does not name its message, so the adapter may have made one up"
        if guard.reads & self.network.variables and not guard.is_drawn:
            return "the guard may be an assumption about the network"
        return ""

    def _awaited_by(self, guard: Guard) -> frozenset[str]:
        """The variables in which a guard may wait for a message."""
        awaited = self.network.receipt(guard.action).variables
        return frozenset() if guard.is_negation else guard.reads & awaited

    def doubt_on_messages(self, guard: Guard) -> str:
        """The same, if the guard may wait for a message."""
        return self.network.receipt(guard.action).doubt if self._awaited_by(guard) else ""

    def _tests_message(self, guard: Guard) -> bool:
        """True for a dropped guard about a message, as opposed to one about the receiver alone."""
        if guard.reads:
            return bool(self._awaited_by(guard)) and not self.doubt_on_messages(guard)
        return bool(self.network.receipt(guard.action).carriers)

    def _is_unwanted(
        self, state: State, step: UnguardedStep, tests: list[Guard], handled: set[Value]
    ) -> bool:
        """True if a step takes a message that is on its way, and that no other step would take."""
        received = self._received(state, step)
        if len(tests) > 1 or not received or not received.isdisjoint(handled):
            return False
        if tests[0].is_drawn:
            return received.isdisjoint(self._delivered)
        return received <= self._taken_out(state, step)

    def _received(self, state: State, step: UnguardedStep) -> frozenset[Value]:
        return self.network.received(step.label, self._taken_out(state, step))

    def _taken_out(self, state: State, step: UnguardedStep) -> set[Value]:
        if isinstance(step.target, Trap):
            return set()
        changes = zip(self._names, state, step.target, strict=True)
        pairs = (pair for name, *pair in changes if name in self.network.variables)
        return {message for before, after in pairs for message in taken_out(before, after)}

    def _reads_only_flags(self, guard: Guard) -> bool:
        return bool(guard.reads) and guard.reads <= self.downtime.flags

    def _on_who_is_up(self, action: str) -> set[str]:
        """The conditions of an action that want some node to be up."""
        own = (guard for guard in self._seen if guard.action == action and not guard.is_negation)
        return {guard.text for guard in own if self._reads_only_flags(guard)}

    def _may_be_on_the_actor(self, guard: Guard) -> bool:
        """True for a guard on who is up, unless an assumed one says that the acting node is."""
        if not self._reads_only_flags(guard):
            return False
        conditions = (x.condition for x in self.assumptions.entries if x.action == guard.action)
        return self.downtime.flags.isdisjoint(re.findall(r"\w+", " ".join(conditions)))

    def is_bound(self, guard: Guard) -> bool:
        """True for a guard that may only keep the instance small, of which code knows nothing.

        It names a bound of the instance, or keeps a variable below a fixed number.
        """
        if _is_limit(guard) and _ENDS_IN_NUMBER.search(guard.text):
            return True
        return not self._bounds.isdisjoint(re.findall(r"\w+", guard.text))

    def counting(self, claims: Sequence[str], dropped: Iterable[Guard]) -> Sequence[str]:
        """The claims that count after some guards were dropped. `TypeOK` ends at the bounds."""
        others = [name for name in claims if not _TYPE_INVARIANT.fullmatch(name)]
        return others if len(others) < len(claims) and any(map(self.is_bound, dropped)) else claims

    @cached_property
    def _bounds(self) -> set[str]:
        instance = self.instance
        sizes = instance.declared_sizes() or size_attributes(instance.spec)
        names = (*instance.parameters, *sizes.plain)
        return {name for name in names if sizes.names.is_bound(name) or name[:3].lower() == "max"}


def _is_routing(guard: Guard) -> bool:
    """True for a guard that says for which action, or which node, a message is."""
    words = re.findall(r"\w+", guard.text)
    return "isinstance" in words or not ROUTING_FIELDS.isdisjoint(words)


def _is_limit(guard: Guard) -> bool:
    """True for an upper limit on a size, which no message can satisfy by arriving."""
    limit = _UPPER_LIMIT.match(guard.text)
    return limit is not None and limit[1] in guard.reads
