"""The three tests of free nodes: a campaign, the replay of a trace, and that of a saved failure."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import replace
from itertools import cycle

from quorate.harness.nodes.schedule import NodeSchedule
from quorate.support.limits import NO_DEADLINE, Deadline
from quorate.traces.trace import Trace

from .repeating import repeated
from .results import NodeResult
from .search import Guide, NodeSearch
from .tester import NodeTester

__all__ = ["RUNS", "NodeTester", "repeat_schedule", "replay_trace", "run_campaign"]

RUNS = 400
"""The default number of runs in a campaign."""
_ATTEMPTS = 30  # at one trace
_SCENARIO_EVERY = 3  # runs
_REPETITIONS = 10  # of a saved failure, on code with its own randomness
_SEARCH_SHARE = 0.65  # of the time, once there is a failure to shrink


def run_campaign(
    tester: NodeTester,
    guides: Mapping[str, Trace],
    *,
    seed: int = 0,
    runs: int | None = None,
    deadline: Deadline = NO_DEADLINE,
    stops_at_first: bool = False,
    shrinks: bool = True,
    on_progress: Callable[[NodeResult], object] | None = None,
) -> NodeResult:
    """Take turns between random runs, runs along the `guides`, and scenarios. Raises UsageError.

    A claim that is broken is not evaluated again, so that a frequent failure hides no other.
    The failures of claims that are stricter than safety are listed last.
    """
    search = NodeSearch(tester, seed, deadline)
    result = search.result
    steered = [Guide(name, trace, tester) for name, trace in guides.items()]
    searching = Deadline(deadline.remaining * _SEARCH_SHARE)
    search.plan_scenarios()
    turns = cycle((False, True))
    with search.limited():
        for number in range(1, 1 + (RUNS if runs is None else runs)):
            guide = min(steered, key=lambda guide: guide.best.attempts, default=None)
            if number % _SCENARIO_EVERY == 0 and (scenario := search.next_scenario()):
                search.scenario_run(scenario)
            elif next(turns) and guide is not None and guide.best.attempts < _ATTEMPTS:
                search.steered_run(guide)
            else:
                search.random_run()
            if on_progress is not None:
                on_progress(result)
            if result.failures and (stops_at_first or searching.is_over):
                result.is_late = searching.is_over
                break
    result.steered = [guide.best for guide in steered]
    stricter = tester.monitor.coverage().stricter
    result.failures.sort(key=lambda failure: failure.name in stricter)
    return search.finished(shrinks=shrinks)


def replay_trace(
    tester: NodeTester, name: str, trace: Trace, *, seed: int = 0, deadline: Deadline = NO_DEADLINE
) -> NodeResult:
    """Steer runs along a trace until its claim breaks in the code's state. Raises UsageError."""
    search = NodeSearch(tester, seed, deadline)
    guide = Guide(name, trace, tester)
    with search.limited():
        while guide.best.attempts < _ATTEMPTS and not guide.best.is_reproduced:
            search.steered_run(guide)
    search.result.steered = [guide.best]
    search.result.failures.sort(key=lambda failure: failure.name != guide.best.claim)
    return search.finished(shrinks=True)


def repeat_schedule(tester: NodeTester, schedule: NodeSchedule, name: str) -> NodeResult:
    """Take the steps of a saved failure again, and go on past others. Raises UsageError."""
    search = NodeSearch(tester, 0, NO_DEADLINE)
    result = search.result
    with search.limited():
        search.compare_two_runs(schedule)
        attempts = 1 if result.is_deterministic else _REPETITIONS
        while attempts and name not in search.found:
            result.skipped_steps = 0
            failure = repeated(tester, schedule, name, result, NO_DEADLINE)
            if failure is None or failure.name in search.found:
                attempts -= 1
            else:
                search.add(replace(failure, repeats=result.is_deterministic))
    result.failures.sort(key=lambda failure: failure.name != name)
    return search.finished(shrinks=False)
