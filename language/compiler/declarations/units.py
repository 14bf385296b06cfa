"""Translates the units of a spec: its variables, actions, `start` and predicates."""

from __future__ import annotations

import ast
import contextlib
from collections.abc import Callable, Sequence
from dataclasses import replace
from itertools import takewhile
from typing import Any

from ...base.diagnostics import Code, DiagnosticSink
from ...declare.computed import shares_object
from ...declare.late_guards import LateGuard
from ...declare.members import DeclaredMethod
from ...evaluation.traps import is_about_order
from ...ir.analysis.definedness import completes
from ...ir.analysis.guard_values import drawing_keys
from ...ir.capacity import is_open
from ...ir.dicts import unencoded
from ...ir.nodes import Action, Apply, Expr, Kind, Local, Parameter, Require, Stmt, Variable
from ...ir.types import BoolType, IntType, SetType
from ...ir.walk import find
from ...schema.tables import SpecFeature
from ...syntax import scopes
from ...syntax.scopes import assigned_in, assigned_names, without_docstring
from ..build import visitor
from ..build.visitor import DispatchingBuilder
from ..core import construct
from ..core.builder import Builder
from ..core.context import CompileUnit, SkipStatement, SpecReference
from ..dispatch import hooks
from ..driver import PassManager
from ..functions import returns
from ..functions.inlining import open_body, value_of
from ..variables.local_variables import rebindable
from . import early_guards, start_method
from .parameters import literal_guards, parameter_type, require_few_values, tested


