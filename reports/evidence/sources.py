"""Chooses the source that a page shows of an implementation: none, unless it is asked for.

A page is sent to people who may not read the code, and any line can hold a secret.
"""

from __future__ import annotations

import re
import sys
from dataclasses import replace

from quorate.checkers.code.interleaving.timeline import table_lines
from quorate.harness.evidence.summary import Evidence
from quorate.language.base.diagnostics import read_source
from quorate.support.files import lines_of
from quorate.support.passwords import error_without_passwords

from ..judged import JobResult
from ..summaries import ConformanceSummary

_WHOLE = 300  # executable lines of an implementation that is shown in full
_CONTEXT = 3  # lines on each side of one that never ran
_EXCERPT = re.compile(r"\n *\d* \|.*")  # of a diagnostic
_FAILED_IMPORT = re.compile(r"(?P<place>\n  at .+:\d+)\n  (?!help: ).*")


def without_source(job: JobResult) -> JobResult:
    """A result that names the files and lines of an implementation, but quotes none."""
    if not job.implementation:
        return job
    return replace(
        _without_source_of_race(job),
        place=job.place and replace(job.place, text=""),
        lines=tuple(replace(line, text="") for line in job.lines),
        problem=_FAILED_IMPORT.sub(r"\g<place>", _EXCERPT.sub("", job.problem)),
    )


def _without_source_of_race(job: JobResult) -> JobResult:
    """The table of a race keeps its tasks, places and delays. `details` have it as text."""
    test = job.evidence
    if not (isinstance(test, ConformanceSummary) and test.race is not None and test.race.failure):
        return job
    rows = test.race.failure.rows
    bare = tuple(row._replace(text="") if row.who else row for row in rows)
    race = replace(test.race, failure=replace(test.race.failure, rows=bare))
    table = dict(zip(table_lines(rows, sys.maxsize), table_lines(bare, sys.maxsize), strict=True))
    details = tuple(table.get(line, line) for line in job.details)
    return replace(job, evidence=replace(test, race=race), details=details)


def code_sources(evidence: Evidence) -> dict[str, dict[int, str]]:
    """The numbered lines of each readable file; of large code, those near a line that never ran.

    Passwords in URLs are masked.
    """
    sources = {}
    for file in evidence.files:
        try:
            text = error_without_passwords(read_source(file.file))
        except (OSError, SyntaxError, ValueError):
            continue
        lines = dict(enumerate(lines_of(text), start=1))
        if evidence.lines > _WHOLE:
            near = {line + step for line in file.missed for step in range(-_CONTEXT, _CONTEXT + 1)}
            lines = {number: line for number, line in lines.items() if number in near}
        sources[file.file] = lines
    return sources
