"""One check: compile, search, and make a result of what was found."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING

from ....language.instance import Instance
from ....language.ir.bounds import without_bounds
from ....language.ir.capacity import OutOfCapacity, is_open
from ....language.ir.nodes import Fairness, For, PropertyKind
from ....support.errors import UsageError
from ....support.limits import Deadline
from ...result import CheckResult, ShortestRun
from ..capacity import retries_with_capacity
from .bfs.search import BreadthFirstSearch, SearchEnd, SearchGoals, SearchLimits, SearchProgress
from .compiled import CompiledCheck, restricted_to
from .counterexamples import TraceBuilder
from .jit.functions import SpecEntryPoints
from .jit.native import compile_quickly
from .jit_tiers import JitTierUpgrade
from .judging.growth import UnboundedGrowthMonitor
from .judging.properties import PropertyJudge
from .judging.summary import ENGINE, result_of, unreduced
from .store.interface import StateStoreError
from .symmetry_reduction import SymmetryUnsound

if TYPE_CHECKING:
    from .distributed.actors import ShardHosts
    from .store.checkpoint import Checkpoint
    from .store.interface import StateStore

DEEPEST = 1_000_000
"""The default depth limit if a variable has no bounds: a lone counter would fill the memory."""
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
    partial_order: bool = False
    checkpoint: Checkpoint | None = None
    team: ShardHosts | None = None
    shortest_runs: float = 0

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


def _goals(compiled: CompiledCheck, deadlock: bool) -> SearchGoals:
    return SearchGoals(
        always=compiled.mask(PropertyKind.ALWAYS),
        sometimes=compiled.mask(PropertyKind.SOMETIMES),
        steps=compiled.mask(PropertyKind.STEP) | compiled.mask(PropertyKind.SOMETIMES_STEP),
        step_witnesses=compiled.mask(PropertyKind.SOMETIMES_STEP),
        refinements=tuple(range(len(compiled.refinements))),
        deadlock=deadlock,
    )


class ExplorationAttempt:
    """One search with its judging. A check begins another if its symmetry reduction is in doubt."""

    def __init__(self, compiled: CompiledCheck, options: ExplorerOptions, spent: float = 0) -> None:
        self.compiled = compiled
        self.options = options
        self.upgrade = JitTierUpgrade(compiled)
        search: Callable[..., BreadthFirstSearch] = BreadthFirstSearch
        self.unskipped = ""
        if options.partial_order:
            from .partial_order.search import search_factory  # other checks do not pay for it

            deadline = Deadline(options.limits.seconds or None, spent)
            search, self.unskipped = search_factory(compiled, options.deadlock, deadline)
            spent = deadline.elapsed
        functions = compiled.functions()
        self._code = [compiled.native, *compiled.abstract]
        if options.deadlock and compiled.native.bounds:
            spec = without_bounds(compiled.native.spec)
            self._code.append(compile_quickly(spec, once=options.once))
            functions = replace(functions, unbounded=self._code[-1].addresses["expand"])
        unbounded = functions.unbounded

        def faster() -> SpecEntryPoints | None:
            found = None if options.once else self.upgrade()
            return found and replace(found, unbounded=unbounded)

        self.search = search(
            functions,
            _goals(compiled, options.deadlock),
            options.limits,
            workers=options.workers,
            progress=self._progress if options.progress else None,
            faster=faster,
            spent=spent,
            space=self._on_cluster(functions),
            checkpoint=options.checkpoint,
            hopeless=self._reason_to_stop,
        )
        witness = TraceBuilder(compiled, ENGINE)
        self.judge = PropertyJudge(compiled, self.search, witness, options.witness_traces)
        may_be_huge = bool(options.checkpoint or options.team or options.limits.max_states)
        self.growth = UnboundedGrowthMonitor(
            compiled, self.search, measures=not options.once, may_be_huge=may_be_huge
        )

    def _on_cluster(self, functions: SpecEntryPoints) -> StateStore | None:
        options = self.options
        if options.team is None:
            return None
        from .distributed.driver import DistributedStateStore
        from .distributed.shard import PortableLlvmCode

        program, memory = PortableLlvmCode.of(functions, self._code), options.limits.memory_bytes
        folder = options.checkpoint.folder if options.checkpoint else None
        return DistributedStateStore(options.team, program, options.workers, memory, folder)

    def _reason_to_stop(self, states: int) -> SearchEnd | None:
        return self.growth.reason_to_stop(states)

    def _progress(self, figures: SearchProgress) -> None:
        assert self.options.progress is not None
        figures = self.growth.with_growth(figures)
        self.options.progress(replace(figures, symmetry_obstacles=unreduced(self.compiled)))

    def run(self) -> CheckResult:
        """Search, evaluate, report."""
        runs: tuple[ShortestRun | None, ...] = ()
        try:
            reason = self.search.run()
            self.judge.judge(reason)
            if reason is not SearchEnd.FOUND:
                self.growth.measure(complete=reason is SearchEnd.COMPLETE)
            if reason is SearchEnd.COMPLETE and self.options.shortest_runs:
                runs = self._shortest_runs()
            if reason is not SearchEnd.INTERRUPTED:
                self.upgrade.settle()
        except OutOfCapacity as short:
            self.growth.out_of_capacity(short)
            self.judge.decide(SearchEnd.MEMORY)
            short.so_far = self._result(SearchEnd.MEMORY)
            raise
        except StateStoreError as error:
            reason, self.search.failure = SearchEnd.STORE, self.search.failure or str(error)
            self.judge.decide(reason)
        finally:
            self.upgrade.close()
            self.search.close()
        return replace(self._result(reason), shortest_runs=runs)

    def _shortest_runs(self) -> tuple[ShortestRun | None, ...]:
        from .queries.shortest_runs import ShortestRunFinder

        seconds = self.options.shortest_runs + _FOR_RUNS * self.search.figures.seconds
        return ShortestRunFinder(self.compiled, self.search).runs(Deadline(seconds))

    def _result(self, reason: SearchEnd) -> CheckResult:
        verdicts, checkpoint = self.judge.verdicts, self.options.checkpoint
        return result_of(
            self.compiled, self.search, reason, verdicts, self.growth, checkpoint, self.unskipped
        )


@retries_with_capacity(ENGINE)
def check(
    instance: Instance,
    *,
    properties: Sequence[str] | None,
    symmetry: bool,
    options: ExplorerOptions,
    time_limit: float | None,
) -> CheckResult:
    """Compile and run a check, in what is left of the time limit. See `explore`."""
    options = replace(options, limits=replace(options.limits, seconds=time_limit))
    if options.limits.max_depth is None and any(is_open(v.type) for v in instance.ir.variables):
        options = replace(options, limits=replace(options.limits, max_depth=DEEPEST))
    doubted: list[For | Fairness] = []
    spent = 0.0
    marked = options.partial_order
    if marked:
        from .partial_order.search import why_not_reducible

        marked = not why_not_reducible(restricted_to(instance.ir, properties), options.deadlock)
    while True:
        compiled = CompiledCheck.of(
            instance, properties, symmetry, once=options.once, marked=marked, doubted=doubted
        )
        attempt = options
        if options.checkpoint is not None:
            from .checkpoint_identity import fits

            chosen_by = {"symmetry": symmetry, "deadlock": options.deadlock}
            chosen_by["partial order reduction"] = options.partial_order
            if not fits(options.checkpoint, compiled, chosen_by, len(doubted)):
                attempt = replace(options, checkpoint=None)
        under_way = ExplorationAttempt(compiled, attempt, spent)
        try:
            return under_way.run()
        except SymmetryUnsound as doubt:
            doubted.append(doubt.loop)
            spent = under_way.search.deadline.elapsed
