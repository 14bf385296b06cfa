"""Properties of atomic commitment.

AC1 to AC5 are numbered and stated as in Bernstein, Hadzilacos and Goodman, 'Concurrency Control
and Recovery in Database Systems' (1987), section 7.2. (Babaoglu and Toueg 1993 number differently:
their AC2 is AC3 here, AC3 is AC4, AC4 is AC2.) Non-blocking is theirs too (section 7.3), and that
of Skeen, 'Nonblocking Commit Protocols' (SIGMOD 1981).

A spec needs only the methods of the protocols below. `committed` and `aborted` are history: they
stay true when the process crashes.
"""

from __future__ import annotations

from typing import Protocol

from quorate.language import (
    Map,
    Node,
    Set,
    always_possible,
    derives,
    for_nodes,
    invariant,
    named,
    recovers,
    step_property,
    witness,
)
from quorate.models.atomic_commit import three_phase_sites as quorum
from quorate.models.atomic_commit import three_phase_system as three
from quorate.models.atomic_commit import two_phase_forwarding as forwarding
from quorate.models.atomic_commit import two_phase_system as two


class AtomicCommitment(Protocol):
    """A spec in which participants vote, and they and perhaps a coordinator decide."""

    def voters(self) -> Set[Node]:
        """The participants."""

    def voted_yes(self, participant: Node) -> bool:
        """The participant has voted yes."""

    def committed(self, participant: Node) -> bool:
        """The participant has decided to commit."""

    def aborted(self, participant: Node) -> bool:
        """The participant has decided to abort."""

    def coordinator_committed(self) -> bool:
        """There is a coordinator, and it has decided to commit."""

    def coordinator_aborted(self) -> bool:
        """There is a coordinator, and it has decided to abort."""


class FailingCommitment(AtomicCommitment, Protocol):
    """A commit protocol that models failures."""

    def failure_occurred(self) -> bool:
        """A crash, message loss or partition has occurred."""

    def failed(self, participant: Node) -> bool:
        """The participant counts as failed: it is down, or was at some time."""

    def coordinator_failed(self) -> bool:
        """The coordinator counts as failed."""

    def tolerated(self) -> bool:
        """The protocol claims to tolerate all failures so far."""


def some_commit(spec: AtomicCommitment) -> bool:
    """Some process has decided to commit."""
    return spec.coordinator_committed() or any(spec.committed(p) for p in spec.voters())


def some_abort(spec: AtomicCommitment) -> bool:
    """Some process has decided to abort."""
    return spec.coordinator_aborted() or any(spec.aborted(p) for p in spec.voters())


def unanimous(spec: AtomicCommitment) -> bool:
    """All participants have voted yes."""
    return all(spec.voted_yes(p) for p in spec.voters())


def decided(spec: AtomicCommitment, participant: Node) -> bool:
    """The participant has decided."""
    return spec.committed(participant) or spec.aborted(participant)


@named("AC1")
@invariant
def ac1(spec: AtomicCommitment) -> bool:
    """AC1: all processes that reach a decision reach the same one."""
    return not (some_commit(spec) and some_abort(spec))


@named("AC2")
@step_property
def ac2(spec: AtomicCommitment, after: AtomicCommitment) -> bool:
    """AC2: a process cannot reverse its decision after it has reached one."""
    return (
        not (spec.coordinator_committed() and after.coordinator_aborted())
        and not (spec.coordinator_aborted() and after.coordinator_committed())
        and not any(spec.committed(p) and after.aborted(p) for p in spec.voters())
        and not any(spec.aborted(p) and after.committed(p) for p in spec.voters())
    )


@named("AC3")
@invariant
def ac3(spec: AtomicCommitment) -> bool:
    """AC3: the decision is to commit only if all processes voted yes."""
    return unanimous(spec) or not some_commit(spec)


@named("AC4")
@invariant
def ac4(spec: FailingCommitment) -> bool:
    """AC4: if there are no failures and all processes voted yes, the decision is to commit.

    This is the safety half: no process aborts. `ac4_reached` is the other half.
    """
    return spec.failure_occurred() or not unanimous(spec) or not some_abort(spec)


