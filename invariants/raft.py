"""Raft's safety properties, and invariants of its variables.

Five are Figure 3 of Ongaro and Ousterhout, 'In Search of an Understandable Consensus Algorithm
(Extended Version)' (2014), stated over states and steps. The others follow from the descriptions of
the variables in Figure 2.

The properties need only the variables below. Indexes such as `commit_index` count from 1, as in the
paper; positions in a log count from 0. A committed entry counts as applied.
"""

from __future__ import annotations

from typing import Any, Protocol, cast

from quorate.invariants.raft_scenarios import *  # noqa: F403 - rules are looked for beside the claims
from quorate.language import (
    CannotJudge,
    Map,
    Node,
    Nodes,
    Seq,
    Set,
    always_possible,
    derives,
    for_nodes,
    from_client,
    invariant,
    is_quorum,
    named,
    recovers,
    step_property,
    step_witness,
    witness,
)
from quorate.models.raft.membership import MembershipMode
from quorate.models.raft.spec import Raft, Role

_MOST_OWN_ENTRIES = 5
"""More different entries in one term than this may be commands in an unknown encoding."""


class ReplicatedLogSpec(Protocol):
    """A spec in which servers hold logs; entries have a `term`."""

    servers: Nodes
    current_term: Map[Node, int]
    voted_for: Map[Node, Node | None]
    log: Map[Node, Seq[Any]]
    commit_index: Map[Node, int]
    match_index: Map[Node, Map[Node, int]]
    next_index: Map[Node, Map[Node, int]]

    def leads(self, server: Node) -> bool:
        """The server considers itself the leader of its term."""


class LogAndLeadersSpec(ReplicatedLogSpec, Protocol):
    """A spec that also records the elected leaders and the running servers."""

    elected: Map[int, Set[Node]]
    up: Map[Node, bool]
    crashes: int

    def has_next_term(self) -> bool:
        """The instance's bounds leave room for one more election."""


class _CommitHistory(ReplicatedLogSpec, Protocol):
    most_committed: int
    commit_term: int
    is_learner: Map[Node, bool]
    role: Map[Node, object]
    up: Map[Node, bool]


def has_prefix(spec: ReplicatedLogSpec, server: Node, other: Node, length: int) -> bool:
    """Both logs have at least `length` entries, and agree on the first `length`."""
    return min(len(spec.log[server]), len(spec.log[other])) >= length and all(
        spec.log[server][position] == spec.log[other][position] for position in range(length)
    )


def known_committed(spec: ReplicatedLogSpec, server: Node) -> int:
    """The number of entries that a server has and knows to be committed."""
    return min(spec.commit_index[server], len(spec.log[server]))


@named("ElectionSafety")
@invariant
def election_safety(spec: LogAndLeadersSpec) -> bool:
    """Election Safety: at most one leader can be elected in a given term (5.2)."""
    return all(len(leaders) <= 1 for leaders in spec.elected.values())


@invariant
def single_leader(spec: ReplicatedLogSpec) -> bool:
    """No two current leaders share a term: Election Safety without a history."""
    return all(
        a == b or spec.current_term[a] != spec.current_term[b]
        for a in spec.servers
        if spec.leads(a)
        for b in spec.servers
        if spec.leads(b)
    )


@named("LeaderAppendOnly")
@step_property
def leader_append_only(spec: ReplicatedLogSpec, after: ReplicatedLogSpec) -> bool:
    """Leader Append-Only: a leader never overwrites or deletes entries in its log (5.3)."""
    return all(
        len(after.log[s]) >= len(spec.log[s])
        and all(after.log[s][k] == spec.log[s][k] for k in range(len(spec.log[s])))
        for s in spec.servers
        if spec.leads(s) and after.leads(s) and spec.current_term[s] == after.current_term[s]
    )


