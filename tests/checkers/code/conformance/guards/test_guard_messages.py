"""Guards that may describe the world: the code is not asked to break them, and a doubt says so."""

# ruff: noqa: RUF012

import asyncio
from dataclasses import dataclass
from typing import NamedTuple

import pytest

from quorate.checkers.code.conformance import conform
from quorate.harness import Control
from quorate.language import (
    Node,
    Nodes,
    Spec,
    action,
    crash,
    deliver,
    invariant,
    point,
    process,
    request,
    require,
)
from quorate.language.cpython_fallback import under_cpython
from quorate.support.errors import UsageError

from .test_guard_networks import Obedient
from .test_guards import Server, attached, doubts, run, variant, verdicts, with_guards

__all__ = ["with_guards"]


def reasons(result):
    return {guard.name: guard.because for guard in result.guards if guard.because}


@dataclass(frozen=True)
class Parcel:
    item: Node


class Post(Spec):
    """The argument of the delivery is in `ordered` too, which is no network."""

    items: Nodes
    ordered: set[Node] = set()
    shipped: set[Node] = set()
    network: set[Parcel] = set()

    @request
    def order(self, item: Node) -> None:
        require(item not in self.shipped)
        self.ordered.add(item)

    @action
    def ship(self, item: Node) -> None:
        require(item in self.ordered and item not in self.shipped)
        self.shipped.add(item)
        self.network.add(Parcel(item))

    @deliver
    def arrive(self, item: Node) -> None:
        require(Parcel(item) in self.network)
        self.network.remove(Parcel(item))
        self.ordered.discard(item)

    @invariant
    def only_orders(self) -> bool:
        return all(parcel.item in self.ordered for parcel in self.network)


class Office(Server):
    def __init__(self):
        self.ordered = set()
        self.shipped = set()
        self.network = set()

    def order(self, item):
        if item not in self.shipped:
            self.ordered.add(item)

    def ship(self, item):
        if item not in self.shipped:
            self.shipped.add(item)
            self.network.add(Parcel(item))

    def arrive(self, item):
        self.network.remove(Parcel(item))
        self.ordered.discard(item)


@pytest.mark.slow
def test_a_set_that_has_the_argument_of_a_delivery_is_not_its_network():
    found = verdicts(run(Office, Post, {"items": 1}))
    assert found == {"ship: item in self.ordered": "missing"}


@dataclass(frozen=True)
class Ack:
    sender: Node


class Quorum(Spec):
    voters: Nodes
    msgs: set[Ack] = set()
    is_committed: bool = False

    @action
    def vote(self, voter: Node) -> None:
        self.msgs.add(Ack(voter))

    @action
    def commit(self) -> None:
        require(len(self.msgs) == len(self.voters))
        self.is_committed = True

    @invariant
    def unanimous(self) -> bool:
        return not self.is_committed or len(self.msgs) == len(self.voters)


class Coordinator(Server):
    def __init__(self):
        self.msgs = set()
        self.is_committed = False

    def vote(self, voter):
        self.msgs.add(Ack(voter))

    def commit(self):
        self.is_committed = True


COUNTING = "commit: len(self.msgs) == len(self.voters)"


@pytest.mark.slow
def test_one_message_leaves_only_the_guess_of_the_network():
    result = run(Coordinator, Quorum, {"voters": 1})
    assert not verdicts(result)
    assert doubts(result) == {"GUESSED_ROLE"}


def test_a_guard_that_counts_messages_is_a_doubt():
    result = run(Coordinator, Quorum, {"voters": 2})
    assert reasons(result) == {
        COUNTING: "the code was not asked, since it counts the messages in msgs"
    }
    assert result.guards[0].claim == "unanimous"
    assert doubts(result) == {"UNTESTED_GUARD", "GUESSED_ROLE"}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("voters", "adapter", "expected"),
    [
        (1, {"message_variables": ("msgs",)}, {}),
        (2, {"trusted": (COUNTING,)}, {COUNTING: "assumed"}),
        (2, {"message_variables": ()}, {COUNTING: "missing"}),
    ],
)
def test_one_message_or_a_declaration_leaves_no_doubt(voters, adapter, expected):
    result = run(Coordinator, Quorum, {"voters": voters}, **adapter)
    assert verdicts(result) == expected
    assert not doubts(result)


