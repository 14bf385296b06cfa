"""`quorate interleave`, its files, and the marker for pytest."""

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from quorate.api.catalog.releases import packages
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.depth import by_depth

__all__ = ["own_imports", "quorate"]

HERE = Path(__file__).parent
PROGRAMS = HERE / "programs.py"


def test_a_failure_is_shown_saved_and_repeated(quorate):
    ran = quorate("interleave", f"{PROGRAMS}:sold_twice")
    assert ran.status == 1
    assert "_sell#2 " in ran.out
    assert 'if await asyncio.to_thread(shop.get, "left"):' in ran.out
    command = ran.out.rpartition("again: quorate ")[2].partition("\n")[0]
    again = quorate(*command.split())
    assert again.status == 1
    assert again.out.partition("\nagain")[0] == ran.out.partition("\n\nfound in run")[0]


@pytest.mark.slow
def test_a_schedule_of_version_1_repeats(quorate):
    kept = "--schedule", HERE / "version-1.schedule.json", "--json", "-"
    assert "sold twice" in quorate("interleave", f"{PROGRAMS}:sold_twice", *kept).json["reason"]
    ran = quorate("interleave", f"{PROGRAMS}:sold_once", *kept)
    assert (ran.status, [doubt["kind"] for doubt in ran.json["doubts"]]) == (3, ["stale_schedule"])


def test_nothing_found_passes_and_is_counted(quorate):
    ran = quorate("interleave", f"{PROGRAMS}:sold_once", "--schedules", 30, "--json", "-")
    assert (ran.status, ran.json["verdict"], ran.json["schedules"]) == (0, "nothing found", 30)
    assert 3 < ran.json["different_schedules"] < 30


def test_a_program_with_only_one_schedule_shows_nothing(quorate):
    Path("alone.py").write_text("async def main():\n    pass\n")
    ran = quorate("interleave", "alone.py:main", "--schedules", 3, "--json", "-")
    assert (ran.status, ran.json["verdict"]) == (3, "showed nothing")


@pytest.mark.parametrize(
    ("words", "message"),
    [
        ([PROGRAMS], "is not FILE.py:FUNCTION"),
        ([f"{PROGRAMS}:Client"], "is not an `async def`"),
        ([f"{PROGRAMS}:_shop"], "must run without arguments"),
        ([f"{PROGRAMS}:sold_once", "--library", "no_such"], "unknown library 'no_such'"),
        ([f"{PROGRAMS}:sold_once", "--with", "-r x"], "--with takes NAME==VERSION"),
        ([f"{PROGRAMS}:sold_once", "--schedule", PROGRAMS], "is not a saved schedule"),
    ],
)
def test_wrong_input_gets_one_message(quorate, words, message):
    ran = quorate("interleave", *words)
    assert (ran.status, message in ran.err) == (2, True), ran.err


@pytest.mark.parametrize(
    "change",
    [{"seed": -1}, {"decisions": [{"at": 1, "kind": "late"}]}, {"decisions": 5}, {"more": 1}],
)
def test_a_damaged_schedule_is_refused(quorate, change):
    whole = json.loads((HERE / "version-1.schedule.json").read_text())
    Path("s.json").write_text(json.dumps({**whole, "schedule": {**whole["schedule"], **change}}))
    assert quorate("interleave", f"{PROGRAMS}:sold_once", "--schedule", "s.json").status == 2


@pytest.mark.slow
def test_the_order_of_a_set_of_strings_repeats_in_a_new_process(tmp_path):
    (tmp_path / "p.py").write_text(
        "async def f():\n    assert not {*'abcdefghijkl'}, {*'abcdefghijkl'}"
    )
    command = [sys.executable, "-c", "from quorate.cli.main import main; main()", "interleave"]

    def reason(*words, seed):
        options = {"cwd": tmp_path, "env": {**os.environ, "PYTHONHASHSEED": seed}, "text": True}
        words = [*command, "p.py:f", "--json", "-", *words]
        return json.loads(subprocess.run(words, stdout=subprocess.PIPE, **options).stdout)["reason"]

    assert reason(seed="") == reason("--schedule", "quorate-traces/p.f.schedule.json", seed="5")


PUBLIC = [
    ("with_redis.py:own_answers", "redis==4.5.1", "redis==4.5.5"),
    ("with_aiohttp.py:all_served", "aiohttp==3.10.10", "aiohttp==3.10.11"),
    ("with_aiorwlock.py:all_served", "aiorwlock==1.2.0", "aiorwlock==1.5.1"),
    ("with_httpcore.py:all_served", "httpcore[asyncio]==1.0.9", None),
    ("with_sqlalchemy.py:initialized_first", "sqlalchemy==1.4.10", "sqlalchemy==1.4.11"),
    ("with_cachetools.py:expiring --library=cachetools", "cachetools==5.3.1", None),
]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("program", "racy", "repaired"), by_depth([(*PUBLIC[2][:2], None)], PUBLIC)
)
@pytest.mark.usefixtures("package_index")
def test_a_public_race(program, racy, repaired, tmp_path, monkeypatch):
    monkeypatch.setenv("PYTHONHASHSEED", "0")  # The command would start again with it.
    command = [sys.executable, "-c", "from quorate.cli.main import main; main()", "interleave"]
    function, *options = program.split()
    command += [HERE / "libraries" / function, *options, "--time-limit=100"]
    for release, statuses in ((racy, {1}), (repaired, {0, 3}))[: 1 + bool(repaired)]:
        words = [*command, "--with", release, f"--schedules={by_depth(50, 1000)}"]
        ran = subprocess.run(words, cwd=tmp_path, capture_output=True, text=True)
        assert ran.returncode in statuses, ran.stdout + ran.stderr


def test_a_named_release_wins_over_the_dependency_of_another(tmp_path, monkeypatch):
    for entry in ("jobs/jobs-1", "jobs/db_pool-2", "db-pool/db_pool-1"):
        (tmp_path / f"{entry}.dist-info").mkdir(parents=True)
    monkeypatch.setattr(packages, "installed", lambda name, _: tmp_path / name)
    with packages.importing_releases(["jobs==1", "db-pool==1"]):
        assert sys.path[0] == str(tmp_path / "db-pool")


@pytest.mark.slow
def test_replay_takes_the_hash_seed_of_a_trace(tmp_path):
    trace = (HERE.parent / "conformance/earlier_traces/WrongAnswer.itf.json").read_text()
    (tmp_path / "t.itf.json").write_text(re.sub(r'"hash_seed": "\d*"', '"hash_seed": "7"', trace))
    (tmp_path / "spec.py").write_text("import os; print('seed', os.environ['PYTHONHASHSEED'])")
    command = [sys.executable, "-c", "from quorate.cli.main import main; main()", "replay"]
    words = [*command, "t.itf.json", "--model", "spec.py"]
    ran = subprocess.run(words, cwd=tmp_path, capture_output=True, text=True)
    assert "seed 7" in ran.stdout + ran.stderr
