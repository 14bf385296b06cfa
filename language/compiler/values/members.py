"""Methods, properties and order of the author's records and enumerations."""

from __future__ import annotations

import ast
import inspect
from enum import Enum
from functools import partial
from types import FunctionType
from typing import Any

from ...base.diagnostics import Code
from ...declare.records import options_of, own_method
from ...ir.nodes import Expr
from ...ir.types import RecordType, Type, UnionType
from ...syntax.facts import SyntaxFact
from ...syntax.templates import substitute_for
from ..core import symbols
from ..core.builder import Builder, InlineTarget
from ..core.context import LoadTimeConstant
from ..core.typing_rules import without_none
from . import eager_operands, none_checks

AS_WRITTEN = SyntaxFact[ast.expr]()
"""The author's syntax of a call of a record's method."""


def defined(body: Builder, kind: Type, name: str) -> Any:
    """The author's method, property or constant of that name in a type's class; else None."""
    cls = symbols.class_of(body, kind)
    if cls is None or (isinstance(kind, RecordType) and kind.field(name) is not None):
        return None
    if name in ("_replace", "_asdict", "_make", "_fields"):
        return None
    if name.startswith("__") and not (name.endswith("__") and own_method(cls, name)):
        return None
    found = inspect.getattr_static(cls, name, None)
    known = FunctionType, property, staticmethod, classmethod, int, str, Enum, tuple, frozenset
    return found if isinstance(found, known) else None


def use(
    body: Builder, base: Expr, node: ast.Attribute, call: ast.Call | None = None
) -> Expr | None:
    """The value of a property or of a method's call; None if the class has no such member."""
    of_one = partial(_of_one, body, node=node, call=call)
    kind = without_none(base.type)
    kinds = kind.variants if isinstance(kind, UnionType) else (kind,)
    if any(defined(body, one, node.attr) is None for one in kinds):
        if call and isinstance(base.type, UnionType):
            able = [v for v in base.type.variants if defined(body, v, node.attr) is not None]
            if only_in(body, base.type, able, node.attr):
                return none_checks.by_variant(body, base, able, of_one, node.value, node.attr)
        return None
    if kind is not base.type:
        body.fail(Code.NONE, "this may be None here", node.value, "guard it: `if x is not None`")
    if not isinstance(kind, UnionType):
        return eager_operands.after(body, [base], of_one(base))
    return none_checks.by_variant(body, base, kind.variants, of_one, node, node.attr)


def only_in(body: Builder, union: UnionType, able: list[RecordType], name: str) -> bool:
    """True if some variants have an attribute, and reading it of any other raises."""
    others = [one for one in union.variants if one not in able]
    classes = (symbols.class_of(body, one) for one in others)
    inherited = any(hasattr(cls, name) or hasattr(cls, "__getattr__") for cls in classes)
    return bool(able) and not (inherited or any(one.field(name) for one in others))


def _of_one(body: Builder, base: Expr, node: ast.Attribute, call: ast.Call | None) -> Expr:
    found = defined(body, base.type, node.attr)
    if isinstance(found, FunctionType | staticmethod | classmethod) != (call is not None):
        advice = f"write `{ast.unparse(node)}{'' if call else '()'}`"
        body.fail(Code.CALL, f"{node.attr!r} is {'not ' if call else ''}a method", node, advice)
    if isinstance(found, int | str | Enum | tuple | frozenset):
        return body.constant(found, node)
    function = found.fget if isinstance(found, property) else getattr(found, "__func__", found)
    assert function is not None
    name = body.unit.fresh("_receiver")
    receiver = ast.copy_location(ast.Name(name, ast.Load()), node)
    first = [] if isinstance(found, staticmethod) else [receiver]
    made = ast.Call(node, [*first, *(call.args if call else ())], call.keywords if call else [])
    AS_WRITTEN.set(made, call or node)
    made = substitute_for(ast.copy_location(made, call or node), call or node)
    cls = LoadTimeConstant(symbols.class_of(body, base.type))
    body.names[name] = cls if isinstance(found, classmethod) else base
    try:
        return body.inline_value(InlineTarget(function, None, None), made)
    finally:
        del body.names[name]


def with_receiver(call: ast.Call) -> ast.Call:
    """`x.f(a)` with the arguments of `f(x, a)`."""
    assert isinstance(call.func, ast.Attribute)
    args = [call.func.value, *call.args]
    return ast.copy_location(ast.Call(call.func, args, call.keywords), call)


def require_order(body: Builder, kind: RecordType, node: ast.expr) -> None:
    """Refuse `<` of a dataclass that does not compare its fields."""
    options = options_of(symbols.class_of(body, kind))
    if options is None or not options.order:
        advice = "declare it with `@dataclass(frozen=True, order=True)`" if options else ""
        body.fail(Code.TYPE, f"{kind.name} has no order", node, advice)
