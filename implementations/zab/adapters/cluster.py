"""Simulates complete servers, with their election and time-outs, under the properties of Zab."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from quorate.harness import sessions
from quorate.models.zab.spec import Zab
from quorate.runtime.storage import StorageLog
from quorate.traces.trace import Setting

from ... import zab as core
from .application import BroadcastSession


class ZabCluster(BroadcastSession):
    """Servers on a network that loses, repeats and reorders."""

    vocabulary = sessions.Vocabulary(
        spec=Zab,
        network=sessions.FifoNetwork,
        persist=core.persist,
        timers=sessions.TimerEffects(
            lasts={core.ZabTimer.DISK: 8, core.ZabTimer.ELECTION: 40, core.ZabTimer.TICK: 40}
        ),
        actions={"broadcast": BroadcastSession.broadcast},
    )

    def __init__(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> None:
        """All servers start from an empty log."""
        super().__init__(parameters, flaws)
        self.goal = 0
        for name in self.names:
            self.restart(name)

    def recover(self, name: str, log: StorageLog) -> Any:
        """A server from its log."""
        return core.ZabServer.recover(*self.remains(name, log))

    def image(self, sender: str, to: str, message: Any) -> None:
        """Hide frames and votes, which the spec does not have."""

    def unsettled(self) -> str:
        """Every server must deliver a value that is broadcast after the faults."""
        self.goal = self.goal or len(self.common["broadcasts"]) + 1
        for name, delivered in self.delivered.items():
            if not delivered or int(delivered[-1].value) < self.goal:
                return f"{name} has delivered no new transaction"
        return ""
