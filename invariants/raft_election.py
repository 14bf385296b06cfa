"""Raft's elections: Election Safety, and an inductive invariant for it.

Ongaro and Ousterhout, 'In Search of an Understandable Consensus Algorithm (Extended Version)'
(2014), Figure 3 and section 5.2. The properties need only the variables below. `votes` and
`leaders` are histories, which only grow.
"""

from __future__ import annotations

from typing import Protocol

from quorate.language import (
    Map,
    Node,
    Nodes,
    Set,
    derives,
    for_nodes,
    invariant,
    is_quorum,
    named,
    recovers,
    witness,
)
from quorate.models.raft.election import Leader, Vote
from quorate.models.raft.spec import Role


class ElectionSpec(Protocol):
    """A spec in which servers vote in terms, and are elected."""

    servers: Nodes
    current_term: Map[Node, int]
    has_voted: Map[Node, bool]
    votes: Set[Vote]
    leaders: Set[Leader]


@named("ElectionSafety")
@invariant
def election_safety(spec: ElectionSpec) -> bool:
    """Election Safety: at most one leader can be elected in a given term (5.2)."""
    return all(
        leader.server == other.server
        for leader in spec.leaders
        for other in spec.leaders
        if leader.term == other.term
    )


@named("OneVotePerTerm")
@for_nodes(stricter=True)
@invariant
def one_vote_per_term(spec: ElectionSpec) -> bool:
    """A server votes for at most one candidate in a given term (5.2)."""
    return all(
        vote.candidate == other.candidate
        for vote in spec.votes
        for other in spec.votes
        if vote.voter == other.voter and vote.term == other.term
    )


@named("votes-are-of-seen-terms")
@for_nodes(stricter=True)
@invariant
def votes_are_of_seen_terms(spec: ElectionSpec) -> bool:
    """A server has not voted in any term above its currentTerm."""
    return all(vote.term <= spec.current_term[vote.voter] for vote in spec.votes)


@named("votes-are-remembered")
@for_nodes(stricter=True)
@invariant
def votes_are_remembered(spec: ElectionSpec) -> bool:
    """A server that has voted in its current term knows that it has."""
    return all(
        spec.has_voted[vote.voter]
        for vote in spec.votes
        if vote.term == spec.current_term[vote.voter]
    )


@named("leaders-have-a-majority")
@for_nodes(stricter=True)
@invariant
def leaders_have_a_majority(spec: ElectionSpec) -> bool:
    """A leader has the votes of a majority, in its term."""
    return all(
        is_quorum(
            {v for v in spec.servers if Vote(leader.term, v, leader.server) in spec.votes},
            spec.servers,
        )
        for leader in spec.leaders
    )


@named("two-leaders")
@witness
def two_leaders(spec: ElectionSpec) -> bool:
    """Two terms have leaders, and they are different servers."""
    return any(
        leader.term != other.term and leader.server != other.server
        for leader in spec.leaders
        for other in spec.leaders
    )


@named("elected-by-late-votes")
@witness
def elected_by_late_votes(spec: ElectionSpec) -> bool:
    """A server leads a term that all the others who voted for it have left behind."""
    return any(
        all(
            spec.current_term[vote.voter] > leader.term
            for vote in spec.votes
            if vote.term == leader.term
            and vote.candidate == leader.server
            and vote.voter != leader.server
        )
        for leader in spec.leaders
        if spec.current_term[leader.server] == leader.term
    )


@named("split-vote")
@witness
def split_vote(spec: ElectionSpec) -> bool:
    """Two candidates have votes in the same term."""
    return any(
        vote.term == other.term and vote.candidate != other.candidate
        for vote in spec.votes
        for other in spec.votes
    )


class ReportedElection(ElectionSpec, Protocol):
    """An election with two variables that the spec leaves out, and real servers report."""

    voted_for: Map[Node, Node | None]
    role: Map[Node, Role]


_REPORTED = {"voted_for": Map[Node, Node | None], "role": Map[Node, Role]}


@derives("votes", "has_voted", adds=_REPORTED)
def votes_so_far(spec: ReportedElection) -> None:
    """A server's votedFor is its vote in its current term."""
    for server in spec.servers:
        candidate = spec.voted_for[server]
        spec.has_voted[server] = candidate is not None
        if candidate is not None:
            spec.votes.add(Vote(spec.current_term[server], server, candidate))


@derives("leaders", adds=_REPORTED)
def leaders_so_far(spec: ReportedElection) -> None:
    """A server that leads has been elected in its current term."""
    for server in spec.servers:
        if spec.role[server] is Role.LEADER:
            spec.leaders.add(Leader(spec.current_term[server], server))


@recovers
def has_leader(before: ElectionSpec, spec: ElectionSpec) -> bool:
    """The latest term has a leader."""
    return any(leader.term >= max(before.current_term.values()) for leader in spec.leaders)
