"""Ordinals, order and equality of values, by layout."""

from __future__ import annotations

from functools import lru_cache, partial
from itertools import product

from quorate.language.ir import types

from ..states.layout import (
    DENSE_LIMIT,
    TAG,
    VALUE,
    ArrayLayout,
    BitLayout,
    FieldPosition,
    NullableLayout,
    ScalarLayout,
    StructLayout,
    ValueLayout,
)
from .access import (
    LlvmValue,
    argument,
    as_array,
    code,
    decoded,
    item_of,
    item_shift,
    length_of,
    parameter,
    part_named,
    part_of,
)
from .llvm_builder import Bit, LlvmFunction, Pointer, Word


def ordinal(fn: LlvmFunction, value: LlvmValue) -> Word:
    """The position of a value among all values of its (enumerable) type."""
    layout = value.layout
    match layout:
        case ScalarLayout() | NullableLayout() | BitLayout():
            return code(fn, value)
        case StructLayout(kind=types.RecordType(_, fields)):
            total: Word = 0
            for name, kind in fields:
                digit = ordinal(fn, part_named(fn, value, name))
                total = fn.add(fn.mul(total, types.cardinality(kind)), digit)
            return total
        case StructLayout(kind=types.UnionType()):
            return _union_ordinal(fn, value)
        case StructLayout(kind=types.OptionType()):
            flag = fn.compare("ne", part_named(fn, value, TAG).raw, 0)
            inner = fn.add(ordinal(fn, part_named(fn, value, VALUE)), 1)
            return fn.select(flag, inner, 0)
        case ArrayLayout(kind=types.MapType(_, kind)):
            total = 0
            for index in range(layout.count):
                digit = ordinal(fn, item_of(fn, value, index))
                total = fn.add(fn.mul(total, types.cardinality(kind)), digit)
            return total
        case ArrayLayout(kind=types.SeqType(element)):
            return _sequence_ordinal(fn, value, layout, types.cardinality(element))
    raise AssertionError(f"no ordinals for {layout.kind}")


def _union_ordinal(fn: LlvmFunction, value: LlvmValue) -> Word:
    kind = value.layout.kind
    assert isinstance(kind, types.UnionType)
    base = 0
    result: Word = 0
    tag = part_named(fn, value, TAG).raw
    for position, variant in enumerate(kind.variants):
        if variant.name in value.known:
            return fn.add(ordinal(fn, value.known[variant.name]), base)
        here = fn.add(ordinal(fn, part_named(fn, value, variant.name)), base)
        result = fn.select(fn.compare("eq", tag, position), here, result) if position else here
        base += types.cardinality(variant)
    return result


def _sequence_ordinal(fn: LlvmFunction, value: LlvmValue, layout: ArrayLayout, radix: int) -> Word:
    length = length_of(fn, value)
    total: Word = 0
    for index in range(layout.count):
        longer = fn.add(fn.mul(total, radix), ordinal(fn, item_of(fn, value, index)))
        total = fn.select(fn.compare("slt", index, length), longer, total)
    # The sequences of a length come after all shorter ones.
    offset: Word = 0
    base = 0
    for index in range(layout.count):
        base += radix**index
        offset = fn.select(fn.compare("slt", index, length), base, offset)
    return fn.add(total, offset)


def from_ordinal(fn: LlvmFunction, layout: ValueLayout, position: Word) -> LlvmValue:
    """The value of an (enumerable) type at a position."""
    match layout:
        case ScalarLayout() | NullableLayout() | BitLayout():
            return decoded(fn, layout, position)
        case StructLayout(kind=types.UnionType()) if codes := _codes(layout, position):
            return LlvmValue(layout, fn.load(fn.offset(fn.module.table(codes), position)))
        case StructLayout(kind=types.RecordType(_, fields)):
            rest = position
            known: dict[str, LlvmValue] = {}
            total: Word = 0
            for place, (name, kind) in reversed(list(enumerate(fields))):
                radix = types.cardinality(kind)
                digit = fn.op("urem", rest, radix) if place else rest
                rest = fn.op("udiv", rest, radix)
                part = layout.parts[name]
                known[name] = from_ordinal(fn, part.layout, digit)
                total = fn.either(total, fn.left(code(fn, known[name]), part.shift))
            return LlvmValue(layout, total, known)
        case StructLayout(kind=types.UnionType()):
            return _union_at(fn, layout, position)
        case StructLayout(kind=types.OptionType()):
            inner = layout.parts[VALUE].layout
            bits_of = code(fn, from_ordinal(fn, inner, fn.sub(position, 1)))
            present = fn.either(bits_of, fn.left(1, layout.parts[TAG].shift))
            return LlvmValue(layout, fn.select(fn.compare("eq", position, 0), 0, present))
        case ArrayLayout(kind=types.MapType()):
            return _items_at(fn, layout, position, layout.count)
        case ArrayLayout(kind=types.SeqType(element)):
            return _sequence_at(fn, layout, position, types.cardinality(element))
    raise AssertionError(f"no ordinals for {layout.kind}")


