"""Lays operations out for `kernel.py`, and runs it in slices, with the limits checked between."""

from __future__ import annotations

from array import array
from collections.abc import Hashable, Sequence
from heapq import heappush, heapreplace
from typing import Any

from quorate.support.limits import Limit, LimitReached

from . import kernel as k
from .history import NEVER, Operation
from .limits import HistoryBudget
from .models import Cell, SequentialModel

Kind = tuple[int, int, int, int, int]

_SLICE = 100_000
"""Steps between two checks of the limits: a few milliseconds."""
_PATIENCE = 100
"""Steps for each operation, after which a search is tried with endless open writes."""
_END = (NEVER, NEVER, 0, NEVER, 0, 0, -1, 0)
"""The row before and behind each chain."""


def _zeros(words: int) -> array[int]:
    return array("q", [0]) * words


def _address(words: array[int]) -> int:
    return words.buffer_info()[0]


class LinearizationSearch:
    """A search for an order of some operations, of which none has failed.

    With `cells`, the kernel takes the steps by itself. Otherwise it asks the model for each step
    that it has not seen, and states are numbered as they turn up.
    """

    def __init__(
        self,
        model: SequentialModel,
        operations: Sequence[Operation],
        cells: Sequence[Cell] | None,
        budget: HistoryBudget,
        *,
        sequential: bool = False,
        own_order: bool = False,
    ) -> None:
        """With `own_order`, the order keeps that of each process as well as that of time."""
        from .native import load  # LLVM takes a tenth of a second to load

        self._model = model
        self._budget = budget
        self._sequential = sequential or own_order
        self._timed = not sequential
        self._kernel = load()
        self._trie = array("q", [3, 0, 0])
        self._text = b""
        self._states = [model.initial]
        self._numbers = {model.initial: 0}
        self._asked: list[Operation] = []
        self._targets: dict[tuple[int, int], list[int]] = {}
        self._initial = 0
        self._path = array("q")
        self.reached = 0
        """The events before this position have an order."""
        self.stuck = 0
        """The position of an answer that no order has got past."""
        kinds = self._by_asking(operations) if cells is None else self._by_cells(cells)
        distinct = {kind: k.KIND_WORDS * at for at, kind in enumerate(dict.fromkeys(kinds))}
        self._kinds = array("q", [word for kind in distinct for word in kind])
        self._cache = _zeros(3 << (0 if cells else min(len(kinds).bit_length() + 6, 18)))
        self._lay_out(operations, kinds, distinct)

    def _by_asking(self, operations: Sequence[Operation]) -> list[Kind]:
        known: dict[Hashable, Kind] = {}
        found = []
        for one in self._budget.each(operations):
            same = self._model.identity(one), one.answered == NEVER, one.result
            if same not in known:
                known[same] = k.ASK, len(known), k.KEEP if self._model.reads(one) else k.SET, 0, 0
                self._asked.append(one)
            found.append(known[same])
        return found

    def _by_cells(self, cells: Sequence[Cell]) -> list[Kind]:
        """Number the values. Those that nobody observes are all alike."""
        initial = self._model.cell_initial
        distinct = dict.fromkeys(cells)
        effects = {cell[2] for cell in distinct}
        observed = dict.fromkeys(cell[1] for cell in distinct if cell[0] != k.ANY)
        written = [initial, *(cell[3] for cell in distinct if cell[2] == k.SET)]
        spans: dict[Any, tuple[int, int]] = {}
        if k.APPEND in effects:
            codes = self._nodes([*observed], grow=True)
            codes |= self._nodes([text for text in written if text not in codes], grow=False)
            text = bytearray()
            for suffix in (cell[3] for cell in distinct if cell[2] == k.APPEND):
                start = len(text)
                text += suffix.encode(errors="surrogatepass")
                spans[suffix] = start, len(text)
            self._text = bytes(text)
        elif k.ADD in effects:
            codes = {value: value for value in (*observed, *written)}
        else:
            codes = {value: at for at, value in enumerate(observed)}
        self._initial = codes.get(initial, k.JUNK)
        for cell in self._budget.each([*distinct]):
            test, expected, effect, value = cell
            if effect == k.APPEND:
                operand = spans[value]
            else:
                operand = (value if effect == k.ADD else codes.get(value, k.JUNK)), 0
            distinct[cell] = test, codes.get(expected, 0), effect, *operand
        return list(map(distinct.__getitem__, cells))  # type: ignore[arg-type]

    def _nodes(self, texts: Sequence[Any], *, grow: bool) -> dict[Any, int]:
        """The state for each text. Texts that begin no observed one are all alike."""
        trie = self._trie
        descend = self._kernel.descend
        found = {}
        for text in self._budget.each(texts):
            data = text.encode("utf-8", "surrogatepass") if text else b""
            if grow and trie[0] + 3 * len(data) > len(trie):
                self._extend(trie, 3 * len(data) + len(trie) // 2)
            found[text] = descend(_address(trie), 0, data, 0, len(data), grow)
        return found

    def _chains(
        self, operations: Sequence[Operation], kinds: Sequence[Kind]
    ) -> tuple[list[list[int]], list[list[int]], dict[int, int]]:
        """The chains of answered and of open operations, and the one that each open one follows."""
        closed: dict[Any, list[int]] = {}
        opened: dict[Any, list[int]] = {}
        after: dict[int, int] = {}
        ends: list[tuple[int, int]] = []
        for at, one in enumerate(self._budget.each(operations)):
            if one.answered == NEVER:
                if kinds[at][2] != k.KEEP:
                    opened.setdefault(at if self._sequential else kinds[at], []).append(at)
                if self._sequential and one.process in closed:
                    after[at] = closed[one.process][-1]
            elif self._sequential:
                closed.setdefault(one.process, []).append(at)
            elif ends and ends[0][0] < one.call:
                closed[heapreplace(ends, (one.answered, ends[0][1]))[1]].append(at)
            else:
                heappush(ends, (one.answered, at))
                closed[at] = [at]
        return list(closed.values()), list(opened.values()), after

    def _lay_out(
        self, operations: Sequence[Operation], kinds: Sequence[Kind], offsets: dict[Kind, int]
    ) -> None:
        closed, opened, after = self._chains(operations, kinds)
        self._closed = len(closed)
        self._heads = array("q")
        self._ops = array("q", _END)
        self._rows: dict[Operation, int] = {}
        chain_of = {operations[chain[0]].process: at for at, chain in enumerate(closed)}
        ops = self._ops
        timed = self._timed
        for chain in (*closed, *opened):
            self._heads.append(len(ops))
            for at in self._budget.each(chain):
                one = operations[at]
                kind = kinds[at]
                self._rows[one] = len(ops)
                rank = one.answered + (0 if kind[2] == k.KEEP else NEVER >> 1)
                call = one.call if timed else -1
                ops.extend((call, one.answered, offsets[kind], rank, 0, 0, -1, 0))
                if at in after:
                    ops[k.AFTER_CHAIN - k.OPERATION] = chain_of[one.process]
                    ops[k.AFTER - k.OPERATION] = self._rows[operations[after[at]]]
            ops.extend(_END)
        writes = (chain[0] for chain in opened if kinds[chain[0]][2] == k.SET)
        self._open_writes = [self._rows[operations[at]] for at in writes if kinds[at][0] != k.ASK]

    def run(self, required: Sequence[Operation] | None = None) -> bool:
        """True if there is an order. Raises LimitReached.

        If only some answered operations are `required`, the order may leave the others out.
        Such a run says nothing about `reached` and `stuck`, which stay as they are.
        """
        if required is None:
            self.reached = 0
        if self._open_writes:
            # Open writes multiply the configurations, unless each may happen any number of times.
            # A history that is wrong even then is wrong.
            try:
                with self._budget.effort(_PATIENCE * (len(self._rows) + 1000)):
                    return self._run(required, ())
            except Limit.STEPS.reached():
                if not self._run(required, self._open_writes):
                    return False
        return self._run(required, ())

    def _run(self, required: Sequence[Operation] | None, endless: Sequence[int]) -> bool:
        self._budget.check(12 * len(self._ops))
        self._budget.spend(len(self._rows))
        ops = self._ops[:]
        heads = self._heads[:]
        for row in endless:
            ops[row + k.RANK] = k.ENDLESS
        if required is not None:
            answered = heads[self._closed] if len(heads) > self._closed else len(ops)
            ops[k.OPTIONAL : answered : k.OPERATION] = array("q", [1]) * (answered // k.OPERATION)
            for one in required:
                ops[self._rows[one] + k.OPTIONAL] = 0
        c = _zeros(k.CONTROL)
        width = k.HEADS + -(-self._closed // (2 if self._sequential else 63))
        c[k.DEPTH] = -1
        c[k.CLOSED] = self._closed
        c[k.CHAINS] = len(heads)
        c[k.SEQUENTIAL] = self._sequential
        c[k.INITIAL] = self._initial
        c[k.WIDTH] = c[k.TOP] = c[k.LINKED] = width
        c[k.SLOTS] = len(self._cache) // 3
        try:
            try:
                return self._searched(c, ops, heads)
            finally:
                if required is None:
                    self.stuck = c[k.REACHED]
                    self.reached = self.reached if endless else max(self.reached, self.stuck)
                self._budget.configurations += c[k.TOP] // width - 1
        except LimitReached as stop:
            stop.done = 0 if self._sequential else self.reached
            raise

    def _searched(self, c: array[int], ops: array[int], heads: array[int]) -> bool:
        budget = self._budget
        advance = self._kernel.advance
        stack = _zeros(k.FRAME * (len(self._rows) + 2))
        seen = array("q")
        buckets = array("q")
        status = k.FULL
        while status not in (k.FOUND, k.EXHAUSTED):
            if status == k.FULL:
                if c[k.TOP] + c[k.WIDTH] > len(seen):
                    self._extend(seen, max(min(len(seen), 1 << 20), 256 * c[k.WIDTH]))
                else:
                    self._extend(stack, len(stack))
                if len(buckets) * c[k.WIDTH] < len(seen):
                    del buckets[:]
                    size = 1 << (len(seen) // c[k.WIDTH]).bit_length() + (len(seen) < 1 << 22)
                    self._extend(buckets, size)
                    c[k.LINKED] = c[k.WIDTH]
                c[k.SIZE] = len(seen)
                c[k.BUCKETS] = len(buckets)
                c[k.FRAMES] = len(stack) // k.FRAME
                arrays = c, ops, self._kinds, heads, stack, seen, buckets, self._cache, self._trie
                addresses = [*map(_address, arrays), self._text]
            elif status == k.ASKING:
                self._answer(c, seen[stack[c[k.DEPTH] * k.FRAME + k.ENTRY] + k.STATE])
            c[k.FUEL] = _SLICE
            status = advance(*addresses)
            if status not in (k.FOUND, k.EXHAUSTED):
                budget.spend(0)
            budget.steps += _SLICE - c[k.FUEL] + 50
        self._path = stack[k.TAKEN : c[k.DEPTH] * k.FRAME : k.FRAME]
        return status == k.FOUND

    def _extend(self, words: array[int], more: int) -> None:
        for done in range(0, more, 1 << 20):
            self._budget.check(8 * (more - done))
            words.frombytes(bytes(8 * min(more - done, 1 << 20)))

    def _answer(self, c: array[int], state: int) -> None:
        """Tell the kernel the outcome that it has asked for."""
        kind, choice = divmod(c[k.ASKED], 1 << 28)
        targets = self._targets.get((state, kind))
        if targets is None:
            one = self._asked[self._kinds[kind + k.EXPECTED]]
            model = self._model
            targets = []
            for result, after in model.outcomes(self._states[state], one):
                if one.answered == NEVER or model.fits(one, result):
                    targets.append(self._numbers.setdefault(after, len(self._states)))
                    if targets[-1] == len(self._states):
                        self._states.append(after)
            self._targets[state, kind] = targets
        slot = c[k.SLOT]
        cache = self._cache
        cache[slot] = state
        cache[slot + 1] = c[k.ASKED]
        cache[slot + 2] = targets[choice - 1] if choice <= len(targets) else k.NONE

    def begin_in(self, state: Any) -> None:
        """Take another initial state, before the first run of a search without cells."""
        self._states = [state]
        self._numbers = {state: 0}

    def order(self) -> list[Operation]:
        """The order that the last run has found."""
        by_row = {row: one for one, row in self._rows.items()}
        return [by_row[row] for row in self._path]

    def states_before(self, operation: Operation) -> list[Any]:
        """The states in which the model was asked about an operation."""
        kind = self._ops[self._rows[operation] + k.KIND]
        return [self._states[state] for state, asked in self._targets if asked == kind]
