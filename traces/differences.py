"""Compares a state of the spec with an implementation's, field by field."""

from __future__ import annotations

from collections import OrderedDict, deque
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from quorate.language.collections.frozen import freeze
from quorate.language.cpython.views import ObjectView, as_viewed
from quorate.language.values.core import FrozenBag, FrozenMap, Text, Value
from quorate.language.values.frozen_dicts import BoxedDict, FrozenDict, OrderedItems, SparseDict
from quorate.language.values.mutable_records import original_class
from quorate.language.values.tla import (
    TlaFunction,
    TlaSequence,
    TlaSet,
    TlaValue,
    TlaVariable,
    entry_name,
    tla_text,
)
from quorate.language.values.tuples import is_row

from .formatting import FEW, part_name, record_fields, record_name, show, sorted_values
from .partial_states import IGNORE, AnyOf, Named
from .plain_values import as_mapping, in_form_of, stands_for

_PLAIN_MAPS = {dict, FrozenMap, FrozenDict, BoxedDict, SparseDict}  # no bags, and no order


@dataclass(frozen=True)
class FieldDiff:
    """A field in which two states differ, with the lines unique to each side.

    `field` is a path such as `log[rm1].ballot`. If `elements` is set, the lines are elements of a
    set or bag instead of the whole value.
    """

    field: str
    left: tuple[str, ...]
    right: tuple[str, ...]
    elements: bool = False


def differences(left: Value, right: Value, field: str) -> Iterator[FieldDiff]:
    """Yield the differences between `left` and `right`. Only `right` may contain sentinels."""
    if isinstance(left, TlaValue):
        yield from tla_differences(left, right, field)
        return
    if _agrees(left, right) or left == as_viewed(right):
        return
    match left, right:
        case _, AnyOf(values):
            if not any(next(differences(left, one, field), None) is None for one in values):
                several = " or ".join(show(one) for one in values)
                yield FieldDiff(field, (show(left),), (several,))
        case FrozenBag(), Mapping():
            yield from _bags(left, right, field)
        case OrderedItems(), OrderedItems() | OrderedDict() if list(left) != list(right):
            shared = [key for key in left if key in right], [key for key in right if key in left]
            is_by_key = len(left) > FEW and shared[0] == shared[1]
            by_key = is_by_key and [*entry_differences(left, dict(right), field)]
            yield from by_key or [FieldDiff(field, (show(left),), (show(OrderedItems.of(right)),))]
        case Mapping(), Mapping():
            yield from entry_differences(left, {as_viewed(key): right[key] for key in right}, field)
        case frozenset(), frozenset() | set():
            right = set(map(as_viewed, right))
            ours, theirs = _apart(sorted_values(left - right), sorted_values(right - left))
            if ours or theirs:
                yield FieldDiff(field, ours, theirs, elements=True)
        case tuple(), tuple() | list() | deque() if len(left) == len(right) and not record_fields(
            right
        ):
            for position, (one, other) in enumerate(zip(left, right, strict=True)):
                yield from differences(one, other, f"{field}[{position}]")
        case tuple(), tuple() | list() | deque() if len(left) > FEW and not (
            is_row(left) or record_fields(right)
        ):
            yield from _spliced(left, tuple(right), field)
        case _ if record_fields(left) and original_class(type(left)) is original_class(type(right)):
            yield from _records(left, right, field)
        case ObjectView(), _ if record_name(left) == record_name(right):
            for name, value in record_fields(left):
                yield from differences(value, getattr(right, name, IGNORE), f"{field}.{name}")
        case Text(), str() if type(right) is str:
            yield FieldDiff(field, (show(left),), (show(Text(right)),))
        case _:
            if left != right:
                yield FieldDiff(field, *_apart([left], [right]))


def tla_differences(left: Value, right: Value, field: str) -> Iterator[FieldDiff]:
    """The same for a value of a module, which code may show as plain data. True is not 1."""
    if stands_for(right, left):
        return
    found = list(_tla_parts(left, in_form_of(left, right), field))
    yield from found or [FieldDiff(field, (tla_text(left),), (repr(right),))]


