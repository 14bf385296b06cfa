"""A step does what plain Python does with shared objects, or is refused."""

from __future__ import annotations

from collections import defaultdict

import pytest

from quorate.language import SpecErrors
from quorate.language.declare.dict_families import family_of
from quorate.language.declare.members import AnnotationError
from quorate.tests.generated.plain_lists import assert_as_python, instance

REFUSED = {
    "in two places": [
        "self.out = self.xs; self.xs.clear()",
        "self.out = self.xs = []; self.xs.append(i)",
        "self.rows = [[0]] * 2; self.rows[0][0] = i",
        "self.rows[0] = self.rows[1]; self.rows[0].append(i)",
        "a = [1]; self.rows = [a for _ in range(2)]; self.rows[0].append(i)",
        "self.pair = (0, self.xs); self.out = self.xs; self.xs = []; self.out.append(i)",
        "for k in range(2): self.out.append(k); self.rows.append(self.out)",
        "self.rows.append(self.out); a = self.rows.pop(); a.append(i)",
    ],
    "was stored": [
        "a = [1]; self.pair = (0, a); a.append(i)",
        "a = [1]; self.rows.insert(0, a); a.append(i)",
    ],
    "changed since": [
        "a = sum(self.rows[i:], self.xs); self.xs.pop(); self.out = a",
        "a = b = c = [1]\nfor _ in range(3): c = b; b = a; a = self.xs\nself.xs.pop(); d = c[0]",
        "d = {0: 1}; a = self.same(d.keys()); d[1] = 1; self.out = sorted(a)",
        "a = [1]; self.xs = a; self.xs.append(i); self.out = [len(a)]",
        "a = self.rows[0]; b = self.rows.pop(0); b.append(i); self.out = a",
    ],
    "yet to reach": ["for r in sorted(self.rows): self.out += r; self.rows[1].append(i)"],
    "what it runs over": [
        "a = [1, 2]; self.xs = a\nfor x in a: self.xs.pop()",
        "d = {0: {1, 2}}\nfor x in d[i]: d[i].discard(x)",
        "d = {0: [1, 2]}\nfor x in d.get(i, []): d[i].pop()",
    ],
    "while it is changed": [
        "self.ss.update(x for x in self.xs if len(self.ss) < 4)",
        "d = {0: 1}; d.update((x, len(d)) for x in self.xs)",
    ],
    "empty during sort": ["self.xs.sort(key=self.xs.count)"],
    "a deque has neither": ["self.dq.pop(0)"],
    "order of": [
        "d = defaultdict(set); d[0].update(self.xs); self.out = list(d[0])",
        "d = {k: {k, 8} for k in range(2)}; self.out = list(d[1])",
        "for s in [{8, 1}]: self.out = list(s)",
        "for x in {-1, 3}: self.xs[x] = x",
    ],
}


@pytest.mark.parametrize(("reason", "body"), [(r, b) for r, some in REFUSED.items() for b in some])
def test_a_step_that_would_differ_from_python_is_refused(reason: str, body: str) -> None:
    with pytest.raises(SpecErrors, match=reason):
        instance([body])


@pytest.mark.slow
@pytest.mark.parametrize(
    "body",
    [
        "self.out = copy.deepcopy(self.xs); self.xs.clear()",
        "self.out = self.xs; self.xs = []; self.out.append(i); self.xs.append(1)",
        "self.out = self.rows[0]; self.rows.pop(0)",
        "for k in range(2): a = [k]; self.rows[k] = a\nself.rows[0].append(i)",
        "self.rows.append(self.rows.pop(0)); self.rows[0].append(i)",
        "if i: self.out = self.xs\nelse: self.xs.append(i)",
        "if i: self.out = self.xs; return\nself.xs.append(i)",
        "for x in [Set(self.ss) | {0}][0]: self.out = [x]",
        "for x in Seq([{8, 1}])[0]: self.out = [x]",
        "for k in range(2): a = self.rows[k]; a.append(i); self.rows[k] = a",
        "self.rows = [r for r in self.rows if i in r]; self.rows[0].append(i)",
        "self.out = [*self.xs, self.xs.pop()]",
        "d = {0: 1}; e = {**d, 1: d.pop(0)}; self.out = sorted(e)",
    ],
)
def test_a_copy_that_cannot_be_noticed_is_accepted(body: str) -> None:
    assert_as_python([body])


def test_a_default_that_all_keys_would_share_is_refused() -> None:
    one = [1]
    with pytest.raises(AnnotationError, match="share one object"):
        family_of(defaultdict(lambda: one))
