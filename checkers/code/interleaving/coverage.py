"""States how far the orders of the threads were all tried."""

from __future__ import annotations

from dataclasses import dataclass

from quorate.support.plurals import counted


@dataclass(frozen=True)
class ThreadCoverage:
    """Every order with up to `preemptions` has run; with `is_exhausted`, there is no other.

    `sampled` names what else has decided the runs, and was not enumerated. Threads have changed at
    the lines of the program and its `libraries`, and not at those of the `unsearched` libraries.
    """

    preemptions: int
    is_exhausted: bool
    lines: bool
    sampled: tuple[str, ...]
    libraries: tuple[str, ...] = ()
    unsearched: tuple[str, ...] = ()
    shares_process: bool = False
    """True if some of the runs have started from what earlier ones had left in memory."""

    @property
    def is_complete(self) -> bool:
        """True if no choice within that bound was left out, except in Python's own library."""
        return self.lines and not (self.sampled or self.unsearched)

    def __str__(self) -> str:
        bound = f"up to {counted(self.preemptions, 'preemption')}"
        bound = bound if self.preemptions else "no preemption"
        bound = "any number of preemptions" if self.is_exhausted else bound
        claim = f"every order of the threads with {bound} was tried"
        if self.is_complete:
            claim = f"the search is complete for {bound}"
        left_out = ["between all lines (--lines)"]
        if self.lines:
            files = " and of ".join(("your own files", *self.libraries))
            claim += f", between any two lines of {files}"
            left_out = ["within a line or in Python's library"]
        if self.unsearched:
            left_out.append(f"inside {', '.join(map(self._rest_of, self.unsearched))} (--library)")
        rest = f"; {' and '.join(self.sampled)} were only sampled" if self.sampled else ""
        if self.shares_process:
            rest += "; runs shared a process, so state that outlives a run may hide a race"
        return f"{claim}, but not {', nor '.join(left_out)}{rest}"

    def _rest_of(self, package: str) -> str:
        is_partly_named = any(name.startswith(f"{package}.") for name in self.libraries)
        return f"the rest of {package}" if is_partly_named else package
