"""Recognizes a PlusCal algorithm that has not been translated."""

from __future__ import annotations

import re
from collections.abc import Iterable

from ...base.diagnostics import Code
from ...base.kinds import SourceSpan
from ..syntax.errors import error
from .finding import ModuleFile, definitions_of

_ALGORITHM = re.compile(
    r"--(?:fair\s+)?algorithm\s+\w+"
    r"(?=\s*[{(\\]|\s+(?:variables?|define|macro|procedure|fair|process|begin)\b)"
)


def require_translations(sources: Iterable[ModuleFile]) -> None:
    """Raise SpecErrors if a module has an algorithm, but not the `Next` of its translation."""
    for source in sources:
        match = _ALGORITHM.search(source.text)
        if match is None or "Next" in definitions_of(source.module):
            continue
        line = source.text.count("\n", 0, match.start()) + 1
        column = match.start() - source.text.rfind("\n", 0, match.start())
        span = SourceSpan(str(source.path), line, column, line, column + len(match[0]))
        command = f"java -cp tla2tools.jar pcal.trans {source.path.name}"
        advice = f"translate it in your editor, or with `{command}`"
        raise error(Code.SOURCE, "this PlusCal algorithm has not been translated", span, advice)
