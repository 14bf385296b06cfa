"""The defaults of `init --language` test everything, and blame no code that the spec allows."""

import json
import os
import re
import shutil
import sys
from pathlib import Path

import pytest

from quorate.api.catalog.manifest import load
from quorate.api.catalog.registry import find
from quorate.api.saved_runs import doubts_about_native_test
from quorate.language.base.kinds import Kind
from quorate.support.limits import Cause
from quorate.support.omissions import OmissionKind
from quorate.tests.cli.scaffolding.test_init_nodes import require
from quorate.tests.cli.scaffolding.test_native import EVERY, OFFLINE, edit, shell
from quorate.tests.cli.specs import write

pytestmark = pytest.mark.slow

MANIFEST = Path("M.manifest.toml")
RUNS = Path("quorate/m/runs.json")
ADD = "Init == x = 0\nAdd == x < 2 /\\ x' = x + 1\n"


@pytest.fixture
def init(quorate, monkeypatch, tmp_path_factory):
    """Writes a module with the variable `x` and its test, and returns what `init` has said."""
    monkeypatch.setenv("PATH", str(Path(sys.executable).parent), prepend=os.pathsep)
    monkeypatch.setenv("CARGO_TARGET_DIR", str(tmp_path_factory.getbasetemp() / "cargo"))
    Path("../pyproject.toml").unlink()
    write(Path(), "go.mod", "module m\n\ngo 1.19\n")
    write(Path(), "Cargo.toml", '[package]\nname = "m"\nversion = "0.1.0"\nedition = "2021"\n')
    write(Path(), "src/lib.rs", "")
    for name, text in OFFLINE.items():
        write(Path(), name, text)

    def write_test(text, constants="", language="go"):
        write(Path(), "M.tla", f"---- MODULE M ----\nEXTENDS Naturals\nVARIABLE x\n{text}\n====\n")
        write(Path(), "M.cfg", f"INIT Init NEXT Next {constants}")
        ran = quorate("init", "M.tla", "--language", language)
        assert ran.status == 0, ran
        return ran.out

    return write_test


def glue_of(said):
    return Path(re.search(r"(\S+) +the glue,", said)[1])


def doubts():
    return [str(doubt) for doubt in doubts_about_native_test(find("M.tla"), "code")]


def test_a_restart_without_a_crash_is_a_crash(init):
    init(ADD + "Restart == UNCHANGED x\nNext == Add \\/ Restart")
    assert (load(MANIFEST).kinds, doubts()) == ({"Restart": Kind.CRASH}, [])


def test_a_restart_after_a_crash_stays_one(init):
    init(ADD + "Crash == x' = 0\nRestart == UNCHANGED x\nNext == Add \\/ Crash \\/ Restart")
    assert load(MANIFEST).kinds == {"Crash": Kind.CRASH, "Restart": Kind.RESTART}


@pytest.mark.parametrize("kind", [OmissionKind.NO_CRASH_KIND, OmissionKind.NO_GROWTH])
def test_a_gap_in_a_written_manifest_is_not_called_a_choice(kind):
    assert kind.of().cause is not Cause.CHOSEN


@pytest.mark.parametrize("language", ["go", "rust", "java", "typescript"])
def test_steps_overlap_in_new_glue(init, language):
    glue = glue_of(init(ADD + "Next == Add", language=language)).read_text()
    assert re.search(r"(?i)concurrent(:| =) true|default\(\)\.concurrent\(\)", glue)


def test_a_large_instance_gets_a_smaller_one(quorate, init, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "states=30")
    said = init("CONSTANT Max\nInit == x = 0\nNext == x < Max /\\ x' = x + 1", "CONSTANT Max = 100")
    said = " ".join(said.split())
    assert "more than 30 states" in said
    assert "`parameters = { Max = 25 }`" in said
    edit(MANIFEST, "language =", "parameters = { Max = 25 }\nlanguage =")
    assert "more than" not in quorate("init", "M.tla", "--renew").out


DOOR = """CONSTANT Nobody
Init == x = Nobody
Next == x' = x
NoTakeover == TRUE"""


def test_both_parts_read_null_alike(quorate, init):
    require("go")
    said = init(DOOR, "CONSTANT Nobody = Nobody")
    assert "null" in said
    edit(glue_of(said), 'panic("call the code for Next")', "return nil")
    edit(glue_of(said), "quorate.Ignore", "nil")
    assert "x is null in the code" in shell("go test", QUORATE="")[1]
    ran = quorate("conform", "M.tla", "--stages", "transitions", "--json", "-")
    assert (ran.status, "Nobody" in ran.out, "NoTakeover" in ran.out) == (1, True, False), ran
    edit(MANIFEST, "# no_value", "no_value")
    assert len(doubts()) == 1
    assert quorate("init", "M.tla", "--renew").status == 0
    assert shell("go test", QUORATE="")[0] == 0
    assert quorate("conform", "M.tla", "--stages", "transitions").status == 0


