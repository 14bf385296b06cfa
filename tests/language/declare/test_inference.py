"""Variables, parameters and helpers without annotations."""

from __future__ import annotations

import random
import re
from typing import Any

import pytest

from quorate.checkers.specs.symbolic.prove.generalizing import SizeDependentSpec, generalize_sizes
from quorate.language import Instance, SpecErrors
from quorate.language.inference.hints import written
from quorate.language.ir.verifier import verify
from quorate.language.schema.shape import variable_attributes
from quorate.tests.depth import by_depth
from quorate.tests.generated.sources import instance_of
from quorate.tests.generated.unannotated import variable

from ..test_agreement import comparable, reachable

SOURCE = """import contextlib, heapq, math
from collections import *
from dataclasses import dataclass
from enum import Enum
from functools import cached_property
from itertools import takewhile
from typing import *
from quorate.language import *
Colour = Enum("Colour", "RED BLUE")
@dataclass(frozen=True)
class Ask:
 who: Node
@dataclass(frozen=True)
class Tell:
 what: int
@dataclass
class Account:
 money: int
 owner: Node = None
@dataclass
class Peer:
 votes: set
 seen: dict
class Vote(NamedTuple):
 by: frozenset
def put(items, item): items.append(item)
class Generated(Spec):
 nodes: Nodes = parameter(3)
 size = parameter(2)
 broken = flaw("wrong")
 {}
 @action
 def go(self, n: Node, b: bool):
  {}
"""


def instance(declared: str, step: str) -> Instance:
    source = SOURCE.format(declared.replace("\n", "\n "), step.replace("\n", "\n  "))
    return instance_of(source, size=3)


