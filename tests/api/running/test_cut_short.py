"""A search that ends at a limit names it, and does not warn of actions that it has not reached."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from quorate.checkers.specs.cpython import search as plain_search
from quorate.checkers.specs.explorer.bfs import search
from quorate.cli.terminal.progress import ProgressDisplay
from quorate.tests.cli.conftest import Quorate, Ran

SPEC = """
from typing import Annotated
from quorate.language import *

class Far(Spec):
    top: int = parameter(4000)
    x: Annotated[int, between(0, 4000)] = 0
    y: Annotated[int, between(0, 4000)] = 0

    @action
    def right(self) -> None:
        require(self.x < self.top)
        self.x += 1

    @action
    def up(self) -> None:
        require(self.y < self.top)
        self.y += 1

    @action
    def arrive(self) -> None:
        require(self.x + self.y == 8000)
        self.x = 0
"""
MANIFEST = """
[model]
name = "far"
spec = "far:Far"
title = "Far"

[[instances]]
name = "whole"
parameters = { top = 4000 }
"""
both_engines = pytest.mark.parametrize("engine", ["explore", "python"])


@pytest.fixture(autouse=True)
def _spec(quorate: Quorate, monkeypatch: pytest.MonkeyPatch) -> None:
    Path("far.py").write_text(SPEC, encoding="utf-8")
    monkeypatch.setattr(search, "_EVERY", -1.0)
    monkeypatch.setattr(plain_search, "_CHECK_EVERY", -1.0)


def checked(quorate: Quorate, engine: str, *words: object) -> Ran:
    return quorate("check", "far.py:Far", "--engine", engine, "--json", "out.json", *words)


def require_named(ran: Ran, reason: str) -> None:
    text = Path("out.json").read_text(encoding="utf-8")
    found = json.loads(text)
    assert (ran.status, found["coverage"]["arrive"]) == (3, 0)
    assert reason in found["reason"]
    assert f"inconclusive: {found['reason']}" in " ".join(ran.out.split())
    assert "never taken" not in ran.out + text


@pytest.mark.slow
@both_engines
@pytest.mark.parametrize(
    ("option", "value", "reason"),
    [
        ("--max-states", 10, "the limit of 10 states"),
        ("--max-depth", 3, "the limit of depth 3"),
        ("--time-limit", 0.001, "the limit of 0.001 seconds"),
    ],
)
@pytest.mark.usefixtures("unhurried_start")
def test_a_limit(quorate: Quorate, engine: str, option: str, value: float, reason: str) -> None:
    require_named(checked(quorate, engine, option, value), reason)


@both_engines
def test_memory(quorate: Quorate, engine: str, monkeypatch: pytest.MonkeyPatch) -> None:
    free = iter(range(1 << 40, 0, -(1 << 20)))
    monkeypatch.setattr(plain_search, "free_memory", lambda: next(free))
    little = "16M" if engine == "python" else "200K"  # the explorer goes to disk if it has room
    require_named(checked(quorate, engine, "--max-memory", little), "memory limit")


@pytest.mark.slow
@both_engines
def test_an_interrupt(quorate: Quorate, engine: str, monkeypatch: pytest.MonkeyPatch) -> None:
    def interrupt(*_: object) -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr(ProgressDisplay, "show", interrupt)
    monkeypatch.setattr(ProgressDisplay, "say", interrupt)
    require_named(checked(quorate, engine), "interrupted")


@pytest.mark.slow
@both_engines
def test_a_complete_search_still_warns(quorate: Quorate, engine: str) -> None:
    ran = checked(quorate, engine, "--set", "top=2")
    assert "never taken: arrive" in ran.out
    assert "actions never taken: arrive" in Path("out.json").read_text(encoding="utf-8")


@pytest.mark.slow
def test_ci(quorate: Quorate) -> None:
    Path("manifest.toml").write_text(MANIFEST, encoding="utf-8")
    project = '[tool.quorate]\nmanifests = ["."]\nmax_states = 10\n'
    Path("pyproject.toml").write_text(project, encoding="utf-8")
    ran = quorate("ci", "--no-cache", "--json", "out.json", "--markdown", "out.md")
    assert ran.status == 3, ran.out + ran.err
    for text in (ran.out, Path("out.json").read_text("utf-8"), Path("out.md").read_text("utf-8")):
        assert "the limit of 10 states was reached" in text
        assert "never taken" not in text
