"""Raft's error for a request that needs the leader."""

from quorate.runtime.contract import LocalError as LocalError
from quorate.runtime.contract import NotLeaderError as NotLeaderError
