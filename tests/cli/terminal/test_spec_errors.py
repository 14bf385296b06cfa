"""Errors in a spec are JSON under `--json`, in every command that takes a spec."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from quorate.cli.commands.table import COMMANDS, load_command
from quorate.tests.cli.conftest import Quorate
from quorate.tests.cli.specs import write
from quorate.tests.docs.test_pages import write as edit

SPEC = """\
from quorate.language import Spec, action, invariant


class Counter(Spec):
    count: int = 0

    @action
    def step(self):
        self.count = 1

    @invariant
    def small(self):
        return self.count < 1
"""
MANIFEST = """\
[model]
name = "mine"
spec = "mine:Counter"
title = "A counter"

[[instances]]
name = "one"
parameters = {}

[[implementations]]
name = "code"
adapter = "mine:Counter"
"""
MISTAKES = {
    "Q101": ("def step(self):", "def step(self)", 8),
    "Q103": ("@action", "@acton", 7),
    "Q301": ("self.count = 1", "self.cuont = 1", 9),
}
CALLS = {
    "check": ["mine.py"],
    "ci": ["--workers", "1"],
    "conform": ["mine"],
    "histories": ["empty.jsonl", "--model", "mine.py"],
    "infer": ["mine"],
    "list": ["mine"],
    "measure": ["mine"],
    "mutate": ["mine"],
    "replay": ["quorate-traces"],
    "review": ["mine"],
    "validate": ["empty.jsonl", "--model", "mine"],
}


@pytest.fixture(autouse=True)
def project(quorate: Quorate) -> None:
    write(Path(), "manifest.toml", MANIFEST)
    write(Path(), "pyproject.toml", '[tool.quorate]\nmanifests = ["manifest.toml"]\n')
    write(Path(), "empty.jsonl", "")
    write(Path(), "mine.py", SPEC)


def spoil(code: str) -> int:
    """Put a mistake into the spec, and return its line."""
    right, wrong, line = MISTAKES[code]
    edit("mine.py", SPEC.replace(right, wrong))
    return line


def test_every_command_with_a_model_and_json_is_tried() -> None:
    takes = {name: {one.name for one in load_command(name).params} for name in COMMANDS}
    with_spec = {name for name in COMMANDS if {"model", "json"} <= takes[name]}
    assert with_spec - {"bisect"} <= CALLS.keys()  # which needs the releases of a package


@pytest.mark.parametrize(
    ("command", "code"),
    [*((one, "Q103") for one in CALLS), ("check", "Q101"), ("check", "Q301"), ("ci", "Q301")],
)
def test_an_error_has_file_line_and_code(quorate: Quorate, command: str, code: str) -> None:
    if command == "replay":
        assert quorate("check", "mine").status == 1
    line = spoil(code)
    ran = quorate(command, *CALLS[command], "--json", "-")
    assert ran.status == 2
    (error,) = ran.json["spec_errors"]
    assert (error["file"], error["line"], error["code"]) == ("mine.py", line, code)
    assert ran.json["doubts"] == []


def test_a_file_gets_the_errors_in_place_of_an_earlier_result(quorate: Quorate) -> None:
    assert quorate("check", "mine", "--json", "out.json").status == 1
    assert "spec_errors" not in json.loads(Path("out.json").read_text(encoding="utf-8"))
    spoil("Q301")
    ran = quorate("check", "mine", "--json", "out.json")
    assert (ran.status, ran.out, ran.err[:12]) == (2, "", "error[Q301]:")
    assert json.loads(Path("out.json").read_text(encoding="utf-8"))["verdict"] == "error"


def test_a_wrong_call_is_no_error_in_the_spec(quorate: Quorate) -> None:
    ran = quorate("check", "mine", "--flaw", "none", "--json", "-")
    assert (ran.status, ran.out) == (2, "")


@pytest.mark.parametrize("name", ["Spec.tla", "specs/SPEC.TLA"])
def test_a_module_of_tla_is_answered_with_the_page_about_it(quorate: Quorate, name: str) -> None:
    ran = quorate("check", name)
    assert (ran.status, "docs/from-tla.md" in ran.err, "raft" in ran.err) == (2, True, False)
