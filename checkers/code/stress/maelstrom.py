"""Nodes that speak Maelstrom's protocol: JSON lines on stdin and stdout, which a router carries.

The nodes are `n0`, `n1` and `n2`, and `--set first_node=1` counts them from `n1`. Each gets `init`,
and for `broadcast` a grid as its `topology`. They can use the services `lin-kv`, `lin-tso`,
`seq-kv` and `lww-kv`. Crashes and duplicates happen only if `--faults` names them.
"""

from __future__ import annotations

import asyncio
import json
import math
import os
import shlex
import shutil
import subprocess
from collections import deque
from collections.abc import Callable, Coroutine, Sequence
from contextlib import ExitStack, nullcontext
from functools import partial
from itertools import count
from pathlib import Path
from typing import IO, Any

from quorate.support.errors import UsageError
from quorate.support.omissions import Omission

from .calls import ClientCall, Refused, Workload
from .cluster import NodeProcess, ProcessCluster
from .links.network import FaultyNetwork
from .loopback import require_loopback_text
from .maelstrom_services import MISMATCH, NO_KEY, SERVICES, Body, MaelstromServices
from .processes import Stream
from .schedule import CLIENTS
from .target import NodeClient, NodeGroup, StressTarget
from .workloads import BroadcastWorkload

DEFINITE = (1, 10, 11, 12, 14, 20, 21, 22, 30)
"""The codes of errors after which an operation has not happened. All others say nothing."""

_ARGUMENTS = {
    "read": ("key",),
    "write": ("key", "value"),
    "cas": ("key", "from", "to"),
    "echo": ("echo",),
    "broadcast": ("message",),
    "add": ("delta",),
    "txn": ("txn",),
}
# No crashes or duplicates: Maelstrom promises its nodes that there are none.
_RATES = {
    "partition": 0.1,
    "one_way": 0.04,
    "pause": 0.04,
    "delay": 0.04,
    "loss": 0.02,
    "slow": 0.05,
}
_GREETER = "c0"
_MOST_BYTES = 1 << 24  # of a line, and of what waits for a node that does not read


def maelstrom_target(command: str, workload: type[Workload]) -> StressTarget:
    """The target for a command line, whose paths may be relative. Raises UsageError."""
    try:
        words = shlex.split(command)
    except ValueError as error:
        raise UsageError(f"--maelstrom {command}: {error}") from None
    require_loopback_text(command, "--maelstrom")
    if not words or not (program := shutil.which(words[0])):
        raise UsageError(f"--maelstrom: {' '.join(words[:1])!r} is not a program that can be run")
    name = Path(next(filter(os.path.isfile, reversed(words)), program)).stem
    nodes = NodeGroup("n", 3, lambda _: words, folder=Path.cwd(), first=0)
    operations = frozenset(_ARGUMENTS)
    return StressTarget(name, [nodes], workload, operations, None, _RATES, rate=100, lasts=3)


