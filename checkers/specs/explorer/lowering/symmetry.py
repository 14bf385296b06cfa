"""The functions of symmetry: states up to the names of interchangeable nodes.

The canonical form of a state is the least (as words) of its renamings in which the nodes of each
sort are ordered by signature. Signatures do not depend on names, so all renamings of a state have
the same form. Each stage is only for the ties that the one before has left:

1. Nodes are ordered by their cheap keys (`signatures.py`).
2. While there are many ties, and they get fewer, colour refinement gives new signatures.
3. Where many are left, nodes whose swap changes nothing are found, and not tried in both orders: a
   symmetric state costs no more than another.
4. Tied nodes are tried in all orders.

Keys are made of codes, so which renaming is the form depends on the layout of states.
Signatures ignore hidden variables, and these come last, so the form's view does not depend on them.
"""

from __future__ import annotations

from dataclasses import dataclass
from functools import partial
from itertools import pairwise

from quorate.language.ir.types import NodeSort

from ..states.layout import StateLayout
from .access import read, write
from .context import state_places
from .llvm_builder import Bit, LlvmFunction, LlvmModule, Pointer, Word
from .renaming import NodePermutationEmitter, mentions
from .signatures import ColourRefinementEmitter, NodeKeyEmitter, mixed
from .statements import LlvmStateSlots

FEW_TIES = 3
"""So many tied pairs of nodes are cheaper to try in all orders than to tell apart."""

_LESS = 1
_GREATER = 2


