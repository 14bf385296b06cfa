"""The choices that make up a run of free nodes, as plain data.

Taking the same steps gives the same run. Any part of them is a run too, so a failure can be shrunk.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import NamedTuple

from ..simulation.steps import CrashPoint
from .events import EventKind, Request

Link = tuple[str, str]


class NodeStep(NamedTuple):
    """One choice, for a `node` whose clock then shows `at`. A TIMEOUT fires its earliest timer.

    `serial` is unique in a run, and stays when other steps are left out. A message from `peer` is
    known by its `origin`: the serial of the step that sent it, and its position among what that
    step sent on this link. With `again`, a copy stays on its way. A DISCONNECT breaks both ends.

    Work that the node begins takes up to `slow` milliseconds, or else ends within the step. Its end
    counts as a timer, so no step has the kind DONE. If `failing_write` is n, the node's nth write
    or sync from now on fails, in this step or a later one.
    """

    kind: EventKind
    node: str
    at: float = 0
    peer: str = ""
    origin: tuple[int, int] | None = None
    again: bool = False
    request: Request | None = None
    cut: CrashPoint | None = None
    serial: int = 0
    slow: float = 0
    failing_write: int = 0


@dataclass(frozen=True)
class NodeSchedule:
    """The steps of a cluster with a `seed`, after all its nodes have started.

    If it `settles`, a time without faults follows, in which the cluster has to make progress.
    The links that are `severed`, each from a sender to a receiver, stay cut in that time.
    """

    seed: int
    steps: tuple[NodeStep, ...]
    settles: bool = False
    orders_connections: bool = True
    """False for a schedule of a release in which `order` held only within each connection."""
    severed: tuple[Link, ...] = ()
