"""Reference listing for Network Objects (Birrell et al., SRC report 116).

One object, whose owner is implicit. A client that receives the reference while
its clean call is under way waits for the answer before it calls dirty again.
"""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum
from typing import Union

from quorate.language import (
    Node, Nodes, action, deliver, each, flaw, invariant,
    parameter, request, require, within, witness,
)
from quorate.models.environment import UnorderedNetwork


class Ref(Enum):
    ABSENT = "absent"
    REGISTERING = "registering"
    USABLE = "usable"
    CLEANING = "cleaning"


@dataclass(frozen=True)
class Copy:
    sender: Node | None  # None is the owner
    receiver: Node
    id: int


@dataclass(frozen=True)
class CopyAck:
    copy: Copy


@dataclass(frozen=True)
class Dirty:
    client: Node


@dataclass(frozen=True)
class Clean:
    client: Node


@dataclass(frozen=True)
class Done:
    call: Dirty | Clean


Message = Union[Copy, CopyAck, Dirty, Clean, Done]


class NetworkObjects(UnorderedNetwork[Message]):
    clients: Nodes
    max_copies: int = parameter(3)
    no_pinning: bool = flaw("a client may drop a reference that it has just sent")

    ref: dict[Node, Ref] = each(Ref.ABSENT)
    blocked: dict[Node, set[Copy]] = each(set())
    pinned: set[Copy] = set()
    dirty: set[Node] = set()
    copies: int = 0
    reclaimed: bool = False

    def _transmit(self, sender: Node | None, receiver: Node) -> None:
        within(self.copies < self.max_copies, "more copies")
        copy = Copy(sender, receiver, self.copies)
        self.copies += 1
        self.pinned.add(copy)
        self.send(copy)

    def _register(self, client: Node) -> None:
        if self.ref[client] is Ref.ABSENT and self.blocked[client]:
            self.ref[client] = Ref.REGISTERING
            self.send(Dirty(client))

    @request
    def export(self, client: Node) -> None:
        require(not self.reclaimed)
        self._transmit(None, client)

    @request
    def share(self, sender: Node, receiver: Node) -> None:
        require(sender != receiver and self.ref[sender] is Ref.USABLE)
        self._transmit(sender, receiver)

    @action
    def finalize(self, client: Node) -> None:
        require(self.ref[client] is Ref.USABLE)
        require(self.no_pinning or all(c.sender != client for c in self.pinned))
        self.ref[client] = Ref.CLEANING
        self.send(Clean(client))

    @deliver
    def handle(self, message: Message) -> None:
        self.receive(message)
        match message:
            case Copy(receiver=client) if self.ref[client] is Ref.USABLE:
                self.send(CopyAck(message))
            case Copy(receiver=client):
                self.blocked[client].add(message)
                self._register(client)
            case CopyAck(copy):
                self.pinned.remove(copy)
            case Dirty(client):
                self.dirty.add(client)
                self.send(Done(message))
            case Clean(client):
                self.dirty.discard(client)
                self.send(Done(message))
            case Done(Dirty(client)):
                self.ref[client] = Ref.USABLE
                for copy in self.blocked[client]:
                    self.send(CopyAck(copy))
                self.blocked[client].clear()
            case Done(Clean(client)):
                self.ref[client] = Ref.ABSENT
                self._register(client)
            case _:
                raise AssertionError(f"unexpected message {message}")

    @action
    def reclaim(self) -> None:
        require(not self.reclaimed and not self.dirty)
        require(not any(c.sender is None for c in self.pinned))
        self.reclaimed = True

    @invariant
    def no_dangling_reference(self) -> bool:
        return not (self.reclaimed and {Ref.USABLE, Ref.REGISTERING} & set(self.ref.values()))

    @witness
    def reclaimed_after_use(self) -> bool:
        return self.reclaimed and self.copies == self.max_copies
