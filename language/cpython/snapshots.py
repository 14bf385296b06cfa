"""Snapshots of Python's objects: exact, comparable, and cheap to restore.

A snapshot keeps classes, the order of dicts, and which mutable objects are one and the same. Equal
parts are stored once, so snapshots compare by identity. Immutable values have no identity.
"""

from __future__ import annotations

import copy
import gc
import pickle
import re
import threading
import types
import weakref
from collections import OrderedDict, defaultdict, deque
from collections.abc import Callable, ItemsView, Iterable, KeysView, Mapping, Sequence, ValuesView
from itertools import chain
from operator import attrgetter
from typing import Any, cast

from quorate.support.limits import Limit, Stop

from ..collections.collections import Bag, Map, Seq, Set
from ..machine import NestingError
from ..values.core import Text
from ..values.tuples import Row
from .library import SetVariableValue, WatchedSet, held, is_frozen
from .object_structure import (
    ATOMS,
    BY_TEXT,
    LOCK,
    REENTRANT,
    attributes_of,
    can_be_watched,
    dict_of,
    is_plain,
    is_value,
    kind_of,
    open_base,
    slots_of,
    spelling,
)


class UnstorableError(Exception):
    """The objects cannot be restored as they are. The argument says why."""


def _unstorable(what: str) -> UnstorableError:
    advice = "store what it stands for, as a list, say"
    return UnstorableError(f"a {what} cannot be part of a state: {advice}")


class FrozenObject:
    """An object as it was. There is one `FrozenObject` for each content.

    A `fixed` one is immutable throughout, and `value` is the object. Otherwise `thaw` makes it
    anew. `linked`: it has an object that an earlier place has, too. `unordered`: it has one of
    Python's sets with several elements, or makes sets. With a `template`, thawing is copying it
    and filling in the `inner` parts, which are those that can change. If it `is_instance` too, its
    class lets the use of its attributes be watched. Objects have the same `shell` if they differ
    only inside such instances in them; without any, an object is its own shell.
    """

    __slots__ = (
        "cls", "fixed", "head", "inner", "is_instance", "linked", "number", "parts", "shell",
        "template", "thaw", "unordered", "value", "view",
    )  # fmt: skip
    cls: Any
    head: Any
    parts: tuple[FrozenObject, ...]
    thaw: Thaw
    template: Any
    inner: tuple[tuple[Any, FrozenObject], ...]
    value: Any
    view: Any
    number: int
    shell: object
    fixed: bool
    is_instance: bool
    linked: bool
    unordered: bool


Thaw = Callable[[FrozenObject, "SnapshotReader"], Any]
Snapshot = tuple[FrozenObject, ...]
"""A state: a `FrozenObject` for each variable."""

Places = dict[int, tuple[Any, int, int]]
"""The mutable objects met so far by `id`: each with its variable, and its position in that."""


class SnapshotReader:
    """The objects of one snapshot, made as they are asked for."""

    __slots__ = ("later", "live", "made", "objects", "offset", "read", "sets", "snapshot", "values")

    def __init__(self, snapshot: Snapshot, live: object, sets: Mapping[type, type] | None) -> None:
        self.snapshot = snapshot
        self.live = live
        self.sets = sets  # classes that stand in for `set` and `frozenset`
        self.read: Callable[[int, FrozenObject, Any], Any] | None = None  # hands out variables
        self.offset = 0  # of the positions that `read` is told
        self.values: dict[int, Any] = {}
        self.objects: dict[int, list[Any]] = {}
        self.made: list[Any] = []
        # Sets and dicts in a circle of objects: their elements have a hash once it is closed.
        self.later: list[tuple[Any, ...]] = []

    def variable(self, index: int) -> Any:
        """The value that a variable has in the snapshot."""
        if index not in self.objects:
            frozen = self.snapshot[index]
            outer = self.made
            self.made = self.objects[index] = []
            value = self.one(frozen)
            value = self.read(index + self.offset, frozen, value) if self.read else value
            self.values[index] = value
            self.made = outer
            while self.later:
                _fill(*self.later.pop(0))
        return self.values.get(index)

    def one(self, frozen: FrozenObject) -> Any:
        """The object of a `FrozenObject`."""
        if frozen.fixed and not (self.sets and frozen.unordered):
            return frozen.value
        return frozen.thaw(frozen, self)

    def all(self, frozen: FrozenObject) -> Sequence[Any]:
        """The objects of its parts."""
        if frozen.value is not None and not (frozen.fixed or (self.sets and frozen.unordered)):
            return frozen.value  # type: ignore[no-any-return]
        return [self.one(part) for part in frozen.parts]

    def places(self) -> Places:
        """The mutable objects that were made."""
        return {
            id(one): (one, index, at)
            for index, objects in self.objects.items()
            for at, one in enumerate(objects)
        }


