"""Resharding in Amazon Kinesis, with the client library's lease table.

A split or a merge closes its parents. Records of a key stay in order only if
consumers finish the parents before they start on a child.
"""

from dataclasses import dataclass, field
from typing import Final, TypedDict

from quorate.language import (
    Node, Nodes, Spec, action, crash, each, flaw, invariant, parameter,
    request, require, within, witness,
)

HASH_SPACE: Final = 2


@dataclass
class Shard:
    lo: int
    hi: int
    parents: tuple[int, ...] = ()
    records: list[tuple[int, int]] = field(default_factory=list)
    closed: bool = False
    checkpoint: int = 0
    ended: bool = False

    def takes(self, key: int) -> bool:
        return not self.closed and key in range(self.lo, self.hi)


class Cursor(TypedDict):
    shard: int
    position: int


class Kinesis(Spec):
    workers: Nodes
    max_records: int = parameter(3)
    max_shards: int = parameter(4)
    skip_parents: bool = flaw("a worker starts on a child shard before its parents have ended")

    shards: list[Shard] = [Shard(0, HASH_SPACE)]
    cursor: dict[Node, Cursor | None] = each(None)
    produced: list[int] = [0] * HASH_SPACE
    processed: list[set[int]] = [set() for _ in range(HASH_SPACE)]

    @request
    def put_record(self, key: int) -> None:
        require(0 <= key < HASH_SPACE)
        within(sum(self.produced) < self.max_records, "more records")
        shard = next(s for s in self.shards if s.takes(key))
        shard.records.append((key, self.produced[key]))
        self.produced[key] += 1

    @request
    def split_shard(self, i: int) -> None:
        require(0 <= i < len(self.shards))
        parent = self.shards[i]
        require(not parent.closed and parent.hi - parent.lo > 1)
        within(len(self.shards) + 2 <= self.max_shards, "more splits")
        mid = (parent.lo + parent.hi) // 2
        parent.closed = True
        self.shards.extend([Shard(parent.lo, mid, (i,)), Shard(mid, parent.hi, (i,))])

    @request
    def merge_shards(self, i: int, j: int) -> None:
        require(0 <= i < len(self.shards) and 0 <= j < len(self.shards))
        left, right = self.shards[i], self.shards[j]
        require(left.hi == right.lo and not (left.closed or right.closed))
        within(len(self.shards) < self.max_shards, "more merges")
        left.closed = right.closed = True
        self.shards.append(Shard(left.lo, right.hi, parents=(i, j)))

    @action
    def take_lease(self, worker: Node, i: int) -> None:
        require(0 <= i < len(self.shards))
        shard = self.shards[i]
        require(self.cursor[worker] is None and not shard.ended)
        require(i not in [c["shard"] for c in self.cursor.values() if c])
        require(self.skip_parents or all(self.shards[p].ended for p in shard.parents))
        self.cursor[worker] = {"shard": i, "position": shard.checkpoint}

    @action
    def process_record(self, worker: Node) -> None:
        cursor = self.cursor[worker]
        require(cursor is not None)
        unread = self.shards[cursor["shard"]].records[cursor["position"]:]
        require(unread != [])
        key, number = unread[0]
        self.processed[key].add(number)
        cursor["position"] += 1

    @action
    def checkpoint(self, worker: Node) -> None:
        cursor = self.cursor[worker]
        require(cursor is not None)
        shard = self.shards[cursor["shard"]]
        shard.checkpoint = cursor["position"]
        if shard.closed and shard.checkpoint == len(shard.records):
            shard.ended = True
            self.cursor[worker] = None

    @crash
    def lose_worker(self, worker: Node) -> None:
        require(self.cursor[worker] is not None)
        self.cursor[worker] = None

    @invariant
    def in_order(self) -> bool:
        """No record is processed before an earlier one of the same key."""
        return all(i == n for seen in self.processed for i, n in enumerate(sorted(seen)))

    @witness
    def reads_merged_shard(self) -> bool:
        return any(len(s.parents) == 2 and s.checkpoint > 0 for s in self.shards)
