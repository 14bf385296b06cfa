"""Uses that a Python class does not allow are refused, and the values of a message can fail."""

from __future__ import annotations

import re
from random import Random

import pytest

from quorate.language import SpecErrors
from quorate.tests.depth import by_depth
from quorate.tests.generated.nestings import nesting_body, raises
from quorate.tests.generated.plain_lists import assert_as_python, instance
from quorate.tests.generated.sources import instance_of

SPEC = """
from dataclasses import dataclass
from quorate.language import *
@dataclass(frozen=True)
class Batch:
    items: list[bool]
@record
class Sealed:
    items: Seq[bool]
class Late(Exception):
    def __init__(self, by): pass
class Generated(Spec):
    nodes: Nodes
    v: {}
    @action
    def go(self):
        {}
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("body", "reason"),
    [
        ("t = f'{max(True, 0)}'", "either bool or int"),
        ("t: tuple[int, int] = Vote(1, 2); u = str(t)", "NamedTuple"),
        ("t = self.xs + (i,)", "a list and a tuple"),
        ("t = [i]; u = t[:1] + self.dq", "a list and a deque"),
        ("t = [i]; u = (i,); v = t == u", "a list and a tuple"),
        ("t = [[i], [1, 2]]; u = t[0] + (i,)", "a list and a tuple"),
        ("t = sum([(1,), (i,)], [])", "a list and a tuple"),
        ("t = {(i, self.xs)}", "no hash"),
        ("t = (i, [1]); u = set(); u.add(t)", "no hash"),
        ("t = []; t.append(i); u = t + (1,)", "a list and a tuple"),
        ("d = {1: [i]}; t = frozenset(d.items())", "no hash"),
        ("t = []; t.append([i]); u = set(t)", "no hash"),
        ("t = set(self.rows)", "no hash"),
        ("t = [tuple(r) for r in self.rows] == self.rows", "never equal"),
        ("t = {1: tuple(self.xs)} == {1: self.xs[:]}", "never equal"),
        ("t = self.rows.count(tuple(self.rows[0]))", "never equal"),
        ("self.rows.remove(tuple(self.rows[0]))", "never equal"),
        ("t = [[i]][::-1]; u = t[0] == (i,)", "never equal"),
        ("t = ([i], 1); u = t[0] == (i,)", "never equal"),
        ("t = [[i]]; u = (i,) in t", "never equal"),
        ("t = {(i, [1]): 1}", "no hash"),
        ("d = {i: 1}; self.ss = d.keys()", "a view"),
        ("d = {i: 1}; t = [d.keys()]; d[7] = 1; u = len(t[0])", "changed since"),
        ("d = {1: i}; t = d.values()[0]", "by position"),
        ("t = bisect.bisect({1}, i)", "by position"),
        ("print('a' + i)", "TypeError"),
        ("print(f'{self.xs:>3}')", "part of a string"),
        ("print(i, sep=1)", "strings for"),
        ("try: raise ValueError(self.missing)\nexcept ValueError: pass", "no variable"),
        ("try: t = 1 << i\nexcept ValueError: pass", "cannot be caught"),
    ],
)
def test_a_body_that_python_treats_differently_is_refused(body: str, reason: str) -> None:
    with pytest.raises(SpecErrors, match=reason):
        instance([body])


@pytest.mark.parametrize(
    ("variable", "body", "reason"),
    [
        ("set[Batch] = set()", "pass", "no hash"),
        ("dict[tuple[bool, list[bool]], bool] = {}", "pass", "no hash"),
        ("set[tuple[bool, ...]] = set()", "self.v.add([True])", "no hash"),
        ("tuple[bool, ...] = ()", "self.v += [True]", "a tuple and a list"),
        ("bool = False", "try: raise Late\n        except Late: pass", "do not fit"),
    ],
)
def test_a_spec_that_python_breaks_is_refused(variable: str, body: str, reason: str) -> None:
    with pytest.raises(SpecErrors, match=reason):
        instance_of(SPEC.format(variable, body))


def test_a_refused_assignment_causes_no_error_about_hashes() -> None:
    body = "s = {k for k in [i]}; t = [s]; t = [tuple(r) for r in t]; x = t[0]; u = dict([(x, 1)])"
    with pytest.raises(SpecErrors) as refused:
        instance([body])
    assert "no hash" not in str(refused.value)


def test_the_languages_own_collections_mix_and_freeze() -> None:
    body = "t = Seq([True]); self.v.add([True]); u = {t + (True,), [True] + t}, {Sealed([True])}"
    instance_of(SPEC.format("Set[Seq[bool]] = empty()", body))


@pytest.mark.parametrize(
    "body",
    [
        "print(self.xs[i:][0])",
        "print(f'{self.ss} {1 / i:.1f}', 'row ' + str(self.rows[i]), *self.dq, end='')",
        "d = defaultdict(int); d[1] = 1; print(d[i]); self.out = [len(d)]",
    ],
)
def test_print_computes_its_values(body: str) -> None:
    assert_as_python([body])


@pytest.mark.slow
def test_a_nested_collection_keeps_its_class() -> None:
    count = by_depth(20, 1500)
    accepted = 0
    for seed in range(count):
        body = nesting_body(Random(seed).randrange)
        try:
            instance([body])
        except SpecErrors as errors:
            for_class = re.search("no hash|not join|never equal", str(errors))
            assert not for_class or raises(body) or "for _ in range" in body, body
        else:
            accepted += 1
            assert not raises(body), body
    assert accepted > count / 10
