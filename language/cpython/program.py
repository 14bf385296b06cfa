"""A spec class with values for its parameters: its variables, steps, claims and fairness."""

from __future__ import annotations

import contextlib
import dataclasses
import dis
import inspect
import sys
import typing
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import cached_property, lru_cache, wraps
from typing import Any

from quorate.support.annotations import annotations_of

from ..base.caches import depends_on_globals
from ..base.kinds import Durability, SourceSpan
from ..base.sources import nested
from ..collections.frozen import EmptyCollection, UniformMap
from ..declare.assumptions import AssumptionError, require_assumptions
from ..declare.binding import bind, node_sets
from ..declare.computed import CachedProperty, ComputedDefault, parts_of
from ..declare.declarations import FlawDeclaration, InitialValue, ParameterDeclaration
from ..declare.flaws import needs_flaws, with_flaws
from ..declare.members import (
    MISSING,
    DeclarationError,
    DeclarationErrors,
    DeclaredAttribute,
    annotated_attributes,
    assigned,
    assumptions_among,
    is_parameter,
    methods_of,
    overridden,
    spec_classes,
    value_of,
)
from ..declare.records import field_default
from ..declare.temporal import FairnessDeclaration
from ..values.core import Node, State
from ..values.labels import Trapped
from .copies import StateCollectionCopies
from .declared_types import ANYTHING, DeclaredMap, DeclaredType, StoreMode, holds_library
from .hints import AnnotationReader
from .reachable_code import ReachableCode, span_in
from .snapshots import SnapshotReader, SnapshotStore
from .views import ObjectViewFactory

Inferred = Callable[[Any, str], Any]
"""Gives the annotation of a variable whose `each(...)` or `empty()` has none, or None."""


@dataclasses.dataclass(frozen=True)
class SpecVariable:
    """An attribute with a value of its own in each state. A constant is one that is not `shown`."""

    name: str
    owner: type
    declared: DeclaredType
    initial: Any
    durability: Durability = Durability.PLAIN
    shown: bool = True
    lazy: property | None = None  # a `cached_property`, which gets its value when it is first read
    optional: bool = False  # It may lack a value at the start.


