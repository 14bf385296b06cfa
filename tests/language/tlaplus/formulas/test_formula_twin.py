"""The verdicts of both engines on generated formulas, against a judge of all short lassos."""

import itertools

import pytest

from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.second_opinion.plain_search import search_under_cpython
from quorate.checkers.specs.translated import results
from quorate.checkers.specs.unchecked import with_parts
from quorate.tests.depth import by_depth
from quorate.tests.language.tlaplus.generated.formulas import Lasso, Problem, lassos

pytestmark = pytest.mark.slow


def require_refuted(trace, formula, problem):
    values = tuple(x for (x,) in trace.states)
    assert set(itertools.pairwise(values)) <= set(problem.edges)
    if trace.loop is not None:
        runs = [Lasso(values if trace.stops else values[:-1], trace.loop)]
    else:
        ends = lassos(problem.edges, values[-1:])
        runs = [Lasso(values[:-1] + end.values, end.loop + len(values) - 1) for end in ends]
    assert not any(map(formula.holds, runs)), formula.text
    if trace.meta.property_kind not in ("always", "step"):
        assert any(all(rule.holds(run) for rule in problem.assumed) for run in runs), formula.text


def instance_of(read, problem, statements=""):
    cfg = f"SPECIFICATION Spec PROPERTIES {' '.join(problem.formulas)} {statements}"
    return read(f"{problem.text()}\nBound == x # {problem.edges[0][1]}  Seen == x + 1", cfg)


@pytest.mark.parametrize("seed", range(by_depth(12, 220)))
def test_verdicts_are_those_of_all_short_lassos(read, seed):
    problem = Problem(seed)
    instance = instance_of(read, problem)
    refused = {part.source: part.reason for part in instance.specification.unchecked}
    assert all("too large" in reason for reason in refused.values())
    assert len(refused) <= len(problem.formulas) // 5
    for name, formula in problem.formulas.items():
        if name in refused:
            continue
        parts = [claim.name for claim in instance.specification.claims if claim.source == name]
        result = search_under_cpython(instance, properties=parts)
        for violation in result.violations:
            require_refuted(violation.trace, formula, problem)
        if not result.violations:
            assert problem.holds(name), formula.text
            assert result.verdict.value == "holds" or not problem.fair, formula.text


@pytest.mark.parametrize("seed", by_depth((0, 1, 3), range(220)))
def test_a_compiled_search_has_the_same_verdicts(read, seed):
    problem = Problem(seed)
    statements = ["", "CONSTRAINT Bound", "", "VIEW Seen"][seed % 4]
    instance = instance_of(read, problem, statements)
    sources = {it.name: it.source for it in instance.specification.claims if it.kind.of_runs}
    uses = {"view": True, "fairness": True, "automata": True}
    translator = instance.translator(list(sources), **uses)
    compiled = translator.translated([(x,) for x in range(3)])
    found = results.confirmed(explore(compiled, once=True), instance, compiled)
    found = with_parts(found, instance.evaluator().machine.rules.claims.values())
    plain = search_under_cpython(instance, properties=list(sources))
    assert found.properties.keys() == sources.keys()
    assert {it.property for it in found.violations} == {it.property for it in plain.violations}
    assert (found.claims.fair_runs, set(found.claims.passed_by_tlc)) == (
        plain.claims.fair_runs,
        set(plain.claims.passed_by_tlc),
    )
    for violation in found.violations:
        if violation.trace.is_lasso or "CONSTRAINT" not in statements:
            require_refuted(violation.trace, problem.formulas[sources[violation.property]], problem)
