"""No program and no temporary folder outlives the process that has started it."""

from __future__ import annotations

import os
import signal
import subprocess
import sys

import pytest

from quorate.support import programs, supervisor
from quorate.support.programs import SupervisedProcess
from quorate.tests.support.test_processes import ended, until

# Starts a daemon. Both stop themselves, so that nothing but SIGKILL can end them.
SERVER = """#!{python} -IS
import fcntl, os, signal
if not os.fork():
    os.setsid()
    os.fork() and os._exit(0)
file = open(f"{folder}/new-{{os.getpid()}}", "w")
fcntl.flock(file, fcntl.LOCK_EX)
os.rename(file.name, f"{folder}/of-{{os.getpid()}}")
while True:
    signal.raise_signal(signal.SIGSTOP)
"""
FORKED = """
import os, signal, sys
from quorate.support.programs import SupervisedProcess, scratch_folder
with scratch_folder() as folder, SupervisedProcess(["etcd"], cwd=folder):
    sys.stdin.read() if os.fork() else (sys.stdin.read(), os._exit(0))
"""
LAUNCHERS = {
    "etcd": (["-m", "quorate.integrations.etcd", "logs"], 3),
    "zookeeper": (["-m", "quorate.integrations.zookeeper", "log.ndjson"], 3),
    "a parent whose fork lives on": (["-c", FORKED], 1),
}


@pytest.mark.skipif(sys.platform != "linux", reason="elsewhere a daemon escapes")
@pytest.mark.parametrize("launcher", LAUNCHERS)
def test_servers_and_their_data_go_with_a_killed_launcher(tmp_path, launcher):
    words, servers = LAUNCHERS[launcher]
    for name in ("etcd", "java"):
        (tmp_path / name).write_text(SERVER.format(python=sys.executable, folder=tmp_path))
        (tmp_path / name).chmod(0o700)
    (scratch := tmp_path / "scratch").mkdir()
    own = {"PATH": str(tmp_path), "TMPDIR": str(scratch), "QUORATE_ZOOKEEPER": str(tmp_path)}
    command = [sys.executable, *words]
    env = {**os.environ, **own}
    with subprocess.Popen(command, cwd=tmp_path, env=env, stdin=subprocess.PIPE) as parent:
        try:
            assert until(lambda: len([*tmp_path.glob("of-*")]) == 2 * servers)
            assert any(scratch.iterdir())
        finally:
            parent.kill()
        assert until(lambda: not any(scratch.iterdir()))
        assert all(map(ended, tmp_path.glob("of-*"))), "the folder goes last"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("script", "status"),
    [("exit 7", 7), ("kill -TERM $$", -15), ("kill -PIPE $$", -13), ("kill -KILL 0", -9)],
)
def test_the_status_is_the_programs_and_what_it_leaves_is_killed(script, status):
    ran = programs.run(["sh", "-c", f"sleep 600 & echo said; {script}"])
    assert (ran.returncode, ran.stdout, ran.stderr) == (status, "said\n", "")


def test_a_missing_program_is_named():
    ran = programs.run(["./missing"])
    assert (ran.returncode, "cannot run ./missing" in ran.stderr) == (127, True)


def test_signals_reach_the_program():
    script = "trap 'exit 5' USR1; echo $$; while :; do sleep 0.01; done"
    with SupervisedProcess(["sh", "-c", script], stdout=subprocess.PIPE) as process:
        assert int(process.stdout.readline()) == process.program_pid
        process.send_signal(signal.SIGUSR1)
        assert process.wait() == 5


@pytest.mark.slow
@pytest.mark.parametrize(("grace", "script", "status"), [(600, "cat", 0), (1, "sleep 600", -9)])
def test_an_orphan_has_its_grace_and_no_more(grace, script, status):
    with SupervisedProcess(["sh", "-c", script], grace=grace, stdin=subprocess.PIPE) as process:
        process.lifeline.close()
        process.stdin.close()
        assert process.wait() == status


@pytest.mark.skipif(not os.path.exists("/bin/ps"), reason="needs ps")
def test_descendants_are_found_without_proc(monkeypatch):
    monkeypatch.setattr(supervisor, "_LINUX", False)
    with SupervisedProcess(["sleep", "600"]) as process:
        assert [process.program_pid] == supervisor.descendants(process.pid)


@pytest.mark.skipif(sys.platform == "win32", reason="no supervisor holds a folder there")
def test_a_forgotten_folder_may_be_collected_while_a_program_starts(monkeypatch):
    forgotten = [programs.scratch_folder()]
    forgotten[0].__enter__()
    fork_exec = subprocess._fork_exec

    def collecting(*arguments):
        forgotten.clear()
        return fork_exec(*arguments)

    monkeypatch.setattr(subprocess, "_fork_exec", collecting)
    assert programs.run(["true"]).returncode == 0
