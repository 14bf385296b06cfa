"""Pickles what a fork has found for its parent, which has the spec but not the code.

- A class or function of the spec goes by its file and name, and the parent imports it.
- An instance goes by its arguments, and the parent translates it again.
- A value of the code's own classes, or one that cannot be pickled, arrives as a `Remote`.
"""

from __future__ import annotations

import copyreg
import importlib
import io
import pickle
import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import fields
from functools import cached_property
from types import BuiltinFunctionType, FunctionType, MappingProxyType
from typing import Any

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.base.sources import module_file
from quorate.language.cpython_fallback import under_cpython
from quorate.language.declare.flaws import GENERATED, with_flaws
from quorate.language.declare.processes import CURSOR, UNWINDING
from quorate.language.instance import Instance, SpecArguments, instantiate
from quorate.language.outline import SpecOutline
from quorate.language.roles.table import SpecRoles
from quorate.language.spec import Spec

from ..catalog.imports import current_start
from ..catalog.loading import load_module
from ..catalog.model import Model

_PROTOCOL = pickle.HIGHEST_PROTOCOL
_SINGLETONS = type(None), type(NotImplemented), type(...)
_Recipe = tuple[Any, ...]

_shared: dict[int, object] = {}
"""Objects that a fork has inherited, by their addresses, which are the same in both processes."""


class Remote:
    """Stands for a value that has stayed in the process that ran the code."""

    def __init__(self, text: str) -> None:
        self._text = text

    def __repr__(self) -> str:
        return self._text


_LOST = Remote, ("<a class or function of another process>",)


@contextmanager
def sharing(given: Sequence[object]) -> Iterator[None]:
    """Let the forks of a block return some objects, and classes that no name leads to."""
    before = dict(_shared)
    _shared.update({id(value): value for value in (*given, *(_all_classes() if given else ()))})
    try:
        yield
    finally:
        _shared.clear()
        _shared.update(before)


def _all_classes() -> Iterable[type]:
    found: dict[int, type] = {}
    todo: list[type] = [object]
    while todo:
        cls = todo.pop()
        if id(cls) not in found:
            found[id(cls)] = cls
            todo += type.__subclasses__(cls)
    return found.values()


def dumps(value: object) -> tuple[list[str], bytes]:
    """Pickle a value in a fork. The list has the places of the spec, if the value needs them."""
    pickler = _Pickler(data := io.BytesIO())
    pickler.dump(value)
    return list(current_start().spec_places) if pickler.needs_spec else [], data.getvalue()


def loads(pickled: tuple[list[str], bytes]) -> Any:
    """Load what `dumps` has made. Raises UsageError or SpecErrors if the spec has been spoilt."""
    places, data = pickled
    for place in places:
        for member in list(vars(load_module(place)).values()):
            if issubclass(type(member), type) and issubclass(member, Spec):
                with_flaws(member)  # This imports the module of its flaws.
    return pickle.loads(data)


class _Pickler(pickle.Pickler):
    def __init__(self, file: io.BytesIO) -> None:
        super().__init__(file, _PROTOCOL)
        self.needs_spec = False
        self._start = current_start()
        self._definitions: dict[int, tuple[object, Any]] = {}

    @cached_property
    def _spec_modules(self) -> set[str]:
        return self._start.spec_modules()

    def reducer_override(self, value: Any) -> Any:
        """The recipe for a value. Python asks for all but numbers, strings and its collections."""
        kind = type(value)
        if _is_definition(value):
            return self._definition(value)
        if kind is BuiltinFunctionType:
            return NotImplemented
        if id(value) in _shared:
            return _inherited, (id(value),)
        if kind is MappingProxyType:
            return _read_only, (dict(value),)
        if issubclass(kind, Model):  # Its name alone may be that of an object.
            return _filled, (kind, {each.name: getattr(value, each.name) for each in fields(value)})
        if issubclass(kind, Instance):
            return _instance_recipe(value) or _remote(value)
        return self._object(value)

    def _object(self, value: Any) -> Any:
        kind: Any = type(value)
        if issubclass(kind, BaseException) and kind.__reduce__ is BaseException.__reduce__:
            return self._error(value)
        try:
            reduce: Any = copyreg.dispatch_table.get(kind)
            recipe = reduce(value) if reduce else value.__reduce_ex__(_PROTOCOL)
        except Exception:  # noqa: BLE001 - a class can refuse with any exception
            return _remote(value)
        if isinstance(recipe, str):
            return self._named_object(value, recipe)
        makers = filter(_is_definition, (recipe[0], *recipe[1][:1]))
        is_lost = any(self._definition(maker) is _LOST for maker in makers)
        return _remote(value) if is_lost else recipe

    def _named_object(self, value: object, name: str) -> Any:
        """The recipe for an object that asks to be looked up by a name, as a cached function."""
        module = str(getattr(value, "__module__", "builtins"))
        if self._start.is_new(module) or _looked_up(module, name) is not value:
            return _remote(value)
        return name

    def _error(self, error: BaseException) -> _Recipe:
        """An exception need not take its own `args`, so it is made without its constructor."""
        if self._definition(type(error)) is _LOST:
            return RuntimeError, (f"{type(error).__name__}: {error}",)
        return _raised, (type(error), error.args), vars(error)

    def _definition(self, value: Any) -> Any:
        """The recipe for a class or a function."""
        if id(value) not in self._definitions:
            self._definitions[id(value)] = value, self._new_definition(value)
        return self._definitions[id(value)][1]

    def _new_definition(self, value: Any) -> Any:
        module = str(getattr(value, "__module__", ""))
        name = value.__qualname__
        is_named = _looked_up(module, name) is value
        is_new = self._start.is_new(module)
        if (is_named and not is_new) or any(value is kind for kind in _SINGLETONS):
            return NotImplemented
        if id(value) in _shared:
            return _inherited, (id(value),)
        if GENERATED in vars(value):
            return _variant_recipe(value)
        if not is_named:
            module, name = self._binding(value, module)
        elif module not in self._spec_modules:
            return _LOST
        if not name:
            return _LOST
        self.needs_spec |= self._start.is_new(module)
        return _member, (module, module_file(module), name)

    def _binding(self, value: object, own: str) -> tuple[str, str]:
        """A global that holds a class or function which a function has made; else no name."""
        modules = [*self._spec_modules, *([] if self._start.is_new(own) else [own])]
        for module in modules:
            for name, member in getattr(sys.modules.get(module), "__dict__", {}).items():
                if member is value:
                    return module, name
        return own, ""


