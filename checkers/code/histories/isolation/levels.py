"""The levels of isolation, and the anomalies that violate them."""

from __future__ import annotations

from enum import Enum, IntEnum

from quorate.support.suggestions import unknown


class IsolationLevel(IntEnum):
    """Each level forbids all that the ones before it do, apart from the order of processes.

    That is true of repeatable read because histories have no predicates: it is serializable here.
    """

    READ_UNCOMMITTED = 0
    READ_COMMITTED = 1
    SNAPSHOT_ISOLATION = 2
    STRONG_SESSION_SNAPSHOT_ISOLATION = 3
    REPEATABLE_READ = 4
    SERIALIZABLE = 5
    STRONG_SESSION_SERIALIZABLE = 6
    STRICT_SERIALIZABLE = 7

    def __str__(self) -> str:
        return self.name.lower().replace("_", " ")

    @property
    def option(self) -> str:
        """Its name on the command line."""
        return str(self).replace(" ", "-")

    @property
    def is_session_level(self) -> bool:
        """True for the two levels that add only the order of each process to another."""
        return self in _SESSION_LEVELS

    @property
    def orders_processes(self) -> bool:
        """True if a transaction must come after those of its process that were answered `ok`."""
        return self.is_session_level or self is IsolationLevel.STRICT_SERIALIZABLE

    @property
    def has_snapshots(self) -> bool:
        """True if others may commit between the start and the commit of a transaction."""
        return self < IsolationLevel.REPEATABLE_READ

    @property
    def events_each(self) -> int:
        """The events of a transaction in an order: its start and its commit, or both as one."""
        return 2 if self.has_snapshots else 1

    def implies(self, other: IsolationLevel) -> bool:
        """True if it forbids all that another level does."""
        return self >= other and (self.orders_processes or not other.orders_processes)


def weakest_implying(*levels: IsolationLevel) -> IsolationLevel:
    """The weakest level that forbids all that any of some levels does."""
    return next(level for level in IsolationLevel if all(map(level.implies, levels)))


def reported_with(asked: IsolationLevel) -> list[IsolationLevel]:
    """The levels that a check decides. A process is taken for a session only on request."""
    return [x for x in IsolationLevel if asked.is_session_level or not x.is_session_level]


_SESSION_LEVELS = (
    IsolationLevel.STRONG_SESSION_SNAPSHOT_ISOLATION,
    IsolationLevel.STRONG_SESSION_SERIALIZABLE,
)
LEVELS = {level.option: level for level in IsolationLevel}


def level_named(name: str) -> IsolationLevel:
    """The level of a name, whose words may also be joined as in SQL. Raises UsageError."""
    level = LEVELS.get(name.lower().replace(" ", "-").replace("_", "-"))
    if level is None:
        raise unknown("isolation level", name, LEVELS)
    return level


_EVERY = IsolationLevel.READ_UNCOMMITTED
_COMMITTED = IsolationLevel.READ_COMMITTED
_SNAPSHOT = IsolationLevel.SNAPSHOT_ISOLATION
_REPEATABLE = IsolationLevel.REPEATABLE_READ


class AnomalyKind(Enum):
    """The name, the weakest level that forbids it, and the meaning. The gravest come first."""

    GARBAGE = "garbage read", _EVERY, "a read of something that nobody wrote"
    DUPLICATE = "duplicate element", _EVERY, "a read has one append twice"
    INTERNAL = "internal", _EVERY, "a read contradicts its own transaction"
    INCOMPATIBLE = "incompatible order", _EVERY, "no one order of appends explains the reads"
    G0 = "G0", _EVERY, "a cycle of write-write dependencies"
    G1A = "G1a", _COMMITTED, "a read of what a failed transaction wrote"
    G1B = "G1b", _COMMITTED, "a read from the middle of another transaction"
    G1C = "G1c", _COMMITTED, "a cycle with a write-read dependency, and no read-write one"
    LOST_UPDATE = "lost update", _SNAPSHOT, "two transactions read one version, and both change it"
    G_SINGLE = "G-single", _SNAPSHOT, "a cycle with one read-write dependency"
    NON_REPEATABLE = "non-repeatable read", _SNAPSHOT, "two reads of one transaction differ"
    G_NONADJACENT = (
        "G-nonadjacent",
        _SNAPSHOT,
        "a cycle with read-write dependencies, none in a row",
    )
    G2 = "G2", _REPEATABLE, "a cycle with two read-write dependencies in a row"

    def __init__(self, label: str, level: IsolationLevel, meaning: str) -> None:
        self.label = label
        self.level = level
        self.meaning = meaning
