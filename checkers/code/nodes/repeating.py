"""Repeats the schedule of a failure, and shrinks it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from quorate.harness.nodes.events import EventKind, RecordedEvent
from quorate.harness.nodes.run import NodeRun
from quorate.harness.nodes.schedule import NodeSchedule, NodeStep
from quorate.harness.nodes.simulator import SLOW_WORK
from quorate.harness.simulation.session import LINEARIZABLE
from quorate.support.limits import Deadline, Limit, LimitReached
from quorate.support.shrinking import shrink
from quorate.traces.partial_states import Named

from .results import NodeFailure, NodeResult
from .tester import NodeTester, Violation

_Steps = tuple[NodeStep, ...]
_SHOWN_WHILE_SETTLING = 200  # events that a failure keeps of a time without progress


def failure_of(run: NodeRun, violation: Violation, faulty_steps: int | None) -> NodeFailure:
    """A failure without its states. The run has settled after `faulty_steps`, if that is given."""
    is_stuck = faulty_steps is not None and run.violated is None and violation.name != LINEARIZABLE
    steps = tuple(run.steps[:faulty_steps] if is_stuck else run.steps)
    history = run.history[: len(steps) + _SHOWN_WHILE_SETTLING] if is_stuck else run.history
    severed = run.severed if is_stuck else ()
    return NodeFailure(
        kind=violation.kind,
        name=violation.name,
        text=violation.text,
        schedule=NodeSchedule(run.setup.seed, steps, is_stuck, run.orders_connections, severed),
        history=tuple(history[: violation.events]),
        states=(),
        steps_before_shrinking=len(steps),
    )


def states_of(tester: NodeTester, history: Sequence[RecordedEvent]) -> Iterator[Named]:
    """The state after each event of a history. No code runs for this."""
    tester.monitor.begin()
    for recorded in history:
        if recorded.reaction.goes_on or not recorded.reaction.panic:
            tester.monitor.see(recorded)
        yield dict(tester.monitor.state)


def repeated(
    tester: NodeTester,
    schedule: NodeSchedule,
    name: str,
    result: NodeResult,
    deadline: Deadline,
    *,
    is_altered: bool = False,
) -> NodeFailure | None:
    """Run a schedule that has broken `name`, and count it in `result`. Raises LimitReached.

    One that `is_altered` loses the requests that the spec no longer permits.
    """
    with tester.running(schedule.seed) as run:
        run.orders_connections = schedule.orders_connections
        for step in schedule.steps:
            deadline.check()
            if is_altered and not tester.workload.permits(step):
                continue
            if run.violated is None and not (run.take(step) and run.steps[-1] == step):
                result.skipped_steps += 1
        violation = tester.violation(run)
        faulty_steps = len(run.steps) if schedule.settles else None
        if violation is None and schedule.settles:
            violation = tester.settle(run, result, deadline, schedule.severed)
    if violation is None and name == LINEARIZABLE:
        violation = tester.judge_answers(run, result, deadline)
    result.runs += 1
    result.happened.update(SLOW_WORK for step in run.steps if step.slow)
    result.events += len(run.history)
    return violation and failure_of(run, violation, faulty_steps)


class FailureShrinker:
    """Leaves out steps while the same thing fails, for at most so many `events` in all."""

    def __init__(
        self, tester: NodeTester, failure: NodeFailure, events: int, deadline: Deadline
    ) -> None:
        self._tester = tester
        self._best = failure
        self._events = events
        self._deadline = deadline
        self._spent = NodeResult()

    def shrunk(self) -> NodeFailure:
        """The smallest failure that was seen. It says if its schedule has ever failed to repeat."""
        with Limit.TIME.suppressed(), Limit.STEPS.suppressed():
            if self._tried(self._steps) is None:
                self._best = replace(self._best, repeats=False)
            self._tried(())
            before = None
            while before is None or len(self._steps) < before:
                before = len(self._steps)
                self._drop_kinds()
                shrink(self._steps, self._tried)
                self._drop_details()
            return self._best
        return replace(self._best, is_shrunk=False)

    @property
    def _steps(self) -> _Steps:
        return self._best.schedule.steps

    def _tried(self, steps: _Steps) -> _Steps | None:
        if self._spent.events > self._events:
            raise LimitReached(limit=Limit.STEPS)
        best = self._best
        schedule = replace(best.schedule, steps=steps)
        found = repeated(
            self._tester, schedule, best.name, self._spent, self._deadline, is_altered=True
        )
        if found is None or found.name != best.name or len(found.schedule.steps) > len(steps):
            return None
        self._best = replace(best, text=found.text, schedule=found.schedule, history=found.history)
        return self._steps

    def _drop_kinds(self) -> None:
        """Try without a node, and without each kind of step at a node."""
        for node in self._tester.layout.hosts:
            for kinds in (set(EventKind), *({kind} for kind in EventKind)):
                rest = tuple(x for x in self._steps if x.node != node or x.kind not in kinds)
                if len(rest) < len(self._steps):
                    self._tried(rest)

    def _drop_details(self) -> None:
        """Try without each copy of a message, crash in an event, slow work and failed write."""
        for step in self._steps:
            quick = step._replace(slow=0)
            whole = step._replace(again=False, cut=None)
            for plain in (whole, quick, step._replace(failing_write=0)):
                if plain != step and step in self._steps:
                    self._tried(tuple(plain if other == step else other for other in self._steps))
