"""The benchmark of speed reads pinned commits, and compares steps with steps."""

import shlex
import subprocess
from collections import Counter
from pathlib import Path

import pytest

from quorate.benchmarks.measure import ElapsedTime
from quorate.benchmarks.tlaplus import inputs, simulation, speed
from quorate.benchmarks.tlaplus.commands import QUORATE, Run
from quorate.benchmarks.tlaplus.models import Answer, Model, Outcome
from quorate.benchmarks.tlaplus.simulation import Call, Comparison, Plan, Simulation
from quorate.benchmarks.tlc import HOW_RECENT, has_recent_jar, tlc_command
from quorate.support.errors import UsageError

FILES = {
    "Count.tla": "---- MODULE Count ----\r\nEXTENDS Steps\r\nInit == x = 0 /\\ y = 0\r\n====\r\n",
    "Steps.tla": (
        "---- MODULE Steps ----\nEXTENDS Naturals\nVARIABLE x, y\n"
        "Next == x < 3 /\\ x' = x + 1 /\\ y' \\in 1..4\n====\n"
    ),
    "models/Three.cfg": "INIT Init NEXT Next",
}
ENTRY = {"repository": "me/count", "module": "Count.tla", "cfg": "models/Three.cfg"}
OTHER_COMMIT = "1" * 40


def git(folder, *words):
    identity = ["-c", "user.name=Test", "-c", "user.email=test@example.org"]
    words = ["git", "-C", str(folder), *identity, "-c", "commit.gpgsign=false", *words]
    return subprocess.run(words, check=True, capture_output=True, text=True).stdout.strip()


def committed(clone, files):
    for name, text in files.items():
        (clone / name).parent.mkdir(parents=True, exist_ok=True)
        (clone / name).write_bytes(text.encode())
    git(clone, "init")
    git(clone, "add", ".")
    git(clone, "commit", "-m", "Count")
    return git(clone, "rev-parse", "HEAD")


def listed(folder, *entries):
    lines = []
    for entry in entries:
        lines.append("[[input]]")
        for key, value in (ENTRY | {"group": "long"} | entry).items():
            lines.append(f"{key} = false" if value is False else f"{key} = {value!r}")
    (folder / "list.toml").write_text("\n".join(lines))
    return folder / "list.toml"


@pytest.fixture
def commit(tmp_path):
    return committed(tmp_path / "me/count", FILES)


@pytest.fixture
def quorate_as_tlc(tmp_path, monkeypatch):
    script = tmp_path / "tlc"
    script.write_text(f'#!/bin/sh\nexec {shlex.quote(QUORATE)} tlc "$@"\n')
    script.chmod(0o700)
    monkeypatch.setenv("QUORATE_TLC", str(script))


def test_the_list_has_no_model_twice_and_few_from_each_repository():
    entries = inputs.read(inputs.LIST)
    assert len({entry.name for entry in entries}) == len(entries)
    assert max(Counter(entry.repository for entry in entries).values()) <= 3


@pytest.mark.slow
@pytest.mark.parametrize("folder", ["", "a folder/"])
def test_files_come_from_the_pinned_commit(tmp_path, folder):
    clone = tmp_path / "me/count"
    pinned = committed(clone, {folder + name: text for name, text in FILES.items()})
    committed(clone, {f"{folder}Steps.tla": "later"})
    entry = {"commit": pinned, **{key: folder + ENTRY[key] for key in ("module", "cfg")}}
    (model,) = inputs.extracted(inputs.read(listed(tmp_path, entry)), tmp_path, tmp_path / "out")
    assert model.name == f"me/count/{folder}models/Three"
    assert model.cfg.read_text() == FILES["models/Three.cfg"]
    for name in ("Count.tla", "Steps.tla"):
        assert model.module.with_name(name).read_bytes() == FILES[name].encode()


@pytest.mark.slow
@pytest.mark.usefixtures("commit", "quorate_as_tlc")
def test_each_missing_clone_and_commit_gets_one_command(tmp_path, capsys):
    absent = {"repository": "you/other", "commit": OTHER_COMMIT}
    path = listed(tmp_path, {"commit": OTHER_COMMIT}, absent, absent | {"cfg": "Other.cfg"})
    with pytest.raises(SystemExit, match="2"):
        speed.main([str(tmp_path), "--listed", str(path)])
    fetch, clone = capsys.readouterr().err.partition("get them:\n")[2].splitlines()
    words = ["git", "-C", str(tmp_path / "me/count"), "fetch", "origin", OTHER_COMMIT]
    assert shlex.split(fetch, comments=True) == words
    address = "https://github.com/you/other.git"
    assert shlex.split(clone, comments=True)[-2:] == [address, str(tmp_path / "you/other")]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"commit": "main"}, "list.toml:1: .*a whole hash"),
        ({"repository": "../count"}, "OWNER/NAME"),
        ({"cfg": "../Three.cfg"}, "no path inside"),
        ({"group": "middling"}, "must be the string"),
        ({"module": "Absent.tla"}, "cannot read Absent.tla of me/count"),
    ],
)
def test_a_wrong_entry_is_refused(tmp_path, commit, change, message):
    path = listed(tmp_path, {"commit": commit} | change)
    with pytest.raises(UsageError, match=message):
        inputs.extracted(inputs.read(path), tmp_path, tmp_path / "out")


