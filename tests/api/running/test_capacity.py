"""Every command gives collections without bounds the room that they need."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

SPEC = """
from typing import Annotated
from quorate.language import *
from quorate.harness.direct import DirectAdapter

@record
class Job:
    number: int

class Queue(Spec):
    most: int = parameter(6)
    jobs: list[Job] = []
    last: int | None = None

    @action
    def put(self, number: int) -> None:
        size = len(self.jobs)
        require(number == size and number < self.most)
        self.jobs.append(Job(number))
        self.last = -number

    @invariant
    def short(self) -> bool:
        return len(self.jobs) < 7

class Counter(Spec):
    count: int = 0
    phase: int = 0

    @action
    def tick(self) -> None:
        self.count += 1
        self.phase = self.count % 3

class Code:
    def __init__(self):
        self.jobs = []

    def put(self, number):
        if number != len(self.jobs):
            raise ValueError
        self.jobs.append(Job(number))

ADAPTER = DirectAdapter(Code)
"""


@pytest.fixture
def model(quorate) -> str:
    Path("jobs.py").write_text(SPEC, encoding="utf-8")
    return "jobs.py:Queue"


@pytest.mark.slow
def test_proposed_bounds_can_be_pasted(quorate, model) -> None:
    found = quorate("check", model, "--json", "-").json
    assert found["proposed_bounds"] == {
        "jobs": "Annotated[list[Job], at_most(6)]",
        "last": "Annotated[int, between(-5, 0)] | None",
        "Job.number": "Annotated[int, between(0, 5)]",
    }
    shown = quorate("check", model, "-v").out
    assert "  jobs: Annotated[list[Job], at_most(6)]\n" in shown
    assert "from quorate.language" in shown
    text = SPEC
    for name, annotation in found["proposed_bounds"].items():
        field = name.removeprefix("Job.")
        text = re.sub(rf"  {field}: [^=\n]*", f"  {field}: {annotation} ", text)
    Path("bounded.py").write_text(text, encoding="utf-8")
    again = quorate("check", "bounded.py:Queue", "--json", "-").json
    assert (again["verdict"], again["distinct_states"], again["proposed_bounds"]) == (
        "holds",
        7,
        {},
    )


@pytest.mark.slow
def test_a_counter_that_keeps_growing_is_named(quorate, model) -> None:
    ran = quorate("check", "jobs.py:Counter", "--max-states", 100)
    assert ran.status == 3
    assert "still growing: count;" in ran.out


@pytest.mark.slow
def test_a_saved_trace_is_replayed(quorate, model) -> None:
    (found,) = quorate("check", model, "--set", "most=7", "--json", "-").json["violations"]
    ran = quorate("replay", found["trace"], "--against", "jobs.py:ADAPTER", "--json", "-")
    assert ran.json["traces"][0]["outcome"] == "reproduced"


def test_an_implementation_is_driven(quorate, model) -> None:
    assert quorate("conform", model, "--against", "jobs.py:ADAPTER").status == 0


@pytest.mark.slow
@pytest.mark.parametrize(("events", "status"), [(2000, 0), (2001, 1)])
def test_a_long_log_is_validated(quorate, model, events: int, status: int) -> None:
    lines = [{"event": "put"} for _ in range(events)]
    lines[5]["global"] = {"jobs": [{"number": number} for number in range(6)]}
    Path("log").write_text("\n".join(map(json.dumps, lines)), encoding="utf-8")
    spec = Path("jobs.py")
    spec.write_text(spec.read_text().replace("len(self.jobs) < 7", "len(self.jobs) < 7000"))
    assert quorate("validate", "log", "--model", model, "--set", "most=2000").status == status


def test_an_export_has_room_and_tells_the_width_of_ints(quorate, model) -> None:
    ran = quorate("export", model, "--to", "tla", "--out", "tla")
    assert "32 bits" in ran.err
    assert "ShortSeq(Job, 8)" in Path("tla/Queue.tla").read_text(encoding="utf-8")
