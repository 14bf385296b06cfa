"""Proofs about assertions and bare ints. The explorer, which would notice a wrong one, is off."""

from __future__ import annotations

import runpy
from functools import partial
from pathlib import Path
from textwrap import indent

import pytest

from quorate.checkers.result import CheckResult, PropertyVerdict, Verdict
from quorate.checkers.specs.symbolic.prove import engine
from quorate.checkers.specs.symbolic.prove.evidence import VacuityCheck
from quorate.language import UsageError, instantiate
from quorate.tests.depth import when_deep

SOURCE = """
from quorate.language import *
class Generated(Spec):
    nodes: Nodes
    clock: int = 0
    stamp: dict[Node, int] = each(0)
    used: set[int] = set()
    def older(self, n):
        assert self.stamp[n] < self.clock
        return True
    @action
    def go(self, n: Node):
        require(self.clock < 3)
        self.clock += 1
        self.stamp[n] = self.clock
        self.used.add(self.clock)
{}
    @invariant
    def ok(self):
        assert all(x <= self.clock for x in self.used)
        for n in self.nodes:
            assert 0 <= self.stamp[n] <= self.clock
"""


def proof(folder: Path, body: str) -> CheckResult:
    path = folder / f"plain{len(list(folder.iterdir()))}.py"
    path.write_text(SOURCE.format(indent(body, " " * 8)))
    build = partial(instantiate, runpy.run_path(str(path))["Generated"])
    return engine.prove(build({"nodes": 1}), build, properties=["ok"])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("template", "right", "wrong"),
    [
        ("assert (-2 * self.clock + 1) // 2 == {} - self.clock\nrequire(self.clock > 5)", "0", "1"),
        ("if self.clock + {} in self.used: raise ValueError", "1", "-1"),
        ("for m in self.nodes:\n if m != n: assert self.stamp[m] < {}", "self.clock", "1"),
        (
            "for m in self.nodes:\n if choose((True, False)): self.stamp[m] = self.clock + {}",
            "0",
            "1",
        ),
        (
            (
                "odd = set()\nfor m in self.nodes:\n if choose({}): odd.add(m)\n"
                "assert not odd or all(m in odd for m in self.nodes)"
            ),
            "(True,)",
            "(True, False)",
        ),
        (
            (
                "for m in self.nodes:\n require(self.stamp[m] >= {})\n"
                "assert all(self.stamp[m] > 0 for m in self.nodes)"
            ),
            "1",
            "0",
        ),
        ("for m in self.nodes:\n k = choose({})\n assert k == n", "{n}", "self.nodes"),
        *when_deep(
            ("self.clock = max(self.clock {} 1, 0)", "+", "-"),
            ("require(all(m {} n or self.older(m) for m in self.nodes))", "==", "!="),
        ),
    ],
)
def test_only_the_true_claim_is_proved(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, template: str, right: str, wrong: str
) -> None:
    monkeypatch.setattr(engine, "second_opinion", lambda *_: ())
    monkeypatch.setattr(engine, "evidence", lambda *_: VacuityCheck(depth=1))
    monkeypatch.setattr(engine.SmallCounterexampleFinder, "find", lambda *_: None)
    assert proof(tmp_path, template.format(right)).verdict is Verdict.HOLDS
    assert proof(tmp_path, template.format(wrong)).verdict is Verdict.INCONCLUSIVE


@pytest.mark.slow
def test_an_assertion_that_fails_in_a_larger_instance_has_a_trace(tmp_path: Path) -> None:
    result = proof(tmp_path, "assert all(m == n for m in self.nodes)")
    assert result.properties["assertions"] is PropertyVerdict.VIOLATED
    assert result.violations[0].trace is not None


@pytest.mark.parametrize(
    "body",
    [
        "assert self.clock // -2 < 0",
        "seen = False\nfor m in self.nodes:\n assert not seen\n seen = True",
        "while self.clock < 2: self.clock += 1",
    ],
)
def test_a_claim_outside_the_logic_is_refused(tmp_path: Path, body: str) -> None:
    with pytest.raises(UsageError, match="cannot be proved"):
        proof(tmp_path, body)


def test_a_parameter_beside_tagged_tuples_is_no_internal_error(tmp_path: Path) -> None:
    path = tmp_path / "tagged.py"
    tagged = "    last: tuple[int] | tuple[Node, int] = (0,)"
    path.write_text(SOURCE.format(f"        self.last = (n, 1)\n{tagged}"))
    build = partial(instantiate, runpy.run_path(str(path))["Generated"])
    with pytest.raises(UsageError, match="cannot be proved"):
        engine.prove(build({"nodes": 1}), build, properties=["ok"])
