"""The actions that a process becomes take the same steps as the real coroutine."""

import pytest

from quorate.language import SpecErrors, instantiate
from quorate.language.cpython_fallback import under_cpython
from quorate.tests.depth import by_depth
from quorate.tests.language.process import elsewhere, specs
from quorate.tests.language.process.coroutines import FAILS, both_graphs
from quorate.tests.language.process.generated import generated_source, loaded

pytestmark = pytest.mark.slow

WRITTEN = [
    specs.Loops,
    specs.Expressions,
    specs.Failures,
    specs.Messages,
    specs.Searches,
    specs.Overriding,
    specs.Pairs,
    elsewhere.Base,
]


@pytest.mark.parametrize("spec", WRITTEN)
def test_written_processes_are_compiled_and_step_as_their_coroutines(spec):
    instance = instantiate(spec)
    real, translated = both_graphs(instance, instance.reference())
    assert translated == real
    assert len(real) > 10
    assert any(after == FAILS for _, _, after in real) is (spec is specs.Failures)


def test_operands_are_taken_at_the_same_moment_as_in_the_coroutine():
    real, translated = both_graphs(under_cpython(specs.Moments, {}))
    assert translated == real
    assert all(after != FAILS for _, _, after in real)


def test_a_flaw_takes_a_point_away():
    real, translated = both_graphs(instantiate(specs.Overriding, flaws=("hasty",)))
    assert translated == real != both_graphs(instantiate(specs.Overriding))[0]


@pytest.mark.parametrize("seed", range(by_depth(6, 400)))
def test_generated_processes_step_as_their_coroutines(seed, tmp_path):
    spec = loaded(generated_source(seed), tmp_path).Generated
    real, translated = both_graphs(under_cpython(spec, {}))
    assert translated == real


def test_generated_processes_step_alike_when_they_are_compiled(tmp_path):
    seeds = by_depth([0, 20], range(24))
    compiled = 0
    for seed in seeds:
        try:
            instance = instantiate(loaded(generated_source(seed), tmp_path).Generated)
        except SpecErrors:  # It is left to CPython.
            continue
        real, translated = both_graphs(instance)
        assert translated == real, seed
        compiled += 1
    assert compiled > len(seeds) * 0.7
