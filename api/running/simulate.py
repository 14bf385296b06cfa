"""`quorate check --engine simulate --against NAME`: an implementation, under faults."""

from __future__ import annotations

import itertools
import math
import time
from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from contextlib import closing, suppress
from dataclasses import dataclass, field, replace
from typing import Any

from quorate.checkers.code.simulation import InvariantMonitor, MatchedSpecRun, follow, tightened
from quorate.checkers.result import (
    INTERRUPTED,
    CheckResult,
    PropertyVerdict,
    RandomRunDetails,
    SearchDetails,
    Verdict,
    Violation,
    of_random_runs,
)
from quorate.checkers.specs.assertions import asserts, require_start
from quorate.harness.adapter import Adapter
from quorate.harness.simulation import (
    LINEARIZABLE,
    RAISES,
    SETTLES,
    FailingSchedule,
    ScheduleShrinker,
    SimulationResult,
    observe,
    session_of,
    settles,
)
from quorate.language.instance import Instance
from quorate.support.errors import UsageError
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.plurals import counted
from quorate.support.processes import ProcessPool
from quorate.support.system import peak_memory
from quorate.traces.trace import Trace, stored

from ..catalog.model import Model
from ..catalog.settings import CheckSettings, integer_ranges
from .instances import build
from .seeds import (
    SeedResult,
    SeedWorker,
    SimulatedSystem,
    clients_saw,
    judged,
    simulate_in_parallel,
)

EVENTS = 1000
"""Default number of events in a run."""
RUNS = 100
"""Default number of runs."""
MOST_RUNS = 2000
"""Runs that end early are made up for by further ones, up to this number."""
SHOWN = 40
"""The number of events that are printed of a run that does not settle."""
_UNASSERTED = "assertions in the spec's actions: only the implementation's steps are run"


@dataclass
class SimulationTotals:
    """Totals over the seeds so far; `last` is the latest seed."""

    last: int
    events: int = 0
    happened: Counter[str] = field(default_factory=Counter)
    violated: str | None = None
    never: frozenset[str] | None = None
    seconds: float = 0.0
    began: float = field(default_factory=time.perf_counter)

    def add(self, one: SeedResult) -> None:
        """Add the result of a seed."""
        self.last = one.seed
        self.violated = one.violated
        self.events += one.events
        self.never = one.never if self.never is None else self.never & one.never
        self.happened += one.happened
        self.seconds = time.perf_counter() - self.began


