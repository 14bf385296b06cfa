"""Raft's error for a request that needs the leader."""

from ..contract import NotLeaderError

__all__ = ["NotLeaderError"]
