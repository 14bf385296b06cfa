"""Finds the stored states in which ints and collections without bounds are smallest and largest.

All states are scanned in their packed form; only these few are unpacked.
"""

from __future__ import annotations

from collections.abc import Iterable
from functools import partial
from itertools import accumulate

import numpy as np
from numpy.typing import NDArray

from ....language.ir.capacity import has_built_strings, is_open
from ....language.ir.nodes import SpecIR
from ....language.ir.types import (
    BagType,
    DictType,
    MapType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
)
from ....language.schema.bound_proposals import ObservedValueRanges
from ....language.values.core import State
from ..growth import NONE, VALUES, ValuePath, growing_variables, is_deep_enough
from .bfs.expansion import Rows, StateExpander, rows_of
from .bfs.search import BreadthFirstSearch
from .compiled import CompiledCheck
from .states import layout
from .threads.workers import Words

_PART = 1 << 13  # states of a sample
_EARLY = 8  # levels from which the smallest sizes are taken
_LATEST = 16  # states of a level that are unpacked

Places = NDArray[np.intp]


def proposed(compiled: CompiledCheck, search: BreadthFirstSearch) -> dict[str, str]:
    """Annotations with the bounds of all stored states, by variable or `Record.field`."""
    scan, expand = _ExtremeValueScan(compiled), StateExpander(compiled.native)
    for states in search.space.every_state():
        scan.add(part := rows_of(states, compiled.native.words))
        if search.figures.cut:  # states outside the constraint are not stored, but must fit
            scan.add(expand(part)[0])
    return scan.seen().annotations()


