"""Searches a wrong version of a spec for violations of many claims.

Unlike a check, such a search goes on after a violation, and past a step that has no next state:
what either hides may be the only violation of another claim. It builds no traces.
"""

from __future__ import annotations

import ctypes
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, contextmanager
from dataclasses import dataclass, replace
from functools import cached_property
from typing import ClassVar

from quorate.language.evaluation.traps import is_limit
from quorate.language.instance import Instance
from quorate.language.ir.bounds import without_bounds
from quorate.language.ir.nodes import PropertyKind, SpecIR
from quorate.language.values.labels import Trap, Trapped
from quorate.support.limits import Deadline, Limit

from ...errors import AsymmetricSpec
from ..explorer.bfs.search import (
    BreadthFirstSearch,
    HitKind,
    SearchEnd,
    SearchGoals,
    SearchHit,
    SearchLimits,
)
from ..explorer.compiled import CompiledCheck, restricted_to
from ..explorer.jit.functions import SpecEntryPoints
from ..explorer.jit.native import NativeSpec, compile_quickly
from ..explorer.liveness.stored_graph import UndefinedConditionError
from ..explorer.liveness.verdicts import violated_properties
from ..explorer.lowering.claims import Batch, batches
from ..explorer.store.interface import StateStoreError
from ..explorer.symmetry_reduction import Doubted, SymmetryReduction, SymmetryUnsound
from ..mutation.schema import SELECTOR
from .inputs import DEADLOCK

_INITIAL = ctypes.CFUNCTYPE(*[ctypes.c_int64] * 4)


@dataclass(frozen=True)
class KillReport:
    """The claims that a version violates, and those that it certainly does not."""

    violated: frozenset[str] = frozenset()
    kept: frozenset[str] = frozenset()

    def __or__(self, other: KillReport) -> KillReport:
        return KillReport(self.violated | other.violated, self.kept | other.kept)


@dataclass(frozen=True)
class CheckBudget:
    """The limits of a search."""

    states: int
    deadline: Deadline
    workers: int = 1

    @property
    def seconds(self) -> float:
        """The time that is left, above 0."""
        return max(self.deadline.remaining, 1e-3)


def safety_claims(ir: SpecIR) -> set[str]:
    """The claims that one state or step refutes."""
    kinds = (PropertyKind.ALWAYS, PropertyKind.STEP)
    of_states_or_steps = {one.name for one in ir.properties if one.kind in kinds}
    return of_states_or_steps | {one.name for one in ir.refinements}


class ViolationFinder(ABC):
    """Compiled code for some claims of a version, or of all mutants of a schema."""

    _lenient: ClassVar[bool]

    def __init__(
        self, instance: Instance, claims: Sequence[str], *, symmetry: bool, any_order: bool
    ) -> None:
        """Raises SpecErrors for a version that cannot be compiled.

        Set `any_order` if the spec itself is symmetric. A version then differs from its renamings
        at most by the order in which it takes a set, and Python promises none.
        """
        self._instance = instance
        self._any_order = any_order
        self._once = all(one.name != SELECTOR for one in instance.ir.variables)
        self._doubted: list[Doubted] = []
        claims = [name for name in claims if name != DEADLOCK]
        self._symmetry = symmetry and (
            any_order or _is_plainly_symmetric(restricted_to(instance.ir, claims))
        )
        self._code = self._compiled(claims)

    def _compiled(self, claims: Sequence[str]) -> CompiledCheck:
        return CompiledCheck.of(
            self._instance,
            claims,
            self._symmetry,
            once=self._once,
            lenient=self._lenient,
            doubted=self._doubted,
            any_order=self._any_order,
        )

    @abstractmethod
    def find_violations(
        self, claims: Sequence[str], effort: CheckBudget, mutant: int = 0
    ) -> KillReport:
        """Search until each claim is violated, or to the end. Raises OutOfCapacity."""

    @contextmanager
    def _searching(
        self, functions: SpecEntryPoints, goals: SearchGoals, effort: CheckBudget, mutant: int
    ) -> Iterator[BreadthFirstSearch]:
        if mutant:
            initial = _INITIAL(self._starting(functions, mutant))
            address = ctypes.cast(initial, ctypes.c_void_p).value or 0
            functions = replace(functions, initial=address)
        limits = SearchLimits(effort.states, None, effort.seconds)
        search = BreadthFirstSearch(functions, goals, limits, workers=effort.workers)
        with closing(search):
            yield search

    def _starting(self, functions: SpecEntryPoints, mutant: int) -> Callable[[int, int, int], int]:
        """The function `initial` of a schema, with the selector set to a mutant."""
        part = self._code.native.codec.layout.parts[SELECTOR]

        def initial(out: int, limit: int, trap: int) -> int:
            count: int = _INITIAL(functions.initial)(out, limit, trap)
            for state in range(count):
                at = out + 8 * (state * functions.words + part.word)
                ctypes.c_uint64.from_address(at).value |= mutant << part.shift
            return count

        return initial


