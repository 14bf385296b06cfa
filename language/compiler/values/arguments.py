"""The arguments of a call of a built-in function, and functions that are given as arguments."""

from __future__ import annotations

import ast
import functools
import operator

from ...base.attributes import replaced
from ...base.diagnostics import Code
from ...ir.nodes import Expr
from ...ir.signatures import element_type
from ...ir.types import Type
from ...syntax import scopes
from ...syntax.templates import located
from ..analysis import narrowing, ordering
from ..core import construct, symbols
from ..core.builder import Builder
from ..core.context import LoadTimeConstant
from ..core.typing_rules import describe, is_blank, with_none
from . import constants


def exactly(body: Builder, node: ast.Call, count: int) -> list[ast.expr]:
    """The positional arguments, exactly so many."""
    if len(node.args) != count or node.keywords:
        name = ast.unparse(node.func)
        body.fail(Code.CALL, f"{name}() takes {count} argument(s) here", node)
    return node.args


def given(body: Builder, node: ast.Call, *parameters: str) -> dict[str, ast.expr]:
    """The arguments by name. `x=` is optional; after `*` or `...` (any more) come keywords."""
    names = [one.rstrip("=") for one in parameters]
    count = next((at for at, one in enumerate(names) if one in ("*", "...")), len(names))
    found = dict(zip(names[:count], node.args, strict=False))
    wrong = len(node.args) > count and "..." not in names
    for keyword in node.keywords:
        named = f"{keyword.arg}=" in parameters or (keyword.arg == "r" and "r" in parameters)
        wrong |= keyword.arg in found or not named
        found[keyword.arg or ""] = keyword.value
    missing = any(one.isidentifier() and one not in found for one in parameters)
    if wrong or missing or any(isinstance(one, ast.Starred) for one in node.args):
        form = f"{ast.unparse(node.func)}({', '.join(parameters).replace('=', '=...')})"
        body.fail(Code.CALL, f"these arguments do not fit `{form}`", node)
    return found


def applied(body: Builder, function: ast.expr, *values: Expr, tested: bool = False) -> Expr:
    """The result of a function that is given as an argument, such as `key=`."""
    with replaced(body, "names", dict(body.names)), replaced(body, "narrowed", dict(body.narrowed)):
        if isinstance(function, ast.Lambda):
            result = _lambda(body, function, values)
        else:
            args: list[ast.expr] = [symbols.named(body, one, function) for one in values]
            result = located(_called(body, function, args), function)
        made = (body.condition if tested else body.expression)(result)
        ordering.require_fixed(body, made, function)
        return made


def _lambda(body: Builder, function: ast.Lambda, values: tuple[Expr, ...]) -> ast.expr:
    taken = function.args
    odd = taken.vararg or taken.kwarg or taken.kwonlyargs or taken.posonlyargs
    if odd or len(taken.args) != len(values):
        whole = values[0] if len(values) == 1 else construct.tuple_display(values)
        what = describe(whole.type)
        message = f"this lambda must take {len(values)} plain parameter(s), for {what}"
        body.fail(Code.CALL, message, function)
    for parameter, value in zip(taken.args, values, strict=True):
        body.names[parameter.arg] = value
        narrowing.forget(body, parameter.arg)
    return function.body


def _is_plain(node: ast.expr) -> bool:
    """True for an argument that cannot fail, so that it does not matter when it is evaluated."""
    match node:
        case ast.Constant() | ast.Name() | ast.Attribute(ast.Name("self")):
            return True
    return False


def _called(body: Builder, function: ast.expr, args: list[ast.expr]) -> ast.expr:
    maker = body.meaning(function.func) if isinstance(function, ast.Call) else None
    parts: list[ast.expr] = []
    match function, maker:
        case ast.Attribute(value=mapping, attr="__getitem__"), _:
            return ast.Subscript(mapping, args[0], ast.Load())
        case ast.Attribute(value=items, attr="__contains__"), _:
            return ast.Compare(args[0], [ast.In()], [items])
        case ast.Call(_, [inner, *first], keywords), LoadTimeConstant(functools.partial) if all(
            map(_is_plain, [*first, *(one.value for one in keywords)])
        ):
            return ast.Call(inner, [*first, *args], keywords)
        case ast.Attribute(value=mapping, attr="get"), _ if constants.covers(body, mapping, args):
            return ast.Subscript(mapping, args[0], ast.Load())
        case ast.Call(args=keys), LoadTimeConstant(operator.itemgetter):
            parts = [ast.Subscript(args[0], key, ast.Load()) for key in keys]
        case ast.Call(args=keys), LoadTimeConstant(operator.attrgetter):
            for key in keys:
                parts.append(args[0])
                for name in str(getattr(key, "value", "")).split("."):
                    parts[-1] = ast.Attribute(parts[-1], name, ast.Load())
    if not parts:
        return ast.Call(function, args, [])
    return parts[0] if len(parts) == 1 else ast.Tuple(parts, ast.Load())


def item(body: Builder, node: ast.expr, hint: Type | None) -> Expr:
    """An element for a collection. It need not fit the hint, which only types `None` and `[]`."""
    if scopes.is_none(node) and hint is not None:
        return construct.none(with_none(hint))
    made = narrowing.narrowed(body, node, body.translate(node, hint))
    ordering.require_fixed(body, made, node)
    return made


ANY_COUNT = range(256)


def element_hint(collection: Expr) -> Type | None:
    """The type of the elements of a collection, if it is known."""
    return None if is_blank(collection.type) else element_type(collection.type)


def require_count(body: Builder, node: ast.Call, name: str, counts: range) -> None:
    """Refuse a call of a method with another number of arguments, or with keywords."""
    if len(node.args) not in counts or (node.keywords and name != "sort"):
        wanted = "only" if counts is ANY_COUNT else " or ".join(map(str, counts))
        body.fail(Code.CALL, f"{name}() takes {wanted} positional argument(s)", node)


def refuse_keywords(body: Builder, node: ast.Call, *allowed: str) -> None:
    """Refuse keywords that the translation of a builtin would ignore, such as `key=`."""
    for keyword in node.keywords:
        if keyword.arg not in allowed:
            name = body.called(node).__name__
            message = f"`{ast.unparse(keyword)}` in {name}() is outside the language"
            body.fail(Code.SUBSET, message, keyword)
