"""Generated Python specs: CPython on the class and the evaluator on its IR agree."""

from __future__ import annotations

from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from quorate.language.ir.verifier import verify
from quorate.tests.depth import by_depth
from quorate.tests.generated.sources import instance_of, spec_source

from .test_agreement import comparable, outcome, reachable

LIMIT = 25


@st.composite
def sources(draw: st.DrawFn) -> str:
    """Sources of specs."""
    return spec_source(lambda count: draw(st.integers(0, count - 1)))


@pytest.mark.slow
@given(sources())
@settings(max_examples=by_depth(10, 60))
def test_cpython_and_ir_agree_on_generated_specs(source: str) -> None:
    instance = instance_of(source)
    assert verify(instance.ir) == []
    reference: Any = instance.reference()
    evaluator: Any = instance.evaluator()
    for state in reachable(instance, LIMIT):
        ours = reference.successors(state)
        theirs = evaluator.successors(state)
        assert comparable(list(ours)) == comparable(list(theirs))
        assert reference.cut(state) == evaluator.cut(state)
        assert outcome(reference, "holds", state, None) == outcome(evaluator, "holds", state, None)
