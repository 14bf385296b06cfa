"""Parameters whose values a guard gives: their types may have too many to try.

`require(m in self.messages)` draws `m` from the messages, and `require(n == self.count + 1)` leaves
one value for `n`.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from itertools import takewhile

from ..capacity import is_open
from ..nodes import Action, Apply, Bind, Expr, Local, Op, Parameter, Require, Stmt
from ..types import Collection, IntType, RecordType, SetType, Type, UnionType, cardinality
from ..walk import conjuncts, locals_read
from .definedness import KnownFacts, defined
from .guard_values import candidates_of

FEW = 4096
"""Values of a type that are tried, unless the first guard of all says better."""


@dataclass(frozen=True)
class DrawnParameter(Parameter):
    """A parameter with its `drawn_from`, for a rewrite after which no guard shows that."""

    source: Expr


def required_source(action: Action, depth: int) -> Expr | None:
    """The collection that an action's first guard takes a parameter from, if it does.

    It reads no other parameters than those before this one.
    """
    match action.body:
        case (Require(condition, beyond=""), *_):
            source = membership(condition, action.parameters[depth])
            return source if source is not None and _is_known(source, action, depth) else None
    return None


def drawn_from(action: Action, depth: int) -> Expr | None:
    """Like `required_source`, but for a large type any leading guard may supply the values.

    All before that guard have a value. Where the collection has none, one of them is false.
    """
    source = required_source(action, depth)
    parameter = action.parameters[depth]
    if source is None and is_open(parameter.type):
        found = candidates_of(action, depth)
        return None if found is None else found.values
    if source is not None or cardinality(parameter.type) <= FEW:
        return source
    known = KnownFacts()
    for condition in guards(action.body):
        source = source_collection(condition, parameter)
        if source is not None and _is_known(source, action, depth) and defined(source, known):
            return source
        if not defined(condition, known):
            return None
        known = known.after(condition, True)
    return None


def drawn_after_locals(action: Action, depth: int) -> Expr | None:
    """Like `drawn_from`, for guards that follow assignments such as `node = message.to`.

    Those cannot trap and set no parameter, and the collection does not read them.
    """
    parameters = {parameter.name for parameter in action.parameters}
    assigned = set[str]()
    for at, stmt in enumerate(action.body):
        if not isinstance(stmt, Bind):
            source = drawn_from(replace(action, body=action.body[at:]), depth)
            return source if source and assigned.isdisjoint(locals_read(source)) else None
        if stmt.name in parameters or not defined(stmt.value, KnownFacts()):
            break
        assigned.add(stmt.name)
    return None


def to_try(action: Action) -> int:
    """The number of parameter bindings to enumerate, because no guard supplies them."""
    tests = (one for one in guards(action.body) if isinstance(one, Apply))
    asked = {parameter_of(test.args[1]) for test in tests if test.op is Op.CONTAINS}
    count = 1
    for depth, parameter in enumerate(action.parameters):
        if parameter.name not in asked and drawn_from(action, depth) is None:
            count *= cardinality(parameter.type)
    return count


def leading_guards(action: Action) -> int:
    """The number of statements that must stay first, because parameters are drawn from them."""
    kinds = (Require, Bind) if any(is_open(one.type) for one in action.parameters) else Require
    return sum(1 for _ in takewhile(lambda stmt: isinstance(stmt, kinds), action.body))


def guards(body: Iterable[Stmt]) -> Iterator[Expr]:
    """The conditions that have to hold, one after the other, before a body does anything.

    Without those from the first bound on: the steps that it leaves out are counted.
    """
    for stmt in body:
        if not isinstance(stmt, Require) or stmt.beyond:
            return
        yield from conjuncts(stmt.condition)


def source_collection(condition: Expr, parameter: Parameter) -> Expr | None:
    """The collection that has each value of a parameter for which a condition is true."""
    source = membership(condition, parameter)
    if source is not None:
        return source
    match condition:
        case Apply(op=Op.EQ, args=(left, right)):
            for wanted, value in ((left, right), (right, left)):
                if _name(wanted) == parameter.name and parameter.name not in locals_read(value):
                    return Apply(SetType(value.type, 1), Op.SET, (value,), span=condition.span)
    return None


def membership(condition: Expr, parameter: Parameter) -> Expr | None:
    """The collection that a condition wants the parameter to be in, if it does."""
    match condition:
        case Apply(op=Op.CONTAINS, args=(source, wanted)):
            # An int collection may hold values outside the parameter's type.
            same = parameter_of(wanted) == parameter.name and wanted.type == element_of(source.type)
            return source if same else None
    return None


def element_of(kind: Type) -> Type | None:
    """The type of the elements of a collection; None for a map."""
    return kind.element if isinstance(kind, Collection) else None


def parameter_of(expr: Expr) -> str | None:
    """The local that an expression is, by itself or as a value of a union around its record."""
    match expr:
        case Local(_, name):
            return name
        case Apply(UnionType(), Op.COERCE, (Local(RecordType(), name),)):
            return name
    return None


def _name(expr: Expr) -> str | None:
    """Like `parameter_of`, but also for an int that was widened for a comparison."""
    match expr:
        case Apply(IntType(), Op.COERCE, (Local(IntType(), name),)):
            return name
    return parameter_of(expr)


def _is_known(source: Expr, action: Action, depth: int) -> bool:
    """True if a collection reads only parameters that are already bound."""
    return locals_read(source).isdisjoint(later.name for later in action.parameters[depth:])