class SnapshotStore:
    """Takes snapshots. `same` maps classes and code that stand in for others to those.

    With `forced`, code may change a frozen dataclass all the same.
    """

    def __init__(
        self, constants: Iterable[object], same: Mapping[Any, Any], *, forced: bool
    ) -> None:
        self._forced = forced
        self._table: dict[Any, FrozenObject] = {}
        self._by_id: dict[int, FrozenObject] = {}
        self._same = same
        self._shells: dict[tuple[Any, ...], int] = {}
        self._shapes: dict[type, tuple[type, tuple[Any, None, bool]]] = {}
        """The class and head that all objects of a type get, for the plain types met so far."""
        self._places: Places | None = None  # None inside a collection of the library
        self._index = self._count = 0
        self._live: object = None
        self._scopes: set[int] = set()
        self._whole: object = None  # the value of the variable
        self.apart = False
        """True if each place is to get an object of its own."""
        self.linked: set[FrozenObject] = set()
        self.has_weak = False
        """True once there has been a weak reference."""
        self.holds_library = False
        """True once an object of Python's has held a collection of the library."""
        for one in constants:
            self._atom(id(one), one)

    def copy(self) -> SnapshotStore:
        """Another store, which knows the constants and objects that this one knows."""
        made = copy.copy(self)
        made._table = {**self._table}
        made._by_id = {**self._by_id}
        made.linked = {*self.linked}
        made._shells = {**self._shells}
        return made

    def begin(self, live: object, places: Places | None = None) -> None:
        """Start on the objects of a spec."""
        self._live = live
        self._places = places or {}
        self._scopes = set()

    def variable(self, index: int, value: object) -> FrozenObject:
        """Freeze a variable, after those that come before it."""
        self._places = None if self.apart else self._places
        self._index = index
        self._count = 0
        self._whole = value
        try:
            return self._by_id.get(id(value)) or self._frozen(value)
        except RecursionError:
            stop = Stop("the limit on the nesting of objects was reached", Limit.CAPACITY)
            raise NestingError(stop) from None

    def known(self, value: object) -> FrozenObject | None:
        """The `FrozenObject` whose `value` is this very object, if there is one."""
        return self._by_id.get(id(value))

    def immutable(self, value: object) -> FrozenObject | None:
        """Freeze a value that is in no state; None unless it is `fixed`, and equal to its copy."""
        flags = self.has_weak, self.holds_library
        self.begin(self)
        try:
            found = self.variable(-1, value)
            return found if found.fixed and found.value == value else None
        except Exception:  # noqa: BLE001 - the step itself does not store it
            return None
        finally:
            self.has_weak, self.holds_library = flags

    def edited(
        self, removed: frozenset[FrozenObject], added: frozenset[FrozenObject], old: FrozenObject
    ) -> FrozenObject:
        """A `Set` of the library without some elements, and with others."""
        parts = sorted(added.union(old.parts) - removed, key=attrgetter("number"))
        return self._made(_set, old.cls, old.head, tuple(parts))

    def _all(self, values: Iterable[Any]) -> tuple[FrozenObject, ...]:
        known = self._by_id.get
        return tuple([known(id(one)) or self._frozen(one) for one in values])

    def _of_plain(self, value: Any, cls: type, head: tuple[Any, ...]) -> FrozenObject | None:
        """The short way for a class that `is_plain`; None for an object that is shared."""
        places = self._places
        key = id(value)
        kind, _, identity = head
        items = value
        if places is None or key in places or key in self._scopes:
            return None
        if kind is object:
            own = value.__dict__
            if id(own) in places or id(own) in self._by_id or value is self._live:
                return None
            self._scopes.add(id(own))
            head = (*head, *own)
            items = own.values()
        if identity:
            places[key] = value, self._index, self._count
            self._count += 1
        if kind is dict:
            items = chain.from_iterable(value.items())
        elif kind is set or kind is frozenset:
            items = self._sorted([*kind.__iter__(value)])
        return self.assembled(cls, head, self._all(items), value)

    def _frozen(self, value: Any) -> FrozenObject:
        if (shape := self._shapes.get(type(value))) and (found := self._of_plain(value, *shape)):
            return found
        cls = SetVariableValue if type(value) is WatchedSet else type(value)
        cls = self._same.get(cls, cls)
        value = self._same.get(value, value) if cls is type else value
        if cls is Text:
            cls = str
            value = str(value)
        kind = kind_of(cls)
        if base := open_base(cls):
            kind = object if base is object else None
        is_local_class = isinstance(value, type) and "<locals>" in value.__qualname__
        if is_local_class and id(value) not in self._by_id:
            raise _unstorable("class that a method makes")
        if kind is ATOMS:
            try:
                return self._atom((cls, value, spelling(value)), value)
            except TypeError:  # a record that holds a mutable object
                kind = object if is_frozen(cls) else tuple
        if kind is BY_TEXT:
            return self._atom((cls, repr(value)), value)
        if kind is Set:
            return self._of_library(cls, value)
        if cls is types.FunctionType and "<" not in value.__qualname__:  # It exists once.
            return self._atom(id(value), value)
        if value is self._live:
            return self._made(_the_spec, None, None, ())
        if base:  # It has no identity as long as it has no attributes of its own.
            fields = getattr(cls, "__dataclass_fields__", {})
            identity = self._forced or not vars(value).keys() <= fields.keys()
        else:
            forced = self._forced and is_frozen(cls)
            identity = forced or not (kind in (tuple, frozenset) or is_value(cls))
        if self._places is not None and identity:
            if place := self._places.get(id(value)):
                return self._made(_shared, None, place[1:], ())
            if id(value) in self._scopes:
                raise _unstorable("`__dict__` apart from its object")
            self._places[id(value)] = value, self._index, self._count
            self._count += 1
        if cls is types.FunctionType:
            return self._of_function(value)
        if cls is types.CellType:
            return self._made(_cell, None, None, ())
        if is_plain(cls):
            self._shapes[type(value)] = cls, (kind, None, identity)
        return self._of_python(kind, tuple if cls is Row else cls, value, identity=identity)

    def _of_library(self, cls: type, value: Any) -> FrozenObject:
        self.holds_library |= value is not self._whole and self._places is not None
        home = getattr(value, "home", None)
        items = value._items
        places = self._places
        self._places = None
        try:
            parts = self._all(items.values() if isinstance(value, Map) else items)
        finally:
            self._places = places
        if isinstance(value, Seq | Map):
            return self._made(_seq if isinstance(value, Seq) else _map, cls, home, parts)
        ordered = tuple(sorted(parts, key=attrgetter("number")))
        if isinstance(value, Bag):
            copies = dict(zip(parts, items.values(), strict=True))
            return self._made(_bag, cls, (home, *map(copies.get, ordered)), ordered)
        return self._made(_set, cls, home, ordered)

    def _of_function(self, value: types.FunctionType) -> FrozenObject:
        """A closure. Its cells come before their contents, which may lead back to it."""
        cells = value.__closure__ or ()
        code = self._same.get(value.__code__, value.__code__)
        scope = self._atom(id(value.__globals__), value.__globals__)
        marks = self._all(cells)
        own = (_content(cell) for cell, mark in zip(cells, marks, strict=True) if not mark.linked)
        rest = self._all([value.__defaults__, value.__kwdefaults__, vars(value) or None, *own])
        return self._made(_function, code, scope, marks + rest)

    def _of_python(self, kind: Any, cls: type, value: Any, *, identity: bool) -> FrozenObject:
        extra: object = None
        if kind in (list, tuple, deque):
            items = [*kind.__iter__(value)]
            extra = getattr(value, "maxlen", None)
        elif kind in (dict, defaultdict, OrderedDict):
            items = [value.default_factory] if kind is defaultdict else []
            items += [one for pair in kind.items(value) for one in pair]
        elif kind in (set, frozenset):
            items = self._sorted([*kind.__iter__(value)])
        elif kind is object:
            items = []
        else:
            return self._made(_called, cls, identity, self._all(self._recipe(value)))
        own = attributes_of(value) if cls is not kind else {}
        if (scope := dict_of(value)) is not None:
            if id(scope) in self._by_id or id(scope) in (self._places or ()):
                own = {"__dict__": scope}
            self._scopes.add(id(scope))
        parts = self._all([*items, *own.values()] if own else items)
        return self.assembled(cls, (kind, extra, identity, *own), parts, value)

    def assembled(
        self, cls: type, head: tuple[Any, ...], parts: tuple[FrozenObject, ...], value: Any = None
    ) -> FrozenObject:
        """One of Python's collections or instances, given its parts. `value` is the object."""
        found = self._table.get((_python, cls, head, parts))
        if found is not None and (found.thaw is _copied or found.fixed):
            return found
        made = self._made(_python, cls, head, parts)
        kind, _, identity, *names = head
        if value is not None and made.value is None and issubclass(kind, set | frozenset | dict):
            _require_hashes(kind, value)
        made.unordered |= kind in (set, frozenset) and len(parts) - len(names) > 1
        made.unordered |= kind is defaultdict and parts[0].value in (set, frozenset)
        immutable = not (identity or open_base(cls))
        if immutable and not made.fixed and all(part.fixed for part in parts):
            made.value = _python(made, SnapshotReader((), None, None))
            made.fixed = True
            self._by_id[id(made.value)] = made
        elif identity and not made.linked and "__dict__" not in names and _can_be_copied(made):
            made.thaw = _copied
            made.is_instance = kind is object and can_be_watched(cls)
            hollow = tuple([one.cls if one.is_instance else one.shell for one in parts])
            if hollow != parts and (made.is_instance or kind is not object):
                made.shell = self._shells.setdefault((cls, head, hollow), len(self._shells))
        return made

    def _sorted(self, items: list[Any]) -> list[Any]:
        """The elements of a set in an order that depends on their content alone."""
        saved = self._places, self._count

        def rank(one: object) -> int:
            if known := self._by_id.get(id(one)):
                return known.number
            self._places = None if saved[0] is None else dict(saved[0])
            self._count = saved[1]
            return self._frozen(one).number

        if len(items) > 1:
            items.sort(key=rank)
            self._places, self._count = saved
        return items

    def _recipe(self, value: Any) -> Sequence[Any]:
        """A function and its arguments that make an object which is written in C."""
        name = type(value).__name__
        match value:
            case types.MethodType():
                return types.MethodType, value.__func__, value.__self__
            case _ if base := open_base(value.__class__):
                given = _arguments(base, value)
                return _extended, base, type(value), given, vars(value).copy()
            case weakref.WeakMethod():
                self.has_weak = True
                return (weakref.WeakMethod, method) if (method := value()) else (_weak, None)
            case weakref.ref():
                self.has_weak = True
                return _weak, value()
            case BaseException():
                base = kind_of(cast(Any, type(value)))
                given = base.__reduce__(value)[1], vars(value).copy()
                return _exception, base, type(value), *given, value.__cause__, value.__context__
            case types.MappingProxyType():
                return types.MappingProxyType, *gc.get_referents(value)
            case KeysView() | ValuesView() | ItemsView() if name.startswith("dict_"):
                return getattr(dict, name[5:]), *gc.get_referents(value)
        if isinstance(value, LOCK | REENTRANT):
            return _lock, isinstance(value, REENTRANT), _depth(repr(value))
        if re.fullmatch(r"(o?dict|set)_\w*iterator", name):  # It would get a list.
            raise _unstorable(name)
        try:
            found = value.__reduce_ex__(4)
        except TypeError:
            raise _unstorable(name) from None
        if isinstance(found, str):  # a global name
            try:
                pickle.dumps(value)
            except (pickle.PicklingError, AttributeError):
                raise _unstorable(name) from None
            return _itself, self._atom(id(value), value).value
        maker, arguments, state, items, pairs = (*found, None, None, None)[:5]
        if items or pairs:
            raise _unstorable(name)
        return _reduced, maker, arguments, state

    def _atom(self, key: object, value: object) -> FrozenObject:
        found = self._table.get(key)
        if found is None:
            found = self._table[key] = self._new(_python, None, None, ())
            found.fixed = True
            found.value = value
            self._by_id[id(value)] = found
        return found

    def _made(
        self, thaw: Thaw, cls: Any, head: Any, parts: tuple[FrozenObject, ...]
    ) -> FrozenObject:
        key = thaw, cls, head, parts
        return self._table.get(key) or self._table.setdefault(key, self._new(*key))

    def _new(
        self, thaw: Thaw, cls: Any, head: Any, parts: tuple[FrozenObject, ...]
    ) -> FrozenObject:
        made = FrozenObject()
        made.thaw = thaw
        made.cls = cls
        made.head = head
        made.parts = parts
        made.fixed = made.is_instance = False
        made.shell = made
        made.number = len(self._table)
        made.template = None
        linked = thaw is _shared or thaw is _the_spec
        unordered = False
        fixed = True
        for one in parts:
            linked = linked or one.linked
            unordered = unordered or one.unordered
            fixed = fixed and one.fixed
        made.linked = linked
        made.unordered = unordered
        if linked:
            self.linked.add(made)
        # The parts themselves, if they are immutable: see `SnapshotReader.all`.
        made.value = [part.value for part in parts] if fixed else None
        return made


