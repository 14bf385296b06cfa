"""Dicts whose keys are known from the source: `**fields`, a TypedDict, `asdict(record)`.

Where one is copied or follows `**`, its entries are written out.
"""

from __future__ import annotations

import ast
import dataclasses

from ...declare.records import has_identity
from ...declare.strings import named_strings
from ...ir.capacity import Strings
from ...ir.nodes import Expr
from ...ir.types import RecordType
from ...ir.walk import inner_types
from ...syntax.templates import edited, located, noted
from ..analysis.effects import effects_of
from ..core import meanings
from ..core.builder import Builder
from ..core.context import Keywords
from ..core.typing_rules import typed_dict
from . import texts


def _record(body: Builder, node: ast.expr) -> RecordType | None:
    """The type of a path that leads to a record."""
    if not isinstance(node, ast.Name | ast.Attribute | ast.Subscript):
        return None
    if not isinstance(body.meaning(node), Expr | None):
        return None
    kind = body.peek(node).type
    kind = getattr(kind, "inner", kind)
    return kind if type(kind) is RecordType else None


def _function(body: Builder, node: ast.Call) -> object:
    return getattr(body.meaning(node.func), "value", None)


def _attributes(body: Builder, whole: ast.expr, *, named_tuple: bool) -> dict[str, ast.expr] | None:
    """The fields of a record that holds neither collections nor records, which `asdict` copies."""
    kind = _record(body, whole)
    if kind is None or kind.spelled not in (
        ("NamedTuple",) if named_tuple else ("dataclass", "mutable")
    ):
        return None
    if has_identity(body.shape.resolver.records[kind.name]):  # It may be a plain class.
        return None
    if any(
        inner_types(getattr(one, "inner", one)) or isinstance(one, RecordType)
        for _, one in kind.fields
    ):
        return None
    return {name: located(ast.Attribute(whole, name, ast.Load()), whole) for name, _ in kind.fields}


def known(body: Builder, node: ast.expr) -> dict[str, ast.expr] | None:
    """An expression for each entry, which only reads; None if the keys are not known."""
    match node:
        case ast.Name(name) if isinstance(
            given := getattr(body.names.get(name), "value", None), Keywords
        ):
            none = located(ast.Constant(None), node)
            return {
                k: meanings.named(body, v, node) if v else none for k, v in given._values.items()
            }
        case ast.Call(ast.Attribute(whole, "_asdict"), [], []):
            return _attributes(body, whole, named_tuple=True)
        case ast.Call(_, [whole], []) if _function(body, node) is dataclasses.asdict:
            return _attributes(body, whole, named_tuple=False)
    if not any(map(typed_dict, body.shape.resolver.record_types.values())):
        return None
    if (kind := typed_dict(_record(body, node))) is None:
        return None
    return {
        name: located(ast.Subscript(node, ast.Constant(name), ast.Load()), node)
        for name, _ in kind.fields
    }


def written_out(body: Builder, node: ast.Dict) -> ast.Dict:
    """A display with the entries of each known `**x` in it."""
    if None not in node.keys:
        return node
    keys: list[ast.expr | None] = []
    values: list[ast.expr] = []
    for at, (key, value) in enumerate(zip(node.keys, node.values, strict=True)):
        if key or (found := known(body, value)) is None:
            keys.append(key)
            values.append(value)
            continue
        if not found.keys() <= named_strings(body.shape.spec):
            body.shape.resolver.rooms.learn(Strings.BUILT)
        later = {one.value for one in node.keys[at:] if isinstance(one, ast.Constant)}
        # One read stays, since `x` itself may fail.
        kept = [name for name in found if name not in later] or list(found)[:1]
        keys += [located(noted(ast.Constant(name), texts.BUILT, True), value) for name in kept]
        values += [found[name] for name in kept]
    return node if values == node.values else edited(node, keys=keys, values=values)


def as_display(body: Builder, node: ast.expr) -> ast.expr | None:
    """`x.copy()`, `dict(x, k=v)`, `x | {...}`, `asdict(x)` or `astuple(x)`, of a known dict."""
    more = ast.Dict([], [])
    match node:
        case ast.Call(_, [whole], []) if _function(body, node) is dataclasses.astuple:
            found = _attributes(body, whole, named_tuple=False)
            return located(ast.Tuple(list(found.values()), ast.Load()), node) if found else None
        case ast.Call(ast.Name("dict"), [whole], named) if _function(body, node) is dict:
            more = _of_keywords(named)
        case ast.BinOp(whole, ast.BitOr(), ast.Dict() as more):
            pass
        case ast.Call(ast.Attribute(whole, "copy"), [], []):
            pass
        case _:
            whole = node
    if known(body, whole) is None:
        return None
    return located(ast.Dict([None, *more.keys], [whole, *more.values]), node)


def _of_keywords(named: list[ast.keyword]) -> ast.Dict:
    keys: list[ast.expr | None] = [ast.Constant(one.arg) if one.arg else None for one in named]
    return ast.Dict(keys, [one.value for one in named])


def as_stores(body: Builder, node: ast.stmt) -> ast.stmt:
    """`x.update(a=1, b=2)` of a TypedDict as `x["a"], x["b"] = 1, 2`."""
    match node:
        case ast.Expr(ast.Call(ast.Attribute(whole, "update"), [], [_, *_] as named)):
            given = _of_keywords(named)
        case ast.Expr(ast.Call(ast.Attribute(whole, "update"), [ast.Dict([_, *_]) as given], [])):
            pass
        case _:
            return node
    # The path is evaluated for each store, so no store may change it.
    indexes = (one.slice for one in ast.walk(whole) if isinstance(one, ast.Subscript))
    if not all(isinstance(one, ast.Name | ast.Constant) for one in (*indexes, *given.keys)):
        return node
    if any(effects_of(body, one) for one in (whole, *given.values)):
        return node
    if not typed_dict(_record(body, whole)):
        return node
    targets: list[ast.expr] = [ast.Subscript(whole, key, ast.Store()) for key in given.keys if key]
    return located(
        ast.Assign([ast.Tuple(targets, ast.Store())], ast.Tuple(given.values, ast.Load())), node
    )
