"""The plain engine against a search by deepcopy, against the explorer, and against the IR."""

import random
from functools import cache

import pytest

from quorate.api.catalog.registry import find, manifests
from quorate.api.catalog.settings import resolve_settings
from quorate.api.running import instances
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.second_opinion.aliasing import may_differ
from quorate.checkers.specs.second_opinion.comparison import CompilerCrossCheck
from quorate.checkers.specs.second_opinion.verdict import under_python
from quorate.language import SpecErrors, instantiate
from quorate.language.cpython_fallback import under_cpython
from quorate.tests import reference_python
from quorate.tests.checkers.specs.cpython.specs import checked, outcome
from quorate.tests.checkers.specs.explorer.test_progress_twin import differences
from quorate.tests.depth import by_depth, quick_cases, sample, shallow_cases
from quorate.tests.generated.dicts import dict_source
from quorate.tests.generated.ir.progress import progress_source
from quorate.tests.generated.lists import list_source
from quorate.tests.generated.sharing import sharing_source
from quorate.tests.generated.sources import loaded, spec_source
from quorate.tests.reference_progress import Runs

SHARING = range(12)


@cache
def by_deepcopy(seed):
    found = reference_python.search(sharing_source(seed))
    return found.verdict, found.length or found.states


def compared(spec, parameters):
    compiled = instantiate(spec, parameters)
    return compiled, CompilerCrossCheck(
        compiled, under_cpython(spec, parameters).ir.semantics.machine, None
    )


@pytest.mark.slow
@pytest.mark.parametrize("seed", SHARING)
def test_shared_objects_mean_what_they_mean_in_python(seed):
    result = checked(sharing_source(seed))
    assert outcome(result) == by_deepcopy(seed)
    assert (
        result.search.coverage == checked(sharing_source(seed), remembering=False).search.coverage
    )


@pytest.mark.slow
def test_the_comparison_finds_the_stores_that_copies_get_wrong():
    wrong = 0
    for seed in SHARING:
        with loaded(sharing_source(seed)) as spec:
            try:
                compiled, comparison = compared(spec, {"nodes": 2})
            except SpecErrors:
                continue
            opinion = comparison.searched(float("inf"))
            assert not opinion.obstacle
            assert may_differ(compiled) or not opinion.difference
            if opinion.difference:
                wrong += 1
                assert "leaves one object in" in opinion.difference
            else:
                assert opinion.failed is (by_deepcopy(seed)[0] != "holds")
    assert wrong >= 2


@quick_cases("gfs-upkeep")
@pytest.mark.parametrize("name", sample(manifests(), 5))
def test_every_model_takes_the_steps_that_cpython_takes(name):
    model = find(name)
    settings = resolve_settings(model)
    given = model, settings.parameters, settings.flaws
    machine, steps = instances.under_python(*given).ir.semantics.machine, by_depth(4, 40)
    opinion = CompilerCrossCheck(instances.build(*given), machine, settings.properties).walked(
        steps
    )
    assert (opinion.difference, opinion.obstacle) == ("", "")
    assert opinion.states > 1


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(4))
@pytest.mark.parametrize("generator", [spec_source, dict_source, list_source])
def test_generated_specs_take_the_steps_that_cpython_takes(generator, seed):
    with loaded(generator(random.Random(seed).randrange)) as spec:
        opinion = compared(spec, {"nodes": 2})[1].walked(40)
    assert (opinion.difference, opinion.obstacle) == ("", "")


@pytest.mark.slow
@shallow_cases("5", "24")
@pytest.mark.parametrize("seed", [5, 18, 19, 24, 48])
def test_claims_of_progress_fare_as_their_definitions_say(seed):
    with loaded(progress_source(seed)) as spec:
        runs = Runs(instantiate(spec, {"nodes": 2}))
        result = under_python(under_cpython(spec, {"nodes": 2}))
    assert len(result.properties) == len(runs.instance.ir.properties)
    assert list(differences(runs, result)) == []


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "flaws"),
    [
        ("two-phase-commit", ()),
        ("two-phase-commit", ("missing_vote",)),
        ("lock-service", ()),
        ("transaction-commit", ()),
    ],
)
def test_the_result_is_that_of_the_explorer(name, flaws):
    model = find(name)
    given = model, resolve_settings(model).parameters, flaws
    ours = under_python(instances.under_python(*given), deadlock=True)
    theirs = explore(instances.build(*given), deadlock=True, once=True)
    assert (outcome(ours), ours.properties) == (outcome(theirs), theirs.properties)
    assert ours.claims.witnesses == theirs.claims.witnesses
    if not flaws:
        assert (ours.search.levels, ours.generated_states) == (
            theirs.search.levels,
            theirs.generated_states,
        )
