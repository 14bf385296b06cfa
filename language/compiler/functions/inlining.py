"""Helpers are inlined: a method or function that has a value, or one that changes the state."""

from __future__ import annotations

import ast
import inspect
import types
from collections.abc import Callable, Mapping
from functools import lru_cache
from typing import Any

from quorate.support.annotations import signature_of

from ...base.attributes import replaced
from ...base.diagnostics import Code, DiagnosticSink
from ...ir.analysis.guarded_parameters import parameter_of
from ...ir.dicts import is_needed
from ...ir.nodes import Apply, Const, Do, Expr, Local, Op, Stmt, Var
from ...ir.types import ANY_INT, BOOL, OptionType, SeqType, Type, UnionType, is_subtype
from ...ir.walk import state_written
from ...schema.shape import SpecSchema
from ...schema.tables import SpecFeature
from ...syntax import scopes
from ...syntax.scopes import assigned_names, is_none
from ...syntax.source import SourceCache, SourceError, WrapperError
from ...syntax.wrappers import is_helper
from ..analysis import aliases, callees, narrowing
from ..analysis.callees import InlinedHelpers
from ..analysis.class_flow import keep_class
from ..analysis.effects import effects_of
from ..core import context
from ..core.alias_facts import AliasTable, has_other_name, in_variable
from ..core.builder import Builder, Closure, InlineTarget
from ..core.construct import is_domain
from ..dispatch import hooks
from ..values import tuples
from ..variables import optionals, revisions
from . import escaping_iterators
from .returns import is_test, returning

MAX_DEPTH = 24
MOST_INLINED = 10_000
"""Copies of helpers in one action or property. Each level of nested calls can double them."""


