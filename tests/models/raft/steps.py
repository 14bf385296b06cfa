"""Exchanges of messages, for tests that step a Raft spec directly."""

from collections.abc import Iterable
from typing import Any

from quorate.language import Node
from quorate.models.raft.spec import (
    AppendEntries,
    AppendEntriesReply,
    Raft,
    RequestVote,
    RequestVoteReply,
)


def in_flight(messages: Iterable[Any], kind: type, to: Node) -> Any:
    """Return the only message of a kind that is addressed to a server."""
    (found,) = [m for m in messages if isinstance(m, kind) and m.to == to]
    return found


def campaign(spec: Raft, server: Node, *voters: Node) -> None:
    """Start an election, deliver the replies of these voters, and drop all other messages."""
    spec.time_out(server)
    for voter in voters:
        spec.receive_request_vote(in_flight(spec.network, RequestVote, voter))
        spec.receive_request_vote_reply(in_flight(spec.network, RequestVoteReply, server))
    spec.network.clear()


def elect(spec: Raft, server: Node, *voters: Node) -> None:
    """Make a server leader with these votes."""
    campaign(spec, server, *voters)
    assert spec.leads(server)


def replicate(spec: Raft, leader: Node, follower: Node) -> None:
    """Send the next entries to a follower, and deliver its reply."""
    spec.send_entries(leader, follower)
    spec.receive_append_entries(in_flight(spec.network, AppendEntries, follower))
    spec.receive_append_entries_reply(in_flight(spec.network, AppendEntriesReply, leader))
