"""Spanner's TrueTime and commit wait (Corbett et al., OSDI 2012).

Without the wait, two writes to different groups can get timestamps against their
real-time order. Jepsen called this "causal reverse" in its report on CockroachDB.
"""

from dataclasses import dataclass, replace
from enum import Enum, auto
from itertools import permutations
from typing import NamedTuple, Optional

from quorate.language import (
    Node,
    Nodes,
    Spec,
    action,
    choose,
    each,
    flaw,
    invariant,
    parameter,
    request,
    require,
    step_property,
    timeout,
    within,
    witness,
)


class Group(Node): ...


class Txn(Node): ...


class Phase(Enum):
    NEW = auto()
    LOCKED = auto()
    STAMPED = auto()
    DONE = auto()


class Interval(NamedTuple):
    earliest: int
    latest: int


@dataclass(frozen=True)
class Record:
    phase: Phase = Phase.NEW
    group: Optional[Group] = None
    ts: Optional[int] = None
    follows: frozenset[Txn] = frozenset()


class Spanner(Spec):
    groups: Nodes[Group]
    txns: Nodes[Txn]
    epsilon: int = parameter(1)
    horizon: int = parameter(5)
    no_commit_wait: bool = flaw("a commit is reported before its timestamp is surely past")

    now: int = 0
    record: dict[Txn, Record] = each(Record())
    lock: dict[Group, Optional[Txn]] = each(None)
    high_water: dict[Group, int] = each(-1)

    def true_time(self) -> Interval:
        clock = self.now + choose(range(-self.epsilon, self.epsilon + 1))
        return Interval(clock - self.epsilon, clock + self.epsilon)

    def update(self, txn: Txn, **changes) -> None:
        self.record[txn] = replace(self.record[txn], **changes)

    def finished(self) -> frozenset[Txn]:
        return frozenset(t for t, r in self.record.items() if r.phase is Phase.DONE)

    @timeout
    def tick(self) -> None:
        within(self.now < self.horizon, "more time")
        self.now += 1

    @request
    def begin(self, txn: Txn, group: Group) -> None:
        require(self.record[txn].phase is Phase.NEW)
        require(self.lock[group] is None)
        self.lock[group] = txn
        self.update(txn, phase=Phase.LOCKED, group=group, follows=self.finished())

    @action
    def stamp(self, txn: Txn) -> None:
        rec = self.record[txn]
        require(rec.phase is Phase.LOCKED)
        ts = self.high_water[rec.group] = max(self.true_time().latest, self.high_water[rec.group] + 1)
        self.update(txn, phase=Phase.STAMPED, ts=ts)

    @action
    def reply(self, txn: Txn) -> None:
        rec = self.record[txn]
        require(rec.phase is Phase.STAMPED)
        earliest, _ = self.true_time()
        require(self.no_commit_wait or rec.ts < earliest)
        self.lock[rec.group] = None
        self.update(txn, phase=Phase.DONE)

    @invariant
    def externally_consistent(self) -> bool:
        """A transaction that starts after another has finished gets a later timestamp."""
        for a, b in permutations(self.finished(), 2):
            if a in self.record[b].follows and self.record[a].ts >= self.record[b].ts:
                return False
        return True

    @step_property
    def timestamps_grow(self, after) -> bool:
        return all(after.high_water[g] >= ts for g, ts in self.high_water.items())

    @witness
    def one_after_another(self) -> bool:
        return any(self.record[t].follows for t in self.finished())
