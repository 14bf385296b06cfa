"""Flags, OrderedDicts, tagged tuples, floats and dict records in logs, traces and adapters."""

from __future__ import annotations

import json
import math
from pathlib import Path

import pytest

from quorate.tests.cli.conftest import Quorate
from quorate.tests.cli.specs import write
from quorate.tests.depth import quick_cases

SPEC = """
import math
from collections import OrderedDict
from enum import Flag
from typing import TypedDict
from quorate.language import *
Mode = Flag("Mode", "R W")
Job = TypedDict("Job", {"k": str, "n": int})
class Kinds(Spec):
    mode: Mode = Mode(0)
    cache: OrderedDict[str, int] = OrderedDict(a=1)
    sent: set[tuple[str, int, str] | tuple[str]] = set()
    costs: list[float] = [math.inf]
    job: Job | None = None
    rows: list[dict] = []
    @action
    def go(self, mode: Mode) -> None:
        require(not self.mode and len(mode) == 2)
        self.mode = mode
        self.cache["b"] = 2
        self.cache.move_to_end("a")
        self.sent |= {("put", 1, "a"), ("get",)}
        self.costs.append(2)
        self.job = {"k": "a", "n": 1}
        self.rows.append({"id": 1, "by": "a"})
"""
CLAIM = "    @invariant\n    def idle(self) -> bool:\n        return not self.mode\n"
ADAPTER = """
from collections import OrderedDict
from math import inf
from quorate.harness import Control
class Adapter:
    control = Control.IN_PROCESS
    def start(self, parameters, flaws):
        self.state = dict(cache=OrderedDict(a=1), sent=set(), costs=[inf], job=None, rows=[])
        return self
    def apply(self, label, before, after):
        Mode = type(before["mode"])
        self.state = dict(
            mode=Mode.R | Mode.W, cache=OrderedDict(b=2, a=1), sent={("put", 1, "a"), ("get",)},
            costs=[inf, 2.0], job={"n": 1, "k": "a"}, rows=[{"by": "a", "id": 1}],
        ) | dict(%s)
    def project(self):
        return self.state
    def close(self):
        pass
"""
LOGGED = {
    "mode": (["R|W", "W|R", 3, ["R", "W"]], ["R", 0, []]),
    "cache": ([{"b": 2, "a": 1}, [["b", 2], ["a", 1]]], [{"a": 1, "b": 2}]),
    "sent": ([[["get"], ["put", 1, "a"]], {"adds": [["get"]]}], [[["get"], ["put", 2, "a"]]]),
    "costs": ([[math.inf, 2], ["inf", 2.0], ["Infinity", 2]], [[2, "inf"]]),
    "job": ([{"k": "a", "n": 1}, {"n": 1}], [{"n": 2}, None]),
    "rows": ([[{"by": "a", "id": 1}]], [[{"by": "a", "id": 2}]]),
}
"""For each variable, spellings of its value after the step, and of other values."""


def validated(quorate: Quorate, state: object) -> int:
    write(Path(), "kinds.py", SPEC)
    write(Path(), "log.ndjson", json.dumps({"event": "go", "global": state}))
    return quorate("validate", "log.ndjson", "--model", "kinds.py").status


@quick_cases("rows")
@pytest.mark.parametrize("name", LOGGED)
def test_a_log_is_valid_only_with_the_right_value(quorate: Quorate, name: str) -> None:
    right, wrong = LOGGED[name]
    statuses = [validated(quorate, {name: value}) for value in (*right, *wrong)]
    assert statuses == [0] * len(right) + [1] * len(wrong)


@pytest.mark.slow
def test_a_trace_is_replayed_on_code_and_is_a_log(quorate: Quorate) -> None:
    write(Path(), "claimed.py", SPEC + CLAIM)
    ran = quorate("check", "claimed.py", "--workers", "1", "--trace-dir", "found")
    assert ran.status == 1, ran.err
    (trace,) = Path("found").rglob("*.itf.json")
    mistakes = (
        "", "mode=Mode.R", "cache=OrderedDict(a=1, b=2)", "sent={('get',)}", "costs=[2, inf]",
        "job={'k': 'a', 'n': 2}", "rows=[{'by': 'a', 'id': 2}]",
    )  # fmt: skip
    for at, mistake in enumerate(mistakes):
        write(Path(), f"kinds_code{at}.py", ADAPTER % mistake)
        ran = quorate("replay", trace, "--against", f"kinds_code{at}:Adapter")
        assert ran.status == bool(mistake), ran.out + ran.err
        assert mistake.partition("=")[0] in ran.out
    last = json.loads(trace.read_text())["states"][-1]
    assert validated(quorate, {name: last[name] for name in LOGGED}) == 0


OWN_CLASSES = """
from enum import Enum
from quorate.language import *
class Light(Enum):
    RED = 1
    GREEN = 2
class Counter:
    def __init__(self, name: str):
        self.name, self.count = name, 0
    def tick(self) -> None:
        self.count += 1
class Own(Spec):
    light: Light | bool = Light.RED
    counters: list[Counter] = [Counter("a")]
    @action
    def go(self, light: Light | bool) -> None:
        require(light != self.light and self.counters[0].count < 2)
        self.light = light
        self.counters[0].tick()
    @invariant
    def early(self) -> bool:
        late = self.counters[0].count == 2 and isinstance(self.light, Light)
        return not (late and self.light.name == "GREEN")
"""


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["explore", "python", "bmc", "stateful", "swarm"])
def test_plain_classes_and_members_of_unions_reach_every_tool(quorate: Quorate, engine) -> None:
    write(Path(), "own.py", OWN_CLASSES)
    ran = quorate(
        "check", "own.py", "--engine", engine, "--confirm", "all", "--trace-dir", "found", "-v"
    )
    assert (ran.status, "not compiled" in ran.out + ran.err) == (1, False), ran.err
    assert "Counter(name='a', count=0)" in ran.out
    (trace,) = Path("found").rglob("*.itf.json")
    assert quorate("replay", trace).status == 0
    if engine == "explore":
        assert quorate("export", "own.py", "--to", "tla").status == 0
        assert quorate("export", trace, "--to", "tlc", "--model", "own.py").status == 0
        for light, status in ("GREEN", 0), ("RED", 1):
            state = {"light": light, "counters": [{"name": "a", "count": 1}]}
            write(Path(), "log.ndjson", json.dumps({"event": "go", "global": state}))
            assert quorate("validate", "log.ndjson", "--model", "own.py").status == status
