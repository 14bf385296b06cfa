"""Raft with membership changes: the set of servers is replaced while the cluster runs."""

from __future__ import annotations

from enum import Enum
from typing import Annotated

from ...language import (
    Map,
    Node,
    Seq,
    Set,
    action,
    assume,
    at_most,
    between,
    choose,
    crash,
    each,
    empty,
    for_nodes,
    invariant,
    is_quorum,
    parameter,
    request,
    require,
    start,
    timeout,
    volatile,
    within,
    witness,
)
from .spec import ClientCommand, Entry, Raft


class MembershipMode(Enum):
    """The method of change. Its value is the most majorities that a decision can need."""

    NONE = 0
    SINGLE_SERVER = 1
    JOINT = 2


Configuration = Annotated[Seq[Set[Node]], at_most("membership.value")]
"""The sets that must each give a majority: one, or C_old and C_new during a joint change."""


class RaftMembership(Raft):
    """A leader changes the members with log entries, which take effect as soon as they are stored.

    Ongaro, "Consensus: Bridging Theory and Practice" (2014), chapter 4: one server at a time (4.1),
    or any set by joint consensus (4.3; section 6 of the paper). With `membership` off this is Raft.
    An entry still holds a value, and the table `configurations` maps values to configurations. It
    is filled on first use, which is equivalent to fixing it at the start.

    Left out: the rounds in which a new server catches up (4.2.1), which affect availability only;
    the protection against disruptive servers (4.2.3), which depends on time. A removed server never
    rejoins under the same name.
    """

    membership: MembershipMode = parameter(MembershipMode.NONE)
    newcomers: int = parameter(0, at_least=0, at_most=8)  # servers that are to join later
    max_applied: int = parameter(0, at_least=0, at_most=15)  # 0: configurations count at append
    elects_by_log: bool = parameter(False)  # only the appending leader waits until apply

    @assume
    def somebody_founds(self) -> bool:
        """Changes of members need fewer newcomers than servers: the others form the cluster."""
        return self.membership is MembershipMode.NONE or self.newcomers < len(self.servers)

    @assume
    def changes_have_room(self) -> bool:
        """Changes of members need two servers, two values (a configuration is one) and a log."""
        return self.membership is MembershipMode.NONE or (
            len(self.servers) > 1 and len(self.values) > 1 and self.max_log > 0
        )

    @assume
    def only_changes_wait(self) -> bool:
        """Applying configurations (max_applied) needs membership changes to be switched on."""
        return self.max_applied == 0 or self.membership is not MembershipMode.NONE

    # The meaning of values: one is a client command, the others name configurations
    configurations: Map[ClientCommand, Configuration] = each(empty())
    command: ClientCommand | None = None

    # The first configuration
    first: Configuration = empty()

    # Volatile state: lastApplied, if configurations take effect at apply
    applied: Map[Node, Annotated[int, between(0, "max_applied")]] = volatile(each(0))

    @start
    def found(self) -> None:
        """The first configuration is all servers but those who join later."""
        if self.membership is not MembershipMode.NONE:
            members = Set(self.servers)
            for _ in range(self.newcomers):
                newcomer = choose(members)
                members = members - {newcomer}
            self.first = [members]

    # Changing one server at a time (4.1)

    @request
    def add_server(self, server: Node, peer: Node, value: ClientCommand) -> None:
        """AddServer: a leader appends the configuration with one server more."""
        require(self.membership is MembershipMode.SINGLE_SERVER)
        self.begin_change(server)
        require(self.has_own_term_commit(server))
        require(peer not in self.members(server))
        self.admit(server, peer)
        self.change(server, value, [self.members(server) | {peer}])

    @request
    def remove_server(self, server: Node, peer: Node, value: ClientCommand) -> None:
        """RemoveServer: a leader appends the configuration with one server less, maybe itself."""
        require(self.membership is MembershipMode.SINGLE_SERVER)
        self.begin_change(server)
        require(self.has_own_term_commit(server))
        require(peer in self.members(server))
        require(len(self.members(server)) > 1)
        self.change(server, value, [self.members(server) - {peer}])

    # Changing any number by joint consensus (4.3)

    @request
    def reconfigure(
        self, server: Node, members: Set[Node], joint: ClientCommand, new: ClientCommand
    ) -> None:
        """A leader appends C_old,new; once that is committed, C_new follows (`settle`)."""
        require(self.membership is MembershipMode.JOINT)
        self.begin_change(server)
        require(len(members) > 0)
        require(members != self.members(server))
        require(len(members & self.retired(server)) == 0)
        self.name(new, [members])
        self.change(server, joint, [self.members(server), members])

    # Changes to the rules of Figure 2

    @timeout
    def time_out(self, server: Node) -> None:
        """A follower or candidate starts an election, unless it is known to have left (4.2.2)."""
        require(self.may_campaign(server))
        super().time_out(server)

    @request
    def client_request(self, server: Node, value: ClientCommand) -> None:
        """A leader appends a client's command (5.3). If members change, one value is a command."""
        if self.membership is not MembershipMode.NONE:
            require(not self.configurations[value])
            require(self.command is None or self.command == value)
            self.command = value
        super().client_request(server, value)

    @timeout
    def step_down(self, server: Node) -> None:
        """CheckQuorum: a leader steps down, unless it is a quorum by itself (6.2)."""
        require(self.membership is MembershipMode.NONE or not self.has_quorum(server, {server}))
        super().step_down(server)

    @action
    def apply_committed(self, server: Node) -> None:
        """A server applies an entry; a configuration in it takes effect (`max_applied`)."""
        require(self.up[server])
        require(self.applied[server] < min(self.commit_index[server], len(self.log[server])))
        within(self.applied[server] < self.max_applied, "more applied entries")
        before = self.peers(server)
        self.applied[server] += 1
        if self.leads(server):
            self.keep_track(server, before)
            self.settle(server)

    @crash
    def crash_node(self, node: Node) -> None:
        """A server crashes. With `max_applied`, it remembers the last committed configuration."""
        stored = self.last_change(node, self.commit_index[node]) if self.max_applied > 0 else 0
        super().crash_node(node)
        self.commit_index[node] = stored

    def peers(self, server: Node) -> Set[Node]:
        """The other servers in the configuration that it uses (4.1)."""
        if self.membership is MembershipMode.NONE:
            return super().peers(server)
        return self.members(server) - {server}

    def has_quorum(self, server: Node, group: Set[Node]) -> bool:
        """The group has a majority in each set of the server's configuration (4.1, 4.3)."""
        if self.membership is MembershipMode.NONE:
            return super().has_quorum(server, group)
        return all(is_quorum(group & part, part) for part in self.configuration(server))

    def lead_if_elected(self, server: Node) -> None:
        """A new leader tracks its peers only, and continues an unfinished change."""
        super().lead_if_elected(server)
        if self.membership is not MembershipMode.NONE and self.leads(server):
            self.keep_track(server, self.peers(server))
            self.settle(server)

    def advance_commit_index(self, server: Node) -> None:
        """Commit, then continue a change that was waiting for the commit."""
        super().advance_commit_index(server)
        if self.membership is not MembershipMode.NONE:
            self.settle(server)

    # Rules

    def configuration(self, server: Node) -> Configuration:
        """The configuration that a server uses: the latest in its log, committed or not (4.1).

        With `max_applied`, it is the latest one applied. `elects_by_log` limits that delay to the
        entries that the server has appended as leader of the current term.
        """
        reached = len(self.log[server]) if self.max_applied == 0 else self.applied[server]
        if self.elects_by_log:
            inherited = sum(
                1
                for entry in self.log[server]
                if entry.term < self.current_term[server] or not self.leads(server)
            )
            return self.configuration_at(server, max(reached, inherited))
        return self.configuration_at(server, reached)

    def configuration_at(self, server: Node, reached: int) -> Configuration:
        """The latest configuration in its log up to an index."""
        used = self.first
        for entry in self.log[server][:reached]:
            if self.configurations[entry.value]:
                used = self.configurations[entry.value]
        return used

    def last_change(self, server: Node, reached: int) -> int:
        """The index of the latest configuration up to an index; 0 for the first configuration."""
        return max(
            (
                position + 1
                for position in range(min(reached, len(self.log[server])))
                if len(self.configurations[self.log[server][position].value]) > 0
            ),
            default=0,
        )

    def members(self, server: Node) -> Set[Node]:
        """All servers in the configuration that a server uses."""
        return {member for part in self.configuration(server) for member in part}

    def retired(self, server: Node) -> Set[Node]:
        """The servers that were in an earlier configuration of its log, and have been removed."""
        earlier = {
            member
            for entry in self.log[server]
            for part in self.configurations[entry.value]
            for member in part
        }
        return (earlier | {member for part in self.first for member in part}) - self.members(server)

    def is_settled(self, server: Node, reached: int) -> bool:
        """The server's log has no configuration after this index."""
        return all(
            len(self.configurations[entry.value]) == 0 for entry in self.log[server][reached:]
        )

    def done(self, server: Node) -> int:
        """Changes are complete up to this index: commitIndex, or lastApplied with `max_applied`."""
        return self.applied[server] if self.max_applied > 0 else self.commit_index[server]

    def has_own_term_commit(self, server: Node) -> bool:
        """The leader has committed an entry of its term, and so knows all committed entries.

        Ongaro's correction of 4.1 (raft-dev, 10 July 2015); joint consensus does not need it.
        """
        return self.term_at(server, self.commit_index[server]) == self.current_term[server]

    def may_campaign(self, server: Node) -> bool:
        """A server may be needed as leader until its removal is committed (4.2.2).

        With `max_applied`, it must first apply every configuration that it knows to be committed.
        """
        if self.membership is MembershipMode.NONE:
            return True
        if self.max_applied > 0 and self.has_unapplied_change(server):
            return False
        committed = self.commit_index[server]
        return server in self.members(server) or not self.is_settled(server, committed)

    def has_unapplied_change(self, server: Node) -> bool:
        """The server knows a configuration to be committed, and has not applied it."""
        waiting = self.log[server][: self.commit_index[server]][self.applied[server] :]
        return any(len(self.configurations[entry.value]) > 0 for entry in waiting)

    def admit(self, server: Node, peer: Node) -> None:
        """A joining server needs a new identity: a removed one may have lost its state."""
        require(peer not in self.retired(server))

    def begin_change(self, server: Node) -> None:
        """Only a leader starts a change, and only after the previous one is complete (4.1, 4.3)."""
        require(self.leads(server))
        require(len(self.configuration(server)) == 1)
        require(self.is_settled(server, self.done(server)))
        within(len(self.log[server]) < self.max_log, "longer logs")

    def change(self, server: Node, value: ClientCommand, configuration: Configuration) -> None:
        """Append a configuration, and use it from now on."""
        self.name(value, configuration)
        self.append_configuration(server, value)
        self.advance_commit_index(server)

    def name(self, value: ClientCommand, configuration: Configuration) -> None:
        """Bind a value to a configuration: the value that already names it, or an unused one."""
        if any(self.configurations[other] == configuration for other in self.values):
            require(self.configurations[value] == configuration)
        else:
            require(not self.configurations[value])
            require(value != self.command)
            self.configurations[value] = configuration

    def append_configuration(self, server: Node, value: ClientCommand) -> None:
        """A leader appends an entry with a configuration."""
        before = self.peers(server)
        self.log[server].append(Entry(self.current_term[server], value))
        self.keep_track(server, before)

    def keep_track(self, server: Node, before: Set[Node]) -> None:
        """A leader keeps nextIndex and matchIndex for its peers; new ones get this entry first."""
        peers = self.peers(server)
        for peer in self.servers - {server}:
            if peer not in peers:
                self.next_index[server][peer] = 1
                self.match_index[server][peer] = 0
            elif peer not in before:
                self.next_index[server][peer] = len(self.log[server])
                self.match_index[server][peer] = 0

    def settle(self, server: Node) -> None:
        """With C_old,new committed, append C_new (4.3); with C_new, leave if not in it (4.2.2)."""
        used = self.configuration(server)
        if self.leads(server) and len(used) == 2 and self.is_settled(server, self.done(server)):
            within(len(self.log[server]) < self.max_log, "longer logs")
            for value in self.values:
                if self.configurations[value] == used[1:]:
                    self.append_configuration(server, value)
            super().advance_commit_index(server)
        if self.leads(server) and server not in self.members(server) and self.may_retire(server):
            self.become_follower(server)

    def may_retire(self, server: Node) -> bool:
        """A removed leader steps down only once C_new is committed (4.2.2)."""
        return self.is_settled(server, self.commit_index[server])

    # Lemmas. The promises are in invariants/raft_options.py.

    @for_nodes(stricter=True)
    @invariant
    def overtaken(self) -> bool:
        """Of two leaders, the earlier can commit nothing more: it lacks a quorum (5.4.3).

        Servers in a later term reject its entries. This fails one entry before Leader Completeness.
        """
        return all(
            self.current_term[old] >= self.current_term[new]
            or not self.has_quorum(old, self.not_beyond(self.current_term[old]))
            for old in self.servers
            if self.leads(old)
            for new in self.servers
            if self.leads(new)
        )

    def not_beyond(self, term: int) -> Set[Node]:
        """The servers that have not seen a later term."""
        return {server for server in self.servers if self.current_term[server] <= term}

    @invariant
    def one_change_pending(self) -> bool:
        """With `max_applied`, a log has at most one configuration beyond commitIndex.

        A server two changes behind could be elected by a majority that the current one misses.
        """
        return self.max_applied == 0 or all(
            sum(
                1
                for entry in self.log[server][self.commit_index[server] :]
                if len(self.configurations[entry.value]) > 0
            )
            <= 1
            for server in self.servers
        )

    def removed(self, server: Node) -> Set[Node]:
        """The servers whose removal it knows to be committed."""
        committed = self.commit_index[server]
        ever = {member for part in self.first for member in part} | {
            member
            for entry in self.log[server][:committed]
            for part in self.configurations[entry.value]
            for member in part
        }
        return ever - {one for part in self.configuration_at(server, committed) for one in part}

    def can_elect(self, group: Set[Node]) -> bool:
        """A server of the group would win with its votes, after applying all committed entries."""
        by_log = self.max_applied == 0 or self.elects_by_log
        return any(
            all(
                is_quorum({one for one in group & part if self.is_as_recent(server, one)}, part)
                for part in self.configuration_at(
                    server, len(self.log[server]) if by_log else self.commit_index[server]
                )
            )
            for server in group
        )

    def is_as_recent(self, server: Node, other: Node) -> bool:
        """The server's log is at least as up-to-date as the other's (5.4.1)."""
        own = self.term_at(server, len(self.log[server]))
        theirs = self.term_at(other, len(self.log[other]))
        return own > theirs or (own == theirs and len(self.log[server]) >= len(self.log[other]))

    @witness
    def change_committed(self) -> bool:
        """A leader has committed a configuration, and uses it."""
        return any(
            self.leads(server)
            and len(self.configuration(server)) == 1
            and self.configuration(server) != self.first
            and self.is_settled(server, self.commit_index[server])
            for server in self.servers
        )

    @witness
    def joint_phase(self) -> bool:
        """A leader has gone from C_old,new to C_new, and committed that (4.3)."""
        return any(
            self.leads(server)
            and len(self.configuration(server)) == 1
            and self.is_settled(server, self.commit_index[server])
            and any(len(self.configurations[entry.value]) == 2 for entry in self.log[server])
            for server in self.servers
        )

    @witness
    def led_from_outside(self) -> bool:
        """A leader has committed a configuration without itself, and stepped down (4.2.2)."""
        return any(
            server in self.elected[self.current_term[server]]
            and not self.leads(server)
            and server not in self.members(server)
            and self.is_settled(server, self.commit_index[server])
            for server in self.servers
        )
