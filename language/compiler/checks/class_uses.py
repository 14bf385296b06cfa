"""Refuses to join, compare or hash collections whose Python classes do not allow it.

Uses are noted during translation, and judged when the unit is finished: see `class_flow.py`.
"""

from __future__ import annotations

import ast
import contextlib
from collections.abc import Callable, Iterator
from itertools import product

from ...base.diagnostics import Code
from ...declare.computed import parts_of
from ...ir.capacity import parts
from ...ir.nodes import Expr, Refinement, SourceSpan
from ...ir.types import DictType, MapType, SeqType, SetType, Type, is_mutable, per_object
from ...ir.unions import is_tagged
from ...ir.walk import inner_types
from ...schema.hashability import ADVICE, freezes
from ...schema.shape import UnsafeStore
from ...schema.tables import SpecFeature
from ...syntax.scopes import parents_in
from ..analysis import class_flow
from ..analysis.aliases import is_range
from ..analysis.class_flow import (
    EACH,
    EITHER_SET,
    KEY,
    OWN,
    SCALARS,
    BoxedClass,
    ClassFlowAnalysis,
    CollectionOrigins,
    Facts,
)
from ..core.alias_facts import GROWS, RESIZES, Position
from ..core.builder import Builder
from ..core.context import CompileUnit, SkipStatement
from ..dispatch import hooks

_VIEWS = "dict_keys", "dict_values", "dict_items"
_SEQUENCES = frozenset({"list", "tuple", "deque", "dict_values"})
_CONVERTIBLE = {"list", "tuple", "deque"}, {"set", "frozenset"}
_UNHASHABLE = frozenset(
    {"list", "deque", "set", "dict", "dict_keys", "dict_items", "mutable", "TypedDict"}
)


class CollectionUses:
    """The uses of collections in one round."""

    def __init__(self) -> None:
        self.checks: list[Callable[[ClassFlowAnalysis], None]] = []
        self.has_views = False  # of dicts
        # Puts a list, set or dict into a mixed value.
        self.boxes_mutable: SourceSpan | None = None
        # Hashes a whole tuple that may hold a collection.
        self.hashes_tagged: SourceSpan | None = None
        # The stores of a value whose class is not the declared one.
        self.recast: list[UnsafeStore] = []


def judge(unit: CompileUnit, root: object) -> None:
    """Note an error for each use that is not allowed."""
    judged = root.mapping if isinstance(root, Refinement) else root
    flow = ClassFlowAnalysis(judged, unit[CollectionOrigins])
    for use in unit[CollectionUses].checks:
        with contextlib.suppress(SkipStatement):
            use(flow)


def _has(kind: Type, wanted: tuple[type, ...]) -> bool:
    """True if a type has a part of some kinds, or a mutable record, outside of `@record`s."""
    if type(kind) in SCALARS:
        return False
    if isinstance(kind, wanted) or is_mutable(kind):
        return True
    if isinstance(kind, DictType):
        return _has(kind.key, wanted) or _has(kind.value, wanted)
    return not freezes(kind) and any(_has(one, wanted) for one in inner_types(kind))


def _spelling(cls: str | BoxedClass) -> tuple[bool, str]:
    return (False, cls.name) if isinstance(cls, BoxedClass) else (True, cls)


def _has_sequences(left: Type, right: Type) -> bool:
    return _has(left, (SeqType,)) or _has(right, (SeqType,))


def joined(body: Builder, left: Expr, right: Expr, node: ast.expr) -> None:
    """Note `left + right`."""

    def use(flow: ClassFlowAnalysis) -> None:
        each = (sorted(class_flow.outermost(flow.of(one)), key=_spelling) for one in (left, right))
        for one, other in product(*each):
            _require_same(body, one, other, "Python does not join {}", node)

    if _has_sequences(left.type, right.type):
        body.unit[CollectionUses].checks.append(use)


