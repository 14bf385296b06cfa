"""The commands for specs give the same results with a Python for Windows, under Wine.

`make test-nightly` sets QUORATE_WINDOWS to the Python that `make test-programs` has made.
"""

import http.client
import json
import os
import re
import subprocess
import sys
import time
from contextlib import closing
from pathlib import Path

import psutil
import pytest

WINDOWS = Path(os.environ.get("QUORATE_WINDOWS", "missing"))
QUORATE = WINDOWS, "-m", "quorate.cli.main"
STREAMS = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
STREAMS |= {"encoding": "utf-8", "errors": "replace"}

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(
        not WINDOWS.exists(), reason="it needs Wine: QUORATE_WINDOWS names no Python"
    ),
]

COUNT = r"""---- MODULE Count ----
EXTENDS Naturals
CONSTANT N
VARIABLES x, y
Init == x = 0 /\ y = 0
Next == (x' = (x + 1) % N /\ y' = y) \/ (y' = (y + 1) % N /\ x' = x)
Small == x + y < 3
====
"""
TOGGLE = """---- MODULE Toggle ----
(* --algorithm Toggle
variables on = FALSE;
begin Flip: on := ~on;
end algorithm *)
====
"""
CTRL_C = """
import ctypes, signal, subprocess, sys

streams = {"stdin": subprocess.DEVNULL, "stdout": sys.stdout, "stderr": subprocess.STDOUT}
if sys.argv[1] != "inside":  # The key reaches all processes of a console, so take a new one.
    again = [sys.executable, __file__, "inside", *sys.argv[1:]]
    sys.exit(subprocess.call(again, creationflags=subprocess.CREATE_NO_WINDOW, **streams))
ctypes.windll.kernel32.SetConsoleCtrlHandler(None, False)
signal.signal(signal.SIGINT, lambda *_: None)
command = [sys.executable, "-m", "quorate.cli.main", *sys.argv[3:]]
with subprocess.Popen(command, **streams | {"stdout": subprocess.PIPE}) as process:
    for line in process.stdout:
        sys.stdout.buffer.write(line)
        if sys.argv[2].encode() in line:
            break
    ctypes.windll.kernel32.GenerateConsoleCtrlEvent(signal.CTRL_C_EVENT, 0)
    sys.stdout.buffer.write(process.stdout.read())
sys.exit(process.returncode)
"""


@pytest.fixture(autouse=True, scope="module")
def running_wine():
    """Wine's services end with its last program, and hold the pipes of its first."""
    command = [WINDOWS, "-c", "import sys; print(sys.platform, flush=True); sys.stdin.read()"]
    with subprocess.Popen(command, **STREAMS | {"stdin": subprocess.PIPE}) as first:
        assert "win32\n" in first.stdout
        yield


@pytest.fixture
def folder(tmp_path):
    """A folder with a space and an accent in its name, and a module in it."""
    made = tmp_path / "mes modèles"
    made.mkdir()
    (made / "Count.tla").write_text(COUNT)
    (made / "Count.cfg").write_text("INIT Init NEXT Next CONSTANT N = 5 INVARIANT Small")
    for name, size in {"Long": 1500, "Endless": 1_000_000}.items():
        (made / f"{name}.cfg").write_text(f"INIT Init NEXT Next CONSTANT N = {size}")
    return made


def with_drive(path):
    return "Z:" + str(path).replace("/", "\\")


def run(folder, *command):
    """The status and the output of a program. Under Wine, Python needs a pipe for its output."""
    done = subprocess.run(command, cwd=folder, check=False, **STREAMS)
    return done.returncode, done.stdout


def document(folder, *words, status=0):
    ended, said = run(folder, *QUORATE, *words, "--json", "result.json")
    assert ended == status, said
    return json.loads((folder / "result.json").read_text(encoding="utf-8"))


def test_a_compiled_search_on_two_cores_has_the_golden_count_and_resumes(folder):
    words = "check", "two-phase-commit", "--set", "rms=6", "--no-symmetry", "--workers", "2"
    document(folder, *words, "--checkpoint", "état", "--max-states", "20000", status=3)
    found = document(folder, *words, "--resume", "état")
    assert (found["engine"], found["distinct_states"]) == ("explore", 50_816)


def test_a_long_search_of_a_module_goes_on_in_compiled_code(folder):
    found = document(folder, "check", "Count.tla:Long.cfg", "--workers", "2")
    assert (found["engine"], found["distinct_states"]) == ("explore", 1500**2)


