"""Finishes an engine's result: signs and saves its traces, and lists what was not checked."""

from __future__ import annotations

import dataclasses
import math
import platform
import shlex
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from quorate.checkers.result import (
    POSTCONDITION,
    PYTHON,
    SWARM,
    CheckResult,
    SecondOpinion,
    SuggestedCommand,
    Verdict,
    Violation,
)
from quorate.language.declare.temporal import left_out_of
from quorate.language.instance import Instance
from quorate.language.ir.nodes import PropertyKind
from quorate.language.progress import progress_assumptions
from quorate.reports.json_objects import Json, check_json
from quorate.reports.summaries import CheckSummary, RunInputs, ViolationSummary
from quorate.support.omissions import Cause, Omission, OmissionKind, as_limits
from quorate.support.version import VERSION
from quorate.traces.claims.explanation import explain_violation
from quorate.traces.display.printing import alias_lines
from quorate.traces.trace import OF_RUNS, Setting, Trace

from ..arguments import option_words
from ..catalog.locations import located
from ..catalog.manifest import DEADLOCK
from ..catalog.model import Model
from ..catalog.settings import CheckSettings, assignments, instance_options, stored
from ..folders import DEFAULT_TRACE_DIR
from .engines import EXPLORE, INFER, OF_SEARCH, CheckLimits
from .follow_ups.volatile import with_kept_volatile
from .instances import build
from .pitfalls import pitfalls
from .saving import file_name, save

_REDUCE = "--reduce, if nodes are alike or some variables decide nothing; it keeps the verdict"


@dataclass(frozen=True)
class CheckReport:
    """A finished check, with what is needed to print it and to run it again."""

    model: Model
    settings: CheckSettings
    limits: CheckLimits
    parameters: Mapping[str, Setting]
    instance: Instance
    result: CheckResult
    engine: str
    saved: Mapping[str, Path]
    """Path of each claim's counterexample."""
    command: str
    omissions: tuple[Omission, ...]
    unsaved: str = ""
    """The reason if some counterexamples could not be saved."""

    def summary(self) -> CheckSummary:
        """The check without its traces."""
        result = self.result
        inputs = inputs_of(self.model, self.settings, self.parameters, self.command)
        unconfirmed = tuple(
            dataclasses.replace(it, trace=None) for it in result.claims.possible_violations
        )
        claims = dataclasses.replace(
            result.claims, witness_traces={}, possible_violations=unconfirmed
        )
        proof = dataclasses.replace(result.proof, counterexamples=())
        return CheckSummary(
            dataclasses.replace(inputs, workers=self.limits.workers),
            dataclasses.replace(result, violations=(), proof=proof, claims=claims),
            self.omissions,
            tuple(map(self._summarised, result.violations)),
            tuple(map(self._summarised, result.proof.counterexamples)),
        )

    def _summarised(self, violation: Violation) -> ViolationSummary:
        why = violation.trace and explain_violation(violation.trace, self.instance)
        lines = tuple(why.lines()) if why else ()
        summary = ViolationSummary.of(violation, self.saved, lines)
        if violation.trace is None or self.limits.against is not None:
            return summary
        return dataclasses.replace(summary, alias=alias_lines(violation.trace, self.instance))

    def document(self) -> Json:
        """The JSON object of the check."""
        return check_json(self.summary())


def inputs_of(
    model: Model, settings: CheckSettings, parameters: Mapping[str, Setting], command: str
) -> RunInputs:
    """The inputs of a run, as its summary has them."""
    instance = settings.entry.name if settings.entry else None
    return RunInputs(model.name, instance, parameters, settings.flaws, command=command)


