"""The clients of a simulated Raft cluster: a command increments a counter, and a read reads it."""

from __future__ import annotations

from typing import Any

from quorate.harness.sessions import NodeUnderTest
from quorate.harness.sessions.clients import CounterHistory

from ... import raft as core


class RaftClientHistory(CounterHistory):
    """A client is answered by the server that it has asked, unless that crashes."""

    def __init__(self) -> None:
        super().__init__()
        self._commands: dict[tuple[str, int, int], tuple[int, int]] = {}
        self._reads: dict[tuple[str, int, int], list[int]] = {}

    def see(self, site: NodeUnderTest, event: Any, effects: tuple[Any, ...]) -> None:
        """Note requests, and the effects that answer them."""
        life = (site.name, site.crashes)
        call = -1
        if type(event) is core.ClientRequest:
            call = self.call("add-and-get", 1)
        elif type(event) is core.ReadRequest:
            self._reads.setdefault((*life, event.number), []).append(self.call("read"))
        for effect in effects:
            kind = type(effect)
            if kind is core.Apply:
                count = self.execute(site, effect.index)
                asked = self._commands.pop((*life, effect.index), None)
                if asked and asked[1] == site.core.history.term_at(effect.index):
                    self.answer(asked[0], count)
            elif kind is core.Accepted and call >= 0:
                self._commands[*life, effect.index] = call, effect.term
            elif kind is core.Restore:
                self.restore(site, effect.snapshot.last_index)
            elif kind in (core.ReadReady, core.ReadFailed):
                # A retry replaces the pending read, so its answer is that to the earlier tries too.
                for read in self._reads.pop((*life, effect.number), ()):
                    self.answer(read, self.count(site), "ok" if kind is core.ReadReady else "fail")
