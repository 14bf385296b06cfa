"""Divides a campaign into batches of runs, and adds up their results in order.

The first batch runs in this process. Each later one depends only on it and on its own number, so
it does not matter which worker takes it.

If workers seem to disturb each other, as through a fixed file or port, this process takes the
remaining runs.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import closing
from dataclasses import dataclass, replace
from functools import partial
from itertools import cycle, islice
from typing import NamedTuple

from quorate.harness.nodes.events import READ, EventKind
from quorate.harness.nodes.schedule import NodeSchedule
from quorate.support.limits import NO_DEADLINE, Deadline
from quorate.support.omissions import OmissionKind
from quorate.support.processes import ForkPool, PoolInterrupted, announce_finding, can_fork
from quorate.traces.trace import Trace

from .repeating import repeated
from .results import NodeFailure, NodeResult
from .search import Guide, NodeSearch
from .tester import NodeTester

_FIRST_RUNS = 16
_BATCH = 12  # runs
_GUIDED_SHARE = 1 / 6  # of the runs, unless that leaves a guide untried
_KINDS = "scenario", "rounds", "rounds", "scenario", "rounds", "scenario", "rounds", "timed"
_WITHOUT_SCENARIOS = "rounds", "rounds", "timed"
_SEARCH_SHARE = 0.65  # of the time, once there is a failure to shrink


class _Batch(NamedTuple):
    """Some `runs`, of which so many are `guided`. Earlier batches have had `scenario_runs`."""

    number: int
    runs: int
    scenario_runs: int = 0
    guided: int = 0
    guides: Sequence[Guide] = ()


@dataclass
class NodeCampaign:
    """The runs in one cluster. Its methods raise UsageError.

    A batch does not evaluate a broken claim again, so that a frequent failure hides no other.
    """

    tester: NodeTester
    seed: int
    deadline: Deadline
    workers: int = 1
    stops_at_first: bool = False
    on_progress: Callable[[NodeResult], object] | None = None

    def __post_init__(self) -> None:
        self._first = NodeSearch(self.tester, self.seed, self.deadline)
        self._searching = Deadline(self.deadline.remaining * _SEARCH_SHARE)
        self._batches = 0
        self._scenario_runs = 0
        self.total = NodeResult()

    @property
    def is_over(self) -> bool:
        """True if no further run is wanted."""
        return self._is_last(self.total)

    def _is_last(self, result: NodeResult) -> bool:
        is_halted = result.is_late or result.was_interrupted or bool(result.error)
        return is_halted or (self.stops_at_first and bool(result.failures))

    def repeat(self, name: str, schedule: NodeSchedule) -> None:
        """Take a saved failure first, if this cluster can have its requests and its faults."""
        tester = self.tester
        steps = schedule.steps
        actions = {step.request.action for step in steps if step.request}
        known = {*tester.workload.actions, *([READ] if tester.options.has_reads else ())}
        faults = EventKind.CRASH, EventKind.START
        restarted = {x.node for x in steps if x.cut or x.failing_write or x.kind in faults}
        is_possible = actions <= known and restarted <= tester.crashing
        if is_possible and (tester.options.lasting_partitions or not schedule.severed):
            with self._first.limited():
                fair = replace(schedule, orders_connections=True)
                if found := repeated(
                    tester, fair, name, NodeResult(), self.deadline, is_altered=True
                ):
                    self._first.result.runs += 1
                    self._first.result.events += len(found.history)
                    self._first.add(replace(found, steered_by="a saved failure"))

    def open(self, runs: int) -> None:
        """Take the first of so many runs. They need no guides, which take long to gather."""
        self._first.plan_scenarios()
        self.total = self._taken(self._first, _Batch(0, min(max(runs // 2, 1), _FIRST_RUNS)))

    def go_on(self, runs: int, traces: Mapping[str, Trace]) -> None:
        """Go on until the campaign has had so many runs."""
        guides = [Guide(name, trace, self.tester) for name, trace in traces.items()]
        batches = list(self._planned(runs - self.total.runs, guides))
        if self.workers > 1 and len(batches) > 1 and not self.is_over and can_fork():
            del batches[: self._in_workers(batches)]
        for batch in batches:
            if not self.is_over:
                self._add(self._taken(self._branch(batch, compares=False), batch))
        tried = {trace.name: trace for trace in self.total.steered}
        self.total.steered = list(({x.best.name: x.best for x in guides} | tried).values())

    def finished(self, *, shrinks: bool) -> NodeResult:
        """The result. The failures of claims that are stricter than safety are listed last."""
        stricter = self.total.coverage.stricter
        self.total.failures.sort(key=lambda failure: failure.name in stricter)
        return self._first.finished(shrinks=shrinks, total=self.total)

    def _planned(self, runs: int, guides: Sequence[Guide]) -> Iterator[_Batch]:
        count = -(-runs // _BATCH)
        for at in range(count):
            own = len(range(at, runs, count))
            traces = guides[at::count]
            guided = min(max(round(own * _GUIDED_SHARE), len(traces)), own) if traces else 0
            self._batches += 1
            yield _Batch(self._batches, own, self._scenario_runs, guided, traces)
            self._scenario_runs += self._kinds(self._batches, own - guided).count("scenario")

    def _kinds(self, batch: int, runs: int) -> list[str]:
        kinds = _KINDS if self._first.result.scenarios else _WITHOUT_SCENARIOS
        return list(islice(cycle(kinds), batch % len(kinds), batch % len(kinds) + runs))

    def _branch(self, batch: _Batch, *, compares: bool) -> NodeSearch:
        seed = f"{self.seed} {batch.number}"
        return self._first.branch(seed, batch.scenario_runs, compares=compares)

    def _taken(self, search: NodeSearch, batch: _Batch) -> NodeResult:
        result = search.result
        kinds = self._kinds(batch.number, batch.runs - batch.guided)
        for at in range(batch.guided):
            kinds.insert(2 * at, "guided")
        has_failed = bool(self.total.failures)
        with search.limited(has_failed=has_failed):
            for kind in kinds:
                if self._is_last(result):
                    break
                _take_run(search, kind, batch.guides)
                if self.on_progress is not None:
                    self.on_progress(self.total.plus(result))
                result.is_late = self._searching.is_over and bool(has_failed or search.found)
        result.steered = [guide.best for guide in batch.guides]
        return search.taken_stock()

    def _add(self, result: NodeResult) -> None:
        coverage = self.total.coverage.with_changes(self._first.result.coverage, result.coverage)
        self.total = replace(self.total.plus(result), coverage=coverage)

    # Workers

    def _in_workers(self, batches: Sequence[_Batch]) -> int:
        """Add the results of workers, up to the first that is not to be trusted. Count them."""
        self.tester.system.close()
        pool = ForkPool(self.workers, reuse=True, is_interruptible=lambda _: True)
        arrived: dict[int, NodeResult | None] = {}
        added = 0
        is_stopped = False
        try:
            with closing(pool.run(partial(self._work, batches), range(len(batches)))) as finished:
                for ended in finished:
                    arrived[ended.number] = ended.value
                    while added in arrived and not is_stopped:
                        is_trusted = self._add_trusted(arrived.pop(added))
                        added += is_trusted
                        is_stopped = self.is_over or not is_trusted
                    if is_stopped:  # Workers that are interrupted clean up, and hand in their work.
                        finished.throw(KeyboardInterrupt())
        except KeyboardInterrupt as interrupt:
            self.total.was_interrupted |= not is_stopped
            if self.total.was_interrupted or self.total.is_late:
                unfinished = interrupt.values if isinstance(interrupt, PoolInterrupted) else []
                for result in filter(None, (*arrived.values(), *unfinished)):
                    self._add_trusted(replace(result, was_interrupted=False))
        return added

    def _add_trusted(self, result: NodeResult | None) -> bool:
        if result is None or not self._is_trusted(result):
            return False
        for failure in result.failures:
            announce_finding(failure.name)
        self._add(result)
        if self.on_progress is not None:
            self.on_progress(self.total)
        return True

    def _work(self, batches: Sequence[_Batch], at: int) -> NodeResult:
        self.on_progress = None
        result = self._taken(self._branch(batches[at], compares=True), batches[at])
        self.tester.refuse_databases()
        return result

    def _is_trusted(self, result: NodeResult) -> bool:
        """False for an error, and for signs that workers disturb each other, as through a file."""
        if result.error:
            return False
        if not self.total.is_deterministic:
            return True
        known = {failure.name for failure in self.total.failures}
        names = [failure.name for failure in result.failures]
        for failure in result.failures:
            if failure.name not in known and not self._repeats(failure, names):
                text = f"{failure.name} failed beside other workers, but not a second time"
                unrepeated = replace(OmissionKind.UNREPEATED_FAILURE.of(text), is_doubt=False)
                self.total.omissions += (unrepeated,)
                return False
        return result.is_deterministic

    def _repeats(self, failure: NodeFailure, others: Iterable[str]) -> bool:
        """Other claims are muted, since the batch may have gone on past them."""
        self.tester.monitor.muted = {*self._first.found, *others} - {failure.name}
        again = repeated(self.tester, failure.schedule, failure.name, NodeResult(), NO_DEADLINE)
        return again is not None and again.name == failure.name


def _take_run(search: NodeSearch, kind: str, guides: Sequence[Guide]) -> None:
    if kind == "guided":
        search.steered_run(min(guides, key=lambda guide: guide.best.attempts), goes_on=True)
    elif kind == "scenario" and (scenario := search.next_scenario()):
        search.scenario_run(scenario)
    elif kind == "timed":
        search.timed_run()
    else:
        search.run_in_rounds()
