"""Results on a real terminal, and commands that are meant to be copied."""

from __future__ import annotations

import fcntl
import os
import pty
import struct
import subprocess
import sys
import termios

import pytest

from quorate.cli.terminal import stages
from quorate.cli.terminal.screen import present, to_copy
from quorate.support import system
from quorate.support.results import CommandResult, Status


@pytest.mark.parametrize("columns", [40, 57])
def test_a_shell_reads_a_continued_command_as_one(columns, monkeypatch):
    monkeypatch.setenv("COLUMNS", str(columns))
    command = (
        "printf '[%s]' --set 'a b' --flaw \"it's\" --fixed " + "folder/" * 12 + " '$HOME' '\\'"
    )
    printed = to_copy("again:", command).plain
    assert printed.count("\n") > 1
    ran = [subprocess.check_output(["sh", "-c", one]) for one in (command, printed[6:])]
    assert ran[0] == ran[1]


def test_on_windows_a_command_is_one_line_with_the_quotes_of_cmd(monkeypatch):
    monkeypatch.setenv("COLUMNS", "40")
    monkeypatch.setattr(system, "_PLATFORM", "win32")
    command = r"""quorate check 'mes modèles\A.tla' --flaw "it's" --set 'S="a"' '$x' 'out\'"""
    expected = r"""quorate check "mes modèles\A.tla" --flaw "it's" --set 'S="a"' '$x' 'out\'"""
    assert to_copy("again:", command).plain == f"again: {expected}"


def test_a_result_fits_the_terminal_and_takes_the_place_of_the_stage(monkeypatch):
    ours, theirs = pty.openpty()
    fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("4H", 22, 44, 0, 0))
    monkeypatch.setenv("NO_COLOR", "1")
    with open(theirs, "w", encoding="utf-8") as terminal:
        monkeypatch.setattr(sys, "stderr", terminal)
        stages._write("compiling")
        present(CommandResult(Status.HOLDS, "holds", "", ["word " * 12] * 20), list, terminal)
        terminal.flush()
        written = b""
        while written.count(b"\n") < 21:
            written += os.read(ours, 9999)
    os.close(ours)
    stage, _, result = written.decode().rpartition("\r\x1b[K")
    lines = result.splitlines()
    assert (stage, lines[0], len(lines)) == ("\r\x1b[Kcompiling\r", "holds", 21)
    assert max(map(len, lines)) == 44