@dataclass
class SymmetryEmitter:
    """Writes the functions of symmetry into a module; `sorts`: the interchangeable ones."""

    layout: StateLayout
    module: LlvmModule
    sorts: tuple[NodeSort, ...]

    def __post_init__(self) -> None:
        self.starts: dict[str, int] = {}
        self.total = 0
        for sort in self.sorts:
            self.starts[sort.name] = self.total
            self.total += sort.size
        self.renaming = NodePermutationEmitter(self.starts)
        self.spans = [(self.starts[s.name], self.starts[s.name] + s.size) for s in self.sorts]
        self.inexact: list[tuple[int, int]] = []  # the spans of the sorts whose ties matter

    def write_all(self) -> None:
        """The four functions; nothing where no nodes are interchangeable."""
        self._permute()
        self._signature()
        self._renaming()
        self._canonical()

    # Renaming

    def _permute(self) -> None:
        parameters = "ptr noalias %state, ptr noalias %permutation, ptr noalias %out"
        fn = self.module.function("permute", parameters, "void", internal=False)
        given = state_places(self.layout, "%state", fn)
        moved = {name for name, place in given.items() if mentions(place.layout.kind)}
        working = LlvmStateSlots.of(fn, self.layout, moved)
        working.take(fn, "%state")
        for name, place in working.places({}).items():
            if name in moved:
                value = self.renaming.value(fn, read(fn, given[name]), "%permutation")
                write(fn, place, value)
        working.give(fn, "%state", "%out")
        fn.give()

    def _rename(
        self, fn: LlvmFunction, order: Pointer, target: Pointer, permutation: Pointer
    ) -> None:
        """Write the state with the nodes numbered in that order, and the permutation to it."""
        moved: Word = 0
        for lo, hi in self.spans:
            for position in range(lo, hi):
                node = fn.load(fn.offset(order, position))
                fn.store(fn.offset(permutation, fn.add(node, lo)), position - lo)
                moved = fn.either(moved, fn.op("xor", node, position - lo))
        fn.when(
            fn.compare("eq", moved, 0),
            lambda: fn.copy(target, "%state", self.layout.words),
            lambda: fn.call_void("permute", f"ptr %state, ptr {permutation}, ptr {target}"),
        )

    # Signatures

    def _signature(self) -> None:
        parameters = "ptr noalias %state, i64 %sort, i64 %node"
        fn = self.module.function("signature", parameters, "i64", internal=False)
        view = self.layout.view()
        parts = self.layout.parts
        hidden = [part.layout.kind for name, part in parts.items() if name not in view.parts]
        for number, sort in enumerate(self.sorts):
            if sort.size == 1:
                continue
            own = self.module.function(f"signature.{number}", "ptr %state, i64 %node", "i64")
            emitter = NodeKeyEmitter(own, sort, self.renaming)
            own.give(emitter.key(view))
            if not emitter.exact or any(mentions(kind, sort) for kind in hidden):
                self.inexact.append(self.spans[number])
            fn.when(fn.compare("eq", "%sort", number), partial(_answer, fn, own.name))
        fn.give(0)

    def _refine(self, fn: LlvmFunction, keys: Pointer, order: Pointer) -> None:
        """Tell nodes apart by what the nodes they occur with are like."""
        colours = fn.slot(self.total + 1)
        sums = fn.slot(self.total + 1)
        fn.store(fn.offset(colours, self.total), 0)
        fn.clear(sums, self.total + 1)

        def of_node(table: Pointer, lo: int, position: Word) -> Pointer:
            return fn.offset(table, fn.add(fn.load(fn.offset(order, position)), lo))

        def colour(lo: int, position: Word, _after: str) -> None:
            key = fn.load(fn.offset(keys, position))
            fn.store(of_node(colours, lo, position), mixed(fn, fn.add(key, lo + 1)))

        def recolour(lo: int, position: Word, _after: str) -> None:
            old, more = (fn.load(of_node(table, lo, position)) for table in (colours, sums))
            fn.store(fn.offset(keys, position), fn.add(old, more))

        for lo, hi in self.spans:
            fn.count(lo, hi, partial(colour, lo))
        one_round = self.module.function("refine", "ptr %state, ptr %colours, ptr %sums", "void")
        ColourRefinementEmitter(one_round, self.starts, self.total).state(self.layout.view())
        one_round.give()
        fn.call_void("refine", f"ptr %state, ptr {colours}, ptr {sums}")
        for lo, hi in self.inexact:
            fn.count(lo, hi, partial(recolour, lo))
            self._sort(fn, keys, order, lo, hi)

    # The canonical form

    def _canonical(self) -> None:
        parameters = "ptr noalias %state, ptr noalias %out"
        fn = self.module.function("canonical", parameters, "void", internal=False)
        fn.call_void("renaming", f"ptr %state, ptr %out, ptr {fn.slot(self.total)}")
        fn.give()

    def _renaming(self) -> None:
        parameters = "ptr noalias %state, ptr noalias %out, ptr noalias %permutation"
        fn = self.module.function("renaming", parameters, "void", internal=False)
        keys = fn.slot(self.total)
        order = fn.slot(self.total)
        for number, (lo, hi) in enumerate(self.spans):
            for node in range(hi - lo):
                alone = hi - lo == 1
                key = 0 if alone else fn.call(f"signature.{number}", f"ptr %state, i64 {node}")
                fn.store(fn.offset(keys, lo + node), key)
                fn.store(fn.offset(order, lo + node), node)
            self._sort(fn, keys, order, lo, hi)
        ties = fn.variable(self._ties(fn, keys))
        most = sum((hi - lo) * (hi - lo - 1) // 2 for lo, hi in self.inexact)

        def many() -> Bit:
            return most > FEW_TIES and fn.compare("slt", FEW_TIES, fn.load(ties))

        def refine(after: str) -> None:
            before = fn.load(ties)
            self._refine(fn, keys, order)
            fn.store(ties, self._ties(fn, keys))
            fn.when(fn.compare("sle", before, fn.load(ties)), lambda: fn.jump(after))

        if most > FEW_TIES:
            fn.repeat(many, refine)
        self._rename(fn, order, "%out", "%permutation")
        tied = most > 0 and fn.compare("ne", fn.load(ties), 0)
        fn.when(tied, lambda: self._search(fn, keys, order, many()))
        fn.give()

    def _ties(self, fn: LlvmFunction, keys: Pointer) -> Word:
        """The number of pairs of nodes that may differ and have equal signatures."""
        pairs: Word = 0
        for lo, hi in self.inexact:
            equals: Word = 0  # of a node, among those before it
            for before, key in pairwise(fn.load(fn.offset(keys, at)) for at in range(lo, hi)):
                equals = fn.mul(fn.add(equals, 1), fn.word(fn.compare("eq", before, key)))
                pairs = fn.add(pairs, equals)
        return pairs

    def _sort(self, fn: LlvmFunction, keys: Pointer, order: Pointer, lo: Word, hi: Word) -> None:
        parameters = "ptr %keys, ptr %items, i64 %lo, i64 %hi"
        name = self.module.helper(("sort",), parameters, "i64", _fill_sort)
        fn.call(name, f"ptr {keys}, ptr {order}, i64 {lo}, i64 {hi}")

    def _compare(self, fn: LlvmFunction, a: Pointer, b: Pointer) -> Word:
        """`_LESS`, `_GREATER` or 0, as the words of two states compare."""
        fill = partial(_fill_compare, self.layout.words)
        name = self.module.helper(("compare_states",), "ptr %a, ptr %b", "i64", fill)
        return fn.call(name, f"ptr {a}, ptr {b}")

    def _search(self, fn: LlvmFunction, keys: Pointer, order: Pointer, many: Bit) -> None:
        """The least renaming over all orders of tied nodes; `%out` has the first."""
        words = self.layout.words
        labels = fn.slot(self.total)
        candidate = fn.slot(words)
        permutation = fn.slot(self.total)
        parameters = "ptr %keys, ptr %labels, ptr %order, i64 %lo, i64 %hi"
        advance = self.module.helper(("advance",), parameters, "i64", _fill_advance)
        tables = f"ptr {keys}, ptr {labels}, ptr {order}"
        for position in range(self.total):
            fn.store(fn.offset(labels, position), position)

        def relabel() -> None:
            for lo, hi in self.inexact:
                fn.call(self._relabelling(), f"ptr %state, {tables}, i64 {lo}, i64 {hi}")

        def take() -> None:
            fn.copy("%out", candidate, words)
            fn.copy("%permutation", permutation, self.total)

        def attempt(after: str) -> None:
            found = fn.block()
            for lo, hi in self.inexact:
                moved = fn.compare("ne", fn.call(advance, f"{tables}, i64 {lo}, i64 {hi}"), 0)
                fn.when(moved, lambda: fn.jump(found))
            fn.jump(after)
            fn.at(found)
            self._rename(fn, order, candidate, permutation)
            smaller = fn.compare("eq", self._compare(fn, candidate, "%out"), _LESS)
            fn.when(smaller, take)

        fn.when(many, relabel)
        fn.repeat(lambda: True, attempt)

    def _relabelling(self) -> str:
        """Gives tied nodes the same label where swapping them leaves the state as it is.

        Positions `lo` to `hi`; afterwards the nodes of each tie are ordered by label.
        """
        total = self.total
        words = self.layout.words

        def make(fn: LlvmFunction) -> None:
            identity = fn.slot(total)
            swapped = fn.slot(words)
            for lo, hi in self.spans:
                for index in range(lo, hi):
                    fn.store(fn.offset(identity, index), index - lo)

            def swaps(a: Word, b: Word) -> Bit:
                left = fn.offset(identity, fn.add(fn.load(fn.offset("%order", a)), "%lo"))
                right = fn.offset(identity, fn.add(fn.load(fn.offset("%order", b)), "%lo"))
                _exchange(fn, left, right)
                fn.call_void("permute", f"ptr %state, ptr {identity}, ptr {swapped}")
                _exchange(fn, left, right)
                return fn.compare("eq", self._compare(fn, "%state", swapped), 0)

            def label(position: Word, _after: str) -> None:
                key = fn.load(fn.offset("%keys", position))

                def earlier(other: Word, found: str) -> None:
                    unlike = fn.block()
                    tie = fn.compare("eq", fn.load(fn.offset("%keys", other)), key)
                    first = fn.compare("eq", fn.load(fn.offset("%labels", other)), other)
                    fn.go_on_if(fn.both(tie, first), unlike)
                    fn.go_on_if(swaps(other, position), unlike)
                    fn.store(fn.offset("%labels", position), other)
                    fn.jump(found)
                    fn.at(unlike)

                fn.count("%lo", position, earlier)

            fn.count("%lo", "%hi", label)
            # Labels are positions in their tie, so ordering by label keeps ties where they are.
            self._sort(fn, "%labels", "%order", "%lo", "%hi")
            fn.give(0)

        parameters = "ptr %state, ptr %keys, ptr %labels, ptr %order, i64 %lo, i64 %hi"
        return self.module.helper(("relabel",), parameters, "i64", make)


def _answer(fn: LlvmFunction, name: str) -> None:
    fn.give(fn.call(name, "ptr %state, i64 %node"))


def _exchange(fn: LlvmFunction, left: Pointer, right: Pointer) -> None:
    one = fn.load(left)
    fn.store(left, fn.load(right))
    fn.store(right, one)


def _fill_sort(fn: LlvmFunction) -> None:
    """Insertion sort of `%items` by `%keys` (both are moved), positions `%lo` to `%hi`."""

    def place(position: Word, _after: str) -> None:
        key = fn.load(fn.offset("%keys", position))
        item = fn.load(fn.offset("%items", position))
        hole = fn.variable(position)

        def shift(after: str) -> None:
            at = fn.load(hole)
            before = fn.sub(at, 1)
            other = fn.load(fn.offset("%keys", before))
            fn.go_on_if(fn.compare("ult", key, other), after)
            fn.store(fn.offset("%keys", at), other)
            fn.store(fn.offset("%items", at), fn.load(fn.offset("%items", before)))
            fn.store(hole, before)

        fn.repeat(lambda: fn.compare("slt", "%lo", fn.load(hole)), shift)
        fn.store(fn.offset("%keys", fn.load(hole)), key)
        fn.store(fn.offset("%items", fn.load(hole)), item)

    fn.count(fn.add("%lo", 1), "%hi", place)
    fn.give(0)


def _fill_compare(words: int, fn: LlvmFunction) -> None:
    def settle(word: Word, _after: str) -> None:
        a = fn.load(fn.offset("%a", word))
        b = fn.load(fn.offset("%b", word))
        answer = fn.select(fn.compare("ult", a, b), _LESS, _GREATER)
        fn.when(fn.compare("ne", a, b), lambda: fn.give(answer))

    fn.count(0, words, settle)
    fn.give(0)


def _fill_advance(fn: LlvmFunction) -> None:
    """The next order of the tied nodes between `%lo` and `%hi`, like an odometer.

    Each tie is a digit: where it has a next permutation of labels, that is taken and 1 given;
    where not, it starts again and the next tie moves on. 0 where all have started again.
    """
    parameters = "ptr %labels, ptr %order, i64 %lo, i64 %hi"
    name = fn.module.helper(("permutation",), parameters, "i64", _fill_permutation)
    start = fn.variable("%lo")

    def tie(_after: str) -> None:
        first = fn.load(start)
        key = fn.load(fn.offset("%keys", first))
        end = fn.variable(fn.add(first, 1))

        def same() -> Bit:
            at = fn.load(end)
            inside = fn.compare("slt", at, "%hi")
            # The last key is read again rather than one past the end.
            readable = fn.select(inside, at, first)
            return fn.both(inside, fn.compare("eq", fn.load(fn.offset("%keys", readable)), key))

        fn.repeat(same, lambda _: fn.store(end, fn.add(fn.load(end), 1)))
        stop = fn.load(end)
        moved = fn.call(name, f"ptr %labels, ptr %order, i64 {first}, i64 {stop}")
        fn.when(fn.compare("ne", moved, 0), lambda: fn.give(1))
        fn.store(start, stop)

    fn.repeat(lambda: fn.compare("slt", fn.load(start), "%hi"), tie)
    fn.give(0)


def _fill_permutation(fn: LlvmFunction) -> None:
    """The next permutation of labels, by the usual algorithm; 0 after the last."""

    def label(position: Word) -> Word:
        return fn.load(fn.offset("%labels", position))

    def swap(a: Word, b: Word) -> None:
        for table in ("%labels", "%order"):
            _exchange(fn, fn.offset(table, a), fn.offset(table, b))

    def reverse(first: Word) -> None:
        low = fn.variable(first)
        high = fn.variable(fn.sub("%hi", 1))

        def exchange(_after: str) -> None:
            a = fn.load(low)
            b = fn.load(high)
            swap(a, b)
            fn.store(low, fn.add(a, 1))
            fn.store(high, fn.sub(b, 1))

        fn.repeat(lambda: fn.compare("slt", fn.load(low), fn.load(high)), exchange)

    pivot = fn.variable(fn.sub("%hi", 1))

    def find(_after: str) -> None:
        right = fn.load(pivot)
        left = fn.sub(right, 1)
        fn.store(pivot, left)

        def rises() -> None:
            other = fn.variable(fn.sub("%hi", 1))

            def too_small() -> Bit:
                return fn.compare("sle", label(fn.load(other)), label(left))

            fn.repeat(too_small, lambda _: fn.store(other, fn.sub(fn.load(other), 1)))
            swap(left, fn.load(other))
            reverse(right)
            fn.give(1)

        fn.when(fn.compare("slt", label(left), label(right)), rises)

    fn.repeat(lambda: fn.compare("slt", "%lo", fn.load(pivot)), find)
    reverse("%lo")
    fn.give(0)
