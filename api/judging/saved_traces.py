"""Finds the counterexamples that earlier checks have saved, for `ci` to run them on the code."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from quorate.checkers.result import Verdict
from quorate.harness.repairs import shows_mistake
from quorate.reports.judged import CiVerdict, JobResult
from quorate.reports.summaries import FlawVerdict
from quorate.support.errors import UsageError
from quorate.support.omissions import Omission, OmissionKind, Variant
from quorate.traces.itf.document import read_document
from quorate.traces.itf.keeping import SUFFIX
from quorate.traces.trace import TraceMeta

from ..catalog.manifest import InstanceEntry, Manifest
from ..catalog.named_code import model_reference
from ..catalog.registry import spec_place
from .implementations import ConformanceJob

WriteTimes = Mapping[Path, int]


def write_times(folder: Path) -> dict[Path, int]:
    """The traces in a folder and in those below it, each with the time at which it was written."""
    found = {}
    for path in sorted(folder.rglob(f"*{SUFFIX}")):
        with suppress(OSError):
            found[path] = path.stat().st_mtime_ns
    return found


def saved_cases(
    campaigns: Sequence[ConformanceJob],
    judged: Sequence[JobResult],
    folder: Path,
    earlier: WriteTimes,
) -> Iterator[ConformanceJob]:
    """Yield a case for each old counterexample, and each implementation that has passed so far.

    A trace is old if it was there `earlier`, and nothing that was `judged` has found it again.
    """
    fresh = {path for job in judged for path in job.traces.values()}
    now = write_times(folder)
    old = [path for path, time in earlier.items() if now.get(path) == time and path not in fresh]
    failed = {
        (job.model, job.implementation)
        for job in judged
        if job.is_untested or job.as_expected in (CiVerdict.FAILED, CiVerdict.SURPRISING)
    }
    passed = [
        case
        for case in campaigns
        if case.code.expected != "diverges" and (case.manifest.name, case.code.name) not in failed
    ]
    for path, about in _counterexamples(old if passed else ()):
        name = path.relative_to(folder).as_posix().removesuffix(SUFFIX)
        entry = InstanceEntry(name, {}, violates=about.property)
        for case in passed:
            if _is_of(case.manifest, about, path):
                yield replace(case, entry=entry, trace=path, is_saved=True, meter=None)


def saved_results(
    cases: Sequence[ConformanceJob], results: Sequence[JobResult], *, is_late: bool
) -> Iterator[JobResult]:
    """Yield the results of saved traces that were for the code to run.

    The spec forbids a step of such a trace, so right code may hang or die on it. The lack of an
    answer is therefore a doubt. If the run `is_late`, it is one about time.
    """
    for case, result in zip(cases, results, strict=True):
        is_unanswered = result.verdict is Verdict.INCONCLUSIVE and not result.interrupted
        if is_unanswered and is_late:
            yield _only_doubted(result, Variant.UNTESTED_WORK.of(str(case.trace)))
        elif is_unanswered or result.problem:
            detail = f"{case.trace} has no verdict: {result.problem or result.reason}"
            claim = case.entry.violates or ""
            yield _only_doubted(result, OmissionKind.UNCLEARED_TRACE.of(claim, detail))
        elif result.evidence or result.omissions or result.verdict is not FlawVerdict.CORRECT:
            yield result


def _only_doubted(result: JobResult, doubt: Omission) -> JobResult:
    return replace(
        result,
        verdict=FlawVerdict.DOUBTED,
        reason="",
        problem="",
        spec_errors=(),
        doubts_without_evidence=(doubt,),
    )


def _counterexamples(paths: Iterable[Path]) -> Iterator[tuple[Path, TraceMeta]]:
    """The traces that show a mistake of a design. Those of flaws are found anew in each run."""
    for path in paths:
        with suppress(UsageError):  # The folder may hold the files of other tools.
            document = read_document(path)
            about = document.required_header()
            if shows_mistake(about) and not (about.flaws or document.is_of_nodes):
                yield path, about


def _is_of(manifest: Manifest, about: TraceMeta, path: Path) -> bool:
    """True if a trace names the manifest's model, or the file and the class of its spec."""
    if about.model == manifest.name:
        return True
    with suppress(UsageError):
        own = spec_place(manifest)
        if manifest.module or own.rpartition(":")[2] == about.model.rpartition(":")[2]:
            ours, theirs = (model_reference(name, path).places for name in (own, about.model))
            return bool({file.resolve() for file in ours} & {file.resolve() for file in theirs})
    return False
