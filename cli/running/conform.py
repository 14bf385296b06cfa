"""Runs one conformance test, and saves the traces of its divergences."""

from __future__ import annotations

import shlex
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING

from ...checkers.result import SecondOpinion
from ...checkers.specs.string_coverage import untried_in
from ...reports.json_objects import Json, conformance_json
from ...reports.summaries import ConformanceSummary, DivergenceSummary
from ...support.errors import UsageError
from ...support.omissions import Omission, OmissionKind, as_limits
from ...support.results import Status
from ...support.suggestions import unknown
from ...traces.formatting import step_text
from ...traces.trace import Setting
from ..catalog.locations import located
from ..catalog.named_code import replay_command
from ..catalog.registry import Model
from ..catalog.settings import CheckSettings, instance_options, integer_ranges, stored
from ..terminal.outputs import DEFAULT_TRACE_DIR, stdout_is_ours
from ..terminal.progress import ProgressDisplay
from .instances import build, implementation, under_python
from .results import inputs_of, sign
from .saving import file_name, save
from .second_opinion import confirmed_instance, remarks_on

if TYPE_CHECKING:
    from ...checkers.code.conformance import Conformance, DivergenceGroup
    from ...language.instance import Instance

ENGINE = "conform"
EDGES = "edges"
"""The default of `--cover`."""
SECONDS, STATES = 45.0, 100_000
"""Default limits if no instance is named, so that the command ends within a minute."""
STEP_LIMIT = 10.0
"""Timeout in seconds for an adapter call, and for a session to become quiet."""
_UNREACHED = OmissionKind.UNDRIVEN_ACTION, OmissionKind.UNREFUSED_ACTION


@dataclass(frozen=True)
class ConformRequest:
    """The options of a conformance run."""

    against: str
    cover: str = EDGES
    beyond: bool = False
    workers: int = 1
    max_states: int | None = None
    time_limit: float | None = None
    by_itself: bool = False
    """True if the instance was chosen automatically; default limits then apply."""
    schedules: int | None = None
    seed: int = 0

    @property
    def limits(self) -> tuple[int | None, float | None]:
        """The effective limits in states and seconds."""
        given = self.max_states, self.time_limit
        return (STATES, SECONDS) if self.by_itself and given == (None, None) else given


@dataclass(frozen=True)
class ConformanceReport:
    """A finished conformance run. `saved` has the path of each group's trace, or None."""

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

    @cached_property
    def omissions(self) -> tuple[Omission, ...]:
        """The limits and doubts. None can turn a divergence, but for those about the spec."""
        own = (*self.result.omissions(beyond=self.asked.beyond), *untried_in(self.instance))
        if self.result.agreement.status in (Status.VIOLATED, Status.USAGE):
            own = as_limits(own)
        elif self.result.reasons:  # the limit explains what was not reached
            own = tuple(replace(o, is_doubt=o.is_doubt and o.kind not in _UNREACHED) for o in own)
        return located(self.model, (*self.opinion.doubts(), *own))

    def summary(self) -> ConformanceSummary:
        """The test without its traces."""
        result = self.result
        return ConformanceSummary(
            inputs_of(self.model, self.settings, self.parameters, self.command),
            self.asked.against,
            result.agreement,
            replace(result, divergences=(), groups=()),
            self.omissions,
            len(result.divergences),
            tuple(map(self._group, range(len(result.groups)))),
            (*remarks_on(self.instance, self.opinion), *self.opinion.lines()[1:]),
        )

    def document(self) -> Json:
        """The JSON object of the test."""
        return conformance_json(self.summary())

    def _group(self, number: int) -> DivergenceSummary:
        group, path = self.result.groups[number], self.saved[number]
        first = group.first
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
            happened=first.reason_parts.happened if first.reason_parts else first.reason,
        )

    def replayed(self, number: int) -> str | None:
        """The command that shows a group's divergence again."""
        path = self.saved[number]
        if path is None:
            return None
        return replay_command(path, self.model.name, self.asked.against)


