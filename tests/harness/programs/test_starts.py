"""Slow starts, old binaries, and the cause and line of a failure."""

import os
import shutil
from pathlib import Path

import pytest

from quorate.harness.programs import Program, launcher
from quorate.harness.programs.sources import ProgramSources
from quorate.support.errors import UsageError
from quorate.tests.harness.programs.driving import puppet, puppet_command

JAVA = """java.lang.reflect.InvocationTargetException
\tat java.base/java.lang.reflect.Method.invoke(Method.java:568)
\tat Main.main(Main.java:30)
Caused by: java.lang.IllegalStateException: empty
\tat java.base/java.util.ArrayDeque.pop(ArrayDeque.java:594)
\tat Pool.take(Pool.java:7)
\tat Main.apply(Main.java:12)"""
GO = """panic: empty

goroutine 1 [running]:
runtime.gopanic()
\t/usr/lib/go/src/runtime/panic.go:884 +0x212
pool.Take()
\t{folder}/pool.go:7 +0x27"""


@pytest.mark.parametrize(
    ("stack", "described"),
    [
        (JAVA, "java.lang.IllegalStateException: empty (src/Pool.java:7)"),
        (GO, "panic: empty (pool.go:7)"),
    ],
    ids=["java", "go"],
)
def test_a_failure_is_its_root_cause_at_the_codes_own_line(tmp_path, stack, described):
    (tmp_path / "src").mkdir()
    for name in "src/Main.java", "src/Pool.java", "pool.go":
        (tmp_path / name).touch()
    assert ProgramSources(tmp_path).described(stack.format(folder=tmp_path)) == described


@pytest.mark.parametrize(
    ("age", "build", "is_doubted"), [(-60, None, True), (60, None, False), (-60, "make", False)]
)
def test_a_binary_that_is_older_than_a_source_is_a_doubt(tmp_path, age, build, is_doubted):
    binary = Path(shutil.copy(shutil.which("true"), tmp_path / "node"))
    (source := tmp_path / "node.go").touch()
    os.utime(binary, (0, source.stat().st_mtime + age))
    tested = Program(["./node"], cwd=tmp_path, build=build).tested_code()
    assert ("is older than" in str(tested)) == is_doubted


@pytest.mark.slow
def test_a_start_may_take_long_only_while_the_command_works(monkeypatch):
    monkeypatch.setattr(launcher, "HELLO_SECONDS", 0.2)
    spent = iter(range(1, 10_000))
    monkeypatch.setattr(launcher, "processor_seconds_below", lambda _: next(spent))
    with Program(["sh", "-c", 'sleep 0.7; exec "$@"', "-", *puppet_command()]) as program:
        assert program.has_nodes()
    monkeypatch.setattr(launcher, "processor_seconds_below", lambda _: 0)
    with Program(["sleep", "600"]) as program, pytest.raises(UsageError, match="has not answered"):
        program.has_nodes()


@pytest.mark.slow
def test_a_program_may_greet_before_it_reads(monkeypatch):
    monkeypatch.setattr(launcher, "HELLO_SECONDS", 86_400)
    greeting = '{"version":1,"mode":"nodes"}'
    with Program(["sh", "-c", f"echo '{greeting}'; sleep 0.2; cat > /dev/null"]) as program:
        assert program.has_nodes()


@pytest.mark.slow
def test_trusted_actions_may_have_reasons():
    hello = "answer.update(mode='steps', options={'trusted': {'release': 'callers check it'}})"
    with puppet(hello=hello) as program:
        assert program.trusted == {"release": "callers check it"}
