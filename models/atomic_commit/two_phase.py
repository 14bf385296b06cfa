"""Abstract two-phase commit, over a set of messages that only grows."""

from __future__ import annotations

from enum import Enum

from ...language import (
    Map,
    Node,
    Nodes,
    Set,
    Spec,
    action,
    deliver,
    each,
    empty,
    record,
    refines,
    request,
    require,
)
from .transaction import RmState, TransactionCommit


class TmState(Enum):
    """The state of the transaction manager."""

    INIT = "init"
    COMMITTED = "committed"
    ABORTED = "aborted"


@record
class Prepared:
    """Resource manager to transaction manager: I am prepared (a yes vote)."""

    rm: Node


@record
class Commit:
    """Transaction manager to all: commit."""


@record
class Abort:
    """Transaction manager to all: abort."""


Message = Prepared | Commit | Abort


class TwoPhaseCommit(Spec):
    """A transaction manager commits once all resource managers are prepared, or aborts.

    Gray and Lamport, 'Consensus on Transaction Commit' (ACM TODS 31(1), 2006), section 3; the
    module TwoPhase of tlaplus/Examples. The spec covers safety only, so failures need no steps: a
    lost message is never received, and a crashed process does nothing. The request to prepare is
    left out.
    """

    rms: Nodes

    rm_state: Map[Node, RmState] = each(RmState.WORKING)
    tm_state: TmState = TmState.INIT
    tm_prepared: Set[Node] = empty()  # those the transaction manager has heard Prepared from
    messages: Set[Message] = empty()  # every message sent so far

    @deliver
    def receive_prepared(self, rm: Node) -> None:
        """The transaction manager receives Prepared; a duplicate changes nothing."""
        require(self.tm_state is TmState.INIT)
        require(Prepared(rm) in self.messages)
        self.tm_prepared.add(rm)

    @action
    def tm_commit(self) -> None:
        """The transaction manager commits: all are prepared."""
        require(self.tm_state is TmState.INIT)
        require(self.all_prepared())
        self.tm_state = TmState.COMMITTED
        self.messages.add(Commit())

    @action
    def tm_abort(self) -> None:
        """The transaction manager aborts, whatever its reason."""
        require(self.tm_state is TmState.INIT)
        self.tm_state = TmState.ABORTED
        self.messages.add(Abort())

    @request
    def prepare(self, rm: Node) -> None:
        """A working resource manager votes yes: from here on it may not abort on its own."""
        require(self.rm_state[rm] is RmState.WORKING)
        self.rm_state[rm] = RmState.PREPARED
        self.messages.add(Prepared(rm))

    @action
    def choose_to_abort(self, rm: Node) -> None:
        """A working resource manager aborts on its own, without sending a message."""
        require(self.may_abort(rm))
        self.rm_state[rm] = RmState.ABORTED

    @deliver
    def receive_commit(self, rm: Node) -> None:
        """A resource manager is told to commit."""
        require(Commit() in self.messages)
        self.rm_state[rm] = RmState.COMMITTED

    @deliver
    def receive_abort(self, rm: Node) -> None:
        """A resource manager is told to abort."""
        require(Abort() in self.messages)
        self.rm_state[rm] = RmState.ABORTED

    def all_prepared(self) -> bool:
        """The transaction manager has received Prepared from every resource manager."""
        return self.tm_prepared == self.rms

    def may_abort(self, rm: Node) -> bool:
        """A resource manager may abort unilaterally only before it votes."""
        return self.rm_state[rm] is RmState.WORKING

    @refines(TransactionCommit)
    def transaction_commit(self) -> TransactionCommit:
        """The states of the resource managers, as they are."""
        return TransactionCommit(rms=self.rms, rm_state={rm: self.rm_state[rm] for rm in self.rms})

    def voters(self) -> Set[Node]:
        """All resource managers."""
        return self.rms

    def voted_yes(self, participant: Node) -> bool:
        """The participant has sent Prepared."""
        return Prepared(participant) in self.messages

    def committed(self, participant: Node) -> bool:
        """The participant has committed."""
        return self.rm_state[participant] is RmState.COMMITTED

    def aborted(self, participant: Node) -> bool:
        """The participant has aborted."""
        return self.rm_state[participant] is RmState.ABORTED

    def coordinator_committed(self) -> bool:
        """The transaction manager has committed."""
        return self.tm_state is TmState.COMMITTED

    def coordinator_aborted(self) -> bool:
        """The transaction manager has aborted."""
        return self.tm_state is TmState.ABORTED
