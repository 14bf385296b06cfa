"""From a spec class, parameters and properties to an `Instance` with its IR.

Start reading here. Errors are collected over the whole spec and raised together.
"""

from __future__ import annotations

import ast
import contextlib
import dataclasses
import re
from collections.abc import Callable, Mapping, Sequence
from itertools import takewhile
from typing import Any, TypeVar

from ..base.diagnostics import Code, Diagnostic, Diagnostics
from ..declare.computed import shares_object
from ..declare.members import DeclarationError, DeclarationErrors, Method
from ..declare.parts import members_of
from ..declare.records import SPECIAL
from ..declare.temporal import fairness_of, progress_of
from ..ir.analysis.definedness import completes
from ..ir.dicts import unencoded
from ..ir.nodes import (
    Action,
    Expr,
    Kind,
    Local,
    Op,
    Parameter,
    Property,
    Refinement,
    Require,
    SpecIR,
    Stmt,
    Variable,
)
from ..ir.types import BoolType, IntType, SetType, Sort
from ..schema.shape import Shape, shape_of
from ..spec import Spec
from . import (
    class_uses,
    construct,
    early_stops,
    fairness,
    key_orders,
    lasting,
    order_checks,
    ordered_dicts,
    returns,
    set_loops,
    starting,
)
from .context import Body, Restart, Skip, SpecObject, TooLarge, Unit, open_body
from .dict_encoding import encoded
from .effects import is_helper
from .initial import plain_value
from .inlining import value_of, without_docstring
from .methods import check_methods
from .parameters import drawing_keys, literal_guards, parameter_type, require_few_values
from .properties import Stated
from .refinement import refinement_mapping, with_abstract_claims
from .scopes import assigned_in, assigned_names
from .source import Sources
from .statements import block, rebindable

R = TypeVar("R")
ROUNDS = 8