@named("LogMatching")
@invariant
def log_matching(spec: ReplicatedLogSpec) -> bool:
    """Log Matching: logs with an entry of the same index and term are identical up to it (5.3).

    By induction it is enough that the two entries are equal, and follow entries of one term.
    """
    return all(
        spec.log[a][k].term != spec.log[b][k].term
        or (
            spec.log[a][k] == spec.log[b][k]
            and (k == 0 or spec.log[a][k - 1].term == spec.log[b][k - 1].term)
        )
        for a in spec.servers
        for b in spec.servers
        if a != b
        for k in range(min(len(spec.log[a]), len(spec.log[b])))
    )


@named("LeaderCompleteness")
@invariant
def leader_completeness(spec: ReplicatedLogSpec) -> bool:
    """Leader Completeness: a committed entry is in the log of every later leader (5.4).

    An entry that a server knows to be committed was committed no later than in that server's term.
    """
    return all(
        has_prefix(spec, leader, server, spec.commit_index[server])
        for leader in spec.servers
        if spec.leads(leader)
        for server in spec.servers
        if spec.current_term[server] <= spec.current_term[leader]
    )


@named("StateMachineSafety")
@invariant
def state_machine_safety(spec: ReplicatedLogSpec) -> bool:
    """State Machine Safety: no two servers apply different entries for the same index (5.4.3)."""
    return all(
        spec.log[a][k] == spec.log[b][k]
        for a in spec.servers
        for b in spec.servers
        if a != b
        for k in range(min(known_committed(spec, a), known_committed(spec, b)))
    )


@named("CommittedOnMajority")
@invariant
def committed_on_majority(spec: ReplicatedLogSpec) -> bool:
    """A committed entry is stored on a majority of the servers (5.3)."""
    return all(
        is_quorum(
            {b for b in spec.servers if has_prefix(spec, b, a, spec.commit_index[a])},
            spec.servers,
        )
        for a in spec.servers
    )


@named("CommitsWhatItMay")
@for_nodes(lags=True, stricter=True)
@invariant
def commits_what_it_may(spec: ReplicatedLogSpec) -> bool:
    """A leader commits, once it knows that a majority has an entry of its term (5.3, 5.4.2).

    This applies to specs that commit in the step that handles the acknowledgement. Code may commit
    at its next tick, or after its own write.
    """
    return all(
        not is_quorum(
            {leader} | {s for s in spec.servers if spec.match_index[leader][s] > position},
            spec.servers,
        )
        for leader in spec.servers
        if spec.leads(leader)
        for position in range(spec.commit_index[leader], len(spec.log[leader]))
        if spec.log[leader][position].term == spec.current_term[leader]
    )


def _commits_what_all_store(spec: ReplicatedLogSpec, after: ReplicatedLogSpec) -> bool:
    """An entry of any term is safe to commit once every server stores it (5.4.2)."""
    return all(
        has_prefix(after, server, leader, after.commit_index[leader])
        for leader in spec.servers
        if after.commit_index[leader] != spec.commit_index[leader]
        for server in spec.servers
    )


@named("CommitsByOwnTerm")
@for_nodes(always=True, unless=_commits_what_all_store, stricter=True)
@step_property
def commits_by_own_term(spec: ReplicatedLogSpec, after: ReplicatedLogSpec) -> bool:
    """A leader advances commitIndex only to an entry of its own term (5.4.2)."""
    return all(
        after.commit_index[leader] == spec.commit_index[leader]
        or after.log[leader][after.commit_index[leader] - 1].term == after.current_term[leader]
        for leader in spec.servers
        if spec.leads(leader)
        and after.leads(leader)
        and spec.current_term[leader] == after.current_term[leader]
    )


@named("NextAboveMatch")
@for_nodes(stricter=True)
@invariant
def next_above_match(spec: ReplicatedLogSpec) -> bool:
    """A leader never resends an acknowledged entry: nextIndex > matchIndex (5.3)."""
    return all(
        spec.next_index[leader][s] > spec.match_index[leader][s]
        for leader in spec.servers
        if spec.leads(leader)
        for s in spec.servers
        if s != leader
    )


