"""Replays `shared-counter` on its server and clients."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from quorate.harness import sessions
from quorate.models.counters import shared as spec
from quorate.runtime.storage import StorageLog

from .. import shared as core


class SharedCounterSession(sessions.CoreSession[sessions.UnorderedNetwork]):
    """One server, and clients that add 1."""

    vocabulary = sessions.Vocabulary(
        spec=spec.SharedCounter,
        others=("server",),
        persist=core.CODEC.persist,
        actions={"increment": core.Add(1)},
    )

    def recover(self, name: str, log: StorageLog) -> tuple[Any, core.Effects]:
        """A core from its log."""
        if name == "server":
            return core.CounterServer(core.CODEC.load(log), self.flaws), ()
        client = core.CounterClient(name, "server", core.CODEC.load(log))
        return client, client.resume()

    def state(self) -> Mapping[str, Any]:
        """The spec's variables. Restarts check the logs. A crash may swallow an answer."""
        server = self.sites["server"].core
        none = core.Written("", 0, 0)

        def result(site: sessions.NodeUnderTest) -> Any:
            answers = site.past(core.Written) or (none,)
            return site.core.finished.value if site.crashes else answers[-1].value

        return {
            "value": server.value,
            "applied": self.each(lambda site: server.last.get(site.name, none).serial),
            "answer": self.each(lambda site: server.last.get(site.name, none).value),
            "begun": self.each(lambda site: site.core.begun.serial),
            "finished": self.each(lambda site: site.core.finished.serial),
            "result": self.each(result),
        }


adapter = sessions.InProcess(SharedCounterSession)
