"""The calls of the TLA+ extension of VS Code get what it needs to show a result."""

from __future__ import annotations

import os
import socket
import sys
from pathlib import Path

import pytest

from quorate.cli.tlc import panel
from quorate.tests.cli.conftest import run_program
from quorate.tests.cli.tlc.cases import CASES

SMOKE = ["-tool", "-modelcheck", "-simulate", "-noTE", "-debugger"]


def test_a_smoke_test_runs_without_its_debugger(quorate):
    ran = quorate("tlc", *CASES["invariant"].write(), *SMOKE, "nosuspend,port=20000")
    assert (ran.status, CASES["invariant"].line.removeprefix("Error: ") in ran.out) == (12, True)
    assert "-debugger has no effect" in ran.out
    assert "Debugger is listening" not in ran.out


@pytest.mark.parametrize("settings", [[], ["port=20000"], ["suspend,nohalt"]])
def test_a_debugger_that_would_wait_is_refused_on_stderr_too(settings, quorate):
    ran = quorate("tlc", *CASES["invariant"].write(), *SMOKE, *settings)
    reason = "Quorate does not support -debugger"
    assert (ran.status, reason in ran.out, reason in ran.err) == (1, True, True)


def test_a_flag_of_sany_is_refused_on_stderr_too(quorate):
    assert "does not support -s" in quorate("tlc", "tla2sany.SANY", "-s", "M").err


def checked(flags: str, connect) -> tuple[int, str]:
    """The status of a check whose stdout is connected in some way, and all after its last line."""
    words = CASES["invariant"].write()
    reading, writing = connect()
    with open(writing, "w") as stdout, pytest.MonkeyPatch.context() as patch:
        patch.setattr(sys, "stdout", stdout)
        status = run_program("tlc", *words, *flags.split())
    with open(reading) as output:
        return status, output.read().partition("Finished in")[2]


def as_the_editor() -> list[int]:
    return [end.detach() for end in socket.socketpair()]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("flags", "connect", "age", "waits"),
    [
        ("-tool", as_the_editor, 0, True),
        ("-tool", as_the_editor, 3600, False),
        ("-tool", as_the_editor, None, False),
        ("-tool", os.pipe, 0, False),
        ("", as_the_editor, 0, False),
    ],
)
def test_only_a_check_that_the_panel_shows_waits_for_it(
    flags, connect, age, waits, quorate, manual_clock, monkeypatch
):
    if age is not None:
        Path("Own.out").touch()
        saved = Path("Own.out").stat().st_mtime
        monkeypatch.setattr(panel, "time", lambda: saved + age)
    monkeypatch.setattr(panel, "sleep", manual_clock.advance)
    status, rest = checked(flags, connect)
    assert (status, rest.endswith("\n\n\n")) == (12, waits)


def test_stopping_the_wait_keeps_the_status(quorate, manual_clock, monkeypatch):
    def stop(_):
        raise KeyboardInterrupt

    Path("Own.out").touch()
    monkeypatch.setattr(panel, "time", lambda: 0)
    monkeypatch.setattr(panel, "sleep", stop)
    assert checked("-tool", as_the_editor)[0] == 12
