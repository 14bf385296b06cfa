"""Judges all instances and implementations of a project, within its limits."""

from __future__ import annotations

import re
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from quorate.checkers.code.stages import stages_named
from quorate.checkers.result import INTERRUPTED
from quorate.reports.doubts import with_doubts_closed
from quorate.reports.judged import JobResult
from quorate.reports.summaries import FlawVerdict
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.support.omissions import OmissionKind
from quorate.support.plurals import counted
from quorate.support.processes import ProcessPool
from quorate.support.suggestions import brief
from quorate.support.system import fork_obstacle, usable_cores

from ..catalog.configuration import CiConfiguration
from ..catalog.manifest import Manifest
from ..folders import DEFAULT_TRACE_DIR, as_warnings, require_writable
from ..observer import SharedMeter, notify, progress_meter
from ..running.conform import ENGINE, ConformRequest
from ..running.saving import say_unsaved
from .implementations import REPLAY, ConformanceJob, code_cases
from .parallel import AnyCase, CiLimits, judge_all
from .saved_traces import saved_cases, saved_results, write_times
from .specs import SpecCheckJob

_MOST = 100_000
"""Default state limit for a conformance graph; larger ones take too long to drive."""


@dataclass(frozen=True)
class CiShard:
    """A shard of the instances: the `number`-th of `of`."""

    number: int = 1
    of: int = 1

    @classmethod
    def named(cls, text: str) -> CiShard:
        """Parse `K/N`. Raises UsageError."""
        found = re.fullmatch(r"([0-9]{1,6})/([0-9]{1,6})", text)
        if found is None or not 1 <= int(found[1]) <= int(found[2]):
            raise UsageError(f"--part {brief(text)}: write K/N, the K-th of N parts (1/4 to 4/4)")
        return cls(int(found[1]), int(found[2]))


def judge_cases(
    cases: Sequence[SpecCheckJob],
    configuration: CiConfiguration,
    *,
    cache: bool = True,
    cluster: ProcessPool | None = None,
) -> list[JobResult]:
    """Judge the cases and return them in order. An interrupt leaves the rest inconclusive.

    Raises UsageError if the configured trace folder cannot be a folder.
    """
    traces = Path(configuration.trace_dir)
    if traces != DEFAULT_TRACE_DIR:
        with as_warnings():
            require_writable(traces, f"[tool.quorate] trace_dir = {str(traces)!r}", create=True)
    budget = CiLimits(
        total=configuration.total_time or None,
        seconds=configuration.time_limit or None,
        max_states=configuration.max_states,
    )
    found = _judged(cases, configuration, budget, cache=cache, cluster=cluster)
    return with_doubts_closed(found)


def closed_by_other_parts(
    judged: Sequence[JobResult],
    cases: Sequence[SpecCheckJob],
    configuration: CiConfiguration,
    *,
    cache: bool,
    cluster: ProcessPool | None,
) -> list[JobResult]:
    """Check further `cases` for as long as a shard is stopped by an action that they may take.

    A project then passes in parts exactly if it passes as a whole.
    """
    found = list(judged)
    done = {(job.model, job.instance) for job in judged}
    for case in cases:
        if case.entry.flaws or (case.manifest.name, case.entry.name) in done:
            continue
        own = (job for job in found if job.model == case.manifest.name)
        kinds = {doubt.kind for job in own for doubt in job.stopping_doubts}
        if OmissionKind.UNTAKEN_ACTION in kinds:
            (other,) = judge_cases([case], configuration, cache=cache, cluster=cluster)
            if other.interrupted:
                break
            found = with_doubts_closed([*found, other])[:-1]
    return found


