"""Work that tests send to Ray's workers. From a file of tests, each fork would import pytest."""

import os
import signal
import time
from pathlib import Path

from quorate.support.processes import announce_finding


def until(condition):
    """Wait for a condition. `isolated.PATIENCE` ends the test if it never holds."""
    while not condition():
        time.sleep(0.02)


def act(task):
    if task == "raise":
        raise KeyError(task)
    if task == "exit":
        os.write(2, b"last words\n")
        os._exit(7)
    if task == "hang":
        signal.pause()
    return task


def wait_in(task):
    folder = Path(os.fsdecode(task))
    (folder / str(os.getpid())).touch()
    until((folder / "go").exists)
    return os.getpid()


def hang_in(task):
    Path(os.fsdecode(task), str(os.getpid())).touch()
    signal.pause()


def fail_and_hang_in(task):
    announce_finding("it differs")
    try:
        hang_in(task)
    except KeyboardInterrupt:
        return "its trace"


def lose(task):
    """Kill Ray's worker or only this process, the first so many times."""
    file, whom, times = task
    with open(file, "ab") as attempts:
        attempts.write(b".")
    if os.path.getsize(file) <= times:
        os.kill(os.getppid() if whom == "worker" else os.getpid(), signal.SIGKILL)
        signal.pause()
    return os.path.getsize(file)


def listed(folder):
    names = sorted(str(one.relative_to(folder)) for one in folder.rglob("*") if one.is_file())
    return names, f"in {Path.cwd()}/", os.getcwdb()


def seen(path):
    import ray

    return ray.get_runtime_context().get_node_id(), path.exists()
