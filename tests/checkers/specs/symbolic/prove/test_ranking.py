"""Proofs by ranking: each condition is needed, and the twin agrees with what is proved."""

from __future__ import annotations

from collections.abc import Callable
from functools import cache
from random import Random
from typing import Any

import pytest

from quorate.api.catalog.registry import from_manifest, manifests
from quorate.api.running.instances import build
from quorate.checkers.result import CheckResult, PropertyVerdict, Verdict
from quorate.checkers.specs.symbolic.prove import crosscheck
from quorate.checkers.specs.symbolic.prove.engine import prove
from quorate.checkers.specs.symbolic.prove.generalizing import generalize_sizes
from quorate.checkers.specs.symbolic.prove.obligations import ProofGoals
from quorate.checkers.specs.symbolic.prove.queries import ProofQueryRunner
from quorate.checkers.specs.symbolic.prove.ranking import (
    NEVER_GROWS,
    PERSISTS,
    SHRINKS,
    STAYS,
    RankingProof,
)
from quorate.checkers.specs.symbolic.prove.theory import LogicTransitionSystem
from quorate.language import instantiate
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.ir.text.printer import print_ir
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.tests.depth import by_depth, quick_cases, when_deep
from quorate.tests.generated.sources import instance_of, loaded
from quorate.tests.language.ir.parser import parse_ir
from quorate.tests.reference_progress import Answer, Runs

DOOR = """\
from typing import Annotated
from quorate.language import *

class Generated(Spec):
    nodes: Nodes
    inside: Set[Node] = empty()
    open: bool = False

    swings = weak_fairness("swing")
    all_try = weak_fairness("enter", each=True)
    all_push = strong_fairness("enter", each=True)
    some_push = strong_fairness("enter")

    @action
    def swing(self) -> None:
        self.open = not self.open

    @action
    def enter(self, n: Node) -> None:
        require(self.open)
        self.inside.add(n)

    @crash
    def fall_out(self, n: Node) -> None:
        self.inside.discard(n)

    def outside(self) -> Set[Node]:
        return {n for n in self.nodes if n not in self.inside}

    def entered(self) -> Set[Node]:
        return self.inside

    def is_open(self) -> bool:
        return self.open

    def is_shut(self) -> bool:
        return not self.open

    def never(self) -> bool:
        return self.open and not self.open
"""
FULL = "self.inside == self.nodes"
MINE = "who in self.inside"
CALM = 'once="is_open", faults_stop=True'
BY_SETS = 'ranking="outside", faults_stop=True'
TRYING = 'assuming="all_try"'
TWO_DOORS = (DOOR.replace("enter(self, n: Node)", "enter(self, n: Node, left: bool)")).replace(
    "require(self.open)", "require(self.open == left)"
)
CROWD = DOOR.replace("require(self.open)", "require(3 * len(self.inside) < len(self.nodes))")
ONE_KEY = DOOR.replace(
    "enter(self, n: Node)", "enter(self, n: Node, keys: Annotated[Set[bool], at_most(1)])"
).replace("require(self.open)", "require(True in keys and False in keys)")
FUEL = (
    DOOR.replace("    open: bool", "    most: int = parameter(2, at_least=1)\n    open: bool")
    + """
    fuel: Annotated[int, between(0, "most")] = 1
    burns = weak_fairness("burn")

    @action
    def burn(self, rest: Annotated[int, between(0, "most")]) -> None:
        require(rest < self.fuel)
        self.fuel = rest

    def left(self) -> int:
        return self.fuel
"""
)


def claiming(spec: str, mark: str, goal: str, name: str = "claim") -> str:
    given = ", who: Node" if "who" in mark + goal else ""
    return f"{spec}\n    @{mark}\n    def {name}(self{given}) -> bool:\n        return {goal}\n"


def in_any_size(engine: Callable[..., Any], source: str, **options: Any) -> Any:
    with loaded(source) as spec:
        at_hand = instantiate(spec, {"nodes": 2})
        return engine(at_hand, lambda sizes: instantiate(spec, {"nodes": 2, **sizes}), **options)