class Builder:
    """Builds the IR of one shaped spec; errors go to the sink."""

    def __init__(
        self, shape: Shape, sources: Sources, sink: Diagnostics, followed: bool = False
    ) -> None:
        self.followed = followed
        self.shape = shape
        self.sources = sources
        self.sink = sink
        self.ledger = lasting.Ledger(shape)
        self.needs = key_orders.Needs(shape)
        plain = sorted({*dir(shape.spec)} - {*dir(Spec), *(one.name for one in shape.methods)})
        self.helpers = tuple(name for name in plain if is_helper(getattr(shape.spec, name, None)))
        self.ruled_out: frozenset[ast.stmt] = frozenset()  # as in `Unit`

    def attempt(self, build: Callable[[Unit, Diagnostics], R]) -> R | None:
        """Build until the types of the locals are stable; None where there was an error."""
        numbers = (name for name, one in self.shape.parameters.items() if isinstance(one, int))
        self.sources.variables = (*self.shape.variables, *numbers)
        self.sources.helpers, self.sources.spec = self.helpers, self.shape.spec
        unit = Unit(self.ruled_out)
        result, sink = self._built(unit, build)
        if unit.is_step and sink.all() and not unit.too_large:
            again = Unit(self.ruled_out)
            again.lost = {error.span for error in sink.all()}
            other, left = self._built(again, build)
            if _is_further(set(left.all()), set(sink.all())):
                unit, result, sink = again, other, left
        self.sink.extend(sink)
        if sink.all():
            return None
        self.ledger.note(_Declared(self, unit, sink, unit.place))
        self.ruled_out = frozenset(unit.ruled_out)
        return result

    def _built(
        self, unit: Unit, build: Callable[[Unit, Diagnostics], R]
    ) -> tuple[R | None, Diagnostics]:
        result, sink = _settled(unit, build)
        if unit.grown or any(error.code is Code.RANGE for error in sink.all()):
            unit.follow()
            result, sink = _round(unit, build)
            if not sink.all():
                unit.settle()
                result, sink = _settled(unit, build)
        with contextlib.suppress(Skip):  # Its error is in the sink.
            result = self._finished(unit, sink, result)
        return result, sink

    def _finished(self, unit: Unit, sink: Diagnostics, translated: R) -> R:
        """Run the passes over a whole unit."""
        result, body = translated, _Declared(self, unit, sink, unit.place)
        features = self.shape.resolver.features
        early = not sink.all() and ordered_dicts.is_changed(body, result)
        if early:
            result = encoded(body, result, remember=False)
        doubts = order_checks.Doubts()
        if unit.loose_loops and not sink.all():
            result = set_loops.judged(body, result, doubts)
        self.needs.note(body, translated, result, doubted=bool(doubts.orders or unit.drained))
        if unit.uses and translated is not None:
            class_uses.judge(unit, translated)
        if (unit.loose_binders or unit.ahead) and not sink.all():
            result = early_stops.checked(unit, result)
        if "dict" in features and not (early or sink.all()):
            result = encoded(body, result)
        return result if sink.all() else order_checks.checked(body, result, doubts)

    def body(
        self, unit: Unit, sink: Diagnostics, function: Callable[..., Any], owner: type | None
    ) -> Body:
        """The body of a function with its first parameter bound to the spec."""
        body = open_body(self.shape, self.sources, sink, unit, function, owner)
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
        body.names[names[0]] = SpecObject(after=False)
        body.calls = (function,)
        return body

    def variable(self, name: str) -> Variable | None:
        """A state variable with its initial value."""
        shape = self.shape.variables[name]
        span = self.sources.attribute(shape.owner, name)

        def build(unit: Unit, sink: Diagnostics) -> Variable:
            body = _Declared(self, unit, sink, span)
            if SPECIAL in self.shape.resolver.features and shares_object(
                shape.initial, [one.initial for one in self.shape.variables.values()]
            ):
                message = f"{name} starts with an object that is in two places"
                advice = "keep it in one place, and pass it to the methods that need it"
                body.fail(Code.ALIAS, message, ast.Constant(None), advice)
            initial = plain_value(body, shape.initial, shape.type, ast.Constant(None))
            return Variable(name, shape.type, initial, shape.durability, span)

        return self.attempt(build)

    def action(self, method: Method) -> Action | None:
        """An action; None where an error was noted."""

        def build(unit: Unit, sink: Diagnostics) -> Action:
            body = self.body(unit, sink, method.function, method.owner)
            body.effects = body.guards = True
            parameters = self.parameters(body, unit, gaps=True)
            statements = [*literal_guards(body), *_step(body)]
            span = body.span(body.node)
            assert isinstance(method.mark.kind, Kind)
            made = Action(method.name, method.mark.kind, parameters, _live(statements), span)
            return drawing_keys(made)

        made = self.attempt(build)
        if made is None or self.followed or _never(made):
            return made
        try:  # on the finished IR, in which the engines look for the guards
            body = self.body(Unit(self.ruled_out), self.sink, method.function, method.owner)
            require_few_values(body, made)
        except Skip:
            return None
        return made

    def parameters(self, body: Body, unit: Unit, *, gaps: bool = False) -> tuple[Parameter, ...]:
        """Bind the typed parameters that follow the spec."""
        found = []
        for argument in body.node.args.args[1:]:
            kind = parameter_type(body, argument, gaps=gaps)
            name = unit.fresh(argument.arg)
            body.names[argument.arg] = Local(kind, name)
            found.append(Parameter(name, kind))
        return tuple(found)

    def start(self, methods: Sequence[Method]) -> tuple[Stmt, ...]:
        """The body of `start`, where the spec has one."""

        def build(unit: Unit, sink: Diagnostics) -> tuple[Stmt, ...]:
            out: list[Stmt] = []
            self.ledger.start = unit
            for method in methods:
                body = self.body(unit, sink, method.function, method.owner)
                body.effects = body.guards = True
                out.extend(starting.choices(body, self.parameters(body, unit)))
                out.extend(_step(body))
                if method is methods[-1]:
                    starting.require_set(body, out)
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

        def build(unit: Unit, sink: Diagnostics) -> Expr:
            body = self.body(unit, sink, function, owner)
            first, *later = body.node.args.args
            body.names[first.arg] = SpecObject(after=False, state=states > 0)
            known = {one.name: Local(one.type, unit.fresh(one.name)) for one in given}
            body.names.update({one.arg: known[one.arg] for one in later if one.arg in known})
            later = [one for one in later if one.arg not in known]
            if len(later) != max(states, 1) - 1:
                what = "the spec before and after" if states == 2 else "the spec alone"
                what = f"the spec, and may take {', '.join(known)}" if known else what
                message = f"{function.__name__}() takes {what}"
                body.fail(Code.DECLARATION, message, body.node)
            for argument in later:
                body.names[argument.arg] = SpecObject(after=True)
            unit.is_claim = claim
            if claim and not returns.has_value(body.node):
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


