"""The volatile state of a candidate or leader."""

from __future__ import annotations

from collections.abc import Iterator
from collections.abc import Set as AbstractSet
from dataclasses import dataclass, field

from quorate.runtime.contract import switch_to_flawed

from ..paxos.messages import Ballot
from .ledger import PaxosLedger
from .messages import Noop, Promise, Value, Vote
from .options import MultiPaxosFlaw

_WIDEST_GAP = 4096  # slots; one wrong number in a message must not take all time and memory


@dataclass
class LeaderState:
    """One ballot of a replica, from its prepare requests to the next leader.

    Invariants: 1. Until it leads there are no proposals. 2. `proposals` are the slots in which it
    has asked for votes and knows of no choice; `acks` has the same slots. 3. Every slot from
    `next_slot` on is free, or in `distant`.
    """

    ballot: Ballot
    first: int
    """Its prepare requests are for all slots from here on."""
    promised_by: set[str] = field(default_factory=set)
    reported: dict[int, Vote] = field(default_factory=dict)
    """By slot: of the votes that the promises report, the one of the highest ballot."""
    checkpoint: int = 0
    """The highest checkpoint in any promise. Slots up to it are chosen, and not reported."""
    leads: bool = False
    proposals: dict[int, Value] = field(default_factory=dict)
    acks: dict[int, set[str]] = field(default_factory=dict)
    next_slot: int = 1
    distant: dict[int, Value] = field(default_factory=dict)
    """Reported values beyond a gap too wide to fill. Each is proposed when its slot is next."""

    def count(self, sender: str, promise: Promise) -> None:
        """Take in a promise; one that is there already changes nothing."""
        self.promised_by.add(sender)
        for slot, vote in promise.votes:
            known = self.reported.get(slot)
            if known is None or vote.ballot > known.ballot:
                self.reported[slot] = vote
        self.checkpoint = max(self.checkpoint, promise.checkpoint)

    def inherited(
        self, ledger: PaxosLedger, flaws: AbstractSet[MultiPaxosFlaw]
    ) -> dict[int, Value]:
        """A new leader's first proposals, in slot order. Sets `next_slot` past them.

        Section 3: the reported values, and no-ops in the gaps between them.
        """
        switch_to_flawed(self, flaws)
        floor = max(ledger.prefix, self.checkpoint)
        top = floor
        for slot in sorted({*self.reported, *ledger.chosen}):
            if slot <= top + _WIDEST_GAP:
                top = max(top, slot)
        self.distant = {slot: one.value for slot, one in self.reported.items() if slot > top}
        self.next_slot = top + 1
        slots = [slot for slot in range(floor + 1, top + 1) if slot not in ledger.chosen]
        return self._no_ops(slots) | self._reproposals(slots)

    def _reproposals(self, slots: list[int]) -> dict[int, Value]:
        """P2c in every slot: a reported value may already be chosen."""
        return {slot: self.reported[slot].value for slot in slots if slot in self.reported}

    def _no_ops(self, slots: list[int]) -> dict[int, Value]:
        """Fill the gaps, which would block the execution of all later slots."""
        return dict.fromkeys(slots, Noop())

    def chosen_ahead(self, ledger: PaxosLedger) -> Iterator[Value]:
        """Chosen values that wait for earlier slots before they can be executed."""
        for slot in range(ledger.executed + 1, min(self.next_slot, ledger.prefix + _WIDEST_GAP)):
            if slot in ledger.chosen:
                yield ledger.chosen[slot]

    def settle(self, slot: int) -> None:
        """Stop tracking a slot that is chosen."""
        self.proposals.pop(slot, None)
        self.acks.pop(slot, None)
        self.next_slot = max(self.next_slot, slot + 1)
