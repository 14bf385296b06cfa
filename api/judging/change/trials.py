"""Checks earlier claims on today's steps, within today's bounds or the earlier ones."""

from __future__ import annotations

import math
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from quorate.checkers.errors import SpecProblem
from quorate.checkers.result import Violation
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.base.kinds import ASSERTIONS
from quorate.reports.contents import OldClaimResult, OldClaimVerdict
from quorate.reports.counterexample import counterexample
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline, LimitReached
from quorate.support.omissions import OmissionKind
from quorate.support.results import Status
from quorate.traces.trace import Setting

from ...catalog.configuration import CiConfiguration
from ...catalog.manifest import DEADLOCK
from ...catalog.model import Model
from ...catalog.settings import CheckSettings, CliOverrides
from ...running.check import run
from ...running.engines import CheckLimits
from ...running.results import CheckReport
from ...running.saving import in_memory
from .definitions import readable
from .restoring import TODAY
from .step_checks import CheckChange
from .transplanting import Transplanter

_VACUOUS = (OmissionKind.EMPTY_CLAIM, OmissionKind.UNKNOWN_FAIR_RUN)
_WITHOUT_BOUNDS = 30.0
"""The default seconds for a search without some of today's bounds, which may never end."""


@dataclass(frozen=True)
class TrialBounds:
    """The bounds of a search, and their `title` in a sentence.

    The changes of checks in `undone` are taken back first.
    """

    title: str
    parameters: tuple[tuple[str, Setting], ...]
    symmetry: bool | None
    has_old_constraints: bool = False
    undone: tuple[CheckChange, ...] = ()


def _as_written(message: str) -> str:
    """A message with the author's names, and without a line that may be of a generated file."""
    return readable(re.sub(rf"\b{TODAY}(?=earlier)| in line \d+", "", message))


def undecided(reason: object) -> OldClaimResult:
    """The result of a claim that could not be checked."""
    text = reason.diagnostics[0].message if isinstance(reason, SpecErrors) else str(reason)
    return OldClaimResult(OldClaimVerdict.UNDECIDED, reason=_as_written(text).partition("\n")[0])


def trial_settings(
    parameters: Mapping[str, Setting],
    claims: Iterable[str],
    *,
    deadlock: bool,
    symmetry: bool | None,
) -> CheckSettings:
    """The settings of a search for some claims, in no instance of the manifest."""
    return CheckSettings(
        parameters=parameters,
        flaws=(),
        properties=tuple(claims),
        deadlock=deadlock,
        symmetry=symmetry,
        entry=None,
        given=CliOverrides({}, (), ()),
    )


def trial_limits(
    configuration: CiConfiguration, deadline: Deadline, default: float = math.inf
) -> CheckLimits:
    """The limits of a search, with `default` seconds if the project sets none."""
    seconds = min(configuration.time_limit or default, deadline.remaining)
    time_limit = None if seconds == math.inf else seconds
    return CheckLimits(max_states=configuration.max_states, time_limit=time_limit)


@dataclass
class ClaimTrials:
    """Searches in today's `model`, which has these `constraints`.

    Their traces are not kept as files, since a replay would judge them by today's claims.
    """

    model: Model
    constraints: Sequence[str]
    transplanter: Transplanter
    configuration: CiConfiguration
    deadline: Deadline
    folder: Path

    def check(
        self, names: Sequence[str], bounds: TrialBounds, *, are_old: bool
    ) -> Mapping[str, OldClaimResult]:
        """The result of each claim: of some of today's, or of a single old one."""
        found: dict[str, OldClaimResult] = {}
        try:
            model = self.transplanter.with_checks(self.model, bounds.undone)
            if are_old:
                model = self.transplanter.with_claim(model, *names)
            if bounds.has_old_constraints:
                model = self.transplanter.with_constraints(model, self.constraints)
            # A search ends at its first violation.
            while left := [name for name in names if name not in found]:
                found |= results_of(self._search(model, left, bounds), left)
        except (UsageError, SpecErrors, SpecProblem, LimitReached) as error:
            found = dict.fromkeys(names, undecided(error)) | found
        return {name: replace(result, where=bounds.title) for name, result in found.items()}

    def _search(self, model: Model, names: Sequence[str], bounds: TrialBounds) -> CheckReport:
        if self.deadline.is_over:
            raise UsageError("`total_time` is used up")
        claims = (name for name in names if name not in (DEADLOCK, ASSERTIONS))
        settings = trial_settings(
            dict(bounds.parameters), claims, deadlock=DEADLOCK in names, symmetry=bounds.symmetry
        )
        lifts_bounds = any(change.added for change in bounds.undone)
        default = _WITHOUT_BOUNDS if lifts_bounds else math.inf
        limits = trial_limits(self.configuration, self.deadline, default)
        return run(model, settings, limits=limits, trace_dir=self.folder, quiet=True)


def results_of(report: CheckReport, names: Sequence[str]) -> dict[str, OldClaimResult]:
    """The claims that a search shows to fail or, if there are none, the results of all."""
    result = report.result
    failed = {
        violation.property: _failure(report, violation)
        for violation in result.violations
        if violation.property in names
    }
    if failed:
        return failed
    reason = "; ".join(violation.message for violation in result.violations) or result.reason
    vacuous = [str(omission) for omission in report.omissions if omission.kind in _VACUOUS]
    holds = undecided(vacuous[0]) if vacuous else OldClaimResult(OldClaimVerdict.HOLDS)
    return {
        name: holds
        if result.properties.get(name, result.verdict).status is Status.HOLDS
        else undecided(reason)
        for name in names
    }


def _failure(report: CheckReport, violation: Violation) -> OldClaimResult:
    if violation.kind == "bounds":  # The claim has raised an exception.
        return undecided(violation.message)
    if violation.trace is None:
        return OldClaimResult(OldClaimVerdict.FAILS)
    instance = report.instance
    trace = replace(violation.trace, meta=replace(violation.trace.meta, command=""))
    if ending := trace.meta.trap:
        trap = replace(ending.trap, message=_as_written(ending.trap.message), line=None, place=None)
        trace = replace(trace, meta=replace(trace.meta, trap=replace(ending, trap=trap)))
    shown = counterexample(trace, instance, {})
    return OldClaimResult(
        OldClaimVerdict.FAILS,
        shown=shown,
        document=in_memory(trace, instance),
        roles=trace.meta.roles,
    )
