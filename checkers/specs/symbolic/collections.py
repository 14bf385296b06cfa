"""Operators on symbolic sets and bags, for both representations.

Sparse ones stay sorted: equal sets then have equal slots, and loops meet elements in canonical
order.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from quorate.language.ir.types import BagType, SetType

from . import bits, numbers
from .bits import Bit
from .compare import chosen_slot, copies_in, equal, less, only_if
from .numbers import SmtInt
from .shapes import (
    Collection,
    DenseBag,
    DenseSet,
    SetSlot,
    SmtSequence,
    SparseBag,
    SparseSet,
    Symbolic,
    is_dense,
)
from .types import TypeEncoder

Item = tuple[Bit, Symbolic]
"""Something that may be there: whether it is, and what it is."""

SetOrBag = DenseSet | SparseSet | DenseBag | SparseBag


def items(collection: Collection) -> list[Item]:
    """The possible elements of a collection in iteration order, without certainly absent ones.

    Distinct elements of sets and bags in canonical order; of a sequence, position by position.
    """
    found: Iterable[Item]
    match collection:
        case DenseSet(domain, members):
            found = zip(members, domain.constants, strict=True)
        case DenseBag(domain, copies):
            found = zip(map(_any_of, copies), domain.constants, strict=True)
        case SparseSet(slots) | SparseBag(slots):
            found = ((slot.present, slot.element) for slot in slots)
        case SmtSequence(length, values):
            found = ((numbers.less(numbers.known(i), length), v) for i, v in enumerate(values))
    return [(there, value) for there, value in found if there is not False]


def _any_of(count: SmtInt) -> Bit:
    return numbers.less(numbers.known(0), count)


def contains(collection: Collection, element: Symbolic) -> Bit:
    """The formula for membership in a collection."""
    if isinstance(collection, DenseSet):
        position = collection.domain.position_of(element)
        if position is not None:
            return collection.members[position]
    return bits.some(bits.both(there, equal(value, element)) for there, value in items(collection))


def count(bag: Symbolic, element: Symbolic) -> SmtInt:
    """The number of copies of an element in a bag."""
    match bag:
        case DenseBag(domain, copies):
            found = numbers.known(0)
            for value, number in zip(domain.constants, copies, strict=True):
                found = numbers.chosen(equal(value, element), number, found)
            return found
        case SparseBag(slots):
            return copies_in(slots, element)
    raise AssertionError(f"not a bag: {bag!r}")


def size(collection: Collection) -> SmtInt:
    """The number of elements, counting a bag's copies."""
    match collection:
        case DenseBag(_, copies):
            return numbers.total(list(copies))
        case SparseBag(slots):
            zero = numbers.known(0)
            return numbers.total([numbers.chosen(s.present, s.copies, zero) for s in slots])
        case SmtSequence(length):
            return length
    return distinct(collection)


def distinct(collection: Collection) -> SmtInt:
    """The number of distinct elements in a set or bag."""
    return numbers.total([numbers.of_bit(there) for there, _ in items(collection)])


def empty(kind: SetType | BagType, types: TypeEncoder) -> SetOrBag:
    """No elements, in the form of the type."""
    if not is_dense(kind):
        return SparseSet(()) if isinstance(kind, SetType) else SparseBag(())
    domain = types.domain(kind.element)
    if isinstance(kind, SetType):
        return DenseSet(domain, (False,) * len(domain.values))
    return DenseBag(domain, (numbers.known(0),) * len(domain.values))


def of_items(kind: SetType | BagType, elements: Iterable[Item], types: TypeEncoder) -> SetOrBag:
    """The set or bag of what is there, in the form of the type."""
    found = empty(kind, types)
    for there, element in elements:
        found = added(found, element, there)
    return found


def in_form(collection: Collection, kind: SetType, types: TypeEncoder) -> SetOrBag:
    """A set in the form of a type with the same elements."""
    if isinstance(collection, DenseSet if is_dense(kind) else SparseSet):
        return collection
    return of_items(kind, items(collection), types)