def judge_implementations(
    manifests: Sequence[Manifest],
    judged: Sequence[JobResult],
    configuration: CiConfiguration,
    *,
    cache: bool = True,
    part: CiShard = CiShard(),
    began: float | None = None,
    cluster: ProcessPool | None = None,
    against: str | None = None,
) -> list[JobResult]:
    """Test each implementation for conformance and replay the counterexamples in `judged` on it.

    `began` is the start of the whole run, for `total_time`. A failure or divergence is reported
    once per implementation, not once per counterexample. Code that has passed then gets the saved
    counterexamples that the spec no longer has. With `against`, only that code is tested, even if
    it is slow.
    """
    cases = code_cases(manifests, judged, slow=configuration.slow, against=against)
    driven = [case for case in cases if case.trace is None]
    elsewhere = [case for case in driven if case not in driven[part.number - 1 :: part.of]]
    cores = (configuration.workers or usable_cores()) // max(len(driven) - len(elsewhere), 1)
    asked = ConformRequest(
        against="",
        workers=None,
        cores=max(cores, 1) if cluster is None else 1,
        stages=None if configuration.stages is None else stages_named(configuration.stages),
        seed=configuration.seed,
        fail_fast=configuration.fail_fast,
        quick=configuration.quick,
        soak=configuration.soak,
    )
    folder = Path(configuration.trace_dir)
    earlier = write_times(folder)
    cases = [
        replace(
            case,
            failures=tuple(x.name for x in earlier if x.match(f"{case.manifest.name}.*{ENGINE}.*")),
            asked=asked,
            meter=SharedMeter() if cluster is None and case.trace is None else None,
        )
        for case in cases
        if case not in elsewhere
    ]
    total: float | None = configuration.total_time or None
    if total is not None and began is not None:
        total = max(0.0, began + total - time.perf_counter())
    budget = CiLimits(total, configuration.code_time or None, configuration.max_states or _MOST)
    if any(result.interrupted for result in judged):
        return [case.unanswered(INTERRUPTED) for case in cases]
    if obstacle := fork_obstacle():
        reason = f"a test of code {obstacle}"
        return [case.unanswered(reason) for case in cases if case.trace is None]
    clock = Deadline(total)
    results = _judged(cases, configuration, budget, cache=cache, cluster=cluster)
    campaigns = [case for case in cases if case.trace is None]
    saved = list(saved_cases(campaigns, [*judged, *results], folder, earlier))
    if saved and not any(result.interrupted for result in results):
        budget = replace(budget, total=None if total is None else max(0.0, clock.remaining))
        tried = _judged(saved, configuration, budget, cache=False, cluster=cluster)
        results += saved_results(saved, tried, is_late=clock.is_over)
    return _without_repeats(results)


def _without_repeats(results: Sequence[JobResult]) -> list[JobResult]:
    """Drop the results that only repeat an implementation's failure or divergence."""
    differ = {
        (result.model, result.implementation)
        for result in results
        if result.diverges and not result.readings
    }
    found: dict[tuple[str, str, str], JobResult] = {}
    for result in results:
        if (
            result.verdict is FlawVerdict.DIFFERS
            and (result.model, result.implementation) in differ
        ):
            continue
        about = "" if result.problem else f"{result.engine} {result.instance}"
        found.setdefault((result.model, result.implementation, about), result)
    return list(found.values())


def _judged(
    cases: Sequence[AnyCase],
    configuration: CiConfiguration,
    budget: CiLimits,
    *,
    cache: bool,
    cluster: ProcessPool | None,
) -> list[JobResult]:
    found: dict[tuple[str, ...], JobResult] = {}
    said = ""

    def tell() -> None:
        nonlocal said
        if (status := _progress(cases, found)) != said:
            said = status
            progress.say(status)

    with progress_meter() as progress:
        try:
            tell()
            for result in judge_all(
                cases,
                budget=budget,
                workers=configuration.workers or usable_cores(),
                trace_dir=Path(configuration.trace_dir),
                cache=cache,
                cluster=cluster,
                on_wait=tell,
            ):
                key = _key(result.model, result.instance, result.engine, result.implementation)
                found[key] = result
                tell()
        except KeyboardInterrupt:
            has_failure = any(result.surprises for result in found.values())
            notify("interrupted after a failure" if has_failure else "interrupted: inconclusive")
    for problem in dict.fromkeys(result.unsaved for result in found.values()):
        say_unsaved(problem, Path(configuration.trace_dir))
    return [found.get(_key_of(case)) or case.unanswered(INTERRUPTED) for case in cases]


def _progress(cases: Sequence[AnyCase], found: Mapping[tuple[str, ...], JobResult]) -> str:
    """Name the oldest case that is running. Replays run last."""
    left = (case for case in cases if _key_of(case) not in found)
    now = min(left, key=lambda case: case.engine == REPLAY, default=None)
    if isinstance(now, ConformanceJob):
        testing = f"testing {now.code.name} against {now.manifest.name}"
        status = now.meter.status if now.meter else ""
        return f"{testing}, {status}" if status else testing
    done = f"{len(found):,} of {counted(len(cases), 'instance')} done"
    return f"checking {now.name}, {done}" if now else "collecting the results"


def _key(model: str, instance: str, engine: str, code: str) -> tuple[str, ...]:
    """Identify a case. The instance of a campaign is known only from its result."""
    return model, "" if engine == ENGINE else instance, engine, code


def _key_of(case: AnyCase) -> tuple[str, ...]:
    code = case.code.name if isinstance(case, ConformanceJob) else ""
    return _key(case.manifest.name, case.entry.name, case.engine, code)
