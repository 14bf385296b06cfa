"""Senders and receivers are inferred from a message's fields."""

from __future__ import annotations

import pytest

from quorate.language.ir.nodes import Kind
from quorate.language.values.labels import Label
from quorate.traces.formatting import GenericRecord
from quorate.traces.participants.events import SYSTEM, infer_event

ASK = GenericRecord("Ask", (("sender", "a"), ("to", "b")))


@pytest.mark.parametrize(
    ("message", "ends"),
    [
        (ASK, ("a", "b")),
        (GenericRecord("Call", (("request", ASK), ("number", 1))), ("a", "b")),
        (GenericRecord("Accept", (("to", "b"), ("value", "v"))), (SYSTEM, "b")),
        (GenericRecord("Promise", (("to", "b"), ("acceptor", "a"))), ("a", "b")),
    ],
)
def test_the_ends_of_a_message(message: GenericRecord, ends: tuple[str, str]) -> None:
    event = infer_event(Label("receive", Kind.DELIVER, (("message", message),)))
    assert (event.source, event.target) == ends
