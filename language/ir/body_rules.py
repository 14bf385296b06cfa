"""The verifier's rules for expressions and statements: rules 3 to 7 of `verifier.py`."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import assert_never

from . import nodes
from .signatures import IllTypedError, check_apply, check_change, check_fold, element_type, fits
from .type_text import shown
from .types import BOOL, BoolType, EnumType, IntType, MapType, NodeType, OptionType, SeqType, Type

Scope = dict[str, Type]
"""The locals that are bound for certain, with their types."""


@dataclass(frozen=True)
class IRProblem:
    """A broken rule: where in the spec, and in the source where that is known."""

    where: str
    message: str
    span: nodes.SourceSpan | None = None

    def __str__(self) -> str:
        place = "" if self.span is None else f" ({self.span.file}:{self.span.line})"
        return f"{self.where}: {self.message}{place}"


@dataclass(frozen=True)
class ProblemSink:
    """Collects the verifier's problems, and names the item being checked."""

    problems: list[IRProblem]
    where: str

    def __call__(self, message: str, span: nodes.SourceSpan | None = None) -> None:
        """Note a problem."""
        self.problems.append(IRProblem(self.where, message, span))

    @contextmanager
    def type_errors(self, span: nodes.SourceSpan | None) -> Iterator[None]:
        """Turn a broken type rule into a problem."""
        try:
            yield
        except IllTypedError as error:
            self(str(error), span)


