"""Locks as sans-IO cores on `runtime.contract`.

Chubby: a `LockClient` talks to a `LockMaster`, which runs alone or within each `LockReplica` of a
Raft cluster. A `FileServer` checks the tokens of writes. The modules `service` and `distributed`
have the cores of the two simpler locks.

Network: messages may be lost, duplicated, reordered and delayed without limit; they are not forged.
Clocks: clients, masters and replicas need `Clock` before every other event. It must go on while a
process is suspended, and keep to `LockOptions.drift`. Fencing holds whatever the clocks do.
"""

from . import flaws as flaws  # registers the flawed variants
from .application import Acquired, Connect, Lock, Put, Status, Unlock
from .client import LockClient
from .files import FileServer, Written
from .master import LockMaster
from .options import LockOptions
from .replica import LockReplica

__all__ = [
    "Acquired",
    "LockClient",
    "Connect",
    "FileServer",
    "Lock",
    "LockMaster",
    "LockOptions",
    "Put",
    "LockReplica",
    "Status",
    "Unlock",
    "Written",
]
