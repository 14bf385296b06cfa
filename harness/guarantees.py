"""The network contract of a core."""

from __future__ import annotations

from enum import Enum


class NetworkGuarantee(Enum):
    """A guarantee that cores need of their network. The value names the faults that it excludes.

    A simulation keeps the guarantees that a vocabulary lists, and breaks all others.
    """

    ORDER = "messages that overtake others between the same two sites"
    NO_COPIES = "copies of messages"
    NO_LOSS = "lost messages and partitions"
    BOUNDED_DELAY = "messages that arrive after a time-out"
