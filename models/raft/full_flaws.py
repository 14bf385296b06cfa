"""Known mistakes in combining snapshots with other options."""

from __future__ import annotations

from ...language import Node, action, flaw
from .full import RaftFull
from .membership import Configuration
from .spec import ClientCommand


class FlawedRaftFull(RaftFull):
    """All options with a switch for each mistake."""

    snapshot_without_configuration: bool = flaw(
        "a snapshot leaves the configuration out: the server falls back to the first one"
    )
    snapshot_without_sessions: bool = flaw(
        "a snapshot leaves the sessions out: the commands in it can be executed again"
    )

    @action
    def compact(self, server: Node) -> None:
        # A leader's peers change if the snapshot loses its configuration.
        before = self.peers(server)
        super().compact(server)
        if self.leads(server):
            self.keep_track(server, before)

    def configuration(self, server: Node) -> Configuration:
        if not self.snapshot_without_configuration:
            return super().configuration(server)
        used = self.first
        for entry in self.log[server][self.snapshot_index[server] :]:
            if self.configurations[entry.value]:
                used = self.configurations[entry.value]
        return used

    def is_repetition(self, server: Node, value: ClientCommand, position: int) -> bool:
        known = super().is_repetition(server, value, position)
        covered = self.snapshot_index[server]
        if self.snapshot_without_sessions and position >= covered:
            return known and any(e.value == value for e in self.log[server][:position][covered:])
        return known
