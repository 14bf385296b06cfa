"""Cleans up after a run once its input has a byte or closes, so also if the run is killed.

Usage: `python -I -S janitor.py VARIABLE FOLDER`. It kills the processes in whose environment the
variable names the folder, and then removes the folder.
"""

import os
import shutil
import signal
import sys
import time
from contextlib import suppress

_ROUNDS = 100


def _kill(mark: bytes) -> bool:
    """True if there was a process to kill."""
    found = False
    for name in filter(str.isdigit, os.listdir("/proc")):
        with suppress(OSError), open(f"/proc/{name}/environ", "rb") as variables:
            if mark in variables.read().split(b"\0"):
                os.kill(int(name), signal.SIGKILL)
                found = True
    return found


def _main(variable: str, folder: str) -> None:
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(number, signal.SIG_IGN)
    os.read(0, 1)
    for _ in range(_ROUNDS):  # Nodes that are still dying may add files.
        found = _kill(os.fsencode(f"{variable}={folder}"))
        shutil.rmtree(folder, ignore_errors=True)
        if not (found or os.path.exists(folder)):
            return
        time.sleep(0.05)


if __name__ == "__main__":
    _main(*sys.argv[1:])
