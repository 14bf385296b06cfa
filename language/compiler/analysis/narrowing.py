"""Flow typing: narrows options and unions after a test."""

from __future__ import annotations

import ast
import re
from enum import EnumMeta
from functools import lru_cache
from typing import cast

from ...base.attributes import replaced
from ...base.diagnostics import Code
from ...ir import types
from ...ir.nodes import Apply, Const, Expr, Key, Op, Path
from ...ir.unions import INFINITY, is_mixed
from ...ir.walk import bare
from ...schema import union_annotations
from ...syntax.scopes import assigned_in, attributes_changed, attributes_in, is_none, key_of
from ...values.tuples import is_record_class
from ..core import construct, symbols
from ..core.builder import Builder
from ..core.context import LoadTimeConstant, SpecReference
from ..core.typing_rules import describe, typed_dict, without_none
from . import aliases, effects
from .effects import ANYWHERE, CHANGING, effects_of, own_effects, record_methods

CONTRADICTION = types.RecordType("", ())
"""The type of a value for which every variant is excluded. It marks unreachable code."""


def contradictory(learnt: dict[str, types.Type]) -> bool:
    """True if the code that follows is unreachable."""
    return CONTRADICTION in learnt.values()


def learn(body: Builder, test: ast.expr, outcome: bool) -> dict[str, types.Type]:
    """The narrowed types of names and paths, given that `test` evaluated to `outcome`."""
    match test:
        case ast.UnaryOp(op=ast.Not(), operand=operand):
            return learn(body, operand, not outcome)
        case ast.BoolOp(op=operator, values=values):
            if isinstance(operator, ast.And) is outcome:
                return _learn_each(body, values, outcome)
        case ast.Compare(left=left, ops=[ast.Is() | ast.Eq()], comparators=[right]):
            return _compared(body, left, right, outcome)
        case ast.Compare(left=left, ops=[ast.IsNot() | ast.NotEq()], comparators=[right]):
            return _compared(body, left, right, not outcome)
        case ast.Call(func=ast.Name(id="isinstance"), args=[subject, classes]):
            return _instance(body, subject, classes, outcome)
        case ast.Call(func=ast.Name(id="bool"), args=[operand]):
            return learn(body, operand, outcome)
        case _ if outcome:
            return _compared(body, test, ast.Constant(None), False)
    return {}


def _learn_each(body: Builder, tests: list[ast.expr], outcome: bool) -> dict[str, types.Type]:
    learnt: dict[str, types.Type] = {}
    with replaced(body, "narrowed", dict(body.narrowed)):
        for test in tests:
            learnt.update(learn(body, test, outcome))
            if contradictory(learnt):
                break
            body.narrowed = {**body.narrowed, **learnt}
    return learnt


def _compared(body: Builder, left: ast.expr, right: ast.expr, equal: bool) -> dict[str, types.Type]:
    """`x is None` came out False, or `x == value` came out True for a value that is not None."""
    if key_of(left) is None and not isinstance(left, ast.Call | ast.Attribute):
        return {}
    if subject := symbols.subject_of(body, left):
        named = getattr(body.meaning(right), "value", None)
        records = classes_of(body, right) if is_record_class(named) else []
        exact = [one.name for one in records] == [getattr(named, "__name__", "")]
        return _instance(body, subject, right, equal) if exact else {}
    key = None if symbols.subject_of(body, right) else key_of(left)
    if key is None or not (equal or is_none(right)):
        return {}
    value = body.expression(left)
    kind = value.type
    if not isinstance(kind, types.OptionType):
        return {}
    if isinstance(right, ast.Constant) and right.value is None:
        return {} if equal else {key: CONTRADICTION if body.unit.is_blank(value) else kind.inner}
    if equal and not isinstance(body.expression(right).type, types.OptionType):
        return {key: kind.inner}
    return {}


