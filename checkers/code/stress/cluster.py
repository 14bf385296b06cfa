"""The processes of a target, and the faults that strike them."""

from __future__ import annotations

import socket
import subprocess
from collections import Counter
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from random import Random
from shutil import chown
from typing import Any

from quorate.support.errors import UsageError
from quorate.support.omissions import Omission
from quorate.support.programs import scratch_folder
from quorate.support.system import tcp_sockets, udp_sockets

from .calls import HOST, Endpoint
from .links.network import UNKNOWN, FaultyNetwork
from .links.proxies import FaultProxyNetwork, free_port
from .loopback import require_loopback_text
from .processes import (
    RUN_VARIABLE,
    ProcessTree,
    SocketOwners,
    Stream,
    datagram_socket,
    socket_between,
)
from .schedule import CLIENTS, ScheduledFault
from .target import NodeClient, NodeGroup, StressTarget
from .templates import NodeClusterView
from .torn_writes import TornWrite, stamps

_LAST_LINES = 20  # enough for an error above its stack


@dataclass(eq=False)
class NodeProcess:
    """A node through all its restarts."""

    group: NodeGroup
    place: NodeClusterView
    log: Path
    command: Sequence[str] = ()
    tree: ProcessTree | None = None
    up: bool = False
    """True from the moment at which it serves until it is killed."""

    def last_words(self) -> str:
        """The end of what it has printed, and the file that has all."""
        with self.log.open("rb") as stream:
            stream.seek(max(0, self.log.stat().st_size - (1 << 16)))
            lines = stream.read().decode(errors="replace").strip().splitlines()
        shown = [one if len(one) <= 200 else f"{one[:200]}..." for one in lines[-_LAST_LINES:]]
        if shown != lines:
            shown.append(f"(all is in {self.log})")
        return "".join(f"\n    {line}" for line in shown)