@dataclass(frozen=True)
class SimulationRunner:
    """Simulates an implementation of a model, seed by seed."""

    model: Model
    settings: CheckSettings
    instance: Instance
    against: str
    operator: bool = False

    def check(
        self,
        *,
        seed: int,
        count: int | None,
        events: int | None,
        time_limit: float | None,
        pool: ProcessPool | None,
        progress: Callable[[str], None],
    ) -> CheckResult:
        """Simulate until a run fails, the time is up or `count` seeds are done.

        Without a pool, the seeds run in this process. Raises UsageError.
        """
        require_start(self.instance)
        cluster = SimulatedSystem.of(self.model, self.settings, self.instance, self.against)
        cluster = replace(cluster, operator=self.operator)
        length = events or EVENTS
        most = count or (None if time_limit else MOST_RUNS)
        seeds = itertools.islice(itertools.count(seed), most)
        enough = math.inf if count else RUNS * length
        done = SimulationTotals(seed)
        reason = ""
        violations: tuple[Violation, ...] = ()
        if pool is None:
            tries = (cluster.tried(seed, length, time_limit) for seed in seeds)
        else:
            work = SeedWorker(
                self.model, self.settings, self.against, length, time_limit, self.operator
            )
            tries = simulate_in_parallel(work, seeds, pool)
        try:
            with closing(tries):
                for latest in tries:
                    done.add(latest)
                    cluster.judge.not_judged.update(latest.not_judged)
                    progress(f"seed {done.last}: {counted(done.events, 'event')}")
                    over = done.seconds > time_limit if time_limit else done.events >= enough
                    if latest.violated or over:
                        break
        except KeyboardInterrupt:
            reason = INTERRUPTED
        if done.violated:
            progress(f"seed {done.last} violates {done.violated}: shrinking the run")
            violations = (self._repeated(cluster, latest, length),)
        return self._result(cluster, done, reason, violations)

    def _built(self, parameters: Mapping[str, Any]) -> Instance:
        """The instance with other parameters."""
        chosen = stored({**self.settings.parameters, **parameters})
        return build(self.model, chosen, self.settings.flaws)

    # Violations

    def _repeated(self, cluster: SimulatedSystem, failed: SeedResult, length: int) -> Violation:
        """Run a failing seed again, and shrink its run. Raises UsageError if it passes now."""
        run = cluster.run(failed.seed, length)
        if run.violated != failed.violated:  # the time limit had stopped its faults earlier
            run = cluster.run(failed.seed, failed.events)
        if run.violated is None:
            raise UsageError(
                f"seed {failed.seed} violates {failed.violated}, but not when it is run again: "
                f"{self.against} depends on time, randomness or state shared between sessions"
            )
        if run.violated == SETTLES:
            return _unsettled(cluster, run)
        if run.violated == LINEARIZABLE:
            return Violation(LINEARIZABLE, "history", None, f"seed {run.seed}: {clients_saw(run)}")
        try:
            return self._shrunk(run, cluster.adapter)
        except KeyboardInterrupt:  # The run is reported unshrunk.
            events = counted(len(run.steps), "event")
            story = f"seed {run.seed}: violated after {events}; {INTERRUPTED}"
            return Violation(run.violated, self._kind(run.violated), None, story)

    def _kind(self, name: str) -> str:
        """The kind of a property, or of what stands for one."""
        if name == RAISES:
            return "exception"
        return next(claim.kind for claim in self.instance.ir.properties if claim.name == name).value

    def _shrunk(self, run: SimulationResult, adapter: Adapter) -> Violation:
        """Shrink a failing run and convert it to a trace of the spec if possible."""
        assert run.violated is not None
        shrinking = ScheduleShrinker(adapter, self._built, _monitor)
        steps = tuple(step for _, step in run.steps)
        failure = shrinking.shrink(FailingSchedule(self.instance, steps, run.violated))
        events = counted(len(steps), "event")
        story = f"seed {run.seed}: {events}, of which {len(failure.steps)} matter"
        kind = self._kind(run.violated)
        if run.violated == RAISES:
            return Violation(RAISES, kind, None, _told(failure, f"{story}: {run.raised}"))
        followed, trace = self._traced(shrinking, failure, adapter)
        if trace is None:
            return Violation(run.violated, kind, None, _told(failure, story, followed))
        note = f"found in an implementation ({self.against}), {story}"
        message = ""
        if trace.meta.property_kind == "assertion":
            kind = "assertion"
            message = trace.meta.note
            note = f"{message}; {note}"
        trace = replace(trace, meta=replace(trace.meta, note=note))
        return Violation(run.violated, kind, trace, message)

    def _traced(
        self, shrinking: ScheduleShrinker, failure: FailingSchedule, adapter: Adapter
    ) -> tuple[MatchedSpecRun, Trace | None]:
        """Map a failure to a run of the spec and its trace.

        An implementation ignores the spec's bounds, so they are first raised, then tightened as far
        as the trace allows. Boolean parameters are switched on if the run needs their steps.
        """
        bounds = integer_ranges(self.model)
        far = {name: high for name, (_, high) in bounds.items()}
        failure = self._with_larger_bounds(shrinking, failure, far)
        start, observed = observe(failure, adapter)
        chosen = dict(failure.instance.parameters)
        followed = follow(failure.instance, start, observed)
        off = [
            name
            for name, parameter in self.model.parameters.items()
            if parameter.kind == "bool" and not chosen[name]
        ]
        while followed.parted is not None:
            further = {
                switch: follow(self._built({**chosen, switch: True}), start, observed)
                for switch in off
            }
            name = max(off, key=lambda switch: _reach(further[switch]), default="")
            if not name or _reach(further[name]) <= _reach(followed):
                break
            off.remove(name)
            chosen[name] = True
            followed = further[name]
        if followed.parted is not None:
            return followed, None
        near = {name: (low, chosen[name]) for name, (low, _) in bounds.items()}
        trace = tightened(
            lambda sizes: self._built({**chosen, **sizes}),
            near,
            failure.violated,
            followed.run.labels,
        )
        return followed, trace

    def _with_larger_bounds(
        self, shrinking: ScheduleShrinker, failure: FailingSchedule, far: Mapping[str, int]
    ) -> FailingSchedule:
        """Raise every bound that can be raised without losing the failure."""
        names = list(far)
        for some in (names, *([name] for name in names)):
            parameters = {**failure.instance.parameters, **{name: far[name] for name in some}}
            with suppress(UsageError):  # not together with the others
                wider = shrinking.tried(replace(failure, instance=self._built(parameters)))
                if wider is not None and len(wider.steps) == len(failure.steps):
                    failure = wider
                    if some is names:
                        break
        return failure

    def _result(
        self,
        cluster: SimulatedSystem,
        done: SimulationTotals,
        reason: str,
        violations: tuple[Violation, ...],
    ) -> CheckResult:
        """Build the result. `reason` explains an inconclusive one."""
        judge = cluster.judge
        answers = dict.fromkeys(judged(self.settings, self.instance), PropertyVerdict.INCONCLUSIVE)
        events = f"{counted(done.events, 'event')} of {self.against}, up to seed {done.last}"
        why = reason or self._unjudged(answers, judge) or f"nothing found in {events}"
        if violations:
            verdict = Verdict.VIOLATED
            why = ""
        else:
            verdict, why = of_random_runs(answers.values(), why)
        answers |= {violation.property: PropertyVerdict.VIOLATED for violation in violations}
        trace = violations[0].trace if violations else None
        return CheckResult(
            engine="simulate",
            verdict=verdict,
            reason=why,
            stopped_by="" if violations else reason,
            depth=len(trace) if trace else 0,
            seconds=done.seconds,
            peak_memory_bytes=peak_memory(),
            properties=answers,
            violations=violations,
            omissions=tuple(self._omissions(cluster, done)),
            covered=f"{events} were judged",
            search=SearchDetails(
                coverage={name: times for name, times in sorted(done.happened.items()) if times}
            ),
            random_runs=RandomRunDetails(events=done.events),
        )

    def _omissions(self, cluster: SimulatedSystem, done: SimulationTotals) -> Iterator[Omission]:
        """The properties, faults, states and actions that the runs have not covered."""
        for name, why in cluster.judge.not_judged.items():
            yield OmissionKind.UNJUDGED_PROPERTY.of(name, why)
        if asserts(self.instance.ir):
            yield OmissionKind.OUT_OF_SCOPE.of(_UNASSERTED)
        yield from OmissionKind.OUT_OF_SCOPE.each(_not_simulated(cluster))
        yield OmissionKind.SAMPLE.of("states that no seed reached")
        yield from OmissionKind.UNDRIVEN_ACTION.each(sorted(done.never or ()))

    def _unjudged(self, answers: Mapping[str, PropertyVerdict], judge: InvariantMonitor) -> str:
        """Name the requested properties that simulation cannot check; empty if there are none."""
        seen = [name for name in answers if name not in judge.not_judged]
        wanted = self.settings.given.properties
        if not wanted and not seen:
            wanted = tuple(answers)
        left = [name for name in wanted if name not in seen]
        return f"a simulation does not judge {', '.join(left)}" if left else ""


