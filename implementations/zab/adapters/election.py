"""Replays `zab-election` on the election of the Zab servers."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from quorate.harness import sessions
from quorate.harness.adapter import StepRefused
from quorate.models.zab.election import Election

from ... import zab as core
from .application import options_of


class ElectionSession(sessions.CoreSession[sessions.UnorderedNetwork]):
    """An election for each server. The spec's zxids are counters in epoch 0."""

    vocabulary = sessions.Vocabulary(
        spec=Election,
        number=lambda zxid: zxid.counter,
        actions={"look": lambda self, given: self.look(**given)},
        demands={"decide": core.Elected},
    )

    def create(self, name: str) -> core.ZabElection:
        """An election that has not begun."""
        return core.ZabElection(name, options_of(self))

    def look(self, server: Any, epoch: int, zxid: int) -> None:
        """Begin a round. No replica runs here, so a server's history stays the same."""
        event = core.Look(epoch, core.Zxid(0, zxid))
        memory = self.sites[server.name].memory
        if memory.setdefault("look", event) != event:
            raise StepRefused(f"{server.name} has another history")
        self.feed(server.name, event)

    def share(self, site: sessions.NodeUnderTest) -> Mapping[str, Any]:
        """The spec's variables."""
        names = ("own", "round", "vote", "agreeing", "elected")
        return {name: getattr(site.core, name) for name in names}


adapter = sessions.InProcess(ElectionSession, synchronous=True)
