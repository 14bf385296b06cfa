"""From types and frozen values to formulas, and from a model of a formula back to values."""

from __future__ import annotations

import z3

from quorate.language.ir.types import (
    BagType,
    BoolType,
    EnumType,
    IntType,
    MapType,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
    cardinality,
)
from quorate.language.values.core import FrozenBag, FrozenMap, Value, order_key, variant_name
from quorate.language.values.domains import values_of
from quorate.language.values.enums import name_of
from quorate.language.values.tuples import field_value
from quorate.language.values.universe import Universe
from quorate.support.limits import Deadline

from . import bits, compare, numbers
from .bits import Bit
from .names import added, named, numbered
from .numbers import SmtInt
from .shapes import (
    LARGEST,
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
    TooLargeForFormulas,
    TypeDomain,
    is_dense,
)


class TypeEncoder:
    """Domains, constants and fresh unknowns for the types of an instance.

    Formulas can take long to build: the `deadline` is looked at while they are.
    """

    def __init__(self, universe: Universe, deadline: Deadline | None = None) -> None:
        self.universe = universe
        self.deadline = deadline or Deadline()
        self._domains: dict[Type, TypeDomain] = {}

    def domain(self, kind: Type) -> TypeDomain:
        """The values of a type; raises UsageError where there are too many."""
        if kind not in self._domains:
            if cardinality(kind) > LARGEST:
                raise TooLargeForFormulas(
                    f"a collection over {cardinality(kind):,} possible elements or keys is too"
                    f" large for a formula (at most {LARGEST:,}): bound it"
                )
            values = tuple(values_of(kind, self.universe))
            constants = tuple(self.constant(value, kind) for value in values)
            self._domains[kind] = TypeDomain(values, constants)
        return self._domains[kind]

    def constant(self, value: Value, kind: Type) -> Symbolic:
        """A frozen value of a type in a formula; raises LimitReached."""
        self.deadline.check()
        match kind:
            case BoolType():
                return bool(value)
            case IntType():
                return numbers.known(value)
            case EnumType():
                return numbers.known(kind.members.index(name_of(value)))
            case NodeType():
                return numbers.known(value.index)
            case OptionType(inner):
                there = value is not None
                return SmtOption(there, self.constant(value, inner) if there else None)
            case RecordType(_, fields):
                return SmtRecord(tuple(self.constant(field_value(value, n), k) for n, k in fields))
            case UnionType(variants):
                tag = kind.tag(variant_name(value))
                assert tag is not None, f"{value!r} is of no variant"
                record = self.constant(value, variants[tag])
                assert isinstance(record, SmtRecord)
                return of_variant(record, tag, len(variants))
            case MapType(key, inner):
                domain = self.domain(key)
                return SmtMap(domain, tuple(self.constant(value[k], inner) for k in domain.values))
            case SeqType(element):
                items = tuple(self.constant(item, element) for item in value)
                return SmtSequence(numbers.known(len(items)), items)
            case SetType(element) if is_dense(kind):
                domain = self.domain(element)
                return DenseSet(domain, tuple(item in value for item in domain.values))
            case SetType(element):
                ordered = (self.constant(item, element) for item in sorted(value, key=order_key))
                return SparseSet(tuple(SetSlot(True, item) for item in ordered))
            case BagType(element) if is_dense(kind):
                domain = self.domain(element)
                copies = (numbers.known(value.get(item, 0)) for item in domain.values)
                return DenseBag(domain, tuple(copies))
            case BagType(element):
                slots = (
                    SetSlot(True, self.constant(item, element), numbers.known(value[item]))
                    for item in sorted(value, key=order_key)
                )
                return SparseBag(tuple(slots))
        raise AssertionError(f"not a type: {kind!r}")

    def fresh(self, kind: Type, name: str) -> tuple[Symbolic, Bit]:
        """An unknown of a type, and the condition that it is a value of the type."""
        match kind:
            case BoolType():
                return bits.fresh_bit(name), True
            case IntType(low, high):
                return numbers.fresh(name, low, high)
            case EnumType() | NodeType():
                return numbers.fresh(name, 0, cardinality(kind) - 1)
            case OptionType(inner):
                value, fits = self.fresh(inner, added(name, "value"))
                present = bits.fresh_bit(added(name, "present"))
                return SmtOption(present, value), bits.implies(present, fits)
            case RecordType(_, fields):
                made = [self.fresh(field, named(name, label)) for label, field in fields]
                return SmtRecord(tuple(value for value, _ in made)), bits.every(f for _, f in made)
            case UnionType(variants):
                return self._fresh_union(variants, name)
            case MapType(key, inner):
                domain = self.domain(key)
                made = [self.fresh(inner, numbered(name, i)) for i in range(len(domain.values))]
                return SmtMap(domain, tuple(v for v, _ in made)), bits.every(f for _, f in made)
            case SeqType(element, capacity):
                length, fits = numbers.fresh(added(name, "length"), 0, capacity)
                made = [self.fresh(element, numbered(name, i)) for i in range(capacity)]
                used = (
                    bits.implies(numbers.less(numbers.known(i), length), fine)
                    for i, (_, fine) in enumerate(made)
                )
                return SmtSequence(length, tuple(v for v, _ in made)), bits.every((fits, *used))
        return self._fresh_collection(kind, name)

    def _fresh_union(self, variants: tuple[RecordType, ...], name: str) -> tuple[SmtUnion, Bit]:
        tag, fits = numbers.fresh(added(name, "variant"), 0, len(variants) - 1)
        records = []
        fine = [fits]
        for position, variant in enumerate(variants):
            record, inside = self.fresh(variant, named(name, variant.name))
            assert isinstance(record, SmtRecord)
            records.append(record)
            is_it = numbers.equal(tag, numbers.known(position))
            fine.append(bits.implies(is_it, inside))
        return SmtUnion(tag, tuple(records)), bits.every(fine)

    def _fresh_collection(self, kind: Type, name: str) -> tuple[Symbolic, Bit]:
        match kind:
            case SetType(element, capacity) if is_dense(kind):
                domain = self.domain(element)
                places = range(len(domain.values))
                members = tuple(bits.fresh_bit(numbered(name, i)) for i in places)
                return DenseSet(domain, members), _few(members, capacity)
            case BagType(element, copies, capacity) if is_dense(kind):
                domain = self.domain(element)
                places = range(len(domain.values))
                made = [numbers.fresh(numbered(name, i), 0, copies) for i in places]
                counts = tuple(count for count, _ in made)
                there = [numbers.less(numbers.known(0), count) for count in counts]
                fine = bits.every((*(fits for _, fits in made), _few(there, capacity)))
                return DenseBag(domain, counts), fine
            case SetType(element):
                slots, fits = self._fresh_slots(element, _slots(kind), 1, name)
                return SparseSet(slots), fits
            case BagType(element, copies):
                slots, fits = self._fresh_slots(element, _slots(kind), copies, name)
                return SparseBag(slots), fits
        raise AssertionError(f"not a type: {kind!r}")

    def _fresh_slots(
        self, element: Type, count: int, copies: int, name: str
    ) -> tuple[tuple[SetSlot, ...], Bit]:
        """Slots that are filled from the first on, in ascending order."""
        slots: list[SetSlot] = []
        fine: list[Bit] = []
        for position in range(count):
            slot = numbered(name, position)
            value, fits = self.fresh(element, added(slot, "element"))
            present = bits.fresh_bit(added(slot, "present"))
            number, few = numbers.fresh(added(slot, "copies"), 1, copies)
            fine.append(bits.implies(present, bits.both(fits, few)))
            if slots:
                before = slots[-1]
                ascending = compare.less(before.element, value)
                fine.append(bits.implies(present, bits.both(before.present, ascending)))
            slots.append(SetSlot(present, value, number))
        return tuple(slots), bits.every(fine)

    def read(self, value: Symbolic, kind: Type, model: z3.ModelRef) -> Value:
        """The frozen value that something of a type has in a model."""
        match kind, value:
            case BoolType(), bool() | z3.BoolRef():
                return bits.holds(value, model)
            case IntType(), SmtInt():
                return _number(value, model)
            case EnumType(name, members), SmtInt():
                return self.universe.member(name, members[_number(value, model)])
            case NodeType(sort), SmtInt():
                return self.universe.nodes[sort.name][_number(value, model)]
            case OptionType(inner), SmtOption(present, content):
                if not bits.holds(present, model):
                    return None
                assert content is not None
                return self.read(content, inner, model)
            case RecordType(name, fields), SmtRecord(parts):
                values = [self.read(p, k, model) for p, (_, k) in zip(parts, fields, strict=True)]
                return self.universe.maker(name)(*values)
            case UnionType(variants), SmtUnion(tag, records):
                position = _number(tag, model)
                record = records[position]
                assert record is not None
                return self.read(record, variants[position], model)
            case MapType(_, inner), SmtMap(domain, parts):
                pairs = zip(domain.values, parts, strict=True)
                return FrozenMap((k, self.read(v, inner, model)) for k, v in pairs)
            case SeqType(element), SmtSequence(length, items):
                used = items[: _number(length, model)]
                return tuple(self.read(item, element, model) for item in used)
            case SetType(), DenseSet(domain, members):
                pairs = zip(domain.values, members, strict=True)
                return frozenset(item for item, member in pairs if bits.holds(member, model))
            case SetType(element), SparseSet(slots):
                there = [slot for slot in slots if bits.holds(slot.present, model)]
                return frozenset(self.read(slot.element, element, model) for slot in there)
            case BagType(), DenseBag(domain, copies):
                counts = [_number(count, model) for count in copies]
                counted = zip(domain.values, counts, strict=True)
                return FrozenBag((item, count) for item, count in counted if count)
            case BagType(element), SparseBag(slots):
                there = [slot for slot in slots if bits.holds(slot.present, model)]
                return FrozenBag(
                    (self.read(slot.element, element, model), _number(slot.copies, model))
                    for slot in there
                )
        raise AssertionError(f"{value!r} is nothing of the type {kind!r}")


def of_variant(record: SmtRecord, tag: int, count: int) -> SmtUnion:
    """A record as a value of a union of `count` variants."""
    variants = tuple(record if i == tag else None for i in range(count))
    return SmtUnion(numbers.known(tag), variants)


def _slots(kind: SetType | BagType) -> int:
    if kind.capacity is None:
        raise TooLargeForFormulas(
            f"a collection over {cardinality(kind.element):,} possible elements without a capacity"
            f" is too large for a formula (at most {LARGEST:,}): bound it"
        )
    return kind.capacity


def _few(members: tuple[Bit, ...] | list[Bit], capacity: int | None) -> Bit:
    if capacity is None or capacity >= len(members):
        return True
    count = numbers.total([numbers.of_bit(member) for member in members])
    return numbers.no_more(count, numbers.known(capacity))


def _number(number: SmtInt, model: z3.ModelRef) -> int:
    if isinstance(number.term, int):
        return number.term
    found = model.eval(number.term, model_completion=True)
    return int(found.as_signed_long() if number.low < 0 else found.as_long())
