"""Starts Ray on this machine so that it stays there, and removes all of it afterwards.

Ray runs below this module as a tied program: `ray.shutdown` alone leaves files and orphans, and
does not run after SIGKILL.
"""

from __future__ import annotations

import contextlib
import os
import site
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any, NoReturn

from ..errors import UsageError
from ..programs import SupervisedProcess, scratch_folder

LOOPBACK = "127.0.0.1"
HOME = "QUORATE_HOME"
"""The variable that has the user's home folder in the workers of a local cluster."""

_CONFINED = {
    "RAY_USAGE_STATS_ENABLED": "0",
    # On every system, Ray otherwise finds its own address by a route to a public name server.
    "RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER": "0",
}
_LONGEST_PARENT = 24  # Ray's sockets lie deep in its folder, and their paths end at 103 bytes


def confined(home: Path) -> dict[str, str]:
    """Prepare a home folder, and return the environment in which Ray contacts only loopback."""
    # Without this file Ray asks the clouds' metadata addresses, even with statistics off.
    (home / "ray_bootstrap_config.yaml").write_text("{}\n")
    # The user's settings for Ray describe another cluster, and may name its servers.
    inherited = {name: value for name, value in os.environ.items() if not name.startswith("RAY_")}
    real = os.path.expanduser("~")
    in_home = {"PYTHONUSERBASE": site.getuserbase(), HOME: real}
    in_home["XDG_CACHE_HOME"] = os.path.join(real, ".cache")
    return {**in_home, **inherited, **_CONFINED, "HOME": str(home)}


@contextlib.contextmanager
def started(settings: Mapping[str, str]) -> Iterator[str]:
    """Run Ray with further environment variables, and give its address. Raises UsageError."""
    parent = tempfile.gettempdir()
    short = len(os.fsencode(parent)) <= _LONGEST_PARENT
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(scratch_folder("ray-", parent if short else "/tmp"))
        log = stack.enter_context(tempfile.TemporaryFile())
        command = [sys.executable, "-P", "-m", __name__, str(folder)]
        env = confined(folder)
        streams: Any = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": log}
        head = stack.enter_context(SupervisedProcess(command, env={**env, **settings}, **streams))
        assert head.stdout is not None
        if not (address := head.stdout.readline().decode().strip()):
            log.seek(0)
            last = log.read().decode(errors="replace").strip().rpartition("\n")[2]
            raise UsageError(f"--cluster local: Ray did not start: {last}")
        yield address


def _serve(folder: str) -> NoReturn:
    """Start Ray, print its address, and wait to be killed."""
    answer = os.dup(1)
    os.dup2(2, 1)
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
        threading.Event().wait()
    except Exception as error:  # noqa: BLE001 - the command reports it
        os.write(2, f"\n{type(error).__name__}: {' '.join(str(error).split())}\n".encode())
    finally:
        os._exit(1)  # Ray's own shutdown may hang


if __name__ == "__main__":
    _serve(sys.argv[1])
