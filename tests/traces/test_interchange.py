"""Traces of Apalache, Quint and TLC as runs of a spec, and ours in the forms of other tools.

`foreign/tlc.json` was written by TLC of 2026-11 on the module of two-phase commit that `quorate
export` writes; `apalache.itf.json` and `quint.itf.json` follow the documentation of these tools.
The traces of the shop are of Quint 0.35.0 (`quint run --invariant few --mbt --out-itf`) and of TLC
of 2026-04 (`-dumpTrace json`, with the workers w1 and w2 and the invariant Few).
"""

from __future__ import annotations

import copy
import json
import re
from functools import cache
from pathlib import Path
from typing import Any

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from quorate.language import instantiate
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Const, SpecIR, Variable
from quorate.language.ir.types import BOOL, BagType, MapType, NodeSort, NodeType, OptionType
from quorate.language.ir.walk import types_of
from quorate.language.spellings.tlc_text import parsed
from quorate.language.values.core import FrozenBag
from quorate.models.atomic_commit.two_phase import TwoPhaseCommit
from quorate.tests.traces.shop import Ballot, Bully, NoOp, Probe, Renamed, Reply, Shop
from quorate.tests.traces.support import TYPES, disagreement, universe_of, values
from quorate.traces import Trace, TraceError, TraceMeta
from quorate.traces.interchange.matching import match_trace
from quorate.traces.interchange.reading import read_foreign
from quorate.traces.interchange.shiviz import shiviz
from quorate.traces.interchange.tlc import TlcValueWriter, tlc_json
from quorate.traces.interchange.values import ForeignValueReader
from quorate.traces.itf.values import ValueCodec

FOREIGN = Path(__file__).parent / "foreign"


@cache
def commit(rms: int) -> Instance:
    """Two-phase commit."""
    return instantiate(TwoPhaseCommit, {"rms": rms})


@cache
def shop() -> Instance:
    """A spec with values of many types."""
    return instantiate(Shop, {"workers": 2})


def read(path: Path, instance: Instance) -> Trace:
    return match_trace(read_foreign(path), instance, TraceMeta("x"))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("file", "rms", "steps"),
    [
        ("tlc.json", 3, ["tm_abort()", "prepare(rm1)", "receive_abort(rm1)"]),
        ("apalache.itf.json", 2, ["prepare(rm1)", "tm_abort()", "receive_abort(rm1)"]),
        ("quint.itf.json", 2, ["prepare(rm2)", "receive_prepared(rm2)"]),
    ],
)
def test_a_trace_of_another_tool_is_a_run(file: str, rms: int, steps: list[str]) -> None:
    trace = read(FOREIGN / file, commit(rms))
    assert [str(label) for label in trace.labels] == steps


@pytest.mark.slow
@pytest.mark.parametrize("file", ["shop.quint.itf.json", "shop.tlc.json"])
def test_what_tools_write_of_any_type_is_read(file: str) -> None:
    trace = read(FOREIGN / file, shop())
    assert [label.action for label in trace.labels] == ["begin", "leave", "leave", "begin"]
    assert (len(trace), trace.meta.property) == (5, "few")
    end: dict[str, Any] = trace.named(4)
    first, second = (dict(label.parameters)["w"] for label in (trace.labels[0], trace.labels[3]))
    slots = {(slot.worker, slot.turn): owner for slot, owner in end["by_slot"].items()}
    assert {slot: owner for slot, owner in slots.items() if owner is not None} == {
        (first, 0): first,
        (second, 1): second,
    }
    assert {one for one, owner in end["owner"].items() if owner is not None} == {first, second}
    assert end["groups"] == {frozenset(), frozenset({first})}
    assert [task.name for task in end["log_of"]] == ["DOING", "DONE", "DONE", "DOING"]


def test_earlier_versions_of_tlc_write_the_graph_alone(tmp_path: Path) -> None:
    document = json.loads((FOREIGN / "shop.tlc.json").read_text())
    path = tmp_path / "older.json"
    path.write_text(json.dumps(document["counterexample"]))
    assert read(path, shop()) == read(FOREIGN / "shop.tlc.json", shop())


