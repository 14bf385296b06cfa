"""Dicts whose keys are known from the source: `**fields`, a TypedDict, `asdict(record)`.

Where one is copied or follows `**`, its entries are written out.
"""

from __future__ import annotations

import ast
import dataclasses
from collections.abc import Mapping
from dataclasses import replace
from itertools import combinations
from typing import Any

from quorate.language.base.diagnostics import Code
from quorate.language.declare.records import default_of, has_identity
from quorate.language.declare.strings import named_strings
from quorate.language.ir import dicts, types
from quorate.language.ir.capacity import StringFact
from quorate.language.ir.nodes import UNTESTED, Apply, Expr, Op, Stmt
from quorate.language.ir.walk import inner_types
from quorate.language.schema.tables import SpecFeature
from quorate.language.syntax import scopes
from quorate.language.syntax.templates import edited, located, noted, written
from quorate.language.values.mutable_records import FrozenEntries, unnamed_entries
from quorate.language.values.tuples import field_names

from ...analysis import aliases
from ...analysis.aliases import may_be_live
from ...analysis.effects import effects_of
from ...checks import sharing
from ...core import construct, symbols
from ...core.builder import Builder
from ...core.context import KeywordArguments, LoadTimeConstant
from ...core.typing_rules import is_blank, join, typed_dict, without_none
from ...dispatch import blocks, hooks
from ...values import dict_making, fields, none_checks, records, texts
from ...values.dict_making import with_item


def _record(body: Builder, node: ast.expr) -> types.RecordType | None:
    """The type of a path that leads to a record."""
    if not isinstance(node, ast.Name | ast.Attribute | ast.Subscript):
        return None
    if not isinstance(body.meaning(node), Expr | None):
        return None
    kind = without_none(body.peek(node).type)
    return kind if type(kind) is types.RecordType else None


def _attributes(body: Builder, whole: ast.expr, *, named_tuple: bool) -> dict[str, ast.expr] | None:
    """The fields of a record that holds neither collections nor records, which `asdict` copies."""
    kind = _record(body, whole)
    spellings = ("NamedTuple",) if named_tuple else ("dataclass", "mutable")
    if kind is None or kind.spelled not in spellings:
        return None
    if has_identity(body.shape.resolver.records[kind.name]):  # It may be a plain class.
        return None
    if any(
        inner_types(without_none(one)) or isinstance(one, types.RecordType)
        for _, one in kind.fields
    ):
        return None
    return {name: located(ast.Attribute(whole, name, ast.Load()), whole) for name, _ in kind.fields}


def known(body: Builder, node: ast.expr) -> dict[str, ast.expr] | None:
    """An expression for each entry, which only reads; None if the keys are not known."""
    match node:
        case ast.Name(name) if isinstance(
            given := getattr(body.names.get(name), "value", None), KeywordArguments
        ):
            none = located(ast.Constant(None), node)
            values = given._values
            return {k: symbols.named(body, v, node) if v else none for k, v in values.items()}
        case ast.Call(ast.Attribute(whole, "_asdict"), [], []):
            return _attributes(body, whole, named_tuple=True)
        case ast.Call(_, [whole], []) if body.called(node) is dataclasses.asdict:
            return _attributes(body, whole, named_tuple=False)
    if not symbols.has_typed_dicts(body) or (kind := typed_dict(_record(body, node))) is None:
        return None
    return {
        name: located(ast.Subscript(node, ast.Constant(name), ast.Load()), node)
        for name, _ in kind.fields
    }


def _written_out(body: Builder, node: ast.Dict) -> ast.Dict:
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
            body.shape.resolver.capacities.learn(StringFact.BUILT)
        later = {one.value for one in node.keys[at:] if isinstance(one, ast.Constant)}
        # One read stays, since `x` itself may fail.
        kept = [name for name in found if name not in later] or list(found)[:1]
        keys += [located(noted(ast.Constant(name), texts.BUILT, True), value) for name in kept]
        values += [found[name] for name in kept]
    return node if values == node.values else edited(node, keys=keys, values=values)


