"""Runs the campaign of an implementation, and saves the traces of its divergences."""

from __future__ import annotations

import math
import shlex
import sys
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from itertools import chain, count, islice
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING

from quorate.checkers.code.conformance import Conformance, CoverageGoal, DivergenceGroup
from quorate.checkers.code.conformance.campaign import CampaignResult, InstanceFamily, run_campaign
from quorate.checkers.code.conformance.clock import with_fair_clock
from quorate.checkers.code.conformance.inputs import ConformanceOptions
from quorate.checkers.code.conformance.result import with_evidence
from quorate.checkers.code.interleaving import Interleaving
from quorate.checkers.code.roles.absent import unrecognised_none
from quorate.checkers.code.stages import CampaignStage
from quorate.checkers.code.switches import campaign_switches
from quorate.checkers.result import SecondOpinion
from quorate.checkers.specs.string_coverage import untried_in
from quorate.harness.adapter import Adapter, Control, KeyedAdapter
from quorate.harness.event_loop.schedule import LOST_ANSWER
from quorate.harness.evidence.modules import implementation_modules
from quorate.harness.evidence.record import recording
from quorate.harness.user_errors import Fate
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.bound_parameters import bound_names
from quorate.language.instance import Instance
from quorate.language.ir.analysis.bound_counters import bound_counters
from quorate.language.roles.library import library_drift
from quorate.language.roles.table import Role
from quorate.reports.json_objects import Json, conformance_json
from quorate.reports.summaries import ConformanceSummary, DivergenceSummary
from quorate.support.annotations import annotations_of
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.support.omissions import (
    Omission,
    OmissionKind,
    Variant,
    as_limits,
)
from quorate.support.omissions.lists import worded_for
from quorate.support.plurals import counted
from quorate.support.results import Status, needs_more_runs
from quorate.support.suggestions import unknown
from quorate.support.system import usable_cores
from quorate.traces.formatting import step_text
from quorate.traces.statements import StatementRow
from quorate.traces.trace import Outcome, Setting

from ..arguments import option_words
from ..catalog.layers import layer_implementation, select_layer
from ..catalog.locations import located
from ..catalog.model import Model
from ..catalog.named_code import replay_command
from ..catalog.projects import code_time_of
from ..catalog.releases.remote import RemoteAdapter
from ..catalog.settings import CheckSettings, instance_options, integer_ranges, stored
from ..folders import DEFAULT_TRACE_DIR
from ..observer import ProgressMeter, current_observer, progress_meter, running_user_code
from .causes import DivergenceCause, cause_of, printed_along
from .code_claims import claims_at_end, known_broken
from .coroutines import past_finally
from .instances import CORRECT, build, implementation, runnable, under_python
from .results import inputs_of, sign
from .saving import file_name, save
from .second_opinion import remarks_on

if TYPE_CHECKING:
    from .small_instances import ChosenInstance

ENGINE = "conform"
EDGES = "edges"
"""The default of `--cover`."""
STATES = 100_000
"""The default limit if no instance is named, as in `quorate ci`."""
STEP_LIMIT = 10.0
"""Timeout in seconds for an adapter call, and for a session to become quiet."""
_SAVED = 8  # failures that run before a campaign
_CORES = 8  # workers by default; more would spend their time on starting
_UNREACHED = OmissionKind.UNDRIVEN_ACTION, OmissionKind.UNREFUSED_ACTION
_SMALL_PASS = Variant.SMALL_PASS.of("the runs after the small pass")
_HIGHER_OPTION = "give a higher --time-limit, or a higher `time_limit` in Python"
_HIGHER_SETTING = "remove `code_time` from [tool.quorate], or raise it from {}"


