"""Ints and collections without bounds mean what they do in CPython, in every engine."""

from __future__ import annotations

from textwrap import indent

import pytest

from quorate.checkers.code.simulation import walk
from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.stateful.search import search
from quorate.checkers.specs.symbolic import bmc, induction
from quorate.language import Instance, SpecErrors
from quorate.language.ir import capacity
from quorate.language.ir.verifier import verify
from quorate.language.retries import with_capacity
from quorate.language.values.labels import Trap
from quorate.tests.generated.sources import instance_of

TOP = 2**63 - 1
SOURCE = """
from typing import Annotated
from quorate.language import *
@record
class Message:
    term: int
    entries: list[int]
class Generated(Spec):
    nodes: Nodes
{state}
    @action
    def go(self, {parameters}) -> None:
{body}
    @invariant
    def fine(self) -> bool:
        return {claim}
"""


def source(state: str, body: str, parameters: str = "", claim: str = "True") -> str:
    state = indent(state, " " * 4)
    body = indent(body, " " * 8)
    return SOURCE.format(state=state, body=body, parameters=parameters, claim=claim)


def instance(*parts: str, **named: str) -> Instance:
    made = instance_of(source(*parts, **named), 2)
    assert verify(made.ir) == []
    return made


ARITHMETIC = [
    "abs(a)", "+a", "~a", "int(a < b)", "(a < b) + (a > 0) * 2", "-(a < b)", "int((a < 0) == 1)",
    "a & b", "a | b", "a ^ b", "a & 13", "-6 & a", "a | 5", "a ^ -3", "6 ^ 3", "a & 0",
    "int((a < 0) ^ (b < 0))", "int((a < 0) & (b < 0) | (a == b))", "int((a < 0) < (b < 0))",
    "a ** 2", "a ** 0", "a ** 5", "2 ** abs(b)", "pow(a, abs(b))", "(-1) ** (b + 100)",
    "a << 3", "a >> 1", "a >> 70", "a << abs(b)", "a >> abs(b)", "0 << b + 100",
    "sum(range(a))", "sum(range(-2, a))", "sum(range(a, b))", "len({a, b} | {1})",
    "divmod(a, 4)[0] * 10 + divmod(b, -4)[1]",
]  # fmt: skip


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["int", "Annotated[int, between(-9, 8)]"])
@pytest.mark.parametrize("text", ARITHMETIC)
def test_arithmetic_is_that_of_python(text: str, kind: str) -> None:
    state = f"out: int = 0\na: {kind} = 0\nb: {kind} = 0"
    made = instance(state, f"a = self.a\nb = self.b\nself.out = {text}")
    for a, b in [(-9, -4), (-1, 8), (0, 0), (7, -9), (6, 3)]:
        (step,) = with_capacity(made, lambda a=a, b=b: made.evaluator().successors((0, a, b)))
        assert step.target[0] == eval(text, {"a": a, "b": b})


@pytest.mark.slow
@pytest.mark.parametrize(
    ("a", "text", "told"),
    [
        (TOP - 1, "a + 1", ""),
        (TOP, "a + 1", "leaves 64 bits"),
        (-TOP, "a - 1", "leaves 64 bits"),
        (2**32, "a * a % 7", "leaves 64 bits"),
        (TOP, "sum([a, a, -a])", ""),
        (TOP, "sum([a, a, 2])", "leaves 64 bits"),
        (-TOP + 5, "(a >> 3) ^ (a & 1022)", ""),
        (62, "2 ** a + sum(range(min(a, 3)))", ""),
        (-1, "2 ** a", "is negative"),
    ],
)
@pytest.mark.parametrize("engine", [explore, bmc.search])
def test_nothing_wraps_around(engine, a: int, text: str, told: str) -> None:
    claim = f"self.out is None or self.out == {0 if told else eval(text, {'a': a})}"
    state = f"out: int | None = None\na: int = {a}"
    result = engine(instance(state, f"a = self.a\nself.out = {text}", claim=claim))
    assert result.verdict is (Verdict.ERROR if told else Verdict.HOLDS)
    assert told in result.reason
    assert all(one.trace for one in result.violations)


