"""Puts the evidence of a test of code into words: the lines that ran, and the played actions."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import groupby
from typing import TYPE_CHECKING

from quorate.support.plurals import counted

from ..repository import short_name

if TYPE_CHECKING:
    from quorate.harness.evidence.summary import Evidence, FileLines

_RANGES = 40  # of lines, in the brief form


def evidence_lines(evidence: Evidence, *, brief: bool = False) -> Iterator[str]:
    """The sentences that stand beside a pass. If `brief`, a long list of lines is cut off."""
    if evidence.lines:
        missed = missed_lines(evidence.files, _RANGES if brief else evidence.lines)
        yield lines_that_ran([evidence]) + (f"; never ran: {missed}" if missed else "")
    if evidence.unseen:
        which = "further lines" if evidence.lines else "the code's lines"
        yield f"{which} could not be seen: {evidence.unseen}"
    if played := [action.action for action in evidence.played]:
        yield f"played by the adapter, without the code: {', '.join(played)}"


def lines_that_ran(tests: Sequence[Evidence]) -> str:
    """Count the lines of some tests, which may share files: "7 of 9 lines of the code ran"."""
    files = [file for evidence in tests for file in evidence.files]
    executable = {(file.file, line) for file in files for line in file.executable}
    ran = {(file.file, line) for file in files for line in file.ran}
    return f"{len(ran):,} of {counted(len(executable), 'line')} of the code ran"


def _missed_ranges(file: FileLines) -> list[list[int]]:
    """The lines that never ran, in groups that no other executable line interrupts."""
    ran = set(file.ran)
    groups = groupby(sorted(file.executable), key=lambda line: line in ran)
    return [list(lines) for has_run, lines in groups if not has_run]


def _range_text(lines: Sequence[int]) -> str:
    """A group of lines, such as "7" or "7-9"."""
    return f"{lines[0]}-{lines[-1]}" if len(lines) > 1 else str(lines[0])


def missed_lines(files: Sequence[FileLines], most: int) -> str:
    """Name the first ranges of lines that never ran, and count the other lines."""
    ranges = [(file.file, lines) for file in files for lines in _missed_ranges(file)]
    parts = [
        f"{short_name(name)}:{', '.join(_range_text(lines) for _, lines in group)}"
        for name, group in groupby(ranges[:most], key=lambda pair: pair[0])
    ]
    if others := sum(len(lines) for _, lines in ranges[most:]):
        parts.append(f"and {others:,} more, which -v names")
    return "; ".join(parts)
