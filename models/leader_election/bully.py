"""The bully election: the highest running node halts all others, then announces itself."""

from __future__ import annotations

from enum import Enum

from ...language import (
    Map,
    Node,
    OrderedNodes,
    Set,
    deliver,
    each,
    empty,
    require,
    start,
    step_property,
    timeout,
    volatile,
    weak_fairness,
    witness,
)
from ..environment import CrashRestart, FailureDetector, Incarnation, Incarnations, UnorderedNetwork
from .bully_messages import Ack, Coordinator, Halt


class Status(Enum):
    """The stage of a node in an election."""

    WAITING = "waiting"  # for a higher node
    HALTING = "halting"  # the lower nodes
    NORMAL = "normal"


class Bully(
    UnorderedNetwork[Halt | Ack | Coordinator], CrashRestart, FailureDetector, Incarnations
):
    """A node that suspects all higher ones halts the lower ones, and becomes their coordinator.

    Garcia-Molina, 'Elections in a Distributed Computing System' (1982), with a failure detector in
    place of time-outs, as Stoller (1997) proposes. Unlike there, messages may be lost, repeated
    and reordered: a node begins a new incarnation whenever it starts over, and ignores answers to
    earlier ones. The list of members stands for the paper's definition of the task.
    """

    nodes: OrderedNodes

    status: Map[Node, Status] = volatile(each(Status.WAITING))
    coordinator: Map[Node, Node | None] = volatile(each(None))  # set while NORMAL
    members: Map[Node, Set[Node]] = volatile(each(empty()))  # set while NORMAL
    epoch: Map[Node, Incarnation | None] = volatile(each(None))  # of the favourite's election
    halted: Map[Node, Map[Node, Incarnation | None]] = volatile(each(each(None)))  # by candidate

    @start
    def boot(self) -> None:
        """Nobody is suspected, so the highest node stands."""
        self.stand(max(self.nodes))

    def favourite(self, node: Node) -> Node:
        """The highest node that this one does not suspect."""
        return max(self.nodes - self.suspected[node])

    def stand(self, node: Node) -> None:
        """A node calls an election."""
        self.enter(node, Status.HALTING, self.incarnation[node])
        self.halt_lower(node)
        self.conclude(node)

    @deliver
    def receive_halt(self, message: Halt) -> None:
        """A node halts for its favourite's latest election, and says so until it has the result."""
        self.receive(message)
        node = message.to
        require(self.up[node])
        if message.sender != self.favourite(node):
            return
        epoch = self.epoch[node]
        if epoch is None or message.epoch > epoch:
            self.enter(node, Status.WAITING, message.epoch)
        if self.status[node] is Status.WAITING and message.epoch == self.epoch[node]:
            self.send(Ack(node, message.sender, message.epoch, self.incarnation[node]))

    @deliver
    def receive_ack(self, message: Ack) -> None:
        """A candidate counts a halted node. A coordinator holds a new election for a newcomer."""
        self.receive(message)
        node = message.to
        require(self.up[node])
        if not self.is_current(node, message.epoch):
            return
        known = self.halted[node][message.sender]
        is_new = known is None or message.incarnation > known
        if self.status[node] is Status.NORMAL:
            if is_new:
                self.start_over(node)
            else:
                self.announce(node, message.sender)
        elif is_new:
            self.halted[node][message.sender] = message.incarnation
            self.conclude(node)

    def conclude(self, node: Node) -> None:
        """A candidate wins once each lower node has halted or is suspected."""
        if all(n in self.suspected[node] for n in self.nodes if self.awaits(node, n)):
            self.win(node)

    def win(self, node: Node) -> None:
        """A candidate becomes the coordinator of those that have halted."""
        self.status[node] = Status.NORMAL
        self.coordinator[node] = node
        self.members[node] = {
            n for n in self.nodes if n == node or self.halted[node][n] is not None
        }
        for other in self.nodes:
            self.announce(node, other)

    @deliver
    def receive_coordinator(self, message: Coordinator) -> None:
        """A halted node resumes work under the winner of its election."""
        self.receive(message)
        node = message.to
        require(self.up[node])
        if self.expects(message):
            self.status[node] = Status.NORMAL
            self.coordinator[node] = message.sender
            self.members[node] = message.members

    def expects(self, message: Coordinator) -> bool:
        """The announcement answers the receiver's latest Ack."""
        node = message.to
        return self.is_current(node, message.incarnation) and message.epoch == self.epoch[node]

    @timeout
    def check(self, node: Node) -> None:
        """A candidate repeats its Halt. So does a coordinator, to find newcomers."""
        require(self.up[node] and self.favourite(node) == node)
        self.halt_lower(node)

    def suspicion_changed(self, observer: Node, node: Node) -> None:
        """News of a lower node may end an election; a change of favourite starts one."""
        if node < observer:
            self.conclude(observer)
        else:
            self.start_over(observer)

    def recover(self, node: Node) -> None:
        """A restarted node suspects nobody, and knows only its incarnation."""
        self.start_over(node)

    def start_over(self, node: Node) -> None:
        """A node leaves its group, and stands if it suspects all higher nodes."""
        self.reincarnate(node)
        self.halted[node] = {n: None for n in self.nodes}  # noqa: C420 - the spec language
        # A node below the favourite that was down may have joined another coordinator since.
        self.suspected[node] = {n for n in self.suspected[node] if n > self.favourite(node)}
        if self.favourite(node) == node:
            self.stand(node)
        else:
            self.enter(node, Status.WAITING, None)

    def enter(self, node: Node, status: Status, epoch: int | None) -> None:
        """Stop working for the coordinator."""
        self.status[node] = status
        self.epoch[node] = epoch
        self.coordinator[node] = None
        self.members[node] = set()

    def halt_lower(self, node: Node) -> None:
        """Send Halt to all lower nodes."""
        for other in self.nodes:
            if other < node:
                self.send(Halt(node, other, self.incarnation[node]))

    def announce(self, node: Node, to: Node) -> None:
        """Send the result to a node, if it has halted."""
        incarnation = self.halted[node][to]
        if incarnation is not None:
            self.send(
                Coordinator(node, to, self.incarnation[node], incarnation, self.members[node])
            )

    def awaits(self, node: Node, other: Node) -> bool:
        """A candidate has no Ack from this lower node."""
        halting = self.status[node] is Status.HALTING
        return halting and other < node and self.halted[node][other] is None

    def watches(self, observer: Node, node: Node) -> bool:
        """A node watches its favourite, those above it, and those that it waits for."""
        return (node > observer and node >= self.favourite(observer)) or self.awaits(observer, node)

    def alive(self, node: Node) -> bool:
        """See `FailureDetector`."""
        return self.up[node]

    timers_run = weak_fairness(check, per="node")
    messages_arrive = weak_fairness(deliver, each=True)

    def normal(self) -> Set[Node]:
        """The nodes that work under a coordinator, or as one."""
        return {n for n in self.nodes if self.status[n] is Status.NORMAL}

    # Lemmas. The promises are in invariants/elections.py.

    @step_property
    def latest_ack_counts(self, after: Bully) -> bool:
        """A late Ack from a node's earlier life never replaces that of a later one."""
        return all(
            after.halted[a][b] is None or (after.halted[a][b] or 0) >= (self.halted[a][b] or 0)
            for a in self.nodes
            for b in self.nodes
        )

    @witness
    def taken_over(self) -> bool:
        """All but the highest node work under one of themselves."""
        rest = self.nodes - {max(self.nodes)}
        return all(self.members[n] == rest for n in rest)

    @witness
    def reunited(self) -> bool:
        """All nodes work together after a further election."""
        return all(self.members[n] == self.nodes and self.epoch[n] != 0 for n in self.nodes)