def finished(
    model: Model,
    settings: CheckSettings,
    limits: CheckLimits,
    instance: Instance,
    result: CheckResult,
    *,
    engine: str,
    command: str,
    trace_dir: Path | None,
) -> CheckReport:
    """Sign and save the traces of a result, and return its report."""
    parameters = stored(instance.parameters)

    def signed(violation: Violation) -> Violation:
        if violation.trace is None:
            return violation
        own = violation.trace.meta.parameters
        trace = sign(violation.trace, model, settings, own, command)
        if own != parameters:  # the prover may find a counterexample in another size
            meta = dataclasses.replace(trace.meta, instance="")
            trace = dataclasses.replace(trace, meta=meta)
        return dataclasses.replace(violation, trace=trace)

    result = with_kept_volatile(result, instance)
    lassos = [found.property for found in result.violations if found.trace and found.trace.is_lasso]
    unproved = tuple(map(signed, result.proof.counterexamples))
    result = dataclasses.replace(
        result,
        violations=tuple(map(signed, result.violations)),
        would_help=(
            *_inference(model, settings, instance, result, engine),
            *result.would_help,
            *_deadlock_switches(model, settings, result),
            *_other_draws(result),
            *_after_limit(model, settings, instance, result, engine),
        ),
        proof=dataclasses.replace(result.proof, counterexamples=unproved),
        claims=dataclasses.replace(
            result.claims,
            fair_runs={**result.claims.fair_runs, **dict.fromkeys(lassos, True)},
            progress_assumptions={
                item.name: progress_assumptions(instance.ir, item)
                for item in instance.ir.properties
                if item.kind.of_runs and item.name in result.properties
            },
        ),
    )
    failures = (*result.proof.counterexamples, *result.violations)
    traces = {v.property: v.trace for v in failures if v.trace}
    names = {
        name: file_name(model, settings, trace.meta.parameters, name, engine)
        for name, trace in traces.items()
    }
    folder = trace_dir or DEFAULT_TRACE_DIR
    saved, unsaved = save(traces, names, partial(instance_of, model, instance), folder)
    omissions = omissions_of(model, settings, parameters, result)
    return CheckReport(
        model=model,
        settings=settings,
        limits=limits,
        parameters=parameters,
        instance=instance,
        result=result,
        engine=engine,
        saved=saved,
        command=command,
        omissions=omissions,
        unsaved=unsaved,
    )


def instance_of(model: Model, checked: Instance, trace: Trace) -> Instance:
    """The instance of a counterexample. The prover may find one in another size."""
    if trace.meta.parameters == stored(checked.parameters):
        return checked
    return build(model, trace.meta.parameters, trace.meta.flaws)


def _inference(
    model: Model, settings: CheckSettings, instance: Instance, result: CheckResult, engine: str
) -> list[str]:
    """The command that looks for the missing invariants, if a step shows that some are."""
    kinds = {item.name: item.kind for item in instance.ir.properties}
    goals = [name for name in result.properties if kinds.get(name) is PropertyKind.ALWAYS]
    is_shown = any(violation.property in goals for violation in result.proof.counterexamples)
    if not is_shown or result.violations or engine == INFER or settings.given.flaws:
        return []
    words = ["quorate", INFER, model.name, *instance_options(settings, settings.parameters)]
    return [SuggestedCommand(shlex.join([*words, *option_words(property=goals)]))]


def _deadlock_switches(model: Model, settings: CheckSettings, result: CheckResult) -> list[str]:
    """The ways to allow a deadlock, unless the command has asked for that check."""
    is_asked = settings.given.deadlock or DEADLOCK in settings.given.properties
    is_found = any(violation.property == DEADLOCK for violation in result.violations)
    return list(model.language.allowing_deadlock) if is_found and not is_asked else []


def _other_draws(result: CheckResult) -> list[str]:
    """The way to other draws, since one draw may miss a witness or force a loop."""
    is_drawn = any(omission.kind is OmissionKind.ONE_DRAW for omission in result.omissions)
    if not (is_drawn and result.violations):
        return []
    return ["another --seed, as the verdict is about one draw of the random operators"]


