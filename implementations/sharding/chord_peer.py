"""A node of a Chord ring. Messages may be lost, repeated and reordered.

A node's address is its identifier in decimal. The driver resolves it, and drops messages to
identifiers that nobody has. Nothing is stored: after a crash a node joins again.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Sequence
from dataclasses import dataclass
from enum import Enum
from typing import Any, Self

from quorate.runtime.contract import (
    BaseCore,
    BusyError,
    CancelTimer,
    CoreInterface,
    LocalError,
    NodeSetup,
    Received,
    RemoteError,
    Send,
    SetTimer,
    TimedOut,
)

from .chord import ChordMember, ChordPointers


class ChordTimer(Enum):
    """Two periods, and two deadlines that must last many periods.

    If NO_ANSWER expires although the queried node is a member, the ring may split for good.
    """

    QUERY = "query"
    NOTIFY = "notify"
    NO_ANSWER = "no answer"
    NO_NOTIFICATION = "no notification"


@dataclass(frozen=True)
class Found:
    """Event: start a new ring. All nodes of `base` get it together, and never again."""

    base: frozenset[int]


@dataclass(frozen=True)
class Join:
    """Event: walk from any member to this node's place, one node for each period of QUERY."""

    via: int


@dataclass(frozen=True)
class Joined:
    """Effect: the node is a member."""


@dataclass(frozen=True)
class JoinFailed:
    """Effect: a node on the way did not answer. Try `Join` again."""

    silent: int


@dataclass(frozen=True)
class Query:
    """Message: a request for the receiver's pointers."""

    serial: tuple[str, int]


@dataclass(frozen=True)
class Answer:
    """Message: the sender's pointers, with the serial number of the query."""

    serial: tuple[str, int]
    successors: tuple[int, ...]
    predecessor: int


@dataclass(frozen=True)
class Notify:
    """Message: the receiver is the sender's first successor."""


Message = Query | Answer | Notify
Effects = tuple[
    Send[Message] | SetTimer[ChordTimer] | CancelTimer[ChordTimer] | Joined | JoinFailed, ...
]


