"""The steps, claims and fairness of a program, as a search needs them."""

from __future__ import annotations

import contextlib
import dataclasses
import dis
import inspect
import math
from collections.abc import Awaitable, Callable, Iterable, Iterator, Mapping
from itertools import product
from typing import Any

from quorate.support.annotations import annotations_of, signature_of, type_parameters

from ..base.kinds import Kind, PropertyKind
from ..declare.claims import (
    ActionSignature,
    BadReferenceError,
    allowed_by,
    assumed_by,
    condition_for,
    covered_by,
    separate_for,
)
from ..declare.declarations import Condition, mark_of
from ..declare.members import DeclarationError, DeclarationErrors, evaluated
from ..declare.temporal import fairness_of
from ..ltl.formulas import TRUE
from ..machine import FairnessRule, PropertyRule, TemporalRule
from .declared_types import ANYTHING, DeclaredType
from .program import SpecProgram

Function = Callable[..., Any]

MOST_CASES = 4096
"""Values of the parameters of a claim of progress, at most."""


@dataclasses.dataclass(frozen=True, eq=False)
class ActionRule:
    """An action or a `@start` method, with the declarations of its parameters."""

    name: str
    kind: Kind
    function: Function
    parameters: Mapping[str, DeclaredType]
    owner: type

    @property
    def is_silent(self) -> bool:
        """True if it returns nothing, by its body or by its annotation."""
        declared = annotations_of(inspect.unwrap(self.function)).get("return", Any)
        return only_asserts(self.function) or declared in (None, "None")

    def declared_result(self, program: SpecProgram) -> DeclaredType:
        """Its return type, which may be missing or wrong: the language does not read it."""
        written = inspect.unwrap(self.function)
        with contextlib.suppress(Exception):
            hint = annotations_of(written)["return"]
            hint = evaluated(hint, written.__globals__, vars(self.owner))
            return program.hints.read(hint, self.owner)
        return ANYTHING