@named("AC4-reached")
@always_possible(repairs=False)
def ac4_reached(spec: FailingCommitment) -> bool:
    """AC4, its other half: as long as nothing fails, a unanimous yes leads to commit everywhere."""
    return (
        spec.failure_occurred()
        or not unanimous(spec)
        or all(spec.committed(p) for p in spec.voters())
    )


@named("AC5")
@always_possible()
def ac5(spec: FailingCommitment) -> bool:
    """AC5: with failures that are tolerated, once all are repaired and no new ones occur for long
    enough, all processes reach a decision. (The participants: a coordinator may forget.)
    """
    return not spec.tolerated() or all(decided(spec, p) for p in spec.voters())


@named("non-blocking")
@always_possible(repairs=False)
def non_blocking(spec: FailingCommitment) -> bool:
    """Non-blocking: the processes that did not fail decide, without waiting for any repair."""
    coordinator = spec.coordinator_committed() or spec.coordinator_aborted()
    return (coordinator or spec.coordinator_failed()) and all(
        decided(spec, p) or spec.failed(p) for p in spec.voters()
    )


@named("all-commit")
@witness
def all_commit(spec: AtomicCommitment) -> bool:
    """All participants commit."""
    return all(spec.committed(p) for p in spec.voters())


@named("all-abort")
@witness
def all_abort(spec: AtomicCommitment) -> bool:
    """All participants abort."""
    return all(spec.aborted(p) for p in spec.voters())


@named("some-abort")
@witness
def yes_voter_aborts(spec: AtomicCommitment) -> bool:
    """A participant that voted yes aborts."""
    return any(spec.voted_yes(p) and spec.aborted(p) for p in spec.voters())


# Rules for running code


@derives("vote")
def two_phase_votes(spec: two.TwoPhaseCommitSystem) -> None:
    """A participant has voted Yes if it becomes uncertain, and No if it aborts before that."""
    votes = {two.State.UNCERTAIN: two.Vote.YES, two.State.ABORTED: two.Vote.NO}
    for participant in spec.participants:
        if spec.vote[participant] is None:
            spec.vote[participant] = votes.get(spec.state[participant])


@derives("decisions")
def two_phase_decisions(spec: two.TwoPhaseCommitSystem) -> None:
    """A participant has taken each decision that it has ever shown."""
    for participant in spec.participants:
        if spec.has_decided(participant):
            spec.decisions[participant].add(spec.outcome(participant))


@derives("coordinator_decisions")
def two_phase_outcomes(spec: two.TwoPhaseCommitSystem) -> None:
    """The coordinator has taken each decision that it has ever shown."""
    if spec.coordinator_has_decided():
        spec.coordinator_decisions.add(spec.coordinator_outcome())


@named("YesIsRemembered")
@for_nodes(only=True, stricter=True)
@invariant
def two_phase_yes_is_remembered(spec: two.TwoPhaseCommitSystem) -> bool:
    """A participant that has voted Yes stays uncertain until it decides, even across crashes."""
    return all(
        spec.state[p] is not two.State.WORKING
        for p in spec.participants
        if spec.up[p] and spec.voted_yes(p) and not decided(spec, p)
    )


@recovers
def two_phase_ends(before: two.TwoPhaseCommitSystem, spec: two.TwoPhaseCommitSystem) -> bool:
    """The coordinator stops collecting votes, and no participant stays uncertain."""
    is_collecting = spec.coordinator is two.CoordinatorState.COLLECTING
    return not is_collecting and two.State.UNCERTAIN not in spec.state.values()


@derives("vote")
def three_phase_votes(spec: three.ThreePhaseCommitSystem) -> None:
    """A participant has voted Yes if it becomes uncertain. No claim tells a No from silence."""
    for participant in spec.participants:
        if spec.state[participant] is three.State.UNCERTAIN:
            spec.vote[participant] = three.Vote.YES


