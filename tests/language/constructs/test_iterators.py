"""Iterators, floats inside expressions and context managers mean what they mean to CPython."""

from __future__ import annotations

from textwrap import indent

import pytest

from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import explore
from quorate.language import Instance, SpecErrors
from quorate.language.evaluation.traps import is_limit
from quorate.language.values.labels import Trap
from quorate.tests.generated.plain_lists import ACTION, HEAD, assert_twin_agrees
from quorate.tests.generated.sources import instance_of

IMPORTS = """
import enum, operator
from itertools import *
from math import inf
from statistics import mean, median
OPS = {0: operator.sub, 1: operator.floordiv, 3: max}
class Way(enum.Enum):
    UP = 0, 1
    LEFT = -1, 0
    def __init__(self, x, y):
        self.x = x
"""
HELPERS = """
    def shares(self, i):
        for x in self.xs:
            yield 6 // (x - i)
    @contextlib.contextmanager
    def atomic(self, k=0):
        old = self.xs[:]
        try:
            yield k + 1
        except IndexError:
            self.xs = old
        self.dq[0] += k
"""

VALUES = """
[next(k for k in count(i) if k not in self.ss)]
[a + b + c for a, b, c in zip(range(5), cycle(self.xs[i:]), count(i, -1))]
[*islice(cycle(self.dq), i, i + 4), *repeat(7, i)]
[*islice(self.xs, 1, None, i), *compress(self.xs, cycle([1, 0])), *filterfalse(None, self.xs)]
[*starmap(max, zip(self.xs, repeat(i))), *accumulate(self.dq, operator.sub, initial=i)]
[len(list(g)) for k, g in groupby([*self.xs, i], self.odd)]
[next(g) + k for k, g in groupby(self.xs, key=lambda x: x > i)]
[int(7 / i), int(-7 / i), math.ceil(7 / i), round(i / 2), int(0.1 * i == 0.3)]
[math.isqrt(i), int(0.2 < i / 4 <= 1 / i), math.comb(4, i)]
[round(mean([i, 1])), int(2 * median([i, 0, 3, 1]))]
[int(3 - max(self.xs[i:], default=-inf) > 2)]
[min(sum(inf if x == i else x for x in self.xs) * 2, 19)]
[next(self.shares(i + 5)), int(all(map(self.odd, self.shares(i + 5))))]
[self.dq.maxlen or i, Vote(*(x + i for x in self.rows[1])).who]
""".strip().splitlines()

STATEMENTS = [
    "self.out = [OPS[i](7, 2)]",
    "w = list(Way)[i]; self.out = [*w.value, w.x, list(type(w)).index(w)]",
    "match self.xs[i:]:\n case [2, a, *_] | [a, _] | [_, _, a] if a < 2: self.out = [a]",
    "match {'kind': 'a', 'at': i}:\n case {'kind': 'a', 'at': 1 | 2 as k}: self.out = [k]",
    "from bisect import insort as put\nimport math as m\nput(self.xs, m.gcd(i, 2))",
    "self.out = [sum(p) for p in product(*self.rows[i:])]",
    "def f(x):\n t = [x]\n return (*t, 1)\nt = [list(f(i))]; t[0][1] = 5; self.out = t[0]",
    "for k in cycle(self.xs[i:]):\n self.out.append(k)\n if len(self.out) > 5: break",
    "for k in count(i):\n if k % 2: continue\n if k not in self.xs: break\nself.out = [k]",
    "k = i; rate = 1 / k; k = 9; self.out = [int(rate * 4)]",
    "t = iter(self.xs); self.out = [int(all(x in t for x in [i, 2]))]",
    "t = iter(self.xs[i:]); next(t); self.out = [next(t, 9), next(t, 7)]",
    "t = cycle(self.dq); u = count(i, 2); self.out = [next(t) + next(u) for _ in range(4)]",
    "t = [i]\nfor x in t:\n if x > 0: t.append(x - 1)\nself.out = t",
    "a, b = (self.xs.pop() for _ in range(i)); self.out = [a, b]",
    "try: self.out = [next(x for x in self.xs if x > i)]\nexcept StopIteration: self.out = [9]",
    "old = 3\nwith self.atomic(1), self.atomic(k=i) as k: self.xs += [old]; self.dq[k] = 0",
]