def _is_definition(value: object) -> bool:
    return issubclass(type(value), type) or type(value) is FunctionType


def _looked_up(module: str, name: str) -> object:
    found: object = sys.modules.get(module)
    for part in name.split("."):
        found = getattr(found, part, None)
    return found


def _remote(value: object) -> _Recipe:
    try:
        return Remote, (repr(value),)
    except Exception:  # noqa: BLE001 - the user's code raises anything
        return Remote, (f"<{type(value).__name__}>",)


def _variant_recipe(spec: Any) -> _Recipe:
    """The recipe for a class that we have derived from a spec."""
    if UNWINDING in vars(spec):
        return _unwinding, (spec.__base__, CURSOR in vars(spec))
    for base in spec.__bases__:
        if issubclass(base, Spec) and with_flaws(base) is spec:
            return with_flaws, (base,)
    return _LOST


def _instance_recipe(instance: Any) -> _Recipe | None:
    if instance.arguments is None:
        source = getattr(instance, "source", None)  # of a TLA+ module
        return source and (source.instance, (dict(instance.parameters),))
    given = instance.arguments, instance.flaws, instance.roles
    if isinstance(instance.ir, SpecOutline):
        return _interpreted, (*given, list(instance.ir.errors))
    sizes = dict(instance.capacities)
    return _translated, (*given, instance.is_followed, sizes)


# -- the parent's side of the recipes -------------------------------------------------------------


def _inherited(address: int) -> object:
    return _shared[address]


def _read_only(items: dict[Any, Any]) -> Mapping[Any, Any]:
    return MappingProxyType(items)


def _filled(kind: type, values: dict[str, Any]) -> object:
    made: object = object.__new__(kind)
    vars(made).update(values)
    return made


def _raised(kind: type[BaseException], arguments: tuple[object, ...]) -> BaseException:
    error = kind.__new__(kind)
    error.args = arguments
    return error


def _member(module: str, file: str, name: str) -> object:
    """A member of the module of a file, which may have another name in this process."""
    if module_file(module) != file:
        module = next((known for known in list(sys.modules) if module_file(known) == file), module)
        importlib.import_module(module)
    return _looked_up(module, name)


def _unwinding(spec: type[Spec], cursors: bool) -> type[Spec]:
    from quorate.language.process.unwinding import unwinding

    return unwinding(spec, cursors=cursors)


def _interpreted(
    given: SpecArguments, flaws: tuple[str, ...], roles: SpecRoles, errors: list[Any]
) -> Instance:
    refused = SpecErrors(errors) if errors else None
    instance = under_cpython(given.spec, given.parameters, flaws, given.properties, refused=refused)
    return instance.declaring(roles)


def _translated(
    given: SpecArguments,
    flaws: tuple[str, ...],
    roles: SpecRoles,
    followed: bool,
    capacities: dict[Any, int],
) -> Instance:
    instance = instantiate(given.spec, given.parameters, flaws, given.properties, followed=followed)
    instance.take_capacities(capacities)
    return instance.declaring(roles)
