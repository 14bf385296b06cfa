"""Describes the results of a project: a table of what was tried, and what was not checked."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence

from quorate.checkers.result import PropertyVerdict, Verdict
from quorate.reports.doubts import omissions_of
from quorate.reports.evidence.tried import Row, campaign_rows, line_rows, table
from quorate.reports.implementations import ImplementationResults, implementations, instances
from quorate.reports.judged import CiVerdict, JobResult
from quorate.reports.markdown import tally
from quorate.reports.problems import PROVISOS
from quorate.support.omissions import Omission, OmissionKind, merged
from quorate.support.plurals import counted

from ..terminal.detail import is_verbose
from ..terminal.screen import NotChecked

_PROVISOS = {OmissionKind.BOUND: "within bounds", **PROVISOS}


def project_table(judged: Sequence[JobResult], models: Sequence[str]) -> Iterator[str]:
    """The design and the code of some models. If the project has several, each has a heading."""
    has_several = len({job.model for job in judged}) > 1
    for model in models:
        own = [job for job in judged if job.model == model]
        sections = [(code.name, list(_code_rows(code))) for code in implementations(own)]
        if checks := instances(own):
            sections.insert(0, ("design", [Row("", "; ".join(_design(checks)))]))
        if has_several and sections:
            yield model
        yield from table(sections)


def _design(checks: Sequence[JobResult]) -> Iterator[str]:
    """The instances that hold, those that fail as they should, and all others."""
    expected = [job for job in checks if job.as_expected is CiVerdict.EXPECTED]
    holding = [job for job in expected if job.verdict is Verdict.HOLDS]
    violated = [job for job in expected if job.verdict is Verdict.VIOLATED]
    if holding:
        yield _holding(holding)
    if flaws := {job.check.inputs.flaws for job in violated} - {()}:
        yield f"{counted(len(flaws), 'known flaw is', 'known flaws are')} caught"
    if limits := sum(not job.check.inputs.flaws for job in violated):
        yield f"{counted(limits, 'instance fails', 'instances fail')} as the manifest expects"
    if others := [job for job in checks if job not in (*holding, *violated)]:
        yield tally(others)


def _holding(checks: Sequence[JobResult]) -> str:
    """The claims that hold in some instances, with all on which that rests."""
    verdicts = (item for job in checks for item in job.result.properties.items())
    claims = Counter(name for name, verdict in verdicts if verdict is PropertyVerdict.HOLDS)
    hold = counted(len(claims), "claim holds", "claims hold") if claims else "nothing fails"
    is_in_all = all(times == len(checks) for times in claims.values())
    where = f"{'in' if is_in_all else 'in one or more of'} {counted(len(checks), 'instance')}"
    limits = merged(omission for job in checks for omission in job.omissions)
    provisos = (_PROVISOS[x.kind].format(x.subject) for x in limits if x.kind in _PROVISOS)
    return ", ".join([f"{hold} {where}", *dict.fromkeys(provisos)])


def _code_rows(code: ImplementationResults) -> Iterator[Row]:
    """The amounts of work, unless a failure has cut that short. Then the row says so."""
    brief = not is_verbose()
    campaign = code.campaign
    nodes = code.nodes
    is_wrong = code.ci_verdict in (CiVerdict.FAILED, CiVerdict.SURPRISING)
    has_failed = is_wrong or any(job.diverges for job in code.judged)
    has_figures = bool(campaign or nodes) and not has_failed
    has_known_bugs = any(job.expected == "wrong" for job in code.judged)
    if not (has_figures or has_failed) and any(job.interrupted for job in code.judged):
        yield Row("", "interrupted before it had a result")
    elif has_known_bugs or not has_figures:
        yield Row("", code.word)
    if has_figures and campaign:
        yield from campaign_rows(campaign.result, brief=brief)
    elif has_figures and nodes:
        yield Row("runs", nodes.tried)
        yield Row("", nodes.claims_judged(brief=brief))
        yield from line_rows(nodes.result.evidence, brief=brief)


def project_limits(judged: Sequence[JobResult], further: Sequence[Omission] = ()) -> NotChecked:
    """The section for some results. The limits of an expected counterexample need `-v`."""
    listed = [job for job in judged if is_verbose() or not _fails_as_expected(job)]
    return NotChecked((*omissions_of(listed), *further))


def _fails_as_expected(job: JobResult) -> bool:
    return job.result.verdict is Verdict.VIOLATED and job.ci_verdict is CiVerdict.EXPECTED
