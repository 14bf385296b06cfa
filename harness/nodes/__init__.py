"""Nodes that run freely, while Quorate owns their network, their timers and their crashes.

Every way to attach them gives a `NodeSystem` of `events.py`. `run.py` takes the steps of a schedule
on its cluster, and `simulator.py` chooses such steps at random. Nothing here judges a state.
"""

from .base import ClientRequest, FreeNode
from .plain import PlainNode
from .reports import Compacted, NotDurable

__all__ = ["ClientRequest", "Compacted", "FreeNode", "NotDurable", "PlainNode"]
