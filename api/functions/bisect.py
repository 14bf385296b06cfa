"""The function behind `quorate bisect`."""

from __future__ import annotations

from dataclasses import dataclass, replace
from pathlib import Path

from quorate.checkers.result import INTERRUPTED
from quorate.harness.judgement import CodeGrade, has_mistake
from quorate.reports.json_objects import Json
from quorate.support.errors import UsageError
from quorate.support.omissions import INTERRUPTION, as_limits
from quorate.support.plurals import counted
from quorate.support.results import CommandResult
from quorate.support.suggestions import unknown
from quorate.traces.formatting import step_text
from quorate.traces.trace import Outcome

from .. import arguments
from ..accepted_doubts import Acceptances
from ..arguments import PathLike, SpecLike
from ..calls import api_function
from ..catalog.locations import located
from ..catalog.model import Model
from ..catalog.objects import IN_MEMORY
from ..catalog.registry import AdapterNeeded
from ..catalog.releases.packages import versions
from ..judging.bisection import BisectStepResult, BisectVerdict, VersionBisection
from ..observer import progress_meter
from ..progress import ProgressCallback
from ..results import Counterexample, Result
from ..running.replay import LoadedTrace, load
from ..running.replay_verdict import judged_replay
from ..running.saving import in_memory

_UNDECIDED = (Outcome.ADAPTER_ERROR, Outcome.INCONCLUSIVE)


@dataclass(kw_only=True)
class BisectReport(VersionBisection):
    """A search of the versions of a `package` for the bug that a `trace` shows.

    `introduced` is the first bad version, and `fixed` is the first good one after it. The range
    that was searched ends with `newest`.
    """

    trace: Path
    package: str
    introduced: str | None = None
    fixed: str | None = None
    newest: str | None = None
    interrupted: bool = False

    @property
    def verdict(self) -> BisectVerdict:
        """The answer to the question whether some version reproduces the trace."""
        if self.interrupted or all(step.bad is None for step in self.tried.values()):
            return BisectVerdict.INCONCLUSIVE
        return BisectVerdict.NOT_REPRODUCED if self.introduced is None else BisectVerdict.REPRODUCED


class BisectedVersions(Result[BisectReport]):
    """The result of `bisect`."""

    def _document(self) -> Json:
        report = self.evidence
        tried = sorted(report.tried.items())
        return {
            "trace": str(report.trace),
            "package": report.package,
            "first_bad": report.introduced,
            "first_good": report.fixed,
            "monotonic": report.monotonic,
            "versions": {report.versions[index]: step.outcome.value for index, step in tried},
            "verdict": report.verdict.value,
            "reason": INTERRUPTED if report.interrupted else None,
            "status": int(self.status),
        }


@api_function
def bisect(
    trace: Counterexample | PathLike,
    *,
    package: str,
    good: str | None = None,
    bad: str | None = None,
    model: SpecLike | None = None,
    cfg: PathLike | None = None,
    progress: ProgressCallback | None = None,
) -> Result[BisectReport]:
    """Find the versions of a package that introduced and fixed a bug, as `quorate bisect` does.

    The result is true if some version reproduces the trace. With both `good` and `bad`, only the
    versions between them are searched. The spec needs a manifest that names the package.

    A version is good only if it passes `replay --fixed`. On a counterexample, it is bad if it has
    the mistake, and neither good nor bad if it only differs from the spec. So to find the fix of a
    mistake in the design, repair the spec first. On a correct run, such as one that `conform` has
    saved for a divergence, a version is bad if it leaves the run or raises an exception.
    """
    loaded = _loaded(trace, model, cfg)
    _require_importable(loaded.model)
    implementation = _implementation(loaded, package)
    known = versions(package)
    meter = progress_meter()

    def attempt(version: str) -> BisectStepResult:
        meter.say(f"trying {package} {version}")
        return _attempt(loaded, f"{implementation}@{version}")

    report = BisectReport(known, attempt, trace=loaded.path, package=package)
    try:
        with meter:
            _find_borders(report, good, bad)
    except KeyboardInterrupt:
        report.interrupted = True
    return bisection_result(report, Acceptances(loaded.model, implementation))


def bisection_result(report: BisectReport, acceptances: Acceptances) -> Result[BisectReport]:
    """The result of a search that has ended, or was interrupted."""
    omissions = list(report.omissions())
    outcome = "first bad"
    if report.interrupted:
        outcome = report.verdict.value
        reason = INTERRUPTED
        omissions.append(INTERRUPTION)
    elif report.verdict is BisectVerdict.INCONCLUSIVE:
        outcome = report.verdict.value
        reason = "no version gave a result"
    elif report.introduced is None:
        reason = "none that was tried"
    else:
        first_good = report.fixed or f"none up to {report.newest}"
        reason = f"{report.introduced}; first good: {first_good}"
    verdict = CommandResult(
        status=report.verdict.status,
        outcome=outcome,
        reason=reason,
        evidence=report,
        covered=counted(len(report.tried), "version"),
        omissions=tuple(omissions),
    )
    return BisectedVersions.of(verdict, acceptances)


