"""A limit of the engines never turns into a verdict on the spec."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace

import pytest

from quorate.checkers.specs import capacity
from quorate.checkers.specs.explorer import explore
from quorate.language.ir.capacity import Capacity, OutOfCapacity
from quorate.tests.generated.sources import instance_of

SPEC = """
from typing import Annotated, Literal, TypedDict
from quorate.language import *

class Slow(Spec):
    count: int = 0

    @action
    def run(self) -> None:
        goal = choose([1, 50])
        while self.count < goal:
            self.count += 1

    @action
    def finish(self) -> None:
        require(self.count == 50)

class Fast(Spec):
    count: int = 0

    @action
    def run(self) -> None:
        self.count = 50

    @refines(Slow)
    def slow(self) -> Slow:
        return Slow(count=self.count)

class Wide(Spec):
    balance: int = 2**21

    @action
    def take(self, amount: int) -> None:
        require(0 <= amount < self.balance and amount % 2**20 == 0)
        self.balance = amount

class Entry(TypedDict):
    term: Annotated[int, between(0, 1)]

class Entries(Spec):
    term: int = 0

    @action
    def step(self) -> None:
        entry = Entry(term=self.term)
        self.term = (entry["term"] + 1) % 4

    @invariant
    def early(self) -> bool:
        return Entry(term=self.term + 1)["term"] > 0

class Names(Spec):
    known: set[str] = set()

    @action
    def join(self, name: str, role: Literal["term"]) -> None:
        self.known.add(name)

    @action
    def leave(self, name: str) -> None:
        require(name in self.known)
        self.known.remove(name)

    @invariant
    def alone(self) -> bool:
        return len(self.known) < 2

class Few(Spec):
    nodes: Nodes = parameter(2)
    up: set[Node] = set()

    @action
    def boot(self, node: Node) -> None:
        assert len(self.nodes) < 40
        self.up.add(node)

    @invariant
    def known(self) -> bool:
        return all(node in self.nodes for node in self.up)

class Generated(Fast):
    nodes: Nodes
"""


@pytest.fixture(autouse=True)
def _specs(quorate) -> None:
    Path("limits.py").write_text(SPEC, encoding="utf-8")


@pytest.mark.parametrize("engine", ["explore", "stateful"])
def test_a_limit_in_the_abstract_spec_is_no_violation(quorate, engine: str) -> None:
    ran = quorate("check", "limits.py:Fast", "--engine", engine, "--json", "-")
    assert ran.status == 3
    assert "while_limit = 64" in ran.json["reason"]


@pytest.mark.parametrize(("events", "status"), [("run", 0), ("finish", 1), ("run finish", 3)])
def test_a_limit_does_not_make_a_log_invalid(quorate, events: str, status: int) -> None:
    lines = (f'{{"event": "{name}"}}\n' for name in events.split())
    Path("log").write_text("".join(lines), encoding="utf-8")
    assert quorate("validate", "log", "--model", "limits.py:Slow").status == status


@pytest.mark.parametrize("engine", ["explore", "stateful"])
def test_a_huge_range_of_a_parameter_is_not_tried(quorate, engine: str) -> None:
    ran = quorate("check", "limits.py:Wide", "--engine", engine, "--json", "-")
    assert ran.status == 3
    assert "the range of amount" in ran.json["reason"]


@pytest.mark.slow
@pytest.mark.parametrize("name", ["early", "deadlock"])
def test_a_local_typed_dict_keeps_to_its_bounds(quorate, name: str) -> None:
    ran = quorate("check", "limits.py:Entries", "--property", name, "--json", "-")
    assert ran.status == 2
    assert "Entry.term" in ran.json["reason"]


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["explore", "bmc", "induction"])
def test_the_strings_that_were_tried_are_listed(quorate, engine: str) -> None:
    found = quorate("check", "limits.py:Names", "--engine", engine, "--json", "-").json
    notes = [note for note in found["not_checked"] if "strings" in note]
    assert notes == ["join(name): strings other than 'term' were not tried"]


@pytest.mark.slow
def test_a_proof_does_not_skip_an_assertion_about_sizes(quorate) -> None:
    ran = quorate("check", "limits.py:Few", "--engine", "prove")
    assert ran.status == 2
    assert "how many elements a set has" in ran.err


def test_attempts_with_more_room_share_the_time_limit(monkeypatch) -> None:
    given = []
    monkeypatch.setattr(capacity, "time", SimpleNamespace(perf_counter=lambda: 40 * len(given)))

    @capacity.retries_with_capacity("explore")
    def engine(instance, time_limit):
        given.append(time_limit)
        if len(given) == 1:
            raise OutOfCapacity(Capacity(4, "list"), 5)
        return explore(instance, properties=())

    engine(instance_of(SPEC), time_limit=100)
    assert given == [100, 60]
