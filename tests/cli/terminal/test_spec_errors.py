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
from quorate.language import Spec, action, assume, invariant, parameter, require, start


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
adapter = "mine_adapter:Adapter"

[rates]
step = "1 s"
"""
ADAPTER = """\
from quorate.harness import Control


class Adapter:
    control = Control.IN_PROCESS

    def start(self, parameters, flaws):
        raise NotImplementedError
"""
MISTAKES = {
    "Q101": ("def step(self):", "def step(self)", 8),
    "Q103": ("@action", "@acton", 7),
    "Q301": ("self.count = 1", "self.cuont = 1", 9),
    "Q303": ("count: int = 0", "count: int = 0\n    size: int = parameter(0, at_least=1)", 6),
    "Q601": ("self.count = 1", "self.count = 1 // self.count", 9),
}
CALLS = {
    "check": ["mine.py"],
    "ci": ["--workers", "1"],
    "conform": ["mine"],
    "histories": ["empty.jsonl", "--model", "mine.py"],
    "infer": ["mine"],
    "list": ["mine"],
    "measure": ["mine", "--share", "small"],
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
    write(Path(), "mine_adapter.py", ADAPTER)


def spoil(code: str) -> int:
    """Put a mistake into the spec, and return its line."""
    right, wrong, line = MISTAKES[code]
    edit("mine.py", SPEC.replace(right, wrong))
    return line


def test_every_command_with_a_model_and_json_is_tried() -> None:
    takes = {name: {one.name for one in load_command(name).params} for name in COMMANDS}
    with_spec = {name for name in COMMANDS if {"model", "json"} <= takes[name]}
    assert with_spec - {"bisect"} <= CALLS.keys()  # which needs the releases of a package


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "code"),
    [
        *((one, "Q103") for one in CALLS),
        *((one, "Q303") for one in CALLS if one != "list"),  # which gives no parameter a value
        *((one, "Q601") for one in ("check", "ci", "conform", "infer", "measure", "mutate")),
        ("check", "Q101"),
        ("check", "Q301"),
        ("ci", "Q301"),
    ],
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


START = "count: int = 0\n\n    @start\n    def begin(self):\n        "
ASSUMED = """count: int = 0
    size: int = parameter(1)

    @assume
    def large(self):
        "The size is above 1."
        return self.size > 1"""
IN_USE = {  # the right text, the wrong text, the code and the line
    "step": ("self.count = 1", "self.count = [1][self.count + 1]", "Q601", 9),
    "name": ("self.count = 1", "self.count = nothing", "Q601", 9),
    "claim": ("self.count < 1", "1 // self.count < 1", "Q601", 13),
    "start": ("count: int = 0", START + "self.count = 1 // self.count", "Q601", 9),
    "no start": ("count: int = 0", START + "require(self.count > 0)", "Q602", 4),
    "assumption": ("count: int = 0", ASSUMED, "Q303", 9),
    "type": ("count: int = 0", "count: int = 0\n    on: bool = parameter(3)", "Q303", 6),
}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("mistake", "engine"),
    [
        *((one, engine) for one in IN_USE for engine in ("explore", "python")),
        *((one, engine) for one in ("step", "claim") for engine in ("bmc", "stateful")),
    ],
)
def test_an_error_that_shows_in_use_has_its_line(
    quorate: Quorate, mistake: str, engine: str
) -> None:
    right, wrong, code, line = IN_USE[mistake]
    edit("mine.py", SPEC.replace(right, wrong))
    ran = quorate("check", "mine.py", "--engine", engine, "--json", "-")
    (error,) = ran.json["spec_errors"]
    assert (ran.status, ran.json["verdict"]) == (2, "error")
    assert (error["file"], error["line"], error["code"]) == ("mine.py", line, code)


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["explore", "python"])
def test_a_failure_in_a_helper_has_the_file_of_the_helper(quorate: Quorate, engine: str) -> None:
    edit("helping.py", "def share(n: int) -> int:\n    return 1 // n\n")
    wrong = SPEC.replace("self.count = 1", "self.count = share(self.count)")
    edit("mine.py", "from helping import share\n" + wrong)
    ran = quorate("check", "mine.py", "--engine", engine, "--json", "-")
    (error,) = ran.json["spec_errors"]
    assert (error["file"], error["line"]) == ("helping.py", 2)
    assert ran.json["violations"][0]["message"] == error["message"]


@pytest.mark.slow
def test_a_failed_assertion_is_a_violation_and_no_error(quorate: Quorate) -> None:
    edit("mine.py", SPEC.replace("self.count = 1", "assert self.count"))
    ran = quorate("check", "mine.py", "--json", "-")
    assert (ran.status, "spec_errors" in ran.json) == (1, False)


@pytest.mark.slow
@pytest.mark.parametrize("wrong", [MISTAKES["Q303"][1].replace("(0", "(1"), ASSUMED])
def test_a_value_from_the_command_line_is_no_error_in_the_spec(
    quorate: Quorate, wrong: str
) -> None:
    edit("mine.py", SPEC.replace("count: int = 0", wrong))
    ran = quorate("check", "mine.py", "--set", "size=0", "--json", "-")
    assert (ran.status, ran.out) == (2, "")


@pytest.mark.slow
def test_a_file_gets_the_errors_in_place_of_an_earlier_result(quorate: Quorate) -> None:
    assert quorate("check", "mine", "--json", "out.json").status == 1
    assert "spec_errors" not in json.loads(Path("out.json").read_text(encoding="utf-8"))
    spoil("Q301")
    ran = quorate("check", "mine", "--json", "out.json")
    assert (ran.status, ran.out, ran.err[:12]) == (2, "", "error[Q301]:")
    assert json.loads(Path("out.json").read_text(encoding="utf-8"))["verdict"] == "error"


@pytest.mark.slow
def test_a_wrong_call_is_no_error_in_the_spec(quorate: Quorate) -> None:
    ran = quorate("check", "mine", "--flaw", "none", "--json", "-")
    assert (ran.status, ran.out) == (2, "")


@pytest.mark.parametrize("name", ["Spec.tla", "specs/SPEC.TLA"])
def test_a_missing_module_is_answered_with_the_page_on_tla(quorate: Quorate, name: str) -> None:
    ran = quorate("check", name)
    assert (ran.status, "docs/reference/tla.md" in ran.err, "raft" in ran.err) == (2, True, False)


@pytest.mark.parametrize(
    ("mistake", "line"),
    [
        ("size: int = parameter(1)\n    count: int = size + 1\n    count = 2", 7),
        ('from quorate.language import UsageError\n    raise UsageError(f"{__file__}:99")', 6),
    ],
    ids=["a misplaced statement", "a message that quotes a place"],
)
def test_the_line_of_an_error_at_import_is_that_of_its_statement(quorate, mistake, line):
    edit("mine.py", SPEC.replace("count: int = 0", mistake))
    (error,) = quorate("check", "mine.py", "--json", "-").json["spec_errors"]
    assert (error["file"], error["line"], error["code"]) == ("mine.py", line, "Q103")
