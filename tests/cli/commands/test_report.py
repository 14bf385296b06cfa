"""`quorate report`: from models or a configuration to a page and an exit status."""

from __future__ import annotations

from pathlib import Path

import pytest

from quorate.tests.cli.conftest import Quorate
from quorate.tests.cli.specs import LOCK, MANIFEST, write


def test_a_report_tells_what_is_not_as_expected(quorate: Quorate, lock: str) -> None:
    folder = Path(lock.partition(":")[0]).parent
    write(folder, "manifest.toml", MANIFEST.replace("length = 3", "length = 4"))
    ran = quorate("report", lock, "--out", "page.html", "--no-cache", "--workers", "1")
    assert ran.status == 1
    surprise = "surprising: lock/stolen: exclusive: expected 4 states, got 3"
    assert ran.out.splitlines() == [surprise, "page.html"]
    page = Path("page.html").read_text(encoding="utf-8")
    assert "exclusive: expected 4 states, got 3" in page


def test_what_cannot_be_loaded_is_on_the_page_too(
    quorate: Quorate, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    write(tmp_path, "lock.py", LOCK.replace("sum(1 for", "hash(1 for"))
    write(tmp_path, "manifest.toml", MANIFEST)
    config = write(tmp_path, "ci.toml", 'manifests = ["manifest.toml"]')
    ran = quorate("report", "--config", str(config), "--out", "page.html", "--workers", "1")
    assert ran.status == 2
    assert "Only verdicts are available" in Path("page.html").read_text()


def test_on_stdout_there_is_the_page_and_nothing_else(quorate: Quorate, lock: str) -> None:
    folder = Path(lock.partition(":")[0]).parent
    write(folder, "manifest.toml", MANIFEST.replace("length = 3", "length = 4"))
    ran = quorate("report", lock, "--out", "-", "--workers", "1")
    assert ran.out.startswith("<!doctype html>")
    assert ran.out.rstrip().endswith("</html>")
    assert ran.err.startswith("surprising: lock/stolen")


@pytest.mark.parametrize(
    ("words", "problem"),
    [
        (["two-phase"], "unknown model 'two-phase'"),
        (["two-phase-commit", "--out", "."], "--out .: is a folder"),
        (["two-phase-commit", "--out", "not/there.html"], "does not exist"),
        (["quorate.tests.cli.specs:Lock"], "Lock"),
    ],
)
def test_what_is_wrong_is_said_before_anything_is_judged(
    quorate: Quorate, words: list[str], problem: str
) -> None:
    ran = quorate("report", *words)
    assert ran.status == 2
    assert problem in ran.err
