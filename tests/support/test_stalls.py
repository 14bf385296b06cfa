"""A worker that is overdue is killed, unless it was only suspended."""

import os
import subprocess
import sys
from contextlib import closing

from quorate.support import stalls


def test_a_worker_that_goes_on_after_a_suspension_has_not_stalled(monkeypatch):
    with closing(stalls.StallWatch()) as watch:
        monkeypatch.setattr(watch, "_worker", os.getpid())
        watch.promise(-1)
        monkeypatch.setattr(stalls.time, "sleep", lambda _: watch.promise(60))
        assert watch.stall(os.getpid()) is None


FORKS_AFTER_ITS_STATUS = """
import multiprocessing, os, tempfile
from quorate.support import stalls

folder = tempfile.TemporaryDirectory()
stalls.skip_shutdown()
stalls.exit_despite_threads(7)
child = multiprocessing.get_context("fork").Process(target=int)
child.start()
child.join()
print(child.exitcode, os.path.isdir(folder.name))
"""


def test_a_fork_does_not_leave_in_the_place_of_its_parent():
    command = [sys.executable, "-c", FORKS_AFTER_ITS_STATUS]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert (done.returncode, done.stdout) == (7, "0 True\n")
