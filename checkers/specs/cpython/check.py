"""One check by the plain engine: the search, the graph, and a result with traces."""

from __future__ import annotations

import dataclasses
from collections.abc import Callable, Iterator, Sequence
from functools import cache, cached_property
from itertools import accumulate

from quorate.language.base.kinds import ASSERTIONS, PropertyKind, TrapKind
from quorate.language.machine import Machine, PropertyRule, SearchFigures
from quorate.language.semantics import SAFETY, WITNESSES
from quorate.support.errors import UsageError
from quorate.support.limits import (
    CANCELLATIONS,
    Deadline,
    LimitReached,
    Stop,
    interrupting_after,
    raise_if_cancelled,
    reworded,
)
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.plurals import counted
from quorate.support.system import peak_memory
from quorate.traces.trace import Trace, TraceMeta, TrapStep

from ...growing_parts import GrowingPart
from ...result import (
    CONSTRAINED,
    NO_START,
    NOT_EXPANDED,
    PYTHON,
    REACHABLE,
    BoundDetails,
    CheckResult,
    ClaimDetails,
    PropertyVerdict,
    SearchDetails,
    Verdict,
    Violation,
    bound_felt,
    conclusion,
    remark_lines,
    searched,
    unreached,
)
from .. import growth
from ..unchecked import with_parts, with_unchecked
from . import cycles, product
from .search import CPythonStateSearch, EvidenceRun, PathToState, PythonSearchLimits
from .search_claims import SearchClaims

DEEPEST = 10_000
"""The default limit of depth: a lone counter would otherwise run until the memory is full."""

_SAMPLE = 200  # states of each third of the depth, in which growth is looked for
_FOR_RUNS = 0.2  # of the time so far, for the runs that tell what is bounded
_RARITY = 20  # A look for growth is followed by a search that takes so many times as long.
_ONLY_ASSUMPTIONS = "every assumption is true, and there is no behaviour to search"


def check(
    machine: Machine,
    meta: TraceMeta,
    properties: Sequence[str] | None,
    limits: PythonSearchLimits,
    *,
    deadlock: bool = False,
    symmetry: bool = False,
    progress: Callable[[str], None] = lambda _: None,
    announce: Callable[[str], None] = lambda _: None,
    count: Callable[[SearchFigures], None] = lambda _: None,
    search: CPythonStateSearch | None = None,
    watch: Callable[[CPythonStateSearch], None] | None = None,
    ends_early: bool = False,
) -> CheckResult:
    """Check the named properties, or all. `meta` describes the instance for its traces.

    A `search` takes the place of the one that goes level by level. `watch` sees it at work.
    If it `ends_early`, a finite counterexample to a formula need not wait for a complete search.
    Raises UsageError for an unknown name, DeclarationError for a spec that has no meaning.
    """
    known = [*machine.rules.claims, *machine.rules.refinements]
    unchecked = [claim.name for claim in machine.unchecked]
    every = list(dict.fromkeys([*known, *unchecked]))
    for name in properties or ():
        if name not in every:
            there = ", ".join(every) or "none"
            raise UsageError(f"{meta.model} has no claim {name!r} (claims: {there})")
    names = [name for name in known if properties is None or name in properties]
    kinds = [one.kind for one in machine.rules.claims.values() if one.name in names]
    graph = any(kind.of_runs or kind is PropertyKind.ALWAYS_POSSIBLE for kind in kinds)
    limits = limits._replace(depth=limits.depth or DEEPEST)
    if search is None:
        reduction = machine.reduction(symmetry=symmetry)
        search = CPythonStateSearch(
            machine,
            names,
            limits,
            deadlock=deadlock and machine.has_behaviour,
            graph=graph and not (reduction and reduction.is_symmetric),
            reduction=reduction,
        )
    left = [name for name in every if properties is not None and name not in properties]
    under_way = _CPythonModelCheck(search, meta, names, left)
    of_search = SearchClaims(search, meta, properties)
    search.watch = watch
    if ends_early:
        search.on_level = product.EarlyJudge(search).look
    search.on_tick = lambda: under_way.report(progress, announce, count)
    with machine.entered(), interrupting_after(limits.seconds):
        result = under_way.result()
        verdicts = list(of_search.verdicts(result))
    if not machine.has_behaviour:
        result = dataclasses.replace(
            result,
            properties={"assumptions": PropertyVerdict.HOLDS},
            covered=_ONLY_ASSUMPTIONS,
            omissions=tuple(machine.omissions()),
        )
    result = with_parts(result, machine.rules.claims.values())
    return with_unchecked(result, machine.unchecked, properties, verdicts)


