"""Random runs of an instance, alone or with an implementation that takes the same steps."""

from __future__ import annotations

import random
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace

from quorate.language.instance import Instance
from quorate.language.ir.bounds import bounds
from quorate.language.ir.nodes import PropertyKind, SpecIR
from quorate.language.values.labels import Trap
from quorate.support.errors import UsageError
from quorate.support.limits import INTERRUPTED, Deadline, Limit, Stop, reworded
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.plurals import counted
from quorate.support.system import peak_memory
from quorate.traces.trace import Outcome

from ...result import (
    NO_START,
    WITNESSES_REACHED,
    CheckResult,
    ClaimDetails,
    PropertyVerdict,
    RandomRunDetails,
    RandomSearchCoverage,
    SearchDetails,
    Verdict,
    Violation,
    conclusion,
    of_random_runs,
    remark_lines,
)
from .. import assertions
from ..capacity import retries_with_capacity
from ..explorer.compiled import restricted_to
from ..second_opinion.entry_points import entry_point
from .code import CompiledCodeTrapped
from .coverage import AbstractStateCoverage
from .fair_runs import LivenessFuzzer
from .findings import ENGINE, FailureShrinker, ImplementationUnderTest
from .stepper import WITNESSES, CompiledStepper, PropertyHit
from .walk import RandomWalk, RandomWalker

_UNJUDGED = {
    PropertyKind.ALWAYS_POSSIBLE: "no single run shows what stays possible",
    PropertyKind.TEMPORAL: "only a search of all states judges a temporal formula",
}

RUNS = 10_000
RUNS_AGAINST = 500
"""The default with an implementation, whose runs are slower."""
LENGTH = 50
_SAY_EVERY = 100


@dataclass(frozen=True)
class RandomSearchLimits:
    """Limits of a search; None selects the default. `length` is in states per run."""

    runs: int | None = None
    length: int | None = None
    time_limit: float | None = None
    seed: int = 0


@entry_point
@retries_with_capacity(ENGINE)
def search(
    instance: Instance,
    *,
    properties: Sequence[str] | None = None,
    named: Sequence[str] = (),
    budget: RandomSearchLimits | None = None,
    against: ImplementationUnderTest | None = None,
    progress: Callable[[str], None] | None = None,
) -> CheckResult:
    """Take random runs of an instance until one fails or the budget is spent.

    `properties` selects the properties (None: all). Those in `named` were requested explicitly and
    must be checkable on a single run. With `against`, an implementation must match the spec's state
    after each step. The same seed gives the same runs.

    Raises UsageError, SpecErrors, and InternalDisagreement if the reference rejects a run.
    """
    budget = budget or RandomSearchLimits()
    return RandomSearch(instance, properties, named, budget, against, progress).run()


