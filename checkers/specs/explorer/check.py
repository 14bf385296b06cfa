"""One check: compile, search, and make a result of what was found."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass, field, replace
from functools import partial
from typing import TYPE_CHECKING

from ....language.base.diagnostics import Code, SpecErrors
from ....language.instance import Instance
from ....language.ir.bounds import without_bounds
from ....language.ir.capacity import CapacityLimitReached, OutOfCapacity, is_open
from ....language.ir.nodes import Fairness, For, PropertyKind
from ....language.retries import is_under_way
from ....support.errors import UsageError
from ....support.limits import Deadline
from ...result import CheckResult, ShortestRun
from ..capacity import retries_with_capacity
from .bfs.search import BreadthFirstSearch, SearchEnd, SearchGoals, SearchLimits, SearchProgress
from .compiled import CompiledCheck, TooNarrow, restricted_to
from .counterexamples import TraceBuilder
from .jit.functions import SpecEntryPoints
from .jit.native import compile_quickly
from .jit_tiers import JitTierUpgrade
from .judging.growth import UnboundedGrowthMonitor
from .judging.properties import PropertyJudge
from .judging.summary import ENGINE, result_of, unreduced
from .narrowing.remembering import RememberedRoom
from .narrowing.scans import is_recodable, recoder
from .narrowing.widths import DECLARED, Widths, has_slack
from .states.layout import LayoutError, StateLayout
from .store.interface import StateStoreError
from .symmetry_reduction import SymmetryUnsound

if TYPE_CHECKING:
    from .distributed.actors import ShardHosts
    from .store.checkpoint import Checkpoint
    from .store.interface import StateStore

DEEPEST = 1_000_000
"""The default depth limit if a variable has no bounds: a lone counter would fill the memory."""
PILOT = 1 << 22
"""Words of states that are searched in the declared types: about the time of a compilation."""
_WORDS_A_STATE = 8  # that take as long as the fixed work on a state
_WORTH = 0.75  # of the words of a state, at most, for narrow code to be made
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
    """One search with its judging. Other widths, capacities or symmetry take another."""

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
            self._code.append(compile_quickly(spec, once=options.once, sites=compiled.native.sites))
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
                self.growth.measure(complete=False)
            elif reason is SearchEnd.COMPLETE and is_few:
                self.growth.measure(complete=True)
            if reason is SearchEnd.COMPLETE and self.options.shortest_runs:
                runs = self._shortest_runs()
            if reason is not SearchEnd.INTERRUPTED:
                self.upgrade.settle()
        except StateStoreError as error:
            reason, self.search.failure = SearchEnd.STORE, self.search.failure or str(error)
            self.judge.decide(reason)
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
    with closing(_Attempts(instance, properties, symmetry, options)) as attempts:
        return attempts.result()


class _Attempts:
    """The attempts of a check. Each goes on from the closed levels of the last, where it can."""

    def __init__(
        self,
        instance: Instance,
        properties: Sequence[str] | None,
        symmetry: bool,
        options: ExplorerOptions,
    ) -> None:
        self._instance, self._options = instance, options
        self._properties, self._symmetry = properties, symmetry
        self._marked = options.partial_order
        if self._marked:
            from .partial_order.search import why_not_reducible

            chosen = restricted_to(instance.ir, properties)
            self._marked = not why_not_reducible(chosen, options.deadlock)
        self._doubted: list[For | Fairness] = []
        self._last: ExplorationAttempt | None = None
        self._narrower: CompiledCheck | None = None
        self._may_narrow = False

    def close(self) -> None:
        """End the last search."""
        if self._last is not None:
            self._last.search.close()

    def result(self) -> CheckResult:
        """Make attempts until one has a result. Raises OutOfCapacity."""
        compiled, goes_on = self._first_code(), False
        while True:
            try:
                outcome = self._attempt(compiled, goes_on=goes_on).run()
            except SymmetryUnsound as doubt:
                self._doubted.append(doubt.loop)
                compiled, goes_on = self._first_code(), False
                continue
            except OutOfCapacity as short:
                compiled, goes_on = self._grown(compiled, short), True
                continue
            if isinstance(outcome, CheckResult):
                break
            # Narrow code begins anew: a value on its way may not fit even in the first levels.
            goes_on = self._narrower is None
            compiled, self._narrower = self._narrower or self._wider(outcome), None
        if self._options.remembered and compiled.native.sites and not outcome.cut_short:
            self._options.remembered.keep(self._instance, compiled.widths)
        return outcome

    def _code(self, widths: Widths) -> CompiledCheck:
        return CompiledCheck.of(
            self._instance,
            self._properties,
            self._symmetry,
            once=self._options.once,
            marked=self._marked,
            doubted=self._doubted,
            widths=widths,
        )

    def _wider(self, widths: Widths) -> CompiledCheck:
        """Code in some widths, or in the declared types if that cannot be made."""
        if widths != DECLARED:
            with suppress(SpecErrors):
                return self._code(widths)
        return self._code(DECLARED)

    def _first_code(self) -> CompiledCheck:
        """Code for the declared types, or narrow code if these are too large for any layout."""
        widths = self._options.widths
        self._may_narrow = not self._marked and widths == DECLARED and has_slack(self._instance.ir)
        try:
            return self._wider(widths)
        except SpecErrors as errors:
            if not self._may_narrow or errors.diagnostics[0].code is not Code.SIZE:
                raise
            from .width_choice import initial_widths

            self._may_narrow = False
            try:
                return self._code(initial_widths(self._instance))
            except SpecErrors:
                raise errors from None

    def _attempt(self, compiled: CompiledCheck, *, goes_on: bool) -> ExplorationAttempt:
        options, last = self._options, self._last
        if options.checkpoint is not None:
            from .checkpoint_identity import fits

            chosen_by = {"symmetry": self._symmetry, "deadlock": options.deadlock}
            chosen_by["partial order reduction"] = options.partial_order
            if not fits(options.checkpoint, compiled, chosen_by, len(self._doubted)):
                options = replace(options, checkpoint=None)
        before = last if last and goes_on and _can_go_on(last, compiled) else None
        if before is None:
            self.close()
        attempt = ExplorationAttempt(compiled, options, last.search.deadline.elapsed if last else 0)
        if before is not None:
            layouts = before.compiled.native.codec.layout, compiled.native.codec.layout
            recode = recoder(*layouts, before.search.figures.distinct)
            attempt.search.go_on_from(before.search, recode)
        if self._may_narrow:
            attempt.search.ask_at(_pilot_states(compiled), partial(self._narrows, attempt))
        self._last = attempt
        return attempt

    def _narrows(self, attempt: ExplorationAttempt) -> bool:
        """Compile the spec in the widths that a search has needed so far, if that pays."""
        from .narrowing.retyping import narrowed
        from .width_choice import first_widths

        self._may_narrow, wide = False, attempt.compiled
        widths = first_widths(wide, attempt.search, _pilot_states(wide))
        with suppress(SpecErrors, LayoutError):
            layout = StateLayout.of(narrowed(wide.native.spec, widths).ir.variables)
            if layout.words <= _WORTH * wide.native.words:
                self._narrower = self._code(widths)
        return self._narrower is not None

    def _grown(self, compiled: CompiledCheck, short: OutOfCapacity) -> CompiledCheck:
        """Code with more capacity. Raises `short` if the whole check is better begun anew."""
        assert self._last is not None
        search = self._last.search
        is_small = self._may_narrow or search.figures.distinct < _pilot_states(compiled)
        is_small = is_small and not compiled.native.sites and not self._options.checkpoint
        is_foreign = self._doubted or self._marked or is_under_way(self._instance, besides=1)
        if is_small or is_foreign or search.deadline.is_over:
            self._last.growth.begins_anew(short)
            raise short
        from .width_choice import widths_after_growth

        try:
            self._instance.grow(short)
            grown = self._wider(widths_after_growth(compiled, search.findings))
        except (CapacityLimitReached, SpecErrors):
            raise short from None
        if not _can_go_on(self._last, grown):
            self._last.growth.begins_anew(short)
        return grown


def _pilot_states(compiled: CompiledCheck) -> int:
    """The states after which a search looks at its widths."""
    return PILOT // (compiled.native.words + _WORDS_A_STATE)


def _can_go_on(last: ExplorationAttempt, compiled: CompiledCheck) -> bool:
    """True if the states and counts of an attempt mean the same to other code."""
    both = last.compiled.native, compiled.native
    old, new = ((one.bounds, one.branches, one.spec.sorts) for one in both)
    is_alike = old == new and is_recodable(*(one.codec.layout for one in both))
    return is_alike and last.search.closed is not None
