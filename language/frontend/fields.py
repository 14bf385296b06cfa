"""Records that can change: their fields as places, and the keys and displays of a TypedDict."""

from __future__ import annotations

import ast
from collections.abc import Mapping
from dataclasses import replace
from itertools import combinations
from typing import Any

from ..base.diagnostics import Code
from ..ir import dicts
from ..ir.nodes import Apply, Const, Expr, Key, Op, Path
from ..ir.types import (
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
from ..runtime.mutable import FrozenEntries, unnamed_entries
from . import eager, expressions, texts, tuples
from .context import Body, SpecObject
from .effects import CHANGING, own_effects, record_methods
from .scopes import assigned_in
from .typing_rules import describe, is_blank, join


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


def inferred(body: Body, entries: Mapping[Any, Type]) -> RecordType | None:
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
    resolver.features.add("dict")
    return known


def stored(body: Body, value: Expr, target: Type, node: ast.expr) -> Expr:
    """A dict with fixed keys, copied into a plain dict or another TypedDict with these keys."""
    from . import sharing
    from .dict_making import with_item

    own, wanted = typed_dict(value.type), typed_dict(target)
    if (
        own
        and isinstance(plain := getattr(target, "inner", target), DictType)
        and plain.family == "dict"
    ):
        made = dicts.empty(plain)
        for (name, _), part in zip(own.fields, tuples.parts(value), strict=True):
            made = with_item(body, made, texts.literal(name, None), part, node)
        return sharing.converted(body, value, made, plain, node)
    if (
        not (own and wanted)
        or own == wanted
        or dict(own.fields).keys() != dict(wanted.fields).keys()
    ):
        return value
    pairs = zip(tuples.parts(value), wanted.fields, strict=True)
    args = (
        expressions.coerce(body, one, kind, node, f"{wanted.name}.{name}")
        for one, (name, kind) in pairs
    )
    made = Apply(wanted, Op.RECORD, tuple(args), span=value.span)
    return sharing.converted(body, value, made, wanted, node)


def optional_entry(body: Body, whole: Expr, node: ast.Call) -> Expr:
    """`whole.get("key")`, perhaps with a default. The key is one of those that are always there."""
    if len(node.args) not in (1, 2) or node.keywords:
        body.fail(Code.CALL, "get() takes a key, and perhaps a default", node)
    found = entry(
        body, whole, ast.copy_location(ast.Subscript(node, node.args[0], ast.Load()), node)
    )
    return eager.after(
        body, [expressions.expression_hinted(body, one, None) for one in node.args[1:]], found
    )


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
    name = _name(body, kind, target)
    step = Key(texts.literal(name, None), record=kind.name)
    return Path(outer.var, (*outer.steps, step), read.type, body.span(target))


def _name(body: Body, kind: RecordType, target: ast.Attribute | ast.Subscript) -> str:
    name = target.attr if isinstance(target, ast.Attribute) else key_of(body, kind, target.slice)
    if kind.field(name) is None:
        body.fail(Code.EFFECT, f"{name!r} is not a field of {kind.name}", target)
    return name


def replaced(body: Body, whole: Expr, target: ast.Attribute | ast.Subscript, part: Expr) -> Expr:
    """A record with another value in the field that a target names."""
    kind = whole.type
    assert isinstance(kind, RecordType)
    name = _name(body, kind, target)
    args = tuple(
        expressions.coerce(body, part, inner, target, f"{kind.name}.{own}") if own == name else old
        for (own, inner), old in zip(kind.fields, tuples.parts(whole), strict=True)
    )
    return Apply(kind, Op.RECORD, args, span=body.span(target))


def kept_narrowing(body: Body, where: Path) -> dict[str, Type]:
    """The narrowings that survive a store in or below a field: those that read other fields."""
    keys = [step.key for step in where.steps if isinstance(step, Key) and step.record]
    if not keys or not isinstance(keys[-1], Const):
        return {}
    changed = keys[-1].value
    found = ((key, kind, _fields_read(body, key)) for key, kind in body.narrowed.items())
    return {key: kind for key, kind, read in found if read is not None and changed not in read}


def survives(body: Body, key: str, loop: ast.For) -> bool:
    """True for the narrowing of `local.field`, if a loop assigns to no field of that name."""
    name, _, field = key.partition(".")
    if not isinstance(body.names.get(name), Expr) or _fields_read(body, key) != {field}:
        return False
    for node in ast.walk(loop):
        match node:
            case ast.Attribute(attr=stored, ctx=ast.Store()) if stored == field:
                return False
            case ast.Call() if own_effects(body, node):
                method = getattr(node.func, "attr", "")
                if (
                    method not in CHANGING
                    or hasattr(body.shape.spec, method)
                    or record_methods(body, method)
                ):
                    return False
    return name not in assigned_in([loop])


def _fields_read(body: Body, key: str) -> set[object] | None:
    """The fields that a narrowed path reads; None if its text does not show them all."""
    tree = ast.parse(key, mode="eval").body
    classes = body.shape.spec, *body.shape.resolver.records.values()
    found: set[object] = set()
    for node in ast.walk(tree):
        match node:
            case ast.Attribute(attr=name):
                if any(isinstance(getattr(cls, name, None), property) for cls in classes):
                    return None
                found.add(name)
            case ast.Subscript(ast.Attribute(ast.Name(root), name)) if isinstance(
                body.names.get(root), SpecObject
            ):
                if name not in body.shape.variables or typed_dict(body.shape.variables[name].type):
                    return None
            case ast.Subscript() | ast.Call():
                return None
    return found


def require_hashable(body: Body, kind: Type, node: ast.expr) -> None:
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