class ChordPeer(BaseCore[object]):
    """One node. Once it has `joined`, `member.pointers` has its neighbours."""

    interface = CoreInterface(
        messages=Message,
        requests=Found | Join,
        timers=ChordTimer,
        durations={ChordTimer.NO_ANSWER: (2000, 2000), ChordTimer.NO_NOTIFICATION: (2000, 2000)},
    )

    def __init__(
        self, me: int, ids: int, length: int, nonce: str, flaws: Iterable[str] = ()
    ) -> None:
        """All nodes share `ids` and `length`. `nonce` is new at each start: use a UUID."""
        if not 0 <= me < ids or length < 1:
            raise LocalError(f"need 0 <= me < ids and length > 0, not {me=}, {ids=}, {length=}")
        self.member = ChordMember(me, ids, flaws)
        self.length = length
        self.serial = (nonce, 0)
        self.contact: int | None = None
        self.joined = self.doubting = False

    @property
    def asked(self) -> int | None:
        """The node whose answer is awaited; None before `Found` or `Join`."""
        return self.member.to_query() if self.joined else self.contact

    def report(self) -> dict[str, Any]:
        """The neighbours, once the node is a member."""
        if not self.joined:
            return {"role": "outside"}
        own = self.member.pointers
        return {"role": "member", "successors": [*own.successors], "predecessor": own.predecessor}

    @classmethod
    def _open(cls, setup: NodeSetup, records: Sequence[Any]) -> tuple[Self, Sequence[object]]:
        if not setup.name.isdecimal():
            raise LocalError(f"a node's name is its identifier in decimal, not {setup.name!r}")
        ids = setup.get("ids", int, 2**64)
        length = setup.get("length", int, 2)
        return cls(int(setup.name), ids, length, f"{setup.nonce:x}", setup.flaws), ()

    def _handle(self, event: Found | Join | TimedOut[ChordTimer] | Received[Message]) -> Effects:
        asked = self.asked
        me = self.member.me
        match event:
            case Found(base) if asked is None and me in base and self._are_ids(*base):
                self.member.found(base, self.length)
                return SetTimer(ChordTimer.QUERY), self._next_query(), *self._enter()
            case Join(via) if asked is None and via != me and self._are_ids(via):
                self.contact = via
                return SetTimer(ChordTimer.QUERY), self._next_query()
            case TimedOut(ChordTimer.QUERY) if asked is not None:
                return Send(str(asked), Query(self.serial)), SetTimer(ChordTimer.QUERY)
            case TimedOut(ChordTimer.NO_ANSWER) if asked is not None:
                return self._give_up(asked)
            case TimedOut(ChordTimer.NOTIFY) if self.joined:
                head = self.member.pointers.successors[0]
                return Send(str(head), Notify()), SetTimer(ChordTimer.NOTIFY)
            case TimedOut(ChordTimer.NO_NOTIFICATION) if self.joined:
                self.doubting = True
                return ()
            case Received(sender, message):
                if not (sender.isdecimal() and self._are_ids(int(sender))):
                    raise RemoteError(f"{sender!r} is not an identifier of this ring")
                return self._receive(int(sender), message)
        raise LocalError(f"node {me} of {self.member.ids} does not expect {event!r}")

    def _awaits(self, request: object, effects: Sequence[object]) -> Hashable | None:
        return Joined

    def _answers(self, effect: object) -> tuple[Hashable, object] | None:
        if isinstance(effect, JoinFailed):
            return Joined, BusyError(f"node {effect.silent} does not answer")
        return (Joined, effect) if isinstance(effect, Joined) else None

    def _receive(self, sender: int, message: Message) -> Effects:
        match message:
            case Query() | Notify() if not self.joined:
                return ()
            case Query(serial):
                own = self.member.pointers
                return (Send(str(sender), Answer(serial, own.successors, own.predecessor)),)
            case Notify():
                return self._rectify(sender)
            case Answer(serial, row, predecessor) if self._fits(message):
                awaited = (sender, serial) == (self.asked, self.serial)
                return self._take(sender, ChordPointers(row, predecessor)) if awaited else ()
        raise RemoteError(f"{message!r} from {sender} does not fit this ring")

    def _take(self, sender: int, answer: ChordPointers) -> Effects:
        if self.joined:
            self.member.stabilize(answer)
        elif self.member.follows(sender, answer):
            self.member.join(sender, answer)
            return self._next_query(), *self._enter()
        elif answer.successors[0] != self.member.me:  # Otherwise it still lists an earlier life.
            self.contact = answer.successors[0]
        return (self._next_query(),)

    def _give_up(self, silent: int) -> Effects:
        if self.joined:
            self.member.stabilize(None)
            return (self._next_query(),)
        self.contact = None
        return CancelTimer(ChordTimer.QUERY), JoinFailed(silent)

    def _rectify(self, sender: int) -> Effects:
        self.member.rectify(sender, predecessor_lives=not self.doubting)
        self.doubting = False
        heard = sender == self.member.pointers.predecessor
        return (SetTimer(ChordTimer.NO_NOTIFICATION),) if heard else ()

    def _enter(self) -> Effects:
        self.joined = True
        self.contact = None
        return SetTimer(ChordTimer.NOTIFY), SetTimer(ChordTimer.NO_NOTIFICATION), Joined()

    def _next_query(self) -> SetTimer[ChordTimer]:
        nonce, number = self.serial
        self.serial = (nonce, number + 1)
        return SetTimer(ChordTimer.NO_ANSWER)

    def _fits(self, answer: Answer) -> bool:
        whole = len(answer.successors) == self.member.entries(self.length)
        return whole and self._are_ids(answer.predecessor, *answer.successors)

    def _are_ids(self, *numbers: int) -> bool:
        return all(0 <= number < self.member.ids for number in numbers)
