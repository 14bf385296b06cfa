"""A node's program with all that it starts, as faults and measurements see it."""

from __future__ import annotations

import os
import signal
import subprocess
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import IO

from quorate.support import supervisor
from quorate.support.programs import SupervisedProcess
from quorate.support.system import open_sockets, resident_memory, tcp_sockets, udp_sockets

from .schedule import CLIENTS

Stream = IO[bytes] | int

RUN_VARIABLE = "QUORATE_STRESS_RUN"
"""Marks the programs that a run's clients start, so that they end with it."""


class ProcessTree(SupervisedProcess):
    """A program and its descendants."""

    def __init__(
        self,
        command: Sequence[str],
        *,
        output: Stream,
        errors: Stream,
        source: Stream = subprocess.DEVNULL,
        folder: Path | None = None,
        environment: Mapping[str, str] | None = None,
        user: str = "",
    ) -> None:
        # A proxy from the environment would take the requests of a node off this machine.
        env = {k: v for k, v in os.environ.items() if not k.lower().endswith("_proxy")}
        env.pop(RUN_VARIABLE, None)  # A supervisor must not be killed before its work is done.
        env.update(environment or {})
        super().__init__(
            command, user=user, stdin=source, stdout=output, stderr=errors, cwd=folder, env=env
        )

    def members(self) -> list[int]:
        """The processes that exist now."""
        return supervisor.descendants(self.pid) if self.poll() is None else []

    def pause(self) -> None:
        """Stop all, also those that were being forked meanwhile."""
        stopped: set[int] = set()
        while fresh := [one for one in self.members() if one not in stopped]:
            supervisor.send(fresh, signal.SIGSTOP)
            stopped.update(fresh)

    def resume(self) -> None:
        """Let all go on."""
        supervisor.send(self.members(), signal.SIGCONT)

    def memory(self) -> int:
        """Resident bytes."""
        return sum(map(resident_memory, self.members()))

    def sockets(self) -> set[int]:
        """The inodes of the sockets that the processes have open."""
        return {inode for one in self.members() for inode in open_sockets(one)}


def socket_between(port: int, remote: int) -> int:
    """The inode of the local TCP socket from one port to another; 0 if there is none."""
    return next((x for *ends, x in tcp_sockets(f":{port:04X}") if ends == [port, remote]), 0)


def datagram_socket(port: int) -> int:
    """The inode of the local UDP socket with a port; 0 if there is none."""
    return next((inode for own, _, inode in udp_sockets(f":{port:04X}") if own == port), 0)


class SocketOwners:
    """Finds the node or the client that has a socket open."""

    def __init__(self, trees: Callable[[], Mapping[str, ProcessTree]]) -> None:
        """`trees` gives the nodes that run now."""
        self._trees = trees
        self._running: Mapping[str, ProcessTree] = {}
        self._processes: dict[int, str] = {}

    def owner(self, socket: int) -> str | None:
        """The owner of an inode among the processes that are known. This is quick."""
        if self._running != self._trees():
            self.find_processes()
        holders = (name for pid, name in self._processes.items() if socket in open_sockets(pid))
        return next(holders, None)

    def find_processes(self) -> None:
        """Search all processes of the machine. Ours that belong to no node are the clients'."""
        ours = [os.getpid(), *supervisor.descendants(os.getpid())]
        self._running = self._trees()
        self._processes = {
            pid: name
            for name, tree in self._running.items()
            for pid in supervisor.descendants(tree.pid)
        }
        for pid in ours:
            self._processes.setdefault(pid, CLIENTS)
