"""A dict has Python's order where that is defined, and a tie is an error only if it shows."""

from __future__ import annotations

from textwrap import indent

import pytest

from quorate.language import Instance, SpecErrors
from quorate.language.ir.verifier import verify
from quorate.tests.generated.plain_lists import ACTION, HEAD, assert_twin_agrees, first_steps
from quorate.tests.generated.sources import instance_of

MORE = """
    load: dict[N, N] = {3: 0, 1: 0, 2: 5}
    named: dict[str, N] = dict.fromkeys(["b", "a"], 0)
    hashed: dict[N, N] = {k: 0 for k in {1, 8}}
    groups: dict[N, set[N]] = {2: {1}, 1: {2, 3}}
"""
DEFINED = [
    "k = min(self.load, key=self.load.get); self.load[k] += i",
    "d = {}\nfor x in self.xs[i:]: d[x] = d.get(x, 0) + 1\nself.out = [*d, *d.values()]",
    "self.out = [len(v) for _, v in sorted(self.groups.items())]",
    "d = {7: 1}\nfor x in self.xs: d[x] = sum(d.values())\nself.out = list(d.values())",
    "self.out = [*Counter(self.xs[i:]).most_common(1)[0]]",
    "c = Counter(self.xs[i:]); self.out = [k for k, _ in c.most_common(2)]",
    "c = Counter()\nfor x in self.xs[i:]: c[x] += 1\nself.out = [max(c, key=c.get)]",
    "self.out = list(dict.fromkeys(self.xs[i:]))",
    "self.out = list({x: 2 // x for x in self.xs[:i]})",
    "d = {5: 1, i: 2, 0: 3}; self.out = list(d.keys()) + [next(iter(d.values()))]",
    "d = dict(zip(self.xs, self.dq))\nfor k, v in d.items(): self.out.append(k)",
    "d = defaultdict(list)\nfor x in self.xs: d[x].append(x)\nfor r in d.values(): self.out += r",
    "d = {}\nfor x in self.xs: d.setdefault(x, []).append(i)\nself.out = list(reversed(d))",
    "d = {x: i for x in self.xs}\nfor k in d: d[k] += 1; self.out.append(k)",
    "a, b, c = self.load.values(); self.out = [a, b, c, *self.load.keys()]",
    "for k, v in self.load.items():\n if v <= i: self.load[k] = 9; break",
    "self.named[next(k for k, v in self.named.items() if v < i)] += 1; self.named['a'] = 4",
    "for k, v in sorted(self.groups.items(), reverse=True): self.out.append(len(v))",
    "self.out = sorted(min(self.groups.items())[1])",
    "d = {x: [x] if x > i else None for x in self.ss}; self.out = [min(d.items())[0]]",
]
UNKNOWN = [
    "self.out = list(self.hashed)",
    "self.out = list(self.load); self.load[i] = 1",
    "k = next(iter(self.load)); del self.load[k]",
    "self.out = list(self.load); self.load = {1: 0, 2: 0, 3: 0}",
    "self.out = list(Counter(self.ss))",
    "d = {}\nfor x in self.ss: d[x] = 1\nself.out = list(d)",
    "d = {2: 1, i: 1}; del d[2]; d[2] = 1; self.out = list(d)",
    "d = {2: 1, i: 1}; e = d; e[0] = 1; self.out = list(d)",
    "d = defaultdict(int); t = d[i]; d[2] = 1; self.out = list(d)",
]
TIED = "c = Counter(x % 3 for x in self.ss | {4})\n"


def spec(body: str) -> Instance:
    action = ACTION.format(0, indent(body, " " * 8))
    return instance_of("from collections import Counter" + HEAD + MORE + action, 1)


@pytest.mark.slow
@pytest.mark.parametrize("body", DEFINED)
def test_a_defined_order_is_pythons(body: str) -> None:
    assert_twin_agrees(spec(body))


@pytest.mark.parametrize("body", UNKNOWN)
def test_an_unknown_order_is_refused(body: str) -> None:
    with pytest.raises(SpecErrors, match="Q204"):
        spec(body)


@pytest.mark.parametrize(
    "body",
    [
        "[(v, n)] = c.most_common(1)\nif n > i: self.out = [v]",
        "v = max(c, key=c.get)\nif c[v] > i: self.out = [choose([v])]",
        "v, n = c.most_common(1)[0] if c else (0, 0)\nif n > i and v < 2: self.out = [choose([1])]",
    ],
)
def test_a_tie_is_an_error_only_if_it_shows(body: str) -> None:
    made = spec(TIED + body)
    assert not verify(made.ir)
    steps = first_steps(made.evaluator())
    assert steps == first_steps(made.reference())
    assert [one is None for one in steps] == [i < 2 for i in range(-2, 5)]