def _is_further(errors: set[Diagnostic], before: set[Diagnostic]) -> bool:
    """True if the errors of a translation with addresses are the better ones to report.

    New errors about types, sharing or made-up names may be due to the addresses themselves.
    """
    return all(
        one.code in (Code.SUBSET, Code.EFFECT, Code.ORDER)
        and not before <= errors
        and not re.search(r"[a-z_]\d|tuple\[", one.message + one.advice)
        for one in errors - before
    )


def _step(body: Body) -> list[Stmt]:
    """The statements of a step. A parameter that is stored to moves into a local."""
    from . import demands

    body.unit.is_step = True
    demands.prepare(body)
    nodes = without_docstring(body.node)
    stored = [one.arg for one in body.node.args.args[1:] if one.arg in assigned_names(body.node)]
    # The guards stay in front, where engines look for the values of the parameters.
    guards = [
        *takewhile(
            lambda n: isinstance(n, ast.Expr) and not assigned_in([n]), nodes if stored else []
        )
    ]
    out = block(body, guards, None)[0] + rebindable(body, stored, nodes)
    return out + block(body, nodes[len(guards) :], None)[0]


def _settled(unit: Unit, build: Callable[[Unit, Diagnostics], R]) -> tuple[R | None, Diagnostics]:
    """Build until no type of a local grows, or there is an error, or it has been tried enough."""
    for _ in range(ROUNDS):
        result, sink = _round(unit, build)
        if sink.all() or not unit.grown or unit.endless:
            break
    return result, sink


def _round(unit: Unit, build: Callable[[Unit, Diagnostics], R]) -> tuple[R | None, Diagnostics]:
    """Build once. What was built, and the errors."""
    unit.begin()
    sink = Diagnostics()
    result: R | None = None
    try:
        result = build(unit, sink)
    except Skip:
        pass
    except Restart:
        unit.types, unit.hints, unit.followed = {}, {}, {}
        return _round(unit, build)
    except TooLarge as error:
        message, span = error.args
        sink.error(Code.SIZE, message, span, "call a helper in one place, in a loop if need be")
        unit.too_large, unit.grown = True, []  # no further round
    except RecursionError:
        advice = "split it: use locals and helpers"
        sink.error(Code.SIZE, "this is nested too deeply", unit.place, advice)
    return result, sink


def _live(statements: list[Stmt]) -> tuple[Stmt, ...]:
    """Without what comes after a guard that is never true."""
    for position, statement in enumerate(statements):
        if isinstance(statement, Require) and construct.is_false(statement.condition):
            return tuple(statements[: position + 1])
    return tuple(statements)


class _Declared(Body):
    """Stands in for a function body where a declaration is translated: the place is fixed."""

    def __init__(self, builder: Builder, unit: Unit, sink: Diagnostics, span: Any) -> None:
        self.shape, self.sources, self.sink = builder.shape, builder.sources, sink
        self.unit, self.names, self.narrowed = unit, {}, {}
        self._place, self.failed, self.interim = span, set(), {}

    def span(self, node: ast.AST) -> Any:
        """The declaration, whatever the node."""
        return self._place