def _codes(layout: StructLayout, position: Word) -> list[int]:
    """The codes of all values of a union, where a table saves dividing for each variant."""
    if isinstance(position, int) or types.cardinality(layout.kind) > DENSE_LIMIT:
        return []
    return _all_codes(layout)


@lru_cache(maxsize=256)
def _all_codes(layout: ValueLayout) -> list[int]:
    """The codes of a type, in order. Empty unless it is made of scalars, records and unions."""
    match layout:
        case ScalarLayout() | NullableLayout() | BitLayout():
            return list(range(types.cardinality(layout.kind)))
        case StructLayout(kind=types.RecordType(), parts=parts):
            fields = ([bits << p.shift for bits in _all_codes(p.layout)] for p in parts.values())
            return list(map(sum, product(*fields)))
        case StructLayout(kind=types.UnionType(), parts=parts):
            variants = {tag: _all_codes(parts[name].layout) for tag, name in alternatives(layout)}
            if all(variants.values()):
                return [
                    tag << parts[TAG].shift | bits for tag in variants for bits in variants[tag]
                ]
    return []


def _union_at(fn: LlvmFunction, layout: StructLayout, position: Word) -> LlvmValue:
    kind = layout.kind
    assert isinstance(kind, types.UnionType)
    base = 0
    result: Word = 0
    for tag, variant in enumerate(kind.variants):
        inner = layout.parts[variant.name].layout
        bits = code(fn, from_ordinal(fn, inner, fn.sub(position, base)))
        here = fn.either(bits, fn.left(tag, layout.parts[TAG].shift))
        result = fn.select(fn.compare("sle", base, position), here, result)
        base += types.cardinality(variant)
    return LlvmValue(layout, result)


def _items_at(fn: LlvmFunction, layout: ArrayLayout, position: Word, count: int) -> LlvmValue:
    """An array whose first `count` items are the digits of a number, the last the lowest."""
    rest = position
    result: Word = 0
    radix = types.cardinality(layout.item.kind)
    for index in reversed(range(count)):
        digit = fn.op("urem", rest, radix)
        rest = fn.op("udiv", rest, radix)
        bits = code(fn, from_ordinal(fn, layout.item, digit))
        result = fn.either(result, fn.left(bits, item_shift(fn, layout, index)))
    return LlvmValue(layout, result)


def _sequence_at(fn: LlvmFunction, layout: ArrayLayout, position: Word, radix: int) -> LlvmValue:
    assert layout.header is not None
    base = 0
    result: Word = 0
    for length in range(layout.count + 1):
        items = _items_at(fn, layout, fn.sub(position, base), length)
        here = fn.either(items.raw, fn.left(length, layout.header.shift))
        result = fn.select(fn.compare("sle", base, position), here, result)
        base += radix**length
    return LlvmValue(layout, result)


def equal(fn: LlvmFunction, a: LlvmValue, b: LlvmValue) -> Bit:
    """Equality of values of one layout."""
    assert a.layout == b.layout
    if a.layout.small:
        return fn.compare("eq", a.raw, b.raw)
    return same_words(fn, a.address, b.address, a.layout.words)


def same_words(fn: LlvmFunction, a: Pointer, b: Pointer, words: int) -> Bit:
    """Equality of so many words at two addresses."""

    def make(helper: LlvmFunction) -> None:
        def compare(index: Word, _after: str) -> None:
            left, right = (helper.load(helper.offset(one, index)) for one in ("%a", "%b"))
            helper.when(helper.compare("ne", left, right), lambda: helper.give(0))

        helper.count(0, words, compare)
        helper.give(1)

    name = fn.module.helper(("equal", words), "ptr %a, ptr %b", "i64", make)
    return fn.compare("ne", fn.call(name, f"ptr {a}, ptr {b}"), 0)


def monotone(layout: ValueLayout) -> bool:
    """True if the encoding preserves the order of values."""
    match layout:
        case StructLayout(parts=parts):
            return layout.small and all(monotone(part.layout) for part in parts.values())
        case ArrayLayout(kind=kind, item=item):
            sparse = isinstance(kind, types.SetType | types.BagType) and layout.header is not None
            return layout.small and not sparse and monotone(item)
    return layout.small


