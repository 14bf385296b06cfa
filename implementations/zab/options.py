"""The settings of an ensemble."""

from __future__ import annotations

from collections.abc import Sized
from dataclasses import dataclass
from enum import Enum

from quorate.runtime.contract import LocalError


class ZabFlaw(Enum):
    """Known mistakes, named as in the specs."""

    EPOCH_BEFORE_HISTORY = "epoch_before_history"
    ACK_BEFORE_PERSIST = "ack_before_persist"
    ELECT_BY_ZXID_ONLY = "elect_by_zxid_only"
    ELECT_WITHOUT_COMPARISON = "elect_without_comparison"
    KEEP_DB_ACROSS_ELECTION = "keep_db_across_election"
    ACK_PROPOSAL_BEFORE_ACK_NEWLEADER = "ack_proposal_before_ack_newleader"
    SYNC_THREAD_SURVIVES_SHUTDOWN = "sync_thread_survives_shutdown"
    COMMIT_DURING_SYNC_NPE = "commit_during_sync_npe"
    DISCONTINUOUS_COMMITTED_LOG = "discontinuous_committed_log"
    PROPOSE_ONLY_TO_SYNCED = "propose_only_to_synced"
    VOTES_NOT_TOTALLY_ORDERED = "votes_not_totally_ordered"


@dataclass(frozen=True)
class ZabOptions:
    """Settings that all servers share."""

    members: tuple[str, ...]
    """The names of the servers. A later one wins a tie in the election."""
    diff: bool = True
    """Send only the missing part of a history, as ZooKeeper does; else all, as in the paper."""
    patience: int = 6
    """The ticks after which a silent connection closes, and a leader without a quorum gives up."""
    flaws: frozenset[ZabFlaw] = frozenset()
    max_outstanding: int | None = None
    """The proposals that may wait for a quorum or for the primary's disk; None for any number."""

    def __post_init__(self) -> None:
        """Raise LocalError for settings that cannot work."""
        if len(set(self.members)) < len(self.members):
            raise LocalError(f"a member is listed twice: {self.members}")
        if self.patience < 2:
            raise LocalError(f"patience={self.patience}: at least 2 ticks are needed")
        if self.max_outstanding is not None and self.max_outstanding < 1:
            raise LocalError(f"max_outstanding={self.max_outstanding}: allowed is None, or from 1")

    def is_quorum(self, servers: Sized) -> bool:
        """True for a majority of the members."""
        return 2 * len(servers) > len(self.members)

    def require_member(self, name: str, error: type[Exception] = LocalError) -> None:
        """Raise an error for a name that is no member's."""
        if name not in self.members:
            raise error(f"{name} is not one of {self.members}")
