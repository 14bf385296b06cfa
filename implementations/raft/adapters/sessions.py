"""The adapter for `raft-sessions`."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from quorate.harness import sessions
from quorate.models.raft import sessions as spec

from ... import raft as core
from ..adapter import RaftSession


class ClientSession(RaftSession):
    """A cluster with a state machine. Each value of the spec is a client with one command."""

    vocabulary = replace(
        RaftSession.vocabulary,
        spec=spec.RaftSessions,
        actions={
            **RaftSession.vocabulary.actions,
            "client_request": sessions.at_first(
                lambda value: core.ClientRequest(value.name.encode(), value.name)
            ),
        },
    )

    def options(self) -> core.RaftOptions:
        """The variant that all servers run."""
        return replace(super().options(), deduplicate=self.parameters["max_executions"] > 0)

    def carry_out_one(self, site: sessions.NodeUnderTest, effect: Any) -> None:
        """Count executions. Filtering duplicates is left to the core."""
        if isinstance(effect, core.Apply):
            executed = site.memory.get("machine", {})
            client = effect.command.client
            site.memory["machine"] = {**executed, client: executed.get(client, 0) + 1}
        super().carry_out_one(site, effect)

    def state(self) -> Mapping[str, Any]:
        """Add the number of executions of each command."""
        most = self.parameters["max_executions"]
        values = self.translation.names("values")

        def times(site: sessions.NodeUnderTest) -> dict[str, int]:
            executed = site.memory.get("machine", {})
            return {value: min(executed.get(value, 0), most) for value in values}

        return {**super().state(), "executed": self.each(times)}


adapter = sessions.InProcess(ClientSession)
