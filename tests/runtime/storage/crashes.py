"""Logs as the next process finds them after a crash."""

import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from quorate.runtime.storage import MemoryLog, SqliteLog, StorageLog

WRITER = """
import os, signal, sys
from quorate.runtime.storage import SqliteLog
log = SqliteLog(sys.argv[1])
exec(sys.argv[2])
os.kill(os.getpid(), signal.SIGKILL)
"""


def killed_after(script: str, folder: Path) -> SqliteLog:
    """Run a script that writes to `log`, in a process that then dies of SIGKILL."""
    path = folder / "log.sqlite"
    ran = subprocess.run([sys.executable, "-c", WRITER, path, script], check=False)
    assert ran.returncode == -signal.SIGKILL
    return SqliteLog(path)


@contextmanager
def crashed(log: MemoryLog | SqliteLog, folder: Path) -> Iterator[StorageLog]:
    """Crash a log in memory, or copy the files of the open `log.sqlite` in a folder."""
    if isinstance(log, MemoryLog):
        log.crash()
        yield log
        return
    for path in folder.glob("log.sqlite*"):
        if path.suffix != ".sqlite-shm":
            (folder / f"copy-{path.name}").write_bytes(path.read_bytes())
    with log, SqliteLog(folder / "copy-log.sqlite") as copy:
        yield copy
