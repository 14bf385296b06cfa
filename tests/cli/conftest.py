"""Fixtures for tests of the command line."""

from __future__ import annotations

import json
import math
import sys
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from typer.testing import CliRunner

from quorate.cli.commands.table import app
from quorate.cli.commands.table import run as run_table
from quorate.cli.terminal import progress
from quorate.tests.cli.specs import LOCK, write
from quorate.tests.imports import forgetting


@pytest.fixture(autouse=True)
def own_imports(tmp_path: Path) -> Iterator[None]:
    """Modules that a test imports from its own folder are forgotten, and so is the folder."""
    with forgetting(tmp_path):
        yield


@pytest.fixture
def lock(tmp_path: Path) -> str:
    """A spec of the user's own, as MODEL."""
    return f"{write(tmp_path, 'lock.py', LOCK)}:Lock"


@dataclass(frozen=True)
class Ran:
    """A run of the command: exit status, stdout, stderr."""

    status: int
    out: str
    err: str

    @property
    def json(self) -> Any:
        """The one object on stdout."""
        return json.loads(self.out)


Quorate = Callable[..., Ran]


@pytest.fixture
def quorate(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Quorate:
    """The command, run in this process from a folder of the test's own."""
    here = tmp_path / "here"
    here.mkdir()
    write(tmp_path, "pyproject.toml", "")  # what a test writes is code of one project
    monkeypatch.chdir(here)
    monkeypatch.setenv("COLUMNS", "1000")  # tests of wording do not depend on where lines break
    monkeypatch.setattr(progress, "_PLAIN_EVERY", math.inf)  # a slow machine says no more
    monkeypatch.setattr(progress, "_LONG", math.inf)

    def run(*words: object) -> Ran:
        result = CliRunner().invoke(app, [str(word) for word in words])
        if result.exception is not None and not isinstance(result.exception, SystemExit):
            raise result.exception
        return Ran(result.exit_code, result.stdout, result.stderr)

    return run


def run_program(*words: object) -> int:
    """The exit status of the whole program, run in this process on the streams of `sys`."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(sys, "argv", ["quorate", *map(str, words)])
        with pytest.raises(SystemExit) as ended:
            run_table()
    assert isinstance(ended.value.code, int)
    return ended.value.code


@pytest.fixture(autouse=True)
def cpython_agrees():
    """Commands deal with a difference between CPython and the IR by themselves."""
