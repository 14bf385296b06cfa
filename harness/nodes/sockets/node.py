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

    The sockets are in memory, and each node has a virtual clock. After an event, the node runs
    until all its tasks and threads wait. It may poll a socket, a queue, a lock or the clock without
    sleeping, but must not spin on a variable. `random` and `os.urandom` follow the run's seed.
    Datagrams can be lost, delayed and doubled. A TCP connection keeps its order, and can stall or
    be reset. The test ends with an error if a node uses gRPC, a subprocess, an address beyond
    loopback, or the server of `postgres_url` or `redis_url`.

    `start` runs in the node's main thread, and may return or serve for ever. Make it async if the
    code needs a running loop. Requests begin once `state` has returned a dict. An async `request`
    runs on the node's loop. A plain one runs on the main thread's loop if the node uses that, and
    otherwise in a thread of its own, where it may block.

    While a node runs, `folder` is the working directory of the whole process, so read a
    configuration file by its absolute path. The node also has its own folder for `tempfile`. If it
    writes, renames or removes a file elsewhere through `open`, `os` or `sqlite3`, the test ends
    with an error. Changes of permissions, owners and times are not stopped.

    A node can crash between two events, and before any send, write, rename, sync or SQLite commit.
    No `finally` block has an effect then. The crash loses Python's buffers and, unless `power_loss`
    is false, the latest changes that were not synced. Single writes through `mmap` or by a C
    library are not seen, so their loss is not tested.

    All nodes share one process, so state in globals or class attributes would leak between them and
    survive crashes. If a package has such state, set `options = {"reimport": ["myraft"]}`, and
    import it inside `start`.

    `request` may raise an exception such as "not the leader", which leaves the request unanswered.
    Python's errors for bugs, such as `AssertionError` and `TypeError`, are panics there too. So is
    such an error in a task or in a job of a thread pool, if nothing has asked for the result by the
    end of the event. For other exceptions the code has until the end of the run to ask, and the
    result otherwise has the doubt `stored_exception`. A `TimeoutError` or an error of a broken
    connection ends only its task or thread, unless `start` raises it.
    """

    address: tuple[str, int]
    """The host and the port at which this node is to listen. The next 99 ports are free too."""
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
