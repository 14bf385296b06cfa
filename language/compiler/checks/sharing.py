"""Refuses a step that would notice that the state keeps copies.

After `self.a = self.b`, plain Python has one list in two places. Each such store gets a token,
which stands for the objects that it copied. The token is a root of the locals that may hold them,
and `AliasTable.places` lists their places in the state. A change of such an object is refused if it
has two places, and otherwise makes those locals stale.

Keys are not told apart. Objects at one place are told apart by their form: the class, and how
deeply collections nest in it. `Set`, `Seq` and `Map` are defined to copy, so they get no tokens.
"""

from __future__ import annotations

import ast
from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import NamedTuple

from ...base.diagnostics import Code
from ...ir.nodes import Apply, Expr, Key, Local, Op, Path, SourceSpan, Var
from ...ir.types import (
    DictType,
    MapType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
    is_mutable,
    per_object,
)
from ...ir.walk import bare
from ...schema.hashability import freezes
from ...syntax.scopes import parents_in
from ..analysis import aliases, loop_elements
from ..core.alias_facts import (
    GROWS,
    ITEM,
    REPEATED,
    RESIZES,
    SAME,
    STORED,
    UNKNOWN,
    UNLINKED,
    AliasOfLocal,
    AliasTable,
    CopiedObjects,
    Fact,
    Facts,
    LocalRoot,
    Position,
    in_variable,
    local_of,
)
from ..core.builder import Builder
from ..core.construct import is_node_domain
from ..core.context import CompileUnit
from ..core.ir_paths import path_of
from ..core.typing_rules import has_blank, without_none
from . import class_uses

Forms = frozenset[str]

_ELSEWHERE: Position = (UNKNOWN,)  # a constant, or another key of a place that is listed


class StoreSite(NamedTuple):
    """A store of objects of some forms. `kinds` are the types of its place and of its value.

    `text` is the value as it is written, if that is known. `foreign`: a constant may hold them.
    """

    variable: str
    span: SourceSpan
    forms: Forms
    kinds: tuple[Type, ...]
    text: str
    foreign: bool


class CopyingAssignments:
    """The stores of one round that have copied an object."""

    def __init__(self) -> None:
        # By site, forms and part.
        self.tokens: dict[tuple[tuple[SourceSpan, ...], Forms, int], CopiedObjects] = {}
        # The places of each token, with the number of changes at the store.
        self.homes: dict[CopiedObjects, dict[Position, int]] = {}
        # The new and old forms of the values that were rebuilt.
        self.conversions: set[tuple[Forms, Forms]] = set()
        # The stores that gave the objects of a token a further place.
        self.doubling: list[tuple[CopiedObjects, StoreSite]] = []
        # The spans, each an object of its own, of the stores of locals that gave none.
        self.single: list[SourceSpan] = []
        # The types of the objects in the state that are changed in place.
        self.changed: list[Type] = []


class ClassesOfConstants(set[str]):
    """The plain classes of the constants that one round reads."""


def _variants(kind: Type) -> tuple[Type, ...]:
    kind = without_none(kind)
    return kind.variants if isinstance(kind, UnionType) else (kind,)


def _children(kind: Type, step: str = ITEM) -> Iterator[Type]:
    for one in _variants(kind):
        if isinstance(one, DictType | MapType):
            yield one.value
        elif isinstance(one, SeqType):
            yield one.element
        elif isinstance(one, RecordType):
            yield from (inner for name, inner in one.fields if step in (ITEM, name))


def _form(kind: Type) -> str:
    match kind:
        case OptionType(inner):
            return _form(inner)
        case DictType() | MapType():
            return f"dict {_content(kind.value)}"
        case SeqType(element):
            return f"list {_content(element)}"
    return "set" if isinstance(kind, SetType) or _is_boxed_set(kind) else ""


def _is_boxed_set(kind: Type) -> bool:
    """True for the variant of a mixed value that takes sets, though its type is a frozenset."""
    plain = isinstance(kind, RecordType) and kind.spelled == "plain"
    return plain and any(isinstance(one, SetType) for one in _children(kind))


def _content(kind: Type) -> str:
    records = (isinstance(one, RecordType) and one.spelled != "plain" for one in _variants(kind))
    return _form(kind) or "record" * all(records)


def own_forms(kind: Type, *, declared: bool = False) -> Forms:
    """The forms of the object itself. With `declared`, only those of Python's mutable classes."""
    found = set()
    for one in _variants(kind):
        builtin = getattr(one, "spelled", "") in ("list", "set", "deque") or _is_boxed_set(one)
        if is_mutable(one):
            found.add(getattr(one, "name", ""))
        elif builtin or isinstance(one, DictType) or not (declared or aliases.is_immutable(one)):
            found.add(_form(one))
    return frozenset(found - {""})


