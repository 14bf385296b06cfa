"""Starts Ray on this machine so that it stays there, and removes all of it afterwards.

Ray runs under a keeper: this module as a program, in a session of its own. When its standard input
ends, as it does however the command ends, the keeper kills all its descendants and deletes Ray's
files. `ray.shutdown` alone leaves files and orphans, and does not run after SIGKILL.
"""

from __future__ import annotations

import contextlib
import ctypes
import os
import shutil
import signal
import site
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import NoReturn

from .. import lifeline
from ..errors import UsageError

LOOPBACK = "127.0.0.1"
HOME = "QUORATE_HOME"
"""The variable that has the user's home folder in the workers of a local cluster."""

_CONFINED = {
    "RAY_USAGE_STATS_ENABLED": "0",
    # On every system, Ray otherwise finds its own address by a route to a public name server.
    "RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER": "0",
}
_LONGEST_PARENT = 24  # Ray's sockets lie deep in its folder, and their paths end at 103 bytes
_PR_SET_CHILD_SUBREAPER = 36


def confined(home: Path) -> dict[str, str]:
    """Prepare a home folder, and return the environment in which Ray contacts only loopback."""
    # Without this file Ray asks the clouds' metadata addresses, even with statistics off.
    (home / "ray_bootstrap_config.yaml").write_text("{}\n")
    # The user's settings for Ray describe another cluster, and may name its servers.
    inherited = {name: value for name, value in os.environ.items() if not name.startswith("RAY_")}
    real = os.path.expanduser("~")
    in_home = {"PYTHONUSERBASE": site.getuserbase(), HOME: real}
    if sys.platform != "darwin":
        in_home["XDG_CACHE_HOME"] = os.path.join(real, ".cache")
    return {**in_home, **inherited, **_CONFINED, "HOME": str(home)}


@contextlib.contextmanager
def started(settings: Mapping[str, str]) -> Iterator[str]:
    """Run Ray with further environment variables, and give its address. Raises UsageError."""
    parent = tempfile.gettempdir()
    short = len(os.fsencode(parent)) <= _LONGEST_PARENT
    with contextlib.ExitStack() as stack:
        with lifeline.blocked(lifeline.INTERRUPTS):
            folder = Path(tempfile.mkdtemp(prefix="ray-", dir=parent if short else "/tmp"))
            stack.callback(shutil.rmtree, folder, ignore_errors=True)
            log = stack.enter_context(tempfile.TemporaryFile())
            keeper = subprocess.Popen(
                [sys.executable, "-P", "-m", __name__, folder],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
                env={**confined(folder), **settings},
                start_new_session=True,
            )
            stack.callback(_stop, keeper)
        assert keeper.stdout is not None
        if not (address := keeper.stdout.readline().decode().strip()):
            log.seek(0)
            last = log.read().decode(errors="replace").strip().rpartition("\n")[2]
            raise UsageError(f"--cluster local: Ray did not start: {last}")
        yield address


def _stop(keeper: subprocess.Popen[bytes]) -> None:
    with lifeline.blocked(lifeline.INTERRUPTS):
        keeper.communicate(b"\n")  # closing is not enough: a forked child may hold the pipe too


def _keep(folder: str) -> NoReturn:
    """Start Ray, print its address, and remove it when standard input has a line or ends."""
    signal.pthread_sigmask(signal.SIG_UNBLOCK, lifeline.INTERRUPTS)
    if sys.platform == "linux":  # orphans become our children, so that none escapes
        ctypes.CDLL(None).prctl(_PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    answer = os.dup(1)
    os.dup2(2, 1)

    def watch() -> None:
        os.read(0, 1)
        _remove(folder)

    watcher = threading.Thread(target=watch)
    watcher.start()
    try:
        import ray

        context = ray.init(
            address="local",
            _node_ip_address=LOOPBACK,
            _temp_dir=folder,
            include_dashboard=False,
            log_to_driver=False,
            num_gpus=0,
            resources={"TPU": 0},  # Ray asks a metadata address about any that it detects
        )
        os.write(answer, f"{context.address_info['gcs_address']}\n".encode())
        watcher.join()
    except Exception as error:  # noqa: BLE001 - the command reports it
        os.write(2, f"\n{type(error).__name__}: {' '.join(str(error).split())}\n".encode())
    finally:
        _remove(folder)


def _remove(folder: str) -> NoReturn:
    """Kill all descendants, delete the folder and exit."""
    import psutil

    while children := psutil.Process().children(recursive=True):
        for child in children:
            with contextlib.suppress(psutil.NoSuchProcess):
                child.kill()
        for child in children:
            with contextlib.suppress(ChildProcessError):  # it is ours once its parent has ended
                os.waitpid(child.pid, 0)
    shutil.rmtree(folder, ignore_errors=True)
    os._exit(0)


if __name__ == "__main__":
    _keep(sys.argv[1])
