"""Makes all kinds of run of free nodes, and gathers their failures."""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from functools import partial
from random import Random

from quorate.harness.nodes.events import EventKind, RecordedEvent
from quorate.harness.nodes.run import NodeRun
from quorate.harness.nodes.schedule import NodeSchedule, NodeStep
from quorate.harness.nodes.simulator import SLOW_WORK, FaultMix, NodeSimulator
from quorate.harness.simulation.session import LINEARIZABLE, SETTLES
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline, Limit
from quorate.support.memory import collecting_seldom
from quorate.support.processes import announce_finding
from quorate.traces.trace import Trace

from .repeating import FailureShrinker, failure_of, states_of
from .results import NodeFailure, NodeResult, SteeredTrace
from .rounds import Rounds
from .scenarios import ScenarioRun
from .steering import Attempt, Progress, Steering
from .tester import NodeTester
from .waypoints import waypoints_of

FAILED_WRITES = "failed writes"
LASTING_PARTITIONS = "lasting partitions"
"""The names under which these are counted."""
_LENGTHS = (150, 400)  # steps of a timed run
_ROUND_LENGTHS = (30, 100, 200, 300)  # The first is for protocols that decide once.
_TAILS = (0, 40, 150)  # random steps after a trace
_FAILING = (0, 0.02, 0.1)  # the chance, at each step, that one of the node's next writes fails
_SLOW_NODES = 0.7
_SETTLING_SHARE = 0.15
_COMPARED_RUNS = 3
_COMPARED_STEPS = 300
_FIRST_SHRINKING = 120_000  # events
_LATER_SHRINKING = 40_000
_SEEDS = 1 << 31
_WORDS = {
    EventKind.START: "starts",
    EventKind.CRASH: "crashes",
    EventKind.DELIVER: "deliveries",
    EventKind.TIMEOUT: "time-outs",
    EventKind.REQUEST: "requests",
    EventKind.DISCONNECT: "disconnections",
    EventKind.DONE: "ends of work",
}


class Guide:
    """A trace to steer by, with the `best` of the attempts at it."""

    def __init__(self, name: str, trace: Trace, tester: NodeTester) -> None:
        self.waypoints = waypoints_of(trace, tester.layout)
        self.best = SteeredTrace(name, trace.meta.property, len(trace.labels), led=0, attempts=0)
        self._furthest: Attempt | None = None
        self._attempts: list[tuple[Attempt, Progress, bool]] = []
        self._never_followed = {waypoint.number for waypoint in self.waypoints}

    def next_attempt(self, random: Random) -> Attempt:
        """A new attempt, or more often the best one with other choices at its obstacle."""
        if self._furthest and self.best.led < len(self.waypoints) and random.random() < 0.6:
            return self._furthest.varied_at(self.best.led + 1, random)
        return Attempt(random.randrange(_SEEDS))

    def note(self, attempt: Attempt, progress: Progress, *, is_reproduced: bool) -> None:
        """Count an attempt. A step that it has followed is no longer passed over in any."""
        self._attempts.append((attempt, progress, is_reproduced))
        self._never_followed.intersection_update(progress)
        self.best = replace(self.best, led=0, is_reproduced=False, attempts=len(self._attempts))
        for tried, obstacles, has_reproduced in self._attempts:
            steered = replace(self._steered(obstacles), is_reproduced=has_reproduced)
            if (has_reproduced, steered.led) >= (self.best.is_reproduced, self.best.led):
                self.best = steered
                self._furthest = tried

    def _steered(self, progress: Progress) -> SteeredTrace:
        """Find the first obstacle that the code has not overcome, or that an attempt avoided."""
        passed_over = []
        led = len(self.waypoints)
        reason = (
            f"step {led + 1} needs a node that the cluster lacks" if led < self.best.steps else ""
        )
        is_faced = False
        for number, obstacle in sorted(progress.items()):
            if not (obstacle.is_overcome and number in self._never_followed):
                led = number - 1
                reason = f"step {number}, {self.waypoints[led].label.action}: {obstacle.reason}"
                is_faced = obstacle.is_faced
                break
            passed_over.append(number)
        return replace(
            self.best,
            led=led,
            obstacle=reason,
            has_faced_obstacle=is_faced,
            passed_over=tuple(passed_over),
        )


