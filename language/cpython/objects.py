"""Between snapshots and the objects that a spec's methods run on."""

from __future__ import annotations

import gc
import inspect
import weakref
from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from ..declare.members import MISSING
from ..values.core import State, Value, order_key
from .copies import StateCollectionCopies
from .instrumented import SetIterationOrderRunner
from .library import SetVariableValue, WatchedSet, held
from .memo import ReadSet
from .object_structure import ACCESSORS, can_change, is_written_in_python
from .probes import probing
from .program import SpecProgram
from .reachable_code import ReachableCode
from .snapshots import (
    FrozenObject,
    Snapshot,
    SnapshotReader,
    SnapshotStore,
    UnstorableError,
    first_places,
    is_set_of_values,
)
from .views import ObjectViewFactory

THAWING = " thawing"
"""The key of an object's `SnapshotReader` among its attributes. No code can name it."""

_PAST_HOOKS = {*ACCESSORS, "__getstate__", "__reduce__", "__reduce_ex__", "getattr_static", "gc"}
"""Names by which code can reach the attributes of an instance without its class being asked."""


class _LazyVariable(NamedTuple):
    """A variable that is restored when a method first reads it."""

    name: str
    place: int
    lazy: property | None
    spec: type
    attributes: Callable[[Any], dict[str, Any]]

    def __get__(self, live: Any, cls: type) -> Any:
        name, place, lazy, spec, attributes = self
        if live is None:
            return getattr(spec, name)
        own = attributes(live)
        value = own[THAWING].variable(place) if THAWING in own else MISSING
        if value is MISSING:
            if lazy is None:
                raise AttributeError(f"{name} is read before it has a value")
            value = lazy.__get__(live)
        own[name] = value
        return value


