"""Raft's error for a request that needs the leader."""

from ...runtime.contract import LocalError as LocalError
from ...runtime.contract import NotLeaderError as NotLeaderError
