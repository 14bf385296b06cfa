"""Values of formulas compared and merged, whatever their type."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TypeVar, cast

import z3

from . import bits, numbers
from .bits import Bit
from .numbers import SmtInt
from .shapes import (
    DenseBag,
    DenseSet,
    SetSlot,
    SmtMap,
    SmtOption,
    SmtRecord,
    SmtSequence,
    SmtUnion,
    SparseBag,
    SparseSet,
    Symbolic,
)

_Part = TypeVar("_Part", bound=Symbolic)


def equal(first: Symbolic, second: Symbolic) -> Bit:
    """The formula that two values of one type are equal."""
    if first is second:
        return True
    match first, second:
        case SmtInt(), SmtInt():
            return numbers.equal(first, second)
        case SmtOption(there, one), SmtOption(also, other):
            if one is None or other is None:
                return bits.negation(bits.either(there, also))
            inside = bits.implies(there, equal(one, other)) if there is not False else True
            return bits.both(bits.same(there, also), inside)
        case SmtRecord(fields), SmtRecord(others):
            return _all_equal(fields, others)
        case SmtUnion(tag, records), SmtUnion(other_tag, other_records):
            parts: list[Bit] = [numbers.equal(tag, other_tag)]
            for position, (one, other) in enumerate(zip(records, other_records, strict=True)):
                if one is not None and other is not None and parts[0] is not False:
                    is_it = numbers.equal(tag, numbers.known(position))
                    parts.append(bits.implies(is_it, equal(one, other)))
            return bits.every(parts)
        case SmtMap(_, values), SmtMap(_, others):
            return _all_equal(values, others)
        case SmtSequence(length, items), SmtSequence(other_length, others):
            parts = [numbers.equal(length, other_length)]
            for position, (one, other) in enumerate(zip(items, others, strict=False)):
                there = numbers.less(numbers.known(position), length)
                if there is not False and parts[0] is not False:
                    parts.append(bits.implies(there, equal(one, other)))
            return bits.every(parts)
        case DenseSet(_, members), DenseSet(_, others):
            return bits.every(bits.same(a, b) for a, b in zip(members, others, strict=True))
        case DenseBag(_, copies), DenseBag(_, others):
            return _all_equal(copies, others)
        case (SparseSet(slots), SparseSet(others)) | (SparseBag(slots), SparseBag(others)):
            return _equal_slots(slots, others)
    if isinstance(first, bool | z3.BoolRef) and isinstance(second, bool | z3.BoolRef):
        return bits.same(first, second)
    raise AssertionError(f"not values of one type: {first!r}, {second!r}")


def _all_equal(first: Sequence[Symbolic], second: Sequence[Symbolic]) -> Bit:
    return bits.every(equal(one, other) for one, other in zip(first, second, strict=True))


def _equal_slots(first: tuple[SetSlot, ...], second: tuple[SetSlot, ...]) -> Bit:
    """Both sorted, so slot by slot; the longer one must have nothing more."""
    parts: list[Bit] = []
    for one, other in zip(first, second, strict=False):
        there = bits.same(one.present, other.present)
        same_element = equal(one.element, other.element)
        alike = bits.both(same_element, numbers.equal(one.copies, other.copies))
        parts.append(bits.both(there, bits.implies(one.present, alike)))
    shorter = min(len(first), len(second))
    parts += [bits.negation(slot.present) for slot in (*first[shorter:], *second[shorter:])]
    return bits.every(parts)


def less(first: Symbolic, second: Symbolic) -> Bit:
    """The formula for `<` in the canonical order (`values.order_key`)."""
    match first, second:
        case SmtInt(), SmtInt():
            return numbers.less(first, second)
        case SmtOption(there, one), SmtOption(also, other):
            if one is None or other is None:
                return bits.both(bits.negation(there), also)
            below = bits.implies(there, less(one, other))
            return bits.both(also, below)
        case SmtRecord(fields), SmtRecord(others):
            return _less_in_order(fields, others)
        case SmtUnion(tag, records), SmtUnion(other_tag, other_records):
            parts: list[Bit] = [numbers.less(tag, other_tag)]
            same_tag = numbers.equal(tag, other_tag)
            for position, (one, other) in enumerate(zip(records, other_records, strict=True)):
                if one is not None and other is not None and same_tag is not False:
                    is_it = numbers.equal(tag, numbers.known(position))
                    parts.append(bits.every((same_tag, is_it, less(one, other))))
            return bits.some(parts)
        case SmtMap(_, values), SmtMap(_, others):
            return _less_in_order(values, others)
        case SmtSequence(length, items), SmtSequence(other_length, others):
            shorter = numbers.less(length, other_length)
            same_length = numbers.equal(length, other_length)
            return bits.either(shorter, bits.both(same_length, _less_items(length, items, others)))
        case DenseSet(_, members), DenseSet(_, others):
            return _less_in_order(members[::-1], others[::-1])
        case DenseBag(_, copies), DenseBag(_, others):
            return _less_in_order(copies[::-1], others[::-1])
        case (SparseSet(slots), SparseSet(others)) | (SparseBag(slots), SparseBag(others)):
            return _less_slots(slots, others)
    if isinstance(first, bool | z3.BoolRef) and isinstance(second, bool | z3.BoolRef):
        return bits.both(bits.negation(first), second)
    raise AssertionError(f"not values of one type: {first!r}, {second!r}")


def _less_in_order(first: Sequence[Symbolic], second: Sequence[Symbolic]) -> Bit:
    """Lexicographically, the first most significant."""
    found: Bit = False
    for one, other in reversed(list(zip(first, second, strict=True))):
        found = bits.either(less(one, other), bits.both(equal(one, other), found))
    return found


def _less_items(length: SmtInt, first: Sequence[Symbolic], second: Sequence[Symbolic]) -> Bit:
    """Compare sequences of equal length, ignoring the items past that length."""
    found: Bit = False
    for position, (one, other) in reversed(list(enumerate(zip(first, second, strict=False)))):
        there = numbers.less(numbers.known(position), length)
        if there is not False:
            here = bits.either(less(one, other), bits.both(equal(one, other), found))
            found = bits.both(there, here)
    return found


def _less_slots(first: tuple[SetSlot, ...], second: tuple[SetSlot, ...]) -> Bit:
    """At the largest element of which there are not as many in both, the second has more."""
    found: list[Bit] = []
    for place, slot in enumerate(second):
        more = numbers.less(copies_in(first, slot.element), slot.copies)
        of_first = (_alike_above(slot, one, second) for one in first)
        of_second = (bits.implies(one.present, _as_many(first, one)) for one in second[place + 1 :])
        found.append(bits.every((slot.present, more, *of_first, *of_second)))
    return bits.some(found)


def _alike_above(slot: SetSlot, one: SetSlot, second: tuple[SetSlot, ...]) -> Bit:
    """An element of the first that is above the slot's is in the second as often."""
    above = bits.both(one.present, less(slot.element, one.element))
    return bits.implies(above, _as_many(second, one))


