"""Code that only a trace names: what runs of it, and what does not."""

from __future__ import annotations

import json
import os
import shlex
from pathlib import Path

import pytest

from quorate.tests.cli.conftest import Quorate
from quorate.tests.cli.specs import LOCK, MANIFEST, write

RAN = "open('ran', 'a').close()\n"


@pytest.fixture
def trace(quorate: Quorate, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A trace of a spec that leaves a file where it runs; the project is the folder `mine`."""
    write(tmp_path, "elsewhere/lock.py", RAN + LOCK)
    write(tmp_path, "mine/pyproject.toml", "")
    monkeypatch.chdir(tmp_path / "mine")
    spec = f"{tmp_path}/elsewhere/lock.py:Lock"
    assert quorate("check", spec, "--flaw", "steal", "--trace-dir", "kept").status == 1
    os.unlink("ran")
    (trace,) = Path("kept").iterdir()
    return trace


def renamed(trace: Path, model: str) -> Path:
    document = json.loads(trace.read_text())
    document["#meta"]["model"] = model
    trace.write_text(json.dumps(document))
    return trace


@pytest.mark.slow
@pytest.mark.parametrize(
    "name", ["{0}/elsewhere/lock.py:Lock", "{0}/elsewhere/lock.py", "lock:Lock"]
)
def test_code_outside_the_project_runs_where_the_command_names_it(
    quorate: Quorate, trace: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, name: str
) -> None:
    monkeypatch.syspath_prepend(tmp_path / "elsewhere")
    renamed(trace, name.format(tmp_path))
    for words in (["replay", trace], ["bisect", trace, "--package", "none"]):
        ran = quorate(*words)
        assert ran.status == 2
        assert "code outside this project" in ran.err
        assert f"--model {name.format(tmp_path)}" in ran.err
    assert not Path("ran").exists()
    spec = f"{tmp_path}/elsewhere/lock.py:Lock"
    assert quorate("replay", trace, "--model", spec).status == 0


@pytest.mark.slow
def test_code_beside_a_trace_elsewhere_is_not_of_this_project(
    quorate: Quorate, trace: Path, tmp_path: Path
) -> None:
    renamed(trace, "lock.py:Lock")
    other = trace.rename(tmp_path / "elsewhere" / trace.name)
    ran = quorate("replay", other)
    assert (ran.status, Path("ran").exists()) == (2, False)
    assert f"--model {tmp_path}/elsewhere/lock.py:Lock" in ran.err


def test_a_name_is_that_of_this_project_before_the_one_where_the_trace_is(
    quorate: Quorate, trace: Path, tmp_path: Path
) -> None:
    write(tmp_path, "elsewhere/manifest.toml", MANIFEST)
    other = renamed(trace, "lock").rename(tmp_path / "elsewhere" / trace.name)
    ran = quorate("replay", other)
    assert (ran.status, Path("ran").exists()) == (2, False)
    assert f"--model {os.path.relpath(tmp_path)}/elsewhere/lock.py:Lock" in ran.err
    # What this project's configuration lists is of this project, wherever it is.
    write(Path(), "pyproject.toml", '[tool.quorate]\nmanifests = ["../elsewhere/manifest.toml"]\n')
    assert quorate("replay", other).status == 0


@pytest.mark.slow
def test_a_package_is_own_where_all_of_it_is(
    quorate: Quorate, trace: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    write(Path(), "parts/here.py", "")
    write(tmp_path, "elsewhere/parts/there.py", RAN + LOCK)
    monkeypatch.syspath_prepend(tmp_path / "elsewhere")
    monkeypatch.syspath_prepend(Path.cwd())
    ran = quorate("replay", renamed(trace, "parts.there:Lock"))
    assert (ran.status, Path("ran").exists()) == (2, False)
    assert "--model parts.there:Lock" in ran.err


@pytest.mark.slow
@pytest.mark.parametrize("name", ["linked.py:Lock", "parts.linked:Lock", "parts.inner.lock:Lock"])
def test_a_link_is_where_it_leads(
    quorate: Quorate, trace: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, name: str
) -> None:
    Path("parts").mkdir()
    Path("linked.py").symlink_to(tmp_path / "elsewhere/lock.py")
    Path("parts/linked.py").symlink_to(tmp_path / "elsewhere/lock.py")
    Path("parts/inner").symlink_to(tmp_path / "elsewhere")
    monkeypatch.syspath_prepend(Path.cwd())
    ran = quorate("replay", renamed(trace, name))
    assert (ran.status, Path("ran").exists()) == (2, False)
    assert f"--model {name}" in ran.err


@pytest.mark.slow
def test_a_report_shows_the_counterexamples_of_the_models_that_it_is_given(
    quorate: Quorate, trace: Path, tmp_path: Path
) -> None:
    write(tmp_path, "elsewhere/manifest.toml", MANIFEST)
    ran = quorate("report", f"{tmp_path}/elsewhere/lock.py:Lock", "--out", "page.html")
    assert ran.status == 0
    page = Path("page.html").read_text()
    assert "code outside this project" not in page
    assert "take(client2)" in page


@pytest.mark.slow
def test_the_command_that_a_check_prints_names_the_code(
    quorate: Quorate, trace: Path, tmp_path: Path
) -> None:
    spec = f"{tmp_path}/elsewhere/lock.py:Lock"
    ran = quorate("check", spec, "--flaw", "steal")
    (again,) = [line for line in ran.out.splitlines() if line.startswith("replay:")]
    assert f"--model {spec}" in again
    assert quorate(*shlex.split(again)[2:]).status == 0


def test_export_runs_no_code_that_a_trace_names(quorate: Quorate, trace: Path) -> None:
    write(Path(), "lock.py", RAN + LOCK)
    renamed(trace, "lock.py:Lock")
    for form in ("mermaid", "shiviz"):
        ran = quorate("export", trace, "--to", form)
        assert (ran.status, "take" in ran.out) == (0, True)
    ran = quorate("export", trace, "--to", "tlc")
    assert (ran.status, ran.out) == (2, "")
    assert "--model lock.py:Lock" in ran.err
    assert not Path("ran").exists()
    assert quorate("export", trace, "--to", "tlc", "--model", "lock.py:Lock").status == 0
    assert quorate("replay", trace).status == 0  # it is of this project


def test_a_model_that_is_written_is_named_by_itself(quorate: Quorate) -> None:
    ran = quorate("export", "two-phase-commit", "--to", "tla", "--model", "raft")
    assert ran.status == 2
    assert "--model is for traces" in ran.err
