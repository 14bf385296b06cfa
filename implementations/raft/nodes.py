"""Raft's core as free nodes. The parameters of the model choose its options."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from ...harness.nodes.base import ClientRequest
from ...harness.nodes.cores import CoreNode
from ...harness.nodes.reports import Compacted
from .. import raft


class RaftNode(CoreNode[raft.RaftCore]):
    """A server whose state machine is a register."""

    def start(self) -> None:
        """See `FreeNode`."""
        self.applied: list[str] = []
        self.open(
            raft.RaftCore,
            self.nodes,
            max_batch=self.parameters["batch"],
            check_quorum=self.parameters["check_quorum"],
            pre_vote=self.parameters.get("pre_vote", False),
            reads=str(self.parameters.get("reads", "none")).lower(),
        )

    def request(self, request: ClientRequest) -> None:
        """See `FreeNode`."""
        if request.action == "read":
            self.call(raft.ReadRequest(request.id), request)
        else:
            self.call(raft.ClientRequest(request.arguments["value"].encode()), request)

    def succeed(self, client: ClientRequest) -> None:
        """A read gets the latest value."""
        has_value = client.action == "read" and self.applied
        client.answer(self.applied[-1] if has_value else None)

    def carry_out(self, effect: object) -> None:
        """Run the state machine. If the model has snapshots, one follows soon after a command."""
        if isinstance(effect, raft.Restore):
            self.applied = json.loads(effect.snapshot.data)
        elif isinstance(effect, raft.Apply):
            self.applied.append(effect.command.data.decode())
            if self.parameters.get("max_compacted"):
                self.set_timer("compact", self.random.randint(1, 60))

    def timeout(self, timer: str) -> None:
        """Take a snapshot."""
        self.call(raft.Compact(self.core.last_applied, json.dumps(self.applied).encode()))

    def state(self) -> Mapping[str, Any]:
        """See `FreeNode`."""
        core = self.core
        entries = [{"term": entry.term, "value": _value(entry)} for entry in core.log]
        state = {
            "current_term": core.current_term,
            "voted_for": core.voted_for,
            "role": core.role.value,
            "log": Compacted(core.history.base_index, entries, {"term": core.history.base_term}),
            "commit_index": core.commit_index,
            "next_index": core.next_index,
            "match_index": core.match_index,
        }
        if "max_compacted" in self.parameters:
            state["snapshot_index"] = core.history.base_index
        return state


def _value(entry: raft.Entry) -> str | None:
    return entry.payload.data.decode() if isinstance(entry.payload, raft.Command) else None
