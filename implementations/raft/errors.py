"""Raft's error for a request that needs the leader."""

from ..contract import LocalError as LocalError
from ..contract import NotLeaderError as NotLeaderError
