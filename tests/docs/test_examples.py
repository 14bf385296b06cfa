"""The projects in `examples/` work in a copy outside the clone, as their READMEs say."""

import re
import subprocess
import sys

import pytest

from quorate.benchmarks.mistakes.planting import EXAMPLES, planted
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.depth import by_depth, sample
from quorate.tests.harness.servers.fixtures import postgres

__all__ = ["own_imports", "postgres", "quorate"]

pytestmark = [
    pytest.mark.slow,
    pytest.mark.usefixtures("shared_interception", "no_lines_are_blamed"),
]
NAMES = sorted(file.parent.name for file in EXAMPLES.glob("*/pyproject.toml"))
SHORT_CAMPAIGN = """
from functools import partial
import pytest

@pytest.fixture
def check_code(check_code):
    return partial(check_code, {})
"""
SAMPLED_STAGES = 'stages=["crashes", "overlaps"]'
OF_FREE_NODES = {"leader": "runs=4"}


@pytest.fixture(autouse=True)
def size_of_campaigns(name, monkeypatch):
    counts = "states=20,runs=0,crashes=10,schedules=20"
    monkeypatch.setenv("QUORATE_COUNTS", by_depth(counts, ","))


@pytest.fixture(autouse=True)
def server_of_the_example(name, request, monkeypatch):
    if (EXAMPLES / name / "schema.sql").exists():
        monkeypatch.setenv("QUORATE_POSTGRES", request.getfixturevalue("postgres"))


@pytest.mark.parametrize("name", [x for x in NAMES if any((EXAMPLES / x).rglob("*.py"))])
def test_the_tests_of_an_example_pass(name, tmp_path, monkeypatch):
    copy = planted(EXAMPLES / name, None, tmp_path)
    short = SHORT_CAMPAIGN.format(OF_FREE_NODES.get(name, SAMPLED_STAGES))
    (copy / "conftest.py").write_text(by_depth(short, ""), encoding="utf-8")
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    command = [sys.executable, "-m", "pytest", "-v", "-p", "quorate.cli.plugin"]
    command += by_depth(["-k", "not kip-279"], [])  # That instance has three brokers.
    ran = subprocess.run(command, cwd=copy, capture_output=True, text=True, check=False)
    assert ran.returncode == 0, ran.stdout + ran.stderr
    assert "does_what_the_spec_does PASSED" in ran.stdout


@pytest.mark.parametrize("name", sample(NAMES, 1))
def test_ci_finds_the_mistake_that_the_readme_suggests(name, quorate, tmp_path, monkeypatch):
    readme = (EXAMPLES / name / "README.md").read_text(encoding="utf-8")
    (mistake,) = re.findall(r"patch -p1 -i mistakes/(\w+)\.patch", readme)
    copy = planted(EXAMPLES / name, mistake, tmp_path)
    monkeypatch.chdir(copy)
    ran = quorate("ci", "--workers", 1, "--json", "-")
    assert ran.status == 1, ran
    assert "surprising" in [code["standing"] for code in ran.json["implementations"]]


@pytest.mark.parametrize("name", NAMES)
def test_every_patch_fits_the_code(name, tmp_path):
    patches = sorted((EXAMPLES / name).glob("mistakes/*.patch"))
    assert patches
    for patch in patches:
        planted(EXAMPLES / name, patch.stem, tmp_path / patch.stem)


LEDGER_MISTAKES = {
    "journal_rewritten_in_place": "crashes",
    "folder_not_synced": "crashes",
    "replays_whole_journal": "transitions",
    "funds_checked_before_lock": "overlaps",
    "lines_sorted_as_text": "larger",
}


@pytest.mark.parametrize("name", ["ledger"])
@pytest.mark.parametrize("mistake", sample(LEDGER_MISTAKES, 1))
def test_a_mistake_against_a_module_shows_in_its_stage(
    name, mistake, quorate, tmp_path, monkeypatch
):
    monkeypatch.setenv("QUORATE_COUNTS", by_depth("runs=0", ","))
    spec = planted(EXAMPLES / name, mistake, tmp_path) / "Ledger.tla"
    stage = LEDGER_MISTAKES[mistake]
    stages = ",".join({"transitions", stage})
    ran = quorate(
        "conform", spec, "--stages", stages, "--time-limit", 900, "--workers", 1, "--json", "-"
    )
    assert ran.status == 1, ran
    assert ran.json["stage"] == stage
