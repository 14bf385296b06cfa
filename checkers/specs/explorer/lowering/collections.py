"""Sets and bags, dense and sparse: membership, iteration, change."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial, reduce

from quorate.language.ir.types import BagType, IntType, SeqType, SetType

from ..states.layout import (
    COUNT,
    KEY,
    WORD,
    ArrayLayout,
    BitLayout,
    FieldPosition,
    StructLayout,
    ValueLayout,
    layout_of,
)
from .access import (
    LlvmValue,
    MemoryLocation,
    argument,
    as_array,
    clear,
    copied,
    from_words,
    item_of,
    item_place,
    length_of,
    parameter,
    part_named,
    part_place,
    put,
    read,
    set_length,
    structure,
    temporary,
    words_of,
    write,
)
from .llvm_builder import Bit, LlvmFunction, Pointer, Word, mask_of
from .order import equal, from_ordinal, less, ordinal

Refuse = Callable[[], None]
"""Writes the code of a trap, which does not come back."""

LoopBody = Callable[[LlvmValue, str], None]
"""Writes the code for an element, given the block after the loop."""

_Fill = Callable[[LlvmFunction, MemoryLocation, LlvmValue], None]
"""Writes the body of a helper, given the collection at its address and its element."""

FULL = 2
"""Returned by the insertion helpers when there is no room. Success is 0."""


def element_layout(layout: ValueLayout) -> ValueLayout:
    """The layout of the elements of a set, bag or sequence."""
    match layout:
        case BitLayout(element=element):
            return element
        case ArrayLayout(kind=BagType(), item=StructLayout(parts=parts), header=FieldPosition()):
            return parts[KEY].layout
        case ArrayLayout(kind=BagType(element)):
            return layout_of(element)
        case ArrayLayout(item=item):
            return item
    raise AssertionError(f"not a collection: {layout.kind}")


def fitted(fn: LlvmFunction, value: LlvmValue, layout: ValueLayout) -> tuple[Bit, LlvmValue]:
    """Emit a range check. Returns the flag and the int, which is arbitrary if out of range."""
    if value.layout == layout:
        return True, value
    assert isinstance(layout.kind, IntType)
    inside = is_within(fn, value, layout)
    return inside, LlvmValue(layout, fn.select(inside, value.raw, layout.kind.low))


def is_within(fn: LlvmFunction, value: LlvmValue, layout: ValueLayout) -> Bit:
    """Emit the test that an int fits another layout."""
    kind = layout.kind
    given = value.layout.kind
    assert isinstance(kind, IntType)
    assert isinstance(given, IntType)
    inside: Bit = True
    if given.low < kind.low:
        inside = fn.compare("sle", kind.low, value.raw)
    if given.high > kind.high:
        inside = fn.both(inside, fn.compare("sle", value.raw, kind.high))
    return inside


# Membership


def contains(fn: LlvmFunction, collection: LlvmValue, element: LlvmValue) -> Bit:
    """Emit a membership test for a set, bag or sequence."""
    inside, item = fitted(fn, element, element_layout(collection.layout))
    match collection.layout:
        case BitLayout():
            return fn.both(inside, has_bit(fn, collection, ordinal(fn, item)))
        case ArrayLayout(kind=BagType(), header=None):
            there = fn.compare("ne", item_of(fn, collection, ordinal(fn, item)).raw, 0)
            return fn.both(inside, there)
    place = _in_memory(fn, collection)
    if isinstance(collection.layout.kind, SeqType):
        found = _call(fn, "scan", place, item, _fill_scan)
    else:
        found = _search(fn, place, item)
    return fn.both(inside, _is_there(fn, found))


def copies_of(fn: LlvmFunction, bag: LlvmValue, element: LlvmValue) -> Word:
    """The number of copies of an element in a bag."""
    inside, item = fitted(fn, element, element_layout(bag.layout))
    layout = as_array(bag.layout)
    if layout.header is None:
        return fn.select(inside, item_of(fn, bag, ordinal(fn, item)).raw, 0)
    place = _in_memory(fn, bag)
    found = _search(fn, place, item)
    result = fn.variable(0)

    def count() -> None:
        entry = item_place(fn, place, fn.right(found, 1))
        fn.store(result, read(fn, _part_place(fn, entry, COUNT)).raw)

    fn.when(fn.both(inside, _is_there(fn, found)), count)
    return fn.load(result)


def has_bit(fn: LlvmFunction, bits: LlvmValue, position: Word) -> Bit:
    """Emit the test that a dense set has the element of an ordinal."""
    if bits.layout.small:
        word = bits.raw
    else:
        word = fn.load(fn.offset(bits.address, fn.right(position, 6)))
        position = fn.masked(position, WORD - 1)
    return fn.compare("ne", fn.masked(fn.right(word, position), 1), 0)


def _in_memory(fn: LlvmFunction, value: LlvmValue) -> MemoryLocation:
    """The place of a copy of a small value, or of a wide value itself."""
    return copied(fn, value) if value.layout.small else MemoryLocation(value.layout, value.address)


def _part_place(fn: LlvmFunction, entry: MemoryLocation, name: str) -> MemoryLocation:
    return part_place(fn, entry, structure(entry.layout).parts[name])


def _key_of(fn: LlvmFunction, sparse: LlvmValue, index: Word) -> LlvmValue:
    item = item_of(fn, sparse, index)
    return part_named(fn, item, KEY) if isinstance(sparse.layout.kind, BagType) else item


def _search(fn: LlvmFunction, place: MemoryLocation, element: LlvmValue) -> Word:
    """Position (times 2) of the first element that is not less, plus 1 if it is the element."""
    return _call(fn, "search", place, element, _fill_search)


def _is_there(fn: LlvmFunction, found: Word) -> Bit:
    return fn.compare("ne", fn.masked(found, 1), 0)


def _fill_search(fn: LlvmFunction, place: MemoryLocation, wanted: LlvmValue) -> None:
    sparse = read(fn, place)
    length = length_of(fn, sparse)

    def body(index: Word, _after: str) -> None:
        key = _key_of(fn, sparse, index)
        position = fn.left(index, 1)

        def stop() -> None:
            fn.give(fn.either(position, fn.word(equal(fn, key, wanted))))

        fn.when(fn.negated(less(fn, key, wanted)), stop)

    fn.count(0, length, body)
    fn.give(fn.left(length, 1))


def _fill_scan(fn: LlvmFunction, place: MemoryLocation, wanted: LlvmValue) -> None:
    """1 if the element is in the sequence, else 0."""
    items = read(fn, place)

    def body(index: Word, _after: str) -> None:
        same = equal(fn, item_of(fn, items, index), wanted)
        fn.when(same, lambda: fn.give(1))

    fn.count(0, length_of(fn, items), body)
    fn.give(0)


def _call(
    fn: LlvmFunction,
    name: str,
    place: MemoryLocation,
    element: LlvmValue,
    fill: _Fill,
    extra: str = "",
) -> Word:
    """Call a helper on a collection that has its words to itself. `extra` is a further address."""
    layout = place.layout
    parameters = f"ptr %at, {parameter(element.layout, 'element')}"
    arguments = f"ptr {place.pointer}, {argument(element)}"
    if extra:
        parameters += ", ptr %extra"
        arguments += f", ptr {extra}"

    def make(helper: LlvmFunction) -> None:
        fill(helper, MemoryLocation(layout, "%at"), LlvmValue(element_layout(layout), "%element"))

    return fn.call(fn.module.helper((name, layout), parameters, "i64", make), arguments)


# Iteration


def iterate(fn: LlvmFunction, collection: LlvmValue, body: LoopBody) -> None:
    """The body for each element in canonical order; it gets the block after the loop too."""
    match collection.layout:
        case BitLayout(small=True):
            _iterate_word(fn, collection.layout, collection.raw, 0, body)
        case BitLayout(words=words):
            bits = collection.layout

            def in_word(index: Word, after: str) -> None:
                word = fn.load(fn.offset(collection.address, index))
                base = fn.left(index, 6)
                _iterate_word(fn, bits, word, base, lambda element, _: body(element, after))

            fn.count(0, words, in_word)
        case ArrayLayout(kind=BagType()):
            iterate_counts(fn, collection, lambda element, _count, after: body(element, after))
        case ArrayLayout():
            length = length_of(fn, collection)
            fn.count(0, length, lambda i, after: body(item_of(fn, collection, i), after))
        case _:
            raise AssertionError(f"not a collection: {collection.layout.kind}")


def _iterate_word(
    fn: LlvmFunction, bits: BitLayout, word: Word, base: Word, body: LoopBody
) -> None:
    left = fn.variable(word)

    def inside(after: str) -> None:
        mask = fn.load(left)
        position = fn.add(fn.lowest(mask), base)
        fn.store(left, fn.masked(mask, fn.sub(mask, 1)))
        body(from_ordinal(fn, bits.element, position), after)

    fn.repeat(lambda: fn.compare("ne", fn.load(left), 0), inside)


def iterate_counts(
    fn: LlvmFunction, bag: LlvmValue, body: Callable[[LlvmValue, Word, str], None]
) -> None:
    """The body for each distinct element of a bag, with the number of its copies."""
    layout = as_array(bag.layout)

    def dense(index: Word, after: str) -> None:
        count = item_of(fn, bag, index).raw
        there = fn.compare("ne", count, 0)
        fn.when(there, lambda: body(from_ordinal(fn, element_layout(layout), index), count, after))

    def sparse(index: Word, after: str) -> None:
        entry = item_of(fn, bag, index)
        body(part_named(fn, entry, KEY), part_named(fn, entry, COUNT).raw, after)

    if layout.header is None:
        fn.count(0, layout.count, dense)
    else:
        fn.count(0, length_of(fn, bag), sparse)


def size(fn: LlvmFunction, collection: LlvmValue) -> Word:
    """The number of elements, counting a bag's copies."""
    match collection.layout:
        case BitLayout():
            return reduce(fn.add, map(fn.ones, words_of(fn, collection)))
        case ArrayLayout(kind=BagType()):
            sum_slot = fn.variable(0)

            def tally(_element: LlvmValue, count: Word, _after: str) -> None:
                fn.store(sum_slot, fn.add(fn.load(sum_slot), count))

            iterate_counts(fn, collection, tally)
            return fn.load(sum_slot)
    return length_of(fn, collection)


