"""Known mistakes in Zab and in ZooKeeper, each an override of a rule; see `ZabOptions.flaws`."""

from __future__ import annotations

from collections.abc import Iterable

from quorate.runtime.contract import FlawedVariant

from . import messages as m
from .disk import CurrentEpoch, Write, apply, last_zxid
from .election import Vote, ZabElection
from .events import Effects
from .options import ZabFlaw
from .replica import ZabPhase, ZabReplica


class FlawedReplica(ZabReplica, FlawedVariant, of=ZabReplica):
    """Mistakes in discovery, synchronization and logging."""

    synced: frozenset[m.Zxid] = frozenset()
    """The transactions that came with NEWLEADER, for the flaws that mislay them."""

    def _accept_leader(self, epoch: int, change: m.Change) -> Effects:
        effects = super()._accept_leader(epoch, change)
        if self.has(ZabFlaw.EPOCH_BEFORE_HISTORY):
            self.writes.insert(-1, self.writes.pop())
        if self.has(ZabFlaw.ACK_BEFORE_PERSIST):
            effects += self._tell(self.peers, m.AckLeader(last_zxid(self.memory)))
        return effects

    def _acknowledge(self, write: Write) -> Effects:
        early = self.has(ZabFlaw.ACK_BEFORE_PERSIST)
        swapped = self.has(ZabFlaw.EPOCH_BEFORE_HISTORY)
        if isinstance(write, m.Transaction) or not (early or swapped):
            return super()._acknowledge(write)
        if early or isinstance(write, CurrentEpoch):
            return []
        return super()._acknowledge(CurrentEpoch(self.disk.current_epoch))

    def _is_later(self, one: m.AckEpoch, other: m.AckEpoch) -> bool:
        if self.has(ZabFlaw.ELECT_WITHOUT_COMPARISON):
            return False
        if self.has(ZabFlaw.ELECT_BY_ZXID_ONLY):
            return one.zxid > other.zxid
        return super()._is_later(one, other)

    def _accept(self, transaction: m.Transaction) -> None:
        behind_epoch = bool(self.writes) and isinstance(self.writes[-1], CurrentEpoch)
        super()._accept(transaction)
        if self.has(ZabFlaw.ACK_PROPOSAL_BEFORE_ACK_NEWLEADER) and behind_epoch:
            self.writes.insert(-1, self.writes.pop())

    def _audience(self) -> Iterable[str]:
        return self.view.acked if self.has(ZabFlaw.PROPOSE_ONLY_TO_SYNCED) else super()._audience()

    def _change(self, change: m.Change) -> None:
        super()._change(change)
        flaws = ZabFlaw.COMMIT_DURING_SYNC_NPE, ZabFlaw.DISCONTINUOUS_COMMITTED_LOG
        if any(map(self.has, flaws)):
            self.synced |= {one.zxid for one in change.append}

    def _look(self) -> Effects:
        left = tuple(one for one in self.writes if isinstance(one, m.Transaction))
        served = self.phase is ZabPhase.BROADCAST
        effects = super()._look()
        if self.has(ZabFlaw.KEEP_DB_ACROSS_ELECTION) and served:
            apply(self.memory, m.Change(self.applied, ()))
        if self.has(ZabFlaw.SYNC_THREAD_SURVIVES_SHUTDOWN) and served and left:
            self.writes.append(m.Change(None, left))
        return effects

    def _knows(self, zxid: m.Zxid) -> bool:
        mislaid = self.phase is ZabPhase.SYNCHRONIZATION and zxid in self.synced
        return not (self.has(ZabFlaw.COMMIT_DURING_SYNC_NPE) and mislaid) and super()._knows(zxid)

    def _difference(self, zxid: m.Zxid) -> m.Change:
        change = super()._difference(zxid)
        if not self.has(ZabFlaw.DISCONTINUOUS_COMMITTED_LOG):
            return change
        cached = tuple(one for one in change.append if one.zxid not in self.synced)
        return m.Change(change.keep, cached, change.snapshot)


class FlawedElection(ZabElection, FlawedVariant, of=ZabElection):
    """The mistake in the order of votes."""

    def _beats(self, vote: Vote, other: Vote) -> bool:
        by_id = vote.zxid == other.zxid and self._id(vote) > self._id(other)
        unordered = self.has(ZabFlaw.VOTES_NOT_TOTALLY_ORDERED)
        return (unordered and by_id) or super()._beats(vote, other)