def less(fn: LlvmFunction, a: LlvmValue, b: LlvmValue) -> Bit:
    """Emit `a < b` in the canonical order. Both have the same layout."""
    if monotone(a.layout):
        how = "slt" if isinstance(a.layout, ScalarLayout) else "ult"
        return fn.compare(how, a.raw, b.raw)
    return fn.compare("slt", _compare(fn, a, b), 0)


def _compare(fn: LlvmFunction, a: LlvmValue, b: LlvmValue) -> Word:
    """Negative, 0 or positive, as `a` comes before, with or after `b`."""
    layout = a.layout
    if monotone(layout):
        return fn.sub(fn.word(less(fn, b, a)), fn.word(less(fn, a, b)))

    def make(helper: LlvmFunction) -> None:
        _fill_compare(helper, LlvmValue(layout, "%a"), LlvmValue(layout, "%b"))

    parameters = f"{parameter(layout, 'a')}, {parameter(layout, 'b')}"
    name = fn.module.helper(("compare", layout), parameters, "i64", make)
    return fn.call(name, f"{argument(a)}, {argument(b)}")


def _settle(fn: LlvmFunction, a: LlvmValue, b: LlvmValue) -> None:
    """Return how `a` and `b` compare, unless they are equal."""
    _settle_by(fn, _compare(fn, a, b))


def _settle_part(fn: LlvmFunction, a: LlvmValue, b: LlvmValue, part: FieldPosition) -> None:
    _settle(fn, part_of(fn, a, part), part_of(fn, b, part))


def _settle_by(fn: LlvmFunction, order: Word) -> None:
    fn.when(fn.compare("ne", order, 0), lambda: fn.give(order))


def _fill_compare(fn: LlvmFunction, a: LlvmValue, b: LlvmValue) -> None:
    match a.layout:
        case StructLayout(kind=types.RecordType(_, fields), parts=parts):
            for name, _ in fields:
                _settle_part(fn, a, b, parts[name])
        case StructLayout(parts=parts):
            _settle_part(fn, a, b, parts[TAG])
            tag = part_of(fn, a, parts[TAG]).raw
            for number, name in alternatives(a.layout):
                here = fn.compare("eq", tag, number)
                fn.when(here, partial(_settle_part, fn, a, b, parts[name]))
        case BitLayout(words=words):
            for index in reversed(range(words)):
                left = constant_word(fn, a, index)
                right = constant_word(fn, b, index)
                later = fn.word(fn.compare("ult", right, left))
                _settle_by(fn, fn.sub(later, fn.word(fn.compare("ult", left, right))))
        case ArrayLayout():
            _compare_arrays(fn, a, b)
    fn.give(0)


def constant_word(fn: LlvmFunction, value: LlvmValue, index: Word) -> Word:
    """A word of a wide value."""
    return fn.load(fn.offset(value.address, index))


def alternatives(layout: ValueLayout) -> list[tuple[int, str]]:
    """Tags of a union or option with the parts they stand for."""
    match layout.kind:
        case types.UnionType(variants):
            return [(tag, variant.name) for tag, variant in enumerate(variants)]
    return [(1, VALUE)]


def _compare_arrays(fn: LlvmFunction, a: LlvmValue, b: LlvmValue) -> None:
    """Maps and sequences from the front, bags and sparse sets from the back."""
    array = as_array(a.layout)
    if array.header is None:
        last = array.count - 1
        backwards = isinstance(array.kind, types.BagType)

        def entry(index: Word, _after: str) -> None:
            at = fn.sub(last, index) if backwards else index
            _settle(fn, item_of(fn, a, at), item_of(fn, b, at))

        fn.count(0, array.count, entry)
        return
    left = length_of(fn, a)
    right = length_of(fn, b)
    header = array.header.layout
    lengths = _compare(fn, LlvmValue(header, left), LlvmValue(header, right))
    if isinstance(array.kind, types.SeqType):
        _settle_by(fn, lengths)
        fn.count(0, left, lambda i, _: _settle(fn, item_of(fn, a, i), item_of(fn, b, i)))
        return
    shorter = fn.select(fn.compare("slt", left, right), left, right)

    def from_back(index: Word, _after: str) -> None:
        at = fn.add(index, 1)
        _settle(fn, item_of(fn, a, fn.sub(left, at)), item_of(fn, b, fn.sub(right, at)))

    fn.count(0, shorter, from_back)
    fn.give(lengths)