class _CPythonModelCheck:
    def __init__(
        self, search: CPythonStateSearch, meta: TraceMeta, names: list[str], left: list[str]
    ) -> None:
        self._search = search
        self._meta = meta
        self._left = left
        self._machine = search.machine
        if self._machine.has_assertions():
            names.append(ASSERTIONS)
        if search.deadlock:
            names.append("deadlock")
        self._verdicts = dict.fromkeys(names, PropertyVerdict.INCONCLUSIVE)
        self._violations: list[Violation] = []
        self._open: dict[str, str] = {}
        self._empty: dict[str, str] = {}
        self._fair_runs: dict[str, bool] = {}
        self._unrefuted: list[str] = []
        self._unconfirmed: list[Violation] = []
        self._judge_of = cache(product.FormulaJudge)
        self._next_check = 3.0 if self._machine.conventions.suggests_bounds else float("inf")

    def report(
        self,
        progress: Callable[[str], None],
        announce: Callable[[str], None],
        count: Callable[[SearchFigures], None],
    ) -> None:
        """Show the figures so far and, once, the variables that keep growing."""
        search = self._search
        seconds = search.deadline.elapsed
        may_look = search.expanded < len(search.states) and not self._machine.hooks.counts_states
        if seconds > self._next_check and may_look:
            from ..boundedness import unbounded  # It brings the compiler along.

            found = unbounded(self._growing(), self._machine, Deadline(_FOR_RUNS * seconds))
            self._next_check = 2 * self._next_check + _RARITY * (search.deadline.elapsed - seconds)
            if found:
                announce(growth.growth_note(growth.limits_of(found)))
                self._next_check = float("inf")
        rate = (
            f"{len(search.states) / seconds:,.0f}/s under {self._machine.conventions.interpreter}"
        )
        count(search.figures())
        progress(f"{len(search.states):,} states, depth {len(search.levels)}, {rate}")

    def result(self) -> CheckResult:
        """Search, judge, and sum up."""
        search = self._search
        reason = search.run()
        seconds = search.deadline.elapsed
        is_cut_short = bool(reason)
        complete = not (reason or search.failures)
        for finding in search.failures.values():
            self._add(finding)
        self._verdicts |= dict.fromkeys(search.witnesses, PropertyVerdict.REACHED)
        if complete and search.generated:
            try:
                self._decide()
            except CANCELLATIONS as error:
                reason = Stop.of(error)
            self._heed_objection()
        stop = "" if self._violations else reason
        if self._machine.has_behaviour and not (stop or self._violations or search.generated):
            stop = NO_START
        verdict, why = conclusion(self._violations, stop, *remark_lines(self._open.items()))
        runs = dict(self._witness_traces())
        parts = self._growing() if is_cut_short and verdict is Verdict.INCONCLUSIVE else ()
        for run in runs.values():
            states = (dict(zip(run.variables, state, strict=True)) for state in run.states)
            parts = growth.admitting(parts, states)
        growing = growth.limits_of(parts)
        untaken = (name for name, steps in search.coverage.items() if not steps)
        return CheckResult(
            engine=PYTHON,
            verdict=verdict,
            reason=why,
            distinct_states=len(set(search.states) if search.refinements else search.states),
            generated_states=search.generated,
            depth=len(search.levels),
            seconds=seconds,
            peak_memory_bytes=peak_memory(),
            properties=self._verdicts,
            violations=tuple(self._violations),
            omissions=tuple(self._omissions()),
            covered=self._covered(complete),
            assumptions=remark_lines(self._empty.items()),
            stopped_by=stop,
            cut_short=is_cut_short,
            search=SearchDetails(
                levels=tuple(search.levels),
                coverage=search.coverage,
                found_by=search.found_by(),
                switched_off=tuple(filter(self._machine.is_switched_off, untaken)),
            ),
            claims=ClaimDetails(
                witnesses={name: len(trace.states) for name, trace in runs.items()},
                witness_traces=runs,
                remarks=tuple(self._empty.items()),
                undecided=() if self._violations else tuple(self._open),
                stops=Stop.among(self._open.values()),
                fair_runs=self._fair_runs,
                passed_by_tlc=tuple(self._unrefuted),
                possible_violations=tuple(self._unconfirmed),
            ),
            bounds=BoundDetails(
                cut_steps={beyond or "a bound": steps for beyond, steps in search.left_out.items()},
                growing=tuple(sorted(growing)),
                growth_limits=growing,
                growth=parts,
            ),
        )

    def _decide(self) -> None:
        """Judge what needs a complete search."""
        search = self._search
        verdicts = self._verdicts
        claims = {one.name: one for one in search.claims}
        for name in verdicts:
            kind = claims[name].kind if name in claims else PropertyKind.ALWAYS
            if kind in SAFETY:
                verdicts[name] = PropertyVerdict.HOLDS
            elif kind in WITNESSES and name not in search.witnesses and search.outside:
                self._open[name] = NOT_EXPANDED
            elif kind in WITNESSES and name not in search.witnesses:
                verdicts[name] = PropertyVerdict.UNREACHED
                self._violations.append(unreached(name, of_steps=kind.of_steps))
        for claim in (one for one in search.claims if one.kind not in (*SAFETY, *WITNESSES)):
            try:
                found = self._answer(claim)
            except (LimitReached, MemoryError) as stop:
                found = cycles.LivenessVerdict(open=Stop.of(stop))
            if found.open:
                self._open[claim.name] = found.open
            if found.open and found.is_unrefuted:
                self._unrefuted.append(claim.name)
            if found.is_unconfirmed:
                self._unconfirmed.append(self._of_views(claim, found))
            if found.remark:
                self._empty[claim.name] = found.remark
            if found.fair_run is not None:
                self._fair_runs[claim.name] = found.fair_run
            if found.finding is not None and not found.is_unconfirmed:
                self._add(found.finding, found.loop)
            elif not found.open:
                verdicts[claim.name] = PropertyVerdict.HOLDS

    def _of_views(self, claim: PropertyRule, found: cycles.LivenessVerdict) -> Violation:
        meta = dataclasses.replace(self._meta, property=claim.name, property_kind=claim.kind.value)
        path = found.finding and found.finding.path
        trace = None if path is None else self._trace(path, meta, found.loop)
        return Violation(claim.name, claim.kind.value, trace, found.open)

    def _answer(self, claim: PropertyRule) -> cycles.LivenessVerdict:
        reduction = self._search.reduction
        if reduction is None or not reduction.is_symmetric:
            return self._answer_of(self._search, claim)
        whole, stop = self._without_symmetry
        if stop or whole.failures:
            cause = stop or "a step fails there: use --no-symmetry"
            why = f"it needs a search without symmetry, and {cause}"
            return cycles.LivenessVerdict(open=reworded(stop, why))
        found = self._answer_of(whole, claim)
        return found._replace(finding=found.finding and whole.detached(found.finding))

    def _answer_of(self, search: CPythonStateSearch, claim: PropertyRule) -> cycles.LivenessVerdict:
        """Only the product knows views, in which a step may lead to the same state."""
        if claim.kind is PropertyKind.TEMPORAL or search.reduction is not None:
            return self._judge_of(search).answer(claim)
        return cycles.answer(search, claim)

    @cached_property
    def _without_symmetry(self) -> tuple[CPythonStateSearch, str]:
        """A search for progress, since symmetry both hides and invents cycles, and its limit."""
        view = self._machine.reduction(symmetry=False)
        limits = self._search.limits
        whole = CPythonStateSearch(self._machine, (), limits, graph=True, reduction=view)
        whole.deadline = self._search.deadline
        whole.watch = self._search.watch
        whole.on_tick = self._search.on_tick
        stop = whole.run()
        raise_if_cancelled(stop)
        return whole, stop

    def _heed_objection(self) -> None:
        if objection := self._machine.objection():
            for name, verdict in self._verdicts.items():
                if verdict is PropertyVerdict.HOLDS:
                    self._verdicts[name] = PropertyVerdict.INCONCLUSIVE
                    self._open[name] = objection

    def _add(self, finding: EvidenceRun, repeated: int | None = None) -> None:
        """Note a violation. `repeated` counts the steps in the loop of a lasso."""
        name, kind, path, trap, label, note, may_lie_beyond = finding
        if trap is not None:
            asserted = trap.kind is TrapKind.ASSERT
            fails = "fails" if asserted else "cannot be evaluated"
            note = trap.message if label else f"{name or 'the start'} {fails}: {trap.message}"
            claim = self._machine.rules.claims.get(name)
            name = name if claim is not None and claim.kind in SAFETY else ASSERTIONS
            name, kind = (name, "assertion") if asserted else ("bounds", "bounds")
        trace = None
        if path is not None:
            ending = TrapStep(label, trap) if label and trap else None
            meta = dataclasses.replace(self._meta, property=name, property_kind=kind, trap=ending)
            meta = dataclasses.replace(
                meta, note="" if ending else note, may_lie_beyond=may_lie_beyond
            )
            trace = self._trace(path, meta, repeated)
        if all(one.property != name for one in self._violations):
            message = trace.claim if trace and not trap else note
            place = trap.place if trap else None
            self._violations.append(Violation(name, kind, trace, message, place, cause=trap))
        if kind != "bounds":
            self._verdicts[name] = PropertyVerdict.VIOLATED

    def _witness_traces(self) -> Iterator[tuple[str, Trace]]:
        for name, run in self._search.witnesses.items():
            if run.path is not None:
                meta = dataclasses.replace(self._meta, property=name, property_kind=run.kind)
                yield name, self._trace(run.path, meta)

    def _trace(self, path: PathToState, meta: TraceMeta, repeated: int | None = None) -> Trace:
        snapshots, labels = self._search.run_along(path)
        states = tuple(map(self._machine.shown, snapshots))
        loop = None if repeated is None else len(labels) - repeated
        return Trace(self._machine.variables, states, tuple(labels), meta, loop)

    def _covered(self, complete: bool) -> str:
        search = self._search
        if not complete:
            return counted(len(search.states), "state was visited", "states were visited")
        scope = CONSTRAINED if search.outside else REACHABLE
        return searched(*scope, claimed=bool(self._verdicts))

    def _omissions(self) -> Iterator[Omission]:
        search = self._search
        yield from OmissionKind.UNASKED_PROPERTY.each(self._left)
        if not search.deadlock:
            yield OmissionKind.DEADLOCK.of()
        if search.outside:
            yield OmissionKind.CONSTRAINT.of()
        for beyond, steps in search.left_out.items():
            yield bound_felt(beyond or "a bound", steps)
        yield from self._machine.omissions()
        if search.reduction is not None:
            yield from search.reduction.assumptions
        if not any(one.kind.of_runs for one in search.claims):
            yield OmissionKind.LIVENESS.of()
        yield from (OmissionKind.EMPTY_CLAIM.of(*one) for one in self._empty.items())

    def _growing(self) -> tuple[GrowingPart, ...]:
        search = self._search
        if not self._machine.conventions.suggests_bounds:
            return ()
        ends = list(accumulate(search.levels))
        if not growth.is_deep_enough(len(ends), len(search.states)):
            return ()
        names = self._machine.variables
        values = self._machine.shown

        def sample(end: int) -> list[dict[str, object]]:
            """States up to an end: the first ones, which show the smallest sizes, and a spread."""
            states = search.states
            some = (*states[: min(end, _SAMPLE)], *states[end - 1 :: -max(1, end // _SAMPLE)])
            return [dict(zip(names, values(one), strict=True)) for one in some]

        thirds = [sample(ends[len(ends) * part // 3 - 1]) for part in (1, 2, 3)]
        return growth.growing_parts(thirds, sample(ends[0]))
