"""Finds the stored states in which ints and collections without bounds are smallest and largest.

All states are scanned in their packed form; only these few are unpacked.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from functools import partial
from itertools import accumulate

from quorate.language.ir.capacity import has_built_strings, is_open
from quorate.language.ir.nodes import SpecIR
from quorate.language.ir.types import (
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
from quorate.language.schema.bound_proposals import ObservedValueRanges
from quorate.language.values.core import State

from ...growing_parts import GrowingPart, ValuePath
from ..growth import NONE, VALUES, admitting, growing_parts, is_deep_enough
from .bfs.search import BreadthFirstSearch
from .compiled import CompiledCheck
from .narrowing.scans import ExtremeStates
from .threads.workers import unpacked

_PART = 1 << 13  # states of a sample
_EARLY = 8  # levels from which the smallest sizes are taken
_LATEST = 16  # states of a level that are unpacked


def proposed(compiled: CompiledCheck, search: BreadthFirstSearch) -> dict[str, str]:
    """Annotations with the bounds of all stored states, by variable or `Record.field`."""
    scan = _scan(compiled, search.figures.distinct)
    shape = compiled.instance.shape
    for states in search.space.every_state():
        scan.add(states)
        if search.figures.cut:  # states outside the constraint are not stored, but must fit
            from .bfs.expansion import StateExpander, rows_of  # NumPy is slow to import

            expand = StateExpander(compiled.native)
            scan.add(expand(rows_of(states, compiled.native.words))[0].tobytes())
    assert shape is not None
    return ObservedValueRanges(shape, map(compiled.unpack, scan.found())).annotations()


def _scan(compiled: CompiledCheck, states: int) -> ExtremeStates:
    free = [one.name for one in compiled.instance.ir.variables if is_open(one.type)]
    return ExtremeStates(compiled.native.codec.layout, free, states)


def still_growing(compiled: CompiledCheck, search: BreadthFirstSearch) -> tuple[GrowingPart, ...]:
    """The parts without declared bounds that keep growing: see `growth.growing_parts`.

    It looks at a sample of the states, so that it can be asked during a search.
    """
    space = search.space
    words = compiled.native.words
    depth = len(space.levels)
    starts = list(accumulate(space.levels, initial=0))
    if not is_deep_enough(depth, search.figures.distinct):
        return ()
    scan = _scan(compiled, _PART)
    thirds = []
    free = {
        one.name: at
        for at, one in enumerate(compiled.instance.ir.variables)
        if is_open(one.type) or has_built_strings(one.type)
    }

    def named(states: Iterable[State]) -> list[dict[str, object]]:
        return [{name: state[at] for name, at in free.items()} for state in states]

    def sample(start: int, stop: int, most: int) -> bytes:
        return space.states(range(start, stop, 1 + (stop - start) // most))

    def spread(start: int, stop: int) -> list[State]:
        return [compiled.unpack(one) for one in unpacked(sample(start, stop, _LATEST), words)]

    # The first levels show the smallest sizes that a limit has to admit.
    scan.add(sample(0, starts[1], _PART))
    initial = (*map(compiled.unpack, scan.found()), *spread(0, starts[1]))
    early = [one for stop in starts[2 : 1 + min(depth // 3, _EARLY)] for one in spread(0, stop)]
    for third in (1, 2, 3):
        first, last = starts[depth * third // 3 - 1 :][:2]
        for start in (0, first):
            scan.add(sample(start, last, _PART))
        # The scan does not know the length of a string.
        thirds.append(named((*early, *map(compiled.unpack, scan.found()), *spread(first, last))))
    return growing_parts(thirds, named(initial), partial(_declared, compiled.instance.ir))


def admitting_witnesses(
    parts: Sequence[GrowingPart], compiled: CompiledCheck, search: BreadthFirstSearch
) -> tuple[GrowingPart, ...]:
    """The parts with limits that leave the run to each reached witness possible."""
    hits = search.witnesses.values()
    packed = [words for hit in hits for words in (*hit.path(search.space), hit.after)]
    names = [variable.name for variable in compiled.instance.ir.variables]
    states = (compiled.unpack(words) for words in packed)
    return admitting(parts, [dict(zip(names, state, strict=True)) for state in states])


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
