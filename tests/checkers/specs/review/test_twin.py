"""The review of generated specs against a plain search of each mutant, one at a time."""

import random
import re
from dataclasses import replace
from functools import partial

import pytest

from quorate.api.catalog.registry import find
from quorate.api.judging.reviewing import subject_of
from quorate.api.running.instances import build
from quorate.checkers.result import PropertyVerdict
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.mutation.specs import mutations
from quorate.checkers.specs.review.engine import review
from quorate.checkers.specs.review.result import ClaimStrength
from quorate.checkers.specs.review.reviewer import InstanceReviewer, MutantName
from quorate.checkers.specs.review.violations import CheckBudget
from quorate.language.evaluation.evaluator import IREvaluator
from quorate.language.ir.nodes import PropertyKind
from quorate.language.values.labels import Trap
from quorate.support.limits import Deadline
from quorate.tests.depth import by_depth
from quorate.tests.imports import forgetting

pytestmark = pytest.mark.slow

HEAD = """
from typing import Annotated
from quorate.language import *

class Drawn(Spec):
    nodes: Nodes
    a: Annotated[int, between(0, 3)] = 0
    b: Annotated[int, between(0, 3)] = 0
    on: bool = False
    some: set[Node] = set()
"""
TESTS = ["self.a < 2", "self.a <= self.b", "self.b < self.a", "self.on", "not self.on"]
OF_NODES = ["node in self.some", "node not in self.some", "is_quorum(self.some, self.nodes)"]
UPDATES = [
    "self.a = min(self.a + 1, 2)",
    "self.b = self.a",
    "self.b = max(self.b - 1, 0)",
    "self.on = not self.on",
    "self.some.add(node)",
    "require(node in self.some); self.some.remove(node)",
    "require(self.b < 2); self.b += 1",
]
INVARIANTS = [
    "self.a < 3",
    "self.b < 3",
    "self.b <= self.a",
    "len(self.some) < 2",
    "self.a == 0 or self.on",
    "self.a + self.b < 4",
]
STEPS = ["after.a >= self.a", "after.b <= self.b + 1", "self.some <= after.some"]


def drawn(seed):
    chance = random.Random(seed)

    def test():
        parts = chance.sample(TESTS + OF_NODES, chance.randint(1, 2))
        return chance.choice([" and ", " or "]).join(parts)

    text = HEAD
    for number in range(4):
        first, second, third = chance.sample(UPDATES, 3)
        text += f"""
    @action
    def step{number}(self, node: Node) -> None:
        require({test()})
        {first}
        if {test()}:
            {second}
        else:
            {third if number % 2 else "pass"}
"""
    for number, claim in enumerate(INVARIANTS):
        text += f"\n    @invariant\n    def always{number}(self) -> bool:\n        return {claim}\n"
    for number, claim in enumerate(STEPS):
        text += "\n    @step_property\n"
        text += f"    def each{number}(self, after: 'Drawn') -> bool:\n        return {claim}\n"
    return text


def violated(ir, universe):
    """The claims that are false in a reachable state or step. Steps that trap are left out."""
    evaluator = IREvaluator(ir, universe)
    states = list(evaluator.initial_states())
    found = set()
    for state in states:
        after = [one.target for one in evaluator.successors(state)]
        after = [one for one in after if not isinstance(one, Trap)]
        states += [one for one in dict.fromkeys(after) if one not in states]
        for claim in ir.properties:
            others = after if claim.kind is PropertyKind.STEP else [None]
            if not all(evaluator.holds(claim.name, state, other) for other in others):
                found.add(claim.name)
    return found


def by_operands(seed, folder):
    """The claims that are violated where the text has one operand in place of `max` or `min`."""
    text = drawn(seed)
    found = set()
    for number, call in enumerate(re.finditer(r"(?:max|min)\((.*), (.*)\)", text)):
        for side in (1, 2):
            path = folder / f"drawn_{number}_{side}.py"
            path.write_text(text[: call.start()] + call[side] + text[call.end() :])
            instance = build(find(str(path)), {"nodes": 2}, ())
            found |= violated(instance.ir, instance.universe)
    return found


