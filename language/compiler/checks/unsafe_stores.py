"""Finds the stores after which compiled code may differ from CPython, and makes them trap.

Compiled code copies what it stores, and gives it the declared class. That is harmless if the value
has this class already, and each mutable object in it

- is new (`sharing.py` gives it no second place),
- is taken out of its only place by the same step (`moves.py`), or
- has a type that no step changes in place.

Any other store is unsafe. As long as none has run, no change can show in two places.

A removal from a collection is unsafe too while a process loops over it (`waiting_loops.py`).
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Any, NamedTuple

from ...collections.frozen import UniformMap
from ...declare.records import spelling
from ...evaluation.traps import UNSAFE
from ...ir import dicts, nodes, types
from ...ir.capacity import parts
from ...ir.nodes import Action, Apply, Assign, Bind, Mutate, SourceSpan, SpecIR, Stmt
from ...ir.walk import inner_types, rewritten, state_written, statements_of
from ...schema.shape import SpecSchema, UnsafeStore
from ...schema.tables import SpecFeature
from ...values.tuples import field_names, has_fields
from ..analysis import class_flow
from ..core import construct
from ..core.alias_facts import AliasTable, in_variable
from ..core.builder import Builder
from ..core.typing_rules import typed_dict, without_none
from . import class_uses, moves, sharing
from .class_uses import CollectionUses
from .sharing import CopyingAssignments
from .waiting_loops import CompiledLoop

_CONTENTS = {types.NodeType: "nodes", types.EnumType: "names", types.RecordType: "records"}
_CONTENTS |= {types.UnionType: "records", types.IntType: "ints", types.BoolType: "ints"}
_NAMES = {"list": "list", "deque": "list", "set": "set", "dict": "dict"}  # of an `_ObjectType`
_MUTABLE = *_NAMES, "mutable"


class _Exemptions(NamedTuple):
    """The spans of a store's statements that need no trap, and the tests of a conditional one.

    With `tests`, it traps only if one of them is true before or after it.
    """

    single: Sequence[SourceSpan] = ()
    tests: tuple[nodes.Expr, ...] = ()

    def unencoded(self) -> _Exemptions:
        return self._replace(tests=tuple(map(dicts.unencoded, self.tests)))


_Stores = dict[UnsafeStore, _Exemptions]


class _ObjectType(NamedTuple):
    """A class, and a rough kind of its elements that no store changes; empty for any kind."""

    name: str
    content: str = ""

    def meets(self, others: Iterable[_ObjectType]) -> bool:
        """True if an object may have both this type and one of the others."""
        alike = (one.content for one in others if one.name == self.name)
        return any(not (one and self.content) or one == self.content for one in alike)


class _Candidate(NamedTuple):
    """A store that is unsafe if a step changes one of the `objects`; None if it always is."""

    store: UnsafeStore
    objects: frozenset[_ObjectType] | None = None


class SharingStores(list[sharing.StoreSite]):
    """The stores of one round that may leave an object in two places."""


def find_sharing(body: Builder, translated: Any) -> None:
    """Note the stores of a step that give an object a second place, and do not move it."""
    unit = body.unit
    places = body.unit[AliasTable].places
    doubling = unit[CopyingAssignments].doubling
    sites = [one for token, one in doubling if len(places.get(token, ())) > 1]
    sites = [one for one in sites if class_uses.keeps_objects(body, one.variable)]
    if sites:
        statements = translated.body if isinstance(translated, Action) else translated
        staying = moves.not_moving(unit, statements)

        def is_move(site: sharing.StoreSite) -> bool:
            own = _stores_at(statements, site.variable, site.span)
            return not (site.foreign or any(one.span in staying for one in own))

        unit[SharingStores].extend(one for one in sites if not is_move(one))


def _stores_at(
    body: tuple[Stmt, ...],
    variable: str,
    span: SourceSpan | None,
    single: Iterable[SourceSpan] = (),
) -> list[Stmt]:
    """The statements for a store at a place; if none is there, all that store into its variable.

    Those with one of the `single` spans are left out, unless a loop may run them again.
    """

    def is_there(own: SourceSpan | None) -> bool:
        if own is None or span is None:
            return False
        begin = max((one.line, one.column) for one in (own, span))
        end = min((one.end_line, one.end_column) for one in (own, span))
        return own.file == span.file and begin <= end

    every = (one for one in statements_of(body) if isinstance(one, Assign | Mutate))
    stores: list[Stmt] = [one for one in every if one.place.var == variable]
    there = [one for one in stores if is_there(one.span)]
    loops = (one.body for one in statements_of(body) if isinstance(one, nodes.For))
    spared = {*map(id, single)} - {id(one.span) for loop in loops for one in statements_of(loop)}
    return [one for one in there if id(one.span) not in spared] or there or stores


class UnsafeStoreReport:
    """Collects the stores and the changes in place of all units of a spec."""

    def __init__(self, shape: SpecSchema) -> None:
        self._shape = shape
        self._changed: list[tuple[types.Type, bool]] = []  # and whether it is that of a local
        self._stores: dict[int, tuple[object, list[sharing.StoreSite], list[UnsafeStore]]] = {}
        self._single: list[SourceSpan] = []

    def note(self, body: Builder, result: object) -> None:
        """Take note of a translated unit."""
        unit = body.unit
        table = body.unit[AliasTable]
        self._changed += [(kind, False) for kind in unit[CopyingAssignments].changed]
        self._single += unit[CopyingAssignments].single
        if table.removed or unit.lost is not None:  # Or else no local has left the state.
            for at in {at for at, _ in table.changes if not in_variable(at)}:
                self._changed += [(kind, True) for kind in sharing.kinds_along(body, at[:-1])]
        self._stores[id(result)] = result, unit[SharingStores], unit[CollectionUses].recast

    def judged(self, spec: SpecIR, loops: Sequence[CompiledLoop]) -> SpecIR:
        """Enter the unsafe stores in the shape. If that is `watched`, return IR where they trap."""
        every = (part for one in spec.variables for part in parts(one.type))
        inserting = ((one, False) for one in every if getattr(one, "family", "") == "defaultdict")
        changed = {one for pair in (*self._changed, *inserting) for one in self._types_of(*pair)}

        def unsafe(step: object, first: Iterable[_Candidate] = ()) -> _Stores:
            _, sites, recast = self._stores.get(id(step), (None, [], []))
            shared = (self._candidate(one, changed) for one in sites)
            stores = {
                store: _Exemptions(() if objects is None else self._single)
                for store, objects in (*first, *shared, *map(_Candidate, recast))
                if objects is None or any(one.meets(changed) for one in objects)
            }
            self._shape.unsafe.update(dict.fromkeys(stores))
            return stores

        starting = unsafe(spec.start, self._initial_values(spec))
        steps: list[tuple[Action, _Stores]] = []
        for action in spec.actions:
            stores: _Stores = {}
            for store, test in (pair for one in loops for pair in one.removals(action.body)):
                stores[store] = _Exemptions((), (*stores.get(store, _Exemptions()).tests, test))
            steps.append((action, unsafe(action) | stores))
            self._shape.unsafe.update(dict.fromkeys(stores))
        if (kind := self._shape.watched) is None:
            return spec
        actions = tuple(_watched(one, stores, kind) if stores else one for one, stores in steps)
        return replace(spec, start=_all_trapping(spec.start, starting, kind), actions=actions)

    def _types_of(self, kind: types.Type, inferred: bool = False) -> Iterator[_ObjectType]:
        """The types of the object itself. An `inferred` type need not say what its class is."""
        kind = without_none(kind)
        for one in kind.variants if isinstance(kind, types.UnionType) else (kind,):
            is_map = inferred and isinstance(one, types.MapType)
            if is_map or isinstance(one, types.DictType) or typed_dict(one):
                yield _ObjectType("dict")
            elif isinstance(one, types.RecordType) and types.is_mutable(one):
                yield _ObjectType(one.name)
            elif isinstance(one, types.SeqType | types.SetType):
                # By way of a mixed value, elements may turn into any others.
                exact = SpecFeature.MIXED not in self._shape.resolver.features
                content = _CONTENTS.get(type(without_none(one.element)), "") if exact else ""
                if one.spelled in _MUTABLE or (inferred and not one.spelled):
                    yield _ObjectType("set" if isinstance(one, types.SetType) else "list", content)

    def _candidate(self, site: sharing.StoreSite, changed: set[_ObjectType]) -> _Candidate:
        typed = (one for kind in site.kinds for one in parts(kind) if typed_dict(one))
        classes = {form.split()[0] for form in site.forms}
        classes |= {"dict" for one in typed if sharing.own_forms(one) & site.forms}
        kinds = (part for kind in site.kinds for part in parts(kind))
        every = (one for kind in kinds for one in self._types_of(kind, inferred=True))
        objects = frozenset(one for one in every if one.name in classes)
        copy = self._copier(site.kinds[0], changed)
        what = f"may leave one object in {site.variable} and in another place"
        advice = f"store a copy, `{copy}({site.text or '...'})`"
        return _Candidate(UnsafeStore(site.variable, site.span, what, advice), objects)

    def _copier(self, kind: types.Type, changed: set[_ObjectType]) -> str:
        """The function that copies a value as deeply as steps change it."""
        inside = (part for one in inner_types(without_none(kind)) for part in parts(one))
        deep = any(one.meets(changed) for part in inside for one in self._types_of(part))
        spelled = getattr(kind, "spelled", "") if not isinstance(kind, types.DictType) else ""
        flat = spelled if spelled in ("list", "set") else "copy.copy"
        return "copy.deepcopy" if deep else flat

    def _initial_values(self, spec: SpecIR) -> Iterator[_Candidate]:
        # To CPython, a constant without annotation is a variable too.
        constants = map(self._shape.constant, self._shape.looked_up - self._shape.annotated)
        seen = {id(one) for value in constants for _, one, _ in _objects_in(value, set())}
        for variable in spec.variables:
            name = variable.name
            span = variable.span
            shape = self._shape.variables[variable.name]
            declared = class_flow.declared(shape.type)
            if shape.unset or not class_uses.has_python_classes(declared):
                continue
            found = list(_objects_in(shape.initial, seen))
            classes = frozenset((at, _class_of(one)) for at, one, _ in found)
            for wanted, given in class_uses.conversions(declared, classes):
                what = f"starts {name} with a {given} where a {wanted} is declared"
                yield _Candidate(UnsafeStore(name, span, what, f"write a {wanted}", initial=True))
            twice = (one for _, one, again in found if again and _class_of(one) in _MUTABLE)
            names = (_NAMES.get(_class_of(one)) or type(one).__name__ for one in twice)
            what = f"starts {name} with an object that is in two places"
            store = UnsafeStore(name, span, what, "build each value anew", initial=True)
            yield _Candidate(store, frozenset(map(_ObjectType, names)))


def _class_of(value: object) -> str:
    """The name that `class_flow.py` has for the class of a value."""
    if has_fields(value) or isinstance(value, dict):
        return "dict" if isinstance(value, dict) else spelling(type(value))
    return type(value).__name__


def _objects_in(
    value: Any, seen: set[int], at: tuple[class_flow.Step, ...] = ()
) -> Iterator[tuple[tuple[class_flow.Step, ...], object, bool]]:
    """Python's own objects in an initial value: the steps to each, and if it was met before."""
    name = _class_of(value)
    inner: Iterable[tuple[class_flow.Step, object]]
    if isinstance(value, UniformMap):  # Each key gets a copy.
        yield from _objects_in(value.value, set(), (*at, class_flow.EACH))
        return
    if isinstance(value, dict):
        inner = [(class_flow.EACH, one) for one in value.values()]
    elif name and has_fields(value):
        inner = enumerate(getattr(value, field) for field in field_names(value))
    elif name in (*_MUTABLE, "tuple", "frozenset", "range"):
        inner = enumerate(() if name == "range" else value)
    else:
        return
    yield at, value, id(value) in seen
    seen.add(id(value))
    for step, one in inner:
        yield from _objects_in(one, seen, (*at, step))


