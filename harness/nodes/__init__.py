"""Nodes that run freely, while Quorate owns their network, their timers and their crashes.

Every way to attach them gives a `NodeSystem` of `events.py`. `run.py` takes the steps of a schedule
on its cluster, and `simulator.py` chooses such steps at random. Nothing here judges a state.
"""

from typing import TYPE_CHECKING

from .base import ClientRequest, FreeNode
from .plain import PlainNode
from .reports import Compacted, NotDurable

if TYPE_CHECKING:
    from .sockets.node import SocketNode

__all__ = ["ClientRequest", "Compacted", "FreeNode", "NotDurable", "PlainNode", "SocketNode"]


def __getattr__(name: str) -> object:
    if name != "SocketNode":
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    from .sockets.node import SocketNode  # asyncio is slow to import.

    return SocketNode
