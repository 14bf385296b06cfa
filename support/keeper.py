"""Resources that a process shares with all its forks, whichever of them asks first.

These processes are a family. The first request starts the family's keeper, a process that holds
the resources, and frees them when the head of the family ends, even by SIGKILL.
"""

from __future__ import annotations

import atexit
import functools
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Hashable
from contextlib import AbstractContextManager, ExitStack, suppress
from dataclasses import dataclass
from multiprocessing.connection import Client, Connection, wait
from pathlib import Path
from typing import Any, TypeVar, cast

from . import lifeline
from .errors import UsageError

T = TypeVar("T")

_SOCKET = "socket"
_LONGEST_PARENT = 60  # bytes, since the path of a Unix socket has about 100 at most
_GRACE = 0.2  # seconds in which the forks of a killed process may still act
_FREEING = 60.0  # seconds for which the head waits at its exit


@dataclass(frozen=True)
class Family:
    """Its private `folder` exists for as long as it has a keeper."""

    head: int
    watched: Connection[Any, Any]
    folder: Path


@functools.cache
def family() -> Family:
    """The family of this process. Forks belong to it if it is asked for before they are made."""
    parent = os.path.abspath(os.environ.get("TMPDIR") or "/tmp")
    if len(os.fsencode(parent)) > _LONGEST_PARENT or not os.access(parent, os.W_OK):
        parent = "/tmp"
    atexit.register(_dismiss)
    folder = Path(parent, f"quorate-{os.urandom(8).hex()}")
    return Family(os.getpid(), lifeline.of_process()[0], folder)


def kept(
    resource: Callable[..., AbstractContextManager[T]], *arguments: Hashable, key: Hashable = None
) -> T:
    """Enter a context in the keeper, once for equal arguments and keys. All values are pickled."""
    if not family().folder.exists():
        _start(family())
    try:
        with _connect() as keeper:
            keeper.send((resource, arguments, key))
            answer = keeper.recv()
    except (OSError, EOFError):
        raise UsageError("the process that keeps Quorate's servers has ended") from None
    if isinstance(answer, Exception):
        raise answer
    return cast(T, answer)


def _start(own: Family) -> None:
    watched = own.watched.fileno()
    subprocess.run(
        [sys.executable, "-P", "-m", __name__, str(watched)],
        input=os.fsencode(own.folder),  # Other users must not learn the name before it is taken.
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        pass_fds=[watched],
        start_new_session=True,
        check=False,
    )


def _connect() -> Connection[Any, Any]:
    folder = family().folder
    if folder.lstat().st_uid != os.getuid():
        raise PermissionError(folder)
    return Client(str(folder / _SOCKET))


def _dismiss() -> None:
    """Have the resources freed, and wait for that."""
    if family().head != os.getpid():
        return
    with suppress(OSError, EOFError, KeyboardInterrupt), _connect() as keeper:
        keeper.send(None)
        if keeper.poll(_FREEING):
            sys.stderr.write(f"warning: {keeper.recv()}\n")


def _serve(listener: socket.socket, watched: int) -> None:
    """Answer requests until the head ends. It waits for its connection to close."""
    values: dict[Hashable, object] = {}
    with ExitStack() as resources:
        while watched not in wait([listener, watched]):
            with suppress(OSError, EOFError), Connection(listener.accept()[0].detach()) as client:
                try:
                    if (request := client.recv()) is None:
                        os.dup(client.fileno())  # It stays open until this process has ended.
                        resources.close()
                        return
                    resource, arguments, _ = request
                    if request not in values:
                        values[request] = resources.enter_context(resource(*arguments))
                    client.send(values[request])
                except Exception as error:  # noqa: BLE001 - raised again in the client
                    client.send(error)
        time.sleep(_GRACE)


def _main(watched: int, folder: Path) -> None:
    signal.pthread_sigmask(signal.SIG_SETMASK, ())
    for number in (*lifeline.INTERRUPTS, signal.SIGHUP):  # It ends when the head has ended.
        signal.signal(number, lambda *_: None)
    own = Path(tempfile.mkdtemp(prefix="quorate-", dir=folder.parent))
    try:
        listener = socket.create_server(str(own / _SOCKET), family=socket.AF_UNIX)
        own = own.rename(folder)  # This fails if another fork has started a keeper first.
        if os.fork():
            os._exit(0)
        _serve(listener, watched)
    finally:
        shutil.rmtree(own, ignore_errors=True)


if __name__ == "__main__":
    _main(int(sys.argv[1]), Path(os.fsdecode(sys.stdin.buffer.read())))
