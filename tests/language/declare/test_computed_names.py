"""Computed names and keys, a `ClauseLiteral` with gaps, and the `__init__` of a spec."""

from __future__ import annotations

from textwrap import indent

import pytest

from quorate.language import Instance, SpecErrors
from quorate.tests.generated.plain_lists import ACTION, HEAD, assert_twin_agrees, first_steps
from quorate.tests.generated.sources import instance_of

TOP = """
from collections import Counter
from typing import Literal
EDGES = {(0, 1): 5, (1, 2): 6}
KEPT = object()
OPS = {0: min, 3: max}
"""
VARIABLES = """
    n0: N = 1
    n1: N = 2
    two: tuple[list[N], list[N]] = ([1], [])
    ys: Annotated[list[N], at_most(6)] = [7]
"""


def instance(body: str) -> Instance:
    return instance_of(TOP + HEAD + VARIABLES + ACTION.format(0, indent(body, " " * 8)), 1)


@pytest.mark.parametrize(
    "body",
    [
        "self.out = [getattr(self, f'n{k % 2}') for k in range(i)]",
        "k = ['n0', 'n1'][i]; setattr(self, k, getattr(self, k) + i)",
        "t = ['n0', 'n1']; setattr(self, t.pop(i), len(t) + 5)",
        "getattr(self, ['xs', 'ys'][i]).append(i)",
        "t = getattr(self, ['xs', 'ys'][i]); t[0] = 9",
        "self.out = [EDGES.get(tuple(sorted((i, 1))), 0)]",
        "self.out = [int(tuple([0, 1, 2][:i]) in EDGES)]",
        "d = {(0, 1): 1}; d[tuple(sorted((i, 1)))] = 2; self.out = [len(d), d[0, 1]]",
        "self.out = [int(i in OPS)]",
        "t = (7, i, 9); self.out = [*t[:i], int(t[i:] == (9,))]",
        "self.two[i].append(4)",
        "self.out = [self.two[i].pop()]",
        "def f(seen=()): return 1 // i in seen\nself.out = [int(f())]",
        "for self.n0, self.xs[i] in enumerate(self.dq): self.out.append(self.n0)",
        "def f(a=-1, b=(1, 2)): return a + b[1]\nself.out = [f(), f(i)]",
        "self.out = [sum([Counter({1: i}), Counter({1: 1})], Counter())[1]]",
    ],
)
def test_a_step_does_what_plain_python_does(body: str) -> None:
    assert_twin_agrees(instance(body))


def test_a_sentinel_is_refused() -> None:
    with pytest.raises(SpecErrors, match="object is not a value"):
        instance("self.out = [EDGES.get((i, 1), KEPT)]")


@pytest.mark.parametrize("use", ["self.n1 = getattr(self, k)", "setattr(self, k, 3)"])
def test_an_unknown_name_traps(use: str) -> None:
    made = instance(f"k = 'n0' if i else 'no'; {use}")
    steps = first_steps(made.evaluator())
    assert steps.count(None) == 1
    assert steps == first_steps(made.reference())


def test_a_mutable_default_is_refused() -> None:
    with pytest.raises(SpecErrors, match="literal defaults"):
        instance("def f(a=[1]): return a\nself.out = f()")


SCATTERED = """
from quorate.language import *
class Generated(Spec):
    nodes: Nodes
    x: int
    def __init__(self):
        self.x = len(self.nodes)
    @action
    def add(self, k: Literal[10, -1, 3]):
        self.x += k
"""


def test_init_starts_and_a_literal_leaves_out_its_gaps() -> None:
    made = instance_of(TOP + SCATTERED, 2)
    for semantics in (made.reference(), made.evaluator()):
        assert semantics.initial_states() == [(2,)]
        assert [step.target for step in semantics.successors((2,))] == [(1,), (5,), (12,)]


def test_a_lookup_in_a_guard_gives_the_values_of_a_parameter() -> None:
    source = TOP + SCATTERED.replace("x: int", "x: int; d: dict[int, int] = {10: 2, 20: 3, 30: 2}")
    source = source.replace(
        "Literal[10, -1, 3]):", "int):\n        require(self.d.get(k) == self.x)"
    )
    made = instance_of(source, 2)
    for semantics in (made.reference(), made.evaluator()):
        (first,) = semantics.initial_states()
        assert [step.target[0] for step in semantics.successors(first)] == [12, 32]
    with pytest.raises(SpecErrors, match="no guard gives its values"):
        instance_of(source.replace("== self.x", "== self.d.get(0)"), 2)
