"""Helpers are inlined: a method or function that has a value, or one that changes the state."""

from __future__ import annotations

import ast
import dataclasses
import inspect
import re
import types
from collections.abc import Callable, Mapping
from functools import lru_cache
from typing import Any

from ..base.diagnostics import Code
from ..ir.analysis.guarded_parameters import parameter_of
from ..ir.dicts import is_needed
from ..ir.nodes import Apply, Bind, Const, Do, Expr, Local, Op, Stmt, Var
from ..ir.types import ANY_INT, BOOL, OptionType, SeqType, Type
from ..ir.walk import state_written
from . import aliases, tuples
from .aliases import note_alias
from .classes import copied
from .closures import capture
from .context import Body, Constant, Meaning, SpecObject, TooLarge, open_body
from .effects import effects_of, is_helper, record_methods
from .expressions import condition, constant, expression, expression_hinted, is_none, meaning
from .scopes import assigned_names
from .typing_rules import has_blank

MAX_DEPTH = 24
MOST_INLINED = 10_000
"""Copies of helpers in one action or property. Each level of nested calls can double them."""


@dataclasses.dataclass(frozen=True)
class Target:
    """A function to inline; for a method, the class that defines it and what it is called on."""

    function: Callable[..., Any]
    owner: type | None
    spec: SpecObject | None
    bound: bool = dataclasses.field(default=False, kw_only=True)  # a method of a record
    prepare: Callable[[Body], None] | None = dataclasses.field(default=None, compare=False)


def method_of(body: Body, function: ast.expr) -> Target | None:
    """The method that `self.name` or `super().name` calls; None for anything else."""
    if not isinstance(function, ast.Attribute):
        return None
    name = function.attr
    match function.value:
        case ast.Call(func=ast.Name(id="super"), args=[]) if body.owner is not None:
            classes = body.shape.spec.__mro__
            later = classes[classes.index(body.owner) + 1 :]
            spec = next(m for m in body.names.values() if isinstance(m, SpecObject))
            return _find(body, later, name, spec, function)
        case ast.Name():
            found = meaning(body, function.value)
            if isinstance(found, SpecObject):
                return _find(body, body.shape.spec.__mro__, name, found, function)
    return None


def helper_of(body: Body, function: ast.expr) -> Target | None:
    """The method or the function of the author's that a call inlines; None for anything else."""
    target = method_of(body, function)
    found = None if target else meaning(body, function)
    if isinstance(found, Constant) and is_helper(found.value):
        return Target(found.value, None, None)
    if target is None and found is None and isinstance(function, ast.Attribute):
        methods = record_methods(body, function.attr)
        if (
            methods
            and (name := getattr(expression(body, function.value).type, "name", "")) in methods
        ):
            return Target(methods[name], None, None, bound=True)
    return target


def _find(
    body: Body, classes: tuple[type, ...], name: str, spec: SpecObject, node: ast.expr
) -> Target:
    for owner in classes:
        if name in owner.__dict__:
            function = owner.__dict__[name]
            if isinstance(function, staticmethod):
                return Target(function.__func__, owner, None)
            if isinstance(function, types.FunctionType) and function.__name__ != "<lambda>":
                return Target(function, owner, spec)
            advice = "write a method: `def name(self, ...)`"
            body.fail(Code.SUBSET, f"{name!r} is not a plain method", node, advice)
    message = f"{body.shape.spec.__name__} has no method {name!r}"
    body.fail(Code.NAME, message, node)