def test_a_time_limit_ends_a_search(folder):
    found = document(folder, "check", "Count.tla:Endless.cfg", "--time-limit", "20", status=3)
    assert found["reason"] == "the limit of 20 seconds was reached"


def test_a_violation_is_saved_for_a_path_with_a_drive(folder):
    status, said = run(folder, *QUORATE, "check", with_drive(folder / "Count.tla"))
    assert status == 1, said
    assert "mes modèles" in " ".join(said.split())  # A long path is wrapped.
    assert (folder / "quorate-traces/Count.Small.itf.json").exists()


def test_a_trace_of_a_module_from_notepad_is_replayed_by_cmd_and_on_linux(folder):
    for file in (folder / "Count.tla", folder / "Count.cfg"):
        file.write_text(file.read_text(), encoding="utf-8-sig", newline="\r\n")
    above = folder.parent
    status, said = run(above, *QUORATE, "check", r"mes modèles\Count.tla")
    assert status == 1, said
    words = re.search(r"(?m)^replay: quorate (.+)", said)[1]
    python = with_drive(WINDOWS.parent / "conda/python.exe")
    (above / "again.bat").write_text(f'"{python}" -m quorate.cli.main {words}\n')
    status, said = run(above, WINDOWS.with_name("wine"), "cmd", "/c", "again.bat")
    assert status == 0, said
    status, said = run(above, sys.executable, *QUORATE[1:], "replay", "quorate-traces")
    assert status == 0, said


def test_ctrl_c_ends_a_search_with_a_result(folder):
    (folder / "ctrl_c.py").write_text(CTRL_C)
    words = "check", "Count.tla:Endless.cfg"
    status, said = run(folder, WINDOWS, "ctrl_c.py", "states", *words)
    assert status == 3, said
    assert "inconclusive: interrupted" in said


def test_the_launcher_is_a_program_that_an_editor_can_start(folder):
    status, said = run(folder, *QUORATE, "tlc", "--launcher", "faux java")
    assert status == 0, said
    java = WINDOWS.with_name("wine"), folder / "faux java/bin/java.exe"
    words = "-cp", "tla2tools.jar", "tlc2.TLC", with_drive(folder / "Count.tla"), "-tool"
    status, said = run(folder, *java, *words, "-modelcheck")
    assert status == 12, said
    assert "Invariant Small is violated" in said


def test_pluscal_is_translated(folder):
    (folder / "Toggle.tla").write_text(TOGGLE)
    status, said = run(folder, *QUORATE, "translate", "Toggle.tla")
    assert status == 0, said
    assert "BEGIN TRANSLATION" in (folder / "Toggle.tla").read_text()


def test_a_project_is_judged_but_for_its_code(folder):
    assert run(folder, *QUORATE, "init", "élection")[0] == 0
    project = folder / "élection"
    status, said = run(project, *QUORATE, "ci")
    assert status == 3, said
    assert "run it in WSL" in " ".join(said.split())
    manifest = project / "specs/manifest.toml"
    text = manifest.read_text(encoding="utf-8")
    manifest.write_text(re.sub(r"(?m)^\[\[implementations\]\]\n(.+\n)*", "", text), "utf-8")
    for command in ("ci", "report"):
        status, said = run(project, *QUORATE, command)
        assert status == 0, said


def test_a_review_ends(folder):
    status, said = run(folder, *QUORATE, "review", "Count.tla:Long.cfg", "--set", "N=2")
    assert "internal error" not in said
    assert status in (0, 3), said


def test_the_stepper_answers_and_its_worker_dies_with_it(folder):
    with subprocess.Popen([*QUORATE, "explore", "Count.tla"], cwd=folder, **STREAMS) as server:
        try:
            address = next(line for line in server.stdout if line.startswith("http://"))
            with closing(http.client.HTTPConnection(address.split("/")[2].strip())) as connection:
                connection.request("GET", f"/{address.split('/')[3]}/")
                assert connection.getresponse().status == 200
            workers = [
                process
                for process in psutil.process_iter(["cmdline", "cwd"])
                if "quorate.cli.explore_server.worker" in (process.info["cmdline"] or ())
                if process.info["cwd"] == str(folder)
            ]
        finally:
            server.kill()
    assert workers
    while any(it.is_running() and it.status() != psutil.STATUS_ZOMBIE for it in workers):
        time.sleep(0.1)


def test_a_command_that_needs_unix_says_so_in_one_line(folder):
    told = "error: quorate conform needs Linux or macOS; on Windows, run it in WSL\n"
    assert run(folder, *QUORATE, "conform", "raft") == (2, told)
