"""Errors in a spec as JSON data, which editors and other programs get under `spec_errors`.

Each has `code`, `message`, `help`, `file`, `line`, `column`, `end_line` and `end_column`, with null
for what it lacks. Lines and columns count from 1, and `end_column` is the first column after the
mistake. A failure that gives a check the verdict `error` is listed too.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING

from quorate.checkers.errors import FailingSpec, SpecProblem
from quorate.language.base.diagnostics import (
    Code,
    Diagnostic,
    ImportFailure,
    SpecErrors,
    UnusableSpec,
)
from quorate.language.base.source_maps import written_in
from quorate.support.errors import UsageError
from quorate.support.files import from_here
from quorate.support.omissions import SourceLine

if TYPE_CHECKING:
    from quorate.checkers.result import CheckResult, Violation

SpecErrorEntry = dict[str, object]


_PLACE = ("line", "column", "end_line", "end_column")


class FailedCheck(UsageError):
    """A spec that has to hold does not. `entries` are the errors that its check has found."""

    def __init__(self, message: str, entries: tuple[SpecErrorEntry, ...] = ()) -> None:
        super().__init__(message)
        self.entries = entries


def entries_of(error: BaseException) -> tuple[SpecErrorEntry, ...]:
    """The errors in a spec that an exception reports. A wrong call reports none."""
    if isinstance(error, FailedCheck):
        return error.entries
    if isinstance(error, SpecErrors):
        return tuple(map(_entry, error.diagnostics))
    for cause in (error, error.__context__):  # a caller may raise it again with more words
        if isinstance(cause, ImportFailure):
            return (_entry(cause.diagnostic),)
        if isinstance(cause, UnusableSpec):
            from quorate.language.syntax.source import SourceCache

            span = (
                None if cause.owner is None else SourceCache().attribute(cause.owner, cause.member)
            )
            return (_entry(Diagnostic(cause.code, str(cause), span)),)
        if isinstance(cause, FailingSpec):
            return (_line_entry(Code.FAILURE.value, str(cause), cause.place),)
    if isinstance(error, SpecProblem):
        return (_line_entry(None, str(error), None),)
    return ()


def failures_of(result: CheckResult) -> tuple[SpecErrorEntry, ...]:
    """The errors in a spec that have given a check the verdict `error`."""
    return tuple(_failure(found) for found in result.violations if found.kind == "bounds")


def _failure(violation: Violation) -> SpecErrorEntry:
    if (trap := violation.trap()) and trap.diagnostic:
        return _entry(trap.diagnostic) | {"message": violation.message}
    return _line_entry(Code.FAILURE.value, violation.message, violation.place)


def _line_entry(code: str | None, message: str, place: SourceLine | None) -> SpecErrorEntry:
    """An error of which at most the line is known."""
    entry: SpecErrorEntry = dict.fromkeys(("code", "message", "help", "file", *_PLACE))
    entry |= {"code": code, "message": message}
    if place is not None:
        entry |= {"file": from_here(written_in(place.file)), "line": place.line}
    return entry


def _entry(diagnostic: Diagnostic) -> SpecErrorEntry:
    span = diagnostic.span
    return {
        "code": diagnostic.code.value,
        "message": diagnostic.message,
        "help": diagnostic.advice or None,
        "file": span and from_here(span.file),
        **{key: span and getattr(span, key) for key in _PLACE},
    }


def distinct_errors(entries: Iterable[SpecErrorEntry]) -> list[SpecErrorEntry]:
    """The first entry for each error."""
    first: dict[object, SpecErrorEntry] = {}
    for entry in entries:
        # A failing line is one error, although a check and a campaign word it differently.
        is_failing_line = entry["code"] == Code.FAILURE.value and entry["line"] is not None
        identity = entry | {"message": ""} if is_failing_line else entry
        first.setdefault(frozenset(identity.items()), entry)
    return list(first.values())
