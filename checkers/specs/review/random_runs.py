"""Takes random runs at sizes well above each instance, and shrinks the sizes of a violation."""

from __future__ import annotations

import shlex
from collections.abc import Generator, Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import partial

from quorate.language.base.diagnostics import Code, SpecErrors
from quorate.language.base.kinds import ASSERTIONS
from quorate.language.instance import Instance
from quorate.support.errors import UsageError
from quorate.support.limits import Limit, Stop, kind_of
from quorate.support.omissions import Omission, OmissionKind, sentences
from quorate.support.plurals import counted
from quorate.traces.formatting import step_text

from ...errors import SpecProblem
from ...result import SWARM, CheckResult
from ..stateful.swarm.limits import SwarmLimits
from ..stateful.swarm.plain import swarm_under_cpython
from ..stateful.swarm.search import swarm
from .claims import ClaimStrengthReview
from .inputs import DEADLOCK, Parameters, ReviewedInstance
from .large_sizes import Sizes, nearest_allowed, wanted_sizes
from .nearby import NearbyInstanceChecker, excuse
from .result import FindingKind, RandomRunsCheck, ReviewFinding
from .reviewer import InstanceReviewer
from .session import ReviewScheduler

_SLOWER = 100
"""CPython takes one step for so many of compiled code."""
_SHARE = 1 / 15
"""The part of the review's time that one search may take. It gets twice as much to compile."""
_NO_TIME = Stop("there was no time for them")
_TOO_SLOW = "they are too slow at such sizes"


@dataclass(frozen=True)
class _Sample:
    """The result of one search. `run` has the steps to the `violated` claim, if there is one."""

    steps: int = 0
    judged: tuple[str, ...] = ()
    violated: str = ""
    run: tuple[str, ...] = ()
    left_out: str = ""
    has_errors: bool = False
    is_too_large: bool = False


@dataclass(frozen=True)
class _Trial:
    """A search for violations of some claims, in an instance with other sizes."""

    case: ReviewedInstance
    sizes: Sizes
    claims: tuple[str, ...]
    sample: _Sample

    @property
    def change(self) -> str:
        names = (name for name in self.case.sizes if name in self.sizes)
        return " ".join(f"{name}={self.sizes[name]}" for name in names)


