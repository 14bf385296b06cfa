"""Pages whose blocks are executed, one after another, as a reader would.

`<!-- file: NAME -->` stands above a file's text. In a block of the kind `console`, lines that begin
with `$` are commands, and below each is what it prints: `...` stands for any lines, figures that
differ from run to run are not compared, and a command that does not end with status 0 says so.
"""

from __future__ import annotations

import io
import linecache
import os
import re
import runpy
import shlex
import sys
from collections.abc import Iterator
from contextlib import redirect_stdout
from pathlib import Path

import pytest

from quorate.tests.cli.conftest import Quorate, own_imports, quorate
from quorate.tests.depth import by_depth

__all__ = ["own_imports", "quorate"]

DOCS = Path(__file__).parents[2] / "docs"
BLOCK = re.compile(
    r"(?:<!-- (?:file|spec): (\S+) -->\n)?^```(\w+)\n(.*?)^```", re.DOTALL | re.MULTILINE
)
SAMPLED = r"(?<= transitions, )\d(?:.|\n  (?!\S+: ))*"  # of a campaign, whose counts are small here
MEASURED = re.compile(rf"\d[\d.,]* ?(?:s|[MG]iB|steps/s|/s)\b|{SAMPLED}")


def files(page: str) -> Iterator[tuple[str, str]]:
    """The files of a page, in order."""
    for name, _, text in BLOCK.findall((DOCS / page).read_text(encoding="utf-8")):
        if name:
            yield name, text


def write(name: str, text: str) -> None:
    """Write a file, as an editor does: Python reads it anew."""
    place = Path(name)
    place.parent.mkdir(parents=True, exist_ok=True)
    place.write_text(text, encoding="utf-8")
    linecache.checkcache()
    here = str(Path.cwd())
    for module in [name for name, one in sys.modules.items() if _folder_of(one) == here]:
        del sys.modules[module]


def _folder_of(module: object) -> str:
    return str(getattr(module, "__file__", "")).rpartition(os.sep)[0]


def commands(block: str) -> Iterator[tuple[str, int, str]]:
    """The commands of a block, with the exit status and the output of each."""
    for part in re.split(r"^\$ ", block, flags=re.MULTILINE)[1:]:
        line, _, output = part.partition("\n")
        command, _, status = line.partition("  # exit status ")
        yield command, int(status or 0), output


def same(expected: str, printed: str) -> bool:
    """Compare output with the expected text, in which `...` matches any lines."""
    pattern = re.escape(MEASURED.sub("*", expected)).replace(r"\.\.\." + "\\\n", "(?:.*\n)*?")
    printed = re.sub(r" \(\d+ from earlier runs\)", "", printed)  # the cache outlives a test
    return re.fullmatch(pattern, MEASURED.sub("*", printed)) is not None


def run(command: str, quorate: Quorate) -> tuple[int, str]:
    """Run a command in this process, which is quicker than another."""
    program, *words = shlex.split(command)
    if program == "quorate":
        ran = quorate(*words)
        return ran.status, ran.out
    assert program == "python"
    with pytest.MonkeyPatch.context() as patch, redirect_stdout(io.StringIO()) as printed:
        patch.setattr(sys, "argv", words)
        patch.syspath_prepend(Path.cwd())
        runpy.run_path(words[0], run_name="__main__")
    return 0, printed.getvalue()


@pytest.mark.parametrize(
    ("page", "before"),
    [
        ("../README.md", None),
        ("tutorial.md", None),
        ("interleaving.md", "../README.md"),
        ("threads.md", None),
        ("how-to/read-a-counterexample.md", "tutorial.md"),
        ("reference/api.md", "../README.md"),
        ("disks.md", None),
        ("processes.md", None),
        ("progress.md", None),
        ("implementations.md", None),
        ("histories.md", None),
        ("isolation.md", None),
        ("measure.md", None),
    ],
)
def test_a_page_is_true(page: str, before: str | None, quorate: Quorate, monkeypatch) -> None:
    monkeypatch.delenv("QUORATE_CONFIRM")
    monkeypatch.delenv("COLUMNS")
    monkeypatch.setenv("QUORATE_COUNTS", by_depth("runs=0,crashes=20,schedules=40", ","))
    for name, text in files(before) if before else ():
        write(name, text)
    executed = 0
    for name, kind, text in BLOCK.findall((DOCS / page).read_text(encoding="utf-8")):
        if name:
            write(name, text)
        for command, status, output in commands(text) if kind == "console" else ():
            ended, printed = run(command, quorate)
            assert ended == status, f"{command}\n{printed}"
            assert same(output, printed), f"{command}\n{printed}"
            executed += 1
    assert executed > 0


def test_what_is_compared() -> None:
    assert same("a\n...\nb 0.5 s\n", "a\nx\ny\nb 12 s\n")
    assert same("a\n...\n", "a\n")
    assert not same("a\n...\nb\n", "a\nx\n")
    assert not same("1 state\n", "2 states\n")