def distinct(fn: LlvmFunction, collection: LlvmValue) -> Word:
    """The number of distinct elements in a set or bag."""
    layout = collection.layout
    if not (isinstance(layout, ArrayLayout) and isinstance(layout.kind, BagType)):
        return size(fn, collection)
    if layout.header is not None:
        return length_of(fn, collection)
    total = fn.variable(0)
    iterate(fn, collection, lambda _e, _a: fn.store(total, fn.add(fn.load(total), 1)))
    return fn.load(total)


# Change


def insert(fn: LlvmFunction, place: MemoryLocation, element: LlvmValue, full: Refuse) -> None:
    """Put an element into a set."""
    match place.layout:
        case BitLayout(kind=SetType(_, capacity), count=count):
            word, bit = _word_and_bit(fn, place, ordinal(fn, element))
            fn.store(word, fn.either(fn.load(word), bit))
            if capacity is not None and capacity < count:
                over = fn.compare("slt", capacity, size(fn, read(fn, place)))
                fn.when(over, full)
        case ArrayLayout():
            status = _change(fn, "insert", place, element, _fill_insert)
            fn.when(fn.compare("eq", status, FULL), full)


def remove(fn: LlvmFunction, place: MemoryLocation, element: LlvmValue) -> Bit:
    """Take an element out of a set; whether it was there."""
    match place.layout:
        case BitLayout():
            position = ordinal(fn, element)
            there = has_bit(fn, read(fn, place), position)
            word, bit = _word_and_bit(fn, place, position)
            fn.store(word, fn.without(fn.load(word), bit))
            return there
        case ArrayLayout():
            status = _change(fn, "remove", place, element, _fill_remove)
            return fn.compare("ne", status, 0)
    raise AssertionError(f"not a set: {place.layout.kind}")


