"""Translates PySyncObj's messages and logs to the values of the spec `pysyncobj`.

The spec leaves out the entry with which every log begins, so its indices are one less.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from quorate.language.values.core import Value
from quorate.models.pysyncobj import spec

from . import server as library


def image(sender: library.SyncObjServer, message: Mapping[str, Any]) -> Value:
    """A message of a server."""
    match message:
        case {"type": "request_vote", "last_log_index": index, "last_log_term": last}:
            return spec.RequestVote(message["term"], index - 1, last)
        case {"type": "response_vote"}:
            return spec.ResponseVote(message["term"])
        case {"type": "next_node_idx", "next_node_idx": index}:
            return spec.NextNodeIdx(index - 1, message["reset"], message["success"])
        case {"serialized": (_, _, last), "term": term, "commit_index": known}:
            return spec.Snapshot(term, known - 1, sender.dumped - 1, last)
        case {"entries": new, "prevLogIdx": previous, "prevLogTerm": last}:
            term = message["term"]
            known = message["commit_index"]
            return spec.AppendEntries(term, known - 1, entries(new), previous - 1, last)
    raise LookupError(f"the spec has no such message: {message}")


def log(every: list[Any]) -> Any:
    """A log."""
    return entries(every[1:])


def entries(some: list[Any]) -> Any:
    """Entries, each (command, index, term)."""
    return tuple(spec.Entry(term, data != library.NO_OP) for data, _, term in some)
