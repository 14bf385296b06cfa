"""Replays `chang-roberts` on the ring core."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from quorate.harness import sessions
from quorate.harness.adapter import StepRefused
from quorate.models.leader_election import chang_roberts as spec
from quorate.runtime.contract import Start
from quorate.runtime.storage import StorageLog
from quorate.traces.partial_states import Named

from .. import ring as core


class ChangRobertsSession(sessions.CoreSession[sessions.UnorderedNetwork]):
    """A ring of falling numbers. In a simulation all processes are initiators."""

    vocabulary = sessions.Vocabulary(spec=spec.ChangRoberts, actions={"wake": Start()})
    relays: frozenset[str] = frozenset()

    def begin(self, initial: Named) -> None:
        """Configure the initiators of this run."""
        self.relays = frozenset(self.names) - {node.name for node in initial["initiators"]}
        for name, site in self.sites.items():
            site.core = self.create(name)

    def recover(self, name: str, log: StorageLog) -> tuple[core.RingElector, tuple[()]]:
        """A process stores nothing."""
        place = self.names.index(name)
        stands = name not in self.relays
        successor = self.names[place - 1]
        elector = core.RingElector(
            name, place, successor, initiator=stands, turns_passive=True, flaws=self.flaws
        )
        return elector, ()

    def feed(self, name: str, event: Any) -> None:
        """The driver starts a process once, and reads the network only afterwards."""
        site = self.sites[name]
        if not site.up or isinstance(event, Start) == ("awake" in site.memory):
            raise StepRefused(f"{name} cannot take {event} now")
        site.memory["awake"] = True
        super().feed(name, event)

    def send(self, sender: str, to: str, message: Any) -> None:
        """Leave out the announcement where the spec does."""
        if self.parameters["announces"] or isinstance(message, core.Token):
            super().send(sender, to, message)

    def state(self) -> Mapping[str, Any]:
        """The spec's variables."""
        return {
            "initiators": {name for name in self.names if self.sites[name].core.initiator},
            "awake": self.each(lambda site: "awake" in site.memory),
            "standing": self.each(lambda site: "awake" in site.memory and site.core.standing),
            **self.each_field(lambda site: site.running, leader=None),
        }


adapter = sessions.InProcess(ChangRobertsSession)
