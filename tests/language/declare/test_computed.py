"""Initial values in the class body follow the parameters that they read."""

from __future__ import annotations

from pathlib import Path

import pytest

from quorate.checkers.specs.symbolic.prove.generalizing import SizeDependentSpec, generalize_sizes
from quorate.language import Instance, SpecErrors
from quorate.language.declare.computed import advice_at
from quorate.language.ir.verifier import verify
from quorate.support.errors import UsageError
from quorate.tests.generated.sources import instance_of

SOURCE = """from quorate.language import *
class Generated(Spec):
 nodes: Nodes = parameter(3)
 size: int = parameter(2); broken: bool = flaw("wrong")
 {}
 @action
 def go(self): self.lose_volatile()
"""


def instance(line: str) -> Instance:
    return instance_of(SOURCE.format(line), 2)


@pytest.mark.parametrize(
    ("kind", "value"),
    [
        ("int", "size"),
        ("int", "1 if broken else 9 - size * len(nodes)"),
        ("list[int]", "[0] * size"),
        ("dict[int, list[int]]", "{k: [k] for k in range(size + 1)}"),
        ("dict[Node, list[int]]", "{n: [] for n in nodes}"),
        ("dict[Node, int]", "dict.fromkeys(nodes, size)"),
        ("list[str]", "[f'p{k}' for k in range(size)]"),
        ("set[Node]", "set(nodes)"),
    ],
)
def test_a_value_is_computed_for_each_instance(kind: str, value: str) -> None:
    made = instance(f"x: {kind} = {value}; y: {kind} = volatile(x)")
    assert not verify(made.ir)
    assert made.evaluator().initial_states() == made.reference().initial_states()
    live = made.spec(nodes=4, size=5)
    assert live.x == live.y == eval(value, dict(vars(live)))


@pytest.mark.parametrize(
    ("line", "advice"),
    [
        ("x: Node = min(nodes)", r"self.x = min\(self.nodes\)"),
        ("x: dict[Node, int] = {n: k for k, n in enumerate(nodes)}", "tells nodes apart"),
        ("x: list[list[int]] = [[0]] * size", "several places"),
        ("FIRST = min(nodes)", r"return min\(self.nodes\)"),
        ("more: int = parameter(size + 1)", "@assume"),
        ("x: list[int] = [0] * size; x[0] = 1", "each name once"),
        ("def f(self, k=size + 1): pass", "self.size"),
        ("x: int = 1 // (len(nodes) - 2)", "ZeroDivisionError"),
    ],
)
def test_other_uses_are_refused(line: str, advice: str) -> None:
    with pytest.raises((SpecErrors, UsageError), match=advice):
        instance(line)


def test_a_name_that_python_hides_from_a_comprehension_gets_advice(tmp_path: Path) -> None:
    path = tmp_path / "spec.py"
    path.write_text(SOURCE.format("x: dict[Node, int] = {n: size for n in nodes}"))
    assert "self.x = {n: self.size for n in self.nodes}" in advice_at(str(path), 5)


def test_a_folded_size_is_not_generalized() -> None:
    made = instance("x: bool = len(nodes) > 40")
    with pytest.raises(SizeDependentSpec, match="computed from nodes"):
        generalize_sizes(made, lambda _: made)
