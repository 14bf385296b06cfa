"""Truth values, effects in expressions and jumps mean what they do on plain Python values."""

from __future__ import annotations

from textwrap import indent

import pytest

from quorate.language import Instance, SpecErrors
from quorate.language.ir.verifier import verify
from quorate.tests.depth import quick_cases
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
    "d = {self.tick(): self.tick() for x in self.q}\nself.out = d[3]",
    "d = {1: 2}\nself.out = len(d) + d.pop(1) + (5 if d else 0) + (1 if '' else 0)",
    "for x in {1, 2}:\n if x == 2: return\nself.out = 1",
    "p = c = None\nfor x in self.q:\n p = c\n c = x\nself.out = p or 0",
    "def f(x=None):\n if x is None: x = 3\n return x\nself.out = f() + f(1)",
    "match self.level:\n case Level.HIGH: x = 1\n case Level.LOW: x = 2\nself.out = x",
    "return self.early()",
    "def g():\n self.n += 1\n return self.q and self.n\nif g(): self.out = 1",
    "require(any(self.tick() > x for x in self.q for y in self.q))",
    "require(all((y := x + 1) > 1 and y < 9 for x in self.q))",
    "x = 2\nself.e = [self.q.pop() + x for x in range(x)]\nself.out = x",
    "self.out = sum(self.tick() for x in self.q if x > 1)",
    "self.out = len({y for x in self.q if (y := x // 2)})",
    "xs = []\nwhile self.q:\n xs.append(self.q.pop())\nself.e = xs",
    "xs = [1, 2]\nself.out = len(xs) + xs.pop() + len(xs)",
    "self.e = [self.q.pop()] if self.n else []",
    "xs = []\ndef f(x): xs.append(x)\nf(1)\nf(2)\nself.e = xs",
    "self.n, self.out = self.tick(), self.tick()",
    "x = self.q\nself.out = len(x) + x.pop() + len(self.q)",
    "for k, v in {1: 2}.items():\n if v == 2: break\nelse: self.out = 1",
    "for i, x in enumerate(self.q):\n if x == 1:\n  del self.q[i]\n  break",
    "for x in range(self.q.pop()):\n self.n += 1",
    "match self.tick():\n case 1: self.out = 4",
    "a = b = self.n = self.n + 1\nself.out = a + b",
    "self.n = self.q[self.n] = 2",
    "for x in self.q:\n if x == 1: break\n self.n += x",
    "for x in self.q:\n if x == 1: continue\n self.n += x",
    "for x in self.q:\n self.n += 1\n if x == 1: return\nself.out = 1",
    "for x in self.q:\n if x == 7: break\nelse:\n self.out = 1",
    "for x in self.q:\n if x == 1: break\nelse:\n return\nself.out = x",
    "for x in self.q:\n for y in self.q:\n  if x < y: break\n else: continue\n self.n += x",
    "for x in self.q:\n for y in self.q:\n  if x < y:\n   self.n = y\n   return\nself.n = 9",
    "for x in self.q:\n if x == 2: return\n if x == 1: break\nelse: self.n = 1\nself.out = 2",
    "ok = True\nfor x in self.q:\n y = x - 1\n if not y:\n  ok = False\n  break\nif ok: self.n = 1",
    "self.out = (self.above(1) or 0) + (self.above(5) or 50)",
    "while self.q:\n self.e.append(self.q.pop())",
    "i = 0\nwhile i < 32:\n i += 1\nelse:\n self.out = i",
    "while self.tick() < 5:\n if self.n == 2: continue\n self.out += 1",
    "while True:\n x = self.q.pop()\n if x == 1: break\nself.out = x",
    "t = 0\nwhile self.q:\n t += self.q.pop() * 2\nself.out = t",
    "b = None\nfor x in self.q:\n if b is None or x < b: b = x\nself.out = b or 0",
    "b = None\nfor x in self.q:\n b = x if b is None else b + x\nself.out = b or 0",
    "b = None\nfor x in self.q:\n if x != b: b = x\nself.out = b or 0",
    "self.zero = self.e.pop() if self.e else None\nself.out = self.zero or 4",
    "k = 1\ndef f(x, y=2): return x + y + k\nk = 5\nself.out = sum(f(x) for x in self.q)",
    "def f(): return self.tick()\ndef g(): return f() + f()\nself.out = g()",
    "def f(x):\n if x: return One(x)\n raise ValueError(x)\nself.out = f(self.head).a",
    "self.out = self.head + self.q.pop(0) + self.head",
    "assert self.q.pop() and self.one, f'{self.q}'\nself.out = self.one.a",
    "print(f'{self.n:>3}', *self.q, sep='-')",
    "def f(k): return 0 if k <= 0 else k + f(k - 1)\nself.out = f(self.head)",
    "def f(k) -> int: return k if k < 2 else f(k - 1) + f(k - 2)\nself.out = f(4)",
    "def f():\n if self.q:\n  x = self.q.pop()\n  f()\n  self.e.append(x)\nf()",
    (
        "def f() -> int: return self.n + g()\n"
        "def g(): return self.n + f() if self.tick() < 3 else 0\nself.out = f()"
    ),
    "def f(k): return k == 1 or any(f(x) for x in self.q if x < k)\nrequire(f(3))",
    "def f(k) -> list[int]:\n if k <= 0: return []\n return f(k - 1) + [k]\nself.e = f(self.head)",
    "def g():\n yield 4\n yield from self.q\n if self.q: return\n yield 5\nself.e = list(g())",
    "def g():\n yield 4\n yield self.e[0]\nrequire(any(x > 3 for x in g()))",
    "def g(k):\n while True:\n  yield k\n  k += 1\nrequire(not all(k < 3 for k in g(0)))",
    "def g(k):\n for x in range(k): yield x, 1\nfor a, b in g(3): self.n += a + b",
    "k = 1\nf = lambda x: x + k\nk = 2\nself.out = f(1) + max(self.q, key=f)",
    "f = lambda: self.tick()\nself.out = self.n + f() + f()",
    "k = 1\ndef f():\n nonlocal k\n k += 2\n return k\nself.out = k + f() + k",
    "k = 0\ndef f(x):\n nonlocal k\n k += x\nfor x in self.q: f(x)\nself.out = k",
    "k: int | None = None\ndef f():\n nonlocal k\n k = 2\nf()\nself.out = k or 0",
    "try:\n self.n = 1\n if self.q: raise KeyError\n self.n = 2\nexcept LookupError: self.out = 1",
    (
        "try: x = self.e.pop()\nexcept IndexError: x = 4\nelse: x += 1\nfinally: self.n = 2\n"
        "self.out = x"
    ),
    "try: x = self.q[-3]\nexcept IndexError: return\nelse: x += 1\nself.out = x",
    "try: self.qs[1][1] += 1\nexcept IndexError: self.out = 1",
    "d = {1: 2}\ntry: self.out = d[self.n]\nexcept KeyError as e: print(e)",
    "try: self.q.remove(7)\nexcept KeyError: self.n = 1\nexcept ValueError: self.n = 2",
    "try: self.n = min(self.e)\nexcept ValueError: self.n = 2",
    "try:\n while True: self.e.append(self.q.pop())\nexcept IndexError: self.n = 1",
    "for x in self.q:\n try: self.n += self.q[x]\n except IndexError: continue\n self.out += 1",
    (
        "def f():\n if self.tick() > 1: raise OSError('no')\n return 7\ntry:\n self.out = f()\n"
        " self.out = f()\nexcept OSError: self.n += 3"
    ),
    (
        "def f():\n for x in self.q:\n  if x == 1: raise KeyError(x)\n  self.n += x\ndef g():\n"
        " try: f()\n except ValueError: self.n = 0\n self.n = 9\ntry: g()\n"
        "except KeyError: self.out = 1"
    ),
    "try:\n try: self.e.pop()\n except IndexError: raise KeyError\nexcept KeyError: self.n = 1",
    "def f(k):\n try: return self.q[k]\n except IndexError: return 9\nself.out = f(1) + f(4)",
    "def f(): self.e.pop()\ntry: return f()\nexcept IndexError: self.n = 3",
    "def f() -> int: raise KeyError\ntry: self.n = f()\nexcept KeyError: self.n = 3",
    "b = None\nrequire((b is None or b) or self.tick())",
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


