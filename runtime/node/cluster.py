"""Starts the nodes of a cluster as processes on this machine."""

from __future__ import annotations

import json
import socket
import ssl
import subprocess
import sys
from collections.abc import Mapping, Sequence
from contextlib import ExitStack, closing, suppress
from dataclasses import dataclass
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from pathlib import Path
from typing import Any, Self

from quorate.support.programs import SupervisedProcess

_HOST = "127.0.0.1"
_GRACE = 12  # seconds for a node to answer its requests and hand over


@dataclass
class LocalNode:
    """A node's process. It stops by itself when this process ends, however that happens."""

    name: str
    data: Path
    port: int
    """The port for clients."""
    peer_port: int
    arguments: list[str]
    """The arguments of `quorate serve`."""
    process: SupervisedProcess | None = None
    context: ssl.SSLContext | None = None
    """The client's certificate, if the node runs with TLS."""

    @property
    def output(self) -> Path:
        """The file with what the node has printed."""
        return self.data / "output.txt"

    def start(self) -> None:
        """Start the process, or start it again after it has ended."""
        self.stop()
        self.data.mkdir(parents=True, exist_ok=True)
        command = [sys.executable, "-P", "-m", __package__, *self.arguments, "--tied"]
        with self.output.open("wb") as output:
            self.process = SupervisedProcess(
                command, stdin=subprocess.PIPE, stdout=output, stderr=output, grace=_GRACE
            )

    def ask_to_stop(self) -> None:
        """Begin a graceful shutdown."""
        if self.process is not None and self.process.stdin is not None:
            self.process.stdin.close()

    def stop(self) -> int | None:
        """End the process, by force if need be, and return its status."""
        if self.process is None:
            return None
        self.ask_to_stop()
        with suppress(subprocess.TimeoutExpired):
            self.process.wait(_GRACE)
        return self.process.stop()

    def request(
        self, method: str, path: str, body: object = None, timeout: float = 10
    ) -> tuple[int, Any]:
        """The status and JSON of an answer; 0 and None if there is none."""
        link = HTTPConnection(_HOST, self.port, timeout=timeout)
        if self.context is not None:
            link = HTTPSConnection(_HOST, self.port, timeout=timeout, context=self.context)
        try:
            with closing(link):
                link.request(method, path, None if body is None else json.dumps(body))
                answer = link.getresponse()
                return answer.status, json.loads(answer.read())
        except (OSError, ValueError, HTTPException):
            return 0, None


class LocalCluster:
    """Nodes on loopback, each with its folder in `data`. They run inside a `with` block."""

    def __init__(
        self,
        protocol: str,
        roles: Mapping[str, str | None],
        data: Path,
        options: Sequence[str] = (),
        first_port: int | None = None,
    ) -> None:
        """`roles` names the nodes, and all get the `options`. Ports are free ones by default."""
        ports = free_ports(2 * len(roles))
        peers = dict(zip(roles, ports, strict=False))
        self.nodes: list[LocalNode] = []
        for at, (name, role) in enumerate(roles.items()):
            port = ports[len(roles) + at] if first_port is None else first_port + at
            arguments = [protocol, "--node", name, "--data", str(data / name)]
            arguments += ["--http", f"{_HOST}:{port}", "--listen", f"{_HOST}:{peers[name]}"]
            for other in filter(name.__ne__, roles):
                arguments += ["--peer", f"{other}={_HOST}:{peers[other]}"]
            arguments += [*(["--role", role] if role else []), *options]
            self.nodes.append(LocalNode(name, data / name, port, peers[name], arguments))

    def __enter__(self) -> Self:
        """Start all nodes, without waiting for them."""
        with ExitStack() as failed:
            failed.push(self)
            for node in self.nodes:
                node.start()
            failed.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        """Stop all nodes."""
        for node in self.nodes:
            node.ask_to_stop()
        for node in self.nodes:
            node.stop()


def free_ports(count: int) -> list[int]:
    """Ports on loopback for servers that set SO_REUSEADDR, as nearly all do.

    Each is left in TIME_WAIT, so that for a minute the system picks it for nobody else.
    """
    with ExitStack() as stack:
        held = [stack.enter_context(socket.create_server((_HOST, 0))) for _ in range(count)]
        for one in held:
            with socket.create_connection(one.getsockname()):
                one.accept()[0].close()
        return [one.getsockname()[1] for one in held]
