"""Nodes in Python that do no input or output themselves, and are called for each event."""

from __future__ import annotations

import random
from collections.abc import Mapping
from copy import deepcopy
from typing import Any

from ...support.errors import UsageError
from ..user_errors import error_line
from .base import ClientRequest, FreeNode, introduce
from .events import TICK, ClusterSetup, EventKind, NodeEvent, NodeSystem, Outgoing, Reaction


class PlainNode(FreeNode):
    """A node that gets its messages and time-outs as calls, and sends with `send`."""

    now: float
    """The node's clock, in milliseconds."""
    stored: Any
    """The value that an earlier life of this node has last given to `store`, or None."""
    _cluster: PlainCluster

    def receive(self, sender: str, message: Any) -> None:
        """Hand a message to the node."""
        raise NotImplementedError

    def tick(self) -> None:
        """Let one tick pass, with the option `tick`."""
        raise NotImplementedError

    def timeout(self, timer: str) -> None:
        """Tell the node that a timer has fired."""
        raise NotImplementedError

    def disconnected(self, peer: str) -> None:
        """Tell the node that its connection to a peer has broken, with the option `connections`."""

    def send(self, to: str, message: object) -> None:
        """Send any object to the node with a name."""
        if self._cluster.passes_point():
            self._cluster.reaction.sent.append(Outgoing(to, deepcopy(message)))

    def set_timer(self, timer: str, milliseconds: float | None) -> None:
        """Start or restart a timer. None cancels it."""
        self._cluster.reaction.timers[timer] = milliseconds

    def store(self, value: object) -> None:
        """Replace the node's durable state. A crash can come between a `send` and this call."""
        if self._cluster.passes_point():
            self._cluster.disks[self.name] = deepcopy(value)

    @classmethod
    def system(cls) -> NodeSystem:
        """The system that runs nodes of this class. Quorate calls this."""
        return PlainSystem(cls)


class PlainSystem(NodeSystem):
    """The system of a subclass of `PlainNode`."""

    def __init__(self, node_class: type[PlainNode]) -> None:
        self._node_class = node_class

    def options(self) -> Mapping[str, object]:
        """See `NodeSystem`."""
        return self._node_class.options

    def open(self, setup: ClusterSetup) -> PlainCluster:
        """See `NodeSystem`."""
        return PlainCluster(self._node_class, setup)


class PlainCluster:
    """The nodes of one run. While it is open, the module `random` follows its seed."""

    def __init__(self, node_class: type[PlainNode], setup: ClusterSetup) -> None:
        self.reaction = Reaction()
        self.disks: dict[str, object] = {}
        self._node_class = node_class
        self._setup = setup
        self._nodes: dict[str, PlainNode] = {}
        self._last_point: int | None = None
        self._callers_random = random.getstate()
        random.seed(setup.seed)

    def passes_point(self) -> bool:
        """Count a write or a send. False if the node has crashed before it."""
        self.reaction.points += 1
        return self._last_point is None or self.reaction.points <= self._last_point

    def handle(self, event: NodeEvent) -> Reaction:
        """See `Cluster`."""
        reaction = self.reaction = Reaction()
        self._last_point = None if event.cut is None else event.cut.effects
        try:
            self._call(event)
        except (Exception, SystemExit) as error:  # noqa: BLE001 - the user's code raises anything
            reaction.panic = error_line(error)
            return reaction
        if event.cut is not None:
            reaction.answers.clear()
            return reaction
        try:
            reaction.state = deepcopy(self._nodes[event.node].state())
        except Exception as error:
            raise UsageError(f"`state` of {event.node} fails: {error_line(error)}") from error
        return reaction

    def _call(self, event: NodeEvent) -> None:
        if event.kind is EventKind.START:
            node = self._nodes[event.node] = self._node_class()
            introduce(node, event.node, self._setup)
            node.stored = deepcopy(self.disks.get(event.node))
            node._cluster = self
        node = self._nodes[event.node]
        node.now = event.now
        match event.kind:
            case EventKind.START:
                node.start()
            case EventKind.DELIVER:
                node.receive(event.peer, deepcopy(event.message))
            case EventKind.TIMEOUT if event.timer == TICK:
                node.tick()
            case EventKind.TIMEOUT:
                node.timeout(event.timer)
            case EventKind.REQUEST if event.request is not None:
                node.request(
                    ClientRequest(event.request, lambda x: self.reaction.answers.append(x))
                )
            case EventKind.DISCONNECT:
                node.disconnected(event.peer)

    def close(self) -> None:
        """See `Cluster`."""
        random.setstate(self._callers_random)
