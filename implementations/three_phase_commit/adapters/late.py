"""Replays `three-phase-commit-late` on `implementations.three_phase_commit.quorum`."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from quorate.harness import sessions
from quorate.harness.adapter import StepRefused
from quorate.language.ir.nodes import Kind
from quorate.models.atomic_commit import three_phase_late as spec

from .. import quorum as core
from .. import quorum_messages as wire
from .quorum import QuorumSites, T, last_record


class LateMessageSession(QuorumSites[sessions.UnorderedNetwork]):
    """Some sites, a network that keeps no order, and a membership service that may be wrong."""

    vocabulary = replace(
        QuorumSites.vocabulary, spec=spec.LateQuorumCommit, network=sessions.UnorderedNetwork
    )

    def elect(self, name: str) -> None:
        """Name a leader and its members, while one of them is undecided."""
        others = frozenset(node.name for node in self.given["others"])
        if name in others:
            raise StepRefused(f"{name} cannot be both the leader and another member")
        members = others | {name}
        if all(last_record(self.sites[one]).state in core.DECIDED for one in members):
            raise StepRefused("all members have decided")
        self.feed(name, wire.Elected(T, members))

    def image(self, sender: str, to: str, message: Any) -> spec.Packet:
        """A message with its addresses, and a report with its election."""
        nodes = self.translation.nodes
        election = message.number if isinstance(message, wire.Report) else None
        body = super().image(sender, to, message)
        return spec.Packet(nodes[sender], nodes[to], body, election or 0)

    def state(self) -> Mapping[str, Any]:
        """The spec's variables."""
        return {**super().state(), "regroupings": self.taken[Kind.INTERNAL]}


# `Elected` has one set of members, so it cannot name the leader twice.
adapter = sessions.InProcess(LateMessageSession, assumed=("elect: leader not in others",))
