"""Collects the errors in a spec until the command writes its JSON object."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import contextmanager

from quorate.api.spec_errors import SpecErrorEntry, distinct_errors

_collectors: list[list[SpecErrorEntry]] = []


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
    if _collectors:
        _collectors[-1][:] = distinct_errors([*_collectors[-1], *entries])


def take_spec_errors() -> dict[str, list[SpecErrorEntry]]:
    """The key `spec_errors` with the errors that are not yet written, if there are any."""
    if not (_collectors and _collectors[-1]):
        return {}
    taken = _collectors[-1].copy()
    _collectors[-1].clear()
    return {"spec_errors": taken}
