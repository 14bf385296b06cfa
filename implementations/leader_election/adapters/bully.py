"""Replays `bully` on its core."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from quorate.harness import sessions
from quorate.harness.adapter import StepRefused
from quorate.models.leader_election import bully as spec
from quorate.runtime.contract import Start
from quorate.runtime.storage import StorageLog
from quorate.traces.trace import Setting

from .. import bully as core


class BullySession(sessions.CoreSession[sessions.UnorderedNetwork]):
    """Electors whose failure detector is the spec's."""

    vocabulary = sessions.Vocabulary(
        spec=spec.Bully,
        persist=core.CODEC.persist,
        begin=Start(),
        actions=sessions.detector_actions(core.Suspected, core.Trusted),
        unprompted=("suspect",),
    )

    def __init__(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> None:
        """All nodes start."""
        super().__init__(parameters, flaws)
        self.common["mistakes"] = 0

    def recover(self, name: str, log: StorageLog) -> tuple[core.BullyElector, tuple[()]]:
        """An elector from its log, not yet started."""
        return core.BullyElector(name, self.names, core.CODEC.load(log), self.flaws), ()

    def restart(self, name: str) -> None:
        """Recover and start."""
        super().restart(name)
        self.feed(name, Start())

    def feed(self, name: str, event: Any) -> None:
        """A node may act on a death only if it has asked to `Watch` that peer."""
        site = self.sites[name]
        is_news = isinstance(event, core.Suspected) and event.peer not in site.core.suspected
        watches = site.past(core.Watch) if is_news else ()
        super().feed(name, event)
        watched = watches[-1].peers if watches else ()
        if is_news and event.peer in site.core.suspected and event.peer not in watched:
            raise StepRefused(f"{name} waits for {event.peer}, and does not watch it")

    def state(self) -> Mapping[str, Any]:
        """The spec's variables. Logs are checked through restarts."""
        return {
            **self.common,
            **self.each_field(lambda site: site.running, status="waiting", epoch=None, halted={}),
            **self.each_field(
                lambda site: site.running, coordinator=None, members=(), suspected=()
            ),
            "incarnation": self.each(lambda site: site.core.incarnation),
        }


adapter = sessions.InProcess(BullySession, assumed=("suspect: not self.alive(node)",))
