"""Chooses the source that the report shows of an implementation. Passwords in URLs are masked."""

from __future__ import annotations

from quorate.harness.evidence.summary import Evidence
from quorate.language.base.diagnostics import read_source
from quorate.support.files import lines_of
from quorate.support.passwords import error_without_passwords

_WHOLE = 300  # executable lines of an implementation that is shown in full
_CONTEXT = 3  # lines on each side of one that never ran


def code_sources(evidence: Evidence) -> dict[str, dict[int, str]]:
    """The numbered lines of each readable file; of large code, those near a line that never ran."""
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
