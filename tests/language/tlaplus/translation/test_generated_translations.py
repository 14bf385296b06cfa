"""The IR of generated expressions and specs means what the evaluator says."""

import pytest

from quorate.language.base.diagnostics import SpecErrors
from quorate.tests.checkers.specs.explorer.agreement import Agreement
from quorate.tests.depth import by_depth, sample
from quorate.tests.language.tlaplus.generated import branching, encodings, specs
from quorate.tests.language.tlaplus.generated.grammar import (
    CONSTANTS,
    CONSTRUCTORS,
    SCALARS,
    Grammar,
    Source,
    all_rules,
    module_text,
)
from quorate.tests.language.tlaplus.translation.twins import ERROR, Twins

TAGS = frozenset({"ordered", "large", "community"})
RULES = [
    rule for rule in all_rules() if "`" in rule.text and rule.tags <= TAGS | {"leaf", "partial"}
]
MOST_VARIABLES = 3
UNUSED_ARGUMENT = 161  # the seed of a library call that never needs an EXCEPT with a missing key


class VaryingGrammar(Grammar):
    """Makes operands variables with several values, so that no constant is folded away."""

    def __init__(self, seed):
        super().__init__(seed, TAGS)
        self.constants = Grammar(seed, TAGS)
        self.variables = {}

    def expression(self, wanted, scope, depth):
        is_storable = wanted[0] in (*SCALARS, *CONSTRUCTORS)
        if scope or depth > 0 or len(self.variables) == MOST_VARIABLES or not is_storable:
            return super().expression(wanted, scope, depth)
        name = f"operand{len(self.variables)}"
        self.variables[name] = [self.constants.expression(wanted, {}, 0) for _ in range(3)]
        return name


def module_with(rule, seed):
    """A spec that stores the value of one expression."""
    grammar = VaryingGrammar(f"{seed} {rule.text}")
    text = grammar.filled(rule.text, {}, 1 + seed % 2)
    names = list(grammar.variables)
    starts = [r" \/ ".join(f"{name} = {v}" for v in grammar.variables[name]) for name in names]
    lines = [
        f"VARIABLES {', '.join(['result', *names])}",
        "Init == result = Nil" + "".join(rf" /\ ({start})" for start in starts),
        rf"Next == result' = {text} /\ UNCHANGED <<{', '.join(names)}>>",
    ]
    return Source(
        "Operator", module_text("Operator", lines, TAGS), CONSTANTS + "INIT Init NEXT Next"
    )


def is_left_to_evaluator(rule):
    return any(text in rule.text for text in ("Permutations(", "`text`", r"\in Nat :"))


@pytest.mark.slow
@pytest.mark.parametrize("seed", by_depth([0], range(4)))
@pytest.mark.parametrize("rule", sample(RULES, 40), ids=lambda rule: rule.text)
def test_an_operator_has_the_values_and_errors_of_the_evaluator(tmp_path, rule, seed):
    twins = Twins(module_with(rule, seed).write(tmp_path))
    groups = [group for state in twins.initial for group in twins.successors(state).values()]
    results = [state for group in groups if group is not ERROR for state in group]
    try:
        twins.translate(twins.initial + results)
    except SpecErrors:
        assert is_left_to_evaluator(rule)
        return
    if list(twins.differences(twins.initial)):  # A search ends up so, if an unused argument fails.
        twins.translate(twins.initial + results, is_lazy=True)
    assert list(twins.differences(twins.initial)) == []


@pytest.mark.parametrize("seed", range(by_depth(6, 200)))
def test_a_spec_has_the_steps_and_claims_of_the_evaluator(tmp_path, seed):
    twins = Twins(specs.spec(seed, community=seed % 2).write(tmp_path))
    visited, seen = twins.walk(30)
    twins.translate(seen, is_roomy=seed % 3 == 0, is_lazy=seed == UNUSED_ARGUMENT)
    assert list(twins.differences(visited)) == []


@pytest.mark.parametrize("seed", range(by_depth(4, 200)))
def test_joined_branches_have_the_steps_of_the_evaluator(tmp_path, seed):
    twins = Twins(branching.spec(seed).write(tmp_path))
    visited, _ = twins.walk(10)
    states = twins.initial + visited
    targets = [end for state in states for ends in twins.successors(state).values() for end in ends]
    ir = twins.translate(states + targets).ir
    assert list(twins.differences(states)) == []
    Agreement(ir).check()


LARGE_SPACE = 528  # the seed of a set of functions with millions of possible elements


@pytest.mark.slow
@pytest.mark.parametrize("seed", [LARGE_SPACE, *range(by_depth(3, 150))])
def test_a_value_is_the_same_in_all_its_encodings(tmp_path, seed):
    twins = Twins(encodings.spec(seed).write(tmp_path))
    visited, seen = twins.walk(25)
    ir = twins.translate(seen, depth=8).ir
    assert list(twins.differences(visited)) == []
    Agreement(ir).check()
