"""A spelling that may also be another value still passes, and the result says so."""

from __future__ import annotations

import json
from enum import Enum, IntEnum
from functools import cache
from typing import Annotated, Any, Literal

import pytest

from quorate.checkers.code.validation import Verdict, read_log, validate
from quorate.checkers.code.validation.untyped import matches
from quorate.language import (
    Bag,
    Node,
    Nodes,
    Spec,
    action,
    at_most,
    empty,
    parameter,
    record,
    request,
)
from quorate.language.cpython_fallback import machine_of, under_cpython
from quorate.language.observable.reported import ReportStyle
from quorate.language.observable.reported.of_class import ReportedClass
from quorate.support.results import Status
from quorate.tests.checkers.code.histories.engine import check_history
from quorate.tests.language.spellings.spelled_specs import Access, Ping, Pong, Twisted, Vote
from quorate.tests.language.spellings.test_routes import events, guesses, imported, of_program
from quorate.tests.language.spellings.test_wrong_values import Chain, End, Link, nested, variant


class Rank(Enum):
    LEADER = 3


class Title(Enum):
    CHIEF = "chief"


class Speed(IntEnum):
    FAST = 2


@record
class Get:
    kind: Literal["get"]
    key: int


@record
class Put:
    kind: Literal["put"]
    key: int


class Mixed(Spec):
    ping: Ping = Ping(1)
    twin: Ping | Pong = Ping(1)
    short: Ping | Vote = Ping(1)
    long: Ping | Vote = Vote(1, True)
    call: Get | Put = Get("get", 1)
    inbox: frozenset[Ping | Pong] = frozenset({Ping(1)})
    by_name: dict[str, tuple[int, Ping | Pong]] = {"a": (1, Ping(1))}  # noqa: RUF012
    table: dict[str, int] | Ping = {"term": 1}  # noqa: RUF012
    rank: Rank = Rank.LEADER
    member: Rank | str = Rank.LEADER
    text: Title | str = "chief"
    side: Twisted = Twisted.A
    no_rows: tuple[tuple[int, ...], ...] | None = ()
    one_row: tuple[tuple[int, ...], ...] | None = ((),)
    flat: tuple[int, ...] | None = ()
    last: Ping | None = Ping(1)
    numbered: dict[int, int] = {1: 0}  # noqa: RUF012
    keyed: dict[int | str, int] = {1: 0}  # noqa: RUF012
    counts: dict[int, int] | frozenset[int] = {1: 1}  # noqa: RUF012
    bag: Annotated[Bag[int], at_most(1)] = empty()
    some_record: Any = Ping(1)
    some_member: Any = Rank.LEADER

    @action
    def step(self) -> None:
        self.bag.add(0)

    @action
    def receive(self, message: Ping | Pong) -> None:
        self.twin = message


@cache
def uncompiled():
    return under_cpython(Mixed)


def guesses_in_log(line):
    result = validate(uncompiled(), read_log([json.dumps(line)], "log", uncompiled()))
    assert result.verdict is Verdict.VALID
    return guesses(result)


@pytest.mark.parametrize(
    ("name", "item", "rival"),
    [
        ("twin", {"term": 1}, "of type Pong"),
        ("twin", [1], "of type Pong"),
        ("twin", {"#map": [["term", 1]]}, "of type Pong"),
        ("twin", {"term": {"any_of": [1, 2]}}, "of type Pong"),
        ("long", {"term": 1}, "of type Ping"),
        ("call", {"key": 1}, "of type Put"),
        ("inbox", {"includes": [{"term": 1}]}, "of type Pong"),
        ("by_name", {"a": [1, {"term": 1}]}, "of type Pong"),
        ("by_name", {"a": {"last": {"term": 1}}}, "of type Pong"),
        ("table", {"term": 1}, "of type Ping"),
        ("member", "leader", "the string 'leader'"),
        ("text", "chief", "Title.CHIEF"),
        ("side", "b", "Twisted.B"),
        ("no_rows", variant("Some", [[]]), "[[]]"),
        ("one_row", variant("Some", [[]]), "[]"),
        ("keyed", {"1": 0}, "the string '1'"),
        ("some_record", {"term": 1}, "of type Pong"),
        ("some_member", "leader", "the string 'leader'"),
        ("some_member", 3, "3"),
        ("some_record", [1], "of type list"),
        ("bag", {"#tup": [1]}, "a list of the elements"),
        ("counts", {"includes": [1]}, "of type frozenset"),
    ],
)
def test_the_log_of_an_uncompiled_spec_names_the_other_reading(name, item, rival):
    (guess,) = guesses_in_log({"event": "step", "global": {name: item}})
    assert guess.startswith(f"log:1, {name}: ")
    assert guess.endswith(f"but may be {rival}")


@pytest.mark.parametrize(
    "told", [{"message": {"term": 1}}, {"parameters": {"message": {"term": 1}}}]
)
def test_so_it_does_for_an_argument(told):
    assert guesses_in_log({"event": "receive", **told})


