"""Searches a wrong version of a spec for violations of many claims.

Unlike a check, such a search goes on after a violation, and past a step that has no next state:
what either hides may be the only violation of another claim. It builds no traces.
"""

from __future__ import annotations

import ctypes
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing
from dataclasses import dataclass, replace

from ...language.instance import Instance
from ...language.ir.nodes import PropertyKind, SpecIR
from ...language.values.labels import Trapped
from ..errors import AsymmetricSpec, InternalDisagreement
from ..explorer import explore
from ..explorer.bfs.search import Found, Goals, Limits, Reason, Search, SearchHit
from ..explorer.compiled import Compiled, chosen
from ..explorer.jit.functions import Functions
from ..explorer.reduction import Reduction
from ..mutation.schema import SELECTOR
from ..result import PropertyVerdict, Verdict
from .subject import DEADLOCK

_INITIAL = ctypes.CFUNCTYPE(*[ctypes.c_int64] * 4)


@dataclass(frozen=True)
class Catch:
    """The claims that a version violates, and those that it certainly does not."""

    violated: frozenset[str] = frozenset()
    kept: frozenset[str] = frozenset()

    def __or__(self, other: Catch) -> Catch:
        return Catch(self.violated | other.violated, self.kept | other.kept)


@dataclass(frozen=True)
class Effort:
    """The limits of a search; `deadline` is a `time.monotonic()`."""

    states: int
    deadline: float
    workers: int = 1

    @property
    def seconds(self) -> float:
        """The time that is left, above 0."""
        return max(self.deadline - time.monotonic(), 1e-3)


def safety_claims(ir: SpecIR) -> set[str]:
    """The claims that one state or step refutes."""
    kinds = (PropertyKind.ALWAYS, PropertyKind.STEP)
    return {one.name for one in ir.properties if one.kind in kinds} | {
        one.name for one in ir.refinements
    }


