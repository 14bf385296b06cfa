"""Non-blocking two-phase commit: every site forwards the decision before it decides."""

from __future__ import annotations

from enum import Enum
from typing import Annotated

from ...language import (
    Map,
    Node,
    Nodes,
    Set,
    Spec,
    action,
    between,
    crash,
    deliver,
    drop,
    each,
    empty,
    parameter,
    record,
    refines,
    request,
    require,
    timeout,
    within,
)
from .transaction import RmState, TransactionCommit
from .two_phase_system import Decision, DecisionNotice, Vote, VoteReply, VoteRequest


class Phase(Enum):
    """The progress of a participant."""

    WORKING = "working"
    UNCERTAIN = "uncertain"
    FORWARDING = "forwarding"  # knows the decision and is telling the others
    DECIDED = "decided"


class CoordinatorPhase(Enum):
    """The progress of the coordinator."""

    IDLE = "idle"
    COLLECTING = "collecting"
    FORWARDING = "forwarding"
    DECIDED = "decided"


@record
class Forward:
    """COMMIT or ABORT passed on by a participant."""

    sender: Node
    to: Node
    decision: Decision


Message = VoteRequest | VoteReply | DecisionNotice | Forward


class TwoPhaseCommitForwarding(Spec):
    """Two-phase commit on a synchronous reliable network, with a decision that reaches all or none.

    Babaoglu and Toueg, "Non-Blocking Atomic Commitment" (in Mullender, Distributed Systems, 1993),
    protocol ACP-UTRB; `ACP_NB` of tlaplus/Examples. A site forwards the decision to all others
    before it decides, so an uncertain participant that times out knows that no site has committed.

    Crashed processes stay down, so there are no logs or acknowledgements. Synchrony is a guard: an
    uncertain participant times out only when no decision can reach it any more. A crash may cut a
    broadcast short (`lose_unsent`).
    """

    participants: Nodes
    max_crashes: int = parameter(1, at_least=0, at_most=15)

    network: Set[Message] = empty()  # the messages sent
    crashes: Annotated[int, between(0, "max_crashes")] = 0  # crashes so far

    # The coordinator: phase, votes received, decision.
    coordinator: CoordinatorPhase = CoordinatorPhase.IDLE
    coordinator_up: bool = True
    yes_votes: Set[Node] = empty()
    no_votes: Set[Node] = empty()
    coordinator_decision: Decision | None = None

    # The participants: phase, vote, and the decision that each has learned.
    phase: Map[Node, Phase] = each(Phase.WORKING)
    up: Map[Node, bool] = each(True)
    vote: Map[Node, Vote | None] = each(None)
    decision: Map[Node, Decision | None] = each(None)

    # The coordinator

    @request
    def request_commit(self) -> None:
        """The coordinator asks all participants for their votes."""
        require(self.coordinator_up)
        require(self.coordinator is CoordinatorPhase.IDLE)
        self.coordinator = CoordinatorPhase.COLLECTING
        for participant in self.participants:
            self.network.add(VoteRequest(participant))

    @deliver
    def receive_vote(self, message: VoteReply) -> None:
        """The coordinator records a vote, or ignores it if it is late."""
        self.receive(message)
        require(self.coordinator_up)
        if self.coordinator is CoordinatorPhase.COLLECTING:
            if message.vote is Vote.YES:
                self.yes_votes.add(message.sender)
            else:
                self.no_votes.add(message.sender)

    @action
    def decide(self) -> None:
        """All votes are Yes, or one is No: the coordinator sends the decision to all."""
        require(self.coordinator_up)
        require(self.coordinator is CoordinatorPhase.COLLECTING)
        unanimous = self.yes_votes == self.participants
        require(unanimous or len(self.no_votes) > 0)
        self.announce(Decision.COMMIT if unanimous else Decision.ABORT)

    @timeout
    def time_out_votes(self) -> None:
        """The coordinator times out waiting for votes, and announces an abort."""
        require(self.coordinator_up)
        require(self.coordinator is CoordinatorPhase.COLLECTING)
        require(self.yes_votes != self.participants and len(self.no_votes) == 0)
        self.announce(Decision.ABORT)

    @action
    def proceed_coordinator(self) -> None:
        """The coordinator decides, after its broadcast."""
        require(self.coordinator_up)
        require(self.coordinator is CoordinatorPhase.FORWARDING)
        self.coordinator = CoordinatorPhase.DECIDED

    # A participant

    @deliver
    def vote_yes(self, message: VoteRequest) -> None:
        """A participant votes Yes and is uncertain."""
        self.receive(message)
        participant = message.to
        require(self.up[participant])
        require(self.phase[participant] is Phase.WORKING)
        self.phase[participant] = Phase.UNCERTAIN
        self.vote[participant] = Vote.YES
        self.network.add(VoteReply(participant, Vote.YES))

    @deliver
    def vote_no(self, message: VoteRequest) -> None:
        """A participant votes No and aborts."""
        self.receive(message)
        participant = message.to
        require(self.up[participant])
        require(self.phase[participant] is Phase.WORKING)
        self.abort_alone(participant)
        self.network.add(VoteReply(participant, Vote.NO))

    @deliver
    def refuse_vote(self, message: VoteRequest) -> None:
        """A participant that has aborted already votes No."""
        self.receive(message)
        participant = message.to
        require(self.up[participant])
        require(self.phase[participant] is not Phase.WORKING)
        self.network.add(VoteReply(participant, Vote.NO))

    @deliver
    def receive_decision(self, message: DecisionNotice) -> None:
        """A participant learns the decision from the coordinator."""
        self.receive(message)
        require(self.up[message.to])
        self.learn(message.to, message.decision)

    @deliver
    def receive_forward(self, message: Forward) -> None:
        """A participant learns the decision from another."""
        self.receive(message)
        require(self.up[message.to])
        self.learn(message.to, message.decision)

    @action
    def proceed(self, participant: Node) -> None:
        """A participant decides, after it has forwarded the decision."""
        require(self.up[participant])
        require(self.phase[participant] is Phase.FORWARDING)
        self.phase[participant] = Phase.DECIDED

    @timeout
    def time_out_working(self, participant: Node) -> None:
        """A participant times out waiting for the vote request, and aborts."""
        require(self.up[participant])
        require(self.phase[participant] is Phase.WORKING)
        self.abort_alone(participant)

    @timeout
    def time_out_uncertain(self, participant: Node) -> None:
        """An uncertain participant aborts once no decision can arrive any more."""
        require(self.up[participant])
        require(self.phase[participant] is Phase.UNCERTAIN)
        require(not self.decision_may_come())
        self.take(participant, Decision.ABORT)

    # Crashes

    @crash
    def crash_node(self, participant: Node) -> None:
        """A participant crashes for good."""
        require(self.up[participant])
        within(self.crashes < self.max_crashes, "more crashes")
        self.crashes += 1
        self.up[participant] = False

    @crash
    def crash_coordinator(self) -> None:
        """The coordinator crashes for good."""
        require(self.coordinator_up)
        within(self.crashes < self.max_crashes, "more crashes")
        self.crashes += 1
        self.coordinator_up = False

    @drop
    def lose_unsent(self, message: Message) -> None:
        """A message is dropped because its sender crashed in the middle of the broadcast."""
        require(message in self.network)
        match message:
            case DecisionNotice():
                require(not self.coordinator_up)
                require(self.coordinator is CoordinatorPhase.FORWARDING)
            case Forward(sender=sender):
                require(not self.up[sender])
                require(self.phase[sender] is Phase.FORWARDING)
            case _:
                require(False)
        self.network.discard(message)

    # Rules and helpers

    def receive(self, message: Message) -> None:
        """Take a message out of the network."""
        require(message in self.network)
        self.network.discard(message)

    def announce(self, decision: Decision) -> None:
        """The coordinator broadcasts the decision, except to No voters, which have aborted."""
        self.coordinator = CoordinatorPhase.FORWARDING
        self.coordinator_decision = decision
        for participant in self.participants - self.no_votes:
            self.network.add(DecisionNotice(participant, decision))
        self.yes_votes = empty()
        self.no_votes = empty()

    def learn(self, participant: Node, decision: Decision) -> None:
        """A participant receives the decision, and relays it if it was uncertain."""
        match self.phase[participant]:
            case Phase.WORKING:
                require(decision is Decision.ABORT)
                self.take(participant, decision)
            case Phase.UNCERTAIN:
                self.relay(participant, decision)
            case _:
                require(True)

    def relay(self, participant: Node, decision: Decision) -> None:
        """An uncertain participant forwards the decision, and decides only in a later step."""
        self.phase[participant] = Phase.FORWARDING
        self.decision[participant] = decision
        self.forward(participant)

    def forward(self, participant: Node) -> None:
        """A participant passes the decision it knows on to all others."""
        known = self.decision[participant]
        for other in self.participants:
            if other != participant and known is not None:
                self.network.add(Forward(participant, other, known))

    def take(self, participant: Node, decision: Decision) -> None:
        """A participant decides."""
        self.phase[participant] = Phase.DECIDED
        self.decision[participant] = decision

    def abort_alone(self, participant: Node) -> None:
        """A participant aborts before it has voted Yes, in effect a No."""
        self.vote[participant] = Vote.NO
        self.take(participant, Decision.ABORT)

    def decision_may_come(self) -> bool:
        """A live process can still learn or announce a decision."""
        telling = {CoordinatorPhase.COLLECTING, CoordinatorPhase.FORWARDING}
        return (
            (self.coordinator_up and self.coordinator in telling)
            or any(self.up[p] and self.phase[p] is Phase.FORWARDING for p in self.participants)
            or any(
                self.up[to] and DecisionNotice(to, decision) in self.network
                for to in self.participants
                for decision in {Decision.COMMIT, Decision.ABORT}
            )
            or any(
                self.up[to] and Forward(sender, to, decision) in self.network
                for sender in self.participants
                for to in self.participants
                for decision in {Decision.COMMIT, Decision.ABORT}
            )
        )

    # Predicates for the invariants, and the refinement mapping

    def voters(self) -> Set[Node]:
        """All participants."""
        return self.participants

    def voted_yes(self, participant: Node) -> bool:
        """The participant has voted Yes."""
        return self.vote[participant] is Vote.YES

    def committed(self, participant: Node) -> bool:
        """The participant has decided to commit, and not only learned that it will."""
        decided = self.phase[participant] is Phase.DECIDED
        return decided and self.decision[participant] is Decision.COMMIT

    def aborted(self, participant: Node) -> bool:
        """The participant has decided to abort."""
        decided = self.phase[participant] is Phase.DECIDED
        return decided and self.decision[participant] is Decision.ABORT

    def coordinator_committed(self) -> bool:
        """The coordinator has decided to commit."""
        decided = self.coordinator is CoordinatorPhase.DECIDED
        return decided and self.coordinator_decision is Decision.COMMIT

    def coordinator_aborted(self) -> bool:
        """The coordinator has decided to abort."""
        decided = self.coordinator is CoordinatorPhase.DECIDED
        return decided and self.coordinator_decision is Decision.ABORT

    def failure_occurred(self) -> bool:
        """Time-outs of votes count as failures, and may come at any moment."""
        return True

    def failed(self, participant: Node) -> bool:
        """The participant is down."""
        return not self.up[participant]

    def coordinator_failed(self) -> bool:
        """The coordinator is down."""
        return not self.coordinator_up

    def tolerated(self) -> bool:
        """Crashes are never repaired, so AC5 does not apply."""
        return False

    @refines(TransactionCommit)
    def transaction_commit(self) -> TransactionCommit:
        """A resource manager is a participant; it is prepared once its vote is Yes."""
        return TransactionCommit(
            rms=self.participants,
            rm_state={participant: self.rm_state(participant) for participant in self.participants},
        )

    def rm_state(self, participant: Node) -> RmState:
        """The participant's state in terms of transaction commit."""
        if self.committed(participant):
            return RmState.COMMITTED
        if self.aborted(participant):
            return RmState.ABORTED
        return RmState.PREPARED if self.vote[participant] is Vote.YES else RmState.WORKING
