"""Raft with client sessions: a retried command is executed once."""

from __future__ import annotations

from typing import Annotated

from ...language import (
    Map,
    Node,
    assume,
    between,
    each,
    parameter,
    request,
    require,
    volatile,
    witness,
)
from .spec import ClientCommand, Raft


class RaftSessions(Raft):
    """A client retries its command until it is answered; the state machine executes it once.

    Ongaro, "Consensus: Bridging Theory and Practice" (2014), section 6.3. With `max_executions` 0
    this is Raft. Otherwise a value is a client's command with its serial number, and each server
    counts its executions of that command, up to `max_executions`.

    Left out: a client's later commands, which have other serial numbers; the response, which may be
    lost, so a client may always retry; the expiry of sessions.
    """

    max_executions: int = parameter(0, at_least=0, at_most=3)  # 0: there is no state machine

    @assume
    def a_second_execution_shows(self) -> bool:
        """A bound of 1 would hide a command executed twice: use 0, or at least 2."""
        return self.max_executions != 1

    @assume
    def a_command_can_come_again(self) -> bool:
        """Sessions need max_log above 1: a retried command takes a second entry."""
        return self.max_executions == 0 or self.max_log > 1

    # Volatile state: the state machine, rebuilt after a crash
    executed: Map[Node, Map[ClientCommand, Annotated[int, between(0, "max_executions")]]] = (
        volatile(each(each(0)))
    )

    @request
    def client_request(self, server: Node, value: ClientCommand) -> None:
        """A client sends or retries a command that the leader has not executed yet (6.3).

        An executed command is answered from the session. That changes no state, so it is no step.
        """
        require(not self.is_repetition(server, value, self.commit_index[server]))
        super().client_request(server, value)

    # Rules

    def advance_commit_index(self, server: Node) -> None:
        """A leader executes the entries that it commits."""
        before = self.commit_index[server]
        super().advance_commit_index(server)
        self.execute(server, before, self.commit_index[server])

    def follow_commit_index(self, server: Node, leader_commit: int, last_new: int) -> None:
        """A follower executes the entries that it learns are committed."""
        before = self.commit_index[server]
        super().follow_commit_index(server, leader_commit, last_new)
        self.execute(server, before, self.commit_index[server])

    def restore(self, server: Node, applied: int) -> None:
        """The sessions are part of the state machine, and are restored with it (6.3)."""
        super().restore(server, applied)
        self.executed[server] = each(0)
        self.execute(server, 0, applied)

    def execute(self, server: Node, before: int, last: int) -> None:
        """Execute the entries after `before` up to `last`, skipping duplicates (6.3)."""
        for position in range(len(self.log[server])):
            value = self.log[server][position].value
            new = before <= position < last and self.is_command(value)
            if new and not self.is_repetition(server, value, position):
                times = self.executed[server][value] + 1
                self.executed[server][value] = min(times, self.max_executions)

    def is_command(self, value: ClientCommand) -> bool:
        """The value is a command for the state machine."""
        return True

    def is_repetition(self, server: Node, value: ClientCommand, position: int) -> bool:
        """The session records the command as executed by an entry before this position."""
        return self.executed[server][value] > 0

    # The promises are in invariants/raft_options.py.

    @witness
    def committed_twice(self) -> bool:
        """A command is in two committed entries of a log: its client has asked again."""
        return any(
            self.log[s][i].value == self.log[s][j].value
            for s in self.servers
            for i in range(len(self.log[s]))
            if i < self.commit_index[s]
            for j in range(len(self.log[s]))
            if j < i
        )
