"""The class that users extend, and the cluster of its nodes."""

from __future__ import annotations

import gc
import sys
import tempfile
import warnings
from collections.abc import Mapping
from contextlib import ExitStack
from pathlib import Path

from quorate.language.base.attributes import replaced
from quorate.support.system import memory_folder

from ...event_loop.intercepting import intercepting, number_newer_classes
from ..base import FreeNode, options_of, require_plain_methods
from ..events import ClusterSetup, EventKind, NodeEvent, NodeSystem, Reaction
from ..output import NodeOutput
from .imports import CompiledModules, PrivateModules, require_late_imports
from .life import NodeLife
from .network import ClusterNetwork


class SocketNode(FreeNode):
    """A node that runs unmodified, with its own TCP or UDP sockets, timers, threads and files.

    `start` and `request` may be async. `start` may return, or serve for ever.
    """

    address: tuple[str, int]
    """The host and the port at which this node is to listen."""
    addresses: Mapping[str, tuple[str, int]]
    """The addresses of all nodes, by name."""
    peer_addresses: list[tuple[str, int]]
    """The addresses of the `peers`."""
    folder: Path
    """The folder for this node's files. It is empty at first, and survives crashes."""

    @classmethod
    def system(cls) -> NodeSystem:
        """The system that runs nodes of this class. Quorate calls this."""
        return SocketSystem(cls)


class SocketSystem(NodeSystem):
    """The system of a subclass of `SocketNode`. It intercepts from its first run until `close`."""

    has_files = True
    is_traceable = True

    def __init__(self, node_class: type[SocketNode]) -> None:
        require_plain_methods(node_class, "state")
        self._node_class = node_class
        self._compiled: CompiledModules = {}
        self._interception: ExitStack | None = None
        self._unretrieved: set[str] = set()

    def options(self) -> Mapping[str, object]:
        """See `NodeSystem`."""
        return options_of(self._node_class)

    def open(self, setup: ClusterSetup) -> SocketCluster:
        """See `NodeSystem`."""
        require_late_imports(self._node_class, setup.options.reimport)
        if self._interception is None:
            self._interception = ExitStack()
            self._interception.enter_context(intercepting())
        return SocketCluster(self._node_class, setup, self._compiled, self._unretrieved)

    def unretrieved(self) -> frozenset[str]:
        """See `NodeSystem`."""
        return frozenset(self._unretrieved)

    def close(self) -> None:
        """See `NodeSystem`."""
        self._compiled.clear()
        self._unretrieved.clear()
        if self._interception is not None:
            self._interception.close()
            self._interception = None


class SocketCluster:
    """The nodes of one run. The garbage collector waits for its end, since finalizers act."""

    def __init__(
        self,
        node_class: type[SocketNode],
        setup: ClusterSetup,
        compiled: CompiledModules,
        unretrieved: set[str],
    ) -> None:
        self._node_class = node_class
        self._setup = setup
        self._compiled = compiled
        self._unretrieved = unretrieved
        self._folder = tempfile.TemporaryDirectory(prefix="quorate-nodes-", dir=memory_folder())
        self._network = ClusterNetwork(setup.nodes)
        self._lives: dict[str, list[NodeLife]] = {name: [] for name in setup.nodes}
        self._was_collecting = gc.isenabled()
        gc.disable()

    def handle(self, event: NodeEvent) -> Reaction:
        """See `Cluster`."""
        lives = self._lives[event.node]
        if event.kind is EventKind.START:
            life = NodeLife(
                node_class=self._node_class,
                name=event.node,
                restarts=len(lives),
                setup=self._setup,
                network=self._network,
                folder=Path(self._folder.name, event.node),
                modules=PrivateModules(self._setup.options.reimport, self._compiled),
            )
            lives.append(life)
        imported = len(sys.modules)
        reaction = lives[-1].handle(event)
        if len(sys.modules) > imported:
            number_newer_classes()
        return reaction

    def close(self) -> None:
        """See `Cluster`. Nodes end in mid-course, so their finalizers' complaints are dropped."""
        with ExitStack() as stack:
            if self._was_collecting:
                stack.callback(gc.enable)
            stack.enter_context(self._folder)
            stack.enter_context(warnings.catch_warnings(action="ignore"))
            stack.enter_context(replaced(sys, "unraisablehook", lambda _: None))
            stack.enter_context(NodeOutput(is_shown=False))
            self._end_lives()
            gc.collect(0)

    def _end_lives(self) -> None:
        for lives in self._lives.values():
            while lives:
                self._unretrieved.update(lives[-1].unretrieved)
                lives.pop().close()
        self._network.clear()