def child_body(
    body: Builder, target: InlineTarget, node: ast.Call, *, generator: bool = False
) -> Builder:
    """A body for an inlined function, without its parameters bound yet."""
    if len(set(body.calls)) > MAX_DEPTH:
        message = f"helpers call each other more than {MAX_DEPTH} deep"
        body.fail(Code.RECURSION, message, node, "write some of them into their callers")
    body.unit[InlinedHelpers].copies += 1
    if body.unit[InlinedHelpers].copies > MOST_INLINED:
        name = (*body.calls, target.function)[:2][-1].__name__
        message = f"the calls in {name}() take over {MOST_INLINED:,} copies of helpers to compile"
        raise context.InliningOverflow(message, (*body.site, body.span(node))[0])
    child = open_body(
        type(body),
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
        hooks.enter_recursion(body, child, node)
    if target.prepare is not None:
        target.prepare(child)
    return child


@lru_cache(maxsize=4096)
def _arguments(target: InlineTarget, node: ast.Call) -> Mapping[str, Any]:
    """The argument or default for each parameter. Raises TypeError."""
    keywords = {k.arg: k.value for k in node.keywords if k.arg}
    leading: list[Any] = [] if target.spec is None else [target.spec]
    if target.bound and isinstance(node.func, ast.Attribute):
        leading = [node.func.value]
    bound = signature_of(target.function).bind(*leading, *node.args, **keywords)
    bound.apply_defaults()
    for name, one in bound.signature.parameters.items():
        if one.kind is one.VAR_POSITIONAL:
            items = ast.Tuple(list(bound.arguments[name]), ast.Load())
            bound.arguments[name] = ast.copy_location(items, node)
    return bound.arguments


def bind_arguments(
    body: Builder, child: Builder, target: InlineTarget, node: ast.Call, *, by_value: bool
) -> list[Stmt]:
    """Bind the parameters of an inlined function; returns the `Bind`s that come first."""
    hooks.request_addresses(child, node)
    count = target.function.__code__.co_argcount - (target.spec is not None or target.bound)
    exact = not (child.node.args.defaults or child.node.args.vararg or node.keywords)
    node = tuples.unstarred(body, hooks.spread_keywords(body, node), count if exact else None)
    named = node.args[: max(0, count)] if child.node.args.vararg else node.args
    if any(isinstance(a, ast.Starred) for a in named) or any(not k.arg for k in node.keywords):
        advice = "pass the collection itself: drop the `*` here and in the helper's parameters"
        body.fail(Code.SUBSET, "a starred argument is outside the language", node, advice)
    try:
        arguments = _arguments(target, node)
    except TypeError as error:
        body.fail(Code.CALL, f"{target.function.__name__}(): {error}", node)
    binds: list[Stmt] = []
    for name, argument in arguments.items():
        if name == getattr(child.node.args.kwarg, "arg", None):
            child.names[name] = hooks.gathered_keywords(body, argument, binds)
        elif items := escaping_iterators.iterator(body, argument, child, name, node):
            child.names[name] = child.bind_local(name, items, binds, node)
        else:
            child.names[name] = _argument(
                body, child, name, argument, binds, by_value=by_value, node=node
            )
    return binds


def _argument(
    body: Builder,
    child: Builder,
    name: str,
    argument: Any,
    binds: list[Stmt],
    *,
    by_value: bool,
    node: ast.Call,
) -> context.Meaning:
    annotation = next((one.annotation for one in child.node.args.args if one.arg == name), None)
    rebound = name in assigned_names(child.node)
    if isinstance(argument, context.SpecReference):
        return argument
    if argument is None or is_none(argument):
        said = None if annotation is None else child.hint(annotation)
        if rebound or not isinstance(said, OptionType) or said.inner == ANY_INT:
            return optionals.parameter(child, name, binds)
        if argument is None:
            return Const(said, None)
    if not isinstance(argument, ast.AST):
        # Only the annotation gives an empty default its type.
        blank = annotation is not None and type(argument) in (frozenset, tuple) and not argument
        hint = child.hint(annotation) if annotation and (rebound or blank) else None
        # `Iterable[Vote]` gives `()` no element type.
        typed = isinstance(hint, SeqType) or type(argument) is frozenset
        if rebound or (blank and typed):
            return child.bind_local(name, body.constant(argument, node, hint), binds, node)
        return context.LoadTimeConstant(argument)
    assert isinstance(argument, ast.expr)
    if isinstance(argument, ast.Lambda) and not rebound and not argument.args.defaults:
        return context.LoadTimeConstant(Closure(argument, body))
    if (
        isinstance(argument, ast.Attribute)
        and not rebound
        and is_helper(getattr(body.shape.spec, argument.attr, None))
        and callees.method_of(body, argument)
    ):
        return context.LoadTimeConstant(Closure(argument, body))
    found = body.meaning(argument)
    if isinstance(found, context.SpecReference):
        return found
    callables = type | types.FunctionType | types.BuiltinFunctionType | Closure
    if isinstance(found, context.LoadTimeConstant) and isinstance(found.value, callables):
        return found
    kind = None if annotation is None else child.hint(annotation)
    expr = _fitted(body, argument, kind)
    # A parameter stays one, so that a guard in the helper can say what its values are drawn from.
    simple = isinstance(expr, Const) or _is_local(expr) or is_domain(expr)
    copied = aliases.may_be_live(expr.type) and aliases.is_new(body.unit, expr)
    if not rebound and not copied and (simple or (not by_value and _is_path(expr))):
        return expr
    return child.bind_local(name, expr, binds, node)


def _fitted(body: Builder, argument: ast.expr, kind: Type | None) -> Expr:
    if kind is None or kind == ANY_INT:
        return body.expression(argument)
    if isinstance(kind, OptionType) and kind.inner == ANY_INT:
        return body.expression_hinted(argument, None)
    return body.expression_hinted(argument, kind)


def _is_local(expr: Expr) -> bool:
    """True for a local, by itself or as a value of a larger union."""
    match expr:
        case Apply(UnionType(), Op.COERCE, (Local(UnionType() as own),)):
            return is_subtype(own, expr.type) and not aliases.may_be_live(own)
    return parameter_of(expr) is not None


def _is_path(expr: Expr) -> bool:
    """True if an expression is cheap enough to evaluate at each use."""
    while isinstance(expr, Apply) and expr.op in (Op.GET, Op.FIELD, Op.NARROW, Op.COERCE):
        if is_needed(expr) or any(not isinstance(arg, Const | Local) for arg in expr.args[1:]):
            return False
        expr = expr.args[0]
    return isinstance(expr, Var | Local | Const)


def inline_value(
    body: Builder, target: InlineTarget, node: ast.Call, *, tested: bool = False
) -> Expr:
    """A call of a helper that has a value and no effects."""
    if inspect.isgeneratorfunction(target.function):
        return hooks.list_generator(body, target, node)
    child = child_body(body, target, node)
    child.tested = tested
    child.iterators = []
    made = value_of_call(body, child, target, node)
    if child.iterators:
        return hooks.take_iterator(body, target, node, made, may_fail=any(child.iterators))
    if target.function.__name__ == "__iter__":
        body.fail(Code.TYPE, "__iter__ must return an iterator", node, "write `return iter(...)`")
    return made


def value_of_call(body: Builder, child: Builder, target: InlineTarget, node: ast.Call) -> Expr:
    """Bind the arguments of a helper without effects, and translate it."""
    unit = body.unit
    with replaced(unit, "outside", len(unit.names)):
        binds = bind_arguments(body, child, target, node, by_value=False)
        result = value_of(child)
    aliases.unlink(unit, child.unlinked_at_return)
    if not binds and not isinstance(result, Do):
        return result
    inner = result.body if isinstance(result, Do) else ()
    final = result.result if isinstance(result, Do) else result
    return keep_class(unit, result, Do(result.type, (*binds, *inner), final, body.span(node)))


def value_of(child: Builder) -> Expr:
    """The value of a function whose parameters are bound: its return expression, or a Do."""
    statements = scopes.without_docstring(child.node)
    expected = _return_type(child)
    if child.tested and expected is not None:
        expected = BOOL
    match statements:
        case [ast.Return(value=ast.expr() as value)] if not effects_of(child, value):
            if is_test(child, value):
                return child.condition(value)
            if expected is None:
                return child.expression(value)
            return child.expression_hinted(value, expected)
    return returning(child, statements, expected)


def _return_type(child: Builder) -> Type | None:
    if child.node.returns is None:
        return None
    if is_none(child.node.returns):
        message = f"{child.node.name}() has no value"
        child.fail(Code.EFFECT, message, child.node.returns, "it is a statement of its own")
    kind = child.hint(child.node.returns)
    return None if ANY_INT in (kind, getattr(kind, "inner", None)) else kind


def inline_procedure(body: Builder, target: InlineTarget, node: ast.Call) -> list[Stmt]:
    """A call of a helper for its effects."""
    child = child_body(body, target, node)
    child.effects = body.effects
    child.guards = body.guards
    binds = bind_arguments(body, child, target, node, by_value=True)
    statements, _ = child.block(scopes.without_docstring(child.node), None)
    _returned(body, child, statements)
    return [*binds, *statements]


def inline_effects(
    body: Builder, target: InlineTarget, node: ast.Call, *, tested: bool = False
) -> tuple[list[Stmt], Expr]:
    """A call of a helper for both its effects and its value."""
    child = child_body(body, target, node)
    child.effects = body.effects
    child.guards = body.guards
    binds = bind_arguments(body, child, target, node, by_value=True)
    child.tested = tested
    expected = _return_type(child)
    made = returning(child, scopes.without_docstring(child.node), None if tested else expected)
    _returned(body, child, list(made.body))
    result = made.result
    if aliases.may_be_live(result.type):
        facts = aliases.facts_of(body.unit, Do(made.type, (*binds, *made.body), result))
        if not has_other_name(facts):
            result = aliases.marked(body, result, node, facts)
    return [*binds, *made.body], result


def _returned(body: Builder, child: Builder, statements: list[Stmt]) -> None:
    """Drop the caller's facts about everything that a helper has changed."""
    body.unit[AliasTable].stale.update(child.stale_at_return)
    aliases.unlink(body.unit, child.unlinked_at_return)
    if any(not in_variable(at) for at, _ in body.unit[AliasTable].changes):
        known = body.narrowed.items()
        body.narrowed = {key: kind for key, kind in known if not aliases.is_inside_local(body, key)}
    for variable in state_written(statements):
        narrowing.forget_variable(body, variable)


def property_value(body: Builder, spec: context.SpecReference, node: ast.Attribute) -> Expr:
    """Inline a `@property` of the spec."""
    owner = next(one for one in body.shape.spec.__mro__ if node.attr in vars(one))
    call = ast.copy_location(ast.Call(node, [], []), node)
    return inline_value(body, InlineTarget(vars(owner)[node.attr].fget, owner, spec), call)


def capture(child: Builder) -> None:
    """Give an inner function the locals around it, as they are at the call."""
    outer = getattr(child.function, "enclosing", None)
    if outer is not None:
        free = child.function.__code__.co_freevars
        child.names.update({name: outer.names[name] for name in free if name in outer.names})
        child.narrowed = {n: outer.narrowed[n] for n in free if n in outer.narrowed}
        child.failed = outer.failed.intersection(free)


def open_body(
    make: type[Builder],
    shape: SpecSchema,
    sources: SourceCache,
    sink: DiagnosticSink,
    unit: context.CompileUnit,
    function: Callable[..., Any],
    owner: type | None,
    caller: tuple[Builder, ast.AST] | None = None,
    *,
    generator: bool = False,
) -> Builder:
    """A body for a function; Skip, with the error noted, where its source cannot be had."""
    try:
        node, file = sources.function(function)
    except WrapperError as error:
        if all(one.span != error.span for one in sink.all()):  # It may wrap several functions.
            sink.error(Code.SUBSET, str(error), error.span, error.advice)
        raise context.SkipStatement from None
    except SourceError as error:
        own = sources.attribute(owner, function.__name__) if owner else None
        span = caller[0].span(caller[1]) if caller else own
        if inspect.iscoroutinefunction(function):
            sink.error(Code.SUBSET, "async is outside the language", span)
        else:
            sink.error(Code.SOURCE, str(error), span, "write the function in a file of its own")
        raise context.SkipStatement from None
    body = make(shape, sources, sink, unit, function, owner, file, revisions.latest(unit, node))
    if SpecFeature.MAXLEN in shape.resolver.features:
        hooks.require_direct_deques(body)
    if function.__code__.co_flags & inspect.CO_GENERATOR and not generator:
        found = next(n for n in ast.walk(node) if isinstance(n, ast.Yield | ast.YieldFrom))
        method = "append" if isinstance(found, ast.Yield) else "extend"
        value = ast.unparse(found.value) if found.value else "None"
        advice = f"begin with `found = []`, write `found.{method}({value})`, and `return found`"
        message = "yield belongs in a helper without effects, whose elements the caller takes"
        body.fail(Code.SUBSET, message, found, advice)
    return body