class Flag(Spec):
    is_sent: bool = False
    is_done: bool = False

    @action
    def send(self) -> None:
        self.is_sent = True

    @deliver
    def take(self) -> None:
        require(self.is_sent)
        self.is_done = True

    @invariant
    def in_order(self) -> bool:
        return self.is_sent or not self.is_done


@pytest.mark.slow
@pytest.mark.parametrize(
    ("adapter", "expected"),
    [({}, {"take: self.is_sent": "undecided"}), ({"message_variables": "is_sent"}, {})],
)
def test_a_delivery_whose_message_is_a_flag_is_never_asked_for_too_early(adapter, expected):
    too_early = []

    class Receiver(Server):
        def __init__(self):
            self.is_sent = False
            self.is_done = False

        def send(self):
            self.is_sent = True

        def take(self):
            too_early.append(not self.is_sent)
            self.is_done = True

    assert verdicts(run(Receiver, Flag, {}, **adapter)) == expected
    assert set(too_early) == {False}


class Follower(Obedient):
    def apply(self, label, before, after):
        self.state = after


class Receipts(Spec):
    """`shipped` may be the network, or something that the receiver has to look up."""

    items: Nodes
    shipped: set[Node] = set()
    billed: set[Node] = set()

    @action
    def ship(self, item: Node) -> None:
        self.shipped.add(item)

    @deliver
    def bill(self, item: Node) -> None:
        require(item in self.shipped)
        self.billed.add(item)

    @invariant
    def only_shipped(self) -> bool:
        return self.billed <= self.shipped


@pytest.mark.slow
@pytest.mark.parametrize(
    ("names", "expected"), [(None, ["undecided"]), ((), ["missing"]), ("shipped", [])]
)
def test_a_set_that_has_a_plain_argument_is_only_guessed_to_be_a_network(names, expected):
    adapter = {} if names is None else {"message_variables": names}
    result = run(lambda: Follower([]), Receipts, {"items": 1}, **adapter)
    assert list(verdicts(result).values()) == expected


class LoneSet(Spec):
    voters: Nodes
    msgs: set[Ack] = set()
    seen: int = 1

    @action
    def vote(self, voter: Node) -> None:
        self.msgs.add(Ack(voter))

    @deliver
    def take(self) -> None:
        require(len(self.msgs) == 1)
        self.seen = len(self.msgs)

    @invariant
    def alone(self) -> bool:
        return self.seen <= 1


class LoneQueue(LoneSet):
    msgs: list[Ack] = []

    @action
    def vote(self, voter: Node) -> None:
        require(Ack(voter) not in self.msgs)
        self.msgs.append(Ack(voter))


@pytest.mark.slow
@pytest.mark.parametrize("spec", [LoneSet, LoneQueue])
def test_a_guard_that_a_further_message_makes_false_is_a_doubt(spec):
    found = reasons(run(lambda: Follower([]), spec, {"voters": 2}))
    assert "it counts the messages in msgs" in found["take: len(self.msgs) == 1"]


def test_a_misspelt_message_variable_is_refused():
    with pytest.raises(UsageError, match="'mgs', which is no variable of the spec"):
        run(Coordinator, Quorum, {"voters": 1}, message_variables=["mgs"])


@pytest.mark.parametrize("adapter", [{"message_variables": 3}, {"trusted": None}])
def test_a_declaration_that_lists_nothing_is_refused(adapter):
    with pytest.raises(UsageError, match="has to be a tuple of names"):
        run(Coordinator, Quorum, {"voters": 1}, **adapter)