def _as_many(slots: tuple[SetSlot, ...], one: SetSlot) -> Bit:
    return numbers.equal(copies_in(slots, one.element), one.copies)


def copies_in(slots: tuple[SetSlot, ...], element: Symbolic) -> SmtInt:
    """The number of copies of an element in the slots of a set or bag."""
    count = numbers.known(0)
    for slot in slots:
        is_it = bits.both(slot.present, equal(slot.element, element))
        count = numbers.chosen(is_it, slot.copies, count)
    return count


def chosen(condition: Bit, then: Symbolic, otherwise: Symbolic) -> Symbolic:
    """`then` where the condition holds, else `otherwise`; both of one type."""
    if isinstance(condition, bool):
        return then if condition else otherwise
    if then is otherwise:
        return then
    match then, otherwise:
        case SmtInt(), SmtInt():
            return numbers.chosen(condition, then, otherwise)
        case SmtOption(there, one), SmtOption(also, other):
            present = bits.chosen(condition, there, also)
            return SmtOption(present, _chosen_part(condition, one, other))
        case SmtRecord(), SmtRecord():
            return SmtRecord(_chosen_all(condition, then.fields, otherwise.fields))
        case SmtUnion(tag, records), SmtUnion(other_tag, others):
            variants = zip(records, others, strict=True)
            merged = tuple(_chosen_part(condition, a, b) for a, b in variants)
            return SmtUnion(numbers.chosen(condition, tag, other_tag), merged)
        case SmtMap(domain, values), SmtMap(_, others):
            return SmtMap(domain, _chosen_all(condition, values, others))
        case SmtSequence(length, items), SmtSequence(other_length, others):
            common = min(len(items), len(others))
            merged_items = _chosen_all(condition, items[:common], others[:common])
            merged_length = numbers.chosen(condition, length, other_length)
            return SmtSequence(merged_length, (*merged_items, *items[common:], *others[common:]))
        case DenseSet(domain, members), DenseSet(_, others):
            pairs = zip(members, others, strict=True)
            return DenseSet(domain, tuple(bits.chosen(condition, a, b) for a, b in pairs))
        case DenseBag(domain, copies), DenseBag(_, others):
            counts = zip(copies, others, strict=True)
            return DenseBag(domain, tuple(numbers.chosen(condition, a, b) for a, b in counts))
        case SparseSet(slots), SparseSet(others):
            return SparseSet(_chosen_slots(condition, slots, others))
        case SparseBag(slots), SparseBag(others):
            return SparseBag(_chosen_slots(condition, slots, others))
    if isinstance(then, bool | z3.BoolRef) and isinstance(otherwise, bool | z3.BoolRef):
        return bits.chosen(condition, then, otherwise)
    raise AssertionError(f"not values of one type: {then!r}, {otherwise!r}")


def _chosen_part(condition: Bit, then: _Part | None, otherwise: _Part | None) -> _Part | None:
    if then is None or otherwise is None:
        return otherwise if then is None else then
    return cast(_Part, chosen(condition, then, otherwise))


def _chosen_all(
    condition: Bit, then: Sequence[Symbolic], otherwise: Sequence[Symbolic]
) -> tuple[Symbolic, ...]:
    return tuple(chosen(condition, a, b) for a, b in zip(then, otherwise, strict=True))


def _chosen_slots(
    condition: Bit, then: tuple[SetSlot, ...], otherwise: tuple[SetSlot, ...]
) -> tuple[SetSlot, ...]:
    """Slot by slot; where one has fewer, what is more is there only if that one is chosen."""
    common = min(len(then), len(otherwise))
    merged = [chosen_slot(condition, a, b) for a, b in zip(then, otherwise, strict=False)]
    opposite = bits.negation(condition)
    merged += [only_if(condition, slot) for slot in then[common:]]
    merged += [only_if(opposite, slot) for slot in otherwise[common:]]
    return tuple(merged)


def only_if(condition: Bit, slot: SetSlot) -> SetSlot:
    """A slot that is present only where a condition holds."""
    return SetSlot(bits.both(condition, slot.present), slot.element, slot.copies)


def chosen_slot(condition: Bit, then: SetSlot, otherwise: SetSlot) -> SetSlot:
    """A slot as the condition says."""
    return SetSlot(
        bits.chosen(condition, then.present, otherwise.present),
        chosen(condition, then.element, otherwise.element),
        numbers.chosen(condition, then.copies, otherwise.copies),
    )
