"""Fixtures for tests of the command line."""

from __future__ import annotations

import json
import math
import os
import sys
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest
from typer.testing import CliRunner

from quorate.cli.commands.table import app
from quorate.cli.commands.table import run as run_table
from quorate.cli.terminal import progress
from quorate.support.omissions import OmissionKind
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
    """A run of the command: exit status, stdout, stderr, and the file that `--json` names."""

    status: int
    out: str
    err: str
    written: bytes | None = field(default=None, repr=False)

    @property
    def json(self) -> Any:
        """The one object, from its file or else from stdout."""
        return json.loads(self.out if self.written is None else self.written)

    @property
    def doubts(self) -> dict[str, list[str]]:
        """The subjects of the doubts, by kind."""
        found: dict[str, list[str]] = {}
        for doubt in self.json["doubts"]:
            found.setdefault(doubt["kind"], []).append(doubt["subject"])
        return found

    def omissions(self, kind: str, key: str = "subject") -> list[Any]:
        """One key of all doubts and limits of a kind. A kind that does not exist is an error."""
        assert kind.upper() in OmissionKind.__members__, kind
        found = self.json
        return [one[key] for one in found["doubts"] + found["limits"] if one["kind"] == kind]

    @property
    def violations(self) -> dict[str, int | None]:
        """The claims that `check` has found violated, each with the length of its run in states."""
        return {one["property"]: one["length"] for one in self.json["violations"]}

    def job(self, engine: str) -> Any:
        """The only test of code that `ci` has made with `conform` or `replay`."""
        (found,) = [job for job in self.json["implementations"] if job["engine"] == engine]
        return found

    @property
    def divergence(self) -> tuple[str, str | None, int]:
        """The outcome, action and length in states of the first divergence of `conform` or `ci`."""
        campaign = self.json if "groups" in self.json else self.job("conform")["result"]
        first = campaign["groups"][0]
        return first["outcome"], first["action"], first["length"]

    @property
    def replayed(self) -> Any:
        """The object of the only trace of `replay`."""
        (trace,) = self.json["traces"]
        return trace

    @property
    def ending(self) -> tuple[str, str, int]:
        """The outcome of that replay, the side on which it came, and its step."""
        return self.replayed["outcome"], self.replayed["on"], self.replayed["step"]

    @property
    def grade(self) -> tuple[str | None, str | None]:
        """The grade that this replay gives the code, and its evidence about the flaw."""
        return self.replayed["code"], self.replayed["evidence"]

    @property
    def failures(self) -> list[tuple[str, str]]:
        """The kind and name of each failure of free nodes, in `conform` or `replay`."""
        nodes = self.replayed["nodes"] if "traces" in self.json else self.json
        return [(one["kind"], one["name"]) for one in nodes["failures"]]


def _written(words: list[str]) -> bytes | None:
    """The content of the file that follows `--json`, before a later command replaces it."""
    if "--json" not in words[:-1]:
        return None
    target = words[words.index("--json") + 1]
    is_readable = target != "-" and os.path.isfile(target) and os.access(target, os.R_OK)
    return Path(target).read_bytes() if is_readable else None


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
        texts = [str(word) for word in words]
        result = CliRunner().invoke(app, texts)
        if result.exception is not None and not isinstance(result.exception, SystemExit):
            raise result.exception
        return Ran(result.exit_code, result.stdout, result.stderr, _written(texts))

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
