"""`--watch` runs a command again after each save, and at no other time."""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import sys
import time
from importlib.util import cache_from_source
from pathlib import Path

import psutil
import pytest

from quorate.cli.watch_mode.files import _FileAccessRecorder, changed_files, file_stamp
from quorate.tests.cli.specs import LOCK, write
from quorate.tests.depth import when_deep

WAITING = "Waiting for a file"
AGAIN = "running again"
NOISY = """
import pathlib, subprocess, helper
subprocess.run("echo more >> log.txt", shell=True)
pathlib.Path("log.txt").read_text()
pathlib.Path("made.toml").write_text("")
pathlib.Path("made.toml").read_text()
"""
SLOW = """
import os, subprocess, sys, time
print("sleeping", os.getpid(), subprocess.Popen(["sleep", "600"]).pid, file=sys.stderr, flush=True)
time.sleep(600)
"""


class Watcher(subprocess.Popen):
    def until(self, text):
        """Read up to a line with the text."""
        lines = []
        while not lines or text not in lines[-1]:
            lines.append(self.stdout.readline())
            assert lines[-1], "".join(lines)
        return "".join(lines)


@contextlib.contextmanager
def watching(*words):
    command = [sys.executable, "-m", "quorate.cli.main", *words, "--watch"]
    with Watcher(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as watcher:
        before = signal.signal(signal.SIGALRM, lambda *_: watcher.kill())
        signal.alarm(120)
        try:
            yield watcher
        finally:
            signal.alarm(0)
            signal.signal(signal.SIGALRM, before)
            watcher.kill()


def save(name, text):
    """Save by renaming, as many editors do."""
    Path(f".{name}.swp").write_text(text)
    os.replace(f".{name}.swp", name)


def have_ended(told):
    for pid in map(int, told.split()[-2:]):
        with contextlib.suppress(psutil.NoSuchProcess):
            for _ in range(1000):
                if psutil.Process(pid).status() == psutil.STATUS_ZOMBIE:
                    break
                time.sleep(0.02)
            else:
                return False
    return True


@pytest.mark.slow
def test_it_survives_errors_long_runs_its_own_files_and_deleted_ones(quorate):
    write(Path(), "lock.py", LOCK + NOISY)
    save("helper.py", "def (")
    with watching("list", "lock.py:Lock", "--json", "out.json") as watcher:
        assert "helper.py" in watcher.until(WAITING)

        save("helper.py", SLOW)
        sleeping = watcher.until("sleeping")
        save("helper.py", "")
        assert "helper.py changed" in watcher.until(AGAIN)
        assert have_ended(sleeping)
        watcher.until(WAITING)
        assert "exclusive" in Path("out.json").read_text()

        time.sleep(0.5)  # in which a file that the run has written would start another
        Path("lock.py").unlink()
        assert "  lock.py changed" in watcher.until(AGAIN)
        assert "does not exist" in watcher.until(WAITING)
        watcher.send_signal(signal.SIGTERM)
        assert (watcher.wait(), watcher.stdout.read()) == (2, "")


@pytest.mark.parametrize(
    ("number", "status"), [(signal.SIGKILL, -signal.SIGKILL), *when_deep((signal.SIGTERM, 3))]
)
def test_its_end_is_that_of_the_run(quorate, monkeypatch, tmp_path, number, status):
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    monkeypatch.delenv("PYTHONHASHSEED", raising=False)  # so that `interleave` starts itself again
    save("slow.py", SLOW)
    with watching("interleave", "slow.py:f") as watcher:
        sleeping = watcher.until("sleeping")
        assert psutil.Process(int(sleeping.split()[-2])).parents()[2].pid == watcher.pid
        watcher.send_signal(number)
        assert watcher.wait() == status
        assert have_ended(sleeping)


RACED = """
import pathlib, subprocess
if not pathlib.Path("log.txt").read_text():
    subprocess.run("echo more >> log.txt", shell=True)
"""


@pytest.mark.slow
def test_an_input_that_is_saved_during_the_run_starts_another(quorate):
    write(Path(), "lock.py", LOCK + RACED)
    save("log.txt", "")
    with watching("histories", "log.txt", "--model", "lock.py:Lock") as watcher:
        assert "log.txt changed" in watcher.until(AGAIN)


@pytest.mark.parametrize("folder", [None, "specs", b"specs", Path("specs")])
def test_a_script_is_followed_in_the_folder_where_it_runs(monkeypatch, tmp_path, folder):
    monkeypatch.chdir(tmp_path)
    uses = []
    start = "python", ["python", "server.py"], folder, None
    _FileAccessRecorder(uses.append, ()).hear("subprocess.Popen", start)
    script = "specs/server.py" if folder else "server.py"
    assert [use.path for use in uses] == [os.path.abspath(script)]


def test_a_module_is_followed_whose_bytecode_lies_elsewhere(monkeypatch, tmp_path):
    monkeypatch.setattr(sys, "pycache_prefix", str(tmp_path / "bytecode"))
    source = str(tmp_path / "helper.py")
    uses = []
    _FileAccessRecorder(uses.append, ()).hear("open", (cache_from_source(source), "r", os.O_RDONLY))
    assert [one.path for one in uses] == [source]


def test_a_folder_changes_only_by_names_that_a_command_may_read(tmp_path):
    stamps = {str(tmp_path): file_stamp(str(tmp_path))}
    for name in (".#a.py", "a.py~", "4913", "quorate-report.html"):
        write(tmp_path, name, "")
    assert not changed_files(stamps)
    write(tmp_path, "a.manifest.toml", "")
    assert changed_files(stamps)