@dataclass(frozen=True)
class ConformRequest:
    """The options of a campaign."""

    against: str
    cover: str | None = None
    beyond: bool = False
    workers: int | None = 1
    """None stands for `cores` if the adapter is scheduled. Others may share a port or a file."""
    max_states: int | None = None
    time_limit: float | None = None
    by_itself: bool = False
    """True if the instance was chosen automatically; default limits then apply."""
    schedules: int | None = None
    seed: int = 0
    stages: tuple[CampaignStage, ...] | None = None
    listed: bool = False
    """True if the instances are chosen among those of the manifest."""
    cores: int | None = None
    runs: int | None = None
    """The number of runs of free nodes."""
    code_time: float | None = None
    """The project's time for a campaign, which applies without a `time_limit`. 0 is no limit."""
    fail_fast: bool = False
    meter: ProgressMeter | None = None
    """Receives the progress in place of the observer."""
    quick: bool = False
    """True for the small pass alone."""
    soak: bool = False
    """True to go on with fresh runs: until the time limit, or for a few seeds."""
    cache: bool = True
    """False to draw the runs of the spec anew."""
    clock: Deadline | None = field(default=None, compare=False, repr=False)
    """Runs since the caller's `time_limit` began, if that was before the campaign."""

    @property
    def name(self) -> str:
        """The implementation, as its manifest calls it."""
        return self.against.removesuffix(CORRECT)

    @property
    def most_workers(self) -> int:
        """The processes for code that allows several."""
        return self.workers or min(self.cores or usable_cores(), _CORES)

    @property
    def run_options(self) -> list[str]:
        """The options of the command that change which runs are taken."""
        limit = self.seconds and f"{self.seconds:g}"
        words = option_words(
            runs=self.runs, time_limit=limit, schedules=self.schedules, seed=self.seed
        )
        given = {"--fail-fast": self.fail_fast, "--quick": self.quick, "--soak": self.soak}
        return [*words, *(flag for flag, is_on in given.items() if is_on)]

    @property
    def selected(self) -> tuple[CampaignStage, ...]:
        """The stages to run. One instance that was asked for means no larger ones."""
        if self.stages:
            return self.stages
        if self.listed and self.cover is None:
            return tuple(CampaignStage)
        return tuple(stage for stage in CampaignStage if stage is not CampaignStage.LARGER)

    @property
    def limits(self) -> tuple[int | None, float | None]:
        """The effective limits in states and seconds."""
        is_default = self.by_itself and self.max_states is None and self.time_limit is None
        return STATES if is_default else self.max_states, self.seconds

    @property
    def seconds(self) -> float | None:
        """The limit for the campaign: the caller's, or else the project's, if either has one."""
        return self.code_time or None if self.time_limit is None else self.time_limit

    def validate(self) -> None:
        """Raise UsageError for options that contradict each other."""
        if self.quick and self.soak:
            raise UsageError("--quick ends a campaign early and --soak prolongs it: give only one")

    def in_project(self, model: Model) -> ConformRequest:
        """The request with the `code_time` of a model's project. Raises ManifestError."""
        return self if self.time_limit else replace(self, code_time=code_time_of(model))

    def advised(self, omissions: Iterable[Omission], needed: float = 0) -> tuple[Omission, ...]:
        """The omissions, of which those about time name the setting that has applied.

        `needed` is a guess at the seconds for all the work. Those that the small pass alone
        explains are no doubts.
        """
        if self.quick:
            explained = (replace(x, is_doubt=False) if _needs_runs(x) else x for x in omissions)
            omissions = _SMALL_PASS, *explained
        remedy = _HIGHER_OPTION
        if self.time_limit is None and self.code_time:
            remedy = _HIGHER_SETTING.format(counted(self.code_time, "second"))
        if needed:
            remedy += f"; all the work needs about {counted(_rounded_up(needed), 'second')}"
        return tuple(
            replace(omission, own_remedy=remedy)
            if omission.kind is OmissionKind.UNFINISHED_WORK
            else omission
            for omission in omissions
        )


