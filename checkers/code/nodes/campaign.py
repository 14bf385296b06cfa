"""The three tests of free nodes: a campaign, the replay of a trace, and that of a saved failure."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import replace

from quorate.harness.nodes.schedule import NodeSchedule
from quorate.support.limits import NO_DEADLINE, Deadline
from quorate.traces.trace import Trace

from .batches import NodeCampaign
from .repeating import repeated
from .results import NodeResult
from .search import Guide, NodeSearch
from .tester import NodeTester

__all__ = ["RUNS", "NodeTester", "repeat_schedule", "replay_trace", "run_campaign"]

RUNS = 400
"""The default number of runs in a campaign."""
ATTEMPTS = 30
"""The most runs of a replay along one trace."""
_REPETITIONS = 10  # of a saved failure, on code with its own randomness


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
    workers: int = 1,
) -> NodeResult:
    """Take runs of all kinds, of which some follow the `guides`. Raises UsageError.

    The failures of claims that are stricter than safety are listed last.
    """
    runs = RUNS if runs is None else runs
    campaign = NodeCampaign(tester, seed, deadline, workers, stops_at_first, on_progress)
    campaign.open(runs)
    campaign.go_on(runs, guides)
    return campaign.finished(shrinks=shrinks)


def replay_trace(
    tester: NodeTester, name: str, trace: Trace, *, seed: int = 0, deadline: Deadline = NO_DEADLINE
) -> NodeResult:
    """Steer runs along a trace until its claim breaks in the code's state. Raises UsageError."""
    search = NodeSearch(tester, seed, deadline)
    guide = Guide(name, trace, tester)
    with search.limited():
        while guide.best.attempts < ATTEMPTS and not guide.best.is_reproduced:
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
