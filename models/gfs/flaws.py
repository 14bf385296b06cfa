"""Known mistakes with leases, versions and acknowledgements of replicated files."""

from __future__ import annotations

from ...language import Node, Set, flaw
from .spec import Gfs
from .upkeep import Upkeep


class FlawedGfs(Gfs):
    """GFS with a rule left out."""

    two_primaries_by_skew: bool = flaw("G01: a primary allows nothing for its clock's drift")
    no_chunk_version: bool = flaw("G02: clients read from replicas of any version")
    ack_before_all_replicas: bool = flaw("G03: the primary replies before its secondaries have")
    recovery_picks_stale: bool = flaw("G04: a replica of any version may be the source of clones")
    version_bumped_after_grant: bool = flaw("G05: a lease begins before its version is backed up")
    gap_not_padded: bool = flaw("G07: a secondary that has missed a record writes at its own end")

    def trusted_ticks(self) -> int:
        """G01 trusts in the whole lease."""
        return self.lease if self.two_primaries_by_skew else super().trusted_ticks()

    def locations(self) -> Set[Node]:
        """G02 names every known replica."""
        if self.no_chunk_version:
            return {s for s in self.servers if self.reported[s] > 0}
        return super().locations()

    def may_reply(self, primary: Node) -> bool:
        """G03 waits for nobody."""
        return self.ack_before_all_replicas or super().may_reply(primary)

    def base(self) -> int:
        """G04 accepts the first version."""
        return 1 if self.recovery_picks_stale else super().base()

    def commit(self) -> None:
        """G05 does not wait for the backup."""
        super().commit()
        if self.version_bumped_after_grant:
            self.grant()

    def put(self, server: Node, offset: int, record: int) -> None:
        """G07 leaves no gap."""
        end = len(self.data[server])
        super().put(server, min(offset, end) if self.gap_not_padded else offset, record)


class FlawedUpkeep(Upkeep):
    """A chunkserver that relies on versions alone."""

    clone_to_any_incarnation: bool = flaw("G06: a server that has lost its files takes any clone")

    def may_store(self, server: Node, version: int) -> bool:
        """G06 ignores the incarnation."""
        return self.clone_to_any_incarnation or super().may_store(server, version)
