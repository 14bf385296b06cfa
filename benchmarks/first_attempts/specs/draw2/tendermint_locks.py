"""One height of Tendermint (Buchman, Kwon and Milosevic, 2018).

`validators` are the correct ones. Another `byzantine` validators vote for everything,
and the proposer may show any block to anyone. Gossip keeps each vote available for ever.
A nil vote is modelled as silence. The flaw is the "amnesia" fork.
"""

from collections import defaultdict
from dataclasses import dataclass
from enum import StrEnum
from typing import NamedTuple, Optional

from quorate.language import (
    Node, Nodes, Spec, choose, deliver, each, flaw, invariant, parameter, require, timeout, within, witness,
)

BLOCKS = ("A", "B")


class Step(StrEnum):
    PROPOSE = "propose"
    PREVOTE = "prevote"
    PRECOMMIT = "precommit"


class Vote(NamedTuple):
    kind: Step
    round: int
    block: str
    signer: Node


@dataclass
class Validator:
    round: int = 0
    step: Step = Step.PROPOSE
    locked: Optional[tuple[int, str]] = None


class Tendermint(Spec):
    validators: Nodes
    byzantine: int = parameter(1)
    max_round: int = parameter(1)
    amnesia: bool = flaw("a validator forgets its lock when it enters a new round")

    local: dict[Node, Validator] = each(Validator())
    gossip: set[Vote] = set()
    decided: set[tuple[int, str]] = set()

    def certificates(self, kind: Step) -> set[tuple[int, str]]:
        """The (round, block) pairs with more than two thirds of the votes."""
        signers = defaultdict(set)
        for vote in self.gossip:
            if vote.kind == kind:
                signers[vote.round, vote.block].add(vote.signer)
        total = len(self.validators) + self.byzantine
        return {key for key, who in signers.items() if len(who) + self.byzantine > 2 * total / 3}

    def acceptable(self, me: Validator, block: str) -> bool:
        if me.locked is None:
            return True
        since, locked_block = me.locked
        return block == locked_block or any(
            b == block and since <= r < me.round for r, b in self.certificates(Step.PREVOTE)
        )

    def cast(self, v: Node, kind: Step, block: str) -> None:
        self.local[v].step = kind
        self.gossip.add(Vote(kind, self.local[v].round, block, signer=v))

    @deliver
    def on_proposal(self, v: Node) -> None:
        me = self.local[v]
        require(me.step == Step.PROPOSE)
        block = choose(BLOCKS)
        require(self.acceptable(me, block))
        self.cast(v, Step.PREVOTE, block)

    @deliver
    def on_polka(self, v: Node, block: str) -> None:
        require(block in BLOCKS)
        me = self.local[v]
        require(me.step in {Step.PROPOSE, Step.PREVOTE})
        require((me.round, block) in self.certificates(Step.PREVOTE))
        me.locked = me.round, block
        self.cast(v, Step.PRECOMMIT, block)

    @deliver
    def on_commit(self) -> None:
        fresh = self.certificates(Step.PRECOMMIT) - self.decided
        require(len(fresh) != 0)
        self.decided.add(choose(fresh))

    @timeout
    def next_round(self, v: Node) -> None:
        me = self.local[v]
        within(me.round < self.max_round, "more rounds")
        self.local[v] = Validator(me.round + 1, locked=None if self.amnesia else me.locked)

    @invariant
    def agreement(self) -> bool:
        """At most one block is decided."""
        return len({block for _, block in self.decided}) <= 1

    @witness
    def decided_late(self) -> bool:
        return any(r > 0 for r, _ in self.decided)
