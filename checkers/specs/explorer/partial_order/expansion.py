"""An `expand` that gives only the successors by a stubborn set.

It expands a state fully, which shows its traps and its enabled transitions. Then it reads the
cells, picks the set, and expands again without the other transitions.
"""

from __future__ import annotations

import ctypes
from collections.abc import Iterable
from dataclasses import replace

from quorate.language.ir.types import MapType

from ..jit.codegen import QUICK, linked, object_code
from ..jit.functions import SpecEntryPoints
from ..jit.native import NativeSpec
from ..lowering import collections, marks, shapes
from ..lowering.access import LlvmValue, decoded, item_of, length_of, part_named, read
from ..lowering.context import state_places
from ..lowering.functions import EXPAND_PARAMETERS
from ..lowering.llvm_builder import Bit, LlvmFunction, LlvmModule, Pointer, Word, signed
from ..states.codec import ValuePacker
from ..states.layout import ValueLayout, layout_of
from .places import AccessPath, PathStep, Step
from .rules import StubbornSetRules
from .selection import PackedStubbornRules, selector


class StubbornSetExpansion:
    """The code for one search. It counts the steps that it skips in one further counter."""

    def __init__(self, native: NativeSpec, rules: StubbornSetRules) -> None:
        self.tables = PackedStubbornRules(rules)
        self._native = native
        self._rules = rules
        self._full = ctypes.c_int64()  # the address of the spec's own `expand`
        module = LlvmModule()
        self._write(module.function("reduced", EXPAND_PARAMETERS, "i64", internal=False))
        code = linked(object_code(module.text(), QUICK), module.exported(), "reduced")
        assert code is not None, "object code made just now cannot be loaded"
        self._code = code

    def around(self, functions: SpecEntryPoints) -> SpecEntryPoints:
        """The functions of the spec, with this `expand` calling theirs from now on."""
        self._full.value = functions.expand
        return replace(
            functions,
            expand=self._code.addresses["reduced"],
            counters=functions.counters + 1,
            scratch=functions.counters + len(self._rules.cells) + self.tables.scratch,
        )

    def _write(self, fn: LlvmFunction) -> None:
        native = self._native
        cells = self._rules.cells
        first = len(native.spec.actions) + len(native.bounds) + len(native.branches)
        skipped = fn.offset("%coverage", native.counters)
        again = fn.offset(skipped, 1)  # the counters of the second expansion
        seen = fn.offset(again, native.counters)
        full = fn.load(fn.pointer(ctypes.addressof(self._full)))

        def expand(counters: Pointer) -> Word:
            return fn.call_at(full, f"ptr %state, ptr %out, i64 %limit, ptr {counters}, ptr %trap")

        def stay() -> None:
            # No successor at all would be taken for a deadlock.
            fn.copy("%out", "%state", native.words)
            fn.give(1)

        fn.clear(fn.offset("%coverage", first), marks.WORDS * len(self._rules.status))
        count = expand("%coverage")
        fn.when(fn.compare("sle", count, 0), lambda: fn.give(count))
        fn.when(fn.compare("ne", fn.load("%trap"), 0), lambda: fn.give(count))
        _StateCellReadEmitter(fn, native).write(cells, seen)
        both = fn.offset("%coverage", first), fn.offset(again, first)
        arguments = fn.pointer(self.tables.address), seen, *both, fn.offset(seen, len(cells))
        (select,) = selector().addresses.values()
        postponed = fn.call_at(select, ", ".join(f"ptr {one}" for one in arguments))
        fn.when(fn.compare("eq", postponed, 0), lambda: fn.give(count))
        kept = expand(again)
        fn.store(skipped, fn.add(fn.load(skipped), fn.sub(count, kept)))
        fn.when(fn.compare("eq", kept, 0), stay)
        fn.give(kept)


class _StateCellReadEmitter:
    """Writes code that reads cells of a packed state: `places.follow` and `AccessPath.class_of`."""

    def __init__(self, fn: LlvmFunction, native: NativeSpec) -> None:
        self._fn = fn
        self._variables = state_places(native.codec.layout, "%state", fn)
        self._values = ValuePacker(native.codec.universe)

    def write(self, cells: Iterable[AccessPath], seen: Pointer) -> None:
        """Store 1 plus the class of each cell, or 0 for a missing one."""
        fn = self._fn
        for number, cell in enumerate(cells):
            target = fn.offset(seen, number)
            end = fn.block()
            fn.store(target, 0)
            value = read(fn, self._variables[cell.route[0][1]])
            for step in cell.route[1:]:
                fn.go_on_if(self._has(value, step), end)
                value = self._part(value, step, cell)
            word = value.raw
            low = cell.classes[0]
            high = cell.classes[-1]
            if cell.windowed:
                word = fn.select(fn.compare("slt", word, low), low, word)
                word = fn.select(fn.compare("slt", high, word), high, word)
            fn.store(target, fn.sub(word, low - 1))
            fn.begin(end)

    def _has(self, value: LlvmValue, step: Step) -> Bit:
        fn = self._fn
        match step:
            case PathStep.ITEM, at:
                return fn.compare("slt", at, length_of(fn, value))
            case PathStep.CASE, "":
                return fn.negated(shapes.is_none(fn, value))
            case PathStep.CASE, name:
                return shapes.has_variant(fn, value, name)
        return True

    def _part(self, value: LlvmValue, step: Step, cell: AccessPath) -> LlvmValue:
        fn = self._fn
        via, which = step
        match via:
            case PathStep.FIELD:
                return part_named(fn, value, which)
            case PathStep.KEY:
                assert isinstance(value.layout.kind, MapType)
                key = self._constant(layout_of(value.layout.kind.key), which)
                return shapes.get(fn, value, key)
            case PathStep.ITEM:
                return item_of(fn, value, which)
            case PathStep.CASE:
                return shapes.variant(fn, value, which) if which else shapes.unwrapped(fn, value)
            case PathStep.IS:
                word = fn.word(self._has(value, (PathStep.CASE, which)))
            case PathStep.SIZE:
                word = collections.size(fn, value)
            case _:
                element = self._constant(collections.element_layout(value.layout), which)
                if via is PathStep.COPIES:
                    word = collections.copies_of(fn, value, element)
                else:
                    word = fn.word(collections.contains(fn, value, element))
        return LlvmValue(layout_of(cell.type), word)

    def _constant(self, layout: ValueLayout, value: object) -> LlvmValue:
        words = self._values.listed(layout, [value])
        if layout.small:
            return decoded(self._fn, layout, signed(words[0]))
        return LlvmValue(layout, self._fn.module.table(words))