class SpecProgram:
    """The declarations of one instance. Raises UsageError, DeclarationError, DeclarationErrors."""

    def __init__(self, spec: Any, given: Mapping[str, Any], inferred: Inferred) -> None:
        attributes = attributes_of(spec)
        declared = [one for one in attributes if is_parameter(one)]
        values = bind(spec, declared, given)
        self.spec: Any = with_flaws(spec) if needs_flaws(spec, values) else spec
        self.sorts, self.parameters = node_sets(declared, values, lambda _: False)
        self.hints = AnnotationReader(with_flaws(spec), self.parameters, self._copied)
        self.inferred = inferred
        self.lost: set[str] = set()
        """The variables that `lose_volatile` has reset since this set was last cleared."""
        self._computed: dict[int, Any] = {}
        errors = list(overridden(self.spec))
        self.methods = tuple(methods_of(self.spec, errors))
        self.variables: dict[str, SpecVariable] = {}
        for one in attributes:
            try:
                if not is_parameter(one):
                    self.variables[one.name] = self._variable(one)
            except DeclarationError as error:
                errors.append(error)
        self._require_assumptions(attributes)
        if errors:
            raise DeclarationErrors(errors)
        for owner in spec_classes(self.spec):
            for name, value in vars(owner).items():
                if isinstance(value, CachedProperty) and value is value_of(self.spec, name):
                    self.variables[name] = SpecVariable(
                        name, owner, ANYTHING, MISSING, shown=False, lazy=value, optional=True
                    )
        for optional, found in ((False, self._started()), (True, self._asked_for())):
            for name, owner in found:
                if name not in self.parameters and not hasattr(self.spec, name):
                    variable = SpecVariable(name, owner, ANYTHING, MISSING, optional=optional)
                    self.variables.setdefault(name, variable)

    def _require_assumptions(self, attributes: Sequence[DeclaredAttribute]) -> None:
        state = [a.name for a in attributes if not is_parameter(a) and a.annotation is not MISSING]
        try:
            require_assumptions(self.spec, assumptions_among(self.methods), self.parameters, state)
        except AssumptionError as error:
            raise DeclarationError(str(error), error.found.owner, error.found.name) from None

    def _variable(self, one: DeclaredAttribute) -> SpecVariable:
        durability = Durability.PLAIN
        hint = one.annotation
        with _blaming(one.owner, one.name):
            value = self._evaluated(one.value)
            if isinstance(value, InitialValue):
                durability = value.durability
                value = value.value
            if hint is not MISSING and inspect.isroutine(value) and not callable(hint):
                raise TypeError("it is declared as a variable and as a method")
            untyped = (isinstance(part, UniformMap | EmptyCollection) for part in parts_of(value))
            if any(untyped) and not typing.get_args(hint):
                hint = self.inferred(self.spec, one.name) or hint
            declared = self.hints.read(hint, one.owner)
            if isinstance(value, UniformMap) and not isinstance(declared, DeclaredMap):
                raise TypeError("`each` takes its keys from an annotation such as dict[Node, int]")
        lasting = isinstance(value, int | str | tuple | frozenset | float) or one.name.isupper()
        shown = one.annotation is not MISSING or not lasting or one.name in self._assigned
        return SpecVariable(one.name, one.owner, declared, value, durability, shown)

    def _evaluated(self, value: Any) -> Any:
        """A value of the class body. One that reads parameters is computed once."""
        if not isinstance(value, ComputedDefault):
            return value
        if id(value) not in self._computed:
            own = {
                name: self.parameters[name] if _is_declared(one) else self._evaluated(one)
                for name, one in value.own.items()
            }
            self._computed[id(value)] = eval(value.text, dict(value.outer), own)
        return self._computed[id(value)]

    @cached_property
    def _assigned(self) -> set[str]:
        return {name for code in self.reach.codes() for name in assigned(code)}

    def _started(self) -> Iterator[tuple[str, type]]:
        """The attributes that `__init__`, `@start` and their helpers assign through `self`."""
        todo = [(one.function, one.owner) for one in self.methods if one.mark.role == "start"]
        for function, owner in todo:
            yield from ((name, owner) for name, _ in _own_attributes(function))
            for name in function.__code__.co_names:
                found = value_of(self.spec, name)
                if inspect.isfunction(found) and all(found is not one for one, _ in todo):
                    todo.append((found, owner))

    def _asked_for(self) -> Iterator[tuple[str, type]]:
        """The attributes that some method assigns, and whose names `hasattr` or `getattr` gets."""
        own = [(f, owner) for owner in spec_classes(self.spec) for f in vars(owner).values()]
        methods = [(getattr(f, "fget", f), owner) for f, owner in own]
        methods = [(f, owner) for f, owner in methods if inspect.isfunction(f)]
        codes = (code for f, _ in methods for code in nested(f.__code__))
        asking = (code for code in codes if {"hasattr", "getattr"} & {*code.co_names})
        if names := {one for code in asking for one in code.co_consts if isinstance(one, str)}:
            for function, owner in methods:
                yield from ((name, owner) for name, _ in _own_attributes(function) if name in names)

    def undeclared(self) -> Iterator[tuple[str, SourceSpan]]:
        """The attributes that a step assigns, though neither the class nor its start has them."""
        for one in (one for one in self.methods if one.mark.role == "action"):
            for name, span in _own_attributes(one.function):
                if name not in self.variables and not hasattr(self.spec, name):
                    yield name, span

    @cached_property
    def reach(self) -> ReachableCode:
        """The code and the objects that the class can reach."""
        return ReachableCode(self.spec, ())

    @cached_property
    def _constants(self) -> SnapshotStore:
        """A store of the objects that initial values keep, as code can compare them with `is`."""
        parts = [part for one in self.variables.values() for part in parts_of(one.initial)]
        plain: list[Any] = [one for one in self.reach.functions if not one.__closure__]
        plain += [one for one in parts if type(one) is object or isinstance(one, type)]
        plain += [*self.reach.classes, *self.reach.named.values()]
        return SnapshotStore(plain, {}, forced=self.reach.forces)

    def _copied(self, value: Any) -> Any:
        store = self._constants.copy()
        store.begin(self)
        return SnapshotReader((store.variable(0, value),), None, None).variable(0)

    def initial(self, names: Iterable[str]) -> dict[str, Any]:
        """New objects for some variables. They share what the class body has them share."""
        given = {}
        for one in (self.variables[name] for name in names):
            value = one.initial
            value = field_default(value) if isinstance(value, dataclasses.Field) else value
            if value is not MISSING and value is not dataclasses.MISSING:
                given[one.name] = value
        store = self._constants.copy()
        frozen = []
        found = {}
        store.begin(self)
        for at, (name, value) in enumerate(given.items()):
            with _blaming(self.variables[name].owner, name):
                frozen.append(store.variable(at, value))
        thawing = SnapshotReader(tuple(frozen), None, None)
        for at, name in enumerate(given):
            with _blaming(self.variables[name].owner, name):
                found[name] = self.stored(name, thawing.variable(at))
        return found

    @cached_property
    def declared(self) -> dict[str, DeclaredType]:
        """The types of the variables."""
        return {name: one.declared for name, one in self.variables.items()}

    @cached_property
    def holds_library(self) -> bool:
        """True if some type puts a collection of the library into an object of Python's."""
        return any(map(holds_library, self.declared.values()))

    @cached_property
    def by_hand(self) -> Any:
        """The class of a spec that a person steps."""
        if not self.holds_library:
            return self.spec
        names = "__module__", "__qualname__", "__doc__"
        same = {name: getattr(self.spec, name) for name in names}
        made = type(self.spec)(self.spec.__name__, (self.spec,), same)
        for one in (one for one in self.methods if one.mark.role in ("action", "start")):
            setattr(made, one.name, self._copying(getattr(self.spec, one.name)))
        return made

    def _copying(self, step: Callable[..., Any]) -> Callable[..., Any]:
        @wraps(step)
        def stepped(live: Any, /, *arguments: Any, **named: Any) -> Any:
            copies = StateCollectionCopies(vars(live), self.declared, {})
            # Under a debugger, which needs the trace function, the copies are made at the end.
            with contextlib.nullcontext() if sys.gettrace() else copies.made(self.reach.files):
                found = step(live, *arguments, **named)
            copies.settle()
            return found

        return stepped

    def stored(self, name: str, value: Any) -> Any:
        """The object that a variable holds after an assignment. Raises `Trapped` for a bound."""
        return self.variables[name].declared.stored(value, name, StoreMode.SHARED)

    def lose_volatile(self, live: Any, node: Node | None) -> None:
        """See `Spec.lose_volatile`."""
        for name, one in self.variables.items():
            if one.durability is not Durability.VOLATILE:
                continue
            initial = self.initial([name])[name]
            keys = _node_keys(one.declared, initial)
            if node is None and not keys:
                self.lost.add(name)
                setattr(live, name, initial)
            elif node is not None and node in keys:
                self.lost.add(name)
                if node in initial:
                    getattr(live, name)[node] = initial[node]
                else:
                    getattr(live, name).pop(node, None)

    @cached_property
    def nodes(self) -> dict[str, tuple[Node, ...]]:
        """The nodes of each sort."""
        sorts = self.sorts.values()
        return {one.name: tuple(n for n in self.hints.nodes if n.sort == one) for one in sorts}

    @cached_property
    def names(self) -> tuple[str, ...]:
        """The variables that traces show."""
        return tuple(name for name, one in self.variables.items() if one.shown)

    def state_of(self, live: Any) -> State:
        """The values of the shown variables of an object."""
        view = ObjectViewFactory(self.reach.by_name())
        return tuple(view(vars(live).get(name)) for name in self.names)