CHOOSING = """Init == x \\in 0..3
Pass == x' = (x + 1) % 4
Jump == x' \\in {(x + 2) % 4, (x + 3) % 4}
Next == Pass \\/ Jump"""
CHOOSING_GLUE = {
    "go": {
        "folder string": "folder string\n\tx int",
        r'"data"\)}, nil': '"data"), x: 2}, quorate.Require(run.Initial["x"] == 2.0)',
        r"panic.*Pass.*": "g.x = (g.x + 1) % 4; return nil",
        r"panic.*Jump.*": "g.x = (g.x + 3) % 4; return nil",
        "quorate.Ignore": "g.x",
        "Concurrent: true": "Concurrent: false",
    },
    "rust": {
        "struct Glue.*": "struct Glue(i64);",
        r"Ok\(Self.*": 'require(run.initial["x"] == 2)?; Ok(Self(2))',
        "Pass => .*": "Pass => { self.0 = (self.0 + 1) % 4; Ok(()) }",
        "todo.*": "{ self.0 = (self.0 + 3) % 4; Ok(()) }",
        r"ignore\(\)": "self.0",
    },
    "java": {
        "protected void start": "int x = 2;\n  protected void start",
        r'folder\("data"\)': 'require(initial().get("x").getAsInt() == 2)',
        "throw new.*Pass.*": "x = (x + 1) % 4;",
        "throw new.*Jump.*": "x = (x + 3) % 4;",
        "IGNORE": "x",
        "clock = true": "clock = false",
    },
    "typescript": {
        "{ IGNORE }": "{ refuseUnless }",
        "const folder.*": "let x = 2; refuseUnless(run.initial.x === 2);",
        "throw new.*Pass.*": "x = (x + 1) % 4;",
        "throw new.*Jump.*": "x = (x + 3) % 4;",
        "x: IGNORE": "x",
    },
}


def choosing(init, language):
    """The glue of code that has one first state and one outcome of each step, and its command."""
    require({"rust": "cargo", "java": "mvn", "typescript": "tsc"}.get(language, language))
    said = init(CHOOSING, language=language)
    glue = glue_of(said)
    for old, new in CHOOSING_GLUE[language].items():
        text, count = re.subn(old, new, glue.read_text())
        assert count, old
        glue.write_text(text)
    return glue, re.search(r"run the campaign:\n +(.*)", said)[1]


@pytest.mark.parametrize("language", EVERY)
def test_saved_runs_follow_code_that_chooses(init, language):
    glue, command = choosing(init, language)
    status, output = shell(command, QUORATE="")
    assert status == 0, output
    edit(glue, "+ 3) % 4", "+ 1) % 4")  # The spec has no such jump.
    assert re.search(r"x is \d in the code", shell(command, QUORATE="")[1])


def test_a_step_is_told_the_states_that_the_code_is_in(init):
    glue, command = choosing(init, "go")
    edit(
        glue,
        "g.x = (g.x + 3) % 4",
        'g.x += int(step.After["x"].(float64) - step.Before["x"].(float64))',
    )
    output = shell(f"{command} -v", QUORATE="")[1]
    assert re.findall(r"--- (\w+): \w+/cover", output) == ["PASS"], output


def test_the_campaign_follows_that_code_too(quorate, init):
    choosing(init, "go")
    ran = quorate("ci", "--workers", 1)
    assert ran.status == 0, ran


def test_code_must_begin_in_some_first_state(init):
    glue, command = choosing(init, "go")
    edit(glue, "== 2.0", "== 7.0")
    assert "the code declines" in shell(command, QUORATE="")[1]


def test_a_hidden_choice_is_followed_until_it_shows(init):
    require("go")
    jump = "Hide == x = 0 /\\ x' \\in {1, 2}\nShow == x \\in {1, 2} /\\ x' = x + 2"
    glue = glue_of(init(f"Init == x = 0\n{jump}\nNext == Hide \\/ Show"))
    edit(glue, "folder string", "folder string\n\tx any")
    edit(glue, '"data")}', '"data"), x: 0}')
    edit(glue, "quorate.Ignore", "g.x")
    edit(glue, 'panic("call the code for Hide")', "g.x = quorate.Ignore; return nil")
    edit(glue, 'panic("call the code for Show")', "g.x = 4; return nil")
    assert shell("go test", QUORATE="")[0] == 0
    edit(glue, "g.x = 4", "g.x = 5")
    assert "x is 5 in the code" in shell("go test", QUORATE="")[1]


def test_saved_runs_of_the_first_format_still_open(init):
    require("go")
    glue = glue_of(init(ADD + "Next == Add"))
    shutil.copy(Path(__file__).with_name("runs_of_format_1.json"), RUNS)
    assert (json.loads(RUNS.read_text())["version"], doubts()) == (1, [])
    edit(glue, "folder string", "folder string\n\tx int")
    edit(glue, "quorate.Ignore", "g.x")
    edit(glue, 'panic("call the code for Add")', "g.x++; return nil")
    status, output = shell("go test", QUORATE="echo")
    assert (status, "M.tla --against code" in output) == (0, True), output
    edit(glue, "g.x++", "g.x--")
    assert "x is -1 in the code" in shell("go test", QUORATE="")[1]


FOREIGN = """from quorate.language import Spec, action


class Zähler(Spec):
    größe: bool = False

    @action
    def größe_ändern(self, höhe: bool) -> None:
        self.größe = höhe

    @action
    def 注文(self, किताब: bool) -> None:
        self.größe = किताब
"""


@pytest.mark.parametrize("language", EVERY)
def test_names_keep_their_letters_outside_ascii(quorate, init, language):
    require({"rust": "cargo", "java": "mvn", "typescript": "tsc"}.get(language, language))
    Path("zähler.py").write_text(FOREIGN, encoding="utf-8")
    ran = quorate("init", "zähler.py", "--language", language)
    assert ran.status == 0, ran
    glue = glue_of(ran.out).read_text(encoding="utf-8")
    assert re.search(r"[gG]rößeÄndern.*höhe", glue)
    assert re.search(r"注文( {|\()", glue)
    assert "cover_01" in shell(re.search(r"run the campaign:\n +(.*)", ran.out)[1], QUORATE="")[1]
