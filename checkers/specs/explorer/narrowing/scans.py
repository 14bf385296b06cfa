"""Machine code that goes through packed states: to find extreme values, or to recode them."""

from __future__ import annotations

import ctypes
from collections.abc import Callable, Collection
from functools import lru_cache, partial

from quorate.language.ir import types
from quorate.language.ir.nodes import SpecIR
from quorate.language.ir.signatures import fits, max_size
from quorate.language.ir.walk import inner_types, types_of

from ..calls import call
from ..jit.codegen import FAST, QUICK, LinkedCode, linked, object_code
from ..lowering import collections, shapes
from ..lowering.access import LlvmValue, item_of, part_named, read, write
from ..lowering.coercion import coerce
from ..lowering.context import state_places
from ..lowering.llvm_builder import LlvmFunction, LlvmModule, Pointer, Word
from ..states.layout import ArrayLayout, StateLayout
from ..threads.workers import Words

_MANY = 1 << 22  # words of states from which on optimised code pays
_LEAST = -(1 << 63)


def _state_loop(
    words: int, states: int, body: Callable[[LlvmFunction, Pointer, Word], None]
) -> Callable[[bytes, int], int]:
    """A function that runs a body on each state, with the address of a buffer for its results.

    `states` says how many there will be in all.
    """
    module = LlvmModule()
    parameters = "ptr noalias %states, i64 %count, ptr noalias %out"
    fn = module.function("each", parameters, "i64", internal=False)
    fn.count(0, "%count", lambda at, _: body(fn, fn.offset("%states", fn.mul(at, words)), at))
    fn.give(0)
    code = _compiled(module.text(), FAST if states * words > _MANY else QUICK)
    return lambda packed, out: call(code.addresses["each"], packed, len(packed) // (8 * words), out)


@lru_cache(maxsize=16)
def _compiled(text: str, level: int) -> LinkedCode:
    code = linked(object_code(text, level), ["each"], "scan")
    assert code is not None
    return code


class ExtremeStates:
    """The states in which each int and collection of some variables is smallest and largest."""

    def __init__(self, layout: StateLayout, variables: Collection[str], states: int) -> None:
        """`states` says how many there will be in all."""
        self._words = layout.words
        self._entries = 0  # each has the greatest score so far, and 1 + the number of its state

        def body(fn: LlvmFunction, state: Pointer, at: Word) -> None:
            for name, place in state_places(layout, state, fn).items():
                if name in variables:
                    self._visit(fn, at, read(fn, place))

        self._loop = _state_loop(layout.words, states, body)
        self._table = (ctypes.c_int64 * (2 * self._entries))(*[_LEAST, 0] * self._entries)
        self._best: dict[int, Words] = {}

    def add(self, states: bytes) -> None:
        """Look at more states."""
        self._loop(states, ctypes.addressof(self._table))
        words = memoryview(states).cast("Q")
        for entry in range(self._entries):
            if end := self._table[2 * entry + 1] * self._words:
                self._best[entry] = tuple(words[end - self._words : end])
                self._table[2 * entry + 1] = 0

    def found(self) -> list[Words]:
        """The extreme states so far."""
        return sorted(set(self._best.values()))

    def _note(self, fn: LlvmFunction, at: Word, number: Word) -> None:
        def keep(entry: Pointer, score: Word) -> None:
            fn.store(entry, score)
            fn.store(fn.offset(entry, 1), fn.add(at, 1))

        for score in (number, fn.sub(0, number)):
            entry = fn.offset("%out", 2 * self._entries)
            self._entries += 1
            fn.when(fn.compare("slt", fn.load(entry), score), partial(keep, entry, score))

    def _visit(self, fn: LlvmFunction, at: Word, value: LlvmValue) -> None:
        visit = partial(self._visit, fn, at)
        layout = value.layout
        match layout.kind if _has_numbers(layout.kind) else None:
            case types.IntType():
                self._note(fn, at, value.raw)
            case types.OptionType() | types.UnionType():
                shapes.with_content(fn, value, visit)
            case types.RecordType(_, fields):
                for name, _ in fields:
                    visit(part_named(fn, value, name))
            case types.MapType():
                assert isinstance(layout, ArrayLayout)
                fn.count(0, layout.count, lambda index, _: visit(item_of(fn, value, index)))
            case types.SetType(element) | types.SeqType(element) | types.BagType(element):
                self._note(fn, at, collections.distinct(fn, value))
                if _has_numbers(element):
                    collections.iterate(fn, value, lambda item, _: visit(item))


def _has_numbers(kind: types.Type) -> bool:
    """True if a type has an int or a collection in it."""
    return any(isinstance(inner, types.IntType | types.Collection) for inner in types_of((kind,)))


def recoder(old: StateLayout, new: StateLayout, states: int) -> Callable[[bytes], bytes]:
    """A function from packed states to the same states in a layout that has room for them."""

    def body(fn: LlvmFunction, state: Pointer, at: Word) -> None:
        given = state_places(old, state, fn)
        for name, place in state_places(new, fn.offset("%out", fn.mul(at, new.words)), fn).items():
            write(fn, place, coerce(fn, read(fn, given[name]), place.layout, lambda: fn.give(1)))

    loop = _state_loop(old.words, states, body)

    def recode(packed: bytes) -> bytes:
        out = ctypes.create_string_buffer(len(packed) // old.words * new.words)
        if loop(packed, ctypes.addressof(out)):
            raise RuntimeError("a stored state does not fit its new layout")
        return out.raw

    return recode


def is_recodable(old: StateLayout, new: StateLayout) -> bool:
    """True if two layouts differ only in the ranges of ints and in capacities."""
    kinds = ([(n, _shape(p.layout.kind)) for n, p in one.parts.items()] for one in (old, new))
    return next(kinds) == next(kinds)


def has_same_shapes(old: SpecIR, new: SpecIR) -> bool:
    """True if the variables of two specs differ only in the ranges of ints and in capacities."""
    before, after = ([_shape(own.type) for own in spec.variables] for spec in (old, new))
    return before == after


def loses_room(old: StateLayout, new: StateLayout) -> bool:
    """True if a layout has less room somewhere than another, from which it `is_recodable`."""
    pairs = zip(old.parts.values(), new.parts.values(), strict=True)
    return any(_loses_room(ours.layout.kind, theirs.layout.kind) for ours, theirs in pairs)


def _loses_room(old: types.Type, new: types.Type) -> bool:
    if isinstance(old, types.IntType):
        return not fits(old, new)
    is_smaller = isinstance(old, types.Collection) and max_size(new) < max_size(old)
    return is_smaller or any(map(_loses_room, inner_types(old), inner_types(new)))


def _shape(kind: types.Type) -> object:
    match kind:
        case types.MapType(key, value):
            return key, _shape(value)
        case types.RecordType(name, fields):
            return name, [(field, _shape(inner)) for field, inner in fields]
        case types.EnumType() | types.NodeType():
            return kind
    return type(kind), [_shape(inner) for inner in inner_types(kind)]
