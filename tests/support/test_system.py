"""The branches for other systems than Linux, taken here with `/proc` hidden."""

import errno
import fcntl
import os
import subprocess
import sys
import urllib.request

import pytest

from quorate.checkers.code.histories.limits import HistoryBudget
from quorate.implementations.gfs import files as gfs_files
from quorate.runtime.storage.file import sync_file, sync_folder
from quorate.support import memory, system
from quorate.support.limits import LimitReached
from quorate.support.processes import ProcessPool

MIB = 1 << 20
MAIN = "from quorate.cli.main import main; main()"
WINDOWS = """
import os, signal, sys
import pytest
sys.modules.update(dict.fromkeys(["resource", "fcntl", "termios"]))
del os.fork, signal.SIGKILL, signal.SIGALRM, signal.SIGHUP, signal.pthread_sigmask
"""


@pytest.fixture
def macos(tmp_path, monkeypatch):
    monkeypatch.setattr(system, "_PLATFORM", "darwin")
    monkeypatch.setattr(system, "_PROC", tmp_path / "hidden")
    monkeypatch.setattr(system, "_GROUPS", tmp_path / "hidden")


@pytest.mark.slow
def test_free_memory_follows_what_is_taken_and_given_back(macos):
    before = memory.free_memory()
    budget = HistoryBudget(memory=32 * MIB)
    taken = b"x" * (64 * MIB)
    assert before - memory.free_memory() > 48 * MIB
    with pytest.raises(LimitReached, match="memory limit of 32 MiB"):
        budget.check(MIB)
    del taken
    assert before - memory.free_memory() < 16 * MIB


def test_the_machine_is_known(macos):
    assert system.boot_name() == system.boot_name() != b""
    assert system.resident_memory(os.getppid()) > MIB
    assert system.usable_cores() >= 1
    assert system.cache_home().parts[-2:] == ("Library", "Caches")
    assert not system.can_trace_processes()


def test_a_sync_also_empties_the_cache_of_the_device(macos, tmp_path, monkeypatch):
    calls = []
    monkeypatch.setattr(fcntl, "fcntl", lambda _, command: calls.append(command))
    monkeypatch.setattr(os, "fsync", lambda _: calls.append("fsync"))
    with (tmp_path / "file").open("wb") as file:
        sync_file(file)
        sync_folder(tmp_path)
    assert calls == [51, 51]
    assert gfs_files.sync_file is sync_file


@pytest.mark.parametrize("number", [errno.ENOTSUP, errno.EIO])
def test_only_a_file_system_without_a_full_sync_gets_the_plain_one(macos, monkeypatch, number):
    def refuse(*_):
        raise OSError(number, "")

    synced = []
    monkeypatch.setattr(fcntl, "fcntl", refuse)
    monkeypatch.setattr(os, "fsync", synced.append)
    if number == errno.EIO:
        with pytest.raises(OSError, match="Errno 5"):
            system.sync(7)
    else:
        system.sync(7)
    assert synced == [7] * (number == errno.ENOTSUP)


@pytest.mark.slow
def test_commands_work_in_a_system_without_proc(tmp_path):
    hidden = ["unshare", "-rm", "sh", "-c", 'mount -t tmpfs none /proc && exec "$@"', "sh"]
    try:
        subprocess.run([*hidden, "true"], check=True, capture_output=True)
    except (OSError, subprocess.CalledProcessError):
        pytest.skip("the system allows no namespaces")

    def run(*words):
        command = [*hidden, sys.executable, "-c", MAIN, *words]
        done = subprocess.run(command, capture_output=True, text=True, cwd=tmp_path, check=False)
        return done.returncode, done.stdout + done.stderr

    status, said = run("check", "two-phase-commit", "--workers", "2")
    assert (status, said[:5]) == (0, "holds"), said
    status, said = run("stress", "raft")
    assert status == 2
    assert "fault runs need Linux with /proc" in said


@pytest.mark.parametrize(
    ("given", "seen"), [({}, {"no": "*"}), ({"https_proxy": "proxy:1"}, {"https": "proxy:1"})]
)
def test_no_fork_asks_macos_for_its_proxies(macos, monkeypatch, given, seen):
    """`urllib` asks only if the environment gives it nothing."""
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        monkeypatch.delenv(name)
    for name, value in given.items():
        monkeypatch.setenv(name, value)
    (ended,) = ProcessPool().run(lambda _: urllib.request.getproxies_environment(), [None])
    assert ended.result() == seen
    assert "no_proxy" not in os.environ


def without_fork(folder, *words):
    """Run a command that has to do as on Windows. `test_windows.py` runs the real thing."""
    command = [sys.executable, "-c", f"import os; del os.fork; {MAIN}", *words]
    return subprocess.run(command, capture_output=True, text=True, cwd=folder, check=False)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("words", "what"),
    [
        (["conform", "raft"], "quorate conform"),
        (["replay", "corpus:raft", "--against", "raft"], "a replay on code"),
        (["check", "raft", "--engine", "stateful", "--against", "raft"], "--against"),
    ],
)
def test_without_fork_a_test_of_code_says_in_one_line_to_use_wsl(tmp_path, words, what):
    done = without_fork(tmp_path, *words, "-q")
    assert (done.returncode, done.stdout) == (2, "")
    assert done.stderr == f"error: {what} needs Linux or macOS; on Windows, run it in WSL\n"


@pytest.mark.slow
def test_without_fork_a_function_that_tests_code_names_wsl():
    script = "import os; del os.fork; from quorate import api; api.conform('raft')"
    done = subprocess.run([sys.executable, "-c", script], capture_output=True, text=True)
    assert done.stderr.endswith("conform() needs Linux or macOS; on Windows, run it in WSL\n")


@pytest.mark.slow
def test_without_fork_a_project_has_its_specs_judged(tmp_path):
    assert without_fork(tmp_path, "init", ".").returncode == 0
    done = without_fork(tmp_path, "ci")
    assert done.returncode == 3, done.stdout + done.stderr
    assert "run it in WSL" in " ".join(done.stdout.split())


@pytest.mark.slow
def test_on_windows_the_plugin_leaves_other_tests_alone(tmp_path):
    (tmp_path / "test_other.py").write_text("def test_other():\n    assert True\n")
    script = f"{WINDOWS}sys.exit(pytest.main(['-p', 'quorate']))"
    environment = os.environ | {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    command = [sys.executable, "-c", script]
    done = subprocess.run(command, capture_output=True, cwd=tmp_path, env=environment, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
