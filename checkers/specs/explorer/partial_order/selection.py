"""Machine code that picks a stubborn set by evaluating a circuit. It is the same for all specs.

It tries to postpone each transition that leads to another state, from the last to the first, and
takes an attempt back if LOST turns on. No transition that remains could be postponed too.
"""

from __future__ import annotations

import functools
from array import array
from itertools import accumulate, chain

from ..jit.codegen import FAST, LinkedCode, linked, object_code
from ..lowering import marks
from ..lowering.llvm_builder import Bit, LlvmFunction, LlvmModule, Pointer, Word
from .circuit import OFF, ON
from .rules import LOST, POSTPONED, StubbornSetRules

_KEPT = marks.MOVES  # a word of a verdict that is free until the second expansion
_SIZES = ("gates", "transitions", "cells", "constants")
_LISTS = ("needs", "starts", "outputs", "status", "firsts", "classes", "signals")


class PackedStubbornRules:
    """Rules as the words that `select` reads: the sizes, the offsets of the lists, the lists."""

    def __init__(self, rules: StubbornSetRules) -> None:
        circuit = rules.circuit
        classes = [[OFF, *gates] for gates in rules.cells.values()]
        signals = [ON, *rules.witnesses.values()]
        lists = [
            circuit.needs,
            [0, *accumulate(map(len, circuit.outputs))],
            list(chain(*circuit.outputs)),
            list(chain(*rules.status)),
            [0, *accumulate(map(len, classes))],
            list(chain(*classes)),
            signals,
        ]
        sizes = len(circuit.needs), len(rules.status), len(classes), len(signals)
        offsets = list(accumulate(map(len, lists[:-1]), initial=len(_SIZES) + len(_LISTS)))
        self._words = array("q", chain(sizes, offsets, *lists))
        self._witnesses = {name: at for at, name in enumerate(rules.witnesses, offsets[-1] + 1)}
        self.address = self._words.buffer_info()[0]
        self.scratch = 2 * len(circuit.needs) + 1

    def drop(self, witness: str) -> None:
        """Stop keeping the ways to a witness."""
        self._words[self._witnesses[witness]] = OFF


@functools.cache
def selector() -> LinkedCode:
    """`select(tables, seen, marks, verdicts, scratch)`, which counts the transitions to skip.

    `seen` has 1 plus the class of each cell, or 0 if it is missing. `marks` are those of a full
    expansion. `verdicts` are marks too, in which SKIP is set.
    """
    module = LlvmModule()
    names = ("tables", "seen", "marks", "verdicts", "scratch")
    parameters = ", ".join(f"ptr noalias %{name}" for name in names)
    fn = module.function("select_stubborn", parameters, "i64", internal=False)
    _StubbornSelectEmitter(fn).write()
    code = linked(object_code(module.text(), FAST), module.exported(), "selection")
    assert code is not None, "object code made just now cannot be loaded"
    return code