def _instance(
    body: Builder, subject: ast.expr, classes: ast.expr, outcome: bool
) -> dict[str, types.Type]:
    key = key_of(subject)
    if key is None:
        return {}
    kind = body.expression(subject).type
    union = without_none(kind)
    if (decided := decided_instance(body, kind, classes)) is not None:
        if outcome and decided:
            return {key: union} if union is not kind else {}
        return {key: CONTRADICTION} if outcome or (decided and union is kind) else {}
    named = {variant.name for variant in classes_of(body, classes)}
    if isinstance(kind, types.RecordType) and (kind.name in named) is not outcome:
        return {key: CONTRADICTION}
    if not isinstance(union, types.UnionType):
        return {key: union} if outcome and isinstance(kind, types.OptionType) else {}
    kept = tuple(v for v in union.variants if (v.name in named) is outcome)
    if isinstance(kind, types.OptionType) and not outcome:
        return {}
    if not kept:
        return {key: CONTRADICTION}
    return {key: kept[0] if len(kept) == 1 else types.UnionType(kept)}


def classes_of(body: Builder, node: ast.expr) -> list[types.RecordType]:
    """The records a class expression names: a class, a tuple of classes, or a union of them."""
    if isinstance(node, ast.Tuple):
        return [record for item in node.elts for record in classes_of(body, item)]
    if isinstance(node, ast.BinOp) and isinstance(node.op, ast.BitOr):
        return [*classes_of(body, node.left), *classes_of(body, node.right)]
    found = body.meaning(node)
    if isinstance(found, LoadTimeConstant):
        with body.resolving(node):
            if plain := _plain_variants(body, found.value):
                return plain
            kind = body.shape.resolver.resolve(found.value)
        if isinstance(kind, types.RecordType):
            return [kind]
        if isinstance(kind, types.UnionType) and not is_mixed(kind):
            return list(kind.variants)
    body.fail(Code.TYPE, f"{ast.unparse(node)} is not a record of the spec", node)


def _plain_variants(body: Builder, cls: object) -> list[types.RecordType]:
    """The variants whose values are instances of `int`, `str`, `float` or a class of nodes."""
    resolver = body.shape.resolver
    kinds: list[types.Type] = [
        types.NodeType(sort) for own, sort in resolver.sorts.items() if cls in own.__mro__[:-1]
    ]
    if cls is int:
        kinds = [types.INT, types.BOOL] if "bool" in resolver.records else [types.INT]
    elif cls is str:
        kinds = [construct.TEXT]
    elif isinstance(cls, EnumMeta):
        kinds = [resolver.resolve(cls)]
    elif cls is float:
        union_annotations.numbers(resolver)
        kinds = [INFINITY]
    return [one for kind in kinds if (one := union_annotations.variant(resolver, kind))]


def narrowed(body: Builder, node: ast.expr, expr: Expr) -> Expr:
    """The expression with what the tests on the way here have shown of it."""
    key = key_of(node) if body.narrowed else None
    if key is None or key not in body.narrowed:
        return expr
    return narrow_to(body, expr, body.narrowed[key], node)


def narrow_to(body: Builder, expr: Expr, target: types.Type, node: ast.expr) -> Expr:
    """The value as one of a type that a test has shown it to have."""
    span = body.span(node)
    if isinstance(expr.type, types.OptionType) and not isinstance(target, types.OptionType):
        expr = Apply(expr.type.inner, Op.NARROW, (expr,), span=span)
    match expr.type, target:
        case types.UnionType(), types.RecordType():
            return construct.unwrapped(Apply(target, Op.NARROW, (expr,), span=span))
        case types.UnionType(), types.UnionType() if expr.type != target:
            return Apply(target, Op.COERCE, (expr,), span=span)
    return expr


def note_stored(body: Builder, target: ast.expr, kind: types.Type, value: Expr) -> None:
    """Narrow a name or path after a store: to not None, or to one record of a union."""
    key = key_of(target)
    value = bare(value)
    if key is None or isinstance(value.type, types.OptionType):
        return
    plain = without_none(kind)
    if isinstance(plain, types.UnionType) and isinstance(value.type, types.RecordType):
        body.narrowed[key] = value.type
    elif isinstance(kind, types.OptionType):
        body.narrowed[key] = plain


def forget(body: Builder, name: str) -> None:
    """Drop what tests have shown of paths through a name that is stored to."""
    body.narrowed = {key: kind for key, kind in body.narrowed.items() if name not in _words(key)[0]}


@lru_cache(maxsize=4096)
def _words(key: str) -> tuple[frozenset[str], frozenset[str]]:
    """The names and the attributes in a key of `Builder.narrowed`."""
    tree = ast.parse(key)
    names = frozenset(node.id for node in ast.walk(tree) if isinstance(node, ast.Name))
    return names, frozenset(attributes_in(tree))