def _tla_parts(left: Value, right: Value, field: str) -> Iterator[FieldDiff]:
    if stands_for(right, left):
        return
    match left, right:
        case TlaSet(), frozenset():
            lacking = (x for x in left if not any(stands_for(other, x) for other in right))
            extra = (x for x in right if not any(stands_for(x, other) for other in left))
            texts = tuple(map(tla_text, lacking)), tuple(sorted(map(tla_text, extra)))
            yield FieldDiff(field, *texts, elements=True)
        case TlaSequence() | TlaFunction(), TlaSequence() | TlaFunction():
            ours = as_mapping(left)
            theirs = as_mapping(right)
            for key in {**ours, **theirs}:
                entry = entry_name(field, left if key in ours else right, key)
                if key not in theirs:
                    yield FieldDiff(entry, (tla_text(ours[key]),), ())
                elif key not in ours:
                    yield FieldDiff(entry, (), (tla_text(theirs[key]),))
                else:
                    yield from _tla_parts(ours[key], theirs[key], entry)
        case _:
            yield FieldDiff(field, (tla_text(left),), (tla_text(right),))


def _agrees(left: Value, right: Value) -> bool:
    """True if two values are equal, but for hidden values of maps: a quick `differences`."""
    if right is IGNORE or left == right:
        return True
    if type(left) in _PLAIN_MAPS and type(right) in _PLAIN_MAPS and len(left) == len(right):
        return all(key in right and _agrees(value, right[key]) for key, value in left.items())
    return False


def state_differences(left: Named, right: Named) -> tuple[FieldDiff, ...]:
    """The fields in which two states differ; a variable that `right` leaves out is not compared."""
    found: list[FieldDiff] = []
    for name, value in left.items():
        if (theirs := right.get(name, IGNORE)) is IGNORE:
            continue
        if type(name) is TlaVariable and isinstance(value, int):
            found += tla_differences(value, theirs, name)
        elif not is_same(value, theirs):
            found += differences(value, theirs, name)
    return tuple(found)


def is_same(left: Value, right: Value) -> bool:
    """True if two values are equal, but for lists in place of tuples: a quick `differences`."""
    if isinstance(left, TlaValue):
        return left is right
    if left == right:
        return True
    if type(right) is list:
        return type(left) is tuple and len(left) == len(right) and all(map(is_same, left, right))
    if type(right) is dict and type(left) in _PLAIN_MAPS and len(left) == len(right):
        return all(is_same(value, right.get(key, IGNORE)) for key, value in left.items())
    return False


def filled(ours: Value, theirs: Value) -> Value:
    """The code's value in the spec's form, with the spec's parts where its own are hidden."""
    if isinstance(ours, TlaValue):
        return in_form_of(ours, theirs)
    if not any(differences(ours, theirs, "")):
        return ours
    if isinstance(ours, Mapping) and isinstance(theirs, Mapping):
        items = {freeze(k): filled(ours.get(k, IGNORE), v) for k, v in theirs.items()}
        if isinstance(ours, FrozenDict):
            return ours.of(items)
        return FrozenBag(items) if isinstance(ours, FrozenBag) else FrozenMap({**ours, **items})
    if hides_anything(theirs):
        raise TypeError("a part of the value is not known")
    return freeze(theirs)


def visible_variables(expected: Named, shown: Named) -> set[str]:
    """The variables that an adapter shows in full."""
    return {
        name for name, value in expected.items() if not _is_partial(value, shown.get(name, IGNORE))
    }


def changed_values(expected: Named, shown: Named) -> dict[str, Value]:
    """The code's values that differ from the spec's, with the spec's parts for hidden ones.

    A value that cannot be completed so is IGNORE.
    """
    values: dict[str, Value] = {}
    for name, ours in expected.items():
        try:
            values[name] = filled(ours, shown.get(name, IGNORE))
        except TypeError:
            values[name] = IGNORE
    return {name: value for name, value in values.items() if value is not expected[name]}


def _is_partial(ours: Value, theirs: Value) -> bool:
    is_total = isinstance(ours, FrozenMap) and not isinstance(
        ours, FrozenDict | FrozenBag | TlaValue
    )
    return hides_anything(theirs) or (is_total and any(key not in theirs for key in ours))


