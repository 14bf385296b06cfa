"""DBLog: watermark-based change data capture (Netflix, 2020).

A table is dumped in chunks while its log keeps streaming. Each SELECT is
bracketed by two watermarks, and rows that change between them are dropped
from the chunk.
"""

import enum
from dataclasses import dataclass

from quorate.language import Spec, action, flaw, invariant, parameter, request, require, step_property, within, witness

KEYS = (1, 2, 3)


class Mark(enum.Enum):
    LOW = "low"
    HIGH = "high"


class Stage(enum.IntEnum):
    STREAM = 0
    SELECT = 1
    CLOSE = 2
    MERGE = 3
    DONE = 4


@dataclass(frozen=True, slots=True)
class Change:
    key: int
    value: int | None  # None is a delete


class DBLog(Spec):
    chunk_size: int = parameter(2)
    max_writes: int = parameter(3)
    keep_conflicts: bool = flaw("rows that changed inside the window stay in the chunk")

    table: dict[int, int] = dict.fromkeys(KEYS, 0)
    binlog: list[Change | Mark] = []
    lsn: int = 0
    stage: Stage = Stage.STREAM
    cursor: int = 0
    chunk: dict[int, int] = {}
    in_window: bool = False
    sink: dict[int, int] = {}

    @staticmethod
    def apply_to(rows: dict[int, int], change: Change) -> None:
        if change.value is None:
            rows.pop(change.key, None)
        else:
            rows[change.key] = change.value

    @request
    def write(self, key: int, delete: bool) -> None:
        require(key in KEYS)
        require(key in self.table or not delete)
        within(self.lsn < self.max_writes, "more writes")
        self.lsn += 1
        change = Change(key, None if delete else self.lsn)
        self.apply_to(self.table, change)
        self.binlog.append(change)

    @action
    def watermark(self) -> None:
        require(self.stage in {Stage.STREAM, Stage.CLOSE})
        self.binlog.append(Mark.LOW if self.stage is Stage.STREAM else Mark.HIGH)
        self.stage = Stage(self.stage + 1)

    @action
    def select(self) -> None:
        require(self.stage is Stage.SELECT)
        rows = sorted((k, v) for k, v in self.table.items() if k > self.cursor)[: self.chunk_size]
        self.chunk = dict(rows)
        self.cursor = rows[-1][0] if rows else KEYS[-1]
        self.stage = Stage.CLOSE

    @action
    def consume(self) -> None:
        require(self.binlog != [])
        require(not Stage.SELECT <= self.stage <= Stage.CLOSE)
        match self.binlog.pop(0):
            case Mark.LOW:
                self.in_window = True
            case Mark.HIGH:
                self.sink.update(self.chunk)
                self.chunk = {}
                self.in_window = False
                self.stage = Stage.DONE if self.cursor >= max(KEYS) else Stage.STREAM
            case Change(key=key) as change:
                if self.in_window and not self.keep_conflicts:
                    self.chunk.pop(key, None)
                self.apply_to(self.sink, change)

    def caught_up(self) -> bool:
        return self.stage is Stage.DONE and not self.binlog

    @invariant
    def converges(self) -> bool:
        return self.sink == self.table if self.caught_up() else True

    @step_property
    def no_time_travel(self, after: "DBLog") -> bool:
        """A row never goes back to an older version."""
        return all(after.sink[k] >= self.sink[k] for k in self.sink.keys() & after.sink.keys())

    @witness
    def dump_under_load(self) -> bool:
        return self.caught_up() and self.lsn == self.max_writes
