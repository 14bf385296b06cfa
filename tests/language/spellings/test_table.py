"""The table of spellings, and the choice among readings."""

import pytest

from quorate.checkers.code.validation.untyped import matches
from quorate.harness import outside
from quorate.harness.programs.values import JsonValues
from quorate.language import Node, Nodes, Spec, parameter, request
from quorate.language.base.kinds import NodeSort
from quorate.language.spellings import table
from quorate.language.spellings.ambiguities import Ambiguities
from quorate.language.spellings.matching import Matcher
from quorate.language.values.core import FrozenBag, FrozenMap
from quorate.tests.checkers.code.histories.engine import check_history
from quorate.tests.language.spellings.spelled_specs import Access, Ping, Pong, Role, Twisted, Vote

NODES = [Node(NodeSort("servers", 2), index) for index in range(2)]
VOTE = table.RecordForm("Vote", ["term", "is_granted"])
PING = table.RecordForm("Ping", ["term"])


@pytest.mark.parametrize(
    "item", [True, 1.5, "1", None, float("inf"), {"#bigint": "1.0"}, {"#bigint": "9" * 5000}]
)
def test_these_are_no_integers(item):
    assert table.integer(item) is None


@pytest.mark.parametrize(
    ("cls", "item", "readings"),
    [
        (Role, "new leader", [Role.NEW_LEADER]),
        (Role, {"#bigint": "10"}, [Role.FOLLOWER]),
        (Role, "10", []),
        (Role, {"tag": "FOLLOWER", "value": 1}, []),
        (Twisted, "A", [Twisted.A]),
        (Twisted, "a", [Twisted.B, Twisted.A]),
        (Access, [], [Access(0)]),
        (Access, 4, []),
        (Access, True, []),
        (Access, "R|X", []),
    ],
)
def test_the_readings_of_a_member(cls, item, readings):
    assert table.members_in(cls).readings(item) == readings


def test_a_node_is_counted_from_the_first_number():
    assert [table.node(number, NODES) for number in range(4)] == [None, *NODES, None]
    assert [table.node(number, NODES, 0) for number in (-1, 0, "1")] == [None, *NODES]
    assert table.node(True, NODES) is None


@pytest.mark.parametrize(
    ("text", "readings"),
    [
        ("server1", ["server1"]),
        ("1", ["1", 1]),
        ("TRUE", ["TRUE", True]),
        ("[1, 2]", ["[1, 2]", [1, 2]]),
        ("<<1, a>>", ["<<1, a>>", [1, "a"]]),
    ],
)
def test_the_readings_of_a_key(text, readings):
    assert list(table.keys(text)) == readings


@pytest.mark.parametrize(
    ("item", "form", "fields"),
    [
        ({"term": 1}, PING, {"term": 1}),
        ({"tag": "Vote", "value": {"term": 1}}, VOTE, {"term": 1}),
        ({"tag": "Ping", "value": 1}, PING, {"term": 1}),
        ({"kind": "vote", "term": 1}, VOTE, {"term": 1}),
        (["Ping", 1], PING, {"term": 1}),
        ({"isGranted": True}, VOTE, {"is_granted": True}),
    ],
)
def test_a_record_is_told_by_its_name_and_then_by_its_fields(item, form, fields):
    assert next(filter(None, table.variants(item, [VOTE, PING])))[0] == (form, fields)


def test_a_reading_that_is_rejected_leaves_nothing_behind():
    names = {}
    ambiguities = Ambiguities(ValueError, names)

    def read(text):
        names[text] = len(names)
        ambiguities.note(text, "somehow")
        return int(text)

    assert ambiguities.choose("item", ["x", "1", "01"], read) == 1
    assert (names, list(ambiguities.notes)) == ({"1": 0}, ["'1' was read somehow"])
    with pytest.raises(ValueError, match="'x'"):
        ambiguities.choose("item", ["x", "y"], read)


@pytest.mark.parametrize(
    ("item", "values", "is_guess"),
    [
        ("server1", [NODES[0], "server1"], False),
        ("server1", ["server1", NODES[0]], True),
        ("2", ["2", NODES[1]], False),
        (10, [10, Role.FOLLOWER], False),
        (10, [Role.FOLLOWER, 10], True),
        ([1, 2], [(1, 2), frozenset({1, 2})], True),
        ({"#set": [1, 2]}, [frozenset({1, 2}), (1, 2)], False),
        ({"term": 1}, [Ping(1), Pong(1)], True),
    ],
)
def test_a_reading_is_a_guess_unless_it_is_the_most_like_the_item(item, values, is_guess):
    ambiguities = Ambiguities(ValueError)
    assert ambiguities.first(item, values) is values[0]
    assert bool(ambiguities.notes) is is_guess


@pytest.mark.parametrize("stands_for", [Matcher(Ambiguities(ValueError)).stands_for, matches])
@pytest.mark.parametrize(
    ("value", "right", "wrong"),
    [
        (Role.NEW_LEADER, ["NewLeader", 20], ["FOLLOWER", None]),
        (Vote(1, True), [[1.0, True], {"Term": 1, "isGranted": True}], [[1, 1], None, "Vote"]),
        (FrozenMap({(1, 2): 3}), [{"<<1, 2>>": 3}, {"[1, 2]": 3}], [{"[2, 1]": 3}]),
        (FrozenBag({"a": 2}), [["a", "a"], {"a": 2}], [["a"]]),
        ((5, 6), [{"#tup": [5, 6]}], [{"#map": []}, {"#map": [[1, 5], [2, 6]]}, {"#set": [5, 6]}]),
        (NODES[1], ["ModelValue_server2"], [2]),
        (None, [{"tag": "None", "value": []}], ["NoOne", ""]),
        (frozenset(), [[]], [None]),
    ],
)
def test_without_a_type_no_spelling_counts_that_is_a_value_itself(stands_for, value, right, wrong):
    assert [item for item in right if not stands_for(item, value)] == []
    assert [item for item in wrong if stands_for(item, value)] == []


def test_a_number_as_the_result_of_a_program_is_a_node_with_a_doubt():
    with outside.recording() as record:
        assert JsonValues(None).stands_for(2, NODES[1])
        assert not JsonValues(None).stands_for(1, NODES[1])
    assert [x.subject for x in record.doubts()] == ["2 was read as server2, but may be a number"]


class Inbox(Spec):
    servers: Nodes = parameter(2)

    @request
    def kind(self, message: Ping | Pong | Vote | None) -> str:
        return type(message).__name__

    @request
    def is_nobody(self, who: Node | None) -> bool:
        return who is None


@pytest.mark.parametrize(
    ("action", "value", "answer", "guess"),
    [
        ("kind", {"term": 1, "is_granted": True}, "Vote", ""),
        ("kind", {"tag": "Pong", "value": {"term": 1}}, "Pong", ""),
        ("kind", {"term": 1}, "Ping", "but may be Pong(term=1)"),
        ("kind", {"term": 1, "sent": 5}, "Ping", "without sent"),
        ("is_nobody", {"tag": "Nothing", "value": []}, True, ""),
        ("is_nobody", "NoOne", False, "as the name of a node, but may be None"),
    ],
)
def test_a_history_says_where_it_has_guessed_a_variant(action, value, answer, guess):
    call = {"process": 0, "f": action}
    events = [call | {"type": "invoke", "value": value}, call | {"type": "ok", "value": answer}]
    found = check_history(events, Inbox)
    guesses = " ".join(x.subject for x in found.history.omissions if "was read" in x.subject)
    assert found.word == "linearizable"
    assert guess in guesses
    assert bool(guesses) is bool(guess)
