"""The meaning of names in a function, and the author's words for values in messages."""

from __future__ import annotations

import ast
import itertools
import math
import sys
from enum import Flag
from typing import Any, NoReturn

from quorate.support.annotations import annotations_of

from ...base.diagnostics import REDEFINE, Code, DefinitionAdvice
from ...base.origin import LANGUAGE_PACKAGE
from ...declare.records import own_method
from ...ir.nodes import Apply, Const, Expr, Local, Op, Var
from ...ir.types import EnumType, RecordType, Type
from ...ir.walk import parts_of
from ...schema.tables import SpecFeature
from ...syntax.scopes import assigned_names, own_statements
from ...syntax.templates import root_of
from ...values.mutable_records import original_class
from .alias_facts import ITEM, LocalRoot, Position
from .builder import Builder
from .context import CrossRoundAnalysis, FloatFormula, LoadTimeConstant, SpecReference
from .typing_rules import describe, is_table, typed_dict


def require_known(body: Builder, node: ast.expr) -> None:
    """Refuse a name that nothing has, as that of a function."""
    match node:
        case ast.Name(id=name) if name not in assigned_names(body.node):
            if body.meaning(node) is None:
                refuse_unknown(body, node)


def refuse_unknown(body: Builder, node: ast.Name) -> NoReturn:
    """A name that nothing has; of the language's own, the import is what is missing."""
    known = node.id in sys.modules[LANGUAGE_PACKAGE].__all__
    advice = f"import it: `from quorate.language import {node.id}`" if known else ""
    body.fail(Code.NAME, f"the name {node.id!r} is not known", node, advice)


def label_for(body: Builder, expr: Expr, node: ast.expr) -> str:
    """`label_of`, or the author's text where that would be a name which the compiler made up."""
    root = expr
    while isinstance(root, Apply) and root.op in (Op.GET, Op.AT):
        root = root.args[0]
    label = label_of(body, expr)
    if isinstance(root, Local):
        stem = body.shown(root.name)
        codes = (one.__code__ for one in body.calls)
        named = any({stem, root.name} & {*one.co_varnames, *one.co_cellvars} for one in codes)
    else:
        named = label[:1].isalpha()
    return label if named else body.quoted(node)


def label_of(body: Builder, expr: Expr) -> str:
    """The name of a collection in trap messages: its variable, plus `[]` for a map entry."""
    match expr:
        case Apply(_, Op.GET | Op.AT as op, (inner, *_)):
            return label_of(body, inner) + ("[]" if op is Op.GET else "[.]")
        case Apply(_, Op.FIELD) | Var():
            return expr.name
        case Local():
            return body.shown(expr.name)
    return ""


def described(value: Expr) -> str:
    """The type of a value in a message. A bare None has that of an optional bool in the IR."""
    match value:
        case Const(value=None):
            return "None"
        case Apply(op=Op.SEQ | Op.SET, args=items) if {*map(described, items)} == {"None"}:
            return "list[None]" if value.op is Op.SEQ else "set[None]"
    return describe(value.type)


def untyped_field(body: Builder, *values: Expr) -> str:
    """Advice if an operand is a `namedtuple` without types, or a field of one; else empty."""
    for part in (one for value in values for one in parts_of(value) if isinstance(one, Expr)):
        kind = getattr(part.type, "inner", part.type)
        if type(kind) is not RecordType or kind.spelled != "NamedTuple":
            continue
        cls = body.shape.resolver.records.get(kind.name)
        if cls and not any(map(annotations_of, cls.__mro__)):
            fields = "; ".join(f"{name}: ..." for name, _ in kind.fields)
            return DefinitionAdvice(
                f"{REDEFINE}{kind.name} to `class {kind.name}(NamedTuple): {fields}`, with types"
            )
    return ""


def declines(body: Builder, node: ast.expr) -> bool:
    """True for `NotImplemented`, which may stand where the types rule it out."""
    return isinstance(node, ast.Name) and constant_value(body, node) is NotImplemented


def constant_named(body: Builder, node: ast.expr) -> Any:
    """The constant collection or record that an expression names; None for anything else."""
    if type(node) not in (ast.Name, ast.Attribute):
        return None
    found = body.meaning(node)
    value = found.value if isinstance(found, LoadTimeConstant) else None
    match node:
        case ast.Attribute(ast.Name(owner), name) if name not in body.shape.variables:
            if isinstance(body.names.get(owner), SpecReference):
                value = body.shape.constant(name)
                value = None if name in body.shape.parameters else value
    return value if value is not None and is_table(value) else None


class _GeneratedNames(set[str], CrossRoundAnalysis):
    """The names that `named` has made up."""


def is_stand_in(body: Builder, name: str) -> bool:
    """True for a name that stands for a translated value."""
    return name in body.unit[_GeneratedNames]


def named(body: Builder, value: Expr, at: ast.AST) -> ast.Name:
    """Syntax that stands for a translated value."""
    name = f"_{body.unit.fresh('given')}_"
    body.names[name] = value
    body.unit[_GeneratedNames].add(name)
    return ast.copy_location(ast.Name(name, ast.Load()), at)


def class_of(body: Builder, kind: Type) -> Any:
    """The class of a record or an enumeration; None for other types."""
    if isinstance(kind, RecordType):
        return original_class(body.shape.resolver.records.get(kind.name))
    return body.shape.resolver.enums.get(kind.name) if isinstance(kind, EnumType) else None


