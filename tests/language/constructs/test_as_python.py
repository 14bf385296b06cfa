"""Unusual Python in an action means what CPython makes of it, or is refused."""

from __future__ import annotations

from textwrap import indent

import pytest

from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import explore
from quorate.language import Instance, SpecErrors
from quorate.support.errors import UsageError
from quorate.tests.generated.sources import instance_of
from quorate.tests.reference_search import reference_search

SOURCE = """
from dataclasses import field
from typing import Annotated
from quorate.language import *
Small = Annotated[int, between(0, 3)]
@record
class One:
    a: Small
@record
class Other:
    a: Small
@record
class Many:
    a: Set[Small]
class Base(Spec): ...
{before}
class Generated(Base, Spec):
    nodes: Nodes
    out: Annotated[int, between(-1, 99)] = -1
    log: Annotated[Seq[Small], at_most(3)] = [2, 1, 2]
    seen: Set[Small] = {{1, 2}}
    bag: Annotated[Bag[Small], at_most(3, copies=2)] = [1, 1, 2]
    maybe: Map[Small, Small | None] = {{0: 1, 1: None, 2: None, 3: None}}
    either: Map[Small, One | Other] = each(One(0))
    sets: Annotated[Seq[Set[Small]], at_most(2)] = [{{1}}, {{2}}]
    sent: Set[Many] = empty()
    peer: Map[Node, Node | None] = volatile(each(None))
    up: Map[Node, Small] = volatile(each(0))
    def counted(self, total=1):
        for x in self.seen:
            total = total + 1
        return total
    def rechosen(self, a):
        for x in self.seen:
            self.out = a
            a = choose({{0}})
    def generator(self):
        return
        yield
    @action
    def go(self, n: Node) -> None:
        require(self.out == -1)
{body}
"""


def instance(body: str, before: str = "") -> Instance:
    return instance_of(SOURCE.format(body=indent(body, " " * 8), before=before), 1)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("body", "right"),
    [
        ("self.out = len(set(self.log))", 2),
        ("self.out = sum({*self.log})", 3),
        ("self.out = len(Set(self.bag))", 2),
        ("self.out = len(Set(self.maybe) - self.seen)", 2),
        ("self.out = self.counted()", 3),
        ("self.rechosen(2)", 0),
        ("t: Set[Small] = empty()\nself.out = len(t | {1})", 1),
        ("self.sent.add(Many(empty()))\nself.sent.add(Many(Set()))\nself.out = len(self.sent)", 1),
        ("self.out = 1 if Many(range(1, 3)) == Many(self.seen) else 0", 1),
        ("for t in self.sets:\n self.out = len(t)\n self.sets[1].add(3)", 1),
        ("self.peer[n] = n\nself.lose_volatile(self.peer[n])\nself.out = self.up[n]", 0),
        (
            (
                "t = self.maybe[0]\nrequire(t is not None)\n"
                "self.out = sum(t is None for t in self.maybe.values())"
            ),
            3,
        ),
        (
            (
                "self.either[self.either[0].a] = Other(1)\n"
                "self.out = 1 if isinstance(self.either[self.either[0].a], Other) else 0"
            ),
            0,
        ),
    ],
)
def test_the_translation_computes_what_python_does(body: str, right: int) -> None:
    made = instance(body)
    for semantics in (made.reference(), made.evaluator()):
        assert [state[0] for state in reference_search(semantics).states] == [-1, right]


HELPERS = """
from dataclasses import dataclass
@dataclass(frozen=True)
class Below:
    end: Small
    def __contains__(self, x): return max(self.end - x, 0)
def joined(node, seen: frozenset[Node] = frozenset()):
    return seen if node in seen else seen | {node}
"""


@pytest.mark.parametrize(
    ("body", "right"),
    [
        ("self.out = sum(x in Below(2) for x in self.log)", 1),
        ("self.out = sum(x not in Below(2) for x in self.log)", 2),
        ("self.out = max(len(joined(n)) for n in self.nodes)", 1),
    ],
)
def test_membership_in_a_record_and_in_an_empty_default(body: str, right: int) -> None:
    made = instance(body, HELPERS)
    for semantics in (made.reference(), made.evaluator()):
        assert [state[0] for state in reference_search(semantics).states] == [-1, right]


@pytest.mark.parametrize(
    ("body", "reason"),
    [
        ("self.out = len([*self.bag])", "a sequence is needed"),
        ("require(self.either[0] is One(0))", "`is` compares objects"),
        ("require(self.seen == range(1, 3))", "a range does not compare"),
        ("for x in frozenset({8, 1}):\n self.out = x", "order of Python's own sets"),
        ("t: Map[bool, Set[Small]] = each(self.seen)\nself.seen.add(3)\nu = t", "changed since"),
        ("self.generator()", "yield belongs"),
    ],
)
def test_a_body_that_would_mean_something_else_is_refused(body: str, reason: str) -> None:
    with pytest.raises(SpecErrors, match=reason):
        instance(body)


@pytest.mark.parametrize(
    ("before", "reason"),
    [
        ("class Base:\n @invariant\n def ok(self): return False", "ok would be ignored"),
        ("class Base(Spec):\n part: Map[Small, Small] = {0: 1}", "a value for every key"),
        ("@record\nclass Odd:\n a: Small = field(compare=False)", "has options"),
        ("@record\nclass Odd:\n __match_args__ = ()", "defines __match_args__"),
    ],
)
def test_a_declaration_that_would_be_ignored_is_refused(before: str, reason: str) -> None:
    with pytest.raises((SpecErrors, UsageError), match=reason):
        instance("pass", before)


@pytest.mark.slow
@pytest.mark.parametrize(
    "body",
    [
        "if self.log[AT] > 0: pass",
        "self.out = max(self.seen, default=self.log[AT])",
        "require(2 in (self.log[0], self.log[AT]))",
    ],
)
@pytest.mark.parametrize(("at", "fails"), [("len(self.log)", True), ("len(self.log) - 1", False)])
def test_a_value_that_python_computes_in_vain_fails_all_the_same(body, at, fails) -> None:
    assert (explore(instance(body.replace("AT", at))).verdict is Verdict.ERROR) == fails