@quick_cases("body101")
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
        ("while self.n < 3:\n self.n += choose({1, 2})\n self.out += 1", {1, 2}),
        ("d = {n: choose({1, 2}) for n in self.nodes}\nself.out = sum(d.values())", {1, 2}),
        ("x = None\nself.out = self.pick() if x else 2", {2}),
        ("self.out = 0 * choose(self.e)", set()),
    ],
)
def test_a_choice_may_stand_in_an_expression(body: str, results: set[int]) -> None:
    assert {state[0] for state in outcomes(body)} == results


@pytest.mark.parametrize(
    "test", ["isinstance(f(One(1)), One)", "f(1) in ()", "f(self.color).value", "f(1) and False"]
)
def test_an_assertion_survives_constant_folding(test: str) -> None:
    (trap,) = outcomes(f"def f(x):\n assert self.n\n return x\nrequire({test})")
    assert trap.subject == "assert self.n"


def test_a_handler_cannot_depend_on_print() -> None:
    with pytest.raises(SpecErrors, match="arguments of print cannot raise"):
        instance("try: print(self.e[0])\nexcept IndexError: self.out = 1")


@pytest.mark.parametrize(
    ("body", "message"),
    [
        ("def f(k): return k == 6 or f(k + 1)\nrequire(f(self.n))", "over 6 calls deep"),
        ("try: raise KeyError\nexcept ValueError: pass\nfinally: self.e.pop()", "raise KeyError"),
        ("d = {1: 0}\ntry: self.n = self.e[d[self.n]]\nexcept IndexError: pass", "key"),
        ("try: self.e.pop()\nexcept IndexError: raise", "`raise`"),
        ("try: self.n = self.q[0] + 7\nexcept (ValueError, IndexError): pass", "n "),
        ("k = 0\ndef f():\n nonlocal k\n assert k\nf()", "`assert k`"),
    ],
)
def test_a_failure_that_nothing_catches_is_a_trap(body: str, message: str, request) -> None:
    if "raise" in message:  # CPython reports the empty `Seq` itself.
        request.getfixturevalue("cpython_may_differ")
    made = instance(body)
    for semantics in made.evaluator(), made.reference():
        (step,) = semantics.successors(semantics.initial_states()[0])
        assert message in step.target.message


