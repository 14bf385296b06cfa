"""Renaming nodes in values: `permute`, and what it is made of."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass
from functools import cache, partial

from quorate.language.ir.types import (
    BagType,
    IntType,
    MapType,
    NodeSort,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
    cardinality,
)
from quorate.language.ir.walk import inner_types

from ..states.layout import (
    ArrayLayout,
    BitLayout,
    NullableLayout,
    ScalarLayout,
    StructLayout,
    layout_of,
)
from . import collections, shapes
from .access import (
    LlvmValue,
    as_array,
    code,
    decoded,
    item_of,
    item_place,
    item_shift,
    part_named,
    read,
    temporary,
    write,
)
from .llvm_builder import LlvmFunction, Pointer, Word, signed
from .order import from_ordinal, ordinal

UNROLLED = 128
"""Items of a small map or bag that are moved one by one, without a loop, at most."""


@cache
def mentions(kind: Type, sort: NodeSort | None = None) -> bool:
    """True if the type can contain a node of the sort; by default, of any unordered sort."""
    if isinstance(kind, NodeType):
        own = kind.sort
        return own == sort if sort is not None else not own.ordered and own.size > 1
    return any(mentions(inner, sort) for inner in inner_types(kind))


@dataclass(frozen=True)
class PermutedElementIndex:
    """An element's ordinal after renaming: `base`, plus `factor` times each node's new number.

    Nodes are given as positions in the permutation.
    """

    base: int
    nodes: tuple[tuple[int, int], ...] = ()


@dataclass(frozen=True)
class NodePermutationEmitter:
    """Writes code that renames nodes. `starts`: where each sort begins in a permutation."""

    starts: dict[str, int]

    def value(self, fn: LlvmFunction, value: LlvmValue, permutation: Pointer) -> LlvmValue:
        """A value with its nodes renamed."""
        layout = value.layout
        if not mentions(layout.kind):
            return value
        renamed = partial(self.value, fn, permutation=permutation)
        match layout:
            case ScalarLayout(kind=NodeType(sort)):
                return LlvmValue(layout, self._node(fn, sort, value.raw, permutation))
            case NullableLayout():
                return self._nullable(fn, value, permutation)
            case StructLayout(kind=RecordType(_, fields)):
                parts = [renamed(part_named(fn, value, name)) for name, _ in fields]
                return shapes.record(fn, layout, parts)
            case StructLayout():
                return self._alternative(fn, value, permutation)
            case BitLayout():
                return self._bits(fn, value, permutation)
            case ArrayLayout(header=None):
                return self._dense(fn, value, permutation)
            case ArrayLayout(kind=SeqType()):
                return shapes.with_changed_items(fn, value, layout, renamed)
        return self._sparse(fn, value, permutation)

    def _node(self, fn: LlvmFunction, sort: NodeSort, index: Word, permutation: Pointer) -> Word:
        return fn.load(fn.offset(permutation, fn.add(index, self.starts[sort.name])))

    def _nullable(self, fn: LlvmFunction, value: LlvmValue, permutation: Pointer) -> LlvmValue:
        assert isinstance(value.layout, NullableLayout)
        sort = value.layout.inner.kind
        assert isinstance(sort, NodeType)
        none = fn.compare("eq", value.raw, 0)
        index = fn.select(none, 0, fn.sub(value.raw, 1))
        renamed = fn.add(self._node(fn, sort.sort, index, permutation), 1)
        return LlvmValue(value.layout, fn.select(none, 0, renamed))

    def _alternative(self, fn: LlvmFunction, value: LlvmValue, permutation: Pointer) -> LlvmValue:
        """A union, or an option of something composite."""
        layout = value.layout
        result = temporary(fn, layout)

        holding = shapes.tagged if isinstance(layout.kind, UnionType) else shapes.present

        def keep(inner: LlvmValue) -> None:
            write(fn, result, holding(fn, layout, self.value(fn, inner, permutation)))

        shapes.with_content(fn, value, keep)
        return read(fn, result)

    def _bits(self, fn: LlvmFunction, value: LlvmValue, permutation: Pointer) -> LlvmValue:
        layout = value.layout
        assert isinstance(layout, BitLayout)
        assert isinstance(layout.kind, SetType)
        images = self.images(layout.kind.element)
        if images is None:
            return self._sparse(fn, value, permutation)
        if not layout.small:
            return self._by_table(fn, value, images, permutation)
        # Elements that name the same nodes in the same fields move by the same distance.
        groups: dict[tuple[tuple[tuple[int, int], ...], int], int] = defaultdict(int)
        for position, image in enumerate(images):
            groups[image.nodes, position - image.base] |= 1 << image.base
        result: Word = 0
        for (nodes, shift), mask in groups.items():
            bits = fn.masked(fn.right(value.raw, shift), signed(mask))
            distance = self._target(fn, PermutedElementIndex(0, nodes), permutation)
            result = fn.either(result, fn.left(bits, distance))
        return decoded(fn, layout, result)

    def _by_table(
        self,
        fn: LlvmFunction,
        value: LlvmValue,
        images: list[PermutedElementIndex],
        permutation: Pointer,
    ) -> LlvmValue:
        """A wide dense set as a set of ordinals, whose images are looked up."""
        ordinals = layout_of(SetType(IntType(0, len(images) - 1)))
        place = temporary(fn, ordinals)
        most = max(len(image.nodes) for image in images)
        padded = [(*image.nodes, *[(0, 0)] * (most - len(image.nodes))) for image in images]

        def move(element: LlvmValue, _after: str) -> None:
            def look_up(column: list[int]) -> Word:
                return fn.load(fn.offset(fn.module.table(column), element.raw))

            target = look_up([image.base for image in images])
            for pairs in zip(*padded, strict=True):
                number = fn.load(fn.offset(permutation, look_up([node for _, node in pairs])))
                target = fn.add(target, fn.mul(number, look_up([factor for factor, _ in pairs])))
            collections.insert(fn, place, LlvmValue(element.layout, target), _never)

        collections.iterate(fn, LlvmValue(ordinals, value.raw), move)
        return LlvmValue(value.layout, place.pointer)

    def _target(self, fn: LlvmFunction, image: PermutedElementIndex, permutation: Pointer) -> Word:
        target: Word = image.base
        for factor, node in image.nodes:
            number = fn.load(fn.offset(permutation, node))
            target = fn.add(target, fn.mul(number, factor))
        return target

    def images(self, kind: Type) -> list[PermutedElementIndex] | None:
        """The image of each value of a small type, or None if it is not linear in the nodes."""
        found = [self._image(kind, position) for position in range(cardinality(kind))]
        return None if None in found else [image for image in found if image is not None]

    def _image(self, kind: Type, position: int) -> PermutedElementIndex | None:
        if not mentions(kind):
            return PermutedElementIndex(position)
        match kind:
            case NodeType(sort):
                return PermutedElementIndex(0, ((1, self.starts[sort.name] + position),))
            case OptionType(inner):
                if position == 0:
                    return PermutedElementIndex(0)
                return _shifted(self._image(inner, position - 1), 1)
            case UnionType(variants):
                base = 0
                for variant in variants:
                    if position < base + cardinality(variant):
                        return _shifted(self._image(variant, position - base), base)
                    base += cardinality(variant)
            case RecordType(_, fields):
                return self._record_image([field for _, field in fields], position)
        return None

    def _record_image(self, fields: list[Type], position: int) -> PermutedElementIndex | None:
        base = 0
        factor = 1
        nodes: list[tuple[int, int]] = []
        for field in reversed(fields):
            position, digit = divmod(position, cardinality(field))
            image = self._image(field, digit)
            if image is None:
                return None
            base += image.base * factor
            nodes += [(inner * factor, node) for inner, node in image.nodes]
            factor *= cardinality(field)
        return PermutedElementIndex(base, tuple(nodes))

    def _dense(self, fn: LlvmFunction, value: LlvmValue, permutation: Pointer) -> LlvmValue:
        """A map, or a dense bag: items move with their keys."""
        layout = as_array(value.layout)
        assert isinstance(layout.kind, MapType | BagType)
        key = layout.kind.key if isinstance(layout.kind, MapType) else layout.kind.element
        images = self.images(key) if layout.count <= UNROLLED else None
        if layout.small and images is not None:
            result: Word = 0
            for position, image in enumerate(images):
                item = self.value(fn, item_of(fn, value, position), permutation)
                target = self._target(fn, image, permutation)
                shift = item_shift(fn, layout, target)
                result = fn.either(result, fn.left(code(fn, item), shift))
            return decoded(fn, layout, result)
        place = temporary(fn, layout)

        def move(index: Word, _after: str) -> None:
            renamed = self.value(fn, from_ordinal(fn, layout_of(key), index), permutation)
            item = self.value(fn, item_of(fn, value, index), permutation)
            write(fn, item_place(fn, place, ordinal(fn, renamed)), item)

        fn.count(0, layout.count, move)
        return read(fn, place)

    def _sparse(self, fn: LlvmFunction, value: LlvmValue, permutation: Pointer) -> LlvmValue:
        """A set or bag, element by element."""
        renamed = partial(self.value, fn, permutation=permutation)
        return collections.rebuilt(fn, value, value.layout, renamed, _never)


def _never() -> None:
    """Refuse nothing: a collection has room for as many elements as before."""


def _shifted(image: PermutedElementIndex | None, by: int) -> PermutedElementIndex | None:
    return None if image is None else PermutedElementIndex(image.base + by, image.nodes)