DRAWN = """n: int = 3
last: int | None = 7
log: list[int] = [5, -1, 5]
has: Map[Node, int] = each(2)
net: set[Message] = {Message(1, (2,))}
inbox: Map[Node, set[int]] = each({4})
few: set[tuple[Annotated[int, between(0, 3)], bool]] = {(1, True)}
table: dict[int, int] = {3: 1, -8: 2}
pairs: set[tuple[int, int]] = {(1, 2), (1, 3), (4, 4)}"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("parameters", "guards", "steps"),
    [
        ("i: int", "require(0 <= i < self.n)", 3),
        ("i: int", "require(i != 1 and i <= self.n + 1)\nrequire(i > -2)", None),
        ("i: int", "require(self.n + 1 > 0)\nrequire(i <= self.n + 1 and i > -2)", 6),
        ("i: int", "require(i in range(self.n * 2))", 6),
        ("i: int", "require(i in (1, 10, self.n))", 3),
        ("i: int", "require(i == self.last)", 1),
        ("i: int", "log = self.log\nrequire(i > 0 and i in log)", 1),
        ("i: int", "require(self.n > 5 and 0 <= i < self.log[9])", 0),
        ("i: int", "require(0 <= i < self.log[9])", "trap"),
        ("i: int, j: int", "require(0 <= i < 3 and i < j <= 3)", 6),
        ("i: int, n: Node", "require(0 < i <= self.has[n])", 4),
        ("i: int, n: Node", "require(i in self.inbox[n])", 2),
        ("m: Message", "require(m.term > 0)\nrequire(m in self.net)", 1),
        ("i: int, j: int", "require(i in self.table and 0 <= j < self.table[i])", 3),
        ("i: int, j: int", "require((i, j) in self.pairs)", 3),
        ("i: int", "require(Message(i, [2]) in self.net)", 1),
        ("p: tuple[int, bool]", "require(p in self.few)", 1),
        ("i: int", "require(i < 3)", None),
        ("i: int", "require(self.log[i] > 0 and 0 <= i < 2)", 1),
        ("bits: list[bool]", "pass", None),
    ],
)
def test_a_guard_gives_the_values_of_a_parameter(parameters, guards, steps) -> None:
    if steps is None:
        with pytest.raises(SpecErrors, match="no guard gives its values"):
            instance(DRAWN, guards, parameters)
        return
    made = instance(DRAWN, guards, parameters)
    result = explore(made, once=True)
    found = made.reference().successors(*made.reference().initial_states())
    if steps == "trap":
        assert result.verdict is Verdict.ERROR
        assert isinstance(found[0].target, Trap)
    else:
        assert (result.generated_states, len(found)) == (steps + 1, steps)


GROWS = "log: list[int] = []", "require(len(self.log) < 6)\nself.log.append(len(self.log))"


@pytest.mark.slow
@pytest.mark.parametrize("engine", [explore, bmc.search, induction.prove, search, walk])
def test_a_violation_beyond_the_first_room_is_found(engine) -> None:
    result = engine(instance(*GROWS, claim="len(self.log) < 6"))
    if engine is induction.prove:  # its counterexample may start in an unreachable state
        assert result.proof.counterexamples or result.verdict is Verdict.VIOLATED
    else:
        assert result.violations[0].trace.states[-1] == ((0, 1, 2, 3, 4, 5),)


@pytest.mark.parametrize("engine", [explore, bmc.search, induction.prove, search])
def test_growth_without_end_is_inconclusive(engine, monkeypatch) -> None:
    monkeypatch.setattr(capacity, "MOST", 4)
    result = engine(instance("log: list[bool] = []", "self.log.append(True)"))
    assert result.verdict is Verdict.INCONCLUSIVE
    assert result.reason.startswith("log grows to 5 elements")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("state", "body", "states"),
    [
        ("s: set[int] = {1, 2, 3, 4, 5, 6}", "self.s.discard(1)", 2),
        ("s: set[int] = set()\n@start\ndef s0(self): self.s = set(range(7))", "self.s.clear()", 2),
        ("s: set[Message] = set()", "self.s.add(Message(-1, [1, 2, 3, 4, 5]))", 2),
        ("n: int = 70", "t = {1}\nfor i in range(70):\n t.add(self.n + i)", 1),
        ("q: list[list[int]] = [[]]", "require(len(self.q[0]) < 5)\nself.q[0].append(1)", 6),
        (
            "n: int = 6",
            "t: set[int] = set()\nfor i in range(self.n):\n t = t | {i}\nself.n = len(t)",
            1,
        ),
    ],
)
def test_room_grows_wherever_it_is_needed(state: str, body: str, states: int) -> None:
    result = explore(instance(state, body), once=True)
    assert (result.verdict, result.distinct_states) == (Verdict.HOLDS, states)


def test_a_declared_bound_does_not_grow() -> None:
    made = instance("log: Annotated[Seq[int], at_most(4)] = []", GROWS[1])
    assert explore(made).verdict is Verdict.ERROR


def test_a_spec_that_python_runs_has_all_the_room() -> None:
    live = instance(*GROWS).spec(nodes=1)
    for _ in range(6):
        live.go()
    assert len(live.log) == 6