def _require_hashes(kind: Any, value: Any) -> None:
    """A restored set or dict would find an element again that Python has lost."""
    for one in (dict if issubclass(kind, dict) else kind).__iter__(value):
        if not kind.__contains__(value, one):
            name = type(one).__name__
            raise UnstorableError(f"a {name} has changed its hash as a key or an element of a set")


def _can_be_copied(frozen: FrozenObject) -> bool:
    """True for a plain object, unless a key can change or a trial has to make an immutable part."""
    cls = frozen.cls
    parts = frozen.parts
    if not is_plain(cls) or (frozen.unordered and any(p.fixed and p.unordered for p in parts)):
        return False
    keys = parts[::2] if cls is dict else parts if cls is set else ()
    return len({one for one in keys if one.fixed}) == len(keys)


def _prepare(frozen: FrozenObject) -> None:
    cls = frozen.cls
    parts = frozen.parts
    keys = range(len(parts)) if cls in (list, set) else frozen.head[3:]
    if cls is dict:
        keys = [one.value for one in parts[::2]]
        parts = parts[1::2]
    values = [one.value if one.fixed else None for one in parts]
    frozen.inner = tuple([pair for pair in zip(keys, parts, strict=True) if not pair[1].fixed])
    frozen.template = values if cls in (list, set) else dict(zip(keys, values, strict=True))