@dataclass
class BodyVerifier:
    """Checks one body or expression. `variables` are the ones it may read."""

    variables: dict[str, Type]
    report: ProblemSink
    after: bool = False
    fixed: set[str] = field(default_factory=set)
    assigned: dict[str, Type] = field(default_factory=dict)

    # --- Expressions ---

    def value(self, expr: nodes.Expr, wanted: Type, scope: Scope | None = None) -> None:
        """Check an expression whose value is stored in, or used as, the type `wanted`."""
        self.expression(expr, {} if scope is None else scope)
        if not fits(expr.type, wanted):
            message = f"a value of {shown(wanted)} is needed, not of {shown(expr.type)}"
            self.report(message, expr.span)

    def expression(self, expr: nodes.Expr, scope: Scope) -> None:
        """Check an expression against its own declared type."""
        match expr:
            case nodes.Const(kind, value):
                if not _constant_fits(expr):
                    self.report(f"{value!r} is not a constant of {shown(kind)}", expr.span)
            case nodes.Local(kind, name):
                if name not in scope:
                    self.report(f"{name!r} may be read before it is bound", expr.span)
                elif (bound := scope[name]) != kind:
                    self.report(f"{name!r} is of {shown(bound)}, not {shown(kind)}", expr.span)
            case nodes.Var():
                self._variable(expr)
            case nodes.Apply():
                for arg in expr.args:
                    self.expression(arg, scope)
                with self.report.type_errors(expr.span):
                    kinds = [arg.type for arg in expr.args]
                    check_apply(expr.op, kinds, expr.name, expr.type)
            case nodes.Comprehension():
                self._comprehension(expr, scope)
            case nodes.Do():
                inner = dict(scope)
                self._pure(expr.body, scope)
                self.statements(expr.body, inner)
                self.value(expr.result, expr.type, inner)
            case _:
                assert_never(expr)

    def _variable(self, expr: nodes.Var) -> None:
        if expr.name not in self.variables:
            self.report(f"no variable {expr.name!r} may be read here", expr.span)
        elif (kind := self.variables[expr.name]) != expr.type:
            message = f"the variable {expr.name!r} is of {shown(kind)}, not {shown(expr.type)}"
            self.report(message, expr.span)
        if expr.after and not self.after:
            self.report("only step properties read the later state", expr.span)

    def _comprehension(self, expr: nodes.Comprehension, scope: Scope) -> None:
        inner = dict(scope)
        for binder in expr.binders:
            self._binder(binder, inner)
            inner[binder.name] = binder.type
        names = {binder.name for binder in expr.binders}
        added = names - self.fixed
        self.fixed |= added
        self.expression(expr.body, inner)
        self.fixed -= added
        if expr.default is not None:
            self.expression(expr.default, scope)
        default = None if expr.default is None else expr.default.type
        with self.report.type_errors(expr.span):
            sources = [binder.source.type for binder in expr.binders]
            check_fold(expr.fold, sources, expr.body.type, default, expr.type)
        if not expr.binders:
            self.report("a comprehension needs a binder", expr.span)
        if expr.fold is nodes.Fold.MAP and not _is_over_domain(expr.binders):
            self.report("a map comprehension runs over a whole domain", expr.span)

    def _binder(self, binder: nodes.Binder, scope: Scope) -> None:
        self.expression(binder.source, scope)
        with self.report.type_errors(binder.source.span):
            if element_type(binder.source.type) != binder.type:
                self.report(f"{binder.name!r} has not the type of an element", binder.source.span)
        if binder.name in scope:
            self.report(f"{binder.name!r} is bound already", binder.source.span)
        if binder.condition is not None:
            self.value(binder.condition, BOOL, {**scope, binder.name: binder.type})

    def _pure(self, body: Iterable[nodes.Stmt], scope: Scope) -> None:
        for stmt in body:
            match stmt:
                case nodes.Bind(name):
                    if name in scope:
                        self.report(f"a Do binds {name!r} of its surroundings", stmt.span)
                case nodes.If(_, then, orelse):
                    self._pure((*then, *orelse), scope)
                case nodes.For(_, inner):
                    self._pure(inner, scope)
                case _:
                    self.report(f"{type(stmt).__name__} in a Do, which is pure", stmt.span)

    # --- Statements ---

    def statements(self, body: Iterable[nodes.Stmt], scope: Scope) -> bool:
        """Check statements; `scope` gains what they bind. False where the end is never reached."""
        reachable = True
        for stmt in body:
            reachable = self._statement(stmt, scope) and reachable
        return reachable

    def _statement(self, stmt: nodes.Stmt, scope: Scope) -> bool:
        match stmt:
            case nodes.Assign(place, value):
                self.value(value, place.type, scope)
                self._place(place, scope)
            case nodes.Mutate(change, place, args):
                self._place(place, scope)
                for arg in args:
                    self.expression(arg, scope)
                with self.report.type_errors(stmt.span):
                    check_change(change, place.type, [arg.type for arg in args])
            case nodes.Bind(name, kind, value):
                self.value(value, kind, scope)
                self._assigns(name, kind, scope, stmt.span)
            case nodes.Require(condition):
                self.value(condition, BOOL, scope)
                return not (isinstance(condition, nodes.Const) and condition.value is False)
            case nodes.If(condition, then, orelse):
                self.value(condition, BOOL, scope)
                return self._arms(then, orelse, scope)
            case nodes.For(binder, body):
                self._binder(binder, scope)
                inner = {**scope, binder.name: binder.type}
                self.fixed.add(binder.name)
                self.statements(body, inner)
                self.fixed.discard(binder.name)
            case nodes.Choose(binder):
                others = {name: kind for name, kind in scope.items() if name != binder.name}
                self._binder(binder, others)
                self._assigns(binder.name, binder.type, scope, stmt.span)
            case _:
                assert_never(stmt)
        return True

    def _arms(self, then: Iterable[nodes.Stmt], orelse: Iterable[nodes.Stmt], scope: Scope) -> bool:
        first = dict(scope)
        second = dict(scope)
        ends = self.statements(then, first), self.statements(orelse, second)
        match ends:
            case (True, False):
                scope.update(first)
            case (False, True):
                scope.update(second)
            case _:
                scope.update((name, first[name]) for name in first.keys() & second.keys())
        return any(ends)

    def _assigns(self, name: str, kind: Type, scope: Scope, span: nodes.SourceSpan | None) -> None:
        if name in self.fixed:
            self.report(f"{name!r} is bound already and cannot be changed", span)
        if self.assigned.setdefault(name, kind) != kind:
            self.report(f"{name!r} is of {shown(self.assigned[name])}, then of {shown(kind)}", span)
        scope[name] = kind

    def _place(self, place: nodes.Path, scope: Scope) -> None:
        if place.var not in self.variables:
            self.report(f"no variable {place.var!r} can be changed here", place.span)
            return
        kind = self.variables[place.var]
        for step in place.steps:
            inner = step.key if isinstance(step, nodes.Key) else step.index
            self.expression(inner, scope)
            is_index = isinstance(inner.type, IntType) and step != nodes.Key(inner)
            match step, kind:
                case (nodes.Key(), MapType(key, value)) if fits(inner.type, key):
                    kind = value
                case (_, SeqType(element)) if is_index:
                    kind = element
                case _:
                    message = f"a place of {shown(kind)} has no step by {shown(inner.type)}"
                    self.report(message, place.span)
                    return
        if kind != place.type:
            self.report(f"the place is of {shown(kind)}, not {shown(place.type)}", place.span)


def _constant_fits(expr: nodes.Const) -> bool:
    value = expr.value
    match expr.type:
        case BoolType():
            return isinstance(value, bool)
        case IntType(low, high):
            return isinstance(value, int) and not isinstance(value, bool) and low <= value <= high
        case NodeType(sort):
            return value in range(sort.size)
        case EnumType(_, members):
            return value in members
        case OptionType():
            return value is None
    return False


def _is_over_domain(binders: tuple[nodes.Binder, ...]) -> bool:
    if len(binders) != 1 or binders[0].condition is not None:
        return False
    source = binders[0].source
    return isinstance(source, nodes.Apply) and source.op is nodes.Op.DOMAIN
