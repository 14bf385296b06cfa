"""Finds claims of progress that hold only because a fault is assumed to strike in the end."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from quorate.language.base.kinds import Kind

from .claims import ClaimStrengthReview
from .result import FindingKind, ReviewFinding
from .reviewer import InstanceReviewer
from .session import ReviewScheduler

_NOUNS = {
    Kind.CRASH: "a crash",
    Kind.DROP: "a loss",
    Kind.DUPLICATE: "a duplication",
    Kind.PARTITION: "a partition",
}


@dataclass
class FairFaultFinder:
    """Checks claims again without the fairness of faults. `claims` has the instances."""

    session: ReviewScheduler
    claims: Sequence[ClaimStrengthReview]
    _needed: dict[tuple[str, str], list[str]] = field(default_factory=dict)  # claim, faults
    _judged: set[tuple[str, str]] = field(default_factory=set)  # claim, instance

    def run(self) -> Iterator[None]:
        """Judge each claim that assumes such a fairness. Yields between steps."""
        for one in self.claims:
            yield from one.check()
            for name, faults in one.base.fair_faults.items():
                asked = name, tuple(faults), self.session.effort()
                needed = self.session.ask(InstanceReviewer.needed_faults, one.case, *asked)
                if needed is not None:
                    self._judged.add((name, one.case.name))
                if needed:
                    nouns = " or ".join(dict.fromkeys(_NOUNS[faults[step]] for step in needed))
                    told = f"{nouns}: {', '.join(needed)}"
                    self._needed.setdefault((name, told), []).append(one.case.name)
                yield

    def findings(self) -> Iterator[ReviewFinding]:
        """A finding for each claim and the faults that it needs."""
        for (name, faults), instances in self._needed.items():
            place = self.session.subject.places.get(name, ("", 0))
            text = f"rests on the fairness of {faults}"
            yield ReviewFinding(FindingKind.FAIR_FAULT, name, text, tuple(instances), *place)

    def unfinished(self) -> Iterator[str]:
        """The questions that are open."""
        for one in self.claims:
            for name, faults in one.base.fair_faults.items():
                if (name, one.case.name) not in self._judged:
                    yield f"{name} in {one.case.name} without the fairness of {', '.join(faults)}"
