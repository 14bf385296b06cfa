"""A step is all that a thread does between two choices of the scheduler."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import NamedTuple

ThreadPath = tuple[int, ...]
"""Names a thread alike in every run: `(1, 0)` is the first child of the main thread's second."""
FINALIZER = "it has a finalizer, which runs in whichever thread drops an object last"


class Irreducible(Exception):
    """The steps of a program cannot be told independent. The message gives the reason."""


class Identity(NamedTuple):
    """An object or a key. A run numbers them as it meets them.

    Two runs agree on the numbers that they gave before they parted. Of later ones, only this is
    known: two with a different `kind` are different, unless one of them has none.
    """

    number: int
    kind: str = ""


WHOLE = Identity(-1)
"""The part of an object that overlaps all its other parts."""
Location = tuple[Identity, Identity]
"""An object, and a part of it."""


@dataclass
class Step:
    """The accesses of a step.

    1. A step that `is_opaque` may have done anything, and depends on every other.
    2. A gate is something that threads wait for, such as a lock or the end of a thread. The step
       can only begin while those that it `awaits` are open. It opens or closes those that it
       `toggles`. Gates are also among its reads and writes.
    3. The run had given `numbered` identities when the step began.
    """

    thread: ThreadPath
    numbered: int = 0
    reads: set[Location] = field(default_factory=set)
    writes: set[Location] = field(default_factory=set)
    is_opaque: bool = False
    awaits: set[Identity] = field(default_factory=set)
    toggles: set[Identity] = field(default_factory=set)
    started: list[ThreadPath] = field(default_factory=list)

    def may_depend_on(self, other: Step) -> bool:
        """Compare with a step of another run, which was like this step's run until it began."""
        return (
            self.is_opaque
            or other.is_opaque
            or self._may_overlap(self.writes, other.reads | other.writes)
            or self._may_overlap(other.writes, self.reads)
        )

    def _may_overlap(self, written: Iterable[Location], used: Iterable[Location]) -> bool:
        return any(
            WHOLE in (part, other_part) or self._may_be_same(part, other_part)
            for owner, part in written
            for other_owner, other_part in used
            if self._may_be_same(owner, other_owner)
        )

    def _may_be_same(self, first: Identity, second: Identity) -> bool:
        if first.number < self.numbered or second.number < self.numbered:
            return first.number == second.number
        return first.kind == second.kind or not (first.kind and second.kind)
