"""Promises of Multi-Paxos: the replicas execute one sequence of commands."""

from __future__ import annotations

from quorate.language import (
    always_possible,
    derives,
    for_nodes,
    invariant,
    named,
    recovers,
    step_property,
)
from quorate.models.paxos.multi import Accept, Accepted, MultiPaxos


@invariant
def agreement(spec: MultiPaxos) -> bool:
    """In every slot, only a single command is chosen."""
    return all(
        one.slot != other.slot
        or one.value == other.value
        or not (spec.is_chosen(one) and spec.is_chosen(other))
        for one in spec.accepts
        for other in spec.accepts
    )


@invariant
def same_prefix(spec: MultiPaxos) -> bool:
    """Of any two replicas, one has executed a prefix of the other's commands."""
    return all(
        spec.executed[replica][place] == spec.executed[other][place]
        for replica in spec.replicas
        for other in spec.replicas
        for place in range(min(len(spec.executed[replica]), len(spec.executed[other])))
    )


@invariant
def executed_in_order(spec: MultiPaxos) -> bool:
    """No slot is executed before all lower slots are."""
    return all(len(spec.executed[r]) == spec.last_slot[r] for r in spec.replicas)


@step_property
def stays_executed(spec: MultiPaxos, after: MultiPaxos) -> bool:
    """A replica's sequence of executed commands only grows."""
    return all(
        len(spec.executed[r]) <= len(after.executed[r])
        and all(
            spec.executed[r][place] == after.executed[r][place]
            for place in range(len(spec.executed[r]))
        )
        for r in spec.replicas
    )


@always_possible()
def can_execute(spec: MultiPaxos) -> bool:
    """All replicas can still execute all slots."""
    return all(spec.last_slot[replica] == spec.slots for replica in spec.replicas)


# Rules for running code


@derives("accepts", "accepted")
def votes_so_far(spec: MultiPaxos) -> None:
    """Each vote that an acceptor has ever held stands for a request and its answer."""
    for acceptor in spec.acceptors:
        for slot, vote in spec.votes[acceptor].items():
            if vote is not None:
                spec.accepts.add(Accept(vote.ballot, slot, vote.value))
                spec.accepted.add(Accepted(acceptor, vote.ballot, slot))


@recovers
def executes_again(before: MultiPaxos, spec: MultiPaxos) -> bool:
    """Every replica executes a slot that none had executed when the faults ended."""
    known = max(len(before.executed[replica]) for replica in spec.replicas)
    return all(len(spec.executed[replica]) > known for replica in spec.replicas)


@named("PromiseMonotonic")
@for_nodes(only=True, stricter=True)
@step_property
def promise_monotonic(spec: MultiPaxos, after: MultiPaxos) -> bool:
    """An acceptor's promise never falls, even across crashes. A vote is a promise too."""
    return all(
        after.max_bal[a] >= spec.max_bal[a]
        or any(vote and vote.ballot >= spec.max_bal[a] for vote in after.votes[a].values())
        for a in spec.acceptors
    )


@named("VoteMonotonic")
@for_nodes(only=True, stricter=True)
@step_property
def vote_monotonic(spec: MultiPaxos, after: MultiPaxos) -> bool:
    """Until a slot is chosen, an acceptor gives up its vote there only for a later one."""
    return all(
        ((new := after.votes[a][slot]) is not None and new.ballot >= old.ballot)
        or any(accept.slot == slot and after.is_chosen(accept) for accept in after.accepts)
        for a in spec.acceptors
        for slot, old in spec.votes[a].items()
        if old is not None
    )


@named("OneValuePerBallot")
@for_nodes(only=True, stricter=True)
@invariant
def one_value_per_ballot(spec: MultiPaxos) -> bool:
    """In each slot, all votes of a ballot are for the same command."""
    return len({(accept.ballot, accept.slot) for accept in spec.accepts}) == len(spec.accepts)


@for_nodes(replaces="all_executed")
def _all_executed_some(spec: MultiPaxos) -> bool:
    return all(len(commands) > 0 for commands in spec.executed.values())


@for_nodes(replaces="agreement")
def _agreement_in_linear_time(spec: MultiPaxos) -> bool:
    chosen = {(accept.slot, accept.value) for accept in spec.accepts if spec.is_chosen(accept)}
    return len({slot for slot, _ in chosen}) == len(chosen)
