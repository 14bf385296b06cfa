"""COERCE: the same value in another type, with a trap where it does not fit."""

from __future__ import annotations

from quorate.language.ir import types

from ..states.layout import ArrayLayout, BitLayout, ValueLayout, layout_of
from . import collections, shapes
from .access import (
    LlvmValue,
    as_array,
    item_of,
    item_place,
    length_of,
    part_named,
    read,
    set_length,
    structure,
    temporary,
    write,
)
from .collections import Refuse
from .llvm_builder import LlvmFunction, Word


def coerce(fn: LlvmFunction, value: LlvmValue, layout: ValueLayout, bound: Refuse) -> LlvmValue:
    """The value in a layout of another type; `bound` where it does not fit."""
    if value.layout == layout:
        return value
    match value.layout.kind, layout.kind:
        case types.IntType(), types.IntType():
            fn.unless(collections.is_within(fn, value, layout), bound)
            return LlvmValue(layout, value.raw)
        case types.OptionType(), types.OptionType():
            return _option(fn, value, layout, bound)
        case _, types.OptionType(inner):
            return shapes.present(fn, layout, coerce(fn, value, layout_of(inner), bound))
        case types.RecordType(), types.RecordType(_, fields):
            items = [coerce(fn, part_named(fn, value, n), layout_of(k), bound) for n, k in fields]
            return shapes.record(fn, layout, items)
        case types.EnumType(_, ours), types.EnumType(_, theirs):
            position: Word = -1
            for at, member in enumerate(ours):
                if member in theirs:
                    found = fn.compare("eq", value.raw, at)
                    position = fn.select(found, theirs.index(member), position)
            if not set(ours) <= set(theirs):
                fn.when(fn.compare("eq", position, -1), bound)
            return LlvmValue(layout, position)
        case types.RecordType(), types.UnionType():
            return _tagged(fn, value, layout, bound)
        case types.UnionType(), types.UnionType():
            return _union(fn, value, layout, bound)
        case (types.SetType(), types.SetType()) | (types.BagType(), types.BagType()):
            return _set_or_bag(fn, value, layout, bound)
        case (types.SeqType(), types.SeqType()) | (types.MapType(), types.MapType()):
            return _items(fn, value, as_array(layout), bound)
    raise AssertionError(f"no coercion from {value.layout.kind} to {layout.kind}")


def _option(fn: LlvmFunction, value: LlvmValue, layout: ValueLayout, bound: Refuse) -> LlvmValue:
    assert isinstance(layout.kind, types.OptionType)
    inner = layout_of(layout.kind.inner)
    result = temporary(fn, layout)

    def there() -> None:
        wanted = coerce(fn, shapes.unwrapped(fn, value), inner, bound)
        write(fn, result, shapes.present(fn, layout, wanted))

    fn.when(fn.negated(shapes.is_none(fn, value)), there)
    return read(fn, result)


def _tagged(fn: LlvmFunction, record: LlvmValue, layout: ValueLayout, bound: Refuse) -> LlvmValue:
    assert isinstance(record.layout.kind, types.RecordType)
    variant = structure(layout).parts[record.layout.kind.name].layout
    return shapes.tagged(fn, layout, coerce(fn, record, variant, bound))


def _union(fn: LlvmFunction, value: LlvmValue, layout: ValueLayout, bound: Refuse) -> LlvmValue:
    source = value.layout.kind
    target = layout.kind
    assert isinstance(source, types.UnionType)
    assert isinstance(target, types.UnionType)
    for name, known in value.known.items():
        if target.tag(name) is not None:
            return _tagged(fn, known, layout, bound)
    result = temporary(fn, layout)
    for record in source.variants:

        def keep(name: str = record.name) -> None:
            if target.tag(name) is None:
                bound()
                return
            write(fn, result, _tagged(fn, shapes.variant(fn, value, name), layout, bound))

        fn.when(shapes.has_variant(fn, value, record.name), keep)
    return read(fn, result)


def _set_or_bag(
    fn: LlvmFunction, value: LlvmValue, layout: ValueLayout, bound: Refuse
) -> LlvmValue:
    assert isinstance(layout.kind, types.SetType | types.BagType)
    target = collections.element_layout(layout)
    source = value.layout
    if isinstance(source, BitLayout) and isinstance(layout, BitLayout) and source.element == target:
        capacity = layout.kind.capacity
        if capacity is not None and capacity < layout.count:
            fn.when(fn.compare("slt", capacity, collections.size(fn, value)), bound)
        return LlvmValue(layout, value.raw)
    return collections.rebuilt(fn, value, layout, lambda e: coerce(fn, e, target, bound), bound)


def _items(fn: LlvmFunction, value: LlvmValue, layout: ArrayLayout, bound: Refuse) -> LlvmValue:
    """The items of a sequence or a map one by one."""
    length = layout.count if layout.header is None else length_of(fn, value)
    if layout.count < as_array(value.layout).count:
        fn.when(fn.compare("slt", layout.count, length), bound)
    result = temporary(fn, layout)

    def convert(index: Word, _after: str) -> None:
        converted = coerce(fn, item_of(fn, value, index), layout.item, bound)
        write(fn, item_place(fn, result, index), converted)

    fn.count(0, length, convert)
    if layout.header is not None:
        set_length(fn, result, length)
    return read(fn, result)
