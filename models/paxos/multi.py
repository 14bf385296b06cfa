"""Multi-Paxos: a log of decisions, a leader, gaps, and replicas that execute in order."""

from __future__ import annotations

from typing import Annotated

from ...language import (
    Map,
    Node,
    Nodes,
    Seq,
    Set,
    Spec,
    action,
    at_most,
    between,
    deliver,
    each,
    empty,
    is_quorum,
    parameter,
    record,
    request,
    require,
    witness,
)
from .voting import Acceptor, Ballot, BallotOrNone

Slot = Annotated[int, between(1, "slots")]


class ClientCommand(Node):
    """A client's command to the state machine."""


class PaxosReplica(Node):
    """A process that executes the chosen commands in slot order."""


@record
class Vote:
    """A vote for a command in a ballot; None is the command that does nothing, a no-op."""

    ballot: Ballot
    value: ClientCommand | None


@record
class Prepare:
    """1a: the leader of `ballot` asks for promises, for all slots at once."""

    ballot: Ballot


@record
class Promise:
    """1b: `sender` takes part in no lower ballot; its last vote in each slot."""

    sender: Acceptor
    ballot: Ballot
    votes: Map[Slot, Vote | None]


@record
class Accept:
    """2a: the leader of `ballot` asks for votes for `value` in a slot. It asks once in each."""

    ballot: Ballot
    slot: Slot
    value: ClientCommand | None


@record
class Accepted:
    """2b: `sender` has voted in a slot as the leader of `ballot` has asked."""

    sender: Acceptor
    ballot: Ballot
    slot: Slot