@dataclass(frozen=True)
class ConformanceReport:
    """A finished campaign. `saved` has the path of each group's trace, or None.

    `settings`, `parameters` and `instance` are those of the divergences, if there are any. `chosen`
    has all small instances, `about` the nearest of them, and `seconds` the whole campaign's time.
    """

    model: Model
    settings: CheckSettings
    asked: ConformRequest
    parameters: Mapping[str, Setting]
    result: Conformance
    saved: tuple[Path | None, ...]
    command: str
    instance: Instance
    opinion: SecondOpinion
    """The word of CPython on the compiled spec."""
    chosen: Sequence[ChosenInstance]
    about: ChosenInstance
    seconds: float
    _causes: dict[int, DivergenceCause] = field(default_factory=dict, init=False, compare=False)
    _printed: dict[int, tuple[str, ...]] = field(default_factory=dict, init=False, compare=False)

    @property
    def raised(self) -> dict[str, Setting]:
        """The parameters in which the instance of a divergence differs from a small one."""
        small = stored(self.about.explored.graph.instance.parameters)
        return {name: value for name, value in self.parameters.items() if value != small.get(name)}

    @cached_property
    def omissions(self) -> tuple[Omission, ...]:
        """The omissions. None can turn a divergence, but for those about the spec."""
        every = self.result.omissions(beyond=self.asked.beyond)
        own = self.asked.advised(every, self.result.seconds_needed)
        own = tuple(_excused(own, self.model, self.instance))
        for small in self.chosen:
            own += tuple(untried_in(small.explored.graph.instance))
        if self.result.agreement.status in (Status.VIOLATED, Status.USAGE):
            own = as_limits(own)
            for first in (group.first for group in self.result.groups):
                is_start = first.label is None
                own += tuple(unrecognised_none(self.instance, first.differences, is_start=is_start))
        elif self.result.reasons:  # the limit explains what was not reached
            own = tuple(
                replace(omission, is_doubt=False) if omission.kind in _UNREACHED else omission
                for omission in own
            )
        doubts = [doubt for small in self.chosen for doubt in small.opinion.doubts()]
        return worded_for(
            self.result.interface, located(self.model, dict.fromkeys((*doubts, *own)))
        )

    def cause(self, group: DivergenceGroup) -> DivergenceCause:
        """The lines and the broken claims of a divergence. The first call runs the code again."""
        number = self.result.groups.index(group)
        # The code has no line to blame for the adapter's error, nor for a step that did not end.
        is_of_code = group.first.outcome not in (Outcome.INCONCLUSIVE, Outcome.ADAPTER_ERROR)
        if is_of_code and number not in self._causes:
            self._causes[number] = DivergenceCause()
            with suppress(KeyboardInterrupt):  # The verdict is known.
                trace = group.trace if group.guard is None else group.guard.attempt
                cause = cause_of(
                    self.model, self.asked.against, self.instance, trace, self.settings.flaws
                )
                if group.guard is not None:
                    claims = known_broken(self.model, group.guard.claim)
                    cause = replace(cause, broken=claims.broken, claims=claims)
                if group.shown is not None and not cause.claims.has_state:
                    claims = claims_at_end(self.model, self.instance, group.trace, group.shown)
                    cause = replace(cause, broken=claims.broken, claims=claims)
                self._causes[number] = cause
        return self._causes.get(number, DivergenceCause())

    def printed(self, group: DivergenceGroup) -> tuple[str, ...]:
        """The code's output in the run of a divergence. The first call runs the code again."""
        number = self.result.groups.index(group)
        parts = group.first.reason_parts
        hangs = group.first.outcome is Outcome.INCONCLUSIVE or (parts and parts.fate is Fate.HANGS)
        if not hangs and number not in self._printed:  # A hang would take as long again.
            trace = group.trace if group.guard is None else group.guard.attempt
            self._printed[number] = printed_along(
                self.model, self.asked.against, self.instance, trace, self.settings.flaws
            )
        return self._printed.get(number, ())

    def statements(self, group: DivergenceGroup) -> tuple[StatementRow, ...]:
        """The requests to servers in the steps of a divergence."""
        return self.cause(group).statements if group.race is None else group.race.statements

    def summary(self) -> ConformanceSummary:
        """The test without its traces."""
        result = self.result
        overlaps = result.overlaps
        if overlaps is not None:
            overlaps = replace(overlaps, search=_portable(overlaps.search))
        return ConformanceSummary(
            inputs=inputs_of(self.model, self.settings, self.parameters, self.command),
            against=self.asked.against,
            verdict=result.agreement,
            result=replace(result, divergences=(), groups=(), doubted=(), overlaps=overlaps),
            omissions=self.omissions,
            divergences=len(result.divergences),
            groups=tuple(map(self._group, range(len(result.groups)))),
            about_the_spec=(*remarks_on(self.instance, self.opinion), *self.opinion.lines()[1:]),
            seconds=self.seconds,
            race=self._race(),
        )

    def _race(self) -> Interleaving | None:
        """The search behind the first divergence, if it has a timeline to show."""
        race = self.result.groups[0].race if self.result.groups else None
        if race is not None and race.failure and race.failure.rows:
            return _portable(race)
        return None

    def document(self) -> Json:
        """The JSON object of the test."""
        return conformance_json(self.summary())

    def _group(self, number: int) -> DivergenceSummary:
        group = self.result.groups[number]
        path = self.saved[number]
        first = group.first
        happened = first.reason_parts.happened if first.reason_parts else first.reason
        if group.guard is not None:
            happened = f"the code lacks the guard {group.guard.names}, so {happened}"
        return DivergenceSummary(
            action=first.label.action if first.label else None,
            outcome=first.outcome,
            beyond=first.beyond,
            fields=first.fields,
            count=group.count,
            step=step_text(first.label) if first.label else None,
            reason=first.reason,
            diff=first.diff,
            length=len(group.trace),
            trace=None if path is None else str(path),
            replay=self.replayed(number),
            happened=happened,
        )

    def replayed(self, number: int) -> str | None:
        """The command that shows a group's divergence again."""
        path = self.saved[number]
        if path is None:
            return None
        return replay_command(path, self.model.name, self.asked.against)


