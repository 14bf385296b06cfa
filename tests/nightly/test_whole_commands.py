"""Whole campaigns with the settings that users have: on projects, generated code and our models."""

import subprocess
import sys
from pathlib import Path

import pytest

from quorate.benchmarks.mistakes.planting import EXAMPLES, PROJECTS, projects_in

pytestmark = pytest.mark.nightly

ROOT = Path(__file__).parents[2]
ALL_PROJECTS = projects_in([EXAMPLES, PROJECTS])
MISTAKES = [patch for one in ALL_PROJECTS for patch in sorted(one.glob("mistakes/*.patch"))]
GENERATED = "quorate.tests.checkers.code.generated"
PARTS = 14


@pytest.fixture(autouse=True)
def default_settings(monkeypatch):
    monkeypatch.delenv("QUORATE_CONFIRM")
    monkeypatch.delenv("QUORATE_COUNTS")


def status_of(module, *arguments):
    command = [sys.executable, "-m", module, *map(str, arguments)]
    return subprocess.run(command, cwd=ROOT).returncode


@pytest.mark.parametrize("project", ALL_PROJECTS, ids=lambda one: one.name)
def test_right_code_passes(project):
    assert status_of("quorate.benchmarks.mistakes", "--seeds=1", project) == 0


@pytest.mark.parametrize("patch", MISTAKES, ids=lambda one: f"{one.parents[1].name}/{one.stem}")
def test_a_planted_mistake_is_found_unless_it_is_listed_as_missed(patch):
    options = "--expect-misses", f"--only={patch.stem}"
    assert status_of("quorate.benchmarks.mistakes", *options, patch.parents[1]) == 0


@pytest.mark.parametrize("first", range(0, 9_100, 100))
def test_generated_code_breaches_no_rule(first):
    assert status_of(GENERATED, first, 100, "--verbose") == 0


@pytest.mark.parametrize("first", [*range(20_000, 20_500, 100), *range(30_000, 30_300, 100)])
def test_generated_code_with_timers_or_as_a_program_breaches_no_rule(first):
    assert status_of(GENERATED, first, 100, "--verbose", "--fast") == 0


@pytest.mark.parametrize("first", range(0, 9_100, 1_300))
def test_no_verdict_on_generated_code_depends_on_a_name(first):
    assert status_of(GENERATED, first, 50, "--verbose", "--every=26", "--rename", "--fast") == 0


@pytest.mark.parametrize("part", range(1, PARTS + 1))
def test_the_built_in_protocols_pass_ci(part):
    options = "--no-cache", "--workers=1", f"--part={part}/{PARTS}"
    assert status_of("quorate.cli.main", "ci", *options) == 0
