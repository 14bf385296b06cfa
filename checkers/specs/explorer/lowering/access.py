"""Values and places: reading and writing bit fields and words by layout.

A `LlvmValue` of a small type is a register: its code, for an int the number itself. A wide one is
the address of words that do not change while the value is in use. A `MemoryLocation` is where a
value is kept.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field

from ..states.layout import ArrayLayout, FieldPosition, ScalarLayout, StructLayout, ValueLayout
from .llvm_builder import LlvmFunction, Pointer, Word, mask_of, signed


@dataclass(frozen=True)
class LlvmValue:
    """A value in the hands of compiled code. `raw`: code, number (ints) or address (wide).

    `known` holds parts that were at hand when the value was made: a union made of a record has
    that variant only.
    """

    layout: ValueLayout
    raw: Word
    known: Mapping[str, LlvmValue] = field(default_factory=dict)

    @property
    def address(self) -> Pointer:
        """The address of a wide value."""
        assert isinstance(self.raw, str)
        assert not self.layout.small
        return self.raw


@dataclass(frozen=True)
class MemoryLocation:
    """A value in memory: in the word at `pointer` from bit `shift` on, or the words from there.

    `alone`: a small value with a word of its own, all other bits of which are zero.
    """

    layout: ValueLayout
    pointer: Pointer
    shift: Word = 0
    alone: bool = False


def code(fn: LlvmFunction, value: LlvmValue) -> Word:
    """The bit field of a small value."""
    layout = value.layout
    return fn.sub(value.raw, layout.low) if isinstance(layout, ScalarLayout) else value.raw


def code_in(fn: LlvmFunction, value: LlvmValue, layout: ValueLayout) -> Word:
    """The bit field of a small value in a layout: its own, or another of ints where it fits."""
    return code(fn, LlvmValue(layout, value.raw))


def decoded(fn: LlvmFunction, layout: ValueLayout, bits: Word) -> LlvmValue:
    """The value of a bit field."""
    return LlvmValue(layout, fn.add(bits, layout.low) if isinstance(layout, ScalarLayout) else bits)


def words_of(fn: LlvmFunction, value: LlvmValue) -> Iterator[Word]:
    """The code of a small value, or the words of a wide one. Each is loaded when it is taken."""
    if value.layout.small:
        yield code(fn, value)
    for index in range(value.layout.words):
        yield fn.load(fn.offset(value.address, index))


def from_words(fn: LlvmFunction, layout: ValueLayout, words: Iterable[Word]) -> LlvmValue:
    """The inverse of `words_of`."""
    if layout.small:
        return decoded(fn, layout, *words)
    slot = fn.slot(layout.words)
    for index, word in enumerate(words):
        fn.store(fn.offset(slot, index), word)
    return LlvmValue(layout, slot)


def extract(fn: LlvmFunction, layout: ValueLayout, word: Word, shift: Word) -> LlvmValue:
    """The small value in a word from bit `shift` on."""
    if layout.width == 0:
        return decoded(fn, layout, 0)
    return decoded(fn, layout, fn.masked(fn.right(word, shift), mask_of(layout.width)))


def read(fn: LlvmFunction, place: MemoryLocation) -> LlvmValue:
    """The value at a place; of a wide one the address, so copy it before the place changes."""
    if not place.layout.small:
        return LlvmValue(place.layout, place.pointer)
    if place.layout.width == 0:
        return decoded(fn, place.layout, 0)
    if place.alone:
        return decoded(fn, place.layout, fn.load(place.pointer))
    return extract(fn, place.layout, fn.load(place.pointer), place.shift)


def write(fn: LlvmFunction, place: MemoryLocation, value: LlvmValue) -> None:
    """Store a value of the place's layout, or an int that fits it."""
    if not place.layout.small:
        fn.copy(place.pointer, value.address, place.layout.words)
    elif place.layout.width:
        put(fn, place, code_in(fn, value, place.layout))


def put(fn: LlvmFunction, place: MemoryLocation, bits: Word) -> None:
    """Store a bit field."""
    width = place.layout.width
    if width == 0:
        return
    if width == 64 or place.alone:
        fn.store(place.pointer, bits)
        return
    hole = fn.left(mask_of(width), place.shift)
    rest = fn.without(fn.load(place.pointer), hole)
    fn.store(place.pointer, fn.either(rest, fn.left(bits, place.shift)))


def clear(fn: LlvmFunction, place: MemoryLocation) -> None:
    """Store the value whose representation is all zeros: the empty collection, None, the first."""
    if place.layout.small:
        put(fn, place, 0)
    else:
        fn.clear(place.pointer, place.layout.words)