class Mirrors(Spec):
    primary_up: bool = True
    backup_up: bool = True
    is_unmirrored: bool = False

    @crash
    def lose_primary(self) -> None:
        require(self.primary_up)
        self.primary_up = False

    @crash
    def lose_backup(self) -> None:
        require(self.backup_up)
        self.backup_up = False

    @request
    def write(self) -> None:
        require(self.primary_up and self.backup_up)
        self.is_unmirrored = self.is_unmirrored or not self.backup_up

    @invariant
    def mirrored(self) -> bool:
        return not self.is_unmirrored


class Primary(Server):
    def __init__(self):
        self.primary_up = True
        self.backup_up = True
        self.is_unmirrored = False

    def lose_primary(self):
        self.primary_up = False

    def lose_backup(self):
        self.backup_up = False

    def write(self):
        assert self.primary_up
        if self.backup_up:
            return
        self.write_alone()

    def write_alone(self):
        self.is_unmirrored = True


@pytest.mark.parametrize(
    ("session", "verdict"),
    [(Primary, "undecided"), (variant(Primary, write_alone=lambda self: None), "kept")],
)
def test_a_guard_that_a_node_is_up_is_tested_if_a_claim_needs_it(session, verdict):
    assert verdicts(run(session, Mirrors, {})) == {"write: self.backup_up": verdict}


class Upload(Spec):
    is_stored: bool = False
    is_published: bool = False

    @process
    async def store(self) -> None:
        await point("write")
        self.is_stored = True

    @request
    def publish(self) -> None:
        require(self.is_stored)
        self.is_published = True

    @invariant
    def published_is_stored(self) -> bool:
        return self.is_stored or not self.is_published


class Uploader(Server):
    is_careless = False

    def __init__(self):
        self.is_stored = False
        self.is_published = False

    async def store(self):
        await asyncio.sleep(0)
        self.is_stored = True

    def publish(self):
        self.is_published = self.is_stored or self.is_careless


@pytest.mark.slow
@pytest.mark.parametrize(("is_careless", "verdict"), [(False, "kept"), (True, "missing")])
def test_the_actions_beside_a_process_have_their_guards_tested(is_careless, verdict):
    session = variant(Uploader, is_careless=is_careless)
    result = run(session, Upload, {}, control=Control.SCHEDULED)
    assert verdicts(result) == {"publish: self.is_stored": verdict}
    assert all(group.trace.meta.processes for group in result.groups)


class Token(NamedTuple):
    is_valid: bool


class Ring(Spec):
    nodes: Nodes
    network: set[Token] = {Token(is_valid=True)}
    holders: set[Node] = set()

    @deliver
    def take(self, node: Node) -> None:
        require(Token(is_valid=True) in self.network)
        self.network.clear()
        self.holders.add(node)

    @invariant
    def exclusive(self) -> bool:
        return len(self.holders) <= 1


class Slot(Spec):
    nodes: Nodes
    wire: Token | None = None
    holders: set[Node] = set()

    @action
    def send(self) -> None:
        self.wire = None if self.holders else Token(is_valid=True)

    @deliver
    def take(self, node: Node) -> None:
        require(self.wire is not None)
        self.wire = None
        self.holders.add(node)

    @invariant
    def exclusive(self) -> bool:
        return len(self.holders) <= 1


class FullSlot(Spec):
    nodes: Nodes
    wire: Token | None = Token(is_valid=True)
    holders: set[Node] = set()

    @deliver
    def take(self, node: Node) -> None:
        require(self.wire is not None)
        self.wire = None
        self.holders.add(node)

    @invariant
    def exclusive(self) -> bool:
        return len(self.holders) <= 1


class FullQueue(Spec):
    nodes: Nodes
    channel: list[str] = ["token"]
    holders: set[Node] = set()

    @deliver
    def take(self, node: Node) -> None:
        require(len(self.channel) > 0)
        self.channel = []
        self.holders.add(node)

    @invariant
    def exclusive(self) -> bool:
        return len(self.holders) <= 1