def program_of(spec: Any, given: Mapping[str, Any], inferred: Inferred) -> SpecProgram:
    """The `SpecProgram` of an instance, made once."""
    try:
        return _known(spec, tuple((n, type(v), v) for n, v in given.items()), inferred)
    except TypeError:  # A value without a hash is no parameter: `SpecProgram` says so.
        return SpecProgram(spec, given, inferred)


@depends_on_globals
@lru_cache(maxsize=256)
def _known(spec: Any, given: tuple[tuple[str, type, Any], ...], inferred: Inferred) -> SpecProgram:
    return SpecProgram(spec, {name: value for name, _, value in given}, inferred)


@depends_on_globals
@lru_cache(maxsize=512)
def attributes_of(spec: Any) -> tuple[DeclaredAttribute, ...]:
    """The parameters, and every attribute with data. Python does not tell constants apart."""
    whole: Any = with_flaws(spec)
    found = {one.name: one for one in annotated_attributes(whole)}
    taken = {name for owner in whole.__mro__ for name in annotations_of(owner)}
    for owner in spec_classes(whole):
        for name in vars(owner):
            value = value_of(whole, name)
            if name in taken or name in found or name.startswith(("__", "_abc_")):
                continue
            if _is_declared(value):
                default = getattr(value, "default", False)
                hint = int if default is None else type(default)
                found[name] = DeclaredAttribute(name, owner, hint, value)
            elif isinstance(value, ComputedDefault) or not (
                callable(value) or hasattr(type(value), "__get__")
            ):
                found[name] = DeclaredAttribute(name, owner, MISSING, value)
    return tuple(one for one in found.values() if not isinstance(one.value, FairnessDeclaration))


@lru_cache(maxsize=512)
def parameter_names(spec: Any) -> frozenset[str]:
    """The names of the parameters and flaws of a class."""
    return frozenset(one.name for one in attributes_of(spec) if is_parameter(one))


def _node_keys(declared: DeclaredType, initial: object) -> Sequence[Node]:
    keys = getattr(getattr(declared, "key", None), "members", None)
    if keys is None:
        keys = list(initial) if isinstance(initial, dict) else []
    return keys if all(isinstance(key, Node) for key in keys) else ()


def _is_declared(value: object) -> bool:
    return isinstance(value, ParameterDeclaration | FlawDeclaration)


def _own_attributes(function: Any) -> Iterator[tuple[str, SourceSpan]]:
    """The names in `self.name = ...`, with their places."""
    own = function.__code__.co_varnames[:1]
    before = None
    stores = dis.opmap["STORE_ATTR"] in function.__code__.co_code[::2]
    for step in dis.get_instructions(function) if stores else ():
        loaded = before if not isinstance(before, tuple) else before[-1]
        if step.opname == "STORE_ATTR" and loaded in own:
            yield step.argval, span_in(function.__code__, step.positions)
        loads = step.opname.startswith(("LOAD_FAST", "LOAD_DEREF", "STORE_FAST_LOAD"))
        before = step.argval if loads else None


@contextlib.contextmanager
def _blaming(owner: type, name: str) -> Iterator[None]:
    try:
        yield
    except (Trapped, DeclarationError):
        raise
    except Exception as error:  # noqa: BLE001 - whatever the author's expression raises
        raise DeclarationError(f"{name} cannot be a variable: {error}", owner, name) from None