def stable(body: Builder, loop: ast.For) -> dict[str, types.Type]:
    """The narrowings that survive a loop, because it stores to nothing that they mention."""
    specs = {name for name, found in body.names.items() if isinstance(found, SpecReference)}
    stored = {*assigned_in([loop])}
    written = attributes_changed(loop.body)
    if written is not None and body.narrowed:
        roots = {effect.root for effect in effects_of(body, loop)}
        written = None if ANYWHERE in roots else written | effects.attributes_among(roots)
    deep = [one.root for one in effects_of(body, loop) if one.depth] if body.narrowed else []
    if any(isinstance(root, str) for root in deep):  # The local may be a second name.
        written = None
    kept = {}
    for key, kind in body.narrowed.items():
        if survives(body, key, loop):
            kept[key] = kind
        if (deep or written is None) and aliases.is_inside_local(body, key):
            continue
        names, attributes = _words(key)
        of_spec = bool(names & specs)
        if of_spec and written != set() and reads_property(body, key):
            continue
        if not names & stored and not (of_spec and (written is None or attributes & written)):
            kept[key] = kind
    return kept


def reads_property(body: Builder, key: str) -> bool:
    """True if a narrowed path goes through a `@property`, which may read any variable."""
    names = re.findall(r"\.(\w+)", key)
    return any(isinstance(getattr(body.shape.spec, name, None), property) for name in names)


def forget_variable(body: Builder, variable: str) -> None:
    """Drop what tests have shown of a state variable that is stored to."""
    for key in list(body.narrowed):
        shared = aliases.is_inside_local(body, key, variable)
        if shared or f".{variable}" in key or reads_property(body, key):
            del body.narrowed[key]


def kept_narrowing(body: Builder, where: Path) -> dict[str, types.Type]:
    """The narrowings that survive a store in or below a field: those that read other fields."""
    keys = [step.key for step in where.steps if isinstance(step, Key) and step.record]
    if not keys or not isinstance(keys[-1], Const):
        return {}
    changed = keys[-1].value
    found = ((key, kind, _fields_read(body, key)) for key, kind in body.narrowed.items())
    return {key: kind for key, kind, read in found if read is not None and changed not in read}


def survives(body: Builder, key: str, loop: ast.For) -> bool:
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
                own = hasattr(body.shape.spec, method)
                if method not in CHANGING or own or record_methods(body, method):
                    return False
    return name not in assigned_in([loop])


def _fields_read(body: Builder, key: str) -> set[object] | None:
    """The fields that a narrowed path reads; None if its text does not show them all."""
    tree = ast.parse(key, mode="eval").body
    found: set[object] = set()
    for node in ast.walk(tree):
        match node:
            case ast.Attribute(attr=name):
                if effects.is_property(body, node):
                    return None
                found.add(name)
            case ast.Subscript(ast.Attribute(ast.Name(root), name)) if isinstance(
                body.names.get(root), SpecReference
            ):
                if name not in body.shape.variables or typed_dict(body.shape.variables[name].type):
                    return None
            case ast.Subscript() | ast.Call():
                return None
    return found


def decided_instance(body: Builder, kind: types.Type, node: ast.expr) -> bool | None:
    """`isinstance` of a value other than None, if its type decides. None for unions and records."""
    kind = without_none(kind)
    own: type | None = None
    if types.is_tuple(kind) and not aliases.may_be_live(kind):
        own = tuple
    elif types.is_string(kind):
        own = str
    elif isinstance(kind, types.EnumType):
        own = symbols.class_of(body, kind)
    elif isinstance(kind, types.IntType):
        own = int
    named = [getattr(body.meaning(one), "value", None) for one in getattr(node, "elts", [node])]
    plain = (int, str, tuple, list, set, frozenset, dict)
    enums = [one for one in named if isinstance(one, EnumMeta)]
    if own and all(one in (*plain, *enums) for one in named) and not (enums and own in (int, str)):
        return issubclass(own, cast(tuple[type, ...], tuple(named)))
    if any(one in (*plain[2:], bool) for one in named):
        message = f"isinstance() cannot test {describe(kind)} for `{ast.unparse(node)}`"
        advice = "a value has its declared type: write `x is not None`, or name a record's class"
        body.fail(Code.TYPE, message, node, advice)
    return None
