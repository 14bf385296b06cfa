"""Searches the versions of a package for those that have a bug."""

from __future__ import annotations

import itertools
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace

from quorate.support.omissions import Omission, OmissionKind
from quorate.support.plurals import counted
from quorate.support.results import Status, VerdictEnum
from quorate.traces.trace import Outcome


class BisectVerdict(VerdictEnum):
    """The answer to the question whether some version reproduces the trace."""

    REPRODUCED = "reproduced", Status.HOLDS
    NOT_REPRODUCED = "not_reproduced", Status.VIOLATED
    INCONCLUSIVE = "inconclusive", Status.INCONCLUSIVE


@dataclass(frozen=True)
class BisectStepResult:
    """The result for one version. `bad` is True if it has the trace's mistake, None if unknown."""

    bad: bool | None
    outcome: Outcome
    reason: str
    omissions: tuple[Omission, ...] = ()


def _undecided(version: str) -> BisectStepResult:
    return BisectStepResult(None, Outcome.INCONCLUSIVE, "")


@dataclass
class VersionBisection:
    """A binary search over versions, oldest first, that remembers each result."""

    versions: tuple[str, ...] = ()
    attempt: Callable[[str], BisectStepResult] = field(default=_undecided, repr=False)
    tried: dict[int, BisectStepResult] = field(default_factory=dict)

    def bad(self, index: int) -> bool:
        """Return True if the version reproduces the trace."""
        if index not in self.tried:
            self.tried[index] = self.attempt(self.versions[index])
        return self.tried[index].bad is True

    def any_bad(self, low: int, high: int) -> int | None:
        """A bad version from `low` to `high`: the newest, or else one found by halving."""
        return next((index for index in _halving(low, high) if self.bad(index)), None)

    def border(self, low: int, high: int) -> int:
        """Find the first version after `low` that behaves like `high`; `low` itself does not."""
        wanted = self.bad(high)
        while high - low > 1:
            middle = (low + high) // 2
            if self.bad(middle) is wanted:
                high = middle
            else:
                low = middle
        return high

    def first_bad(self, low: int, bad: int) -> int:
        """Find the start of the range of bad versions that contains `bad`."""
        return low if self.bad(low) else self.border(low, bad)

    def first_good(self, bad: int, high: int) -> int | None:
        """Find the first good version after `bad`, if any."""
        if self.bad(high):
            return None
        for index in range(self.border(bad, high), high + 1):
            if not self.bad(index) and self.tried[index].bad is False:
                return index
        return None

    @property
    def monotonic(self) -> bool:
        """True if the bad versions tried so far form one contiguous range."""
        told = [self.tried[index].bad for index in sorted(self.tried)]
        known = [bad for bad in told if bad is not None]
        return sum(bad and not before for before, bad in itertools.pairwise([False, *known])) <= 1

    def omissions(self) -> Iterator[Omission]:
        """The limits and doubts. A version without a result matters unless good ones enclose it."""
        known = [
            (index, step.bad) for index, step in sorted(self.tried.items()) if step.bad is not None
        ]
        for index, step in sorted(self.tried.items()):
            yield from step.omissions
            if step.bad is None:
                near = [bad for at, bad in known if at < index][-1:]
                near += [bad for at, bad in known if at > index][:1]
                matters = any(near) or not any(bad for _, bad in known)
                yield replace(
                    OmissionKind.UNJUDGED_VERSION.of(self.versions[index]), is_doubt=matters
                )
        if not self.monotonic:
            yield OmissionKind.ALTERNATING_VERSIONS.of(detail="other ranges may be affected too")
        if skipped := len(self.versions) - len(self.tried):
            yield OmissionKind.UNTRIED_VERSION.of(counted(skipped, "version"))


def _halving(low: int, high: int) -> Iterator[int]:
    """Yield `high`, then the rest of the range in bisection order."""
    yield high
    waiting = [(low, high)]
    for first, behind in waiting:  # It grows on the way.
        if first < behind:
            middle = (first + behind) // 2
            yield middle
            waiting += [(middle + 1, behind), (first, middle)]
