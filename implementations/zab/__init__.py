"""Zab, sans-IO: atomic broadcast from a primary to its backups.

`Server` is a complete member of an ensemble. `Replica` and `Election` are its parts, for a driver
that has connections and time-outs of its own. The log grows until the application compacts it.
"""

from . import flaws as flaws
from .disk import load, persist
from .election import Election, Look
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
    Timer,
)
from .messages import Snapshot, Transaction, Zxid
from .options import Flaw, Options
from .replica import Phase, Replica
from .server import LogLost, Rejected, Server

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
    "Election",
    "Flaw",
    "LogLost",
    "Look",
    "Options",
    "Phase",
    "Ready",
    "Rejected",
    "Replica",
    "Restore",
    "Server",
    "Snapshot",
    "StepDown",
    "Timer",
    "Transaction",
    "Zxid",
    "load",
    "persist",
]
