"""Pages whose blocks are executed, one after another, as a reader would.

`<!-- file: NAME -->` stands above a file's text. In a block of the kind `console`, lines that begin
with `$` are commands, and below each is what it prints: `...` stands for any lines, figures that
differ from run to run are not compared, and a command that does not end with status 0 says so.

Other marks above a block: `append: NAME` adds to a file, and `from: NAME` quotes one.
`change: NAME` applies a diff, and `mistake: NAME` does so until the end of the next commands.
Commands that are marked `slow` run only with `--deep`, with ample time for a busy machine.
"""

from __future__ import annotations

import io
import linecache
import os
import re
import runpy
import shlex
import shutil
import sys
import textwrap
from collections.abc import Iterator
from contextlib import redirect_stdout
from pathlib import Path

import pytest

from quorate.tests.cli import specs
from quorate.tests.cli.conftest import Quorate, own_imports, quorate
from quorate.tests.cli.scaffolding.test_init_nodes import require
from quorate.tests.depth import by_depth, when_deep
from quorate.tests.harness.servers.fixtures import postgres, redis_server

__all__ = ["own_imports", "postgres", "quorate", "redis_server"]

DOCS = Path(__file__).parents[2] / "docs"
PROJECT = Path("pyproject.toml")
BLOCK = re.compile(
    r"(?:<!-- (\w+)(?:: (\S+))? -->\n)?^```(\w+)\n(.*?)^```", re.DOTALL | re.MULTILINE
)
LINK = re.compile(r"\]\(([\w/-]+\.md)")
SAMPLED = r"(?<= transitions, )\d(?:.|\n  (?!\S+: ))*"  # of a campaign, whose counts are small here
MEASURED = re.compile(rf"\d[\d.,]* ?(?:s|[MG]iB|steps/s|/s)\b|{SAMPLED}")


def files(page: str) -> Iterator[tuple[str, str]]:
    """The files of a page, in order."""
    for mark, name, _, text in BLOCK.findall((DOCS / page).read_text(encoding="utf-8")):
        if mark in ("file", "spec"):
            yield name, text


def write(name: str, text: str) -> None:
    """Write a file, as an editor does: Python reads it anew."""
    place = Path(name)
    place.parent.mkdir(parents=True, exist_ok=True)
    place.write_text(text, encoding="utf-8")
    # Bytecode hides an edit that keeps the size, if it comes within the same second.
    shutil.rmtree(place.parent / "__pycache__", ignore_errors=True)
    linecache.checkcache()
    folders = str(Path.cwd()), str(place.absolute().parent)
    for module in [name for name, one in sys.modules.items() if _folder_of(one) in folders]:
        del sys.modules[module]


def _folder_of(module: object) -> str:
    return str(getattr(module, "__file__", "")).rpartition(os.sep)[0]


def edit(mark: str, name: str, text: str) -> None:
    """Do what a marked block says about a file."""
    if mark in ("file", "spec"):
        write(name, text)
        return
    old = Path(name).read_text(encoding="utf-8")
    if mark == "append":
        write(name, f"{old}\n{text}")
    elif mark == "from":
        assert any(textwrap.indent(text, " " * depth) in old for depth in range(0, 24, 4)), text
    else:
        lines = text.splitlines(keepends=True)
        was, new = ("".join(one[1:] for one in lines if one[0] != sign) for sign in "+-")
        assert old.count(was) == 1, was
        write(name, old.replace(was, new))


def commands(block: str) -> Iterator[tuple[str, int, str]]:
    """The commands of a block, with the exit status and the output of each."""
    for part in re.split(r"^\$ ", block, flags=re.MULTILINE)[1:]:
        line, _, output = part.partition("\n")
        command, _, status = line.partition("  # exit status ")
        yield command, int(status or 0), output


def same(expected: str, printed: str) -> bool:
    """Compare output with the expected text, in which `...` matches any lines."""
    pattern = re.escape(MEASURED.sub("*", expected)).replace(r"\.\.\." + "\\\n", "(?:.*\n)*?")
    printed = re.sub(r" \((\d+ )?cached\)", "", printed)  # the cache outlives a test
    return re.fullmatch(pattern, MEASURED.sub("*", printed)) is not None


def run(command: str, quorate: Quorate) -> tuple[int, str]:
    """Run a command in this process, which is quicker than another."""
    program, *words = shlex.split(command)
    if program == "quorate":
        ran = quorate(*words)
        return ran.status, ran.out
    if program == "cd":
        if (DOCS.parent / words[0]).is_dir() and not Path(words[0]).exists():  # of the clone
            shutil.copytree(DOCS.parent / words[0], words[0])
        os.chdir(words[0])
        return 0, ""
    assert program == "python"
    with pytest.MonkeyPatch.context() as patch, redirect_stdout(io.StringIO()) as printed:
        patch.setattr(sys, "argv", words)
        patch.syspath_prepend(Path.cwd())
        runpy.run_path(words[0], run_name="__main__")
    return 0, printed.getvalue()