def build_ir(
    shape: Shape,
    properties: Mapping[str, tuple[Callable[..., Any], type | None]],
    sources: Sources,
    sink: Diagnostics,
    *,
    followed: bool = False,
) -> SpecIR:
    """The IR of a shaped spec with these properties (function and, for methods, owner).

    `followed`: steps will be supplied, so no engine has to enumerate the parameters of actions.
    """
    from ..reference.interpreter import property_mark

    builder = Builder(shape, sources, sink, followed)
    sources.parts |= members_of(shape.spec)
    for owner in shape.spec.__mro__:
        if issubclass(owner, Spec) and owner is not Spec:
            check_methods(owner, sources, sink)
    by_role: dict[str, list[Method]] = {}
    for method in shape.methods:
        by_role.setdefault(method.mark.role, []).append(method)
    actions = [builder.action(method) for method in by_role.get("action", [])]
    enabled = [a for a in actions if a is not None and not _never(a)]
    found = [
        Stated(builder, name, function, owner, property_mark(function)).translated()
        for name, (function, owner) in properties.items()
    ]
    names = {action.name for action in enabled}
    built = list(filter(None, actions))
    fair = fairness.resolved(shape.spec, built, sources, sink) if not sink.all() else []
    constraints = [builder.predicate(m.function, m.owner) for m in by_role.get("constraint", [])]
    allowed = [c for c in constraints if c is not None]
    for method in by_role.get("assumption", []):  # for its errors: of an instance, it is true
        builder.predicate(method.function, method.owner, states=0)
    made = SpecIR(
        name=shape.spec.__name__,
        sorts=_sorts(shape),
        variables=tuple(v for v in map(builder.variable, shape.variables) if v is not None),
        actions=tuple(enabled),
        start=builder.start(by_role.get("start", [])),
        constraint=construct.junction(Op.AND, allowed) if allowed else None,
        properties=tuple(_restricted(p, names) for p in found if p is not None),
        refinements=tuple(
            r for m in by_role.get("refinement", []) if (r := _refinement(builder, m)) is not None
        ),
        fairness=tuple(
            dataclasses.replace(one, actions=tuple(name for name in one.actions if name in names))
            for one in fair
        ),
    )
    builder.needs.learn(sink)
    builder.ledger.judge(sink)
    return with_abstract_claims(made)


def _never(action: Action) -> bool:
    """True if the instance's parameters and switches disable an action before it can trap."""
    return any(
        # Not a bound: what it leaves out is said, so it has to be met.
        isinstance(statement, Require)
        and not statement.beyond
        and construct.is_false(statement.condition)
        for statement in action.body
    ) and completes(unencoded(action).body)


def _restricted(found: Property, actions: set[str]) -> Property:
    by = tuple(name for name in found.by if name in actions)
    return dataclasses.replace(found, by=by)


def _sorts(shape: Shape) -> tuple[Sort, ...]:
    return tuple(shape.resolver.sorts.values())


def _refinement(builder: Builder, method: Method) -> Refinement | None:
    abstract_class = method.mark.abstract

    def build(unit: Unit, sink: Diagnostics) -> Refinement:
        body = builder.body(unit, sink, method.function, method.owner)
        arguments, mapping = refinement_mapping(body, abstract_class)
        try:
            abstract_shape = shape_of(abstract_class, arguments, builder.shape.resolver.rooms)
        except (DeclarationError, DeclarationErrors, ValueError) as error:
            body.fail(Code.DECLARATION, f"{abstract_class.__name__}: {error}", body.node)
        claims = progress_of(abstract_class) if fairness_of(builder.shape.spec) else {}
        abstract = build_ir(abstract_shape, claims, builder.sources, sink)
        for name, enumeration in abstract_shape.resolver.enums.items() if claims else ():
            builder.shape.resolver.enums.setdefault(name, enumeration)  # for their parameters
        values = mapping(abstract_shape)
        return Refinement(method.name, abstract, values, body.span(body.node))

    return builder.attempt(build)
