"""The sites of three-phase commit as free nodes of `three-phase-commit-system`."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ...harness.nodes.base import ClientRequest
from ...harness.nodes.cores import CoreNode
from .. import three_phase_commit as commit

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