def _inner(kind: Type, *, declared: bool = False) -> Forms:
    return frozenset().union(*(forms_in(one, declared=declared) for one in _children(kind)))


def forms_in(kind: Type, *, declared: bool = False) -> Forms:
    """The forms of all mutable objects in a value."""
    return _all_forms(kind)[declared]


@per_object
def _all_forms(kind: Type) -> tuple[Forms, ...]:
    return tuple(
        own_forms(kind, declared=one) | _inner(kind, declared=one) for one in (False, True)
    )


def _kinds_at(body: Builder, at: Position) -> list[Type]:
    variable = body.shape.variables.get(at[0]) if isinstance(at[0], str) else None
    root = variable.type if variable else body.unit.types.get(local_of(at[0]))
    kinds = [root] if root is not None else []
    for step in at[1:]:
        kinds = [inner for kind in kinds for inner in _children(kind, str(step))]
    return kinds


def kinds_along(body: Builder, at: Position) -> list[Type]:
    """The types of the objects on the way to a position, and at it."""
    return [kind for end in range(len(at)) for kind in _kinds_at(body, at[: end + 1])]


def note_changed(body: Builder, where: Path, at: Position, *, unsure: bool) -> None:
    """Record the types that a store changes in place. If `unsure`, `at` may be too short."""
    keys = [one.key if isinstance(one, Key) and one.record else None for one in where.steps]
    path = (where.var, *(str(getattr(key, "value", ITEM)) for key in keys))
    inside = kinds_along(body, path if unsure else path[:-1])
    body.unit[CopyingAssignments].changed += [*kinds_along(body, at[:-1]), *inside]


def forms_changed(body: Builder, at: Position) -> Forms:
    """The forms of the object that a change at a position is made in."""
    kinds = _kinds_at(body, at[:-1]) if len(at) > 1 else []
    return frozenset().union(*(own_forms(kind, declared=in_variable(at)) for kind in kinds))


def _with_converted(unit: CompileUnit, forms: Forms) -> Forms:
    """Some forms, and those that the same objects had before `converted`."""
    return forms.union(*(old for new, old in unit[CopyingAssignments].conversions if new & forms))


def _tokens(unit: CompileUnit, forms: Forms) -> list[CopiedObjects]:
    tokens = unit[CopyingAssignments].tokens.values()
    return [one for one in tokens if one.forms & forms and one in unit[AliasTable].places]


def _is_within(at: Position, outer: Position) -> bool:
    return at[: len(outer)] == outer


def _overlap(places: Iterable[Position], others: Iterable[Position]) -> bool:
    return any(_is_within(a, b) or _is_within(b, a) for a in places for b in others)


def _give(unit: CompileUnit, token: CopiedObjects, roots: Facts) -> None:
    """Add a token to the locals among some roots, and to those that share with them."""
    for local, facts in unit[AliasTable].facts.items():
        if LocalRoot(local) in roots or facts & roots:
            unit[AliasTable].facts[local] = facts | {token}


def _is_one_object(unit: CompileUnit, roots: Facts, forms: Forms) -> bool:
    """True if some roots are only names of an object, and no collections that it may come from."""
    names = (root for root in roots if not isinstance(root, CopiedObjects))
    kinds = (unit.types.get(local_of(name)) for name in names)
    return all(kind and own_forms(kind) & forms for kind in kinds)


def _is_library(unit: CompileUnit, value: Expr | None) -> bool:
    """True for a set of nodes, or a declared `Set`, `Seq` or `Map`: CPython copies it too."""
    if value is None or aliases.mark_of(unit, value) is not None:
        return False
    value = bare(value)
    frozen = isinstance(value, Apply) and value.op is Op.FIELD and freezes(value.args[0].type)
    given = isinstance(value, Local) and value.name not in {*unit.types, *unit[AliasTable].facts}
    declared = frozen or given or isinstance(path_of(value)[0], Var) or is_node_domain(value)
    collection = isinstance(value.type, SetType | SeqType | MapType)
    return declared and collection and not getattr(value.type, "spelled", "")