def _votes_for_the_winner(spec: LogAndLeadersSpec, after: LogAndLeadersSpec) -> bool:
    """A server may note the leader in votedFor, since that vote cannot elect a second one."""
    return all(
        after.voted_for[s] in spec.elected[after.current_term[s]]
        for s in spec.servers
        if after.voted_for[s] != spec.voted_for[s]
    )


@named("OneVotePerTerm")
@for_nodes(unless=_votes_for_the_winner, stricter=True)
@step_property
def one_vote_per_term(spec: ReplicatedLogSpec, after: ReplicatedLogSpec) -> bool:
    """A server votes for at most one candidate in a given term (5.2): votedFor stays."""
    return all(
        after.current_term[s] != spec.current_term[s]
        or spec.voted_for[s] is None
        or after.voted_for[s] == spec.voted_for[s]
        for s in spec.servers
    )


def _has_lost_its_term(spec: LogAndLeadersSpec) -> bool:
    """A candidate may ask for votes while it saves its term, and lose that term in a crash."""
    if spec.crashes > 0:
        raise CannotJudge("a vote was ahead of its candidate, which may have lost an unsaved term")
    return False


@named("VotesForCandidates")
@for_nodes(unless=_has_lost_its_term, stricter=True)
@invariant
def votes_for_candidates(spec: ReplicatedLogSpec) -> bool:
    """A server's vote is for a candidate that has reached the server's term (5.2).

    A vote carried into a later term is useless there, and blocks a vote for a real candidate.
    """
    return all(
        spec.current_term[candidate] >= spec.current_term[server]
        for server in spec.servers
        for candidate in spec.servers
        if spec.voted_for[server] == candidate
    )


@named("TermMonotonic")
@for_nodes(stricter=True)
@step_property
def term_monotonic(spec: ReplicatedLogSpec, after: ReplicatedLogSpec) -> bool:
    """A server's currentTerm increases monotonically, even across crashes (Figure 2)."""
    return all(after.current_term[s] >= spec.current_term[s] for s in spec.servers)


@named("CommitMonotonic")
@for_nodes(stricter=True)
@step_property
def commit_monotonic(spec: LogAndLeadersSpec, after: LogAndLeadersSpec) -> bool:
    """From start to crash, commitIndex increases monotonically (Figure 2)."""
    return all(
        after.commit_index[s] >= spec.commit_index[s]
        for s in spec.servers
        if spec.up[s] and after.up[s]
    )


@named("MatchMonotonic")
@for_nodes(stricter=True)
@step_property
def match_monotonic(spec: ReplicatedLogSpec, after: ReplicatedLogSpec) -> bool:
    """As long as a server leads a term, matchIndex increases monotonically (Figure 2)."""
    return all(
        after.match_index[leader][s] >= spec.match_index[leader][s]
        for leader in spec.servers
        if spec.leads(leader)
        and after.leads(leader)
        and spec.current_term[leader] == after.current_term[leader]
        for s in spec.servers
    )


@named("two-leaders")
@witness
def two_leaders(spec: ReplicatedLogSpec) -> bool:
    """Two servers lead at once, in different terms."""
    return any(
        spec.current_term[a] != spec.current_term[b]
        for a in spec.servers
        if spec.leads(a)
        for b in spec.servers
        if spec.leads(b)
    )


@named("earlier-term-committed")
@witness
def earlier_term_committed(spec: ReplicatedLogSpec) -> bool:
    """A leader has committed an entry of an earlier term."""
    return any(
        spec.log[leader][position].term < spec.current_term[leader]
        for leader in spec.servers
        if spec.leads(leader)
        for position in range(known_committed(spec, leader))
    )


