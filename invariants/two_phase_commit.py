"""An inductive invariant of two-phase commit, for any number of resource managers.

Together with AC1 and AC3 these conjuncts are inductive for the module TwoPhase (Gray and Lamport,
'Consensus on Transaction Commit', 2006, section 3): messages and states never contradict each
other.
"""

from __future__ import annotations

from quorate.language import invariant, named
from quorate.models.atomic_commit.transaction import RmState
from quorate.models.atomic_commit.two_phase import Abort, Commit, Prepared, TmState, TwoPhaseCommit


@named("commit-is-the-decision")
@invariant
def commit_is_the_decision(spec: TwoPhaseCommit) -> bool:
    """Commit is sent if and only if the transaction manager has committed."""
    return (Commit() in spec.messages) == (spec.tm_state is TmState.COMMITTED)


@named("abort-is-the-decision")
@invariant
def abort_is_the_decision(spec: TwoPhaseCommit) -> bool:
    """Abort is sent if and only if the transaction manager has aborted."""
    return (Abort() in spec.messages) == (spec.tm_state is TmState.ABORTED)


@named("decided-on-all-votes")
@invariant
def decided_on_all_votes(spec: TwoPhaseCommit) -> bool:
    """The transaction manager has committed only if it has heard Prepared from all."""
    return spec.tm_state is not TmState.COMMITTED or spec.tm_prepared == spec.rms


@named("heard-what-was-sent")
@invariant
def heard_what_was_sent(spec: TwoPhaseCommit) -> bool:
    """Every resource manager in `tm_prepared` has sent Prepared."""
    return all(Prepared(rm) in spec.messages for rm in spec.tm_prepared)


@named("votes-bind")
@invariant
def votes_bind(spec: TwoPhaseCommit) -> bool:
    """A resource manager that has sent Prepared is not working, and aborts only on Abort."""
    return all(
        Prepared(rm) not in spec.messages
        or (
            spec.rm_state[rm] is not RmState.WORKING
            and (spec.rm_state[rm] is not RmState.ABORTED or Abort() in spec.messages)
        )
        for rm in spec.rms
    )


@named("committed-when-told")
@invariant
def committed_when_told(spec: TwoPhaseCommit) -> bool:
    """A resource manager has committed only if Commit was sent."""
    return all(
        spec.rm_state[rm] is not RmState.COMMITTED or Commit() in spec.messages for rm in spec.rms
    )
