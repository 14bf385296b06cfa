"""The known mistakes of the spec, in the cores."""

from __future__ import annotations

from dataclasses import replace
from enum import StrEnum, auto

from quorate.runtime.contract import FlawedVariant

from .chunkserver import Chunkserver, PrimaryLease
from .master import ChunkState, GfsMaster
from .messages import Mutation


class GfsFlaw(StrEnum):
    """The switches G01 to G07, for `GfsOptions.flaws`."""

    TWO_PRIMARIES_BY_SKEW = auto()
    NO_CHUNK_VERSION = auto()
    ACK_BEFORE_ALL_REPLICAS = auto()
    RECOVERY_PICKS_STALE = auto()
    VERSION_BUMPED_AFTER_GRANT = auto()
    CLONE_TO_ANY_INCARNATION = auto()
    GAP_NOT_PADDED = auto()


class FlawedMaster(GfsMaster, FlawedVariant, of=GfsMaster):
    """A master with G02, G04 or G05."""

    def _readable(self, chunk: ChunkState) -> int:
        version = super()._readable(chunk)
        return min(version, 1) if self.has(GfsFlaw.NO_CHUNK_VERSION) else version

    def _base(self, chunk: ChunkState) -> int:
        version = super()._base(chunk)
        return min(version, 1) if self.has(GfsFlaw.RECOVERY_PICKS_STALE) else version

    def _commit(self, chunk: ChunkState) -> list[object]:
        effects = super()._commit(chunk)
        early = self.has(GfsFlaw.VERSION_BUMPED_AFTER_GRANT)
        return effects + (self._grant(chunk) if early else [])


class FlawedChunkserver(Chunkserver, FlawedVariant, of=Chunkserver):
    """A chunkserver with G01, G03, G06 or G07."""

    def _trusted_ticks(self) -> int:
        whole = self.has(GfsFlaw.TWO_PRIMARIES_BY_SKEW)
        return self.options.lease if whole else super()._trusted_ticks()

    def _may_reply(self, lease: PrimaryLease) -> bool:
        return self.has(GfsFlaw.ACK_BEFORE_ALL_REPLICAS) or super()._may_reply(lease)

    def _may_store(self, handle: str, incarnation: int) -> bool:
        return self.has(GfsFlaw.CLONE_TO_ANY_INCARNATION) or super()._may_store(handle, incarnation)

    def _apply(self, mutation: Mutation) -> object:
        if self.has(GfsFlaw.GAP_NOT_PADDED):
            end = self.replicas[mutation.handle].length
            mutation = replace(mutation, offset=min(mutation.offset, end))
        return super()._apply(mutation)