def with_copies(bag: Symbolic, element: Symbolic, there: Bit, number: SmtInt) -> SetOrBag:
    """A bag with so many copies of an element that it does not have yet, where `there`."""
    match bag:
        case DenseBag(domain, copies):
            more = numbers.chosen(there, number, numbers.known(0))
            pairs = zip(domain.constants, copies, strict=True)
            counts = (numbers.chosen(equal(v, element), more, n) for v, n in pairs)
            return DenseBag(domain, tuple(counts))
        case SparseBag(slots):
            new = SetSlot(bits.both(there, _any_of(number)), element, number)
            return SparseBag(_inserted(slots, new))
    raise AssertionError(f"not a bag: {bag!r}")


def added(collection: Symbolic, element: Symbolic, there: Bit = True) -> SetOrBag:
    """With one more element, where `there`; of a bag, with one more copy."""
    match collection:
        case DenseSet(domain, members) if (at := domain.position_of(element)) is not None:
            member = bits.either(members[at], there)
            return DenseSet(domain, (*members[:at], member, *members[at + 1 :]))
        case DenseSet(domain, members):
            pairs = zip(members, domain.constants, strict=True)
            return DenseSet(domain, tuple(_or_equal(m, v, element, there) for m, v in pairs))
        case DenseBag(domain, copies):
            hits = (bits.both(there, equal(v, element)) for v in domain.constants)
            return DenseBag(domain, tuple(map(_one_more, copies, hits)))
        case SparseSet(slots):
            known = bits.some(bits.both(s.present, equal(s.element, element)) for s in slots)
            new = bits.both(there, bits.negation(known))
            return SparseSet(_inserted(slots, SetSlot(new, element)))
        case SparseBag(slots):
            matches = [bits.both(s.present, equal(s.element, element)) for s in slots]
            new = bits.both(there, bits.negation(bits.some(matches)))
            more = tuple(
                SetSlot(s.present, s.element, _one_more(s.copies, bits.both(there, match)))
                for s, match in zip(slots, matches, strict=True)
            )
            return SparseBag(_inserted(more, SetSlot(new, element)))
    raise AssertionError(f"not a set or bag: {collection!r}")


def _or_equal(member: Bit, value: Symbolic, element: Symbolic, there: Bit) -> Bit:
    if member is True:
        return True
    return bits.either(member, bits.both(there, equal(value, element)))


def _inserted(slots: tuple[SetSlot, ...], new: SetSlot) -> tuple[SetSlot, ...]:
    """Sorted slots with one more, where it is present; its element is none of theirs."""
    if new.present is False:
        return slots
    before = [bits.both(s.present, less(s.element, new.element)) for s in slots]
    found: list[SetSlot] = []
    for place in range(len(slots) + 1):
        here = True if place == 0 else before[place - 1]
        shifted = new if place == 0 else chosen_slot(here, new, slots[place - 1])
        if place == len(slots):
            found.append(only_if(new.present, shifted))
        else:
            stays = bits.either(bits.negation(new.present), before[place])
            found.append(chosen_slot(stays, slots[place], shifted))
    return tuple(slot for slot in found if slot.present is not False)


def removed(collection: Symbolic, element: Symbolic) -> SetOrBag:
    """Without an element; of a bag, with one copy less; unchanged where it is absent."""
    match collection:
        case DenseSet(domain, members):
            pairs = zip(members, domain.constants, strict=True)
            left = (bits.both(m, bits.negation(equal(v, element))) for m, v in pairs)
            return DenseSet(domain, tuple(left))
        case DenseBag(domain, copies):
            counts = zip(copies, domain.constants, strict=True)
            return DenseBag(domain, tuple(_one_less(n, equal(v, element)) for n, v in counts))
        case SparseSet(slots):
            keep = [bits.negation(equal(s.element, element)) for s in slots]
            return SparseSet(_kept(slots, keep))
        case SparseBag(slots):
            matches = [equal(s.element, element) for s in slots]
            reduced = tuple(
                SetSlot(s.present, s.element, _one_less(s.copies, match))
                for s, match in zip(slots, matches, strict=True)
            )
            return SparseBag(_kept(reduced, [_any_of(s.copies) for s in reduced]))
    raise AssertionError(f"not a set or bag: {collection!r}")


