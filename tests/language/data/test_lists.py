"""Operations on lists and sets give what CPython gives with plain built-in values."""

from __future__ import annotations

import os
import random

import pytest

from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import explore
from quorate.language import SpecErrors
from quorate.language.symmetry.order_dependence import dependences
from quorate.tests.depth import by_depth
from quorate.tests.generated.plain_lists import (
    CHANGES,
    SHARING,
    VALUES,
    assert_as_python,
    first_steps,
    instance,
    sharing_body,
)


@pytest.mark.parametrize("value", VALUES)
def test_a_value_is_that_of_plain_python(value: str) -> None:
    assert_as_python([f"self.out = {value}"])


@pytest.mark.slow
@pytest.mark.parametrize("change", CHANGES)
def test_a_change_is_the_same_in_the_state_in_a_local_and_by_a_second_name(change: str) -> None:
    name = change.split("$")[1][:2]
    shown = "sorted(t)" if name == "ss" else "list(t)"
    through = f"{change.replace(f'${name}', 't')}; self.out += {shown}"
    forms = [f"t = self.{name}.copy(); {through}", f"t = self.{name}; {through}"]
    assert_as_python([change.replace("$", "self."), *forms])


@pytest.mark.slow
@pytest.mark.parametrize("body", SHARING)
def test_locals_and_loops_do_what_plain_python_does(body: str) -> None:
    assert_as_python([body])


@pytest.mark.slow
def test_generated_sharing_is_followed_or_refused() -> None:
    followed = 0
    tried = int(os.environ.get("QUORATE_SPECS", by_depth(12, 120)))
    for seed in range(tried):
        try:
            made = instance([sharing_body(random.Random(seed).randrange)])
        except SpecErrors:
            continue
        assert first_steps(made.evaluator()) == first_steps(made.reference()), seed
        followed += 1
    assert followed >= tried // 4


TIES = [
    "self.out = [max(self.votes, key=lambda v: v.term).who]",
    "self.out = [v.who for v in sorted(self.votes, key=lambda v: v.term)]",
    "self.out = [next(v.who for v in self.votes if v.term == 2)]",
    "for v in self.votes:\n if v.term == 2:\n  self.out = [v.who]\n  break",
    "for v in self.votes:\n self.ss.discard(v.who)\n if v.term == 2: self.out = [v.who]",
]


def test_a_tie_in_a_set_is_an_error_with_advice() -> None:
    reference = instance(TIES).reference()
    (start,) = reference.initial_states()
    assert all("a set has no first" in step.target.message for step in reference.successors(start))
    result = explore(instance(TIES[:1]), workers=1)
    assert result.verdict is Verdict.ERROR
    assert "choose(" in result.violations[0].message


@pytest.mark.slow
@pytest.mark.parametrize(
    ("value", "symmetric"),
    [
        ("sorted(int(m == n) for m in self.nodes)", True),
        ("[len([m for m in self.nodes if m != n])]", True),
        ("[int(m == n) for m in self.nodes]", False),
        ("[k for k, m in enumerate(self.nodes) if m == n]", False),
    ],
)
def test_a_list_in_the_order_of_nodes_is_not_symmetric(value: str, symmetric: bool) -> None:
    made = instance([f"n = choose(self.nodes); self.out = {value}"], nodes=2)
    assert (not dependences(made.ir)) is symmetric
