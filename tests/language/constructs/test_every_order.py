"""A loop over a set ends as it does in all orders, or in an error if they differ."""

from __future__ import annotations

import random

import pytest

from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.symbolic.bmc import search
from quorate.language import SpecErrors
from quorate.language.symmetry.order_dependence import dependences
from quorate.tests.depth import by_depth, quick_cases
from quorate.tests.generated.orders import assert_as_every_order, order_body, translated
from quorate.tests.generated.plain_lists import instance

EACH = "for x in ANY(self.ss):\n "
LOOPS = [
    EACH + "require(x > 1); self.xs[x % 4] = 6 // (x - i)",
    EACH + "require(self.xs[x + 2] > 0); self.out = [1]",
    EACH + "self.rows[0].pop(); require(x > i)",
    # Forward and backward agree.
    "p = a = 0\n" + EACH + "a += abs(p - x) == i + 5 and p > 0; p = x\nself.out = [a]",
    "a = 0\n" + EACH + "a |= x; assert a != i + 8\nself.out = [a]",
    "g = {}\n" + EACH + "g.setdefault(x % 2, []).append(x)\nself.out = [sum(g[0][:i])]",
    "d = {0: 1}\n" + EACH + "d[x] = min(len(d), i)\nself.out = [d[1]]",
    "t = [x % 2 for x in ANY(self.ss) if x > i]; self.out = [t[0], t[-1]]",
    "while self.ss:\n x = POP(self.ss)\n if x > i: self.out.append(x)",
    "s = set(self.ss); t = []\nwhile s: t.append(POP(s))\nself.out = [sum(t[:i])]",
    "s = list(self.ss)\nwhile s:\n x = POP(s); self.xs[0] += 1\n if x == i: s.append(0)",
    "s = list(self.ss)\nwhile len(s) > max(i, 0): POP(s)\nself.out = sorted(s)",
    EACH + "if x > i: self.out.append(x)",
    EACH + "self.xs[x % 4] = max(self.xs[x % 4], self.xs[i])",
    EACH + "if x > i: self.xs[0] ^= x",
    EACH + "require(x > i); assert x != 8",
    "c = [0, 0]\n" + EACH + "c[x % 2] += 1\nself.out = c",
    "h = []\n" + EACH + "heapq.heappush(h, x)\nself.out = [h[i]]",
    "t = []\n" + EACH + "if x % i not in t: t.append(x % i)\nself.out = sorted(t)",
    "t = []\n" + EACH + "if len(t) < i: t.append(x)\nself.out = sorted(t)",
    "b = w = -1\n" + EACH + "if x % i > b: b, w = x % i, x\nself.out = [w]",
    "a = 0\n" + EACH + "a += x\n if a > i * 3: return\nself.out = [a]",
    "a = 0\nfor x in set(range(12)):\n if x < i: a ^= x\nself.out = [a]",
    "g = defaultdict(list)\n" + EACH + "g[x % 2].append(x)\nfor k in g: self.xs[k] = len(g[k])",
    (
        "d = {0: 0}; q = deque([0])\nwhile q:\n n = q.popleft()\n"
        " for m in ANY({(n + 1) % 4, (n + i) % 4}):\n"
        "  if m not in d: d[m] = d[n] + 1; q.append(m)\nself.out = [d[3]]"
    ),
    (
        "seen = set()\ndef find(n) -> bool:\n if n == i: return True\n seen.add(n)\n"
        " for m in ANY({(n + 1) % 4, (n + 2) % 4}):\n  if m not in seen and find(m): return True\n"
        " return False\nself.out = [int(find(0))]"
    ),
]


@pytest.mark.slow
@pytest.mark.parametrize("body", LOOPS)
def test_a_loop_ends_as_all_its_orders_do(body: str) -> None:
    assert_as_every_order([body])


KEEPS_THE_ORDER = 84
"""The one seed whose loop is refused: it appends to a variable in the order of a set."""


@quick_cases("1")
@pytest.mark.parametrize("seed", sorted(set(range(by_depth(15, 200))) - {KEEPS_THE_ORDER}))
def test_no_generated_loop_hides_an_order(seed: int) -> None:
    assert_as_every_order([order_body(random.Random(seed).randrange)], exact=False)


@pytest.mark.slow
def test_the_generated_loop_that_keeps_the_order_is_refused() -> None:
    with pytest.raises(SpecErrors, match=r"self\.out may depend on the order") as refusal:
        translated([order_body(random.Random(KEEPS_THE_ORDER).randrange)])
    assert [one.code.value for one in refusal.value.diagnostics] == ["Q204"]


@pytest.mark.parametrize("rest", ["self.out.append(x)", "self.xs[0] -= choose([x, self.xs[0]])"])
def test_a_loop_that_keeps_the_order_or_cannot_be_tried_is_refused(rest: str) -> None:
    with pytest.raises(SpecErrors, match="Q204"):
        translated([EACH + rest])


@pytest.mark.parametrize(
    ("body", "message"),
    [
        ("for x in {1, 2}: require(x > 1); self.xs[x] = 6 // (x - 2)", "dict: division by zero"),
        ("for x in {1, 8}: require(x < 8); self.xs[x] = 6 // (x - 1)", "division by zero"),
        ("for x in {1, 2}: self.xs[x] = 6 // choose(range(x - 1))", "dict: division by zero"),
        ("for x in {1, 2}: self.xs[0] = x - self.xs[0]", "depends on the order"),
        ("for x in set(range(8)): self.xs[0] ^= x", "too many"),
    ],
)
@pytest.mark.usefixtures("cpython_may_differ")  # It takes one order of a set.
def test_engines_report_the_error(body: str, message: str) -> None:
    made = translated([body])
    results = [explore(made, once=True)]
    results += [] if message == "too many" else [search(made, max_depth=2)]
    for result in results:
        assert result.verdict is Verdict.ERROR
        assert message in result.violations[0].message


def test_trials_add_no_obstacle_to_symmetry() -> None:
    body = "for n in set(self.nodes): self.xs[0] = int(self.xs[0] == 0)"
    found = dependences(instance([body], 3).ir)
    assert len(found) == 1  # the loop itself
