"""Finds the stores that move objects: the step takes them out of their only place.

`sharing.py` does not tell keys apart, so to it `self.sent[n] = self.buffer[n]` shares a list even
if `self.buffer[n] = []` follows. This walk over the IR follows exact places. A store is a move if
the next change of each place that it reads replaces that place, and no other store takes from it.
A store of what its place holds already moves nothing, and a swap of two places shares nothing.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from functools import partial
from typing import NamedTuple

from ...ir import nodes, types
from ...ir.nodes import Apply, Assign, Bind, Binder, Change, Expr, Mutate, Op, SourceSpan
from ...ir.walk import bare, children, inner_types, locals_bound, locals_read, state_read
from ..analysis import aliases
from ..core.alias_facts import AliasTable, has_other_name
from ..core.context import CompileUnit

Keys = tuple[object, ...]
_EMPTIED = {Change.POP_FIRST: (0,), Change.POP_LAST: (-1,)}


class _Slice(NamedTuple):
    """A last key, which stands for some elements of a collection; by default, for all."""

    start: object = None
    stop: object = None


class _Earlier(NamedTuple):
    """A key that a loop over distinct keys had in one of its earlier turns."""

    key: nodes.Local


class _UnlessNone(NamedTuple):
    """The value of a local, if that is not None."""

    key: object


class _Source(NamedTuple):
    """The origin of some objects. Sources with different owners have no object in common.

    The owner is a variable, or the statement that has made the objects or taken them out of one.
    `keys` lead to their place in the variable; None if that is no longer known.
    """

    owner: str | int
    keys: Keys | None = None
    removed: bool = False  # a `pop` is about to take them out
    exact: bool = False  # the local that holds them is another name of their place
    or_none: bool = False  # unless it is None


Sources = frozenset[_Source]
_Held = set[tuple[str | SourceSpan | None, _Source]]
_NONE: Sources = frozenset()
_UNKNOWN: Sources = frozenset({_Source("")})


def _key(expr: Expr) -> object:
    expr = bare(expr)
    return expr.value if isinstance(expr, nodes.Const) else expr


def _unless_none(expr: Expr) -> Expr | None:
    """The other value of a conditional expression that may be None, as that of `d.get(k)`."""
    match bare(expr):
        case Apply(_, Op.IF, (_, nodes.Const(_, None), other) | (_, other, nodes.Const(_, None))):
            return other
    return None


def _keys(place: nodes.Path) -> Keys:
    return tuple(_key(one.key if isinstance(one, nodes.Key) else one.index) for one in place.steps)


def _flat(keys: Keys | None) -> Keys:
    ours = _Slice, _Earlier, _UnlessNone
    return tuple(tuple(one) if isinstance(one, ours) else one for one in keys or ())


def _has_distinct_keys(loop: nodes.For) -> bool:
    """True if the variable of a loop names another place in each turn, as -1 and 1 need not."""
    kind = loop.binder.type
    source = bare(loop.binder.source)
    is_index = isinstance(kind, types.IntType) and kind.low >= 0
    distinct = isinstance(source.type, types.SetType) or getattr(source, "op", None) is Op.RANGE
    is_key = is_index or isinstance(kind, types.NodeType | types.EnumType)
    return distinct and is_key and loop.binder.name not in locals_bound(loop.body)


def _in_next_turn(source: _Source, name: str) -> _Source:
    """A source when a loop over distinct keys gives its variable the next one."""
    keys = source.keys or ()
    if name not in locals_read(_flat(keys)):
        return source
    moved = tuple(
        _Earlier(one) if isinstance(one, nodes.Local) and one.name == name else one for one in keys
    )
    others = tuple(one for one in moved if not isinstance(one, _Earlier))
    return _Source(source.owner, None if name in locals_read(_flat(others)) else moved)


def _precedes(one: object, other: object) -> bool:
    """True if an index or a slice certainly ends before another begins."""
    end, gap = (one.stop, 0) if isinstance(one, _Slice) else (one, 1)
    start = other.start if isinstance(other, _Slice) else other
    if type(end) is int and type(start) is int:
        return (end < 0) == (start < 0) and end + gap <= start
    if isinstance(start, Apply) and start.op is Op.ADD and _key(start.args[1]) == 1:
        return _key(start.args[0]) == end and getattr(start.args[0].type, "low", -1) >= 0
    return False


def _are_apart(keys: Keys | None, others: Keys | None) -> bool:
    """True for paths that part at two fields or strings, two turns, or an index and a slice."""
    for one, other in zip(keys or (), others or (), strict=False):
        if one != other:
            names = type(one) is type(other) is str
            sliced = _Slice in (type(one), type(other))
            turns = any(
                isinstance(a, _Earlier) and a.key == b for a, b in [(one, other), (other, one)]
            )
            return names or turns or (sliced and (_precedes(one, other) or _precedes(other, one)))
    return False


def _without_keys(variable: str, source: _Source) -> _Source:
    return _Source(variable) if source.owner == variable else source


def _may_meet(source: _Source, others: Iterable[_Source]) -> bool:
    return any(
        one.owner == source.owner and not _are_apart(one.keys, source.keys) for one in others
    )


def _together(parts: Iterable[Sources]) -> Sources:
    """The sources of a value with several parts, two of which may hold the same object."""
    found = _NONE
    for part in parts:
        found |= part | (_UNKNOWN if any(_may_meet(one, found) for one in part) else _NONE)
    return found


class _MoveAnalysis:
    """`held` pairs each local, and each store so far, with the sources of its objects.

    `_equal` pairs locals with the expressions that they were set to and are still equal to.
    """

    def __init__(self, unit: CompileUnit) -> None:
        self._unit = unit
        self.held: _Held = set()
        self.shared: set[str | SourceSpan | None] = set()
        self._equal: set[tuple[str, object]] = set()

    def run(self, body: Iterable[nodes.Stmt]) -> None:
        """Follow the objects through some statements."""
        pending = list(body)
        while pending:
            match stmt := pending.pop(0):
                case Bind(name, _, value):
                    self._bind(name, value, id(stmt))
                case nodes.Choose(binder):
                    self._set(binder.name, self._sources(binder))
                case Assign(place, value) if self._is_at(value, place):
                    pass
                case Assign(place) if pending and self._is_swap(stmt, pending[0]):
                    del pending[0]
                    self._rewrite(partial(_without_keys, place.var))
                    self._forget_keys(place.var, state_read)
                case Assign() | Mutate():
                    self._store(stmt)
                case nodes.If(_, then, orelse):
                    before = set(self.held), set(self._equal)
                    self.run(then)
                    after = self.held, self._equal
                    self.held, self._equal = before
                    self.run(orelse)
                    self._join(*after)
                case nodes.For():
                    self._loop(stmt)

    def _loop(self, loop: nodes.For) -> None:
        name = loop.binder.name
        before = None
        self._set(f"in {name}", self._sources(loop.binder))
        self._forget_keys(name, locals_read)
        while before != (self.held, self._equal):
            before = set(self.held), set(self._equal)
            if _has_distinct_keys(loop):
                self._rewrite(partial(_in_next_turn, name=name))
                self._forget_values(name, locals_read)
            else:
                self._set(name, self._of_local(f"in {name}"))
            self.run(loop.body)
            self._join(*before)

    def _join(self, held: _Held, equal: set[tuple[str, object]]) -> None:
        """Keep what is also true after another way to this statement."""
        self.held |= held
        self._equal &= equal

    def _is_at(self, value: Expr, place: nodes.Path) -> bool:
        """True if a value is the very object that a place of the state holds."""
        found = self._place(value) if self._is_original(value) else None
        if found is None or found.owner != place.var:
            return False

        return [*map(self._resolved, found.keys or ())] == [*map(self._resolved, _keys(place))]

    def _resolved(self, key: object) -> object:
        """A key as it was first written, before it went into a local or an address."""
        match key:
            case nodes.Local(_, name):
                known = dict(self._equal).get(name, key)
                return key if isinstance(known, _UnlessNone) else known
            case Apply(_, Op.NARROW, (inner,)):
                known = isinstance(inner, nodes.Local) and dict(self._equal).get(inner.name)
                return known.key if isinstance(known, _UnlessNone) else self._resolved(_key(inner))
            case Apply(_, Op.FIELD, (inner,), name):
                whole = self._resolved(_key(inner))
                if isinstance(whole, Apply) and whole.op is Op.RECORD:
                    fields = dict(
                        zip(dict(getattr(whole.type, "fields", ())), whole.args, strict=False)
                    )
                    return self._resolved(_key(fields[name])) if name in fields else key
            case nodes.Do(_, body, result) if locals_bound(body).isdisjoint(locals_read(result)):
                return self._resolved(_key(result))
        return key

    def _is_swap(self, first: Assign, second: nodes.Stmt) -> bool:
        """True if two stores exchange two places of a variable, which may well be the same."""
        if not (isinstance(second, Assign) and isinstance(bare(second.value), nodes.Local)):
            return False
        one = first.place
        other = second.place
        alike = one.var == other.var and len(one.steps) == len(other.steps)
        fixed = one.var not in state_read(_keys(one) + _keys(other))
        exchanged = self._is_at(first.value, other) and self._is_at(second.value, one)
        return alike and fixed and exchanged

    def _is_original(self, value: Expr) -> bool:
        """False for a copy, which has the IR of its original."""
        return all(aliases.mark_of(self._unit, one) is None for one in (value, bare(value)))

    def _rewrite(self, change: Callable[[_Source], _Source]) -> None:
        self.held = {(holder, change(one)) for holder, one in self.held}

    def _new_owner(self, number: int) -> _Source:
        """The source for a statement. That of its earlier runs in a loop gets another owner."""
        self._rewrite(lambda one: _Source(-number) if one.owner == number else one)
        return _Source(number)

    def _forget_keys(self, name: str, read: Callable[[object], frozenset[str]]) -> None:
        self._rewrite(lambda one: _Source(one.owner) if name in read(_flat(one.keys)) else one)
        self._forget_values(name, read)

    def _forget_values(self, name: str, read: Callable[[object], frozenset[str]]) -> None:
        self._equal = {one for one in self._equal if name not in {one[0], *read(_flat(one[1:]))}}

    def _set(self, name: str, sources: Sources) -> None:
        self.held = {one for one in self.held if one[0] != name} | {(name, s) for s in sources}
        self._forget_keys(name, locals_read)

    def _bind(self, name: str, value: Expr, number: int) -> None:
        removed = name in self._unit[AliasTable].removed
        given = _unless_none(value) or value
        exact = bool(self._place(given)) and all(map(self._is_original, (value, given)))
        exact = exact and not removed
        or_none = given is not value
        own = {self._new_owner(number)} if aliases.holds_live(value.type) and not exact else set()
        sources = (_Source(o.owner, o.keys, removed, exact, or_none) for o in self._sources(value))
        self._set(name, frozenset([*own, *sources]))
        if not (aliases.holds_live(value.type) or name in locals_read(value)):
            known = self._resolved(_key(given))
            self._equal.add((name, _UnlessNone(known) if or_none else known))

    def _store(self, stmt: Assign | Mutate) -> None:
        freed = self._new_owner(id(stmt))
        values = (stmt.value,) if isinstance(stmt, Assign) else stmt.args
        sources = _together(map(self._sources, values))
        rivals = {
            at for at, one in self.held if _may_meet(one, sources) and not isinstance(at, str)
        }
        self.shared |= rivals and {*rivals, stmt.span}
        self.held |= {(stmt.span, one) for one in sources}
        place = stmt.place
        keys = _keys(stmt.place)

        def after(one: _Source) -> _Source:
            if one.owner != place.var or one.keys is None or _are_apart(one.keys, keys):
                return one
            if isinstance(stmt, Assign):
                gone = one.keys[: len(keys)] == keys
            elif stmt.change is Change.CLEAR:
                gone = one.keys[: len(keys)] == keys != one.keys
            else:
                end = _EMPTIED.get(stmt.change)
                gone = end is not None and one.keys[: len(keys) + 1] == keys + end
            # An address is a name of its object that this walk does not follow.
            gone = (gone or one.removed) and not self._unit.routes
            return _Source(freed.owner, one.keys) if gone else _Source(one.owner)

        self._rewrite(after)
        self._forget_keys(place.var, state_read)

    def _of_local(self, name: str) -> Sources:
        return frozenset(_Source(one.owner, one.keys) for at, one in self.held if at == name)

    def _place(self, expr: Expr, *, narrowed: bool = False) -> _Source | None:
        match bare(expr):
            case nodes.Var(_, name):
                return _Source(name, ())
            case nodes.Local(_, name):
                held = [one for at, one in self.held if at == name]
                if len(held) == 1 and held[0].exact and (narrowed or not held[0].or_none):
                    return _Source(held[0].owner, held[0].keys)
            case Apply(_, Op.NARROW, (inner,)):
                return self._place(inner, narrowed=True)
            case Apply(_, Op.GET | Op.AT | Op.FIELD, (inner, *keys), name):
                if outer := self._place(inner):
                    step = _key(keys[0]) if keys else name
                    return _Source(outer.owner, (*(outer.keys or ()), step))
        return None

    def _elements(self, expr: Expr, part: _Slice | None = None) -> Sources:
        if not any(map(aliases.holds_live, inner_types(expr.type))):
            return _NONE
        if (place := self._place(expr)) is None:
            return self._sources(expr)
        return frozenset({_Source(place.owner, (*(place.keys or ()), part or _Slice()))})

    def _sources(self, expr: Expr | Binder) -> Sources:
        if not aliases.holds_live(expr.type):
            return _NONE
        if isinstance(expr, Binder):
            return self._sources(expr.source) | _UNKNOWN
        mark = aliases.mark_of(self._unit, expr)
        if mark is not None and not aliases.roots_in(mark):
            return _NONE
        if place := self._place(expr):
            is_copy = mark is not None and aliases.is_new(self._unit, expr)
            return self._elements(expr) if is_copy else frozenset({place})
        match expr:
            case nodes.Const():
                return _NONE
            case nodes.Local(_, name):
                return self._of_local(name) or _UNKNOWN
            case nodes.Do(_, body, result):
                self.run(body)
                return self._sources(result)
            case Apply(_, Op.COERCE | Op.NARROW | Op.GET | Op.AT | Op.FIELD, (inner, *_)):
                return self._sources(inner)
            case Apply(_, Op.IF, (_, then, orelse)):
                return self._sources(then) | self._sources(orelse)
            case Apply(_, Op.RECORD | Op.SEQ | Op.SET) if has_other_name(mark or ()):
                return _UNKNOWN  # An old object that was built again in another type.
            case Apply(_, Op.RECORD | Op.SEQ | Op.SET, args):
                return _together(map(self._sources, args))
            case Apply(_, Op.TAKE, (whole, stop)):
                return self._elements(whole, _Slice(None, _key(stop)))
            case Apply(_, Op.DROP, (whole, start)):
                return self._elements(whole, _Slice(_key(start), None))
            case Apply(types.SetType(element), Op.UNION, args) if not aliases.holds_live(element):
                return _NONE.union(*map(self._sources, args))  # `add` to a local keeps its object.
            case Apply(_, Op.CONCAT, args):
                return _together(map(self._elements, args))
        return _UNKNOWN.union(*map(self._sources, children(expr)))


def not_moving(unit: CompileUnit, body: Iterable[nodes.Stmt]) -> set[SourceSpan | None]:
    """The places of the stores in a step whose objects may also stay somewhere else.

    Constants look like new values here: the caller has to tell them apart.
    """
    analysis = _MoveAnalysis(unit)
    analysis.run(body)
    staying = {at for at, one in analysis.held if isinstance(one.owner, str)}
    return {at for at in staying | analysis.shared if not isinstance(at, str)}
