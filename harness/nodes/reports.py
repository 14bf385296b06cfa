"""The values with which a node reports what a spec's variable cannot hold as it is."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from quorate.traces.partial_states import IGNORE


@dataclass(frozen=True)
class Compacted:
    """A sequence whose first `dropped` elements are in a snapshot, followed by the `rest`.

    `last` is what the node still knows of the last dropped element, such as `{"term": 3}`.
    Give it if you can, since Quorate fills in the prefix from those earlier reports that fit it.
    Report the whole variable in this form, and not a part of it.
    """

    dropped: int
    rest: Sequence[object]
    last: object = IGNORE


@dataclass(frozen=True)
class NotDurable:
    """A variable that has a `value` in memory, while a crash may take it back to `durable`.

    Claims see `value`. A crash also takes back the history that was derived from it, and the node
    may restart with anything from `durable` up to `value`. If a leader counts its own unsaved
    entries, report `commit_index` in this way too.

    Report the whole variable in this form, and not a part of it. Each half may be `Compacted`. A
    node that reports all its durable variables so is judged after each event, even during a write.
    """

    value: object
    durable: object