class MultiPaxos(Spec):
    """A leader carries out phase 1 for all slots at once, then phase 2 for one after the other.

    Lamport, 'Paxos Made Simple' (2001), section 3. As in `paxos`, each ballot has one leader and
    messages stay in the network. A lost message is never received; a crashed leader does nothing,
    and another ballot takes over. Left out: leader election, a limit on the number of open slots,
    and clients that retry.
    """

    acceptors: Nodes[Acceptor]
    replicas: Nodes[PaxosReplica]
    commands: Nodes[ClientCommand]
    ballots: int = parameter(2, at_least=1, at_most=4)
    slots: int = parameter(2, at_least=1, at_most=4)

    max_bal: Map[Acceptor, BallotOrNone] = each(-1)  # the highest ballot it has taken part in
    votes: Map[Acceptor, Map[Slot, Vote | None]] = each(each(None))  # its last vote in each slot
    leading: Set[Ballot] = empty()  # those whose leader has had promises from a majority

    # All messages that were ever sent, by kind
    prepares: Set[Prepare] = empty()
    promises: Annotated[Set[Promise], at_most("ballots * len(acceptors)")] = empty()
    accepts: Set[Accept] = empty()
    accepted: Set[Accepted] = empty()

    last_slot: Map[PaxosReplica, Annotated[int, between(0, "slots")]] = each(0)  # executed last
    executed: Map[PaxosReplica, Annotated[Seq[ClientCommand | None], at_most("slots")]] = each(
        empty()
    )

    @action
    def phase_1a(self, ballot: Ballot) -> None:
        """The leader of a new ballot sends prepare requests, once for all slots."""
        require(Prepare(ballot) not in self.prepares)
        self.prepares.add(Prepare(ballot))

    @deliver
    def phase_1b(self, acceptor: Acceptor, prepare: Prepare) -> None:
        """An acceptor promises, and reports its last vote in every slot."""
        require(prepare in self.prepares)
        require(prepare.ballot > self.max_bal[acceptor])
        self.max_bal[acceptor] = prepare.ballot
        self.promises.add(Promise(acceptor, prepare.ballot, self.votes[acceptor]))

    @action
    def lead(self, ballot: Ballot, quorum: Set[Acceptor]) -> None:
        """With promises from a majority, a leader asks for votes in the slots that they report.

        It proposes the latest vote reported in each slot, and no-ops in the gaps between them.
        """
        require(ballot not in self.leading)
        require(self.is_smallest_quorum(quorum))
        require(all(self.has_promised(acceptor, ballot) for acceptor in quorum))
        self.leading.add(ballot)
        heard = Set(p for p in self.promises if p.ballot == ballot and p.sender in quorum)
        slots = range(1, self.slots + 1)
        last = max((slot for slot in slots if self.latest(heard, slot) is not None), default=0)
        for slot in range(1, last + 1):
            vote = self.latest(heard, slot)
            if vote is not None:
                self.accepts.add(Accept(ballot, slot, vote.value))
            else:
                self.fill_gap(ballot, slot)

    @request
    def propose(self, ballot: Ballot, command: ClientCommand) -> None:
        """A leader asks for votes for a client's command, in the slot after all others."""
        require(ballot in self.leading)
        slot = 1 + max((a.slot for a in self.accepts if a.ballot == ballot), default=0)
        require(slot <= self.slots)
        self.accepts.add(Accept(ballot, slot, command))

    @deliver
    def phase_2b(self, acceptor: Acceptor, accept: Accept) -> None:
        """An acceptor votes as asked, unless it has promised otherwise."""
        require(accept in self.accepts)
        require(accept.ballot >= self.max_bal[acceptor])
        require(Accepted(acceptor, accept.ballot, accept.slot) not in self.accepted)
        self.max_bal[acceptor] = accept.ballot
        self.votes[acceptor][accept.slot] = Vote(accept.ballot, accept.value)
        self.accepted.add(Accepted(acceptor, accept.ballot, accept.slot))

    @action
    def execute(self, replica: PaxosReplica, accept: Accept) -> None:
        """A replica executes the command chosen in its next slot."""
        require(accept in self.accepts)
        require(self.is_next(replica, accept.slot))
        require(self.is_chosen(accept))
        self.executed[replica].append(accept.value)
        self.last_slot[replica] = accept.slot

    # Rules and helpers

    def is_smallest_quorum(self, quorum: Set[Acceptor]) -> bool:
        """The set is a minimal majority: a leader waits for no more promises than it needs."""
        return is_quorum(quorum, self.acceptors) and 2 * (len(quorum) - 1) <= len(self.acceptors)

    def has_promised(self, acceptor: Acceptor, ballot: int) -> bool:
        """The acceptor has sent a promise of the ballot."""
        return any(p.sender == acceptor and p.ballot == ballot for p in self.promises)

    def latest(self, promises: Set[Promise], slot: int) -> Vote | None:
        """Of the votes that the promises report in a slot, that of the highest ballot."""
        latest: Vote | None = None
        for promise in promises:
            vote = promise.votes[slot]
            if vote is not None and (latest is None or vote.ballot > latest.ballot):
                latest = vote
        return latest

    def fill_gap(self, ballot: int, slot: int) -> None:
        """The leader proposes a no-op, so that the later slots can be executed."""
        self.accepts.add(Accept(ballot, slot, None))

    def is_next(self, replica: PaxosReplica, slot: int) -> bool:
        """The slot directly follows the last one that the replica has executed."""
        return slot == self.last_slot[replica] + 1

    def is_chosen(self, accept: Accept) -> bool:
        """A quorum has voted as asked."""
        voters = {a for a in self.acceptors if self.has_voted(a, accept)}
        return is_quorum(voters, self.acceptors)

    def has_voted(self, acceptor: Acceptor, accept: Accept) -> bool:
        """The acceptor has voted as asked."""
        return Accepted(acceptor, accept.ballot, accept.slot) in self.accepted

    # The promises are in invariants/multi_paxos.py.

    @witness
    def gap_filled(self) -> bool:
        """A no-op is chosen below a command."""
        return any(
            gap.value is None
            and command.value is not None
            and gap.slot < command.slot
            and self.is_chosen(gap)
            and self.is_chosen(command)
            for gap in self.accepts
            for command in self.accepts
        )

    @witness
    def chosen_by_a_later_leader(self) -> bool:
        """A proposal that is not chosen in its own ballot is chosen in a later one."""
        return any(
            later.ballot > earlier.ballot
            and later.slot == earlier.slot
            and later.value == earlier.value
            and self.is_chosen(later)
            and not self.is_chosen(earlier)
            for later in self.accepts
            for earlier in self.accepts
        )

    @witness
    def all_executed(self) -> bool:
        """All replicas have executed all slots."""
        return all(self.last_slot[replica] == self.slots for replica in self.replicas)
