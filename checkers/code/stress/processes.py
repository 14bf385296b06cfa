"""A command with all that it starts, which cannot outlive this process."""

from __future__ import annotations

import functools
import os
import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import IO

from . import janitor, keeper

Stream = IO[bytes] | int

_PYTHON = sys.executable, "-I", "-S"
_MARK = "QUORATE_STRESS_RUN"
_thread = threading.local()


@contextmanager
def scratch_folder() -> Iterator[Path]:
    """A temporary folder. It and the programs that are started meanwhile end with the block.

    Another process sees to that, since this one may be killed, also in the middle of the removal.
    """
    folder = os.path.abspath(tempfile.mkdtemp(prefix="quorate-stress-"))
    command, quiet = [*_PYTHON, janitor.__file__, _MARK, folder], subprocess.DEVNULL
    with subprocess.Popen(
        command, stdin=subprocess.PIPE, stdout=quiet, stderr=quiet, start_new_session=True
    ) as process:
        os.environ[_MARK] = folder
        try:
            yield Path(folder)
        finally:
            os.environ.pop(_MARK, None)
            assert process.stdin
            with suppress(BrokenPipeError):  # A fork may hold the pipe open.
                os.write(process.stdin.fileno(), b"!")


def bind_forks() -> None:
    """Make this thread's forks die with it: they hold the pipes whose closing ends the nodes."""
    _watch_forks()
    _thread.binds = True


@functools.cache
def _watch_forks() -> None:
    def forked() -> None:
        if getattr(_thread, "binds", False):
            keeper.die_with_parent()

    os.register_at_fork(after_in_child=forked)


class Tree:
    """The processes below a `keeper`, whose pipe closes with `kill` or with this process."""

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
        inherited = {k: v for k, v in os.environ.items() if not k.lower().endswith("_proxy")}
        inherited.pop(_MARK, None)  # The janitor must not kill a keeper before its work is done.
        watched, held = os.pipe()
        self._lifeline = open(held, "wb", buffering=0)  # noqa: SIM115 - `kill` closes it
        try:
            self.keeper = subprocess.Popen(
                [*_PYTHON, keeper.__file__, str(watched), user, *command],
                stdin=source,
                stdout=output,
                stderr=errors,
                cwd=folder,
                env={**inherited, **(environment or {})},
                pass_fds=[watched],
                start_new_session=True,
            )
        finally:
            os.close(watched)

    def members(self) -> list[int]:
        """The processes that exist now."""
        return keeper.descendants(self.keeper.pid) if self.keeper.poll() is None else []

    def pause(self) -> None:
        """Stop all, also those that were being forked meanwhile."""
        stopped: set[int] = set()
        while fresh := [one for one in self.members() if one not in stopped]:
            keeper.send(fresh, signal.SIGSTOP)
            stopped.update(fresh)

    def resume(self) -> None:
        """Let all go on."""
        keeper.send(self.members(), signal.SIGCONT)

    def kill(self) -> None:
        """Have all killed with SIGKILL. `keeper.wait` returns when they are gone."""
        with suppress(BrokenPipeError), self._lifeline:
            self._lifeline.write(b"!")

    def memory(self) -> int:
        """Resident bytes."""
        pages = 0
        for one in self.members():
            with suppress(OSError, IndexError):
                pages += int(Path(f"/proc/{one}/statm").read_bytes().split()[1])
        return pages * os.sysconf("SC_PAGE_SIZE")

    def holds(self, socket: int) -> bool:
        """True if one of the processes has the socket with this inode open."""
        for one in self.members():
            with suppress(OSError), os.scandir(f"/proc/{one}/fd") as entries:
                for entry in entries:
                    with suppress(OSError):
                        if os.readlink(entry) == f"socket:[{socket}]":
                            return True
        return False


def socket_between(port: int, remote: int) -> int:
    """The inode of the local TCP socket from one port to another; 0 if there is none."""
    ends = f":{port:04X}", f":{remote:04X}"
    for table in ("tcp", "tcp6"):
        with suppress(OSError), open(f"/proc/net/{table}", encoding="ascii") as lines:
            for words in (line.split() for line in lines if ends[0] in line):
                if (words[1][-5:], words[2][-5:]) == ends and words[9] != "0":
                    return int(words[9])
    return 0