def refuse_in_place(body: Builder, node: ast.AugAssign) -> None:
    """Refuse an operator that may change a collection of which a mixed value keeps a copy."""
    message = "a collection from a mixed value cannot be changed in place"
    value = ast.unparse(ast.BinOp(node.target, node.op, node.value))
    target = "new_" * isinstance(node.target, ast.Name) + ast.unparse(node.target)
    body.fail(Code.ALIAS, message, node, f"write `{target} = {value}`")


def rebound(body: Builder, old: Expr, node: ast.AugAssign) -> None:
    """Note a `|=` or its kind that is translated as making a new set."""

    def use(flow: ClassFlowAnalysis) -> None:
        if EITHER_SET in class_flow.outermost(flow.of(old)):
            refuse_in_place(body, node)

    if SpecFeature.MIXED in body.shape.resolver.features:
        body.unit[CollectionUses].checks.append(use)


def compared(body: Builder, left: Expr, right: Expr, node: ast.expr) -> None:
    """Note a comparison."""
    hooks.require_equality(body, left.type, node)
    if _has_sequences(left.type, right.type):
        body.unit[CollectionUses].checks.append(
            lambda flow: _compare(body, flow.of(left), flow.of(right), node)
        )


def refuse_counters(body: Builder, left: Expr, right: Expr, node: ast.expr) -> None:
    """Refuse to compare Counters by their items, since Python ignores counts of 0."""
    hooks.require_equality(body, left.type, node)
    kinds = (parts(one.type) for one in (left, right))
    counters = (any(getattr(one, "family", "") == "Counter" for one in each) for each in kinds)
    if all(counters):
        advice = "write `all(a[k] == b[k] for k in {*a, *b})`"
        message = "`==` of Counters inside other values is outside the language"
        body.fail(Code.SUBSET, message, node, advice)


def searched(body: Builder, item: Expr, whole: Expr, node: ast.expr) -> None:
    """Note that an item is compared with the elements of a collection."""
    if SpecFeature.DICTS in body.shape.resolver.features:
        refuse_counters(body, item, whole, node)
    if any(_has_sequences(item.type, one) for one in inner_types(whole.type)):
        body.unit[CollectionUses].checks.append(
            lambda flow: _compare(body, flow.of(item), class_flow.part(flow.of(whole), EACH), node)
        )


def _compare(body: Builder, left: Facts, right: Facts, node: ast.expr) -> None:
    for one, other in _meeting(left, right):
        _require_same(body, one, other, "this compares {}, which are never equal", node)


def _meeting(left: Facts, right: Facts) -> Iterator[tuple[str | BoxedClass, str | BoxedClass]]:
    """The pairs of classes that two values may have at the same part."""
    for (here, one), (there, other) in product(sorted(left, key=str), sorted(right, key=str)):
        if len(here) == len(there) and all(map(class_flow.meets, here, there)):
            yield one, other


def _require_same(
    body: Builder, one: str | BoxedClass, other: str | BoxedClass, message: str, node: ast.expr
) -> None:
    one, other = (name.name if isinstance(name, BoxedClass) else name for name in (one, other))
    one, other = ("tuple" if name == "NamedTuple" else name for name in (one, other))
    if {one, other} <= _SEQUENCES and (one != other or one == "dict_values"):
        advice = "give both one class, with `list(...)` or `tuple(...)`"
        body.fail(Code.TYPE, message.format(f"a {one} and a {other}"), node, advice)


@per_object
def _may_lack_hash(kind: Type) -> bool:
    return _has(kind, (SeqType, SetType, DictType, MapType))


def _is_builtin(flow: ClassFlowAnalysis, whole: Expr | None) -> bool:
    return whole is None or bool(class_flow.outermost(flow.of(whole)) & {"set", "frozenset"})


def hashed(
    body: Builder, item: Expr, node: ast.expr, whole: Expr | None = None, *, lookup: bool = False
) -> None:
    """Note a key, or an element of the set `whole`. A `lookup` takes a set for a frozenset."""

    def use(flow: ClassFlowAnalysis) -> None:
        if _is_builtin(flow, whole):
            _require_hash(body, flow.of(item) - ({((), "set")} if lookup else set()), node)
            _note_tagged(body, item.type, flow.of(item), node)

    if _may_lack_hash(item.type):
        body.unit[CollectionUses].checks.append(use)


