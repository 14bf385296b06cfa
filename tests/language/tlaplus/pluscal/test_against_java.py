"""Our translations equal those of Java, and an algorithm has the answer of TLC on either."""

from pathlib import Path

import pytest

from quorate.benchmarks.pluscal.generator import generated
from quorate.benchmarks.pluscal.oracle import HOW, IS_AVAILABLE, Agreement, case_of, compared
from quorate.tests.depth import by_depth
from quorate.tests.language.tlaplus.generated.grammar import Source
from quorate.tests.language.tlaplus.generated.oracle import answers_by_tlc
from quorate.tests.language.tlaplus.generated.test_against_tlc import assert_same_answer

pytestmark = [pytest.mark.slow, pytest.mark.skipif(not IS_AVAILABLE, reason=HOW)]
ALGORITHMS = Path(__file__).with_name("algorithms")
SHORT = 1100  # characters of an algorithm that has few states


def test_translations_equal_those_of_java(tmp_path):
    cases = [case_of(path) for path in sorted(ALGORITHMS.glob("*.tla"))]
    cases += map(generated, range(by_depth(40, 1500)))
    outcomes = compared(cases, tmp_path)
    assert [(it.case.name, it.detail) for it in outcomes if it.agreement.is_failure] == []
    assert sum(it.agreement is Agreement.EQUAL for it in outcomes) > len(cases) / 2


def source_of(name, text, translation):
    """A module with a bound on its recursion, or else with a claim of progress."""
    cfg = "SPECIFICATION Spec\nCHECK_DEADLOCK FALSE\n"
    if "defaultInitValue" in translation:
        cfg += "CONSTANT defaultInitValue = defaultInitValue\n"
    if "stack" not in translation:
        formula = "[]<>(x = 1)"
    elif "ProcSet" in translation:
        formula = r"\A id \in ProcSet : Len(stack[id]) < 2"
    else:
        formula = "Len(stack) < 3"
    cfg += "CONSTRAINT Formula" if "stack" in translation else "PROPERTY Formula"
    return Source(name, text.replace("\n====", f"\nFormula == {formula}\n===="), cfg)


def test_an_algorithm_has_the_answer_of_tlc_on_both_translations(tmp_path):
    cases = [case for case in map(generated, range(by_depth(20, 150))) if len(case.text) < SHORT]
    outcomes = enumerate(compared(cases, tmp_path))
    equal = {n: it.case for n, it in outcomes if it.agreement is Agreement.EQUAL}
    assert equal
    for side in ("java", "ours"):
        texts = {n: (tmp_path / side / f"{n}.tla").read_text(encoding="utf-8") for n in equal}
        sources = [source_of(case.name, texts[n], texts[n]) for n, case in equal.items()]
        for (n, case), answer in zip(equal.items(), answers_by_tlc(sources), strict=True):
            assert_same_answer(source_of(case.name, case.text, texts[n]), answer, tmp_path)
