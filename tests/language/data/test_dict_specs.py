"""Specs with dicts in engines, traces and logs."""

from __future__ import annotations

import pickle
from pathlib import Path

import pytest

from quorate.benchmarks import tlc
from quorate.checkers.code.validation.patterns import PatternParser
from quorate.checkers.code.validation.persistent import shared
from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import explore
from quorate.language.ir.dicts import dict_of
from quorate.language.ir.text.printer import print_ir
from quorate.language.ir.types import BOOL, IntType, OptionType
from quorate.language.symmetry.order_dependence import dependences
from quorate.language.tla_export.module import TlcChecks, write_module
from quorate.language.values.core import order_key
from quorate.language.values.domains import values_of
from quorate.tests.generated.sources import instance_of
from quorate.tests.language.ir.parser import parse_ir
from quorate.tests.reference_search import reference_search
from quorate.traces.differences import differences
from quorate.traces.formatting import show
from quorate.traces.itf.values import ValueCodec

JOBS = (
    (Path(__file__).parent / "jobs.txt")
    .read_text(encoding="utf-8")
    .replace("class D(", "class Generated(")
    .replace("workers", "nodes")
)

CLOCKS = """
from quorate.language import *
@record
class Gossip:
    clock: dict[Node, int]
class Generated(Spec):
    nodes: Nodes
    clock: dict[Node, dict[Node, int]] = {}
    owner: dict[int, Node | None] = {-100: None}
    heard: dict[Node, bool | None] = volatile({})
    sent: set[Gossip] = set()
    @start
    def begin(self):
        self.clock = {n: {} for n in self.nodes}
    @action
    def tick(self, n: Node):
        require(all(n not in self.clock[m] for m in self.nodes))
        self.clock[n][n] = 1
        self.owner[100 * len(self.sent)] = n
        self.sent.add(Gossip(self.clock[n]))
    @action
    def hear(self, n: Node):
        gossip = choose(self.sent)
        self.heard[n] = None
        for m, time in gossip.clock.items():
            self.clock[n][m] = max(time, self.clock[n].get(m, 0))
    @action
    def forget(self, n: Node):
        self.lose_volatile(n)
"""


@pytest.mark.slow
def test_a_missing_key_is_an_error_whose_advice_repairs_the_spec() -> None:
    failed = explore(instance_of(JOBS))
    assert failed.verdict is Verdict.ERROR
    assert "`= each(None)`" in failed.violations[0].message
    result = explore(instance_of(JOBS.replace("= {}", "= each(None)")))
    assert (result.verdict, result.distinct_states) == (Verdict.HOLDS, 229)


def test_states_are_dicts_in_files_and_for_adapters() -> None:
    made = instance_of(CLOCKS)
    assert parse_ir(print_ir(made.ir)) == made.ir
    found = reference_search(made.reference())
    assert explore(made).distinct_states == found.distinct
    codec = ValueCodec(made.universe)
    *_, state = found.states
    for variable, value in zip(made.ir.variables, state, strict=True):
        item = codec.encode(value, variable.type)
        assert "held" not in f"{item}{value}{show(value)}"
        for again in (
            codec.decode(item, variable.type, ""),
            PatternParser(made.universe).read(item, variable.type, "").value,
            pickle.loads(pickle.dumps(value)),
            shared(value),
        ):
            assert (again, order_key(again)) == (value, order_key(value))
    (extra,) = differences(state[1], {**state[1], 7: None}, "owner")
    assert extra.field == "owner[7]"


def test_dicts_sort_as_their_encodings_do() -> None:
    kind = dict_of(IntType(0, 2), OptionType(BOOL))
    every = list(values_of(kind, instance_of(JOBS).universe))
    assert len(set(every)) == 4**3
    assert sorted(set(every), key=order_key) == every


@pytest.mark.slow
@pytest.mark.parametrize(
    ("old", "new", "symmetric"),
    [
        ("", "", True),
        ("self.lose_volatile(n)", "del self.clock[n]", False),
        ("{} for n in self.nodes}", "{} for n in self.heard}", False),
        ("self.lose_volatile(n)", "for m in self.nodes: self.owner[0] = m", False),
    ],
)
def test_dicts_keep_symmetry_unless_the_order_may_show(old: str, new: str, symmetric: bool) -> None:
    assert (not dependences(instance_of(CLOCKS.replace(old, new)).ir)) is symmetric


@pytest.mark.slow
@pytest.mark.skipif(tlc.tlc_command() is None, reason=tlc.HOW)
@pytest.mark.parametrize("source", [CLOCKS, JOBS.replace("= {}", "= each(None)")], ids=range(2))
def test_tlc_counts_the_same(source: str) -> None:
    made = instance_of(source)
    counts = tlc.counted_by_tlc(write_module(made.ir, TlcChecks(())), tlc.tlc_command(), 600)
    assert counts[0] == reference_search(made.evaluator()).distinct
