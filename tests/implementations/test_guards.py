"""Every built-in implementation on the steps that its spec forbids.

The other tests of conformance take only allowed steps.
"""

import pytest

from quorate import api
from quorate.api.catalog import registry
from quorate.support.omissions import OmissionClass
from quorate.tests.depth import shallow_cases

IMPLEMENTATIONS = [
    pytest.param(model, code.name, id=code.name if code.name == model else f"{model}/{code.name}")
    for model, manifest in registry.manifests().items()
    for code in manifest.implementations
]


@pytest.mark.slow
@shallow_cases("ring-leader-election")
@pytest.mark.parametrize(("model", "code"), IMPLEMENTATIONS)
def test_no_needed_guard_is_missing(model, code, monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("QUORATE_COUNTS", "states=2000,guard_steps=1000")
    result = api.conform(model, against=code, stages=["guards"], workers=1)
    assert not result.evidence.result.divergences, result.reason
    assert not [str(doubt) for doubt in result.omissions if doubt.class_ is OmissionClass.BUG]
    if not result.evidence.result.guard_steps:
        pytest.skip(f"the code was asked for no step: {result.reason}")