START = "@start\ndef init(self): "
SEND = "self.y.append(('a', n)); self.y.append(('b', 1))\n"
CACHED = "x = 0\n@cached_property\ndef c(self): return "
INTS = "x: dict[int, int] = each(0)"
INFERRED = [
    ("x = 0; LIMIT = 2; names = [1]", "self.x += self.LIMIT + self.names[0]", "int"),
    ("x = 'idle'", "self.x = 'busy' if self.broken else 'done'", "str"),
    ("x = None", "self.x = n", "Node | None"),
    ("x = None", "self.x = choose(Colour)", "Colour | None"),
    ("x = math.inf", "self.x = min(self.x, 3)", "float"),
    ("x = []", "put(self.x, (n, b))", "list[tuple[Node, bool]]"),
    ("x = []", "heapq.heappush(self.x, (1, 'a'))", "list[tuple[int, str]]"),
    ("x = ()", "self.x += (n,)", "tuple[Node, ...]"),
    ("x = set()", "self.x |= {Ask(n), Tell(1)}", "set[Ask | Tell]"),
    ("x = set()", "self.x.add(('a', n)); self.x.add(('b',))", "set[tuple[str] | tuple[str, Node]]"),
    ("x = {}", "self.x.setdefault(b, set()).add(n)", "dict[bool, set[Node]]"),
    ("x = {}", "self.x[n] = self.x.get(n, 0) + 1", "dict[Node, int]"),
    ("x = {}", "self.x[n] = {'up': b, 'term': 1}", "dict[Node, TermUpDict]"),
    ("x = {'a': [], 'b': []}", "self.x['a'].append(n)", "dict[str, list[Node]]"),
    ("x = Counter()", "self.x[n] += 1", "Counter[Node]"),
    ("x = defaultdict(list)", "self.x[n].append(b)", "defaultdict[Node, list[bool]]"),
    ("x = deque(maxlen=1)", "self.x.append(n)", "deque[Node]"),
    ("x = each([])", "log = self.x[n]; log.append(1)", "dict[Node, list[int]]"),
    ("x = volatile(each(each(0)))", "self.x[n][b] = 1", "dict[Node, dict[bool, int]]"),
    ("x = [Account(0)]", "for one in self.x: one.money += 1", "list[Account]"),
    ("T = [1]; x = []", "self.x = list(self.T); self.x[0] = 2", "list[int]"),
    ("x: list = []", "self.x.append(n)", "list[Node]"),
    ("x: set = set()", "require(n not in self.x)", "set[Node]"),
    ("x: dict[Node, set] = each(set())", "self.x[n].add(b)", "dict[Node, set[bool]]"),
    ("x: Annotated[list, at_most(1)] = []", "self.x.append(n)", "list[Node]"),
    ("x: dict | None = None", "self.x = {n: b}", "dict[Node, bool] | None"),
    ("x = [None] * size; LAST = size - 1", "self.x[self.LAST] = n", "list[Node | None]"),
    ("x = {n: 0 for n in nodes}; T = range(size)", "self.x[n] = choose(self.T)", "dict[Node, int]"),
    (START + "self.x = {n: [] for n in self.nodes}", "self.x[n] += [b]", "dict[Node, list[bool]]"),
    (START + "self.x: set[int] = set()", "self.x.clear()", "set[int]"),
    ("x = set(); y = None", "if self.y is not None: self.x.add(self.y)\nself.y = n", "set[Node]"),
    (
        "x = []; y = None",
        "match self.y:\n case Ask(a): put(self.x, a)\nself.y = Ask(n) if b else Tell(1)",
        "list[Node]",
    ),
    (
        "x = set()\n@action\ndef take(self, m: tuple): require(m in self.x); self.x.remove(m)",
        "self.x.add(('a', n))",
        "set[tuple[str, Node]]",
    ),
    (
        "x = set()\ndef f(self, k): return {k} | self.f(k - 1) if k > 0 else set()",
        "self.x = self.f(len(self.x) + 1)",
        "set[int]",
    ),
    (
        "x = None\ndef f(self, n, k): return self.f(n, k - 1) if k else (n, k)",
        "self.x = self.f(n, 9 * b)",
        "tuple[Node, int] | None",
    ),
    (
        (
            "x = {}\n@action\ndef f(self, m, k): require(m in self.nodes and 0 <= k < 2); "
            "self.x[m] = k"
        ),
        "pass",
        "dict[Node, int]",
    ),
    (
        (
            "x = []\n@action\ndef f(self, k, s): require(k in range(2) and s in ('a', 'b')); "
            "self.x += [(k, s)]"
        ),
        "pass",
        "list[tuple[int, str]]",
    ),
    ("x = [Peer(set(), {})]", "p = self.x[0]; p.votes.add(n); p.seen[b] = 1", "list[Peer]"),
    ("x = None", "self.x = Vote(frozenset([n])).by", "frozenset[Node] | None"),
    ("x = set(); y = []", SEND + "k, v = self.y.pop(0)\nif k != 'b': self.x.add(v)", "set[Node]"),
    ("x = 0; y = []", SEND + "m = self.y.pop()\nif m[0] == 'b': self.x = m[1]", "int"),
    (
        "x = each(0); y = []",
        SEND + "match self.y[0]:\n case 'a', v: self.x[v] += 1",
        "dict[Node, int]",
    ),
    ("x = set()", "require(n not in self.x)", "set[Node]"),
    (
        "x = []; y = 0\n@contextlib.contextmanager\ndef held(self): self.y += 1; yield self.y",
        "with self.held() as k: self.x.append(k)",
        "list[int]",
    ),
    (CACHED + "list(range(self.size))", "self.x = choose(self.c)", "int"),
    ("x = []", "self.x += [Account(0).owner, Account(0, n).owner]", "list[Node | None]"),
    (
        "x = []",
        "self.x += [max([(1, 'a') for _ in self.x], default=(0, None))[1]]",
        "list[str | None]",
    ),
    ("x: Node = None", "self.x = n if b else None", "Node | None"),
    ("x: list[int] = [0, None]", "self.x.reverse()", "list[int | None]"),
    ("x: dict[Node, Ask] = each(None)", "self.x[n] = Ask(n)", "dict[Node, Ask | None]"),
    ("x = set()", "(self.x.add if b else self.x.discard)(n)", "set[Node]"),
    ("x = 0", "pick = min if b else max\nself.x = pick(self.x, 2)", "int"),
    ("x = [1, 2]", "self.x = [sum(c) for c in zip([1, 2, 3], *[self.x, [4, 5]])]", "list[int]"),
    ("x = [0, 2]", "self.x = list(takewhile(lambda k: k > 1, reversed(self.x)))", "list[int]"),
    (
        "x = 0\ndef f(self, k): self.x = 2 * self.x + k; return self.x",
        "p, q = map(self.f, (1, 2)); self.x += p + sum(map(self.f, [q]))",
        "int",
    ),
    (
        "x = []\ndef f(self, **rest): self.x.append({'up': True, **rest})",
        "self.f(term=1)",
        "list[TermUpDict]",
    ),
]