def _one_more(number: SmtInt, condition: Bit) -> SmtInt:
    return numbers.plus(number, numbers.of_bit(condition))


def _one_less(number: SmtInt, condition: Bit) -> SmtInt:
    if number.high <= 0:
        return number
    reduced = numbers.minus(number, numbers.known(1))
    least_zero = numbers.chosen(_any_of(number), numbers.narrowed(reduced, 0, reduced.high), number)
    return numbers.narrowed(numbers.chosen(condition, least_zero, number), 0, number.high)


def _kept(slots: tuple[SetSlot, ...], keep: list[Bit]) -> tuple[SetSlot, ...]:
    """The slots that are kept, moved together."""
    found: tuple[SetSlot, ...] = ()
    for slot, stays in zip(slots, keep, strict=True):
        found = _appended(found, only_if(stays, slot))
    return found


def _appended(slots: tuple[SetSlot, ...], last: SetSlot) -> tuple[SetSlot, ...]:
    """With one more slot, in the first place that is free."""
    if last.present is False:
        return slots
    free: Bit = True  # whether all places before are taken
    found: list[SetSlot] = []
    for slot in slots:
        here = bits.every((free, bits.negation(slot.present), last.present))
        found.append(chosen_slot(here, last, slot))
        free = bits.both(free, slot.present)
    end = only_if(free, last)
    return (*found, end) if end.present is not False else tuple(found)


def united(first: Symbolic, second: Collection) -> SetOrBag:
    """A set with the elements of another added."""
    if isinstance(first, DenseSet) and isinstance(second, DenseSet):
        pairs = zip(first.members, second.members, strict=True)
        return DenseSet(first.domain, tuple(bits.either(a, b) for a, b in pairs))
    found = first
    for there, element in items(second):
        found = added(found, element, there)
    assert isinstance(found, DenseSet | SparseSet)
    return found


def kept_if(collection: Symbolic, other: Collection, inside: bool) -> DenseSet | SparseSet:
    """The elements of a set that are in another one, or (not `inside`) that are not."""
    match collection:
        case DenseSet(domain, members):
            pairs = zip(members, domain.constants, strict=True)
            left = (
                False if m is False else bits.both(m, _membership(other, v, inside, place))
                for place, (m, v) in enumerate(pairs)
            )
            return DenseSet(domain, tuple(left))
        case SparseSet(slots):
            keep = [bits.same(contains(other, slot.element), inside) for slot in slots]
            return SparseSet(_kept(slots, keep))
    raise AssertionError(f"not a set: {collection!r}")


def _membership(other: Collection, value: Symbolic, inside: bool, place: int) -> Bit:
    there = other.members[place] if isinstance(other, DenseSet) else contains(other, value)
    return bits.same(there, inside)


def subset(first: Collection, second: Collection) -> Bit:
    """The formula that the first set is a subset of the second."""
    if isinstance(first, DenseSet) and isinstance(second, DenseSet):
        pairs = zip(first.members, second.members, strict=True)
        return bits.every(bits.implies(a, b) for a, b in pairs)
    return bits.every(bits.implies(t, contains(second, e)) for t, e in items(first))


def cut(collection: Symbolic, capacity: int) -> Symbolic:
    """A sparse collection that is known to have at most so many elements, in so many slots."""
    if isinstance(collection, SparseSet | SparseBag):
        return type(collection)(collection.slots[:capacity])
    return collection


def limited(bag: Symbolic, most: int) -> Symbolic:
    """A bag that is known to have at most so many copies of each element."""
    match bag:
        case DenseBag(domain, copies):
            return DenseBag(domain, tuple(numbers.narrowed(n, 0, most) for n in copies))
        case SparseBag(slots):
            reduced = (replace(s, copies=numbers.narrowed(s.copies, 0, most)) for s in slots)
            return SparseBag(tuple(reduced))
    raise AssertionError(f"not a bag: {bag!r}")
