"""The evaluator and compiled code have TLC's answers on generated input."""

import pytest

from quorate.api import check
from quorate.benchmarks.tlaplus.agreement import Agreement, compared
from quorate.benchmarks.tlaplus.commands import answer_of_quorate
from quorate.benchmarks.tlaplus.models import Outcome
from quorate.tests.depth import by_depth
from quorate.tests.language.tlaplus.generated import encodings, oracle
from quorate.tests.language.tlaplus.generated.expressions import (
    expressions,
    module_of,
    values_by_evaluator,
)
from quorate.tests.language.tlaplus.generated.grammar import lines_of
from quorate.tests.language.tlaplus.generated.sample import recorded_answers, recorded_values
from quorate.tests.language.tlaplus.generated.specs import FEATURES, corner_specs, spec

needs_tlc = pytest.mark.skipif(not oracle.IS_AVAILABLE, reason=oracle.HOW)
RECORDED = recorded_answers()
DEPARTURES = {
    # We do not compare infinite values.
    "Nat = Nat": "error",
    # TLC's order depends on how the bag was built, and on the name of a parameter in its IOUtils.
    "FoldBag(Append, <<>>, 2 :> 2 @@ 1 :> 1)": "[1:1,2:2,3:2]",
    'Listed({"gnu", "value"})': '[1:"gnu",2:"value"]',
    # TLC fails on these or is wrong about them. We give the value that TLA+ defines.
    r"Nil \in SUBSET Nat": "FALSE",
    r"(2 :> 1) \in Seq(Nat)": "FALSE",
    r"<<1, 2>> \in UNION {[1..n -> Nat] : n \in 0..2}": "TRUE",
    "IsFiniteSet(Seq({}))": "TRUE",
    # TLA+ leaves these undefined. TLC refuses them too, since a version after the recorded one.
    r"7 \div (-2)": "error",
    r"(-7) \div (-2)": "error",
}


def assert_same_answer(source, expected, folder, engine="python", **options):
    path = source.write(folder)
    result = check(str(path), engine=engine, workers=1, trace_dir=folder, **options)
    ours = answer_of_quorate(result.document())
    assert compared(ours, expected) is Agreement.EQUAL, (source.name, ours, expected)
    return result.evidence.result


def assert_same_answers_compiled(answers, folder, monkeypatch):
    """No second opinion mends a wrong translation here, and nearly all specs have to compile."""
    monkeypatch.setenv("QUORATE_COMPILE", "always")
    results = [assert_same_answer(*pair, folder, "explore", confirm="none") for pair in answers]
    assert not any(
        r.compilation.second_opinion and r.compilation.second_opinion.difference for r in results
    )
    assert [result.engine for result in results].count("explore") >= 0.8 * len(results)


def test_all_corners_are_recorded():
    assert set(lines_of("corners.txt")) <= recorded_values().keys()
    assert set(corner_specs()) <= RECORDED.keys()


def test_expressions_have_the_recorded_values(tmp_path):
    expected = recorded_values() | DEPARTURES
    path = module_of("Values", expected, community=True).write(tmp_path)
    assert dict(zip(expected, values_by_evaluator(path), strict=True)) == expected


@pytest.mark.slow
@pytest.mark.parametrize("source", RECORDED, ids=lambda source: source.name)
def test_specs_have_the_recorded_answers(source, tmp_path):
    assert_same_answer(source, RECORDED[source], tmp_path)


@pytest.mark.slow
def test_compiled_specs_have_the_recorded_answers(tmp_path, monkeypatch):
    answers = list(RECORDED.items())
    assert_same_answers_compiled(by_depth(answers[:2], answers), tmp_path, monkeypatch)


@pytest.mark.slow
@needs_tlc
@pytest.mark.parametrize("depth", by_depth([0], [0, 1, 2]))
def test_expressions_have_the_values_of_tlc(depth, tmp_path):
    community = oracle.has_community_modules()
    texts = [text for seed in range(6) for text in expressions(seed, depth, community=community)]
    source = module_of("Values", texts, community=community)
    ours = values_by_evaluator(source.write(tmp_path))
    expected = oracle.values_by_tlc(source)
    assert [case for case in zip(texts, ours, expected, strict=True) if case[1] != case[2]] == []


@pytest.mark.slow
@needs_tlc
@pytest.mark.parametrize("batch", range(by_depth(1, 4)))
def test_specs_have_the_answers_of_tlc(batch, tmp_path, monkeypatch):
    size = 2 * len(FEATURES)
    community = batch % 2 == 1 and oracle.has_community_modules()
    sources = [spec(1000 + batch * size + at, community=community) for at in range(size)]
    if community:
        sources += [encodings.spec(batch * size + at) for at in range(size)]
    answers = list(zip(sources, oracle.answers_by_tlc(sources), strict=True))
    # TLC 2.15 refuses a temporal formula that calls a recursive operator.
    answers = [pair for pair in answers if pair[1].outcome is not Outcome.REFUSED]
    assert len(answers) >= len(sources) - 2
    for source, expected in answers:
        assert_same_answer(source, expected, tmp_path)
    assert_same_answers_compiled(answers, tmp_path, monkeypatch)