class _StateWrite:
    """One store into the state. `old` is the place whose contents it replaces, if that is sure."""

    def __init__(self, body: Builder, node: ast.AST, old: Position) -> None:
        self.unit = body.unit
        self.old = old
        self.site = (*body.site, body.span(node))
        self.before = dict(body.unit[AliasTable].places)
        self.parts = 0
        self.stored: Expr | None = None
        self.kinds: tuple[Type, ...] = ()
        self.text = ""

    def value(self, at: Position, kind: Type, value: Expr) -> None:
        unit = self.unit
        self.stored = None
        if isinstance(value, Apply) and aliases.mark_of(unit, value) is None:
            made = value.type
            args = value.args
            if value.op is Op.COERCE or (value.op is Op.RECORD and _is_boxed_set(made)):
                return self.value(at, kind, args[0])
            if value.op is Op.RECORD and isinstance(made, RecordType) and not _form(made):
                for (name, _), arg in zip(made.fields, args, strict=True):
                    for inner in _children(kind, name):
                        self.value(at, inner, arg)
                return None
            if value.op is Op.SEQ:
                for inner in _children(kind):
                    for arg in args:
                        self.value(at, inner, arg)
                return None
            if value.op is Op.CONCAT:
                for arg in args:
                    self.objects(at, _inner(kind, declared=True), aliases.elements_of(unit, arg))
                return None
        facts = aliases.facts_of(unit, value)
        path = aliases.path_of(unit, value)
        self.stored = value
        places = aliases.positions(path) if path else []
        names: set[Fact] = {fact.local for fact in facts if isinstance(fact, AliasOfLocal)}
        names |= {fact for fact in facts if names and isinstance(fact, CopiedObjects)}
        own = facts if SAME in facts else frozenset(names)
        self.objects(at, own_forms(kind, declared=True), own, places)
        return self.objects(at, _inner(kind, declared=True), facts, places)

    def objects(
        self, at: Position, forms: Forms, facts: Facts, places: Iterable[Position] = ()
    ) -> None:
        """Record that a position gets objects of some forms, which the roots of `facts` hold."""
        unit = self.unit
        roots = aliases.roots_in(facts)
        if not (forms and roots):
            return
        forms = _with_converted(unit, forms)
        sources = {
            place
            for root in roots
            if isinstance(root, str)
            for place in [place for place in places if place[0] == root] or [(root,)]
        }
        table = unit[AliasTable]
        stores = unit[CopyingAssignments]
        earlier = dict(table.places)
        for token in _tokens(unit, forms):
            if token in roots or _overlap(table.places[token], sources):
                moved = at == self.old and at in sources and token in self.before
                twice = not moved and _overlap(table.places[token], [at])
                table.places[token] |= {_ELSEWHERE if twice else at}
                again = twice and token in roots and _is_one_object(unit, roots, forms)
                stores.homes[token][_ELSEWHERE if again else at] = len(table.changes)
            elif _overlap(self.before.get(token, ()), sources):
                table.places[token] |= {at}
        sources = {one for one in sources if not (self.old and _is_within(one, self.old))}
        if roots & {UNKNOWN, REPEATED} or at in sources:
            sources.add(_ELSEWHERE)
        self.parts += 1
        key = self.site, forms, self.parts
        token = stores.tokens.setdefault(key, CopiedObjects(len(stores.tokens), forms))
        stores.homes.setdefault(token, {})[at] = len(table.changes)
        for turn in unit[loop_elements.EnclosingLoopElements]:
            turn.note_store(token, at, self.stored)
        _give(unit, token, roots - {UNKNOWN, REPEATED})
        table.places[token] = table.places.get(token, frozenset()) | sources | {at}
        site = StoreSite(str(at[0]), self.site[-1], forms, self.kinds, self.text, UNKNOWN in roots)
        harmless = unit.dead or _is_library(unit, self.stored)
        for one, homes in () if harmless else table.places.items():
            held = one == token or one in roots or homes != earlier.get(one)
            stores.doubling += [(one, site)] * (held and len(homes) > 1)
        for local in map(local_of, roots):
            kind = unit.types.get(local)
            if local in table.facts and kind and own_forms(kind) & forms:
                table.facts[local] |= {STORED}


def converted(body: Builder, old: Expr, new: Expr, kind: Type, node: ast.expr) -> Expr:
    """A value that was rebuilt for the type `kind`. To Python it is still the old object."""
    if aliases.is_new(body.unit, old):
        return new
    body.unit[CopyingAssignments].conversions.add((own_forms(kind), own_forms(old.type)))
    return aliases.marked(body, new, node, aliases.facts_of(body.unit, old))


