"""Records that can change: their fields as places, and the keys and displays of a TypedDict."""

from __future__ import annotations

import ast

from ..diagnostics import Code
from ..ir.nodes import Apply, Const, Expr, Key, Op, Path
from ..ir.types import OptionType, RecordType, Type, UnionType, is_mutable
from . import expressions, texts
from .context import Body
from .typing_rules import describe


def typed_dict(kind: Type | None) -> RecordType | None:
    """The TypedDict that a type is, or is an option of."""
    kind = kind.inner if isinstance(kind, OptionType) else kind
    return kind if isinstance(kind, RecordType) and kind.spelled == "TypedDict" else None


def key_of(body: Body, kind: RecordType, node: ast.expr) -> str:
    """The field that a key of a TypedDict names."""
    key = expressions.expression(body, node)
    if not (
        isinstance(key, Const)
        and key == texts.literal(str(key.value), None)
        and kind.field(str(key.value))
    ):
        advice = f"write one of {', '.join(repr(name) for name, _ in kind.fields)}"
        body.fail(Code.TYPE, f"this is not a constant key of {kind.name}", node, advice)
    return str(key.value)


def entry(body: Body, whole: Expr, node: ast.Subscript) -> Expr:
    """`whole["key"]`."""
    assert isinstance(whole.type, RecordType)
    name = key_of(body, whole.type, node.slice)
    return Apply(dict(whole.type.fields)[name], Op.FIELD, (whole,), name, span=body.span(node))


def display(body: Body, node: ast.Dict, kind: RecordType) -> Expr:
    """`{"key": value}` where a TypedDict is expected."""
    names = [key and key_of(body, kind, key) for key in node.keys]
    if len(names) != len(kind.fields) or set(names) != set(dict(kind.fields)):
        advice = f"write `{{{', '.join(f'{name!r}: ...' for name, _ in kind.fields)}}}`"
        body.fail(Code.TYPE, f"a {kind.name} needs each of its keys once", node, advice)
    given = dict(zip(names, node.values, strict=True))
    args = (expressions.expression(body, given[n], k, f"{kind.name}.{n}") for n, k in kind.fields)
    return Apply(kind, Op.RECORD, tuple(args), span=body.span(node))


def place(body: Body, outer: Path, target: ast.Attribute | ast.Subscript) -> Path:
    """The place of a field. `dict_encoding.py` turns a store there into one of the whole record."""
    read = expressions.translate(body, target, None)
    kind = expressions.expression(body, target.value).type
    if not (isinstance(kind, RecordType) and is_mutable(kind)):
        whole, name = ast.unparse(target.value), getattr(target, "attr", "field")
        advice = f"build another one: `{whole} = dataclasses.replace({whole}, {name}=...)`"
        if getattr(kind, "spelled", "") == "NamedTuple":
            advice = f"build another one: `{whole} = {whole}._replace({name}=...)`"
        if isinstance(kind, UnionType) and is_mutable(kind):
            advice = "test for its class first: match, or isinstance"
        body.fail(Code.EFFECT, f"a field of {describe(kind)} cannot be changed", target, advice)
    name = target.attr if isinstance(target, ast.Attribute) else key_of(body, kind, target.slice)
    if kind.field(name) is None:
        body.fail(Code.EFFECT, f"{name!r} is not a field of {kind.name}", target)
    step = Key(texts.literal(name, None), record=kind.name)
    return Path(outer.var, (*outer.steps, step), read.type, body.span(target))