@hooks.as_display.register
def as_display(body: Builder, node: ast.expr) -> ast.expr | None:
    """`x.copy()`, `dict(x, k=v)`, `x | {...}`, `asdict(x)` or `astuple(x)`, of a known dict."""
    more = ast.Dict([], [])
    match node:
        case ast.Call(_, [whole], []) if body.called(node) is dataclasses.astuple:
            found = _attributes(body, whole, named_tuple=False)
            return located(ast.Tuple(list(found.values()), ast.Load()), node) if found else None
        case ast.Call(ast.Name("dict"), [whole], named) if body.called(node) is dict:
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


@hooks.as_stores.register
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
    values = ast.Tuple(given.values, ast.Load())
    return located(ast.Assign([ast.Tuple(targets, ast.Store())], values), node)


@hooks.with_known_keys.register
def with_known_keys(body: Builder, node: ast.Dict, expected: types.Type | None) -> Expr | ast.Dict:
    """A display as a record, if it is a TypedDict; else with its known `**x` written out."""
    node = _written_out(body, node)
    record = typed_dict(expected)
    if record is None and not dict_making.wanted_type(expected):
        record = _as_record(body, node)
    return node if record is None else display(body, node, record)


@hooks.gathered_keywords.register
def keywords(body: Builder, given: dict[str, ast.expr], out: list[Stmt]) -> LoadTimeConstant:
    """Evaluate the arguments for `**fields`."""
    values: dict[str, Expr | None] = dict.fromkeys(given)
    for name, node in given.items():
        if not scopes.is_none(node):
            value = body.expression(node)
            if aliases.holds_live(value.type) and not aliases.is_value(body.unit, value):
                message = "`**` cannot pass on anything mutable"
                body.fail(Code.SUBSET, message, node, f"give the helper a parameter `{name}`")
            values[name] = body.bind_local(name, value, out, node)
    return LoadTimeConstant(KeywordArguments(values))


@hooks.spread_keywords.register
def spread(body: Builder, node: ast.Call) -> ast.Call:
    """A call with a keyword for each of the `**fields` at its end."""
    match node.keywords:
        case [*first, ast.keyword(None, whole)]:
            found = known(body, whole)
            if found is not None and not any(one.arg in found for one in first):
                more = [ast.copy_location(ast.keyword(*pair), whole) for pair in found.items()]
                return edited(node, keywords=first + more)
    return node


def display(body: Builder, node: ast.Dict, kind: types.RecordType) -> Expr:
    """`{"key": value}` where a TypedDict is expected."""
    names = [key and fields.key_of(body, kind, key) for key in node.keys]
    if len(names) != len(kind.fields) or set(names) != set(dict(kind.fields)):
        advice = f"write `{{{', '.join(f'{name!r}: ...' for name, _ in kind.fields)}}}`"
        body.fail(Code.TYPE, f"a {kind.name} needs each of its keys once", node, advice)
    given = dict(zip(names, node.values, strict=True))
    args = (body.expression(given[n], k, f"{kind.name}.{n}") for n, k in kind.fields)
    return Apply(kind, Op.RECORD, tuple(args), span=body.span(node))


@hooks.inferred_typed_dict.register
def inferred(body: Builder, entries: Mapping[Any, types.Type]) -> types.RecordType | None:
    """A TypedDict for a dict whose keys are names, if its values have no common type."""
    named = all(type(key) is str and key.isidentifier() for key in entries)
    if not named or any(hasattr(FrozenEntries, key) for key in entries):
        return None
    if all(join(*pair) for pair in combinations(entries.values(), 2)):
        return None
    resolver = body.shape.resolver

    def widened(kind: types.Type) -> types.Type:
        if is_blank(kind):
            return kind
        if isinstance(kind, types.OptionType):
            return types.OptionType(widened(kind.inner))
        if isinstance(kind, types.SeqType | types.SetType):
            make = resolver.list_of if isinstance(kind, types.SeqType) else resolver.set_of
            spelled = kind.spelled or ("list" if isinstance(kind, types.SeqType) else "set")
            return replace(make(widened(kind.element)), spelled=spelled)
        if types.is_string(kind):
            return resolver.resolve(str)
        return types.INT if isinstance(kind, types.IntType) else kind

    keys = tuple(sorted(entries))
    own = tuple((key, widened(entries[key])) for key in keys)
    name = "_".join(("dict_of", *keys))
    while (
        known := resolver.record_types.setdefault(name, types.RecordType(name, own, "TypedDict"))
    ).fields != own:
        name += "_"
    resolver.records[name] = unnamed_entries(name, keys)
    resolver.features.add(SpecFeature.DICTS)
    return known


