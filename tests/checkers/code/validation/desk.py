"""A small spec with state of every type, and nodes that crash: things to log."""

from __future__ import annotations

from enum import Enum
from typing import Annotated

from quorate.language import (
    Bag,
    Map,
    Node,
    Nodes,
    Seq,
    Set,
    action,
    at_most,
    between,
    choose,
    durable,
    each,
    empty,
    record,
    require,
    volatile,
)
from quorate.models.environment import CrashRestart


class Mood(Enum):
    """The mood of a node."""

    GOOD = "good"
    BAD = "bad"


@record
class Note:
    """A note on the desk."""

    mood: Mood
    number: Annotated[int, between(0, 1)]


@record
class Call:
    """A call for somebody, or for all."""

    whom: Node | None


class Desk(CrashRestart):
    """Nodes put things on a desk, and take them away."""

    nodes: Nodes
    tray: Annotated[Bag[Node], at_most(3, copies=2)] = empty()
    flags: Map[bool, Annotated[int, between(0, 2)]] = each(0)
    moods: Map[Node, Mood] = volatile(each(Mood.GOOD))
    queue: Annotated[Seq[Node | None], at_most(2)] = empty()
    top: Note | Call | None = None
    known: Map[Node, Set[Mood]] = durable(each(empty()))
    numbers: Set[Annotated[int, between(0, 2)]] = empty()

    @action
    def put(self, node: Node, what: Node) -> None:
        """A node is put into the tray."""
        require(self.up[node] and len(self.tray) < 3 and self.tray.count(what) < 2)
        self.tray.add(what)

    @action
    def take(self, node: Node) -> None:
        """Any is taken out of it."""
        require(len(self.queue) < 2)
        one = choose(self.tray)
        self.tray.remove(one)
        self.queue.append(one)

    @action
    def flip(self, node: Node, flag: bool) -> None:
        """A flag changes, and a mood with it."""
        require(self.up[node] and self.flags[flag] < 2)
        self.flags[flag] += 1
        self.moods[node] = Mood.BAD if flag else Mood.GOOD
        self.numbers = self.numbers | {self.flags[flag]}

    @action
    def write(self, node: Node, note: Note) -> None:
        """A note is written in the mood of its writer."""
        require(note.mood == self.moods[node])
        self.top = note
        self.known[node].add(note.mood)

    @action
    def call(self, node: Node, whom: Node | None) -> None:
        """Somebody is called, and what is first in the queue goes."""
        require(len(self.queue) > 0 and self.queue[0] == whom)
        self.queue.pop(0)
        self.top = Call(whom)
        self.known[node] = self.known[node] - {Mood.BAD}
        self.numbers.discard(1)

    @action
    def wait(self, node: Node) -> None:
        """Nobody is put into the queue."""
        require(len(self.queue) < 2)
        self.queue.append(None)
