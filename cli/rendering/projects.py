"""Lists what the results of a project have not checked."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from quorate.reports.doubts import omissions_of
from quorate.reports.judged import CiVerdict, JobResult
from quorate.support.omissions import Omission, limits_among
from quorate.support.results import Status

from ..terminal.detail import is_verbose
from ..terminal.screen import NotChecked, ScreenSection, more, window


def project_limits(
    judged: Sequence[JobResult], further: Sequence[Omission] = ()
) -> Iterator[ScreenSection]:
    """The section for some results. The limits of an expected counterexample need `-v`."""
    unexpected = [job for job in judged if job.ci_verdict is not CiVerdict.EXPECTED]
    if is_verbose():
        yield NotChecked((*omissions_of(judged), *further))
    elif unexpected and window().strict:  # The window would cut a finding, or the lines to paste.
        yield NotChecked()
        if limits_among((*omissions_of(judged), *further)):
            yield from more("what was not checked")
    else:
        yield NotChecked((*omissions_of(list(filter(_is_listed, judged))), *further))


def _is_listed(job: JobResult) -> bool:
    is_violated = job.result.verdict.status is Status.VIOLATED
    return not (is_violated and job.ci_verdict is CiVerdict.EXPECTED)
