"""The errors of reading, and the limit on nesting."""

from __future__ import annotations

import re
import sys
from collections.abc import Iterator
from contextlib import contextmanager

from quorate.support.suggestions import brief

from ...base.diagnostics import Code, Diagnostic, SpecErrors
from ...base.kinds import SourceSpan

MAX_NESTING = 500
_FRAMES_PER_LEVEL = 12


def error(code: Code, message: str, span: SourceSpan | None, advice: str = "") -> SpecErrors:
    """An exception with a single diagnostic."""
    return SpecErrors([Diagnostic(code, _shortened(message), span, _shortened(advice))])


def _shortened(text: str) -> str:
    return re.sub(r"`[^`]*`|\w+", lambda match: brief(match[0]), text)


def too_deep(span: SourceSpan) -> SpecErrors:
    """The error for an expression beyond `MAX_NESTING`."""
    message = f"this is nested more than {MAX_NESTING} levels deep"
    return error(Code.SIZE, message, span, "give its parts definitions of their own")


@contextmanager
def deep_stack() -> Iterator[None]:
    """Let Python recurse as deeply as `MAX_NESTING` needs."""
    before = sys.getrecursionlimit()
    sys.setrecursionlimit(before + MAX_NESTING * _FRAMES_PER_LEVEL)
    try:
        yield
    finally:
        sys.setrecursionlimit(before)