class SafetyBugFinder(ViolationFinder):
    """Looks for states and steps that violate claims."""

    _lenient = True

    def find_violations(
        self, claims: Sequence[str], effort: CheckBudget, mutant: int = 0
    ) -> KillReport:
        """See `ViolationFinder`."""
        left = list(claims)
        violated = set[str]()
        while left:
            compiled = {one.name for one in self._code.properties + self._code.refinements}
            if not compiled.issuperset(left):
                self._code = self._compiled(left)
            reason, hits = self._search(left, effort, mutant)
            if reason is not SearchEnd.FOUND:
                kept = left if reason is SearchEnd.COMPLETE else ()
                return KillReport(frozenset(violated), frozenset(kept))
            named = {name for hit in hits for name in self._failing(hit)}
            if not named:
                if all(hit.kind is HitKind.INITIAL_TRAP for hit in hits):
                    return KillReport(frozenset(violated), frozenset(left))
                break  # compiled code has met a limit of its own
            if named.isdisjoint(left):
                # A claim without a value hides the others, even if it is not wanted.
                self._code = self._compiled(left)
            violated |= named.intersection(left)
            left = [name for name in left if name not in named]
        return KillReport(frozenset(violated))

    def _search(
        self, claims: Sequence[str], effort: CheckBudget, mutant: int
    ) -> tuple[SearchEnd, list[SearchHit]]:
        code = self._code

        def mask(names: Sequence[str]) -> int:
            return sum(1 << n for n, name in enumerate(names) if name in claims)

        goals = SearchGoals(
            always=mask(code.native.predicate_names),
            steps=mask(code.native.step_names),
            refinements=tuple(n for n, one in enumerate(code.refinements) if one.name in claims),
        )
        with self._searching(code.functions(), goals, effort, mutant) as search:
            return search.run(), search.findings

    def _failing(self, hit: SearchHit) -> Iterator[str]:
        """The claims that are false in a finding, or have no value there. Raises OutOfCapacity."""
        code = self._code
        match hit.kind:
            case HitKind.PREDICATE:
                yield code.predicate(hit.number).name
            case HitKind.STEP:
                yield code.step(hit.number).name
            case HitKind.REFINEMENT | HitKind.INITIAL_REFINEMENT:
                yield code.refinements[hit.number].name
            case HitKind.INITIAL_TRAP:
                self._instance.evaluator().initial_states()
            case HitKind.TRAP:
                self._instance.evaluator().successors(code.unpack(hit.before))
            case _:
                yield from self._valueless(hit)

    def _valueless(self, hit: SearchHit) -> Iterator[str]:
        code = self._code
        evaluator = self._instance.evaluator()
        before = code.unpack(hit.before)
        after = code.unpack(hit.after)
        for claim in code.properties + code.refinements:
            try:
                if claim in code.refinements:
                    evaluator.abstract(claim.name, before)
                    evaluator.abstract(claim.name, after)
                elif claim.name in code.native.predicate_names:
                    evaluator.holds(claim.name, after)
                elif hit.kind is HitKind.STEP_TRAP:
                    evaluator.holds(claim.name, before, after)
            except Trapped:
                yield claim.name


class LivenessBugFinder(ViolationFinder):
    """Judges claims of progress, always-possible claims and deadlock.

    A version in which a step has no next state has no graph, so it violates none of them.
    """

    _lenient = False

    @cached_property
    def _batches(self) -> Sequence[Batch]:
        return batches(self._code.native.spec)

    @cached_property
    def _unbounded(self) -> NativeSpec:
        return compile_quickly(without_bounds(self._code.native.spec), once=self._once)

    def find_violations(
        self, claims: Sequence[str], effort: CheckBudget, mutant: int = 0
    ) -> KillReport:
        """See `ViolationFinder`."""
        try:
            return self._judged(frozenset(claims), effort, mutant)
        except SymmetryUnsound as doubt:
            self._doubted.append(doubt.doubted)
            self._code = self._compiled([one.name for one in self._code.properties])
            vars(self).pop("_batches", None)
            vars(self).pop("_unbounded", None)
            return self.find_violations(claims, effort, mutant)
        except Limit.TIME.reached():
            return KillReport()
        except (UndefinedConditionError, StateStoreError):
            return KillReport()

    def _judged(self, claims: frozenset[str], effort: CheckBudget, mutant: int) -> KillReport:
        functions = self._code.functions()
        rest = claims - {DEADLOCK}
        if DEADLOCK in claims and self._code.native.bounds:
            functions = replace(functions, unbounded=self._unbounded.addresses["expand"])
        goals = SearchGoals(deadlock=rest != claims)
        with self._searching(functions, goals, effort, mutant) as search:
            if search.run() is SearchEnd.COMPLETE:
                if not (rest and search.figures.generated):
                    return KillReport(kept=claims)
                violated = frozenset(violated_properties(self._code, search, self._batches, rest))
                return KillReport(violated, claims - violated)
        if any(hit.kind is HitKind.DEADLOCK for hit in search.findings):
            others = self._judged(rest, effort, mutant) if rest else KillReport()
            return KillReport(claims - rest) | others
        return KillReport(kept=claims) if any(map(self._fails, search.findings)) else KillReport()

    def _fails(self, hit: SearchHit) -> bool:
        """True if a finding is a step without a next state, not a limit. Raises OutOfCapacity."""
        evaluator = self._instance.evaluator()
        if hit.kind is HitKind.INITIAL_TRAP:
            ends = evaluator.initial_states()
        else:
            ends = [one.target for one in evaluator.successors(self._code.unpack(hit.before))]
        return any(isinstance(one, Trap) and not is_limit(one) for one in ends)


def _is_plainly_symmetric(ir: SpecIR) -> bool:
    """False if the symmetry has to be watched, by traps, which this search would skip."""
    try:
        return not SymmetryReduction.of(ir).watched
    except AsymmetricSpec:
        return False
