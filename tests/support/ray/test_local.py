"""`--cluster local` stays on this machine, says nothing of its own, and leaves nothing behind."""

import ctypes
import ipaddress
import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

import psutil
import pytest

from quorate.support.ray.connection import connect
from quorate.tests.cli.specs import ADAPTER, LOCK, write
from quorate.tests.depth import when_deep
from quorate.tests.support.ray.isolated import alone, attempts_to_leave
from quorate.tests.support.ray.tasks import until

REPORTING = """
import os, pathlib
start = Adapter.start
def reported(self, *given):
    pathlib.Path("home").write_text(os.path.expanduser("~"))
    print("a worker's output")
    return start(self, *given)
Adapter.start = reported
"""


def begin(folder, runs):
    write(folder, "lock.py", LOCK)
    write(folder, "real.py", ADAPTER + REPORTING)
    words = f"check lock.py:Lock --engine stateful --against real.py:Adapter --runs {runs}"
    program = [sys.executable, "-P", "-c", "from quorate.cli.main import main; main()"]
    return subprocess.Popen(
        [*program, *words.split(), "--seeds", "1", "--cluster", "local", "--json", "-"],
        cwd=folder,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        start_new_session=True,
    )


def leftovers():
    """The processes of the namespace besides its first and this one, and Ray's folders."""
    others = [one for one in psutil.process_iter() if one.pid not in (1, os.getpid())]
    return others + list(Path(tempfile.gettempdir()).glob("ray*"))


def is_loopback(text):
    address = ipaddress.ip_address(text)
    return (getattr(address, "ipv4_mapped", None) or address).is_loopback


@pytest.mark.slow
@pytest.mark.parametrize("ending", [signal.SIGTERM, *when_deep(signal.SIGINT, signal.SIGKILL, 0)])
@alone
def test_only_loopback_is_contacted_and_nothing_is_left(ending, tmp_path):
    with begin(tmp_path, 10**9 if ending else 300) as command:
        home = tmp_path / "home"
        until(lambda: command.poll() is not None or (home.exists() and home.read_text()))
        listening = [one.laddr.ip for one in psutil.net_connections() if one.status == "LISTEN"]
        assert listening, command.communicate()
        assert all(map(is_loopback, listening))
        os.killpg(command.pid, ending)
        out, err = command.communicate()
    if ending == signal.SIGKILL:
        until(lambda: not leftovers())
    else:
        assert (command.returncode, json.loads(out)["verdict"]) == (3, "inconclusive")
        assert err == ("interrupted: inconclusive\n" if ending else "")
        assert home.read_text() in ("", os.path.expanduser("~"))  # it may be half written
    assert leftovers() == []
    assert attempts_to_leave() == 0


@pytest.mark.slow
@alone
def test_an_interrupt_while_ray_starts_leaves_nothing():
    def interrupt(*_):
        if any(one.name() == "gcs_server" for one in psutil.Process().children(recursive=True)):
            signal.setitimer(signal.ITIMER_REAL, 0)
            raise KeyboardInterrupt

    signal.signal(signal.SIGALRM, interrupt)
    signal.setitimer(signal.ITIMER_REAL, 0.1, 0.1)
    with pytest.raises(KeyboardInterrupt), connect("local"):
        signal.pause()
    assert leftovers() == []


@alone
def test_an_attempt_that_fails_is_counted():
    """In a new namespace loopback has no route yet, like every other address in ours."""
    assert ctypes.CDLL(None).unshare(0x40000000) == 0  # CLONE_NEWNET
    for count, kind in enumerate((socket.SOCK_STREAM, socket.SOCK_DGRAM), start=1):
        with socket.socket(type=kind) as one, pytest.raises(OSError, match="unreachable"):
            one.connect(("127.0.0.1", 9))
        assert attempts_to_leave() == count