@pytest.mark.parametrize("name", ["Head", "Head_2", "head"])
def test_a_variable_may_have_its_name_in_the_exported_module(tmp_path: Path, name: str) -> None:
    path = tmp_path / "x.itf.json"
    path.write_text(json.dumps({"vars": [name], "states": [{name: 0}, {name: 1}]}))
    assert read(path, instantiate(Renamed)).states == ((0,), (1,))


UNITS: tuple[object, ...] = (
    {},
    [],
    None,
    "U_OF_UNIT",
    {"tag": "UNIT"},
    {"tag": "UNIT", "value": "U_OF_UNIT"},
)


@pytest.mark.slow
@pytest.mark.parametrize("unit", UNITS)
def test_a_variant_without_payload_is_read_as_any_tool_writes_it(
    tmp_path: Path, unit: object
) -> None:
    text = (FOREIGN / "shop.quint.itf.json").read_text()
    path = tmp_path / "unit.itf.json"
    path.write_text(text.replace('{"#tup":[]}', json.dumps(unit)))
    assert read(path, shop()) == read(FOREIGN / "shop.quint.itf.json", shop())


@pytest.mark.parametrize(
    ("item", "told"),
    [
        *((name, "NO") for name in ("no", "No", "NO")),
        ("yes", "YES"),
        *(({"tag": name, "value": {"#tup": []}}, "NO") for name in ("No", "NO")),
        *(
            (name, None)
            for name in ("None", "none", "NoVote", "NotYet", {"tag": "None", "value": []})
        ),
    ],
)
def test_a_vote_of_no_is_not_the_lack_of_one(item: Any, told: str | None) -> None:
    instance = instantiate(Ballot)
    reader = ForeignValueReader(instance.ir, instance.universe)
    vote = reader.value(item, instance.ir.variable("vote").type, "here")
    assert getattr(vote, "name", None) == told


@pytest.mark.parametrize("item", ["NoOp", "no_op", {"tag": "NoOp", "value": []}])
def test_a_command_that_does_nothing_is_one(item: Any) -> None:
    instance = instantiate(Ballot)
    reader = ForeignValueReader(instance.ir, instance.universe)
    assert reader.value(item, instance.ir.variable("command").type, "here") == NoOp()


def test_variables_of_two_instances_are_not_taken_for_one(tmp_path: Path) -> None:
    document: Any = json.loads((FOREIGN / "shop.quint.itf.json").read_text())
    path = tmp_path / "two.itf.json"
    for state in document["states"]:
        state["main::a::turn"] = state["main::b::turn"] = state.pop("turn")
    document["vars"] = [one for one in document["states"][0] if one != "#meta"]
    path.write_text(json.dumps(document))
    with pytest.raises(TraceError, match=r"no value for turn .*main::a::turn, main::b::turn"):
        read(path, shop())


def test_a_lasso_whose_last_state_is_not_repeated_is_closed(tmp_path: Path) -> None:
    document: Any = json.loads((FOREIGN / "quint.itf.json").read_text())
    path = tmp_path / "lasso.itf.json"
    path.write_text(json.dumps(document | {"loop": 2}))
    assert read(path, commit(2)).loop == 2  # it stays there for ever
    path.write_text(json.dumps(document | {"loop": 0}))
    with pytest.raises(TraceError, match="no step of TwoPhaseCommit leads from state 2 to state 3"):
        read(path, commit(2))


def changed(tmp_path: Path, file: str, *change: tuple[str, str]) -> Path:
    """A copy of a file with other text in it."""
    text = (FOREIGN / file).read_text()
    for old, new in change:
        assert old in text
        text = text.replace(old, new)
    path = tmp_path / file
    path.write_text(text)
    return path


