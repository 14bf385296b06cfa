"""States how far the orders of the threads were all tried."""

from __future__ import annotations

from dataclasses import dataclass

from ....support.plurals import counted


@dataclass(frozen=True)
class ThreadCoverage:
    """Every order with up to `preemptions` has run; with `is_exhausted`, there is no other.

    `sampled` names what else has decided the runs, and was not enumerated.
    """

    preemptions: int
    is_exhausted: bool
    lines: bool
    sampled: tuple[str, ...]

    @property
    def is_complete(self) -> bool:
        """True if no choice within that bound was left out."""
        return self.lines and not self.sampled

    def __str__(self) -> str:
        bound = f"up to {counted(self.preemptions, 'preemption')}"
        bound = bound if self.preemptions else "no preemption"
        bound = "any number of preemptions" if self.is_exhausted else bound
        if self.is_complete:
            return f"the search is complete for {bound}, between any two lines"
        where = "between any two lines" if self.lines else "but not between all lines (--lines)"
        rest = f"; {' and '.join(self.sampled)} were only sampled" if self.sampled else ""
        return f"every order of the threads with {bound} was tried, {where}{rest}"
