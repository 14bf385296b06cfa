"""Questions about the class of a record: `type(x) is C`, `hasattr`, `getattr`."""

from __future__ import annotations

import ast
from collections.abc import Callable
from enum import Enum
from types import NoneType

from ...base.diagnostics import Code
from ...ir.capacity import StringFact
from ...ir.nodes import Apply, Expr, Op
from ...ir.types import BOOL, EnumType, OptionType, Type, UnionType, is_string
from ...ir.unions import INFINITY
from ...syntax import scopes
from ...syntax.templates import located
from ...values.mutable_records import original_class
from ...values.tuples import field_names, is_record_class
from ..analysis import aliases
from ..core import construct, symbols
from ..core.builder import Builder
from ..core.context import LoadTimeConstant, SpecReference
from ..core.typing_rules import describe
from ..dispatch import blocks, hooks
from ..dispatch.tables import FUNCTIONS
from ..values import eager_operands, enumerations

Cases = dict[type, Expr]
"""The classes that a value may have, each with its test."""


@hooks.same_class.register
def same(body: Builder, left: ast.expr, right: ast.expr, node: ast.expr) -> Expr:
    """The test that two expressions give one class."""
    block = blocks.PureBlock(body, node)
    one = _written(block, left)
    other = _written(block, right)
    both = [construct.junction(Op.AND, [one[cls], other[cls]]) for cls in one if cls in other]
    return block.done(construct.junction(Op.OR, both, block.span))


@hooks.class_name.register
def class_name(body: Builder, node: ast.Attribute) -> Expr | None:
    """`type(x).__name__`."""
    body.shape.resolver.capacities.learn(StringFact.BUILT)
    return by_class(body, node.value, lambda cls: body.constant(cls.__name__, node))


@hooks.by_class.register
def by_class(body: Builder, node: ast.expr, use: Callable[[type], Expr]) -> Expr:
    """Apply `use` to the class that `type(x)` gives."""
    block = blocks.PureBlock(body, node)
    (first, _), *others = _written(block, node).items()
    result = use(first)
    for cls, test in others:
        result = block.either(test, use(cls), result)
    return block.done(result)


@hooks.entry_for_class.register
def entry_for_class(body: Builder, node: ast.Subscript) -> Expr | None:
    """`TABLE[type(x)]`, or the same of a display of constants; None for other subscripts."""
    table = symbols.constant_named(body, node.value)
    if isinstance(shown := node.value, ast.Dict):
        keys = [key and getattr(body.meaning(key), "value", None) for key in shown.keys]
        values = [one.value for one in shown.values if isinstance(one, ast.Constant)]
        if len(values) == len(keys) and all(isinstance(key, type) for key in keys):
            table = dict(zip(keys, values, strict=True))
    if type(table) is not dict:
        return None

    def entry(cls: type) -> Expr:
        if cls not in table:
            advice = "add one, or rule the class out with `isinstance`"
            body.fail(Code.TYPE, f"this has no entry for {cls.__name__}", node, advice)
        return body.constant(table[cls], node)

    return by_class(body, node.slice, entry)


@FUNCTIONS.entry(hasattr, getattr)
def _attribute(body: Builder, node: ast.Call, expected: Type | None) -> Expr | None:
    """`hasattr(x, "field")` or `getattr(x, "field", default)`, of records."""
    if not node.args or isinstance(body.meaning(node.args[0]), SpecReference):
        return None
    function = body.called(node)
    defaults = int(function is getattr)
    match node.args:
        case [subject, ast.Constant(str(name)), *rest] if (
            len(rest) <= defaults and not node.keywords
        ):
            pass
        case _:
            advice = "write `x.field`, or keep the values in a dict"
            body.fail(Code.SUBSET, "this takes a record and a literal name", node, advice)
    block = blocks.PureBlock(body, node)
    value = block.let(body.expression(subject))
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
        default = symbols.named(body, block.let(body.expression(default)), node)
    read: ast.expr = ast.Attribute(symbols.named(body, value, node), name, ast.Load())
    if default:
        read = ast.IfExp(symbols.named(body, has, node), read, default) if tests else default
    made = body.expression(located(read, node))
    if aliases.holds_live(made.type) or aliases.may_be_live(made.type):
        advice = f"write `{ast.unparse(subject)}.{name}` under a test with `hasattr`"
        body.fail(Code.ALIAS, "getattr() is for fields that cannot change", node, advice)
    return block.done(made)


def _written(block: blocks.PureBlock, node: ast.expr) -> Cases:
    body = block.body
    if subject := symbols.subject_of(body, node):
        if scopes.is_none(subject):
            return {NoneType: construct.truth(True)}
        return _cases(body, block.let(body.expression(subject)), subject)
    found = body.meaning(node)
    if not (isinstance(found, LoadTimeConstant) and isinstance(found.value, type)):
        advice = f"write `isinstance(x, {ast.unparse(node)})` for a union"
        body.fail(Code.TYPE, f"{ast.unparse(node)} is not a class", node, advice)
    return {original_class(found.value): construct.truth(True)}


def _cases(body: Builder, value: Expr, node: ast.expr) -> Cases:
    kind = value.type
    if isinstance(kind, OptionType):
        absent = Apply(BOOL, Op.IS_NONE, (value,))
        inner = _cases(body, Apply(kind.inner, Op.NARROW, (value,)), node)
        there = construct.negation(absent)
        guarded = {cls: construct.junction(Op.AND, [there, test]) for cls, test in inner.items()}
        return {NoneType: absent, **guarded}
    cases: Cases = {}
    for one in kind.variants if isinstance(kind, UnionType) else (kind,):
        cls = symbols.class_of(body, one)
        if cls is None or one == INFINITY or getattr(one, "spelled", "") in ("plain", "TypedDict"):
            advice = f"write `isinstance({ast.unparse(node)}, ...)`, or test for None"
            body.fail(Code.TYPE, f"a record is needed, this is {describe(kind)}", node, advice)
        test = Apply(BOOL, Op.IS, (value,), name=getattr(one, "name", ""))
        cases[cls] = construct.truth(True) if one is kind else test
    return cases


@FUNCTIONS.entry(type)
def _type(body: Builder, node: ast.Call, expected: Type | None) -> Expr | None:
    if len(node.args) == 1:
        member = body.expression(node.args[0])
        if isinstance(member.type, EnumType) and not is_string(member.type):
            every = enumerations.listed(body, symbols.class_of(body, member.type), node)
            return eager_operands.after(body, [member], every)
    if symbols.subject_of(body, node):
        return hooks.by_class(body, node, lambda cls: body.constant(cls, node))
    return None