@pytest.mark.parametrize(
    ("old", "new", "told"),
    [
        (
            '"tmState": "init"',
            '"tmState": "aborted"',
            r"first state is not an initial state.*\n.*tm_st",
        ),
        ('"tmState": "init"', '"tmState": "unsure"', "state 0, tm_state: .*INIT, COMMITTED"),
        ('"messages"', '"mail"', "state 0: no value for messages"),
        ('["a_OF_RM", "working"]', '["b_OF_RM", "working"]', "rm_state: rm1 occurs twice"),
        (
            '["a_OF_RM", "working"]',
            '["c", "working"], ["a", "working"]',
            "one node too many, since the instance has rms=",
        ),
        ('["b_OF_RM", "aborted"]', '["b_OF_RM", "committed"]', r"state 2 to state 3\n  nearest"),
    ],
)
def test_what_is_no_run_is_refused_with_the_reason(
    tmp_path: Path, old: str, new: str, told: str
) -> None:
    with pytest.raises(TraceError, match=told):
        read(changed(tmp_path, "apalache.itf.json", (old, new)), commit(2))


def test_a_step_that_is_named_and_not_enabled_has_its_guard_told(tmp_path: Path) -> None:
    document: Any = json.loads((FOREIGN / "quint.itf.json").read_text())
    document["states"][2]["mbt::actionTaken"] = "tmCommit"
    document["states"][2]["tpc::tm_state"]["tag"] = "Committed"
    path = tmp_path / "x.itf.json"
    path.write_text(json.dumps(document))
    with pytest.raises(
        TraceError, match=r"tm_commit\(\) is not enabled\n.*tm_prepared == self.rms"
    ):
        read(path, commit(2))


def test_stuttering_is_no_step(tmp_path: Path) -> None:
    document: Any = json.loads((FOREIGN / "quint.itf.json").read_text())
    document["states"].insert(1, document["states"][1])
    path = tmp_path / "x.itf.json"
    path.write_text(json.dumps(document))
    assert len(read(path, commit(2)).labels) == 2


def test_the_last_edge_of_a_lasso_closes_it(tmp_path: Path) -> None:
    document: Any = json.loads((FOREIGN / "tlc.json").read_text())
    graph = document["counterexample"]
    last = graph["state"][-1]
    path = tmp_path / "lasso.json"
    for back, steps in ((last, 3), (graph["state"][2], 4)):
        lasso = copy.deepcopy(document)
        lasso["counterexample"]["action"].append([last, {"name": "receive_abort"}, back])
        path.write_text(json.dumps(lasso))
        if steps == 3:
            trace = read(path, commit(3))
            assert (trace.loop, len(trace.labels)) == (3, 4)  # receiving again changes nothing
        else:
            with pytest.raises(TraceError, match="from state 3 to state 4"):
                read(path, commit(3))


# -- ours in their forms --------------------------------------------------------------------------


def test_what_tlc_wrote_is_written_the_same() -> None:
    theirs = json.loads((FOREIGN / "tlc.json").read_text())["counterexample"]
    ours = json.loads(tlc_json(read(FOREIGN / "tlc.json", commit(3)), commit(3).ir))
    assert ours["counterexample"]["state"] == theirs["state"]
    for mine, other in zip(ours["counterexample"]["action"], theirs["action"], strict=True):
        del other[1]["location"]  # a place in the module
        assert mine == other


def test_a_function_of_true_alone_is_not_written_as_a_sequence() -> None:
    kind = BagType(BOOL, 1)
    spec = SpecIR("Any", (), (Variable("x", kind, Const(BOOL, False)),), ())
    assert TlcValueWriter(spec).value(FrozenBag({True: 1}), kind) == {"TRUE": 1}


@given(st.data())
@settings(suppress_health_check=[HealthCheck.too_slow, HealthCheck.data_too_large])
def test_every_value_of_every_type_is_read_whichever_way_it_is_written(data: st.DataObject) -> None:
    kind = data.draw(TYPES)
    universe = universe_of(kind)
    value = data.draw(values(kind, universe))
    sorts = {one.sort for one in types_of(kind) if isinstance(one, NodeType)}
    spec = SpecIR("Any", tuple(sorts), (Variable("x", kind, Const(BOOL, False)),), ())
    for item in (TlcValueWriter(spec).value(value, kind), ValueCodec(universe).encode(value, kind)):
        back = ForeignValueReader(spec, universe).value(json.loads(json.dumps(item)), kind, "x")
        assert back == value