class ProcessCluster:
    """Nodes with their folders. Subclasses link them. Only `connect` is for other threads."""

    network: FaultyNetwork

    def __init__(self, target: StressTarget, logs: Path, stack: ExitStack) -> None:
        """Start nothing yet. When `stack` unwinds, processes and data are gone."""
        self.target = target
        self._stack = stack
        self.nodes: dict[str, NodeProcess] = {}
        self.problem = ""
        """A breach of the rules by a node, after which the run cannot go on."""
        self.bypasses: set[tuple[str, str]] = set()
        """The pairs of nodes that were seen with a connection that no fault can cut."""
        self._udp_sightings = Counter[tuple[str, int, int]]()  # by node, port and inode
        self._holds = Counter[tuple[str, str]]()
        root = stack.enter_context(scratch_folder("quorate-stress-", variable=RUN_VARIABLE))
        places = list[NodeClusterView]()
        root.chmod(0o711)  # for nodes that run as another user
        values = {"here": str(target.folder), "target": target.name, **target.values}
        for group in target.groups:
            for index, name in enumerate(group.names, 1):
                ports = {one: self._port() for one in group.ports}
                (root / name).mkdir(0o700)
                where = name, group.name, index, root / name
                places.append(NodeClusterView(*where, ports, name, places, self._proxy, values))
                self.nodes[name] = NodeProcess(group, places[-1], logs / f"{name}.log")
        self.served = [one for one in self.nodes.values() if one.group is target.groups[0]]
        self.added: list[NodeProcess] = []
        """The nodes that were members for a part of the run."""

    def connect(self, node: NodeProcess, client: int) -> NodeClient:
        """A new client of a node."""
        raise NotImplementedError

    def doubts(self) -> list[Omission]:
        """The ways in which the nodes had it easier than they will elsewhere."""
        return []

    def _proxy(self, source: str | None, node: str, port: int) -> int:
        return port

    def _serves(self, node: NodeProcess) -> bool:
        raise NotImplementedError

    def _trees(self) -> dict[str, ProcessTree]:
        return {name: tree for name, node in self.nodes.items() if (tree := node.tree)}

    def _port(self) -> int:
        """A port that stays ours while its node is down: a stranger would give wrong answers."""
        held, datagrams = free_port()
        datagrams.close()  # Holding it would keep the node from binding it.
        self._stack.enter_context(held)
        return int(held.getsockname()[1])

    def start(self) -> None:
        """Write the files of all nodes, and then start them. Raises UsageError."""
        for node in self.nodes.values():
            _prepare(node)
        self._stack.callback(self.stop)
        for node in self.nodes.values():
            self._launch(node)

    def stop(self) -> None:
        """Kill all nodes."""
        self._kill([*self.nodes.values()])

    def poll(self) -> list[tuple[NodeProcess, int]]:
        """Note the nodes that have come up. Return those that have ended, with their status."""
        ended = []
        for node in self.nodes.values():
            if node.tree and (status := node.tree.poll()) is not None:
                self._kill([node])
                ended.append((node, status if status >= 0 else 128 - status))  # as a shell says it
            elif node.tree and not node.up and not self._holds["pause", node.place.name]:
                node.up = self._serves(node)
        return ended

    def restart(self) -> None:
        """Start the nodes that are down although no fault holds them."""
        for name, node in self.nodes.items():
            if node.tree is None and not self._holds["crash", name]:
                self._launch(node)

    def usage(self, node: NodeProcess) -> tuple[int | None, int]:
        """The bytes of a node in memory, if it is up, and on disk without its event logs."""
        data = node.place.data
        events = self.target.events
        logs = {*data.glob(events.files)} if events else set()
        disk = sum(size for file, (_, size, _) in stamps(data).items() if file not in logs)
        return node.tree.memory() if node.tree and node.up else None, disk

    def find_bypasses(self) -> None:
        """Note the nodes that hold the two ends of one connection now, and their UDP sockets."""
        trees = self._trees()
        owners = {inode: name for name, tree in trees.items() for inode in tree.sockets()}
        ends = {(own, far): owners[x] for own, far, x in tcp_sockets() if x in owners}
        pairs = ((name, ends.get((far, own), name)) for (own, far), name in ends.items())
        self.bypasses.update((one, other) for one, other in pairs if one < other)
        sockets = [(own, far, inode) for own, far, inode in udp_sockets() if inode in owners]
        bound = {own: owners[inode] for own, _, inode in sockets}
        for own, far, inode in sockets:
            name = owners[inode]
            if not far:
                self._udp_sightings[name, own, inode] += 1
            elif (peer := bound.get(far, name)) != name:
                self.bypasses.add((min(name, peer), max(name, peer)))

    def unlinked_udp_ports(self) -> dict[str, int]:
        """For some nodes, a lasting UDP port at which their peers may reach them past the links."""
        return {}

    def begin(self, fault: ScheduledFault) -> bool:
        """Inject a fault. True if it has torn a write."""
        nodes = [self.nodes[name] for name in fault.nodes]
        if fault.kind in ("crash", "outage", "pause") and any(one.tree for one in nodes):
            self.network.struck.add(fault)
        if fault.kind in ("crash", "outage"):
            self._holds.update(("crash", name) for name in fault.nodes)
            self._kill(nodes)
        elif fault.kind == "pause":
            self._holds.update(("pause", name) for name in fault.nodes)
            if nodes[0].tree:
                nodes[0].tree.pause()
        else:
            self.network.run(self.network.switch(fault, on=True))
        return False

    def end(self, fault: ScheduledFault) -> None:
        """Take a fault back."""
        if fault.kind in ("crash", "outage"):
            self._holds.subtract(("crash", name) for name in fault.nodes)
            self.restart()
        elif fault.kind == "pause":
            self._holds.subtract(("pause", name) for name in fault.nodes)
            if tree := self.nodes[fault.nodes[0]].tree:
                tree.resume()
        else:
            self.network.run(self.network.switch(fault, on=False))

    def _launch(self, node: NodeProcess, pipe: Stream | None = None) -> None:
        with node.log.open("ab") as log:
            node.tree = ProcessTree(
                node.command,
                source=pipe or subprocess.DEVNULL,
                output=pipe or log,
                errors=log,
                folder=node.group.folder or node.place.data,
                environment={k: node.place.fill(v) for k, v in node.group.environment.items()},
                user=node.group.user,
            )

    def _kill(self, nodes: Sequence[NodeProcess]) -> None:
        trees = [node.tree for node in nodes if node.tree]
        for tree in trees:
            tree.kill()
        for node in nodes:
            node.up = False
        for tree in trees:
            tree.wait()
        for node in nodes:  # Until now, the proxies must not take its sockets for a client's.
            node.tree = None


def _prepare(node: NodeProcess) -> None:
    group = node.group
    place = node.place
    for name, template in group.files.items():
        require_loopback_text(text := place.fill(template), f"{place.name}: {name}")
        (place.data / name).parent.mkdir(parents=True, exist_ok=True)
        (place.data / name).write_text(text, encoding="utf-8")
    try:
        given = group.command
        node.command = [*map(str, given(place) if callable(given) else place.arguments(given))]
        node.command += map(str, group.more(place) if group.more else ())
    except UsageError:
        raise
    except Exception as error:
        raise UsageError(f"{place.name}: no command: {type(error).__name__}: {error}") from error
    for word in (*node.command, *map(place.fill, group.environment.values())):
        require_loopback_text(word, place.name)
    if not node.command or "\0" in "".join(node.command):
        raise UsageError(f"{place.name}: {node.command} is no command")
    for path in (place.data, *place.data.rglob("*")) if group.user else ():
        try:
            chown(path, group.user)
        except PermissionError:  # Only root changes its user.
            break
        except LookupError as error:
            raise UsageError(f"{place.name}: {error}") from None


