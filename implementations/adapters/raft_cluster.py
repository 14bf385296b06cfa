"""Simulates Raft with changes of members: no trace tells the first members, or what values mean."""

from __future__ import annotations

from collections.abc import Mapping
from copy import deepcopy

from ...traces.adapter import StepRefused
from ...traces.trace import Setting
from .. import raft as core
from .. import sessions
from .raft import RaftSession


class ChangingCluster(RaftSession):
    """Mixed into the sessions with changes of members. The first servers are the newcomers."""

    def __init__(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> None:
        """The servers start with the first configuration."""
        super().__init__(parameters, flaws)
        self.switched_off: set[str] = set()
        self.members = self.names
        if self.options().membership is not core.Membership.NONE:
            self.members = self.names[self.parameters["newcomers"] :]
            for name in self.names:
                self.restart(name)

    def step(self, given: sessions.Given) -> None:
        """Give the values their meaning first: an entry is not taken back if they have another."""
        if self.options().membership is core.Membership.NONE or not {"value", "new"} & {*given}:
            super().step(given)
            return
        known, self.meanings = self.meanings, deepcopy(self.meanings)
        old = self.sites[given["server"].name].core.configuration.members
        try:
            if "new" in given:
                new = frozenset(one.name for one in given["members"])
                self.meanings.note(given["joint"], (old, new))
                self.meanings.note(given["new"], (new,))
            else:
                meant = (old ^ {given["peer"].name},) if "peer" in given else ()
                self.meanings.note(given["value"], meant)
            super().step(given)
        except (StepRefused, core.ProtocolError):
            self.meanings = known
            raise

    def feed(self, name: str, event: core.Event) -> None:
        """A server that is switched off takes no event."""
        if name in self.switched_off:
            raise StepRefused(f"{name} is switched off")
        super().feed(name, event)

    def serving(self) -> list[core.Raft]:
        """Once faults have stopped, a server is switched off as soon as a core allows it."""
        running = super().serving()
        self.switched_off.update(*(one.removed for one in running))
        return [one for one in running if one.name not in self.switched_off]
