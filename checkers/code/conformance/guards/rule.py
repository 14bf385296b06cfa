"""Tells the guards that are up to the code from those that describe its world."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property

from quorate.checkers.specs.explorer.queries.graph import StateGraph
from quorate.harness.assumptions import Assumptions, TrustedGuard
from quorate.harness.lockstep.session_run import BY_ENVIRONMENT
from quorate.harness.lockstep.torn_steps import NETWORK_NAME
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
        self._taken = {steps[0].label.action for steps in sample}
        self._names = [variable.name for variable in graph.instance.ir.variables]
        self._named = set(filter(NETWORK_NAME.fullmatch, self._names))
        self._start = graph.state(int(graph.initial[0]))
        self._waiting: set[str] = set()
        self._seen: set[Guard] = set()
        self.assumptions = assumptions
        self.network = Network.of(graph, sample)
        self.downtime = Downtime.of(self._names, sample)
        self.known = labels_by_action(graph)
        """Some steps that the design takes."""
        labels = (label for name in self.network.carriers for label in self.known.get(name, ()))
        self._delivered = {x for label in labels for x in self.network.received(label, ())}
        self.receivers = {name for name, kind in self._kinds.items() if kind is Kind.DELIVER}
        """The actions that are known to take a message."""
        self.receivers |= self.network.carriers.keys()
        self.awaited: set[str] = set()
        """The variables in which some guard waits for a message."""
        self.up: set[str] = set()
        """The variables in which some guard looks if a node is up."""

    def may_drop(self, guard: Guard) -> bool:
        """True if the code has to refuse a step for which a guard is false, at least in some state.

        An action that the instance never takes may be switched off by a parameter.
        """
        if guard.action not in self._taken:
            return False
        kind = self._kinds[guard.action]
        self._seen.add(guard)
        if kind in BY_ENVIRONMENT or self.assumptions.covers(guard.action, kind, guard.text):
            return False
        if awaited := self._awaited_by(guard):
            self.awaited |= awaited
            self.receivers.add(guard.action)
            self._waiting.add(guard.action)
            if guard.is_drawn:
                return not _is_routing(guard)
            return bool(guard.reads - awaited) and not guard.reads & self.downtime.flags
        if self._reads_only_flags(guard):
            self.up |= guard.reads
            return True
        if guard.reads or guard.action not in self.receivers:
            return True
        return guard.action in self.network.carriers and not _is_routing(guard)

    def applies(self, entry: TrustedGuard) -> bool:
        """False for an assumption that names no action, or no guard that was seen to be false."""
        if not entry.condition:
            return any(entry.covers(action, kind, "") for action, kind in self._kinds.items())
        return any(entry.covers(x.action, self._kinds[x.action], x.text) for x in self._seen)

    def possible(self, state: State, steps: Sequence[UnguardedStep]) -> Iterator[UnguardedStep]:
        """Yield those of the steps out of a state that the code's world could ask it for."""
        restarts = [step.label for step in steps if step.label.kind is Kind.RESTART]
        tests = {step: list(filter(self._tests_message, step.dropped)) for step in steps}
        handled: set[Value] = set()
        if any(tests.values()):
            others = (x for x in steps if not tests[x] and x.label.kind not in BY_ENVIRONMENT)
            handled.update(message for step in others for message in self._received(state, step))
        for step in steps:
            if self.downtime.rules_out(step, restarts) or self._may_ask_the_dead(state, step):
                continue
            if not tests[step] or self._is_unwanted(state, step, tests[step], handled):
                yield step

    def uncertainty(self, guard: Guard) -> str:
        """The reason, if there is one, why a dropped guard may describe the code's world."""
        network = self.network
        if self._reads_only_flags(guard):
            return "the guard may be an assumption about the detection of failures"
        if guard.is_negation or self._tests_message(guard):
            return ""
        if guard.action in self._waiting - network.carriers.keys() and _FIELD_EQUATION.search(
            guard.text
        ):
            return "the step does not name its message, so the adapter may have made one up"
        unsure = network.suspected | (network.variables & self._named)
        waits_elsewhere = guard.action in self._waiting or guard.action in network.carriers
        has_no_wait = self._kinds[guard.action] is Kind.DELIVER and not waits_elsewhere
        is_own_limit = _is_limit(guard) and self._kinds[guard.action] is not Kind.INTERNAL
        is_about_messages = guard.reads & unsure and not (guard.is_drawn or is_own_limit)
        return "the guard may only wait for a message" if has_no_wait or is_about_messages else ""

    def _awaited_by(self, guard: Guard) -> frozenset[str]:
        """The variables in which a guard may wait for a message. Clients and timers seldom do."""
        network = self.network
        if guard.is_negation:
            return frozenset()
        if self._kinds[guard.action] in (Kind.REQUEST, Kind.TIMEOUT):
            return guard.reads & network.certain
        if _is_limit(guard) and guard.reads.isdisjoint(network.certain):
            return frozenset()
        return guard.reads & network.variables

    def _tests_message(self, guard: Guard) -> bool:
        """True for a dropped guard about a message, as opposed to one about the receiver alone."""
        if guard.reads:
            return bool(self._awaited_by(guard))
        return guard.action in self.network.carriers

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

    def _may_ask_the_dead(self, state: State, step: UnguardedStep) -> bool:
        """True if a step lacks a guard on who is up, in a state in which somebody may be down."""
        if not any(map(self._reads_only_flags, step.dropped)):
            return False
        values = zip(self._names, state, self._start, strict=True)
        return any(now != first for name, now, first in values if name in self.downtime.flags)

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
