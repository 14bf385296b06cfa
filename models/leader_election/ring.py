"""Leader election on a ring: the highest number is the one that comes back."""

from __future__ import annotations

from typing import Annotated

from ...language import (
    Map,
    Node,
    OrderedNodes,
    Set,
    Spec,
    action,
    between,
    deliver,
    each,
    empty,
    parameter,
    record,
    require,
)
from ..environment.rings import is_between

Number = Annotated[int, between(0, "numbers - 1")]


class RingProcess(Node):
    """A process on the ring."""


@record
class Message:
    """A process's number on its way round the ring; `to` is its next receiver."""

    number: Number
    to: RingProcess


class RingLeaderElection(Spec):
    """Processes send their numbers round a ring; the one that gets its own back is the leader.

    Chang and Roberts, 'An Improved Algorithm for Decentralized Extrema-Finding in Circular
    Configurations of Processes' (CACM 22(5), 1979); as a transition system in Padon et al., 'Ivy:
    Safety Verification by Interactive Generalization' (PLDI 2016), section 2. The ring follows the
    order of `processes` and wraps around. Only the order of numbers matters. A lost or discarded
    message is one that is never received. The announcement of the leader is left out.
    """

    processes: OrderedNodes[RingProcess]
    numbers: int = parameter(3, at_least=1, at_most=15)  # the size of the pool of numbers

    number: Map[RingProcess, Number] = each(0)  # valid once `numbered` is true
    numbered: bool = False  # whether the processes have their numbers
    messages: Set[Message] = empty()  # all that were ever sent
    leaders: Set[RingProcess] = empty()  # those that know their number to be the highest

    @action
    def number_processes(self, numbers: Map[RingProcess, Number]) -> None:
        """The processes are numbered, in any way that gives each a number of its own.

        This comes before the algorithm. A process knows its own number, and no other.
        """
        require(not self.numbered)
        require(self.all_different(numbers))
        self.number = numbers
        self.numbered = True

    @action
    def start_election(self, process: RingProcess, successor: RingProcess) -> None:
        """A process sends its number to its successor. Any process may start, at any time."""
        require(self.numbered)
        require(self.is_next(process, successor))
        self.messages.add(Message(self.number[process], successor))

    @deliver
    def pass_on(self, message: Message, successor: RingProcess) -> None:
        """A process forwards a number above its own. Lower numbers go no further."""
        require(message in self.messages)
        require(self.is_next(message.to, successor))
        require(self.outranks_receiver(message))
        self.messages.add(Message(message.number, successor))

    @deliver
    def win(self, message: Message) -> None:
        """A process gets its own number back: nobody has a higher one, so it is the leader."""
        require(message in self.messages)
        require(message.number == self.number[message.to])
        self.leaders.add(message.to)

    def outranks_receiver(self, message: Message) -> bool:
        """The number in the message is higher than the receiver's own."""
        return message.number > self.number[message.to]

    def is_between(self, start: RingProcess, middle: RingProcess, end: RingProcess) -> bool:
        """Going round the ring from `start`, `middle` comes before `end`."""
        return start != end and is_between(start, middle, end)

    def is_next(self, process: RingProcess, successor: RingProcess) -> bool:
        """`successor` directly follows `process` on the ring."""
        return all(
            self.is_between(process, successor, other)
            for other in self.processes
            if other != process and other != successor
        )

    def all_different(self, numbers: Map[RingProcess, Number]) -> bool:
        """No two processes have the same number."""
        return all(
            process == other or numbers[process] != numbers[other]
            for process in self.processes
            for other in self.processes
        )