def _loaded(
    trace: Counterexample | PathLike, model: SpecLike | None, cfg: PathLike | None
) -> LoadedTrace:
    name = arguments.optional_model_name(model, cfg)
    if isinstance(trace, Result):
        raise UsageError("bisect takes one trace: give one of the result's `counterexamples`")
    if not isinstance(trace, Counterexample):
        return load(arguments.path_of("trace", trace), name)
    loaded = load(trace.document or in_memory(trace.trace, trace.instance), name or trace.model)
    return replace(loaded, path=trace.path or loaded.path)


def _require_importable(model: Model) -> None:
    is_in_script = any(spec.__module__ == "__main__" for spec in model.classes[:1])
    if model.name.startswith(IN_MEMORY) or is_in_script:
        raise UsageError(
            f"each version runs in a new process, which cannot import {model.spec_name}: "
            "define it at the top of a module, beside a manifest that names the package"
        )


def _find_borders(report: BisectReport, good: str | None, bad: str | None) -> None:
    """Find the first bad version and the first good one after it, and enter them in the report."""
    low, high = _range(report, report.package, good, bad)
    report.newest = report.versions[high]
    witness = report.any_bad(low, high) if bad is None else report.versions.index(bad)
    if witness is None:
        return
    first_bad = report.first_bad(low, witness)
    first_good = report.first_good(witness, high)
    report.introduced = report.versions[first_bad]
    if first_good is not None:
        report.fixed = report.versions[first_good]


def _range(
    search: VersionBisection, package: str, good: str | None, bad: str | None
) -> tuple[int, int]:
    """Return the index range to search, after verifying `--good` and `--bad`."""
    given = []
    for version, wanted in ((good, False), (bad, True)):
        if version is None:
            continue
        if version not in search.versions:
            raise unknown(f"version of {package}", version, search.versions)
        given.append(search.versions.index(version))
        if search.bad(given[-1]) is not wanted:
            step = search.tried[given[-1]]
            told = f"{step.outcome.words}{step.reason}"
            raise UsageError(f"{package} {version} is not {'bad' if wanted else 'good'}: {told}")
    return (min(given), max(given)) if len(given) == 2 else (0, len(search.versions) - 1)


def _implementation(loaded: LoadedTrace, package: str) -> str:
    """The implementation of the trace's model that is a package of this name."""
    names = {called: name for name, called in loaded.model.packages.items()}
    if package not in names:
        raise unknown(f"package that implements {loaded.model.name}", package, names)
    return names[package]


def _attempt(loaded: LoadedTrace, against: str) -> BisectStepResult:
    """Judge one version as `replay --fixed` does.

    The result is unknown if the version cannot be installed or driven, or if it fails on a
    counterexample without showing its mistake.
    """
    try:
        replay = judged_replay(loaded, against, fixed=True)
    except AdapterNeeded:
        raise  # No other version would do better.
    except UsageError as error:
        return BisectStepResult(None, Outcome.ADAPTER_ERROR, f": {str(error).splitlines()[0]}")
    result = replay.result
    reading = replay.reading
    if reading is None:
        raise UsageError(f"{loaded.path}: not a run of its spec: {result.reason}")
    is_counterexample = bool(loaded.trace.meta.property)
    finding = result.finding if is_counterexample else None
    if finding is not None and not finding.is_decisive:
        where = "" if result.outcome is Outcome.REPRODUCED else f" at step {result.step}"
        return BisectStepResult(None, result.outcome, f"{where}, not cleared: {finding.detail}")
    if finding is not None and has_mistake(result) and result.outcome is not Outcome.REPRODUCED:
        return BisectStepResult(True, result.outcome, f", but bad: {finding.detail}")
    is_good = reading.mark is CodeGrade.GOOD
    has_other_bug = is_counterexample and result.outcome is Outcome.RAISED
    if not is_good and (result.outcome in _UNDECIDED or has_other_bug):
        return BisectStepResult(None, result.outcome, f": {result.reason}")
    place = f" at step {result.step}" + (f", {step_text(result.label)}" if result.label else "")
    omissions = located(loaded.model, result.omissions)
    is_followed = result.outcome is Outcome.REPRODUCED
    if is_good:
        remark = ", so good" if is_followed else ""
        return BisectStepResult(False, result.outcome, place + remark, omissions)
    if reading.mark is CodeGrade.OPEN or (is_counterexample and not is_followed):
        return BisectStepResult(None, result.outcome, f"{place}, not cleared: {reading.text}")
    remark = "" if is_followed else ", so bad"
    return BisectStepResult(True, result.outcome, place + remark, as_limits(omissions))