@pytest.mark.slow
@pytest.mark.parametrize("spec", [Ring, Slot, FullSlot, FullQueue])
def test_a_token_is_not_delivered_twice_and_its_guard_is_listed(spec):
    holders = []

    def apply(self, label, before, after):
        holders.append(len(after["holders"]))
        self.state = after

    session = variant(Obedient, apply=apply)
    (guard,) = run(lambda: session([]), spec, {"nodes": 2}).guards
    assert max(holders) == 1
    assert (guard.action, guard.verdict.value) == ("take", "waiting")


class Chat(Spec):
    """`messages` is a store, and the network has another name."""

    items: Nodes
    messages: set[Node] = set()
    bus: set[Parcel] = set()
    read: set[Node] = set()

    @request
    def store(self, item: Node) -> None:
        self.messages.add(item)

    @action
    def send(self, item: Node) -> None:
        self.bus.add(Parcel(item))

    @deliver
    def take(self, parcel: Parcel) -> None:
        require(parcel in self.bus and parcel.item in self.messages)
        self.read.add(parcel.item)

    @invariant
    def only_known(self) -> bool:
        return all(Parcel(item) in self.bus and item in self.messages for item in self.read)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("names", "expected"), [(None, ["undecided", "undecided"]), ("bus", ["missing"])]
)
def test_a_usual_name_does_not_hide_the_variable_that_has_the_message(names, expected):
    result = run(lambda: Follower([]), Chat, {"items": 1}, message_variables=names)
    assert list(verdicts(result).values()) == expected


class Link(Spec):
    nodes: Nodes
    sent: set[Node] = set()
    link: list[tuple[Node, bool]] = []
    heard: set[Node] = set()

    @action
    def send(self, node: Node) -> None:
        if node not in self.sent:
            self.sent.add(node)
            self.link.append((node, True))

    @deliver
    def take(self, message: tuple[Node, bool]) -> None:
        require(len(self.link) > 0 and self.link[0] == message)
        self.link = self.link[1:]
        self.heard.add(message[0])

    @invariant
    def only_senders(self) -> bool:
        return self.heard <= self.sent


class PlainLink(Spec):
    nodes: Nodes
    sent: set[Node] = set()
    link: list[Node] = []
    heard: set[Node] = set()

    @action
    def send(self, node: Node) -> None:
        if node not in self.sent:
            self.sent.add(node)
            self.link.append(node)

    @deliver
    def take(self, node: Node) -> None:
        require(len(self.link) > 0 and self.link[0] == node)
        self.link = self.link[1:]
        self.heard.add(node)

    @invariant
    def only_senders(self) -> bool:
        return self.heard <= self.sent


@pytest.mark.slow
@pytest.mark.parametrize("spec", [Link, PlainLink])
def test_the_head_of_a_queue_is_not_replaced_by_a_message_that_nobody_sent(spec):
    made_up = []

    def apply(self, label, before, after):
        if label.action == "take":
            made_up.append(label.parameters[0][1] not in before["link"])
        self.state = after

    session = variant(Obedient, apply=apply)
    result = run(lambda: session([]), spec, {"nodes": 2})
    assert set(made_up) == {False}
    assert result.agreement.value == "conforms"


class Quota(Spec):
    left: dict[tuple[bool, bool], int] = {(True, True): 10**12}
    is_used: bool = False

    @request
    def use(self) -> None:
        require(not self.is_used)
        self.is_used = True
        self.left[True, True] -= 1

    @invariant
    def once(self) -> bool:
        return self.left[True, True] >= 10**12 - 1


@pytest.mark.slow
def test_a_large_number_under_a_pair_is_not_read_as_that_many_messages():
    assert verdicts(run(lambda: Follower([]), Quota, {})) == {"use: not self.is_used": "missing"}


@dataclass(frozen=True)
class Answer:
    kind: bool
    is_granted: bool