def _copied(frozen: FrozenObject, thawing: SnapshotReader) -> Any:
    if frozen.template is None:
        _prepare(frozen)
    cls = frozen.cls
    if thawing.sets and (other := thawing.sets.get(cls, cls)) is not cls:
        if cls is not set:
            return _python(frozen, thawing)
        made = own = other(frozen.template)
    elif cls is dict or cls is list or cls is set:
        made = own = set(frozen.template) if cls is set else frozen.template.copy()
    else:
        made = object.__new__(cls)
        own = made.__dict__
        own.update(frozen.template)
    thawing.made.append(made)
    for key, part in frozen.inner:
        own[key] = part.thaw(part, thawing)
    return made


def _python(frozen: FrozenObject, thawing: SnapshotReader) -> Any:
    kind, extra, identity, *names = frozen.head
    cls = frozen.cls
    cls = thawing.sets.get(cls, cls) if thawing.sets else cls
    if kind in (tuple, frozenset):
        parts = thawing.all(frozen)
        made = kind.__new__(cls, parts[: len(parts) - len(names)])
    else:
        made = kind.__new__(cls)
        if identity:
            thawing.made.append(made)
        parts = thawing.all(frozen)
        if thawing.sets and kind is defaultdict and parts[0] in (set, frozenset):
            parts = [thawing.sets[parts[0]], *parts[1:]]
        filling = kind, made, parts[: -len(names)] if names else parts, extra
        waits = frozen.linked and thawing.objects and -1 not in thawing.objects
        thawing.later.append(filling) if waits and kind not in (list, deque) else _fill(*filling)
    for name, part in zip(names, parts[len(parts) - len(names) :], strict=True):
        if name == "__dict__" or name in slots_of(cls):
            object.__setattr__(made, name, part)
        else:  # past any descriptor
            dict_of(made)[name] = part
    return made