def child_body(body: Body, target: Target, node: ast.Call, *, generator: bool = False) -> Body:
    """A body for an inlined function, without its parameters bound yet."""
    if len(set(body.calls)) > MAX_DEPTH:
        message = f"helpers call each other more than {MAX_DEPTH} deep"
        body.fail(Code.RECURSION, message, node, "write some of them into their callers")
    body.unit.inlined += 1
    if body.unit.inlined > MOST_INLINED:
        name = (*body.calls, target.function)[:2][-1].__name__
        message = f"the calls in {name}() take over {MOST_INLINED:,} copies of helpers to compile"
        raise TooLarge(message, (*body.site, body.span(node))[0])
    child = open_body(
        body.shape,
        body.sources,
        body.sink,
        body.unit,
        target.function,
        target.owner,
        (body, node),
        generator=generator,
    )
    child.calls = (*body.calls, target.function)
    child.site = (*body.site, body.span(node))
    capture(child)
    if target.function in body.calls:
        from . import recursion

        recursion.enter(body, child, node)
    if target.prepare is not None:
        target.prepare(child)
    return child


@lru_cache(maxsize=4096)
def _arguments(target: Target, node: ast.Call) -> Mapping[str, Any]:
    """The argument or default for each parameter. Raises TypeError."""
    keywords = {k.arg: k.value for k in node.keywords if k.arg}
    leading: list[Any] = [] if target.spec is None else [target.spec]
    if target.bound and isinstance(node.func, ast.Attribute):
        leading = [node.func.value]
    bound = inspect.signature(target.function).bind(*leading, *node.args, **keywords)
    bound.apply_defaults()
    for name, one in bound.signature.parameters.items():
        if one.kind is one.VAR_POSITIONAL:
            items = ast.Tuple(list(bound.arguments[name]), ast.Load())
            bound.arguments[name] = ast.copy_location(items, node)
    return bound.arguments


def bind_arguments(
    body: Body, child: Body, target: Target, node: ast.Call, *, by_value: bool
) -> list[Stmt]:
    """Bind the parameters of an inlined function; returns the `Bind`s that come first."""
    from . import demands, passing

    demands.prepare(child, node)
    count = target.function.__code__.co_argcount - (target.spec is not None or target.bound)
    exact = not (child.node.args.defaults or child.node.args.vararg or node.keywords)
    node = tuples.unstarred(body, passing.spread(body, node), count if exact else None)
    named = node.args[: max(0, count)] if child.node.args.vararg else node.args
    if any(isinstance(a, ast.Starred) for a in named) or any(not k.arg for k in node.keywords):
        advice = "pass the collection itself: drop the `*` here and in the helper's parameters"
        body.fail(Code.SUBSET, "a starred argument is outside the language", node, advice)
    try:
        arguments = _arguments(target, node)
    except TypeError as error:
        body.fail(Code.CALL, f"{target.function.__name__}(): {error}", node)
    assigned = assigned_names(child.node)
    annotations = {a.arg: a.annotation for a in child.node.args.args if a.annotation}
    binds: list[Stmt] = []
    for name, argument in arguments.items():
        if name == getattr(child.node.args.kwarg, "arg", None):
            child.names[name] = passing.keywords(body, argument, binds)
            continue
        if items := passing.iterator(body, child, name, argument, node):
            child.names[name] = bind_local(child, name, items, binds, node)
            continue
        child.names[name] = _argument(
            body, child, name, argument, annotations.get(name), binds,
            by_value=by_value, rebound=name in assigned, node=node,
        )  # fmt: skip
    return binds


