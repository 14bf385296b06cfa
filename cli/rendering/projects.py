"""Lists what the results of a project have not checked."""

from __future__ import annotations

from collections.abc import Sequence

from quorate.reports.doubts import omissions_of
from quorate.reports.judged import CiVerdict, JobResult
from quorate.support.omissions import Omission
from quorate.support.results import Status

from ..terminal.detail import is_verbose
from ..terminal.screen import NotChecked, window


def project_limits(judged: Sequence[JobResult], further: Sequence[Omission] = ()) -> NotChecked:
    """The section for some results. As in `check`, the limits of a counterexample need `-v`."""
    if not is_verbose():
        if any(job.ci_verdict is CiVerdict.SURPRISING for job in judged):
            return NotChecked()
        if window().strict and any(job.ci_verdict is not CiVerdict.EXPECTED for job in judged):
            return NotChecked()  # The window would cut an error, or the entries to paste.
        judged = [job for job in judged if job.result.verdict.status is not Status.VIOLATED]
    return NotChecked((*omissions_of(judged), *further))
