"""Logs of real Raft servers: correct ones are runs of the spec, others part from it at the mistake.

A server with a flaw does what a correct one does until the flaw shows, as both runs have the same
seed: the first line that differs is where validation has to stop.
"""

from __future__ import annotations

import json
from functools import cache
from typing import Any

import pytest

from quorate.api.catalog.registry import find
from quorate.api.running.instances import build
from quorate.checkers.code.validation import EventOrder, Validation, Verdict, read_log, validate
from quorate.implementations.raft import RaftFlaw
from quorate.language.instance import Instance
from quorate.tests.depth import by_depth, sample, shallow_cases, when_deep
from quorate.tests.implementations.raft.logged import event_log

EVENTS = 1500
BEYOND = by_depth(50, EVENTS)
"""The events that are kept after a mistake. Validation stops there, but all are read first."""
MODEL = find("raft")
LOG_MAP, PARAMETERS = MODEL.log_map("raft")


@cache
def instance() -> Instance:
    return build(MODEL, PARAMETERS, ())


@cache
def log(seed: int, *flaws: RaftFlaw) -> tuple[str, ...]:
    return tuple(event_log(seed, EVENTS, *flaws))


def validated(
    lines: tuple[str, ...] | list[str], order: EventOrder | None = EventOrder.LOG
) -> Validation:
    events = read_log(lines, "log", instance(), LOG_MAP)
    return validate(instance(), events, LOG_MAP, order=order)


@pytest.mark.slow
@pytest.mark.parametrize("seed", sample(range(1, 5), 1))
def test_the_log_of_correct_servers_is_that_of_a_run(seed: int) -> None:
    found = validated(log(seed))
    assert (found.verdict, found.passed, len(found.states)) == (Verdict.VALID, EVENTS, 1)


@pytest.mark.slow
def test_the_logs_of_the_servers_may_be_joined_in_any_order() -> None:
    apart = sorted(log(3), key=lambda line: str(json.loads(line)["node"]))
    assert validated(apart).verdict is Verdict.INVALID
    found = validated(apart, order=None)
    assert (found.verdict, found.order) == (Verdict.VALID, EventOrder.CLOCK)


@pytest.mark.slow
@shallow_cases("vote_not_recorded---", "ack_own_last_index---")
@pytest.mark.parametrize(
    ("flaw", "seed", "action", "difference"),
    [
        (RaftFlaw.VOTE_NOT_RECORDED, 1, "receive_request_vote", "voted_for"),
        (RaftFlaw.ACK_BEFORE_FSYNC, 3, "restart_node", "log"),
        (RaftFlaw.ACK_OWN_LAST_INDEX, 1, "receive_append_entries", "network"),
        *when_deep(
            (
                RaftFlaw.FOLLOWER_CLEARS_VOTE_ON_LEADER_DISCOVERY,
                1,
                "receive_append_entries",
                "voted_for",
            ),
            (RaftFlaw.TERM_BUMP_KEEPS_VOTE, 4, "receive_append_entries_reply", "voted_for"),
            (RaftFlaw.LEADER_SELF_VOTE_LOST, 3, "restart_node", "voted_for"),
            (RaftFlaw.TRUNCATE_UNCONDITIONALLY, 1, "receive_append_entries", "log"),
            (RaftFlaw.COMMIT_ANY_TERM, 2, "receive_append_entries_reply", "commit_index"),
            (RaftFlaw.COMMIT_NOT_MONOTONIC, 1, "receive_append_entries", "commit_index"),
            (
                RaftFlaw.COMMIT_SCAN_BREAKS_ON_OLD_TERM,
                1,
                "receive_append_entries_reply",
                "commit_index",
            ),
            (RaftFlaw.MATCH_NOT_MONOTONIC, 1, "receive_append_entries_reply", "match_index"),
            (RaftFlaw.NACK_ADVANCES_MATCH, 1, "receive_append_entries", "network"),
            (RaftFlaw.STALE_TERM_APPEND_ACCEPTED, 4, "receive_append_entries", "commit_index"),
        ),
    ],
    ids=lambda value: value.value if isinstance(value, RaftFlaw) else "",
)
def test_a_flaw_is_found_where_it_first_shows(
    flaw: RaftFlaw, seed: int, action: str, difference: str
) -> None:
    correct = log(seed)
    flawed = log(seed, flaw)
    first = next(n for n, pair in enumerate(zip(correct, flawed, strict=True)) if len({*pair}) > 1)
    found = validated(flawed[: first + BEYOND])
    assert (found.verdict, found.passed) == (Verdict.INVALID, first)
    (reason,) = found.reasons
    assert reason.step.startswith(f"{action}(")
    assert any(one.startswith(difference) for one in reason.differences)


def places(event: str) -> list[int]:
    """The positions of such events in the log, without the first few."""
    return [n for n, line in enumerate(log(1)) if json.loads(line)["event"] == event][3:]


def test_a_request_that_is_missing_leaves_nothing_to_send() -> None:
    lines = list(log(1))
    place = places("ClientRequest")[0]
    del lines[place]
    found = validated(lines[: place + BEYOND])
    assert (found.verdict, found.passed) == (Verdict.INVALID, place)
    (reason,) = found.reasons
    (guard,) = reason.guards
    assert guard.text == "len(self.log[server]) >= self.next_index[server][peer]"
    assert guard.place.partition(":")[0].endswith("models/raft/spec.py")


def test_what_is_sent_before_it_was_asked_for_is_found() -> None:
    lines = list(log(1))
    place = places("ClientRequest")[0]
    lines[place], lines[place + 1] = lines[place + 1], lines[place]
    assert validated(lines[: place + BEYOND]).passed == place


@pytest.mark.slow
@pytest.mark.parametrize(
    ("event", "change"),
    [
        ("Received", {"commit_index": 0}),
        ("Received", {"role": "CANDIDATE"}),
        ("ClientRequest", {"last_index": 1}),
        ("ClientRequest", {"term": 0}),
        ("ElectionTimeout", {"voted_for": None}),
    ],
)
def test_a_changed_field_is_named(event: str, change: dict[str, Any]) -> None:
    lines = list(log(2)[: by_depth(EVENTS // 3, None)])
    place = [n for n, line in enumerate(lines) if json.loads(line)["event"] == event][-1]
    line = json.loads(lines[place])
    line["state"] |= change
    lines[place] = json.dumps(line)
    found = validated(lines)
    assert (found.verdict, found.passed) == (Verdict.INVALID, place)
    (reason,) = found.reasons
    assert len(reason.differences) == 1