def _argument(
    body: Body,
    child: Body,
    name: str,
    argument: Any,
    annotation: ast.expr | None,
    binds: list[Stmt],
    *,
    by_value: bool,
    rebound: bool,
    node: ast.Call,
) -> Meaning:
    if isinstance(argument, SpecObject):
        return argument
    if argument is None or is_none(argument):
        from . import optionals

        said = None if annotation is None else child.hint(annotation)
        if rebound or not isinstance(said, OptionType) or said.inner == ANY_INT:
            return optionals.parameter(child, name, binds)
        if argument is None:
            return Const(said, None)
    if not isinstance(argument, ast.AST):
        # Only the annotation gives an empty default its type.
        blank = annotation is not None and type(argument) in (frozenset, tuple) and not argument
        if not (rebound or blank):
            return Constant(argument)
        hint = None if annotation is None else child.hint(annotation)
        if not (rebound or isinstance(hint, SeqType) or type(argument) is frozenset):
            return Constant(argument)  # `Iterable[Vote]` gives `()` no element type.
        return bind_local(child, name, constant(body, argument, node, hint), binds, node)
    assert isinstance(argument, ast.expr)
    from .lambdas import Closure

    if isinstance(argument, ast.Lambda) and not rebound and not argument.args.defaults:
        return Constant(Closure(argument, body))
    if (
        isinstance(argument, ast.Attribute)
        and not rebound
        and is_helper(getattr(body.shape.spec, argument.attr, None))
        and method_of(body, argument)
    ):
        return Constant(Closure(argument, body))
    found = meaning(body, argument)
    if isinstance(found, SpecObject):
        return found
    if isinstance(found, Constant) and isinstance(
        found.value, type | types.FunctionType | types.BuiltinFunctionType | Closure
    ):
        return found
    kind = None if annotation is None else child.hint(annotation)
    expr = _fitted(body, argument, kind)
    # A parameter stays one, so that a guard in the helper can say what its values are drawn from.
    simple = isinstance(expr, Const) or parameter_of(expr) is not None or _is_domain(expr)
    copied = aliases.may_be_live(expr.type) and aliases.is_new(body.unit, expr)
    if not rebound and not copied and (simple or (not by_value and _is_path(expr))):
        return expr
    return bind_local(child, name, expr, binds, node)


def _fitted(body: Body, argument: ast.expr, kind: Type | None) -> Expr:
    if kind is None or kind == ANY_INT:
        return expression(body, argument)
    if isinstance(kind, OptionType) and kind.inner == ANY_INT:
        return expression_hinted(body, argument, None)
    return expression_hinted(body, argument, kind)


def _is_domain(expr: Expr) -> bool:
    return isinstance(expr, Apply) and expr.op is Op.DOMAIN


def _is_path(expr: Expr) -> bool:
    """True if an expression is cheap enough to evaluate at each use."""
    while isinstance(expr, Apply) and expr.op in (Op.GET, Op.FIELD, Op.NARROW, Op.COERCE):
        if is_needed(expr) or any(not isinstance(arg, Const | Local) for arg in expr.args[1:]):
            return False
        expr = expr.args[0]
    return isinstance(expr, Var | Local | Const)


def bind_local(body: Body, name: str, expr: Expr, out: list[Stmt], node: ast.AST) -> Local:
    """Bind a fresh local to a value."""
    unit = body.unit
    local = unit.fresh(name)
    if has_blank(expr.type):
        from .blanks import typed

        expr = typed(body, local, expr, node)
    kind = unit.store(local, expr.type) or expr.type
    unit.defined.add(local)
    note_alias(unit, local, expr)
    if kind != expr.type:
        expr = Apply(kind, Op.COERCE, (expr,), span=expr.span)
    out.append(Bind(local, kind, expr, body.span(node) if body.file else None))
    return Local(kind, local)


def inline_value(body: Body, target: Target, node: ast.Call, *, tested: bool = False) -> Expr:
    """A call of a helper that has a value and no effects."""
    from . import generators

    if inspect.isgeneratorfunction(target.function):
        return generators.listed(body, target, node)
    child = child_body(body, target, node)
    child.tested, child.iterators = tested, []
    made = value_of_call(body, child, target, node)
    if child.iterators:
        return generators.taken(body, target, node, made, may_fail=any(child.iterators))
    if target.function.__name__ == "__iter__":
        body.fail(Code.TYPE, "__iter__ must return an iterator", node, "write `return iter(...)`")
    return made


def value_of_call(body: Body, child: Body, target: Target, node: ast.Call) -> Expr:
    """Bind the arguments of a helper without effects, and translate it."""
    unit = body.unit
    outside, unit.outside = unit.outside, len(unit.names)
    try:
        binds = bind_arguments(body, child, target, node, by_value=False)
        result = value_of(child)
    finally:
        unit.outside = outside
    if not binds and not isinstance(result, Do):
        return result
    inner = result.body if isinstance(result, Do) else ()
    final = result.result if isinstance(result, Do) else result
    return copied(unit, result, Do(result.type, (*binds, *inner), final, body.span(node)))


