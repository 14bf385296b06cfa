"""Places in generated code, and the places in the author's files that they stand for."""

from __future__ import annotations

import re
from collections.abc import Mapping

from .kinds import SourceSpan

_MAPS: dict[str, tuple[Mapping[SourceSpan, SourceSpan], Mapping[int, SourceSpan]]] = {}


def register(
    path: str, pieces: Mapping[SourceSpan, SourceSpan], lines: Mapping[int, SourceSpan]
) -> None:
    """Note the origins of a generated text: of its pieces and, for all others, of its lines."""
    _MAPS[path] = pieces, lines


def original_span(span: SourceSpan) -> SourceSpan:
    """The place that the author knows. It is empty for code that the author has not written."""
    pieces, lines = _MAPS.get(span.file, ({}, {}))
    return pieces.get(span) or lines.get(span.line, span)


def written_in(path: str) -> str:
    """The file of a code object's `co_filename`, which for a part also names the copy."""
    return re.sub(r" \([\w.]+ as \w+\)$", "", path)


def original_line(path: str, line: int) -> tuple[str, int]:
    """The file and the line that the author knows."""
    found = original_span(SourceSpan(path, line, 0, line, 0))
    return found.file, found.line
