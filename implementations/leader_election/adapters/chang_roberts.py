"""Replays `chang-roberts` on the ring core."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from quorate.harness import sessions
from quorate.models.leader_election import chang_roberts as spec
from quorate.runtime.contract import NodeSetup, Start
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
        options = {"initiator": name not in self.relays}
        setup = NodeSetup(name, self.names, options, frozenset(self.flaws))
        return core.RingElector.open(setup), ()

    def feed(self, name: str, event: Any) -> None:
        """A process is awake once it has taken an event: it refuses all others before `Start`."""
        super().feed(name, event)
        self.sites[name].memory["awake"] = True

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
