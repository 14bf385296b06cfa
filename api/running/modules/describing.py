"""Puts the states, steps and violations of an engine into the terms of their module."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import cached_property

from quorate.checkers.result import POSTCONDITION, CheckResult, Violation
from quorate.checkers.specs.cpython.search import CPythonStateSearch
from quorate.language.base.kinds import PropertyKind, SourceSpan, TrapKind
from quorate.language.tlaplus.core.specification import Action, Claim
from quorate.language.tlaplus.core.structure import parts_of
from quorate.language.tlaplus.core.terms import Call, Definition, subterms
from quorate.language.tlaplus.core.uses import UseTable
from quorate.language.tlaplus.core.values import Function, State
from quorate.language.tlaplus.evaluation.errors import EvaluationError
from quorate.language.tlaplus.formulas.rewriting import call_of
from quorate.language.tlaplus.formulas.temporal import Conjunct, Form, conjuncts_of
from quorate.language.tlaplus.inspection.aliases import is_usable
from quorate.language.tlaplus.instance import ModuleInstance
from quorate.language.tlaplus.public import exact_state, exact_value
from quorate.language.values.labels import Label, Trap
from quorate.traces.trace import Trace

from .reading import message_of
from .report import (
    ActionCount,
    FailureKind,
    ModuleAction,
    ModuleFailure,
    ModuleRun,
    ModuleStep,
    ModuleValue,
    ModuleValues,
    StateGraph,
)

WITNESSES = PropertyKind.SOMETIMES, PropertyKind.SOMETIMES_STEP
_BEFORE_ARGUMENT = "the assertion fails: "


class Describer:
    """Describes the findings about one instance."""

    def __init__(self, instance: ModuleInstance) -> None:
        self._specification = instance.specification
        self._module = module = instance.specification.module
        self._evaluator = instance.module_evaluator
        self._actions = {action.name: action for action in self._specification.actions}
        self._claims = {claim.name: claim for claim in self._specification.claims}
        self.variables = tuple(it.name for it in module.variables if it is not module.level)

    @cached_property
    def _definitions(self) -> dict[SourceSpan, Definition]:
        parts = parts_of(self._module.formulas)
        return {part.span: part for part in parts if isinstance(part, Definition)}

    def _action(self, action: Action) -> ModuleAction:
        definition = self._definitions.get(action.span)
        if definition is None:
            return ModuleAction(action.name, action.span, action.span)
        name = definition.name.rpartition("!")[2]
        return ModuleAction(name if name.isidentifier() else action.name, *_places(definition))

    @cached_property
    def _start(self) -> ModuleAction:
        init = self._specification.init
        assert init is not None
        call = next((part for part in (init, *subterms(init)) if isinstance(part, Call)), None)
        if call is None:
            return ModuleAction("Init", init.span, init.span)
        return ModuleAction(call.definition.name.rpartition("!")[2], *_places(call.definition))

    def _step(self, label: Label | None) -> ModuleStep:
        if label is None:
            return ModuleStep(self._start, {})
        action = self._actions[label.action]
        definition = self._definitions.get(action.span)
        arguments = label.parameters if definition and definition.parameters else ()
        order = self._module.order
        values = {str(name): ModuleValue(exact_value(value), order) for name, value in arguments}
        return ModuleStep(self._action(action), values)

    def _values(self, state: State) -> ModuleValues:
        values = (ModuleValue(value, self._module.order) for value in state)
        return dict(zip(self.variables, values, strict=False))  # The level comes last.

    def run(self, states: Sequence[State], labels: Sequence[Label | None]) -> ModuleRun:
        """A finite run. The first label is None."""
        return ModuleRun(tuple(map(self._values, states)), tuple(map(self._step, labels)))

    def _counterexample(
        self, states: Sequence[State], labels: Sequence[Label], loop: int | None = None
    ) -> ModuleRun:
        values = tuple(self._aliased(states))
        steps = tuple(map(self._step, [None, *labels]))
        if loop is None or loop == len(labels):
            return ModuleRun(values, steps, loop)
        return ModuleRun(values[:-1], steps[:-1], loop, steps[-1])

    def _aliased(self, states: Sequence[State]) -> Iterator[ModuleValues]:
        """The fields of the alias in each state where it is a record, and else the variables."""
        module = self._module
        if module.alias is None or not is_usable(module):
            yield from map(self._values, states)
            return
        alias = self._evaluator.function(call_of(module.alias))
        for level, state in enumerate(states, 1):
            try:
                with self._evaluator.registers.showing({"level": level}):
                    value = alias(state, states[min(level, len(states) - 1)])
            except EvaluationError:
                value = None
            if type(value) is Function and all(type(key) is str for key in value):
                yield {key: ModuleValue(value[key], module.order) for key in value}
            else:
                yield self._values(state)

    def failure(self, violation: Violation) -> ModuleFailure:
        """The failure that a violation stands for."""
        trace = violation.trace
        name = violation.property
        if trap := violation.trap():
            return self._of_trap(trap, violation)
        claim = self._claims.get(name)
        if violation.kind == "deadlock":
            return ModuleFailure(FailureKind.DEADLOCK, run=self._of_trace(trace))
        if violation.kind == POSTCONDITION or claim is None:
            return self._of_search(violation)
        if claim.kind in WITNESSES:
            return ModuleFailure(FailureKind.POSTCONDITION, name, violation.message, claim.span)
        if claim.kind.of_runs or trace is None:
            kind = FailureKind.TEMPORAL_PROPERTY
            return ModuleFailure(kind, claim.source, "", claim.span, self._of_trace(trace))
        return self.of_safety(name, list(map(exact_state, trace.states)), trace.labels)

    def _of_trap(self, trap: Trap, violation: Violation) -> ModuleFailure:
        trace = violation.trace
        kind = FailureKind.ASSERTION if trap.kind is TrapKind.ASSERT else FailureKind.EVALUATION
        error = trap.diagnostic
        message = violation.message
        if kind is FailureKind.ASSERTION:
            message = trap.message.rpartition(_BEFORE_ARGUMENT)[2]
        if error and error.advice:
            message = message_of(replace(error, message=message))
        span = error.span if error else None
        failure = ModuleFailure(kind, "", message, span, self._of_trace(trace))
        if trace is None:
            return replace(failure, is_at_start=True)
        if trace.meta.trap is not None:  # A step has failed.
            return failure
        name = self._undefined_invariant(exact_state(trace.states[-1]))
        return replace(failure, name=name, is_at_start=not trace.labels)

    def _undefined_invariant(self, state: State) -> str:
        """The first invariant that has no value in a state, if there is one."""
        for claim in self._claims.values():
            if claim.kind is PropertyKind.ALWAYS:
                try:
                    self._evaluator.predicate(claim.predicate)(state, None)
                except EvaluationError:
                    return claim.source
        return ""

    def _of_trace(self, trace: Trace | None) -> ModuleRun | None:
        if trace is None:
            return None
        return self._counterexample(list(map(exact_state, trace.states)), trace.labels, trace.loop)

    def _of_search(self, violation: Violation) -> ModuleFailure:
        name = violation.property
        run = self._of_trace(violation.trace)
        for source in self._module.postconditions:
            if source.name == name:
                kind = FailureKind.POSTCONDITION
                return ModuleFailure(kind, name, violation.message, source.body.span, run)
        return ModuleFailure(FailureKind.TEMPORAL_PROPERTY, name, violation.message, run=run)

    def of_safety(
        self, name: str, states: Sequence[State], labels: Sequence[Label]
    ) -> ModuleFailure:
        """A deadlock, or the failure of a claim about states or steps, at the end of a run."""
        run = self._counterexample(states, labels)
        if name == "deadlock":
            return ModuleFailure(FailureKind.DEADLOCK, run=run)
        claim = self._claims[name]
        false = list(self._false_conjuncts(claim, states))
        for invariant in (x.term for x in false if x.form is Form.ALWAYS and not x.is_rewritten):
            own = invariant.definition.name if isinstance(invariant, Call) else claim.source
            return ModuleFailure(FailureKind.INVARIANT, own, "", invariant.span, run)
        kind = FailureKind.ACTION_PROPERTY if labels else FailureKind.INITIAL_PROPERTY
        if false and all(conjunct.is_rewritten for conjunct in false):
            kind = FailureKind.TEMPORAL_PROPERTY  # TLC goes by the formula as it is written.
        elif claim.kind is PropertyKind.ALWAYS:
            kind = FailureKind.INVARIANT
        return ModuleFailure(kind, claim.source, "", claim.span, run)

    def _false_conjuncts(self, claim: Claim, states: Sequence[State]) -> Iterator[Conjunct]:
        """Yield the conjuncts `[]P` and `[][A]_v` of a property that fail at the end of a run."""
        source = next((it for it in self._module.properties if it.name == claim.source), None)
        for conjunct in conjuncts_of(call_of(source), UseTable()) if source else ():
            count = {Form.ALWAYS: 1, Form.STEP: 2}.get(conjunct.form, 0)
            holds = self._evaluator.predicate(conjunct.for_all_cases())
            with suppress(EvaluationError):
                if 0 < count <= len(states) and not holds(*states[-count:]):
                    yield conjunct

    def coverage(self, result: CheckResult, initial: int, generated: int) -> Iterator[ActionCount]:
        """The counts of the initial predicate, and then of each definition that is an action."""
        if self._specification.init is None:
            return
        yield ActionCount(self._start, generated - sum(result.search.coverage.values()), initial)
        names: dict[ModuleAction, list[str]] = {}
        for action in self._actions.values():
            names.setdefault(self._action(action), []).append(action.name)
        found_by = result.search.found_by
        for described, own in names.items():
            steps = sum(result.search.coverage.get(name, 0) for name in own)
            found = None if found_by is None else sum(found_by.get(name, 0) for name in own)
            yield ActionCount(described, steps, found)

    def graph(self, search: CPythonStateSearch) -> StateGraph:
        """The states of a search, and the steps between them if it has kept those."""
        edges = [
            (source, self._step(label), target)
            for source, outgoing in enumerate(search.edges or ())
            for target, label in outgoing.steps
        ]
        return StateGraph(list(map(self._values, search.states)), tuple(search.levels), edges)


def _places(definition: Definition) -> tuple[SourceSpan, SourceSpan]:
    span = definition.span
    head = definition.name.rpartition("!")[2]
    if definition.parameters:
        head += f"({', '.join(name.text for name in definition.parameters)})"
    end = span.column + len(head)
    return SourceSpan(span.file, span.line, span.column, span.line, end), definition.body.span
