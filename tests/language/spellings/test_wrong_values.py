"""A wrong value is not read as the right one, and hostile input gets one message."""

from __future__ import annotations

from collections import OrderedDict
from enum import Enum
from functools import cache, reduce
from typing import Annotated, Literal, NamedTuple

import pytest

from quorate import api
from quorate.checkers.code.nodes.results import ClaimCoverage
from quorate.checkers.code.validation.untyped import matches
from quorate.harness.programs.values import JsonValues
from quorate.language import (
    Bag,
    Node,
    Nodes,
    Seq,
    Spec,
    UsageError,
    action,
    at_most,
    between,
    empty,
    parameter,
    record,
    request,
)
from quorate.language.cpython_fallback import machine_of
from quorate.language.observable.reported import ReportStyle
from quorate.language.observable.reported.of_class import ReportedClass
from quorate.language.observable.reported.protocol import WrongReport
from quorate.language.spellings import table
from quorate.language.values.core import FrozenMap
from quorate.support.results import Status
from quorate.tests.checkers.code.histories.engine import check_history
from quorate.tests.language.spellings.spelled_specs import Access, Ping, Small, Twisted
from quorate.tests.language.spellings.test_routes import events, guesses, imported
from quorate.traces import TraceError


class Link(Enum):
    IN = 1
    OUT = 2


class Swapped(Enum):
    A = "B"
    B = "A"


@record
class End: ...


@record
class Ballot:
    term: Annotated[int, between(0, 9)]
    is_granted: bool


@record
class Box:
    items: Annotated[Seq[Small], at_most(2)]


@record
class Shelf:
    data: dict[Literal["data", "other"], Annotated[Seq[Small], at_most(1)]]


@record
class Sides:
    sides: tuple[Twisted, Twisted]


@record
class MoreSides:
    sides: tuple[Twisted, Twisted, Twisted]


@record
class Chain:
    rest: Chain | None


@record
class Tree:
    children: tuple[Tree, ...]


class Ok(NamedTuple):
    seen: frozenset[Small]


class Failed(NamedTuple):
    seen: frozenset[Small]


def variant(tag, value):
    return {"tag": tag, "value": value}


def nested(wrap, leaf, depth):
    return reduce(lambda inner, _: wrap(inner), range(depth), leaf)


class Logged(Spec):
    clients: Nodes = parameter(1)
    servers: Nodes = parameter(2)
    leader: Node | None = None
    error: Link | None = None
    count: Small | None = 2
    link: Link = Link.OUT
    last: End | Ping = End()
    message: Ping | Ballot = Ballot(7, True)
    ping: Ping = Ping(1)
    owner: Literal["alice", "bob"] = "alice"
    stock: dict[Literal["a"], Small] = {"a": 1}  # noqa: RUF012
    sides: Sides | MoreSides = Sides((Twisted.A, Twisted.A))

    @action
    def step(self) -> None:
        self.link = Link.OUT


def logged(**state):
    return api.validate([{"event": "step", "global": state}], Logged)


@pytest.mark.parametrize(
    "state",
    [
        {"error": "NOT_LEADER"},
        {"error": {"tag": "NotFound"}},
        {"error": variant("None", 5)},
        {"count": variant("Err", 2)},
        {"sides": {"sides": ["b", "b"]}},
    ],
)
def test_a_log_that_passes_by_a_guess_has_the_doubt(state):
    result = logged(**state)
    assert result.status is Status.HOLDS
    assert guesses(result)


@pytest.mark.slow
@pytest.mark.parametrize(
    "state",
    [
        {"link": "OUT_OF_SYNC"},
        {"last": "END_OF_FILE"},
        {"message": {"term": 7}},
        {"ping": variant("Ping", None)},
        {"owner": "Alice"},
        {"leader": 2},
        {"stock": {'"a"': 1}},
    ],
)
def test_a_log_with_a_value_that_the_spec_lacks_is_refused(state):
    with pytest.raises((UsageError, TraceError), match="expected"):
        logged(**state)


def test_a_number_does_not_say_of_which_set_the_node_of_an_event_is():
    with pytest.raises((UsageError, TraceError), match="expected the name of a node"):
        api.validate([{"event": "step", "node": 2}], Logged)


@pytest.mark.parametrize(("member", "item"), [("1", "-1"), ("v11", "v1-1"), ("v11", "v1_1")])
def test_numbers_in_names_do_not_fold_together(member, item):
    assert table.Members([member]).readings(item) == []


class Shelved(Spec):
    shelf: Shelf = Shelf({})
    link: Link = Link.OUT

    @action
    def step(self) -> None:
        self.link = Link.OUT


def test_an_import_takes_the_fields_of_a_variant_by_name_and_knows_sorts(tmp_path):
    state = {"shelf": variant("Shelf", {"data": []}), "link": "OUT_OF_LINK"}
    result = imported(Shelved, [state], tmp_path)
    assert result.status is Status.HOLDS
    assert not guesses(result)