def _after_limit(
    model: Model, settings: CheckSettings, instance: Instance, result: CheckResult, engine: str
) -> list[str]:
    """Reductions, and random runs of the same instance, if a limit has ended a search."""
    is_at_limit = result.verdict is Verdict.INCONCLUSIVE and result.stopped_by
    if not is_at_limit or result.stopped_after_search or engine not in (EXPLORE, PYTHON, "bmc"):
        return []
    named = settings.given.properties or settings.lent_properties
    possible = PropertyKind.ALWAYS_POSSIBLE
    unjudged = [DEADLOCK, *(p.name for p in instance.ir.properties if p.kind is possible)]
    claims = [name for name in named if name not in unjudged]
    if named and not claims:
        return []
    words = ["quorate", "check", model.name]
    words += instance_options(settings, stored(instance.parameters))
    command = SuggestedCommand(shlex.join([*words, *option_words(property=claims, engine=SWARM)]))
    is_surveyed = result.search.explanation and result.search.explanation.sampled
    return [command] if engine != EXPLORE or settings.reduce or is_surveyed else [command, _REDUCE]


def sign(
    trace: Trace,
    model: Model,
    settings: CheckSettings,
    parameters: Mapping[str, Setting],
    command: str,
) -> Trace:
    """Record a trace's origin in its metadata: model, instance, command and versions."""
    versions = {**trace.meta.versions, "quorate": VERSION, "python": platform.python_version()}
    meta = dataclasses.replace(
        trace.meta,
        model=model.name,
        instance=settings.entry.name if settings.entry else "",
        parameters=parameters,
        flaws=settings.flaws,
        command=command,
        versions=versions,
        roles=model.roles,
    )
    return dataclasses.replace(trace, meta=meta)


def command_line(
    model: Model,
    settings: CheckSettings,
    parameters: Mapping[str, Setting],
    limits: CheckLimits,
    engine: str = EXPLORE,
) -> str:
    """The command that repeats this check."""
    entry = settings.entry
    given = settings.given
    words = ["quorate", "check", model.name, *instance_options(settings, parameters)]
    words += model.options
    words += option_words(property=given.properties or settings.lent_properties)
    if given.deadlock is not None:
        words.append("--deadlock" if given.deadlock else "--no-deadlock")
    if engine != EXPLORE:
        words += ["--engine", engine]
    usual = entry.symmetry if entry else model.declares_symmetry or None
    has_option = engine == EXPLORE or given.symmetry is not None
    if has_option and settings.symmetry not in (None, usual):
        words.append("--symmetry" if settings.symmetry else "--no-symmetry")
    if given.partial_order is not None:
        words.append("--partial-order" if given.partial_order else "--no-partial-order")
    if given.reduce is not None:
        words.append("--reduce" if given.reduce else "--no-reduce")
    for option, value in limits.given(*OF_SEARCH).items():
        words += [option, str(value)]
    if limits.operator:
        words.append("--operator")
    if (seconds := limits.confirm) is not None:
        words += ["--confirm", {math.inf: "all", 0: "none"}.get(seconds, str(seconds))]
    return shlex.join(words)


def left_out_by_refinements(model: Model, result: CheckResult) -> list[str]:
    """For each refinement that was checked, what it does not cover of its abstract spec."""
    kinds = {name: claim.kind for name, claim in model.properties.items()}
    checked = (name for name in result.properties if kinds.get(name) == "refinement")
    return [told for name in checked if (told := left_out_of(model.spec, name))]


