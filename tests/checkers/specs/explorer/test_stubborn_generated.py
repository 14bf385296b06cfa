"""Partial order reduction on generated specs. With `--deep -s` it prints how many it shrank."""

from __future__ import annotations

import random
import sys
from collections import Counter

import pytest

from quorate.benchmarks.partial_order import findings
from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.explorer.lowering.marks import starts
from quorate.checkers.specs.explorer.partial_order import choice
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.instance import Instance
from quorate.tests.depth import quick_cases, when_deep
from quorate.tests.generated.dicts import dict_source
from quorate.tests.generated.ir.processes import process_source
from quorate.tests.generated.ir.specs import random_spec
from quorate.tests.generated.jumps import jumping_source
from quorate.tests.generated.lists import list_source
from quorate.tests.generated.sources import instance_of
from quorate.tests.generated.unbounded import unbounded_source
from quorate.tests.generated.wild import wild_source
from quorate.tests.reference_stubborn import Twin


def processes(seed):
    return instance_of(process_source(seed))


def any_ir(seed):
    return Instance.from_ir(random_spec(seed))


def any_python(seed):
    writers = dict_source, jumping_source, list_source, unbounded_source, wild_source
    return instance_of(writers[seed % len(writers)](random.Random(seed).randrange))


def compare(make, seed, natively):
    """Search with and without the reduction, and say what came of it."""
    try:
        instance = make(seed)
    except SpecErrors:
        return "refused"
    if starts(instance.ir)[-1] > 100:  # the twin would take seconds
        return "large"
    twin = Twin(instance, deadlock=seed % 4 == 0)
    full = twin.search(reduced=False)
    twin.audit(seed)
    if full is None:
        return "large"
    found, states = twin.search(reduced=True, most=10**6)
    assert found == full[0]
    if natively:
        compare_natively(instance, twin, states, seed)
    return "smaller" if states < full[1] else "equal"


def compare_natively(instance, twin, states, seed):
    symmetry = seed % 3 == 0 and instance.shape is not None
    asked = {
        "properties": [item.name for item in twin.ir.properties],
        "deadlock": twin.deadlock,
        "symmetry": symmetry,
        "max_depth": 30,
        "once": True,
    }
    reduced = explore(instance, partial_order=True, **asked)
    full = explore(instance, **asked)
    assert reduced.search.skipped_steps is not None
    if "limit" not in full.reason:
        assert findings(reduced) == findings(full)
    if full.verdict is Verdict.HOLDS and not symmetry and instance.ir.actions == twin.ir.actions:
        assert reduced.distinct_states == states


@quick_cases("any_ir-seeds2-False-1")
@pytest.mark.parametrize(
    ("make", "seeds", "natively", "smaller"),
    [
        (processes, range(40), False, 15),
        (processes, range(40, 46), True, 2),
        (any_ir, range(30), False, 1),
        *when_deep(
            (processes, range(1000, 4000), False, 2000),
            (processes, range(100, 400), True, 200),
            (any_ir, range(1000, 1600), False, 50),
            (any_ir, range(100, 200), True, 5),
            (any_python, range(150), False, 1),
        ),
    ],
)
def test_the_findings_are_those_of_the_full_search(make, seeds, natively, smaller, monkeypatch):
    monkeypatch.setattr(choice, "EARLY_WORK", 10 * choice.MOST_WORK)
    monkeypatch.setattr(choice, "_WORTH", 0)
    outcomes = Counter()
    for seed in seeds:
        try:
            outcomes[compare(make, seed, natively)] += 1
        except Exception as error:
            error.add_note(f"seed {seed}")
            raise
    sys.stdout.write(f"{make.__name__}, {natively=}: {dict(outcomes)}\n")
    assert outcomes["smaller"] >= smaller
