"""Keeps the runs that campaigns draw from a spec, across edits of the code."""

from __future__ import annotations

from quorate.checkers.code.conformance.kept_runs import DrawnRuns, KeptRuns

from ..catalog.model import Model
from .entries import entry_key, read_entry, source_digest, write_entry


def kept_runs(model: Model) -> KeptRuns:
    """A store in the cache, for as long as the spec stays as it is."""
    if (source := source_digest(model)) is None:
        return KeptRuns()
    return KeptRuns(
        read=lambda key: read_entry(entry_key("runs", source, key), DrawnRuns),
        write=lambda key, drawn: write_entry(entry_key("runs", source, key), drawn),
    )
