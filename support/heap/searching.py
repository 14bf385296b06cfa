"""The searches of the collector, extended to the objects that `set_aside` has frozen."""

from __future__ import annotations

import _io
import gc
import sys
from collections import Counter
from collections.abc import Collection
from contextlib import nullcontext
from traceback import walk_stack
from types import BuiltinFunctionType, FrameType
from typing import Any

from .freezing import is_set_aside, of_types, thawed

_FEW = 100  # objects that `gc.get_referrers` looks for faster than a loop in Python
_BATCH = 256

_held_natively: dict[int, int] = {}  # by the id of a built-in function: Cython keeps `open`


def all_objects() -> list[Any]:
    """Like `gc.get_objects`, with the frozen ones. This reads the whole heap."""
    with thawed() if is_set_aside() else nullcontext():
        return gc.get_objects()


def referrers(objects: Collection[Any]) -> list[Any]:
    """Like `gc.get_referrers`, with the frozen ones."""
    wanted = [*objects, object()]  # The last shows how many references the counting itself adds.
    found = _unfrozen_referrers(wanted)
    if is_set_aside() and (unexplained := _unexplained(wanted, found)):
        found += _frozen_referrers([one for one in wanted if id(one) in unexplained], found)
        _note_native_references(wanted, _unexplained(wanted, found))
    return [holder for holder in found if holder is not wanted]


def _frozen_referrers(objects: list[Any], known: list[Any]) -> list[Any]:
    """Search the whole heap, and unfreeze what is found."""
    with thawed() as unfrozen:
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
    """Note the references to `open` that a search of the whole heap has not found.

    Many extensions keep it for good. No other object is trusted: a call that is under way, such as
    a thread's `time.sleep`, has a reference that looks the same, and could hide a later holder.
    """
    functions = of_types(objects, [BuiltinFunctionType])
    keys = {id(one) for one in functions if one.__self__ is _io} & unexplained.keys()
    for innermost in sys._current_frames().values() if keys else ():
        for frame, _ in walk_stack(innermost):
            keys.difference_update(map(id, _named_by(frame)))
    for key in keys:
        _held_natively[key] = _held_natively.get(key, 0) + unexplained[key]


def _named_by(frame: FrameType) -> list[Any]:
    """What a running function has in its variables, or may be calling by a name."""
    names = frame.f_code.co_names
    return [*frame.f_locals.values(), *map(frame.f_globals.get, names), *map(vars(_io).get, names)]
