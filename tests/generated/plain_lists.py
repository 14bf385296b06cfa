"""Code on lists and sets, and a twin that runs it on Python's own collections."""

from __future__ import annotations

import copy
import re
from collections.abc import Sequence
from textwrap import indent
from typing import Any

from quorate.language import Instance
from quorate.language.collections.frozen import freeze
from quorate.language.ir.verifier import verify
from quorate.language.semantics import Semantics
from quorate.language.values.labels import Trap
from quorate.tests.generated.ir.names import Below
from quorate.tests.generated.sources import instance_of

HEAD = """
import bisect, collections, contextlib, copy, functools, heapq, itertools, math, operator
from collections import defaultdict, deque
from itertools import chain, combinations, pairwise, permutations, product
from operator import attrgetter, itemgetter
from typing import Annotated, NamedTuple
from quorate.language import *
N = Annotated[int, between(-9, 20)]
class Vote(NamedTuple):
    term: N
    who: N
class Generated(Spec):
    nodes: Nodes
    out: Annotated[list[N], at_most(12)] = []
    xs: Annotated[list[N], at_most(6)] = [2, 1, 2, 0]
    dq: Annotated[deque[N], at_most(5)] = deque([1, 2, 3])
    ss: Annotated[set[N], at_most(5)] = {1, 2, 8}
    rows: Annotated[list[Annotated[list[N], at_most(3)]], at_most(3)] = [[1], [2, 0]]
    votes: Annotated[set[Vote], at_most(3)] = {Vote(1, 5), Vote(2, 4), Vote(2, 3)}
    pair: tuple[N, Annotated[list[N], at_most(4)]] = (1, [2])
    def odd(self, x):
        return x % 2
    def push(self, items, x):
        items.append(x)
    def row(self, i):
        return self.rows[i]
    def same(self, items):
        return items
    def evens(self):
        found = []
        for x in self.xs:
            if x % 2 == 0:
                found.append(x)
        return found
"""
ACTION = "    @action\n    def go{}(self, i: Annotated[int, between(-2, 4)]) -> None:\n{}\n"

VALUES = """
[x + i for x in self.xs if x != i]
[y for row in self.rows for y in row]
[len([x for x in self.ss if x > i]), sum([x for x in self.xs], i)]
[len([6 // (x - i) for x in self.xs])]
[1 for _ in [0] if any([6 // (x - i) for x in self.xs])]
[k * x for k, x in enumerate(self.xs, start=i)]
[a - b for a, b in zip(self.xs, self.xs[i:])]
[a for a, _ in zip(self.dq, self.xs[i:], strict=True)]
[*reversed(self.xs[i:]), *reversed(range(i))]
[*range(5, -3, i), *range(i, 7, 3)]
sorted(self.xs + [i]) + sorted(self.ss | {i}, reverse=True)
sorted(v.term for v in self.votes)
sorted(self.xs + [i], key=self.odd, reverse=i > 0)
[v.who for v in sorted(self.votes)]
[v.who for v in sorted(self.votes, key=attrgetter("who"))]
sorted(self.xs, key=lambda x: (x > i, -x))
[max(self.xs[i:], key=self.odd), min(self.xs[i:], key=self.odd)]
[max(enumerate(self.xs), key=itemgetter(1))[0], max(i, 1, 3, key=self.odd), max(0, *self.xs)]
[max(self.votes).who, max(self.votes, key=lambda v: v.term).term, max((i, 1), (1, 0))[1]]
[max(self.xs[i:], default=None) or 7, min(range(4), key=self.xs.__getitem__)]
max(self.rows, key=len) + min(self.rows)
[next(x for x in self.xs if x < i)]
[next((x for x in self.xs if 2 // x > i), 9)]
[next((v.term for v in self.votes if v.who == i), 0), next(iter(self.xs))]
list(map(self.odd, filter(lambda x: x != i, self.xs))) + list(filter(None, self.xs))
list(map(max, self.xs, self.dq))
[a - b for a, b in combinations(self.xs[i:], 2)]
[sum(c) for c in combinations(self.dq, i)]
sorted(a - b for a, b in permutations(self.ss, 2))
[sum(a % 2 == b % 2 for a, b in combinations(self.ss | {i}, 2))]
sorted(sum(c) for c in combinations(self.ss, 2))
[p[i] for p in permutations(range(3))]
[a - b for a, b in product(range(2), self.dq)] + [a for a, _ in product([i, 1], repeat=2)]
[b - a for a, b in pairwise(self.xs)]
[*chain(self.xs, [i]), *chain.from_iterable(self.rows)] + sum(self.rows, [])
self.xs[::i] + self.xs[i::-1] + self.xs[:i:-2]
self.xs[i:3] + self.xs[-9:i:2] + self.xs[9:i:-1]
[i] * 2 + i * self.rows[1]
[k for k in range(4) if self.xs[:k] < [2, i]] + [k for k in range(4) if self.xs[k:] >= [i, 0]]
[self.xs.count(i), self.xs.index(2, i)]
sorted(self.ss ^ {i, 1}) + sorted(self.ss.union(self.xs, [i]).difference(self.dq))
sorted(set().union(*self.rows)) + sorted(self.ss.intersection(*self.rows[i:]))
[sum([self.ss.isdisjoint([i]), self.ss.issuperset([i, 1]), {i}.issubset(self.xs)])]
[len(frozenset(tuple(self.xs))), 1 if i in (x + 1 for x in self.xs) else 0]
""".strip().splitlines()

