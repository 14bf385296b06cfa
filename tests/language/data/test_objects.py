"""Objects that are picked from the state, moved and changed behave as in plain Python."""

from __future__ import annotations

import os
import random

import pytest

from quorate.language import SpecErrors
from quorate.tests.depth import by_depth, quick_cases
from quorate.tests.generated.objects import assert_twin_agrees, instance, object_body

FOLLOWED = [
    "(self.off or self.one).entries().append(i); self.at = int(not self.off)",
    "a = min(self.jobs, key=lambda j: j.n); a.n += i",
    "max(self.jobs).log.append(i)",
    "min(self.table.values(), key=lambda j: j.n).bump()",
    "self.head.n = i; self.head.log.append(1)",
    "if a := self.find(i): a.bump(); self.out = [a.n]",
    "self.find(i).n += 1",
    "a = self.turn(); b = self.turn(); a.take(b)",
    "for a in sorted(self.jobs)[:i]: a.n += 5",
    "for a in self.above(i): a.bump()",
    "for a in list(self.every()): a.n += i",
    "for a in [*self.done, *self.jobs]: a.n += i",
    "for a in chain(self.done, self.jobs): a.n += i",
    "for a in reversed(self.jobs): a.n += self.jobs[2].n",
    "for a, b in zip(self.jobs, self.done): a.take(b)",
    "for a, b in pairwise(self.jobs): b.n += a.n",
    "for k, a in sorted(self.table.items()): a.n += k",
    "for a in [j for j in self.table.values() if j.n > 40]: a.n += 1\nself.head.bump()",
    "a, b = choose(list(combinations(self.jobs, 2))); a.n, b.n = b.n, a.n + 1",
    "a = choose(self.jobs); a.take(choose([j for j in self.jobs if j is not a]))",
    "choose(j for j in self.jobs if j.n > i).n = 7",
    "b = None\nfor a in self.jobs:\n a.n += i\n if b is None or a.n < b.n: b = a\nif b: b.n = 9",
    "for a in self.jobs:\n if a.n == i: break\nelse: a = self.turn()\na.n = 9",
    "if i: a = self.one\nelse: a = self.jobs[-1]\nself.jobs.append(Job(3)); a.bump()",
    "a = min(self.jobs); a.n = 7; self.jobs.remove(a); self.done.append(a)",
    "g = sorted(self.jobs); g[i].n += 4; self.out = [j.n for j in g]",
    (
        "g: list[Job] = []\nfor a in self.jobs:\n if g and a.n == i: g[-1].n += a.n\n"
        " else: g.append(a)\nself.jobs = g"
    ),
    (
        "g = defaultdict(list)\nfor a in self.jobs: g[a.n].append(a)\n"
        "for k in sorted(g): g[k][0].bump()"
    ),
    "g = {k: j for k, j in self.table.items() if k >= i}; a = g[choose(g)]; a.bump()",
    "r = next(filter(None, self.rows), None)\nif r: self.at = r.pop()",
    "min(self.rows, key=len).append(i)",
    "a, *g = self.jobs\nfor b in g: a.take(b)",
    "a, b = (self.jobs[k] for k in (0, i)); a.take(b)",
    "(self.table.get(i) or self.one).bump()",
    "self.bump_all(self.above(i))",
    "self.jobs.pop().take(self.one)",
    "while self.jobs: a = max(self.jobs); a.n += 5; self.out.append(a.n); self.jobs.remove(a)",
    "for a in (j for j in self.jobs if j.n == i): a.n = 7",
    "for a in filter(None, (self.cur, self.one)): a.n = i",
    "a, self.cur = self.cur, None; a.n += i; self.done.append(a)",
    "a = self.cur; self.cur = None; a.n += i; self.done.append(a)",
    "a = self.table[i]; del self.table[i]; a.bump(); self.done.append(a)",
    "a = self.jobs[0]; self.jobs.pop(0); a.bump(); self.done.append(a)",
    "a = min(self.jobs); self.jobs.remove(a); a.n = 7; self.done.append(a)",
    "a = choose(self.jobs); self.jobs.remove(a); a.n = 7; self.done.append(a)",
    "for a in list(self.jobs):\n a.n -= 1\n if a.n == 0: self.jobs.remove(a)",
    "a = Job(i); self.jobs.append(a); a.bump()",
    "a = self.table.get(i)\nif a is None: a = self.table[i] = Job(0)\na.bump()",
    "a = self.table.get(i)\nif a is None: a = Job(0); self.table[i] = a\na.bump()",
    "a = self.table[0]; self.table[2] = Job(1); a.bump()",
    "a = self.one; self.one = Job(0); a.n += i; self.done.append(a)",
    "a = self.table.pop(i, None)\nif a: a.n += 1; self.done.append(a)",
    "a = self.cur\nif a is None: return\nself.cur = None; a.n += i; self.done.append(a)",
    "r = []; self.rows.append(r); r.append(i)",
    "a = self.jobs.pop(); self.cur = a; a.n = i",
    (
        "k, a = min(enumerate(self.jobs), key=lambda p: p[1].n)\n"
        "self.jobs.insert(i, Job(0))\na.n = k + 5"
    ),
    "a = self.jobs[1]\nif i: self.jobs.insert(i, Job(0))\na.n = 5",
    "a = Job(3); b = max(self.jobs)\nfor e in (a, b): e.n -= i\nself.done.append(a)",
    "r, self.out = self.out, []\nr.append(i); self.rows[0] = r",
    "g, self.jobs = self.jobs, []\nfor a in g: a.n = 0; self.done.append(a)",
    "for a in self.jobs: a.n = 0; self.done.append(a)\nself.jobs.clear()",
    (
        "g = []\nfor a in self.jobs:\n a.n -= 1\n if a.n: g.append(a)\n"
        " else: self.done.append(a)\nself.jobs = g"
    ),
    "for a in list(self.jobs):\n a.n -= 1\n if a.n == 0: self.jobs.remove(a); self.done.append(a)",
    "for a in list(self.jobs):\n a.n -= 1\n if a.n == 0: self.done.append(a); self.jobs.remove(a)",
    (
        "for k, a in list(self.table.items()):\n a.n -= 30\n"
        " if a.n == 0: del self.table[k]; self.done.append(a)"
    ),
    (
        "for k in sorted(self.table):\n a = self.table[k]; a.n -= 30\n"
        " if a.n == 0: self.done.append(a); del self.table[k]"
    ),
    "a = self.table.get(i, Job(0)); a.bump(); self.table[i] = a",
    "a = self.table.get(i) or Job(0); a.bump(); self.table[i] = a",
    "a = self.table[i] if i in self.table else Job(0)\na.bump(); self.table[i] = a",
    "a = self.find(i)\nif a is None: return\nself.jobs.remove(a); a.bump(); self.cur = a",
    "a = self.jobs[0]; a.n -= i\nif a.n == 0: self.done.append(self.jobs.pop(0))\nself.at = a.n",
    "self.jobs = sorted(self.jobs); self.jobs[0].bump()",
    "for a in self.jobs.copy(): a.bump()",
    "for a in tuple(self.jobs): a.bump()",
    "min(self.jobs).entries().append(i)",
]

