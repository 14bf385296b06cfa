"""Each command replaces its own earlier output, and no other file."""

from pathlib import Path

import pytest

from quorate.tests.cli.specs import LOCK

HISTORY = """\
{"process": 0, "type": "invoke", "f": "write", "value": 1}
{"process": 0, "type": "ok", "f": "write", "value": 1}
"""
ALGORITHM = """\
---- MODULE Count ----
(* --algorithm Count
variable n = 0;
begin A: n := 1;
end algorithm *)
====
"""
CHECK = "check lock --workers 1"
TRACE = "quorate-traces/lock.two.steal.exclusive.itf.json"


def slow(*values):
    return pytest.param(*values, marks=pytest.mark.slow)


@pytest.fixture(autouse=True)
def inputs(quorate):
    Path("lock.py").write_text(LOCK)
    Path("h.jsonl").write_text(HISTORY)
    Path("Count.tla").write_text(ALGORITHM)
    Path("Count.cfg").write_text("SPECIFICATION Spec\n")
    Path("manifest.toml").write_text(
        '[model]\nname = "lock"\nspec = "lock:Lock"\ntitle = "Lock"\n'
        '[[instances]]\nname = "two"\nparameters = {}\n'
    )
    Path("pyproject.toml").write_text('[tool.quorate]\nmanifests = ["manifest.toml"]\n')


def files():
    found = (path for path in Path().rglob("*") if "__pycache__" not in path.parts)
    return {path: path.read_bytes() for path in found if path.is_file()}


@pytest.mark.parametrize(
    ("command", "output"),
    [
        slow(f"{CHECK} --json out", "out"),
        ("histories h.jsonl --model register --html out", "out"),
        slow("export lock --to tla", "Lock.cfg"),
        slow("export lock --to tla", "Lock.tla"),
        *(slow(f"export {TRACE} --to {to} --out out", "out") for to in ("mermaid", "shiviz")),
        slow(f"import {TRACE} --model lock --flaw steal --out out", "out"),
        *(slow(f"ci --{form} out", "out") for form in ("json", "junit", "sarif", "markdown")),
        slow("report --trials 0", "quorate-report.html"),
    ],
)
def test_a_command_runs_twice_and_refuses_a_file_of_the_user(quorate, command, output):
    if TRACE in command:
        quorate(*CHECK.split(), "--flaw", "steal")
    Path(output).write_text("mine\n")
    before = files()
    ran = quorate(*command.split())
    assert (ran.status, ran.out, ran.err.count("\n"), files()) == (2, "", 1, before)
    assert f"{output}: the file exists and is no " in ran.err
    Path(output).unlink()
    for _ in range(2):
        ran = quorate(*command.split())
        assert ran.status in (0, 3), ran.err
        assert "not written" not in ran.err


def test_translate_keeps_what_it_replaces(quorate):
    module = Path("Count.tla")
    quorate("translate", module)
    edited = module.read_text().replace("\\* END", "Mine == 1\n\\* END")
    module.write_text(edited)
    for _ in range(2):
        assert quorate("translate", module).status == 0
        assert Path("Count.old").read_text().startswith(edited)
        assert "Mine" not in module.read_text()
    Path("Count.old").write_text(edited)  # a backup made by hand
    for name in ("Second", "Third"):
        module.write_text(edited.replace("Mine", name))
        assert quorate("translate", module).status == 0
        assert name in Path("Count.2.old").read_text()
    assert Path("Count.old").read_text() == edited
    assert len(list(Path().glob("*.old"))) == 2


@pytest.mark.parametrize(("guard", "count"), [("True", 1), ("any(self.holds.values())", 2)])
def test_a_counterexample_stays_if_the_spec_no_longer_allows_it(quorate, guard, count):
    quorate(*CHECK.split(), "--flaw", "steal")
    first = Path(TRACE).read_bytes()
    # A shorter counterexample comes, and only the second guard forbids the first step of the old.
    Path("lock.py").write_text(
        LOCK.replace("        require(not self.holds[client])\n", f"        require({guard})\n")
        .replace("        require(self.holds[client])\n", "")
        .replace("self.holds[client] = False", "for c in self.clients: self.holds[c] = True")
    )
    for _ in range(2):
        ran = quorate(*CHECK.split(), "--flaw", "steal")
        assert len([*Path("quorate-traces").iterdir()]) == count
    assert (Path(TRACE).read_bytes() == first) is (count == 2)
    assert ("exclusive.2.itf.json" in ran.out) is (count == 2)
