"""Finds what no instance uses: guards, branches, parameters and combinations of options."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from quorate.language.declare.processes import ALL_ENDED
from quorate.language.inspection import CoverPoint, Site
from quorate.language.ir.nodes import SourceSpan
from quorate.support.files import from_here
from quorate.support.limits import Limit

from .claims import ClaimStrengthReview
from .inputs import ReviewedParameter
from .options import gaps
from .result import FindingKind, ReviewFinding
from .reviewer import InstanceReviewer
from .session import ReviewScheduler

_COMBINATIONS = "combinations of options"
_COVERAGE = "guards and branches"
_TRIES = 6
"""Settings with which a combination is tried, before it counts as ruled out by the spec."""


@dataclass
class UnusedSpecPartFinder:
    """The findings about all instances together.

    `claims` has the instances, the smallest first. Nothing is found unless all their checks end.
    """

    session: ReviewScheduler
    claims: Sequence[ClaimStrengthReview]
    findings: list[ReviewFinding] = field(default_factory=list)
    _undone: list[str] = field(default_factory=lambda: [_COMBINATIONS, _COVERAGE])
    _judged: set[str] = field(default_factory=set)  # parameters
    _with_same_counts: list[str] = field(default_factory=list)

    @property
    def _own(self) -> dict[str, ReviewedParameter]:
        options = self.session.subject.options
        return {one.name: one for one in options if not (one.bases or one.assumed)}

    def unfinished(self) -> list[str]:
        """The questions that are open."""
        left = [name for name in self._own if name not in self._judged]
        return [*self._undone, *([f"the effect of {', '.join(left)}"] if left else [])]

    def undecidable(self) -> list[str]:
        """The further questions, which more time would not answer."""
        why = "a neighbouring value changes no count, but may change a claim"
        return [f"the effect of {name}: {why}" for name in self._with_same_counts]

    def combinations(self) -> Iterator[None]:
        """Find the options that no instance combines, although the spec allows it."""
        subject = self.session.subject
        partners: dict[str, list[str]] = {}
        for gap in gaps(subject.options, subject.settings):
            yield
            if any(map(subject.allows, gap.tries[:_TRIES])):
                first, *others = map(str, gap.features)
                partners.setdefault(first, []).extend(others)
        for name, others in partners.items():
            text = f"is never with {', '.join(others)}" if others else "is in no instance"
            self.findings.append(ReviewFinding(FindingKind.COMBINATION, name, text))
        self._undone.remove(_COMBINATIONS)

    def coverage(self) -> Iterator[None]:
        """Find the actions, branches and guards that are idle in all instances."""
        sites: dict[Site, list[str]] = {}  # with the instances that have them
        seen: set[Site] = set()
        for one in self.claims:
            yield from one.check()
            if not one.base.complete:
                return
            found = self.session.ask(InstanceReviewer.coverage, one.case, frozenset(seen))
            if found is None:
                return
            for site in found[0]:
                sites.setdefault(site, []).append(one.case.name)
            seen |= found[1]
            yield
        self.findings += self._idle_actions()
        for span, event in sorted(sites.keys() - seen, key=_in_order):
            kind = FindingKind.GUARD if event is CoverPoint.REFUSES else FindingKind.BRANCH
            place = self.session.subject.site_of(span)
            if not self.session.subject.is_explained(place, event.mutation):
                # Where parameters decide a condition, the compiler leaves no site to watch.
                some = tuple(sites[span, event])
                told = f"{event.value} where the parameters leave it open"
                about = (event.value, ()) if len(some) == len(self.claims) else (told, some)
                self.findings.append(ReviewFinding(kind, f"`{place.text}`", *about, *_place(span)))
        self._undone.remove(_COVERAGE)

    def _idle_actions(self) -> Iterator[ReviewFinding]:
        subject = self.session.subject
        taken = Counter[str]()
        places: dict[str, SourceSpan | None] = {}
        for one in self.claims:
            taken.update(one.base.taken)
            places |= one.base.places
        for name in (name for name in taken if not taken[name] and name != ALL_ENDED):
            span = places[name]
            if span and span.file not in subject.environment | subject.inherited:
                yield ReviewFinding(FindingKind.BRANCH, name, "is never taken", (), *_place(span))

    def parameters(self) -> Iterator[None]:
        """Find the parameters whose neighbouring values change no instance."""
        todo = self._own
        tried: set[str] = set()
        for one in self.claims:
            for option in list(todo.values()):
                yield from one.check()
                for effect in self._effects(one, option):
                    yield
                    tried.add(option.name)
                    if effect is not False:
                        del todo[option.name]
                        if effect is Limit.METHOD:
                            self._with_same_counts.append(option.name)
                        if effect is not None:
                            self._judged.add(option.name)
                        break
        for name, option in todo.items():
            self._judged.add(name)
            if name in tried:
                other = "another value" if option.values else "one more or one less"
                text = f"changes no state, count or claim with {other}"
                self.findings.append(ReviewFinding(FindingKind.PARAMETER, name, text))

    def _effects(
        self, claims: ClaimStrengthReview, option: ReviewedParameter
    ) -> Iterator[bool | Limit | None]:
        """Try each value that the spec allows, for its effect. None is no answer."""
        case = claims.case
        for value in option.neighbours(case.parameters[option.name]):
            parameters = {**case.parameters, option.name: value}
            if not self.session.subject.allows(parameters):
                continue
            effect = None
            if claims.base.complete:
                effort = self.session.effort(claims.base.states + 2)
                effect = self.session.ask(InstanceReviewer.differs, case, parameters, effort)
            yield effect


def _place(span: SourceSpan) -> tuple[str, int]:
    return from_here(span.file), span.line


def _in_order(site: Site) -> tuple[str, int, int, str]:
    span, event = site
    return span.file, span.line, span.column, event.name