@derives("failed_sites", on="crash_node")
def three_phase_failures(spec: three.ThreePhaseCommitSystem, node: Node) -> None:
    """A participant counts as failed after any crash."""
    spec.failed_sites.add(node)


@derives("coordinator_has_failed", on="crash_coordinator")
def three_phase_coordinator_failure(spec: three.ThreePhaseCommitSystem) -> None:
    """The coordinator counts as failed after any crash."""
    spec.coordinator_has_failed = True


@named("YesIsRemembered")
@for_nodes(only=True, stricter=True)
@step_property
def three_phase_yes_is_remembered(
    spec: three.ThreePhaseCommitSystem, after: three.ThreePhaseCommitSystem
) -> bool:
    """A participant that has voted Yes remembers that until it decides, even across crashes."""
    waiting = three.State.UNCERTAIN, three.State.PREPARED
    return all(
        after.state[p] is not three.State.INITIAL
        for p in spec.participants
        if spec.state[p] in waiting
    )


@recovers
def three_phase_ends(
    before: three.ThreePhaseCommitSystem, spec: three.ThreePhaseCommitSystem
) -> bool:
    """Every site that has joined the transaction decides, unless all sites have failed."""
    waiting = {three.State.UNCERTAIN, three.State.PREPARED}
    return waiting.isdisjoint([spec.coordinator, *spec.state.values()]) or not spec.tolerated()


@derives("vote")
def forwarding_votes(spec: forwarding.TwoPhaseCommitForwarding) -> None:
    """A participant has voted Yes if it becomes uncertain."""
    for participant in spec.participants:
        if spec.phase[participant] is forwarding.Phase.UNCERTAIN:
            spec.vote[participant] = two.Vote.YES


@derives("up", on="crash_node")
def forwarding_failures(spec: forwarding.TwoPhaseCommitForwarding, participant: Node) -> None:
    """A participant counts as down after any crash."""
    spec.up[participant] = False


@recovers
def forwarding_ends(
    before: forwarding.TwoPhaseCommitForwarding, spec: forwarding.TwoPhaseCommitForwarding
) -> bool:
    """Every participant that has never crashed decides."""
    return all(decided(spec, p) or not spec.up[p] for p in spec.participants)


@derives("vote", adds={"view": Map[Node, Set[Node]]})
def quorum_votes(spec: quorum.QuorumCommit) -> None:
    """A site has voted Yes if it becomes uncertain.

    Sites report as `view` the members of the latest election that they have led.
    """
    for site in spec.sites:
        if spec.state[site] is quorum.State.UNCERTAIN:
            spec.vote[site] = quorum.Vote.YES


@named("YesIsRemembered")
@for_nodes(only=True, stricter=True)
@step_property
def quorum_yes_is_remembered(spec: quorum.QuorumCommit, after: quorum.QuorumCommit) -> bool:
    """A site that has voted Yes remembers that until it decides, even across crashes."""
    return all(
        after.state[s] is not quorum.State.INITIAL
        for s in spec.sites
        if spec.voted_yes(s) and not spec.decided(s)
        if spec.state[s] is not quorum.State.INITIAL
    )


@named("CountersMonotonic")
@for_nodes(only=True, stricter=True)
@step_property
def counters_monotonic(spec: quorum.QuorumCommit, after: quorum.QuorumCommit) -> bool:
    """Until a site decides, its Last_Elected and Last_Attempt never fall, even across crashes."""
    return all(
        after.last_elected[s] >= spec.last_elected[s]
        and after.last_attempt[s] >= spec.last_attempt[s]
        for s in spec.sites
        if not (spec.decided(s) or after.decided(s))
    )


@recovers
def quorum_commit_ends(before: quorum.QuorumCommit, spec: quorum.QuorumCommit) -> bool:
    """Every site that has joined the transaction decides."""
    return all(spec.decided(s) or spec.state[s] is quorum.State.INITIAL for s in spec.sites)
