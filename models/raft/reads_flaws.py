"""Known mistakes in ReadIndex and leases."""

from __future__ import annotations

from ...language import Node, Set, flaw
from .reads import RaftReads, ReadMode


class FlawedRaftReads(RaftReads):
    """Reads with a switch for each mistake."""

    local_read_at_leader: bool = flaw("R30: a leader answers reads without any check")
    readindex_without_current_term_commit: bool = flaw(
        "R31: a leader answers before anything of its term is committed"
    )
    readindex_ack_reused: bool = flaw(
        "R32: heartbeats carry the client's request number, which a retry reuses"
    )
    read_before_quorum_ack: bool = flaw("R33: a read does not wait for a majority")
    lease_ignores_skew: bool = flaw("R34: a lease lasts a whole election timeout")
    lease_from_ack_time: bool = flaw("R35: a lease runs from the answer to a call, not the call")
    no_stickiness: bool = flaw("R36: a server with a live leader votes for another")

    def is_certain(self, server: Node, confirmed_by: Set[Node]) -> bool:
        if self.local_read_at_leader:
            return True
        if self.read_before_quorum_ack:
            return self.knows_what_is_committed(server)
        return super().is_certain(server, confirmed_by)

    def knows_what_is_committed(self, server: Node) -> bool:
        return self.readindex_without_current_term_commit or super().knows_what_is_committed(server)

    def begin_round(self, server: Node, number: int) -> None:
        super().begin_round(server, 1 if self.readindex_ack_reused else number)

    def lease_end(self, promised_until: int) -> int:
        return promised_until if self.lease_ignores_skew else super().lease_end(promised_until)

    def note_confirmation(self, server: Node, peer: Node, number: int) -> None:
        if self.lease_from_ack_time and self.reads is ReadMode.LEASE and number > 0:
            number = self.clock(server) + self.election_timeout
        super().note_confirmation(server, peer, number)

    def keeps_leader(self, server: Node) -> bool:
        return not self.no_stickiness and super().keeps_leader(server)

    def recover(self, node: Node) -> None:
        super().recover(node)
        if self.no_stickiness:
            self.promised[node] = 0
