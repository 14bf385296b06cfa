"""The adapter for `raft-full`: all options together."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from quorate.harness import sessions
from quorate.models.raft import full as spec
from quorate.models.raft.reads import ReadMode

from ... import raft as core
from ..adapter import RaftSession
from .cluster import ReconfiguringCluster
from .membership import MembershipSession
from .prevote import PreVoteSession
from .reads import ReadsSession
from .sessions import ClientSession
from .snapshots import SnapshotSession

LAYERS = (MembershipSession, SnapshotSession, ReadsSession, PreVoteSession, ClientSession)


class FullRaftSession(
    MembershipSession, SnapshotSession, ReadsSession, PreVoteSession, ClientSession
):
    """Servers with all options; each layer projects its own variables."""

    vocabulary = replace(
        RaftSession.vocabulary,
        spec=spec.RaftFull,
        clock=ReadsSession.vocabulary.clock,
        wire=PreVoteSession.vocabulary.wire,
        demands=ReadsSession.vocabulary.demands,
        actions={
            name: action for layer in LAYERS for name, action in layer.vocabulary.actions.items()
        },
    )

    def send(self, sender: str, to: str, message: Any) -> None:
        """Clear the round of InstallSnapshot: in the spec, its reply confirms no read."""
        if isinstance(message, core.InstallSnapshot):
            message = replace(message, round=0)
        super().send(sender, to, message)

    def state(self) -> Mapping[str, Any]:
        """The spec's variables. With leases, `promised` replaces `hears_leader`."""
        shown = super().state()
        if self.parameters["reads"] is not ReadMode.LEASE:
            return shown
        return {**shown, "hears_leader": self.each(lambda site: False)}


class FullRaftCluster(ReconfiguringCluster, FullRaftSession):
    """The same servers in a simulation."""


adapter = sessions.InProcess(FullRaftSession, simulated=FullRaftCluster)
