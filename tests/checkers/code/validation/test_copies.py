"""Logs of a network that may deliver again: what stays in flight is not searched for."""

from __future__ import annotations

import json
from typing import Annotated, Any

from quorate.checkers.code.validation import (
    Validation,
    ValidationLimits,
    Verdict,
    read_log,
    validate,
)
from quorate.language import Nodes, Set, between, deliver, empty, instantiate, record, request
from quorate.models.environment import BoundedNetwork


@record
class Letter:
    """One of many."""

    number: Annotated[int, between(0, 63)]


class Post(BoundedNetwork[Letter]):
    """Letters arrive, some more than once."""

    people: Nodes
    read: Set[Letter] = empty()

    @request
    def write(self, message: Letter) -> None:
        """Send a letter."""
        self.send(message)

    @deliver
    def get(self, message: Letter) -> None:
        """Receive one."""
        self.receive(message)
        self.read.add(message)


def validated(*events: tuple[str, int], **parameters: Any) -> Validation:
    given = {"people": 1, "max_messages": 1000, "duplicating": True, **parameters}
    instance = instantiate(Post, given)
    lines = [json.dumps({"event": one, "message": {"number": n}}) for one, n in events]
    return validate(instance, read_log(lines, "log", instance), limits=ValidationLimits(states=2))


def test_each_arrival_leaves_one_state() -> None:
    events = [event for n in range(20) for event in (("write", n), ("get", n), ("get", n))]
    assert validated(*events).verdict is Verdict.VALID
    assert validated(*events, duplicating=False).verdict is Verdict.INVALID
    assert validated(*events, ("get", 21)).verdict is Verdict.INVALID


def test_what_was_lost_leaves_room() -> None:
    """A message that stays in flight for ever must not keep others out."""
    sent = ("write", 1), ("write", 2), ("get", 2)
    assert validated(*sent, max_messages=1, duplicating=False, lossy=True).passed == 3
    assert validated(*sent, max_messages=1, duplicating=False).passed == 1
    copies = ("write", 1), ("get", 1), ("write", 2), ("get", 2)
    assert validated(*copies, max_messages=1).passed == 4
    assert validated(*copies, ("get", 1), max_messages=1).passed == 4
