"""A second look at symmetry, which the code of a spec has shown already (`symmetry_reduction.py`).

The canonical form is only sound where renaming nodes changes nothing. Some of the states that a
search has found, of all its levels, are renamed at random, and all that a check evaluates has to
come to the same in both. Where it does not, the analysis of the code is wrong.

The longer a search, the more states are looked at, for some hundredths of its time.
"""

from __future__ import annotations

import ctypes
import random
from collections.abc import Iterable, Iterator, Sequence
from itertools import accumulate

from ....language.values.labels import Trap
from ...errors import InternalDisagreement
from .bfs.search import TRAPS, BreadthFirstSearch
from .compiled import CompiledCheck
from .jit.native import NativeSpec
from .store.interface import StateStore
from .threads.workers import EXPAND, Words, unpacked

_STATES = 256  # looked at in any search, or all that there are
_ONE_OF = 1 << 13  # states of a long search
_MOST = 1 << 16
_STEPS = 16  # steps out of a state whose properties are compared
_CAPACITY = 1024
_OF_THREE = ctypes.CFUNCTYPE(ctypes.c_uint64, *[ctypes.c_int64] * 3)
_OF_TWO = ctypes.CFUNCTYPE(ctypes.c_uint64, *[ctypes.c_int64] * 2)


def require_symmetry_held(compiled: CompiledCheck, search: BreadthFirstSearch) -> None:
    """Raise SymmetryUnsound if a watched loop tells nodes apart in a state of the search."""
    if compiled.reduction is not None:
        for finding in search.findings:
            if finding.kind in TRAPS:
                compiled.reduction.require_held(compiled.native.traps[finding.number - 1])


def require_symmetry(compiled: CompiledCheck, space: StateStore) -> None:
    """Raise InternalDisagreement where two states that count as one are not alike."""
    if not compiled.symmetric:
        return
    chance = random.Random(2)
    mirror = _SymmetrySpotCheck(compiled, chance)
    for state in unpacked(space.states(_sample(space.levels, chance)), compiled.native.words):
        mirror.compare(state)