class MaelstromRouter(FaultyNetwork):
    """Carries messages between nodes, clients and services. Only those between nodes get lost."""

    def __init__(self, nodes: Sequence[str], seed: int, complain: Callable[[str], None]) -> None:
        super().__init__(seed)
        self._nodes = nodes
        self._complain = complain
        self._inputs: dict[str, asyncio.WriteTransport] = {}
        self._readers: dict[str, asyncio.StreamReader] = {}  # asyncio holds them only weakly
        self._waiting: dict[tuple[str, int], asyncio.Future[Body]] = {}
        self._early = {node: deque[bytes](maxlen=1000) for node in nodes}
        self.ready: set[str] = set()
        self._numbers = count(1)
        self.services = MaelstromServices(self._random, self.loop.time)
        self.counts_from_one = False
        """True once a node has written to the one that would be the last if `n1` were the first."""

    async def serve(
        self,
        node: str,
        stdin: IO[bytes],
        stdout: IO[bytes],
        greet: Callable[[], Coroutine[Any, Any, None]],
    ) -> None:
        """Greet a process before anything else reaches it, and carry its messages until it ends."""
        with stdin, stdout, ExitStack() as stack:
            lines = asyncio.StreamReader(_MOST_BYTES)
            line = b""
            protocol = asyncio.StreamReaderProtocol(lines)
            stack.callback((await self.loop.connect_read_pipe(lambda: protocol, stdout))[0].close)
            pipe = (await self.loop.connect_write_pipe(asyncio.Protocol, stdin))[0]
            stack.callback(lambda: None if pipe.is_closing() else pipe.abort())
            self._inputs[node] = pipe
            self._readers[node] = lines
            self.ready.discard(node)
            stack.callback(asyncio.create_task(greet()).cancel)
            try:
                while (line := await lines.readline()).endswith(b"\n"):
                    if line.strip():
                        self._send(node, _message(line))
            except (ValueError, RecursionError) as error:
                text = line[:200].decode(errors="replace").strip()
                self._complain(f"{node} printed what is no message ({error}): {text}")

    async def ask(
        self, client: str, node: str, body: Body, timeout: float | None, *, is_last: bool = False
    ) -> Body:
        """Send a request, and wait for the reply. Raises TimeoutError."""
        number = next(self._numbers)
        self._waiting[client, number] = reply = self.loop.create_future()
        try:
            self._send(CLIENTS, {"src": client, "dest": node, "body": {**body, "msg_id": number}})
            with self.services.holding_back(node) if is_last else nullcontext():
                return await asyncio.wait_for(reply, timeout)
        finally:
            del self._waiting[client, number]

    def _send(self, sender: str, message: Body) -> None:
        """A node may pass a message on with another's `src`, so the sender decides on the link."""
        link = sender, message["dest"] if message["dest"] in self._nodes else CLIENTS
        if self.is_held(link):
            return
        for delay in self.arrivals(link):
            if delay:
                self.loop.call_later(delay, self._deliver, message)
            else:
                self._deliver(message)

    def _deliver(self, message: Body) -> None:
        to = message["dest"]
        body = message["body"]
        if to in self._nodes:
            line = f"{json.dumps({**message, 'id': next(self._numbers)})}\n".encode()
            if to not in self.ready and message["src"] not in (_GREETER, *SERVICES):
                self._early[to].append(line)
            else:
                self._write(to, line)
        elif to == f"n{len(self._nodes)}":
            self.counts_from_one = True
        elif type(number := body.get("in_reply_to")) is int:
            if (reply := self._waiting.get((to, number))) and not reply.done():
                reply.set_result(body)
        elif ("msg_id" in body or to in SERVICES) and message["src"] in self._nodes:
            answer = self.services.answer(to, message["src"], body)
            answer["in_reply_to"] = body.get("msg_id")
            self._send(CLIENTS, {"src": to, "dest": message["src"], "body": answer})

    def open(self, node: str) -> None:
        """Give a node that has been greeted the messages that came before."""
        self.ready.add(node)
        while self._early[node]:
            self._write(node, self._early[node].popleft())

    def _write(self, node: str, line: bytes) -> None:
        pipe = self._inputs[node]
        if not pipe.is_closing() and pipe.get_write_buffer_size() < _MOST_BYTES:
            pipe.write(line)


def _message(line: bytes) -> Body:
    found = json.loads(line)
    form = {"src": str, "dest": str, "body": dict}
    if type(found) is not dict or any(type(found.get(key)) is not form[key] for key in form):
        raise ValueError("it needs src, dest and body; logs belong on stderr")
    return found


class NodesCountFromOne(UsageError):
    """The nodes' program has names written in it, and takes `n1` for the first."""


class IndeterminateOutcome(Exception):
    """An error after which the operation may have happened."""


