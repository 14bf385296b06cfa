"""Multi-Paxos as a system: acceptors crash, and a leader that is refused gives up."""

from __future__ import annotations

from ...language import Set, action, deliver, empty, request, require, witness
from ..environment import CrashRestart
from .multi import Accept, ClientCommand, MultiPaxos, PaxosReplica, Prepare
from .voting import Acceptor, Ballot


class MultiPaxosSystem(MultiPaxos, CrashRestart[Acceptor]):
    """Acceptors and leaders refuse ballots below the one that they have promised.

    Lamport, 'Paxos Made Simple' (2001), sections 2.2 and 2.5. The leaders are not acceptors, and
    each has promised its own ballot. A request and its refusal are one step: promises only grow, so
    a refusal that arrives late could as well be given then.

    Left out: crashes of leaders, which do nothing more, and of replicas, which learn again.
    """

    resigned: Set[Ballot] = empty()  # those whose leader was refused

    @action
    def refused_by_acceptor(self, acceptor: Acceptor, ballot: Ballot) -> None:
        """An acceptor refuses a prepare request below its promise; the leader gives up (2.2)."""
        require(Prepare(ballot) in self.prepares)
        require(self.up[acceptor])
        require(self.max_bal[acceptor] > ballot)
        self.resigned.add(ballot)

    @action
    def refused_by_rival(self, rival: Ballot, ballot: Ballot) -> None:
        """The leader of a higher ballot refuses a heartbeat; its sender gives up."""
        require(ballot in self.leading)
        require(Prepare(rival) in self.prepares)
        require(rival > ballot)
        self.resigned.add(ballot)

    @deliver
    def phase_1b(self, acceptor: Acceptor, prepare: Prepare) -> None:
        """An acceptor that is up promises."""
        require(self.up[acceptor])
        super().phase_1b(acceptor, prepare)

    @action
    def lead(self, ballot: Ballot, quorum: Set[Acceptor]) -> None:
        """A candidate leads, unless it was refused first."""
        require(ballot not in self.resigned)
        super().lead(ballot, quorum)

    @request
    def propose(self, ballot: Ballot, command: ClientCommand) -> None:
        """A leader takes commands until it is refused."""
        require(ballot not in self.resigned)
        super().propose(ballot, command)

    @deliver
    def phase_2b(self, acceptor: Acceptor, accept: Accept) -> None:
        """An acceptor that is up votes, even if the leader has given up."""
        require(self.up[acceptor])
        super().phase_2b(acceptor, accept)

    @action
    def execute(self, replica: PaxosReplica, accept: Accept) -> None:
        """A replica learns from a leader that still counts votes."""
        require(accept.ballot not in self.resigned)
        super().execute(replica, accept)

    @witness
    def refused_without_acceptors(self) -> bool:
        """A leader has given up, though no acceptor knows a higher ballot."""
        return any(all(self.max_bal[a] <= one for a in self.acceptors) for one in self.resigned)
