"""A search with `reduce` has the verdict of the search without it."""

import pytest

from quorate.api import check
from quorate.api.running.follow_ups import reducing
from quorate.tests.api.running.reducing.generated import write_class, write_module
from quorate.tests.depth import by_depth, quick_cases


def searched(path, parameters=None, **options):
    report = check(str(path), parameters, trace_dir=path.parent, confirm="none", **options)
    return report.evidence.result


def failures(result):
    return {found.property: len(found.trace or ()) for found in result.violations}


def assert_same_answer(reduced, full):
    assert reduced.verdict is full.verdict
    if full.violations:
        assert min(failures(reduced).values()) == min(failures(full).values())
    else:
        assert reduced.properties == full.properties
        assert reduced.never_taken() == full.never_taken()
        assert reduced.distinct_states <= full.distinct_states


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(14, 2000)))
def test_a_module_keeps_its_verdict_and_its_shortest_counterexample(tmp_path, seed):
    path = write_module(tmp_path, seed)
    assert_same_answer(searched(path, reduce=True), searched(path))


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(2000, 2000 + by_depth(5, 400)))
def test_each_claim_keeps_its_verdict_in_a_search_of_its_own(tmp_path, seed, monkeypatch):
    monkeypatch.setattr(reducing, "TRIAL_STATES", 1)
    path = write_module(tmp_path, seed)
    reduced = searched(path, reduce=True)
    assert reduced.verdict.name == searched(path).verdict.name
    for name, verdict in reduced.properties.items():
        if name.startswith("Claim") and verdict.name != "INCONCLUSIVE":
            assert searched(path, properties=[name]).properties[name].name in (
                verdict.name,
                "INCONCLUSIVE",
            )


@quick_cases("3002")
@pytest.mark.parametrize("seed", range(3000, 3000 + by_depth(3, 150)))
def test_compiled_code_has_the_reduced_states_of_the_evaluator(tmp_path, seed, monkeypatch):
    path = write_module(tmp_path, seed)
    plain = searched(path, reduce=True)
    monkeypatch.setenv("QUORATE_COMPILE", "always")
    compiled = searched(path, reduce=True)
    if compiled.engine == "python":
        pytest.skip(f"the evaluator has searched twice: {compiled.compilation.refusal}")
    assert_same_answer(compiled, plain)
    assert plain.violations or compiled.distinct_states == plain.distinct_states


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(4, 450)))
def test_a_class_keeps_its_verdict_and_its_shortest_counterexample(tmp_path, seed):
    path = write_class(tmp_path, seed)
    full = searched(path, {"nodes": 2}, engine="python", deadlock=seed % 2 == 0)
    assert_same_answer(searched(path, {"nodes": 2}, reduce=True, deadlock=seed % 2 == 0), full)