class StateRestorer:
    """Restores the states of one program, and takes snapshots of them.

    The objects are of a subclass that only adds the parameters, and restores a variable when it is
    read: most steps end at their first guard.
    """

    def __init__(self, program: SpecProgram, reach: ReachableCode) -> None:
        self.program = program
        self.reach = reach
        self._names = list(program.variables)
        self._declared = {*self._names, *program.parameters, THAWING, "_Spec__shape"}
        self._shown = [self._names.index(name) for name in program.names]
        self.view = ObjectViewFactory(reach.by_name())
        self.trials = SetIterationOrderRunner(reach, self.rank)
        outside = (one for one, _ in reach.objects.values())
        constants = MISSING, *reach.functions, *reach.classes, *outside
        self.store = SnapshotStore(constants, self.trials.same, forced=reach.forces)
        self.store.holds_library = program.holds_library
        self._unset = self.store.variable(0, MISSING)
        self._settled: list[set[FrozenObject]] = [{self._unset} for _ in self._names]
        # The attributes as they are, since `vars()` restores all of them first.
        owner = next(cls for cls in program.spec.__mro__ if "__dict__" in vars(cls))
        self._attributes = vars(owner)["__dict__"].__get__
        self.cls = self._subclass()
        self._thawing = SnapshotReader((), None, None)  # of the latest object
        self.read = ReadSet(self.store, instances=_PAST_HOOKS.isdisjoint(reach.names))
        self.converts = False
        """True once a snapshot has had to give a value its declared type."""
        self._ranks: dict[FrozenObject, tuple[object, ...]] = {}

    def _subclass(self) -> Any:
        spec = self.program.spec
        body = {
            one.name: _LazyVariable(one.name, at, one.lazy, spec, self._attributes)
            for at, one in enumerate(self.program.variables.values())
        }
        same = {name: getattr(spec, name) for name in ("__module__", "__qualname__", "__doc__")}
        whole = {
            "__dict__": property(self.complete),
            "__getstate__": lambda one: self.complete(one),
        }
        whole["__delattr__"] = lambda one, name: self._deleted(one, name)
        made = type(spec)(spec.__name__, (spec,), same | whole)
        members = body | self.program.parameters | {"_Spec__shape": self.program}
        for name, value in members.items():
            setattr(made, name, value)
        return made

    def complete(self, live: Any) -> dict[str, Any]:
        """All attributes of an object."""
        own: dict[str, Any] = self._attributes(live)
        if (thawing := own.pop(THAWING, None)) is not None:
            for at, name in enumerate(self._names):
                if name not in own and thawing.snapshot[at] is not self._unset:
                    own[name] = thawing.variable(at)
                self.read.add(at + thawing.offset)
        return own

    def _deleted(self, live: Any, name: str) -> None:
        if self.complete(live).pop(name, MISSING) is MISSING:
            raise AttributeError(name)

    def declared(self) -> Snapshot:
        """The state that the class body describes. Raises `Trapped`, DeclarationError."""
        live: Any = object.__new__(self.cls)
        self._attributes(live).update(self.program.initial(self._names))
        return self.snapshot(live)

    def live(
        self, snapshot: Snapshot, sets: Mapping[type, type] | None = None, offset: int = 0
    ) -> tuple[Any, SnapshotReader]:
        """A new object in a state. `sets` are the classes of a trial.

        The positions of the variables that it uses are added to `read`, behind an `offset`.
        """
        live = object.__new__(self.cls)
        thawing = self._thawing = SnapshotReader(snapshot, live, sets)
        self._attributes(live)[THAWING] = thawing
        thawing.read = self.read.restored
        thawing.offset = offset
        if self.is_linked(snapshot):  # A change through one variable may show in another.
            self.complete(live)
        return live, thawing

    def copies(self, live: Any, thawing: SnapshotReader) -> StateCollectionCopies:
        """The collections of the library that Python's objects hold in a live spec."""
        return StateCollectionCopies(self._attributes(live), self.program.declared, thawing.values)

    def is_linked(self, snapshot: Snapshot) -> bool:
        """True if a state has one mutable object in several places."""
        return bool(self.store.linked) and not self.store.linked.isdisjoint(snapshot)

    def snapshot(self, live: Any) -> Snapshot:
        """The state of an object. Raises `Trapped` if it is outside the declared bounds."""
        own = self._attributes(live)
        read = self.read
        if not own.keys() <= self._declared:
            name = min(own.keys() - self._declared)
            raise AttributeError(f"{type(live).__name__}.{name} cannot be set: it is not declared")
        found = self._frozen(live, own)
        pairs = enumerate(zip(found, self._settled, strict=True))
        fresh = [at for at, (one, settled) in pairs if one not in settled]
        # A `Set` that was used by element alone has checked what it was given.
        if fresh := [at for at in fresh if (at, ()) in read.parts or at in read.whole]:
            for name in filter(own.__contains__, (self._names[at] for at in fresh)):
                own[name] = self.program.stored(name, own[name])
            given = found
            found = self._frozen(live, own)
            self.converts |= found != given
            for at in fresh:
                if not found[at].linked:
                    self._settled[at].add(found[at])
        if self.is_linked(found) or self.store.holds_library:
            read.widen(sets=False)
        elif thawing := own.get(THAWING):
            read.ended(thawing.snapshot, found, lambda at: own[self._names[at]])
        return found

    def _frozen(self, live: Any, own: dict[str, Any]) -> Snapshot:
        store = self.store
        thawing = own.get(THAWING)
        found = list(thawing.snapshot) if thawing else [self._unset] * len(self._names)
        store.begin(live)
        for at, name in enumerate(self._names):
            if name in own:
                value = own[name]
                if type(value) is WatchedSet and value.place == at:
                    value = held(SetVariableValue, value.home, value.elements)
                elif not thawing or at not in thawing.values or is_set_of_values(found[at]):
                    self.read.add(at)
                found[at] = store.variable(at, value)
        return tuple(found)

    def require_alive(self, live: Any) -> None:
        """Raise UnstorableError if only weak references lead to an object."""
        todo = [one for name, one in self._attributes(live).items() if name in self._names]
        seen = {*self.reach.objects, *map(id, (live, *todo, *self.reach.functions))}
        for one in todo:
            for part in one.__closure__ or () if inspect.isfunction(one) else gc.get_referents(one):
                if id(part) not in seen and can_change(part):
                    seen.add(id(part))
                    todo.append(part)
        weak = (one for one in todo if issubclass(type(one), weakref.ref))
        for target in map(weakref.ref.__call__, weak):
            if target is not None and id(target) not in seen and can_change(target):
                found = f"only weak references lead to a {type(target).__name__}"
                advice = "remove them in the step that drops it"
                raise UnstorableError(f"{found}, so the garbage collector decides: {advice}")

    def under_way(self) -> Snapshot:
        """The state of the latest object, in the middle of its step."""
        return self._frozen(self._thawing.live, self._attributes(self._thawing.live))

    def shared(self, snapshot: Snapshot) -> list[tuple[str, str]]:
        """For each further place of an object: the variable of its first place, and of this one."""
        pairs = zip(self._names, snapshot, strict=True)
        return [(self._names[at], name) for name, one in pairs for at in first_places(one)]

    def adopted(self, snapshot: Snapshot) -> Snapshot:
        """A snapshot of another instance with the same variables, as one of this instance."""
        live, thawing = self.live(snapshot)
        own = self.complete(live)
        own.update({name: thawing.variable(at) for at, name in enumerate(self._names)})
        return self.snapshot(live)

    def unset(self, snapshot: Snapshot) -> list[str]:
        """The variables that lack a value."""
        pairs = zip(self.program.variables.values(), snapshot, strict=True)
        return [one.name for one, value in pairs if value is self._unset and not one.optional]

    def state(self, snapshot: Snapshot) -> State:
        """The values of the variables that traces show."""
        return tuple([self.value(snapshot[at], snapshot, at) for at in self._shown])

    def value(self, frozen: FrozenObject, snapshot: Snapshot, index: int | None = None) -> Value:
        """The view of a variable or, without `index`, of an argument."""
        if frozen.linked:
            outer = self._thawing
            _, thawing = self.live(snapshot)
            self._thawing = outer
            return self.view(thawing.one(frozen) if index is None else thawing.variable(index))
        if not hasattr(frozen, "view"):
            unset = frozen is self._unset
            frozen.view = None if unset else self.view(SnapshotReader((), None, None).one(frozen))
        return frozen.view

    def identity(self, value: object) -> object:
        """A key that only options which nothing can tell apart have in common."""
        if probing.either is None:
            self.store.begin(self)
            if (frozen := self.store.variable(-1, value)).fixed:
                return frozen
        return id(value)

    def rank(self, value: object) -> tuple[object, ...]:
        """A sort key that is the same in every process. Equal objects go by their places."""
        if (frozen := self.store.known(value)) is None:
            return self._rank(value)
        return self._ranks.get(frozen) or self._ranks.setdefault(frozen, self._rank(value))

    def _rank(self, value: object) -> tuple[object, ...]:
        view = self.view(value)
        places = self._places(value)
        try:
            return 0, order_key(view), places
        except TypeError:
            return 1, repr(view), places

    def _places(self, value: object) -> list[tuple[int, int]]:
        if isinstance(value, tuple):
            return [place for one in value for place in self._places(one)]
        found = self._thawing.places().get(id(value)) if is_written_in_python(value) else None
        return [found[1:]] if found else []
