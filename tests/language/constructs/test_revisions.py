"""Names that outlive a loop or branch, and other idioms of control flow, mean what Python says."""

from __future__ import annotations

import pytest

from quorate.language import Instance, SpecErrors
from quorate.tests.generated import plain_lists
from quorate.tests.generated.plain_lists import assert_as_python, first_steps, instance
from quorate.tests.generated.sources import instance_of

BODIES = [
    "for x in self.xs[i:]:\n if x > 1: break\nself.out = [x]",
    "x = 7\nfor k, x in enumerate(self.xs[i:]): pass\nself.out = [x]",
    "t = 0\nfor x in self.xs[i:]:\n self.out.append(t)\n for t in range(3): pass\nself.xs = [t]",
    "for i in range(i): pass\nself.out = [i]",
    "if i > 0: y = 1\nelif i < 0: y = 2\nself.out = [y]",
    "if i > 0: y = [1]\nif i: y.append(2); self.out = y",
    "if i > 0: y = 1\nif y is None: self.out = [1]",
    "if i > 0: y = 1\nz = y",
    "if i > 0: y = 1\ndef f(): return y\nself.out = [y if i > 2 else 0, f()]",
    "for k, x in enumerate(self.xs):\n if k > i: self.out.append(last)\n last = x",
    "while len(self.xs) > max(i, 0): y = self.xs.pop()\nself.out = [y]",
    "getattr(self, 'xs').append(1); setattr(self, 'out', [getattr(self, 'xs')[i]])",
    "self.out = [a - b for a, b in itertools.zip_longest(self.xs[i:], self.dq, fillvalue=i)]",
    "self.out = [a or 9 for a, b in itertools.zip_longest(self.xs[i:], self.dq)]",
    "g = (self.xs[k] for k in range(9))\nif any(x == i for x in g): self.out = [1]",
    "i > 0 and self.xs.append(1); i or self.xs.pop()",
    "[self.out.append(i) for i in self.xs[i:] if i]; self.out.append(i)",
    "for q in (self.xs, self.out, self.xs): q.append(len(self.xs))",
]


@pytest.mark.parametrize("body", BODIES)
def test_a_step_does_what_plain_python_does(body: str) -> None:
    assert_as_python([body])


@pytest.mark.parametrize(
    "body",
    [
        "self.out = [choose(self.rows).pop()]",
        "choose([r for r in self.rows if len(r) > i]).append(i)",
        "choose([self.xs, self.out]).append(i)",
        "q = choose([self.xs, self.out]); q.pop()",
    ],
)
def test_a_chosen_collection_changes_in_place(body: str) -> None:
    made = instance([body])
    assert set(first_steps(made.evaluator())) == set(first_steps(made.reference()))


@pytest.mark.parametrize(
    ("body", "reason"),
    [
        ("for x in self.ss: pass\nself.out = [x]", "order"),
        ("if i: y = self.xs[0] or None\nself.out = [y or 1]", "`y = None`"),
        ("g = (x for x in self.xs)\nself.xs.pop()\nself.out = list(g)", "used up"),
        ("if i: y = 1\ntry: self.out = [y]\nexcept UnboundLocalError: pass", "hide"),
    ],
)
def test_an_inexact_form_is_refused(body: str, reason: str) -> None:
    with pytest.raises(SpecErrors, match=reason):
        instance([body])


def with_cache(value: str, step: str) -> Instance:
    action = plain_lists.ACTION.format("", f"        {step}")
    return instance_of(f"{plain_lists.HEAD}{action}@functools.cache\ndef f(k): return {value}\n", 1)


def test_a_cache_is_accepted_where_it_cannot_show() -> None:
    made = with_cache("6 // k", "self.out = [f(i)]")
    assert first_steps(made.evaluator()) == plain_lists.plain_outcomes(made)
    for value, step in ("[k]", "x = f(i)"), ("choose([k])", "x = f(i)"), ("1", "x = f(self.xs)"):
        with pytest.raises(SpecErrors, match="remove the decorator"):
            with_cache(value, step)