@pytest.mark.parametrize(
    ("name", "item"),
    [
        ("ping", {"term": 1}),
        ("twin", variant("Ping", {"term": 1})),
        ("short", {"term": 1}),
        ("long", {"is_granted": True}),
        ("call", {"kind": "get", "key": 1}),
        ("rank", "leader"),
        ("member", "LEADER"),
        ("member", {"any_of": [["leader"], "LEADER"]}),
        ("one_row", [[]]),
        ("bag", {"#tup": [0]}),
        ("flat", {"#map": []}),
        ("flat", variant("Some", [[]])),
        ("last", variant("Some", [{"term": 1}])),
        ("numbered", {"1": 0}),
        ("some_record", variant("Ping", {"term": 1})),
        ("some_member", "LEADER"),
        ("by_name", {"any_of": [{"a": [1, {"term": 1}], "b": 0}, {"a": {"length": 2}}]}),
    ],
)
def test_it_has_no_doubt_where_the_type_or_the_name_decides(name, item):
    assert not guesses_in_log({"event": "step", "global": {name: item}})


def test_a_log_may_have_a_value_that_is_as_deep_as_a_state_shows_it():
    assert matches(nested(lambda rest: {"rest": rest}, None, 100), nested(Chain, None, 100))


class Answered(Spec):
    @request
    def some_record(self):
        return [Ping(1)]

    @request
    def some_member(self):
        return Rank.LEADER

    @request
    def some_text(self):
        return "chief"

    @request
    def some_flag(self):
        return Access(0)

    @request
    def member(self) -> int | Rank:
        return Rank.LEADER

    @request
    def number(self) -> int | Rank:
        return 3

    @request
    def speed(self) -> int | Speed:
        return Speed.FAST

    @request
    def members(self) -> dict[str, list[int | Rank]]:
        return {"a": [Rank.LEADER]}

    @request
    def text(self) -> Title | str:
        return "chief"

    @request
    def twin(self) -> Ping | Pong:
        return Pong(1)


@pytest.mark.parametrize(
    ("name", "answer", "count"),
    [
        ("some_record", [{"term": 1}], 1),
        ("some_record", [variant("Ping", {"term": 1})], 0),
        ("some_member", "leader", 1),
        ("some_member", "LEADER", 0),
        ("some_text", "chief", 1),
        ("some_flag", None, 1),
        ("some_flag", "none", 1),
        ("member", 3, 1),
        ("member", "LEADER", 0),
        ("number", 3, 0),
        ("speed", 2, 0),
        ("members", {"a": [3]}, 1),
        ("text", "chief", 1),
        ("twin", {"term": 1}, 1),
    ],
)
def test_an_answer_that_passes_by_a_guess_has_the_doubt(name, answer, count):
    found = check_history(events((name, None, answer)), Answered)
    assert found.word == "linearizable"
    assert len(guesses(found.history)) == count


class Returned(Spec):
    side: Rank = Rank.LEADER

    @request
    def turn(self) -> Rank | str:
        return self.side


@pytest.mark.slow
@pytest.mark.parametrize("result", ["leader", "LEADER"])
def test_the_result_of_a_program_has_it_too(result):
    found = of_program(Returned, state={"side": result})
    assert found.status is Status.HOLDS
    notes = [x.subject for x in found.omissions if "may be the string 'leader'" in x.subject]
    assert bool(notes) is (result == "leader")


class Imported(Spec):
    servers: Nodes = parameter(1)
    error: Link | None = None
    leader: Node | None = None
    name: Literal["alice"] | None = None
    link: Link = Link.OUT
    end: End = End()
    last: End | Ping = End()

    @action
    def step(self) -> None:
        self.link = Link.OUT


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "item", "is_guess"),
    [
        ("error", "NOT_LEADER", True),
        ("error", {"tag": "NotFound"}, True),
        ("error", "NONE_OF_THEM", True),
        ("error", "Nil", False),
        ("leader", "NoQuorum", True),
        ("leader", "NoOne_OF_SERVER", False),
        ("name", "nobody", True),
        ("name", "None", False),
        ("link", "OUT_OF_SYNC", True),
        ("link", {"tag": "OUT_OF_SYNC"}, True),
        ("link", "OUT_OF_LINK", False),
        ("link", "out_OF_DIRECTION", False),
        ("end", "END_OF_FILE", True),
        ("last", {"type": "END_OF_FILE"}, True),
        ("last", ["END_OF_FILE"], True),
        ("last", "End_OF_MESSAGE", False),
    ],
)
def test_an_import_says_where_a_name_may_be_one_that_the_spec_lacks(name, item, is_guess, tmp_path):
    state = {"error": None, "leader": None, "name": None, "link": "OUT", "end": {}, "last": "End"}
    result = imported(Imported, [state | {name: item}], tmp_path)
    assert result.status is Status.HOLDS
    assert bool(guesses(result)) is is_guess


class Reported(Spec):
    servers: Nodes = parameter(1)
    granted: bool | None = None
    level: Literal[1, 2] | None = None
    suffix: Literal["", "s"] | None = None
    text: Link | str | None = None
    link: Link | None = None
    leader: Node | None = None

    @action
    def step(self) -> None:
        self.link = None


@pytest.mark.parametrize("name", ["granted", "level", "suffix", "text", "link", "leader"])
def test_an_empty_report_is_surely_none_only_in_place_of_a_name(name):
    reported = ReportedClass(machine_of(Reported, {}, ()), ReportStyle())
    assert reported.decoded(name, "") is None
    assert bool(reported.guesses()) is (name not in ("link", "leader"))
