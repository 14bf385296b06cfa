"""Truth values, effects in expressions and jumps mean what they do on plain Python values."""

from __future__ import annotations

from textwrap import indent

import pytest

from quorate.language import Instance, SpecErrors
from quorate.language.ir.verifier import verify
from quorate.tests.generated.sources import instance_of

SOURCE = """
from enum import Enum, IntEnum
from typing import Annotated
from quorate.language import *
Small = Annotated[int, between(0, 9)]
class Level(IntEnum):
    LOW = 0
    HIGH = 1
class Color(Enum):
    RED = 0
@record
class One:
    a: Small
class Generated(Spec):
    nodes: Nodes
    out: Annotated[int, between(-99, 999)] = -1
    n: Small = 0
    q: Annotated[Seq[Small], at_most(5)] = [3, 1, 2]
    e: Annotated[Seq[Small], at_most(5)] = []
    qs: Annotated[Seq[Annotated[Seq[Small], at_most(3)]], at_most(2)] = [[1], [2]]
    zero: Small | None = 0
    no: One | None = None
    one: One | None = One(0)
    level: Level = Level.LOW
    color: Color = Color.RED
    def tick(self):
        self.n += 1
        return self.n
    def reset(self):
        self.q = [7]
        self.zero = None
        return 1
    def early(self):
        if self.q:
            self.q.pop()
            return
    def ready(self) -> bool:
        return self.q and self.n == 0
    def pick(self):
        return choose(self.q)
    def above(self, least):
        for x in self.q:
            if x > least:
                return x
    @property
    def head(self):
        return self.q[0]
    @staticmethod
    def pair(a, b):
        return 10 * a + b
    @action
    def go(self) -> None:
{body}
"""

BODIES = [
    "self.out = 1 if self.q and not self.e and not self.n else 0",
    "self.out = 1 if self.zero or self.no or self.level else 0",
    "self.out = 1 if self.one and self.color and self.ready() else 0",
    "if self.one:\n self.out = self.one.a",
    "self.out = (self.zero or 5) + (self.n and 7) + (self.no or One(2)).a",
    "self.out = len(self.e or self.q) + (self.no and self.no.a or 4)",
    "self.out = sum(bool(x - 1) for x in self.q)",
    "ok = self.q and self.n == 0\nif ok:\n self.out = 1",
    "self.e.append(self.q.pop(0))",
    "self.q.append(self.q.pop(0))",
    "self.out = len(self.q) * 100 + self.q.pop() * 10 + len(self.q)",
    "self.out = self.pair(b=self.tick(), a=self.tick())",
    "self.out = self.pair(self.n, self.tick())",
    "self.n += self.tick()",
    "self.q[self.tick()] = self.tick()",
    "self.q[self.n] += self.tick()",
    "self.qs[self.n].append(self.tick())",
    "self.out = self.q[self.q.pop() - 3]",
    "self.out = self.n and self.tick()",
    "self.out = self.zero or self.tick() or self.tick()",
    "self.out = self.e.pop() if self.e else self.q.pop()",
    "if self.e and self.e.pop() or not self.tick():\n self.out = 1",
    "if 0 < self.tick() < self.n < self.tick():\n self.out = 1",
    "if self.q and (x := self.one) is not None:\n self.out = x.a",
    "x = 1\nself.out = x + (x := 5) + x",
    "require(self.q and self.q.pop())",
    "self.tick()",
    "for x in range(self.q.pop()):\n self.n += 1",
    "match self.tick():\n case 1: self.out = 4",
    "a = b = self.n = self.n + 1\nself.out = a + b",
    "self.n = self.q[self.n] = 2",
]


def instance(body: str) -> Instance:
    return instance_of(SOURCE.format(body=indent(body, " " * 8)), 1)


def outcomes(body: str) -> list:
    """The states after the step, on which the reference and the IR agree."""
    made = instance(body)
    assert not verify(made.ir)
    (start,) = made.reference().initial_states()
    steps = made.evaluator().successors(start)
    assert steps == made.reference().successors(start)
    return [step.target for step in steps]


@pytest.mark.parametrize("body", BODIES)
def test_a_step_does_what_it_does_to_a_plain_object(body: str) -> None:
    scope = {"__name__": __name__}
    exec(SOURCE.format(body=indent(body, " " * 8)).replace("(Spec)", ""), scope)
    plain = scope["Generated"]()
    plain.go()
    (state,) = outcomes(body)
    lists = tuple(plain.q), tuple(plain.e), tuple(map(tuple, plain.qs))
    assert state[:5] == (plain.out, plain.n, *lists)


@pytest.mark.parametrize(
    ("body", "results"),
    [
        ("self.out = self.pair(choose({1, 2}), self.pick())", {11, 12, 13, 21, 22, 23}),
        ("if choose([True, False]):\n self.out = 1", {-1, 1}),
        ("self.out = self.n and choose(self.e)", {0}),
        ("self.out = 0 * choose(self.e)", set()),
    ],
)
def test_a_choice_may_stand_in_an_expression(body: str, results: set[int]) -> None:
    assert {state[0] for state in outcomes(body)} == results


@pytest.mark.parametrize(
    ("body", "reason"),
    [
        ("self.q.append(self.reset())", "may be replaced"),
        ("self.qs[0].append(len(self.qs.pop(0)))", "may be replaced"),
        ("self.e = self.q + [self.q.pop()]", "changed by a later part"),
        ("require(any(self.tick() for x in self.q))", "write a loop"),
        ("self.out = self.q and self.n", "write `bool"),
        ("require(x > 0 for x in self.q)", "always true"),
        ("require(self.zero)\nfor x in self.e:\n self.n = self.zero\n y = self.reset()", "None"),
    ],
)
def test_one_mistake_gives_one_error(body: str, reason: str) -> None:
    with pytest.raises(SpecErrors, match=reason) as caught:
        instance(body)
    assert len(caught.value.diagnostics) == 1