@dataclass
class RandomRunChecker:
    """The random runs above all instances. A claim that `nearby` finds violated is left to it."""

    session: ReviewScheduler
    claims: Sequence[ClaimStrengthReview]
    nearby: NearbyInstanceChecker
    time_limit: float
    _trials: list[_Trial] = field(default_factory=list)
    _violations: dict[str, _Trial] = field(default_factory=dict)  # by claim
    _allowed: dict[object, bool] = field(default_factory=dict)
    _finished: set[str] = field(default_factory=set)

    @property
    def _sized(self) -> list[ClaimStrengthReview]:
        if not self.session.subject.random_steps:
            return []
        return [review for review in self.claims if review.case.sizes]

    def run(self) -> Iterator[None]:
        """Search all instances at large sizes, then at larger ones. Yields between steps."""
        too_large = set()
        for review in self._sized:
            yield from review.check()
            large, _ = wanted_sizes(review.case)
            if (yield from self._search(review, large)):
                continue
            too_large.add(review.case.name)
            nodes = {name: large[name] for name in review.case.node_sets}
            bounds = {name: large[name] for name in large if name not in nodes}
            if nodes and bounds:
                yield from self._search(review, nodes)
                yield from self._search(review, bounds)
        for review in self._sized:
            _, larger = wanted_sizes(review.case)
            if review.case.name in too_large:
                self._trials.append(_Trial(review.case, {}, (), _Sample(left_out=_TOO_SLOW)))
            elif not (yield from self._search(review, larger)):
                too_large.update(other.case.name for other in self._sized)  # They are no smaller.
            self._finished.add(review.case.name)

    def _allows(self, case: ReviewedInstance, claim: str, sizes: Sizes) -> bool:
        subject = self.session.subject
        if excuse(subject, case, sizes, claim):
            return False
        parameters = {**case.parameters, **sizes}
        key = frozenset(parameters.items())
        if key not in self._allowed:
            self._allowed[key] = subject.allows(parameters)
        return self._allowed[key]

    def _search(self, review: ClaimStrengthReview, wanted: Sizes) -> Generator[None, None, bool]:
        """Search at the sizes that each claim is meant for. Return False if they are too large."""
        if review.base.failed:
            return True
        before = len(self._trials)
        case = review.case
        groups: dict[tuple[tuple[str, int], ...], list[str]] = {}
        for claim in [name for name in case.claims if name != DEADLOCK] or [ASSERTIONS]:
            sizes = nearest_allowed(case.sizes, wanted, partial(self._allows, case, claim))
            groups.setdefault(tuple(sizes.items()), []).append(claim)
        for key, claims in groups.items():
            sizes = dict(key)
            if any(
                (t.case, t.sizes, list(t.claims)) == (case, sizes, claims) for t in self._trials
            ):
                continue
            if sizes:
                yield from self._search_at(case, sizes, claims)
            else:
                why = f"no larger size is allowed for {', '.join(claims)}"
                self._trials.append(_Trial(case, sizes, tuple(claims), _Sample(left_out=why)))
        return not any(trial.sample.is_too_large for trial in self._trials[before:])

    def _search_at(self, case: ReviewedInstance, sizes: Sizes, claims: list[str]) -> Iterator[None]:
        """Search again after each violation, which ends a search before the other claims."""
        while not set(claims) <= {*self._violations, *self.nearby.violated_in_larger()}:
            trial = self._try(
                case, sizes, [name for name in claims if name not in self._violations]
            )
            violated = trial.sample.violated
            if not violated:
                self._trials.append(trial)
            elif violated not in trial.claims:
                stopped = _Sample(left_out="an assertion fails there")
                self._trials.append(replace(trial, sample=stopped))
            if (
                violated
                and violated not in self._violations
                and self._allows(case, violated, sizes)
            ):
                self._violations[violated] = trial
                yield from self._lower_sizes(violated)
            yield
            if violated not in trial.claims:
                return

    def _try(self, case: ReviewedInstance, sizes: Sizes, claims: Sequence[str]) -> _Trial:
        steps = self.session.subject.random_steps
        seconds = _SHARE * self.time_limit
        budget = SwarmLimits(steps=steps, time_limit=seconds, past_errors=True)
        parameters = {**case.parameters, **sizes}
        properties = [name for name in claims if name != ASSERTIONS]
        sample = self.session.ask_within(3 * seconds, _sample, case, parameters, properties, budget)
        sample = sample or _Sample(left_out=_NO_TIME, is_too_large=True)
        return _Trial(case, sizes, tuple(claims), sample)

    def _lower_sizes(self, claim: str) -> Iterator[None]:
        """Lower each size by bisection, as long as random runs still violate the claim."""
        case = self._violations[claim].case
        for name, high in self._violations[claim].sizes.items():
            others = {n: size for n, size in self._violations[claim].sizes.items() if n != name}
            lower = [others, *({**others, name: n} for n in range(case.sizes[name] + 1, high))]
            at = 0  # Most sizes do not matter at all.
            while lower and claim not in self.nearby.violated_in_larger():
                yield
                if not (lower[at] and self._allows(case, claim, lower[at])):
                    del lower[at]
                elif (trial := self._try(case, lower[at], [claim])).sample.violated == claim:
                    self._violations[claim] = trial
                    del lower[at:]
                else:
                    del lower[: at + 1]
                at = len(lower) // 2

    def findings(self) -> Iterator[ReviewFinding]:
        """A finding for each violated claim, with the command that takes the same runs."""
        subject = self.session.subject
        for claim, trial in self._violations.items():
            if claim in self.nearby.violated_in_larger():
                continue
            first, *others = trial.claims
            words = [word for name in others for word in ("--property", name)]
            words += ["--engine", SWARM, "--runs", str(subject.random_steps)]
            run = trial.sample.run
            text = (
                f"is violated with {trial.change}, by a random run of {counted(len(run), 'step')}"
            )
            if trial.sample.has_errors:
                text += ", although a check first meets an error, such as a value outside its type"
            file, line = subject.places.get(claim, ("", 0))
            yield ReviewFinding(
                kind=FindingKind.LARGER,
                subject=claim,
                text=text,
                instances=(trial.case.name,),
                file=file,
                line=line,
                change=trial.change,
                command=f"{trial.case.command(trial.sizes, first)} {shlex.join(words)}",
                run=run,
            )

    def checks(self) -> Iterator[RandomRunsCheck]:
        """The searches that found nothing, and the instances whose turn has not come."""
        for trial in self._trials:
            sample = trial.sample
            about = trial.case.name, trial.change
            yield RandomRunsCheck(*about, sample.steps, sample.judged, sample.left_out)
        tried = {trial.case.name for trial in self._trials}
        for name in (review.case.name for review in self._sized):
            if name not in self._finished:
                why = Stop("there was no time for all sizes") if name in tried else _NO_TIME
                yield RandomRunsCheck(name, why=why)