def _is_all_new(unit: CompileUnit, node: ast.expr) -> bool:
    """True if no mutable object in the value of an expression has a name."""
    value = unit.translated.get(node)
    return value is not None and not aliases.roots_in(aliases.facts_of(unit, value))


def stays(body: Builder, where: Path, value: Expr, node: ast.expr) -> bool:
    """True if a store puts an object back in its place, or keeps elements and adds new ones."""
    if not forms_in(where.type, declared=True):
        return False
    match parents_in(body.node).get(node), node:
        case ast.Assign(
            [
                ast.Attribute(ast.Name())
                | ast.Subscript(ast.Attribute(ast.Name()), ast.Name()) as target
            ]
        ), (
            ast.BinOp(source, ast.BitOr(), added) | ast.Dict([None, ast.expr()], [source, added])
        ) if isinstance(where.type, DictType) and ast.unparse(source) == ast.unparse(target):
            return _is_all_new(body.unit, added)
        case _, ast.Call(ast.Attribute(attr="get"), [_, added]) if _is_all_new(body.unit, added):
            default = bare(body.unit.translated[added])
            match bare(value):
                case Apply(_, Op.IF, (_, found, other)) if bare(other) is default:
                    value = found
        case ast.Assign([target]), (
            ast.Subscript(source, ast.Slice()) | ast.Call(ast.Name("sorted"), [source])
        ):
            return ast.unparse(source) == ast.unparse(target)
        case ast.Assign([target]), (
            ast.ListComp(ast.Name(kept), [one]) | ast.DictComp(_, ast.Name(kept), [one])
        ):
            own = any(getattr(part, "id", "") == kept for part in ast.walk(one.target))
            text = ast.unparse(target)
            return own and ast.unparse(one.iter) in (text, f"{text}.items()", f"enumerate({text})")
    if (path := aliases.path_of(body.unit, value)) is None:
        return False
    root, steps = path_of(path)
    keys = [bare(one.key if isinstance(one, Key) else one.index) for one in where.steps]
    return isinstance(root, Var) and root.name == where.var and [*map(bare, steps)] == keys


def note_store(body: Builder, at: Position, kind: Type, value: Expr, node: ast.AST) -> None:
    """Record that a value is stored at a position of the state, as a value of the type `kind`."""
    class_uses.stored(body, value, node)
    class_uses.recast(body, at, kind, value, node)
    if not forms_in(kind, declared=True):
        return
    unit = body.unit
    in_place = at[-1] in (GROWS, RESIZES)
    store = _StateWrite(body, node, () if in_place or ITEM in at else at)
    store.kinds = kind, value.type
    if isinstance(node, ast.expr) and not in_place and unit.translated.get(node) is not None:
        is_target = isinstance(getattr(node, "ctx", None), ast.Store)
        store.text = "" if is_target else body.in_source(ast.unparse(node))
    for token in _tokens(unit, forms_in(kind)) if store.old else ():
        if gone := {one for one in unit[AliasTable].places[token] if _is_within(one, store.old)}:
            unit[AliasTable].places[token] -= gone
            _give(unit, token, frozenset(at[:1]))
    if in_place and (gains := unit[AliasTable].gains) is not None:
        store.objects(at[:-1], _inner(kind, declared=True), gains)
    else:
        store.value(at[:-1] if in_place else at, kind, value)


def span_of_store(body: Builder, value: Expr, node: ast.AST, doubled: int) -> SourceSpan:
    """The span for a store that was noted when `doubling` had some length.

    After `xs.remove(x)` a store of `x` is translated twice, and shares only in the arm in which an
    equal element was removed in its place. The span tells the other arm apart.
    """
    stores = body.unit[CopyingAssignments]
    if len(stores.doubling) > doubled or not (
        isinstance(bare(value), Local) and forms_in(value.type)
    ):
        return body.span(node)
    stores.single.append(replace(body.span(node)))
    return stores.single[-1]


def note_chained(body: Builder, places: list[Position], node: ast.AST) -> None:
    """Record `self.a = self.b = []`, where the display is translated once for each target."""
    store = _StateWrite(body, node, ())
    for at in places if len(places) > 1 else ():
        if in_variable(at):
            for kind in _kinds_at(body, at):
                store.kinds = (kind,)
                store.objects(at, forms_in(kind, declared=True), frozenset({UNKNOWN}))


def _give_tokens(unit: CompileUnit, local: str, kind: Type, places: list[Position]) -> None:
    """Give an element that was removed from some positions the tokens that it had there."""
    for token in _tokens(unit, forms_in(kind)):
        if _overlap(unit[AliasTable].places[token], places):
            unit[AliasTable].facts[local] |= {token}
    roots = {place[0] for place in places}
    for other, facts in unit[AliasTable].facts.items():
        if other != local and facts & roots and forms_in(unit.types.get(other, kind)):
            unit[AliasTable].facts[other] = facts | {LocalRoot(local)}


