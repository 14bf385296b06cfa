"""Finds objects, and what refers to them, without reading all of a large heap each time.

The collector's searches take time for each object, but skip the frozen ones. So `set_aside` freezes
a large heap, except for the objects that will be looked for. A frozen object can still be changed.
`referrers` notices that by the reference counts, and then reads the frozen objects too.

A process with a million objects thus pays once for the search of `time.time`: its hundred holders
stay unfrozen, and explain its count until the program stores the function somewhere else.
"""

from __future__ import annotations

import ctypes
import gc
import sys
from collections import Counter, deque
from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import contextmanager, nullcontext, suppress
from itertools import compress
from traceback import walk_stack
from types import BuiltinFunctionType, ModuleType
from typing import Any

_LARGE = 100_000  # unfrozen objects
_FROZEN_AT_START = 1_000  # Python 3.12 begins with some hundred.
_FEW = 100  # objects that `gc.get_referrers` looks for faster than a loop in Python
_BATCH = 256
_OLDEST = 2

_track = ctypes.PYFUNCTYPE(None, ctypes.c_void_p)(("PyObject_GC_Track", ctypes.pythonapi))
_untrack = ctypes.PYFUNCTYPE(None, ctypes.c_void_p)(("PyObject_GC_UnTrack", ctypes.pythonapi))

_mark: list[object] = []  # `set_aside` leaves it unfrozen, which no `gc.freeze` of others does
_is_frozen_by_others = False
_held_natively: dict[int, int] = {}  # by the id of a built-in function: Cython keeps `open`


def is_slow_to_search() -> bool:
    """True if many objects are unfrozen, or if others have frozen some that we have not seen."""
    return _has_unseen_objects() or len(gc.get_objects()) > _LARGE


@contextmanager
def set_aside(kept: Collection[type]) -> Iterator[None]:
    """Freeze the heap when this context ends, except for the objects of the types `kept`.

    Within it, the collector lists each object that no earlier such context has listed.
    """
    global _is_frozen_by_others
    if _has_unseen_objects():
        _is_frozen_by_others = True
        gc.unfreeze()
    yield
    _mark[:] = [object()]
    _freeze_all_but([_mark, *of_types(gc.get_objects(), kept)])


def thaw_for_full_collections(*, on: bool) -> None:
    """Let the next full collection end our freeze, so that the program's garbage is still freed.

    That collection costs more than the search after it. A program's own freeze stays.
    """
    with suppress(ValueError):
        gc.callbacks.remove(_thaw)
    if on and _mark and not _is_frozen_by_others:
        gc.callbacks.append(_thaw)


def all_objects() -> list[Any]:
    """Like `gc.get_objects`, with the frozen ones. This reads the whole heap."""
    with _thawed() if _mark else nullcontext():
        return gc.get_objects()


def of_types(objects: Sequence[Any], kinds: Iterable[type]) -> Iterator[Any]:
    """The objects that have exactly one of these types. No method of theirs is called."""
    wanted = set(map(id, kinds))
    return compress(objects, map(wanted.__contains__, map(id, map(type, objects))))


def referrers(objects: Collection[Any]) -> list[Any]:
    """Like `gc.get_referrers`, with the frozen ones."""
    wanted = [*objects, object()]  # The last shows how many references the counting itself adds.
    found = _unfrozen_referrers(wanted)
    if _mark and (unexplained := _unexplained(wanted, found)):
        found += _frozen_referrers([one for one in wanted if id(one) in unexplained], found)
        _note_native_references(wanted, _unexplained(wanted, found))
    return [holder for holder in found if holder is not wanted]


def _frozen_referrers(objects: list[Any], known: list[Any]) -> list[Any]:
    """Search the whole heap, and unfreeze what is found."""
    with _thawed() as unfrozen:
        left_out = {id(objects), id(known), id(unfrozen), *map(id, known)}
        found = [one for one in _unfrozen_referrers(objects) if id(one) not in left_out]
        unfrozen += found
    return found


def _unfrozen_referrers(objects: list[Any]) -> list[Any]:
    """`gc.get_referrers` compares each reference on the heap with each of its arguments."""
    if len(objects) <= _FEW:
        return gc.get_referrers(*objects)
    wanted = set(map(id, objects))
    everything = gc.get_objects()
    found: list[Any] = []
    for start in range(0, len(everything), _BATCH):
        batch = everything[start : start + _BATCH]
        if not wanted.isdisjoint(map(id, gc.get_referents(*batch))):
            found += (one for one in batch if not wanted.isdisjoint(map(id, gc.get_referents(one))))
    return found


def _unexplained(objects: list[Any], holders: list[Any]) -> dict[int, int]:
    """By id, the references that neither the holders nor native code are known to have."""
    seen = Counter(map(id, gc.get_referents(holders, *holders)))
    counts = zip(map(id, objects), [*map(sys.getrefcount, objects)], strict=True)
    unseen = {key: count - seen[key] - _held_natively.get(key, 0) for key, count in counts}
    own = unseen[id(objects[-1])]
    return {key: count - own for key, count in unseen.items() if count != own}


def _note_native_references(objects: list[Any], unexplained: dict[int, int]) -> None:
    """Note the references that a search of the whole heap has not found.

    That is only safe if the object lives for good, and no local variable has one of them.
    """
    functions = of_types(objects, [BuiltinFunctionType])
    keys = {id(one) for one in functions if type(one.__self__) is ModuleType} & unexplained.keys()
    for innermost in sys._current_frames().values() if keys else ():
        for frame, _ in walk_stack(innermost):
            keys.difference_update(map(id, frame.f_locals.values()))
    for key in keys:
        _held_natively[key] = _held_natively.get(key, 0) + unexplained[key]


def _has_unseen_objects() -> bool:
    is_marked = _mark and gc.get_referrers(*_mark)
    return not is_marked and gc.get_freeze_count() > _FROZEN_AT_START


@contextmanager
def _thawed() -> Iterator[list[Any]]:
    """Unfreeze the heap for a while. Objects that are added to the list stay unfrozen."""
    unfrozen = gc.get_objects()
    gc.unfreeze()
    try:
        yield unfrozen
    finally:
        _freeze_all_but(unfrozen)


def _freeze_all_but(objects: list[Any]) -> None:
    """An object that is tracked anew is no longer frozen.

    No Python code may run between the two calls, not even a finalizer: it could track the object.
    """
    addresses = [id(one) for one in objects if gc.is_tracked(one)]
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        gc.freeze()
        deque(zip(map(_untrack, addresses), map(_track, addresses), strict=True), maxlen=0)
    finally:
        if was_enabled:
            gc.enable()


def _thaw(_: str, collection: dict[str, int]) -> None:
    if collection["generation"] == _OLDEST and _mark and gc.get_referrers(*_mark):
        _mark.clear()
        gc.unfreeze()
