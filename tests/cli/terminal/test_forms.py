"""Each form of output has a file in `golden/`, as a window of 80 by 24 shows it.

A file has commands after `$`, each with what it prints and its exit status. A line
`edit FILE: OLD => NEW` changes the project first.
"""

from __future__ import annotations

import re
import shlex
from pathlib import Path

import pytest

from quorate.api.catalog import registry
from quorate.api.catalog.projects import project_of
from quorate.cli.commands import listing
from quorate.cli.commands.table import COMMANDS, load_command
from quorate.tests.cli import specs
from quorate.tests.cli.goldens import GOLDEN, assert_golden
from quorate.tests.cli.terminal.project import FILES
from quorate.tests.depth import quick_cases
from quorate.tests.docs.test_pages import write

pytestmark = pytest.mark.usefixtures("shared_interception")
WIDTH = 80
HEIGHT = 24
LISTED = ("chord", "consensus", "multi-paxos", "paxos", "sharding")
ELSEWHERE = {"bisect", "demo", "resolve", "stress"}
"""Their tests have the packages, databases and processes that they need."""


def require_fit(words, printed):
    """A path, the line of `-q` and the source that `infer` prints are never wrapped.

    Entries to paste are never cut.
    """
    lines = printed.partition('\n"""Invariants')[0].splitlines()
    if "-q" in words:
        assert len(lines) == 1
        return
    assert [one for one in lines if len(one) > WIDTH and len(one.strip(" \\").split()) > 2] == []
    assert "-v" in words or "[[accepted_doubts]]" in lines or len(lines) < HEIGHT


@quick_cases("translate")
@pytest.mark.parametrize("name", sorted({one.stem for one in GOLDEN.iterdir()} - ELSEWHERE))
def test_a_form_of_output(name, quorate, monkeypatch, request):
    monkeypatch.setenv("COLUMNS", str(WIDTH))
    monkeypatch.setenv("LINES", str(HEIGHT))
    some = {name: registry.manifest_of(name) for name in LISTED}
    monkeypatch.setattr(listing, "registered", lambda: (project_of(Path()).manifests | some, []))
    for file, text in FILES.items():
        specs.write(Path(), file, text)
    told = []
    script = (GOLDEN / f"{name}.txt").read_text(encoding="utf-8")
    for line in re.findall(r"^(?:\$ quorate |edit \S+: ).*", script, re.MULTILINE):
        told.append(f"{line}\n")
        if line.startswith("edit"):
            file, change = line.removeprefix("edit ").replace("\\n", "\n").split(": ", 1)
            old, new = change.split(" => ")
            write(file, specs.edited(Path(file).read_text(encoding="utf-8"), (old, new)))
        else:
            words = shlex.split(line)[2:]
            ran = quorate(*words)
            require_fit(words, ran.out)
            told.append(f"{ran.out}[exit status {ran.status}]\n\n")
    assert_golden(request, name, "".join(told).removesuffix("\n"))


@pytest.mark.slow
def test_every_command_with_a_verdict_has_a_golden_file():
    text = "".join(one.read_text(encoding="utf-8") for one in GOLDEN.iterdir())
    covered = {*re.findall(r"^\$ quorate (\w+)", text, re.MULTILINE)}
    covered |= {one.stem for one in GOLDEN.iterdir()}
    quiet = {name for name in COMMANDS if any("-q" in p.opts for p in load_command(name).params)}
    assert quiet - covered == set()
    without_verdict = {"init", "manual", "serve", "cluster", "explore", "export", "tlc"}
    assert COMMANDS.keys() - quiet == without_verdict


@pytest.mark.slow
def test_quiet_and_verbose_exclude_each_other_and_do_not_last(quorate):
    ran = quorate("list", "-q", "-v")
    assert (ran.status, "exclude each other" in ran.err) == (2, True)
    assert len(quorate("list", "-q").out.splitlines()) == 1
    assert len(quorate("list").out.splitlines()) > 1