def position(body: Builder, node: ast.expr) -> Position:
    """The root and the steps of a path, as `aliases` writes them. Empty for other syntax."""
    match node:
        case ast.Name() if isinstance(found := body.names.get(node.id), Local):
            return (LocalRoot(found.name),)
        case ast.Attribute(ast.Name(name)) if isinstance(body.names.get(name), SpecReference):
            return (node.attr,)
        case ast.Subscript() | ast.Attribute() if outer := position(body, node.value):
            return *outer, getattr(node, "attr", ITEM)
    return ()


# The default `while_limit`, and the one for loops that choose, which are written out.
WHILE_LIMIT = 32
CHOOSING_LIMIT = 6

MOST_ROUNDS = 5_000
"""The largest `while_limit`."""


def limit_of(
    body: Builder, node: ast.expr, usual: int, name: str = "while_limit", most: int = MOST_ROUNDS
) -> int:
    """The `while_limit` of the spec, or another limit that its class may set."""
    shape = body.shape
    limit = shape.parameters.get(name, getattr(shape.spec, name, usual))
    if name in shape.variables or type(limit) is not int or not 0 < limit <= most:
        message = f"{name} must be a constant from 1 to {most:,}"
        advice = f"write `{name} = {min(200, most // 2)}` in the class, without a type"
        body.fail(Code.DECLARATION, message, node, advice)
    return limit


def subject_of(body: Builder, node: ast.expr) -> ast.expr | None:
    """The `x` of `type(x)` or `x.__class__`."""
    match node:
        case ast.Attribute(subject, "__class__"):
            return subject
        case ast.Call(_, [subject], []) if body.is_call_of(node, type):
            return subject
    return None


def is_flag(body: Builder, value: Expr) -> bool:
    """True for a combination of flags."""
    kind = value.type
    enums = body.shape.resolver.enums
    return isinstance(kind, EnumType) and issubclass(enums.get(kind.name, str), Flag)


def endless_function(body: Builder, node: ast.expr) -> Any:
    """`count`, `cycle` or `repeat` for a call that makes an endless iterator, else None."""
    if not isinstance(node, ast.Call):
        return None
    found = getattr(body.meaning(node.func), "value", None)
    if found is itertools.repeat and len(node.args) + len(node.keywords) == 1:
        return found
    return found if found is itertools.count or found is itertools.cycle else None


def infinity_sign(body: Builder, node: ast.AST) -> int:
    """1 or -1 for an infinite constant, else 0."""
    match node:
        case ast.UnaryOp(ast.USub(), operand):
            return -infinity_sign(body, operand)
        case ast.Call(_, [ast.Constant(text)], []) if body.is_call_of(node, float):
            return {"inf": 1, "-inf": -1}.get(str(text), 0)
        case ast.Name() | ast.Attribute():
            value = getattr(body.meaning(node), "value", None)
            return {math.inf: 1, -math.inf: -1}.get(value, 0) if type(value) is float else 0
    return 0


def special_method(body: Builder, kind: Type, name: str) -> Any:
    """The author's special method of a record; None if it has none."""
    if type(kind) is not RecordType or SpecFeature.SPECIAL not in body.shape.resolver.features:
        return None
    return own_method(class_of(body, kind), name)


REAL = math.sqrt, math.log, math.log2, math.log10, math.exp, math.copysign, math.hypot, math.pow
_AVERAGES = "mean", "fmean", "median"  # by name, because `statistics` is slow to import
_ARITHMETIC = ast.Add, ast.Sub, ast.Mult, ast.Mod, ast.Div, ast.FloorDiv, ast.Pow
_SELECTING = abs, min, max


def constant_value(body: Builder, node: ast.expr) -> Any:
    """The Python object that a literal or a constant stands for, or None."""
    match node:
        case ast.Constant(value):
            return value
        case ast.Attribute(ast.Name(owner), name) if type(body.names.get(owner)) is SpecReference:
            shape = body.shape
            declared = name in shape.variables or name in shape.parameters
            return None if declared else getattr(shape.spec, name, None)
    return getattr(body.meaning(node), "value", None)


def is_real(body: Builder, node: ast.expr) -> bool:
    """True for an expression that may have a fraction."""
    match node:
        case ast.BinOp(left, op, right) if isinstance(op, _ARITHMETIC):
            return type(op) is ast.Div or is_real(body, left) or is_real(body, right)
        case ast.UnaryOp(ast.USub(), operand):
            return is_real(body, operand)
        case ast.Call(name, args, []):
            if (function := constant_value(body, name)) in _SELECTING:
                return any(is_real(body, one) for one in args)
            averages = getattr(function, "__module__", "") == "statistics"
            return function in REAL or (averages and getattr(function, "__name__", "") in _AVERAGES)
    value = constant_value(body, node)
    return type(value) is FloatFormula or (type(value) is float and math.isfinite(value))


def is_quotient(body: Builder, node: ast.expr) -> bool:
    """True for `a / b` of ints."""
    match node:
        case ast.BinOp(left, ast.Div(), right):
            return not (is_real(body, left) or is_real(body, right))
    return False


def in_state(body: Builder, node: ast.expr) -> bool:
    """True for a path that starts at the spec."""
    return isinstance(body.names.get(getattr(root_of(node), "id", "")), SpecReference)


def whiles(body: Builder, node: ast.Call | ast.For) -> list[ast.While]:
    """The `while` loops around a node."""
    loops = (one for one in own_statements(body.node) if isinstance(one, ast.While))
    return [one for one in loops if one.lineno <= node.lineno <= (one.end_lineno or 0)]


def has_typed_dicts(body: Builder) -> bool:
    """True if the spec has met a TypedDict so far."""
    return any(map(typed_dict, body.shape.resolver.record_types.values()))
