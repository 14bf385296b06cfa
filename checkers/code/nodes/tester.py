"""Opens runs of free nodes, and judges each by the claims, its progress and its answers."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Iterator, Mapping
from contextlib import AbstractContextManager, closing, contextmanager
from functools import cached_property, partial
from random import Random
from typing import TYPE_CHECKING, NamedTuple, Self

from quorate.harness.nodes.events import READ, ClusterSetup, EventKind, NodeSystem, RecordedEvent
from quorate.harness.nodes.options import NodeOptions
from quorate.harness.nodes.run import STOPPED, NodeRun, Watch
from quorate.harness.nodes.schedule import Link, NodeStep
from quorate.harness.nodes.simulator import Environment, FaultMix, NodeSimulator
from quorate.harness.nodes.timing import MEASURED_STEPS, typical_timeout
from quorate.harness.servers.leases import WriteWatch
from quorate.harness.simulation.session import LINEARIZABLE, RAISES, SETTLES
from quorate.language.base.kinds import Kind
from quorate.language.instance import Instance
from quorate.language.observable import for_nodes, observable
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.traces.trace import stored

from .claims import ClaimMonitor
from .claims.half_done import HalfDoneStates
from .clients import Workload, with_answers_of
from .layout import ClusterLayout
from .partitions import LastingPartitions
from .results import FailureKind, NodeResult

if TYPE_CHECKING:
    from ..histories import SpecModel

_HISTORY_SECONDS = 10
_HISTORY_BYTES = 256 << 20
_BRIEF_STEPS = 50
_DELAYS_IN_A_TIMEOUT = 8


class Violation(NamedTuple):
    """The reason why a run has failed."""

    kind: FailureKind
    name: str
    text: str = ""
    events: int | None = None
    """The number of events that show it, if the run has more."""


class NodeTester:
    """Some code, attached to an instance of a spec. Leaving the context closes the system."""

    def __init__(
        self,
        instance: Instance,
        system: NodeSystem,
        options: NodeOptions,
        flaws: tuple[str, ...] = (),
    ) -> None:
        """The system's own options go on top of `options`. Raises UsageError."""
        self.instance = instance
        self.system = system
        self.flaws = flaws
        self.has_streams = False
        """True once the nodes have used a connection in some run."""
        self._runs = 0
        try:
            self._databases = WriteWatch()
            self.options = options.updated(system.options())
            semantics = for_nodes(instance, self.options.node_sets)
            self.options = with_answers_of(semantics, self.options)
            self._answering = instance.answering_class() if self.options.answers == "spec" else None
            self.layout = ClusterLayout(semantics, self.options)
            self.crashing = self.layout.fault_targets(Kind.CRASH)
            self.partitions = LastingPartitions(self.layout, self.options)
            new_monitor = partial(ClaimMonitor, instance, self.layout, self.options)
            self.monitor = new_monitor()
            self.limits_crashes = any(map(self.monitor.conditional_crashes, self.crashing))
            self._half_done = HalfDoneStates(new_monitor)
            self.workload = Workload(semantics, self.layout, self.options, self._permits)
        except BaseException:
            system.close()
            raise

    def __enter__(self) -> Self:
        return self

    def __exit__(self, error_type: object, *_: object) -> None:
        self.system.close()
        if error_type is None:
            self.refuse_databases()

    def refuse_databases(self) -> None:
        """A reset would not do: a node goes on after the point of its crash, and would write."""
        if function := self._databases.written():
            raise UsageError(
                f"a node writes to the database of `{function}`, which free nodes cannot share; "
                "attach the code with a step-by-step adapter, or use `quorate interleave`"
            )

    @cached_property
    def world(self) -> Environment:
        """The faults and requests that runs can have. This may run the code, to measure it."""
        return Environment(
            timeout=self.options.timeout or self._measured_timeout(MEASURED_STEPS),
            crashing=self.crashing,
            returning=self.layout.fault_targets(Kind.RESTART),
            request=self.workload.drawn,
        )

    def try_briefly(self) -> None:
        """Start the nodes, and take a few steps. Raises UsageError for a mistake in the glue."""
        self._measured_timeout(_BRIEF_STEPS)

    def _measured_timeout(self, steps: int) -> float:
        def validate(recorded: RecordedEvent) -> None:
            self._see(recorded)

        with self._opened(0, validate, math.inf) as run:
            return typical_timeout(run, self.workload.drawn(run, Random(0), ""), steps)

    def running(self, seed: int) -> AbstractContextManager[NodeRun]:
        """A run whose nodes have just started."""
        return self._opened(seed, self._see, self.world.timeout / _DELAYS_IN_A_TIMEOUT)

    def setup(self, seed: int) -> ClusterSetup:
        """All that the cluster of a run depends on."""
        return ClusterSetup(
            nodes=tuple(self.layout.hosts),
            parameters=stored(self.instance.parameters),
            flaws=self.flaws,
            seed=seed,
            options=self.options,
        )

    @contextmanager
    def _opened(self, seed: int, watch: Watch, longest_delay: float) -> Iterator[NodeRun]:
        setup = self.setup(seed)
        self.monitor.begin()
        self._half_done.begin()
        with closing(self.system.open(setup)) as cluster:
            run = NodeRun(cluster, setup, watch, longest_delay)
            if self.limits_crashes:
                run.permits_crash = self._permits_crash
            yield run
            self.has_streams |= run.has_streams
        self._runs += 1
        if run.violated or self._runs.bit_count() == 1:  # Asking takes longer than most runs.
            self.refuse_databases()

    def _see(self, recorded: RecordedEvent) -> str | None:
        if recorded.reaction.panic and RAISES not in self.monitor.muted:
            return RAISES
        self._half_done.events.append(recorded)
        try:
            if self.monitor.see(recorded) is None:
                return None
            return self._half_done.first_confirmed(self.monitor)
        except UsageError as error:
            raise self.system.explained(error) from None

    def _permits(self, action: str, arguments: Mapping[str, object]) -> bool:
        if not self.monitor.permits(action, arguments):
            return False
        if self.monitor.may_permit_wrongly(action):
            return self._half_done.permits(action, arguments)
        return True

    def _permits_crash(self, host: str) -> bool:
        crashes = self.monitor.conditional_crashes(host)
        return all(self.workload.permits_action(crash.action, crash.arguments) for crash in crashes)

    def violation(self, run: NodeRun) -> Violation | None:
        """The claim or the panic that has ended a run."""
        if run.violated in (None, STOPPED):
            return None
        if run.violated == RAISES:
            return Violation(FailureKind.PANIC, RAISES, run.history[-1].reaction.panic)
        return Violation(FailureKind.CLAIM, run.violated)

    def settle(
        self, run: NodeRun, result: NodeResult, deadline: Deadline, severed: tuple[Link, ...] = ()
    ) -> Violation | None:
        """End the faults, and demand progress unless a node stays down. Raises LimitReached.

        The `severed` links stay cut. A node restarts if a failed write may have stopped it.

        Messages then arrive promptly, and requests keep coming. The run fails if the spec's rule of
        progress is not met within at least 200 typical time-outs. It is undecided if 40,000 steps
        come first.
        """
        monitor = self.monitor
        if any(not x.is_up and name not in self.world.returning for name, x in run.nodes.items()):
            result.left_down += 1
            return None

        def open_work() -> str:
            for name, status in run.nodes.items():
                if not status.has_reported:
                    return f"{name} has not reported a state since its start"
            return monitor.unsettled()

        for name, status in run.nodes.items():
            if status.has_failed_write or status.failing_write:
                run.take(NodeStep(EventKind.CRASH, name))
        run.severed = severed
        monitor.faults_end(self.partitions.majorities(severed))
        simulator = NodeSimulator(run, self.world, FaultMix(), Random(run.setup.seed), Counter())
        has_settled = simulator.settle(
            lambda: not (open_work() or monitor.overdue()), deadline.check
        )
        if run.violated is not None:
            return self.violation(run)
        if has_settled is None:
            result.undecided_progress += 1
            return None
        if has_settled:
            result.settled += 1
            return None
        if claim := monitor.overdue():
            return Violation(FailureKind.CLAIM, claim, "it stays false after the faults have ended")
        return Violation(FailureKind.PROGRESS, SETTLES, open_work())

    def judge_answers(
        self, run: NodeRun, result: NodeResult, deadline: Deadline
    ) -> Violation | None:
        """Give the clients' history to the history checker."""
        if not self.options.judges_answers:
            return None
        from ...result import Verdict
        from ..histories.check import judge_history, model_of
        from ..histories.limits import HistoryBudget

        placed = self.workload.history(run.history)
        events = [event for _, event in placed]
        if not (answers := sum(event["type"] == "ok" for event in events)):
            return None
        seconds = deadline.within(_HISTORY_SECONDS).check()
        budget = HistoryBudget(seconds, _HISTORY_BYTES)
        judged = judge_history(events, model_of(self._history_model), budget)
        if judged.verdict is Verdict.VIOLATED:
            text = "\n".join(judged.why or judged.lines())
            shown_by = None if judged.wrong is None else placed[judged.wrong][0] + 1
            return Violation(FailureKind.ANSWERS, LINEARIZABLE, text, shown_by)
        if judged:
            result.answers += answers
            answered = {event["f"] for event in events if event["type"] == "ok"}
            result.has_written |= answered != {READ}
            result.has_seen_effect |= not judged.is_vacuous
        else:
            result.undecided_histories += 1
        return None

    @cached_property
    def _history_model(self) -> str | SpecModel | None:
        if self._answering is None:
            return self.options.answers
        from ..histories import SpecModel

        actions = observable(self.instance).actions
        unlogged = [name for name in actions if name not in self.workload.actions]
        return SpecModel(self._answering, self.instance.parameters, unlogged=unlogged)
