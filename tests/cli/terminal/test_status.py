"""Exit statuses and the messages that come with them; files that results go to."""

from __future__ import annotations

import contextlib
import io
import json
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from quorate.api.folders import require_writable
from quorate.checkers.errors import InternalDisagreement, SpecProblem
from quorate.cli.terminal.outputs import JsonOutput
from quorate.cli.terminal.status import outcome, prepare_process, tell
from quorate.language.base.diagnostics import Code, Diagnostic, SpecErrors
from quorate.support.errors import UsageError
from quorate.support.results import Status
from quorate.tests.cli.conftest import run_program

PROGRAM = Path(sys.executable).parent / "quorate"


def fail(error: BaseException) -> Status:
    """The outcome of a command that fails."""

    def command() -> Status:
        raise error

    return outcome(command)


@pytest.mark.parametrize(
    ("error", "status", "message"),
    [
        (UsageError("no such thing"), 2, "error: no such thing\n"),
        (SpecProblem("no symmetry"), 2, "error: no symmetry\n"),
        (SpecErrors([Diagnostic(Code.NAME, "who?", None)]), 2, "error[Q301]: who?\n"),
        (KeyboardInterrupt(), 3, "interrupted: inconclusive\n"),
    ],
)
def test_failures_that_are_not_ours(
    error: BaseException, status: int, message: str, capsys: pytest.CaptureFixture[str]
) -> None:
    assert fail(error) == status
    assert capsys.readouterr() == ("", message)


@pytest.mark.parametrize("error", [InternalDisagreement("two answers"), KeyError("x")])
def test_our_own_failures(
    error: Exception, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    assert fail(error) == 4
    quiet = capsys.readouterr().err
    assert f"internal error: {type(error).__name__}" in quiet
    assert "QUORATE_DEBUG=1" in quiet
    assert "Traceback" not in quiet
    monkeypatch.setenv("QUORATE_DEBUG", "1")
    assert fail(error) == 4
    assert "Traceback" in capsys.readouterr().err


def test_json_in_a_file_is_complete_or_not_there(tmp_path: Path) -> None:
    path = tmp_path / "out.json"
    output = JsonOutput(str(path))
    assert list(tmp_path.iterdir()) == []
    with pytest.raises(TypeError):
        output.write({"cannot be written": object()})
    assert list(tmp_path.iterdir()) == []
    output.write({"a": 1})
    assert json.loads(path.read_text()) == {"a": 1, "doubts": [], "limits": []}
    assert path.stat().st_mode & 0o777 == 0o666 & ~_umask()
    assert list(tmp_path.iterdir()) == [path]


def test_json_that_cannot_be_put_in_place_leaves_nothing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def full(*_: object) -> None:
        raise OSError(28, "No space left on device")

    monkeypatch.setattr(os, "replace", full)
    assert not JsonOutput(str(tmp_path / "out.json")).write({"a": 1})
    assert "--json" in capsys.readouterr().err
    assert list(tmp_path.iterdir()) == []


def test_a_character_that_the_terminal_lacks_is_escaped(monkeypatch: pytest.MonkeyPatch) -> None:
    written = io.BytesIO()
    monkeypatch.setattr(sys, "stdout", io.TextIOWrapper(written, "latin-1"))
    prepare_process()
    tell("é → è")
    assert written.getvalue() == b"\xe9 \\u2192 \xe8\n"


def _umask() -> int:
    mask = os.umask(0)
    os.umask(mask)
    return mask


def test_a_device_is_written_to_not_replaced() -> None:
    JsonOutput("/dev/null").write({"a": 1})
    assert Path("/dev/null").is_char_device()


@pytest.mark.parametrize("target", ["no/where.json", "file/x.json", "."])
def test_a_place_that_cannot_be_written(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, target: str
) -> None:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "file").write_text("")
    with pytest.raises(UsageError, match="--json"):
        JsonOutput(target)


def test_a_folder_is_made_only_when_it_is_needed(tmp_path: Path) -> None:
    require_writable(tmp_path / "a" / "b", "--trace-dir", create=True)
    assert list(tmp_path.iterdir()) == []
    (tmp_path / "file").write_text("")
    with pytest.raises(UsageError, match="is not a folder"):
        require_writable(tmp_path / "file" / "b", "--trace-dir", create=True)


@pytest.mark.slow
def test_light_commands_import_nothing_heavy() -> None:
    commands = [["--help"], ["check", "--help"], ["check", "no-such-model"], ["list"]]
    code = (
        "import sys\nfrom quorate.cli.main import main\n"
        f"for words in {commands!r}:\n"
        " sys.argv = ['quorate', *words]\n"
        " try: main()\n except SystemExit: pass\n"
        " heavy = {'numba', 'llvmlite', 'numpy', 'rich'} & set(sys.modules)\n"
        " sys.stderr.write(f'heavy: {sorted(heavy)}\\n')\n"
    )
    ran = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert re.findall("heavy: (.*)", ran.stderr) == ["[]", "[]", "[]", "['rich']"]


def test_the_program_reports_usage_errors_without_a_traceback(capsys) -> None:
    for words in (["chek"], ["check"], ["check", "x", "--workers", "0"], ["check", "--sett", "a"]):
        status = run_program(*words)
        said = capsys.readouterr()
        assert (status, said.out) == (2, "")
        assert "Error: " in said.err
        assert "Traceback" not in said.err


