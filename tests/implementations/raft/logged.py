"""Simulates three servers that write an event log for `quorate validate`."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from quorate.implementations import raft
from quorate.implementations.raft.recorder import RaftRecorder
from quorate.runtime.event_log import EventLog
from quorate.tests.harness.simulation.deployment import Deployment, vocabulary
from quorate.tests.implementations.raft.service import FAULTS, TIMERS


class Lines(list[str]):
    """A stream that keeps its lines."""

    def write(self, text: str) -> None:
        self.append(text.rstrip("\n"))


class RecordedRaft(raft.RaftCore):
    """Records its steps, and attaches its vector clock to every message."""

    recorder: RaftRecorder

    def handle(self, event: Any) -> Any:
        heard = None
        if isinstance(event, raft.Received):
            message, stamp = event.message
            event = replace(event, message=message)
            heard = dict(stamp)
        effects = super().handle(event)
        self.recorder.handled(self, event, effects, heard)
        stamp = tuple(self.recorder.clock.items())
        return [
            raft.Send(one.to, (one.message, stamp)) if isinstance(one, raft.Send) else one
            for one in effects
        ]


class Logging(Deployment):
    """Runs commands only, and asserts nothing."""

    vocabulary = vocabulary(journal=raft.RaftJournal, timers=TIMERS)
    options: raft.RaftOptions
    recorders: dict[str, RaftRecorder]
    lines: Lines
    events: int

    def recover(self, name: str, log: Any) -> Any:
        core, effects = RecordedRaft.recover(
            name, self.names, raft.RaftJournal(log).load(), self.options
        )
        assert isinstance(core, RecordedRaft)
        core.recorder = self.recorders.setdefault(name, RaftRecorder(EventLog(name, self.lines)))
        return core, effects

    def start(self) -> None:
        self.commands = 0
        for name in self.names:
            super().restart(name)

    def restart(self, name: str) -> None:
        super().restart(name)
        self.recorders[name].recovered(self.sites[name].core)

    def work(self) -> None:
        for site in self.running():
            if site.core.role is raft.RaftRole.LEADER:
                self.commands += 1
                self.feed(site.name, raft.ClientRequest(b"%d" % self.commands))

    def open_work(self) -> str:
        return "the log is too short" if len(self.lines) < self.events else ""


def event_log(seed: int, length: int, *flaws: raft.RaftFlaw) -> list[str]:
    """The first lines of a run's log. As in the spec, servers crash between steps only."""
    options = raft.RaftOptions(flaws=frozenset(flaws))
    lines = Lines()
    faults = replace(FAULTS, crash=0.7, within=0)
    Logging.run(seed, 3, faults, options=options, lines=lines, recorders={}, events=length)
    return lines[:length]