def _monitor(instance: Instance, name: str) -> InvariantMonitor | None:
    """The monitor of one property. An exception needs none."""
    if name == RAISES:
        return None
    return InvariantMonitor(instance.ir, instance.universe, [name])


def _not_simulated(cluster: SimulatedSystem) -> Iterator[str]:
    """The faults that the cores' contract excludes, and the checks that are skipped."""
    session = session_of(cluster.adapter)
    for need in session.vocabulary.needs:
        yield f"{need.value}: the cores need a network without them"
    if session.clients_seen and not cluster.histories:
        yield f"{LINEARIZABLE}: not judged when --property names other claims"
    if not settles(cluster.adapter):
        yield "progress once faults stop: the adapter has no method `unsettled`"
    elif not cluster.settle:
        yield "progress once faults stop: judged without --flaw and --property only"


def _unsettled(cluster: SimulatedSystem, run: SimulationResult) -> Violation:
    """A run that does not settle, with its faults stopped as early as bisection finds."""
    seed = run.seed
    settled = 0
    while run.fault_free_from and (middle := (settled + run.fault_free_from) // 2) > settled:
        shorter = cluster.run(seed, middle)
        if shorter.violated == SETTLES and (shorter.fault_free_from or 0) < run.fault_free_from:
            run = shorter
        else:
            settled = middle
    faulty = run.fault_free_from or 0
    lines = [f"seed {seed}: faults stop after {counted(faulty, 'event')}, yet {run.unsettled}"]
    lines += (f"  {at + 1:>3}  {run.steps[at][1]}" for at in range(max(0, faulty - SHOWN), faulty))
    lines.append(f"       faults stop; after that, {counted(len(run.steps) - faulty, 'event')}")
    return Violation(SETTLES, "progress", None, "\n".join(lines))


def _reach(followed: MatchedSpecRun) -> float:
    """The number of events that the spec followed."""
    return math.inf if followed.parted is None else followed.parted


def _told(failure: FailingSchedule, story: str, followed: MatchedSpecRun | None = None) -> str:
    """Describe a failure without a trace: its steps, and where they diverge from the spec."""
    lines = [story]
    for number, step in enumerate(failure.steps):
        lines.append(f"  {number + 1:>3}  {step}")
        if followed is not None and followed.parted == number:
            lines.append("       here the implementation diverges from the spec:")
            lines += [f"       {reason}" for reason in followed.reasons]
    if followed is not None and followed.parted is None:
        lines.append("the spec takes the same steps, and does not violate it")
    return "\n".join(lines)
