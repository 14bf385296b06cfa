"""Freezes a large heap, except for chosen objects."""

from __future__ import annotations

import ctypes
import gc
from collections import deque
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from contextlib import contextmanager, suppress
from functools import partial
from itertools import compress
from operator import methodcaller
from typing import Any, cast

_LARGE = 100_000  # unfrozen objects
_FROZEN_AT_START = 1_000  # Python 3.12 begins with some hundred.
_YOUNGEST = 0
_OLDEST = 2
_BATCH = 256

_track = ctypes.PYFUNCTYPE(None, ctypes.c_void_p)(("PyObject_GC_Track", ctypes.pythonapi))
_untrack = ctypes.PYFUNCTYPE(None, ctypes.c_void_p)(("PyObject_GC_UnTrack", ctypes.pythonapi))

_mark: list[object] = []  # `set_aside` leaves it unfrozen, which no `gc.freeze` of others does
_frozen_mark: list[object] = []  # It has the same content, and is frozen.
_is_frozen_by_others = False

searched_for: set[int] = set()
"""The ids of the objects whose holders stay unfrozen. One that is out of date does no harm."""


def is_slow_to_search() -> bool:
    """True if many objects are unfrozen, or if others have frozen some that we have not seen."""
    return _has_unseen_objects() or len(gc.get_objects()) > _LARGE


def is_set_aside() -> bool:
    """True if `set_aside` has frozen the heap, and no full collection has undone that."""
    return bool(_mark)


@contextmanager
def set_aside(kept: Collection[type], held: Collection[type] = ()) -> Iterator[list[Any]]:
    """Freeze the heap, except for what later searches would have to find there.

    Those are the objects of the types `kept`, and the holders of objects that have been searched
    for or are of the types `held`.

    The context is given each frozen object that no earlier such context has been given.
    """
    global _is_frozen_by_others
    if _has_unseen_objects():
        _is_frozen_by_others = True
        gc.unfreeze()
    elif not _mark or _is_unfrozen(_frozen_mark):
        _is_frozen_by_others = False
    else:
        gc.collect()  # It reads only the newer objects, whose garbage would stay once it is frozen.
    with _without_collections():
        objects = _list_and_freeze()
        try:
            yield objects
            _mark[:] = _frozen_mark[:] = [object()]
            holders = holders_among(objects, searched_for.union(map(id, of_types(objects, held))))
            _unfreeze([_mark, *of_types(objects, kept), *holders])
        except BaseException:
            _mark.clear()
            gc.unfreeze()
            raise
        finally:
            objects.clear()


@contextmanager
def thawed() -> Iterator[list[Any]]:
    """Unfreeze the heap for a while. New objects, and those added to the list, stay unfrozen."""
    with _without_collections():
        unfrozen = _list_and_freeze()
        try:
            gc.unfreeze()  # All is in the oldest generation now.
            yield unfrozen
        finally:
            _unfreeze(unfrozen + _list_and_freeze(_YOUNGEST))


def thaw_for_full_collections() -> None:
    """Let the next full collection end our freeze, so that the program's garbage is still freed.

    That collection costs more than the search after it. A program's own freeze stays.
    """
    with suppress(ValueError):
        gc.callbacks.remove(_thaw)
    if _mark and not _is_frozen_by_others:
        gc.callbacks.append(_thaw)


def of_types(objects: Sequence[Any], kinds: Iterable[type]) -> Iterator[Any]:
    """The objects that have exactly one of these types. No method of theirs is called."""
    wanted = set(map(id, kinds))
    return compress(objects, map(wanted.__contains__, map(id, map(type, objects))))


def holders_among(objects: list[Any], ids: set[int]) -> list[Any]:
    """The objects that refer to one with these ids."""
    found: list[Any] = []
    for start in range(0, len(objects), _BATCH):
        batch = objects[start : start + _BATCH]
        if not ids.isdisjoint(map(id, gc.get_referents(*batch))):
            found += (one for one in batch if not ids.isdisjoint(map(id, gc.get_referents(one))))
    return found


def _has_unseen_objects() -> bool:
    return not _is_unfrozen(_mark) and gc.get_freeze_count() > _FROZEN_AT_START


def _is_unfrozen(mark: list[object]) -> bool:
    """Newer Pythons also list the tuple of the arguments as a referrer."""
    return bool(_mark) and any(holder is mark for holder in gc.get_referrers(*_mark))


@contextmanager
def _without_collections() -> Iterator[None]:
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if was_enabled:
            gc.enable()


def _list_and_freeze(generation: int | None = None) -> list[Any]:
    """No Python code runs between the two calls, so no other thread makes an unlisted object."""
    steps: list[Callable[[], Any]] = [partial(gc.get_objects, generation), gc.freeze]
    objects, _ = map(methodcaller("__call__"), steps)
    return cast(list[Any], objects)


def _unfreeze(objects: list[Any]) -> None:
    """An object that is tracked anew is no longer frozen.

    No Python code may run between the two calls, not even a finalizer: it could track the object.
    """
    addresses = [id(one) for one in objects if gc.is_tracked(one)]
    deque(zip(map(_untrack, addresses), map(_track, addresses), strict=True), maxlen=0)


def _thaw(_: str, collection: dict[str, int]) -> None:
    if collection["generation"] == _OLDEST and _is_unfrozen(_mark):
        _mark.clear()
        gc.unfreeze()
