"""Mixins that model a protocol's environment: networks, crashes, timers, locks and partitions.

In their signatures, `M` is the type of the messages, and `V` that of the values which `Views`
publishes. `N` is the class of the nodes, and is optional.
"""

from .connections import Connections
from .crashes import CrashRestart
from .detectors import FailureDetector
from .incarnations import Incarnation, Incarnations
from .leases import Leases
from .locks import Lock, Semaphore
from .networks import BoundedNetwork, Copy, CountingNetwork, FifoNetwork, UnorderedNetwork
from .partitions import Partitions
from .rings import HashRing, is_between
from .timers import Timers
from .views import Version, Views

__all__ = [
    "BoundedNetwork",
    "Connections",
    "Copy",
    "CountingNetwork",
    "CrashRestart",
    "FailureDetector",
    "FifoNetwork",
    "Incarnation",
    "Incarnations",
    "Leases",
    "Lock",
    "Partitions",
    "Semaphore",
    "Timers",
    "UnorderedNetwork",
    "HashRing",
    "Version",
    "Views",
    "is_between",
]
