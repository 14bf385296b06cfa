"""Nodes that run freely, while Quorate owns their network, their timers and their crashes.

Every way to attach them gives a `NodeSystem` of `events.py`. `run.py` takes the steps of a schedule
on its cluster, and `simulator.py` chooses such steps at random. Nothing here judges a state.

A reaction can leave work under way, such as a write to the disk, and `run.py` keeps its end among
the timers. In a `SocketNode`, `sockets/work.py` makes such work by holding a thread. The monitor
skips the reports of a busy node, and `checkers/code/nodes/claims/half_done.py` confirms a broken
claim with those reports included.

A node is busy while it has such work, and from a failed write until its next crash. Pieces of work
can end in any order, and a crash drops them. The claims that read a busy node's variables wait, and
an action property that reads them is not judged on the steps that others take meanwhile. Its
messages and answers count at once, so it must not lose what it has acknowledged.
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
