"""Roles and meanings come from a spec's docstrings and comments."""

from __future__ import annotations

from dataclasses import dataclass, replace
from enum import Enum

import pytest

from quorate.language import Node, Nodes, Spec, action, crash, deliver, drop
from quorate.language.ir.nodes import Kind
from quorate.language.ir.types import NodeSort
from quorate.language.values.labels import Label
from quorate.traces.display.glossary import attribute_meanings
from quorate.traces.formatting import step_text
from quorate.traces.participants.actors import roles_of
from quorate.traces.participants.events import events_of
from quorate.traces.trace import Trace, TraceMeta


class Phase(Enum):
    """The progress of the sale."""

    OPEN = 1


class Shop(Spec):
    buyers: Nodes

    phase: Phase = Phase.OPEN
    sold: int = 0  # items so far  # pragma: no cover

    # The books.
    paid: int = 0
    owed: int = 0
    sign: str = "# no comment"
    """The text at the door."""

    @action
    def close(self) -> None:
        """The shop keeper's day ends."""

    @action
    def serve(self, buyer: Node) -> None:
        """The shop keeper serves a buyer."""

    @action
    def leave(self, buyer: Node) -> None:
        """The buyer leaves."""

    @drop
    def lose(self) -> None:
        """The network loses a bill."""


def test_a_role_takes_the_steps_of_its_subject_and_those_of_nobody() -> None:
    buyer = (("buyer", Node(NodeSort("buyer", 1), 0)),)
    steps = [("close", ()), ("serve", buyer), ("leave", buyer), ("lose", ())]
    labels = tuple(Label(name, Kind.INTERNAL, given) for name, given in steps)
    trace = Trace((), ((),) * 5, labels, TraceMeta("shop"))
    assert [one.target for one in events_of(trace)] == ["system", "buyer1", "buyer1", "system"]
    named = replace(trace, meta=replace(trace.meta, roles=roles_of(Shop)))
    keeper = "shop keeper"
    assert [one.target for one in events_of(named)] == [keeper, keeper, "buyer1", keeper]


class TokenRing(Spec):
    @action
    def found(self) -> None:
        pass

    @action
    def inspect(self) -> None:
        """An auditor counts the tokens."""

    @crash
    def fail(self, station: int) -> None:
        """A station fails."""


class Lease(Spec):
    """A server lends a lock."""


@pytest.mark.parametrize(
    ("spec", "label", "name"),
    [
        (TokenRing, Label("found", Kind.INTERNAL), "token ring"),
        (TokenRing, Label("inspect", Kind.INTERNAL), "auditor"),
        (TokenRing, Label("fail", Kind.CRASH, (("station", 2),)), "station 2"),
        (TokenRing, Label("heal", Kind.HEAL), "network"),
        (Lease, Label("give_up", Kind.TIMEOUT), "server"),
        (
            Lease,
            Label("store", Kind.INTERNAL, (("value", Node(NodeSort("value", 1), 0)),)),
            "server",
        ),
    ],
)
def test_every_step_has_a_named_life_line(spec, label, name) -> None:
    trace = Trace((), ((), ()), (label,), TraceMeta("any", roles=roles_of(spec)))
    (event,) = events_of(trace)
    assert (event.target, event.text) == (name, step_text(label))


def test_a_variable_means_its_comment_its_group_or_its_type() -> None:
    assert attribute_meanings(Shop) == {
        "phase": "The progress of the sale.",
        "sold": "items so far",
        "paid": "The books.",
        "owed": "The books.",
        "sign": "The text at the door.",
    }


@dataclass(frozen=True)
class Deposit:
    payment: Node


class Transfer(Spec):
    @action
    def pay(self, payment: Node) -> None:
        """The first bank pays."""

    @deliver
    def book(self, message: Deposit) -> None:
        """The other bank books it."""


def test_a_message_comes_from_the_role_that_sent_it() -> None:
    payment = Node(NodeSort("payment", 1), 0)
    labels = (
        Label("pay", Kind.INTERNAL, (("payment", payment),)),
        Label("book", Kind.DELIVER, (("message", Deposit(payment)),)),
    )
    states = tuple((frozenset(one),) for one in ((), [Deposit(payment)], ()))
    trace = Trace(("network",), states, labels, TraceMeta("any", roles=roles_of(Transfer)))
    ends = [(one.source, one.target) for one in events_of(trace)]
    assert ends == [(None, "first bank"), ("first bank", "other bank")]