class RandomSearch:
    """Draws runs until one fails or the budget is spent. A subclass may draw them differently."""

    engine = ENGINE
    uncounted = 0  # the states of a run beyond the depth that the user gave

    def __init__(
        self,
        instance: Instance,
        properties: Sequence[str] | None,
        named: Sequence[str],
        budget: RandomSearchLimits,
        against: ImplementationUnderTest | None,
        progress: Callable[[str], None] | None,
    ) -> None:
        self.ir, self.left = judged(instance.ir, properties, named)
        self.instance = instance
        self.budget = budget
        self.against = against
        self.progress = progress
        self.runs = budget.runs or (RUNS if against is None else RUNS_AGAINST)
        self.stepper = CompiledStepper(instance, self.ir)
        self.walker = RandomWalker(self.stepper, budget.length or LENGTH)
        self.coverage = AbstractStateCoverage(self.stepper)
        self.findings = FailureShrinker(instance, self.ir, self.walker, against, self.engine)
        asked = restricted_to(instance.ir, properties).properties
        claims = [item for item in asked if item.kind.of_runs and item.kind not in _UNJUDGED]
        self.claims = [item.name for item in claims]
        steps = self.walker.length - self.uncounted
        self.fair = LivenessFuzzer(instance, claims, self.walker, self.engine, budget.seed, steps)
        self.witnesses: dict[PropertyHit, int] = {}
        self.longest = 0
        self._stuck_at = ""  # the place of an inconclusive comparison
        self.violations: list[Violation] = []
        self.chance = random.Random(budget.seed)
        self.deadline = Deadline(budget.time_limit)

    def run(self) -> CheckResult:
        """Search until something is found or a limit is reached."""
        try:
            reason = self._search()
        except KeyboardInterrupt:
            reason = INTERRUPTED
        return self._result(reason)

    def _search(self) -> str:
        """Draw runs, and return the reason for stopping; empty if the question is settled."""
        if not self._starts():
            return NO_START
        while self.coverage.runs < self.runs:
            if self.deadline.is_over:
                return self.deadline.stop
            walk = self._draw()
            self._note(walk)
            if walk.finding is not None:
                self.violations.append(self._violation(walk, walk.finding))
            elif self.against is not None and (reason := self._compared(walk)):
                return reason
            if not self.violations:
                found = self.fair.go_on(walk, self.coverage.steps, self.deadline)
                self.violations += [found] if found else []
            if self.violations or self._all_shown():
                return ""
        return Stop.at(Limit.RUNS, self.runs)

    def _draw(self) -> RandomWalk:
        """Draw the next run, and record its coverage."""
        begun = self.coverage.begin(self.chance)
        known = 0 if begun is None else len(begun.steps)
        walk = self.walker.run(self.chance, begun)
        self.coverage.note(walk, known)
        return walk

    def _violation(self, walk: RandomWalk, finding: PropertyHit) -> Violation:
        return self.findings.violated(walk, finding)

    def _starts(self) -> bool:
        """Return True if there are initial states and none of them traps."""
        try:
            return bool(self.stepper.initial)
        except CompiledCodeTrapped:
            starts = self.instance.reference().initial_states()
            trap = next(one for one in starts if isinstance(one, Trap))
            self.violations.append(assertions.start_failure(self.instance, trap))
            return False

    def _note(self, walk: RandomWalk) -> None:
        self.longest = max(self.longest, len(walk.states))
        for finding, length in walk.witnesses.items():
            self.witnesses[finding] = min(length, self.witnesses.get(finding, length))
        if self.progress is not None and self.coverage.runs % _SAY_EVERY == 0:
            seconds = self.deadline.elapsed
            runs = counted(self.coverage.runs, "run")
            steps = counted(self.coverage.steps, "step")
            self.progress(f"{runs}, {steps}, {seconds:.0f} s")

    def _all_shown(self) -> bool:
        """Return True if only witnesses were requested and all have been reached."""
        wanted = self.ir.properties
        if self.against is not None or self.ir.refinements or self.claims or not wanted:
            return False
        return len(self.witnesses) == len(wanted) and all(item.kind in WITNESSES for item in wanted)

    def _compared(self, walk: RandomWalk) -> str:
        """Replay a run on the implementation. Return the reason if that is inconclusive."""
        result = self.findings.followed(walk)
        if result.outcome is Outcome.INCONCLUSIVE:
            self._stuck_at = f"the implementation at step {result.step}: "
            return result.reason
        if result.outcome is not Outcome.REPRODUCED:
            self.violations.append(self.findings.parted(walk, result))
        return ""

    def _result(self, stop: str) -> CheckResult:
        answers = self._verdicts()
        asked = list(answers.values())
        if self.left or self.against is not None:  # random runs cannot prove these
            asked.append(PropertyVerdict.INCONCLUSIVE)
        unmet = self.fair.unmet()
        remarks = tuple(self.fair.remarks())
        why = "; ".join((self._explained(stop), *unmet.values()))
        verdict, reason = of_random_runs(asked, reworded(stop, why))
        if self.violations:
            verdict, reason = conclusion(self.violations)
            remarks = ()
        names = [action.name for action in self.ir.actions]
        reach = self._reach()
        return CheckResult(
            engine=self.engine,
            verdict=verdict,
            reason=reason,
            stopped_by=stop if verdict is Verdict.INCONCLUSIVE else "",
            depth=self.longest,
            seconds=self.deadline.elapsed,
            peak_memory_bytes=peak_memory(),
            properties=answers,
            violations=tuple(self.violations),
            omissions=tuple(self._omissions()),
            covered=WITNESSES_REACHED
            if verdict is Verdict.HOLDS
            else counted(self.coverage.steps, "step was judged", "steps were judged"),
            assumptions=remark_lines(remarks),
            claims=ClaimDetails(
                undecided=tuple(unmet) if verdict is Verdict.INCONCLUSIVE else (),
                witnesses={finding.name: length for finding, length in self.witnesses.items()},
                remarks=remarks,
                fair_runs={v.property: True for v in self.violations if v.property in self.claims},
            ),
            search=SearchDetails(
                coverage={name: self.coverage.taken[number] for number, name in enumerate(names)}
            ),
            random_runs=RandomRunDetails(
                reach=replace(reach, warnings=()) if self.violations else reach
            ),
        )

    def _reach(self) -> RandomSearchCoverage:
        return self.coverage.reach()

    def _explained(self, reason: str) -> str:
        """Extend the reason for stopping to the reason for an inconclusive verdict."""
        runs = self.coverage.runs
        found = f": nothing found in {counted(runs, 'run')}" if runs else ""
        return f"{self._stuck_at}{reason}{found}"

    def _verdicts(self) -> dict[str, PropertyVerdict]:
        names = [item.name for item in self.ir.properties] + self.claims
        names += [item.name for item in self.ir.refinements]
        found = dict.fromkeys(names, PropertyVerdict.INCONCLUSIVE)
        found |= {finding.name: PropertyVerdict.REACHED for finding in self.witnesses}
        found |= assertions.answers(self.ir, self.violations, complete=False)
        violated = {violation.property for violation in self.violations}
        return {n: PropertyVerdict.VIOLATED if n in violated else v for n, v in found.items()}

    def _omissions(self) -> Iterator[Omission]:
        yield from OmissionKind.UNJUDGED_PROPERTY.each(self.left)
        yield from (*self.findings.unseen(), *self.findings.pending())
        yield OmissionKind.DEADLOCK.of()
        if not self.claims:
            yield OmissionKind.LIVENESS.of()
        yield OmissionKind.SAMPLE.of("states that no random run came to")
        yield from OmissionKind.BOUND.each(bounds(self.ir))


def judged(
    ir: SpecIR, properties: Sequence[str] | None = None, named: Sequence[str] = ()
) -> tuple[SpecIR, tuple[str, ...]]:
    """The spec with the properties of states and steps, and the names of those that no run shows.

    Claims of progress are in neither: see `LivenessFuzzer`.
    """
    wanted = restricted_to(ir, properties)
    left = {p.name: _UNJUDGED[p.kind] for p in wanted.properties if p.kind in _UNJUDGED}
    for name in named:
        if name in left:
            raise UsageError(f"--engine {ENGINE} cannot check {name}: {left[name]}")
    kept = tuple(p for p in wanted.properties if p.name not in left and not p.kind.of_runs)
    return replace(wanted, properties=kept), tuple(left)
