"""Records that can change: their fields as places, and the keys and displays of a TypedDict."""

from __future__ import annotations

import ast
from collections.abc import Mapping
from dataclasses import replace
from itertools import combinations
from typing import Any

from ...base.diagnostics import Code
from ...ir.nodes import Apply, Const, Expr, Key, Op, Path
from ...ir.types import (
    INT,
    DictType,
    IntType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
    is_mutable,
    is_string,
)
from ...schema.tables import Feature
from ...values.mutable_records import FrozenEntries, unnamed_entries
from ..core import construct
from ..core.builder import Builder
from ..core.typing_rules import describe, is_blank, join
from . import eager


def key_of(body: Builder, kind: RecordType, node: ast.expr) -> str:
    """The field that a key of a TypedDict names."""
    key = body.expression(node)
    if not (
        isinstance(key, Const)
        and key == construct.string(str(key.value), None)
        and kind.field(str(key.value))
    ):
        advice = f"write one of {', '.join(repr(name) for name, _ in kind.fields)}"
        body.fail(Code.TYPE, f"this is not a constant key of {kind.name}", node, advice)
    return str(key.value)


def entry(body: Builder, whole: Expr, node: ast.Subscript) -> Expr:
    """`whole["key"]`."""
    assert isinstance(whole.type, RecordType)
    name = key_of(body, whole.type, node.slice)
    return Apply(dict(whole.type.fields)[name], Op.FIELD, (whole,), name, span=body.span(node))


def display(body: Builder, node: ast.Dict, kind: RecordType) -> Expr:
    """`{"key": value}` where a TypedDict is expected."""
    names = [key and key_of(body, kind, key) for key in node.keys]
    if len(names) != len(kind.fields) or set(names) != set(dict(kind.fields)):
        advice = f"write `{{{', '.join(f'{name!r}: ...' for name, _ in kind.fields)}}}`"
        body.fail(Code.TYPE, f"a {kind.name} needs each of its keys once", node, advice)
    given = dict(zip(names, node.values, strict=True))
    args = (body.expression(given[n], k, f"{kind.name}.{n}") for n, k in kind.fields)
    return Apply(kind, Op.RECORD, tuple(args), span=body.span(node))


def inferred(body: Builder, entries: Mapping[Any, Type]) -> RecordType | None:
    """A TypedDict for a dict whose keys are names, if its values have no common type."""
    if not all(
        type(key) is str and key.isidentifier() and not hasattr(FrozenEntries, key)
        for key in entries
    ):
        return None
    if all(join(*pair) for pair in combinations(entries.values(), 2)):
        return None
    resolver = body.shape.resolver

    def widened(kind: Type) -> Type:
        if is_blank(kind):
            return kind
        if isinstance(kind, OptionType):
            return OptionType(widened(kind.inner))
        if isinstance(kind, SeqType | SetType):
            make = resolver.list_of if isinstance(kind, SeqType) else resolver.set_of
            return replace(
                make(widened(kind.element)),
                spelled=kind.spelled or ("list" if isinstance(kind, SeqType) else "set"),
            )
        return (
            resolver.resolve(str) if is_string(kind) else INT if isinstance(kind, IntType) else kind
        )

    keys = tuple(sorted(entries))
    own, name = tuple((key, widened(entries[key])) for key in keys), "_".join(("dict_of", *keys))
    while (
        known := resolver.record_types.setdefault(name, RecordType(name, own, "TypedDict"))
    ).fields != own:
        name += "_"
    resolver.records[name] = unnamed_entries(name, keys)
    resolver.features.add(Feature.DICTS)
    return known


def optional_entry(body: Builder, whole: Expr, node: ast.Call) -> Expr:
    """`whole.get("key")`, perhaps with a default. The key is one of those that are always there."""
    if len(node.args) not in (1, 2) or node.keywords:
        body.fail(Code.CALL, "get() takes a key, and perhaps a default", node)
    found = entry(
        body, whole, ast.copy_location(ast.Subscript(node, node.args[0], ast.Load()), node)
    )
    return eager.after(body, [body.expression_hinted(one, None) for one in node.args[1:]], found)


def place(body: Builder, outer: Path, target: ast.Attribute | ast.Subscript) -> Path:
    """The place of a field. `dict_encoding.py` turns a store there into one of the whole record."""
    read = body.translate(target, None)
    kind = body.expression(target.value).type
    if not (isinstance(kind, RecordType) and is_mutable(kind)):
        whole, name = ast.unparse(target.value), getattr(target, "attr", "field")
        advice = f"build another one: `{whole} = dataclasses.replace({whole}, {name}=...)`"
        if getattr(kind, "spelled", "") == "NamedTuple":
            advice = f"build another one: `{whole} = {whole}._replace({name}=...)`"
        if isinstance(kind, UnionType) and is_mutable(kind):
            advice = "test for its class first: match, or isinstance"
        body.fail(Code.EFFECT, f"a field of {describe(kind)} cannot be changed", target, advice)
    name = _name(body, kind, target)
    step = Key(construct.string(name, None), record=kind.name)
    return Path(outer.var, (*outer.steps, step), read.type, body.span(target))


def _name(body: Builder, kind: RecordType, target: ast.Attribute | ast.Subscript) -> str:
    name = target.attr if isinstance(target, ast.Attribute) else key_of(body, kind, target.slice)
    if kind.field(name) is None:
        body.fail(Code.EFFECT, f"{name!r} is not a field of {kind.name}", target)
    return name


def replaced(body: Builder, whole: Expr, target: ast.Attribute | ast.Subscript, part: Expr) -> Expr:
    """A record with another value in the field that a target names."""
    kind = whole.type
    assert isinstance(kind, RecordType)
    name = _name(body, kind, target)
    args = tuple(
        body.coerce(part, inner, target, f"{kind.name}.{own}") if own == name else old
        for (own, inner), old in zip(kind.fields, construct.fields_of(whole), strict=True)
    )
    return Apply(kind, Op.RECORD, args, span=body.span(target))


def require_hashable(body: Builder, kind: Type, node: ast.expr) -> None:
    """Refuse a set of records that can change, or a dict with such keys."""
    if isinstance(kind, SetType | DictType):
        key = kind.element if isinstance(kind, SetType) else kind.key
        if is_mutable(key):
            advice = "declare it with `@dataclass(frozen=True)`"
            body.fail(Code.TYPE, f"a {describe(key)} can change, so it has no hash", node, advice)


def advice_on_change(name: str, kind: Type) -> str:
    """Advice for a local record that cannot be changed; empty for other values."""
    if is_mutable(kind):
        return f"keep its key, and take it from the state: `{name} = self.records[key]`, say"
    if type(kind) is not RecordType:
        return ""
    if not name.isidentifier():
        return "give it a name, and build another value from that"
    made = {"NamedTuple": f"{name}._replace(field=...)"}.get(
        kind.spelled, f"replace({name}, field=...)"
    )
    return f"build another value: `{name} = {'(...)' if kind.name == 'tuple' else made}`"