LEASE = ("language.md", "attach-your-code.md", "reference/system.md")
WAYS_IN = ("start.md", "from-tla.md", "other-languages.md", "own-raft.md", "databases.md")


def transcript(name: str) -> str:
    """Name a file of further examples in the same form, which the manual does not show."""
    return f"../tests/docs/transcripts/{name}.txt"


PAGES = {  # each with the pages whose files it continues
    **dict.fromkeys(
        ["../README.md", *WAYS_IN, "language.md", "interleaving.md", "histories.md"], ()
    ),
    **dict.fromkeys(["attach-your-code.md", "engines.md"], ("language.md",)),
    **dict.fromkeys(["ci.md", "reference/system.md"], LEASE),
    "../checkers/specs/measure/README.md": (),
    "../examples/kafka/guide.md": (),
    "../implementations/README.md": (),
    transcript("classes"): ("language.md", "start.md"),
    **dict.fromkeys(map(transcript, ["modules", "module_logs"]), ("from-tla.md",)),
    **dict.fromkeys(map(transcript, ["code", "lease", *when_deep("report")]), LEASE),
    **dict.fromkeys(map(transcript, ["discovery", "election", "formulas", "journal", "kafka"]), ()),
    **dict.fromkeys(map(transcript, ["leader", "pool", "tlc"]), ()),
    **dict.fromkeys(map(transcript, when_deep("races", "sweeper", "tickets")), ()),
}
SERVERS = {
    "databases.md": ("postgres", "redis_server"),
    transcript("sweeper"): ("postgres",),
    transcript("tickets"): ("postgres",),
}
TOOLS = {"other-languages.md": ("go",)}  # which only slow commands need


@pytest.mark.slow
@pytest.mark.parametrize("page", PAGES)
@pytest.mark.usefixtures("shared_interception")
def test_a_page_is_true(page: str, quorate: Quorate, monkeypatch, request) -> None:
    for server in SERVERS.get(page, ()):
        request.getfixturevalue(server)
    monkeypatch.setenv("GOPROXY", "off")
    monkeypatch.delenv("QUORATE_CONFIRM")
    monkeypatch.delenv("COLUMNS")
    monkeypatch.setenv("QUORATE_COUNTS", by_depth("runs=0,crashes=20,schedules=40", ","))
    for before in PAGES[page]:
        for name, text in files(before):
            specs.write(Path(), name, text)
    executed = 0
    wrong = []
    repairs = {}
    for mark, name, kind, text in BLOCK.findall((DOCS / page).read_text(encoding="utf-8")):
        if mark == "mistake":
            repairs.setdefault(name, Path(name).read_text(encoding="utf-8"))
        if mark in ("file", "spec", "append", "from", "change", "mistake"):
            edit(mark, name, text)
        if kind != "console":
            continue
        quick, slow = ((), commands(text)) if mark == "slow" else (commands(text), ())
        for command, status, output in [*quick, *when_deep(*slow)]:
            if slow:
                require(*TOOLS.get(page, ()))
            ended, printed = run(command, quorate)
            if ended != status or not same(output, printed):
                wrong.append(f"$ {command}  # exit status {ended}\n{printed}")
            executed += 1
        while repairs:
            write(*repairs.popitem())
    assert not wrong, "\n".join(wrong)
    assert executed > 0


@pytest.mark.parametrize("page", WAYS_IN)
def test_each_way_in_leads_from_nothing_to_a_green_ci(page: str) -> None:
    assert PAGES[page] == ()
    assert "$ quorate ci\n" in (DOCS / page).read_text(encoding="utf-8")


def test_the_manual_is_short() -> None:
    def words(*patterns: str) -> int:
        pages = (page for pattern in patterns for page in DOCS.parent.glob(pattern))
        return sum(len(page.read_text(encoding="utf-8").split()) for page in pages)

    assert words("README.md") < 900
    assert words("ARCHITECTURE.md", "CONTRIBUTING.md") < 3000
    assert words("README.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "docs/**/*.md") <= 35_000


def test_readme_lists_every_page() -> None:
    table = (DOCS.parent / "README.md").read_text(encoding="utf-8").partition("## The manual")[2]
    pages = {page.relative_to(DOCS.parent).as_posix() for page in DOCS.rglob("*.md")}
    assert pages - {*LINK.findall(table)} == {"docs/index.md"}  # which only builds the site


def test_what_is_compared() -> None:
    assert same("a\n...\nb 0.5 s\n", "a\nx\ny\nb 12 s\n")
    assert same("a\n...\n", "a\n")
    assert not same("a\n...\nb\n", "a\nx\n")
    assert not same("1 state\n", "2 states\n")