class _MaelstromClient:
    """A client of one node."""

    def __init__(
        self, router: MaelstromRouter, number: int, node: str, target: StressTarget
    ) -> None:
        is_last = number >= target.clients
        self._router = router
        self._ask = partial(
            router.ask, f"c{number + 1}", node, timeout=target.timeout, is_last=is_last
        )
        read = "messages" if issubclass(target.workload, BroadcastWorkload) else "value"
        self._results = {"read": read, "echo": "echo", "txn": "txn"}

    def perform(self, call: ClientCall) -> Any:
        names = _ARGUMENTS[call.f]
        body = {"type": call.f, **dict(zip(names, call.arguments, strict=False))}
        reply = self._router.run(self._ask(body))
        if reply.get("type") == "error":
            if reply.get("code") == NO_KEY and call.f == "read" and call.key is not None:
                return None
            if reply.get("code") in (NO_KEY, MISMATCH) and call.f == "cas":
                return False
            definite = type(reply.get("code")) is int and reply["code"] in DEFINITE
            said = f"error {reply.get('code')} {reply.get('text') or ''}".strip()
            raise (Refused if definite else IndeterminateOutcome)(said)
        field = self._results.get(call.f)
        if reply.get("type") != f"{call.f}_ok" or (field and field not in reply):
            raise ValueError(f"not a reply to {call.f}: it has the type {reply.get('type')}")
        return reply[field] if field else call.f == "cas" or None

    def close(self) -> None:
        pass


class MaelstromCluster(ProcessCluster):
    """Nodes that are up once they have answered `init`, and `topology` where there is one."""

    network: MaelstromRouter

    def __init__(self, target: StressTarget, logs: Path, stack: ExitStack, seed: int) -> None:
        self.network = MaelstromRouter(
            target.nodes, seed, lambda text: setattr(self, "problem", text)
        )
        stack.callback(self.network.close)
        super().__init__(target, logs, stack)

    def connect(self, node: NodeProcess, client: int) -> NodeClient:
        """A client whose messages the router carries."""
        return _MaelstromClient(self.network, client, node.place.name, self.target)

    def poll(self) -> list[tuple[NodeProcess, int]]:
        """Also raises NodesCountFromOne."""
        if self.network.counts_from_one:
            names = self.target.nodes
            raise NodesCountFromOne(f"there is no n{len(names)}: the last node is {names[-1]}")
        return super().poll()

    def doubts(self) -> list[Omission]:
        """Those of the services."""
        return self.network.services.doubts()

    def _serves(self, node: NodeProcess) -> bool:
        return node.place.name in self.network.ready

    def _launch(self, node: NodeProcess, pipe: Stream | None = None) -> None:
        self.network.ready.discard(node.place.name)
        super()._launch(node, subprocess.PIPE)
        process: Any = node.tree
        greet = partial(self._greet, node.place.name)
        life = self.network.serve(node.place.name, process.stdin, process.stdout, greet)
        asyncio.run_coroutine_threadsafe(life, self.network.loop)

    async def _greet(self, name: str) -> None:
        names = self.target.nodes
        bodies: list[Body] = [{"type": "init", "node_id": name, "node_ids": names}]
        if issubclass(self.target.workload, BroadcastWorkload):
            bodies.append({"type": "topology", "topology": grid(names)})
        for body in bodies:
            reply = await self.network.ask(_GREETER, name, body, None)
            if reply.get("type") != f"{body['type']}_ok":
                self.problem = f"{name} answered {body['type']} with {reply!r:.200}"
        self.network.open(name)


def grid(nodes: Sequence[str]) -> dict[str, list[str]]:
    """The neighbours of each node in a square, which is Maelstrom's usual topology."""
    side = math.ceil(math.sqrt(len(nodes)))
    places = {name: divmod(at, side) for at, name in enumerate(nodes)}
    return {a: [b for b in nodes if math.dist(places[a], places[b]) == 1] for a in nodes}
