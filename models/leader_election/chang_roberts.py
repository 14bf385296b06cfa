"""Chang and Roberts' election as it is deployed: with an announcement, losses and crashes."""

from __future__ import annotations

from ...language import (
    Map,
    Node,
    OrderedNodes,
    Set,
    action,
    deliver,
    each,
    empty,
    invariant,
    parameter,
    record,
    require,
    start,
    timeout,
    volatile,
    weak_fairness,
    witness,
)
from ..environment import CrashRestart, UnorderedNetwork


@record
class Token:
    """A candidate's number on its way round the ring."""

    to: Node
    candidate: Node


@record
class Elected:
    """The winner's announcement on its way round the ring."""

    to: Node
    leader: Node


class ChangRoberts(UnorderedNetwork[Token | Elected], CrashRestart):
    """Some processes send their numbers round a ring, and only the highest comes back.

    Chang and Roberts (CACM 22(5), 1979). A process's number is its place in `processes`. Numbers
    fall along the ring, which is the paper's worst case. The ring is fixed: the election waits
    for a process that is down. Nothing is stored, as every repetition has the same winner.
    """

    processes: OrderedNodes
    announces: bool = parameter(True)  # the winner tells the others
    resends: bool = parameter(True)  # the paper needs no timers: its network loses nothing

    initiators: Set[Node] = empty()  # those that are configured to stand for election
    awake: Map[Node, bool] = volatile(each(False))  # the process has joined the election
    standing: Map[Node, bool] = volatile(each(False))  # an initiator that has seen no higher one
    leader: Map[Node, Node | None] = volatile(each(None))  # the winner, once it is known

    @start
    def configure(self, initiators: Set[Node]) -> None:
        """Any processes may be the initiators."""
        self.initiators = initiators

    @action
    def wake(self, process: Node) -> None:
        """A process starts, and sends its number if it is an initiator."""
        require(self.up[process] and not self.awake[process])
        self.awake[process] = True
        if process in self.initiators:
            self.standing[process] = True
            self.speak(process)

    @deliver
    def receive_token(self, message: Token) -> None:
        """A candidate wins by its own number, yields to a higher one, and discards a lower one."""
        self.receive(message)
        process = message.to
        require(self.awake[process])
        if message.candidate == process:
            self.leader[process] = process
            self.speak(process)
        elif message.candidate > process or not self.standing[process]:
            self.standing[process] = False
            self.send(Token(self.successor(process), message.candidate))

    @deliver
    def receive_elected(self, message: Elected) -> None:
        """A process notes the leader and tells the next. The round ends at the leader."""
        self.receive(message)
        process = message.to
        require(self.awake[process])
        if message.leader != process:
            self.standing[process] = False
            self.leader[process] = message.leader
            self.send(Elected(self.successor(process), message.leader))

    @timeout
    def resend(self, process: Node) -> None:
        """A candidate repeats itself. So does the leader, for processes that have restarted."""
        require(self.resends and self.standing[process])
        self.speak(process)

    def speak(self, process: Node) -> None:
        """Send the process's number, or its announcement once it has won."""
        if self.leader[process] is None:
            self.send(Token(self.successor(process), process))
        elif self.announces:
            self.send(Elected(self.successor(process), process))

    def successor(self, process: Node) -> Node:
        """The next lower process; after the lowest comes the highest."""
        return max((p for p in self.processes if p < process), default=max(self.processes))

    processes_run = weak_fairness(wake, resend, "restart_node", each=True)
    messages_arrive = weak_fairness(deliver, each=True)

    # Lemmas. The promises are in invariants/elections.py.

    @invariant
    def others_have_yielded(self) -> bool:
        """Without crashes, the winner is the only candidate left."""
        return self.crashes > 0 or not self.elected() or sum(self.standing.values()) == 1

    @witness
    def elected(self) -> bool:
        """A process has won."""
        return any(self.leader[p] == p for p in self.processes)

    @witness
    def contested(self) -> bool:
        """A process has won against another initiator."""
        return self.elected() and len(self.initiators) > 1

    def announced(self) -> bool:
        """All processes know a leader."""
        return all(self.leader[p] is not None for p in self.processes)
