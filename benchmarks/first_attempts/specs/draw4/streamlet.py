"""Streamlet (Chan and Shi, 2020), with majorities and crash faults only.

A block is named by its chain: the tuple of the epochs from genesis to it.
The leader is anonymous, and may extend any notarized block. A voter learns
that the parent is notarized from the proposal, and otherwise by gossip.
"""

import itertools

import quorate.language as q

Chain = tuple[int, ...]
GENESIS: Chain = (0,)


def is_prefix(a: Chain, b: Chain) -> bool:
    return b[: len(a)] == a


def conflict(a: Chain, b: Chain) -> bool:
    return not is_prefix(a, b) and not is_prefix(b, a)


class Streamlet(q.Spec):
    """Propose, vote, and finalize the middle one of three consecutive blocks."""

    voters: q.Nodes
    epochs: int = q.parameter(5)
    any_three: bool = q.flaw("three adjacent blocks finalize, even with gaps between their epochs")

    epoch: int = 1
    proposal: Chain | None = None
    votes: set[q.Node] = set()
    notarized: set[Chain] = {GENESIS}
    longest_seen: dict[q.Node, int] = q.each(1)

    # Finality

    def finalizes(self, chain: Chain) -> bool:
        if len(chain) < 3:
            return False
        *_, a, b, c = chain
        return self.any_three or a + 2 == b + 1 == c

    def final_chains(self) -> set[Chain]:
        return {chain[:-1] for chain in self.notarized if self.finalizes(chain)}

    # Steps

    @q.action
    def propose(self):
        """The epoch's leader extends the longest chain that it knows."""
        q.require(self.proposal is None)
        parent = q.choose(self.notarized)
        q.require(len(parent) in self.longest_seen.values())
        self.proposal = parent + (self.epoch,)

    @q.deliver
    def vote(self, voter: q.Node):
        """Vote once, for a block that extends a longest notarized chain."""
        q.require(self.proposal is not None and voter not in self.votes)
        parent_length = len(self.proposal) - 1
        q.require(parent_length >= self.longest_seen[voter])
        self.longest_seen[voter] = parent_length
        self.votes |= {voter}
        if len(self.votes) > len(self.voters) / 2:
            self.notarized.add(self.proposal)

    @q.deliver
    def gossip(self, voter: q.Node):
        """Delayed votes arrive, and show a longer notarized chain."""
        q.require(self.longest_seen[voter] < max(map(len, self.notarized)))
        self.longest_seen[voter] += 1

    @q.timeout
    def next_epoch(self):
        q.within(self.epoch < self.epochs, "more epochs")
        self.epoch += 1
        self.proposal, self.votes = None, set()

    # Properties

    @q.invariant
    def consistent(self):
        """Of two final chains, one is a prefix of the other."""
        pairs = itertools.combinations(self.final_chains(), 2)
        return not any(conflict(a, b) for a, b in pairs)

    @q.invariant
    def one_block_per_epoch(self):
        return len({chain[-1] for chain in self.notarized}) == len(self.notarized)

    @q.step_property
    def final_stays_final(self, after):
        return self.final_chains() <= after.final_chains()

    @q.witness
    def fork_is_resolved(self):
        return any(
            conflict(a, b)
            for a, b in itertools.product(self.final_chains(), self.notarized)
        )