def _watched(action: Action, stores: _Stores, kind: nodes.TrapKind) -> Action:
    """An action whose stores trap, also in its form before encoding, which symmetry reads."""
    unencoded = {store: one.unencoded() for store, one in stores.items()}
    forms = (action, stores), (dicts.unencoded(action), unencoded)
    made, plain = (replace(one, body=_all_trapping(one.body, own, kind)) for one, own in forms)
    dicts.remember(made, plain)
    return made


def _all_trapping(
    body: tuple[Stmt, ...], stores: _Stores, kind: nodes.TrapKind
) -> tuple[Stmt, ...]:
    for number, (store, exempt) in enumerate(stores.items()):
        body = _trapping(body, store, exempt, kind, number)
    return body


def _trapping(
    body: tuple[Stmt, ...], store: UnsafeStore, exempt: _Exemptions, kind: nodes.TrapKind, nth: int
) -> tuple[Stmt, ...]:
    """A step that traps if a store has run. It does so at its end: a false guard undoes a store."""
    own = [] if store.initial else _stores_at(body, store.variable, store.span, exempt.single)
    if not (own or store.initial):
        return body  # These parameters rule it out.
    flag = nodes.Local(types.BOOL, f"unsafe_store_{nth}")
    ran = Bind(flag.name, flag.type, construct.truth(True), store.span)
    tests: list[Stmt] = [nodes.If(one, (ran,)) for one in exempt.tests]

    def noting(stmt: Assign | Mutate) -> Stmt | tuple[Stmt, ...]:
        return (*tests, stmt, *(tests or [ran])) if any(one is stmt for one in own) else stmt

    # The guards stay in front, where engines look for the values of the parameters.
    first = next((at for at, one in enumerate(body) if store.variable in state_written([one])), 0)
    noted = rewritten(body[first:], Assign | Mutate, noting)
    safe = construct.negation(flag)
    label = f"{UNSAFE}{store}"
    check = Apply(types.BOOL, nodes.Op.CHECK, (safe,), kind.value, label, store.span)
    before = replace(ran, value=construct.truth(store.initial))
    return (*body[:first], before, *noted, replace(ran, name=f"{flag.name}_checked", value=check))
