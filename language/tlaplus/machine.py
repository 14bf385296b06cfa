"""A module as a `Machine`, over the evaluator's own states."""

from __future__ import annotations

import contextlib
import gc
from collections.abc import Callable, Container, Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cache, lru_cache, partial
from pathlib import Path
from random import Random
from typing import NamedTuple, NoReturn

from quorate.support.omissions import Omission, OmissionKind, SourceLine

from ..base.diagnostics import Code, Diagnostic
from ..base.kinds import Kind, SourceSpan
from ..ltl.formulas import all_of
from ..machine import (
    Alternative,
    Conventions,
    FairnessRule,
    MachineStep,
    Predicate,
    PropertyRule,
    PrunedStep,
    Reduction,
    SearchFigures,
    SearchHooks,
    SearchRule,
    StepFormula,
    TemporalRule,
    UncheckedClaim,
)
from ..values.labels import Label, Trap, Trapped
from .core.specification import Action, Atom, Claim, Fairness, SearchFormula, Specification
from .core.terms import Definition, Name, Term
from .core.values import State, Value
from .ending import SearchEnding, figures_by_name
from .evaluation.errors import EvaluationError
from .evaluation.evaluator import Evaluator, Step, StepsOf
from .evaluation.runtime.primitives import MAX_INTEGER
from .formulas.guards import is_switched_off, is_unclaimed_ending
from .formulas.primitives import primitives_in
from .formulas.registers import reads_registers
from .formulas.tlc import counts_states, depends_on_order, draws_in
from .inspection.aliases import is_usable
from .library.index import FRESH
from .public import ModuleState, PublicForm, trap_of
from .symmetry import key_under

_REMEMBERED_LABELS = 1 << 14  # of each action
_ALLOCATIONS = 200_000  # between garbage collections, which would scan the stored states in vain
_OTHER_COUNT = "it rests on a count of generated states, which may be larger under TLC"
_PAST_EXIT = 'the search has gone on past TLCSet("exit")'


class _Action(NamedTuple):
    kind: Kind
    steps: Callable[[State], list[tuple[tuple[Value, ...], State]]]
    label: Callable[[tuple[Value, ...]], Label]


class _Rules(NamedTuple):
    actions: Mapping[str, _Action]
    claims: Mapping[str, PropertyRule]
    fairness: Mapping[str, FairnessRule]
    refinements: tuple[str, ...] = ()