class TcpCluster(ProcessCluster):
    """Nodes that listen on ports, for TCP or UDP."""

    network: FaultProxyNetwork

    def __init__(self, target: StressTarget, logs: Path, stack: ExitStack, seed: int = 0) -> None:
        caller = partial(self._user, socket_between)
        sender = partial(self._user, datagram_socket)
        self.network = FaultProxyNetwork(caller, sender, seed)
        self._owners = SocketOwners(self._trees)
        stack.callback(self.network.close)
        super().__init__(target, logs, stack)
        self._memories: dict[int, dict[str, Any]] = {}
        self._doors = {
            name: {key: self._proxy(CLIENTS, name, port) for key, port in one.place.ports.items()}
            for name, one in self.nodes.items()
        }

    def connect(self, node: NodeProcess, client: int) -> NodeClient:
        """A new client, whose ports lead through proxies."""
        routes = {
            port: self._doors[name][key]
            for name, one in self.nodes.items()
            for key, port in one.place.ports.items()
        }
        routes |= {proxy: routes[port] for proxy, port in self.network.destinations().items()}
        name = node.place.name
        target = self.target
        memory = self._memories.setdefault(client, {})
        own = name, self._doors[name], target.timeout, client
        assert target.connect
        return target.connect(Endpoint(*own, self._doors, routes, target.parameters, memory))

    def begin(self, fault: ScheduledFault) -> bool:
        """Also reset connections, and tear writes."""
        if fault.kind == "reset" and self.network.run(self.network.reset(fault.nodes[0])):
            self.network.struck.add(fault)
        if not fault.torn:
            return super().begin(fault)
        node = self.nodes[fault.nodes[0]]
        random = Random(fault.number)
        tree = node.tree
        group = node.group
        data = node.place.data
        if not (group.torn and tree and node.up):
            return super().begin(fault)
        if group.tear:
            super().begin(fault)
            file = next(data.glob(group.torn), None)
            return file is not None and group.tear(file, random) is not False
        tree.pause()
        self.network.run(self.network.silence(node.place.name))
        tear = TornWrite(data, group.torn)
        tree.resume()
        tear.wait()
        super().begin(fault)
        return tear.apply(random)

    def unlinked_udp_ports(self) -> dict[str, int]:
        """The ports that no relayed datagram has used, nor one of the same name elsewhere."""
        linked = self.network.datagrams.ports
        found = {}
        for (name, port, _), sightings in sorted(self._udp_sightings.items()):
            declared = {number: key for key, number in self.nodes[name].place.ports.items()}
            alike = {port}
            if key := declared.get(port):
                alike = {node.place.ports.get(key, port) for node in self.nodes.values()}
            if sightings > 1 and alike.isdisjoint(linked):
                found[name] = port
        return found

    def _proxy(self, source: str | None, node: str, port: int) -> int:
        return self.network.port(source, node, port)

    def _user(self, find_socket: Callable[..., int], *ports: int) -> str | None:
        """The end of a link at a shared address. Its socket may close during the search."""
        if not (inode := find_socket(*ports)):
            return UNKNOWN
        if owner := self._owners.owner(inode):
            return owner
        if find_socket(*ports):
            self._owners.find_processes()
        return self._owners.owner(inode) or (None if find_socket(*ports) else UNKNOWN)

    def _serves(self, node: NodeProcess) -> bool:
        port = node.place.ports[node.group.ports[0]]
        with socket.socket() as probe:
            probe.settimeout(0.1)
            if not probe.connect_ex((HOST, port)):
                return True
        inode = datagram_socket(port)
        return bool(inode and node.tree and inode in node.tree.sockets())

    def _launch(self, node: NodeProcess, pipe: Stream | None = None) -> None:
        self.network.run(self.network.revive(node.place.name))
        super()._launch(node)

    def _kill(self, nodes: Sequence[NodeProcess]) -> None:
        # An answer that ends with its connection must not look complete when the node dies in it.
        for node in nodes:
            self.network.run(self.network.silence(node.place.name))
        super()._kill(nodes)
        for node in nodes:
            self.network.run(self.network.bury(node.place.name))
