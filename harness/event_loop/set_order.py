"""Makes sets of objects iterate in the same order in every run.

Python hashes a plain object by its address, so a loop over a set of connections or queues would
differ from run to run. Here such objects are numbered when they are first hashed instead.
"""

from __future__ import annotations

import asyncio
import gc
import weakref
from collections.abc import Callable, Iterator, Sequence
from functools import partial, partialmethod
from inspect import getattr_static
from logging import Logger
from types import FunctionType, ModuleType
from typing import Any

from quorate.language.base.sources import module_file
from quorate.support import heap

from ..user_errors import is_own
from .scheduler import here

_HEAP_TYPE = 1 << 9
_IMMUTABLE = 1 << 8
_FUTURES = "concurrent.futures._base"  # `wait` and `as_completed` go through sets of them
_FEW = 32
_left_alone: dict[int, weakref.ref[Any]] = {}  # classes, so that no fork looks at them again
_hashes: dict[int, int] = {}
_references: dict[int, weakref.ref[Any]] = {}


class NumberedFuture(asyncio.Future[Any]):
    """A future of the program. asyncio's own class cannot be changed."""

    number = 0

    def __hash__(self) -> int:
        return self.number


def hash_by_number(assign: Callable[[type, str, Any], None] = setattr) -> None:
    """Change the classes of asyncio and of the program. An object keeps its number for life."""
    classes = _plain_classes()
    _number(classes, _instances(classes), assign)


def keep_hashes(frozen: Sequence[object]) -> None:
    """Note the hashes of objects that `hash_by_number` will not find, since they are frozen."""
    _keep_addresses(heap.of_types(frozen, _plain_classes()))


def number_module(module: ModuleType) -> None:
    """Change the classes of a module that has just been imported, for good."""
    defined = (value for value in vars(module).values() if issubclass(type(value), type))
    own = (cls for cls in defined if cls.__module__ == module.__name__)
    classes = {cls for cls in own if _is_changeable(cls) and _has_no_own_hash(cls)}
    if classes:
        _number(classes, _reachable_instances(module, classes), setattr)


def has_number(instance: object) -> bool:
    """True if an object has been given its hash."""
    return id(instance) in _hashes


def _has_no_own_hash(cls: Any) -> bool:
    return cls.__hash__ is object.__hash__ or isinstance(
        getattr_static(cls, "__hash__"), partialmethod
    )


def _reachable_instances(module: ModuleType, classes: set[type]) -> Iterator[object]:
    """The objects of these classes among the data of a module and of its own classes."""
    found = [value for name, value in vars(module).items() if not name.startswith("__")]
    seen: set[int] = set()
    for value in found:  # It grows on the way.
        kind = type(value)
        is_imported = issubclass(kind, type) and value.__module__ != module.__name__
        if id(value) in seen or is_imported or kind in (ModuleType, FunctionType, Logger):
            continue
        seen.add(id(value))
        found += gc.get_referents(value)
        if kind in classes:
            yield value


def _number(
    classes: set[type], instances: Iterator[object], assign: Callable[[type, str, Any], None]
) -> None:
    _keep_addresses(instances)
    for cls in classes:
        # A spec may share the class, and a plain function would be read as its own method.
        assign(cls, "__hash__", partialmethod(_hash_of(cls, classes)))


def _keep_addresses(instances: Iterator[object]) -> None:
    for instance in instances:
        if id(instance) not in _hashes:  # it may be in a set already
            _keep(instance, object.__hash__(instance))


def _plain_classes() -> set[type]:
    return set(filter(_is_plain, _subclasses(object)))


def _subclasses(base: type) -> Iterator[Any]:
    children_of: Callable[[type], list[Any]] = type.__subclasses__
    level = [base]
    while level := [
        child for parent in level for child in children_of(parent) if child.__base__ is parent
    ]:
        yield from level


def _instances(classes: set[type]) -> Iterator[object]:
    """The objects of these classes.

    A fork copies the page of each object that it takes a reference to. Referrers spare it that, but
    the search for them takes time for each class.
    """
    if classes:
        near = gc.get_referrers(*classes) if len(classes) <= _FEW else gc.get_objects()
        yield from heap.of_types(near, classes)


def _is_plain(cls: Any) -> bool:
    if id(cls) in _left_alone:
        return False
    if not _may_change(cls):
        _left_alone[id(cls)] = weakref.ref(cls, partial(_left_alone.pop, id(cls)))
        return False
    return cls.__hash__ is object.__hash__


def _may_change(cls: Any) -> bool:
    name = str(vars(cls).get("__module__"))
    if not (name.startswith(("asyncio.", _FUTURES)) or is_own(module_file(name))):
        return False
    if issubclass(cls, asyncio.AbstractEventLoop):  # it is hashed for every step of a task
        return False
    return _is_changeable(cls)


def _is_changeable(cls: Any) -> bool:
    changeable = cls.__flags__ & (_HEAP_TYPE | _IMMUTABLE) == _HEAP_TYPE
    is_hashable = type(cls).__hash__ is not None  # Its metaclass may only have `__eq__`.
    return bool(changeable and is_hashable and cls.__weakrefoffset__)


def _hash_of(cls: Any, classes: set[type]) -> Any:
    def numbered(self: Any) -> int:
        if type(self) not in classes:
            return int(super(cls, self).__hash__())
        if id(self) not in _hashes:
            scheduler = here.scheduler
            series = "  " if cls.__module__ == _FUTURES else " "
            _keep(self, int(scheduler.numbered(series)) if scheduler else object.__hash__(self))
        return _hashes[id(self)]

    return numbered


def _keep(instance: object, number: int) -> None:
    key = id(instance)
    tables = (_hashes, _references)  # At exit, the globals may go first.
    _hashes[key] = number
    _references[key] = weakref.ref(instance, lambda _: [table.pop(key) for table in tables])
