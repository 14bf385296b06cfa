"""The values with which a node reports what a spec's variable cannot hold as it is."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from quorate.traces.partial_states import IGNORE


@dataclass(frozen=True)
class Compacted:
    """A sequence whose first `dropped` elements are in a snapshot, followed by the `rest`.

    `last` is what the node still knows of the last dropped element, such as `{"term": 3}`.
    """

    dropped: int
    rest: Sequence[object]
    last: object = IGNORE


@dataclass(frozen=True)
class NotDurable:
    """A variable that has a `value` in memory, while a crash may take it back to `durable`."""

    value: object
    durable: object
