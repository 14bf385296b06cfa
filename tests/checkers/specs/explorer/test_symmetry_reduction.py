"""Symmetry reduction of specs that loop over interchangeable nodes."""

from __future__ import annotations

import importlib
import re
from pathlib import Path

import pytest

from quorate.checkers.errors import AsymmetricSpec
from quorate.checkers.result import CheckResult
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.explorer.bfs.search import BreadthFirstSearch, SearchEnd
from quorate.language import Spec, instantiate
from quorate.language.base.diagnostics import SpecErrors

from . import loop_specs
from .loop_specs import COMPARED, OPEN, REDUCED, REFUSED, WATCHED


def answers(result: CheckResult) -> tuple[object, ...]:
    """All that has to be the same with symmetry and without."""
    lengths = {v.property: v.trace and len(v.trace) for v in result.violations}
    return result.verdict, result.properties, lengths, result.claims.witnesses


@pytest.mark.slow
@pytest.mark.parametrize(
    "spec", [*REDUCED, *WATCHED, *COMPARED, *OPEN], ids=lambda spec: spec.__name__
)
def test_answers_are_those_without_symmetry(spec: type[Spec]) -> None:
    plain, reduced = (explore(instantiate(spec), symmetry=asked) for asked in (False, True))
    assert answers(reduced) == answers(plain)
    assert bool(reduced.unreduced) is (spec in OPEN)
    assert plain.distinct_states is not None
    assert reduced.distinct_states is not None
    if spec in OPEN:
        assert reduced.distinct_states == plain.distinct_states
    elif spec in COMPARED:
        assert reduced.distinct_states < plain.distinct_states
    else:
        assert reduced.distinct_states < plain.distinct_states / 3


@pytest.mark.parametrize("spec", REFUSED, ids=lambda spec: spec.__name__)
def test_what_certainly_depends_on_the_order_is_refused(spec: type[Spec]) -> None:
    with pytest.raises(AsymmetricSpec) as caught:
        explore(instantiate(spec), symmetry=True)
    (found,) = caught.value.diagnostics
    assert found.span is not None
    lines = Path(loop_specs.__file__).read_text(encoding="utf-8").splitlines()
    kept = lines[found.span.line - 1].strip()
    assert kept in ("self.owner = n", "self.line.append(n)")
    assert isinstance(caught.value, SpecErrors)


def test_the_advice_can_be_pasted(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """`WatchedAccess the first node such that` becomes `choose`, which is symmetric."""
    source = Path(loop_specs.__file__).read_text(encoding="utf-8")
    (note,) = explore(instantiate(loop_specs.FirstRisen), symmetry=True).unreduced
    advice = re.search(r"`(.*)`", note)
    assert advice is not None
    assert advice[1] == "self.owner = choose(n for n in self.nodes if self.term[n] == 1)"
    loop = """\
        for n in self.nodes:
            if self.owner is None and self.term[n] == 1:
                self.owner = n
"""
    assert loop in source
    pasted = source.replace(loop, f"        {advice[1]}\n")
    (tmp_path / "pasted_loop_specs.py").write_text(pasted, encoding="utf-8")
    monkeypatch.syspath_prepend(str(tmp_path))
    module = __import__("pasted_loop_specs")
    notes = explore(instantiate(module.FirstRisen), symmetry=True).unreduced
    assert [note for note in notes if "self.owner" in note] == []


def test_a_search_that_begins_anew_has_the_time_that_is_left(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    begun = []

    class Slow(BreadthFirstSearch):
        def run(self) -> SearchEnd:
            begun.append(self)
            self._spent += 60
            return super().run()

    monkeypatch.setattr(
        importlib.import_module("quorate.checkers.specs.explorer.attempt"),
        "BreadthFirstSearch",
        Slow,
    )
    result = explore(instantiate(loop_specs.OneOfSeveral), symmetry=True, time_limit=100)
    assert len(begun) == 2
    assert result.reason == "the limit of 100 seconds was reached"
