"""Records that can change: their fields as places, and the keys and displays of a TypedDict."""

from __future__ import annotations

import ast

from ...base.diagnostics import Code
from ...ir.nodes import Apply, Const, Expr, Key, Op, Path
from ...ir.types import DictType, RecordType, SetType, Type, UnionType, is_mutable
from ..core import construct
from ..core.builder import Builder
from ..core.typing_rules import describe
from . import eager_operands


def key_of(body: Builder, kind: RecordType, node: ast.expr) -> str:
    """The field that a key of a TypedDict names."""
    key = body.expression(node)
    name = str(key.value) if isinstance(key, Const) else ""
    if key != construct.string(name, None) or not kind.field(name):
        advice = f"write one of {', '.join(repr(name) for name, _ in kind.fields)}"
        body.fail(Code.TYPE, f"this is not a constant key of {kind.name}", node, advice)
    return name


def entry(body: Builder, whole: Expr, node: ast.Subscript) -> Expr:
    """`whole["key"]`."""
    assert isinstance(whole.type, RecordType)
    name = key_of(body, whole.type, node.slice)
    return Apply(dict(whole.type.fields)[name], Op.FIELD, (whole,), name, span=body.span(node))


def optional_entry(body: Builder, whole: Expr, node: ast.Call) -> Expr:
    """`whole.get("key")`, perhaps with a default. The key is one of those that are always there."""
    if len(node.args) not in (1, 2) or node.keywords:
        body.fail(Code.CALL, "get() takes a key, and perhaps a default", node)
    read = ast.copy_location(ast.Subscript(node, node.args[0], ast.Load()), node)
    found = entry(body, whole, read)
    defaults = [body.expression_hinted(one, None) for one in node.args[1:]]
    return eager_operands.after(body, defaults, found)


def place(body: Builder, outer: Path, target: ast.Attribute | ast.Subscript) -> Path:
    """The place of a field. `dict_encoding.py` turns a store there into one of the whole record."""
    read = body.translate(target, None)
    kind = body.expression(target.value).type
    if not (isinstance(kind, RecordType) and is_mutable(kind)):
        whole = ast.unparse(target.value)
        name = getattr(target, "attr", "field")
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
    named = kind.spelled == "NamedTuple"
    made = f"{name}._replace(field=...)" if named else f"replace({name}, field=...)"
    return f"build another value: `{name} = {'(...)' if kind.name == 'tuple' else made}`"