def _fill(kind: Any, made: Any, items: Sequence[Any], extra: Any) -> None:
    if kind is list or kind is set:
        kind.__init__(made, items)
    elif kind is deque:
        deque.__init__(made, items, extra)
    elif kind is not object:
        if kind is defaultdict:
            made.default_factory, *items = items
        for key, item in zip(items[::2], items[1::2], strict=True):
            kind.__setitem__(made, key, item)


def _called(frozen: FrozenObject, thawing: SnapshotReader) -> Any:
    made = thawing.made
    at = len(thawing.made)
    if mutable := frozen.head:
        made.append(None)
    maker, *arguments = thawing.all(frozen)
    value = maker(*arguments)
    if mutable:
        made[at] = value
    return value


def _itself(value: object) -> object:
    return value


def _cell(frozen: FrozenObject, thawing: SnapshotReader) -> Any:
    thawing.made.append(types.CellType())
    return thawing.made[-1]


def _content(cell: types.CellType) -> tuple[object, ...]:
    try:
        return (cell.cell_contents,)
    except ValueError:
        return ()


def _function(frozen: FrozenObject, thawing: SnapshotReader) -> Any:
    count = len(frozen.cls.co_freevars)
    objects = thawing.made
    at = len(thawing.made)
    objects.append(None)
    cells = tuple(map(thawing.one, frozen.parts[:count]))
    made = objects[at] = types.FunctionType(frozen.cls, frozen.head.value, None, None, cells)
    made.__defaults__, made.__kwdefaults__, own, *contents = map(thawing.one, frozen.parts[count:])
    vars(made).update(own or {})
    new = (cell for cell, mark in zip(cells, frozen.parts, strict=False) if not mark.linked)
    for cell, content in zip(new, contents, strict=True):
        for one in content:
            cell.cell_contents = one
    return made


