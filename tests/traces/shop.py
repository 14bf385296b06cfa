"""The shop of `foreign/shop.qnt` and `foreign/Shop.tla`, in which workers begin tasks and leave.

It has what other tools write in their own ways: partial maps, maps keyed by pairs, sets of sets,
options of any name, variants with and without payload.
"""

from enum import Enum
from typing import Annotated

from quorate.language import (
    Map,
    Node,
    Nodes,
    OrderedNodes,
    Seq,
    Set,
    Spec,
    action,
    at_most,
    between,
    each,
    empty,
    invariant,
    record,
    require,
)


class Task(Enum):
    TODO = 1
    DOING = 2
    DONE = 3


@record
class Slot:
    worker: Node
    turn: Annotated[int, between(0, 3)]


@record
class Idle:
    pass


@record
class Busy:
    worker: Node
    turn: Annotated[int, between(0, 3)]


@record
class Left:
    worker: Node


class Shop(Spec):
    workers: Nodes
    task: Task = Task.TODO
    status: Idle | Busy | Left = Idle()
    owner: Map[Node, Node | None] = each(None)
    notes: Map[Node, Map[Task, Node | None]] = each(each(None))
    seen: Set[Slot] = empty()
    by_slot: Map[Slot, Node | None] = each(None)
    groups: Set[Set[Node]] = empty()
    log_of: Annotated[Seq[Task], at_most(7)] = empty()
    last: Node | None = None
    turn: Annotated[int, between(0, 3)] = 0

    @action
    def begin(self, w: Node) -> None:
        require(self.status == Idle() and self.turn < 3)
        self.groups.add({slot.worker for slot in self.seen})
        self.task = Task.DOING
        self.status = Busy(w, self.turn)
        self.owner[w] = w
        self.notes[w] = each(None)
        self.notes[w][Task.DOING] = w
        self.seen.add(Slot(w, self.turn))
        self.by_slot[Slot(w, self.turn)] = w
        self.log_of.append(Task.DOING)
        self.last = w
        self.turn += 1

    @action
    def leave(self, w: Node) -> None:
        require(self.status != Idle())
        self.status = Left(w) if self.task is Task.DOING else Idle()
        self.task = Task.DONE
        self.log_of.append(Task.DONE)

    @invariant
    def few(self) -> bool:
        return self.turn < 2


class Renamed(Spec):
    """Has a variable that is called otherwise in TLA+, where its name is taken."""

    Head: Annotated[int, between(0, 2)] = 0

    @action
    def next(self) -> None:
        require(self.Head < 2)
        self.Head += 1


class Vote(Enum):
    YES = 1
    NO = 2


@record
class NoOp:
    pass


@record
class Put:
    key: Annotated[int, between(0, 1)]


class Ballot(Spec):
    """Has options of values whose names sound like nothing."""

    vote: Vote | None = None
    command: NoOp | Put | None = None

    @action
    def refuse(self) -> None:
        self.vote = Vote.NO
        self.command = NoOp()


@record
class Probe:
    src_id: Node


@record
class Reply:
    src_id: Node
    is_up: bool


class Bully(Spec):
    """Nodes with an order, and records whose fields have two words."""

    nodes: OrderedNodes
    up: Set[Node] = empty()
    last: Probe | Reply | None = None

    @action
    def join(self, n: Node) -> None:
        require(all(n < other for other in self.up))
        self.up.add(n)
