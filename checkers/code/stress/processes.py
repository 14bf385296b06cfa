"""A node's program with all that it starts, as faults and measurements see it."""

from __future__ import annotations

import os
import signal
import subprocess
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import IO

from ....support import supervisor
from ....support.programs import SupervisedProcess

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
        pages = 0
        for one in self.members():
            with suppress(OSError, IndexError):
                pages += int(Path(f"/proc/{one}/statm").read_bytes().split()[1])
        return pages * os.sysconf("SC_PAGE_SIZE")

    def sockets(self) -> set[int]:
        """The inodes of the sockets that the processes have open."""
        found = set()
        for one in self.members():
            with suppress(OSError), os.scandir(f"/proc/{one}/fd") as entries:
                for entry in entries:
                    with suppress(OSError):
                        if (name := os.readlink(entry)).startswith("socket:["):
                            found.add(int(name.removeprefix("socket:[")[:-1]))
        return found

    def holds(self, socket: int) -> bool:
        """True if one of the processes has the socket with this inode open."""
        return socket in self.sockets()


def tcp_sockets(containing: str = "") -> Iterator[tuple[int, int, int]]:
    """The own port, the remote port and the inode of each open TCP socket of this machine."""
    for table in ("tcp", "tcp6"):
        with suppress(OSError), open(f"/proc/net/{table}", encoding="ascii") as lines:
            for words in (line.split() for line in lines if containing in line):
                if words[9].isdecimal() and words[9] != "0":
                    yield int(words[1][-4:], 16), int(words[2][-4:], 16), int(words[9])


def socket_between(port: int, remote: int) -> int:
    """The inode of the local TCP socket from one port to another; 0 if there is none."""
    return next((x for *ends, x in tcp_sockets(f":{port:04X}") if ends == [port, remote]), 0)
