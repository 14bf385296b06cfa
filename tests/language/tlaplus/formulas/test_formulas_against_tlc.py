"""TLC as a second oracle for generated formulas with fairness.

The forms in which some version of TLC is wrong are in `test_any_formula.py`, with their values.
"""

import pytest

from quorate.benchmarks.tlaplus.commands import Outcome
from quorate.checkers.specs.second_opinion.plain_search import search_under_cpython
from quorate.language.tlaplus.instance import ModuleSource
from quorate.tests.depth import by_depth
from quorate.tests.language.tlaplus.generated import oracle
from quorate.tests.language.tlaplus.generated.formulas import (
    CONNECTIVES,
    Formula,
    Generator,
    Problem,
)
from quorate.tests.language.tlaplus.generated.grammar import Source

VIOLATED_OF_A_GRAPH = 4


class ForTlc(Generator):
    """TLC refuses `<=>` between formulas, a formula as an argument, and nested actions."""

    connectives = {text: join for text, join in CONNECTIVES.items() if text != "<=>"}  # noqa: RUF012

    def formula(self, depth, names=()):
        return super().formula(depth, names) if depth else self.predicate(names)

    def defined(self, depth, names):
        return self.formula(depth, names)

    def claim(self):
        inner = self.formula(self.chance.randint(1, 3))
        if self.chance.random() < 0.6:
            return inner
        premise, goal = self.chance.sample([inner, self.fairness()], 2)
        return Formula(
            f"({premise.text} => {goal.text})",
            lambda run, env: [not premise.holds(run) or goal.holds(run)],
        )


def source_of(name, problem, claims):
    text = f"---- MODULE {name} ----\nEXTENDS Integers\n{problem.text()}\n====\n"
    return Source(
        name, text, f"SPECIFICATION Spec PROPERTIES {' '.join(claims)} CHECK_DEADLOCK FALSE"
    )


def questions(seed, folder):
    """Yield modules with our verdict: one with all formulas that hold, and one for some others."""
    problem = Problem(seed, ForTlc)
    if not problem.fair:
        return
    instance = ModuleSource(source_of("All", problem, problem.formulas).write(folder)).instance()
    verdicts = {}
    for name in problem.formulas:
        parts = [claim.name for claim in instance.specification.claims if claim.source == name]
        verdicts[name] = not search_under_cpython(instance, properties=parts).violations
        assert verdicts[name] is problem.holds(name), problem.formulas[name].text
    if true := [name for name in verdicts if verdicts[name]]:
        yield source_of(f"True{seed}", problem, true), True
    for name in [name for name in verdicts if not verdicts[name]][:VIOLATED_OF_A_GRAPH]:
        yield source_of(f"False{seed}{name}", problem, [name]), False


@pytest.mark.slow
@pytest.mark.skipif(not oracle.IS_AVAILABLE, reason=oracle.HOW)
def test_formulas_have_the_verdicts_of_tlc(tmp_path):
    asked = [job for seed in by_depth([1], range(15)) for job in questions(seed, tmp_path)]
    answers = oracle.answers_by_tlc([source for source, _ in asked])
    expected = {True: {Outcome.SUCCESS}, False: {Outcome.SAFETY, Outcome.LIVENESS}}
    differences = [
        (source.name, answer.outcome, answer.reason)
        for (source, holds), answer in zip(asked, answers, strict=True)
        if answer.outcome not in expected[holds]
    ]
    assert not differences
