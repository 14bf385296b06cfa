"""Zyzzyva's view change, for one slot, with n = 4 and f = 1.

Abraham et al., "Revisiting Fast Practical Byzantine Fault Tolerance" (2017):
preferring a commit certificate to f+1 prepares of a later view is unsafe.

Only the three honest replicas have state. The faulty one leads view 1, signs
anything, and can show any certificate that exists. Later leaders are honest.
"""

from itertools import combinations
from operator import attrgetter
from typing import Final, NamedTuple, Optional

from quorate.language import Node, Nodes, Spec, action, choose, each, flaw, invariant, parameter, require, timeout, within, witness

F: Final = 1
QUORUM: Final = 2 * F + 1
VALUES: Final = ("a", "b")


class Vote(NamedTuple):
    view: int
    value: str


class Zyzzyva(Spec):
    replicas: Nodes
    max_view: int = parameter(3)
    certificate_wins: bool = flaw("a commit certificate beats prepares of any view")

    view: int = 1
    proposed: set[str] = set(VALUES)  # the first leader equivocates
    prepared: dict[Node, Optional[Vote]] = each(None)
    locked: dict[Node, Optional[Vote]] = each(None)
    certificates: set[Vote] = set()
    decided: set[str] = set()

    def signatures(self, table: dict[Node, Optional[Vote]], vote: Vote) -> int:
        return F + sum(v == vote for v in table.values())

    def safe_values(self, prepares: list[Vote], certs: list[Vote]) -> list[str]:
        cert = max(certs, key=attrgetter("view"), default=None)
        fast = None
        for value in VALUES:
            views = sorted((p.view for p in prepares if p.value == value), reverse=True)
            if len(views) > F:
                fast = Vote(views[F], value)
        if cert and fast and not self.certificate_wins:
            best = max(cert, fast, key=lambda v: v.view)  # the certificate wins a tie
        else:
            best = cert or fast
        return [best.value] if best else list(VALUES)

    @action
    def speculate(self, r: Node) -> None:
        last = self.prepared[r]
        require(last is None or last.view < self.view)
        vote = Vote(self.view, choose(self.proposed))
        self.prepared[r] = vote
        count = self.signatures(self.prepared, vote)
        if count >= QUORUM:
            self.certificates.add(vote)
        if count == 3 * F + 1:
            self.decided.add(vote.value)

    @action
    def local_commit(self, r: Node, cert: Vote) -> None:
        require(cert in self.certificates)
        require(cert.view == self.view and self.locked[r] != cert)
        self.locked[r] = cert
        if self.signatures(self.locked, cert) >= QUORUM:
            self.decided.add(cert.value)

    @timeout
    def view_change(self, with_faulty: bool) -> None:
        within(self.view < self.max_view, "more views")
        honest = choose(list(combinations(self.replicas, QUORUM - int(with_faulty))))
        statuses = [(self.prepared[r], self.locked[r]) for r in honest]
        if with_faulty:
            lies = [Vote(n + 1, v) for n in range(self.view) for v in VALUES]
            statuses.append((choose([None] + lies), choose([None] + sorted(self.certificates))))
        prepares, certs = zip(*statuses)
        safe = self.safe_values([p for p in prepares if p], [c for c in certs if c])
        self.proposed = {choose(safe)}
        self.view += 1

    @invariant
    def agreement(self) -> bool:
        """Clients never commit different values."""
        return len(self.decided) < 2

    @invariant
    def one_certificate_per_view(self) -> bool:
        return len({view for view, _ in self.certificates}) == len(self.certificates)

    @witness
    def fast_path(self) -> bool:
        return bool(self.decided) and not any(self.locked.values())
