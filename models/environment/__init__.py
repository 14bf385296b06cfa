"""Mixins that model a protocol's environment: networks, crashes, timers and partitions."""

from .crashes import CrashRestart
from .networks import BoundedNetwork, Copy, CountingNetwork, FifoNetwork, UnorderedNetwork
from .partitions import Partitions
from .timers import Timers

__all__ = [
    "BoundedNetwork",
    "Copy",
    "CountingNetwork",
    "CrashRestart",
    "FifoNetwork",
    "Partitions",
    "Timers",
    "UnorderedNetwork",
]
