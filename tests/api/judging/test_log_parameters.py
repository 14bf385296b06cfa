"""A log that fails because of a parameter gets the `--set` that helps."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from quorate.tests.cli.specs import write

DOOR = """
from enum import Enum

from quorate.language import Spec, action, parameter, require, within


class Lock(Enum):
    NONE = 1
    BOLT = 2
    KEY = 3


class Door(Spec):
    bell: bool = parameter(False)
    power: bool = parameter(False)
    lock: Lock = parameter(Lock.NONE)
    knocks: int = parameter(0)
    max_calls: int = parameter(1)
    seats: int = parameter(2)
    heard: int = 0
    guests: int = 0

    def is_wired(self) -> bool:
        return self.bell and self.power

    @action
    def ring(self) -> None:
        require(self.is_wired())
        self.heard = 1

    @action
    def unlock(self) -> None:
        require(self.lock is Lock.KEY)
        self.heard = 1

    @action
    def knock(self) -> None:
        require(self.heard < self.knocks)
        self.heard += 1

    @action
    def call(self) -> None:
        within(self.heard < self.max_calls, "more calls")
        self.heard += 1

    @action
    def enter(self) -> None:
        require(self.heard > 0)
        require(self.guests < self.seats)
        self.guests += 1
"""


def validated(quorate, events: str, *options: str):
    write(Path(), "door.py", DOOR)
    lines = [json.dumps({"event": event}) for event in events.split()]
    write(Path(), "door.ndjson", "\n".join(lines))
    return quorate("validate", "door.ndjson", "--model", "door.py", *options)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("events", "options", "helpful"),
    [
        ("enter", "--unlogged ring", "--set bell=true --set power=true"),
        ("enter", "--unlogged unlock", "--set lock=key"),
        ("enter", "--unlogged knock", "--set knocks=1"),
        ("knock", "", "--set knocks=1"),
        ("call call call", "", "--set max_calls=4"),
        ("unlock", "", "--set lock=key"),
    ],
)
def test_the_options_that_are_named_make_the_log_valid(quorate, events, options, helpful):
    ran = validated(quorate, events, *options.split())
    assert ran.status == (2 if events == "unlock" else 1)
    assert helpful in " ".join((ran.out + ran.err).split())
    assert validated(quorate, events, *options.split(), *helpful.split()).status == 0


@pytest.mark.slow
def test_a_broken_rule_is_not_blamed_on_a_parameter(quorate):
    ran = validated(quorate, "call enter enter enter", "--unlogged", "unlock", "--json", "-")
    assert ran.json["ruled_out"] == {"unlock": {"lock": "NONE"}}
    assert ran.json["helpful_parameters"] == {}


def test_options_that_help_only_for_a_while_do_not_promise_a_valid_log(quorate):
    ran = validated(quorate, "enter enter enter", "--unlogged", "unlock")
    assert "the spec follows 2 of the events with --set lock=key" in ran.out


IDLE = """\
{"event": "time_out", "node": "server1"}
{"event": "receive_request_vote", "node": "server3"}
{"event": "receive_request_vote_reply", "node": "server1"}
{"event": "receive_append_entries", "node": "server2"}
"""


@pytest.mark.slow
def test_the_log_of_an_idle_raft_needs_heartbeats(quorate):
    write(Path(), "idle.ndjson", IDLE)
    options = "--model raft --set servers=3 --unlogged send_heartbeat"
    ran = quorate("validate", "idle.ndjson", *options.split(), "--json", "out.json")
    assert ran.status == 1
    assert ran.json["ruled_out"] == {"send_heartbeat": {"heartbeats": False}}
    assert ran.json["helpful_parameters"] == {"heartbeats": True}
    assert "is valid with" in ran.out  # The JSON does not say how far these values help.
