"""`ci --model` and `--against` choose a part of a project, and keep its settings."""

from pathlib import Path

import pytest

from quorate.tests.cli.specs import write

SPEC = "---- MODULE Lamp ----\nVARIABLE on\nInit == on = FALSE\nNext == on' = ~on\n====\n"
MANIFEST = """[model]
name = "lamp"
title = "Lamp"
spec = "Lamp.tla"

[[instances]]
name = "small"

[[implementations]]
name = "fast"
command = ["no-fast-program"]

[[implementations]]
name = "slow"
command = ["no-slow-program"]
fast = false
"""


@pytest.fixture(autouse=True)
def project(quorate):
    write(Path(), "Lamp.tla", SPEC)
    write(Path(), "Lamp.cfg", "INIT Init NEXT Next")
    write(Path(), "Lamp.manifest.toml", MANIFEST)
    write(Path(), "pyproject.toml", '[tool.quorate]\nmanifests = ["other.toml"]\n')


@pytest.mark.slow
def test_only_the_named_code_is_tested_even_if_it_is_slow(quorate):
    ran = quorate("ci", "--model", "Lamp.tla", "--against", "slow", "--workers", 1, "--json", "-")
    assert [job["model"] for job in ran.json["instances"]] == ["lamp"]
    assert [job["implementation"] for job in ran.json["implementations"]] == ["slow"]


@pytest.mark.parametrize(
    ("options", "message"),
    [(["--model", "Lamp.tla"], "unknown implementation"), ([], "--against needs --model")],
)
def test_code_that_no_manifest_names_is_refused(quorate, options, message):
    ran = quorate("ci", *options, "--against", "other")
    assert (ran.status, message in ran.err) == (2, True), ran