def temporary(fn: LlvmFunction, layout: ValueLayout) -> MemoryLocation:
    """A place of its own, cleared."""
    place = MemoryLocation(layout, fn.slot(layout.size), alone=layout.small)
    fn.clear(place.pointer, layout.size)
    return place


def copied(fn: LlvmFunction, value: LlvmValue) -> MemoryLocation:
    """A place of its own with a copy of the value."""
    place = MemoryLocation(value.layout, fn.slot(value.layout.size), alone=value.layout.small)
    if value.layout.small:
        fn.store(place.pointer, code(fn, value))
    else:
        fn.copy(place.pointer, value.address, value.layout.words)
    return place


def part_place(fn: LlvmFunction, place: MemoryLocation, part: FieldPosition) -> MemoryLocation:
    """The place of a field."""
    if place.layout.small:
        return MemoryLocation(part.layout, place.pointer, fn.add(place.shift, part.shift))
    return MemoryLocation(part.layout, fn.offset(place.pointer, part.word), part.shift)


def part_named(fn: LlvmFunction, value: LlvmValue, name: str) -> LlvmValue:
    """A field of a value, by its name in the layout."""
    if name in value.known:
        return value.known[name]
    return part_of(fn, value, structure(value.layout).parts[name])


def part_of(fn: LlvmFunction, value: LlvmValue, part: FieldPosition) -> LlvmValue:
    """A field of a value."""
    if value.layout.small:
        return extract(fn, part.layout, value.raw, part.shift)
    return read(fn, part_place(fn, MemoryLocation(value.layout, value.address), part))


def item_place(fn: LlvmFunction, place: MemoryLocation, index: Word) -> MemoryLocation:
    """The place of an item of an array; the index is in range."""
    array = as_array(place.layout)
    if array.small:
        shift = fn.add(place.shift, item_shift(fn, array, index))
        return MemoryLocation(array.item, place.pointer, shift)
    if array.stride:
        start = fn.add(array.lead, fn.mul(index, array.stride))
        return MemoryLocation(array.item, fn.offset(place.pointer, start))
    slot = fn.add(index, array.lead)
    word = fn.op("udiv", slot, array.per_word)
    within = fn.op("urem", slot, array.per_word)
    return MemoryLocation(array.item, fn.offset(place.pointer, word), fn.mul(within, array.step))


def item_shift(fn: LlvmFunction, array: ArrayLayout, index: Word) -> Word:
    """The bit position of an item of a small array."""
    if array.step < 0:
        return fn.sub(array.origin, fn.mul(index, -array.step))
    return fn.add(array.origin, fn.mul(index, array.step))


def item_of(fn: LlvmFunction, value: LlvmValue, index: Word) -> LlvmValue:
    """An item of an array; the index is in range."""
    array = as_array(value.layout)
    if array.small:
        return extract(fn, array.item, value.raw, item_shift(fn, array, index))
    return read(fn, item_place(fn, MemoryLocation(array, value.address), index))


def length_of(fn: LlvmFunction, value: LlvmValue) -> Word:
    """The length of a sequence, or of a sparse collection."""
    array = as_array(value.layout)
    assert array.header is not None
    return part_of(fn, value, array.header).raw


def set_length(fn: LlvmFunction, place: MemoryLocation, length: Word) -> None:
    """Change the length; the items beyond have to be zero."""
    array = as_array(place.layout)
    assert array.header is not None
    put(fn, part_place(fn, place, array.header), length)


def structure(layout: ValueLayout) -> StructLayout:
    """The layout as that of a record, union or option of something composite."""
    assert isinstance(layout, StructLayout)
    return layout


def as_array(layout: ValueLayout) -> ArrayLayout:
    """The layout as that of a map, a bag, a sequence or a sparse set."""
    assert isinstance(layout, ArrayLayout)
    return layout


def constant(layout: ValueLayout, number: int) -> LlvmValue:
    """A constant small value: a number for an int, else a code."""
    return LlvmValue(layout, signed(number))


def argument(value: LlvmValue) -> str:
    """A value as an argument of a call of a helper: `i64` raw or `ptr`."""
    return f"i64 {value.raw}" if value.layout.small else f"ptr {value.raw}"


def parameter(layout: ValueLayout, name: str) -> str:
    """The declaration that matches `argument`."""
    return f"i64 %{name}" if layout.small else f"ptr %{name}"