REFUSED = [
    "a = self.table[0]; b = self.table[i]; del self.table[0]; a.bump(); b.bump(); self.cur = a",
    "for a in self.jobs: self.done.append(a); a.bump()",
    "for a in self.jobs: a.bump(); self.jobs[2] = a",
    "for a in self.jobs: a.bump(); self.done.append(self.jobs[2])",
    "for a in self.jobs: self.jobs[0].bump(); self.done.append(a)",
    "for _ in range(2):\n for a in self.jobs: a.bump(); self.done.append(a)",
    "for k in [0, 0]: a = self.table[k]; a.bump(); self.done.append(a)",
    "g = {0: self.one, 1: self.one}\nfor a in g.values(): a.bump(); self.cur = a",
    "g = sorted(self.jobs); self.jobs.reverse(); g[0].bump()",
    "g = sorted(self.jobs); self.jobs += [Job(1)]; g[0].bump()",
    "for a in sorted(self.jobs): a.bump(); self.jobs.pop(0)",
    "for a, _ in zip(self.jobs, range(5)): a.bump(); self.jobs.append(Job(1))",
    "for a in list(self.jobs): a.bump(); self.jobs.remove(a); self.jobs.remove(a)",
    "self.cur = self.one; self.at = int(self.cur is self.one)",
    "a = min(self.jobs); self.done.append(a); a.bump()",
]


@quick_cases("body64")
@pytest.mark.parametrize("body", FOLLOWED)
def test_an_object_is_followed(body: str) -> None:
    assert_twin_agrees(instance([body]))


@pytest.mark.parametrize("body", REFUSED)
def test_an_object_that_may_be_elsewhere_is_refused(body: str) -> None:
    with pytest.raises(SpecErrors, match=r"Q20[23]|compares objects"):
        instance([body])


@pytest.mark.slow
def test_generated_steps_are_followed_or_refused() -> None:
    followed = 0
    tried = int(os.environ.get("QUORATE_SPECS", by_depth(10, 100)))
    for seed in range(tried):
        try:
            made = instance([object_body(random.Random(seed).randrange)])
        except SpecErrors:
            continue
        assert_twin_agrees(made)
        followed += 1
    assert followed >= tried // 5