class Hunter:
    """Compiled code for the safety claims of a version, or of all mutants of a schema."""

    def __init__(
        self, instance: Instance, claims: Sequence[str], *, symmetry: bool, once: bool
    ) -> None:
        """Raises SpecErrors for a version that cannot be compiled."""
        self._instance, self._once = instance, once
        self._symmetry = symmetry and _is_plainly_symmetric(chosen(instance.ir, claims))
        self._compile(claims)

    def _compile(self, claims: Sequence[str]) -> None:
        self._code = Compiled.of(
            self._instance, claims, self._symmetry, once=self._once, lenient=True
        )

    def hunt(self, claims: Sequence[str], effort: Effort, mutant: int = 0) -> Catch:
        """Search until each claim is violated, or to the end. Raises OutOfRoom."""
        left, violated = list(claims), set[str]()
        while left:
            if not set(left) <= {
                one.name for one in self._code.properties + self._code.refinements
            }:
                self._compile(left)
            reason, hits = self._search(left, effort, mutant)
            if reason is not Reason.FOUND:
                kept = left if reason is Reason.COMPLETE else ()
                return Catch(frozenset(violated), frozenset(kept))
            named = {name for hit in hits for name in self._failing(hit)}
            if not named:
                if all(hit.kind is Found.INITIAL_TRAP for hit in hits):
                    return Catch(frozenset(violated), frozenset(left))
                break  # compiled code has met a limit of its own
            if named.isdisjoint(left):
                self._compile(left)  # a claim without a value hides the others, even if not wanted
            violated |= named.intersection(left)
            left = [name for name in left if name not in named]
        return Catch(frozenset(violated))

    def _search(
        self, claims: Sequence[str], effort: Effort, mutant: int
    ) -> tuple[Reason, list[SearchHit]]:
        code = self._code

        def mask(names: Sequence[str]) -> int:
            return sum(1 << n for n, name in enumerate(names) if name in claims)

        goals = Goals(
            always=mask(code.native.predicate_names),
            steps=mask(code.native.step_names),
            refinements=tuple(n for n, one in enumerate(code.refinements) if one.name in claims),
        )
        functions = code.functions()
        if mutant:
            initial = _INITIAL(self._starting(functions, mutant))
            address = ctypes.cast(initial, ctypes.c_void_p).value or 0
            functions = replace(functions, initial=address)
        limits = Limits(effort.states, None, effort.seconds)
        with closing(Search(functions, goals, limits, workers=effort.workers)) as search:
            return search.run(), search.findings

    def _starting(self, functions: Functions, mutant: int) -> Callable[[int, int, int], int]:
        """The function `initial` of a schema, with the selector set to a mutant."""
        part = self._code.native.codec.layout.parts[SELECTOR]

        def initial(out: int, limit: int, trap: int) -> int:
            count: int = _INITIAL(functions.initial)(out, limit, trap)
            for state in range(count):
                at = out + 8 * (state * functions.words + part.word)
                ctypes.c_uint64.from_address(at).value |= mutant << part.shift
            return count

        return initial

    def _failing(self, hit: SearchHit) -> Iterator[str]:
        """The claims that are false in a finding, or have no value there. Raises OutOfRoom."""
        code = self._code
        match hit.kind:
            case Found.PREDICATE:
                yield code.predicate(hit.number).name
            case Found.STEP:
                yield code.step(hit.number).name
            case Found.REFINEMENT | Found.INITIAL_REFINEMENT:
                yield code.refinements[hit.number].name
            case Found.INITIAL_TRAP:
                self._instance.evaluator().initial_states()
            case Found.TRAP:
                self._instance.evaluator().successors(code.unpack(hit.before))
            case _:
                yield from self._valueless(hit)

    def _valueless(self, hit: SearchHit) -> Iterator[str]:
        code, evaluator = self._code, self._instance.evaluator()
        before, after = code.unpack(hit.before), code.unpack(hit.after)
        for claim in code.properties + code.refinements:
            try:
                if claim in code.refinements:
                    evaluator.abstract(claim.name, before)
                    evaluator.abstract(claim.name, after)
                elif claim.name in code.native.predicate_names:
                    evaluator.holds(claim.name, after)
                elif hit.kind is Found.STEP_TRAP:
                    evaluator.holds(claim.name, before, after)
            except Trapped:
                yield claim.name


def _is_plainly_symmetric(ir: SpecIR) -> bool:
    """False if the symmetry has to be watched, by traps, which this search would skip."""
    try:
        return not Reduction.of(ir).watched
    except AsymmetricSpec:
        return False


def on_graph(instance: Instance, claims: Sequence[str], effort: Effort, *, symmetry: bool) -> Catch:
    """Judge claims of progress, always-possible claims and deadlock, with the explorer.

    A version in which a step has no next state has no graph, so it violates none of them.
    """
    try:
        result = explore(
            instance,
            properties=[name for name in claims if name != DEADLOCK],
            deadlock=DEADLOCK in claims,
            symmetry=symmetry,
            workers=effort.workers,
            max_states=effort.states,
            time_limit=effort.seconds,
            once=True,
        )
    except (AsymmetricSpec, InternalDisagreement):
        if not symmetry:
            raise
        return on_graph(instance, claims, effort, symmetry=False)  # a mistake may break symmetry
    violated = {name for name in claims if result.properties.get(name) is PropertyVerdict.VIOLATED}
    rest = [name for name in claims if name not in violated]
    if DEADLOCK in violated and rest:  # it has stopped the search
        return Catch(frozenset(violated)) | on_graph(instance, rest, effort, symmetry=symmetry)
    timed_out = time.monotonic() > effort.deadline and result.verdict is Verdict.INCONCLUSIVE
    ended = not (result.cut_short or result.at_capacity or timed_out or "memory" in result.reason)
    return Catch(frozenset(violated), frozenset(rest if ended else ()))