@pytest.mark.slow
@pytest.mark.usefixtures("quorate_as_tlc")
def test_a_group_of_the_list_is_searched_as_its_authors_do(tmp_path, commit, capsys):
    named = {"commit": commit, "group": "named", "deadlock": False}
    path = listed(tmp_path, named, {"commit": OTHER_COMMIT})
    assert speed.main([str(tmp_path), "--listed", str(path), "--group", "named"]) == 0
    printed = capsys.readouterr().out
    assert "| me/count/models/Three | 13 |" in printed
    assert "| named | 1 |" in printed


def test_searches_are_grouped_by_the_time_of_tlc(capsys):
    def row(name, seconds, *, is_named=False):
        tlc, ours = (Run(Answer(Outcome.SUCCESS), ElapsedTime(t, t), 0) for t in (seconds, 1))
        return speed.Measurement(name, tlc, ours, None, None, is_named)

    rows = [row("A", 4), row("B", 5), row("C", 10), row("D", 30), row("E", 12, is_named=True)]
    speed.print_summary(rows)
    assert capsys.readouterr().out.splitlines()[2:] == [
        "| 10 s or more | 2 | 20.0 | 10.0, on C |  |",
        "| 5 to 10 s | 1 | 5.0 | 5.0, on B |  |",
        "| under 5 s | 1 | 4.0 | 4.0, on A |  |",
        "| named | 1 | 12.0 | 12.0, on E |  |",
    ]


def totals(states, runs):
    return f"Progress: {states} states checked, {runs} traces generated\n"


def test_neither_short_runs_nor_checked_states_count_as_speed():
    tlc = Simulation.of(Call(0, totals(1, 1) + totals(500, 10), 2, []), Call(0, "", 1, [10, 30]))
    ours = Simulation.of(Call(0, totals(9000, 100), 4, []), Call(0, "", 1, [10]))
    assert (tlc.rate, ours.rate) == (100, 250)
    assert Comparison(None, tlc, ours).speedup == 2.5


@pytest.mark.parametrize(
    ("status", "output", "lengths", "failure"),
    [
        (12, "Error: Invariant Safe is violated.\n" + totals(9, 3), [1], "Invariant Safe is"),
        (None, totals(9, 3), [1], "did not stop"),
        (70, totals(9, 3), [1], "status 70"),
        (0, "", [1], "no run"),
        (0, totals(9, 3), [0], "no run"),
    ],
)
def test_a_simulation_that_fails_has_no_rate(status, output, lengths, failure):
    assert failure in Simulation.of(Call(status, output, 1, []), Call(0, "", 1, lengths)).failure


@pytest.mark.slow
@pytest.mark.usefixtures("quorate_as_tlc")
def test_a_refused_simulation_fails_the_benchmark(tmp_path, commit, capsys):
    path = listed(tmp_path, {"commit": commit, "group": "simulated", "cfg": "Steps.tla"})
    assert speed.main([str(tmp_path), "--listed", str(path)]) == 1
    assert "NOT COMPARED: TLC: " in capsys.readouterr().out


@pytest.mark.slow
@pytest.mark.usefixtures("commit")
@pytest.mark.parametrize(("depth", "steps"), [(2, 2), (9, 3)])
@pytest.mark.parametrize(
    "command",
    [
        [QUORATE, "tlc"],
        pytest.param(
            tlc_command(), marks=pytest.mark.skipif(not has_recent_jar(), reason=HOW_RECENT)
        ),
    ],
    ids=["quorate", "tlc"],
)
def test_both_checkers_take_runs_of_the_same_length(tmp_path, command, depth, steps):
    clone = tmp_path / "me/count"
    model = Model("Three", clone / "Count.tla", clone / "models/Three.cfg")
    call = simulation.called(model, command, Plan(2, depth, 600), "num=5,file=sampled_run")
    found = Simulation.of(call, call)
    assert (found.failure, found.length) == ("", steps)
    assert found.runs == 10


def test_stuttering_steps_do_not_count(tmp_path):
    run = tmp_path / "run"
    states = (f"STATE_{at} == \nx = {x}\n\n" for at, x in enumerate([0, 0, 1, 1, 0], 1))
    run.write_text("".join(states))
    assert simulation._steps_in(run) == 2


def test_a_missing_recent_tlc_fails_the_nightly_run():
    workflow = Path(inputs.__file__).parents[2] / ".github/workflows/nightly.yml"
    needed = workflow.read_text().partition("QUORATE_TESTS_NEED: ")[2].split()[0].split(",")
    assert set(needed) & set(HOW_RECENT.split())
