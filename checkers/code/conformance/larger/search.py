"""Takes random runs in each larger size, and turns their failures into findings and omissions."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from .....harness.adapter import Adapter, Control
from .....harness.coroutines import strict_awaiting
from .....harness.lockstep.coverage import ComparedVariableCounts
from .....language.base.diagnostics import SpecErrors
from .....language.instance import Instance
from .....language.ir.capacity import CapacityLimitReached
from .....language.retries import with_capacity
from .....support.limits import NO_DEADLINE, Deadline, Limit, LimitReached
from .....support.omissions import INTERRUPTION, Omission, OmissionKind
from .....support.plurals import counted
from .....traces.trace import Outcome, Trace, TraceMeta
from ..result import DivergenceGroup
from ..workers import together
from .drawing import RunDrawer, RunPlan, SpecRun, drawn_plans
from .driving import CodeUnderTest, RunCounts, RunFailure
from .shrinking import FailureShrinker
from .sizes import GROWTHS, InstanceSizes, Parameters, Size
from .steppers import InterpretedStepper, NativeStepper, Stepper, claims_of

RUNS = 600
"""The default number of runs, for code in this process and a compiled spec."""
_SHRINKING = 400  # runs that a failure may cost


class LargerFinding(NamedTuple):
    """A divergence, and the smallest instance that was found to show it."""

    instance: Instance
    group: DivergenceGroup


@dataclass(frozen=True)
class LargerRuns:
    """The random runs in larger instances.

    1. `sizes` are the parameters of the instances in which code ran. `reached` has the highest
       value of each parameter that was raised; `node_sets` are those of them that count nodes.
    2. `actions` counts the agreeing steps of each action, and `tears` the crashes between effects.
    3. The outcome of a `finding` may also be INCONCLUSIVE, or an error that a small instance has.
    4. `is_complete` is false if the deadline or an interrupt ended the runs.
    """

    runs: int = 0
    steps: int = 0
    sizes: tuple[Parameters, ...] = ()
    reached: Mapping[str, int] = field(default_factory=dict)
    node_sets: tuple[str, ...] = ()
    actions: Mapping[str, int] = field(default_factory=dict)
    tears: int = 0
    compared: ComparedVariableCounts = field(default_factory=ComparedVariableCounts)
    omissions: tuple[Omission, ...] = ()
    finding: LargerFinding | None = None
    is_complete: bool = True


def run_larger(
    make: Callable[[Parameters], Instance],
    parameters: Sequence[Parameters],
    adapter: Adapter,
    flaws: tuple[str, ...],
    *,
    runs: int | None = None,
    deadline: Deadline = NO_DEADLINE,
    seed: int = 0,
    workers: int = 1,
    progress: Callable[[str], None] = lambda _: None,
    step_limit: float = 10.0,
    properties: Collection[str] | None = None,
    model: str = "SPEC",
) -> LargerRuns:
    """Drive code along random runs of instances that are larger than those with `parameters`.

    `make` builds an instance, or raises UsageError. Without `runs`, their number is `RUNS`, or less
    for what is slow. The spec is judged by its invariants and step properties among `properties`
    (None: all); `model` names it in the command that shows its failure. The result depends on
    `seed`, and not on `workers`.
    """
    sizes, small = InstanceSizes(make, parameters), make(parameters[0])
    code = CodeUnderTest(adapter, flaws, step_limit, deadline)
    cost = _cost(small, adapter)
    plans = drawn_plans(len(small.ir.actions), runs or RUNS // cost, seed)
    search = _Search(sizes, code, plans, _SHRINKING // min(cost, 10), properties, model)
    with strict_awaiting(adapter):
        return search.result(workers, lambda steps: progress(f"larger instances: {steps:,} steps"))


def _cost(instance: Instance, adapter: Adapter) -> int:
    """The cost of a run, in runs of the fastest kind. It must not depend on a clock."""
    if adapter.control in (Control.PROCESS_NETWORK, Control.CLIENT_ONLY):
        return 50
    if _is_steered(instance, adapter):
        return 10
    return 1 if instance.compiled else 3


def _is_steered(instance: Instance, adapter: Adapter) -> bool:
    return bool(instance.processes) and adapter.control is Control.SCHEDULED


@dataclass
class _SizeResult:
    """The runs in one size. `stopped` is the omission of a search that must end."""

    counts: RunCounts = field(default_factory=RunCounts)
    failure: RunFailure | None = None
    spec_failure: str = ""
    too_large: str = ""
    stopped: Omission | None = None


@dataclass
class _Search:
    sizes: InstanceSizes
    code: CodeUnderTest
    plans: Sequence[RunPlan]
    budget: int
    properties: Collection[str] | None
    model: str

    def __post_init__(self) -> None:
        self._counts, self._driven = RunCounts(), list[Size]()
        self._omissions: list[Omission] = []

    def result(self, workers: int, tell: Callable[[int], None]) -> LargerRuns:
        """Search, and sum up."""
        finding, is_complete, done = None, False, self._counts
        try:
            finding, is_complete = self._searched(workers, tell), True
        except KeyboardInterrupt:
            self._omissions.append(INTERRUPTION)
        except Limit.TIME.reached():
            made = f"{done.runs:,} of {counted(len(self.plans), 'run')}"
            self._omissions.append(
                OmissionKind.STOPPED.of(f"larger instances: only {made} in time")
            )
        raised = dict.fromkeys(name for one in self._driven for name in one.raised)
        reached = {n: max(int(one.parameters[n]) for one in self._driven) for n in raised}
        return LargerRuns(
            runs=done.runs,
            steps=done.steps,
            sizes=tuple(one.parameters for one in self._driven),
            reached=reached,
            node_sets=tuple(name for name in self.sizes.node_sets if name in reached),
            actions=dict(done.actions),
            tears=done.tears,
            compared=done.compared,
            omissions=tuple(dict.fromkeys(self._omissions)),
            finding=finding,
            is_complete=is_complete,
        )

    def _searched(self, workers: int, tell: Callable[[int], None]) -> LargerFinding | None:
        """Take the sizes in order. After a limit of the code, the rest are chosen again."""
        first = 0
        while first < len(GROWTHS):
            sizes = self.sizes.chosen()
            if not any(one.raised for one in sizes) and not self.sizes.ceilings:
                self._omissions.append(OmissionKind.NO_LARGER_INSTANCE.of())
            for size, result in self._results(sizes, first, workers, tell):
                self._note(size, result)
                ceilings = dict(self.sizes.ceilings)
                if result.failure and (finding := self._finding(size, result.failure)):
                    return finding
                first += ceilings == self.sizes.ceilings
        return None

    def _results(
        self, sizes: Sequence[Size], first: int, workers: int, tell: Callable[[int], None]
    ) -> Iterator[tuple[Size, _SizeResult]]:
        """Yield the results of the sizes from the `first` on, up to one that fails."""
        workers, before = min(workers, len(sizes) - first), self._counts.steps

        def share(worker: int, tell: Callable[[int], None]) -> list[_SizeResult]:
            found: list[_SizeResult] = []

            def counting(steps: int) -> None:
                tell(steps + sum(one.counts.steps for one in found))

            for at in range(first + worker, len(sizes), workers):
                found.append(self._tried(sizes[at], self.plans[at :: len(sizes)], counting))
                if found[-1].failure or found[-1].stopped:
                    break
            return found

        def told(steps: int) -> None:
            tell(before + steps)

        if workers == 1:
            shares = [share(0, told)]
        else:
            shares = together(lambda wire: share(wire.number, wire.tell), workers, told)
        for at, size in enumerate(sizes[first:]):
            yield size, (result := shares[at % workers][at // workers])
            if result.failure:
                return

    def _tried(
        self, size: Size, plans: Sequence[RunPlan], tell: Callable[[int], None]
    ) -> _SizeResult:
        """Draw the runs of one size, and drive the code along them."""
        result, instance = _SizeResult(), self.sizes.instance(size.parameters)
        assert instance is not None
        try:
            runs = with_capacity(instance, lambda: self._drawn(instance, size, plans))
            result.spec_failure = next((one.failure for one in runs if one.failure), "")
            runs = [one for one in runs if one.states]
            result.failure = self.code.failure(instance, size.parameters, runs, result.counts, tell)
        except (SpecErrors, CapacityLimitReached) as error:
            result.too_large = str(error).partition("\n")[0]
        except Limit.TIME.reached():
            result.stopped = OmissionKind.STOPPED.of()
        except KeyboardInterrupt:
            result.stopped = INTERRUPTION
        return result

    def _drawn(self, instance: Instance, size: Size, plans: Sequence[RunPlan]) -> list[SpecRun]:
        claims = claims_of(instance, self.properties)
        stepper: Stepper = (NativeStepper if instance.compiled else InterpretedStepper)(
            instance, claims
        )
        length = size.length // (3 if _is_steered(instance, self.code.adapter) else 1)
        runs = []
        for run in RunDrawer(stepper, length, 3 if instance.compiled else 1).runs(plans):
            self.code.deadline.check()
            runs.append(run)
        return runs

    def _note(self, size: Size, result: _SizeResult) -> None:
        """Add the result of a size. Raises LimitReached and KeyboardInterrupt."""
        self._counts.add(result.counts)
        if result.counts.runs and not result.failure:
            self._driven.append(size)
        options = " ".join(f"--set {n}={str(v).lower()}" for n, v in size.parameters.items())
        if result.too_large:
            self._omissions.append(OmissionKind.TOO_LARGE.of(options, result.too_large))
        kind = OmissionKind.LARGER_SPEC_FAILS
        if result.spec_failure and all(one.kind is not kind for one in self._omissions):
            command = f"quorate check {self.model} {options}"
            self._omissions.append(kind.of(f"{result.spec_failure} (`{command}`)"))
        if result.stopped is not None:
            raise KeyboardInterrupt if result.stopped == INTERRUPTION else LimitReached

    def _finding(self, size: Size, failure: RunFailure) -> LargerFinding | None:
        """Shrink a failure. If it is only a limit or a doubt, note that and return None."""
        shrinker = FailureShrinker(self.sizes, self.code, size, failure, self.budget)
        try:
            shrinker.shrink()
        except Limit.TIME.reached():
            self._omissions.append(OmissionKind.UNSHRUNK_FAILURE.of())
        instance, size, failure = shrinker.instance, shrinker.size, shrinker.failure
        run, divergence = failure.run, failure.divergence
        if (name := shrinker.fixed_parameter()) is not None:
            self.sizes.ceilings[name] = size.raised[name][-1]
            subject = f"{name}={size.parameters[name]}"
            self._omissions.append(OmissionKind.FIXED_SIZE.of(subject, divergence.reason))
            return None
        if divergence.outcome is Outcome.INCONCLUSIVE and _is_steered(instance, self.code.adapter):
            self._omissions.append(OmissionKind.SAMPLE.of("longer runs", divergence.reason))
            return None
        meta = TraceMeta(
            model=instance.name,
            parameters=size.parameters,
            flaws=instance.flaws,
            engine="conform",
            processes=instance.processes,
            note=divergence.reason,
        )
        names = tuple(one.name for one in instance.ir.variables)
        trace = Trace(names, run.states, run.labels, meta)
        return LargerFinding(instance, DivergenceGroup(divergence, 1, trace))