def unproved(source: str) -> dict[str, set[str]]:
    """The conditions that fail for each claim, without the explorer's opinion."""
    found = in_any_size(generalize_sizes, source)
    claims = ProofGoals(LogicTransitionSystem(found), ())
    ask = ProofQueryRunner(Deadline()).ask
    return {
        p.name: {
            o.conjunct for o in RankingProof(claims, p, ask).obligations() if o.answer != "proved"
        }
        for p in found.ir.properties
    }


def proved(source: str) -> CheckResult:
    return in_any_size(prove, source, properties=["claim"])


RULES = {
    "sets": (DOOR, f'eventually_always(ranking="outside", {TRYING}, {CALM})', FULL, None),
    "small_set": (ONE_KEY, f"eventually({BY_SETS}, {TRYING})", FULL, SHRINKS),
    "no_fairness": (DOOR, f'eventually(ranking="outside", assuming=(), {CALM})', FULL, SHRINKS),
    "faults": (DOOR, f'eventually(ranking="outside", {TRYING}, once="is_open")', FULL, NEVER_GROWS),
    "own_duty": (DOOR, f'always_eventually(ranking="never", {TRYING}, once="is_open")', MINE, None),
    "goal_lost": (
        DOOR,
        f'eventually_always(ranking="never", {TRYING}, once="is_open")',
        MINE,
        STAYS,
    ),
    "when_lost": (
        DOOR,
        'leads_to(when="is_open", ranking="never", assuming=(), once="is_shut")',
        MINE,
        PERSISTS,
    ),
    "shared_duty": (TWO_DOORS, 'eventually(ranking="never", assuming="some_push")', MINE, SHRINKS),
    "strong": (TWO_DOORS, f'eventually(assuming="all_push", {BY_SETS})', FULL, None),
    "decisive": (
        DOOR,
        'always_eventually(ranking="is_shut", assuming=("swings", "all_push"))',
        MINE,
        None,
    ),
    "weak": (TWO_DOORS, 'eventually(ranking="never", assuming="all_try")', MINE, SHRINKS),
    "guard_left_out": (CROWD, f"eventually({BY_SETS})", FULL, SHRINKS),
    "ints": (FUEL, 'eventually(ranking="left", assuming="burns")', "self.fuel == 0", None),
}


@cache
def judged(spec: str) -> tuple[dict[str, set[str]], dict[str, Answer]]:
    source = spec
    for name, (own, mark, goal, _) in RULES.items():
        source = claiming(source, mark, goal, name) if own == spec else source
    three = instance_of(source, nodes=3)
    return unproved(source), Runs(three, three.evaluator()).answers()


@quick_cases("guard_left_out")
@pytest.mark.parametrize("name", RULES)
def test_a_false_claim_fails_one_condition_and_a_true_one_none(name: str) -> None:
    spec, _, _, condition = RULES[name]
    failed, answers = judged(spec)
    assert failed[name] == ({condition} if condition else set())
    assert answers[name] is (Answer.VIOLATED if condition else Answer.HOLDS)


