"""COERCE: the same value in another type, with a trap where it does not fit."""

from __future__ import annotations

from quorate.language.ir import types

from ..states.layout import ArrayLayout, BitLayout, ValueLayout, layout_of
from . import collections, shapes
from .access import LlvmValue, as_array, length_of, part_named, read, structure, temporary, write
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
        case (types.OptionType(), types.OptionType()) | (types.UnionType(), types.UnionType()):
            return _content(fn, value, layout, bound)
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
        case types.RecordType(name), types.UnionType():
            variant = structure(layout).parts[name].layout
            return shapes.tagged(fn, layout, coerce(fn, value, variant, bound))
        case (types.SetType(), types.SetType()) | (types.BagType(), types.BagType()):
            return _set_or_bag(fn, value, layout, bound)
        case (types.SeqType(), types.SeqType()) | (types.MapType(), types.MapType()):
            return _items(fn, value, as_array(layout), bound)
    raise AssertionError(f"no coercion from {value.layout.kind} to {layout.kind}")


def _content(fn: LlvmFunction, value: LlvmValue, layout: ValueLayout, bound: Refuse) -> LlvmValue:
    """Move the content of an option or a union into another one."""

    def has_place(inner: LlvmValue) -> bool:
        match inner.layout.kind, layout.kind:
            case types.RecordType(name), types.UnionType() as union:
                return union.tag(name) is not None
        return True

    for known in filter(has_place, value.known.values()):
        return coerce(fn, known, layout, bound)
    result = temporary(fn, layout)

    def keep(inner: LlvmValue) -> None:
        if has_place(inner):
            write(fn, result, coerce(fn, inner, layout, bound))
        else:
            bound()

    shapes.with_content(fn, value, keep)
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
    if layout.count < as_array(value.layout).count:
        fn.when(fn.compare("slt", layout.count, length_of(fn, value)), bound)
    return shapes.with_changed_items(fn, value, layout, lambda e: coerce(fn, e, layout.item, bound))
