"""The adapter for `raft-prevote`."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from quorate.harness import sessions
from quorate.language import Node
from quorate.models.raft import prevote as spec
from quorate.models.raft import spec as raft

from ... import raft as core
from ..adapter import RaftSession


def request(sender: Node, to: Node, message: core.RequestVote) -> Any:
    """Translate RequestVote. The spec has a separate message for a pre-vote."""
    last_entry = message.last_log_index, message.last_log_term
    asked = raft.RequestVote(sender, to, message.term, *last_entry)
    return spec.PreVote(asked) if message.pre_vote else asked


def answer(sender: Node, to: Node, message: core.RequestVoteReply) -> Any:
    """Translate the reply to a vote or pre-vote request."""
    kind = spec.PreVoteReply if message.pre_vote else raft.RequestVoteReply
    return kind(sender, to, message.term, message.vote_granted)


class PreVoteSession(RaftSession):
    """A cluster with Pre-Vote. The spec regards a pre-candidate as a follower."""

    vocabulary = replace(
        RaftSession.vocabulary,
        spec=spec.RaftPreVote,
        wire={core.RequestVote: request, core.RequestVoteReply: answer},
    )

    def options(self) -> core.RaftOptions:
        """The variant that all servers run."""
        return replace(super().options(), pre_vote=self.parameters["pre_vote"])

    def is_gone(self, name: str) -> bool:
        """True if a server is down for good."""
        for_good = self.parameters["pre_vote"] and self.parameters["crash_stop"]
        return bool(for_good) and not self.sites[name].up

    def reaches(self, sender: str, to: str) -> bool:
        """Messages to a server that is down for good are dropped at once."""
        return not self.is_gone(to)

    def crash(self, name: str) -> None:
        """Crash a server. If it will not restart, drop the messages addressed to it."""
        super().crash(name)
        self.network.lose_where(lambda one: self.is_gone(one.to))

    def share(self, site: sessions.NodeUnderTest) -> Mapping[str, Any]:
        """Add the pre-votes, which the core keeps in `votes`."""
        hears_leader = self.parameters["pre_vote"] and site.up and site.core.hears_leader
        shown = {**super().share(site), "pre_votes": (), "hears_leader": hears_leader}
        if shown["role"] is core.RaftRole.PRE_CANDIDATE:
            shown.update(role=raft.Role.FOLLOWER, pre_votes=shown["votes"], votes=())
        return shown

    def state(self) -> Mapping[str, Any]:
        """Add the messages of pre-votes."""
        return {**super().state(), **self.in_flight("network", "polls")}


adapter = sessions.InProcess(PreVoteSession)
