"""Chooses widths: the first from a sample of states, wider ones after a trap."""

from __future__ import annotations

import ctypes
import random
from collections.abc import Iterator, Sequence
from itertools import accumulate, takewhile

from quorate.language.ir.capacity import OutOfCapacity, StringFact
from quorate.language.values.core import State
from quorate.language.values.labels import Trap

from .bfs.search import BreadthFirstSearch, HitKind, SearchHit, initial_states
from .calls import call_with_trap
from .compiled import CompiledCheck
from .jit.functions import SpecEntryPoints
from .narrowing.scans import ExtremeStates
from .narrowing.widths import Widths
from .threads.workers import packed

_ROUNDS = 10  # each walks on from the extreme states so far
_WALKS = 24
_STEPS = 24
_SUCCESSORS = 1 << 12  # of a state on a walk, at most


def first_widths(compiled: CompiledCheck, search: BreadthFirstSearch, states: int) -> Widths:
    """Room for the levels within so many states, and for random walks beyond them.

    They are the same with any number of workers.
    """
    native = compiled.native
    chance = random.Random(0)
    scan = ExtremeStates(native.codec.layout, native.codec.layout.parts, states)
    starts = sorted(initial_states(search.functions.initial, native.words)[0])
    for _ in range(_ROUNDS):
        origins = [packed([one]) for one in chance.choices([*starts, *scan.found()], k=_WALKS)]
        scan.add(b"".join(_walks(search.functions, origins, chance)))
    ends = takewhile(lambda total: total <= states, accumulate(search.space.levels))
    scan.add(search.space.states(range(max(ends, default=0))))
    instance = compiled.instance
    return Widths.of(instance.ir, instance.universe, map(native.unpack, scan.found()))


def _walks(code: SpecEntryPoints, origins: list[bytes], chance: random.Random) -> Iterator[bytes]:
    """The successors of the states on a random walk from each origin."""
    size = 8 * code.words
    out = ctypes.create_string_buffer(_SUCCESSORS * size)
    counters = ctypes.create_string_buffer(8 * code.counters)
    for state in origins:
        for _ in range(_STEPS):
            if code.constraint and not call_with_trap(code.constraint, state)[0]:
                break
            count, _ = call_with_trap(code.expand, state, out, _SUCCESSORS, counters)
            if count <= 0:
                break
            yield (successors := ctypes.string_at(out, count * size))
            at = chance.randrange(count) * size
            state = successors[at : at + size]


def wider_widths(compiled: CompiledCheck, hit: SearchHit) -> Widths:
    """Widths in which the code does not trap so again. Raises OutOfCapacity.

    The reference tells if the trap is one of the spec itself, and which values have to fit.
    """
    site = compiled.native.sites[-1 - hit.number]
    widths = compiled.widths
    try:
        targets = _targets(compiled, hit)
    except OutOfCapacity as short:
        if short.capacity.key is not StringFact.JOINED:
            raise
        return widths.without(site)  # the trace of the trap names the string
    if (wider := _covering(compiled, targets)) != widths:
        return wider
    is_real = any(isinstance(one, Trap) for one in targets)
    return widths.without(site) if is_real else widths.widened(compiled.instance.ir, site)


def widths_after_growth(compiled: CompiledCheck, hits: Sequence[SearchHit]) -> Widths:
    """Widths for the steps that trapped, now that the instance has more capacity."""
    try:
        return _covering(compiled, [one for hit in hits for one in _targets(compiled, hit)])
    except OutOfCapacity:  # the next attempt meets it
        return compiled.widths


def widths_for_stored(compiled: CompiledCheck, search: BreadthFirstSearch, wider: Widths) -> Widths:
    """Some widths with room for all that a search has stored, whatever room it had itself."""
    layout = compiled.native.codec.layout
    scan = ExtremeStates(layout, layout.parts, search.figures.distinct)
    for piece in search.space.every_state():
        scan.add(piece)
    hits = search.witnesses.values()
    states = map(compiled.unpack, [*scan.found(), *(hit.after for hit in hits)])
    return wider.covering(compiled.instance.ir, compiled.instance.universe, states)


def _targets(compiled: CompiledCheck, hit: SearchHit) -> Sequence[State | Trap]:
    """The outcomes of the steps that trapped, by the reference. Raises OutOfCapacity."""
    evaluator = compiled.instance.evaluator()
    if hit.kind is HitKind.TRAP:
        return [step.target for step in evaluator.successors(compiled.unpack(hit.before))]
    return evaluator.initial_states() if hit.kind is HitKind.INITIAL_TRAP else []


def _covering(compiled: CompiledCheck, targets: Sequence[State | Trap]) -> Widths:
    states = [one for one in targets if not isinstance(one, Trap)]
    return compiled.widths.covering(compiled.instance.ir, compiled.instance.universe, states)
