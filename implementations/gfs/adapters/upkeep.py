"""Drives extensions of leases, garbage collection and the loss of files."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from functools import cached_property
from typing import Any

from quorate.harness import sessions
from quorate.harness.sessions.networks import StepArguments
from quorate.models.gfs.messages import Control
from quorate.models.gfs.upkeep import Upkeep
from quorate.runtime.contract import Persist
from quorate.runtime.storage import StorageLog

from .. import GfsOptions, Opened
from ..adapter import HANDLE, DriftFreeSession, GfsSession
from ..adapter import adapter as plain
from ..chunkserver import PrimaryLease
from ..messages import Collect


class UpkeepSession(GfsSession):
    """A chunkserver's incarnation is the number of its restarts."""

    vocabulary = replace(
        GfsSession.vocabulary,
        spec=Upkeep,
        network=sessions.GrowingNetwork,
        actions={
            **GfsSession.vocabulary.actions,
            "lose_files": lambda self, given: self.lose_files(given["server"].name),
        },
    )

    @cached_property
    def options(self) -> GfsOptions:
        """The spec's options; it wants a replica on every server."""
        given = {name: self.parameters[name] for name in ("extend_leases", "collect_stale")}
        return replace(super().options, replicas=len(self.names), **given)

    @cached_property
    def lives(self) -> dict[str, int]:
        """The incarnations that the disks give their servers."""
        return dict.fromkeys(self.names, 0)

    @cached_property
    def addressed(self) -> dict[int, dict[str, int]]:
        """The incarnations that the master has fixed, by round."""
        versions = range(self.parameters["max_version"] + 1)
        return {version: dict.fromkeys(self.names, 0) for version in versions}

    def recover(self, name: str, log: StorageLog) -> tuple[Any, tuple[Any, ...]]:
        """A chunkserver is told its incarnation."""
        core, effects = super().recover(name, log)
        if name in self.names:
            core.handle(Opened(self.lives[name]))
        return core, effects

    def restart(self, name: str) -> None:
        """A chunkserver begins its next life."""
        if name in self.names:
            self.lives[name] += 1
        super().restart(name)

    def receive(self, given: StepArguments, to: str = "") -> None:
        """The spec's two networks are one set here. A message stays if its network duplicates."""
        super().receive(given, to)
        prefix = "control_" if isinstance(given["message"], Control) else ""
        if not self.parameters[f"{prefix}duplicating"]:
            self.network.lose(given)

    def lose_files(self, server: str) -> None:
        """Delete the replica behind the core's back, and crash."""
        self.persist(self.sites[server], (Persist(Collect(HANDLE, 0)),))
        self.crash(server)

    def assign(self, given: StepArguments) -> None:
        """Note the incarnations of the new round."""
        super().assign(given)
        master = self.sites["master"].core
        noted = self.addressed.setdefault(master.log.entries[HANDLE].issued, {})
        noted.update(master.chunks[HANDLE].addressed)

    def share(self, site: sessions.NodeUnderTest) -> Mapping[str, Any]:
        """Also the chunkserver's request for an extension."""
        core = site.core
        shown = dict(super().share(site))
        lease = core.leases.get(HANDLE, PrimaryLease())
        if lease.asked_until is not None:
            shown["requested"] = max(lease.asked_until - core.now, 0)
        return shown | {
            "incarnation": core.incarnation,
            "stored": HANDLE in core.replicas,
            "used": lease.used,
            "extensions": lease.extensions,
        }

    def state(self) -> Mapping[str, Any]:
        """All variables but `slips`."""
        master = self.sites["master"].core
        return {
            **super().state(),
            **self.in_flight("network", "control_network"),
            "heard": self.each(lambda site: master.incarnations.get(site.name, 0)),
            "extensible": master.chunks[HANDLE].extensible,
            "backed": master.chunks[HANDLE].backed,
            "addressed": self.addressed,
        }


class _DriftFreeUpkeep(UpkeepSession, DriftFreeSession):
    """For simulations."""


adapter = replace(plain, session=UpkeepSession, simulated=_DriftFreeUpkeep)