def _word_and_bit(fn: LlvmFunction, place: MemoryLocation, position: Word) -> tuple[Pointer, Word]:
    """The word of a dense set that has the element of an ordinal, and its mask there."""
    if place.layout.small:
        return place.pointer, fn.left(1, fn.add(place.shift, position))
    word = fn.offset(place.pointer, fn.right(position, 6))
    return word, fn.left(1, fn.masked(position, WORD - 1))


def add_copies(
    fn: LlvmFunction, place: MemoryLocation, element: LlvmValue, copies: Word, full: Refuse
) -> None:
    """Put copies of an element (at least 1) into a bag."""
    layout = as_array(place.layout)
    assert isinstance(layout.kind, BagType)
    kind = layout.kind
    if layout.header is not None:
        name = "add" if copies == 1 else "add_many"
        slot = fn.variable(copies)
        fill = partial(_fill_add, single=copies == 1)
        status = _change(fn, name, place, element, fill, extra=slot)
        fn.when(fn.compare("eq", status, FULL), full)
        return
    item = item_place(fn, place, ordinal(fn, element))
    count = fn.add(read(fn, item).raw, copies)
    fn.when(fn.compare("slt", kind.copies, count), full)
    write(fn, item, LlvmValue(layout.item, count))
    if kind.capacity is not None and kind.capacity < layout.count:
        over = fn.compare("slt", kind.capacity, distinct(fn, read(fn, place)))
        fn.when(over, full)