def may_be_twice(unit: CompileUnit, kind: Type) -> bool:
    """True if the step may have put an object of a type in two places."""
    return any(len(unit[AliasTable].places[token]) > 1 for token in _tokens(unit, own_forms(kind)))


def variables_with(unit: CompileUnit, token: CopiedObjects) -> set[str]:
    """The variables that may hold the objects of a token."""
    return {str(one[0]) for one in unit[AliasTable].places[token] - {_ELSEWHERE}}


def may_repeat(unit: CompileUnit, token: CopiedObjects) -> bool:
    """True if a constant or another key may hold the objects of a token, as in `[[0]] * 3`."""
    return _ELSEWHERE in unit[AliasTable].places[token]


def stays_twice(body: Builder, token: CopiedObjects, forms: Forms, *, starting: bool) -> bool:
    """True if a step leaves objects in two places, unless it may have moved them out of one."""
    unit = body.unit
    homes = unit[CopyingAssignments].homes[token]
    losses = [
        (at, index)
        for index, (at, _) in enumerate(unit[AliasTable].changes)
        if at[-1] != GROWS and not forms_changed(body, at) & forms
    ]

    def keeps(place: Position) -> bool:
        if place == _ELSEWHERE:
            resized = [at[:-1] for at, _ in losses if at[-1] == RESIZES]
            return place in homes and not _overlap(homes, resized)
        later = [at for at, index in losses if index >= homes.get(place, 0)]
        if starting or place in homes:  # `note_store` follows the stores that replace all of it.
            later = [at for at in later if ITEM in at or RESIZES in at]
        return not _overlap([place], [at[:-1] if at[-1] == RESIZES else at for at in later])

    return sum(map(keeps, unit[AliasTable].places[token])) > 1


def holds(body: Builder, local: str, at: Position) -> bool:
    """True if a change in the state may be one of the object that a local was stored from."""
    unit = body.unit
    tokens = _tokens(unit, forms_changed(body, at))
    own = unit[AliasTable].facts.get(local, ())
    return any(one in own and _overlap(unit[AliasTable].places[one], [at]) for one in tokens)


def check_change(body: Builder, at: Position, node: ast.AST) -> None:
    """Refuse a change in place that plain Python would show in another part of the state."""
    unit = body.unit
    tokens = body.unit[CopyingAssignments].tokens
    forms = _with_converted(unit, forms_changed(body, at)) if tokens else frozenset()
    held = unit[AliasTable].facts.get(local_of(at[0]), frozenset())
    for token in _tokens(unit, forms):
        if any(token in turn.apart() for turn in unit[loop_elements.EnclosingLoopElements]):
            continue
        places = unit[AliasTable].places[token]
        if token not in held and not any(_is_within(at[:-1], one) for one in places):
            continue
        if len(places) > 1:
            _refuse(body, next(key[0][-1] for key, one in tokens.items() if one == token), node)
        for local, facts in unit[AliasTable].facts.items():
            kind = unit.types.get(local)
            held_there = token in facts and LocalRoot(local) != at[0]
            if held_there and (not kind or has_blank(kind) or forms_in(kind) & forms):
                unit[AliasTable].stale[local] = body.span(node)
                unit[AliasTable].facts[local] = facts | {SAME}


def _refuse(body: Builder, stored: SourceSpan, node: ast.AST) -> None:
    message = (
        f"this changes an object that line {stored.line} may have put in two places: "
        "Python would change both, but the state keeps copies"
    )
    advice = (
        f"store a copy in line {stored.line}, `copy.deepcopy(...)`, "
        "or build each element anew, `[[] for _ in ...]`"
    )
    body.fail(Code.ALIAS, message, node, advice)


def note_taken(unit: CompileUnit, taken: Local, source: Expr) -> None:
    """Record that a local has an element which was removed from a list."""
    path = aliases.path_of(unit, source)
    if path is not None and taken.name in unit[AliasTable].facts:
        places = aliases.positions(path)
        others = aliases.roots_in(aliases.facts_of(unit, path)) - {at[0] for at in places}
        own = aliases.declared(taken.type)
        unit[AliasTable].facts[taken.name] = own.union(others, [UNLINKED], others and [SAME])
        _give_tokens(unit, taken.name, taken.type, places)
