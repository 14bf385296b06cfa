"""The launcher serves the tools of TLA+, and never takes itself for a real Java."""

from __future__ import annotations

import os
import re
import subprocess
from pathlib import Path

import pytest

from quorate.tests.cli.tlc.cases import CASES


@pytest.fixture
def java(quorate):
    assert quorate("tlc", "--launcher", "a home").status == 0
    home = Path("a home").absolute()

    def run(*words: str, path: str = "") -> subprocess.CompletedProcess[str]:
        environment = {**os.environ, "PATH": f"{home / 'bin'}:{path}", "JAVA_HOME": str(home)}
        return subprocess.run(
            [home / "bin/java", *words],
            env=environment,
            capture_output=True,
            text=True,
            check=False,
        )

    return run


def test_it_has_a_version_that_the_editor_accepts(java):
    assert int(re.search(r'version "(\d+)', java("-version").stderr)[1]) >= 8


@pytest.mark.slow
def test_it_serves_tlc(java):
    Path("json.py").write_text("raise SystemExit('the folder of the spec hides a module')")
    ran = java("-Xss4m", "-cp", "tla2tools.jar", "tlc2.TLC", *CASES["invariant"].write())
    assert (ran.returncode, ran.stderr) == (12, "")


def test_it_hands_other_calls_to_a_real_java(java, quorate):
    ran = java("-cp", "tla2tools.jar", "tlc2.REPL")
    assert (ran.returncode, "tlc2.REPL needs Java" in ran.stderr) == (127, True)
    quorate("tlc", "--launcher", "second")
    real = Path("real/java").absolute()
    real.parent.mkdir()
    real.write_text('#!/bin/sh\necho "$PATH $JAVA_HOME $*"\nexit 7\n')
    real.chmod(0o755)
    for words in (["-jar", "other.jar", "a b"], ["tlc2.TLC", "-debugger", "M"]):
        ran = java(*words, path=f"second/bin:{real.parent}")
        assert (ran.returncode, ran.stdout) == (7, f"{real.parent}  {' '.join(words)}\n")


def test_it_does_not_replace_a_real_java(quorate):
    Path("bin").mkdir()
    Path("bin/java").write_text("real")
    with pytest.raises(Exception, match="is no launcher"):
        quorate("tlc", "--launcher", ".")
    assert (os.listdir("bin"), Path("bin/java").read_text()) == (["java"], "real")
