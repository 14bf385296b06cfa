"""Quint's qualified names, brief values, and messages that know their ends."""

import json

import pytest

from quorate.language import Spec, action, instantiate
from quorate.language.ir.nodes import Kind
from quorate.language.ir.types import NodeSort
from quorate.language.values.core import FrozenMap, Node
from quorate.language.values.labels import Label
from quorate.models.batch import messages
from quorate.traces.formatting import show_briefly
from quorate.traces.interchange.matching import match_trace
from quorate.traces.interchange.reading import read_foreign
from quorate.traces.interchange.values import qualified
from quorate.traces.participants.events import SYSTEM, events_of
from quorate.traces.trace import Trace, TraceMeta


class Twice(Spec):
    a_n: int = 0
    b_n: int = 0
    b_only: int = 0

    @action
    def a_step(self) -> None:
        self.a_n += 1

    @action
    def b_step(self) -> None:
        self.a_n += 1


def test_a_module_that_quint_imports_twice_is_read(tmp_path):
    first = {"main::A::n": 0, "main::B::n": 0, "main::B::only": 0, "mbt::actionTaken": "init"}
    states = [first, first | {"main::A::n": 1, "mbt::actionTaken": "B::step"}]
    (path := tmp_path / "a.itf.json").write_text(json.dumps({"vars": [*first], "states": states}))
    trace = match_trace(read_foreign(path), instantiate(Twice, {}), TraceMeta("twice"))
    assert trace.states == ((0, 0, 0), (1, 0, 0))
    assert trace.labels[0].action == "b_step"


@pytest.mark.parametrize(
    ("names", "found"),
    [
        (["main::A::n", "main::m"], "main::A::n"),
        (["main::A::n", "main::n"], "main::n"),
        (["main::A::n", "main::B::n"], None),
        (["main::an"], None),
    ],
)
def test_a_short_name_must_be_unambiguous(names, found):
    assert qualified("n", names) == found


def test_the_rest_of_a_map_stays_inside_its_braces():
    row = FrozenMap(dict.fromkeys(range(10)))
    table = FrozenMap(dict.fromkeys(range(10), row)).with_item(1, row.with_item(0, 7))
    assert show_briefly(table) == "{1: {0: 7, other keys: None}, other keys: {all keys: None}}"


def test_an_order_of_the_master_goes_to_the_worker():
    worker = Node(NodeSort("worker", 1), 0)
    run = messages.Run(messages.Attempt(messages.Task(0, 0), worker, 0, 0), frozenset())
    labels = (
        Label("assign", Kind.DELIVER, (("worker", worker),)),
        Label("execute", Kind.DELIVER, (("message", run),)),
    )
    states = (frozenset(),), (frozenset({run}),), (frozenset(),)
    event = events_of(Trace(("network",), states, labels, TraceMeta("batch")))[1]
    assert (event.source, event.target) == (SYSTEM, worker.name)
