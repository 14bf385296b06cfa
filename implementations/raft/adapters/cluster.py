"""Simulates membership changes, with no trace to fix the first members or the values' meanings."""

from __future__ import annotations

from collections.abc import Mapping

from quorate.harness import sessions
from quorate.harness.adapter import StepRefused
from quorate.traces.trace import Setting

from ... import raft as core
from ..adapter import RaftSession


class ReconfiguringCluster(RaftSession):
    """Mixin for sessions with membership changes. The first servers are the newcomers."""

    switched_off: frozenset[str] = frozenset()

    def __init__(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> None:
        """The servers start with the first configuration."""
        super().__init__(parameters, flaws)
        self.common["configurations"] = dict.fromkeys(self.parameters["values"], ())
        self.members = self.names
        if self.options().membership is not core.MembershipMode.NONE:
            self.joiners = self.names[: self.parameters["newcomers"]]
            self.members = self.names[self.parameters["newcomers"] :]
            for name in self.names:
                self.restart(name)

    def step(self, given: sessions.StepArguments) -> None:
        """Bind the step's values first, because an appended entry cannot be taken back."""
        if self.options().membership is core.MembershipMode.NONE or not {"value", "new"} & {*given}:
            super().step(given)
            return
        known = self.meanings
        shown = self.common["configurations"]
        self.meanings = sessions.OpaqueValueBindings(dict(known.of), dict(known.value))
        try:
            self._bind_values(given)
            self.common["configurations"] = shown | self.meanings.of
            super().step(given)
        except (StepRefused, core.ProtocolError):
            self.meanings = known
            self.common["configurations"] = shown
            raise

    def _bind_values(self, given: sessions.StepArguments) -> None:
        """Raises StepRefused if a value already stands for something else."""
        old = self.sites[given["server"].name].core.configuration.members
        if "new" in given:  # reconfigure
            new = frozenset(one.name for one in given["members"])
            self.meanings.note(given["joint"], (old, new))
            self.meanings.note(given["new"], (new,))
        elif "peer" in given:  # add_server, remove_server
            self.meanings.note(given["value"], (old ^ {given["peer"].name},))
        else:  # client_request
            self.meanings.note(given["value"], ())

    def restart(self, name: str) -> None:
        """A server that was switched off stays so."""
        if name in self.switched_off:
            raise StepRefused(f"{name} is switched off")
        super().restart(name)

    def observe(self, site: sessions.NodeUnderTest) -> None:
        """A server that knows of its own removal stops at once."""
        super().observe(site)
        if site.name in site.core.removed:
            self.switch_off(site.name)

    def unsettled(self) -> str:
        """Once faults have stopped, a server is switched off as soon as any core allows it."""
        for name in {name for site in self.sites.values() for name in site.core.removed}:
            self.switch_off(name)
        return super().unsettled()

    def switch_off(self, name: str) -> None:
        """A server stops for good."""
        self.switched_off |= {name}
        if self.sites[name].up:
            self.crash(name)
