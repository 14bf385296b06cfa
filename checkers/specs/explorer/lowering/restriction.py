"""Collections from tables: constants, and the elements of a dense set that fulfil a condition."""

from __future__ import annotations

from collections.abc import Callable
from functools import reduce

from quorate.language.ir.nodes import Apply, Const, Expr, Local, Op
from quorate.language.ir.types import RecordType, UnionType, cardinality, is_subtype

from ..states.layout import WORD, BitLayout
from .access import LlvmValue, constant, from_words, words_of
from .context import LoweringContext, result_layout
from .llvm_builder import Bit, LlvmFunction, Pointer, Word, mask_of
from .masks import SetFilterMask

_ONES = (1 << WORD) - 1
_COLLECTIONS = {Op.SET, Op.SEQ, Op.WITH}
_CONSTRUCTORS = {*_COLLECTIONS, Op.EACH, Op.RECORD}

Number = Callable[[Expr], Word]
"""Writes the position of a key among the values of its type."""


def restricted(
    cx: LoweringContext, source: LlvmValue, found: list[SetFilterMask], number: Number
) -> LlvmValue:
    """The elements of a dense set that all the masks admit."""
    layout = source.layout
    assert isinstance(layout, BitLayout)
    if not found:
        return source
    rows = [_row(cx.fn, mask, layout.size, number) for mask in found]
    fn = cx.fn

    def admitted(index: int, word: Word) -> Word:
        return reduce(fn.masked, (fn.load(fn.offset(row, index)) for row in rows), word)

    return from_words(fn, layout, map(admitted, range(layout.size), words_of(fn, source)))


def _row(fn: LlvmFunction, mask: SetFilterMask, words: int, number: Number) -> Pointer:
    """The address of the row of a mask for the keys as they are."""
    table = [row >> (WORD * index) & _ONES for row in mask.rows for index in range(words)]
    position: Word = 0
    for key in mask.keys:
        position = fn.add(fn.mul(position, cardinality(key.type)), number(key))
    return fn.offset(fn.module.table(table), fn.mul(position, words))


def nonempty(fn: LlvmFunction, bits: LlvmValue) -> Bit:
    """Emit the test that a dense set is not empty."""
    return fn.compare("ne", reduce(fn.either, words_of(fn, bits)), 0)


def variants(fn: LlvmFunction, bits: LlvmValue, name: str, target: BitLayout) -> LlvmValue:
    """The records of that name in a dense set of a union, as a set of that record."""
    layout = bits.layout
    assert isinstance(layout, BitLayout)
    assert isinstance(layout.element.kind, UnionType)
    start = 0
    for kind in layout.element.kind.variants:
        if kind.name == name:
            break
        start += cardinality(kind)
    words = [_word_from(fn, bits, start + WORD * index) for index in range(target.size)]
    words[-1] = fn.masked(words[-1], mask_of(target.count - WORD * (target.size - 1)))
    return from_words(fn, target, words)


def _word_from(fn: LlvmFunction, bits: LlvmValue, start: int) -> Word:
    """The 64 bits of a dense set from one on; zeros after its end."""
    index, shift = divmod(start, WORD)
    low = fn.right(_word(fn, bits, index), shift)
    return fn.either(low, fn.left(_word(fn, bits, index + 1), WORD - shift)) if shift else low


def _word(fn: LlvmFunction, bits: LlvmValue, index: int) -> Word:
    if index >= bits.layout.size:
        return 0
    return bits.raw if bits.layout.small else fn.load(fn.offset(bits.address, index))


def is_variant(expr: Expr, name: str) -> str | None:
    """The record that an expression narrows the local `name` to; None for other expressions."""
    match expr:
        case Apply(type=RecordType(record, _), op=Op.NARROW, args=(Local(UnionType(), local),)):
            return record if local == name else None
    return None


def packed_literal(cx: LoweringContext, expr: Apply) -> LlvmValue | None:
    """The value of a collection of several constants. None for any other expression."""
    if expr.op not in _COLLECTIONS or len(expr.args) < 2 or not _is_literal(expr):
        return None
    layout = result_layout(expr)
    words = cx.tables.packed(layout, expr)
    if layout.small:
        return constant(layout, words[0])
    return LlvmValue(layout, cx.fn.module.table(words))


def _is_literal(expr: Expr) -> bool:
    match expr:
        case Apply(kind, Op.COERCE, (inner,)):
            return _is_literal(inner) and is_subtype(inner.type, kind)
        case Apply(_, op, args):
            return op in _CONSTRUCTORS and all(map(_is_literal, reversed(args)))
    return isinstance(expr, Const)