def _depth(text: str) -> int:
    """The number of times that a lock is held, by its `repr`."""
    counted = re.search(r"count=(\d+)", text)
    return int(counted[1]) if counted else text.startswith("<locked")


def _lock(reentrant: bool, depth: int) -> object:
    made = threading.RLock() if reentrant else threading.Lock()
    for _ in range(depth):
        made.acquire()
    return made


def _arguments(base: Any, value: object) -> tuple[Any, ...]:
    """The arguments of `base.__new__` that make an equal value."""
    found = base.__getnewargs__(value) if hasattr(base, "__getnewargs__") else None
    return found or (base.__reduce__(value)[1] if base is not frozenset else (frozenset(value),))  # type: ignore[call-overload]


def _extended(base: Any, cls: type, arguments: tuple[Any, ...], own: dict[str, Any]) -> object:
    made = base.__new__(cls, *arguments)
    vars(made).update(own)
    return made


def _weak(value: object) -> object:
    return weakref.ref(set() if value is None else value)


def _exception(base: Any, cls: type, arguments: Any, own: Any, cause: Any, context: Any) -> object:
    made = base.__new__(cls, *arguments)
    base.__init__(made, *arguments)
    vars(made).update(own)
    made.__cause__ = cause
    made.__context__ = context
    return made


def _reduced(maker: Callable[..., Any], arguments: tuple[Any, ...], state: Any) -> object:
    made = maker(*arguments)
    if state is not None:
        (made.__setstate__ if hasattr(made, "__setstate__") else vars(made).update)(state)
    return made


def _shared(frozen: FrozenObject, thawing: SnapshotReader) -> Any:
    index, at = frozen.head
    thawing.variable(index)
    return thawing.objects[index][at]


def first_places(frozen: FrozenObject) -> list[int]:
    """The variables that have, before this value, the objects which it shares."""
    if frozen.thaw is _shared:
        return [frozen.head[0]]
    return [at for part in frozen.parts if part.linked for at in first_places(part)]


def _the_spec(frozen: FrozenObject, thawing: SnapshotReader) -> Any:
    return thawing.live


def _inside(frozen: FrozenObject, thawing: SnapshotReader) -> Sequence[Any]:
    """The parts of a collection of the library. They have no position, as nothing shares them."""
    outer = thawing.made
    thawing.made = []
    parts = thawing.all(frozen)
    thawing.made = outer
    return parts


def is_set_of_values(frozen: FrozenObject) -> bool:
    """True for a variable's `Set` whose elements are immutable throughout."""
    return frozen.cls is SetVariableValue and frozen.value is not None


def _set(frozen: FrozenObject, thawing: SnapshotReader) -> Any:
    if frozen.value is None or frozen.unordered:
        return held(frozen.cls, frozen.head, set(_inside(frozen, thawing)))
    if frozen.template is None:  # A copy of it needs no hashes.
        frozen.template = set(frozen.value)
    return held(frozen.cls, frozen.head, frozen.template.copy())


def _bag(frozen: FrozenObject, thawing: SnapshotReader) -> Any:
    home, *copies = frozen.head
    return held(frozen.cls, home, dict(zip(_inside(frozen, thawing), copies, strict=True)))


def _seq(frozen: FrozenObject, thawing: SnapshotReader) -> Any:
    return held(frozen.cls, frozen.head, list(_inside(frozen, thawing)))


def _map(frozen: FrozenObject, thawing: SnapshotReader) -> Any:
    keys = frozen.head.contents.keys
    return held(frozen.cls, frozen.head, dict(zip(keys, _inside(frozen, thawing), strict=True)))
