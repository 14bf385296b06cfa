"""Iterators, lists and second names keep their meaning across calls of helpers and jumps."""

from __future__ import annotations

import random
import re
from textwrap import indent

import pytest

from quorate.language import Instance, SpecErrors
from quorate.tests.depth import by_depth
from quorate.tests.generated.plain_lists import ACTION, HEAD, assert_twin_agrees
from quorate.tests.generated.sources import instance_of


def instance(body: str, helper: str = "pass") -> Instance:
    method = "    def helper(self, t, i):\n" + indent(helper, " " * 8) + "\n"
    return instance_of(HEAD + method + ACTION.format(0, indent(body, " " * 8)), 1)


PASSING = "self.out = [self.helper((2 // (x - i) for x in self.xs), i)]"


@pytest.mark.parametrize(
    "helper",
    [
        "return max(t, key=abs, default=0)",
        "k = 1\nreturn int(sum(1 for x in t if x) > k)",
        "return sorted(map(abs, t))[0]",
        "return len([*t])",
        "if len({x for x in t}) > 2: return 1\nreturn 0",
        "best = 0\nfor x in t:\n if x < best: continue\n best = x\nreturn best",
    ],
)
def test_a_helper_may_exhaust_an_iterator_that_can_fail(helper: str) -> None:
    assert_twin_agrees(instance(PASSING, helper))


@pytest.mark.slow
@pytest.mark.parametrize(
    "helper",
    [
        "return int(any(t))",
        "return int(any(x > 0 for x in t))",
        "return i and max(t)",
        "return int(0 < i < max(t))",
        "return max(t) if i else 0",
        "return max(t) + min(t)",
        "return len(list(zip([1], t)))",
        "return sum(map(max, [1], t))",
        "return len([x for _ in range(i) for x in t])",
        "if i == 0: return 0\nreturn max(t)",
        "require(i != 0)\nreturn max(t)",
        "for x in t:\n if x: break\nreturn 0",
        "for x in t:\n self.xs[3] = 9\nreturn 0",
        "try: return max(t)\nexcept IndexError: return 0",
    ],
)
def test_a_helper_that_may_miss_the_failure_is_refused(helper: str) -> None:
    with pytest.raises(SpecErrors, match="used up"):
        instance(PASSING, helper)


LOOP = "d = {1: 2}\nfor x in self.helper(self.xs, i): self.%s.append(x + d[1])"


@pytest.mark.slow
@pytest.mark.parametrize("helper", ["for x in t:\n if x > i: yield x", "return self.evens()"])
def test_a_loop_runs_over_what_a_helper_builds_beside_a_dict(helper: str) -> None:
    assert_twin_agrees(instance(LOOP % "out", helper))


@pytest.mark.slow
@pytest.mark.parametrize("helper", ["for x in t:\n if x > i: yield x", "return t"])
def test_a_loop_cannot_change_what_its_helper_hands_out(helper: str) -> None:
    with pytest.raises(SpecErrors, match=r"changes? what it"):
        instance(LOOP % "xs", helper)


ROW = "t = self.rows[0]\n"
REPLACING = "for k in range(2):\n if k == i:\n  self.rows[0] = [7]\n  %s\n t[0] += 1\n"
CHANGE = "t[0] += 2"


@pytest.mark.parametrize(
    "body",
    [
        REPLACING % "return" + CHANGE,
        REPLACING % "break",
        REPLACING % "break" + "else: " + CHANGE,
        "while t[0] < 3:\n if t[0] == i:\n  del self.rows[0]\n  return\n t[0] += 1\n" + CHANGE,
        "for _ in range(2):\n" + indent(REPLACING % "return", " ") + CHANGE,
        "self.helper(t, i)",
    ],
)
def test_a_second_name_outlives_a_replacement_that_leaves_the_loop(body: str) -> None:
    assert_twin_agrees(instance(ROW + body, REPLACING % "return"))


@pytest.mark.slow
@pytest.mark.parametrize(
    "body",
    [
        REPLACING % "pass",
        REPLACING % "continue",
        REPLACING % "if self.xs[0] == i: return",
        REPLACING % "break" + CHANGE,
        REPLACING % "break" + "else: pass\n" + CHANGE,
        "for _ in range(2):\n" + indent(REPLACING % "break", " "),
        "self.helper(t, i)\n" + CHANGE,
        "k = self.helper(t, i)\n" + CHANGE,
        "def f():\n" + indent(REPLACING % "return", " ") + "f()\n" + CHANGE,
        "try:\n" + indent(REPLACING % "raise ValueError", " ") + "except ValueError: " + CHANGE,
        "try:\n" + indent(REPLACING % "return", " ") + "finally: " + CHANGE,
    ],
)
def test_a_second_name_is_lost_where_the_jump_lands(body: str) -> None:
    with pytest.raises(SpecErrors, match=r"Q203|cannot pass a `finally`"):
        instance(ROW + body, REPLACING % "return 1" + "return 0")


PARTS = {
    "S": ["pass", "t[0] += 1", "t[0] += 1", "self.rows[0][0] += 1", "self.out = t[:]"],
    "R": ["self.rows[0] = [7]", "self.rows.reverse()", "j = 1", "t = self.rows[1]", "t = [3]"],
    "J": ["return", "return", "break", "break", "continue"],
}
SHAPES = [
    "for k in range(2):\n S\n if k == i: R; S; J\n S\nS",
    "for k in range(2):\n if k == i: S; R; J\n S\nelse: S\nS",
    "for k in range(2):\n if k <= i:\n  R\n  if k == i: J\n  J\n S\nS",
    "for _ in range(2):\n for k in range(2):\n  if k == i: R; J\n  S\n if i: S; J\nS",
]


@pytest.mark.slow
def test_generated_loops_that_compile_do_what_plain_python_does() -> None:
    chance = random.Random(0)
    compiled = 0
    for shape in chance.choices(SHAPES, k=by_depth(16, 200)):
        loop = re.sub("[SRJ]", lambda hole: chance.choice(PARTS[hole[0]]), shape)
        body = chance.choice([loop, "self.helper(t, i)\n" + chance.choice(PARTS["S"])])
        try:
            made = instance("j = 0; t = self.rows[j]\n" + body, loop)
        except SpecErrors:
            continue
        assert_twin_agrees(made)
        compiled += 1
    assert compiled > 3
