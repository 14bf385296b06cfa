"""One search on compiled code, and the result of what it has found."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING

from quorate.language.instance import Instance
from quorate.language.ir.bounds import without_bounds
from quorate.language.ir.capacity import OutOfCapacity
from quorate.language.ir.nodes import PropertyKind
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline

from ...result import CheckResult, ShortestRun
from .bfs.search import BreadthFirstSearch, SearchEnd, SearchGoals, SearchLimits, SearchProgress
from .compiled import CompiledCheck, TooNarrow
from .counterexamples import TraceBuilder
from .jit.functions import SpecEntryPoints
from .jit.native import compile_quickly
from .jit_tiers import JitTierUpgrade
from .judging.growth import UnboundedGrowthMonitor
from .judging.properties import PropertyJudge
from .judging.summary import ENGINE, result_of, unreduced
from .narrowing.remembering import RememberedRoom
from .narrowing.widths import DECLARED, Widths
from .store.interface import StateStoreError

if TYPE_CHECKING:
    from .distributed.actors import ShardHosts
    from .partial_order.choice import PartialOrderChoice
    from .store.checkpoint import Checkpoint
    from .store.interface import StateStore

_FOR_RUNS = 0.1  # of the seconds of a search: the time for `shortest_runs`, besides the given one


@dataclass(frozen=True)
class ExplorerOptions:
    """The options of a check, as `explore` takes them."""

    workers: int | None = 1
    limits: SearchLimits = field(default_factory=SearchLimits)
    deadlock: bool = False
    witness_traces: bool = False
    once: bool = False
    progress: Callable[[SearchProgress], None] | None = None
    partial_order: PartialOrderChoice | None = None
    checkpoint: Checkpoint | None = None
    team: ShardHosts | None = None
    shortest_runs: float = 0
    proposals_up_to: float = math.inf
    widths: Widths = DECLARED  # to begin with
    remembered: RememberedRoom | None = None

    def remembering(
        self, instance: Instance, properties: Sequence[str] | None, symmetry: bool
    ) -> ExplorerOptions:
        """Options with the room that the same search had last time, which the instance gets."""
        if self.once or self.partial_order or self.checkpoint:
            return self
        remembered = RememberedRoom(instance, properties, symmetry, self.deadlock)
        return replace(self, remembered=remembered, widths=remembered.take(instance))

    def validate(self) -> None:
        """Raise UsageError for numbers that make no sense."""
        limits = self.limits
        if self.workers is not None and not 1 <= self.workers <= 64:
            raise UsageError(f"workers is {self.workers}; allowed: 1 to 64")
        for name, value in (
            ("max_states", limits.max_states),
            ("max_depth", limits.max_depth),
            ("time_limit", limits.seconds),
            ("max_memory", limits.memory_bytes),
        ):
            if value is not None and value <= 0:
                raise UsageError(f"{name} is {value}; it has to be above 0")


def goals_of(compiled: CompiledCheck, deadlock: bool) -> SearchGoals:
    """The findings that a search on some code looks for."""
    return SearchGoals(
        always=compiled.mask(PropertyKind.ALWAYS),
        sometimes=compiled.mask(PropertyKind.SOMETIMES),
        steps=compiled.mask(PropertyKind.STEP) | compiled.mask(PropertyKind.SOMETIMES_STEP),
        step_witnesses=compiled.mask(PropertyKind.SOMETIMES_STEP),
        refinements=tuple(range(len(compiled.refinements))),
        deadlock=deadlock,
    )


class ExplorationAttempt:
    """One search with its judging. Other widths, capacities or symmetry take another."""

    def __init__(self, compiled: CompiledCheck, options: ExplorerOptions, spent: float = 0) -> None:
        self.compiled = compiled
        self.options = options
        self.upgrade = JitTierUpgrade(compiled)
        search: Callable[..., BreadthFirstSearch] = BreadthFirstSearch
        goals = goals_of(compiled, options.deadlock)
        if options.partial_order:
            deadline = Deadline(options.limits.seconds or None, spent)
            search = options.partial_order.search(compiled, goals, deadline)
            spent = deadline.elapsed
        functions = compiled.functions()
        self._code = [compiled.native, *compiled.abstract]
        if options.deadlock and compiled.native.bounds:
            spec = without_bounds(compiled.native.spec)
            self._code.append(compile_quickly(spec, once=options.once, sites=compiled.native.sites))
            functions = replace(functions, unbounded=self._code[-1].addresses["expand"])
        unbounded = functions.unbounded

        def faster() -> SpecEntryPoints | None:
            found = None if options.once else self.upgrade()
            return found and replace(found, unbounded=unbounded)

        self.search = search(
            functions,
            goals,
            options.limits,
            workers=options.workers,
            progress=self._progress if options.progress else None,
            faster=faster,
            spent=spent,
            space=self._on_cluster(functions),
            checkpoint=options.checkpoint,
            hopeless=lambda states: self.growth.reason_to_stop(states),
        )
        witness = TraceBuilder(compiled, ENGINE)
        self.judge = PropertyJudge(compiled, self.search, witness, options.witness_traces)
        may_be_huge = bool(options.checkpoint or options.team or options.limits.max_states)
        self.growth: UnboundedGrowthMonitor = UnboundedGrowthMonitor(
            compiled, self.search, measures=not options.once, may_be_huge=may_be_huge
        )

    def _on_cluster(self, functions: SpecEntryPoints) -> StateStore | None:
        options = self.options
        if options.team is None:
            return None
        from .distributed.driver import DistributedStateStore
        from .distributed.shard import PortableLlvmCode

        program = PortableLlvmCode.of(functions, self._code)
        memory = options.limits.memory_bytes
        folder = options.checkpoint.folder if options.checkpoint else None
        return DistributedStateStore(options.team, program, options.workers, memory, folder)

    def _progress(self, figures: SearchProgress) -> None:
        assert self.options.progress is not None
        figures = self.growth.with_growth(figures)
        self.options.progress(replace(figures, symmetry_obstacles=unreduced(self.compiled)))

    def run(self) -> CheckResult | Widths:
        """Search, evaluate, report; or give the widths in which the search has to go on.

        Raises OutOfCapacity, SymmetryUnsound. The caller closes the search.
        """
        try:
            try:
                return self._judged()
            except TooNarrow as lack:
                from .width_choice import wider_widths

                return wider_widths(self.compiled, lack.hit) if lack.hit else DECLARED
        except OutOfCapacity as short:
            self.growth.out_of_capacity()
            self.judge.decide(SearchEnd.MEMORY)
            short.so_far = self._result(SearchEnd.MEMORY)
            raise
        finally:
            self.upgrade.close()

    def _judged(self) -> CheckResult | Widths:
        runs: tuple[ShortestRun | None, ...] = ()
        try:
            reason = self.search.run()
            if reason is SearchEnd.RECODE:
                return self.compiled.widths
            self.judge.judge(reason)
            is_few = self.search.figures.distinct <= self.options.proposals_up_to
            if reason not in (SearchEnd.FOUND, SearchEnd.COMPLETE):
                self.growth.at_limit()
            elif reason is SearchEnd.COMPLETE and is_few:
                self.growth.measure(complete=True)
            if reason is SearchEnd.COMPLETE and self.options.shortest_runs:
                runs = self._shortest_runs()
            if reason is not SearchEnd.INTERRUPTED:
                self.upgrade.settle()
        except StateStoreError as error:
            reason = SearchEnd.STORE
            self.search.failure = self.search.failure or str(error)
            self.judge.decide(reason)
        result = self._result(reason)
        search = replace(result.search, shortest_runs=runs)
        return replace(result, search=search)

    def _shortest_runs(self) -> tuple[ShortestRun | None, ...]:
        from .queries.shortest_runs import ShortestRunFinder

        seconds = self.options.shortest_runs + _FOR_RUNS * self.search.figures.seconds
        return ShortestRunFinder(self.upgrade.current, self.search).runs(Deadline(seconds))

    def _result(self, reason: SearchEnd) -> CheckResult:
        verdicts = self.judge.verdicts
        checkpoint = self.options.checkpoint
        choice = self.options.partial_order
        unskipped = choice.why_not if choice else ""
        return result_of(
            self.compiled, self.search, reason, verdicts, self.growth, checkpoint, unskipped
        )
