"""Applies the accepted doubts to a project's results, which their other doubts then stop."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from quorate.checkers.code.stages import CampaignStage, stages_named
from quorate.reports.judged import CiVerdict, FurtherWork, JobResult
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.omissions.acceptances import (
    AcceptedDoubt,
    spellings,
    with_present_lines,
)
from quorate.support.omissions.kinds import BY_NAME
from quorate.support.results import TIME_KINDS

from ..accepted_doubts import acceptances_for
from ..catalog.built_in import is_built_in
from ..catalog.configuration import CiConfiguration
from ..catalog.manifest import Manifest, load
from ..catalog.projects import project_acceptances
from ..observer import current_observer, notify
from ..running.conform import ENGINE
from ..running.engines import EXPLORE
from .implementations import outdated_expectations
from .implied import is_implied

_OF_EARLIER_CLAIMS = {OmissionKind.BROKEN_PROMISE, OmissionKind.UNCHECKED_PROMISE}
_OF_REPORTS = {OmissionKind.EMPTY_CLAIM, *(x for x in OmissionKind if x.topic == "figures")}
"""The doubts that a report's review or measures may have, although no check has them."""


def with_acceptances(
    judged: Sequence[JobResult], manifests: Sequence[Manifest], configuration: CiConfiguration
) -> list[JobResult]:
    """The results in their order. A model's first one names the acceptances that are not needed."""
    found = list(judged)
    known = {omission.subject for job in judged for omission in job.omissions}
    of_caller = tuple(doubt for doubt in current_observer().doubts if doubt.subject not in known)
    for manifest in manifests:
        own = [at for at, job in enumerate(found) if job.model == manifest.name]
        if not own:
            continue
        first = own[0]
        if of_caller:
            found[first] = replace(found[first], further_doubts=of_caller)
            of_caller = ()
        jobs = gated([found[at] for at in own], manifest, configuration)
        for at, job in zip(own, jobs, strict=True):
            found[at] = job
        for warning in outdated_expectations(manifest, jobs):
            notify(warning)
        if manifest.accepted_doubts and _is_complete(manifest, jobs, configuration):
            found[first] = replace(found[first], unneeded=tuple(_unneeded(manifest, jobs)))
    return found


def gated(
    jobs: Sequence[JobResult], manifest: Manifest, configuration: CiConfiguration
) -> list[JobResult]:
    """A model's results with the acceptances of its manifest and project. Other doubts stop."""
    general = *configuration.accepted_doubts, *project_acceptances(manifest)
    entries = _with_present_lines((*manifest.accepted_doubts, *general), jobs)
    whole = replace(manifest, accepted_doubts=entries)
    return [
        replace(
            job,
            accepted=acceptances_for(whole, job.implementation, job.instance),
            has_own_manifest=not (is_implied(manifest) or is_built_in(manifest.path)),
            is_gated=True,
        )
        for job in jobs
    ]


def _with_present_lines(
    entries: Sequence[AcceptedDoubt], jobs: Sequence[JobResult]
) -> tuple[AcceptedDoubt, ...]:
    """The entries with line numbers that have followed the edits of the files."""
    moved = []
    for entry in entries:
        own = _jobs_for(entry, jobs)
        others = (other for other in entries if _jobs_for(other, own))
        omissions = (omission for job in own for omission in job.reported_omissions)
        moved.append(with_present_lines(entry, others, omissions))
    return tuple(moved)


def _jobs_for(entry: AcceptedDoubt, jobs: Sequence[JobResult]) -> list[JobResult]:
    return [job for job in jobs if entry.is_for(job.implementation, job.instance)]


def _is_complete(
    manifest: Manifest, jobs: Sequence[JobResult], configuration: CiConfiguration
) -> bool:
    """True if all that the manifest lists has run to its end, so that no doubt can be missing."""
    if configuration.stages and set(stages_named(configuration.stages)) != set(CampaignStage):
        return False
    whole = load(manifest.path)  # A report may have selected some of its entries.
    checked = {job.instance for job in jobs if job.engine == EXPLORE}
    tested = {job.implementation for job in jobs if job.engine == ENGINE}
    return (
        checked >= {entry.name for entry in whole.instances}
        and tested >= {code.name for code in whole.implementations}
        and all(job.as_expected is CiVerdict.EXPECTED for job in jobs)
        and not any(omission.kind in TIME_KINDS for job in jobs for omission in job.omissions)
    )


def _unneeded(manifest: Manifest, jobs: Sequence[JobResult]) -> Iterator[AcceptedDoubt]:
    """Yield each entry that covers no doubt, or the part of it whose subjects have none."""

    def is_needed(omission: Omission) -> bool:
        # Another instance may have taken the action, and a run without that one has the doubt.
        return omission.is_doubt or omission.kind is OmissionKind.UNTAKEN_ACTION

    unseen = set(_OF_REPORTS)
    if not any(job.engine == FurtherWork.SINCE for job in jobs):
        unseen |= _OF_EARLIER_CLAIMS
    unjudged = {name.lower() for name, one in BY_NAME.items() if one.kind in unseen}
    entries = _with_present_lines(manifest.accepted_doubts, jobs)
    for entry in (entry for entry in entries if entry.kind not in unjudged):
        doubts = [
            omission
            for job in _jobs_for(entry, jobs)
            for omission in job.reported_omissions
            if entry.names(omission) and is_needed(omission)
        ]
        met = {subject for doubt in doubts for subject in spellings(doubt.subject, *doubt.subjects)}
        if unmet := tuple(subject for subject in entry.subjects if subject not in met):
            yield replace(entry, subjects=unmet)
        elif not doubts:
            yield entry