class SpecRules:
    """The methods of a program by role, and `added` properties. Raises DeclarationErrors."""

    def __init__(self, program: SpecProgram, added: Mapping[str, Function]) -> None:
        self._program = program
        self._errors: list[DeclarationError] = []
        roles: dict[str, dict[str, tuple[Function, Any]]] = {}
        for one in program.methods:
            roles.setdefault(one.mark.role, {})[one.name] = one.function, one.owner
        self.actions = self._each(self._rule, roles.get("action", {}))
        self.starts = self._each(self._rule, roles.get("start", {}))
        claims = roles.get("property", {}) | {name: (one, None) for name, one in added.items()}
        self.claims = self._each(self._claim, claims)
        self.fairness = self._each(self._fair, fairness_of(program.spec))
        self.constraints = self._each(self._of_state, roles.get("constraint", {}))
        self.refinements = self._each(self._of_state, roles.get("refinement", {}))
        if self._errors:
            raise DeclarationErrors(self._errors)

    def _each(
        self, make: Callable[..., Any], found: Mapping[str, tuple[Any, Any]]
    ) -> dict[str, Any]:
        made = {}
        for name, (value, owner) in found.items():
            try:
                made[name] = make(name, value, owner)
            except BadReferenceError as mistake:
                message, advice = mistake.args
                place = name if owner else None
                owner = owner or self._program.spec
                error = DeclarationError(f"{name}: {message}", owner, place, advice)
                error.span = mistake.span
                self._errors.append(error)
        return made

    def _rule(self, name: str, function: Function, owner: type) -> ActionRule:
        kind = getattr(mark_of(function), "kind", None) or Kind.INTERNAL
        return ActionRule(name, kind, function, self._parameters(function, owner), owner)

    def _parameters(self, function: Any, owner: type | None) -> dict[str, DeclaredType]:
        """The declarations of the parameters after the spec."""
        written = inspect.unwrap(function)
        tests = inspect.isgeneratorfunction, inspect.iscoroutinefunction, inspect.isasyncgenfunction
        if any(test(one) for test in tests for one in (function, written)):
            advice = "a step is atomic: write an action for each part, without `yield` and `async`"
            raise BadReferenceError("calling it would not run its body", advice)
        given = list(signature_of(function).parameters.values())
        if not given or any(one.kind > one.POSITIONAL_OR_KEYWORD for one in given):
            advice = "write `self` first, and then plain names with types"
            raise BadReferenceError("this kind of parameter has no values to try", advice)
        found = {}
        inner = {**vars(owner or object), **type_parameters(written, owner)}
        for one in given[1:]:
            try:
                hint = evaluated(one.annotation, written.__globals__, inner)
                bare = one.annotation is one.empty
                found[one.name] = ANYTHING if bare else self._program.hints.read(hint, owner)
            except Exception as error:  # noqa: BLE001 - whatever the annotation raises
                message = f"the annotation of {one.name} is wrong: {error}"
                raise BadReferenceError(message, "") from None
        return found

    def _of_state(self, name: str, function: Function, owner: type | None) -> Function:
        if self._parameters(function, owner):
            raise BadReferenceError("it takes the spec alone", "")
        return function

    def _claim(self, name: str, function: Function, owner: type | None) -> PropertyRule:
        mark = mark_of(function)
        spec = self._program.spec
        assert mark is not None
        assert isinstance(mark.kind, PropertyKind)
        if not mark.kind.of_runs:
            if len(signature_of(function).parameters) != 1 + mark.kind.of_steps:
                what = "the spec before and after" if mark.kind.of_steps else "the spec alone"
                raise BadReferenceError(f"it takes {what}", "")
            kinds = {one.name: one.kind for one in self.actions.values()}
            by = allowed_by(spec, mark, kinds) if mark.kind is PropertyKind.ALWAYS_POSSIBLE else ()
            if function.__code__.co_flags & (inspect.CO_GENERATOR | inspect.CO_COROUTINE):
                # A generator is always true.
                raise BadReferenceError("calling it would not run its body", "return a bool")
            when = self._condition("when", mark.when, [])
            return PropertyRule(name, mark.kind, function, by=by, when=when)
        parameters = self._parameters(function, owner)
        if not 0 < math.prod(one.count for one in parameters.values()) <= MOST_CASES:
            advice = "use nodes, enumerations, bools or bounded ints"
            raise BadReferenceError(f"its parameters need 1 to {MOST_CASES:,} values", advice)
        cases = tuple(product(*(one.values() for one in parameters.values())))
        return PropertyRule(
            name,
            mark.kind,
            function,
            cases,
            when=self._condition("when", mark.when, list(parameters)),
            once=self._condition("once", mark.once, []),
            fairness=assumed_by(spec, owner, mark),
            faults_stop=mark.faults_stop,
            temporal=self._formulas(function, cases)
            if mark.kind is PropertyKind.TEMPORAL
            else None,
        )

    def _formulas(self, function: Function, cases: Iterable[tuple[Any, ...]]) -> TemporalRule:
        from ..declare.formula_claims import StatelessSpec, formulas_of

        program = self._program
        variables = program.variables
        constants = {n: one.initial for n, one in variables.items() if not (one.shown or one.lazy)}
        fixed = {**constants, **program.parameters}
        instance = StatelessSpec(program.spec, fixed, variables, self._signatures())
        formulas, atoms = formulas_of(instance, function, cases)
        for atom in (one for one in atoms if one.of_actions):
            for action, (name, value) in product(atom.steps, atom.arguments):
                declared = self.actions[action].parameters[name]
                if 0 < declared.count <= MOST_CASES and value not in list(declared.values()):
                    raise BadReferenceError(f"{name} of {action} cannot be {value!r}", "").at(
                        atom.span
                    )
        return TemporalRule(formulas, TRUE, lambda atom: (atoms[atom.number], ()))

    def _signatures(self) -> list[ActionSignature]:
        rules = self.actions.values()
        return [ActionSignature(one.name, one.kind, dict.fromkeys(one.parameters)) for one in rules]

    def _condition(self, option: str, given: Condition | None, names: list[str]) -> Function | None:
        """A function of the spec and all arguments of a claim. The condition takes some."""
        if given is None:
            return None
        function, _ = condition_for(self._program.spec, option, given)
        wanted = list(signature_of(function).parameters)[1:]
        if not set(wanted) <= set(names):
            may = f", and may take {', '.join(names)}" if names else " alone"
            raise BadReferenceError(f"{function.__name__}() takes the spec{may}", "")
        places = [names.index(name) for name in wanted]

        def condition(spec: object, *arguments: object) -> object:
            return function(spec, *(arguments[at] for at in places))

        condition.__name__ = function.__name__
        return condition

    def _fair(self, name: str, declared: Any, owner: type) -> FairnessRule:
        covered = covered_by(declared, self._signatures())
        per = separate_for(declared, covered)
        return FairnessRule(name, declared.strong, tuple(one.name for one in covered), per)


def is_always_true(result: object) -> bool:
    """True for the result of a claim that has forgotten a call or `all`, or has a stray comma."""
    if type(result) is tuple:
        return bool(result) and isinstance(result[0], bool)
    return isinstance(result, Iterator | Awaitable) or callable(result)


def only_asserts(function: Any) -> bool:
    """True for a claim that returns nothing: it is true unless one of its assertions fails."""
    before = None
    for step in dis.get_instructions(inspect.unwrap(function)):
        # A jump to the return, as in `a if b else None`, brings another value.
        constant = step if step.opname == "RETURN_CONST" else not step.is_jump_target and before
        if step.opname.startswith("RETURN_") and not (
            constant and "CONST" in constant.opname and constant.argval is None
        ):
            return False
        before = step
    return True
