"""The statements that a run has sent to its servers, as plain data."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import asdict, dataclass
from enum import Enum
from typing import Any


class StatementEvent(Enum):
    """The kinds of row. A fault and a gap belong to no connection."""

    ANSWERED = "answered"
    WAITS = "waits"
    ANSWER_LOST = "answer_lost"
    DROPPED = "dropped"
    FAULT = "fault"
    GAP = "gap"


@dataclass(frozen=True)
class StatementRow:
    """An event at a virtual `time`, on a `connection` that a task or thread, the `actor`, uses.

    1. Connections count from 1. The `blockers` are those whose locks a statement waits for.
    2. A statement that waits has another row when it is answered.
    3. `is_in_transaction` is the state of the connection after the statement.
    4. It `is_repeat` if the driver has sent it again by itself.
    5. It `is_main` if its actor is the one with which the program began.
    """

    event: StatementEvent
    time: float
    text: str = ""
    outcome: str = ""
    server: str = ""
    connection: int = 0
    actor: str = ""
    file: str = ""
    line: int = 0
    blockers: tuple[int, ...] = ()
    commits: bool = False
    rolls_back: bool = False
    has_failed: bool = False
    is_in_transaction: bool = False
    is_repeat: bool = False
    is_main: bool = False


def statements_json(rows: Iterable[StatementRow]) -> list[dict[str, Any]]:
    """The rows as JSON."""
    return [asdict(row) | {"event": row.event.value, "blockers": [*row.blockers]} for row in rows]
