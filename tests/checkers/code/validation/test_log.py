"""The format of log lines, and the errors for malformed ones."""

from __future__ import annotations

import json
from enum import IntEnum
from typing import Any

import pytest

from quorate.checkers.code.validation import LogEvent, read_log
from quorate.harness import LogMap
from quorate.language import Map, Spec, action, each, instantiate
from quorate.language.values.core import FrozenMap
from quorate.models.raft.spec import Raft
from quorate.traces import TraceError

INSTANCE = instantiate(Raft, {"servers": 2, "values": 1, "max_log": 3, "max_term": 3})
NAMES = [variable.name for variable in INSTANCE.ir.variables]
(FIRST,) = INSTANCE.reference().initial_states()
START = dict(zip(NAMES, FIRST, strict=True))  # type: ignore[arg-type]
REPLY = {"sender": "server1", "to": "server2", "term": 1, "vote_granted": True}


def read(line: dict[str, Any] | str, log_map: LogMap | None = None) -> LogEvent:
    text = line if isinstance(line, str) else json.dumps(line)
    (event,) = read_log([text], "a.ndjson", INSTANCE, log_map)
    return event


def admits(told: dict[str, Any], node: str = "server1", **state: Any) -> bool:
    """True if a line with this state matches the initial state, changed by `state`."""
    event = read({"event": "time_out", "node": node, "state": told})
    return event.admits(tuple((START | state)[name] for name in NAMES))


@pytest.mark.parametrize(
    ("told", "is_so"),
    [
        ({"current_term": 0}, True),
        ({"current_term": {"#bigint": "0"}}, True),
        ({"current_term": 1}, False),
        ({"role": "FOLLOWER"}, True),
        ({"role": "leader"}, False),
        ({"voted_for": None}, True),
        ({"voted_for": {"tag": "Nothing", "value": []}}, True),
        ({"voted_for": "server2"}, False),
        ({"voted_for": {"tag": "Some", "value": ["server2"]}}, False),
        ({"log": []}, True),
        ({"log": {"length": 0}}, True),
        ({"log": {"last": {"term": 1}}}, False),
        ({"next_index": {"server2": 1}}, True),
        ({"next_index": {"#map": [["server1", 1], ["server2", 2]]}}, False),
        ({"votes": {"#set": []}}, True),
        ({"votes": {"includes": ["server1"]}}, False),
        ({"current_term": {"any_of": [0, 3]}}, True),
        ({"current_term": {"any_of": [2, 3]}}, False),
        ({"network": {"includes": []}, "crashes": 0}, True),
    ],
)
def test_a_line_tells_a_part_of_the_state(told: dict[str, Any], is_so: bool) -> None:
    assert admits(told) is is_so


class Speed(IntEnum):
    """Members as JSON writes them: by their numbers."""

    OFF = 0
    SLOW = 10
    FAST = 20


class Fan(Spec):
    """A fan, and how often it was switched."""

    speed: Speed = Speed.OFF
    past: Map[Speed, bool] = each(False)

    @action
    def switch(self, speed: Speed) -> None:
        """Somebody sets the speed."""
        self.past[self.speed] = True
        self.speed = speed


@pytest.mark.parametrize(
    ("told", "is_so"),
    [
        ({"speed": Speed.SLOW, "past": {Speed.OFF: True, Speed.FAST: False}}, True),
        ({"speed": "SLOW", "past": {"OFF": True}}, True),
        ({"speed": Speed.FAST}, False),
        ({"past": {Speed.SLOW: True}}, False),
    ],
)
def test_a_member_is_told_by_its_name_or_number(told: dict[str, Any], is_so: bool) -> None:
    line = json.dumps({"event": "switch", "parameters": {"speed": Speed.SLOW}, "global": told})
    (event,) = read_log([line], "fan.ndjson", instantiate(Fan))
    past = FrozenMap({speed: speed is Speed.OFF for speed in Speed})
    assert event.admits((Speed.SLOW, past)) is is_so


def test_a_message_may_be_told_in_part_and_by_its_receiver() -> None:
    reply = {"event": "receive_request_vote_reply", "message": REPLY}
    (whole,) = read(reply).candidates
    (told,) = whole.parameters
    message = told.value  # type: ignore[union-attr]
    (part,) = read({**reply, "message": {"term": 1}}).candidates[0].parameters
    assert part is not None
    assert part.admits(message)
    for node, is_so in (("server1", False), ("server2", True)):
        (there,) = read({"event": reply["event"], "node": node}).candidates[0].parameters
        assert there is not None
        assert there.admits(message) is is_so


@pytest.mark.parametrize(
    ("line", "complaint"),
    [
        ('{"event": }', "a.ndjson:1:11: not a JSON object"),
        ("[" * 100_000, "a.ndjson:1: objects and arrays are nested too deeply"),
        ("9" * 5_000, "a.ndjson:1: not a JSON object: Exceeds the limit"),
        ('{"event": "time_out", "time": NaN}', "time: expected a number, or [earliest, latest]"),
        ("[1]", "a.ndjson:1: expected a JSON object, found [1]"),
        ({"node": "server1"}, "a.ndjson:1, event: expected the name of an event, found null"),
        ({"event": "vote"}, "no action vote (actions: crash_node, "),
        ({"event": "lose"}, "the parameters rule the action lose out"),
        ({"event": "time_out", "parameters": {"who": 1}}, "time_out has no parameter who (server)"),
        ({"event": "time_out", "parameters": {"server": "s9"}}, "expected one of server1, server2"),
        ({"event": "time_out", "message": {}}, "time_out has no message"),
        ({"event": "time_out", "state": {"term": 1}}, "state: no variable term (variables: up, "),
        ({"event": "time_out", "global": {"crashes": 7}}, "an integer from 0 to 1, found 7"),
        ({"event": "time_out", "clock": {"server1": 1}}, "clock: expected a count for each node"),
        ({"event": "time_out", "time": [2, 1]}, "time: expected a number, or [earliest, latest]"),
        (
            {"event": "receive_request_vote", "message": {"from": "server1"}},
            "expected an object with fields among sender, to, ",
        ),
    ],
)
def test_a_wrong_line_is_named_with_what_is_allowed(
    line: dict[str, Any] | str, complaint: str
) -> None:
    with pytest.raises(TraceError) as raised:
        read(line)
    assert str(raised.value).startswith("a.ndjson:1")
    assert complaint in str(raised.value)


def test_a_map_gives_events_their_meaning() -> None:
    log_map = LogMap(
        events={"Elected": (), "Start": "restart_node"},
        before={"Start": ("crash_node",)},
        read=lambda line: None if line["event"] == "debug" else line,
    )
    assert read({"event": "Elected"}, log_map).candidates == ()
    start = read({"event": "Start", "node": "server2"}, log_map)
    assert [one.action.name for one in (*start.before, *start.candidates)] == [
        "crash_node",
        "restart_node",
    ]
    assert read_log(['{"event": "debug"}', ""], "log", INSTANCE, log_map) == ()
    with pytest.raises(TraceError, match="the event Stop: no action halt"):
        read({"event": "Elected"}, LogMap(events={"Stop": "halt"}))
    with pytest.raises(TraceError, match="1: KeyError: 'type'"):
        read({"event": "Elected"}, LogMap(read=lambda line: line["type"]))


@pytest.mark.parametrize("line", [{"node": "server0"}, {"parameters": {"server": "server0"}}])
def test_nodes_counted_from_zero_are_explained(line: dict[str, Any]) -> None:
    with pytest.raises(TraceError, match="the log counts nodes from 0, and the spec from 1"):
        read({"event": "time_out", **line})
