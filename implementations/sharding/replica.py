"""One node's part in one arc: as primary, backup, former holder or none of them."""

from __future__ import annotations

from collections.abc import Iterable

from quorate.runtime.contract import (
    BusyError,
    CancelTimer,
    RemoteError,
    Send,
    SetTimer,
    switch_to_flawed,
)

from .copies import DurableCopy
from .store_messages import (
    NO_COPY,
    Done,
    Fetch,
    Leaving,
    Offer,
    Read,
    Redirect,
    Release,
    Round,
    ShardMessage,
    Snapshot,
    Stored,
    Unknown,
    Update,
    View,
    Write,
)

MAX_QUEUE = 1024


class ShardReplica:
    """Replicates an arc in rounds, one at a time, and hands it from epoch to epoch.

    1. A round is complete when all holders have it, while they are still in its epoch.
    2. So a holder that has left an epoch has all its complete rounds, and there will be no more.
    3. The timer, whose key is the arc, runs exactly while `unanswered` is not empty.
    """

    def __init__(self, name: str, arc: int, first: View, flaws: Iterable[str] = ()) -> None:
        switch_to_flawed(self, flaws)
        self.name = name
        self.arc = arc
        self.epoch = 0
        self.primary = first.primary(arc)
        self.holders = {0: first.holders(arc)}  # By epoch.
        self.copy = DurableCopy(arc, 0 if name in self.holders[0] else NO_COPY)
        self.source: int | None = None  # The epoch whose holders a new primary asks.
        self.waiting: set[str] = set()  # The backups that have not answered in this round.
        self.answers: list[Done] = []  # Held back until they have.
        self.queue: list[Read | Write] = []  # The next round.

    @property
    def owns(self) -> bool:
        """True if this node is the primary in its own view, and has taken over."""
        return self.primary == self.name and self.copy.last.epoch == self.epoch

    @property
    def is_taking_over(self) -> bool:
        """True if this node is the primary, and some holder may not have the arc yet."""
        return self.primary == self.name and not self._is_transferred()

    def enter(self, view: View) -> bool:
        """Take the next view. Returns True if it begins an epoch."""
        if view.holders(self.arc) == self.holders[self.epoch]:
            return False
        self.epoch = view.ring.version
        self.primary = view.primary(self.arc)
        self.holders[self.epoch] = view.holders(self.arc)
        return True

    def recover(self) -> list[object]:
        """Finish whatever a crash interrupted."""
        return self.copy.sweep() + self.resume()

    def resume(self) -> list[object]:
        """Derive the open work from the epoch and the copy."""
        effects: list[object] = [Unknown(answer.request) for answer in self.answers]
        self.source = None
        self.waiting = set()
        self.answers = []
        if self.owns:
            self._await_backups()
        elif self.primary == self.name:
            return effects + self._look_before(self.epoch)
        else:
            effects += [Redirect(one.request, self.primary) for one in self.queue]
            self.queue = []
        return effects + self.send_open()

    def request(self, request: Read | Write) -> list[object]:
        """Serve a client, after the hand-over or round that is under way."""
        if self.primary != self.name:
            return [Redirect(request.request, self.primary)]
        if len(self.queue) >= MAX_QUEUE:
            raise BusyError(f"{MAX_QUEUE} requests are waiting for arc {self.arc} already")
        self.queue.append(request)
        return self._advance()

    def receive(self, sender: str, message: ShardMessage) -> list[object]:
        """Take a message. One of another epoch is dropped: its sender repeats it or moves on."""
        if not self._accepts(message):
            return []
        match message:
            case Snapshot() | Update():
                answer = Stored(self.arc, message.epoch, message.serial)
                return [*self._store(message), Send(sender, answer)]
            case Stored(serial=serial) if serial == self.copy.last.serial:
                self.waiting.discard(sender)
                return [] if self.waiting else [CancelTimer(self.arc), *self._advance()]
            case Fetch():
                offer = Offer(self.arc, message.epoch, self.copy.last.epoch, self.copy.items())
                return [Send(sender, offer)]
            case Offer(held=held, data=data) if self.source is not None:
                if self._is_recent(held, self.source):
                    return self._begin(Snapshot(self.arc, self.epoch, 0, data))
                # An epoch with a holder that never got the transfer has served nobody.
                if sender in self.holders[self.source]:
                    return self._look_before(self.source)
            case Leaving() if self._is_transferred():
                return [Send(sender, Release(self.arc, self.epoch))]
            case Release() if self._is_leaving():
                return [*self.copy.write(Snapshot(self.arc, NO_COPY, 0, ())), CancelTimer(self.arc)]
        return []

    def unanswered(self) -> list[Send[ShardMessage]]:
        """Return the messages that this node needs an answer to."""
        if self.source is not None:
            return [Send(to, Fetch(self.arc, self.epoch)) for to in self.holders[self.source]]
        if self._is_leaving():
            return [Send(self.primary, Leaving(self.arc, self.epoch))]
        return [Send(to, self.copy.last) for to in sorted(self.waiting)]

    def send_open(self) -> list[object]:
        """Send the unanswered messages, now and at each time-out."""
        sends = self.unanswered()
        return [*sends, SetTimer(self.arc)] if sends else [CancelTimer(self.arc)]

    def _look_before(self, epoch: int) -> list[object]:
        self.source = max((one for one in self.holders if one < epoch), default=0)
        if self._is_recent(self.copy.last.epoch, self.source):
            return self._begin(Snapshot(self.arc, self.epoch, 0, self.copy.items()))
        return self.send_open()

    def _begin(self, record: Round) -> list[object]:
        self.source = None
        self._await_backups()
        return self.copy.write(record) + self.send_open() + self._advance()

    def _await_backups(self) -> None:
        self.waiting = set(self.holders[self.epoch]) - {self.name}

    def _advance(self) -> list[object]:
        """If the round is complete, answer its clients and make a round of the queue."""
        if self.waiting or not self.owns:
            return []
        done: list[object] = list(self.answers)
        batch = self.queue
        self.queue = []
        self.answers = []
        if not batch:
            return done
        changes: dict[str, str | None] = {}
        for one in batch:
            if isinstance(one, Write):
                changes[one.key] = one.value
            value = changes.get(one.key, self.copy.data.get(one.key))
            self.answers.append(Done(one.request, value))
        serial = self.copy.last.serial + 1
        return done + self._begin(Update(self.arc, self.epoch, serial, tuple(changes.items())))

    def _store(self, record: Round) -> list[object]:
        if not self._is_new(record):
            return []
        follows = (record.epoch, record.serial - 1) == (self.copy.last.epoch, self.copy.last.serial)
        if isinstance(record, Update) and not follows:
            raise RemoteError(
                f"{self.name} lacks earlier rounds of arc {self.arc}: is its log lost?"
            )
        return self.copy.write(record)

    def _accepts(self, message: ShardMessage) -> bool:
        return message.epoch == self.epoch

    def _is_new(self, record: Round) -> bool:
        return (record.epoch, record.serial) > (self.copy.last.epoch, self.copy.last.serial)

    def _is_recent(self, held: int, source: int) -> bool:
        return held >= source

    def _is_transferred(self) -> bool:
        return self.owns and (self.copy.last.serial > 0 or not self.waiting)

    def _is_leaving(self) -> bool:
        return self.copy.last.epoch != NO_COPY and self.name not in self.holders[self.epoch]
