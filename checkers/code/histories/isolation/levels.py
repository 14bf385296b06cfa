"""The levels of isolation, and the anomalies that violate them."""

from __future__ import annotations

from enum import Enum, IntEnum

from .....support.suggestions import unknown


class IsolationLevel(IntEnum):
    """Each level forbids all that the ones before it do.

    That is true of repeatable read because histories have no predicates: it is serializable here.
    """

    READ_UNCOMMITTED = 0
    READ_COMMITTED = 1
    SNAPSHOT_ISOLATION = 2
    REPEATABLE_READ = 3
    SERIALIZABLE = 4
    STRICT_SERIALIZABLE = 5

    def __str__(self) -> str:
        return self.name.lower().replace("_", " ")

    @property
    def option(self) -> str:
        """Its name on the command line."""
        return str(self).replace(" ", "-")


LEVELS = {level.option: level for level in IsolationLevel}


def level_named(name: str) -> IsolationLevel:
    """The level of a name, whose words may also be joined as in SQL. Raises UsageError."""
    level = LEVELS.get(name.lower().replace(" ", "-").replace("_", "-"))
    if level is None:
        raise unknown("isolation level", name, LEVELS)
    return level


_EVERY, _COMMITTED = IsolationLevel.READ_UNCOMMITTED, IsolationLevel.READ_COMMITTED
_SNAPSHOT, _REPEATABLE = IsolationLevel.SNAPSHOT_ISOLATION, IsolationLevel.REPEATABLE_READ


class AnomalyKind(Enum):
    """The name, the weakest level that forbids it, and the meaning. The gravest come first."""

    GARBAGE = "garbage read", _EVERY, "a read of something that nobody wrote"
    DUPLICATE = "duplicate element", _EVERY, "one append has taken effect twice"
    INTERNAL = "internal", _EVERY, "a read contradicts its own transaction"
    INCOMPATIBLE = "incompatible order", _EVERY, "no one order of appends explains the reads"
    G0 = "G0", _EVERY, "a cycle of write-write dependencies"
    G1A = "G1a", _COMMITTED, "a read of what a failed transaction wrote"
    G1B = "G1b", _COMMITTED, "a read from the middle of another transaction"
    G1C = "G1c", _COMMITTED, "a cycle in which transactions see each other's writes"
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
        self.label, self.level, self.meaning = label, level, meaning
