"""Signatures of nodes: numbers that say what a state holds about a node, however nodes are named.

A node's *key* is cheap: what stands about it at fixed places, such as its entries of maps. Where
that is all that a state can say of it, the key is *exact*, and nodes of equal keys are
interchangeable in that state. *Colour refinement* tells more nodes apart: it reads the whole state.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial

from quorate.language.ir import types

from ..states.layout import (
    TAG,
    WORD,
    ArrayLayout,
    BitLayout,
    NullableLayout,
    ScalarLayout,
    StateLayout,
    StructLayout,
    bits_for,
    layout_of,
)
from . import collections, shapes
from .access import LlvmValue, item_of, length_of, part_named, read, words_of
from .context import state_places
from .llvm_builder import Bit, LlvmFunction, Word, signed
from .order import alternatives, from_ordinal
from .renaming import NodePermutationEmitter, mentions

_ODD = signed(0x9E3779B97F4A7C15)
_MIX = signed(0xBF58476D1CE4E5B9)
_FEW_ITEMS = 8  # of a map that a key reads one by one


def mixed(fn: LlvmFunction, word: Word) -> Word:
    """A word with its bits stirred: a bijection."""
    word = fn.mul(fn.op("xor", word, fn.right(word, 30)), _MIX)
    word = fn.mul(fn.op("xor", word, fn.right(word, 27)), _ODD)
    return fn.op("xor", word, fn.right(word, 31))


def _chained(fn: LlvmFunction, hashed: Word, word: Word) -> Word:
    return fn.add(fn.mul(hashed, _ODD), word)


def _variables(fn: LlvmFunction, layout: StateLayout) -> Iterator[LlvmValue]:
    """The variables of the state at `%state` that can name nodes."""
    places = state_places(layout, "%state", fn).values()
    return (read(fn, place) for place in places if mentions(place.layout.kind))


@dataclass
class NodeKeyEmitter:
    """Writes the key of the node `%node` of a sort: facts side by side, hashed beyond a word."""

    fn: LlvmFunction
    sort: types.NodeSort
    renaming: NodePermutationEmitter
    exact: bool = True
    _key: Word = 0
    _width: int = 0
    _present: Bit = True  # the variants that hold what is being read

    def key(self, layout: StateLayout) -> Word:
        """The key in the state at `%state`. Afterwards, `exact` says whether keys are."""
        for value in _variables(self.fn, layout):
            self._read(value, own=False)
        return self._key

    def _note(self, bits: Word, width: int) -> None:
        fn = self.fn
        bits = fn.select(self._present, bits, 0)
        self._width += width
        if self._width <= WORD:
            self._key = fn.either(fn.left(self._key, width), bits)
        else:
            self._key = _chained(fn, self._key, bits)
            self.exact = False

    def _read(self, value: LlvmValue, *, own: bool) -> None:
        """Note the facts in a value. `own`: it is, or is in, the node's entry of a map."""
        fn = self.fn
        layout = value.layout
        if not own and not mentions(layout.kind, self.sort):
            return
        if not mentions(layout.kind):
            for word in list(words_of(fn, value)):
                self._note(word, layout.width if layout.small else WORD)
            return
        match layout:
            case StructLayout(kind=types.RecordType(_, fields)):
                for name, _ in fields:
                    self._read(part_named(fn, value, name), own=own)
                return
            case StructLayout():
                self._variants(value, own=own)
            case ArrayLayout(kind=types.MapType(types.NodeType(sort))) if sort == self.sort:
                self._read(item_of(fn, value, "%node"), own=True)
            case ArrayLayout(kind=types.MapType(key), count=count) if (
                count <= _FEW_ITEMS and not mentions(key)
            ):
                for index in range(count):
                    self._read(item_of(fn, value, index), own=own)
                return
            case ScalarLayout() | NullableLayout() if mentions(layout.kind, self.sort):
                itself = fn.add("%node", int(isinstance(layout, NullableLayout)))
                self._note(fn.word(fn.compare("eq", value.raw, itself)), 1)
            case BitLayout() if mentions(layout.kind, self.sort):
                self._elements(value, layout)
            case _:
                self.exact = False
        if own:  # it names other nodes, of which a key says nothing
            self.exact = False
            self._shape(value)

    def _variants(self, value: LlvmValue, *, own: bool) -> None:
        """Read a union or an option as each of its variants; those that it is not count as 0."""
        fn = self.fn
        around = self._present
        tag = part_named(fn, value, TAG).raw
        for number, name in alternatives(value.layout):
            self._present = fn.both(around, fn.compare("eq", tag, number))
            self._read(part_named(fn, value, name), own=own)
        self._present = around

    def _shape(self, value: LlvmValue) -> None:
        """Note the size or the variant of a value."""
        fn = self.fn
        match value.layout:
            case NullableLayout():
                self._note(fn.word(shapes.is_none(fn, value)), 1)
            case StructLayout(parts=parts):
                self._note(part_named(fn, value, TAG).raw, parts[TAG].layout.width)
            case BitLayout(count=count):
                self._note(collections.size(fn, value), bits_for(count + 1))
            case ArrayLayout(header=header) if header is not None:
                self._note(length_of(fn, value), header.layout.width)

    def _elements(self, value: LlvmValue, layout: BitLayout) -> None:
        """Note which elements of a dense set name the node; if some name two, how many do."""
        fn = self.fn
        first = self.renaming.starts[self.sort.name]
        images = self.renaming.images(layout.element.kind)
        if images is None:
            self.exact = False
            return
        own = range(first, first + self.sort.size)
        if all(len(image.nodes) <= 1 for image in images):
            groups = {(one.base, step) for one in images for step, node in one.nodes if node in own}
            if len(groups) <= WORD:
                for base, step in sorted(groups):
                    position = fn.add(fn.mul("%node", step), base)
                    self._note(fn.word(collections.has_bit(fn, value, position)), 1)
                return
        self.exact = False
        masks = [0] * (len(own) * layout.size)
        for position, image in enumerate(images):
            for node in (node - first for _, node in image.nodes if node in own):
                masks[node * layout.size + position // WORD] |= 1 << position % WORD
        row = fn.offset(fn.module.table(masks), fn.mul("%node", layout.size))
        total: Word = 0
        for index, word in enumerate(list(words_of(fn, value))):
            total = fn.add(total, fn.ones(fn.masked(word, fn.load(fn.offset(row, index)))))
        self._note(total, bits_for(layout.count + 1))


@dataclass(frozen=True)
class _Context:
    """The way from a variable to a part of it: the hash of what was passed, and the nodes.

    Nodes are positions in the table of colours. `in_set`: the way leads through a set or bag.
    """

    hashed: Word
    nodes: tuple[Word, ...] = ()
    in_set: bool = False


@dataclass(frozen=True)
class ColourRefinementEmitter:
    """Writes one round of colour refinement, for all nodes in one pass over the state.

    A state is read as tuples of plain values and nodes, such as a message, or the keys and the
    value of an entry of nested maps. A tuple is hashed with the `%colours` of its nodes, and the
    hash is added to the `%sums` of each. In both tables, sorts begin at `starts`, and the position
    `nobody` stands for None. With a `total`, all hashes are added to that slot instead.
    """

    fn: LlvmFunction
    starts: dict[str, int]
    nobody: int
    total: str = ""

    def state(self, layout: StateLayout) -> None:
        """Add up the tuples of the state at `%state`."""
        for number, value in enumerate(_variables(self.fn, layout), 1):
            self._tuple(_Context(mixed(self.fn, number)), value)

    def _tuple(self, context: _Context, *values: LlvmValue) -> None:
        """Add the tuple of these values, and those in their variants and collections."""
        fn = self.fn
        before = context.nodes
        nested: list[LlvmValue] = []
        for value in _fields(fn, values):
            if not mentions(value.layout.kind):
                context = self._with(context, *words_of(fn, value))
            elif isinstance(value.layout, ScalarLayout | NullableLayout):
                context = self._with_node(context, value)
            else:
                nested.append(value)
        lone_variant = len(nested) == 1 and isinstance(nested[0].layout, StructLayout)
        if context.in_set and nested and not lone_variant and not self.total:
            # Nothing else says which of the tuples inside belong to the same element.
            total = fn.variable(0)
            replace(self, total=total)._tuple(context, *nested)
            context = self._with(context, fn.load(total))
        if not nested or (context.nodes != before and not lone_variant):
            self._add(context)
        for number, value in enumerate(nested):
            self._inside(self._with(context, number), value)

    def _with(self, context: _Context, *words: Word) -> _Context:
        for word in words:
            context = replace(context, hashed=_chained(self.fn, context.hashed, word))
        return context

    def _with_node(self, context: _Context, value: LlvmValue) -> _Context:
        """Hash the colour of a node, and which of the earlier nodes it is."""
        fn = self.fn
        layout = value.layout
        kind = layout.inner.kind if isinstance(layout, NullableLayout) else layout.kind
        assert isinstance(kind, types.NodeType)
        node = fn.add(value.raw, self.starts[kind.sort.name])
        if isinstance(layout, NullableLayout):
            node = fn.select(shapes.is_none(fn, value), self.nobody, fn.sub(node, 1))
        same = [fn.word(fn.compare("eq", node, other)) for other in context.nodes]
        context = self._with(context, fn.load(fn.offset("%colours", node)), *same)
        return replace(context, nodes=(*context.nodes, node))

    def _add(self, context: _Context) -> None:
        fn = self.fn
        hashed = mixed(fn, context.hashed)
        sums = [self.total] if self.total else [fn.offset("%sums", one) for one in context.nodes]
        for place in sums:
            fn.store(place, fn.add(fn.load(place), hashed))
            hashed = fn.mul(hashed, _MIX)

    def _inside(self, context: _Context, value: LlvmValue) -> None:
        """Add the tuples in a union, an option or a collection."""
        fn = self.fn
        layout = value.layout
        in_set = replace(context, in_set=True)

        def variant(tag: int, take: Callable[[], LlvmValue]) -> None:
            self._tuple(self._with(context, tag), take())

        def entry(index: Word, _after: str) -> None:
            item = item_of(fn, value, index)
            if isinstance(layout.kind, types.MapType):
                self._tuple(context, from_ordinal(fn, layout_of(layout.kind.key), index), item)
            else:
                self._tuple(self._with(context, index), item)

        def counted(element: LlvmValue, copies: Word, _after: str) -> None:
            self._tuple(self._with(in_set, copies), element)

        match layout.kind:
            case types.UnionType(variants):
                for tag, record in enumerate(variants):
                    then = partial(variant, tag, partial(shapes.variant, fn, value, record.name))
                    fn.when(shapes.has_variant(fn, value, record.name), then)
            case types.OptionType():
                some = partial(variant, 1, partial(shapes.unwrapped, fn, value))
                fn.when(shapes.is_none(fn, value), partial(self._add, context), some)
            case types.MapType(key):
                fn.count(0, types.cardinality(key), entry)
            case types.SeqType():
                fn.count(0, length_of(fn, value), entry)
            case types.BagType():
                collections.iterate_counts(fn, value, counted)
            case _:
                collections.iterate(fn, value, lambda element, _: self._tuple(in_set, element))


def _fields(fn: LlvmFunction, values: Sequence[LlvmValue]) -> Iterator[LlvmValue]:
    """The values, with records that name nodes taken apart."""
    for value in values:
        kind = value.layout.kind
        if isinstance(kind, types.RecordType) and mentions(kind):
            yield from _fields(fn, [part_named(fn, value, name) for name, _ in kind.fields])
        else:
            yield value
