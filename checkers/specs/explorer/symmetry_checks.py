"""A second look at symmetry, which the code of a spec has shown already (`symmetry_reduction.py`).

The canonical form is only sound where renaming nodes changes nothing. Some of the states that a
search has found, of all its levels, are renamed at random, and all that a check evaluates has to
come to the same in both. Where it does not, the analysis of the code is wrong.

The longer a search, the more states are looked at, for some hundredths of its time.
"""

from __future__ import annotations

import ctypes
import random
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from itertools import accumulate

from quorate.language.values.labels import Trap

from ...errors import InternalDisagreement
from .bfs.search import TRAPS, BreadthFirstSearch
from .calls import CountingExpander, call, call_with_trap, canonical_form
from .compiled import CompiledCheck, TooNarrow
from .jit.native import NativeSpec
from .kernels.graph import fields as f
from .lowering.claims import batches
from .store.interface import StateStore
from .threads.workers import Words, packed, unpacked

_STATES = 256  # looked at in any search, or all that there are
_ONE_OF = 1 << 13  # states of a long search
_MOST = 1 << 16
_STEPS = 16  # steps out of a state whose properties are compared


def require_symmetry_held(compiled: CompiledCheck, search: BreadthFirstSearch) -> None:
    """Raise SymmetryUnsound if a watched loop tells nodes apart in a state of the search."""
    if compiled.reduction is not None:
        for finding in search.findings:
            if finding.kind in TRAPS:
                compiled.reduction.require_held(compiled.native.traps[finding.number - 1])


def require_symmetry(compiled: CompiledCheck, space: StateStore) -> None:
    """Raise InternalDisagreement where two states that count as one are not alike."""
    if not compiled.symmetric or compiled.native.spec.trusts_symmetry:
        return
    chance = random.Random(2)
    mirror = _SymmetrySpotCheck(compiled, chance)
    for state in unpacked(space.states(_sample(space.levels, chance)), compiled.native.words):
        with suppress(TooNarrow):  # In another order of nodes, other values are met on the way.
            mirror.compare(state)


def _sample(sizes: Sequence[int], chance: random.Random) -> list[int]:
    """Numbers of states, as many of each level as of any other, while it has some."""
    starts = list(accumulate(sizes, initial=0))
    numbers = []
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
        self._batches = batches(self._native.spec)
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
        if self._conditions(state) != self._conditions(image):
            self._differs("a condition", "of a liveness property", state)
        self._same_bits("constraint", (state,), (image,))
        if ours and self._native.step_names:
            for after in self._chance.sample(ours, min(_STEPS, len(ours))):
                renamed = _renamed(self._native, after, renaming)
                self._same_bits("steps", (state, after), (image, renamed))
        for number, abstract in enumerate(self._compiled.abstract):
            if self._abstract(number, abstract, state) != self._abstract(number, abstract, image):
                self._differs("refinement", self._compiled.refinements[number].name, state)

    def _conditions(self, state: Words) -> Counter[tuple[str, int]] | None:
        """The number of each claim's cases with the same marks. A renaming permutes the cases."""
        counts = Counter[tuple[str, int]]()
        of_first_case = sum(1 << shift for shift in (f.UNMET, f.ASKED, f.SETTLED))
        for number, batch in enumerate(self._batches):
            marks = self._bits(f"conditions_{number}", (state,))
            if marks is None:
                return None
            for bit, (claim, _) in enumerate(batch):
                counts[claim.name, marks >> bit & of_first_case] += 1
        return counts

    def _differs(self, kind: str, name: str, state: Words) -> None:
        shown = self._native.unpack(state)
        raise InternalDisagreement(
            f"{kind} {name} is not symmetric, and its code was taken for symmetric: {shown}"
        )

    def _forms(self, states: list[Words] | None) -> list[Words] | None:
        return None if states is None else sorted(_canonical(self._native, one) for one in states)

    def _same_bits(self, function: str, ours: tuple[Words, ...], theirs: tuple[Words, ...]) -> None:
        """Compare the answers of conditions."""
        if function not in self._native.addresses:
            return
        one = self._bits(function, ours)
        other = self._bits(function, theirs)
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
        bits, trap = call_with_trap(self._native.addresses[function], *states)
        return None if _has_trapped(trap) else bits % 2**64

    def _abstract(self, number: int, abstract: NativeSpec, state: Words) -> object:
        """The abstract state and what follows it, up to renaming; None where there is none."""
        image = (ctypes.c_uint64 * abstract.words)()
        _, trap = call_with_trap(self._native.addresses[f"abstract_{number}"], state, image)
        if _has_trapped(trap):
            return None
        followers = _expanded(abstract, tuple(image))
        forms = [_canonical(abstract, after) for after in followers or ()]
        return _canonical(abstract, tuple(image)), followers is None, sorted(forms)

    def _differing_action(self, state: Words, image: Words) -> str:
        """The first action whose steps out of the two states differ."""
        compiled = self._compiled
        evaluator = compiled.instance.evaluator()

        def by_action(one: Words) -> dict[str, list[Words]]:
            found: dict[str, list[Words]] = {}
            for step in evaluator.successors(compiled.unpack(one)):
                form = () if isinstance(step.target, Trap) else compiled.form(step.target)
                found.setdefault(step.label.action, []).append(form)
            return {action: sorted(forms) for action, forms in found.items()}

        first = by_action(state)
        second = by_action(image)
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


def _has_trapped(trap: int) -> bool:
    """True for a trap of the spec itself. Raises TooNarrow."""
    if trap < 0:
        raise TooNarrow
    return trap > 0


def _renamed(native: NativeSpec, state: Words, renaming: list[int]) -> Words:
    image = (ctypes.c_uint64 * len(state))()
    call(native.addresses["permute"], state, tuple(renaming), image)
    return tuple(image)


def _canonical(native: NativeSpec, state: Words) -> Words:
    return canonical_form(native.addresses.get("canonical", 0), state)


def _expanded(native: NativeSpec, state: Words, function: int = 0) -> list[Words] | None:
    """A state's successors, or None if a step traps. `function` expands only some actions."""
    expander = CountingExpander(native, function)
    expander.counts(packed([state]))
    return None if _has_trapped(expander.trap) else expander.successors()
