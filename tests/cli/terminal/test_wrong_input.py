"""Bad input, stray output and full disks each give one message and the right status."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest

from quorate.tests.cli.conftest import Quorate
from quorate.tests.cli.specs import LOCK, MANIFEST, write
from quorate.tests.depth import when_deep

PROGRAM = Path(sys.executable).parent / "quorate"


def run(command: str, folder: Path) -> subprocess.CompletedProcess[str]:
    """A shell command with the program as `$Q`, for what only a whole process shows."""
    return subprocess.run(
        ["sh", "-c", command],
        cwd=folder,
        env={**os.environ, "Q": str(PROGRAM)},
        capture_output=True,
        text=True,
        check=False,
        timeout=120,
    )


@pytest.mark.parametrize(
    ("words", "complaint"),
    [
        (("--workers", "0"), "'0' is not a whole number from 1 to 64"),
        (("--workers", "65"), "'65' is not a whole number from 1 to 64"),
        (("--workers", "1.5"), "'1.5' is not a whole number from 1 to 64"),
        (("--max-states", "0"), "'0' is not a whole number from 1"),
        (("--max-depth", "1_0"), "'1_0' is not a whole number from 1"),
        (("--max-depth", "9" * 500), "...9999999999' is not a whole number"),
        (("--time-limit", "nan"), "'nan' is not a number of seconds above 0"),
        (("--time-limit", "0"), "'0' is not a number of seconds above 0"),
        (("--time-limit", "inf"), "'inf' is not a number of seconds above 0"),
        (("--trace-dir", ""), "'' names no file or folder"),
        (("--json", ""), "'' names no file or folder"),
    ],
)
def test_option_values_are_named_with_what_is_allowed(
    quorate: Quorate, lock: str, words: tuple[str, ...], complaint: str
) -> None:
    ran = quorate("check", lock, *words)
    assert (ran.status, ran.out) == (2, "")
    assert complaint in ran.err
    assert words[0] in ran.err


@pytest.mark.slow
@pytest.mark.parametrize(
    ("words", "complaint"),
    [
        (("limit=3", "limit=4"), "--set limit is given twice, as 3 and as 4"),
        (("limit=1_0",), "limit=1_0: limit is an int"),
        (("limit=\uff13",), "limit=\uff13: limit is an int"),
        (("limit=" + "9" * 5000,), "...9999999999: limit is an int"),
        (("x" * 5000 + "=1",), "unknown parameter"),
    ],
)
def test_a_parameter_that_is_set_wrongly(
    quorate: Quorate, lock: str, words: tuple[str, ...], complaint: str
) -> None:
    ran = quorate("check", lock, *(word for text in words for word in ("--set", text)))
    assert (ran.status, ran.out) == (2, "")
    assert complaint in ran.err
    assert len(ran.err) < 1000


def test_a_model_and_its_instance_in_one_word(quorate: Quorate) -> None:
    ran = quorate("check", "percolator/late-prewrite")
    assert (ran.status, ran.out) == (2, "")
    assert "write percolator --instance late-prewrite" in ran.err


def test_parameters_that_a_spec_assumes_not_to_be_given(quorate: Quorate, tmp_path: Path) -> None:
    fair = (
        "\n    @assume\n    def fair_is_short(self) -> bool:\n"
        '        """A fair lock needs a limit below 3."""\n'
        "        return self.mode is Mode.GREEDY or self.limit < 3\n"
    )
    text = LOCK.replace("witness\n)", "witness, assume\n)").replace(
        "    @action", fair + "\n    @action", 1
    )
    write(tmp_path, "lock.py", text)
    ran = quorate("check", f"{tmp_path}/lock.py:Lock")
    assert (ran.status, ran.out) == (2, "")
    assert "Lock cannot have mode = fair, limit = 3: A fair lock needs a limit below 3." in ran.err
    assert quorate("check", f"{tmp_path}/lock.py:Lock", "--set", "limit=2").status == 0


@pytest.mark.slow
def test_a_parameter_that_is_set_twice_alike(quorate: Quorate, lock: str) -> None:
    assert quorate("check", lock, "--set", "limit=3", "--set", "limit=3").status == 0


@pytest.mark.parametrize("model", [".:Lock", "..up:Lock", "a-b:Lock"])
def test_what_is_neither_a_file_nor_a_module(quorate: Quorate, model: str) -> None:
    ran = quorate("check", model)
    assert ran.status == 2
    assert "neither a Python file (*.py) nor `package.module`" in ran.err


@pytest.mark.slow
def test_a_file_without_a_class_is_told_which_there_are(quorate: Quorate, lock: str) -> None:
    file = lock.removesuffix(":Lock")
    ran = quorate("check", file)
    assert (ran.status, ran.out) == (2, "")
    assert f"write `{file}:Class`" in ran.err
    assert f"specs: {file}:Lock, {file}:Other" in ran.err


@pytest.mark.slow
def test_a_file_that_raises_what_is_no_exception(quorate: Quorate, tmp_path: Path) -> None:
    write(tmp_path, "odd.py", "class Odd(BaseException): ...\nraise Odd('own')\n")
    ran = quorate("check", f"{tmp_path}/odd.py:Lock")
    assert ran.status == 2
    assert "cannot be imported: Odd: own" in ran.err


@pytest.mark.slow
def test_what_a_spec_prints_stays_off_stdout(tmp_path: Path) -> None:
    write(tmp_path, "lock.py", LOCK + "\nimport os\nprint('loud')\nos.system('echo louder')\n")
    ran = run("$Q check lock.py:Lock --json -", tmp_path)
    assert ran.returncode == 0
    assert json.loads(ran.stdout)["verdict"] == "holds"
    assert ran.stderr.splitlines() == ["louder", "loud"] or ran.stderr.splitlines() == [
        "loud",
        "louder",
    ]


@pytest.mark.slow
def test_what_an_adapter_prints_stays_off_stdout(quorate: Quorate, lock: str) -> None:
    assert quorate("check", lock, "--flaw", "steal", "--trace-dir", "kept").status == 1
    Path("loud.py").write_text(
        "from quorate.harness import Control\n"
        "class Adapter:\n    control = Control.IN_PROCESS\n"
        "    def start(self, parameters, flaws):\n"
        "        print('loud')\n        raise ValueError('no')\n"
    )
    ran = quorate("replay", "kept", "--against", "loud.py:Adapter", "--json", "-", "-v")
    assert ran.json["traces"][0]["outcome"] == "adapter_error"
    assert "loud" in ran.err


@pytest.mark.slow
def test_a_wrong_implementation_is_said_once(quorate: Quorate, lock: str) -> None:
    quorate("check", lock, "--flaw", "steal", "--trace-dir", "kept")
    (trace,) = Path("kept").iterdir()
    (Path("kept") / "again.itf.json").write_bytes(trace.read_bytes())
    ran = quorate("replay", "kept", "--against", "nobody")
    assert ran.status == 2
    assert ran.err.count("unknown implementation") == 1


def test_a_trace_that_has_a_property_as_another_kind(quorate: Quorate, lock: str) -> None:
    quorate("check", lock, "--flaw", "steal", "--trace-dir", "kept")
    (trace,) = Path("kept").iterdir()
    edited = json.loads(trace.read_text())
    edited["#meta"]["propertyKind"] = "step"
    trace.write_text(json.dumps(edited))
    ran = quorate("replay", trace)
    assert ran.status == 2
    assert "as 'step'; in Lock it is 'always'" in ran.err


def test_a_device_is_no_trace(quorate: Quorate) -> None:
    ran = quorate("replay", "/dev/zero")
    assert (ran.status, ran.err) == (2, "error: /dev/zero: a device, not a trace\n")


@pytest.mark.slow
@pytest.mark.skipif(not Path("/dev/full").exists(), reason="this machine has no /dev/full")
@pytest.mark.parametrize(
    "words", ["list", "check --help", *when_deep("list --json -", "--version")]
)
def test_a_full_disk_is_no_bug_of_ours(tmp_path: Path, words: str) -> None:
    ran = run(f"$Q {words} >/dev/full", tmp_path)
    assert ran.returncode == 2
    assert ran.stderr == "error: cannot write to stdout: No space left on device\n"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "status"),
    [
        ("$Q check no-such-model <&- >&- 2>&-", 2),
        ("$Q check lock.py:Lock --flaw steal <&- >&- 2>&-", 1),
        ("$Q check lock.py:Lock --flaw steal --json out.json >&-", 1),
        *when_deep(("$Q list >&-", 0), ("$Q check no-such-model 2>&-", 2)),
    ],
)
def test_closed_streams_do_not_change_the_status(tmp_path: Path, command: str, status: int) -> None:
    write(tmp_path, "lock.py", LOCK)
    ran = run(command, tmp_path)
    assert ran.returncode == status
    assert "internal error" not in ran.stderr
    assert "Traceback" not in ran.stderr
    if "out.json" in command:
        assert json.loads((tmp_path / "out.json").read_text())["verdict"] == "violated"


@pytest.mark.slow
def test_a_request_to_end_is_an_interrupt(tmp_path: Path) -> None:
    write(tmp_path, "slow.py", "open('ready', 'w').close()\nimport time\ntime.sleep(60)\n")
    command = [str(PROGRAM), "check", "slow.py:Slow"]
    with subprocess.Popen(command, cwd=tmp_path, stderr=subprocess.PIPE, text=True) as ran:
        deadline = time.monotonic() + 30
        while not (tmp_path / "ready").exists() and time.monotonic() < deadline:
            time.sleep(0.02)
        ran.send_signal(signal.SIGTERM)
        _, err = ran.communicate(timeout=30)
    assert (ran.returncode, err.splitlines()[-1]) == (3, "interrupted: inconclusive")


@pytest.mark.parametrize(
    "text",
    [
        "x = " + "[" * 10_000 + "]" * 10_000,
        "x = " + "{a=" * 10_000 + "1" + "}" * 10_000,
        "[model]\n" + ".".join(["name"] * 100_000) + " = 1",
        "[model]\n x . 'y z'" + ' . "a.b"' * 100_000 + " = 1",
    ],
)
def test_a_manifest_that_is_nested_beyond_all_measure(
    quorate: Quorate, lock: str, tmp_path: Path, text: str
) -> None:
    write(tmp_path, "manifest.toml", text)
    ran = quorate("check", lock)
    assert (ran.status, ran.out) == (2, "")
    assert ran.err.endswith("manifest.toml: tables and arrays are nested more than 50 deep\n")


@pytest.mark.parametrize("text", ["x = " + "-" * 100_000 + "1", "x = 1" + "+1" * 100_000])
def test_a_spec_that_is_nested_beyond_all_measure(quorate: Quorate, text: str) -> None:
    write(Path(), "deep.py", text)
    ran = quorate("check", "deep.py:Deep")
    assert (ran.status, ran.err.count("\n")) == (2, 1)


@pytest.mark.slow
@pytest.mark.parametrize("coding", ["utf-8-sig", "utf-16"])
def test_files_that_were_saved_with_a_mark(quorate: Quorate, lock: str, coding: str) -> None:
    """A spec, its manifest, the project's configuration, a trace and a log; lines end in CRLF."""

    def save(name: str, text: str) -> None:
        python = name.endswith(".py")  # Python itself reads no UTF-16
        saved = text.replace("\n", "\r\n").encode("utf-8-sig" if python else coding)
        Path(name).write_bytes(saved)

    save("lock.py", Path(lock.removesuffix(":Lock")).read_text())
    save("manifest.toml", MANIFEST)
    save("pyproject.toml", '[tool.quorate]\nmanifests = ["manifest.toml"]\nworkers = 1\n')
    save("log.ndjson", '{"event": "take", "node": "client1"}\n')
    assert quorate("check", "lock.py:Lock", "--flaw", "steal", "--trace-dir", "kept").status == 1
    (trace,) = Path("kept").iterdir()
    save(str(trace), trace.read_text())
    assert quorate("replay", trace).status == 0
    assert quorate("validate", "log.ndjson", "--model", "lock.py:Lock").status == 0
    assert quorate("ci").status == 0


@pytest.mark.parametrize("more", [(), ("--set", "nodes=2")])
def test_a_mistyped_annotation_is_named_with_its_line(
    quorate: Quorate, tmp_path: Path, more: tuple[str, ...]
) -> None:
    lines = (
        "from __future__ import annotations",
        "from quorate.language import *",
        "class Door(Spec):",
        "    nodes: Nodes",
        "    open: bol = False",
    )
    path = write(tmp_path, "door.py", "\n".join(lines))
    ran = quorate("check", str(path), *more)
    assert (ran.status, ran.out) == (2, "")
    assert "the annotation of open cannot be evaluated" in ran.err
    assert "door.py:5:5" in ran.err


@pytest.mark.slow
@pytest.mark.skipif(not Path("/dev/full").exists(), reason="this machine has no /dev/full")
def test_a_full_stdout_keeps_the_status_where_a_file_has_the_result(tmp_path: Path) -> None:
    ran = run("$Q list consensus --json out.json >/dev/full", tmp_path)
    assert ran.returncode == 0
    assert "cannot write to stdout" in ran.stderr
    assert "consensus" in (tmp_path / "out.json").read_text()