def all_hashed(body: Builder, items: Expr, node: ast.expr, whole: Expr | None = None) -> None:
    """The same for all elements of a collection, or all keys of a dict."""
    kind = items.type
    step, inner = (KEY, (kind.key,)) if isinstance(kind, DictType) else (EACH, inner_types(kind))

    def use(flow: ClassFlowAnalysis) -> None:
        if _is_builtin(flow, whole):
            _require_hash(body, class_flow.part(flow.of(items), step), node)
            for one in inner:
                _note_tagged(body, one, class_flow.part(flow.of(items), step), node)

    if any(map(_may_lack_hash, inner)):
        body.unit[CollectionUses].checks.append(use)


def _note_tagged(body: Builder, kind: Type, facts: Facts, node: ast.expr) -> None:
    whole = any(map(is_tagged, parts(kind))) and not isinstance(node, ast.Tuple)
    if whole and any(isinstance(name, BoxedClass) for _, name in facts):
        body.unit[CollectionUses].hashes_tagged = body.span(node)


def boxed(body: Builder, value: Expr, node: ast.expr) -> None:
    """Note a value that enters a mixed one, and loses its class there. See `identity.py`."""

    def use(flow: ClassFlowAnalysis) -> None:
        if any(name in _UNHASHABLE for _, name in flow.of(value)):
            body.unit[CollectionUses].boxes_mutable = body.span(node)

    user = parents_in(body.node).get(node) if body.in_function else None
    if _may_lack_hash(value.type) and ast.Compare not in (type(node), type(user)):
        body.unit[CollectionUses].checks.append(use)


def _require_hash(body: Builder, facts: Facts, node: ast.expr) -> None:
    if not body.failed.isdisjoint(body.names) and body.sink.all():
        return  # After a refused assignment, a local still has the class of its earlier value.
    if any(name in _UNHASHABLE for _, name in facts):
        message = "this has no hash in Python, because it or a part of it can change"
        body.fail(Code.TYPE, message, node, ADVICE)


def method(body: Builder, node: ast.AST) -> None:
    """Note a translated call that compares its argument with the elements of a list."""
    match node:
        case ast.Call(ast.Attribute(whole, "count" | "index" | "remove"), [item, *_]):
            seen = body.unit.translated
            if whole in seen and item in seen:
                searched(body, seen[item], seen[whole], node)


def indexed(body: Builder, value: Expr, node: ast.expr) -> None:
    """Refuse an index into a set, a dict or a view."""

    def refuse() -> None:
        advice = f"write `sorted({ast.unparse(node)})`"
        body.fail(Code.TYPE, "this has no elements by position", node, advice)

    def use(flow: ClassFlowAnalysis) -> None:
        if "dict_values" in class_flow.outermost(flow.of(value)):
            refuse()

    if isinstance(value.type, SetType | DictType):
        refuse()
    if body.unit[CollectionUses].has_views:
        body.unit[CollectionUses].checks.append(use)


def unchanging(body: Builder, value: Expr, node: ast.expr) -> None:
    """Refuse a mutable collection where a waiting loop copies what is declared as a value."""

    def use(flow: ClassFlowAnalysis) -> None:
        if {"list", "deque", "set", "dict"} & class_flow.outermost(flow.of(value)):
            message = "this loop may run over a mutable collection where a value is declared"
            body.fail(Code.TYPE, message, node, "make a tuple of it first")

    body.unit[CollectionUses].checks.append(use)


