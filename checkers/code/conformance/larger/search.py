"""Takes random runs in each larger size, and turns their failures into findings and omissions."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Collection, Container, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial
from typing import NamedTuple

from quorate.checkers.specs.explorer.states.layout import LayoutError, layout_of
from quorate.checkers.specs.second_opinion.aliasing import may_differ
from quorate.harness.adapter import Adapter, Control, KeyedAdapter, background_actions
from quorate.harness.coroutines import strict_awaiting
from quorate.harness.lockstep.coverage import ComparedVariableCounts
from quorate.harness.lockstep.external import ExternalAdapter
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.evaluation.traps import is_limit, unsafe_store
from quorate.language.instance import Instance
from quorate.language.ir.capacity import CapacityLimitReached, Key
from quorate.language.ir.nodes import Kind
from quorate.language.retries import with_capacity
from quorate.language.values.labels import Trap
from quorate.support.limits import (
    NO_DEADLINE,
    Cancelled,
    Cause,
    Deadline,
    Limit,
    LimitReached,
    Stop,
)
from quorate.support.omissions import INTERRUPTION, Omission, OmissionKind, Variant
from quorate.support.omissions.lists import has_interrupt
from quorate.support.plurals import counted
from quorate.support.system import shared_memory
from quorate.traces.formatting import step_text
from quorate.traces.spec_run import SpecRun
from quorate.traces.trace import Outcome, setting_text

from ..campaign_plan import IN_MEMORY, CampaignPlan
from ..kept_runs import DrawnRuns, KeptRuns
from ..result import DivergenceGroup, campaign_trace
from ..runner.workers import together
from .drawing import LONG, PilingDrawer, RunDrawer, RunPlan, drawn_plans
from .driving import CodeUnderTest, InterruptedAfter, RunCounts, RunFailure
from .fixed_sizes import fixed_parameter, is_full, rests_on_loss
from .keys.search import FEW_KEYS, KeyTester
from .shrinking import FailureShrinker, followed, smallest_spec_failure
from .sizes import GROWTHS, InstanceSizes, Parameters, Size
from .steppers import InterpretedStepper, NativeStepper, Stepper

RUNS = 360
"""The default number of runs, for code in this process and a compiled spec."""
_SHRINKING = 400  # runs that a failure may cost
_CANDIDATES = 3  # walks of a compiled spec for each one that the code is driven along
_INTERPRETED = 3  # the cost of a run without compiled code
_KEPT = 1000  # steps of the best runs of a size, for other stages
_FOR_KEYS = 3  # One in so many plans goes to runs with several keys, which cost twice as much.
_PILED = 1000  # steps of the code in a size past its threshold
_PILES = 10  # runs in such a size
_WIDEST = 256  # words of a state in such a size: a wider one takes too long to compile and step
_WORTH_COMPILING = 400  # steps in one size
_RATION = 200  # steps of each size, if the code has a server
_ON_SERVER = 5  # the cost of a run then, since it has few steps
_WITH_THREADS = 4  # the cost of a run with threads or files
_SMALL = 5  # A quick campaign takes one in so many runs of each size.
_FEW_RUNS = 90  # which are all taken at once
_FAULTS = Kind.CRASH, Kind.DROP, Kind.DUPLICATE, Kind.PARTITION


class LargerFinding(NamedTuple):
    """A divergence, and the smallest instance that was found to show it."""

    instance: Instance
    group: DivergenceGroup


class AgreedRuns(NamedTuple):
    """Runs of a larger instance on which the code agrees, and its path in each step."""

    instance: Instance
    runs: Sequence[SpecRun]
    paths: Sequence[Sequence[int | None]]


@dataclass(frozen=True)
class LargerRuns:
    """The random runs in larger instances.

    1. `reached` has the highest value of each parameter that was raised, and `node_sets` are those
       of them that count nodes.
    2. `actions` counts the agreeing steps of each action, and `tears` the crashes between effects.
    3. The outcome of a `finding` may also be INCONCLUSIVE, or an error that a small instance has.
    4. `is_complete` is false if the deadline or an interrupt ended the runs.
    5. `agreed` has the best runs of two sizes, and those of any size that show a new path, if
       other stages can interrupt the code's steps.
    6. `keys` is the most keys that a run had, if the adapter is a `KeyedAdapter`.
    7. `fraction` is the share of the sizes that is done.
    8. The code `has_chosen` if it has left a drawn run for another that the spec allows. It has
       then changed the state with the `changing` actions.
    """

    runs: int = 0
    steps: int = 0
    reached: Mapping[str, int] = field(default_factory=dict)
    node_sets: tuple[str, ...] = ()
    actions: Mapping[str, int] = field(default_factory=dict)
    tears: int = 0
    compared: ComparedVariableCounts = field(default_factory=ComparedVariableCounts)
    omissions: tuple[Omission, ...] = ()
    finding: LargerFinding | None = None
    is_complete: bool = True
    agreed: tuple[AgreedRuns, ...] = ()
    keys: int = 0
    fraction: float = 0.0
    has_chosen: bool = False
    changing: Collection[str] = ()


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
    is_known_limit: Callable[[str, Collection[str]], bool] = lambda claim, raised: False,
    model: str = "SPEC",
    threshold: int = 0,
    plan: CampaignPlan = IN_MEMORY,
    compared: ComparedVariableCounts | None = None,
    known: Container[tuple[str, int]] = (),
    kept: KeptRuns | None = None,
) -> LargerRuns:
    """Drive code along random runs of instances that are larger than those with `parameters`.

    `make` builds an instance, or raises UsageError. Without `runs`, their number is `RUNS`, or less
    for what is slow. The spec is judged by its invariants and step properties among `properties`
    (None: all); `model` names it in the command that shows its failure. The result depends on
    `seed`, and not on `workers`. Some runs pile up more things than the code's `threshold`.
    The runs add to what was `compared` before. Those that are `kept` are not drawn. The `known`
    paths of each action have been seen in the small instances.
    """
    code = CodeUnderTest(adapter, flaws, step_limit, deadline)
    sizes = InstanceSizes(lambda x: _watched(make(x)), parameters, threshold, code.can_start)
    cost = _cost(sizes.example, adapter)
    if cost > _INTERPRETED:
        sizes.threshold = 0  # Such code has too few runs to spare any.
    is_rationed = plan.has_round_trips and not runs
    if is_rationed:
        cost = max(cost, _ON_SERVER)
    elif plan.resources.cost > 1:
        cost = max(cost, _WITH_THREADS)
    usual = min(RUNS // cost, plan.scaled(RUNS))
    plans = drawn_plans(len(sizes.example.ir.actions), runs or usual, seed)
    search = _Search(
        sizes=sizes,
        code=code,
        plans=plans,
        budget=_SHRINKING // min(cost, 10),
        properties=properties,
        is_known_limit=is_known_limit,
        model=model,
        workers=workers,
        progress=progress,
        counts=RunCounts(compared=compared or ComparedVariableCounts()),
        is_rationed=is_rationed,
        is_small=plan.is_quick and len(plans) > _FEW_RUNS and not is_rationed,
        known=known,
        kept=kept or KeptRuns(),
    )
    if isinstance(adapter, KeyedAdapter) and not background_actions(adapter):
        usual = len(plans) - len(plans) // _FOR_KEYS
        search.plans = plans[:usual]
        search.key_plans = plans[usual::2] or plans
    return search.result()


def _watched(instance: Instance) -> Instance:
    """The instance, with runs that end where Python would share what compiled code copies."""
    return instance.watched() if instance.compiled and may_differ(instance) else instance


def _cost(instance: Instance, adapter: Adapter) -> int:
    """The cost of a run, in runs of the fastest kind. It must not depend on a clock."""
    is_apart = adapter.control in (Control.PROCESS_NETWORK, Control.CLIENT_ONLY)
    if is_apart and not isinstance(adapter, ExternalAdapter):  # A program keeps its process.
        return 50
    if _is_steered(instance, adapter):
        return 10
    return 1 if instance.compiled else _INTERPRETED


def _has_moments(adapter: Adapter) -> bool:
    """True if other stages can crash or overlap the code inside its steps."""
    return adapter.control is Control.SCHEDULED or isinstance(adapter, ExternalAdapter)


def _is_steered(instance: Instance, adapter: Adapter) -> bool:
    return bool(instance.processes) and adapter.control is Control.SCHEDULED


@dataclass
class _SizeResult:
    """The runs in one size. `stopped` is the exception that has ended them early.

    `capacities` are those that the instance needs for the `best` runs. `paths` has the
    code's path in those of their steps in which crashes and overlaps may begin.
    """

    counts: RunCounts = field(default_factory=RunCounts)
    best: Sequence[SpecRun] = ()
    paths: Sequence[Sequence[int | None]] = ()
    capacities: Mapping[Key, int] = field(default_factory=dict)
    failure: RunFailure | None = None
    spec_failure: SpecRun | None = None
    too_large: str = ""
    stopped: type[BaseException] | None = None
    drawn: tuple[str, DrawnRuns] | None = None


@dataclass
class _Search:
    sizes: InstanceSizes
    code: CodeUnderTest
    plans: Sequence[RunPlan]
    budget: int
    properties: Collection[str] | None
    is_known_limit: Callable[[str, Collection[str]], bool]
    model: str
    workers: int
    progress: Callable[[str], None]
    counts: RunCounts
    kept: KeptRuns
    key_plans: Sequence[RunPlan] = ()
    is_rationed: bool = False
    """True if steps are so slow that each size gets only its best runs."""
    is_small: bool = False
    """True if each size gets only a part of its runs."""
    known: Container[tuple[str, int]] = ()

    def __post_init__(self) -> None:
        self._driven = list[Size]()
        self._omissions: list[Omission] = []
        self._keys: KeyTester | None = None
        self._most_keys = 0
        self._best: dict[int, tuple[Size, _SizeResult]] = {}
        self._shrinking = self.code.deadline.remaining / 2  # seconds, even after the time limit
        self._count = len(self.sizes.chosen())
        self._left = list(range(self._count))
        self._ahead: dict[int, _SizeResult] = {}  # sizes that workers have done out of order
        self._done = shared_memory(self._count)  # a flag for each size

    def result(self) -> LargerRuns:
        """Search, and sum up."""
        finding = None
        is_complete = False
        omissions: list[Omission] = []
        done = self.counts
        try:
            with strict_awaiting(self.code.adapter):
                finding = self._searched() or self._with_keys()
            is_complete = True
        except KeyboardInterrupt:
            omissions.append(INTERRUPTION)
        except (Cancelled, LimitReached) as error:
            if Stop.of(error).kind is not Limit.TIME:
                raise
            made = f"{done.runs:,} of {counted(len(self.plans), 'run')}"
            omissions.append(OmissionKind.STOPPED.of(f"larger instances: only {made} in time"))
        omissions += self._keys.doubts if self._keys else ()
        raised = dict.fromkeys(name for size in self._driven for name in size.raised)
        reached = {n: max(int(size.parameters[n]) for size in self._driven) for n in raised}
        return LargerRuns(
            runs=done.runs,
            steps=done.steps,
            reached=reached,
            node_sets=tuple(name for name in self.sizes.node_sets if name in reached),
            actions=dict(done.actions),
            tears=done.tears,
            compared=done.compared,
            omissions=tuple(dict.fromkeys((*self._omissions, *omissions))),
            finding=finding,
            is_complete=is_complete,
            agreed=() if finding else tuple(self._agreed()),
            keys=self._most_keys,
            fraction=1 - len(self._left) / self._count,
            has_chosen=done.has_chosen,
            changing=done.changing,
        )

    def _agreed(self) -> Iterator[AgreedRuns]:
        """The kept runs of sizes that the code is made for. Under CPython, copies have no steps."""
        ceilings = self.sizes.ceilings.items()
        for size, result in self._best.values():
            instance = self.sizes.fresh(size.parameters)
            runs = result.best
            if instance and all(int(size.parameters[name]) <= most for name, most in ceilings):
                instance.take_capacities(result.capacities)
                own = runs if instance.compiled else [followed(instance, run) for run in runs]
                yield AgreedRuns(instance, own, result.paths)

    def _tell(self, steps: int) -> None:
        sizes = f"{sum(self._done[: self._count])} of {counted(self._count, 'size')}"
        self.progress(f"{sizes}, {counted(self.counts.steps + steps, 'step')}")

    def _searched(self) -> LargerFinding | None:
        """Take the sizes in order. After a limit of the code, the rest are chosen again."""
        while self._left:
            sizes = self.sizes.chosen()
            self._count = min(self._count, len(sizes))  # A ceiling can make sizes coincide.
            if not any(size.raised for size in sizes) and not self.sizes.ceilings:
                is_listed = self.sizes.example.declared_sizes() is not None
                kind = OmissionKind.NO_GROWTH if is_listed else OmissionKind.NO_LARGER_INSTANCE
                self._omissions.append(kind.of())
            self._left = [at for at in self._left if at < len(sizes)]
            for at, result in self._results(sizes):
                size = sizes[at]
                if self.workers > 1 and result.failure and not self._repeats(size, result.failure):
                    self.workers = 1  # Their sessions share something, such as a file.
                    break
                self._note(at, size, result)
                ceilings = dict(self.sizes.ceilings)
                if result.failure and (finding := self._finding(size, result.failure)):
                    return finding
                if ceilings == self.sizes.ceilings:  # Otherwise another size has its number.
                    self._left.remove(at)
        return None

    def _with_keys(self) -> LargerFinding | None:
        """Take runs of several keys at once, in the first size or else in a small instance."""
        if not self.key_plans:
            return None
        size = self.sizes.chosen()[0]
        instance = self.sizes.fresh(size.parameters) or self.sizes.example
        tester = self._keys = KeyTester(instance, self.code)
        plans = self.key_plans
        if self.is_small:
            plans = plans[: 1 + len(plans) // _SMALL]
        failure = tester.searched(plans, self.sizes.threshold, self.counts, self._tell)
        if failure is None:
            self._most_keys = tester.most_keys
            return None
        instance = tester.instance
        failure = tester.shrunk(failure, self.progress)
        if tester.was_interrupted:
            self._omissions.append(INTERRUPTION)
        try:
            small = self.sizes.fresh(size.small)
            if small and (again := KeyTester(small, self.code).like(failure)):
                instance = small
                failure = again
        except KeyboardInterrupt:
            self._omissions.append(INTERRUPTION)
        first = failure.divergence
        if failure.steps.count > FEW_KEYS and first.label and first.outcome is Outcome.STEP_REFUSED:
            subject = f"{step_text(first.label)} with {failure.steps.count} keys"
            self._omissions.append(OmissionKind.FULL.of(subject))
            return None
        if self.code.deadline.is_over:
            self._omissions.append(OmissionKind.UNSHRUNK_FAILURE.of())
        trace = campaign_trace(instance, failure.run, first.reason, keys=failure.steps)
        return LargerFinding(instance, DivergenceGroup(first, 1, trace))

    def _repeats(self, size: Size, failure: RunFailure) -> bool:
        instance = self.sizes.fresh(size.parameters)
        if failure.hangs or instance is None:
            return True
        code = replace(self.code, deadline=NO_DEADLINE)
        return code.failure(instance, size.parameters, [failure.run]) is not None

    def _results(self, sizes: Sequence[Size]) -> Iterator[tuple[int, _SizeResult]]:
        """Yield the results of the sizes that are left, up to one that fails."""
        left = [at for at in self._left if at not in self._ahead]
        workers = min(self.workers, len(left))
        for own in together(partial(self._share, sizes), left, workers, self._tell):
            self._ahead |= own
        stopped = {at: result.stopped for at, result in self._ahead.items() if result.stopped}
        for at in stopped:
            if not self._ahead[at].failure:
                self._note(at, sizes[at], self._ahead.pop(at))
        for at in sorted(self._ahead) if stopped else list(self._left):
            if at not in self._ahead:  # Its worker has stopped at a failure that was excused.
                return
            result = self._ahead.pop(at)
            if result.failure:
                self._ahead = {}
            yield at, result
            if result.failure:
                break
        if stopped:
            raise stopped[min(stopped)]

    def _share(
        self, sizes: Sequence[Size], numbers: Iterable[int], tell: Callable[[int], None]
    ) -> dict[int, _SizeResult]:
        """Try some of the sizes in this process."""
        own = list(numbers)
        found: dict[int, _SizeResult] = {}

        def counting(steps: int) -> None:
            tell(steps + sum(result.counts.steps for result in found.values()))

        for at in own:
            # One turn is enough for an instance that is no larger.
            later = (later.parameters for later in sizes[at + 1 :])
            is_left_out = not sizes[at].raised and sizes[at].parameters in later
            plans = () if is_left_out else self._plans_of(at, sizes)
            found[at] = self._tried(sizes[at], plans, counting)
            if found[at].failure or found[at].stopped:
                break
            self._done[at] = True
        return found

    def _plans_of(self, at: int, sizes: Sequence[Size]) -> Sequence[RunPlan]:
        """The usual sizes divide the plans. A further one is for one parameter, and gets fewer.

        The sizes with long runs pay for those past the code's threshold.
        """
        usual = len(GROWTHS)
        plans = self.plans[at % usual :: usual * (1 if at < usual else 2)]
        can_pay = sizes[at].length > LONG and not sizes[at].threshold
        if can_pay and any(size.threshold and not self._is_too_wide(size) for size in sizes):
            return plans[::2]
        return plans

    def _is_too_wide(self, size: Size) -> bool:
        """True if a size past the threshold would take too long to compile."""
        instance = self.sizes.fresh(size.parameters)
        return instance is None or (self.sizes.example.compiled and _is_wide(instance))

    def _tried(
        self, size: Size, plans: Sequence[RunPlan], tell: Callable[[int], None]
    ) -> _SizeResult:
        """Draw the runs of one size, and drive the code along them."""
        result = _SizeResult()
        if not plans:
            return result
        if (instance := self.sizes.fresh(size.parameters)) is None:
            return _SizeResult(too_large="the spec cannot be built in that size")
        if size.threshold and self._is_too_wide(size):
            return _SizeResult(too_large="its states are too large")
        try:
            runs, result.spec_failure = self._recalled_or_drawn(instance, size, plans, result)
            if self.is_small:
                del runs[max(1 + len(runs) // _SMALL, _KEPT // size.length * size.is_reused) :]
            if self.is_rationed:
                runs = list(_first_steps(runs, _RATION))
            result.failure = self.code.failure(instance, size.parameters, runs, result.counts, tell)
            runs = [result.counts.followed.pop(at, run) for at, run in enumerate(runs)]
            if size.raised and _has_moments(self.code.adapter):
                reused = _KEPT // size.length if size.is_reused else 0
                result.best, result.paths = self._starts(runs, result.counts.paths, reused)
                result.capacities = instance.capacities
        except (SpecErrors, CapacityLimitReached) as error:
            result.too_large = str(error).partition("\n")[0]
        except InterruptedAfter as interrupt:
            (result.failure,) = interrupt.args
            result.stopped = KeyboardInterrupt
        except (LimitReached, KeyboardInterrupt) as error:
            result.stopped = type(error)
        return result

    def _starts(
        self, runs: Sequence[SpecRun], paths: Sequence[Sequence[int | None]], reused: int
    ) -> tuple[list[SpecRun], list[Sequence[int | None]]]:
        """The first runs, and the shortest beginning of any run that ends in each new path."""
        places = (
            (at, number, (label.action, path))
            for number, (run, own) in enumerate(zip(runs, paths, strict=False))
            for at, (label, path) in enumerate(zip(run.labels, own, strict=False))
            if path is not None
        )
        new = {kind: (at, number) for at, number, kind in sorted(places, reverse=True)}
        kept = list(runs[:reused])
        kept_paths = list[Sequence[int | None]](paths[:reused])
        for kind, (at, number) in new.items():
            if kind not in self.known and number >= reused:
                kept.append(runs[number].until(at + 1))
                kept_paths.append([*[None] * at, kind[1]])
        return kept, kept_paths

    def _recalled_or_drawn(
        self, instance: Instance, size: Size, plans: Sequence[RunPlan], result: _SizeResult
    ) -> tuple[list[SpecRun], SpecRun | None]:
        kinds = [action.kind for action in instance.ir.actions]
        is_steered = _is_steered(instance, self.code.adapter)
        claims = self.properties and sorted(self.properties)
        key = repr((size, plans, kinds, instance.flaws, instance.compiled, claims, is_steered))
        if drawn := self.kept.recalled(key, partial(_adopted, instance)):
            return list(drawn.runs), drawn.failing
        runs, failing = with_capacity(instance, partial(self._drawn, instance, size, plans))
        if failing is None or instance.compiled:
            result.drawn = key, DrawnRuns(tuple(runs), failing, instance.capacities)
        return runs, failing

    def _drawn(
        self, instance: Instance, size: Size, plans: Sequence[RunPlan]
    ) -> tuple[list[SpecRun], SpecRun | None]:
        length = size.length // (3 if _is_steered(instance, self.code.adapter) else 1)
        claims = instance.safety_claims(self.properties)
        stepper: Stepper = InterpretedStepper(instance, claims)
        candidates = 1
        if self.sizes.example.compiled and length * len(plans) >= _WORTH_COMPILING:
            with suppress(SpecErrors):  # This size may be too large to compile.
                if instance.compiled:
                    stepper = NativeStepper(instance, claims)
                    candidates = _CANDIDATES
            plans = plans if candidates > 1 else plans[::_INTERPRETED]
        if size.threshold:
            faults = [action.name for action in instance.ir.actions if action.kind in _FAULTS]
            piling = PilingDrawer(stepper, length, self.code.deadline, size.threshold, faults)
            best = piling.runs(plans, _CANDIDATES)[:_PILES]
            return list(_first_steps(best, _PILED)), piling.failing
        if length >= LONG:  # Few of these are worth the code's time, and they are hard to find.
            plans = plans[::2]
            candidates = candidates * (2 if candidates > 1 else 1)
        drawer = RunDrawer(stepper, length, self.code.deadline)
        return drawer.runs(plans, candidates, aims=size.is_aimed), drawer.failing

    def _note(self, at: int, size: Size, result: _SizeResult) -> None:
        """Add the result of a size."""
        self.counts.add(result.counts)
        if result.drawn is not None:
            self.kept.keep(*result.drawn)
        if result.counts.runs and not result.failure:
            self._driven.append(size)
            if result.best:
                self._best[at] = size, result
        if result.too_large:
            self._omissions.append(OmissionKind.TOO_LARGE.of(_options(size), result.too_large))
        if result.stopped is KeyboardInterrupt:
            self._omissions.append(INTERRUPTION)
        doubts = (omission for omission in self._omissions if omission.is_doubt)
        is_known = any(doubt.kind is OmissionKind.LARGER_SPEC_FAILS for doubt in doubts)
        if result.spec_failure is not None and not is_known:
            self._omissions += self._spec_failure(size, result.spec_failure)

    def _spec_failure(self, size: Size, run: SpecRun) -> Iterator[Omission]:
        size, failed = smallest_spec_failure(self.sizes, size, run, self.properties)
        instance = self.sizes.instance(size.parameters)
        is_other = size.raised.keys() & self.sizes.numbers or self.sizes.has_losses(size.parameters)
        if failed is None or instance is None or is_other:
            return  # The spec need not hold with another quorum, or with losses.
        if isinstance(failed.cause, Trap) and (store := unsafe_store(failed.cause)):
            yield Variant.SHARED_IN_OTHER_SIZES.of(f"{store}, with {_options(size)}")
            return
        if isinstance(failed.cause, Trap) and is_limit(failed.cause):
            yield OmissionKind.TOO_LARGE.of(_options(size), str(failed))
            return
        words = ["quorate check", shlex.quote(self.model), _options(size)]
        words += [f"--flaw {flaw}" for flaw in instance.flaws]
        words += [f"--property {failed.cause}"] if isinstance(failed.cause, str) else []
        doubt = OmissionKind.LARGER_SPEC_FAILS.of(f"{failed}, as `{' '.join(words)}` shows")
        if isinstance(failed.cause, str) and self.is_known_limit(failed.cause, size.raised):
            subject = f"{doubt.subject}; this declared limit may hide other failures in that size"
            yield replace(doubt, subject=subject, is_doubt=False, own_cause=Cause.CHOSEN)
        else:
            yield doubt

    def _finding(self, size: Size, failure: RunFailure) -> LargerFinding | None:
        """Shrink a failure. If it is only a limit or a doubt, note that and return None."""
        code = replace(self.code, deadline=NO_DEADLINE)
        shrunk = FailureShrinker(
            sizes=self.sizes,
            code=code,
            size=size,
            failure=failure,
            budget=0 if has_interrupt(self._omissions) else self.budget,
            deadline=Deadline(max(self.code.deadline.remaining, self._shrinking)),
            progress=self.progress,
        )
        # On the scheduled loop, a step that is not steered has no result only if it waits for ever.
        waits = code.adapter.control is Control.SCHEDULED and not shrunk.instance.processes
        if failure.divergence.outcome is Outcome.INCONCLUSIVE and not (waits or failure.hangs):
            reason = failure.divergence.reason
            self._omissions.append(OmissionKind.UNDECIDED_RUN.of(_options(size), reason))
            return None
        try:
            return self._judged(shrunk)
        except KeyboardInterrupt:
            self._omissions.append(INTERRUPTION)
            shrunk.deadline = Deadline(0)
            if finding := self._judged(shrunk):
                return finding
            raise

    def _judged(self, shrunk: FailureShrinker) -> LargerFinding | None:
        shrunk.shrink()
        instance = shrunk.instance
        size = shrunk.size
        failure = shrunk.failure
        if self.sizes.has_losses(size.parameters) and rests_on_loss(shrunk, self.counts.compared):
            self._omissions.append(_untried_losses(failure))
            return None
        if (name := fixed_parameter(shrunk, self.plans)) is not None:
            self.sizes.ceilings[name] = size.raised[name][-1]
            subject = f"{name}={size.parameters[name]}"
            self._omissions.append(OmissionKind.FIXED_SIZE.of(subject, failure.divergence.reason))
            return None
        if is_full(shrunk):
            step = step_text(failure.run.labels[-1])
            self._omissions.append(OmissionKind.FULL.of(f"{step} with {_options(size)}"))
            return None
        if difference := with_capacity(instance, lambda: _difference(instance, failure.run)):
            self._omissions.append(OmissionKind.UNCONFIRMED.of(_options(size), difference))
            return None
        self._omissions += map(_guessed_switch, self.sizes.guessed_losses(size.parameters))
        if shrunk.deadline.is_over:
            self._omissions.append(OmissionKind.UNSHRUNK_FAILURE.of())
        first = failure.divergence
        trace = campaign_trace(instance, failure.run, first.reason, parameters=size.parameters)
        return LargerFinding(instance, DivergenceGroup(first, 1, trace))


def _adopted(instance: Instance, drawn: DrawnRuns) -> DrawnRuns:
    """Under CPython, copies have no steps. A compiled spec only checks the first run."""
    instance.take_capacities(drawn.capacities)
    checked = 1 if instance.compiled else len(drawn.runs)
    stepper = InterpretedStepper(instance)
    own = [stepper.retraced(run) for run in drawn.runs[:checked]]
    return drawn._replace(runs=[*own, *drawn.runs[checked:]])


def _is_wide(instance: Instance) -> bool:
    """True if an instance is too large to be compiled at once."""
    if not instance.compiled:
        return True
    try:
        return sum(layout_of(variable.type).size for variable in instance.ir.variables) > _WIDEST
    except LayoutError:
        return True


def _first_steps(runs: Sequence[SpecRun], steps: int) -> Iterator[SpecRun]:
    """The first runs, up to the one with which they have so many steps."""
    for run in runs:
        if steps > 0:
            yield run
        steps -= len(run.labels)


def _guessed_switch(name: str) -> Omission:
    """The doubt beside a failure that only the name of a parameter has led to."""
    doubt = OmissionKind.GUESSED_ROLE.of(
        f"`{name}` is taken to switch losses on", "a run had it on"
    )
    remedy = f"add an instance with `{name} = true` if that is right, and rename it if not"
    return replace(doubt, own_remedy=remedy)


def _untried_losses(failure: RunFailure) -> Omission:
    """The omission for a run that has failed only because a message could be lost."""
    losses = [label.action for label in failure.run.labels if label.kind is Kind.DROP]
    cause = "the code does not start in an instance that has them"
    if losses:
        cause = f"the adapter seems to have no case for `{losses[-1]}`"
    return OmissionKind.NO_LOSS.of(f"{cause} ({failure.divergence.reason})")


def _options(size: Size) -> str:
    assignments = (f"{name}={setting_text(value)}" for name, value in size.parameters.items())
    return " ".join(f"--set {shlex.quote(assignment)}" for assignment in assignments)


def _difference(instance: Instance, run: SpecRun) -> str:
    """The first step of a run that CPython takes otherwise than the compiled spec, if one does."""
    reference = instance.reference()
    for state, label in zip(run.states, run.labels if instance.compiled else (), strict=False):
        reference.taken(state, label)
    return instance.difference