@pytest.fixture
def _one_size(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(crosscheck, "MOST", 1)


@pytest.mark.usefixtures("_one_size")
@pytest.mark.parametrize(
    ("options", "verdict", "words"),
    [
        (f'ranking="entered", {TRYING}, {CALM}', "inconclusive", NEVER_GROWS),
        ('ranking="outside", assuming=(), once="never"', "inconclusive", "may be empty"),
        ('ranking="outside", assuming=()', "violated", ""),
    ],
)
def test_a_claim_without_a_proof_does_not_hold(options: str, verdict: str, words: str) -> None:
    result = proved(claiming(DOOR, f"eventually({options})", FULL))
    assert (result.verdict.value, result.properties["claim"].value) == (verdict, verdict)
    assert words in result.reason


def test_claims_that_cannot_be_tried_are_refused() -> None:
    with pytest.raises(UsageError, match="needs a ranking"):
        proved(claiming(DOOR, "eventually", FULL))
    bounded = DOOR.replace("require(self.open)", 'within(self.open, "force")')
    with pytest.raises(UsageError, match="a bound of enter leaves out force"):
        proved(claiming(bounded, 'eventually(ranking="outside")', FULL))
    endless = FUEL.replace('fuel: Annotated[int, between(0, "most")]', "fuel: int")
    with pytest.raises(UsageError, match="cannot express"):
        proved(claiming(endless, 'eventually(ranking="left")', FULL))
    pair = DOOR.replace("bool:\n        return self.open\n", "list[bool]:\n        return [True]\n")
    with pytest.raises(SpecErrors, match="must return a set, a bool or an int"):
        instance_of(claiming(pair, 'eventually(ranking="is_open")', FULL))


def test_a_ranking_survives_as_text() -> None:
    ir = instance_of(claiming(DOOR, 'eventually(ranking=("outside", "is_shut"))', MINE)).ir
    assert parse_ir(print_ir(ir)) == ir


@pytest.mark.slow
@pytest.mark.usefixtures("_one_size")
@pytest.mark.parametrize("name", ["ends", *when_deep("commits_unless_aborted")])
def test_two_phase_commit_ends_for_any_number(name: str) -> None:
    model = from_manifest(manifests()["two-phase-commit-ranked"])
    at_hand = build(model, {"rms": 2}, ())
    result = prove(at_hand, lambda s: build(model, s, ()), properties=(*model.inductive, name))
    assert (result.verdict, result.proof.any_value) == (Verdict.HOLDS, ("rms",))
    assert result.properties[name] is PropertyVerdict.HOLDS


TESTS = ("self.open", "not self.open", "n in self.inside", "n not in self.inside", FULL)
EFFECTS = (
    "self.open = True",
    "self.open = False",
    "self.inside.add(n)",
    "self.inside.discard(n)",
    "self.inside.add(choose(self.outside()))",
)


def generated(seed: int) -> str:
    """The door with other steps, and claims with random rankings: most are wrong."""
    chance = Random(seed)
    pick = chance.choice
    source = DOOR.replace("self.open = not self.open", f"self.open = {pick(TESTS[1::3])}")
    source = source.replace("require(self.open)", f"require({pick(TESTS)} or {pick(TESTS)})")
    source += f"""
    more = {pick(["weak", "strong"])}_fairness("enter", "other", per={pick([(), "n"])!r})
    @action
    def other(self, n: Node) -> None:
        require({pick(TESTS)})
        {pick(EFFECTS)}
"""
    for number in range(12):
        parts = chance.sample(["outside", "outside", "entered", "is_shut", "never"], pick([1, 2]))
        fairness = chance.sample(["swings", "all_try", "all_push", "some_push", "more"], 2)
        kind = pick(["eventually(", "eventually_always(", 'leads_to(when="is_shut", '])
        late = pick(["", "faults_stop=True", "faults_stop=True", CALM])
        mark = f"{kind}ranking={parts}, assuming={fairness}, {late})"
        source = claiming(source, mark, pick([FULL, MINE, "self.open"]), f"claim_{number}")
    return source


@pytest.mark.slow
def test_the_twin_refutes_nothing_that_a_random_ranking_proves() -> None:
    proofs = 0
    refutations = 0
    count = by_depth(2, 30)
    for source in map(generated, range(count)):
        sound = {name for name, failed in unproved(source).items() if not failed}
        answers = [Runs(instance_of(source, nodes=nodes)).answers() for nodes in (1, 2, 3)]
        wrong = {name for one in answers for name in one if one[name] is Answer.VIOLATED}
        assert not sound & wrong, source
        proofs = proofs + len(sound)
        refutations = refutations + len(wrong)
    assert min(proofs, refutations) > by_depth(1, 50)
