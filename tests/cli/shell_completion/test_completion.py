"""A Tab completes the line, quickly and without running a project's code."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from quorate.cli.shell_completion import known
from quorate.cli.shell_completion.answer import FILES, answer, completions
from quorate.tests.cli.specs import LOCK, write
from quorate.tests.meta.test_imports import imported


@pytest.fixture(autouse=True)
def project(quorate):
    quorate("init")
    spec = Path("specs/election.py")
    spec.write_text(f"{spec.read_text()}\nopen('ran', 'w')\n")
    write(Path(), "a lock.py", LOCK)
    yield
    assert not Path("ran").exists()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("re", "review report replay resolve"),
        ("--ver", "--version"),
        ("--completion ", "bash zsh fish"),
        ("check raft --wa", "--watch"),
        ("ci --no", "--no-cache"),
        ("check ele", "election"),
        ("check --workers 2 --symmetry two-phase-commit-forw", "two-phase-commit-forwarding"),
        ("report election ele", "election"),
        ("check specs/", FILES),
        ("explore ele", f"election {FILES}"),
        ("replay ", FILES),
        ("check election --json ", FILES),
        ("check election --workers ", ""),
        ("check election --engine ind", "induction"),
        ("conform election --cover ", "edges actions paths"),
        ("cluster ra", "raft"),
        ("check election --instance ", "three-servers bad-network forgetful"),
        ("check election --instance=b", "--instance=bad-network"),
        ("check specs/election.py:Election --flaw ", "forgetful"),
        ("check election --property ", "deadlock elected one_leader"),
        ("check election --set ", "servers= lossy= duplicating="),
        ("check election --set lossy=", "lossy=true lossy=false"),
        ("conform election --against ", "server"),
        ("replay t.json --model=election --against ", "server"),
        ("check 'a lock.py' --flaw ", "steal"),
        ("check a\\ lock.py --set 're", "reentrant="),
        ("check raft --flaw vote_not_p", "vote_not_persisted"),
        ("check raft --set pre_vote=t", "pre_vote=true"),  # of a layer
        ("check nothing --flaw ", ""),
        ("check --flaw ", ""),
        ("nothing x", ""),
    ],
)
def test_a_line_is_completed(line, words):
    assert set(completions(f"quorate {line}")) == set(words.split())


def test_files_that_are_being_edited_give_what_is_left(capsys):
    Path("specs/election.py").write_text("def (")
    assert set(completions("quorate check election --flaw ")) == {"forgetful"}
    Path("specs/manifest.toml").write_text("[model")
    assert "raft" in completions("quorate check ")
    for line in ("quorate check election --flaw ", "", "quorate check \\", "quorate"):
        answer("zsh", line)
    assert capsys.readouterr().err == ""


def test_a_manifests_text_stays_text(capsys):
    manifest = Path("specs/manifest.toml")
    text = manifest.read_text().replace("three-servers", "$(x)").replace("Servers", "\\n\\u001b")
    manifest.write_text(text)
    assert set(completions("quorate check election --instance ")) == {"bad-network", "forgetful"}
    answer("zsh", "quorate check ele")
    assert capsys.readouterr().out == "election\telect a leader by majority\n"


def test_cached_words_last_until_their_files_change(tmp_path):
    file = write(tmp_path, "words/a.py", "")
    folders = [str(file.parent)]
    assert [known._cached("k", folders, lambda n=n: n) for n in (1, 2)] == [1, 1]
    os.utime(file, (0, 0))
    known._version.cache_clear()
    assert known._cached("k", folders, lambda: 3) == 3


def test_a_tab_imports_no_command(monkeypatch):
    line = "quorate check raft --flaw "
    completions(line)
    monkeypatch.setenv("_QUORATE_COMPLETE", "bash")
    found = imported("-m", "quorate.cli.main", line)
    assert "quorate.cli.shell_completion.answer" in found
    assert found.isdisjoint({"typer", "quorate.language", "quorate.cli.shell_completion.declared"})


LINE = "quorate check election --set lossy=t"
ASKING = {
    "bash": f"COMP_LINE='{LINE}' COMP_POINT=99 _quorate quorate; echo lossy=$COMPREPLY",
    "zsh": "_describe() { print ${(P)2} }; compadd() { }; "
    f"words=({LINE}) CURRENT=5 PREFIX=lossy=t; _quorate",
    "fish": f"complete -C '{LINE}'",
}


@pytest.mark.slow
@pytest.mark.parametrize("shell", ASKING)
def test_a_shell_asks_by_its_script(quorate, shell, monkeypatch, tmp_path):
    if not shutil.which(shell):
        pytest.skip(f"{shell} is not installed")
    monkeypatch.setenv("PATH", str(Path(sys.executable).parent), prepend=os.pathsep)
    script = quorate("--completion", shell).out.replace("compdef _", ": _") + ASKING[shell]
    plain = {"bash": "--norc", "zsh": "-f", "fish": "--no-config"}[shell]
    ran = subprocess.run([shell, plain, "-c", script], capture_output=True, text=True)
    assert ran.stdout.split() == ["lossy=true"], ran.stderr