def instance(body: str) -> Instance:
    return instance_of(IMPORTS + HEAD + HELPERS + ACTION.format(0, indent(body, " " * 8)), 1)


@pytest.mark.parametrize("body", [*(f"self.out = {one}" for one in VALUES), *STATEMENTS])
def test_a_step_does_what_plain_python_does(body: str) -> None:
    assert_twin_agrees(instance(body))


@pytest.mark.parametrize(
    ("body", "reason"),
    [
        ("self.out = list(count())", "has no end"),
        ("self.out = [sum(g) + sum(g) for k, g in groupby(self.xs)]", "only once"),
        ("self.out = [sum(g) for k, g in groupby(self.xs) for _ in self.xs]", "only once"),
        ("t = list(islice(cycle([[1]]), 2)); t[0].append(2)", "may be shared"),
        ("for x in cycle(self.xs): self.xs[1] = 0", "may change"),
        ("t = self.xs\nfor x in self.shares(9): t[1] = 0", "change what it reads"),
        ("t = iter(self.xs); self.xs[0] = 5; self.out = [next(t), next(t)]", "used up"),
        ("rate = i / 2; self.out = [rate]", "a float"),
        ("with self.atomic(): return", "a jump leaves the block"),
    ],
)
def test_a_step_without_a_translation_is_refused(body: str, reason: str) -> None:
    with pytest.raises(SpecErrors, match=reason):
        instance(body)


PEER = """
from dataclasses import dataclass, field
@dataclass
class Peer:
    last: deque[int] = field(default_factory=lambda: deque([1, 2], maxlen=2))
    seen: dict[int, int] = field(default_factory=lambda: defaultdict(int))
class Generated(Spec):
    peers: list[Peer] = [Peer(), Peer()]
"""


def with_peers(body: str) -> Instance:
    head = HEAD.replace("class Generated(Spec):\n", PEER)
    return instance_of(head + ACTION.format(0, indent(f"{body}; self.peers = []", " " * 8)), 1)


@pytest.mark.parametrize(
    "body",
    [
        "p = self.peers[i]; p.last.append(7); self.out = [*self.peers[0].last, p.last.maxlen]",
        "p = copy.deepcopy(self.peers[0]); p.last.appendleft(i); self.out = [*p.last]",
        "k = self.peers[i].seen[3]; self.out = [k, len(self.peers[1].seen)]",
    ],
)
def test_a_field_is_of_the_kind_of_its_default(body: str) -> None:
    assert_twin_agrees(with_peers(body))


@pytest.mark.parametrize("body", ["p = Peer(deque())", "self.peers[0].last = deque()"])
def test_a_field_cannot_lose_its_maxlen(body: str) -> None:
    with pytest.raises(SpecErrors, match="maxlen"):
        with_peers(body)


BEYOND = [
    "require(any(k > 99 for k in count()))",
    "for k in count():\n if k > 99: break",
    "self.out = [next(self.shares(0))]",
]


@pytest.mark.parametrize("body", BEYOND)
def test_a_step_beyond_the_limits_traps(body: str) -> None:
    made = instance(body)
    for semantics in (made.reference(), made.evaluator()):
        (start,) = semantics.initial_states()
        trap = semantics.successors(start)[0].target
        assert isinstance(trap, Trap)
        assert is_limit(trap)


@pytest.mark.slow
@pytest.mark.parametrize("body", BEYOND)
def test_the_explorer_reports_a_limit(body: str) -> None:
    assert explore(instance(body), workers=1).verdict is Verdict.ERROR
