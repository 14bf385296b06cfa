"""Verdicts on temporal formulas equal those of trying every short lasso of a tiny graph."""

import itertools
import random
from typing import NamedTuple

import pytest

from quorate.checkers.specs.second_opinion.plain_search import search_under_cpython
from quorate.tests.depth import by_depth

EDGES = list(itertools.permutations(range(3), 2))
SUBSCRIPTS = {"x": lambda x: x, "(x % 2)": lambda x: x % 2}
LONGEST = 8


class Lasso(NamedTuple):
    """The values of x in a run: its start, and then its loop twice."""

    run: tuple[int, ...]
    loop: tuple[int, ...]

    def leads(self, start, goal):
        later = [self.run[at:] + self.loop for at, x in enumerate(self.run) if x in start]
        return all(goal.intersection(rest) for rest in later)


# Each formula, with its truth on a lasso if P and Q say that x is in p and in q.
FORMULAS = {
    "P": lambda r, p, q: r.run[0] in p,
    r"Q /\ []P": lambda r, p, q: r.run[0] in q and p >= set(r.run),
    "~<>P": lambda r, p, q: p.isdisjoint(r.run),
    "~[]P": lambda r, p, q: not p >= set(r.run),
    "[]<><>P": lambda r, p, q: p & set(r.loop),
    "[]<>[]P": lambda r, p, q: p >= set(r.loop),
    "~[]<>P": lambda r, p, q: p.isdisjoint(r.loop),
    "P ~> Q": Lasso.leads,
    r"~<>(P /\ []~Q)": Lasso.leads,
    r"[](Q \/ (P => <>Q))": Lasso.leads,
    r"<>P /\ <>[]Q": lambda r, p, q: p & set(r.run) and q >= set(r.loop),
    r"<>P \/ <>Q": lambda r, p, q: (p | q) & set(r.run),
    "<>[]P => []<>Q": lambda r, p, q: not p >= set(r.loop) or q & set(r.loop),
    r"\E i \in p : []<>(x = i)": lambda r, p, q: p & set(r.loop),
    r"\A i \in p : i \in q => <>(x = i)": lambda r, p, q: p & q <= set(r.run),
    r"\A i \in p : LET R == x = i IN R ~> Q": Lasso.leads,
    r"IF 1 \in p THEN <>Q ELSE []Q": lambda r, p, q: q & set(r.run) if 1 in p else q >= set(r.run),
    r"\A i \in p : [][x' # i]_x": lambda r, p, q: all(
        a == b or b not in p for a, b in itertools.pairwise(r.run)
    ),
    "~<><<P>>_x": lambda r, p, q: all(a == b or a not in p for a, b in itertools.pairwise(r.run)),
}


def lassos(edges, path=(0,)):
    yield Lasso(path, path[-1:])
    for at, x in enumerate(path):
        if (path[-1], x) in edges:
            yield Lasso(path + path[at:], path[at:])
    for before, after in edges:
        if before == path[-1] and len(path) < LONGEST:
            yield from lassos(edges, (*path, after))


def is_fair(lasso, strength, subscript, edges):
    seen = SUBSCRIPTS[subscript]
    steps = {(a, b) for a, b in edges if seen(a) != seen(b)}
    enabled = [any(a == x for a, _ in steps) for x in lasso.loop]
    is_owed = any(enabled) if strength == "SF" else all(enabled)
    return not is_owed or steps.intersection(itertools.pairwise(lasso.loop * 2))


def action(edges):
    return r" \/ ".join(rf"(x = {a} /\ x' = {b})" for a, b in edges)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(12, 150)))
def test_verdicts_are_those_of_all_fair_lassos(read, seed):
    chance = random.Random(seed)
    edges = chance.sample(EDGES, chance.randint(3, 6))
    fairness = [
        (chance.choice(["WF", "SF"]), chance.choice(list(SUBSCRIPTS)), chance.sample(edges, size))
        for size in (1, 2, len(edges))
    ]
    p = set(chance.sample(range(3), chance.randint(1, 2)))
    q = set(chance.sample(range(3), chance.randint(1, 2)))
    names = {f"F{number}": formula for number, formula in enumerate(FORMULAS)}
    lines = [
        rf"VARIABLE x  p == {p}  q == {q}  P == x \in p  Q == x \in q",
        rf"Spec == x = 0 /\ [][{action(edges)}]_x",
        *(rf" /\ {strength}_{subscript}({action(own)})" for strength, subscript, own in fairness),
        *(f"{name} == {formula}" for name, formula in names.items()),
    ]
    instance = read("\n".join(lines), f"SPECIFICATION Spec PROPERTIES {' '.join(names)}")
    assert not instance.specification.unchecked
    runs = [run for run in lassos(edges) if all(is_fair(run, *rule) for rule in fairness)]
    for name, formula in names.items():
        parts = [claim.name for claim in instance.specification.claims if claim.source == name]
        holds = all(FORMULAS[formula](run, p, q) for run in runs)
        result = search_under_cpython(instance, properties=parts)
        assert result.verdict.value == ("holds" if holds else "violated"), formula


COUNTER = r"""
VARIABLE x
Spec == x = 0 /\ [][x' = (x + 1) % 4]_x
Small == x < 4
"""


def test_a_conjunct_of_the_specification_that_excludes_states_causes_no_violation(search):
    text = rf"{COUNTER}Strict == Spec /\ [](x # 2)  Claim == [](x < 2)"
    assert search(text, "SPECIFICATION Spec PROPERTY Claim").verdict.value == "violated"
    result = search(text, "SPECIFICATION Strict PROPERTY Claim")
    assert result.verdict.value == "holds"


@pytest.mark.slow
@pytest.mark.parametrize(("image", "lengths"), [("x % 2", []), ("1 - (x % 2)", [1]), ("x", [3])])
def test_a_refinement_is_about_the_start_and_the_steps(search, image, lengths):
    bit = r"VARIABLE b  Spec == b = 0 /\ [][b' = 1 - b]_b"
    text = f"{COUNTER}B == INSTANCE Bit WITH b <- {image}  Refines == B!Spec"
    result = search(text, "SPECIFICATION Spec PROPERTY Refines", Bit=bit)
    assert [len(violation.trace.states) for violation in result.violations] == lengths