def still_growing(compiled: CompiledCheck, search: BreadthFirstSearch) -> dict[str, str]:
    """The variables without bounds that keep growing: see `growth.growing_variables`.

    It looks at a sample of the states, so that it can be asked during a search.
    """
    scan, thirds = _ExtremeValueScan(compiled), []
    space, words = search.space, compiled.native.words
    depth, starts = len(space.levels), list(accumulate(space.levels, initial=0))
    if not is_deep_enough(depth, search.figures.distinct):
        return {}
    free = {
        one.name: at
        for at, one in enumerate(compiled.instance.ir.variables)
        if is_open(one.type) or has_built_strings(one.type)
    }

    def named(states: Iterable[State]) -> list[dict[str, object]]:
        return [{name: state[at] for name, at in free.items()} for state in states]

    def spread(stop: int) -> list[State]:
        sample = space.states(range(0, stop, 1 + stop // _LATEST))
        return [compiled.unpack(row) for row in rows_of(sample, words).tolist()]

    # The first levels show the smallest sizes that a limit has to admit.
    scan.add(rows_of(space.states(range(0, starts[1], 1 + starts[1] // _PART)), words))
    initial = (*scan.states(), *spread(starts[1]))
    early = [state for stop in starts[2 : 1 + min(depth // 3, _EARLY)] for state in spread(stop)]
    for third in (1, 2, 3):
        first, last = starts[depth * third // 3 - 1 :][:2]
        for start in (0, first):
            sample = space.states(range(start, last, 1 + (last - start) // _PART))
            scan.add(rows := rows_of(sample, words))
        # The scan does not know the length of a string.
        latest = [compiled.unpack(row) for row in rows[:: 1 + len(rows) // _LATEST].tolist()]
        thirds.append(named((*early, *scan.states(), *latest)))
    return growing_variables(thirds, named(initial), partial(_declared, compiled.instance.ir))


def _declared(ir: SpecIR, variable: str, path: ValuePath) -> list[str]:
    """The classes that a part of a variable may have, if its type allows several."""
    kind: Type | None = ir.variable(variable).type
    for step in path:
        kind = kind.inner if isinstance(kind, OptionType) else kind
        if isinstance(kind, UnionType):
            tag = kind.tag(step.owner)
            kind = None if tag is None else kind.variants[tag]
        match kind:
            case DictType() | MapType():
                kind = kind.value if step.template == VALUES else kind.key
            case RecordType():
                kind = kind.field(step.field) or kind.field(f"_{step.field}")
            case SetType() | SeqType() | BagType():
                kind = kind.element
    inner = kind.inner if isinstance(kind, OptionType) else kind
    is_one_class = inner is not None and not isinstance(inner, UnionType)
    return [NONE] * (inner is not kind) + ["object"] * (not is_one_class)


class _ExtremeValueScan:
    """The states with the least and the greatest code at each place within the variables."""

    _rows: Rows

    def __init__(self, compiled: CompiledCheck) -> None:
        self._compiled = compiled
        self._best: dict[tuple[str, int], tuple[int, Words]] = {}

    def add(self, rows: Rows) -> None:
        self._rows = rows
        for variable in self._compiled.instance.ir.variables:
            if is_open(variable.type):
                part = self._compiled.native.codec.layout.parts[variable.name]
                self._visit(part, np.arange(len(self._rows)), variable.name)

    def seen(self) -> ObservedValueRanges:
        shape = self._compiled.instance.shape
        assert shape is not None
        return ObservedValueRanges(shape, self.states())

    def states(self) -> list[State]:
        return [self._compiled.unpack(row) for row in {row for _, row in self._best.values()}]

    def _codes(self, part: layout.FieldPosition, among: Places) -> Rows:
        words: Rows = self._rows[:, part.word]
        words = words if len(among) == len(words) else words[among]
        if part.layout.width == 64:
            return words
        return words >> np.uint64(part.shift) & np.uint64(2**part.layout.width - 1)

    def _note(self, codes: Rows, among: Places, path: str) -> None:
        for sign, at in ((-1, codes.argmin()), (1, codes.argmax())):
            score = sign * int(codes[at])
            if (path, sign) not in self._best or score > self._best[path, sign][0]:
                self._best[path, sign] = score, tuple(self._rows[among[at]].tolist())

    def _visit(self, part: layout.FieldPosition, among: Places, path: str) -> None:
        """Scan one value of the states `among`, which all have it."""
        match part.layout if len(among) else None:
            case layout.ScalarLayout(width=64):
                self._note(self._codes(part, among), among, path)
            case layout.NullableLayout(width=64, inner=inner):
                there = among[self._codes(part, among) != 0]
                self._visit(layout.FieldPosition(inner, part.word, part.shift), there, path)
            case layout.StructLayout(kind=RecordType(), parts=fields):
                for name, field in fields.items():
                    self._visit(_inside(part, field), among, f"{path}.{name}")
            case layout.StructLayout(kind=kind, parts=cases):
                tags = self._codes(_inside(part, cases[layout.TAG]), among)
                for name in cases.keys() - {layout.TAG}:
                    tag = kind.tag(name) if isinstance(kind, UnionType) else 1
                    self._visit(_inside(part, cases[name]), among[tags == tag], f"{path}.{name}")
            case layout.ArrayLayout(header=None) as array:
                for index in range(array.count):
                    self._visit(_inside(part, array.position(index)), among, f"{path}[]")
            case layout.ArrayLayout(header=layout.FieldPosition() as header) as array:
                sizes = self._codes(_inside(part, header), among)
                self._note(sizes, among, path)
                for index in range(int(sizes.max())):
                    item = _inside(part, array.position(index))
                    self._visit(item, among[sizes > index], f"{path}[]")
            case layout.BitLayout(kind=SetType(capacity=int())) as bits:
                words = self._rows[among, part.word : part.word + bits.size]
                words = self._codes(part, among)[:, None] if bits.small else words
                members = np.unpackbits(np.ascontiguousarray(words).view(np.uint8), axis=1)
                self._note(members.sum(axis=1), among, path)
                self._note(words[:, -1], among, f"{path}[]")  # the longest element comes last


def _inside(outer: layout.FieldPosition, inner: layout.FieldPosition) -> layout.FieldPosition:
    return layout.FieldPosition(inner.layout, outer.word + inner.word, outer.shift + inner.shift)
