"""Cluster configurations: one set of voters, or two during joint consensus (4.1, 4.3)."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import dataclass
from functools import cached_property

from .flawed_quorums import QUORUM_FLAWS, has_flawed_quorum
from .options import RaftFlaw


@dataclass(frozen=True)
class Configuration:
    """The servers that vote. Section numbers refer to Ongaro's dissertation.

    Invariants: 1. Names are sorted, without repetition. 2. `outgoing` is empty except in a joint
    configuration, where a decision needs a majority of it and one of `voters`. 3. No server is both
    a member and retired.
    """

    voters: tuple[str, ...]
    outgoing: tuple[str, ...] = ()
    retired: tuple[str, ...] = ()
    """Former members. Their names are never reused, because their votes remain binding."""

    @classmethod
    def of(cls, voters: Iterable[str]) -> Configuration:
        """A configuration of these servers."""
        return cls(tuple(sorted(set(voters))))

    @cached_property
    def members(self) -> frozenset[str]:
        """All voting servers, outgoing ones included."""
        return frozenset(self.voters) | frozenset(self.outgoing)

    @property
    def is_joint(self) -> bool:
        """True if decisions need two majorities (4.3)."""
        return bool(self.outgoing)

    def has_quorum(self, names: Collection[str], flaws: frozenset[RaftFlaw] = frozenset()) -> bool:
        """True if `names` include a majority, or both majorities in a joint configuration."""
        if flaws & QUORUM_FLAWS:
            return has_flawed_quorum(names, self.voters, self.outgoing, flaws)
        return _is_majority(names, self.voters) and (
            not self.outgoing or _is_majority(names, self.outgoing)
        )

    def entering(self, voters: Iterable[str]) -> Configuration:
        """The joint configuration on the way to these voters: C_old,new (4.3)."""
        return Configuration(tuple(sorted(set(voters))), self.voters, self.retired)

    def left(self) -> Configuration:
        """The configuration after a joint one: C_new (4.3)."""
        gone = set(self.outgoing) - set(self.voters)
        return Configuration(self.voters, (), tuple(sorted(gone | set(self.retired))))

    def adding(self, name: str) -> Configuration:
        """A copy with one server added (4.1)."""
        return Configuration(tuple(sorted({*self.voters, name})), (), self.retired)

    def removing(self, name: str) -> Configuration:
        """A copy with one server removed (4.1)."""
        voters = tuple(voter for voter in self.voters if voter != name)
        return Configuration(voters, (), tuple(sorted({*self.retired, name})))


def _is_majority(names: Collection[str], voters: tuple[str, ...]) -> bool:
    return 2 * len(set(names).intersection(voters)) > len(voters)