CHANGES = """
$xs.append(i); $xs.reverse()
$xs.insert(i, 7)
$xs.extend(x for x in range(i) if x < 2)
$xs.remove(i)
self.out = [$xs.pop(i), $xs.pop(), $xs.pop(0)]
$xs.sort(key=self.odd, reverse=True)
$xs[i] = 7; $xs[0] += 1
$xs[0], $xs[i] = $xs[i], $xs[0]
del $xs[i]
del $xs[i:3]
del $xs[::i]
$xs[i:1] = [7, 8]
$xs[i::2] = [7, 8]
$xs.clear(); $xs += [i]; $xs *= 2
$dq.appendleft($dq.pop()); self.out = [$dq.popleft()]
$dq.rotate(i); $dq.extendleft([7, 8])
$ss.add(i); $ss.discard(99)
$ss.remove(i)
$ss.update(self.xs, [i]); $ss.difference_update([1])
$ss.intersection_update(self.xs); $ss.symmetric_difference_update([i])
$ss |= {i}; $ss -= {8}; $ss ^= {3}; $ss &= {1, 3, 4}
""".strip().splitlines()
"""`$` marks the variable that is changed."""

SHARING = [
    "bisect.insort(self.xs, i, key=lambda x: -x); self.out = [int(i in {4, *self.dq})]",
    "t = set()\nfor x in self.xs:\n if x not in t:\n  t.add(x); self.out.append(x)",
    "t = []\nfor x in self.xs:\n if not t or t[-1].who > x: t += [Vote(i, x)]\nself.xs = [len(t)]",
    "t: list[int] = []; self.push(t, i); self.push(list(t), 1); self.out = t",
    "a, b = [], set(); a.append(i); b.add(Vote(1, i)); self.out = a + [len(b)]",
    "a = [1]; b = a; b.append(i); a.append(3); self.out = a + b",
    "a = [1]; b = a; a = [2]; a.append(i); self.out = a + b",
    "t = [[] for _ in range(2)]; t[i].append(Vote(1, 1)); self.out = [len(r) for r in t]",
    "t = self.rows[i]; t.append(5); self.rows[0].append(6); self.out = t",
    "t = self.rows[0]; self.rows[i] = [7]; self.out = t",
    "t = self.xs; self.xs = []; self.out = t",
    "t = self.rows[0] if i > 0 else self.xs; t.append(i); self.out = [t.pop(0)] + t",
    "self.push(self.rows[i], 3); self.row(0).append(4)",
    "t = self.evens(); t.append(i); self.out = t + self.evens()",
    "t = copy.deepcopy(self.rows); t[i].append(1); self.rows[0].clear(); self.out = t[0]",
    "a = self.xs[:]; b = copy.copy(self.xs); self.xs.pop(); a.append(i); self.out = a + b",
    "t = self.rows.pop(i); t += [1, 2, 3]; self.out = t",
    "t = [i]; t += self.xs; t.append(1); self.out = t",
    "t = {i}; t |= self.ss; t.add(0); self.out = sorted(t)",
    "t = tuple(self.xs); u = t; t += (i,); self.out = [len(t), len(u)]",
    "t = []\nfor x in range(2):\n r = [x]; r.append(i); t.append(r)\nself.rows = t",
    "t = deque([i])\nwhile t:\n x = t.popleft(); self.out.append(x)\n if x > 0: t.append(x - 1)",
    "t = list(self.ss); t.sort(); self.out = t",
    "_, t = self.pair; t.append(i); self.pair[1].reverse(); self.out = t",
    "t = self.pair; self.pair[1].append(i); self.out = t[1]",
    "t = self.pair[1]; self.pair = (i, []); self.out = t",
    "if i > 0: t = self.ss\nelse: t = self.xs\nself.out = [sum(x for x in t)]",
    "(x,) = self.ss - {8, i}; a, b = map(self.odd, self.rows[1]); self.out = [x, a, b]",
    "t = (x for x in self.xs if x > i)\nself.out = sorted(t)",
    "d = {0: [1]}\nt = d.get(i, [])\nt.append(i)\nd[i] = t\nself.out = d[i]",
    "t: list[int | None] = [None] * 3; t[i] = 4; self.out = [x or 0 for x in t]",
    "t = self.ss\nif i > 0:\n if i > 3: return\nt = sorted(t)\nself.out = t",
    "t = self.xs if i > 0 else self.rows\ndel t[i]",
    "t = next(r for r in self.rows if len(r) > i)\nt.append(i)",
    "t = [r for r in self.rows if len(r) > i]\nfor r in t: r.append(len(t))",
    "for r in list(self.rows): self.push(r, i)",
    "for row in self.rows:\n row.append(i); self.out += row",
    "for k, x in enumerate(self.xs):\n self.xs[(k + 1) % 4] += x",
    "for k, row in enumerate(self.rows, 1):\n self.push(row, k)",
    "for x in self.xs:\n if x == i:\n  self.xs.remove(x)\n  break",
    "for x in self.xs[:]:\n if x >= i: self.xs.remove(x)",
    "for a, b in zip(reversed(self.xs), range(9, 0, -2)): self.out.append(a + b)",
    "t = []\nfor x in self.ss:\n if x > i: t.append(x)\nself.out = sorted(t)",
    "for x in list(self.ss):\n if x > i: self.ss.remove(x)",
    "for x in self.same({0, 1}): self.xs[x] += x; self.rows[x].append(x)",
    "for x in {1, 3}:\n if x not in self.ss: self.ss.add(x); self.xs[0] += 1",
    "for v in self.votes:\n if v.who == i:\n  self.out = [v.term]\n  break",
    "t = None\nfor v in self.votes:\n if t is None or v.who > t.who: t = v\nif t: self.xs = [*t]",
    "t = [v for v in self.votes if v.who > i]\nif t: self.out = [len(t), max(t).who]",
]