def run(
    model: Model,
    settings: CheckSettings,
    asked: ConformRequest,
    trace_dir: Path | None,
    *,
    quiet: bool,
) -> tuple[ConformanceReport, str]:
    """Drive an implementation. Return the report, and the reason if traces were not saved."""
    from ...checkers.code.conformance import CoverageGoal
    from ...checkers.code.conformance import conform as driven

    kinds = [one.value for one in CoverageGoal]
    if asked.cover not in kinds:
        raise unknown("kind of cover", asked.cover, kinds)
    instance, opinion = confirmed_instance(model, settings)
    adapter, flaws = implementation(model, asked.against, settings.flaws)
    max_states, time_limit = asked.limits
    with ProgressDisplay(quiet=quiet) as progress, stdout_is_ours():
        result = driven(
            instance,
            adapter,
            cover=CoverageGoal(asked.cover),
            flaws=flaws,
            beyond=asked.beyond,
            roomy=_larger(model, settings, instance) if asked.beyond else None,
            workers=asked.workers,
            max_states=max_states,
            time_limit=time_limit,
            step_limit=STEP_LIMIT,
            progress=progress.say,
            schedules=asked.schedules,
            seed=asked.seed,
        )
    parameters = stored(instance.parameters)
    command = _command(model, settings, asked, parameters)
    groups = tuple(
        replace(one, trace=sign(one.trace, model, settings, parameters, command))
        for one in result.groups
    )
    names = {
        str(number): file_name(model, settings, parameters, _named(group), ENGINE)
        for number, group in enumerate(groups)
    }
    traces = {str(number): group.trace for number, group in enumerate(groups)}
    saved, problem = save(traces, names, lambda _: instance, trace_dir or DEFAULT_TRACE_DIR)
    places = tuple(saved.get(str(number)) for number in range(len(groups)))
    result = replace(result, groups=groups)
    about = model, settings, asked, parameters
    return ConformanceReport(*about, result, places, command, instance, opinion), problem


def _larger(model: Model, settings: CheckSettings, instance: Instance) -> Instance | None:
    """Build the instance with the largest bounds that are valid together.

    A declared size stays: a step that overfills it is one that the code must refuse.
    """
    from ...language.bound_parameters import bound_names

    make = build if instance.compiled else under_python
    names = bound_names(model.spec)
    far = {n: high for n, (_, high) in integer_ranges(model).items() if names.cuts_steps(n)}
    with suppress(UsageError):
        return make(model, {**settings.parameters, **far}, settings.flaws)
    found, chosen = None, dict(settings.parameters)
    for name, high in far.items():
        with suppress(UsageError):
            found = make(model, {**chosen, name: high}, settings.flaws)
            chosen[name] = high
    return found


def _named(group: DivergenceGroup) -> str:
    """The part of a file name that identifies a group of divergences."""
    first = group.first
    how = "beyond" if first.beyond else first.outcome.value
    what = how if group.race is None else "overlap"
    action = first.label.action if first.label else "start"
    return ".".join([action, what, *first.fields]).replace("_", "-")


def _command(
    model: Model, settings: CheckSettings, asked: ConformRequest, parameters: Mapping[str, Setting]
) -> str:
    """The command that repeats this run."""
    words = ["quorate", "conform", model.name, *instance_options(settings, parameters)]
    words += ["--against", asked.against]
    words += ["--cover", asked.cover] if asked.cover != EDGES else []
    words += ["--beyond"] if asked.beyond else []
    words += ["--max-states", str(asked.max_states)] if asked.max_states else []
    words += ["--time-limit", f"{asked.time_limit:g}"] if asked.time_limit else []
    words += ["--schedules", str(asked.schedules)] if asked.schedules else []
    words += ["--seed", str(asked.seed)] if asked.seed else []
    return shlex.join(words)