def _sample(
    reviewer: InstanceReviewer, parameters: Parameters, claims: Sequence[str], budget: SwarmLimits
) -> _Sample:
    """Take random runs in the process that does the work of a review."""
    slow = replace(budget, steps=1 + (budget.steps or 0) // _SLOWER)

    def search(instance: Instance) -> CheckResult:
        if instance.compiled:
            return swarm(instance, properties=claims, budget=budget)
        return swarm_under_cpython(instance, properties=claims, budget=slow)

    try:
        try:
            instance, result = reviewer.decided(parameters, search)
        except SpecErrors as errors:
            if errors.diagnostics[0].code is not Code.SIZE:
                raise
            instance, result = reviewer.decided(parameters, search, compiles=False)
    except (UsageError, SpecErrors, SpecProblem) as error:
        return _Sample(left_out=f"it is refused: {str(error).splitlines()[0]}", is_too_large=True)
    sample = _summary(result, claims, (budget if instance.compiled else slow).steps or 0)
    is_slow = sample.steps <= (slow.steps or 0)
    return replace(sample, is_too_large=is_slow and reviewer.base.compiled)


def _summary(result: CheckResult, claims: Sequence[str], wanted_steps: int) -> _Sample:
    def omitted(kind: OmissionKind) -> list[Omission]:
        return [omission for omission in result.omissions if omission.kind is kind]

    errors = omitted(OmissionKind.PAST_ERROR)
    for violation in result.violations:
        # A failure without a trace is at the start, where an `assert` states an assumption.
        if violation.kind != "bounds" and (trace := violation.trace) is not None:
            labels = [*trace.labels, *([trace.meta.trap.label] if trace.meta.trap else [])]
            run = tuple(map(step_text, labels))
            return _Sample(violated=violation.property, run=run, has_errors=bool(errors))
    reach = result.random_runs.reach
    steps = reach.steps if reach else result.random_runs.events or 0
    unjudged = omitted(OmissionKind.UNJUDGED_PROPERTY)
    judged = tuple(name for name in claims if all(name != other.subject for other in unjudged))
    late = omitted(OmissionKind.STOPPED)[:1]
    notes = [*sentences([*errors[:1], *late])]
    notes += [violation.message for violation in result.violations]
    is_cut_short = steps < wanted_steps and bool(result.stopped_by)
    if is_cut_short:
        notes.append(result.stopped_by)
    why = "; ".join(notes)
    if late or is_cut_short:
        why = Stop(why, kind_of(result.stopped_by) or Limit.TIME)
    return _Sample(steps=steps, judged=judged, left_out=why)