def omissions_of(
    model: Model, settings: CheckSettings, parameters: Mapping[str, Setting], result: CheckResult
) -> tuple[Omission, ...]:
    """List everything the check does not cover, according to the engine and the settings."""
    found = [*result.omissions, *_limits(model, settings, parameters, result), *_doubts(result)]
    if _stands_still(model, settings, result):
        found.append(OmissionKind.NO_STEP.of())
    opinion = result.compilation.second_opinion or SecondOpinion()
    unconfirmed = opinion.doubts()
    if any(found.trace or found.trap() or found.kind == "bounds" for found in result.violations):
        # Only CPython could turn a counterexample.
        found = [*as_limits(found)]
        if opinion.states and not opinion.obstacle:
            unconfirmed = [*as_limits(unconfirmed)]
    return located(model, (*unconfirmed, *found))


def _limits(
    model: Model, settings: CheckSettings, parameters: Mapping[str, Setting], result: CheckResult
) -> Iterator[Omission]:
    yield from OmissionKind.OUT_OF_SCOPE.each(left_out_by_refinements(model, result))
    yield from pitfalls(model, settings.flaws, result)
    if result.compilation.refusal:
        yield OmissionKind.NOT_COMPILED.of(result.compilation.refusal)
    bound = {
        name: value for name, value in parameters.items() if name not in result.proof.any_value
    }
    if bound:
        yield OmissionKind.OTHER_PARAMETERS.of(", ".join(assignments(bound)))
    runs = result.random_runs
    drawn = runs.events is not None or runs.reach is not None  # these add their own
    if result.verdict is Verdict.INCONCLUSIVE and not (result.proof.obligations or drawn):
        kinds = {omission.kind for omission in result.omissions}
        is_unchecked = OmissionKind.UNCHECKED_FORMULA in kinds and not result.stopped_by
        is_counted = OmissionKind.EXCLUDED_STATES in kinds and not result.cut_short
        has_all_states = is_unchecked or is_counted or result.stopped_after_search
        of_views = (violation.property for violation in result.claims.possible_violations)
        open_claims = (*result.assumed, *result.claims.passed_by_tlc, *of_views, DEADLOCK)
        if not (has_all_states or (result.is_open_for(open_claims) and not result.cut_short)):
            yield OmissionKind.STOPPED.of("states not reached yet", result.reason)
    elif result.engine in (EXPLORE, PYTHON) and any(v.kind in OF_RUNS for v in result.violations):
        pass  # these are looked for after a complete search
    elif any(violation.kind == POSTCONDITION for violation in result.violations):
        pass  # and so are these
    elif not result.proof.any_value and any(violation.trace for violation in result.violations):
        beyond = f"states beyond depth {result.depth}" if result.depth else "other states"
        why = "the search stops at the first violation"
        limit = OmissionKind.OUT_OF_SCOPE.of(beyond, why, cause=Cause.NEVER_REACHED)
        yield dataclasses.replace(limit, own_remedy="repair it, and check again")
    if model.flaws and not settings.flaws:
        yield OmissionKind.FLAW.listing(model.flaws)
    yield from OmissionKind.BASE_PROPERTY.each(model.unclaimed)


def _stands_still(model: Model, settings: CheckSettings, result: CheckResult) -> bool:
    """True if claims hold in a spec that never moves."""
    if result.verdict is not Verdict.HOLDS or not result.properties:
        return False
    if result.engine == "bmc":
        return result.depth == 1
    if result.engine not in (EXPLORE, PYTHON):
        return False
    kinds = {omission.kind for omission in result.omissions}
    is_reduced = settings.symmetry or model.declares_symmetry or OmissionKind.TRUSTED_VIEW in kinds
    is_reduced = is_reduced or settings.reduce or bool(result.search.skipped_steps)
    has_no_action = model.has_no_action and result.depth == 1
    is_all_excluded = result.distinct_states == 0 and bool(result.generated_states)
    return has_no_action or is_all_excluded or (result.distinct_states == 1 and not is_reduced)


def _doubts(result: CheckResult) -> Iterator[Omission]:
    yield from result.vacuity_doubts()
    unknown = (name for name in result.assumed if name not in result.claims.fair_runs)
    yield from OmissionKind.UNKNOWN_FAIR_RUN.each(unknown)
