"""Records, unions, options and maps: building and taking apart."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial

from quorate.language.ir.types import RecordType, UnionType

from ..states.layout import TAG, VALUE, WORD, ArrayLayout, NullableLayout, StructLayout, ValueLayout
from .access import (
    LlvmValue,
    code,
    code_in,
    copied,
    decoded,
    item_of,
    item_place,
    length_of,
    part_named,
    part_place,
    put,
    read,
    set_length,
    structure,
    temporary,
    write,
)
from .llvm_builder import Bit, LlvmFunction, Word, mask_of
from .order import ordinal


def record(fn: LlvmFunction, layout: ValueLayout, values: Sequence[LlvmValue]) -> LlvmValue:
    """A record of its fields, in order."""
    struct = structure(layout)
    assert isinstance(struct.kind, RecordType)
    known = {
        name: LlvmValue(struct.parts[name].layout, value.raw, value.known)
        for (name, _), value in zip(struct.kind.fields, values, strict=True)
    }
    if struct.small:
        bits: Word = 0
        for name, value in known.items():
            part = struct.parts[name]
            bits = fn.either(bits, fn.left(code_in(fn, value, part.layout), part.shift))
        return LlvmValue(struct, bits, known)
    place = temporary(fn, struct)
    for name, value in known.items():
        write(fn, part_place(fn, place, struct.parts[name]), value)
    return read(fn, place)


def tagged(fn: LlvmFunction, layout: ValueLayout, value: LlvmValue) -> LlvmValue:
    """A union of one of its records."""
    struct = structure(layout)
    assert isinstance(struct.kind, UnionType)
    assert isinstance(value.layout.kind, RecordType)
    name = value.layout.kind.name
    number = struct.kind.tag(name)
    assert number is not None
    return _with_tag(fn, struct, number, name, value)


def _with_tag(
    fn: LlvmFunction, struct: StructLayout, tag: int, name: str, value: LlvmValue
) -> LlvmValue:
    if struct.small:
        bits = fn.either(code(fn, value), fn.left(tag, struct.parts[TAG].shift))
        return LlvmValue(struct, bits, {name: value})
    place = temporary(fn, struct)
    write(fn, part_place(fn, place, struct.parts[name]), value)
    put(fn, part_place(fn, place, struct.parts[TAG]), tag)
    return LlvmValue(struct, place.pointer, {name: value})


def has_variant(fn: LlvmFunction, union: LlvmValue, name: str) -> Bit:
    """Emit the test that a union holds the named record."""
    if union.known:
        return name in union.known
    assert isinstance(union.layout.kind, UnionType)
    number = union.layout.kind.tag(name)
    assert number is not None
    return fn.compare("eq", part_named(fn, union, TAG).raw, number)


def variant(fn: LlvmFunction, union: LlvmValue, name: str) -> LlvmValue:
    """The record that a union is."""
    if name in union.known:
        return union.known[name]
    value = part_named(fn, union, name)
    if value.layout.small:
        return value
    # The tag is in bits that the record leaves free, and which are zero in a record by itself.
    place = copied(fn, value)
    tag = structure(union.layout).parts[TAG].layout
    first = fn.load(place.pointer)
    fn.store(place.pointer, fn.masked(first, mask_of(WORD - tag.width)))
    return read(fn, place)


def absent(fn: LlvmFunction, layout: ValueLayout) -> LlvmValue:
    """None."""
    return decoded(fn, layout, 0) if layout.small else read(fn, temporary(fn, layout))


def present(fn: LlvmFunction, layout: ValueLayout, value: LlvmValue) -> LlvmValue:
    """An option that is a value."""
    if isinstance(layout, NullableLayout):
        return LlvmValue(layout, fn.add(code(fn, value), 1), {VALUE: value})
    return _with_tag(fn, structure(layout), 1, VALUE, value)


def is_none(fn: LlvmFunction, option: LlvmValue) -> Bit:
    """Emit the test that an option is None."""
    if option.known:
        return False
    if isinstance(option.layout, NullableLayout):
        return fn.compare("eq", option.raw, 0)
    return fn.compare("eq", part_named(fn, option, TAG).raw, 0)


def unwrapped(fn: LlvmFunction, option: LlvmValue) -> LlvmValue:
    """The value of an option that is not None."""
    if VALUE in option.known:
        return option.known[VALUE]
    if isinstance(option.layout, NullableLayout):
        return decoded(fn, option.layout.inner, fn.sub(option.raw, 1))
    return part_named(fn, option, VALUE)


def with_content(fn: LlvmFunction, value: LlvmValue, body: Callable[[LlvmValue], None]) -> None:
    """The body for the record that a union is, or for the value of an option that is not None."""

    def of_variant(name: str) -> None:
        body(variant(fn, value, name))

    if isinstance(value.layout.kind, UnionType):
        for one in value.layout.kind.variants:
            fn.when(has_variant(fn, value, one.name), partial(of_variant, one.name))
    else:
        fn.when(fn.negated(is_none(fn, value)), lambda: body(unwrapped(fn, value)))


def each(fn: LlvmFunction, layout: ValueLayout, value: LlvmValue) -> LlvmValue:
    """A map with one value at every key."""
    assert isinstance(layout, ArrayLayout)
    if layout.small:
        ones = sum(1 << layout.origin + index * layout.step for index in range(layout.count))
        bits = fn.mul(code_in(fn, value, layout.item), ones) if layout.item.width else 0
        return decoded(fn, layout, bits)
    place = temporary(fn, layout)
    fn.count(0, layout.count, lambda index, _: write(fn, item_place(fn, place, index), value))
    return read(fn, place)


def get(fn: LlvmFunction, mapping: LlvmValue, key: LlvmValue) -> LlvmValue:
    """The value at a key."""
    return item_of(fn, mapping, ordinal(fn, key))


def with_item(fn: LlvmFunction, mapping: LlvmValue, key: LlvmValue, value: LlvmValue) -> LlvmValue:
    """A map changed at one key."""
    place = copied(fn, mapping)
    write(fn, item_place(fn, place, ordinal(fn, key)), value)
    return read(fn, place)


def with_changed_items(
    fn: LlvmFunction,
    value: LlvmValue,
    layout: ArrayLayout,
    change: Callable[[LlvmValue], LlvmValue],
) -> LlvmValue:
    """A sequence or a map in a layout with room for it, made of the changed items of another."""
    length = layout.count if layout.header is None else length_of(fn, value)
    result = temporary(fn, layout)

    def move(index: Word, _after: str) -> None:
        item = change(item_of(fn, value, index))
        write(fn, item_place(fn, result, index), item)

    fn.count(0, length, move)
    if layout.header is not None:
        set_length(fn, result, length)
    return read(fn, result)
