"""Finds the smallest parts of a value that a step has changed."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from difflib import SequenceMatcher

from quorate.language.values.core import FrozenBag, Value
from quorate.language.values.frozen_dicts import OrderedItems
from quorate.language.values.tla import TlaFunction, TlaSequence, TlaValue, entries_of
from quorate.language.values.tuples import is_row

from .differences import FieldDiff, differences, entry_differences
from .formatting import part_name, record_fields, record_name, show
from .partial_states import IGNORE, Named

_MOST_ALIGNED = 200
"""Elements between the common start and end of two lists. Aligning them takes quadratic time."""


def state_edits(before: Named, after: Named) -> Iterator[FieldDiff]:
    """Yield the edits of all variables."""
    for name, value in before.items():
        yield from edits(value, after.get(name, IGNORE), name)


def edits(before: Value, after: Value, field: str) -> Iterator[FieldDiff]:
    """Yield the elements, entries and fields that came, went or changed, at any depth.

    An element that has left a list has its old index, and every other one its new index.
    """
    if before == after:
        return
    if isinstance(before, TlaValue):
        yield from _in_tla(before, after, field)
    elif _is_dict(before) and _is_dict(after) and _keeps_order(before, after):
        yield from entry_differences(before, after, field, edits)
    elif _have_same_fields(before, after):
        for (name, old), (_, new) in zip(record_fields(before), record_fields(after), strict=True):
            yield from edits(old, new, f"{field}.{name}")
    elif _is_list(before) and _is_list(after):
        yield from _of_list(before, after, field)
    elif _is_tuple(before) and _is_tuple(after) and len(before) == len(after):
        yield from _of_range(before, after, range(len(before)), range(len(after)), field)
    else:
        yield from differences(before, after, field)


def _in_tla(before: Value, after: Value, field: str) -> Iterator[FieldDiff]:
    """Compare two values of a module, where a function may turn into a sequence."""
    match before, after:
        case TlaSequence(), TlaSequence():
            yield from _of_list(before, after, field)
        case TlaFunction() | TlaSequence(), TlaFunction() | TlaSequence():
            yield from entry_differences(entries_of(before), entries_of(after), field, edits)
        case frozenset(), frozenset():
            lost = tuple(show(element) for element in before if element not in after)
            gained = tuple(show(element) for element in after if element not in before)
            yield FieldDiff(field, lost, gained, elements=True)
        case _ if after is not IGNORE:
            yield FieldDiff(field, (show(before),), (show(after),))


def _is_dict(value: Value) -> bool:
    return isinstance(value, Mapping) and not isinstance(value, FrozenBag)


def _is_list(value: Value) -> bool:
    return isinstance(value, tuple) and not is_row(value)


def _is_tuple(value: Value) -> bool:
    return isinstance(value, tuple) and not record_fields(value)


def _have_same_fields(before: Value, after: Value) -> bool:
    old, new = ([name for name, _ in record_fields(value)] for value in (before, after))
    return bool(old) and old == new and record_name(before) == record_name(after)


def _keeps_order(before: Value, after: Value) -> bool:
    """False if a key has moved in a dict whose order matters."""
    kept = [key for key in before if key in after]
    return not isinstance(before, OrderedItems) or kept == list(after)[: len(kept)]


def _of_list(before: Sequence[Value], after: Sequence[Value], field: str) -> list[FieldDiff]:
    """Compare by index, unless it is shorter to say that elements were inserted or removed."""
    if not (before and after) and len(before) + len(after) > 1:
        return [FieldDiff(field, (show(before),), (show(after),))]
    by_index = list(_of_range(before, after, range(len(before)), range(len(after)), field))
    aligned = [
        edit
        for old, new in _unmatched(before, after)
        for edit in _of_range(before, after, old, new, field)
    ]
    return min(by_index, aligned or by_index, key=len)


def _unmatched(before: Sequence[Value], after: Sequence[Value]) -> Iterator[tuple[range, range]]:
    """Yield the indices of each run of old elements, and of the run that takes its place."""
    start = _common_start(before, after)
    end = _common_start(before[start:][::-1], after[start:][::-1])
    old = range(start, len(before) - end)
    new = range(start, len(after) - end)
    texts = [show(before[at]) for at in old], [show(after[at]) for at in new]
    matcher = SequenceMatcher(None, *texts, autojunk=len(new) > _MOST_ALIGNED)
    for tag, old_start, old_end, new_start, new_end in matcher.get_opcodes():
        if tag != "equal":
            yield old[old_start:old_end], new[new_start:new_end]


def _common_start(before: Sequence[Value], after: Sequence[Value]) -> int:
    length = min(len(before), len(after))
    return next((at for at in range(length) if before[at] != after[at]), length)


def _of_range(
    before: Sequence[Value], after: Sequence[Value], old: range, new: range, field: str
) -> Iterator[FieldDiff]:
    for source, target in zip(old, new, strict=False):
        yield from edits(before[source], after[target], part_name(field, after, target))
    for at in old[len(new) :]:
        yield FieldDiff(part_name(field, before, at), (show(before[at]),), ())
    for at in new[len(old) :]:
        yield FieldDiff(part_name(field, after, at), (), (show(after[at]),))