class _StubbornSelectEmitter:
    """Writes `select`. Gates queue up as they turn on; those before `head` have signalled."""

    def __init__(self, fn: LlvmFunction) -> None:
        self.fn = fn
        header = {name: self.at("%tables", n) for n, name in enumerate((*_SIZES, *_LISTS))}
        self.sizes = {name: header[name] for name in _SIZES}
        self.lists = {name: fn.offset("%tables", header[name]) for name in _LISTS}
        self.needs = "%scratch"
        self.queue = fn.offset("%scratch", self.sizes["gates"])
        self.head = fn.slot()
        self.tail = fn.slot()
        self.skipped = fn.slot()

    def at(self, words: Pointer, index: Word) -> Word:
        """Load an item."""
        return self.fn.load(self.fn.offset(words, index))

    def bump(self, word: Pointer, amount: Word) -> Word:
        """Add to a word, and give its old value."""
        old = self.fn.load(word)
        self.fn.store(word, self.fn.add(old, amount))
        return old

    def mark(self, words: Pointer, number: Word, which: int) -> Pointer:
        """A word of a transition's mark."""
        return self.fn.offset(words, self.fn.add(self.fn.mul(number, marks.WORDS), which))

    def is_on(self, gate: Word) -> Bit:
        """Test a gate."""
        return self.fn.compare("sle", self.at(self.needs, gate), 0)

    def signal(self, gate: Word) -> None:
        """Send a signal. The gate is always written behind the queue: a branch is slower."""
        fn = self.fn
        last = fn.compare("eq", self.bump(fn.offset(self.needs, gate), -1), 1)
        fn.store(fn.offset(self.queue, self.bump(self.tail, fn.word(last))), gate)

    def outputs(self, position: Word, *, undo: bool = False) -> None:
        """Send the signals of a gate in the queue, or take them back."""
        fn = self.fn
        gate = self.at(self.queue, position)
        first, last = (self.at(self.lists["starts"], fn.add(gate, n)) for n in (0, 1))

        def send(index: Word, _: str) -> None:
            target = self.at(self.lists["outputs"], index)
            if undo:
                self.bump(fn.offset(self.needs, target), 1)
            else:
                self.signal(target)

        fn.count(first, last, send)

    def settle(self) -> Bit:
        """Pass signals on. Gives true early if LOST is on, or a transition that led to it."""
        fn = self.fn

        def waiting() -> Bit:
            return fn.compare("slt", fn.load(self.head), fn.load(self.tail))

        def pass_on(end: str) -> None:
            number = fn.sub(self.at(self.queue, fn.load(self.head)), POSTPONED)

            def stop_if_kept() -> None:
                kept = fn.load(self.mark("%verdicts", number, _KEPT))
                fn.when(fn.compare("ne", kept, 0), lambda: fn.jump(end))

            fn.when(fn.compare("ult", number, self.sizes["transitions"]), stop_if_kept)
            self.outputs(self.bump(self.head, 1))

        fn.repeat(lambda: fn.both(waiting(), fn.negated(self.is_on(LOST))), pass_on)
        return waiting()

    def describe(self) -> None:
        """Reset the circuit, and send the signals that describe the state."""
        fn = self.fn
        at = self.at
        lists = self.lists
        sizes = self.sizes

        def cell(n: Word, _: str) -> None:
            self.signal(at(lists["classes"], fn.add(at(lists["firsts"], n), at("%seen", n))))

        def status(n: Word, _: str) -> None:
            fn.store(self.mark("%verdicts", n, _KEPT), 0)
            enabled = fn.load(self.mark("%marks", n, marks.ENABLED))
            self.signal(at(lists["status"], fn.add(fn.mul(n, 2), enabled)))

        def reset(n: Word, _: str) -> None:
            fn.store(fn.offset(self.needs, n), at(lists["needs"], n))

        for slot in (self.head, self.tail, self.skipped):
            fn.store(slot, 0)
        fn.count(0, sizes["gates"], reset)
        fn.count(0, sizes["constants"], lambda n, _: self.signal(at(lists["signals"], n)))
        fn.count(0, sizes["cells"], cell)
        fn.count(0, sizes["transitions"], status)

    def attempt(self, turn: Word, _: str) -> None:
        """Try to postpone a transition. One that fails now would fail after later ones too."""
        fn = self.fn
        number = fn.sub(fn.sub(self.sizes["transitions"], 1), turn)
        gate = fn.add(number, POSTPONED)
        before = fn.load(self.tail)
        skip = self.mark("%verdicts", number, marks.SKIP)

        def take_back() -> None:
            fn.count(before, fn.load(self.head), lambda at, _: self.outputs(at, undo=True))
            self.bump(fn.offset(self.needs, gate), 1)
            fn.store(self.head, before)
            fn.store(self.tail, before)
            fn.store(self.mark("%verdicts", number, _KEPT), 1)

        def accept() -> None:
            fn.store(skip, 1)
            self.bump(self.skipped, 1)

        def postpone() -> None:
            self.signal(gate)
            fn.when(self.settle(), take_back, accept)

        fn.store(skip, 0)
        fn.when(fn.compare("ne", fn.load(self.mark("%marks", number, marks.MOVES)), 0), postpone)

    def write(self) -> None:
        """Write the whole function."""
        fn = self.fn
        self.describe()
        fn.when(self.settle(), lambda: fn.give(0))
        fn.count(0, self.sizes["transitions"], self.attempt)
        fn.give(fn.load(self.skipped))
