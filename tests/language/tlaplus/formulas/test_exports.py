"""Every built-in model reads back from its export with the same number of states."""

import math

import pytest

from quorate.api.catalog.registry import find, manifests
from quorate.api.catalog.settings import resolve_settings
from quorate.api.functions.export import module_of
from quorate.api.running.instances import build
from quorate.checkers.result import Verdict
from quorate.checkers.specs.cpython.search import PythonSearchLimits
from quorate.checkers.specs.explorer import explore_compiled
from quorate.checkers.specs.second_opinion.plain_search import search_under_cpython
from quorate.language.tlaplus.instance import ModuleSource
from quorate.tests.depth import by_depth

FEW = ["two-phase-commit", "paxos", "ring-leader-election-progress"]
MOST_STATES = 8000
FIRST_STATES = 1000


def explored(original, most):
    return explore_compiled(original, properties=(), max_states=most, workers=1, symmetry=False)


@pytest.mark.slow
@pytest.mark.parametrize("name", by_depth(FEW, sorted(manifests())))
def test_the_smallest_instance_reads_back(name, tmp_path):
    """Without a small recorded count, the first levels are compared with the explorer's."""
    model = find(name)
    entry = min(
        model.instances, key=lambda own: (own.expected != "holds", own.distinct or math.inf)
    )
    is_small = (entry.distinct or math.inf) <= MOST_STATES
    symmetry = is_small and bool(entry.symmetry)
    settings = resolve_settings(model, instance=entry.name, symmetry=symmetry)
    exported = module_of(model, settings)
    for module in (exported, *exported.abstract):
        (tmp_path / f"{module.name}.tla").write_text(module.text, encoding="utf-8")
    (tmp_path / f"{exported.name}.cfg").write_text(exported.configuration, encoding="utf-8")
    instance = ModuleSource(tmp_path / f"{exported.name}.tla").instance()
    original = build(model, settings.parameters, settings.flaws)
    if is_small:
        count = entry.distinct
        sizes = [sort.size for sort in original.ir.sorts if not sort.ordered]
        permutations = math.prod(map(math.factorial, sizes))
        if symmetry and instance.specification.symmetry.size < permutations:
            symmetry = False  # An export does not permute the nodes that it has to put in order.
            count = explored(original, None).distinct_states
        result = search_under_cpython(instance, deadlock=settings.deadlock, symmetry=symmetry)
        assert result.distinct_states == count, result.reason
        assert result.verdict is Verdict.HOLDS or result.claims.undecided
    else:
        limits = PythonSearchLimits(states=FIRST_STATES)
        levels = search_under_cpython(instance, properties=(), limits=limits).search.levels[:-2]
        expected = explored(original, MOST_STATES)
        assert len(levels) > 1
        assert levels == expected.search.levels[: len(levels)]