class Typed(Spec):
    msgs: set[Answer] = set()
    is_done: bool = False

    @action
    def answer(self, is_good: bool) -> None:
        self.msgs.add(Answer(is_good, is_good))

    @deliver
    def take(self, message: Answer) -> None:
        require(message in self.msgs and message.kind is True)
        self.is_done = True

    @invariant
    def answered(self) -> bool:
        return not self.is_done or Answer(kind=True, is_granted=True) in self.msgs


class Shared(Typed):
    @deliver
    def take(self, message: Answer) -> None:
        require(message in self.msgs and message.is_granted)
        self.is_done = True

    @deliver
    def log(self, message: Answer) -> None:
        require(message in self.msgs)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("spec", "guard"), [(Typed, "take: message.kind is True"), (Shared, "take: message.is_granted")]
)
def test_a_guard_that_seems_to_route_messages_is_listed(spec, guard):
    assert "for another step" in reasons(run(lambda: Follower([]), spec, {}))[guard]


class Calls(Spec):
    """The message of the delivery is in two sets, of which only one is a network."""

    items: Nodes
    bus: set[Parcel] = set()
    wanted: set[Parcel] = set()
    cancelled: set[Parcel] = set()
    is_late: bool = False

    @request
    def ask(self, item: Node) -> None:
        if Parcel(item) not in self.bus:
            self.bus.add(Parcel(item))
            self.wanted.add(Parcel(item))

    @request
    def cancel(self, item: Node) -> None:
        if Parcel(item) in self.wanted:
            self.wanted.remove(Parcel(item))
            self.cancelled.add(Parcel(item))

    @deliver
    def take(self, parcel: Parcel) -> None:
        require(parcel in self.bus and parcel in self.wanted)
        self.is_late = self.is_late or parcel in self.cancelled

    @invariant
    def in_time(self) -> bool:
        return not self.is_late


@pytest.mark.slow
@pytest.mark.parametrize(
    ("names", "verdict"), [(None, "undecided"), ("bus", "missing"), (("bus", "wanted"), "waiting")]
)
def test_a_second_set_that_has_the_message_is_not_passed_over(names, verdict):
    guards = run(lambda: Follower([]), Calls, {"items": 1}, message_variables=names).guards
    assert {x.name: x.verdict.value for x in guards}["take: parcel in self.wanted"] == verdict


@dataclass(frozen=True)
class Nack:
    sender: Node


class Sorting(Spec):
    voters: Nodes
    msgs: set[Ack | Nack] = set()
    is_committed: bool = False

    @action
    def vote(self, voter: Node, agrees: bool) -> None:
        self.msgs.add(Ack(voter) if agrees else Nack(voter))

    @deliver
    def by_class(self, message: Ack | Nack) -> None:
        require(message in self.msgs)
        require(type(message) is Ack)
        self.is_committed = True

    @deliver
    def by_key(self, message: Ack | Nack) -> None:
        require(message in self.msgs)
        require(self.header(message).get("kind") == "ack")
        self.is_committed = True

    def header(self, message):
        return {"kind": "ack" if isinstance(message, Ack) else "nack"}

    @invariant
    def agreed(self) -> bool:
        return not self.is_committed or any(isinstance(x, Ack) for x in self.msgs)


class Handlers(Coordinator):
    def vote(self, voter, agrees):
        self.msgs.add(Ack(voter) if agrees else Nack(voter))

    def by_class(self, message):
        self.commit()

    by_key = by_class


def test_a_class_routes_without_a_guess_and_a_key_like_a_field():
    adapter = attached(Handlers, message_variables=("msgs",))
    instance = under_cpython(Sorting, {"voters": 1})
    result = conform(instance, adapter, stages=["guards"])
    assert not verdicts(result)
    guesses = [x.subject for x in result.left_out if x.kind.name == "GUESSED_ROLE"]
    assert guesses == ["`kind` is taken to be the type of a message"]
