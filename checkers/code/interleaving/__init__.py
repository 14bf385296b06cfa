"""Runs an asyncio program under many schedules, and shrinks the first that fails.

`search` hands out seeds, `strategies` turns a seed into delays and faults, `running` makes one run
on the loop of `harness/event_loop`, and `timeline` records it for people.
"""

from .result import Interleaving
from .search import interleave

__all__ = ["Interleaving", "interleave"]