def _excused(omissions: Iterable[Omission], model: Model, instance: Instance) -> Iterator[Omission]:
    """A hidden variable is no doubt if right code cannot have it.

    No code knows the ticks that its clock has missed, counts its crashes to bound a model, or has
    the state of a flaw that is off.
    """
    absent = set(library_drift(instance.spec))
    if instance.compiled:
        absent |= bound_counters(instance.ir)
    if instance.spec is not None and not instance.flaws:
        correct = {name for owner in model.spec.__mro__ for name in annotations_of(owner)}
        owners = model.flawed.__mro__
        absent |= {name for owner in owners for name in annotations_of(owner)} - correct
    for omission in omissions:
        is_absent = omission.kind is OmissionKind.HIDDEN_STATE and omission.subject in absent
        yield replace(omission, is_doubt=False) if is_absent else omission


def _portable(search: Interleaving) -> Interleaving:
    """A search without the values of the user's classes, which another process cannot import."""
    failure = search.failure
    if failure is not None and failure.ending is not None:
        failure = replace(failure, ending=replace(failure.ending, data=None))
    obstacle = search.obstacle
    if obstacle is not None:
        obstacle = replace(obstacle, data=None)
    return replace(search, failure=failure, obstacle=obstacle, first=None)


def resolved(
    named: Model,
    asked: ConformRequest,
    instance: str | None,
    set_: Sequence[str],
    flaws: Sequence[str],
) -> tuple[Model, CheckSettings, ConformRequest]:
    """Settle the options of the command or the fixture. Raises UsageError."""
    if not instance:
        named = named.for_code(asked.name)
    model, settings = select_layer(named, instance, set_, flaws)
    listed = model is named and not (instance or set_)  # a layer's flaw needs its option on
    against = layer_implementation(asked.against, named, model)
    return model, settings, replace(asked, against=against, listed=listed)


