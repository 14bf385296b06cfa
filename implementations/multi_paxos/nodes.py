"""The replicas of Multi-Paxos as free nodes."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from quorate.harness.nodes.base import ClientRequest
from quorate.harness.nodes.cores import CoreNode
from quorate.harness.nodes.reports import NotDurable

from .. import multi_paxos
from ..paxos.nodes import ballot_number


class MultiPaxosNode(CoreNode[multi_paxos.PaxosReplica]):
    """An acceptor and a replica of the spec, which may also lead."""

    def start(self) -> None:
        """See `FreeNode`."""
        self.open(multi_paxos.PaxosReplica, self.nodes)

    def request(self, request: ClientRequest) -> None:
        """Each command is the first of a new client."""
        name = request.arguments["command"]
        self.call(multi_paxos.Submit(multi_paxos.Command(name, 1, name)), request)

    def state(self) -> Mapping[str, Any]:
        """A replica forces no record of what is chosen, so a crash may undo its executions."""
        ledger = self.core.ledger
        slots = sorted(slot for slot in ledger.chosen if slot <= ledger.executed)
        return {
            "max_bal": ballot_number(ledger.max_bal, self.nodes),
            "votes": {
                slot: {"ballot": ballot_number(vote.ballot, self.nodes), "value": _name(vote.value)}
                for slot, vote in ledger.votes.items()
            },
            "executed": NotDurable([_name(ledger.chosen[slot]) for slot in slots], durable=[]),
            "last_slot": NotDurable(ledger.executed, durable=0),
        }


def _name(value: object) -> str | None:
    return value.client if isinstance(value, multi_paxos.Command) else None
