"""Plain attributes that `--set` makes parameters, and an `init` without `@start`."""

from __future__ import annotations

from pathlib import Path

import pytest

from quorate.api.catalog.registry import find
from quorate.api.running.instances import build
from quorate.language import Instance, SpecErrors
from quorate.support.errors import UsageError
from quorate.tests.cli.conftest import Quorate

SPEC = """
from enum import Enum
from quorate.language import *
Mode = Enum("Mode", "A B")
K = 2
class Jar(Spec):
    {}
    n: int = 0
    @action
    def add(self):
        require(self.n < self.top)
        self.n += 1
    @invariant
    def small(self):
        return self.n < 4
"""


def jar(folder: Path, lines: str, below: str = "") -> str:
    (folder / "jar.py").write_text(SPEC.format(lines.replace("\n", "\n    ")) + below)
    return f"{folder / 'jar.py'}:Jar"


def initial(instance: Instance) -> dict[str, object]:
    (state,) = instance.reference().initial_states()
    assert [state] == list(instance.evaluator().initial_states())
    return dict(zip((one.name for one in instance.ir.variables), state, strict=True))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("lines", "value"),
    [
        ("x: int = 1\ntop: int = x * K", 3),
        ("x = 1\ny = [0] * x\ntop: int = len(y) * 2", 3),
        ("x = 1\np = parameter(2)\ntop: int = x * p", 3),
        ("x: bool = True\ntop: int = 2 if x else 6", False),
        ("x = Mode.A\ntop: int = 2 if x is Mode.A else 6", "b"),
    ],
)
def test_computed_values_follow(tmp_path: Path, lines: str, value: int | str) -> None:
    model = find(jar(tmp_path, lines))
    assert initial(build(model, {"x": value}, ())) == {"top": 6, "n": 0}
    if "parameter" not in lines:
        assert initial(build(model, {"x": value, "top": 1}, ())) == {"n": 0}
    plain = initial(build(model, {}, ()))
    assert (plain["top"], "x" in plain) == (2, lines.startswith("x:"))


@pytest.mark.parametrize(
    ("lines", "below", "message"),
    [
        ("x = 1\n@action\ndef up(self): self.x += 1", "", "is a variable"),
        ("x: int\ndef __init__(self): self.x = 1", "", "is a variable"),
        ("x: int\ndef init(self): self.x = 1", "", "is a variable"),
        ("x = 'a'", "", "not a plain int"),
        ("x = 1", "Y = Jar.x", "reads `Jar.x`"),
        ("x = 1\ny = x * K", "K = 3", "K is assigned again"),
        ("x = 1\ndef f(self, y=x): return y", "", "can use x here"),
    ],
)
def test_refusals(tmp_path: Path, lines: str, below: str, message: str) -> None:
    with pytest.raises(UsageError, match=message):
        build(find(jar(tmp_path, f"top = 2\n{lines}", below)), {"x": 2}, ())


@pytest.mark.slow
def test_a_trace_keeps_the_value(tmp_path: Path, quorate: Quorate) -> None:
    assert quorate("check", jar(tmp_path, "top: int = 2"), "--set", "top=4").status == 1
    (trace,) = Path("quorate-traces").rglob("*.json")
    replayed = quorate("replay", trace)
    assert (replayed.status, replayed.err) == (0, "")


def test_init_starts(tmp_path: Path) -> None:
    model = find(jar(tmp_path, "top: int\ny = 0\ndef init(self): self.top = self.y = 3"))
    assert initial(build(model, {}, ())) == {"top": 3, "y": 3, "n": 0}


def test_an_init_that_a_step_calls_is_a_helper(tmp_path: Path) -> None:
    lines = "top: int\ndef init(self): self.top = 3\n@action\ndef reset(self): self.init()"
    with pytest.raises(SpecErrors, match="top has no initial value"):
        build(find(jar(tmp_path, lines)), {}, ())