@named("suffix-overwritten")
@step_witness
def suffix_overwritten(spec: ReplicatedLogSpec, after: ReplicatedLogSpec) -> bool:
    """A server's log loses an entry, to make room for the leader's: a conflict (5.3)."""
    return any(
        spec.log[s][position] != after.log[s][position]
        for s in spec.servers
        for position in range(min(len(spec.log[s]), len(after.log[s])))
    )


@always_possible(when="has_next_term")
def electable(spec: LogAndLeadersSpec) -> bool:
    """A leader can still be elected if faults stop, provided that the bounds allow a new term.

    A split vote in the last term cannot be repeated, so such states are exempt.
    """
    return any(spec.leads(server) for server in spec.servers)


@named("LeadersHaveCommitted")
@invariant
def leaders_have_committed(spec: ReplicatedLogSpec) -> bool:
    """Later leaders have every committed entry that a server still stores.

    A server that has lost what it knows to be committed breaks `leader_completeness` at once. This
    holds until a leader lacks an entry which another server has, and knows to be committed (5.4).
    """
    return all(
        has_prefix(spec, leader, server, known_committed(spec, server))
        for leader in spec.servers
        if spec.leads(leader)
        for server in spec.servers
        if spec.current_term[server] <= spec.current_term[leader]
    )


@derives("elected")
def leaders_so_far(spec: LogAndLeadersSpec) -> None:
    """A server that leads has been elected in its current term."""
    for server in spec.servers:
        if spec.leads(server):
            spec.elected[spec.current_term[server]].add(server)


_COMMIT_HISTORY = {"most_committed": int, "commit_term": int, "is_learner": Map[Node, bool]}


@derives("most_committed", adds=_COMMIT_HISTORY)
def commits_so_far(spec: _CommitHistory) -> None:
    """An entry stays committed when the servers that knew so have crashed."""
    spec.most_committed = max(spec.most_committed, *spec.commit_index.values())


@derives("commit_term", adds=_COMMIT_HISTORY)
def term_of_the_commit(before: _CommitHistory, spec: _CommitHistory) -> None:
    """An entry was committed no later than in the term of the first server that knew so."""
    if spec.most_committed > before.most_committed:
        knowing = (s for s in spec.servers if spec.commit_index[s] == spec.most_committed)
        spec.commit_term = min(spec.current_term[server] for server in knowing)


@derives("is_learner", adds=_COMMIT_HISTORY)
def learners_by_role(spec: _CommitHistory) -> None:
    """A server in the role `learner` has no vote, even while it is down."""
    for server in spec.servers:
        if spec.up[server]:
            spec.is_learner[server] = str(spec.role[server]).lower() == "learner"


@for_nodes(replaces="CommittedOnMajority")
def _stays_on_majority(spec: ReplicatedLogSpec) -> bool:
    """A majority keeps the entries whose commit is forgotten, and later leaders belong to it."""
    past = cast(_CommitHistory, spec)
    voters = {server for server in spec.servers if not past.is_learner[server]}

    def is_on_majority(server: Node, length: int) -> bool:
        copies = sum(has_prefix(spec, voter, server, length) for voter in voters)
        return length == 0 or 2 * copies > len(voters)

    if not all(is_on_majority(server, spec.commit_index[server]) for server in spec.servers):
        return False
    length = past.most_committed
    if length in spec.commit_index.values():
        return True
    keepers = {server for server in spec.servers if is_on_majority(server, length)}
    return bool(keepers) and not any(
        spec.leads(server) and spec.current_term[server] >= past.commit_term
        for server in spec.servers
        if server not in keepers
    )


@for_nodes(replaces="LeaderCompleteness")
def _leaders_lack_nothing(spec: ReplicatedLogSpec) -> bool:
    """A follower that loses a committed entry breaks `CommittedOnMajority`, and not this claim."""
    return all(
        len(spec.log[leader]) >= spec.commit_index[server]
        and has_prefix(spec, leader, server, known_committed(spec, server))
        for leader in spec.servers
        if spec.leads(leader)
        for server in spec.servers
        if spec.current_term[server] <= spec.current_term[leader]
    )


