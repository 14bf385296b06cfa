"""Chooses the runs in which time passes, and takes them."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from operator import itemgetter
from random import Random

import numpy as np

from quorate.harness import outside
from quorate.harness.lockstep.steps import BY_ENVIRONMENT
from quorate.harness.lockstep.stops import ReplayStopped
from quorate.harness.lockstep.timeouts import StopReason
from quorate.language.base.kinds import Kind
from quorate.support.limits import Deadline
from quorate.support.omissions import Cause, OmissionKind
from quorate.traces.spec_run import SpecRun
from quorate.traces.trace import Outcome, Trace

from ...judge.timers import SEARCHED, TimeJudge
from ..campaign_work import lack_of_time
from ..moves import Mask
from ..plan.states import spread
from ..planning import ShortestPathTree
from ..result import DivergenceGroup, divergence_of
from ..runner.background import follower_of
from ..runner.lockstep import judged_runner
from .driving import PlannedWalk
from .findings import trace_of
from .search import TransitionTester
from .timed_runs import PATIENT_FIRINGS, TimedRun, with_pauses
from .timer_findings import TimerFindings

_RUNS = 40  # of an instance, unless it has more actions
_LONG_RUNS = 24  # the first of them, which look for slow timers of a program
_REMEDY = "repair the code, or give the spec a timeout or an internal step for what its timers do"


class TimerTester:
    """Lets time pass after a sample of the transitions on which the code has agreed."""

    def __init__(
        self, tester: TransitionTester, automatic: Collection[str], found: TimerFindings
    ) -> None:
        self._tester = tester
        self._automatic = automatic
        self._found = found
        options = tester.options
        self._runner = judged_runner(
            tester.instance, tester.adapter, options.flaws, options.step_limit
        )
        self._judge = TimeJudge(tester.instance, tester.adapter)
        self._judge.tick = self._runner.calls.excuse
        self._patience = 2 * PATIENT_FIRINGS
        self._runs: list[TimedRun] = []
        self._starts = tester.moves.initial
        self._follower = follower_of(self._runner, tester.choice_judge)
        if tester.has_chosen:
            self._starts = np.unique([way.start for way in tester.done.reach.ways.values()])
        self._due_to_leaps: set[tuple[str, str]] = set()

    def test(self, deadline: Deadline, *, is_rationed: bool) -> bool:
        """Take the runs, up to the first failure. False if time ran out. Raises on an interrupt."""
        runner = self._runner
        with outside.recording() as record:
            ended = runner.watch(lambda: self._take_all(0 if is_rationed else _RUNS), deadline)
        ended.raise_if_interrupted()
        if ended is StopReason.LATE:
            self._found.omissions.append(lack_of_time("the code's timers", len(self._runs)))
        elif ended is StopReason.STUCK:
            self._doubt(self._runs[-1], runner.stuck())
        self._found.untested |= self._judge.untested
        omissions = *record.doubts(), *self._judge.omissions
        self._found.omissions += omissions
        return ended is not StopReason.LATE

    def _take_all(self, amount: int) -> None:
        for trace in self._traces(amount):
            if self._found.failure is not None or self._runner.given_up:
                break
            run = self._taken(trace, is_patient=False)
            if run.is_hasty or run.is_failure:
                if run.stopped and not self._is_worth_patience(run):
                    if _symptom(run, run.stopped) not in self._due_to_leaps:
                        self._doubt(run, run.stopped)
                    continue
                quick = run
                run = self._taken(trace, is_patient=True)
                if quick.stopped and quick.is_failure and not run.is_failure:
                    self._doubt(quick, quick.stopped)  # It does not repeat.
                elif quick.stopped and run.stopped is None:
                    self._due_to_leaps.add(_symptom(quick, quick.stopped))
                self._patience -= run.firings
            if not self._runner.given_up:
                self._note(run)

    def _is_worth_patience(self, run: TimedRun) -> bool:
        """False if the patience is used up, or if it could only confirm a known doubt."""
        assert run.stopped is not None
        is_harmful = run.broken_in is not None or run.stopped.outcome is Outcome.RAISED
        may_fail = is_harmful and self._judge.is_conclusive
        is_new = _subject(_group(run, run.stopped)) not in self._found.doubts
        must_know = run.is_failure or run.lacks_progress
        return must_know or (self._patience > 0 and (may_fail or is_new))

    def _taken(self, trace: Trace, *, is_patient: bool) -> TimedRun:
        # A search that finds nothing is long, so a quick run that can add little cuts it short.
        self._judge.searched = SEARCHED // 10 if self._found.doubts and not is_patient else SEARCHED
        run = TimedRun(self._runner, self._judge, trace, is_patient, self._follower.judge)
        run.is_long = len(self._runs) < _LONG_RUNS
        self._runs.append(run)
        run.take()
        if run.stopped is not None and self._is_off_the_trace(trace, run.stopped):
            return TimedRun(self._runner, self._judge, trace)
        return run

    def _is_off_the_trace(self, trace: Trace, stopped: ReplayStopped) -> bool:
        """True if the code's choices may have led it elsewhere, even before any time has passed."""
        follower = self._follower
        steps = SpecRun(trace.states, trace.labels)
        if not follower.may_explain(steps, stopped):
            return False
        return follower.makes_own_choice(steps) or (
            self._tester.has_chosen and not follower.is_sure
        )

    def _note(self, run: TimedRun) -> None:
        found = self._found
        if run.stopped is not None and run.is_failure:
            found.failure = _group(run, run.stopped)
        elif run.stopped is not None:
            self._doubt(run, run.stopped)
        else:
            found.explained |= run.pending
            found.fair_steps |= run.fair_steps

    def _doubt(self, run: TimedRun, stopped: ReplayStopped) -> None:
        """Keep one doubt for each set of variables, if possible of a run that breaks a claim."""
        self._found.unexplained |= run.pending
        group = _group(run, stopped)
        subject = _subject(group)
        doubt = OmissionKind.UNDECIDED_STEP.of(subject, stopped.reason, cause=Cause.GUESSED)
        doubt = replace(doubt, own_remedy=_REMEDY)
        known = self._found.doubts.get(subject)
        if known is None or (group.shown is not None and known.shown is None):
            self._found.doubts[subject] = replace(group, doubt=doubt)

    # -- the sample --------------------------------------------------------------------------------

    def _traces(self, amount: int) -> Iterator[Trace]:
        """Yield a trace for each walk, and one in which time also passes on the way."""
        for walk in self._walks(amount):
            moves = *walk.moves, *self._on_to_work(walk)
            trace = trace_of(self._tester.spec, walk.start, moves, "")
            last = len(walk.moves)
            yield with_pauses(trace, sorted({last, len(moves)}))
            if earlier := self._earlier_pauses(walk):
                yield with_pauses(trace, [*earlier, last])

    def _on_to_work(self, walk: PlannedWalk) -> Sequence[int]:
        """The fewest further moves after which background work is due. A loop may end when idle."""
        spec = self._tester.spec
        rounds = self._tester.done.reach.rounds
        ways: dict[int, Sequence[int]] = {
            spec.position_after(walk.start, walk.moves, len(walk.moves)): ()
        }
        waiting = list(ways) if self._tester.choice_judge.background else []
        for position in waiting:
            if self._has_work(spec.moves.state.item(position)):
                return ways[position]
            for move in filter(rounds.__contains__, spec.moves_from(position)):
                end = spec.moves.target.item(rounds[move][-1])
                if end not in ways and spec.label(move).kind not in BY_ENVIRONMENT:
                    ways[end] = *ways[position], *rounds[move]
                    waiting.append(end)
        return ()

    def _has_work(self, state: int) -> bool:
        spec = self._tester.spec
        steps = spec.steps(state, None) if state < spec.graph.expanded else ()
        return any(label.action in self._automatic and to != state for label, to in steps)

    def _walks(self, amount: int) -> Iterator[PlannedWalk]:
        """Yield short walks for each action, random ones, and one for each timer that is left."""
        tester = self._tester
        moves = tester.moves
        if tester.choice_judge.background:
            yield from self._ways(amount)
            yield from self._random_rounds(amount // 4)
            return
        tree = ShortestPathTree.of(moves, tester.done.covered, self._starts)
        usable = tester.done.covered & tree.reached()[moves.source]
        actions = tester.graph.action[moves.edge]
        names = [action.name for action in tester.instance.ir.actions]
        wanted = [tester.done.timed & (actions == number) for number in range(len(names))]
        for number in (number for number, name in enumerate(names) if name in self._automatic):
            enables = np.isin(moves.target, moves.source[actions == number])
            wanted += (enables & (actions == other) for other in range(len(names)))
        groups = [found for mask in wanted if len(found := np.flatnonzero(mask & usable))]
        each = max(amount // max(len(groups), 1), 1)
        spaced = (group[np.linspace(0, len(group) - 1, each, dtype=int)] for group in groups)
        yield PlannedWalk(int(self._starts[0]), ())
        for move in sorted({move for chosen in spaced for move in chosen.tolist()}):
            path = [*tree.path(int(moves.source[move])), move]
            if tester.has_chosen and (seen := tester.done.sightings.of_moves.get(move)):
                path = list(seen.moves[: seen.length])
            yield PlannedWalk(int(moves.source[path[0]]), path)
        yield from self._random_walks(usable, amount // 2)
        for timer, walk in sorted(tester.done.timers.items()):
            if all(timer not in run.timers for run in self._runs):
                yield walk

    def _ways(self, amount: int) -> Iterator[PlannedWalk]:
        """Yield ways to states in which the code rests, for each set of actions that they allow.

        Code may forget its work in a fault that changes no state, so some ways end with one.
        A restart follows it if it can.
        """
        spec = self._tester.spec
        done = self._tester.done
        kinds = []
        for position, way in sorted(done.reach.ways.items(), key=itemgetter(1)):
            faults = [
                [move, *self._taken_from(spec.moves.target.item(move), [Kind.RESTART])[:1]]
                for move in self._taken_from(position, BY_ENVIRONMENT)
            ]
            for last in () if way.is_unsure else ([], *faults):
                moves = *way.moves, *last
                if (state := spec.state_after(way.start, moves, len(moves))) < spec.graph.expanded:
                    allowed = frozenset(label.action for label in spec.labels(state))
                    kind = allowed, *(spec.label(move).action for move in last)
                    kinds.append((kind, PlannedWalk(way.start, moves)))
        yield from spread(kinds, Random(0))[: max(2 * amount, len(dict(kinds)))]

    def _taken_from(self, position: int, kinds: Collection[Kind]) -> list[int]:
        """The moves of some kinds that the code has taken."""
        spec = self._tester.spec
        taken = (move for move in spec.moves_from(position) if self._tester.done.covered[move])
        return [move for move in taken if spec.label(move).kind in kinds]

    def _random_rounds(self, amount: int) -> Iterator[PlannedWalk]:
        """Yield walks that may go round cycles, since a loop may end after its first work."""
        spec = self._tester.spec
        rounds = self._tester.done.reach.rounds
        random = Random(0)
        for number in range(amount):
            start = int(random.choice(self._starts))
            path: list[int] = []
            for _ in range(3 + number):
                position = spec.position_after(start, path, len(path))
                if known := [rounds[move] for move in spec.moves_from(position) if move in rounds]:
                    path += random.choice(known)
            yield PlannedWalk(start, path)

    def _random_walks(self, usable: Mask, amount: int) -> Iterator[PlannedWalk]:
        """Yield walks that may go round cycles, since code has a history that the spec lacks."""
        moves = self._tester.moves
        random = Random(0)
        for number in range(amount):
            start = position = int(random.choice(self._starts))
            path: list[int] = []
            for _ in range(3 + number):
                first = int(moves.first[position])
                ways = first + np.flatnonzero(usable[first : moves.first[position + 1]])
                onward = [move for move in ways.tolist() if moves.target[move] != position]
                if not len(ways):
                    break
                path.append(random.choice([*onward, *ways.tolist()]))
                position = int(moves.target[path[-1]])
            yield PlannedWalk(start, path)

    def _earlier_pauses(self, walk: PlannedWalk) -> Sequence[int]:
        """The last state without an automatic step to take, and those in which the walk takes one.

        A daemon that ends after an idle round, or after its first work, then fails at the end.
        Without such steps, it is the state before the last step, which may show hidden damage.
        """
        spec = self._tester.spec

        def has_work(taken: int) -> bool:
            return self._has_work(spec.state_after(walk.start, walk.moves, taken))

        if not has_work(len(walk.moves)):
            return [len(walk.moves) - 1] if walk.moves else []
        idle = [taken for taken in range(len(walk.moves)) if not has_work(taken)]
        own = (at for at, x in enumerate(walk.moves) if spec.label(x).action in self._automatic)
        return sorted({*idle[-1:], *own})


def _symptom(run: TimedRun, stopped: ReplayStopped) -> tuple[str, str]:
    """The same for runs that go wrong in the same way."""
    return _subject(_group(run, stopped)), stopped.reason


def _subject(group: DivergenceGroup) -> str:
    if fields := ", ".join(group.first.fields):
        return f"the code's timers change {fields}"
    return "a run in which the code's timers fire had no verdict"


def _group(run: TimedRun, stopped: ReplayStopped) -> DivergenceGroup:
    earlier = [at for at in run.trace.meta.time_passes if at < run.position]
    trace = with_pauses(run.trace, [*earlier, run.position])
    trace = replace(trace, meta=replace(trace.meta, note=f"as time passes, {stopped.reason}"))
    first = divergence_of(stopped, trace.states[-1], trace.labels[-1] if trace.labels else None)
    return DivergenceGroup(first, 1, trace, shown=run.broken_in)
