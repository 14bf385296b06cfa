"""The error that Raft adds to those of the contract."""

from ..contract import LocalError


class NotLeaderError(LocalError):
    """The request needs the leader. `leader` names it, if this server knows it."""

    def __init__(self, leader: str | None) -> None:
        super().__init__(f"not the leader; it is {leader!r}" if leader else "no leader is known")
        self.leader = leader