def run(
    model: Model,
    settings: CheckSettings,
    asked: ConformRequest,
    trace_dir: Path | None,
    *,
    quiet: bool,
) -> tuple[ConformanceReport, str]:
    """Run a campaign. Return the report, and the reason if traces were not saved."""
    asked.validate()
    entries = model.manifest.implementations if model.manifest else ()
    if any(entry.beyond and entry.name == asked.name for entry in entries):
        asked = replace(asked, beyond=True)
    clock = Deadline()
    with asked.meter or progress_meter(quiet=quiet) as progress:
        folder = trace_dir or DEFAULT_TRACE_DIR
        in_variant = partial(_campaign, settings=settings, asked=asked, progress=progress)
        (chosen, found), result = with_fair_clock(
            partial(past_finally, model, settings, partial(in_variant, folder=folder)),
            lambda campaign: campaign[1].conformance,
            partial(_fails_again, model, asked.against),
        )
    instance = found.instance
    about = next(small for small in chosen if small.explored is found.about)
    command = _command(model, settings, asked, about, result)
    settings = about.settings
    parameters = stored(instance.parameters)
    if parameters != stored(found.about.graph.instance.parameters):
        settings = replace(settings, parameters=parameters, entry=None)
    groups = tuple(
        replace(group, trace=sign(group.trace, model, settings, parameters, command))
        for group in result.groups
    )
    names = {
        str(number): file_name(model, settings, parameters, _named(group, result), ENGINE)
        for number, group in enumerate(groups)
    }
    traces = {str(number): group.trace for number, group in enumerate(groups)}
    saved, problem = save(traces, names, lambda _: instance, folder)
    places = tuple(saved.get(str(number)) for number in range(len(groups)))
    doubted = []
    taken = set(names.values())
    for group in result.doubted:
        kept, unsaved = _saved_doubt(model, chosen, asked, group, command, folder, taken)
        doubted.append(kept)
        problem = problem or unsaved
    report = ConformanceReport(
        model=model,
        settings=settings,
        asked=asked,
        parameters=parameters,
        result=replace(result, groups=groups, doubted=tuple(doubted)),
        saved=places,
        command=command,
        instance=instance,
        opinion=about.opinion,
        chosen=chosen,
        about=about,
        seconds=clock.elapsed,
    )
    return report, problem


def _fails_again(
    model: Model,
    against: str,
    campaign: tuple[list[ChosenInstance], CampaignResult],
    group: DivergenceGroup,
) -> object:
    from .replay import LoadedTrace, run_on_this_clock, symptom_of

    chosen, found = campaign
    trace = group.trace if group.guard is None else group.guard.attempt
    instance = found.instance
    if stored(instance.parameters) != trace.meta.parameters:
        instance = _family(model, chosen).make(trace.meta.parameters)
    return symptom_of(run_on_this_clock(LoadedTrace(Path(), model, instance, trace), against))


def _rounded_up(seconds: float) -> int:
    """A guess has only one digit, or two if the first is 1."""
    step: int = 10 ** max(int(math.log10(max(seconds, 2) / 2)), 0)
    return math.ceil(seconds / step) * step


def _needs_runs(omission: Omission) -> bool:
    """True for a part or a fault that a small pass may miss, and the runs after it reach."""
    is_unreached = omission.kind in _UNREACHED or omission.variant is Variant.UNSTRUCK_FAULT
    return is_unreached or needs_more_runs(omission)


def _saved_doubt(
    model: Model,
    chosen: Sequence[ChosenInstance],
    asked: ConformRequest,
    group: DivergenceGroup,
    command: str,
    folder: Path,
    taken: set[str],
) -> tuple[DivergenceGroup, str]:
    """Save the trace of a doubted finding, and name it in its doubt. Return any problem too.

    The file gets a name that is not yet `taken`, since an action may lack several guards.
    """
    assert group.doubt is not None
    parameters = group.trace.meta.parameters
    instance = _family(model, chosen).make(parameters)
    own = (small.settings for small in chosen if small.explored.graph.instance is instance)
    settings = next(own, replace(chosen[0].settings, parameters=parameters, entry=None))
    trace = sign(group.trace, model, settings, parameters, command)
    action = group.first.label.action if group.first.label else "start"
    what = f"{action}.{group.doubt.kind.name.lower()}".replace("_", "-")
    numbered = chain([what], (f"{what}-{number}" for number in count(2)))
    names = (file_name(model, settings, parameters, text, ENGINE) for text in numbered)
    name = next(name for name in names if name not in taken)
    taken.add(name)
    saved, problem = save({name: trace}, {name: name}, lambda _: instance, folder)
    doubt = group.doubt
    if name in saved:
        advice = f"see `{replay_command(saved[name], model.name, asked.against)}`"
        doubt = replace(doubt, detail="; ".join(filter(None, (doubt.detail, advice))))
    return replace(group, trace=trace, doubt=doubt), problem