# These fail at the step of a mistake, where safety would need several more faults.


def _has_entry(spec: ReplicatedLogSpec, server: Node, index: int, term: int) -> bool:
    return index <= len(spec.log[server]) and spec.log[server][index - 1].term == term


def _last_entry(spec: ReplicatedLogSpec, server: Node) -> tuple[int, int]:
    """The term and index of the last entry. The log with the larger pair is more up-to-date."""
    log = spec.log[server]
    return (log[-1].term if log else 0), len(log)


def _open_indexes(spec: ReplicatedLogSpec, server: Node) -> range:
    """The indexes from commitIndex on. A snapshot may hide the entries before it."""
    return range(max(known_committed(spec, server), 1), len(spec.log[server]) + 1)


@named("LogTermsMonotonic")
@for_nodes(only=True, stricter=True)
@invariant
def log_terms_monotonic(spec: LogAndLeadersSpec) -> bool:
    """The terms in a log never fall, also from a snapshot to the entries behind it (5.3, 7)."""
    return all(
        spec.log[s][index - 1].term <= spec.log[s][index].term
        for s in spec.servers
        if spec.up[s]
        for index in reversed(_open_indexes(spec, s)[:-1])
    )


@named("EntriesOfSeenTerms")
@for_nodes(only=True, stricter=True)
@step_property
def entries_of_seen_terms(spec: LogAndLeadersSpec, after: LogAndLeadersSpec) -> bool:
    """A server takes no entry or snapshot of a term above its currentTerm (5.1).

    A restart is exempt, since a crash may come between the writes of the two.
    """
    return all(
        _last_entry(after, s)[0] <= max(after.current_term[s], 1)  # for a first configuration
        for s in spec.servers
        if spec.up[s] and after.up[s] and len(after.log[s]) > len(spec.log[s])
    )


@named("CommittedEntriesStay")
@for_nodes(only=True, stricter=True)
@step_property
def committed_entries_stay(spec: LogAndLeadersSpec, after: LogAndLeadersSpec) -> bool:
    """A server's committed entries keep their terms, also as the last one in a snapshot (7).

    The latest are compared first, since a wrong snapshot hides those before its last.
    """
    known = {s: known_committed(spec, s) for s in spec.servers if spec.up[s] and after.up[s]}
    return all(
        _has_entry(after, s, index, spec.log[s][index - 1].term)
        for index in range(max(known.values(), default=0), 0, -1)
        for s in known
        if index <= known[s]
    )


@named("MatchIsStored")
@for_nodes(only=True, stricter=True)
@invariant
def match_is_stored(spec: Raft) -> bool:
    """A follower has its leader's entries up to matchIndex, also after a crash (Figure 2).

    Only the leader of a later term can take them away. A crash may then keep that leader's entries
    and lose its term, since the two can be written in either order.
    """

    def may_be_overwritten(leader: Node) -> bool:
        later = (won for term, won in spec.elected.items() if term > spec.current_term[leader])
        return spec.crashes > 0 and any(later)

    def is_stored(leader: Node, server: Node) -> bool:
        index = spec.match_index[leader][server]
        shared = min(index, len(spec.log[leader]))  # A leader may send before it has written.
        return len(spec.log[server]) >= index and (
            shared <= 0 or _has_entry(spec, server, shared, spec.log[leader][shared - 1].term)
        )

    return all(
        is_stored(leader, s) or s not in spec.peers(leader) or may_be_overwritten(leader)
        for leader in spec.servers
        if spec.leads(leader)
        for s in spec.servers
        if s != leader and spec.current_term[s] <= spec.current_term[leader]
    )


