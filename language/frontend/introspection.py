"""Questions about the class of a record: `type(x) is C`, `hasattr`, `getattr`."""

from __future__ import annotations

import ast
from collections.abc import Callable
from enum import Enum, EnumMeta
from types import NoneType
from typing import cast

from ..base.diagnostics import Code
from ..evaluation.traps import NO_METHOD
from ..ir.capacity import BUILDS
from ..ir.nodes import Apply, Expr, Op
from ..ir.types import BOOL, EnumType, IntType, OptionType, Type, UnionType, is_string, is_tuple
from ..ir.unions import INFINITY
from ..runtime.mutable import original
from ..values.tuples import field_names, is_record_class
from . import aliases, construct, expressions, lowering, members, tables
from .context import Body, Constant
from .dispatch import KnownName
from .syntax import located
from .typing_rules import describe

Cases = dict[type, Expr]
"""The classes that a value may have, each with its test."""


def subject_of(body: Body, node: ast.expr) -> ast.expr | None:
    """The `x` of `type(x)` or `x.__class__`."""
    match node:
        case ast.Attribute(subject, "__class__"):
            return subject
        case ast.Call(function, [subject], []):
            found = expressions.meaning(body, function)
            return subject if isinstance(found, Constant) and found.value is type else None
    return None


def same(body: Body, left: ast.expr, right: ast.expr, node: ast.expr) -> Expr:
    """The test that two expressions give one class."""
    block = lowering.Block(body, node)
    one, other = _written(block, left), _written(block, right)
    both = [construct.junction(Op.AND, [one[cls], other[cls]]) for cls in one if cls in other]
    return block.done(construct.junction(Op.OR, both, block.span))


def class_name(body: Body, node: ast.Attribute) -> Expr | None:
    """`type(x).__name__`; None for the name of anything else."""
    if subject_of(body, node.value) is None:
        return None
    body.shape.resolver.rooms.learn(BUILDS)
    return by_class(body, node.value, lambda cls: expressions.constant(body, cls.__name__, node))


def by_class(body: Body, node: ast.expr, use: Callable[[type], Expr]) -> Expr:
    """Apply `use` to the class that `type(x)` gives."""
    block = lowering.Block(body, node)
    (first, _), *others = _written(block, node).items()
    result = use(first)
    for cls, test in others:
        result = block.either(test, use(cls), result)
    return block.done(result)


def entry_for_class(body: Body, node: ast.Subscript) -> Expr | None:
    """`TABLE[type(x)]`, or the same of a display of constants; None for other subscripts."""
    if subject_of(body, node.slice) is None:
        return None
    table = tables.named(body, node.value)
    if isinstance(shown := node.value, ast.Dict):
        keys = [
            key and getattr(expressions.meaning(body, key), "value", None) for key in shown.keys
        ]
        values = [one.value for one in shown.values if isinstance(one, ast.Constant)]
        if len(values) == len(keys) and all(isinstance(key, type) for key in keys):
            table = dict(zip(keys, values, strict=True))
    if type(table) is not dict:
        return None

    def entry(cls: type) -> Expr:
        if cls not in table:
            advice = "add one, or rule the class out with `isinstance`"
            body.fail(Code.TYPE, f"this has no entry for {cls.__name__}", node, advice)
        return expressions.constant(body, table[cls], node)

    return by_class(body, node.slice, entry)


def known_name(body: Body, node: KnownName, _: Type | None) -> Expr:
    """The name of a method for `getattr`."""
    block = lowering.Block(body, node)
    text = block.let(expressions.expression(body, node.value))
    tests = [block.equal(text, expressions.constant(body, one, node)) for one in node.names]
    block.require(construct.junction(Op.OR, tests), NO_METHOD)
    return block.done(text)


