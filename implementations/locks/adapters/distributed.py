"""The adapter for `distributed-lock`."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from quorate.harness import sessions
from quorate.models.locks import distributed as spec
from quorate.runtime.storage import StorageLog
from quorate.traces.partial_states import Named

from .. import distributed as core


class HostSession(sessions.CoreSession[sessions.GrowingNetwork]):
    """Hosts whose acknowledgements the spec leaves out."""

    first = ""
    vocabulary = sessions.Vocabulary(
        spec=spec.DistributedLock,
        network=sessions.GrowingNetwork,
        persist=core.CODEC.persist,
        wire={core.Locked: None},
        actions={
            "grant": sessions.at_first(lambda to, epoch: core.Grant(to.name, epoch)),
            "accept": lambda self, given: self.arrive("", given["transfer"]),
        },
    )

    def begin(self, initial: Named) -> None:
        """Configure the first holder as the trace has it."""
        self.first = next(node.name for node, held in initial["held"].items() if held)
        for name in self.names:
            self.restart(name)

    def recover(self, name: str, log: StorageLog) -> tuple[Any, tuple[Any, ...]]:
        """A host from its log."""
        host = core.LockHost(name, self.first or self.names[0], core.CODEC.load(log), self.flaws)
        return host, tuple(host.resume())

    def state(self) -> Mapping[str, Any]:
        """All variables of the spec."""
        nodes = self.translation.nodes
        locked = {spec.Locked(one.epoch, nodes[name]) for name, one in self.past(core.Locked)}
        return {
            "held": self.each(lambda site: site.core.state.held),
            "epoch": self.each(lambda site: site.core.state.epoch),
            "messages": self.network.contents() | locked,
        }


adapter = sessions.InProcess(HostSession)
