"""A long search prints a forecast, and what would shorten it."""

from __future__ import annotations

import math
from pathlib import Path

import pytest

from quorate.api.running import advice
from quorate.checkers.specs.explorer import SearchProgress
from quorate.checkers.specs.explorer.bfs import search
from quorate.checkers.specs.explorer.forecast import SearchForecast, SearchForecastRange
from quorate.cli.terminal import progress
from quorate.tests.cli.conftest import Quorate

COMMIT = ("check", "two-phase-commit", "--set", "rms=4", "--no-symmetry")


@pytest.fixture
def long(quorate: Quorate, monkeypatch: pytest.MonkeyPatch) -> None:
    """Every search counts as long, and none has earned a trial."""
    monkeypatch.setattr(search, "_EVERY", -1.0)
    monkeypatch.setattr(progress, "_LONG", 0.0)
    monkeypatch.setattr(progress, "_FEWEST", 0)
    monkeypatch.setattr(advice, "_LONG", 0.0)
    monkeypatch.setattr(advice, "_SHARE", 0.0)


def test_unfinished_searches_are_compared_at_one_depth() -> None:
    told = advice.compared("--set n=2", [1, 9, 90], [1, 4, 20, 70], whole=False)
    assert list(told) == ["--set n=2 has 4.0 times fewer states up to depth 3"]
    assert not list(advice.compared("--set n=2", [1, 9, 90], [1, 9], whole=False))
    told = advice.compared("--set n=2", [1, 9, 90], [1, 7], whole=True)
    assert list(told) == ["--set n=2 has only 8 states in all"]


@pytest.mark.slow
@pytest.mark.usefixtures("long")
def test_a_log_has_the_forecast_and_the_result_has_not(quorate: Quorate) -> None:
    ran = quorate(*COMMIT, "--json", "out.json")
    assert ran.status == 0
    assert ran.err.startswith("forecast: no end is in sight yet; likely more than ")
    assert ran.err.count("would help: --symmetry") == 1
    assert "forecast" not in ran.out + Path("out.json").read_text(encoding="utf-8")
    beside = quorate(*COMMIT, "--json", "-")
    assert (beside.err, beside.json["distinct_states"]) == ("", 1568)
    assert "would help" not in quorate(*COMMIT[:-1], "--symmetry").err


def test_forecasts_become_rarer(capsys: pytest.CaptureFixture[str]) -> None:
    said = []
    with progress.ProgressDisplay() as display:
        for seconds in range(2000):
            display.show(SearchProgress(1000 + seconds, 0, 1, 0, 0.0, 0, seconds))
            said += [seconds] * ("forecast" in capsys.readouterr().err)
    assert said == [5, 10, 20, 40, 80, 160, 320, 640, 1240, 1840]


def test_a_forecast_waits_for_states(capsys: pytest.CaptureFixture[str]) -> None:
    with progress.ProgressDisplay() as display:
        display.show(SearchProgress(1, 1, 1, 1, 0.0, 0, 30.0))
        assert "forecast" not in capsys.readouterr().err
        display.show(SearchProgress(1000, 1000, 5, 1, 0.0, 0, 31.0))
        assert "forecast" in capsys.readouterr().err


def test_the_words_of_a_forecast() -> None:
    known = SearchForecast(
        SearchForecastRange(123_456, 2.44e9),
        SearchForecastRange(0.52, 5400),
        SearchForecastRange(1 << 20, 3 << 30),
    )
    assert progress.expected(known, 2 << 30) == (
        "forecast: likely 120,000 to 2.4 billion states in all, 0.52 s to 1.5 h, 1 MiB to 3.0 GiB"
        " (this machine has 2.0 GiB)"
    )
    unknown = SearchForecast(*(SearchForecastRange(low, math.inf) for low in (13e6, 90, 1 << 30)))
    assert progress.expected(unknown, 2 << 30) == (
        "forecast: no end is in sight yet; likely more than 13 million states, 1.5 min and 1.0 GiB"
    )
