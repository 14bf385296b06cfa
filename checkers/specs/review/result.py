"""The result of a review, as plain data."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, replace
from enum import StrEnum

from quorate.support.limits import cause_of
from quorate.support.omissions import INTERRUPTION, Cause, Omission, OmissionKind, as_limits
from quorate.support.plurals import counted
from quorate.support.results import Status


class ClaimStrength(StrEnum):
    """The worth of one claim in one instance."""

    TESTED = "tested"
    """A flaw or a mutant violates it within these bounds."""
    EMPTY = "empty"
    ACCEPTED = "accepted"
    """It is empty, and the manifest gives a reason to list it."""
    UNDECIDED = "undecided"
    VIOLATED = "violated"
    """The spec itself violates it."""


class FindingKind(StrEnum):
    """The kinds of findings, the most urgent first.

    The first six give the exit status 1, and the others are advice. The values are the `kind` in
    JSON.

    - VIOLATED: the instance itself does not hold.
    - LARGER: the claim is violated with a higher bound or more nodes.
    - FAULT: the claim is violated with a fault that no instance switches on.
    - TYPES: the claim is true of all values that its variables can have.
    - PREMISE: the claim's premise, such as the left side of `=>`, is never true, or no run
      satisfies its assumptions.
    - UNTESTED: no flaw and no mutant violates the claim.
    """

    VIOLATED = "violated"
    LARGER = "larger"
    FAULT = "fault"
    TYPES = "types"
    PREMISE = "premise"
    UNTESTED = "untested"
    FAIR_FAULT = "fair_fault"
    HARMLESS_FLAW = "harmless_flaw"
    BLIND = "blind"
    COMBINATION = "combination"
    BRANCH = "branch"
    GUARD = "guard"
    PARAMETER = "parameter"
    ACCEPTED = "accepted"

    @property
    def is_violation(self) -> bool:
        """True if the finding is a violated claim, in an instance or just beyond it."""
        return self in (FindingKind.VIOLATED, FindingKind.LARGER, FindingKind.FAULT)

    @property
    def is_empty(self) -> bool:
        """True if the finding is an empty claim."""
        return self in (FindingKind.TYPES, FindingKind.PREMISE, FindingKind.UNTESTED)

    @property
    def heading(self) -> str:
        """The heading of such findings."""
        return _TOLD[self][0]

    @property
    def advice(self) -> str:
        """The thing to do about them."""
        return _TOLD[self][1]


_MEND_OR_EXCLUDE = (
    "Repair the design. If it is not meant for these values, rule them out with `@assume`, or give "
    "the reason under `[[limits]]` in the manifest."
)
_TOLD = {
    FindingKind.VIOLATED: ("Instances that do not hold", "Run `quorate check` on them first."),
    FindingKind.LARGER: (
        "Claims that are violated in a larger instance",
        _MEND_OR_EXCLUDE,
    ),
    FindingKind.FAULT: (
        "Claims that are violated with a fault that no instance switches on",
        _MEND_OR_EXCLUDE,
    ),
    FindingKind.TYPES: (
        "Empty claims: they follow from the types",
        "Claim something that a wrong protocol could break, or use larger bounds.",
    ),
    FindingKind.PREMISE: (
        "Empty claims: their premise is never true",
        "Find out what keeps the premise false: a mistake in the spec, or bounds that are too low.",
    ),
    FindingKind.UNTESTED: (
        "Empty claims: no flaw and no mutant violates them",
        "List the claim in a larger instance, make it stronger, or add a flaw that breaks it.",
    ),
    FindingKind.FAIR_FAULT: (
        "Liveness that needs a fault",
        "A fault may never strike. Take it out of the fairness, and repair what then fails.",
    ),
    FindingKind.HARMLESS_FLAW: (
        "Flaws that break nothing",
        "Raise that bound or the number of nodes until the flaw shows, or add the claim it breaks.",
    ),
    FindingKind.BLIND: (
        "Claims that hold with their known flaws switched on",
        "Do not rely on these instances for them. Add one with the same options and larger bounds.",
    ),
    FindingKind.COMBINATION: (
        "Options that no instance combines",
        "Add an instance with these values, or rule them out with `@assume`.",
    ),
    FindingKind.BRANCH: (
        "Branches never taken",
        "Add an instance that takes them, or delete them.",
    ),
    FindingKind.GUARD: (
        "Guards never false",
        "Add an instance that needs them, or make them assertions.",
    ),
    FindingKind.PARAMETER: (
        "Parameters without effect",
        "Delete them, or add an instance in which they matter. A capacity that suffices may stay.",
    ),
    FindingKind.ACCEPTED: ("Empty claims that the manifest accepts", "Do not rely on them there."),
}
_MEND_OR_ASSUME = "Repair the design. If it is not meant for these values, add an `ASSUME`."
_ADVICE_FOR_MODULES = {
    FindingKind.LARGER: _MEND_OR_ASSUME,
    FindingKind.FAULT: _MEND_OR_ASSUME,
    FindingKind.UNTESTED: "List the claim in a larger instance, or make it stronger.",
    FindingKind.COMBINATION: "Add an instance with these values, or rule them out with `ASSUME`.",
}


@dataclass(frozen=True)
class ReviewFinding:
    """One thing to act on. `text` is a sentence about `subject`, true in all of `instances`.

    A violation beyond them has the `change` of their parameters, and the `command` that shows it.
    If random runs have found it, `run` has the steps that are left after shrinking.
    """

    kind: FindingKind
    subject: str
    text: str
    instances: tuple[str, ...] = ()
    file: str = ""
    line: int = 0
    change: str = ""
    command: str = ""
    run: tuple[str, ...] = ()

    @property
    def sentence(self) -> str:
        """The finding in words, without its place."""
        where = f" (in {', '.join(self.instances)})" if self.instances else ""
        return f"{self.subject} {self.text}{where}"


@dataclass(frozen=True)
class ClaimStrengthRating:
    """A claim in an instance. `why` names what violates it, or says why nothing is known to."""

    claim: str
    instance: str
    worth: ClaimStrength
    why: str


class NearbyAnswer(StrEnum):
    """The result of a check just beyond an instance."""

    HOLDS = "holds"
    VIOLATED = "violated"
    NOT_CHECKED = "not checked"


@dataclass(frozen=True)
class NearbyCheck:
    """Some claims in an instance with a `change` of its parameters, or with any if that is empty.

    `why` is the reason if they are not checked.
    """

    instance: str
    change: str
    answer: NearbyAnswer
    claims: tuple[str, ...]
    why: str = ""


@dataclass(frozen=True)
class RandomRunsCheck:
    """Random runs that violated none of `claims`, in an instance with a `change` of its sizes.

    `why` says what they left out or, if there are no `steps`, why none were taken.
    """

    instance: str
    change: str = ""
    steps: int = 0
    claims: tuple[str, ...] = ()
    why: str = ""


@dataclass(frozen=True)
class ReviewResult:
    """All that a review has found.

    1. `findings` are in the order of their kinds, and rest on counterexamples or complete searches.
    2. `ratings` has each claim of each instance in `instances`.
    3. `unfinished` says what there was no time for, or what could not be done.
    4. `nearby` has the checks in larger instances, and with faults that no instance switches on.
    5. `random_runs` has the searches at far larger sizes that found nothing.
    6. `undecidable` has the entries of `unfinished` that more time would not settle.
    7. `has_no_step` is true if no instance can take a step.
    """

    model: str
    instances: tuple[str, ...] = ()
    findings: tuple[ReviewFinding, ...] = ()
    ratings: tuple[ClaimStrengthRating, ...] = ()
    unfinished: tuple[str, ...] = ()
    seconds: float = 0.0
    interrupted: bool = False
    nearby: tuple[NearbyCheck, ...] = ()
    random_runs: tuple[RandomRunsCheck, ...] = ()
    undecidable: tuple[str, ...] = ()
    has_no_step: bool = False

    def advice(self, kind: FindingKind) -> str:
        """The thing to do about some findings, in the language of the spec."""
        return kind.advice

    @property
    def also_holding(self) -> list[str]:
        """The changes with which all claims hold, in each instance that they were made in."""
        others = {one.change for one in self.nearby if one.answer is not NearbyAnswer.HOLDS}
        changes = dict.fromkeys(one.change for one in self.nearby)
        # A claim that one change violates is not checked again with several.
        holding = (change for change in changes if others.isdisjoint([change, *change.split()]))
        return [change.replace(" ", " and ") for change in holding]

    @property
    def sampled(self) -> list[str]:
        """A line for each search with random runs that found nothing."""
        return [
            f"{runs.change} (in {runs.instance}): {counted(runs.steps, 'step')}, "
            f"for {', '.join(runs.claims) or 'assertions'}"
            for runs in self.random_runs
            if runs.steps
        ]

    @property
    def unchecked(self) -> list[str]:
        """A sentence for each change that has no answer, and for each reason."""
        return [omission.subject for omission in self._unchecked()]

    def _unchecked(self) -> Iterator[Omission]:
        instances: dict[tuple[str, str], list[str]] = {}
        for one in (one for one in self.nearby if one.answer is NearbyAnswer.NOT_CHECKED):
            change = one.change or "larger sizes and more faults"
            instances.setdefault((change, one.why), []).append(one.instance)
        for runs in (runs for runs in self.random_runs if runs.why):
            change = f"random runs with {runs.change or 'larger sizes'}"
            instances.setdefault((change, runs.why), []).append(runs.instance)
        for (change, why), names in instances.items():
            text = f"{change} (in {', '.join(names)}): {why}"
            omission = OmissionKind.UNCHECKED_NEARBY.of(text, cause=cause_of(why))
            if omission.cause is Cause.CHOSEN:
                remedy = "change the spec or its manifest to check this"
                omission = replace(omission, own_remedy=remedy)
            yield omission

    def claims(self, worth: ClaimStrength) -> list[str]:
        """The claims that have this worth in some instance."""
        return list(dict.fromkeys(one.claim for one in self.ratings if one.worth is worth))

    def is_tested(self, claim: str) -> bool:
        """True if a flaw or a mutant violates a claim in some instance."""
        return claim in self.claims(ClaimStrength.TESTED)

    def empty_in(self, claim: str) -> list[str]:
        """The instances in which a claim is empty, with a reason or without."""
        empty = (ClaimStrength.EMPTY, ClaimStrength.ACCEPTED)
        return [one.instance for one in self.ratings if one.worth in empty and one.claim == claim]

    @property
    def unknown(self) -> list[str]:
        """The claims that are undecided in every instance."""
        known = {one.claim for one in self.ratings if one.worth is not ClaimStrength.UNDECIDED}
        return [name for name in self.claims(ClaimStrength.UNDECIDED) if name not in known]

    @property
    def by_kind(self) -> dict[FindingKind, list[ReviewFinding]]:
        """The findings of each kind that has some."""
        found = {kind: [one for one in self.findings if one.kind is kind] for kind in FindingKind}
        return {kind: some for kind, some in found.items() if some}

    @property
    def status(self) -> Status:
        """VIOLATED if a claim is empty or violated; INCONCLUSIVE if one is unknown."""
        if any(kind.is_empty or kind.is_violation for kind in self.by_kind):
            return Status.VIOLATED
        return Status.INCONCLUSIVE if self.interrupted or self.unknown else Status.HOLDS

    @property
    def omissions(self) -> tuple[Omission, ...]:
        """The claims that are undecided in some instance, and all that was not finished."""
        causes = dict.fromkeys(self.undecidable, Cause.UNSUPPORTED)
        found = (
            *OmissionKind.UNDECIDED_CLAIM.each(self.claims(ClaimStrength.UNDECIDED)),
            *(OmissionKind.STOPPED.of(text, cause=causes.get(text)) for text in self.unfinished),
            *self._unchecked(),
            *[INTERRUPTION] * self.interrupted,
            *[OmissionKind.NO_STEP.of()] * self.has_no_step,
        )
        if not self.ratings and self.status is Status.HOLDS:
            found += (OmissionKind.NO_CLAIM.of(),)
        return as_limits(found) if self.status is Status.VIOLATED else found

    @property
    def summary(self) -> str:
        """The answer in a few words."""
        if violated := [one for one in self.findings if one.kind.is_violation]:
            change = violated[0].change
            names = ", ".join(one.subject for one in violated if one.change == change)
            return f"violated with {change}: {names}" if change else f"violated: {names}"
        if empty := self.claims(ClaimStrength.EMPTY):
            return f"{counted(len(empty), 'claim is', 'claims are')} empty: {', '.join(empty)}"
        if self.unknown:
            return f"inconclusive: nothing is known about {', '.join(self.unknown)}"
        if resting := self.by_kind.get(FindingKind.FAIR_FAULT):
            return "; ".join(f"{one.subject} {one.text}" for one in resting)
        harmless = self.by_kind.get(FindingKind.HARMLESS_FLAW, ())
        if flaws := ", ".join(finding.subject for finding in harmless):
            return f"{self._worth}, but nothing breaks with {flaws}"
        return self._worth

    @property
    def _worth(self) -> str:
        """The words for claims of which none is violated, empty or unknown."""
        if self.claims(ClaimStrength.UNDECIDED):
            return "no claim is known to be empty; some are undecided in some instances"
        if self.claims(ClaimStrength.ACCEPTED):
            return "no claim is empty without a reason"
        return "no claim is empty in any instance" if self.ratings else "nothing is claimed"

    @property
    def tally(self) -> str:
        """The number of claims of each worth; a claim counts once for each instance."""
        counts = Counter(one.worth for one in self.ratings)
        told = ", ".join(f"{counts[worth]} {worth}" for worth in ClaimStrength if counts[worth])
        claims = counted(len(self.ratings), "claim")
        listed = f"{claims} in {counted(len(self.instances), 'instance')}"
        return f"{listed}: {told}" if told else listed


class ModuleReviewResult(ReviewResult):
    """The review of a spec that has neither decorators nor flaws."""

    def advice(self, kind: FindingKind) -> str:
        """See `ReviewResult`."""
        return _ADVICE_FOR_MODULES.get(kind, kind.advice)
