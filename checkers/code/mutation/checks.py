"""The checks that mutated code must pass: runs of its specs, and stored counterexamples."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import closing
from dataclasses import dataclass, replace
from functools import cached_property, partial
from itertools import takewhile
from typing import Protocol

import numpy as np

from quorate.harness.adapter import Adapter
from quorate.harness.coroutines import strict_awaiting
from quorate.harness.lockstep.stops import ReplayStopped
from quorate.harness.lockstep.timeouts import StopReason
from quorate.harness.replay import follow_in
from quorate.language.instance import Instance
from quorate.language.ir.nodes import SourceSpan
from quorate.traces.trace import Outcome, Trace

from ...specs.explorer.queries.graph import graph_of
from ..conformance.graph import SpecGraph
from ..conformance.moves import CoverageGraph, edge_coverage
from ..conformance.planning import ShortestPathTree, plan_walks
from ..conformance.reach import Reach
from ..conformance.runner.background import follower_of
from ..conformance.runner.lockstep import judged_runner
from ..conformance.transitions.driving import CodeWalkDriver, PlannedWalk, WalkFailure, WalkResults
from ..conformance.transitions.exploring import ExploringDriver
from ..judge.choices import ChoiceJudge

STATES = 10_000
"""The maximum number of states explored per instance."""
EDGES = 40
"""The number of edges sampled from a graph. The paths to them are driven too."""
TRIES = 3
"""The number of runs, per guard, on which a step that it forbids is tried."""
RUNS = 8
"""The maximum number of instances tried per mutant."""
STEP = 2.0
"""Seconds allowed per replayed step, since a mutant may loop forever."""
_FailureKey = tuple[int, int | None]


class MutantCheck(Protocol):
    """One check that a mutant must pass."""

    @property
    def spec(self) -> str:
        """The spec that it is about."""

    @property
    def quick(self) -> bool:
        """True if the check is cheap enough to run for every mutant."""

    def prepare(self) -> None:
        """Precompute everything that does not depend on the implementation."""

    def require(self) -> None:
        """Record the unmutated code's behaviour. Raises ValueError if it fails."""

    def apart(self) -> str:
        """Name the check on which a mutant behaves differently; empty if there is none."""


@dataclass(frozen=True)
class MutantConformanceCheck:
    """Runs of an instance, spread over its graph."""

    name: str
    adapter: Callable[[], Adapter]
    instance: Instance
    quick = False

    @property
    def spec(self) -> str:
        """The name of the spec."""
        return self.instance.ir.name

    @cached_property
    def _spec(self) -> SpecGraph:
        graph = graph_of(self.instance, max_states=STATES)
        return SpecGraph(graph, edge_coverage(graph), beyond=True)

    @cached_property
    def _allowed_walks(self) -> list[PlannedWalk]:
        moves = self._spec.moves
        runs = _spread(moves)
        return [PlannedWalk(int(moves.source[run[0]]), tuple(run), waits=False) for run in runs]

    @cached_property
    def _is_followed(self) -> bool:
        """True if the unmutated code makes choices. A mutant may then make other allowed ones."""
        drive = self._planned_drive()
        judge = ChoiceJudge(self.instance, drive.runner.setup.adapter)
        runs = (self._spec.run_of(walk.start, walk.moves) for walk in self._allowed_walks)
        open_runs = list(filter(judge.has_choice, runs))
        with strict_awaiting(drive.runner.setup.adapter), closing(drive.runner.calls):
            follower = follower_of(drive.runner, judge)
            return bool(judge.background) or any(map(follower.makes_own_choice, open_runs))

    @cached_property
    def _walks(self) -> tuple[PlannedWalk, ...]:
        walks = self._allowed_walks
        asking = tuple(_asking(self._spec, walks))
        with strict_awaiting():
            if not walks or self._copied(walks[0].start) or self._returns(asking):
                return asking
        return tuple(walks)

    def _returns(self, walks: Sequence[PlannedWalk]) -> bool:
        """Return False if a call hangs: code may block on a forbidden step, as a lock does."""
        drive = self._drive()
        ended = drive.runner.watch(partial(drive, walks))
        ended.raise_if_interrupted()
        return ended is StopReason.DONE

    def _drive(self) -> CodeWalkDriver:
        drive = self._planned_drive()
        if not self._is_followed:
            return drive
        runner = drive.runner
        follower = follower_of(runner, ChoiceJudge(self.instance, runner.setup.adapter))
        follower.demands_progress = True
        return ExploringDriver(self._spec, runner, drive.done, follower=follower, known=Reach())

    def _planned_drive(self) -> CodeWalkDriver:
        done = WalkResults.empty(self._spec.moves.number)
        runner = judged_runner(self.instance, self.adapter(), self.instance.flaws, STEP)
        return CodeWalkDriver(self._spec, runner, done)

    def _copied(self, start: int) -> bool:
        """Return True if sessions can be copied."""
        runner = self._planned_drive().runner
        try:
            with closing(runner.calls), closing(runner.start(self._spec.at(start))) as session:
                return session.forks
        except ReplayStopped as stopped:
            raise ValueError(f"it does not begin {self.name}: {stopped.reason}") from None

    @cached_property
    def _known(self) -> frozenset[_FailureKey]:
        """Forbidden steps that even the unmutated code takes."""
        return frozenset(self._key(one) for one in self._failures())

    def prepare(self) -> None:
        """Plan the runs."""
        assert self._walks is not None

    def require(self) -> None:
        """Drive the unmutated code along all runs."""
        if any(beyond is None for _, beyond in self._known):
            raise ValueError(f"it does not follow {self.name}")

    def apart(self) -> str:
        """Drive the code up to the first run that it does not follow."""
        for failure in self._failures(self._known):
            if self._key(failure) not in self._known:
                return f"{'steps beyond ' if failure.beyond is not None else ''}{self.name}"
        return ""

    def _failures(self, known: frozenset[_FailureKey] | None = None) -> list[WalkFailure]:
        """All failures; or those up to the first run that has one which is not known."""
        planned = self._walks
        drive = self._drive()
        failures = drive.done.failures
        walks = takewhile(lambda _: known is None or known >= {*map(self._key, failures)}, planned)
        with strict_awaiting(drive.runner.setup.adapter), closing(drive.runner.calls):
            drive(walks)
        return failures

    def _key(self, failure: WalkFailure) -> _FailureKey:
        """The state in which something failed, and the step beyond the spec, if it was one."""
        walk = failure.walk
        return self._spec.state_after(walk.start, walk.moves, failure.taken), failure.beyond