def _as_record(body: Builder, node: ast.Dict) -> types.RecordType | None:
    keys = [key.value if isinstance(key, ast.Constant) else None for key in node.keys]
    named = all(type(key) is str for key in keys)
    if len(keys) < 2 or not named or any(map(scopes.is_none, node.values)):
        return None
    names = dict(body.unit.names)
    kinds = [dict_making.value_for(body, one, None).type for one in node.values]
    body.unit.names = names
    if any(map(may_be_live, kinds)):  # A field takes a copy, where Python would share a collection.
        return None
    return inferred(body, dict(zip(keys, kinds, strict=True)))


@hooks.record_of_dict.register
def _record_of_dict(body: Builder, cls: type, kind: types.RecordType, node: ast.Call) -> Expr:
    """`Record(..., **d)`. It traps for a key too many or too few, where Python raises."""
    *named, last = node.keywords
    block = blocks.PureBlock(body, node)
    taken = records.by_name(body, cls, edited(node, keywords=named))
    whole = block.let(none_checks.operand(body, last.value))
    plain = isinstance(whole.type, types.DictType) and types.is_string(whole.type.key)
    if not plain or aliases.holds_live(dicts.type_of(whole).value):
        records.refuse_spread(body, cls, last)
    source = symbols.named(body, whole, last.value)
    names = [one for one in field_names(cls) if one not in taken and records.is_argument(cls, one)]
    others = written(f"all(_key in {tuple(names)!r} for _key in D)", last, D=source)
    _require_keys(block, body.expression(others), f"{cls.__name__} gets a key too many")
    for name in names:
        present = body.expression(written(f"{name!r} in D", last, D=source))
        value = body.expression(written(f"dict(D)[{name!r}]", last, D=source))
        if (default := default_of(cls, name)) is dataclasses.MISSING:
            _require_keys(block, present, f"{cls.__name__} gets no value for {name}")
        else:
            field = dict(kind.fields)[name]
            if aliases.holds_live(field):
                records.refuse_spread(body, cls, last)
            value = block.either(present, value, body.plain_value(default, field, node))
        named.append(ast.keyword(name, symbols.named(body, block.let(value), last.value)))
    return block.done(records.made(body, cls, edited(node, keywords=named)))


def _require_keys(block: blocks.PureBlock, test: Expr, message: str) -> None:
    """Trap where Python raises a `TypeError`, unless a test holds."""
    found = block.either(test, construct.truth(True), construct.none(types.OptionType(types.BOOL)))
    if isinstance(found.type, types.OptionType):
        block.local(
            Apply(types.BOOL, Op.NARROW, (found,), label=UNTESTED + message, span=block.span)
        )


@hooks.copied_entries.register
def _copied_entries(body: Builder, value: Expr, target: types.Type, node: ast.expr) -> Expr:
    """A dict with fixed keys, copied into a plain dict or another TypedDict with these keys."""
    own = typed_dict(value.type)
    wanted = typed_dict(target)
    if own and isinstance(plain := without_none(target), types.DictType) and plain.family == "dict":
        made = dicts.empty(plain)
        for (name, _), part in zip(own.fields, construct.fields_of(value), strict=True):
            made = with_item(body, made, construct.string(name, None), part, node)
        return sharing.converted(body, value, made, plain, node)
    if not (own and wanted) or own == wanted or {*dict(own.fields)} != {*dict(wanted.fields)}:
        return value
    pairs = zip(construct.fields_of(value), wanted.fields, strict=True)
    args = (body.coerce(one, kind, node, f"{wanted.name}.{name}") for one, (name, kind) in pairs)
    made = Apply(wanted, Op.RECORD, tuple(args), span=value.span)
    return sharing.converted(body, value, made, wanted, node)
