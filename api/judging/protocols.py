"""Judges the models of a report, and gathers the data of each in a process of its own."""

from __future__ import annotations

import functools
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace

from quorate.reports.contents import DESIGN_HAS_ERROR, ProtocolReport, error_of
from quorate.reports.evidence.sources import code_sources, without_source
from quorate.reports.judged import JobResult
from quorate.reports.summaries import CheckSummary
from quorate.support.errors import UsageError
from quorate.support.limits import INTERRUPTED
from quorate.support.omissions import as_limits
from quorate.support.processes import apart
from quorate.support.system import usable_cores

from ..catalog.configuration import CiConfiguration
from ..catalog.manifest import Manifest
from ..observer import progress_meter
from ..running.engines import EXPLORE, INDUCTION, PROVE
from .acceptance import gated, with_acceptances
from .further_work import of_report
from .implementations import code_cases, has_attached_code
from .project import judge_cases, judge_implementations
from .report_data import ALL_PARTS, ReportLimits, lacking, only_verdicts, protocol_of
from .specs import cases_of, proof_of, unchecked_specs

_Judged = tuple[Manifest, Sequence[JobResult]]


def contents_of(
    manifests: Sequence[Manifest],
    configuration: CiConfiguration,
    *,
    effort: ReportLimits | None = None,
    cache: bool = True,
    source: bool = False,
    further: Sequence[JobResult] = (),
) -> tuple[ProtocolReport, ...]:
    """The protocols, with everything that a page shows of them. Raises UsageError.

    Only with `source` do they have the text of any line of an implementation. The `further`
    results are judged with their own.
    """
    cases = cases_of(manifests, slow=configuration.slow)
    if not (cases or has_attached_code(manifests, slow=configuration.slow)):
        raise UsageError("there is no instance to judge: add [[instances]] or use --slow")
    cases += [proof_of(manifest) for manifest in manifests if manifest.inductive]
    began = time.perf_counter()
    judged = list(map(_as_unasked, judge_cases(cases, configuration, cache=cache)))
    sound = [manifest for manifest in manifests if not _has_only_errors(manifest, judged)]
    code = judge_implementations(sound, judged, configuration, cache=cache, began=began)
    unsound = [manifest for manifest in manifests if manifest not in sound]
    untested = code_cases(unsound, (), slow=configuration.slow)
    code += [case.unanswered(DESIGN_HAS_ERROR) for case in untested]
    code += unchecked_specs(manifests)
    both = with_acceptances([*judged, *code, *further], manifests, configuration)
    if not source:
        both = list(map(without_source, both))
    of_each = [(one, [job for job in both if job.model == one.name]) for one in manifests]
    work = functools.partial(_protocol, effort=effort or ReportLimits(), cache=cache)
    protocols = []
    for manifest, made in zip(manifests, _gathered(work, of_each, configuration), strict=True):
        doubted = gated(list(of_report(manifest, made)), manifest, configuration)
        made = replace(made, untested=(*made.untested, *doubted))
        protocols.append(_with_listings(made) if source else made)
    return tuple(protocols)


def _gathered(
    work: Callable[[_Judged], ProtocolReport],
    of_each: Sequence[_Judged],
    configuration: CiConfiguration,
) -> Iterator[ProtocolReport]:
    """The report on each protocol. If its process dies or is interrupted, its verdicts stand."""
    done: dict[int, ProtocolReport | Exception] = {}
    with suppress(KeyboardInterrupt), progress_meter() as progress:
        for number, made in apart(work, of_each, configuration.workers or usable_cores()):
            done[number] = made
            progress.say(f"{len(done)} of {len(of_each)} replayed: {of_each[number][0].name}")
    for number, judged in enumerate(of_each):
        outcome = done.get(number, InterruptedError(INTERRUPTED))
        if isinstance(outcome, Exception):
            outcome = lacking(only_verdicts(*judged), ALL_PARTS, outcome)
        yield outcome


def _has_only_errors(manifest: Manifest, judged: Sequence[JobResult]) -> bool:
    """True if each check of a design without flaws has ended in an error.

    Its code is then not tested, since neither a pass nor a difference would say anything about it.
    """
    own = (job for job in judged if job.model == manifest.name and job.engine == EXPLORE)
    errors = [error_of(job) for job in own if not manifest.instance(job.instance).flaws]
    return bool(errors) and all(errors)


def _with_listings(protocol: ProtocolReport) -> ProtocolReport:
    rows = (replace(row, sources=code_sources(row.evidence)) for row in protocol.conformed)
    return replace(protocol, conformed=tuple(rows))


def _as_unasked(job: JobResult) -> JobResult:
    """The omissions of a proof are information, since only a report adds it."""
    if job.engine in (PROVE, INDUCTION) and isinstance(job.evidence, CheckSummary):
        return replace(job, evidence=replace(job.check, omissions=as_limits(job.check.omissions)))
    return job


def _protocol(given: _Judged, effort: ReportLimits, *, cache: bool) -> ProtocolReport:
    return protocol_of(*given, effort, cache=cache)
