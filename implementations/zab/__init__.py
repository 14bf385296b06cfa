"""Zab, sans-IO: atomic broadcast from a primary to its backups.

`ZabServer` is a complete member of an ensemble. `ZabReplica` and `ZabElection` are its parts, for
a driver with its own connections and time-outs. The log grows until the application compacts it.
"""

from . import flaws as flaws
from .disk import load, persist
from .election import Look, ZabElection
from .events import (
    Broadcast,
    BusyError,
    Close,
    Compact,
    Connect,
    Connected,
    Deliver,
    Disconnected,
    Elected,
    Ready,
    Restore,
    StepDown,
    ZabTimer,
)
from .messages import Snapshot, Transaction, Zxid
from .options import ZabFlaw, ZabOptions
from .replica import ZabPhase, ZabReplica
from .server import LogLost, Rejected, ZabServer

__all__ = [
    "Broadcast",
    "BusyError",
    "Close",
    "Compact",
    "Connect",
    "Connected",
    "Deliver",
    "Disconnected",
    "Elected",
    "ZabElection",
    "ZabFlaw",
    "LogLost",
    "Look",
    "ZabOptions",
    "ZabPhase",
    "Ready",
    "Rejected",
    "ZabReplica",
    "Restore",
    "ZabServer",
    "Snapshot",
    "StepDown",
    "ZabTimer",
    "Transaction",
    "Zxid",
    "load",
    "persist",
]
