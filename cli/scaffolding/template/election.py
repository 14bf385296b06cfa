"""The design: every way in which servers can elect a leader, whatever the network does."""

from dataclasses import dataclass

from quorate.language import (
    Node,
    Nodes,
    crash,
    deliver,
    each,
    flaw,
    invariant,
    require,
    timeout,
    witness,
)
from quorate.models.environment import UnorderedNetwork


@dataclass(frozen=True)
class Ask:
    """A candidate asks for a vote."""

    sender: Node
    to: Node


@dataclass(frozen=True)
class Vote:
    """A server gives its vote."""

    sender: Node
    to: Node


class Election(UnorderedNetwork[Ask | Vote]):
    """Servers elect a leader by majority, in one round. Each server has one vote.

    Messages arrive in any order, or never, and servers crash. A candidate never crashes here,
    because a crash would only make it forget the votes that it has counted.
    """

    servers: Nodes  # a parameter: the manifest says how many there are
    forgetful: bool = flaw("a server does not write its vote to disk")

    voted_for: dict[Node, Node | None] = each(None)  # the vote that a server gave, on its disk
    votes: dict[Node, set[Node]] = each(set())  # the votes that a server got, in its memory

    # Each decorated method is one atomic step. Quorate tries the steps in every order.

    @timeout
    def stand(self, server: Node) -> None:
        """A server that has not voted votes for itself, and asks the others."""
        require(self.voted_for[server] is None)
        self.voted_for[server] = server
        self.votes[server].add(server)
        for other in self.servers:
            if other != server:
                self.send(Ask(server, other))

    @deliver
    def answer(self, message: Ask) -> None:
        """A server votes for the first candidate that asks."""
        self.receive(message)
        if self.voted_for[message.to] is None:
            self.voted_for[message.to] = message.sender
            self.send(Vote(message.to, message.sender))

    @deliver
    def count(self, message: Vote) -> None:
        """A candidate counts a vote."""
        self.receive(message)
        self.votes[message.to].add(message.sender)

    @crash
    def reboot(self, server: Node) -> None:
        """A server crashes, and restarts with only what is on its disk."""
        require(self.voted_for[server] != server)
        if self.forgetful:
            self.voted_for[server] = None

    def leaders(self) -> set[Node]:
        """The servers that have the votes of a majority."""
        return {one for one in self.servers if 2 * len(self.votes[one]) > len(self.servers)}

    # An invariant must be true in every reachable state, and a witness in at least one.

    @invariant
    def one_leader(self) -> bool:
        """There are never two leaders."""
        return len(self.leaders()) <= 1

    @witness
    def elected(self) -> bool:
        """A leader can be elected."""
        return len(self.leaders()) == 1