@dataclass(frozen=True)
class MutantReplayCheck:
    """A stored counterexample, whose replay must end as it does on the unmutated code."""

    name: str
    adapter: Callable[[], Adapter]
    instance: Instance
    trace: Trace
    quick = True

    @property
    def spec(self) -> str:
        """The name of the spec."""
        return self.instance.ir.name

    @cached_property
    def _known(self) -> tuple[Outcome, int]:
        return self._ended()

    def prepare(self) -> None:
        """There is nothing to do."""

    def require(self) -> None:
        """Replay the trace on the unmutated code."""
        if self._known[0] is Outcome.ADAPTER_ERROR:
            raise ValueError(f"the replay of {self.name} ends in an error of the adapter")

    def apart(self) -> str:
        """Replay it, and compare the end."""
        return f"replay of {self.name}" if self._ended() != self._known else ""

    def _ended(self) -> tuple[Outcome, int]:
        result = follow_in(self.instance, self.trace, self.adapter(), step_limit=STEP)
        return result.outcome, result.step


def turns(checks: Sequence[MutantCheck], breadth: Sequence[int]) -> dict[int, int]:
    """Rank the slow checks: index -> rank.

    Specs take turns. Within a spec, parts that execute more lines come first.
    """
    taken: Counter[str] = Counter()
    rounds = {}
    slow = [number for number, part in enumerate(checks) if not part.quick]
    for number in sorted(slow, key=lambda one: -breadth[one]):
        rounds[number] = taken[checks[number].spec]
        taken[checks[number].spec] += 1
    order = sorted(rounds, key=lambda one: (rounds[one], one))
    return {number: place for place, number in enumerate(order)}


def select(
    checks: Sequence[MutantCheck], parts: Sequence[int], order: Mapping[int, int]
) -> list[MutantCheck]:
    """Choose all quick parts that reach a line, and up to `RUNS` slow ones."""
    slow = sorted((one for one in parts if not checks[one].quick), key=order.__getitem__)
    return [checks[one] for one in (*(p for p in parts if checks[p].quick), *slow[:RUNS])]


def _spread(moves: CoverageGraph) -> Iterator[list[int]]:
    """Plan a few runs that cover an evenly spread sample of moves."""
    wanted = np.zeros(moves.number, bool)
    wanted[:: max(1, moves.number // EDGES)] = True
    return plan_walks(ShortestPathTree.over_all(moves), wanted)


def _asking(spec: SpecGraph, walks: Sequence[PlannedWalk]) -> Iterator[PlannedWalk]:
    """Add attempts at forbidden steps to some of the runs.

    The code must refuse whatever a guard forbids, so forbidden steps are chosen for each guard, on
    several runs. One step per action is considered in each state.
    """
    actions: dict[str, list[int]] = {}
    for number, label in enumerate(spec.others):
        actions.setdefault(label.action, []).append(number)
    tried: Counter[tuple[str, SourceSpan | None]] = Counter()
    for turn, walk in enumerate(walks):
        # Alternate between the end and the start, to try steps both too late and too early.
        order = range(len(walk.moves) + 1)[:: 1 if turn % 2 else -1]
        new: dict[tuple[str, SourceSpan | None], tuple[int, int]] = {}
        for taken in order:
            state = spec.state_after(walk.start, walk.moves, taken)
            for action, numbers in actions.items():
                number = numbers[(turn + taken) % len(numbers)]
                for guard in spec.guards(state, spec.others[number]):
                    if tried[action, guard.span] < TRIES:
                        new.setdefault((action, guard.span), (taken, number))
        tried.update(new.keys())
        tries, asked = (frozenset(one[part] for one in new.values()) for part in (0, 1))
        yield replace(walk, tries=tries, asked=asked)
