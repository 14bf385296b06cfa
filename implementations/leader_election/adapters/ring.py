"""Replays `ring-leader-election` on the ring core."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from quorate.harness import sessions
from quorate.harness.adapter import StepRefused
from quorate.models.leader_election import ring as spec
from quorate.runtime.contract import Start

from .. import ring as core


class RingSession(sessions.CoreSession[sessions.GrowingNetwork]):
    """All processes are initiators. Their cores are made when the spec numbers them."""

    vocabulary = sessions.Vocabulary(
        spec=spec.RingLeaderElection,
        network=sessions.GrowingNetwork,
        wire={core.Token: spec.Message, core.Elected: None},
        once=("number_processes",),
        actions={
            "number_processes": lambda self, given: self.number(given["numbers"]),
            "start_election": lambda self, given: self.stand(given["process"].name),
        },
    )

    def create(self, name: str) -> None:
        """No core runs without a number."""

    def number(self, numbers: Mapping[Any, int]) -> None:
        """Configure the ring."""
        for node, number in numbers.items():
            name = node.name
            successor = self.names[(self.names.index(name) + 1) % len(self.names)]
            self.sites[name].core = core.RingElector(name, number, successor, flaws=self.flaws)

    def stand(self, name: str) -> None:
        """Start an election."""
        if self.sites[name].core is None:
            raise StepRefused(f"{name} has no number")
        self.feed(name, Start())

    def state(self) -> Mapping[str, Any]:
        """The spec's variables. A process is a leader once it has been announced."""
        sites = self.sites.values()
        return {
            "number": self.each(lambda site: site.core.token.number if site.core else 0),
            "numbered": any(site.core for site in sites),
            "messages": self.network.contents(),
            "leaders": {one.leader for site in sites for one in site.sent(core.Elected)},
        }


adapter = sessions.InProcess(RingSession, assumed=("start_election: self.numbered",))