def test_a_reading_that_fails_names_no_node() -> None:
    sort = NodeSort("rms", 3)
    kind = OptionType(MapType(NodeType(sort), BOOL))
    spec = SpecIR("Any", (sort,), (Variable("x", kind, Const(BOOL, False)),), ())
    votes = {"rm1": True, "rm2": False, "rm3": False}
    item = {"tag": "Some", "value": [{"#map": [[*one] for one in votes.items()]}]}
    back = ForeignValueReader(spec, universe_of(kind)).value(item, kind, "x")
    assert {node.name: one for node, one in back.items()} == votes


def test_values_are_read_as_tlc_prints_them() -> None:
    text = '[a |-> <<1, "x y">>, b |-> (n1 :> {TRUE} @@ n2 :> {})]'
    sets = [["n1", {"#set": [True]}], ["n2", {"#set": []}]]
    assert parsed(text) == {"a": [1, "x y"], "b": {"#map": sets}}
    assert parsed("two words") == "two words"


def test_a_shiviz_log_says_what_happened_before_what() -> None:
    text = shiviz(disagreement())
    # The expression that ShiViz proposes.
    found = re.findall(r"(?P<event>.*)\n(?P<host>\S*) (?P<clock>{.*})\n", text)
    assert len(found) == len(disagreement().labels)
    clocks = [(host, json.loads(clock)) for _, host, clock in found]
    for host in {host for host, _ in clocks}:
        own = [clock[host] for at, clock in clocks if at == host]
        assert own == list(range(1, len(own) + 1))
    # Receiving what rm1 sent comes after its first step.
    assert clocks[1][1]["rm1"] >= 1


def joined(tmp_path: Path, names: list[object]) -> list[str]:
    """The steps of a trace in which these of three ordered nodes join."""
    states = [{"up": names[:count], "last": None} for count in range(len(names) + 1)]
    path = tmp_path / "x.itf.json"
    path.write_text(json.dumps({"vars": ["up", "last"], "states": states}))
    return [str(label) for label in read(path, instantiate(Bully, {"nodes": 3})).labels]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("names", "numbers"),
    [
        ([2, 1], [2, 1]),
        ([2, 0], [3, 1]),
        (["p3", "p2"], [3, 2]),
        (["node2", "node1", "node0"], [3, 2, 1]),
        ([100, 20, 7], [3, 2, 1]),
        ([1, 0, -1], [3, 2, 1]),
    ],
)
def test_ordered_nodes_are_known_by_their_numbers(
    tmp_path: Path, names: list[object], numbers: list[int]
) -> None:
    assert joined(tmp_path, names) == [f"join(node{number})" for number in numbers]


@pytest.mark.parametrize("names", [[20, 7], ["bob", "alice"], ["a1", "b1"], [3, 0]])
def test_the_order_of_nodes_is_not_guessed(tmp_path: Path, names: list[object]) -> None:
    with pytest.raises(TraceError, match="expected one of node1, node2, node3"):
        joined(tmp_path, names)


def test_fields_are_read_in_any_case_and_tell_records_apart() -> None:
    instance = instantiate(Bully, {"nodes": 1})
    reader = ForeignValueReader(instance.ir, instance.universe)
    kind = instance.ir.variable("last").type
    (node,) = instance.universe.nodes["nodes"]
    fields = {"srcId": 1, "isUp": True}
    for item in (fields, {"tag": "Reply", "value": fields}, {"mtype": "reply", **fields}):
        assert reader.value(item, kind, "here") == Reply(node, True)
    assert reader.value({"src_id": 1}, kind, "here") == Probe(node)
