"""Replays `raft` on `implementations.raft`: Figure 2, and of the options CheckQuorum only."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Any

from ...models.raft import spec
from ...traces.adapter import IGNORE
from ...traces.trace import Setting
from .. import raft as core
from .. import sessions
from ..storage import Log


class RaftSession(sessions.CoreSession[sessions.UnorderedNetwork]):
    """Servers, and the network between them. A leader sends entries in steps of their own only."""

    members: tuple[str, ...] = ()  # the first configuration, where it is not all servers
    vocabulary = sessions.Vocabulary(
        spec=spec.Raft,
        sites=("servers",),
        send=core.Send,
        received=core.Received,
        journal=core.Journal,
        refusal=core.ProtocolError,
        accusation=core.RemoteError,
        timers=sessions.TimerWords(
            core.SetTimer, core.CancelTimer, core.TimedOut, lasts={core.Timer.HEARTBEAT: 20}
        ),
        actions={
            "time_out": lambda self, given: self.run_out(given["server"].name, core.Timer.ELECTION),
            "step_down": lambda self, given: self.hear_nobody(given["server"].name),
            "client_request": sessions.at_first(lambda v: core.ClientRequest(v.name.encode())),
            "send_entries": sessions.at_first(lambda peer: core.Replicate(peer.name)),
            "send_heartbeat": sessions.at_first(lambda peer: core.Heartbeat(peer.name)),
        },
    )

    def __init__(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> None:
        """The first start is like every other, from a log: an empty one."""
        super().__init__(parameters, flaws)
        terms = range(self.parameters["max_term"] + 1)
        self.common["elected"] = dict.fromkeys(terms, frozenset())
        for name in self.names:
            self.restart(name)

    def recover(self, name: str, log: Log) -> tuple[core.Raft, tuple[core.Effect, ...]]:
        """A server from its log; whatever happens to it, its clock goes on."""
        members, now = self.members or self.names, self.clocks.shows(name)
        return core.Raft.recover(name, members, core.Journal(log).load(), self.options(), now=now)

    def options(self) -> core.Options:
        """The variant that all servers run."""
        flaws = frozenset(map(core.Flaw, self.flaws))
        batch, checks = self.parameters["batch"], self.parameters["check_quorum"]
        return core.Options(eager=False, max_batch=batch, check_quorum=checks, flaws=flaws)

    def hear_nobody(self, leader: str) -> None:
        """A leader hears nobody for a whole time-out, which begins when an earlier one ends."""
        self.run_out(leader, core.Timer.QUORUM)
        if self.sites[leader].core.role is core.Role.LEADER:
            self.run_out(leader, core.Timer.QUORUM)

    def observe(self, site: sessions.Site) -> None:
        """Who led in which term."""
        elected, term = self.common.get("elected", {}), site.core.current_term
        if site.core.role is core.Role.LEADER and site.name not in elected.get(term, ()):
            self.common["elected"] = elected | {term: {*elected.get(term, ()), site.name}}

    def unsettled(self) -> str:
        """A leader returns, and its members follow it up to its commitIndex."""
        cores = [site.core for site in self.sites.values() if site.up]
        up = [one.name for one in cores]
        enough = up and all(one.configuration.has_quorum(up) for one in cores)
        if self.parameters["crash_stop"] and not enough:
            return ""  # too many are down for good
        leaders = [one for one in cores if one.role is core.Role.LEADER]
        if not leaders:
            return "there is no leader"
        leader = max(leaders, key=lambda one: one.current_term)
        for one in cores:
            follows = one.leader == leader.name and one.commit_index >= leader.commit_index
            if one.name in leader.match_index and not follows:
                return f"{one.name} has not caught up with {leader.name}"
        return ""

    def image(self, sender: str, to: str, message: core.Message) -> Any:
        """A message with entries as the spec writes them."""
        if isinstance(message, core.AppendEntries):
            message = replace(message, entries=self.entries(message.entries))
        return super().image(sender, to, message)

    def entries(self, entries: Iterable[Any]) -> tuple[Any, ...]:
        """Entries as the spec writes them: a command is the name of a value."""
        nodes: Any = self.translation.nodes
        return tuple(spec.Entry(one.term, nodes[one.payload.data.decode()]) for one in entries)

    def share(self, site: sessions.Site) -> Mapping[str, Any]:
        """What a server shows; of its own nextIndex, which nobody reads, nothing."""
        lost: Any = site.running or core.Raft(site.name, ())
        return {
            "up": site.up,
            "current_term": site.core.current_term,
            "voted_for": site.core.voted_for,
            "log": sessions.Written(site.core.history, self.entries),
            "role": lost.role,
            "commit_index": lost.commit_index,
            "votes": lost.votes,
            "repeated_votes": len(lost.votes) - len(set(lost.votes)),
            "next_index": dict.fromkeys(self.names, 1) | lost.next_index | {site.name: IGNORE},
            "match_index": dict.fromkeys(self.names, 0) | lost.match_index,
        }


adapter = sessions.InProcess(RaftSession)
