"""Spark's event log against the spec.

spark-join.ndjson is from PySpark 4.3.0, a join with `--kill 1`: all lines, with fewer keys.
"""

import os
import shutil
import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path

import pytest
from typer.testing import CliRunner

from quorate.cli.commands.table import app
from quorate.implementations.batch import processes
from quorate.integrations.pyspark import run
from quorate.tests.depth import sample

RECORDED = Path(__file__).with_name("spark-join.ndjson")


def validate(log):
    options = "--model batch-spark --map spark --set stages=3 --set sources=2"
    return CliRunner().invoke(app, ["validate", str(log), *options.split()])


def test_the_recorded_log_is_valid():
    options = ["--model", "batch-spark", "--map", "quorate.integrations.pyspark.log_map:log_map"]
    assert CliRunner().invoke(app, ["validate", str(RECORDED), *options]).exit_code == 0
    result = validate(RECORDED)
    assert result.exit_code == 0
    assert "40 of 40 events" in result.output


def test_a_map_of_ones_own_can_read_a_single_job_line_by_line(tmp_path):
    own = tmp_path / "own_spark_map.py"
    own.write_text(
        "from quorate.integrations.pyspark.log_map import read\n"
        "from quorate.harness import LogMap\n"
        "log_map = LogMap(read=read, unlogged=())\n"
    )
    sizes = "--set stages=3 --set sources=2 --set workers=4 --set partitions=4 --set max_backups=9"
    options = ["--model", "batch-spark", "--map", f"{own}:log_map", *sizes.split()]
    result = CliRunner().invoke(app, ["validate", str(RECORDED), *options])
    assert result.exit_code == 0, result.output


@pytest.mark.slow
@pytest.mark.parametrize(
    ("edits", "refused"),
    [
        pytest.param({29: []}, "task_started", id="reduce before its maps"),
        pytest.param({44: [], 50: []}, "task_succeeded", id="lost map not computed again"),
        pytest.param({58: [58, 58], 61: [61, 61]}, "task_succeeded", id="two commits"),
        pytest.param({58: [32]}, "task_started", id="task on a dead executor"),
        pytest.param({63: []}, "job_succeeded", id="result missing"),
    ],
)
def test_doctored_logs_are_rejected(edits, refused, tmp_path):
    lines = dict(enumerate(RECORDED.read_text().splitlines(keepends=True), 1))
    log = tmp_path / "log"
    log.write_text("".join(lines[one] for number in lines for one in edits.get(number, [number])))
    result = validate(log)
    assert result.exit_code == 1
    assert f", {refused}" in result.output


@pytest.mark.slow
@pytest.mark.parametrize(
    ("numbers", "status"), [((14, 16, 35, 33), 0), ((14, 35, 33), 1)], ids=["ended", "only began"]
)
def test_only_a_map_that_has_ended_can_be_lost(numbers, status, tmp_path):
    lines = ["", *RECORDED.read_text().splitlines(keepends=True)]
    others = [one for one in range(12, 30) if one not in (14, 16)]
    (tmp_path / "log").write_text("".join(lines[one] for one in (*others, *numbers)))
    assert validate(tmp_path / "log").exit_code == status


@pytest.mark.slow
@pytest.mark.skipif(
    not (find_spec("pyspark") and shutil.which("java")), reason="needs Java and the extra `spark`"
)
@pytest.mark.parametrize(("job", "kill"), sample([("join", 1), ("wordcount", 2)], 1))
def test_a_live_run_is_valid_and_equals_ours(job, kill, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for name in "ab":
        Path(name).write_text("".join(f"{one % 70}\t{name}{one}\n" for one in range(200)))
    installed = Path(find_spec("pyspark").origin).parent
    before = set(installed.glob("work/*"))
    (scratch := tmp_path / "scratch").mkdir()
    options = f"{job} a b --kill {kill} --compare --output".split()
    command = [sys.executable, "-m", run.__name__, *options, "theirs"]
    subprocess.run(command, env=os.environ | {"TMPDIR": str(scratch)}, check=True)
    assert set(installed.glob("work/*")) == before
    assert not list(scratch.iterdir())
    log = Path("theirs/_events.ndjson")
    assert log.read_text().count("SparkListenerExecutorRemoved") >= kill
    result = validate(log)
    assert result.exit_code == 0, result.output
    assert processes.main([*options, "ours"]) == 0
    for one in Path("ours").glob("part-*"):
        assert one.read_bytes() == Path("theirs", one.name).read_bytes()


def test_the_beginning_of_a_healthy_log_without_lineage_is_not_rejected(tmp_path):
    log = tmp_path / "half.ndjson"
    log.write_text("".join(RECORDED.read_text().splitlines(keepends=True)[:25]))
    options = "--model", "batch-spark-jobs", "--map", "spark"
    result = CliRunner().invoke(app, ["validate", str(log), *options])
    assert (result.exit_code, "an unfinished job" in result.stdout) == (3, True)