def value_of(child: Body) -> Expr:
    """The value of a function whose parameters are bound: its return expression, or a Do."""
    from .returns import is_test, returning

    statements = without_docstring(child.node)
    expected = _return_type(child)
    if child.tested and expected is not None:
        expected = BOOL
    match statements:
        case [ast.Return(value=ast.expr() as value)] if not effects_of(child, value):
            if is_test(child, value):
                return condition(child, value)
            if expected is None:
                return expression(child, value)
            return expression_hinted(child, value, expected)
    return returning(child, statements, expected)


def _return_type(child: Body) -> Type | None:
    if child.node.returns is None:
        return None
    if isinstance(child.node.returns, ast.Constant) and child.node.returns.value is None:
        name = child.node.name
        advice = "it is a statement of its own"
        child.fail(Code.EFFECT, f"{name}() has no value", child.node.returns, advice)
    kind = child.hint(child.node.returns)
    return None if ANY_INT in (kind, getattr(kind, "inner", None)) else kind


def without_docstring(function: ast.FunctionDef) -> list[ast.stmt]:
    """The statements of a function."""
    match function.body:
        case [ast.Expr(value=ast.Constant(value=str())), *rest]:
            return rest
    return function.body


def inline_procedure(body: Body, target: Target, node: ast.Call) -> list[Stmt]:
    """A call of a helper for its effects."""
    from .statements import block

    child = child_body(body, target, node)
    child.effects, child.guards = body.effects, body.guards
    binds = bind_arguments(body, child, target, node, by_value=True)
    statements, _ = block(child, without_docstring(child.node), None)
    _returned(body, child, statements)
    return [*binds, *statements]


def inline_effects(
    body: Body, target: Target, node: ast.Call, *, tested: bool = False
) -> tuple[list[Stmt], Expr]:
    """A call of a helper for both its effects and its value."""
    from .returns import returning

    child = child_body(body, target, node)
    child.effects, child.guards = body.effects, body.guards
    binds = bind_arguments(body, child, target, node, by_value=True)
    child.tested = tested
    expected = _return_type(child)
    made = returning(child, without_docstring(child.node), None if tested else expected)
    _returned(body, child, list(made.body))
    result = made.result
    if aliases.may_be_live(result.type):
        facts = aliases.facts_of(body.unit, Do(made.type, (*binds, *made.body), result))
        if not any(fact[0] == aliases.SAME for fact in facts):
            result = aliases.marked(body, result, node, facts)
    return [*binds, *made.body], result


def _returned(body: Body, child: Body, statements: list[Stmt]) -> None:
    """Drop the caller's facts about everything that a helper has changed."""
    body.unit.stale.update(child.stale_at_return)
    if any(at[0][0] == aliases.LOCAL for at, _ in body.unit.changes):
        known = body.narrowed.items()
        body.narrowed = {key: kind for key, kind in known if not aliases.is_inside_local(body, key)}
    for variable in state_written(statements):
        forget_variable(body, variable)


def property_value(body: Body, spec: SpecObject, node: ast.Attribute) -> Expr:
    """Inline a `@property` of the spec."""
    owner = next(one for one in body.shape.spec.__mro__ if node.attr in vars(one))
    call = ast.copy_location(ast.Call(node, [], []), node)
    return inline_value(body, Target(vars(owner)[node.attr].fget, owner, spec), call)


def reads_property(body: Body, key: str) -> bool:
    """True if a narrowed path goes through a `@property`, which may read any variable."""
    names = re.findall(r"\.(\w+)", key)
    return any(isinstance(getattr(body.shape.spec, name, None), property) for name in names)


def forget_variable(body: Body, variable: str) -> None:
    """Drop what tests have shown of a state variable that is stored to."""
    for key in list(body.narrowed):
        shared = aliases.is_inside_local(body, key, variable)
        if shared or f".{variable}" in key or reads_property(body, key):
            del body.narrowed[key]
