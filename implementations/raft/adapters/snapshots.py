"""The adapter for `raft-snapshots`."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from quorate.harness import sessions
from quorate.harness.adapter import StepRefused
from quorate.models.raft import snapshots as spec
from quorate.models.raft import spec as raft

from ... import raft as core
from ..adapter import RaftSession


class SnapshotSession(RaftSession):
    """A cluster whose snapshots hold the compacted entries, so the whole log can be compared."""

    vocabulary = replace(
        RaftSession.vocabulary,
        spec=spec.RaftSnapshots,
        actions={
            **RaftSession.vocabulary.actions,
            "compact": lambda self, given: self.compact(given["server"].name),
        },
    )

    def compact(self, name: str) -> None:
        """Take a snapshot of all applied entries."""
        site = self.sites[name]
        if not site.up:
            raise StepRefused(f"{name} is down")
        applied = min(site.core.last_applied, site.core.last_index)
        if applied > self.parameters["max_compacted"]:
            raise StepRefused(f"a snapshot of {applied} entries is beyond the bounds")
        told = [(one.term, one.value.name) for one in self.whole_log(site)[:applied]]
        state = {"told": told, "machine": site.memory.get("machine", {})}
        self.feed(name, core.Compact(applied, json.dumps(state).encode()))

    def carry_out_one(self, site: sessions.NodeUnderTest, effect: Any) -> None:
        """Restore the state machine from a snapshot."""
        super().carry_out_one(site, effect)
        if isinstance(effect, core.Restore):
            site.memory["machine"] = json.loads(effect.snapshot.data)["machine"]

    def whole_log(self, site: sessions.NodeUnderTest) -> tuple[Any, ...]:
        """The entries that the snapshot covers, followed by the log."""
        snapshot = site.core.snapshot
        covered = self.covered(snapshot) if snapshot else ()
        return (*covered, *self.entries(site.core.log))

    def covered(self, snapshot: core.Snapshot) -> tuple[Any, ...]:
        """The entries that a snapshot covers. The last one gets the snapshot's `last_term`."""
        nodes: Any = self.translation.nodes
        told = json.loads(snapshot.data)["told"]
        applied = [raft.Entry(term, nodes[name]) for term, name in told]
        return (*applied[:-1], replace(applied[-1], term=snapshot.last_term))

    def image(self, sender: str, to: str, message: Any) -> Any:
        """Translate snapshot messages. Only the final reply acknowledges an index."""
        nodes: Any = self.translation.nodes
        match message:
            case core.InstallSnapshot(term, part):
                data: Any = self.covered(part)
                return spec.InstallSnapshot(nodes[sender], nodes[to], term, data)
            case core.InstallSnapshotReply(term, last_index, _, done):
                known = last_index if done else 0
                return spec.InstallSnapshotReply(nodes[sender], nodes[to], term, known)
            case _:
                return super().image(sender, to, message)

    def state(self) -> Mapping[str, Any]:
        """Add the variables for snapshots, and show each log in full."""
        return {
            **super().state(),
            "log": self.each(self.whole_log),
            "snapshot_index": self.each(lambda site: site.core.last_index - len(site.core.log)),
            **self.in_flight("network", "transfers"),
        }


adapter = sessions.InProcess(SnapshotSession)
