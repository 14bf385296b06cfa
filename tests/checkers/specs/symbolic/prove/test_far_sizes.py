"""Steps that break an invariant only in a far size, or by a temporary value, are never proved."""

from __future__ import annotations

import contextlib
from collections.abc import Mapping
from pathlib import Path
from runpy import run_path
from textwrap import indent
from typing import Any

import pytest

from quorate.checkers.specs.symbolic.prove.generalizing import SizeDependentSpec, generalize_sizes
from quorate.checkers.specs.symbolic.prove.values import NotFirstOrder
from quorate.language import Instance, instantiate
from quorate.tests.checkers.specs.symbolic.prove.test_generated import kept

SOURCE = """
from typing import Annotated
from quorate.language import *
Term = Annotated[int, between(0, "{last}")]
class Far(Spec):
    nodes: Nodes = parameter(2, at_least={least})
    terms: int = parameter(2, at_least=1)
    t: Term = 0
    seen: Set[Term] = empty()
    flags: Map[Term, bool] = each(False)
    bad: bool = False
    @invariant
    def ok(self) -> bool:
        return not self.bad
    @action
    def go(self, u: Term) -> None:
        self.seen.add(u)
{body}
"""


def is_proved(folder: Path, body: str, last: str = "terms", least: int = 2) -> bool:
    file = folder / "far.py"
    file.write_text(SOURCE.format(body=indent(body, " " * 8), last=last, least=least), "utf-8")
    spec = run_path(str(file), run_name=__name__)["Far"]

    def build(sizes: Mapping[str, Any]) -> Instance:
        return instantiate(spec, sizes)

    with contextlib.suppress(SizeDependentSpec, NotFirstOrder):
        return kept(generalize_sizes(build({}), build)) == ["ok"]
    return False


@pytest.mark.slow
@pytest.mark.parametrize(
    "body",
    [
        "self.bad = self.terms > 200",
        "self.bad = len(self.flags) > 200",
        "self.bad = len(self.nodes) == 3 * 3",
        "self.bad = len(self.nodes) == 5 and self.terms == 7",
        "self.bad = u > min(self.terms, 500)",
        "x = u + 1\nself.bad = x > self.terms",
        "x = u - 1\nself.bad = x < 0",
        "x: Term | None = u + 1\nself.bad = x > self.terms",
        "x = len(self.seen)\nself.bad = x > self.terms",
        "x = -1\nif u == 0:\n x = u\nself.bad = True",
        "x = {y + 1 for y in self.seen}\nself.bad = any(y > self.terms for y in x)",
    ],
)
def test_a_step_that_may_break_it_is_not_proved(tmp_path: Path, body: str) -> None:
    assert not is_proved(tmp_path, body)


def test_a_bound_that_only_looks_linear_is_not_lifted(tmp_path: Path) -> None:
    assert not is_proved(tmp_path, "self.bad = u > self.terms", last="terms + terms // 200")


def test_nodes_that_may_be_none_are_not_lifted(tmp_path: Path) -> None:
    assert not is_proved(tmp_path, "self.bad = all(n != n for n in self.nodes)", least=0)


@pytest.mark.parametrize(
    "body",
    [
        "self.bad = u >= self.terms + 1 or len(self.nodes) < 2",
        "within(u < self.terms)\nself.bad = u == self.terms",
        "x = self.t + 1\nrequire(x > u)\nself.t = x\nself.bad = self.t <= u",
    ],
)
def test_a_step_that_keeps_it_in_every_size_is_proved(tmp_path: Path, body: str) -> None:
    assert is_proved(tmp_path, body)