OTHER_VALUES = [
    (Link.OUT, "OUT_OF_SYNC"),
    (Swapped.B, "A"),
    (None, variant("None", 5)),
    (Box((1, 2)), variant("Box", [])),
    (Box((1, 2)), [1, 2]),
    ((5,), {"1": 5}),
    ((5,), {"#set": [5]}),
]


@pytest.mark.parametrize(("value", "item"), OTHER_VALUES)
def test_an_untyped_log_matches_no_other_value(value, item):
    assert not matches(item, value)


@pytest.mark.parametrize(
    ("value", "item"),
    [
        *OTHER_VALUES,
        (FrozenMap({"a": 1}), {"a ": 1}),
        (FrozenMap({"a": 1}), {'"a"': 1}),
        (FrozenMap({1: 1}), {"#map": [["1", 1]]}),
        (((),), variant("Some", [[]])),
    ],
)
def test_the_result_of_a_program_matches_no_other_value(value, item):
    assert not JsonValues(None).stands_for(item, value)


class Asked(Spec):
    servers: Nodes = parameter(2)

    @request
    def no_access(self) -> Access:
        return Access(0)

    @request
    def outcome(self) -> Ok | Failed:
        return Ok(frozenset())

    @request
    def flagged(self) -> tuple[int | bool, frozenset[Small]]:
        return True, frozenset()

    @request
    def link(self) -> Link | str:
        return Link.OUT

    @request
    def order(self):
        return OrderedDict({1: 0, 2: 0})

    @request
    def are_same(self, first: Node, second: Node) -> bool:
        return first == second

    @request
    def kind(self, item: Box | Ballot) -> str:
        return type(item).__name__

    @request
    def ends(self, chain: Chain) -> bool:
        return chain.rest is None

    @request
    def is_leaf(self, tree: Tree) -> bool:
        return not tree.children


def judged(*call):
    found = check_history(events(call), Asked)
    notes = [x.subject for x in found.history.omissions if "was read" in x.subject]
    return found.word == "linearizable", notes


@pytest.mark.parametrize(
    "call",
    [
        ("no_access", None, None),
        ("no_access", None, "none"),
        ("link", None, "OUT"),
        ("are_same", ["ModelValue_server2", "server2"], True),
        ("ends", [[None]], False),
    ],
)
def test_a_right_history_passes_without_a_doubt(call):
    assert judged(*call) == (True, [])


@pytest.mark.parametrize(
    "call",
    [
        ("outcome", None, variant("Failed", {"seen": None})),
        ("flagged", None, [1, None]),
        ("order", None, {"#map": [[2, 0], [1, 0]]}),
        ("kind", {"term": 1, "is_granted": True, "sent": 5}, "Box"),
    ],
)
def test_a_history_with_another_answer_fails(call):
    assert not judged(*call)[0]


def test_a_deep_tree_of_lists_is_read():
    assert judged("is_leaf", nested(lambda tree: [[tree]], [[]], 12), False)[0]


@pytest.mark.parametrize(
    ("action", "item", "problem"),
    [
        ("ends", [5], "its type is another"),
        ("is_leaf", nested(lambda tree: [tree], 5, 22), "too many readings"),
        ("ends", nested(lambda chain: [chain], None, 900), "nested too deeply"),
    ],
    ids=["endless", "exponential", "deep"],
)
def test_a_hostile_argument_gets_one_message(action, item, problem):
    with pytest.raises(UsageError, match=problem):
        judged(action, item, True)


@pytest.mark.parametrize(
    "item",
    ["ModelValue_" * 3000, nested(lambda name: {"tag": name}, 1, 3000)],
    ids=["model value", "tag"],
)
def test_a_name_is_unwrapped_only_once(item):
    assert table.members_in(Link).readings(item) == []


def test_a_short_key_does_not_become_a_large_set():
    assert table.keys("1..3")[1] == {"#set": [1, 2, 3]}
    assert len(table.keys("1..900000")) == 1


class Reported(Spec):
    either: tuple[int, ...] | dict[int, int] = ()
    bag: Annotated[Bag[Link], at_most(2, copies=2)] = empty()
    tree: Tree = Tree(())

    @action
    def step(self) -> None:
        self.either = ()


@cache
def machine():
    return machine_of(Reported, {}, ())


@pytest.mark.parametrize(
    ("variable", "report", "is_guess"),
    [("either", [5], False), ("bag", {"OUT": 1, "out": 2}, True)],
)
def test_a_report_has_the_doubts_of_the_reading_that_is_taken(variable, report, is_guess):
    reported = ReportedClass(machine(), ReportStyle())
    reported.decoded(variable, report)
    assert bool(reported.guesses()) is is_guess


def test_a_report_with_too_many_readings_gets_one_message():
    with pytest.raises(WrongReport, match="too many readings"):
        ReportedClass(machine(), ReportStyle()).decoded("tree", nested(lambda x: [x], 5, 22))


def test_a_campaign_keeps_the_guesses_of_every_cluster():
    more = ClaimCoverage(ambiguous=("a guess",))
    assert ClaimCoverage().with_cluster(more).ambiguous == ("a guess",)
