"""Text of users reaches a terminal and a pipeline as text: no colours, no commands, no markup."""

from __future__ import annotations

import contextlib
import os
import pty
import re
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from quorate.api.judging.specs import unreadable
from quorate.reports.annotations import workflow_commands
from quorate.reports.markdown import markdown
from quorate.tests.cli.conftest import run_program
from quorate.tests.cli.specs import write

SPEC = '''
from quorate.language import Spec, action, flaw, invariant

class Odd(Spec):
    """[red]Bold[/red] \x1b]0;title\x07 and :bug: here."""
    said: bool = False
    wrong: bool = flaw("a \x1b[8mhidden\x1b[0m flaw")

    @action
    def go(self) -> None:
        self.said = True

    @invariant
    def [name](self) -> bool:
        """[blue]Never\x1b[2J[/blue] :bug:"""
        return not self.said
'''.replace("[name]", "calm")
MANIFEST = """
[model]
name = "odd\\u001b[31m"
spec = "odd:Odd"
title = "[red]Odd\\u001b[2J :bug:"

[[instances]]
name = "one"
parameters = {}
"""
STYLE = re.compile(r"\x1b\[[0-9;]*[mK]")  # colours, and the end of a line that is written again


def on_terminal(folder: Path, *words: str) -> str:
    """A command's output on a terminal, without Quorate's own styles."""
    ours, theirs = pty.openpty()
    with (
        pytest.MonkeyPatch.context() as patch,
        ThreadPoolExecutor(1) as pool,
        open(theirs, "w", encoding="utf-8") as terminal,
    ):
        said = pool.submit(_read_all, ours)
        patch.chdir(folder)
        patch.setenv("TERM", "xterm-256color")
        patch.setenv("COLUMNS", "200")
        patch.setattr(sys, "stdout", terminal)
        patch.setattr(sys, "stderr", terminal)
        run_program(*words)
    return said.result().decode()


def _read_all(terminal: int) -> bytes:
    said = b""
    with contextlib.suppress(OSError):  # Linux says so where the other end is closed
        while piece := os.read(terminal, 1 << 16):
            said += piece
    os.close(terminal)
    return said


@pytest.mark.slow
@pytest.mark.parametrize(
    "words", [("list", "odd.py:Odd"), ("check", "odd.py:Odd"), ("ci",), ("replay", "kept")]
)
def test_a_terminal_gets_text(tmp_path: Path, words: tuple[str, ...]) -> None:
    write(tmp_path, "odd.py", SPEC)
    write(tmp_path, "manifest.toml", MANIFEST)
    write(
        tmp_path, "pyproject.toml", '[tool.quorate]\nmanifests = ["manifest.toml"]\nworkers = 1\n'
    )
    if words[0] == "replay":
        on_terminal(tmp_path, "check", "odd.py:Odd", "--trace-dir", "kept")
    said = on_terminal(tmp_path, *words)
    assert "calm" in said
    assert "\r\n" in said  # as only a terminal ends a line
    if words[0] in ("list", "check"):
        assert "[blue]Never␛[2J[/blue] :bug:" in said
    assert "🐛" not in said
    for hidden in ("odd\x1b[31m", "\x1b[8m", "\x1b[2J", "\x1b]", "\x07", "\x9b"):
        assert hidden not in said
    assert not re.search("[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f]", STYLE.sub("", said))


@pytest.mark.parametrize("words", [("check", "a", "b{}"), ("list", "--a{}"), ("a{}",)])
def test_a_wrong_command_is_told_as_text(words: tuple[str, ...], capsys) -> None:
    given = [word.format("\x1b[2J\u202e") for word in words]
    status = run_program(*given)
    said = capsys.readouterr().err
    assert (status, "[2J" in said) == (2, True)
    assert not re.search("[\x1b\u202e]", said)


def test_files_keep_the_text_whole(quorate) -> None:
    write(Path(), "odd.py", SPEC)
    ran = quorate("list", "odd.py:Odd", "--json", "-")
    assert ran.status == 0
    (model,) = ran.json["models"]
    assert model["flaws"][0]["text"] == "a \x1b[8mhidden\x1b[0m flaw"


def test_annotations_have_no_control_characters(tmp_path: Path) -> None:
    problem = unreadable(tmp_path / "a\x1b[2J.toml", "wrong\r\n::error::\x07")
    assert not re.search("[\x00-\x08\x0b-\x1f]", markdown([problem]))
    assert "a␛[2J.toml" in workflow_commands([problem])
    assert "wrong␍%0A::error::␇\n" in workflow_commands([problem])


@pytest.mark.slow
@pytest.mark.parametrize("command", ["check", "list"])
def test_text_of_a_spec_is_no_workflow_command(quorate, monkeypatch, command: str) -> None:
    monkeypatch.setenv("GITHUB_ACTIONS", "true")
    said = "\\n ::warning::a ##[error]b"
    text = SPEC.replace("not self.said", "True").replace(
        "= True", f'= True; assert 1 > 2, "{said}"'
    )
    write(Path(), "odd.py", text.replace('"a \x1b[8mhidden\x1b[0m flaw"', f'"{said}"'))
    shown = quorate(command, "odd.py:Odd").out
    assert "::warning::a" in shown
    assert not re.search(r"^\s*::|##\[", shown, re.MULTILINE)
