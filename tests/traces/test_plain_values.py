"""An implementation's plain Python values are compared with those of a spec."""

from __future__ import annotations

import sys

import pytest

from quorate.language.values.core import Text
from quorate.tests.generated.sources import instance_of
from quorate.traces.differences import state_differences

HEAD = """
from collections import Counter, defaultdict, deque
from dataclasses import dataclass
from typing import NamedTuple, TypedDict
from quorate.language import *

class Pair(NamedTuple):
    x: int
    y: str

@dataclass(frozen=True)
class Fixed:
    x: tuple[int, ...]

@dataclass
class Box:
    x: list[int]

class Entry(TypedDict):
    x: list[int]

class Generated(Spec):
    nodes: Nodes

    @action
    def step(self) -> None:
        pass

"""

CASES = [
    ("str", "'a'", "'b'"),
    ("int", "1", "2**64 + 1"),
    ("int | str", "1", "'1'"),
    ("tuple[int, str]", "(1, 'a')", "(1, 'a', 2)"),
    ("tuple[list[int], int]", "([1], 2)", "([2], 2)"),
    ("deque[int]", "deque([1, 2])", "deque([2, 1])"),
    ("list[deque[int]]", "[deque()]", "[deque([1])]"),
    ("Pair", "Pair(1, 'a')", "Pair(1, 'b')"),
    ("set[Pair]", "{Pair(1, 'a')}", "{Pair(1, 'b')}"),
    ("set[Fixed]", "{Fixed((1,))}", "{Fixed((1, 2, 3, 4, 5, 6))}"),
    ("Box", "Box([1])", "Box([])"),
    ("list[Box]", "[Box([1])]", "[Box([2])]"),
    ("Entry", "{'x': [1]}", "{}"),
    ("dict[str, list[int]]", "{'a': [1]}", "{'a': [1], 'b': []}"),
    ("dict[int, int | None]", "{1: None}", "{}"),
    ("dict[tuple[int, int], set[int]]", "{(1, 2): {3}}", "{(2, 1): {3}}"),
    ("defaultdict[int, int]", "defaultdict(int)", "defaultdict(int, {1: 1})"),
    ("Counter[str]", "Counter({'a': 2})", "Counter({'a': 1})"),
]


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "same", "other"), CASES)
def test_only_an_equal_value_agrees(kind: str, same: str, other: str) -> None:
    instance = instance_of(f"{HEAD}    value: {kind} = {same}\n\nSHOWN = {same}, {other}\n")
    shown = sys.modules["generated_spec"].SHOWN
    for semantics in (instance.reference(), instance.evaluator()):
        ((value,),) = semantics.initial_states()
        found = [bool(state_differences({"value": value}, {"value": one})) for one in shown]
        assert found == [False, True]


def test_a_string_of_the_code_is_quoted_like_the_specs():
    (found,) = state_differences({"role": Text("owner")}, {"role": "leaving"})
    assert (found.left, found.right) == (("'owner'",), ("'leaving'",))