def stored(body: Builder, value: Expr, node: ast.AST) -> None:
    """Note a value that goes into the state."""

    def use(flow: ClassFlowAnalysis) -> None:
        if any(name in _VIEWS for _, name in flow.of(value)):
            message = "a view follows later changes of its dict, so it cannot be stored"
            advice = "take a copy: `set(d.keys())` or `sorted(d.values())`"
            body.fail(Code.ALIAS, message, node, advice)

    if body.unit[CollectionUses].has_views:
        body.unit[CollectionUses].checks.append(use)


def recast(body: Builder, at: Position, kind: Type, value: Expr, node: ast.AST) -> None:
    """Note a store in a variable. Only an annotation asks for a copy of another class."""
    note_classes(body, at, kind, value, node)
    name = str(at[0])
    in_place = at[-1] in (GROWS, RESIZES)
    if not _has(kind, (SeqType, SetType)) or name not in body.shape.unannotated:
        return
    if _has_range(body, name, node):
        message = f"{name} would hold a list in place of a range, which Python tells apart"
        body.fail(Code.TYPE, message, node, f"write `list(range(...))` wherever {name} is set")

    def use(flow: ClassFlowAnalysis) -> None:
        new = frozenset(one for one in flow.of(value) if one[0] or not in_place)
        for one, other in _meeting(class_flow.declared(kind), new):
            if one != other and any({one, other} <= group for group in _CONVERTIBLE):
                message = f"this puts a {other} where {name} holds a {one}"
                advice = f"write `{one}(...)`, or give {name} a {other} from the start"
                body.fail(Code.TYPE, message, node, advice)

    body.unit[CollectionUses].checks.append(use)


def note_classes(body: Builder, at: Position, kind: Type, value: Expr, node: ast.AST) -> None:
    """Note a store whose value may have another class than its place declares."""
    declared = class_flow.declared(kind)
    name = str(at[0])
    if body.unit.dead or not (has_python_classes(declared) and keeps_objects(body, name)):
        return
    ranges = {((), "range")} if isinstance(node, ast.expr) and is_range(body, node) else set()

    def use(flow: ClassFlowAnalysis) -> None:
        new = (one for one in flow.of(value) | ranges if one[0] or at[-1] not in (GROWS, RESIZES))
        for wanted, given in conversions(declared, frozenset(new)):
            span = body.span(node)
            what = f"stores a {given} as a {wanted}"
            advice = f"store a {wanted}, or declare a {given} in {name}"
            body.unit[CollectionUses].recast.append(UnsafeStore(name, span, what, advice))
            body.shape.converted.add(f"line {span.line} {what}")

    body.unit[CollectionUses].checks.append(use)


def has_python_classes(declared: Facts) -> bool:
    """True if a place keeps the object that it is given. `Set`, `Seq` and `Map` take a copy."""
    return bool(class_flow.outermost(declared) - {OWN})


def keeps_objects(body: Builder, variable: str) -> bool:
    """The same for a variable, and so for the places inside it."""
    return has_python_classes(class_flow.declared(body.shape.variables[variable].type))


def conversions(declared: Facts, given: Facts) -> Iterator[tuple[str, str]]:
    """The declared class and the given one, for each part of a value where they differ."""
    for at, cls in sorted(given, key=str):
        along = [(here, _spelling(one)) for here, one in declared if len(here) <= len(at)]
        along = [(here, one) for here, one in along if all(map(class_flow.meets, here, at))]
        wanted = {one for here, one in along if len(here) == len(at)}
        names = {one for _, one in wanted}
        name = _spelling(cls)[1]
        names |= {"set"} if (False, "frozenset") in wanted else set()  # see `EITHER_SET`
        names |= {"dict"} if "TypedDict" in names else {"TypedDict"} if "dict" in names else set()
        copied = name == OWN or any(one == OWN for _, (_, one) in along)
        if names and name not in names and not copied:
            yield min(one for _, one in wanted), name


def _has_range(body: Builder, name: str, stored: ast.AST) -> bool:
    """True if a variable starts with a range in it, or a store gives it one."""
    if isinstance(stored, ast.expr) and is_range(body, stored):
        return True
    return any(isinstance(one, range) for one in parts_of(body.shape.variables[name].initial))
