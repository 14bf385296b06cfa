"""The main cores pass the small pass of a campaign. The nightly `ci` runs the whole one."""

import pytest

from quorate import api
from quorate.tests.depth import by_depth


@pytest.mark.slow
@pytest.mark.parametrize(
    ("model", "instance"),
    [
        ("paxos-system", "two-proposers"),
        ("raft", "step-downs"),
        ("two-phase-commit-system", "two-participants"),
        ("three-phase-commit-system", "total-recovery-one-crash"),
    ],
)
def test_a_core_conforms_without_a_doubt(monkeypatch, tmp_path, model, instance):
    monkeypatch.setenv("QUORATE_COUNTS", by_depth("guard_steps=200", ""))
    monkeypatch.chdir(tmp_path)
    result = api.conform(model, instance=by_depth(instance, None), quick=True, time_limit=1800)
    assert (result.outcome, list(result.doubts)) == ("conforms", [])
    assert result.evidence.result.transitions.driven > 100