class UnitTranslator(PassManager):
    """Builds the units of one shaped spec; errors go to the sink."""

    def body(
        self,
        unit: CompileUnit,
        sink: DiagnosticSink,
        function: Callable[..., Any],
        owner: type | None,
    ) -> Builder:
        """The body of a function with its first parameter bound to the spec."""
        body = open_body(DispatchingBuilder, self.shape, self.sources, sink, unit, function, owner)
        given = body.node.args
        names = [argument.arg for argument in given.args]
        if not names:
            body.fail(Code.DECLARATION, "a first parameter is needed: the spec", body.node)
        odd = [given.vararg, given.kwarg, *given.kwonlyargs, *given.posonlyargs]
        if given.defaults or any(argument is not None for argument in odd):
            advice = "each parameter is a plain name with a type"
            message = "this kind of parameter is outside the language"
            body.fail(Code.DECLARATION, message, body.node, advice)
        unit.place = body.span(body.node)
        body.names[names[0]] = SpecReference(after=False)
        body.calls = (function,)
        return body

    def variable(self, name: str) -> Variable | None:
        """A state variable with its initial value."""
        shape = self.shape.variables[name]
        span = self.sources.attribute(shape.owner, name)

        def build(unit: CompileUnit, sink: DiagnosticSink) -> Variable:
            body = visitor.DeclarationBuilder(self.shape, self.sources, sink, unit, span)
            if SpecFeature.SPECIAL in self.shape.resolver.features and shares_object(
                shape.initial, [one.initial for one in self.shape.variables.values()]
            ):
                message = f"{name} starts with an object that is in two places"
                advice = "keep it in one place, and pass it to the methods that need it"
                body.fail(Code.ALIAS, message, ast.Constant(None), advice)
            initial = body.plain_value(shape.initial, shape.type, ast.Constant(None))
            return Variable(name, shape.type, initial, shape.durability, span)

        return self.attempt(build)

    def action(self, method: DeclaredMethod) -> Action | None:
        """An action; None where an error was noted."""
        answer = returns.ActionReturn()
        late: list[LateGuard] = []

        def build(unit: CompileUnit, sink: DiagnosticSink) -> Action:
            nonlocal answer
            answer = unit[returns.ActionReturn]
            body = self.body(unit, sink, method.function, method.owner)
            body.effects = body.guards = True
            parameters = self.parameters(body, unit, gaps=True)
            statements = [*literal_guards(body), *_step(body, late)]
            span = body.span(body.node)
            assert isinstance(method.mark.kind, Kind)
            made = Action(method.name, method.mark.kind, parameters, tuple(statements), span)
            made = early_guards.keeping_traps(body, made, late)
            unbounded = (one for one in made.parameters if is_open(one.type))
            return drawing_keys(replace(made, body=_live(list(made.body))), unbounded)

        made = self.attempt(build)
        if made is not None and self.is_partial:
            self._survey_parameters(method, made)
            return made
        if made is not None and not never_enabled(made):
            late += early_guards.needed(self.shape, self.sources, method, made)
            if late and (guarded := self.attempt(build, quietly=True)):
                made = guarded
                self.shape.guarded_late.update(f"{made.name}({g.parameter})" for g in late)
        if made is None or never_enabled(made) or (self.followed and not answer.node):
            return made
        try:  # on the finished IR, in which the engines look for the guards
            body = self.body(CompileUnit(self.ruled_out), self.sink, method.function, method.owner)
            if answer.node and any(is_about_order(one.label) for one in find(made, Apply)):
                # The step would fail even if only its value differs, which CPython allows.
                message = "an action that returns a value may depend on the order of a set"
                body.fail(Code.ORDER, message, answer.node, "use `choose` or `sorted`")
            if not self.followed:
                require_few_values(body, made)
        except SkipStatement:
            return None
        return made

    def _survey_parameters(self, method: DeclaredMethod, partial: Action) -> None:
        """Look for the guards of an action that lacks the statements which were refused."""
        body = self.body(CompileUnit(self.ruled_out), self.sink, method.function, method.owner)
        late = early_guards.needed(self.shape, self.sources, method, partial)
        with contextlib.suppress(SkipStatement):
            require_few_values(body, partial, {guard.parameter for guard in late} | tested(body))

    def parameters(
        self, body: Builder, unit: CompileUnit, *, gaps: bool = False, states: int = 1
    ) -> tuple[Parameter, ...]:
        """Bind the typed parameters that follow the spec, or its two states."""
        found = []
        for argument in body.node.args.args[states:]:
            try:
                kind = parameter_type(body, argument, gaps=gaps)
            except SkipStatement:
                if not self.shape.is_survey:
                    raise
                body.failed.add(argument.arg)
                found.append(Parameter(unit.fresh(argument.arg), BoolType()))
                continue
            name = unit.fresh(argument.arg)
            body.names[argument.arg] = Local(kind, name)
            found.append(Parameter(name, kind))
        return tuple(found)

    def start(self, methods: Sequence[DeclaredMethod]) -> tuple[Stmt, ...]:
        """The body of `start`, where the spec has one."""

        def build(unit: CompileUnit, sink: DiagnosticSink) -> tuple[Stmt, ...]:
            out: list[Stmt] = []
            self.ledger.start = unit
            for method in methods:
                body = self.body(unit, sink, method.function, method.owner)
                body.effects = body.guards = True
                out.extend(start_method.choices(body, self.parameters(body, unit)))
                out.extend(_step(body))
                if method is methods[-1]:
                    start_method.require_set(body, out)
            return tuple(out)

        return self.attempt(build) or ()

    def predicate(
        self,
        function: Callable[..., Any],
        owner: type | None,
        states: int = 1,
        *,
        claim: bool = False,
        given: tuple[Parameter, ...] = (),
        ranks: bool = False,
    ) -> Expr | None:
        """The value of a property or constraint; with 0 `states`, of an assumption.

        It may take any of the parameters in `given`, by name. `ranks`: it is a part of a ranking.
        """

        def build(unit: CompileUnit, sink: DiagnosticSink) -> Expr:
            body = self.body(unit, sink, function, owner)
            first, *later = body.node.args.args
            body.names[first.arg] = SpecReference(after=False, state=states > 0)
            known = {one.name: Local(one.type, unit.fresh(one.name)) for one in given}
            body.names.update({one.arg: known[one.arg] for one in later if one.arg in known})
            later = [one for one in later if one.arg not in known]
            if len(later) != max(states, 1) - 1:
                what = "the spec before and after" if states == 2 else "the spec alone"
                what = f"the spec, and may take {', '.join(known)}" if known else what
                message = f"{function.__name__}() takes {what}"
                body.fail(Code.DECLARATION, message, body.node)
            for argument in later:
                body.names[argument.arg] = SpecReference(after=True)
            unit.is_claim = claim
            if claim and not scopes.has_value(body.node):
                return returns.asserting(body)
            value = value_of(body)
            if ranks and not isinstance(value.type, BoolType | IntType | SetType):
                message = f"the ranking {function.__name__}() must return a set, a bool or an int"
                advice = 'for several parts, write ranking=("first", "second")'
                body.fail(Code.TYPE, message, body.node, advice)
            if not ranks and not isinstance(value.type, BoolType):
                advice = "write `return bool(...)`, `return all(...)` or a comparison"
                body.fail(Code.TYPE, f"{function.__name__}() must return a bool", body.node, advice)
            return value

        return self.attempt(build)


def _step(body: Builder, late: Sequence[LateGuard] = ()) -> list[Stmt]:
    """The statements of a step. A parameter that is stored to moves into a local."""
    body.unit.is_step = True
    hooks.request_addresses(body)
    nodes = early_guards.inserted(body, without_docstring(body.node), late)
    stored = [one.arg for one in body.node.args.args[1:] if one.arg in assigned_names(body.node)]
    # The guards stay in front, where engines look for the values of the parameters.
    leading = takewhile(lambda n: isinstance(n, ast.Expr) and not assigned_in([n]), nodes)
    guards = list(leading) if stored else []
    out = body.block(guards, None)[0] + rebindable(body, stored, nodes)
    return out + body.block(nodes[len(guards) :], None)[0]


def _live(statements: list[Stmt]) -> tuple[Stmt, ...]:
    """Without what comes after a guard that is never true."""
    for position, statement in enumerate(statements):
        if isinstance(statement, Require) and construct.is_false(statement.condition):
            return tuple(statements[: position + 1])
    return tuple(statements)


def never_enabled(action: Action) -> bool:
    """True if the instance's parameters and switches disable an action before it can trap."""
    # Not a bound: what it leaves out is said, so it has to be met.
    guards = (one for one in action.body if isinstance(one, Require) and not one.beyond)
    disabled = any(construct.is_false(one.condition) for one in guards)
    return disabled and completes(unencoded(action).body)