def _campaign(
    model: Model,
    settings: CheckSettings,
    asked: ConformRequest,
    progress: ProgressMeter,
    folder: Path,
) -> tuple[list[ChosenInstance], CampaignResult]:
    from ..cache.runs import kept_runs
    from .replay import saved_failures
    from .small_instances import InstanceChooser

    kinds = [goal.value for goal in CoverageGoal]
    if asked.cover not in (None, *kinds):
        raise unknown("coverage goal", str(asked.cover), kinds)
    adapter, flaws = implementation(model, asked.against, settings.flaws)
    max_states, time_limit = asked.limits
    chooser = InstanceChooser(model, max_states, time_limit)
    progress.say("exploring")
    if asked.listed and model.manifest:
        chosen = chooser.listed(asked.against, settings.flaws, single=asked.cover is not None)
    else:
        chosen = [chooser.given(settings)]
    if asked.beyond:
        chosen = [_with_largest_bounds(model, small) for small in chosen]
    options = ConformanceOptions(
        cover=CoverageGoal(asked.cover or EDGES),
        flaws=flaws,
        beyond=asked.beyond,
        larger=None,
        workers=_workers(asked, adapter),
        max_states=max_states,
        time_limit=time_limit,
        step_limit=STEP_LIMIT,
        progress=progress.say,
        schedules=asked.schedules,
        seed=asked.seed,
        stages=asked.selected,
        are_stages_named=bool(asked.stages),
        fail_fast=asked.fail_fast,
        quick=asked.quick,
        soak=asked.soak,
        may_sample=asked.listed and asked.cover is None,
    )
    family = _family(model, chosen)
    if asked.cache:
        family = replace(family, kept=kept_runs(model))
    module = None
    if not isinstance(adapter, RemoteAdapter):
        module = model.adapter_module(asked.name)
        family = replace(family, threshold=partial(_threshold, module))
        defining = module, *(sys.modules.get(base.__module__) for base in type(adapter).__mro__)
        glue = [Path(file) for each in defining if (file := getattr(each, "__file__", None))]
        saved = saved_failures(model, asked.against, settings.flaws, folder, glue)
        options = replace(options, saved=tuple(islice(saved, _SAVED)))
    if asked.clock and asked.time_limit:
        options = replace(options, spent=asked.clock.elapsed)
    spec = next(iter(model.classes), None)
    with recording(adapter, spec, module, is_campaign=True) as record, running_user_code():
        found = run_campaign([small.explored for small in chosen], adapter, options, family)
    result = with_evidence(found.conformance, record, found.instance)
    # In a worker of `ci`, only the report can carry the doubts about imports.
    left_out = [*current_observer().doubts, *chooser.omissions.values()]
    switches = campaign_switches(adapter, asked.stages, found.instance.roles)
    result = replace(result, switched_off=tuple(switches))
    if asked.stages:
        unselected = [stage.value for stage in CampaignStage if stage not in asked.stages]
        left_out += OmissionKind.UNSELECTED_STAGE.each(unselected)
    if module and CampaignStage.LARGER in result.stages and not isinstance(adapter, KeyedAdapter):
        left_out += _second_key(module)
    result = replace(result, left_out=(*left_out, *result.left_out))
    return chosen, replace(found, conformance=result)


def _with_largest_bounds(model: Model, small: ChosenInstance) -> ChosenInstance:
    """Add the instance that tells a forbidden step from one that a bound cuts off."""
    roomy = _larger(model, small.settings, small.explored.graph.instance)
    return replace(small, explored=replace(small.explored, roomy=roomy))


def _threshold(adapter: ModuleType) -> int:
    from quorate.checkers.code.thresholds import threshold_of

    return threshold_of(implementation_modules(adapter))


def _second_key(adapter: ModuleType) -> list[Omission]:
    """The limit of an adapter that seems to follow one of many keys."""
    from quorate.checkers.code.conformance.larger.keys.constants import followed_key

    key = followed_key(adapter)
    return [OmissionKind.ONE_KEY.of(f"`{key}`")] if key else []


def _family(model: Model, chosen: Sequence[ChosenInstance]) -> InstanceFamily:
    """The spec in any size. It must keep the claims that all small instances make."""
    instances = [small.explored.graph.instance for small in chosen]
    flaws = chosen[0].settings.flaws
    built = runnable if all(instance.compiled for instance in instances) else under_python
    unreduced = model.without_symmetry()

    def make(parameters: Mapping[str, Setting]) -> Instance:
        for instance in instances:
            if stored(instance.parameters) == parameters:
                return instance
        return built(unreduced, parameters, flaws)

    claims = () if flaws else _shared_claims(model, chosen)
    return InstanceFamily(model.name, make, claims, is_known_limit=partial(_is_known_limit, model))


