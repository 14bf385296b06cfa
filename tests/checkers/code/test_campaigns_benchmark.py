"""The benchmark of campaigns counts the steps of every stage, also those in forks."""

import re

import pytest

from quorate.benchmarks.campaigns.__main__ import main
from quorate.checkers.code.stages import CampaignStage
from quorate.tests.depth import by_depth


@pytest.mark.slow
def test_each_stage_has_steps_and_a_ratio(monkeypatch, capfd):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=2,crashes=8,schedules=8,guard_steps=100")
    assert main(["--only", by_depth("counters/memory", "counters/")]) == 0
    rows = re.findall(r"(?m)^  (\w+) +[1-9][\d,]* steps .* [\d.]+ times$", capfd.readouterr().out)
    assert sorted(rows) == sorted([stage.value for stage in CampaignStage] * by_depth(1, 5))
