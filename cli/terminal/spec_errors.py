"""Errors in a spec as JSON data. They are collected until the command writes its JSON object."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import contextmanager

from ...checkers.errors import SpecProblem
from ...language.base.diagnostics import Diagnostic, ImportFailure, SpecErrors
from ...support.files import from_here

SpecErrorEntry = dict[str, object]

_PLACE = ("line", "column", "end_line", "end_column")
_collectors: list[list[SpecErrorEntry]] = []


def entries_of(error: BaseException) -> tuple[SpecErrorEntry, ...]:
    """The errors in a spec that an exception reports. A wrong call reports none."""
    if isinstance(error, SpecErrors):
        return tuple(map(_entry, error.diagnostics))
    for one in (error, error.__context__):  # a caller may raise it again with more words
        if isinstance(one, ImportFailure):
            return (_entry(one.diagnostic),)
    if isinstance(error, SpecProblem):
        return ({"code": None, "message": str(error)} | dict.fromkeys(("help", "file", *_PLACE)),)
    return ()


def _entry(diagnostic: Diagnostic) -> SpecErrorEntry:
    span = diagnostic.span
    return {
        "code": diagnostic.code.value,
        "message": diagnostic.message,
        "help": diagnostic.advice or None,
        "file": span and from_here(span.file),
        **{key: span and getattr(span, key) for key in _PLACE},
    }


@contextmanager
def collecting_spec_errors() -> Iterator[list[SpecErrorEntry]]:
    """Collect what is noted inside the block. What has been taken is no longer in the list."""
    _collectors.append([])
    try:
        yield _collectors[-1]
    finally:
        _collectors.pop()


def note_spec_errors(entries: Iterable[SpecErrorEntry]) -> None:
    """Keep errors for the command's JSON object, each of them once."""
    for entry in entries:
        if _collectors and entry not in _collectors[-1]:
            _collectors[-1].append(entry)


def take_spec_errors() -> dict[str, list[SpecErrorEntry]]:
    """The key `spec_errors` with the errors that are not yet written, if there are any."""
    if not (_collectors and _collectors[-1]):
        return {}
    taken, _collectors[-1][:] = _collectors[-1][:], []
    return {"spec_errors": taken}