def test_a_parameter_that_is_stored_to_keeps_its_value_in_the_label() -> None:
    body = indent("require(k in self.q)\nif k > 1: k += 10\nself.out = k", " " * 8)
    made = instance_of(SOURCE.format(body=body).replace("go(self)", "go(self, k: Small)"))
    steps = made.evaluator().successors(made.evaluator().initial_states()[0])
    assert {str(s.label): s.target[0] for s in steps} == {"go(1)": 1, "go(2)": 12, "go(3)": 13}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("body", "reason"),
    [
        ("self.q.append(self.reset())", "may be replaced"),
        ("self.qs[0].append(len(self.qs.pop(0)))", "may be replaced"),
        ("self.e = [self.q][0] + [self.q.pop()]", "changed by a later part"),
        ("self.out = choose(self.tick() for x in self.q)", "a generator would"),
        ("x = 0.5\ny = x + 1\nself.out = y", "floats round"),
        ("require(self.no is not None and self.m)\nself.out = self.no.a", "no variable"),
        ("def f():\n if self.n: return 1\n return self.n / 2\nself.out = f()", "self.n // 2"),
        (
            (
                "y = 1\nfor x in self.q:\n y = None\n if x: break\n y = 1\n"
                "from itertools import permutations\nz = list(permutations(self.q, y))"
            ),
            "None",
        ),
        ("x = 1\ndef f(): return x\nself.out = sum(f() for x in self.q)", "another name"),
        ("while self.q:\n if self.n: self.pick()\n if self.e: self.pick()", "while_limit = 2"),
        ("def f(k) -> int: return f(k) + f(k) + f(k)\nself.out = f(1)", "recursion_limit = 4"),
        ("def f(k): return f(k)\nself.out = f(1)", "type of its result"),
        ("def g(): yield 1\nx = g()", "run it first"),
        ("def g(): yield 1\nrequire(g())", "run it first"),
        ("def g(q): yield q[0]\nfor x in g(self.q): self.q.pop()", "run it first"),
        ("def g(): yield self.tick()\nself.e = list(g())", "without effects"),
        ("def g():\n p = [1]\n yield p\n p.append(1)\nself.n = sum(len(x) for x in g())", "Q"),
        ("try: self.tick()\nexcept Exception: pass", "hide mistakes"),
        ("try: self.n = self.tick() + self.e[0]\nexcept IndexError: pass", "in this position"),
        ("try: self.n = 1 // self.n + self.e[0]\nexcept IndexError: pass", "in this position"),
        ("try: self.n = self.head\nexcept IndexError: pass", "in this position"),
        ("try: return\nfinally: self.n = 1", "cannot pass"),
        ("def f():\n nonlocal k\n k = 1\nfor k in self.q: f()", "assignments alone"),
        ("self.out = self.tick() / 2", r"write `self.tick\(\) // 2`"),
        ("self.out = self.tick() if self.n else self.q", r"either int.* or list\["),
        ("self.out = sum(map(hash, self.q))", "`item`"),
        ("self.q.push(1)", "insert"),
        ("print(self.tick())", "cannot have effects"),
        ("self.out = self.q and self.n", "write `bool"),
        ("require(x > 0 for x in self.q)", "always true"),
        (
            (
                "from itertools import permutations\nrequire(self.zero)\nfor x in self.e:\n"
                " z = list(permutations(self.q, self.zero))\n y = self.reset()"
            ),
            "None",
        ),
    ],
)
def test_one_mistake_gives_one_error(body: str, reason: str) -> None:
    with pytest.raises(SpecErrors, match=reason) as caught:
        instance(body)
    assert len(caught.value.diagnostics) == 1