@pytest.fixture(params=by_depth(range(2), range(60)))
def twins(request, tmp_path):
    """A subject whose claims hold, and the claims that each mutant violates."""
    (tmp_path / "drawn.py").write_text(drawn(request.param))
    with forgetting(tmp_path):
        subject = subject_of(find(str(tmp_path / "drawn.py")), set_=["nodes=2"])
        (case,) = subject.cases
        instance = subject.build(case.parameters, ())
        wrong = violated(instance.ir, instance.universe)
        claims = tuple(name for name in case.claims if name not in wrong)
        expected = {
            MutantName(one.kind, one.span): violated(ir, instance.universe) - wrong
            for one in mutations(instance.ir)
            if (ir := one.made_in(instance.ir))
        }
        case = replace(case, claims=claims, symmetry=bool(request.param % 2), sizes={})
        yield (
            replace(subject, cases=(case,)),
            expected,
            partial(by_operands, request.param, tmp_path),
        )


def test_the_schema_the_solver_and_the_verdicts_agree_with_plain_searches(twins):
    subject, expected, by_other_mutants = twins
    (case,) = subject.cases
    reviewer = InstanceReviewer(subject, case)
    effort = CheckBudget(10_000, Deadline())
    assert len(reviewer.baseline(effort).cheap) > len(expected) * 0.8
    for mutant, broken in expected.items():
        killed = reviewer.find_violations(mutant, case.claims, effort)
        assert (killed.violated, killed.kept) == (broken, set(case.claims) - broken), mutant
    for name in case.claims:
        assert not any(name in expected.get(one, ()) for one in reviewer.keeping(name) or ())
    tested = set().union(*expected.values())
    if not tested.issuperset(case.claims):
        tested |= by_other_mutants()
    found = {one.claim: one.worth for one in review(subject, time_limit=600).ratings}
    assert found == {
        name: ClaimStrength.TESTED if name in tested else ClaimStrength.EMPTY
        for name in case.claims
    }


RUNS = """
    goes_on = weak_fairness(step0, step1, per="node")

    def is_on(self) -> bool:
        return self.on

    @leads_to(when=is_on)
    def rises(self) -> bool:
        return self.a > 0 or not self.on

    @eventually
    def moves(self) -> bool:
        return self.a > 0 or self.on or len(self.some) > 0

    @always_possible()
    def returns(self) -> bool:
        return self.a == self.b
"""


@pytest.mark.parametrize("seed", by_depth([1], range(30)))
def test_the_schema_judges_progress_and_deadlock_as_a_check_of_each_mutant(seed, tmp_path):
    (tmp_path / "drawn.py").write_text(drawn(seed) + RUNS)
    with forgetting(tmp_path):
        subject = subject_of(find(str(tmp_path / "drawn.py")), set_=["nodes=2"])
        claims = ("rises", "moves", "returns", "deadlock")
        case = replace(subject.cases[0], claims=claims, symmetry=bool(seed % 2))
        instance = subject.build(case.parameters, ())
        reviewer = InstanceReviewer(subject, case)
        reviewer.baseline(CheckBudget(10_000, Deadline()))
        seen = set()
        possible = [one for one in mutations(instance.ir) if one.made_in(instance.ir)]
        for one in possible[:: by_depth(4, 1)]:
            wrong = instance.edited(one.made_in)
            results = [
                explore(wrong, properties=names, deadlock=not names, workers=1, once=True)
                for names in (claims[:-1], ())
            ]
            verdicts = results[0].properties | results[1].properties
            broken = {name for name in claims if verdicts[name] is PropertyVerdict.VIOLATED}
            killed = reviewer.find_violations(
                MutantName(one.kind, one.span), claims, CheckBudget(10_000, Deadline())
            )
            assert (killed.violated, killed.kept) == (broken, set(claims) - broken), one
            seen.add(frozenset(broken))
        assert len(seen) > by_depth(1, 0)