def remove_copy(fn: LlvmFunction, place: MemoryLocation, element: LlvmValue) -> Bit:
    """Take one copy of an element out of a bag; whether there was one."""
    layout = as_array(place.layout)
    if layout.header is not None:
        status = _change(fn, "take", place, element, _fill_take)
        return fn.compare("ne", status, 0)
    item = item_place(fn, place, ordinal(fn, element))
    count = read(fn, item).raw
    there = fn.compare("ne", count, 0)
    write(fn, item, LlvmValue(layout.item, fn.sub(count, fn.word(there))))
    return there


def _change(
    fn: LlvmFunction,
    name: str,
    place: MemoryLocation,
    element: LlvmValue,
    fill: _Fill,
    extra: str = "",
) -> Word:
    """Call a helper that changes the sparse collection at an address; its status."""
    if not place.layout.small:
        return _call(fn, name, place, element, fill, extra)
    own = copied(fn, read(fn, place))
    status = _call(fn, name, own, element, fill, extra)
    put(fn, place, fn.load(own.pointer))
    return status


def _open_gap(fn: LlvmFunction, place: MemoryLocation, position: Word, length: Word) -> None:
    """Move the items from a position on one further; the item at the position is cleared."""
    moved = fn.sub(length, position)

    def move(index: Word, _after: str) -> None:
        source = fn.sub(fn.sub(length, index), 1)
        item = read(fn, item_place(fn, place, source))
        write(fn, item_place(fn, place, fn.add(source, 1)), item)

    fn.count(0, moved, move)
    clear(fn, item_place(fn, place, position))


def close_gap(fn: LlvmFunction, place: MemoryLocation, position: Word, length: Word) -> None:
    """Move the items after a position one back, and clear the last."""

    def move(index: Word, _after: str) -> None:
        item = read(fn, item_place(fn, place, fn.add(index, 1)))
        write(fn, item_place(fn, place, index), item)

    last = fn.sub(length, 1)
    fn.count(position, last, move)
    clear(fn, item_place(fn, place, last))
    set_length(fn, place, last)


def _fill_insert(fn: LlvmFunction, place: MemoryLocation, element: LlvmValue) -> None:
    found = _search(fn, place, element)
    fn.when(_is_there(fn, found), lambda: fn.give(0))
    length = length_of(fn, read(fn, place))
    fn.when(fn.compare("sle", as_array(place.layout).count, length), lambda: fn.give(FULL))
    position = fn.right(found, 1)
    _open_gap(fn, place, position, length)
    write(fn, item_place(fn, place, position), element)
    set_length(fn, place, fn.add(length, 1))
    fn.give(0)


def _fill_remove(fn: LlvmFunction, place: MemoryLocation, element: LlvmValue) -> None:
    found = _search(fn, place, element)
    fn.when(fn.compare("eq", fn.masked(found, 1), 0), lambda: fn.give(0))
    close_gap(fn, place, fn.right(found, 1), length_of(fn, read(fn, place)))
    fn.give(1)


def _fill_add(fn: LlvmFunction, place: MemoryLocation, element: LlvmValue, single: bool) -> None:
    layout = as_array(place.layout)
    assert isinstance(layout.kind, BagType)
    limit = layout.kind.copies
    copies: Word = 1 if single else fn.load("%extra")
    found = _search(fn, place, element)
    position = fn.right(found, 1)

    def more() -> None:
        target = _part_place(fn, item_place(fn, place, position), COUNT)
        count = fn.add(read(fn, target).raw, copies)
        fn.when(fn.compare("slt", limit, count), lambda: fn.give(FULL))
        write(fn, target, LlvmValue(target.layout, count))
        fn.give(0)

    fn.when(_is_there(fn, found), more)
    length = length_of(fn, read(fn, place))
    over = fn.compare("sle", layout.count, length)
    fn.when(over, lambda: fn.give(FULL))
    fn.when(fn.compare("slt", limit, copies), lambda: fn.give(FULL))
    _open_gap(fn, place, position, length)
    entry = item_place(fn, place, position)
    write(fn, _part_place(fn, entry, KEY), element)
    target = _part_place(fn, entry, COUNT)
    write(fn, target, LlvmValue(target.layout, copies))
    set_length(fn, place, fn.add(length, 1))
    fn.give(0)


