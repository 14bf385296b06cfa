"""The sites of three-phase commit as free nodes, with time-outs or with quorums."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from quorate.harness.nodes.base import ClientRequest
from quorate.harness.nodes.cores import CoreNode

from .. import three_phase_commit as commit
from .quorum import Follower, QuorumSite
from .quorum_messages import Elected, QuorumBegin

TRANSACTION = "transaction"
COORDINATOR = "coordinator"


class ThreePhaseNode(CoreNode[Any]):
    """The coordinator, or a participant whose application mostly votes Yes."""

    def start(self) -> None:
        """See `FreeNode`."""
        role = commit.Coordinator if self.name == COORDINATOR else commit.Participant
        self.open(role, self.nodes)

    def request(self, request: ClientRequest) -> None:
        """See `FreeNode`."""
        self.call(commit.Begin(TRANSACTION, self.peers))

    def carry_out(self, effect: object) -> None:
        """Vote."""
        if isinstance(effect, commit.AskVote):
            self.feed(commit.VoteCast(TRANSACTION, self.random.random() < 0.85))

    def state(self) -> Mapping[str, Any]:
        """See `FreeNode`."""
        own = self.core.state(TRANSACTION)
        variable = "coordinator" if self.name == COORDINATOR else "state"
        return {variable: own.state.name.lower() if own else "initial"}


class QuorumNode(ThreePhaseNode):
    """A site of E3PC. The requests `elect` stand for its membership service."""

    def start(self) -> None:
        """See `FreeNode`."""
        self.members: frozenset[str] = frozenset()
        self.open(QuorumSite, self.nodes)

    def request(self, request: ClientRequest) -> None:
        """An election whose request names no members has a random majority."""
        if request.action == "begin":
            self.call(QuorumBegin(TRANSACTION, self.nodes))
            return
        if "others" in request.arguments:
            others = request.arguments["others"]["#set"]
        else:
            others = self.random.sample(self.peers, len(self.nodes) // 2)
        self.members = frozenset([self.name, *others])
        self.call(Elected(TRANSACTION, self.members))

    def state(self) -> Mapping[str, Any]:
        """See `FreeNode`."""
        own = self.core.state(TRANSACTION)
        role = own.role if own else Follower(None)
        return {
            "state": own.state.name.lower() if own else "initial",
            "last_elected": own.last_elected if own else 1,
            "last_attempt": own.last_attempt if own else 0,
            "role": "following" if isinstance(role, Follower) else type(role).__name__.lower(),
            "leader": role.leader if isinstance(role, Follower) else None,
            "view": sorted(self.members),
        }
