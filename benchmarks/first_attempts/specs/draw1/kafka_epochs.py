"""Kafka partition replication, with the truncation rules of KIP-101 and KIP-279.

A fetch is one step. The follower's offset reaches the leader only with its next
fetch, so the follower's high watermark lags behind the leader's.
"""

from typing import NamedTuple

from quorate.language import (
    Node, Nodes, Spec, action, crash, each, flaw, invariant,
    parameter, request, require, timeout, within, witness,
)


class Record(NamedTuple):
    epoch: int
    payload: int


def end_of_epoch(log: list[Record], epoch: int) -> int:
    """The offset of the first record of any later epoch."""
    return next((i for i, r in enumerate(log) if r.epoch > epoch), len(log))


class Partition(Spec):
    brokers: Nodes
    max_records: int = parameter(2)
    max_epoch: int = parameter(2)
    truncate_to_hw: bool = flaw("a follower truncates to its own high watermark")

    leader: Node | None = None
    epoch: int = 0
    lagging: set[Node] = set()
    following: set[Node] = set()
    log: dict[Node, list[Record]] = each([])
    hw: dict[Node, int] = each(0)
    fetched: dict[Node, int] = each(0)
    produced: int = 0
    acked: set[tuple[int, Record]] = set()

    @property
    def isr(self) -> set[Node]:
        return set(self.brokers) - self.lagging

    def advance_hw(self) -> None:
        log = self.log[self.leader]
        low = min((self.fetched[b] for b in self.isr if b != self.leader), default=len(log))
        if low > self.hw[self.leader]:
            self.hw[self.leader] = low
            self.acked.update(enumerate(log[:low]))

    @timeout
    def elect(self, broker: Node) -> None:
        require(broker in self.isr and broker != self.leader)
        within(self.epoch < self.max_epoch, "more elections")
        self.epoch += 1
        self.leader = broker
        self.following.clear()
        self.fetched = dict.fromkeys(self.brokers, 0)

    @request
    def produce(self) -> None:
        require(self.leader is not None)
        within(self.produced < self.max_records, "more records")
        self.produced += 1
        self.log[self.leader].append(Record(self.epoch, self.produced))
        self.advance_hw()

    @action
    def become_follower(self, broker: Node) -> None:
        require(self.leader not in (None, broker))
        require(broker not in self.following)
        mine, theirs = self.log[broker], self.log[self.leader]
        if self.truncate_to_hw:
            del mine[self.hw[broker]:]
        else:
            while mine:
                asked = mine[-1].epoch
                known = max((r.epoch for r in theirs if r.epoch <= asked), default=0)
                del mine[min(end_of_epoch(theirs, known), end_of_epoch(mine, known)):]
                if known == asked:
                    break
        self.hw[broker] = min(self.hw[broker], len(mine))
        self.following.add(broker)

    @action
    def fetch(self, broker: Node) -> None:
        require(broker in self.following)
        offset = len(self.log[broker])
        self.log[broker] += self.log[self.leader][offset:offset + 1]
        self.hw[broker] = min(self.hw[self.leader], len(self.log[broker]))
        self.fetched[broker] = offset
        if offset == len(self.log[self.leader]):
            self.lagging.discard(broker)
        self.advance_hw()

    @timeout
    def shrink_isr(self, broker: Node) -> None:
        require(self.leader is not None and broker in self.isr - {self.leader})
        self.lagging.add(broker)
        self.advance_hw()

    @crash
    def bounce(self, broker: Node) -> None:
        require(broker in self.following)
        self.following.remove(broker)

    @invariant
    def acked_survives(self) -> bool:
        """The leader has every acknowledged record, at its offset."""
        if self.leader is None:
            return True
        return self.acked <= set(enumerate(self.log[self.leader]))

    @witness
    def acked_in_two_epochs(self) -> bool:
        return len({record.epoch for _, record in self.acked}) > 1