@pytest.mark.parametrize(("declared", "step", "hint"), INFERRED)
def test_a_variable_gets_its_type_and_steps_as_in_cpython(
    declared: str, step: str, hint: str
) -> None:
    made: Any = instance(declared, step)
    found = {one.name: written(one.annotation) for one in variable_attributes(made.spec)}
    found.pop("y", None)
    assert found == {"x": hint}
    require_agreement(made)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(20, 200)))
def test_inference_finds_the_type_that_a_spec_was_generated_from(seed: int) -> None:
    hint, initial, step = variable(random.Random(seed).randrange)
    made = instance(f"x = {initial}", step)
    assert (
        made.ir.variables[0].type == instance(f"x: {hint} = {initial}", step).ir.variables[0].type
    )
    require_agreement(made)


def require_agreement(made: Any) -> None:
    assert not verify(made.ir)
    ours = made.evaluator()
    theirs = made.reference()
    assert ours.initial_states() == theirs.initial_states()
    for state in reachable(made, 2):
        assert comparable(list(ours.successors(state))) == comparable(
            list(theirs.successors(state))
        )


@pytest.mark.parametrize(
    ("declared", "step", "text"),
    [
        ("x = []", "self.x.clear()", "`x: list[int]`"),
        ("x = []", "self.x = [self.x]", "whole type of x"),
        ("x = 0", "self.x = b", "x holds bool | int"),
        ("x = None", "require(self.x is None)", "`x: int | None`"),
        ("x = each(0)", "self.x[len(self.x)] = 1", "`each` takes its keys from the annotation"),
        (INTS, "self.x[choose(range(2))] = self.x[choose(range(3))] + len(self.x)", "every key"),
        (INTS, "self.x[len(self.x)] = self.x[choose(range(2))]", "every key"),
        ("x = []; y = []", "self.x.append(nn); self.y += self.x", "did you mean 'n'"),
        ("x = []", "self.x.append(self.sise)", "did you mean 'size'"),
        ("x = 0; GONE = object()", "self.x = self.GONE", '`GONE = "gone"`'),
        ("x = 0", "self.x = getattr(self, choose('xy'))", "in one dict"),
        ("x: set = set()", "self.xs.add(n)", "'xs' in line"),
        ("x: ClassVar[int] = 0", "self.x = 1", "not a variable"),
        ("x = 0", "self.y = 1", "not a variable"),
        ("x = 0\n" + START + "self.y = 1", "self.x = 1", "not a variable"),
        (CACHED + "self.x", "self.x = self.c + 1", "c is cached"),
        (CACHED + "[1]", "c = self.c; c.append(1)", "Q20"),
        (CACHED + "[[1]]", "c = list(self.c); c[0].append(1)", "Q20"),
        (CACHED + "[1]", "self.c.append(1)", "'c' is not a variable"),
        (CACHED + "(k for k in range(3))", "self.x = sum(self.c)", "iterator"),
    ],
)
def test_one_mistake_is_one_error(declared: str, step: str, text: str) -> None:
    with pytest.raises(SpecErrors, match=re.escape(text)) as caught:
        instance(declared, step)
    assert str(caught.value).count("error[") == 1


def test_a_size_in_a_constant_is_not_generalized() -> None:
    made = instance("MANY = len(nodes) > 40; x = False", "self.x = self.MANY")
    with pytest.raises(SizeDependentSpec, match="computed from nodes"):
        generalize_sizes(made, lambda _: made)
