"""Replays `gossip-counter` on its replicas."""

from __future__ import annotations

from collections.abc import Mapping
from itertools import pairwise
from types import SimpleNamespace
from typing import Any

from quorate.harness import sessions
from quorate.models.counters import gossip as spec
from quorate.runtime.contract import Persist, Start
from quorate.runtime.storage import StorageLog

from .. import gossip as core


class GossipSession(sessions.CoreSession[sessions.UnorderedNetwork]):
    """Replicas whose nonce is the number of disks that they have lost."""

    vocabulary = sessions.Vocabulary(
        spec=spec.GossipCounter,
        persist=core.CODEC.persist,
        begin=Start(),
        wire={SimpleNamespace: spec.Gossip},
        actions={
            "increment": core.Add(1),
            "decrement": core.Add(-1),
            "gossip": lambda self, given: self.run_out(given["replica"].name, given["to"].name),
            "lose_disk": lambda self, given: self.wipe(given["replica"].name),
        },
    )
    wiped: tuple[str, ...] = ()

    def recover(self, name: str, log: StorageLog) -> tuple[core.CounterReplica, tuple[object, ...]]:
        """A replica from its log."""
        nonce = str(self.wiped.count(name))
        replica = core.CounterReplica(name, self.names, nonce, core.CODEC.load(log), self.flaws)
        return replica, tuple(replica.handle(Start()))

    def wipe(self, name: str) -> None:
        """Start a replica on an empty disk."""
        self.wiped += (name,)
        super().wipe(name)

    def vector(self, counter: core.GCounter) -> dict[str, dict[int, int]]:
        """A counter's entries by replica and incarnation."""
        lives = range(self.parameters["max_incarnation"] + 1)
        vector = {name: dict.fromkeys(lives, 0) for name in self.names}
        for identity, count in counter.entries:
            name, life = identity.split("/")
            vector[name][int(life)] = count
        return vector

    def image(self, sender: str, to: str, message: Any) -> Any:
        """A payload with the spec's vectors."""
        payload = SimpleNamespace(p=self.vector(message.p), n=self.vector(message.n))
        return super().image(sender, to, payload)

    def state(self) -> Mapping[str, Any]:
        """The spec's variables. An update counts unless a crash came before its write."""
        amounts = [
            event.amount
            for site in self.sites.values()
            for event, effect in pairwise(site.history)
            if isinstance(event, core.Add) and isinstance(effect, Persist)
        ]
        return {
            "p": self.each(lambda site: self.vector(site.core.counter.p)),
            "n": self.each(lambda site: self.vector(site.core.counter.n)),
            "incarnation": self.each(lambda site: int(site.core.identity.split("/")[1])),
            "increments": amounts.count(1),
            "decrements": amounts.count(-1),
            "disks_lost": len(self.wiped),
        }


adapter = sessions.InProcess(GossipSession)