@named("KeepsLeadersEntries")
@for_nodes(only=True, stricter=True)
@step_property
def keeps_leaders_entries(spec: LogAndLeadersSpec, after: LogAndLeadersSpec) -> bool:
    """A follower deletes no entry that its leader has, for a snapshot or otherwise (5.3, 7)."""
    return all(
        _has_entry(after, s, index, spec.log[s][index - 1].term)
        or not _has_entry(spec, leader, index, spec.log[s][index - 1].term)
        for s in spec.servers
        if spec.up[s] and after.up[s]
        for leader in spec.servers
        if spec.leads(leader)
        and spec.current_term[leader] == spec.current_term[s] == after.current_term[s]
        for index in _open_indexes(spec, s)
    )


@named("VotesForUpToDate")
@for_nodes(only=True, stricter=True)
@step_property
def votes_for_up_to_date(spec: Raft, after: Raft) -> bool:
    """A server votes only for a candidate whose log is at least as up-to-date as its own (5.4.1).

    The candidate's log is that of its request only while the term has no leader.
    """

    def is_deserved(voter: Node, candidate: Node | None) -> bool:
        term = after.current_term[voter]
        return (
            candidate is None
            or (spec.current_term[voter], spec.voted_for[voter]) == (term, candidate)
            or after.role[candidate] is not Role.CANDIDATE
            or after.current_term[candidate] != term
            or bool(after.elected[term])
            or _last_entry(after, candidate) >= _last_entry(spec, voter)
            or _last_entry(after, candidate) >= _last_entry(after, voter)
        )

    return all(is_deserved(s, after.voted_for[s]) for s in spec.servers if spec.up[s])


@named("ElectedByQuorum")
@for_nodes(only=True, stricter=True)
@step_property
def elected_by_quorum(spec: Raft, after: Raft) -> bool:
    """A server becomes leader only with the votes of a quorum in its term (5.2).

    A server in a later term no longer shows its vote, so it counts as one.
    """

    def voters(leader: Node) -> Set[Node]:
        term = after.current_term[leader]
        return Set(
            s
            for s in spec.servers
            if s == leader
            or after.current_term[s] > term
            or (after.current_term[s] == term and after.voted_for[s] == leader)
        )

    def is_quorum_for(leader: Node, votes: Set[Node]) -> bool:
        learners = Set(s for s in spec.servers if cast(_CommitHistory, after).is_learner[s])
        if learners and getattr(spec, "membership", MembershipMode.NONE) is MembershipMode.NONE:
            return is_quorum(votes - learners, spec.servers - learners)
        votes = votes | learners  # A learner may not know yet that it has been promoted.
        return after.has_quorum(leader, votes) or spec.has_quorum(leader, votes)

    return all(
        is_quorum_for(s, voters(s))
        for s in spec.servers
        if after.leads(s) and not (spec.leads(s) and spec.current_term[s] == after.current_term[s])
    )


@recovers
def commits_again(before: LogAndLeadersSpec, spec: LogAndLeadersSpec) -> bool:
    """All running servers commit a new entry whose `value` is that of a client's request."""
    running = [server for server in spec.servers if spec.up[server]]
    committed = min((known_committed(spec, server) for server in running), default=0)
    settled = max(known_committed(before, server) for server in spec.servers)
    entries = ((k, spec.log[running[0]][k]) for k in reversed(range(settled, committed)))
    others: list[Any] = []
    for position, entry in entries:
        if any(position < len(log) and log[position] == entry for log in before.log.values()):
            continue
        if _is_command(entry):
            return True
        others.append(entry)
    if len({entry for entry in others if entry.term == others[0].term}) > _MOST_OWN_ENTRIES:
        raise CannotJudge("no committed entry shows a request's `value`: report commands decoded")
    return False


def _is_command(entry: Any) -> bool:
    """An entry is a client's by its `value` or, in a spec without values, by a flag."""
    return from_client(entry.value) if hasattr(entry, "value") else bool(entry.command)
