"""Three etcd members on free loopback ports, and calls to their JSON gateway."""

from __future__ import annotations

import json
import subprocess
import time
from base64 import b64encode
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, closing, contextmanager, suppress
from dataclasses import dataclass
from http.client import HTTPConnection, HTTPException
from typing import Any

from quorate.runtime.node.cluster import free_ports
from quorate.support.limits import Deadline
from quorate.support.programs import SupervisedProcess, scratch_folder

HOST = "127.0.0.1"
PATIENCE = 40
"""The seconds after which a call or a wait fails."""


class EtcdError(Exception):
    """A call failed, or an experiment did not go as planned."""


def attempts(goal: str) -> Iterator[None]:
    """Yield until the caller leaves its loop. Raises EtcdError if that takes too long."""
    deadline = Deadline(PATIENCE)
    while not deadline.is_over:
        yield
        time.sleep(0.1)
    raise EtcdError(f"waited {PATIENCE} s for {goal}")


def coded(text: str) -> str:
    """A key or value as the gateway takes it."""
    return b64encode(text.encode()).decode()


def call(connection: HTTPConnection, path: str, **request: Any) -> Any:
    """Call the v3 API. Raises EtcdError unless it succeeds."""
    try:
        connection.request("POST", f"/v3/{path}", json.dumps(request))
        reply = json.loads(connection.getresponse().read())
    except (OSError, HTTPException, ValueError) as error:
        raise EtcdError(f"{path}: {error}") from error
    if "error" in reply or "code" in reply:
        raise EtcdError(f"{path}: {reply}")
    return reply


def arguments(name: str, client_port: int, peer_port: int, members: Mapping[str, int]) -> list[str]:
    """The options of a member. `members` has the port by which the others reach each."""
    urls = {one: f"http://{HOST}:{port}" for one, port in members.items()}
    return [
        f"--name={name}",
        f"--initial-cluster={','.join(f'{one}={url}' for one, url in urls.items())}",
        *(f"--{use}-client-urls=http://{HOST}:{client_port}" for use in ("listen", "advertise")),
        f"--listen-peer-urls=http://{HOST}:{peer_port}",
        f"--initial-advertise-peer-urls={urls[name]}",
    ]


@dataclass(frozen=True)
class EtcdMember:
    """A process of etcd, and its port for clients."""

    process: SupervisedProcess
    port: int

    def call(self, path: str, **request: Any) -> Any:
        """Call the v3 API. Raises EtcdError unless it succeeds."""
        with closing(HTTPConnection(HOST, self.port, timeout=PATIENCE)) as connection:
            return call(connection, path, **request)

    def leads(self) -> bool:
        """True if the member is up, and takes itself for the leader."""
        with suppress(EtcdError):
            if self.process.poll() is None:
                status = self.call("maintenance/status")
                return bool(status.get("leader") == status["header"]["member_id"])
        return False

    def kill(self) -> None:
        """End the process without warning."""
        self.process.stop()


def leader_of(members: list[EtcdMember]) -> EtcdMember:
    """Wait for a leader."""
    return next(one for _ in attempts("a leader") for one in members if one.leads())


@contextmanager
def cluster(program: str) -> Iterator[list[EtcdMember]]:
    """Start the members in a temporary folder, and stop them at the end."""
    ports = free_ports(6)
    peers = {f"m{at}": ports[3 + at] for at in range(3)}
    with scratch_folder("quorate-etcd-") as folder, ExitStack() as stack:
        members = []
        for at in range(3):
            command = [program, *arguments(f"m{at}", ports[at], ports[3 + at], peers)]
            # An inherited ETCD_DATA_DIR, for one, would point it at somebody's real data.
            process = SupervisedProcess(
                command, cwd=folder, env={}, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
            )
            members.append(EtcdMember(process, ports[at]))
            stack.callback(members[-1].kill)
        yield members
