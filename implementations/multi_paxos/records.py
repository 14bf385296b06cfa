"""Records of a replica's log, and their durable form."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TypeAlias

from quorate.runtime.contract import JsonCodec

from ..paxos.messages import Ballot
from .messages import Value


@dataclass(frozen=True)
class PromiseRecord:
    """I take part in nothing below this ballot. A candidate's own ballot is promised too."""

    ballot: Ballot

    @property
    def key(self) -> str:
        """The record's key in the log."""
        return "promise"


@dataclass(frozen=True)
class VoteRecord:
    """I have accepted this value in this slot; the ballot is promised with it."""

    slot: int
    ballot: Ballot
    value: Value

    @property
    def key(self) -> str:
        """The record's key in the log."""
        return f"slot {self.slot}"


@dataclass(frozen=True)
class ChosenRecord:
    """A value is chosen. Losing the record costs a question to the others, nothing else."""

    slot: int
    value: Value

    @property
    def key(self) -> str:
        """The record's key in the log."""
        return f"slot {self.slot}"


@dataclass(frozen=True)
class CheckpointRecord:
    """The application's state after `slot`, and all else that entries up to there said."""

    slot: int
    state: str
    sessions: tuple[tuple[str, int], ...]
    max_bal: Ballot | None

    @property
    def key(self) -> str:
        """The record's key in the log."""
        return f"checkpoint {self.slot}"


@dataclass(frozen=True)
class VotingRecord:
    """Marks a replica as non-voting after it lost its disk, and its promises with it."""

    voting: bool

    @property
    def key(self) -> str:
        """The record's key in the log."""
        return "voting"


Record: TypeAlias = PromiseRecord | VoteRecord | ChosenRecord | CheckpointRecord | VotingRecord

_KINDS: dict[str, type[Record]] = {
    "promise": PromiseRecord,
    "vote": VoteRecord,
    "chosen": ChosenRecord,
    "checkpoint": CheckpointRecord,
    "voting": VotingRecord,
}
CODEC = JsonCodec(_KINDS, key=lambda record: record.key)
encode = CODEC.encode
decode = CODEC.decode
persist = CODEC.persist
load = CODEC.load
