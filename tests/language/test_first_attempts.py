"""First attempts compile unedited, and `check` lists all obstacles of a spec that does not."""

import shutil
import sys
from pathlib import Path

import pytest

from quorate import api
from quorate.benchmarks.first_attempts.__main__ import SPECS, checks_of, score_of
from quorate.cli.rendering.checks import _obstacles
from quorate.tests.depth import sample, when_deep

pytestmark = pytest.mark.slow

MANY = """\
from dataclasses import dataclass, astuple
from quorate.language import *
@dataclass(frozen=True)
class P:
    a: int
class Many(Spec):
    load: float = 0.5  # obstacle
    d: dict[int, int] = {}
    a: list[int] = []
    b: list[int] = []
    n: int = 0
    @action
    def one(self):
        require(self.n < 2)
        self.n += 1
        half = self.load / 2  # obstacle
        self.load = half
        self.d[self.n] = 1
        if astuple(P(1)):  # obstacle
            first = next(iter(self.d))  # obstacle
            self.a.append(first)
        for x in bytes(2):  # obstacle
            if x:
                break
            self.a.append(len(bytearray(1)))  # obstacle
        for k in self.d:  # obstacle
            self.a.append(k)
        self.b = self.a  # obstacle
    @action
    def two(self, i: int):  # obstacle
        v = self.d.get(i)
        require(v)
        self.d.popitem()  # obstacle
    @invariant
    def fine(self):
        if self.load > 1:
            return False
        return len(astuple(P(2))) == 1  # obstacle
"""


@pytest.fixture(autouse=True)
def _elsewhere(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def test_every_obstacle_is_listed_with_its_replacement():
    Path("many.py").write_text(MANY)
    result = api.check("many.py").evidence.result
    lines = [at for at, line in enumerate(MANY.splitlines(), 1) if line.endswith("# obstacle")]
    assert [found.place for found in result.compilation.obstacles] == [
        f"many.py:{n}" for n in lines
    ]
    shown = "\n".join(map(str, _obstacles(result)))
    assert all(
        f"{found}\n    instead: {found.advice}" in shown for found in result.compilation.obstacles
    )
    assert all(found.advice for found in result.compilation.obstacles)


@pytest.mark.parametrize(("seconds", "times"), [(0, 1), (1e9, 0)])
def test_a_long_search_lists_the_obstacles_while_it_runs(monkeypatch, seconds, times):
    monkeypatch.setattr("quorate.api.running.engines._LONG_SEARCH", seconds)
    monkeypatch.setattr("quorate.checkers.specs.cpython.search._CHECK_EVERY", 0)
    Path("many.py").write_text(MANY)
    told = []
    api.check("many.py", progress=told.append)
    assert str(told).count("to get it compiled") == times


def test_the_benchmark_tells_a_fallback_from_a_refusal(tmp_path):
    quorate = str(Path(sys.executable).with_name("quorate"))
    for text, is_accepted in (MANY, True), (MANY.replace("require(v)", "self.n = i"), False):
        (tmp_path / "many.py").write_text(text)
        score = score_of(tmp_path / "many.py", quorate, 600)
        assert (score.is_accepted, score.is_compiled) == (is_accepted, False)
        assert any("Q502" in cause or "Q302" in cause for cause in score.causes)


@pytest.mark.parametrize(
    ("name", "parameters", "states"),
    [
        ("viewstamped", {"max_view": 1}, 43_284),
        *when_deep(("stale_pods", {"hosts": 2, "max_events": 9}, 23_525)),
    ],
)
def test_compiled_code_finds_the_states_of_a_plain_search(name, parameters, states):
    spec = shutil.copy(SPECS / "three" / f"{name}.py", ".")
    result = api.check(spec, parameters=parameters, workers=1).evidence.result
    assert (result.engine, result.distinct_states) == ("explore", states)


@pytest.mark.parametrize("spec", sample(sorted(SPECS.glob("twelve/*.py")), 2), ids=lambda p: p.stem)
def test_both_engines_find_the_flaw_of_a_first_attempt(spec):
    *options, flaw = checks_of(spec)[-1]
    sizes = (option.split("=") for option in options if "=" in option)
    given = {"parameters": {name: int(size) for name, size in sizes}, "flaws": [flaw]}
    copy = shutil.copy(spec, ".")
    compiled = api.check(copy, workers=1, **given).evidence.result
    plain = api.check(copy, engine="python", **given).evidence.result
    assert compiled.engine == "explore"
    assert len(compiled.violations[0].trace) == len(plain.violations[0].trace)