def first_text(value: object) -> str | None:
    """Find the first string in a projected value."""
    return next((one for one in parts_of(value) if isinstance(one, str)), None)


def hides_anything(value: object) -> bool:
    """True if a projected value is, or has, a sentinel."""
    return any(one is IGNORE or isinstance(one, AnyOf) for one in parts_of(value))


def parts_of(value: object) -> Iterator[object]:
    """A value, and all values inside it."""
    yield value
    inner: Iterable[object] = ()
    match value:
        case str():
            return
        case AnyOf(values):
            inner = values
        case Mapping():
            inner = (*value.keys(), *value.values())
        case tuple() | list() | deque() | frozenset() | set():
            inner = value
        case _:
            inner = (one for _, one in record_fields(value))
    for one in inner:
        yield from parts_of(one)


def unified(found: Sequence[FieldDiff], left: str, right: str) -> tuple[str, ...]:
    """The differences as a unified diff, a hunk for each field; empty where there are none."""
    if not found:
        return ()
    lines = [f"--- {left}", f"+++ {right}"]
    for one in found:
        lines.append(f"@@ {one.field} @@")
        lines += [f"- {text}" for text in one.left]
        lines += [f"+ {text}" for text in one.right]
    return tuple(lines)


def entry_differences(
    left: Value,
    right: Value,
    field: str,
    compare: Callable[[Value, Value, str], Iterable[FieldDiff]] = differences,
) -> Iterator[FieldDiff]:
    """Yield the entries that only one of two maps has, and what `compare` finds in the others."""
    for key in sorted_values(left):
        if key in right:
            yield from compare(left[key], right[key], part_name(field, left, key))
        else:
            yield FieldDiff(part_name(field, left, key), (show(left[key]),), ())
    added = [key for key in right if key not in left]
    for key in added if isinstance(right, OrderedItems) else sorted_values(added):
        if right[key] is not IGNORE:
            yield FieldDiff(part_name(field, right, key), (), (show(right[key]),))


def _spliced(left: Sequence[Value], right: Sequence[Value], field: str) -> Iterator[FieldDiff]:
    """The elements of two long sequences that lie between their common start and end."""
    start = _common(left, right)
    end = _common(left[start:][::-1], right[start:][::-1])
    ours = left[start : len(left) - end]
    theirs = right[start : len(right) - end]
    if not (start or end):
        yield FieldDiff(field, *_apart([left], [right]))
        return
    yield from (FieldDiff(f"{field}[{at}]", (show(v),), ()) for at, v in enumerate(ours, start))
    yield from (FieldDiff(f"{field}[{at}]", (), (show(v),)) for at, v in enumerate(theirs, start))


def _common(left: Sequence[Value], right: Sequence[Value]) -> int:
    """The length of the common start."""
    pairs = enumerate(zip(left, right, strict=False))
    apart = (at for at, (one, other) in pairs if one != other and any(differences(one, other, "")))
    return next(apart, min(len(left), len(right)))


def _records(left: Value, right: Value, field: str) -> Iterator[FieldDiff]:
    if record_name(left) != record_name(right):
        yield FieldDiff(field, (show(left),), (show(right),))
        return
    theirs = dict(record_fields(right))
    for name, value in record_fields(left):
        yield from differences(value, theirs.get(name, IGNORE), f"{field}.{name}")


def _bags(left: Mapping[Value, int], right: Named, field: str) -> Iterator[FieldDiff]:
    changed = [one for one in {*left, *right} if left.get(one, 0) != right.get(one, 0)]
    ours = tuple(f"{left[one]} x {show(one)}" for one in sorted_values(changed) if one in left)
    theirs = tuple(f"{right[one]} x {show(one)}" for one in sorted_values(changed) if one in right)
    if changed:
        yield FieldDiff(field, ours, theirs, elements=True)


def _apart(left: list[Value], right: list[Value]) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Two lists of values as text; by their Python form where they would look the same."""
    ours = tuple(map(show, left))
    theirs = tuple(map(show, right))
    if set(ours) & set(theirs):
        return tuple(map(repr, left)), tuple(map(repr, right))
    return ours, theirs
