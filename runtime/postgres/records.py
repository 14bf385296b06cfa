"""The names of transactions, and what a node's log says about them."""

from __future__ import annotations

import re
from enum import Enum
from typing import NamedTuple

import msgspec

MOST_PARTICIPANTS = 16
"""Their logs are named in an identifier, of which PostgreSQL keeps 199 bytes."""
OWN = "postgres"
"""The part of a node's log that holds its `LogIdentity`."""

_LOG = "[0-9a-f]{8}"
_NAME = rf"([0-9a-f]{{16}}):({_LOG}):({_LOG}(?:\.{_LOG})*)"


class CommitStage(Enum):
    """The meaning of a core's last record of a transaction, in any of the protocols."""

    BEGUN = "Begun"
    """The coordinator collects votes. If it crashes now, the transaction aborts."""
    PREPARED = "Prepared"
    """The transaction may commit without another word from this core."""
    COMMITTED = "Committed"
    ABORTED = "Aborted"

    @property
    def is_final(self) -> bool:
        """True for a decision."""
        return self in (CommitStage.COMMITTED, CommitStage.ABORTED)


class LogIdentity(msgspec.Struct, frozen=True):
    """A log, and the node and database that it belongs to. The last such record counts."""

    log: str
    """Random, so that an empty folder is never taken for the log that knows nothing."""
    node: str
    protocol: str
    variant: str
    coordinator: str
    """The part of the core that coordinates."""
    database: str | None = None
    version: int = 1


class TransactionName(NamedTuple):
    """A transaction's name. It lists the logs that together know its outcome."""

    work: str
    coordinator: str
    participants: tuple[str, ...]

    def __str__(self) -> str:
        """The name that the cores use."""
        return f"{self.work}:{self.coordinator}:{'.'.join(self.participants)}"

    @property
    def logs(self) -> set[str]:
        """The logs of the coordinator and the participants."""
        return {self.coordinator, *self.participants}

    def gid(self, log: str) -> str:
        """The identifier of a participant's prepared transaction."""
        return f"quorate:{log}:{self}"

    @classmethod
    def parse(cls, text: str) -> TransactionName | None:
        """The inverse of `str`."""
        found = re.fullmatch(_NAME, text)
        return cls(found[1], found[2], tuple(found[3].split("."))) if found else None

    @classmethod
    def of_gid(cls, gid: str) -> TransactionName | None:
        """The inverse of `gid`; None for the transaction of another program."""
        found = re.fullmatch(rf"quorate:{_LOG}:(.*)", gid)
        return cls.parse(found[1]) if found else None
