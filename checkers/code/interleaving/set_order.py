"""Makes sets of objects iterate in the same order in every run.

Python hashes a plain object by its address, so a loop over a set of connections or queues would
differ from run to run. Here such objects are numbered when they are first hashed instead.
"""

from __future__ import annotations

import gc
import sys
import weakref
from collections.abc import Iterator
from typing import Any

from ....harness.event_loop.frames import is_own
from ....harness.event_loop.scheduler import here

_HEAP_TYPE, _IMMUTABLE = 1 << 9, 1 << 8
_hashes: dict[int, int] = {}
_references: dict[int, weakref.ref[Any]] = {}


def hash_by_number() -> None:
    """Change the classes of asyncio and of the program, for the rest of this process."""
    classes = set(filter(_is_plain, _subclasses(object)))
    for one in gc.get_objects():
        if type(one) in classes:  # it may be in a set already
            _keep(one, object.__hash__(one))
    for cls in classes:
        cls.__hash__ = _hash_of(cls, classes)


def _subclasses(base: type) -> Iterator[Any]:
    for one in list[Any](type.__subclasses__(base)):
        if one.__base__ is base:
            yield from (one, *_subclasses(one))


def _is_plain(cls: Any) -> bool:
    module = sys.modules.get(name := str(vars(cls).get("__module__")))
    if not (name.startswith("asyncio.") or is_own(getattr(module, "__file__", None) or "<")):
        return False
    changeable = cls.__flags__ & (_HEAP_TYPE | _IMMUTABLE) == _HEAP_TYPE
    return bool(changeable and cls.__weakrefoffset__ and cls.__hash__ is object.__hash__)


def _hash_of(cls: Any, classes: set[type]) -> Any:
    def numbered(self: Any) -> int:
        if type(self) not in classes:
            return int(super(cls, self).__hash__())
        if id(self) not in _hashes:
            scheduler = here.scheduler
            _keep(self, id(self) if scheduler is None else int(scheduler.numbered(" ")))
        return _hashes[id(self)]

    return numbered


def _keep(one: object, number: int) -> None:
    key = id(one)
    _hashes[key] = number
    _references[key] = weakref.ref(one, lambda _: (_hashes.pop(key), _references.pop(key)))
