"""The searches of the collector, extended to the objects that `set_aside` has frozen."""

from __future__ import annotations

import gc
import sys
from collections import Counter
from collections.abc import Collection
from contextlib import nullcontext
from threading import get_ident
from traceback import walk_stack
from types import BuiltinFunctionType, ModuleType
from typing import Any

from .freezing import holders_among, is_set_aside, of_types, searched_for, thawed

_FEW = 100  # objects that `gc.get_referrers` looks for faster than a loop in Python

_held_natively: dict[int, int] = {}  # by the id of a built-in function: Cython keeps `open`


def all_objects() -> list[Any]:
    """Like `gc.get_objects`, with the frozen ones. This reads the whole heap."""
    with thawed() if is_set_aside() else nullcontext():
        return gc.get_objects()


def referrers(objects: Collection[Any]) -> list[Any]:
    """Like `gc.get_referrers`, with the frozen ones."""
    wanted = [*objects, object()]  # The last shows how many references the counting itself adds.
    found = _unfrozen_referrers(wanted)
    if is_set_aside():
        searched_for.update(map(id, objects))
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
    return holders_among(gc.get_objects(), set(map(id, objects)))


def _unexplained(objects: list[Any], holders: list[Any]) -> dict[int, int]:
    """By id, the references that neither the holders nor native code are known to have."""
    seen = Counter(map(id, gc.get_referents(holders, *holders)))
    counts = zip(map(id, objects), [*map(sys.getrefcount, objects)], strict=True)
    unseen = {key: count - seen[key] - _held_natively.get(key, 0) for key, count in counts}
    own = unseen[id(objects[-1])]
    return {key: count - own for key, count in unseen.items() if count != own}


def _note_native_references(objects: list[Any], unexplained: dict[int, int]) -> None:
    """Note the references to `open` and `os.open` that a search of the whole heap has not found.

    Many extensions keep them for good. A call that is under way has a reference that looks the
    same, and could hide a later holder. So no function that threads wait in, such as `time.sleep`,
    is trusted, and these two only if no running function names them.
    """
    functions = (one for one in of_types(objects, [BuiltinFunctionType]) if one.__name__ == "open")
    keys = {id(one) for one in functions if type(one.__self__) is ModuleType} & unexplained.keys()
    if not keys:
        return
    # With this frame among its own variables, those of all its callers would outlive the call.
    for innermost in (sys._current_frames() | {get_ident(): sys._getframe(1)}).values():
        for frame, _ in walk_stack(innermost):
            names = frame.f_code.co_names
            if "open" in names:
                return
            variables = *frame.f_locals.values(), *map(frame.f_globals.get, names)
            keys.difference_update(map(id, variables))
    for key in keys:
        _held_natively[key] = _held_natively.get(key, 0) + unexplained[key]