def run_unread(*words: object) -> tuple[int, bytes]:
    """The exit status of the program when nobody reads its stdout, and stderr.

    That without what is being done, as a slow machine has it said.
    """
    command = [str(PROGRAM), *map(str, words)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as ran:
        assert ran.stdout is not None
        assert ran.stderr is not None
        ran.stdout.close()
        said = ran.stderr.readlines()
        return ran.wait(), b"".join(line for line in said if not re.search(rb"\(\d+ s\)$", line))


def run_unread_here(*words: object) -> tuple[int, bytes]:
    """The same in this process, which does not show what Python does at its exit."""
    ours, theirs = os.pipe()
    os.close(ours)
    with (
        open(theirs, "w", encoding="utf-8") as unread,
        contextlib.redirect_stdout(unread),
        contextlib.redirect_stderr(io.StringIO()) as said,
    ):
        status = run_program(*words)
    return status, re.sub(r"(?m)^.*\(\d+ s\)\n", "", said.getvalue()).encode()


@pytest.mark.slow
def test_nobody_reads_the_output() -> None:
    assert run_unread("list") == (0, b"")


@pytest.mark.slow
def test_the_answer_does_not_depend_on_who_reads_it(lock: str, tmp_path: Path) -> None:
    saved = tmp_path / "out.json"
    check = ["check", lock, "--set", "clients=3", "--trace-dir", tmp_path]
    assert run_unread_here(*check, "--json", saved) == (0, b"")
    assert json.loads(saved.read_text())["verdict"] == "holds"
    assert run_unread(*check, "--flaw", "steal") == (1, b"")
    assert run_unread_here(*check, "--flaw", "steal", "--json", "-") == (1, b"")
    (trace,) = tmp_path.glob("*.itf.json")
    assert run_unread_here("replay", trace, "--model", lock) == (0, b"")
    text = trace.read_text()
    other = tmp_path / "other.itf.json"
    other.write_text(text.replace('"outcome": "reproduced"', '"outcome": "not_reproduced"'))
    assert run_unread_here("replay", trace, other, "--model", lock) == (1, b"")


@pytest.mark.parametrize(
    ("error", "status", "said"),
    [
        (SystemExit(1), 2, "sys.exit(1) was called at "),
        (GeneratorExit(), 4, "internal error: GeneratorExit"),
        (ImportError("x.so: failed to map segment from shared object"), 3, "out of memory"),
    ],
)
def test_no_exception_ends_with_the_status_of_a_violation(error, status, said, capsys) -> None:
    assert fail(error) == status
    assert said in capsys.readouterr().err


@pytest.mark.slow
def test_nobody_reads_the_help() -> None:
    assert run_unread("--help") == (0, b"")


COUNTERS = """
from quorate.language import *

class Ring(Spec):
    x: int = 0

    @action
    def step(self) -> None:
        self.x = (self.x + 1) % 5

    fair = weak_fairness(step)

    @always_eventually
    def returns(self) -> bool:
        return self.x == 0

class Endless(Spec):
    terms: list[int] = [0] * 4

    @action
    def tick(self, i: int) -> None:
        require(0 <= i < 4)
        require(all(self.terms[j] == 0 for j in range(4) if j > i))  # one way to each state
        self.terms[i] += 1
"""
on_linux = pytest.mark.skipif(sys.platform != "linux", reason="needs Linux's limits, and glibc")


def check_within(megabytes: int | None, folder: Path, text: str, name: str) -> tuple[int, str]:
    """The status and output of a check under `ulimit -v`."""
    (folder / "s.py").write_text(text)
    limit = f"ulimit -v {megabytes << 10}; " if megabytes else ""
    words = ["sh", "-c", f'{limit}exec "$0" check s.py:{name} -v 2>&1', PROGRAM]
    ran = subprocess.run(words, cwd=folder, capture_output=True, text=True, check=False)
    return ran.returncode, ran.stdout


@pytest.mark.slow
@on_linux
def test_a_small_spec_holds_in_a_small_address_space(tmp_path: Path) -> None:
    status, said = check_within(600, tmp_path, COUNTERS, "Ring")
    assert (status, "between(0, 4)" in said) == (0, True), said


@pytest.mark.slow
@on_linux
def test_an_infinite_spec_ends_in_a_small_address_space_and_names_its_variable(
    tmp_path: Path,
) -> None:
    status, said = check_within(500, tmp_path, COUNTERS, "Endless")
    assert status == 3, said
    assert "inconclusive: values still grow" in said
    result = " ".join(said.partition("inconclusive:")[2].split())  # without lines of progress
    assert "`within(all(x < 3 for x in self.terms))`" in result


@pytest.mark.slow
@on_linux
@pytest.mark.parametrize(
    ("megabytes", "call", "status"), [(None, "exit(1)", 4), (900, "abort()", 3)]
)
def test_native_code_that_gives_up_is_no_violation(tmp_path: Path, megabytes, call, status) -> None:
    text = f"import ctypes\nctypes.CDLL(None).{call}\n"
    assert check_within(megabytes, tmp_path, text, "S")[0] == status


def test_a_broken_installation_is_not_blamed_on_the_memory() -> None:
    text = "import sys, quorate.cli.main as m; sys.modules['quorate.language'] = None; m.main()"
    ran = subprocess.run([sys.executable, "-c", text], capture_output=True, text=True, check=False)
    assert (ran.returncode, ran.stderr[:35]) == (4, "internal error: ModuleNotFoundError")