def instance(bodies: Sequence[str], nodes: int = 1) -> Instance:
    """A spec with an action for each body."""
    actions = (ACTION.format(at, indent(body, " " * 8)) for at, body in enumerate(bodies))
    return instance_of(HEAD + "".join(actions), nodes)


def plain_outcomes(made: Instance) -> list[Any]:
    """The state after each first step on built-in collections, or None for an exception."""
    assert made.spec is not None
    members = {name: one for name, one in vars(made.spec).items() if not name.startswith("_")}
    names = [variable.name for variable in made.ir.variables]
    found: list[Any] = []
    for action in made.ir.actions:
        for i in range(-2, 5):
            twin = type("Plain", (), members)()
            vars(twin).update({name: copy.deepcopy(members[name]) for name in names})
            try:
                getattr(twin, action.name)(i)
                found.append(tuple(freeze(getattr(twin, name)) for name in names))
            except (LookupError, NameError, ValueError, ZeroDivisionError, StopIteration):
                found.append(None)
    return found


def assert_as_python(bodies: Sequence[str]) -> None:
    """Each body means what it means on Python's own collections."""
    assert_twin_agrees(instance(bodies))


def assert_twin_agrees(made: Instance) -> None:
    """The reference and the IR do what the twin does."""
    assert not verify(made.ir), verify(made.ir)
    right = plain_outcomes(made)
    assert any(right)
    for semantics in (made.reference(), made.evaluator()):
        assert first_steps(semantics) == right, semantics


_PARTS = {
    "L": "a|a|b|b|self.xs|self.rows[K]|g[K]|self.row(K)|self.pair[1]",
    "G": "g|g|self.rows",
    "K": "0|1|-1|k|k",
    "V": "L|L|L|[i]|[]|L[:]|L[1:]|list(L)|L + L|self.same(L)|(L if i > 0 else L)|L.copy()|[*L]"
    "|max(G, key=len)|G.pop()|(L or L)|sorted(L)|self.evens()|(L, 1)[0]|next(iter(G))",
    "W": "G|[V, V]|G[:]|G[::-1]|[V] * 2|copy.deepcopy(G)|[r for r in G]|[r[:] for r in G]|G + [V]"
    "|sorted(G)|[L for _ in range(2)]|G[:2]",
    "S": "a = V|b = V|a = V|g = W|a, b = V, V|a = b = V|k = 1 - k|L.append(i)|L.append(7)|L.pop()"
    "|a += V|self.xs += V|g[K] += [3]|L[0] = 5|L.reverse()|G[K] = V|G.append(V)|G.reverse()"
    "|self.pair = (0, V)|_, a = self.pair"
    "|self.xs = V|self.push(V, 4)|del G[0]|G[0], G[1] = G[1], G[0]|self.out = L[:]|G.insert(0, V)",
    "B": "S|S|S|S|if i > 1: S|for _ in range(2): S; S|for r in G: r.append(1); S|for r in G: a = r"
    "|for x in V: S|if i > 0: S\nelse: S|for r, q in zip(G, G): S; self.out = r + q",
}


def sharing_body(below: Below) -> str:
    """Statements that give lists several names and change them. Many are refused."""

    def filled(hole: re.Match[str]) -> str:
        options = _PARTS[hole[0]].split("|")
        return re.sub("[A-Z]", filled, options[below(len(options))])

    text = "a, k = [1], 0; b = [2]; g = [[3], [4]]\n" + "B\n" * (2 + below(3))
    return re.sub("[A-Z]", filled, text + "self.out += L + L")


def first_steps(semantics: Semantics) -> list[Any]:
    """The state after each first step, or None for a trap."""
    (start,) = semantics.initial_states()
    targets = [step.target for step in semantics.successors(start)]
    return [None if isinstance(one, Trap) else one for one in targets]
