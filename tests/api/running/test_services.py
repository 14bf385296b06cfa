"""Small services with one mistake or none: the campaign's answer to each, as its user reads it."""

from __future__ import annotations

import json
import shutil
from pathlib import Path

import pytest

from quorate.cli.testing import UnexpectedResult, conformed
from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.depth import when_deep

pytestmark = pytest.mark.slow

__all__ = ["intercepted_once"]

SERVICES = Path(__file__).with_name("services")
MANIFEST = """
[model]
name = "move"
spec = "two_writes:Move"
title = "Two writes"
[[instances]]
name = "only"
parameters = {}
[[implementations]]
name = "code"
adapter = "two_writes:Adapter"
"""


@pytest.fixture(autouse=True)
def little_work(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=7,crashes=20,schedules=40")


def _copied(name: str) -> list[str]:
    """Copy a service into the current folder, and return the arguments of `conform` for it."""
    file, _, adapter = name.partition(":")
    if adapter:
        shutil.copy(SERVICES / file, file)
        return [file, "--against", name]
    shutil.copytree(SERVICES / name, Path(), dirs_exist_ok=True)
    return []


@pytest.mark.parametrize(
    ("name", "words", "stage", "line"),
    [
        ("beyond-bound", ["journal"], "larger", "keeps one record"),
        ("default-instance", ["dial"], None, ""),
        ("early_ack.py:Adapter", [], "crashes", "not awaited"),
        ("enabled_race.py:Adapter", ["--set", "servers=1"], "overlaps", "before the flush"),
        ("quiet.py:Adapter", ["--set", "desks=2"], None, ""),
        ("untested-action", ["shelf"], "transitions", "clear is wrong"),
        *when_deep(
            ("early_ack.py:Advised", [], "crashes", "not awaited"),
            ("serves_while_loading.py:Adapter", [], "overlaps", "too early"),
            ("taken_message.py:Adapter", [], None, ""),
            ("two_writes.py:Adapter", [], "crashes", "loses one"),
        ),
    ],
)
def test_each_service_gets_its_answer(quorate, name, words, stage, line):
    ran = quorate("conform", *_copied(name), *words, "--workers", 1, "--json", "out.json")
    found = json.loads(Path("out.json").read_text(encoding="utf-8"))
    assert (found["verdict"], found["stage"]) == ("diverged" if stage else "conforms", stage)
    assert any(line in one["text"] for one in found["places"]) == bool(stage)
    assert all(f"{one['file']}:{one['line']}, in" in ran.out for one in found["places"])
    assert "the failure needs no delay" not in ran.out


def test_a_failure_has_its_values_then_its_lines_and_then_its_timeline(quorate, tmp_path):
    _copied("two_writes.py:Adapter")
    Path("manifest.toml").write_text(MANIFEST, encoding="utf-8")
    project = '[tool.quorate]\nmanifests = ["."]\nworkers = 1\nstages = ["crashes"]\n'
    Path("pyproject.toml").write_text(project, encoding="utf-8")
    about = {"instance": None, "parameters": {}, "flaws": (), "time_limit": None}
    with pytest.raises(UnexpectedResult) as failure:
        conformed("move", against="code", trace_dir=tmp_path, stages=["crashes"], **about)
    texts = [str(failure.value), quorate("ci").out]
    texts.append(quorate("replay", "quorate-traces", "--against", "code").out)
    for text in texts:
        parts = "is 0 in the code", ", in move: ", " time  task"
        assert [text.index(one) for one in parts] == sorted(text.index(one) for one in parts)
        assert "the failure needs" not in text  # The verdict and the table have the crash.


def test_a_plain_bound_need_not_be_shown(quorate):
    _copied("beyond-bound")
    spec = Path("journal.py")
    spec.write_text(spec.read_text("utf-8").replace("parameter(1)", "1"), "utf-8")
    options = "--against", "journal.py:Adapter", "--stages", "transitions"
    ran = quorate("conform", spec, *options, "--json", "-")
    assert (ran.status, ran.omissions("hidden_state")) == (0, [])


def test_ci_advises_no_smaller_instance_if_its_stages_try_nothing(quorate):
    _copied("beyond-bound")
    ran = quorate("ci", "--stages", "crashes", "--json", "-")
    assert (ran.status, ran.doubts) == (3, {"unrun_stage": ["crashes"]})
    assert ran.job("conform")["result"]["reason"].endswith("nothing to try")  # No advice follows.
