"""Re-replication without a last version or fault, for measurements."""

from __future__ import annotations

from ...language import Node, Set, action, assume, require, witness
from .messages import Entry
from .spec import Gfs, Stage


class GfsForever(Gfs):
    """Replicas are destroyed and cloned without end, by the rules of `Gfs`.

    Only the order of versions matters. So before a round, once the messages of earlier ones have
    arrived, `renumber` replaces each version by its rank among those in use.

    Left out: appends and clients' leases, which repairs would wait for.
    """

    @assume
    def never_meets_a_bound(self) -> bool:
        """It needs max_crashes = 1, max_requests = 0, and three versions more than servers."""
        room = self.max_version >= len(self.servers) + 3
        return room and self.max_crashes == 1 and self.max_requests == 0

    @action
    def renumber(self) -> None:
        """Versions become ranks. No server notices."""
        require(self.is_quiet() and not self.is_ranked())
        version = {server: self.rank(self.version[server]) for server in self.servers}
        reported = {server: self.rank(self.reported[server]) for server in self.servers}
        log = Entry(self.rank(self.log.issued), self.rank(self.log.version))
        self.backup = Entry(self.rank(self.backup.issued), self.rank(self.backup.version))
        self.version, self.reported, self.log = version, reported, log

    def begin_round(self, primary: Node, members: Set[Node]) -> None:
        """A round waits for the messages of earlier ones."""
        require(self.is_quiet() and self.is_ranked())
        super().begin_round(primary, members)

    def count_fault(self) -> None:
        """Faults are not counted."""

    def is_quiet(self) -> bool:
        """No round is under way, and no message."""
        return self.stage is Stage.IDLE and not self.network

    def is_used(self, version: int) -> bool:
        """A server or the master has this version."""
        logged = (self.log.issued, self.log.version, self.backup.issued, self.backup.version)
        held = any(version in (self.version[s], self.reported[s]) for s in self.servers)
        return held or version in logged

    def rank(self, version: int) -> int:
        """The number of versions in use, from 1 up to this one."""
        return sum(v <= version and self.is_used(v) for v in range(1, self.max_version + 1))

    def is_ranked(self) -> bool:
        """There is no gap among the versions in use."""
        return self.rank(self.log.issued) == self.log.issued

    @witness
    def lost(self) -> bool:
        """No server has an intact replica."""
        return not any(self.intact[server] for server in self.servers)
