"""Tells the guards that are up to the code from those that describe its world.

No message is made up. So a guard that waits for one, or only routes it by its type or its receiver,
is not tested. A guard on the content, such as `message.granted`, is tested only if the step has the
message as an argument or takes it out of the network, and no other step would accept that message.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace

from quorate.harness.assumptions import TrustedGuard
from quorate.harness.in_flight import taken_out
from quorate.harness.lockstep.steps import BY_ENVIRONMENT
from quorate.language.base.kinds import Kind
from quorate.language.guards import Guard, Relation, UnguardedStep
from quorate.language.roles.table import Role
from quorate.language.values.core import State, Value
from quorate.language.values.labels import Trap
from quorate.support.omissions import Cause, Omission, OmissionKind

from .explored import ExploredRoles
from .sample import labels_by_action


class GuardRule:
    """The rule for the guards of one instance. It notes those that it has been asked about."""

    def __init__(self, roles: ExploredRoles) -> None:
        graph = roles.graph
        self.instance = graph.instance
        self._kinds = {action.name: action.kind for action in graph.instance.ir.actions}
        steered = {action for process in graph.instance.processes for action in process.actions}
        self._askable = {steps[0].label.action for steps in roles.sample} - steered
        self._names = [variable.name for variable in graph.instance.ir.variables]
        self._start = graph.state(int(graph.initial[0]))
        self._seen: set[Guard] = set()
        self.assumptions = roles.assumptions
        self.network = roles.network
        self.downtime = roles.downtime
        self.known = labels_by_action(graph)
        """Some steps that the design takes, and some with messages that it refuses."""
        named = (action for action, receipt in self.network.receipts.items() if receipt.carriers)
        labels = (label for action in named for label in self.known.get(action, ()))
        self._delivered = {x for label in labels for x in self.network.received(label, ())}
        for action, receipt in self.network.receipts.items():
            self.known[action] = [*receipt.refused, *self.known.get(action, ())]
        self.waiting: set[Guard] = set()
        """The guards that were taken to wait for a message."""
        self._spared: set[Guard] = set()
        self._offered: set[Guard] = set()
        self.up: set[str] = set()
        """The variables in which some guard looks if a node is up."""
        self.bounds = roles.bounds
        self.guessed: dict[Guard, tuple[Role, str]] = {}
        """The guards that are taken to route a message only for the name of a field."""

    @property
    def routing(self) -> set[Guard]:
        """The guards on a message that were only false for messages which are for other steps."""
        return (self._spared - self._offered).union(self.guessed)

    def routing_limits(self) -> Iterator[Omission]:
        """Name the guards for which some message has been kept from the code."""
        if names := ", ".join(sorted({f"`{guard.name}`" for guard in self._spared})):
            subject = f"messages that seem to be for another step or node, by {names}"
            limit = OmissionKind.OTHER_GUARDS.of(subject, cause=Cause.UNSUPPORTED)
            yield replace(limit, own_remedy="let the action take such a message, and ignore it")

    def may_drop(self, guard: Guard) -> bool:
        """True if the code may have to refuse a step for which a guard is false, in some state.

        An action that the instance never takes may be switched off by a parameter. A process
        cannot be asked for a step, since it takes its steps by itself.
        """
        if guard.action not in self._askable:
            return False
        kind = self._kinds[guard.action]
        self._seen.add(guard)
        if kind in BY_ENVIRONMENT or self.assumptions.covers(guard.action, kind, guard.text):
            return False
        receipt = self.network.receipt(guard.action)
        if self._is_on_message(guard) and self._is_routing(guard):
            self._spared.add(guard)
            return False
        if guard in receipt.guards and not receipt.doubt:
            self.waiting.add(guard)
            return False
        if guard in receipt.guards and receipt.carriers:  # No step is tried without its message.
            self.waiting.add(guard)
        if self._reads_only_flags(guard):
            self.up |= guard.reads
        return True

    def applies(self, entry: TrustedGuard) -> bool:
        """False for an assumption that names no action, or no guard that was seen to be false."""
        if not entry.condition:
            return any(entry.covers(action, kind, "") for action, kind in self._kinds.items())
        return any(entry.covers(x.action, self._kinds[x.action], x.text) for x in self._seen)

    def possible(
        self, state: State, steps: Iterable[UnguardedStep]
    ) -> Iterator[tuple[UnguardedStep, bool]]:
        """Yield those of the steps out of a state that the code's world may ask it for.

        Each comes with True if it may need a message that nobody has sent.
        """
        steps = list(dict.fromkeys(steps))
        restarts = [step.label for step in steps if step.label.kind is Kind.RESTART]
        doubtful = {step: self._needing_a_message(state, step) for step in steps}
        tests = {step: list(filter(self._tests_message, step.dropped)) for step in steps}
        handled: set[Value] = set()
        if any(tests.values()):
            real = (x for x in steps if not (tests[x] or doubtful[x]))
            others = (x for x in real if x.label.kind not in BY_ENVIRONMENT)
            handled.update(message for step in others for message in self._received(state, step))
        for step in steps:
            if self.downtime.rules_out(step, restarts):
                continue
            if doubtful[step] and not self.network.receipt(step.label.action).doubt:
                self.waiting.update(doubtful[step])
            elif doubtful[step]:
                yield step, True
            elif not tests[step] or self._is_unwanted(state, step, tests[step], handled):
                self._offered.update(tests[step])
                yield step, False
            else:
                self._spared.update(tests[step])

    def may_ask_the_dead(self, state: State, step: UnguardedStep) -> bool:
        """True if a step lacks a guard on who is up, in a state in which somebody may be down."""
        if not any(map(self._reads_only_flags, step.dropped)):
            return False
        values = zip(self._names, state, self._start, strict=True)
        return any(now != first for name, now, first in values if name in self.downtime.flags)

    def doubt(self, guard: Guard) -> str:
        """The reason why a guard that seems to wait for a message may be up to the code."""
        receipt = self.network.receipt(guard.action)
        return receipt.doubt if guard.reads & receipt.variables else ""

    def uncertainty(self, guard: Guard) -> str:
        """The reason, if there is one, why a dropped guard may describe the code's world."""
        if self._reads_only_flags(guard):
            return "the guard may be an assumption about the detection of failures"
        if self._tests_message(guard):
            return ""
        receipt = self.network.receipt(guard.action)
        matches_field = any(side.is_field for side in guard.operands(Relation.EQUAL))
        if receipt.variables and not receipt.carriers and matches_field:
            return "the step does not name its message, so the adapter may have made one up"
        network = self.network.variables | receipt.variables
        if guard.reads & network and not (guard.is_drawn or guard.is_negation):
            return "the guard may be an assumption about the network"
        return ""

    def _is_on_message(self, guard: Guard) -> bool:
        """True for a guard on an argument that may be a message, or on one from the network."""
        receipt = self.network.receipt(guard.action)
        if guard.reads:
            return guard.is_drawn and bool(guard.reads & receipt.variables)
        return bool(receipt.variables) or self._kinds[guard.action] is Kind.DELIVER

    def _tests_message(self, guard: Guard) -> bool:
        """True for a guard on the content of a message that its step names, or takes out."""
        receipt = self.network.receipt(guard.action)
        is_taken_out = bool(guard.reads) and receipt.consumes and guard not in receipt.guards
        return self._is_on_message(guard) and (bool(receipt.carriers) or is_taken_out)

    def _needing_a_message(self, state: State, step: UnguardedStep) -> list[Guard]:
        """The dropped guards of a step that another message would satisfy."""
        return [
            guard
            for guard in step.dropped
            if guard.reads and not self._tests_message(guard)
            if self._is_on_message(guard) or self.network.waits(guard, state, step.label)
        ]

    def _is_unwanted(
        self, state: State, step: UnguardedStep, tests: list[Guard], handled: set[Value]
    ) -> bool:
        """True if a step takes a message that is on its way, and that no other step would take."""
        received = self._received(state, step)
        if len(tests) > 1 or not received or not received.isdisjoint(handled):
            return False
        return received.isdisjoint(self._delivered) or not tests[0].is_drawn

    def _received(self, state: State, step: UnguardedStep) -> frozenset[Value]:
        if isinstance(step.target, Trap):
            return self.network.received(step.label, ())
        awaited = self.network.receipt(step.label.action).variables
        changes = zip(self._names, state, step.target, strict=True)
        pairs = (pair for name, *pair in changes if name in awaited)
        taken = {message for before, after in pairs for message in taken_out(before, after)}
        return self.network.received(step.label, taken)

    def _reads_only_flags(self, guard: Guard) -> bool:
        return bool(guard.reads) and guard.reads <= self.downtime.flags

    def _is_routing(self, guard: Guard) -> bool:
        """True for a guard that says for which action, or which node, a message is."""
        if guard.operands(Relation.INSTANCE):
            return True
        sides = guard.operands(Relation.EQUAL, Relation.MEMBER)
        fields = sorted(name for side in sides for name in side.names)
        roles = self.instance.roles
        for role in (Role.TYPE_FIELDS, Role.RECEIVERS):
            for name in roles.names(role, fields):
                if roles.guesses(role, [name]) and (self._tests_message(guard) or not guard.reads):
                    self.guessed[guard] = role, name
                return True
        return False