class NodeSearch:
    """Each method adds a run to the `result`, and may raise LimitReached."""

    def __init__(self, tester: NodeTester, seed: int | str, deadline: Deadline) -> None:
        self.result = NodeResult(never_requested=tester.workload.impossible)
        self.found: set[str] = set()
        self._tester = tester
        self._random = Random(seed)
        self._deadline = deadline
        self._clock = Deadline()
        self._seen: Counter[Hashable] = Counter()
        self._scenario_runs: Counter[str] = Counter()
        self._compared = _COMPARED_RUNS
        self._is_undecided = False
        self._settling = 0  # events
        self._has_streams = tester.has_streams
        tester.monitor.muted.clear()

    def branch(self, seed: str, scenario_runs: int, *, compares: bool) -> NodeSearch:
        """A search with a result of its own, which knows of this one's runs and of no others.

        It passes over some `scenario_runs`, which other branches take.
        """
        tester = self._tester
        tester.has_streams = self._has_streams
        tester.monitor.cluster.ever_compacted.clear()
        new = NodeSearch(tester, seed, self._deadline)
        new.found |= self.found
        new._seen += self._seen
        new._scenario_runs += self._scenario_runs
        new._compared = int(compares and self.result.is_deterministic)
        new._is_undecided = self._is_undecided
        new.result.scenarios = dict.fromkeys(self.result.scenarios, 0)
        new.result.never_compacted = self.result.never_compacted
        for _ in range(scenario_runs):
            new._scenario_runs.update(filter(None, [new.next_scenario()]))
        tester.monitor.muted |= self.found
        return new

    def plan_scenarios(self) -> None:
        """Note in the result the scenarios that apply, and the sequences that they compact."""
        has_reads = self._tester.options.has_reads
        scenarios = self._tester.monitor.scenarios
        names = [name for name in scenarios if has_reads or not scenarios[name].reads]
        self.result.scenarios = dict.fromkeys(names, 0)
        sequences = {scenarios[name].compacts for name in names}
        self.result.never_compacted = tuple(sorted(filter(None, sequences)))

    def next_scenario(self) -> str | None:
        """The least tried scenario. While no node compacts, one that needs it gets a single run."""
        scenarios = self._tester.monitor.scenarios
        runs = self._scenario_runs
        futile = {scenarios[name].compacts for name in runs} & {*self.result.never_compacted}
        useful = (name for name in self.result.scenarios if scenarios[name].compacts not in futile)
        return min(useful, key=runs.__getitem__, default=None)

    @contextmanager
    def limited(self, *, has_failed: bool = False) -> Iterator[None]:
        """Leave a block at the time limit, an interrupt, or an error that would hide a failure."""
        try:
            with collecting_seldom():
                yield
        except Limit.TIME.reached():
            self.result.is_late = True
        except KeyboardInterrupt:
            self.result.was_interrupted = True
        except UsageError as error:
            if not (has_failed or self.result.failures):
                raise
            self.result.error = str(error).partition("\n")[0]

    def run_in_rounds(self) -> None:
        """A run of random moves, in which clocks stand still if the options allow that."""
        with self._running(self._random.randrange(_SEEDS)) as run:
            self._go_on(run, self._random.choice(_ROUND_LENGTHS))
            failure = self._conclude(run, settles=self._may_settle)
        self.add(failure)
        self._compare_if_early(run)

    def timed_run(self) -> None:
        """A run under random faults, in which all clocks run."""
        with self._running(self._random.randrange(_SEEDS)) as run:
            self._disturb(run, self._random.choice(_LENGTHS))
            failure = self._conclude(run, settles=True)
        self.add(failure)
        self._compare_if_early(run)

    def steered_run(self, guide: Guide, *, goes_on: bool = False) -> None:
        """A run along a trace. Random steps may follow, since the code can be a step behind.

        If it `goes_on`, they also follow the time without faults.
        """
        monitor = self._tester.monitor
        claim = guide.best.claim
        monitor.tracker.wanted.add(claim)
        if not guide.best.is_reproduced:
            monitor.muted.discard(claim)
        attempt = guide.next_attempt(self._random)
        with self._running(attempt.seed) as run:
            steering = Steering(self._tester, run, attempt, self._deadline.check)
            progress = steering.follow(guide.waypoints)
            tail = _TAILS[guide.best.attempts % len(_TAILS)]
            self._disturb(run, tail)
            failure = None if tail else self._settled(run)
            if goes_on and not (tail or failure or run.severed):
                self._go_on(run, self._random.choice(_ROUND_LENGTHS[:-1]))
            failure = failure or self._conclude(run, settles=False)
            is_reached = claim in monitor.tracker.reached_now
            is_reproduced = is_reached or bool(failure and failure.name == claim)
        self.add(failure and replace(failure, steered_by=guide.best.name))
        monitor.tracker.wanted.discard(claim)
        monitor.muted |= self.found
        guide.note(attempt, progress, is_reproduced=is_reproduced)
        self._compare_if_early(run)

    def scenario_run(self, name: str) -> None:
        """A run through a scenario, which random steps may follow. Later ones have slow disks."""
        tester = self._tester
        random = self._random
        scenario = tester.monitor.scenarios[name]
        self._scenario_runs[name] += 1
        with self._running(random.randrange(_SEEDS)) as run:
            steered = ScenarioRun(tester, run, random, self._deadline.check)
            if self._scenario_runs[name] % 2 == 0:
                steered.slow = {node for node in run.nodes if random.random() < _SLOW_NODES}
            self.result.scenarios[name] += steered.follow(scenario)
            is_first = self._scenario_runs[name] == 1
            if not scenario.settles:
                self._go_on(run, random.choice(_TAILS[:2]))
            failure = self._conclude(run, settles=scenario.settles or is_first or self._may_settle)
        self.add(failure and replace(failure, steered_by=name))
        self._compare_if_early(run)

    @contextmanager
    def _running(self, seed: int) -> Iterator[NodeRun]:
        compacted = self._tester.monitor.cluster.ever_compacted
        result = self.result
        self._deadline.check()
        with self._tester.running(seed) as run:
            result.runs += 1
            try:
                yield run
            finally:
                result.events += len(run.history)
                result.happened.update(_WORDS[event.kind] for event, _, _ in run.history)
                result.happened.update(SLOW_WORK for step in run.steps if step.slow)
                failed = (0 < x.event.failing_write <= x.reaction.writes for x in run.history)
                result.happened.update(FAILED_WRITES for has_failed in failed if has_failed)
        result.never_compacted = tuple(
            name for name in result.never_compacted if name not in compacted
        )
        self._has_streams = self._tester.has_streams

    def _let_writes_fail(self, run: NodeRun) -> None:
        if run.options.failing_writes:
            run.with_faults = partial(self._with_failing_write, self._random.choice(_FAILING))

    def _with_failing_write(self, chance: float, step: NodeStep) -> NodeStep:
        if self._random.random() < chance and self._tester.world.can_restart(step.node):
            return step._replace(failing_write=1 + int(self._random.expovariate(0.4)))
        return step

    def _compare_if_early(self, run: NodeRun) -> None:
        if self.result.runs <= self._compared:
            steps = tuple(run.steps[:_COMPARED_STEPS])
            self.compare_two_runs(NodeSchedule(run.setup.seed, steps), run)

    def _go_on(self, run: NodeRun, steps: int) -> None:
        if run.options.is_timed:
            self._disturb(run, 2 * steps)
        elif steps:
            self._let_writes_fail(run)
            rounds = Rounds(self._tester, run, self._random, self._seen, self._deadline.check)
            rounds.play(steps)
            self.result.happened += rounds.happened

    def _disturb(self, run: NodeRun, steps: int) -> None:
        if steps:
            self._let_writes_fail(run)
            mix = FaultMix.drawn(self._random, run)
            world = self._tester.world
            simulator = NodeSimulator(run, world, mix, self._random, self.result.happened)
            simulator.disturb(steps, self._deadline.check)

    @property
    def _may_settle(self) -> bool:
        """True while the times without faults have had no more than their share of the events."""
        is_asked = self._tester.options.lasting_partitions
        return is_asked or self._settling <= _SETTLING_SHARE * self.result.events

    def _settled(self, run: NodeRun) -> NodeFailure | None:
        """End the faults, and demand progress."""
        tester = self._tester
        was_stuck = SETTLES in self.found or self._is_undecided  # That takes long.
        if run.violated is not None or (was_stuck and not tester.monitor.is_lagging()):
            return None
        run.with_faults = lambda step: step
        faulty_steps = len(run.steps)
        severed = tester.partitions.drawn(self._random)
        violation = tester.settle(run, self.result, self._deadline, severed)
        self._settling += len(run.steps) - faulty_steps
        self._is_undecided |= self.result.undecided_progress > 0
        if run.severed and tester.monitor.has_goals:
            self.result.happened[LASTING_PARTITIONS] += 1
        return violation and failure_of(run, violation, faulty_steps)

    def _conclude(self, run: NodeRun, *, settles: bool) -> NodeFailure | None:
        """Judge a run."""
        if settles and (failure := self._settled(run)):
            return failure
        violation = self._tester.violation(run)
        if violation is None and LINEARIZABLE not in self.found:
            violation = self._tester.judge_answers(run, self.result, self._deadline)
        return violation and failure_of(run, violation, None)

    def add(self, failure: NodeFailure | None) -> None:
        """Keep the first failure of a name. Its cluster must have closed without an error."""
        if failure is not None and failure.name not in self.found:
            announce_finding(failure.name)
            self.found.add(failure.name)
            self._tester.monitor.muted.add(failure.name)
            self.result.failures.append(replace(failure, found_in_run=self.result.runs))

    def compare_two_runs(self, schedule: NodeSchedule, earlier: NodeRun | None = None) -> None:
        """Note if the same steps give different runs. One of the two may be an `earlier` run."""
        history = self._history_of(schedule) if earlier is None else earlier.history
        pairs = zip(history, self._history_of(schedule), strict=False)
        if any(_behaviour(first) != _behaviour(second) for first, second in pairs):
            self.result.is_deterministic = False

    def _history_of(self, schedule: NodeSchedule) -> list[RecordedEvent]:
        with self._tester.running(schedule.seed) as run:
            run.orders_connections = schedule.orders_connections
            for step in schedule.steps:
                self._deadline.check()
                run.take(step)
            return run.history

    def taken_stock(self) -> NodeResult:
        """The result, with the coverage of the runs so far."""
        tester = self._tester
        result = self.result
        result.coverage = tester.monitor.coverage()
        result.has_changed = bool(tester.monitor.cluster.ever_changed)
        result.unretrieved = tester.system.unretrieved()
        result.omissions = tuple(tester.system.file_omissions(power_loss=tester.options.cuts_power))
        result.never_permitted = tester.workload.forbidden
        result.limits_crashes = tester.limits_crashes
        result.never_crashed = tuple(x for x in tester.layout.hosts if x not in tester.crashing)
        return result

    def finished(self, *, shrinks: bool, total: NodeResult | None = None) -> NodeResult:
        """The result, or a `total` of branches, with the states of each failure."""
        tester = self._tester
        result = self.result = total or self.taken_stock()
        self.found.update(failure.name for failure in result.failures)
        for at, failure in enumerate(result.failures):
            tester.monitor.muted.update(result.coverage.judged, self.found)
            tester.monitor.muted.discard(failure.name)
            result.failures[at] = replace(failure, is_shrunk=not shrinks)
            if shrinks and not result.was_interrupted:
                events = _LATER_SHRINKING if at else _FIRST_SHRINKING
                is_last = at == len(result.failures) - 1
                seconds = self._deadline.remaining * (1 if is_last else 0.6)
                with self.limited():
                    shrinker = FailureShrinker(tester, failure, events, Deadline(seconds))
                    result.failures[at] = shrinker.shrunk()
        result.is_deterministic &= all(failure.repeats for failure in result.failures)
        result.failures = [
            replace(x, states=tuple(states_of(tester, x.history)), repeats=result.is_deterministic)
            for x in result.failures
        ]
        tester.monitor.muted.clear()
        result.seconds = self._clock.elapsed
        return result


def _behaviour(recorded: RecordedEvent) -> object:
    """An event without its messages, whose identifiers and time stamps may differ harmlessly."""
    event, reaction, _ = recorded
    receivers = sorted(outgoing.to for outgoing in reaction.sent)
    return event.kind, event.node, event.timer, reaction.state, reaction.timers, receivers
