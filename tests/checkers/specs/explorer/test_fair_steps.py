"""Fairness of a step that is no action, against a search of all sets of states."""

from itertools import combinations, product
from random import Random

import pytest

from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.symbolic import bmc
from quorate.language.instance import Instance
from quorate.language.ir.text.printer import print_ir
from quorate.language.ir.verifier import verify
from quorate.tests.depth import by_depth
from quorate.tests.language.ir.parser import parse_ir

STATES = range(5)
GOAL = 4


def steps(edges):
    pairs = " ".join(f"(and (eq self.x {a}) (eq to {b}))" for a, b in sorted(edges))
    return f"(or #false {pairs})"


def instance(edges, fair_step, word="weak"):
    ir = parse_ir(f"""
    (spec graph
      (variable x (int 0 4) 0)
      (action move internal ((to (int 0 4))) (require {steps(edges)}) (assign self.x to))
      ({word}_fairness fair () (action move internal ((case (int 0 1)))
        (choose (to (domain :(set (int 0 4))))) (require {fair_step}) (assign self.x to)))
      (property returns always_eventually (assuming fair) (eq self.x {GOAL})))
    """)
    assert not verify(ir)
    assert parse_ir(print_ir(ir)) == ir
    return Instance.from_ir(ir)


def reached(start, edges):
    found = {start}
    for _ in STATES:
        found |= {b for a, b in edges if a in found}
    return found


def is_fair(loop, edges, obligations, word):
    inside = {(a, b) for a, b in edges if a in loop and b in loop and a != b}
    if any(reached(state, inside) != set(loop) for state in loop):
        return False
    for obligation in obligations:
        enabled = [any(a == state != b for a, b in obligation) for state in loop]
        is_owed = any(enabled) if word == "strong" else all(enabled)
        if is_owed and not inside & obligation:
            return False
    return True


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(6, 80)))
def test_generated_graphs(seed):
    chance = Random(seed)
    word = chance.choice(["weak", "strong"])
    pairs = list(product(STATES, STATES))
    edges = chance.sample(pairs, 11)
    obligations = [{*chance.sample(edges, 4), *chance.sample(pairs, 3)} for _ in range(2)]
    loops = (loop for size in STATES for loop in combinations(reached(0, edges), size + 1))
    fair = [loop for loop in loops if is_fair(loop, edges, obligations, word)]
    expected = Verdict.HOLDS if fair else Verdict.INCONCLUSIVE
    if any(GOAL not in loop for loop in fair):
        expected = Verdict.VIOLATED
    fair_step = f"(if (eq case 0) {steps(obligations[0])} {steps(obligations[1])})"
    subject = instance(edges, fair_step, word)
    result = explore(subject)
    assert (result.verdict, result.distinct_states) == (expected, len(reached(0, edges)))
    depth = max((len(violation.trace) for violation in result.violations), default=4)
    bounded = bmc.search(subject, max_depth=depth, cross_check=False)
    assert bool(bounded.violations) == (expected is Verdict.VIOLATED)


def test_a_step_without_a_value_is_an_error():
    result = explore(instance([(0, 1), (1, GOAL)], "(lt (floordiv 1 (sub self.x 1)) 9)"))
    assert result.verdict is Verdict.ERROR
    assert result.violations[0].trace.states == ((0,), (1,))