def _is_known_limit(model: Model, claim: str, raised: Collection[str]) -> bool:
    limits = model.manifest.limits if model.manifest else ()
    of_claim = (limit for limit in limits if claim in limit.claims or not limit.claims)
    return any(name in raised for limit in of_claim for name in limit.parameters)


def _shared_claims(model: Model, chosen: Sequence[ChosenInstance]) -> list[str] | None:
    """The properties that every instance checks; None means all."""
    selections = [small.settings.properties for small in chosen]
    claimed = [names for names in selections if names is not None]
    if not claimed:
        return None
    return [name for name in model.properties if all(name in names for names in claimed)]


def _workers(asked: ConformRequest, adapter: Adapter) -> int:
    return asked.most_workers if adapter.control is Control.SCHEDULED else asked.workers or 1


def _larger(model: Model, settings: CheckSettings, instance: Instance) -> Instance | None:
    """Build the instance with the largest bounds that are valid together.

    A declared size stays: a step that overfills it is one that the code must refuse.
    """
    if (sizes := instance.declared_sizes()) is not None:
        declared = instance.roles.declared.get(Role.BOUNDS, ())
        numbers = (name for name in declared if type(instance.parameters.get(name)) is int)
        bounds = *filter(sizes.names.cuts_steps, sizes.bounds), *numbers
        raised = {name: 2 * instance.parameters[name] + 1 for name in bounds}
        with suppress(UsageError, SpecErrors):
            return runnable(model, {**instance.parameters, **raised}, ())
        return instance  # It still has the steps that only an action constraint forbids.
    make = build if instance.compiled else under_python
    names = bound_names(model.spec, instance.roles)
    far = {
        name: high for name, (_, high) in integer_ranges(model).items() if names.cuts_steps(name)
    }
    with suppress(UsageError):
        return make(model, {**settings.parameters, **far}, settings.flaws)
    found = None
    chosen = dict(settings.parameters)
    for name, high in far.items():
        with suppress(UsageError):
            found = make(model, {**chosen, name: high}, settings.flaws)
            chosen[name] = high
    return found


def _named(group: DivergenceGroup, result: Conformance) -> str:
    """The part of a file name that identifies a group of divergences."""
    first = group.first
    if (overlap := group.trace.meta.overlap) is not None and overlap.fault == LOST_ANSWER:
        what = LOST_ANSWER
    elif group.race is not None:
        what = "crash" if result.failed_stage is CampaignStage.CRASHES else "overlap"
    elif group.guard is not None:
        return f"{first.label and first.label.action}.missing-guard".replace("_", "-")
    elif first.beyond:
        what = "beyond"
    elif group.trace.meta.time_passes:
        what = "time-passes"
    else:
        what = first.outcome.value
    if group.trace.meta.keys is not None:
        what = f"keys.{what}"
    action = first.label.action if first.label else "start"
    return ".".join([action, what, *first.fields]).replace("_", "-")


def _command(
    model: Model,
    settings: CheckSettings,
    asked: ConformRequest,
    about: ChosenInstance,
    result: Conformance,
) -> str:
    """The command that repeats the result.

    A transition fails in its instance alone. What later stages try depends on all instances.
    """
    is_whole = asked.listed and result.failed_stage is not CampaignStage.TRANSITIONS
    words = ["quorate", "conform", model.name]
    if is_whole:
        words += option_words(flaw=settings.given.flaws)
    else:
        words += instance_options(about.settings, stored(about.explored.graph.instance.parameters))
    words += ["--against", asked.against]
    if asked.cover and (is_whole or asked.cover != EDGES):
        words += ["--cover", asked.cover]
    if asked.stages:
        words += ["--stages", ",".join(stage.value for stage in asked.stages)]
    if asked.beyond:
        words.append("--beyond")
    return shlex.join([*words, *option_words(max_states=asked.max_states), *asked.run_options])
