"""Compares an action or a predicate on all renamings of a state, where no rule shows it symmetric.

A search up to symmetry is exact if every renaming of each visited state has the renamed successors
and the same answers. A difference is a trap, after which the search starts again without renaming.
"""

from __future__ import annotations

import itertools
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from quorate.language.ir.nodes import TrapKind
from quorate.language.ir.types import NodeSort
from quorate.language.symmetry.order_dependence import SpecUnit
from quorate.language.values.labels import Trap

from .context import TrapTable
from .llvm_builder import LlvmFunction, LlvmModule, Pointer, Word
from .order import same_words

STOPPED = -1
"""Returned by an action's function when the buffer is full. Trap `n` returns `-2 - n`."""


class ComparedUnits(NamedTuple):
    """The units that are compared, and the names of the sorts that are renamed for that."""

    units: tuple[SpecUnit, ...] = ()
    sorts: tuple[str, ...] = ()


NOTHING_COMPARED = ComparedUnits()


def difference_in(unit: SpecUnit) -> Trap:
    """The trap of a unit that tells a state from one of its renamings."""
    subject = f"the renamings in {unit.kind} {unit.name}"
    return Trap(TrapKind.LIMIT, subject, f"{subject} differ")


class ActionCounters(NamedTuple):
    """The number of words that an action's function counts in, and those of the bounds."""

    words: int
    left_out: range


class _Expansion(NamedTuple):
    """The outcome of an action in one state. `end` follows its last successor in the buffer."""

    end: Word
    has_trapped: Word
    left_out: list[Word]


@dataclass
class EquivarianceEmitter:
    """Writes functions that compare first, and are called in place of the plain ones.

    `sorts` are all the interchangeable sorts, and a state has so many `words`.
    """

    module: LlvmModule
    traps: TrapTable
    words: int
    sorts: Sequence[NodeSort]
    compared: ComparedUnits

    def predicate(self, fn: LlvmFunction, plain: str, states: list[str], unit: SpecUnit) -> None:
        """Fill a function with the comparison of the predicate `plain` of one or two states."""
        images = [fn.slot(self.words) for _ in states]

        def fail(trap: Word) -> None:
            is_first = fn.compare("eq", fn.load("%trap"), 0)
            fn.when(is_first, lambda: fn.store("%trap", trap))
            fn.give(0)

        def evaluate(given: list[Pointer]) -> tuple[Word, Word]:
            slot = fn.variable(0)
            answer = fn.call(plain, ", ".join(f"ptr {pointer}" for pointer in (*given, slot)))
            trap = fn.load(slot)
            fn.when(fn.compare("slt", trap, 0), lambda: fail(trap))  # a narrow type
            return answer, trap

        def differ() -> None:
            fail(self.traps.number(difference_in(unit)))

        def compare(renaming: Pointer) -> None:
            for state, image in zip(states, images, strict=True):
                _rename(fn, state, renaming, image)
            their_answer, their_trap = evaluate(images)
            fn.when(fn.compare("ne", answer, their_answer), differ)
            fn.when(fn.compare("ne", _is_set(fn, trap), _is_set(fn, their_trap)), differ)

        answer, trap = evaluate(states)
        self._for_each_renaming(fn, compare)
        fn.when(fn.compare("ne", trap, 0), lambda: fail(trap))
        fn.give(answer)

    def action(
        self, fn: LlvmFunction, plain: str, counters: ActionCounters, unit: SpecUnit
    ) -> None:
        """Fill a function with the comparison of the action `plain`, in the rest of the buffer."""
        image = fn.slot(self.words)
        taken = fn.slot(counters.words)

        def fail(trap: Word) -> None:
            fn.store("%trap", trap)
            fn.give(fn.sub(-2, "%start"))

        def call(state: Pointer, trap: Pointer, start: Word, keep: Word, counts: Pointer) -> Word:
            buffer = f"ptr %out, i64 %limit, ptr {trap}, i64 {start}"
            return fn.call(plain, f"ptr {state}, {buffer}, i64 {keep}, ptr {counts}")

        def expand(state: Pointer, start: Word) -> _Expansion:
            slot = fn.variable(0)
            fn.clear(taken, counters.words)
            end = call(state, slot, start, 1, taken)
            fn.when(fn.compare("eq", end, STOPPED), lambda: fn.give(STOPPED))
            trap = fn.load(slot)
            fn.when(fn.compare("slt", trap, 0), lambda: fail(trap))  # a narrow type
            is_whole = fn.compare("eq", trap, 0)
            counts = [fn.load(fn.offset(taken, at)) for at in counters.left_out]
            left_out = [fn.select(is_whole, count, 0) for count in counts]
            return _Expansion(fn.select(is_whole, end, start), _is_set(fn, trap), left_out)

        def differ() -> None:
            fail(self.traps.number(difference_in(unit)))

        def compare(renaming: Pointer) -> None:
            _rename(fn, "%state", renaming, image)
            theirs = expand(image, ours.end)
            for our_figure, their_figure in (
                (ours.has_trapped, theirs.has_trapped),
                (fn.sub(ours.end, "%start"), fn.sub(theirs.end, ours.end)),
                *zip(ours.left_out, theirs.left_out, strict=True),
            ):
                fn.when(fn.compare("ne", our_figure, their_figure), differ)
            self._pair_successors(fn, renaming, ours.end, theirs.end, differ)

        ours = expand("%state", "%start")
        self._for_each_renaming(fn, compare)
        fn.give(call("%state", "%trap", "%start", "%keep", "%taken"))

    def _pair_successors(
        self, fn: LlvmFunction, renaming: Pointer, middle: Word, end: Word, fail: Callable[[], None]
    ) -> None:
        """Take the renaming of each state before `middle` out of those from there to `end`."""
        wanted = fn.slot(self.words)

        def successor(number: Word) -> Pointer:
            return fn.offset("%out", fn.mul(number, self.words))

        def pair(number: Word, _after: str) -> None:
            _rename(fn, successor(number), renaming, wanted)
            first_unpaired = fn.add(middle, fn.sub(number, "%start"))
            paired = fn.block()

            def attempt(candidate: Word, _after: str) -> None:
                unequal = fn.block()
                fn.go_on_if(same_words(fn, wanted, successor(candidate), self.words), unequal)
                fn.copy(successor(candidate), successor(first_unpaired), self.words)
                fn.jump(paired)
                fn.at(unequal)

            fn.count(first_unpaired, end, attempt)
            fail()
            fn.at(paired)

        fn.count("%start", middle, pair)

    def _for_each_renaming(self, fn: LlvmFunction, body: Callable[[Pointer], None]) -> None:
        """Write a loop over all renamings but the identity, which comes first in their table."""
        orders = [
            list(itertools.permutations(range(sort.size)))
            if sort.name in self.compared.sorts
            else [tuple(range(sort.size))]
            for sort in self.sorts
        ]
        renamings = list(itertools.product(*orders))
        table = self.module.table([node for row in renamings for order in row for node in order])
        nodes = sum(sort.size for sort in self.sorts)
        fn.count(1, len(renamings), lambda row, _: body(fn.offset(table, fn.mul(row, nodes))))


def _rename(fn: LlvmFunction, state: Pointer, renaming: Pointer, image: Pointer) -> None:
    fn.call_void("permute", f"ptr {state}, ptr {renaming}, ptr {image}")


def _is_set(fn: LlvmFunction, word: Word) -> Word:
    return fn.word(fn.compare("ne", word, 0))
