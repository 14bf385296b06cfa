"""A step shows the parts that it changes, and nodes that are ints get columns."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from quorate.language.ir.nodes import Kind
from quorate.language.values.core import FrozenMap
from quorate.language.values.frozen_dicts import OrderedItems
from quorate.language.values.labels import Label
from quorate.reports.counterexample import changes_of, parts_of
from quorate.traces import Trace, TraceMeta
from quorate.traces.display.changes import change_texts
from quorate.traces.formatting import GenericRecord
from quorate.traces.participants.events import events_of
from quorate.traces.state_edits import edits


def record(**fields):
    return GenericRecord("R", tuple(fields.items()))


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        ((1,), (1, 2), "x[1] = 2 (new)"),
        ((1, 2, 3), (2, 3), "x[0] removed (was 1)"),
        ((1, 2, 3), (2, 3, 4), "x[0] removed (was 1); x[2] = 4 (new)"),
        ((1, 0, 0), (0, 0, 1), "x[0] 1 → 0; x[2] 0 → 1"),
        ((1, 2), (), "x [1, 2] → []"),
        ((record(a=1, b=2),), (record(a=1, b=3), 7), "x[0].b 2 → 3; x[1] = 7 (new)"),
        (record(log=((1,), ())), record(log=((1, 5), ())), "x.log[0][1] = 5 (new)"),
        (
            FrozenMap({1: FrozenMap({2: (7,)})}),
            FrozenMap({1: FrozenMap({2: (7, 8)})}),
            "x[1][2][1] = 8 (new)",
        ),
        (OrderedItems.of({2: 0}), OrderedItems.of({2: 0, 1: 0}), "x[1] = 0 (new)"),
        (
            OrderedItems.of({1: 0, 2: 0}),
            OrderedItems.of({2: 0, 1: 0}),
            "x {1: 0, 2: 0} → {2: 0, 1: 0}",
        ),
    ],
)
def test_the_terminal_and_the_page_show_the_part_that_changed(before, after, expected):
    found = list(edits(before, after, "x"))
    assert "; ".join(f"{edit.field} {change_texts(edit)[0]}" for edit in found) == expected
    cells = changes_of({"x": before}, {"x": after})
    assert [part for cell in cells for part in parts_of(cell)] == found


LISTS = st.lists(st.integers(0, 3), min_size=1, max_size=7).map(tuple)


@pytest.mark.slow
@given(LISTS, LISTS)
def test_the_edits_of_a_list_lead_to_the_new_list(before, after):
    found = [(int(edit.field[1:-1]), edit) for edit in edits(before, after, "")]
    removed = {at for at, edit in found if not edit.right}
    made = [value for at, value in enumerate(before) if at not in removed]
    for at, edit in found:
        if edit.right:
            assert made[at : at + len(edit.left)] == list(map(int, edit.left))
            made[at : at + len(edit.left)] = map(int, edit.right)
    assert tuple(made) == after


def ends(*steps):
    """The arrows of steps, each with the messages in flight and the counters after it."""
    labels = tuple(Label("step", kind, tuple(given.items())) for kind, given, *_ in steps)
    states = [(frozenset(network), counters) for *_, network, counters in steps]
    trace = Trace(("network", "count"), ((frozenset(), (0, 0)), *states), labels, TraceMeta("any"))
    return [(event.source, event.target) for event in events_of(trace)]


def test_ints_are_nodes_where_messages_go_between_them():
    ping = record(src=1, dst=0)
    assert ends(
        (Kind.REQUEST, {"amount": 0, "i": 1}, [ping], (0, 0)),
        (Kind.DELIVER, {"m": ping}, [], (1, 0)),
        (Kind.TIMEOUT, {"i": 0}, [], (1, 0)),
        (Kind.INTERNAL, {"k": 1}, [], (1, 1)),
        (Kind.INTERNAL, {"amount": 1}, [], (1, 1)),
    ) == [
        (None, "node 1"),
        ("node 1", "node 0"),
        (None, "node 0"),
        (None, "node 1"),
        (None, "system"),
    ]


def test_a_broadcast_arrives_at_the_parameter_of_its_step():
    call = record(sender=0)
    assert ends(
        (Kind.INTERNAL, {"replica": 0}, [call], (0, 0)),
        (Kind.DELIVER, {"r": 1, "m": call}, [call], (0, 1)),
    ) == [(None, "replica 0"), ("replica 0", "replica 1")]


def test_without_messages_only_its_name_makes_an_int_a_node():
    assert ends(
        (Kind.INTERNAL, {"slot": 0, "worker": 1}, [], (1, 0)),
        (Kind.INTERNAL, {"source": 0, "target": 1}, [], (0, 1)),
    ) == [(None, "worker 1"), (None, "system")]


@pytest.mark.parametrize(("engine", "field"), [("explore", "log[a][1]"), ("nodes", "log[a][2]")])
def test_a_run_of_free_nodes_numbers_a_log_from_one(engine, field):
    states = (FrozenMap({"a": (7,)}),), (FrozenMap({"a": (7, 8)}),)
    label = Label("append", Kind.INTERNAL, ())
    trace = Trace(("log",), states, (label,), TraceMeta(model="logs", engine=engine))
    before = trace.shown(0)
    after = trace.shown(1)
    assert [edit.field for edit in edits(before["log"], after["log"], "log")] == [field]
    assert [part.field for cell in changes_of(before, after) for part in parts_of(cell)] == [field]
