"""The searches of the collector, extended to the objects that `set_aside` has frozen."""

from __future__ import annotations

import gc
import sys
from collections import Counter
from collections.abc import Collection
from contextlib import nullcontext
from typing import Any

from .freezing import holders_among, is_set_aside, searched_for, thawed

_FEW = 100  # objects that `gc.get_referrers` looks for faster than a loop in Python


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
        if unexplained := _unexplained(wanted, found):
            found += _frozen_referrers([one for one in wanted if id(one) in unexplained], found)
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


def _unexplained(objects: list[Any], holders: list[Any]) -> set[int]:
    """The ids of the objects that have more references than these holders account for."""
    seen = Counter(map(id, gc.get_referents(holders, *holders)))
    counts = zip(map(id, objects), [*map(sys.getrefcount, objects)], strict=True)
    unseen = {key: count - seen[key] for key, count in counts}
    own = unseen[id(objects[-1])]
    return {key for key, count in unseen.items() if count != own}