def attribute(body: Body, function: object, node: ast.Call) -> Expr:
    """`hasattr(x, "field")` or `getattr(x, "field", default)`, of records."""
    match node.args:
        case [subject, ast.Constant(str(name)), *rest] if not node.keywords and len(rest) <= (
            function is getattr
        ):
            pass
        case _:
            advice = "write `x.field`, or keep the values in a dict"
            body.fail(Code.SUBSET, "this takes a record and a literal name", node, advice)
    block = lowering.Block(body, node)
    value = block.let(expressions.expression(body, subject))
    tests = []
    for cls, test in _cases(body, value, subject).items():
        if is_record_class(cls) and name in field_names(cls):
            tests.append(test)
        elif hasattr(cls, name) or hasattr(cls, "__getattr__") or issubclass(cls, Enum):
            advice = f"write `isinstance({ast.unparse(subject)}, {cls.__name__})`"
            body.fail(Code.SUBSET, f"{name!r} is not a field of {cls.__name__}", node, advice)
    has = construct.junction(Op.OR, tests, block.span)
    if function is hasattr:
        return block.done(has)
    default = rest[0] if rest else None
    if default and not isinstance(default, ast.Constant):
        default = lowering.named(body, block.let(expressions.expression(body, default)), node)
    read: ast.expr = ast.Attribute(lowering.named(body, value, node), name, ast.Load())
    if default:
        read = ast.IfExp(lowering.named(body, has, node), read, default) if tests else default
    made = expressions.expression(body, located(read, node))
    if aliases.holds_live(made.type) or aliases.may_be_live(made.type):
        advice = f"write `{ast.unparse(subject)}.{name}` under a test with `hasattr`"
        body.fail(Code.ALIAS, "getattr() is for fields that cannot change", node, advice)
    return block.done(made)


def _written(block: lowering.Block, node: ast.expr) -> Cases:
    body = block.body
    if subject := subject_of(body, node):
        if expressions.is_none(subject):
            return {NoneType: construct.truth(True)}
        return _cases(body, block.let(expressions.expression(body, subject)), subject)
    found = expressions.meaning(body, node)
    if not (isinstance(found, Constant) and isinstance(found.value, type)):
        advice = f"write `isinstance(x, {ast.unparse(node)})` for a union"
        body.fail(Code.TYPE, f"{ast.unparse(node)} is not a class", node, advice)
    return {original(found.value): construct.truth(True)}


def _cases(body: Body, value: Expr, node: ast.expr) -> Cases:
    kind = value.type
    if isinstance(kind, OptionType):
        absent = Apply(BOOL, Op.IS_NONE, (value,))
        inner = _cases(body, Apply(kind.inner, Op.NARROW, (value,)), node)
        there = construct.negation(absent)
        guarded = {cls: construct.junction(Op.AND, [there, test]) for cls, test in inner.items()}
        return {NoneType: absent, **guarded}
    cases: Cases = {}
    for one in kind.variants if isinstance(kind, UnionType) else (kind,):
        cls = members.class_of(body, one)
        if cls is None or one == INFINITY or getattr(one, "spelled", "") in ("plain", "TypedDict"):
            advice = f"write `isinstance({ast.unparse(node)}, ...)`, or test for None"
            body.fail(Code.TYPE, f"a record is needed, this is {describe(kind)}", node, advice)
        test = Apply(BOOL, Op.IS, (value,), name=getattr(one, "name", ""))
        cases[cls] = construct.truth(True) if one is kind else test
    return cases


def is_instance(body: Body, kind: Type, node: ast.expr) -> bool | None:
    """`isinstance` of a value other than None, if its type decides. None for unions and records."""
    kind = kind.inner if isinstance(kind, OptionType) else kind
    own: type | None = None
    if is_tuple(kind) and not aliases.may_be_live(kind):
        own = tuple
    elif is_string(kind):
        own = str
    elif isinstance(kind, EnumType):
        own = members.class_of(body, kind)
    elif isinstance(kind, IntType):
        own = int
    named = [
        getattr(expressions.meaning(body, one), "value", None)
        for one in getattr(node, "elts", [node])
    ]
    plain = (int, str, tuple, list, set, frozenset, dict)
    if (
        own
        and all(one in plain or isinstance(one, EnumMeta) for one in named)
        and not (own in (int, str) and any(isinstance(one, EnumMeta) for one in named))
    ):
        return issubclass(own, cast(tuple[type, ...], tuple(named)))
    if any(one in (*plain[2:], bool) for one in named):
        message = f"isinstance() cannot test {describe(kind)} for `{ast.unparse(node)}`"
        advice = "a value has its declared type: write `x is not None`, or name a record's class"
        body.fail(Code.TYPE, message, node, advice)
    return None
