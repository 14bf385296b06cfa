"""Every kind of TOML file is read alike, through the command that takes it."""

from __future__ import annotations

from pathlib import Path
from typing import NamedTuple

import pytest

from quorate.support import toml
from quorate.tests.depth import quick_cases

SPEC = """
from quorate.language import Spec, action, invariant

class Lamp(Spec):
    on: bool = False

    @action
    def switch(self):
        self.on = not self.on

    def is_on(self):
        return self.on

    @invariant
    def works(self):
        return self.on or not self.on
"""
MANIFEST = """[model]
name = "lamp"
spec = "lamp:Lamp"
title = '''A lamp
[[instances]]
'''
[[instances]]
name = "one"
parameters = {}
[[instances]]
name = "two"
parameters = {}
fast = false
"""
TARGET = """workload = "echo"
[client.echo]
path = "/"
[[nodes]]
command = ["false"]
ports = ["p"]
count = 1
"""
SURVIVORS = '[[lamp]]\nwithin = "Lamp.switch"\ntext = "x"\nbecause = "harmless"\n'
PARTS = '[dependencies.a]\navailability = 0.9\n[dependencies.b]\nneeds = ["a"]\n'


class Kind(NamedTuple):
    """A valid file, a command that reads it, and what that says. The last line is to be spoilt."""

    file: str
    text: str
    command: str
    said: str


KINDS = {
    "manifest": Kind("manifest.toml", MANIFEST, "list lamp", "two"),
    "configuration": Kind(
        "pyproject.toml",
        '[tool.quorate]\nmanifests = ["manifest.toml"]\nworkers = 1\n',
        "ci",
        "1 instance",
    ),
    "survivors": Kind("survivors.toml", SURVIVORS, "mutate lamp", "mutant"),
    "rates": Kind("parts.toml", PARTS, "measure --rates parts.toml", "90"),
    "target": Kind("t.toml", TARGET, "stress t.toml", "ended at its start, with status 1"),
}


@pytest.fixture(params=KINDS)
def kind(request, quorate):
    Path("lamp.py").write_text(SPEC)
    Path("manifest.toml").write_text(MANIFEST)
    return KINDS[request.param]


@quick_cases("rates-utf-16")
@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_file_from_windows_is_read(quorate, kind, encoding):
    Path(kind.file).write_text(kind.text, encoding=encoding, newline="\r\n")
    ran = quorate(*kind.command.split())
    assert kind.said in ran.out + ran.err
    assert f"{kind.file}:" not in ran.err


@pytest.mark.slow
@pytest.mark.parametrize(
    ("line", "complaint"),
    [
        ("{key}x = {value}", "did you mean '{key}'"),
        ("{key} = 1979-05-27", "{key}: must be"),
        ("{key} {value}", "not TOML"),
        ("{key} =\xa0{value}", "an invisible character: '{key} =\\xa0"),
    ],
)
def test_a_mistake_is_named_with_its_line(quorate, kind, line, complaint):
    *before, last = kind.text.splitlines()
    key, value = last.split(" = ")
    Path(kind.file).write_text("\n".join([*before, line.format(key=key, value=value), ""]))
    ran = quorate(*kind.command.split())
    assert ran.status == 2
    assert f"{kind.file}:{len(before) + 1}: " in ran.err
    assert complaint.format(key=key) in ran.err


def test_a_mistake_in_an_extended_target_is_in_that_file(quorate):
    Path("base.toml").write_text(TARGET.replace("count = 1", "count = 0"))
    Path("t.toml").write_text('extends = "base.toml"\n')
    assert "base.toml:7: nodes.count: " in quorate("stress", "t.toml").err


@pytest.mark.parametrize("words", ["--fault crash --fault x", "--faults crash,x"])
def test_faults_have_two_spellings(quorate, words):
    assert "no fault 'x'" in quorate("stress", "raft", *words.split()).err
    Path("program.py").write_text("async def main(): ...\n")
    ran = quorate("interleave", "program.py:main", *words.replace("crash", "reset").split())
    assert "unknown fault 'x'" in ran.err


def test_lines_are_found_among_strings_comments_and_nested_arrays():
    text = '''a = """\\"""
[b]""""  # it's [
rows = [
  { x = "]" },
  { x = [{}] },
]
list = [
  ["c"]
]
[[b]]
[[b.c]]
[[b]]
[[b.c]]
[[b.c]]
"d.e" . f = 1
'''
    top = toml.parse(Path("f"), text).table()
    inner = top["b"].rows()[1].table()["c"].rows()[1]
    found = [*top.values(), *top["rows"].rows(), inner, inner.table()["d.e"].table()["f"]]
    assert [one.place for one in found] == [f"f:{n}" for n in (1, 3, 7, 10, 4, 5, 14, 15)]
