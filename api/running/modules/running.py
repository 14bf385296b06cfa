"""Chooses the search that gives what the caller of `run_module` asks for, and sums it up."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial

from quorate.checkers.result import (
    POSTCONDITION,
    CheckResult,
    PropertyVerdict,
    Verdict,
    Violation,
)
from quorate.checkers.specs.cpython.continuing import ContinuingRuns, ContinuingSearch
from quorate.checkers.specs.cpython.search import (
    CPythonStateSearch,
    EvidenceRun,
    PythonSearchLimits,
)
from quorate.checkers.specs.cpython.uniform_runs import RandomRuns, Run, UniformRuns
from quorate.checkers.specs.excluded_runs import within_specification
from quorate.checkers.specs.second_opinion.plain_search import search_under_cpython
from quorate.checkers.specs.translated.simulation import CompiledSimulation
from quorate.checkers.specs.unchecked import about_search, verdict_at_end, with_hidden_witnesses
from quorate.language.machine import SearchFigures
from quorate.language.tlaplus.instance import ModuleInstance, ModuleSource
from quorate.language.tlaplus.semantics import ModuleSemantics
from quorate.support.limits import Deadline
from quorate.support.omissions import OmissionKind
from quorate.support.system import usable_cores
from quorate.traces.trace import OF_RUNS

from ...catalog.modules import ModuleModel, module_model
from ...catalog.settings import resolve_settings, stored
from ...observer import notify, progress_meter
from ..advice import SpeedupAdvisor
from ..coroutines import decided_with_coroutines
from ..engines import EXPLORE, CheckLimits
from ..follow_ups.symmetry import with_declared_symmetry
from ..results import omissions_of
from .describing import WITNESSES, Describer
from .report import FailureKind, ModuleFailure, ModuleReport, ModuleRun

_NO_DEPTH = 2**31 - 1
_NO_WITNESS = "nothing inside the constraints is a witness of"
_CONFINED = "the constraints exclude each step from the last state, which TLC takes for a deadlock"


@dataclass(frozen=True)
class RunOptions:
    """The options of `run_module` that shape the search."""

    deadlock: bool | None
    workers: int | None
    time_limit: float | None
    seed: int
    keep_going: bool
    graph: bool
    random_runs: RandomRuns | None
    on_run: Callable[[ModuleRun], object] | None
    on_violation: Callable[[ModuleFailure], object] | None


class ModuleRunner:
    """One run of a module. Raises SpecErrors if that cannot be read."""

    def __init__(self, model: ModuleModel, options: RunOptions) -> None:
        self._model = model
        self._options = options
        self._instance: ModuleInstance = model.runnable({}, ())
        self._describer = Describer(self._instance)
        self._settings = resolve_settings(model).with_deadlock(options.deadlock)
        self._deadline = Deadline(options.time_limit)
        semantics = self._instance.evaluator()
        assert isinstance(semantics, ModuleSemantics)
        self._machine = semantics.machine
        self._passed: dict[str, ModuleFailure] = {}
        self._judged_at_end: set[str] = set()

    def run(self) -> tuple[CheckResult, ModuleReport]:
        """The engine's result, and the report of it."""
        search = None
        result = self._usual_result()
        if result is None:
            search = self._own_search()
            result = self._plain_result(search)
        if not result.violations and (figures := self._unjudged_end(result, search)):
            result = self._with_postconditions(result, figures)
        if not isinstance(search, UniformRuns):
            result = self._within_specification(result)
        report = self._report(result, search)
        if self._options.graph and search is not None:
            report = replace(report, graph=self._describer.graph(search))
        return self._with_all_omissions(result), report

    def _with_all_omissions(self, result: CheckResult) -> CheckResult:
        """The engine's result with the omissions that `check` would add."""
        known = {(omission.variant, omission.subject) for omission in result.omissions}
        every = omissions_of(self._model, self._settings, stored(self._instance.parameters), result)
        added = (
            omission for omission in every if (omission.variant, omission.subject) not in known
        )
        return result.omitting(*added)

    def _within_specification(self, result: CheckResult) -> CheckResult:
        """See `within_specification`. A further search must not print again."""
        left = CheckLimits(time_limit=self._options.time_limit).within(self._deadline)
        with self._machine.hooks.printer.redirected(None):
            return within_specification(result, self._instance, left.time_limit)

    def _usual_result(self) -> CheckResult | None:
        """The result of the usual search, which may be compiled, if that gives what is asked."""
        options = self._options
        is_special = options.random_runs or options.keep_going or options.graph
        if is_special and self._machine.has_behaviour:
            return None
        limits = CheckLimits(
            workers=options.workers or 1,
            all_cores=options.workers is None,
            max_depth=_NO_DEPTH,
            time_limit=options.time_limit,
            proposals_up_to=0,
        )
        instance = self._model.runnable({}, ())
        source = instance.source  # Another process cannot get the caller's amendments.
        files = ModuleSource(source.path, source.cfg, source.search_path)
        written = replace(
            module_model(source.path, str(source.cfg_file.absolute()), None), source=files
        )
        with SpeedupAdvisor(written, instance, self._settings, self._deadline).attending():
            decide = partial(decided_with_coroutines, EXPLORE, self._model, quiet=False)
            _, result = with_declared_symmetry(
                decide, instance, self._settings, limits, as_tlc=True
            )
        if OmissionKind.TRUSTED_SYMMETRY in {omission.kind for omission in result.omissions}:
            for obstacle in result.unreduced:
                trust = "the SYMMETRY is trusted for all but liveness, as under TLC"
                notify(f"note: {trust}, although {obstacle}")
        return result

    def _own_search(self) -> CPythonStateSearch:
        """A search whose every finding is the evaluator's own."""
        options = self._options
        machine = self._machine
        limits = PythonSearchLimits(seconds=options.time_limit)
        search: CPythonStateSearch
        if options.random_runs is not None:
            search = self._simulation(options.random_runs, limits)
        else:
            claims = machine.rules.claims
            search = (ContinuingSearch if options.keep_going else CPythonStateSearch)(
                machine,
                list(claims),
                limits,
                deadlock=self._settings.deadlock,
                graph=options.graph or any(claim.kind.of_runs for claim in claims.values()),
                reduction=machine.reduction(symmetry=bool(self._settings.symmetry)),
            )
        if isinstance(search, ContinuingSearch):
            search.passes = partial(self._passes, search)
        return search

    def _simulation(self, plan: RandomRuns, limits: PythonSearchLimits) -> UniformRuns:
        options = self._options
        alternatives, translator = self._instance.simulated()
        runs = (ContinuingRuns if options.keep_going else UniformRuns)(
            self._machine,
            alternatives,
            plan,
            limits,
            deadlock=self._settings.deadlock,
            seed=options.seed,
            on_run=self._pass_on,
        )
        if options.on_run is None:
            workers = options.workers or usable_cores()
            runs.beginnings = CompiledSimulation(runs, translator, workers, _note_loss).beginnings
        return runs

    def _pass_on(self, run: Run) -> None:
        if self._options.on_run is not None:
            labels, states = zip(*run, strict=True)
            self._options.on_run(self._describer.run(states, labels))

    def _plain_result(self, search: CPythonStateSearch) -> CheckResult:
        with progress_meter() as meter:
            return search_under_cpython(
                self._instance,
                limits=search.limits,
                progress=meter.say,
                announce=meter.tell,
                count=meter.count,
                search=search,
                ends_early=not self._options.keep_going,
            )

    def _passes(self, search: CPythonStateSearch, finding: EvidenceRun) -> bool:
        """Note a violation, and return True, if TLC would go on after it."""
        assert finding.path is not None
        failure = self._describer.of_safety(finding.name, *search.run_along(finding.path))
        is_before_runs = isinstance(search, UniformRuns) and not search.runs
        if is_before_runs or failure.kind is FailureKind.INITIAL_PROPERTY:
            return False
        self._passed.setdefault(finding.name, failure)
        if self._options.on_violation is not None:
            self._options.on_violation(failure)
        return True

    def _is_as_asked(self, result: CheckResult, search: CPythonStateSearch | None) -> bool:
        """True if the caller or the spec has set the limit that ended a search.

        A limit of time does not excuse initial states that were left out.
        """
        if isinstance(search, UniformRuns) and search.is_done:
            return True
        is_late = self._options.time_limit is not None and self._deadline.is_over
        levels = result.search.levels
        is_past_start = bool(search.runs if isinstance(search, UniformRuns) else levels[1:])
        is_ended = (is_late and is_past_start) or self._machine.has_ended_search
        return is_ended and not result.interrupted

    def _unjudged_end(
        self, result: CheckResult, search: CPythonStateSearch | None
    ) -> SearchFigures | None:
        """The figures after random runs, or after a search without a state to expand."""
        if isinstance(search, UniformRuns):
            return search.figures() if search.runs and self._is_as_asked(result, search) else None
        if self._machine.has_behaviour and not (result.distinct_states or result.cut_short):
            return SearchFigures(0, 0, result.generated_states or 0, 0)
        return None

    def _with_postconditions(self, result: CheckResult, figures: SearchFigures) -> CheckResult:
        claims = about_search(self._machine.unchecked, None)
        at_end = [it for it in claims if it.of_search and it.of_search.when is None]
        verdicts = [verdict_at_end(claim, figures) for claim in at_end]
        self._judged_at_end = {it.claim.name for it in verdicts if not it.undecided}
        found = tuple(it.violation for it in verdicts if it.violation)
        omissions = (
            omission
            for omission in result.omissions
            if omission.kind is not OmissionKind.UNCHECKED_FORMULA
            or all(omission.place != it.claim.place or it.undecided for it in verdicts)
        )
        reasons = [f"{it.claim.name}: {it.undecided}" for it in verdicts if it.undecided]
        reason = "; ".join(filter(None, [result.reason, *reasons]))
        return replace(result, violations=found, reason=reason, omissions=tuple(omissions))

    def _report(self, result: CheckResult, search: CPythonStateSearch | None) -> ModuleReport:
        reported = (*result.violations, *result.claims.possible_violations)
        found = reported or self._missing_witnesses(result)
        violations = with_hidden_witnesses(replace(result, violations=found)).violations
        stopped_by = "" if result.has_no_start() else result.stopped_by
        open_claims = [] if violations else self._open_claims(result)
        unrefuted = self._unrefuted(result, search)
        report = ModuleReport(
            variables=self._describer.variables,
            failures=tuple(map(self._describer.failure, violations)),
            passed=tuple(self._passed.values()),
            unchecked=tuple(name for name in open_claims if name not in unrefuted),
            unrefuted=tuple(name for name in open_claims if name in unrefuted),
            reason="" if result.violations else result.reason,
            stopped_by=stopped_by,
            is_as_asked=self._is_as_asked(result, search),
            is_interrupted=result.interrupted,
            has_searched=True,
            initial=result.search.levels[0] if result.search.levels else 0,
            generated=result.generated_states or 0,
            distinct=result.distinct_states or 0,
            waiting=_waiting(result),
            depth=result.depth,
        )
        if isinstance(search, UniformRuns):
            result = replace(result, search=replace(result.search, found_by=None))
            report = replace(
                report,
                initial=search.starts,
                distinct=0,
                depth=search.longest,
                runs=search.runs,
            )
            if search.is_confined and "deadlock" in search.failures:
                report = replace(report, reason=_CONFINED)
        coverage = self._describer.coverage(result, report.initial, report.generated)
        return replace(report, coverage=tuple(coverage))

    def _missing_witnesses(self, result: CheckResult) -> tuple[Violation, ...]:
        """Those that may lie beyond the constraints of a complete search. TLC fails on them."""
        specification = self._instance.specification
        if result.stopped_by or result.cut_short or specification.assumed:
            return ()
        return tuple(
            Violation(claim.name, "sometimes", None, f"{_NO_WITNESS} {claim.name}")
            for claim in specification.claims
            if claim.kind in WITNESSES and claim.name in result.claims.undecided
        )

    def _open_claims(self, result: CheckResult) -> list[str]:
        verdicts = result.properties.items()
        names = [name for name, verdict in verdicts if verdict is PropertyVerdict.INCONCLUSIVE]
        if result.verdict is Verdict.INCONCLUSIVE and not (names or result.claims.undecided):
            return [] if result.stopped_by else [self._instance.name]
        return list(dict.fromkeys([*names, *result.claims.undecided]))

    def _unrefuted(self, result: CheckResult, search: CPythonStateSearch | None) -> set[str]:
        """The claims that were evaluated on all that was searched."""
        if not result.stopped_by:
            return {*result.claims.passed_by_tlc, *self._judged_at_end}
        specification = self._instance.specification
        judges_runs = isinstance(search, UniformRuns) or result.has_no_start()
        left = {
            claim.name
            for claim in specification.claims
            if claim.kind in WITNESSES or (claim.kind.of_runs and not judges_runs)
        }
        left |= {part.source for part in specification.unchecked}
        return (set(result.properties) - left) | self._judged_at_end


def _waiting(result: CheckResult) -> int:
    """The states of the level that a search has left unexpanded."""
    if result.cut_short:
        return sum(result.search.levels[-1:])
    for violation in result.violations[:1]:
        if (trace := violation.trace) and violation.kind not in (*OF_RUNS, POSTCONDITION):
            is_expanded = violation.kind == "deadlock" or trace.meta.trap is not None
            return sum(result.search.levels[len(trace) if is_expanded else len(trace) - 1 :])
    return 0


def _note_loss(reason: str) -> None:
    notify(f"note: not compiled: {reason}; the evaluator takes the runs, many times slower")
