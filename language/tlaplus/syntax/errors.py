"""The errors of reading, the recovery from them, and the limit on nesting."""

from __future__ import annotations

import re
import sys
from collections.abc import Iterator
from contextlib import contextmanager

from quorate.support.suggestions import brief

from ...base.diagnostics import Code, Diagnostic, DiagnosticSink, SpecErrors
from ...base.kinds import SourceSpan

MAX_NESTING = 500
_FRAMES_PER_LEVEL = 12
UNREADABLE = Code.SYNTAX, Code.SOURCE, Code.IMPORT, Code.RECURSION, Code.SIZE


def error(code: Code, message: str, span: SourceSpan | None, advice: str = "") -> SpecErrors:
    """An exception with a single diagnostic."""
    advice = type(advice)(_shortened(advice))
    return SpecErrors([Diagnostic(code, _shortened(message), span, advice)])


class Recovery(DiagnosticSink):
    """Collects errors so that reading can go on, while it `is_on`. `count` includes silent ones."""

    is_on = True
    count = 0

    def note(self, errors: SpecErrors, since: int | None = None) -> None:
        """Keep errors, unless others have come `since` a count: then they may follow from those.

        After a module that cannot be read, no name is certain, so such errors are raised.
        """
        if not self.is_on or any(it.code in UNREADABLE for it in errors.diagnostics):
            raise errors
        if since in (None, self.count):
            for it in errors.diagnostics:
                self.error(it.code, it.message, it.span, it.advice)
        self.count += 1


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
