"""Locks as sans-IO cores on `runtime.contract`.

Chubby: a `Client` talks to a `Master`, which runs alone or within each `Replica` of a Raft cluster.
A `FileServer` checks the tokens of writes. The modules `service` and `distributed` have the cores
of the two simpler locks.

Network: messages may be lost, duplicated, reordered and delayed without limit; they are not forged.
Clocks: clients, masters and replicas need `Clock` before every other event. It must go on while a
process is suspended, and keep to `Options.drift`. Fencing holds whatever the clocks do.
"""

from . import flaws as flaws  # registers the flawed variants
from .application import Acquired, Connect, Lock, Put, Status, Unlock
from .client import Client
from .files import FileServer, Written
from .master import Master
from .options import Options
from .replica import Replica

__all__ = [
    "Acquired",
    "Client",
    "Connect",
    "FileServer",
    "Lock",
    "Master",
    "Options",
    "Put",
    "Replica",
    "Status",
    "Unlock",
    "Written",
]
