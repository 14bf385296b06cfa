"""Builds the result of a check: its verdict, its figures, and what it did not cover."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from typing import TYPE_CHECKING

from quorate.checkers.result import (
    CONSTRAINED,
    NO_START,
    REACHABLE,
    BoundDetails,
    CheckResult,
    ClaimDetails,
    ResourceUse,
    SearchDetails,
    SymmetryObstacle,
    Verdict,
    bound_felt,
    conclusion,
    remark_lines,
    searched,
)
from quorate.language.evaluation.evaluator import IREvaluator
from quorate.language.evaluation.traps import ASSERTIONS
from quorate.language.ir.bounds import bounds_of
from quorate.support.limits import Limit, Stop, reworded
from quorate.support.memory import size
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.plurals import counted
from quorate.support.system import peak_memory

from ...growth import limits_of
from ...string_coverage import untried_strings
from ..bfs.search import BreadthFirstSearch, SearchEnd
from ..compiled import CompiledCheck, names_of
from .growth import UnboundedGrowthMonitor
from .properties import claims_progress
from .verdicts import PropertyVerdicts

if TYPE_CHECKING:
    from ..store.checkpoint import Checkpoint

ENGINE = "explore"


def result_of(
    compiled: CompiledCheck,
    search: BreadthFirstSearch,
    reason: SearchEnd,
    verdicts: PropertyVerdicts,
    growth: UnboundedGrowthMonitor,
    checkpoint: Checkpoint | None,
    unskipped: str,
) -> CheckResult:
    """The result of a search that ended for `reason`. See `CheckResult` for `unskipped`."""
    stop = "" if verdicts.violations else _stop(search, reason, verdicts)
    reasons = [stop] if stop else remark_lines(verdicts.open.items())
    verdict, why = conclusion(verdicts.violations, *reasons)
    empty = [OmissionKind.EMPTY_CLAIM.of(*one) for one in verdicts.empty.items()]
    left_out = _left_out(compiled, search)
    figures = search.figures
    parts = growth.growing if verdict is Verdict.INCONCLUSIVE else ()
    growing = limits_of(parts)
    actions = [action.name for action in compiled.native.spec.actions]
    order = [*names_of(compiled.properties, compiled.refinements), ASSERTIONS, "deadlock"]
    return CheckResult(
        engine=ENGINE,
        verdict=verdict,
        reason=why,
        distinct_states=figures.distinct,
        generated_states=figures.generated,
        depth=figures.depth,
        seconds=figures.seconds,
        peak_memory_bytes=peak_memory(),
        properties={n: verdicts.properties[n] for n in order if n in verdicts.properties},
        violations=tuple(verdicts.violations),
        omissions=(*_omissions(compiled, search, left_out), *empty),
        covered=_covered(compiled, search, reason, verdicts),
        assumptions=remark_lines(verdicts.empty.items()),
        stopped_by=stop,
        cut_short=reason not in (SearchEnd.COMPLETE, SearchEnd.FOUND),
        search=SearchDetails(
            levels=tuple(figures.levels),
            coverage=dict(zip(actions, figures.coverage, strict=False)),  # room for one at least
            skipped_steps=figures.skipped,
            partial_order_obstacle=unskipped,
            symmetry_obstacles=unreduced(compiled),
            checkpoint=_resumable(checkpoint, verdict),
        ),
        resources=ResourceUse(
            engine_bytes=figures.engine_bytes,
            state_bits=compiled.native.bits,
            workers=search.space.workers(),
            disk_bytes=search.space.on_disk(),
            exchanged_bytes=search.space.exchanged(),
        ),
        claims=ClaimDetails(
            witnesses=verdicts.witness_lengths,
            witness_traces=verdicts.witness_traces,
            remarks=tuple(verdicts.empty.items()),
            undecided=() if verdicts.violations else tuple(verdicts.open),
            stops=Stop.among(verdicts.open.values()),
            fair_runs=verdicts.fair_runs,
            passed_by_tlc=tuple(verdicts.unrefuted),
            possible_violations=tuple(verdicts.unconfirmed),
        ),
        bounds=BoundDetails(
            cut_steps=left_out,
            proposed=growth.proposed,
            growing=tuple(sorted(growing)),
            growth_limits=growing,
            growth=parts,
        ),
    )


def unreduced(compiled: CompiledCheck) -> tuple[SymmetryObstacle, ...]:
    """The reasons why symmetry reduction leaves some nodes as they are."""
    reduction = compiled.reduction
    return () if reduction is None else reduction.obstacles()


def _resumable(checkpoint: Checkpoint | None, verdict: Verdict) -> str:
    is_open = verdict is Verdict.INCONCLUSIVE and checkpoint and checkpoint.can_be_resumed
    return str(checkpoint.folder) if checkpoint and is_open else ""


def _stop(search: BreadthFirstSearch, reason: SearchEnd, verdicts: PropertyVerdicts) -> str:
    """The cause that ended a search without violations; empty if it came to its end."""
    if stop := reason.stop(search.limits):
        memory = ": ".join(filter(None, (size(search.budget), search.failure)))
        return reworded(stop, f"{stop} at {memory}") if stop.kind is Limit.MEMORY else stop
    if reason is not SearchEnd.COMPLETE:
        return {SearchEnd.STORE: search.failure, SearchEnd.INTERRUPTED: search.cancellation}[reason]
    if not search.figures.generated:
        return NO_START
    return next((stop for stop in Stop.among(verdicts.open.values()) if stop.cancels), "")


def _covered(
    compiled: CompiledCheck,
    search: BreadthFirstSearch,
    reason: SearchEnd,
    verdicts: PropertyVerdicts,
) -> str:
    """The states that the answer is about."""
    figures = search.figures
    if reason is not SearchEnd.COMPLETE:
        return counted(figures.distinct, "state was visited", "states were visited")
    scope = REACHABLE
    if figures.skipped:
        inside = "" if compiled.instance.ir.constraint is None else " inside the constraint"
        scope = "enough states were", f" to find any violation{inside}"
    elif figures.cut and figures.distinct:
        scope = CONSTRAINED
    elif figures.cut:
        scope = "the initial states were", "; all are outside the constraint"
    return searched(*scope, claimed=bool(verdicts.properties))


def _left_out(compiled: CompiledCheck, search: BreadthFirstSearch) -> dict[str, int]:
    """The bounds of the model that were felt, and how many steps each left out."""
    # There is room for one counter at least, also without any action.
    found = zip(compiled.native.bounds, search.figures.left_out, strict=False)
    left = Counter({beyond: steps for beyond, steps in found if steps})
    instance = compiled.instance
    if any(bounds_of(instance.ir.start)):
        # Compiled code counts nothing at the start, where there are few ways to go.
        evaluator = IREvaluator(instance.ir, instance.universe)
        evaluator.initial_states()
        left += evaluator.left_out
    return dict(left)


def _omissions(
    compiled: CompiledCheck, search: BreadthFirstSearch, left_out: dict[str, int]
) -> Iterator[Omission]:
    ir = compiled.instance.ir
    skipped = bool(search.figures.skipped)
    asked = names_of(compiled.properties, compiled.refinements)
    left = [name for name in names_of(ir.properties, ir.refinements) if name not in asked]
    yield from OmissionKind.UNASKED_PROPERTY.each(left)
    if not search.goals.deadlock:
        yield OmissionKind.DEADLOCK.of()
    if search.figures.cut or (skipped and ir.constraint is not None):
        yield OmissionKind.CONSTRAINT.of()
    yield from (bound_felt(beyond, steps, at_least=skipped) for beyond, steps in left_out.items())
    for beyond in (one for one in compiled.native.bounds if skipped and one not in left_out):
        yield OmissionKind.BOUND.of(beyond, "steps may be left out in skipped states")
    yield from untried_strings(compiled.instance)
    if not claims_progress(compiled):
        yield OmissionKind.LIVENESS.of()
