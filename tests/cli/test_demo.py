"""The output of `make demo`."""

from __future__ import annotations

from pathlib import Path

import pytest

from quorate.api.catalog import registry
from quorate.support.results import Status
from quorate.tests.cli.goldens import assert_golden
from quorate.tools import demo
from quorate.tools.demo import HOLD


def test_the_models_shown_are_there() -> None:
    known = registry.manifests()
    assert set(demo.HOLD) <= set(known)
    name, instance = demo.FLAWED
    entry = known[name].instance(instance)
    assert entry.flaws
    assert (entry.fast, entry.replay, entry.implementation) == (True, "reproduced", name)


@pytest.mark.slow
def test_a_flaw_is_found_and_replayed_on_two_screens(tmp_path, monkeypatch, capsys, request):
    monkeypatch.setenv("COLUMNS", "100")
    monkeypatch.setattr(demo, "HOLD", ("two-phase-commit",))
    assert demo.demo(tmp_path) is Status.HOLDS
    shown = capsys.readouterr().out
    (trace,) = tmp_path.glob("*.itf.json")
    assert trace.name.startswith("raft.")
    assert len(shown.splitlines()) + len(HOLD) - 1 <= 2 * 24
    assert_golden(request, "demo", shown.partition("\nTry it")[0])


@pytest.mark.slow
def test_what_is_not_as_its_manifest_says_is_said(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(demo, "HOLD", ("two-phase-commit",))
    monkeypatch.setattr(demo, "unmet_expectations", lambda *_: ["two moons"])
    assert demo.demo(tmp_path) is Status.VIOLATED
    shown = capsys.readouterr().out
    assert "NOT AS EXPECTED: two moons" in shown