def _fill_take(fn: LlvmFunction, place: MemoryLocation, element: LlvmValue) -> None:
    found = _search(fn, place, element)
    fn.when(fn.compare("eq", fn.masked(found, 1), 0), lambda: fn.give(0))
    position = fn.right(found, 1)
    target = _part_place(fn, item_place(fn, place, position), COUNT)
    count = read(fn, target).raw

    def last() -> None:
        close_gap(fn, place, position, length_of(fn, read(fn, place)))
        fn.give(1)

    fn.when(fn.compare("eq", count, 1), last)
    write(fn, target, LlvmValue(target.layout, fn.sub(count, 1)))
    fn.give(1)


# Operators


def combine(
    fn: LlvmFunction, how: str, a: LlvmValue, b: LlvmValue, layout: ValueLayout, full: Refuse
) -> LlvmValue:
    """`union`, `intersection` or `difference` of two sets, in a layout of the caller's choice."""
    both_dense = isinstance(a.layout, BitLayout) and isinstance(b.layout, BitLayout)
    if both_dense and isinstance(layout, BitLayout):
        words = map(partial(_BITWISE[how], fn), words_of(fn, a), words_of(fn, b))
        return from_words(fn, layout, words)
    result = temporary(fn, layout)

    def keep(element: LlvmValue, _after: str) -> None:
        wanted: Bit = True
        if how != "union":
            wanted = contains(fn, b, element)
        if how == "difference":
            wanted = fn.negated(wanted)
        fn.when(wanted, lambda: insert(fn, result, element, full))

    iterate(fn, a, keep)
    if how == "union":
        iterate(fn, b, lambda element, _: insert(fn, result, element, full))
    return read(fn, result)


_BITWISE: dict[str, Callable[[LlvmFunction, Word, Word], Word]] = {
    "union": LlvmFunction.either,
    "intersection": LlvmFunction.masked,
    "difference": LlvmFunction.without,
}


def subset(fn: LlvmFunction, a: LlvmValue, b: LlvmValue) -> Bit:
    """Emit the test that the set `a` is a subset of `b`."""
    if isinstance(a.layout, BitLayout) and isinstance(b.layout, BitLayout):
        extra = reduce(fn.either, map(fn.without, words_of(fn, a), words_of(fn, b)))
        return fn.compare("eq", extra, 0)
    result = fn.variable(1)

    def check(element: LlvmValue, after: str) -> None:
        def fail() -> None:
            fn.store(result, 0)
            fn.jump(after)

        fn.when(fn.negated(contains(fn, b, element)), fail)

    iterate(fn, a, check)
    return fn.compare("ne", fn.load(result), 0)


def relaid(fn: LlvmFunction, value: LlvmValue, layout: ValueLayout, full: Refuse) -> LlvmValue:
    """A set or bag of the same elements in another layout."""
    if value.layout == layout:
        return value
    if isinstance(value.layout, BitLayout) and isinstance(layout, BitLayout):
        return LlvmValue(layout, value.raw)  # The same bits, whatever the capacity.
    return rebuilt(fn, value, layout, lambda element: element, full)


def rebuilt(
    fn: LlvmFunction,
    value: LlvmValue,
    layout: ValueLayout,
    change: Callable[[LlvmValue], LlvmValue],
    full: Refuse,
) -> LlvmValue:
    """A set or bag in a layout, made of the changed elements of another."""
    result = temporary(fn, layout)
    if isinstance(layout.kind, BagType):
        iterate_counts(fn, value, lambda e, n, _: add_copies(fn, result, change(e), n, full))
    else:
        iterate(fn, value, lambda e, _: insert(fn, result, change(e), full))
    return read(fn, result)


def full_set(fn: LlvmFunction, layout: BitLayout) -> LlvmValue:
    """The dense set of all values of the element type."""
    sizes = (min(WORD, layout.count - index * WORD) for index in range(layout.size))
    return from_words(fn, layout, map(mask_of, sizes))
