"""Reads that bypass the log: section 8 of the paper, 6.4 and 6.4.1 of the dissertation."""

from __future__ import annotations

from ..effects import ReadReady
from ..options import ReadMode
from ..server import PendingRead, RaftState


class ReadOnlyQueries(RaftState):
    """The rules for ReadIndex and leases. Both rely on numbered rounds of heartbeats."""

    def read(self, number: int) -> None:
        """Queue a read. A retry replaces the pending read with the same number."""
        self.reads.pop(number, None)
        self.reads[number] = PendingRead(None, self.round + 1, {self.name})

    def read_index(self) -> int | None:
        """Steps 1 and 2: commitIndex, once an entry of the current term is committed."""
        return self.commit_index if self.has_own_term_commit else None

    def is_confirmed(self, read: PendingRead) -> bool:
        """Step 3: a majority has acknowledged this leader since the read arrived."""
        return self.has_quorum(read.confirmed_by)

    def answer_reads(self) -> None:
        """Steps 4 and 5: answer the confirmed reads whose readIndex has been applied."""
        for number, read in list(self.reads.items()):
            if read.index is None:
                read.index = self.read_index()
            applied = read.index is not None and self.last_applied >= read.index
            if applied and (self._has_lease() or self.is_confirmed(read)):
                del self.reads[number]
                self.effects.append(ReadReady(number))

    # Heartbeat rounds

    def begin_round(self) -> None:
        """Give the messages sent from now on a new round number."""
        if self.options.reads is ReadMode.NONE:
            return
        self.round += 1
        if self.options.reads is ReadMode.LEASE:
            self.round_began[self.round] = self.now

    def round_to_send(self) -> int:
        """The round number for an outgoing message, which the reply echoes."""
        # A message that is sent later earns a longer lease, so it gets a round of its own.
        if self.options.reads is ReadMode.LEASE and self.round_began.get(self.round) != self.now:
            self.begin_round()
        return self.round

    def confirm_round(self, sender: str, confirmed: int) -> None:
        """Record that a follower knew of no newer leader when round `confirmed` began."""
        for number, read in self.reads.items():
            if self.confirms(confirmed, number):
                read.confirmed_by.add(sender)
        progress = self.progress[sender]
        if confirmed > progress.round:
            progress.round = confirmed
            if (began := self.round_began.get(confirmed)) is not None:
                progress.promised_until = max(progress.promised_until, self.lease_expiry(began))
            self.forget_expired_rounds()

    def confirms(self, confirmed: int, number: int) -> bool:
        """True if round `confirmed` began after read `number` arrived."""
        return confirmed >= self.reads[number].round

    # Leases (6.4.1)

    def lease_expiry(self, start: int) -> int:
        """A lease lasts an election timeout from the start of its round, minus the clock drift."""
        return start + self.options.election_timeout - self.options.clock_drift

    def forget_expired_rounds(self) -> None:
        """Drop the rounds that are too old to extend the lease."""
        oldest = self.now - self.options.election_timeout
        self.round_began = {number: at for number, at in self.round_began.items() if at > oldest}

    def _has_lease(self) -> bool:
        """True while a majority of the current members is bound by NOTE(promise)."""
        if self.options.reads is not ReadMode.LEASE or self.lease_forfeited:
            return False
        promised = [peer for peer, one in self.progress.items() if self.now < one.promised_until]
        return self.has_quorum([self.name, *promised])