def _sample(sizes: Sequence[int], chance: random.Random) -> list[int]:
    """Numbers of states, as many of each level as of any other, while it has some."""
    starts, numbers = list(accumulate(sizes, initial=0)), []
    left = _STATES + min(starts[-1] // _ONE_OF, _MOST)
    # The small levels first: what they cannot give is left to the others.
    order = sorted(range(len(sizes)), key=lambda level: (sizes[level], chance.random()))
    for rank, level in enumerate(order):
        part = min(-(-left // (len(order) - rank)), sizes[level])
        numbers += chance.sample(range(starts[level], starts[level + 1]), part)
        left -= part
    return sorted(numbers)


class _SymmetrySpotCheck:
    """Compares states with their images under random renamings."""

    def __init__(self, compiled: CompiledCheck, chance: random.Random) -> None:
        self._compiled = compiled
        self._native = compiled.native
        self._chance = chance
        self._sorts = [sort for sort in self._native.spec.sorts if not sort.ordered]

    def compare(self, state: Words) -> None:
        """Raise InternalDisagreement where something differs between a state and an image."""
        renaming: list[int] = []
        for sort in self._sorts:
            # An order is numbered within its sort, and the orders of all sorts follow each other.
            renaming += self._chance.sample(range(sort.size), sort.size)
        image = _renamed(self._native, state, renaming)
        ours, theirs = (_expanded(self._native, words) for words in (state, image))
        if self._forms(ours) != self._forms(theirs):
            self._differs("action", self._differing_action(state, image), state)
        for names, function in self._native.expand_by.items():
            one, other = (_expanded(self._native, words, function) for words in (state, image))
            if self._forms(one) != self._forms(other):
                self._differs("one of the actions", ", ".join(names), state)
        self._same_bits("predicates", (state,), (image,))
        for number in self._native.numbered("conditions"):
            if len({self._bits(f"conditions_{number}", (one,)) for one in (state, image)}) > 1:
                self._differs("a condition", "of a claim of progress", state)
        self._same_bits("constraint", (state,), (image,))
        if ours and self._native.step_names:
            for after in self._chance.sample(ours, min(_STEPS, len(ours))):
                renamed = _renamed(self._native, after, renaming)
                self._same_bits("steps", (state, after), (image, renamed))
        for number, abstract in enumerate(self._compiled.abstract):
            if self._abstract(number, abstract, state) != self._abstract(number, abstract, image):
                self._differs("refinement", self._compiled.refinements[number].name, state)

    def _differs(self, kind: str, name: str, state: Words) -> None:
        shown = self._compiled.unpack(state)
        raise InternalDisagreement(
            f"{kind} {name} is not symmetric, and its code was taken for symmetric: {shown}"
        )

    def _forms(self, states: list[Words] | None) -> list[Words] | None:
        return None if states is None else sorted(map(self._compiled.canonical, states))

    def _same_bits(self, function: str, ours: tuple[Words, ...], theirs: tuple[Words, ...]) -> None:
        """Compare the answers of conditions."""
        if function not in self._native.addresses:
            return
        one, other = self._bits(function, ours), self._bits(function, theirs)
        if one == other:
            return
        native = self._native
        names = {
            "predicates": (*native.predicate_names, *native.excuse_names),
            "steps": native.step_names,
        }.get(function, ("the constraint",))
        differing = 0 if one is None or other is None else (one ^ other)
        number = max((differing & -differing).bit_length() - 1, 0)
        self._differs("property", names[number], ours[0])

    def _bits(self, function: str, states: tuple[Words, ...]) -> int | None:
        """The answers as bits; None where one of them has no value."""
        buffers = [(ctypes.c_uint64 * len(state))(*state) for state in states]
        trap = ctypes.c_int64(0)
        call = (_OF_TWO if len(states) == 1 else _OF_THREE)(self._native.addresses[function])
        bits = int(call(*map(ctypes.addressof, buffers), ctypes.addressof(trap)))
        return None if trap.value else bits

    def _abstract(self, number: int, abstract: NativeSpec, state: Words) -> object:
        """The abstract state and what follows it, up to renaming; None where there is none."""
        source = (ctypes.c_uint64 * len(state))(*state)
        image = (ctypes.c_uint64 * abstract.words)()
        trap = ctypes.c_int64(0)
        call = _OF_THREE(self._native.addresses[f"abstract_{number}"])
        call(*(ctypes.addressof(item) for item in (source, image, trap)))
        if trap.value:
            return None
        followers = _expanded(abstract, tuple(image))
        forms = [_canonical(abstract, after) for after in followers or ()]
        return _canonical(abstract, tuple(image)), followers is None, sorted(forms)

    def _differing_action(self, state: Words, image: Words) -> str:
        """The first action whose steps out of the two states differ."""
        compiled = self._compiled
        evaluator = compiled.instance.evaluator()

        def by_action(words: Words) -> dict[str, list[Words]]:
            found: dict[str, list[Words]] = {}
            for step in evaluator.successors(compiled.unpack(words)):
                form = () if isinstance(step.target, Trap) else compiled.form(step.target)
                found.setdefault(step.label.action, []).append(form)
            return {action: sorted(forms) for action, forms in found.items()}

        first, second = by_action(state), by_action(image)
        for action in self._native.spec.actions:
            if first.get(action.name) != second.get(action.name):
                return action.name
        return "(unknown)"


def orbits(native: NativeSpec, states: Iterable[Words]) -> Iterator[Words]:
    """Some states and all their renamings, each once."""
    sizes = [sort.size for sort in native.spec.sorts if not sort.ordered]
    same = [node for size in sizes for node in range(size)]
    swaps = [[*same[: at - 1], n, n - 1, *same[at + 1 :]] for at, n in enumerate(same) if n]
    seen = set(states)
    todo = sorted(seen)
    for state in todo:
        yield state
        new = {_renamed(native, state, swap) for swap in swaps} - seen
        seen |= new
        todo += new


def _renamed(native: NativeSpec, state: Words, renaming: list[int]) -> Words:
    source = (ctypes.c_uint64 * len(state))(*state)
    numbers = (ctypes.c_int64 * len(renaming))(*renaming)
    image = (ctypes.c_uint64 * len(state))()
    call = _OF_THREE(native.addresses["permute"])
    call(*(ctypes.addressof(item) for item in (source, numbers, image)))
    return tuple(image)


def _canonical(native: NativeSpec, words: Words) -> Words:
    if "canonical" not in native.addresses:
        return words
    source, target = (ctypes.c_uint64 * len(words))(*words), (ctypes.c_uint64 * len(words))()
    _OF_TWO(native.addresses["canonical"])(ctypes.addressof(source), ctypes.addressof(target))
    return tuple(target)


def _expanded(native: NativeSpec, state: Words, function: int | None = None) -> list[Words] | None:
    """A state's successors, or None if a step traps. `function` expands only some actions."""
    call = EXPAND(function or native.addresses["expand"])
    words = native.words
    source = (ctypes.c_uint64 * words)(*state)
    coverage = (ctypes.c_int64 * native.counters)()
    trap = ctypes.c_int64(0)
    capacity = _CAPACITY
    while True:
        out = (ctypes.c_uint64 * (capacity * words))()
        results = ctypes.addressof(coverage), ctypes.addressof(trap)
        count = call(ctypes.addressof(source), ctypes.addressof(out), capacity, *results)
        if trap.value:
            return None
        if count >= 0:
            return [tuple(out[k * words : (k + 1) * words]) for k in range(count)]
        capacity *= 4