class ModuleMachine:
    """See `Machine`."""

    conventions = Conventions(
        interpreter="the evaluator",
        guard="a guard in the action",
        waiting_claims="<>P or P ~> Q",
        suggests_bounds=False,
        reports_later_errors=False,  # TLC stops at a violation of TypeOK, before its consequences.
        redraws_cut_steps=True,  # Constraints are the usual bounds, and would keep runs short.
    )

    def __init__(
        self, specification: Specification, evaluator: Evaluator, form: PublicForm
    ) -> None:
        self._specification = specification
        self._evaluator = evaluator
        self._form = form
        self._constraint = self._optional(specification.constraint)
        self.action_constraint = self._optional(specification.action_constraint)
        self.variables = tuple(variable.name for variable in specification.module.variables)
        self.has_behaviour = specification.init is not None
        self.by_identity: set[tuple[str, str]] = set()
        self.unchecked: Sequence[UncheckedClaim] = [
            UncheckedClaim(it.source, it.reason, _line_of(it.span), self._of_search(it.of_search))
            for it in specification.unchecked
        ]
        self._ending = SearchEnding(specification.module, evaluator)
        is_watching = specification.evaluator_need or specification.module.periodic
        self.hooks = SearchHooks(
            expanded=self._ending.expanded if is_watching else None,
            counts_states=counts_states(specification.module),
            printer=evaluator.printer,
        )
        self._has_draws = bool(specification.evaluator_need and draws_in(specification.module))
        self._chance = Random(specification.module.seed)
        self._of_atoms = cache(self._predicate)
        self.rules = _Rules(
            {action.name: self._action(action) for action in specification.actions},
            {claim.name: self._claim(claim) for claim in specification.claims},
            {fairness.name: self._fairness(fairness) for fairness in specification.fairness},
        )

    def _predicate(self, term: Term, names: tuple[Name, ...] = ()) -> Predicate:
        """A function that gives the code of a term. Most checks never need that of fairness."""
        return cache(partial(self._evaluator.predicate, term, names))

    def _optional(self, term: Term | None, names: tuple[Name, ...] = ()) -> Predicate | None:
        return None if term is None else self._predicate(term, names)

    def _of_search(self, formula: SearchFormula | None) -> SearchRule | None:
        if formula is None:
            return None
        predicate = self._predicate(formula.predicate)
        blank = (None,) * len(self.variables)
        is_counted = counts_states(self._specification.module, formula.predicate)
        reads_count = is_counted and reads_registers(formula.predicate)

        def holds(figures: SearchFigures, state: State | None) -> bool:
            registers = self._evaluator.registers
            with registers.showing(figures_by_name(figures)):
                is_true = self.is_true(predicate, [state or blank])
            if registers.has_exited and not is_true:
                raise Trapped(trap_of(EvaluationError(_PAST_EXIT, formula.predicate.span)))
            if reads_count and not is_true:
                raise Trapped(trap_of(EvaluationError(_OTHER_COUNT, formula.predicate.span)))
            return is_true

        return SearchRule(holds, self._optional(formula.when), formula.needs)

    def _action(self, action: Action) -> _Action:
        label = lru_cache(_REMEMBERED_LABELS)(partial(self._form.label, action))
        return _Action(label(()).kind, self._evaluator.steps(action.body), label)

    def alternatives(self, parts: Iterable[Action]) -> Iterator[Alternative]:
        """The cases of some parts of actions."""
        for number, part in enumerate(parts):
            steps = self._evaluator.steps(part.body, part.cases.names)
            whole = self.rules.actions[part.name]
            for case, values in enumerate(part.cases.values):
                rule = whole._replace(steps=partial(_steps_in_case, steps, values))
                yield Alternative(part.name, rule, number, case)

    def _claim(self, claim: Claim) -> PropertyRule:
        assumed = self._specification.fairness if claim.kind.of_runs else ()
        return PropertyRule(
            claim.name,
            claim.kind,
            self._predicate(claim.predicate, claim.cases.names),
            cases=claim.cases.values,
            when=self._optional(claim.when, claim.cases.names),
            fairness=tuple(fairness.name for fairness in assumed),
            initially=self._optional(claim.initially),
            temporal=self._temporal(claim) if claim.formulas else None,
            part_of=claim.source,
        )

    def _temporal(self, claim: Claim) -> TemporalRule:
        assumed = all_of(conjunct.formula for conjunct in self._specification.assumed)
        return TemporalRule(claim.formulas, assumed, self._predicate_of)

    def _predicate_of(self, atom: Atom) -> tuple[Predicate, tuple[Value, ...]]:
        return self._of_atoms(atom.term, atom.names), atom.values

    def _fairness(self, fairness: Fairness) -> FairnessRule:
        names = fairness.cases.names
        formula = StepFormula(
            taken=self._predicate(fairness.step, names),
            enabled=self._predicate(fairness.enabled(), names),
            cases=fairness.cases.values,
        )
        return FairnessRule(fairness.name, fairness.is_strong, (), (), formula)

    @contextlib.contextmanager
    def entered(self) -> Iterator[None]:
        """See `Machine`."""
        self._evaluator.registers.restart()
        self._ending.restart()
        thresholds = gc.get_threshold()
        gc.set_threshold(_ALLOCATIONS)
        try:
            yield
        finally:
            gc.set_threshold(*thresholds)
            self._ending.lift_bounds()

    def initial_states(self, cuts: list[PrunedStep] | None = None) -> Iterator[State | Trap]:
        """See `Machine`."""
        if self._specification.init is None:
            return
        try:
            yield from self._evaluator.initial_states(self._specification.init)
        except EvaluationError as error:
            yield trap_of(error)

    def steps(
        self,
        state: State,
        rules: Iterable[_Action] | None = None,
        cuts: list[PrunedStep] | None = None,
        lifted: Container[str] = (),
    ) -> list[MachineStep]:
        """See `Machine`. A random run asks for single actions, and gets other draws each time."""
        if rules is None or not self._has_draws:
            return self._steps(state, self.rules.actions.values() if rules is None else rules)
        return self._chosen(state, rules, (self._chance.randrange(MAX_INTEGER),))

    def _chosen(self, state: State, rules: Iterable[_Action], choices: Value) -> list[MachineStep]:
        with self._evaluator.registers.showing({FRESH: choices}):
            found = self._steps(state, rules)
        return [MachineStep(replace(label, choices=choices), end) for label, end in found]

    def _steps(self, state: State, rules: Iterable[_Action]) -> list[MachineStep]:
        found = []
        for _, steps, label in rules:
            try:
                for arguments, after in steps(state):
                    found.append(MachineStep(label(arguments), after))
            except EvaluationError as error:
                if self._ending.excuses(error):
                    continue
                found.append(MachineStep(label(error.arguments or ()), trap_of(error)))
        return found

    def labelled(self, state: State, label: Label) -> list[MachineStep]:
        """See `Machine`."""
        action = self.rules.actions.get(label.action)
        steps = self._chosen(state, [action] if action else [], label.choices)
        return [step for step in steps if step.label.parameters == label.parameters]

    def allowed(self, state: State) -> bool:
        """See `Machine`."""
        return self.is_true(self._constraint, [state])

    def is_true(
        self, function: Predicate | None, states: Sequence[State], arguments: Sequence[Value] = ()
    ) -> bool:
        """See `Machine`."""
        if function is None:
            return True
        after = states[1] if len(states) > 1 else None
        try:
            if function()(states[0], after, *arguments):
                return True
            if self._ending.bound and function in (self._constraint, self.action_constraint):
                self._ending.note_cut(partial(function(), states[0], after))
            return False
        except EvaluationError as error:
            raise Trapped(trap_of(error)) from None

    def tracker(self, refinement: str) -> NoReturn:
        """Raise KeyError: the refinements of a module are claims about steps."""
        raise KeyError(refinement)

    def reduction(self, *, symmetry: bool) -> Reduction | None:
        """See `Machine`."""
        specification = self._specification
        module = specification.module
        assumptions: list[Omission] = []
        class_of = None
        if symmetry and specification.symmetry:
            class_of = key_under(specification.symmetry)
        if class_of and not specification.is_symmetry_tested:
            assumptions += _naming(OmissionKind.TRUSTED_SYMMETRY, module.symmetry)
        if specification.view is None:
            return Reduction(class_of, tuple(assumptions), is_symmetric=True) if class_of else None
        view = self._evaluator.function(specification.view)
        if module.level is not None:
            assumptions.append(OmissionKind.FIRST_LEVEL.of(place=_line_of(module.level.span)))

        def key(state: State) -> Hashable:
            try:
                seen: Hashable = view(state, None)
            except EvaluationError as error:
                raise Trapped(trap_of(error)) from None
            return class_of(seen) if class_of else seen

        assumptions += _naming(OmissionKind.TRUSTED_VIEW, module.view)
        return Reduction(key, tuple(assumptions), is_symmetric=class_of is not None)

    def shown(self, state: State) -> ModuleState:
        """See `Machine`."""
        return self._form.state(state)

    def has_assertions(self) -> bool:
        """See `Machine`."""
        bodies = (action.body for action in self._specification.actions)
        return any(use.name == "Assert" for use, _ in primitives_in(bodies))

    def is_switched_off(self, action: str) -> bool:
        """See `Machine`."""
        (found,) = (own for own in self._specification.actions if own.name == action)
        if is_unclaimed_ending(found, self._specification):
            return True
        return is_switched_off(found.body, self._evaluator)

    def omissions(self) -> list[Omission]:
        """See `Machine`."""
        module = self._specification.module
        found = list(self._ending.omissions())
        if not is_usable(module):
            found += _naming(OmissionKind.UNUSED_ALIAS, module.alias)
        if inputs := self._specification.inputs:
            found.append(OmissionKind.READ_INPUT.of(", ".join(map(str, inputs))))
            altered = (f"{read.name} {read.alteration}" for read in inputs if read.alteration)
            found += OmissionKind.ALTERED_INPUT.each(altered)
        ordered = filter(depends_on_order, module.postconditions)
        found += OmissionKind.SEARCH_ORDER.each(source.name for source in ordered)
        if draws := draws_in(module):
            found.append(OmissionKind.ONE_DRAW.of(str(module.seed), place=_line_of(draws[0].span)))
        found += OmissionKind.UNNAMED_FAIRNESS.each(module.unnamed_fairness)
        found += OmissionKind.IGNORED_ALGORITHM.each(module.ignored_algorithms)
        for file, line, text in sorted(self._evaluator.warnings):
            warning = Diagnostic(Code.DECLARATION, text, SourceSpan(file, line, 1, line, 1))
            found.append(_doubt(warning))
        return [*found, *map(_doubt, module.warnings)]

    @property
    def has_ended_search(self) -> bool:
        """True if the spec has ended the last search with `TLCSet("exit")`."""
        return self._ending.has_ended

    def objection(self) -> str:
        """See `Machine`."""
        return ""


def _steps_in_case(steps: StepsOf, values: tuple[Value, ...], state: State) -> list[Step]:
    return steps(state, *values)


def _line_of(span: SourceSpan) -> SourceLine:
    return SourceLine(span.file, span.line)


def _doubt(warning: Diagnostic) -> Omission:
    assert warning.span is not None
    place = _line_of(warning.span)
    subject = f"{Path(place.file).name}:{place.line}: {warning.message}"
    if warning.code is Code.TRANSLATION:
        doubt = OmissionKind.STALE_TRANSLATION.of(subject, place=place)
        return replace(doubt, own_remedy=warning.advice)
    return OmissionKind.MODULE_WARNING.of(subject, place=place)


def _naming(kind: OmissionKind, definition: Definition | None) -> list[Omission]:
    return [kind.of(definition.name, place=_line_of(definition.span))] if definition else []
