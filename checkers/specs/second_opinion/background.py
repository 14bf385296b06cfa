"""The second opinion of a check: it runs beside the engine, in a process of its own."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Self, TypeVar

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.instance import Instance
from quorate.language.outline import class_machine_of
from quorate.support.errors import UsageError
from quorate.support.limits import NO_TIME, Limit, cut_off_at_limit, seconds_to_wrap_up
from quorate.support.processes import BackgroundTask, ProcessDied
from quorate.support.system import shared_memory
from quorate.traces.trace import Trace, stored

from ...result import CheckResult, SecondOpinion, ShortestRun, Verdict, Violation
from .aliasing import may_differ

if TYPE_CHECKING:
    from .sampling import CrossCheck

TOO_LATE = NO_TIME

_GRACE = 10.0
"""A comparison may use this many times its budget, which does not cover its preparation."""

_MANY_STATES = 10_000  # for each second: more than a comparison is expected to cover

Opinion = TypeVar("Opinion")


def awaited(task: BackgroundTask[Opinion], seconds: float, kind: Callable[..., Opinion]) -> Opinion:
    """The result of a comparison with a budget, or one of its `kind` that names the obstacle."""
    patience = _GRACE * max(seconds, 1)
    try:
        with cut_off_at_limit():  # In a program with threads, the task runs here.
            return _result_within(task, patience)
    except Limit.TIME.reached():
        is_late = not seconds_to_wrap_up()
        return kind(obstacle=TOO_LATE if is_late else "a step takes too long")
    except ProcessDied as error:
        return kind(obstacle=f"its process has ended ({error})")
    except Exception as error:  # noqa: BLE001 - a missing opinion is said, and is no verdict
        return kind(obstacle=f"the comparison has failed: {error!r}")
    finally:
        task.close()


def _result_within(task: BackgroundTask[Opinion], cpu_time: float) -> Opinion:
    """Wait for as long as a task computes and has CPU time left, however busy the machine is."""
    used = 0.0
    while True:
        try:
            return task.result(min(max(cpu_time - used, 1), seconds_to_wrap_up()))
        except Limit.TIME.reached():
            before = used
            used = task.cpu_time
            is_blocked = used == before and not task.is_held_up
            if is_blocked or used >= cpu_time or not (task.is_running and seconds_to_wrap_up()):
                raise


def runs_of(instance: Instance, result: CheckResult) -> list[Violation]:
    """The violations whose traces begin in an initial state of this very instance."""
    return [
        violation
        for violation in result.violations
        if violation.trace is not None
        and violation.kind != "inductive"
        and violation.trace.meta.parameters == stored(instance.parameters)
    ]


class BackgroundComparison:
    """Runs the comparison of a compiled instance that `compare` makes, while the block runs.

    `seconds` are of processor time; infinity asks for all states, and 0 for none.
    """

    def __init__(
        self, instance: Instance, compare: Callable[[], CrossCheck], seconds: float
    ) -> None:
        self._instance = instance
        self._compare = compare
        self._seconds = seconds
        self._retracing: BackgroundTask[SecondOpinion] | None = None
        self._allowed = memoryview(shared_memory(8)).cast("d")  # shared with the other process
        self._allowed[0] = seconds
        self._background = self._begun(self._searched) if seconds else None

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """End the processes that still compare."""
        for task in filter(None, (self._background, self._retracing)):
            task.close()

    def shorten(self, seconds: float) -> None:
        """Give the search by levels and by random runs less time in all."""
        self._allowed[0] = seconds

    def _searched(self, comparison: CrossCheck) -> SecondOpinion:
        return comparison.searched(lambda: self._allowed[0])

    def _begun(self, work: Callable[[CrossCheck], SecondOpinion]) -> BackgroundTask[SecondOpinion]:
        def compared() -> SecondOpinion:
            try:
                return work(self._compare())
            except SpecErrors as errors:
                return SecondOpinion(obstacle=errors.diagnostics[0].message)
            except UsageError as error:
                return SecondOpinion(obstacle=str(error))

        return BackgroundTask(compared)

    def _awaited(self, task: BackgroundTask[SecondOpinion]) -> SecondOpinion:
        return awaited(task, self._seconds, SecondOpinion)

    def opinion(self, result: CheckResult | None = None) -> SecondOpinion:
        """Wait for the comparison, and hold an engine's result against it."""
        if result is not None:
            self._retrace_meanwhile(result)
        found = SecondOpinion() if self._background is None else self._awaited(self._background)
        if result is not None and self._background is not None and not found.difference:
            found = self._of_result(found, result)
        for_all_sizes = result is not None and result.engine == "prove"
        shown = result is not None and any(one.kind != "inductive" for one in result.violations)
        if found.difference or (found.whole and not for_all_sizes) or (found.failed and shown):
            return found
        if found.failed and result is not None:
            found = replace(found, obstacle="it meets a failure that a full search would show")
        return replace(found, unconfirmed=tuple(may_differ(self._instance)))

    def _retrace_meanwhile(self, result: CheckResult) -> None:
        """Use the core of a search that has ended first to compare along its shortest runs.

        The depth of the levels is not known yet, so all runs are taken. A large search gets longer.
        """
        runs = [run for run in result.search.shortest_runs if run]
        is_large = (result.distinct_states or 0) > _MANY_STATES * self._allowed[0]
        stays_partial = is_large or self._allowed[0] < self._seconds
        if runs and stays_partial and self._background and self._background.is_running:
            seconds = (2 if is_large else 1) * max(self._seconds, 1)
            self._retracing = self._begun(lambda comparison: comparison.retraced(runs, seconds))

    def along(self, traces: Sequence[Trace]) -> SecondOpinion:
        """Compare along some traces. That is no sample, so it may take half of the grace."""
        seconds = _GRACE / 2 * max(self._seconds, 1)
        return self._awaited(self._begun(lambda one: one.followed(traces, seconds)))

    def beyond(self, trace: Trace) -> SecondOpinion:
        """Compare along the run of a trace, and search on from its end."""
        return self._awaited(self._begun(lambda one: one.continued(trace, self._seconds)))

    def _with_runs(self, found: SecondOpinion, runs: Sequence[ShortestRun | None]) -> SecondOpinion:
        """Add the comparison along the runs that are longer than the levels of an opinion."""
        known = [one for one in runs if one]
        deep = [one for one in known if len(one.states) > found.depth]
        more = SecondOpinion()
        if self._retracing is not None:
            deep = known
            more = awaited(self._retracing, 2 * max(self._seconds, 1), SecondOpinion)
        elif deep:
            more = self._awaited(self._begun(lambda one: one.retraced(deep, max(self._seconds, 1))))
        followed = len(known) - len(deep) + more.shortest_runs
        found = replace(found, difference=more.difference, obstacle=more.obstacle)
        return replace(found, failed=more.failed, shortest_runs=followed, branches=len(runs))

    def _of_result(self, found: SecondOpinion, result: CheckResult) -> SecondOpinion:
        if result.search.shortest_runs and not (found.whole or found.failed or found.obstacle):
            found = self._with_runs(found, result.search.shortest_runs)
            if found.difference:
                return found
        exact = result.engine == "explore" and result.verdict is Verdict.HOLDS
        interpreter = self._instance.interpreter
        if exact and found.failed:
            told = f"a claim fails under {interpreter}, and not in the search"
            return replace(found, difference=told)
        if exact and found.whole and (result.distinct_states or 0) > found.states:
            told = (
                f"it reaches {result.distinct_states:,} states, and {interpreter} {found.states:,}"
            )
            return replace(found, difference=told)
        traces = [one.trace for one in runs_of(self._instance, result) if one.trace]
        if not traces or found.whole or found.obstacle or max(map(len, traces)) <= found.depth:
            return found
        along = self.along(traces)
        failed = found.failed or along.failed
        return replace(found, difference=along.difference, obstacle=along.obstacle, failed=failed)


class BackgroundCrossCheck(BackgroundComparison):
    """Compares a compiled instance with the one that `python` makes."""

    def __init__(
        self,
        instance: Instance,
        python: Callable[[], Instance],
        properties: Sequence[str] | None,
        seconds: float,
    ) -> None:
        if seconds:
            from . import comparison  # noqa: F401 - once for all the processes that compare

        def compare() -> CrossCheck:
            from .comparison import CompilerCrossCheck

            return CompilerCrossCheck(instance, class_machine_of(python().ir), properties)

        super().__init__(instance, compare, seconds)
