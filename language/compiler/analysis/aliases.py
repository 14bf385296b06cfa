"""Tracks which locals share a mutable object under CPython.

The IR has only values, but a local of Python's is a second name. Each such local has a set of
facts, and branches merge by union:

- A root: it shares an object with this variable or local. A change in place of a root makes the
  local stale.
- `SAME` or `AliasOfLocal`: the object itself, not only an element, has another name.
- An `AliasOfPath`: it is exactly that path. With another link, or `UNLINKED`, the link is lost.

A stale local is read and changed through its link (`path_aliases.py`), or refused if it has none.

NOTE(marks): a copy has the same IR as its original. It gets a `SourceSpan` object of its own, which
survives `replace`, and its facts are kept under the identity of that span.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterable
from dataclasses import replace
from functools import lru_cache

from ...ir import dicts, types
from ...ir.nodes import Apply, Comprehension, Const, Do, Expr, Local, Op, SourceSpan, Stmt, Var
from ...ir.walk import inner_types, locals_bound, locals_read, parts_of, state_read
from ...syntax.scopes import assigned_names, nodes_in
from ..core.alias_facts import (
    CHANGEABLE,
    DEQUE,
    FROZEN,
    GROWS,
    ITEM,
    REPEATED,
    RESIZES,
    SAME,
    STORED,
    UNKNOWN,
    UNLINKED,
    AliasOfLocal,
    AliasOfPath,
    AliasTable,
    CopiedObjects,
    Fact,
    Facts,
    LocalRoot,
    Position,
    Root,
    has_other_name,
    in_variable,
    is_link,
    local_of,
)
from ..core.builder import Builder
from ..core.context import CompileUnit
from ..core.typing_rules import is_address, without_none
from . import class_flow, ordering
from .ordering import OrderTracker

_NONE: Facts = frozenset()
_FOREIGN: Facts = frozenset({UNKNOWN, SAME})
_STEPS = Op.GET, Op.AT, Op.FIELD
_JOINS = Op.UNION, Op.INTERSECTION, Op.DIFFERENCE, Op.CONCAT, Op.TAKE, Op.DROP


@types.per_object
def may_be_live(kind: types.Type) -> bool:
    """True if values of a type can change in place. Fields of frozen records never do."""
    if isinstance(kind, types.OptionType):
        return may_be_live(kind.inner)
    collection = isinstance(
        kind, types.SetType | types.SeqType | types.BagType | types.MapType | types.DictType
    )
    return collection or types.is_mutable(kind) or types.has_live_items(kind)


@types.per_object
def holds_live(kind: types.Type) -> bool:
    """True if a value can be mutable, or refer to something mutable as a tuple does."""
    if may_be_live(kind):
        return True
    if isinstance(kind, types.RecordType) and not (kind.spelled or types.is_tuple(kind)):
        return False
    return any(map(holds_live, inner_types(kind)))


def is_immutable(kind: types.Type) -> bool:
    """True for a collection that is declared as a tuple or a frozenset."""
    return getattr(kind, "spelled", "") in ("tuple", "frozenset")


def itself(local: str) -> Facts:
    """The facts that say that a value is the object of a local."""
    return frozenset({root := LocalRoot(local), AliasOfLocal(root)})


def roots_in(facts: Facts) -> frozenset[Root]:
    """The roots among some facts."""
    return frozenset(fact for fact in facts if isinstance(fact, Root))


def as_element(facts: Facts) -> Facts:
    """The facts that a collection gets from one of its elements."""
    return roots_in(facts) | ({UNKNOWN} if FROZEN in facts else _NONE)


def together(unit: CompileUnit, parts: Iterable[Facts]) -> Facts:
    """The facts that a value gets from its parts, two of which may hold one object."""
    found = set[Fact]()
    met = set[Root]()
    for part in parts:
        copied = (one for one in part if isinstance(one, CopiedObjects))
        homes = {at[0] for one in copied for at in unit[AliasTable].places.get(one, ())}
        roots = (roots_in(part) | homes) - {UNKNOWN}
        found |= part | ({REPEATED} if roots & met else _NONE)
        met |= roots
    return frozenset(found)


def repeated(unit: CompileUnit, element: Expr) -> Facts:
    """The facts that a comprehension gets from its element, which may be one object each time."""
    roots = as_element(facts_of(unit, element))
    return roots and roots | {UNKNOWN}


def elements_of(unit: CompileUnit, collection: Expr) -> Facts:
    """The facts that a new collection gets by taking the elements of this one."""
    kind = without_none(collection.type)
    inner = [kind.value] if hasattr(kind, "value") else inner_types(kind)
    return as_element(facts_of(unit, collection)) if any(map(holds_live, inner)) else _NONE


def variables_shared(unit: CompileUnit, expr: Expr) -> frozenset[Root]:
    """The variables and locals that the value of an expression shares an object with."""
    return roots_in(facts_of(unit, expr)) - {UNKNOWN, REPEATED}


def is_new(unit: CompileUnit, expr: Expr) -> bool:
    """True for a mutable object that has no name yet."""
    facts = facts_of(unit, expr)
    return not (FROZEN in facts or has_other_name(facts))


def is_value(unit: CompileUnit, expr: Expr) -> bool:
    """True for what is certainly a tuple or a frozenset."""
    if FROZEN not in facts_of(unit, expr):
        return False
    match expr:
        case _ if mark_of(unit, expr) is not None:
            return is_immutable(expr.type) or isinstance(expr.type, types.SetType)
        case Local() if expr.name in unit[AliasTable].facts:
            return CHANGEABLE not in unit[AliasTable].facts[expr.name]
        case Do():
            return is_value(unit, expr.result)
        case Apply(op=op) if op in (Op.COERCE, Op.NARROW, *_JOINS):
            return is_value(unit, expr.args[0])
    return is_immutable(expr.type)


def mark_of(unit: CompileUnit, expr: Expr) -> Facts | None:
    """The facts that `marked` gave to an expression."""
    found = unit[AliasTable].marks.get(id(expr.span))
    same = found and getattr(found[0], "args", 0) is getattr(expr, "args", 0)
    return found[1] if found and same and type(found[0]) is type(expr) else None


def marked(body: Builder, value: Expr, node: ast.AST, facts: Facts) -> Expr:
    """An expression with other facts than its IR shows. See NOTE(marks)."""
    if isinstance(value, Do):
        result = marked(body, value.result, node, facts)
        return class_flow.keep_class(body.unit, value, replace(value, result=result))
    made = replace(value, span=replace(value.span or body.span(node)))
    body.unit[AliasTable].marks[id(made.span)] = made, facts
    if order := body.unit[OrderTracker].marks.get(id(value.span)):
        body.unit[OrderTracker].marks[id(made.span)] = order
    return class_flow.keep_class(body.unit, value, made)


def copy_of(body: Builder, value: Expr, node: ast.AST, more: Facts = _NONE) -> Expr:
    """A shallow copy: a new object with the same elements."""
    return marked(body, value, node, elements_of(body.unit, value) | more)


def looked_up(body: Builder, value: Expr, node: ast.expr) -> Expr:
    """The value of a name, attribute or subscript. It is never new, even if it is a literal."""
    if not holds_live(value.type) or isinstance(value, Var | Local):
        return value
    if getattr(value, "op", None) in (*_STEPS, Op.DOMAIN):
        return value
    if isinstance(getattr(node, "slice", None), ast.Slice):
        return value
    facts = facts_of(body.unit, value)
    return marked(body, value, node, facts | _FOREIGN) if is_new(body.unit, value) else value


def facts_of(unit: CompileUnit, expr: Expr) -> Facts:
    """The facts of the value of an expression, without links."""
    if not holds_live(expr.type):
        return _NONE
    if (mark := mark_of(unit, expr)) is not None:
        return mark | {FROZEN} if getattr(expr.type, "spelled", "") == "tuple" else mark
    match expr:
        case Var() if may_be_live(expr.type) and not expr.after:
            return declared(expr.type).union([expr.name, SAME])
        case Local(name=name) if name in unit[AliasTable].facts or name in unit.types:
            known = unit[AliasTable].facts.get(name, ())
            return itself(name) | {fact for fact in known if not is_link(fact)}
        case Var() | Local():
            return _FOREIGN | {FROZEN}
        case Do():
            return without(facts_of(unit, expr.result), locals_bound(expr.body))
        case Comprehension():
            return repeated(unit, expr.body)
        case Apply():
            return _of_operator(unit, expr)
    return _NONE


def without(facts: Facts, gone: frozenset[str]) -> Facts:
    """The facts of a result once the locals that held it are gone. The state may still hold it."""
    facts |= {SAME} if STORED in facts else _NONE
    held = (fact for fact in facts if isinstance(fact, AliasOfLocal) and fact.local.name in gone)
    return facts.difference(*((fact, fact.local) for fact in held))


def declared(kind: types.Type) -> Facts:
    """The facts that a declared type gives."""
    kind = without_none(kind)
    deque = getattr(kind, "spelled", "") == "deque"
    return frozenset({FROZEN} if is_immutable(kind) else {DEQUE} if deque else ())


def _of_operator(unit: CompileUnit, expr: Apply) -> Facts:
    op = expr.op
    args = expr.args
    if op in (Op.COERCE, Op.NARROW, Op.IF):
        return _NONE.union(*(facts_of(unit, arg) for arg in args))
    if op is Op.FIELD and isinstance(args[0].type, types.DictType):  # its keys, or a copy
        return elements_of(unit, args[0]) if isinstance(expr.type, types.DictType) else _NONE
    if op in _STEPS:
        outer = facts_of(unit, args[0])
        roots: Facts = roots_in(outer)
        if not may_be_live(expr.type) and all(isinstance(root, str) for root in roots):
            roots = _NONE if path_of(unit, args[0]) else roots  # The state has frozen it.
        frozen = FROZEN in outer or not may_be_live(args[0].type)
        return (roots or _FOREIGN) | {SAME} | ({FROZEN} if frozen else declared(expr.type))
    if op in _JOINS:
        frozen = any(FROZEN in facts_of(unit, arg) for arg in args)
        return together(unit, (elements_of(unit, arg) for arg in args)).union([FROZEN] * frozen)
    if op is Op.WITH:
        return together(unit, [elements_of(unit, args[0]), as_element(facts_of(unit, args[2]))])
    own = {Op.DOMAIN: _FOREIGN, Op.RANGE: {FROZEN}, Op.EACH: {FROZEN}}.get(op, _NONE)
    parts = together(unit, (as_element(facts_of(unit, arg)) for arg in args))
    return parts.union(own, declared(expr.type))


# --- Links ---


def path_of(unit: CompileUnit, expr: Expr) -> Expr | None:
    """The path from a variable or a local to the object that an expression is, if there is one."""
    if not may_be_live(expr.type) or mark_of(unit, expr) is not None:
        return None
    match expr:
        case Var(after=False):
            return expr
        case Local():
            return link_of(unit, expr.name) or expr
        case Apply(op=Op.COERCE, args=(inner,)):
            return path_of(unit, inner)
        case Apply(op=Op.IF, args=(test, then, orelse)):
            one = path_of(unit, then)
            other = path_of(unit, orelse)
            if isinstance(orelse, Const):  # `d.get(k)`
                return one and replace(expr, args=(test, one, orelse))
            return one and other and replace(expr, args=(test, one, other))
        case Apply(op=Op.NARROW, args=(inner,)):
            outer = _present(unit, inner)
            variant = isinstance(inner.type, types.UnionType)
            return outer and replace(expr, args=(outer,)) if variant else outer
        case Apply(op=Op.FIELD, args=(inner,)) if isinstance(inner.type, types.DictType):
            return None
        case Apply(op=op, args=(inner, *keys)) if op in _STEPS:
            outer = path_of(unit, inner)
            return outer and replace(expr, args=(outer, *keys))
    return None


def _present(unit: CompileUnit, option: Expr) -> Expr | None:
    path = path_of(unit, option)
    if isinstance(path, Apply) and path.op is Op.IF and isinstance(path.args[2], Const):
        path = path.args[1]
    if path is None or not isinstance(path.type, types.OptionType):
        return path
    return Apply(path.type.inner, Op.NARROW, (path,))


def link_of(unit: CompileUnit, local: str) -> Expr | None:
    """The path that a local stands for, if it still does."""
    found = [fact for fact in unit[AliasTable].facts.get(local, ()) if is_link(fact)]
    if len(found) != 1 or not isinstance(found[0], AliasOfPath):
        return None
    path = unit[AliasTable].links[found[0].number]
    gone = any(name in unit.types and name not in unit.defined for name in locals_read(path))
    return None if gone else path


def positions(path: Expr) -> list[Position]:
    """The root and the steps of a path, for each way through its conditions."""
    match path:
        case Var():
            return [(path.name,)]
        case Local():
            return [(LocalRoot(path.name),)]
        case Apply(op=Op.IF, args=(_, then, orelse)):
            return [*positions(then), *positions(orelse)]
        case Apply(op=Op.NARROW, args=(outer,)):
            return positions(outer)
        case Apply(args=(outer, *_)):
            dotted = path.op is Op.FIELD and getattr(outer.type, "spelled", "") != "TypedDict"
            dotted = dotted and not types.is_tuple(outer.type)
            return [(*at, path.name if dotted else ITEM) for at in positions(outer)]
    return []


def key_roots(path: Expr) -> set[Root]:
    """The roots that the keys and conditions of a path read."""
    if not isinstance(path, Apply):
        return set()
    keys = path.args[1:]
    outer = path.args[:1]
    if path.op is Op.IF:
        # The test of `d.get(k)` changes only if the entry is replaced.
        keys, outer = () if _is_get(path) else outer, keys
    own: set[Root] = {*state_read(keys), *(LocalRoot(name) for name in locals_read(keys))}
    return own.union(*map(key_roots, outer))


def _is_get(path: Apply) -> bool:
    test, entry, default = path.args
    known = isinstance(entry, Apply) and entry.name == dicts.KNOWN and isinstance(default, Const)
    return known and isinstance(test, Apply) and test.op is Op.NOT


def _counts_from_end(path: Expr) -> bool:
    if not isinstance(path, Apply):
        return False
    negative = path.op is Op.AT and getattr(path.args[1].type, "low", 0) < 0
    return negative or any(map(_counts_from_end, path.args))


def note_change(
    unit: CompileUnit, at: Position, span: SourceSpan | None, *, shallow: bool = False
) -> None:
    """Record that the object at a position is replaced, or with GROWS or RESIZES, changed.

    A `shallow` change adds, moves or removes elements, but leaves each of them as it is.
    """
    note_moved(unit, at, span)
    root = at[0]
    whole = at[:-1] if at[-1] in (GROWS, RESIZES) else at
    table = unit[AliasTable]
    concerned = {root, *table.linked.get(root, ())}
    for local, facts in table.facts.items():
        if concerned.isdisjoint(facts):
            continue
        linked = [table.links[fact.number] for fact in facts if isinstance(fact, AliasOfPath)]
        places = [place for path in linked for place in positions(path)]
        below = [one for one in places if one[: len(whole)] == whole and len(one) >= len(at)]
        moved = below and (at[-1] != GROWS or any(map(_counts_from_end, linked)))
        untouched = (whole == at or shallow) and UNLINKED not in facts and below == places != []
        if root in facts and len(at) > 1 and not untouched:
            table.stale[local] = span
        if moved or any(root in key_roots(path) for path in linked):
            table.facts[local] = facts | {UNLINKED}


def unlink(unit: CompileUnit, names: Iterable[str]) -> None:
    """Record that some locals may no longer stand for their paths."""
    facts = unit[AliasTable].facts
    for local in facts.keys() & names:
        facts[local] |= {UNLINKED}


def note_rebound(unit: CompileUnit, local: str) -> None:
    """Record that a local gets another value, or goes out of scope."""
    if LocalRoot(local) in unit[AliasTable].linked:
        note_change(unit, (LocalRoot(local),), None)
    if unit[AliasTable].facts.pop(local, None) is not None:
        own = itself(local)
        for other, facts in unit[AliasTable].facts.items():
            if not own.isdisjoint(facts):
                unit[AliasTable].facts[other] = _renamed(facts, local)
    unit[AliasTable].stale.pop(local, None)


def _renamed(facts: Facts, local: str) -> Facts:
    old = facts & itself(local)
    former = LocalRoot(local, former=True)
    new = {AliasOfLocal(former) if isinstance(one, AliasOfLocal) else former for one in old}
    return facts - old | new


def note_alias(unit: CompileUnit, local: str, value: Expr) -> None:
    """Remember what a local that is set to `value` shares; it is up to date now."""
    if not holds_live(value.type):
        note_rebound(unit, local)
        return
    facts = facts_of(unit, value)
    path = path_of(unit, value)
    link: Fact = UNLINKED
    if path is not None and local not in (read := locals_read(path)):
        if path not in unit[AliasTable].links:
            unit[AliasTable].links.append(path)
        link = AliasOfPath(unit[AliasTable].links.index(path))
        for root in list[Root]([*state_read(path), *map(LocalRoot, read)]):
            unit[AliasTable].linked.setdefault(root, set()).add(link)
    facts = facts - {CHANGEABLE} if is_value(unit, value) else facts | {CHANGEABLE}
    ordering.note_local(unit, local, value)
    note_rebound(unit, local)
    unit[AliasTable].facts[local] = _renamed(facts, local) | {link}


def note_element(unit: CompileUnit, local: str, kind: types.Type, source: Expr) -> None:
    """Record the aliases of a local that iterates over a collection."""
    note_rebound(unit, local)
    if holds_live(kind):
        ordering.note_element(unit, local, source)
        frozen = not isinstance(source.type, types.SeqType) or is_immutable(kind)
        stored = path_of(unit, source) and not variables_shared(unit, source) - state_read(source)
        inert = not may_be_live(kind) and (stored or not isinstance(source.type, types.SeqType))
        inert = inert or (is_immutable(kind) and isinstance(source.type, types.SetType))
        shared = _NONE if inert else elements_of(unit, source)
        unit[AliasTable].facts[local] = shared.union(_FOREIGN, [UNLINKED], [FROZEN] * frozen)
        unit[AliasTable].facts[local] |= _NONE if is_immutable(kind) else {CHANGEABLE}


def bind_removed(body: Builder, element: Expr, out: list[Stmt], node: ast.AST) -> Local:
    """Bind a local to the element that is about to be removed from its collection."""
    taken = body.bind_local("taken", element, out, node)
    body.unit[AliasTable].removed.add(taken.name)
    return taken


def note_stored(unit: CompileUnit, value: Expr) -> None:
    """Record that the state has taken a copy of a local, where plain Python would share it."""
    path = path_of(unit, value)
    if isinstance(path, Local) and path.name in unit[AliasTable].facts:
        unit[AliasTable].facts[path.name] |= {STORED}


def is_inside_local(body: Builder, key: str, root: str = "") -> bool:
    """True if a narrowed path reads inside a mutable local, which shares with `root` if given."""
    for name in re.findall(r"(?<![.\w])(\w+)[.\[]", key):
        found = body.names.get(name)
        if body.unit.routes and isinstance(found, Local):  # It may hold an address.
            return True
        if not isinstance(found, Local) or not may_be_live(found.type):
            continue
        if not root or root in body.unit[AliasTable].facts.get(found.name, ()):
            return True
    return False


# --- Syntax ---


def is_range(body: Builder, node: ast.expr) -> bool:
    """True for `range(...)`, and for a local that is set to one."""
    stored = isinstance(node, ast.Name) and node.id in assigned_names(body.node)
    values = _stored_values(body.node, getattr(node, "id", "")) if stored else (node,)
    return any(isinstance(v, ast.Call) and getattr(v.func, "id", "") == "range" for v in values)


@lru_cache(maxsize=4096)
def _stored_values(function: ast.FunctionDef, name: str) -> tuple[ast.expr, ...]:
    values = []
    for node in nodes_in(function):
        match node:
            case ast.Assign([ast.Name(target)], value) | ast.AnnAssign(ast.Name(target), _, value):
                if target == name and value is not None:
                    values.append(value)
    return tuple(values)


def routes_in(unit: CompileUnit, kind: types.Type) -> list[Expr]:
    """The possible routes of all addresses in a value."""
    if not unit.routes:
        return []
    if not is_address(kind):
        return [route for inner in inner_types(kind) for route in routes_in(unit, inner)]
    _, *slots = inner_types(without_none(kind))
    flags = (next(iter(inner_types(slot))) for slot in slots)
    return [
        route for route, flag in zip(unit.routes, flags, strict=True) if flag != types.IntType(0, 0)
    ]


def is_moved(unit: CompileUnit, kind: types.Type, at: Position) -> bool:
    """True if a change resizes or replaces something on the way to an address in a value."""
    whole = at[:-1] if at[-1] in (GROWS, RESIZES) else at
    places = (place for route in routes_in(unit, kind) for place in positions(route))
    return any(place[: len(whole)] == whole and len(place) >= len(at) for place in places)


def note_moved(unit: CompileUnit, at: Position, span: SourceSpan | None) -> None:
    """Make the locals stale whose addresses a change in the state may spoil."""
    for local, kind in unit.types.items() if unit.routes and at[-1] != GROWS else ():
        if local in unit.names and is_moved(unit, unit.type_of(local, kind), at):
            unit[AliasTable].stale[local] = span
            if local in unit[AliasTable].facts:
                unit[AliasTable].facts[local] |= {UNLINKED}


def state_path(body: Builder, value: Expr) -> Expr | None:
    """The path of a value, if it starts at a variable."""
    path = path_of(body.unit, value)
    places = positions(path) if path else []
    return path if places and all(map(in_variable, places)) else None


def reads_object(body: Builder, source: Expr, changed: Expr) -> bool:
    """True if an expression may read a collection, by any name."""

    def named(facts: Facts) -> set[Root]:
        return {local_of(root) or root for root in roots_in(facts)}

    read = {part.name for part in parts_of(source) if isinstance(part, Var | Local)}
    shared = (named(body.unit[AliasTable].facts.get(one, _NONE)) for one in read)
    return not named(facts_of(body.unit, changed)).isdisjoint(set[Root](read).union(*shared))
