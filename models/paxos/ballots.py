"""Paxos as a table of ballots: the link between the system and the set of messages."""

from __future__ import annotations

from ...language import (
    Map,
    Nodes,
    Set,
    Spec,
    action,
    each,
    empty,
    is_quorum,
    parameter,
    record,
    refines,
    require,
)
from .consensus import ProposedValue
from .spec import Accept, Accepted, Message, Paxos, Prepare, Promise
from .voting import Acceptor, Ballot, BallotOrNone, Vote


@record
class Report:
    """A promise of `ballot`, with the acceptor's last vote."""

    acceptor: Acceptor
    ballot: Ballot
    vote: Vote | None


class Ballots(Spec):
    """Ballots are opened, promised, given a value and voted in. It refines paxos.

    Lamport, 'Paxos Made Simple' (2001), section 2.2. The messages of paxos and paxos-system have
    the same names, which one mapping cannot tell apart; this spec has no messages.
    """

    acceptors: Nodes[Acceptor]
    values: Nodes[ProposedValue]
    ballots: int = parameter(2, at_least=1, at_most=8)

    opened: Set[Ballot] = empty()  # ballots for which promises were asked
    reports: Set[Report] = empty()
    proposals: Set[Vote] = empty()  # the votes that leaders have asked for
    votes: Map[Acceptor, Set[Vote]] = each(empty())
    max_bal: Map[Acceptor, BallotOrNone] = each(-1)
    last_vote: Map[Acceptor, Vote | None] = each(None)

    @action
    def open_ballot(self, ballot: Ballot) -> None:
        """A leader asks for promises (phase 1 (a))."""
        self.opened.add(ballot)

    @action
    def promise(self, acceptor: Acceptor, ballot: Ballot) -> None:
        """An acceptor promises a ballot above all others (phase 1 (b))."""
        require(ballot in self.opened)
        require(ballot > self.max_bal[acceptor])
        self.max_bal[acceptor] = ballot
        self.reports.add(Report(acceptor, ballot, self.last_vote[acceptor]))

    @action
    def propose(self, ballot: Ballot, value: ProposedValue, quorum: Set[Acceptor]) -> None:
        """A leader proposes the latest value that a quorum reports, if any (phase 2 (a))."""
        require(is_quorum(quorum, self.acceptors))
        require(all(one.ballot != ballot for one in self.proposals))
        heard = {one for one in self.reports if one.ballot == ballot and one.acceptor in quorum}
        require({one.acceptor for one in heard} == quorum)
        latest = max(self.ballot_of(one.vote) for one in heard)
        require(latest == -1 or any(one.vote == Vote(latest, value) for one in heard))
        self.proposals.add(Vote(ballot, value))

    @action
    def cast(self, acceptor: Acceptor, vote: Vote) -> None:
        """An acceptor votes as asked, unless it has promised a higher ballot (phase 2 (b))."""
        require(vote in self.proposals)
        require(vote.ballot >= self.max_bal[acceptor])
        self.max_bal[acceptor] = vote.ballot
        self.last_vote[acceptor] = vote
        self.votes[acceptor].add(vote)

    def ballot_of(self, vote: Vote | None) -> int:
        """The ballot of a vote; -1 for none."""
        return -1 if vote is None else vote.ballot

    def value_of(self, vote: Vote | None) -> ProposedValue | None:
        """The value of a vote, if there is one."""
        return None if vote is None else vote.value

    @refines(Paxos)
    def paxos(self) -> Paxos:
        """Each entry of the table is a message."""
        sent: Set[Message] = {Prepare(ballot) for ballot in self.opened}
        sent |= {
            Promise(one.acceptor, one.ballot, self.ballot_of(one.vote), self.value_of(one.vote))
            for one in self.reports
        }
        sent |= {Accept(one.ballot, one.value) for one in self.proposals}
        sent |= {Accepted(a, v.ballot, v.value) for a in self.acceptors for v in self.votes[a]}
        return Paxos(
            acceptors=self.acceptors,
            values=self.values,
            ballots=self.ballots,
            max_bal={a: self.max_bal[a] for a in self.acceptors},
            max_v_bal={a: self.ballot_of(self.last_vote[a]) for a in self.acceptors},
            max_val={a: self.value_of(self.last_vote[a]) for a in self.acceptors},
            messages=sent,
        )
