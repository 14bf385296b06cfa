"""Liveness on the classes of symmetric states, against the search without the reduction."""

from collections import Counter
from dataclasses import replace
from functools import cache
from itertools import permutations

import pytest

from quorate import api
from quorate.checkers.specs.explorer import explore
from quorate.language.evaluation.evaluator import IREvaluator
from quorate.language.ir.nodes import PropertyKind
from quorate.language.tlaplus.compiled import samples
from quorate.language.values.core import order_key
from quorate.tests.depth import by_depth, quick_cases
from quorate.tests.generated.symmetric import symmetric_instance, write_symmetric_module
from quorate.tests.reference_progress import Answer, Judge, Runs

from .agreement import renamed

SEEDS = (1, 2, 3, 5, 214, 412)


def answers(result):
    claims = result.claims
    return dict(result.properties), dict(claims.fair_runs), dict(claims.remarks)


@cache
def of_class(seed):
    instance = symmetric_instance(seed)
    return instance, explore(instance, symmetry=True, once=True, workers=1)


@quick_cases("2")
@pytest.mark.parametrize("seed", by_depth(SEEDS, range(2400)))
def test_a_class_keeps_its_verdicts(seed):
    """CPython has confirmed each lasso."""
    instance, reduced = of_class(seed)
    whole = explore(instance, once=True, workers=1)
    assert not reduced.unreduced
    assert answers(reduced) == answers(whole)
    assert reduced.distinct_states <= whole.distinct_states


@quick_cases("2")
@pytest.mark.parametrize("seed", by_depth(SEEDS, range(600)))
def test_a_module_keeps_its_verdicts(seed, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("QUORATE_COMPILE", "always")
    monkeypatch.setattr(samples, "_STEPS", 60)
    path = write_symmetric_module(tmp_path, seed)
    reduced, whole = (
        api.check(str(path), trace_dir=tmp_path, confirm="none", workers=1, symmetry=symmetry)
        for symmetry in (True, False)
    )
    result = reduced.evidence.result
    assert result.engine == "explore"
    assert all("tell its values apart" in obstacle for obstacle in result.unreduced)
    assert answers(result) == answers(whole.evidence.result)
    for trace in reduced.evidence.saved.values():
        assert api.replay(trace).status == 0


class PlainQuotient(IREvaluator):
    """Goes on from the least renaming of each state, and forgets the renaming."""

    def least(self, state):
        nodes = self.universe.nodes["nodes"]
        renamings = (dict(zip(nodes, order, strict=True)) for order in permutations(nodes))
        return min((renamed(state, names) for names in renamings), key=order_key)

    def initial_states(self):
        return list(map(self.least, super().initial_states()))

    def successors(self, state):
        return [replace(it, target=self.least(it.target)) for it in super().successors(state)]


@pytest.mark.slow
def test_the_plain_quotient_errs_in_each_direction_on_these_specs():
    wrong = Counter()
    for instance, result in map(of_class, SEEDS):
        runs = Runs(instance, PlainQuotient(instance.ir, instance.universe))
        for claim in instance.ir.properties:
            if claim.kind is not PropertyKind.TEMPORAL:
                wrong[Judge(runs, claim).answer(), result.properties[claim.name].value] += 1
    assert wrong[Answer.HOLDS, "violated"]
    assert wrong[Answer.VIOLATED, "holds"]
