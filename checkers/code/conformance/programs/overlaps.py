"""Runs steps of a program in threads: all at once, or while the first is held at a file call."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace

from quorate.harness.event_loop.files import FILES
from quorate.harness.event_loop.resources import Moment
from quorate.harness.evidence.record import Fact, count_trial
from quorate.harness.history import Answer, Call, History, Refusal
from quorate.harness.lockstep.steps import BY_ENVIRONMENT
from quorate.harness.outside import note_limit
from quorate.harness.programs.session import FAILURES
from quorate.language.base.kinds import Kind
from quorate.language.values.core import State
from quorate.language.values.labels import Label
from quorate.support.omissions import Omission, OmissionKind
from quorate.traces.differences import state_differences
from quorate.traces.formatting import show, step_text

from ..runner.cases import LabelFollower, Lanes, OverlapCase, OverlappingStep, orders
from ..runner.skipped import Skipped, skipped
from .runs import ALL, LATE_CALL, Failure, LeftWay, ProgramRun, ProgramSubjects, hold_time

REPEATS = 10
"""The number of times that a failed run is taken again, to say how often it fails."""
_AT_ONCE = 0  # in place of a point: the steps begin together
_QUICKLY = -1  # the same without a watcher, which is cheap enough to be repeated
_JUST_BEFORE = -2  # the other steps come just before a timer's work shows, which may have begun
_QUICK_RUNS = 12
_QUEUES = 4  # runs in which two steps wait behind a third
_NEAR = 6  # steps of a way
_HELD = 6  # calls of a step at which it is held


@dataclass
class OverlapRecord:
    """What the overlaps in one instance have shown, apart from a failure."""

    runs: int = 0
    watched_runs: int = 0
    cases: int = 0
    left_out: int = 0
    blind: set[str] = field(default_factory=set)
    doubts: dict[Omission, None] = field(default_factory=dict)
    is_watched: bool = True


@dataclass
class OverlapTrials:
    """The runs of one case."""

    subjects: ProgramSubjects
    case: OverlapCase
    record: OverlapRecord

    def __post_init__(self) -> None:
        self._paths = self.subjects.paths
        self._texts: list[str] = []
        self._hold = 0.0
        self._lead = 0.0  # seconds that pass before a step is held
        self._point = _AT_ONCE  # of the last run
        self._history: History | None = None  # of the last run, if that has come to its end

    def failure(self, rounds: int = 1) -> Failure | None:
        """Try each point, up to a failure that needs the overlap."""
        record = self.record
        record.cases += 1
        if self.subjects.judge.can_leave(self._paths.history(self.case), orders(self.case.lanes)):
            record.blind.add(self.case.actions)
        for point in list(self._plan()) * rounds:
            record.runs += 1
            record.watched_runs += point != _QUICKLY
            count_trial(Fact.OVERLAPS, self.case.steps)
            if (found := self._trial(point)) is None:
                continue
            history = self._history
            if (why := self._without_overlap()) is not None:
                self._leave_out(why)
                return None
            if not (
                history and self.subjects.judge.judge(replace(history, strict=self.case.strict))
            ):
                return found._replace(case=replace(found.case, strict=self.case.strict))
        return None

    def repeated(self, found: Failure) -> Failure:
        """The failure, with the number of times that it comes again. One hang is enough."""
        if found.is_hang:
            return found
        times = 0
        for _ in range(REPEATS):
            with suppress(LeftWay):
                times += self._trial(self._point) is not None
        return found._replace(
            reason=f"{found.reason}; it failed again in {times} of {REPEATS} runs"
        )

    def _plan(self) -> Iterator[int]:
        """The point of each run. Those that depend on luck are repeated if the steps conflict."""
        case = self.case
        # A timer's earlier ticks may wait for the step that is held, so they come before it.
        self._lead = lead = self.subjects.moments.lead(case)
        if not (points := self._points()) and lead:  # By then, the step may be too late.
            self._lead = 0
            points = self._points()
        first = self._paths.taken(case.states[-1], case.steps[:1])
        if first and are_worth_a_queue(self._paths, first[0][1], case.lanes[1:]):
            yield from points[-1:] * _QUEUES
        else:
            yield from points
        yield _AT_ONCE
        if lead:
            yield _JUST_BEFORE
        has_timer = any(step.action in self.subjects.background for step in case.steps)
        is_cheap = len(case.labels) <= _NEAR and not has_timer
        if is_cheap and are_in_conflict(self._paths, case.states[-1], case.lanes):
            yield from [_QUICKLY] * _QUICK_RUNS

    def _points(self) -> list[int]:
        """The file calls of the first step, when that runs by itself."""
        if not self.record.is_watched:
            return []
        try:
            with self.subjects.run(self.case) as run:
                run.draw_near(self._lead)
                run.watcher.watch()
                run.take(self._paths.lanes(self.case)[0][0])
                self._hold = hold_time(run.seconds)
                run.rest(0)
                self._texts = [point.text for point in run.watcher.points]
        except FAILURES:  # The run without a point will tell.
            return []
        numbers = [at for at, text in enumerate(self._texts, 1) if text]
        return numbers if len(numbers) <= _HELD else numbers[: _HELD // 2] + numbers[-_HELD // 2 :]

    def _trial(self, point: int) -> Failure | None:
        case = replace(self.case, moment=Moment(FILES, max(point, 0)))
        held = f" ({case.steps[0].action} is held {self._texts[point - 1]})" if point > 0 else ""
        if point == _JUST_BEFORE:
            held = " (the timer is about to end its work)"
        self._point = point
        self._history = None
        is_watched = self.record.is_watched and point != _QUICKLY
        try:
            with self.subjects.run(case, watched=is_watched) as run:
                (self._just_before if point == _JUST_BEFORE else self._overlap)(run, case)
                text = f"{' and '.join(_answers(run.history))} overlap{held}"
                if (judgement := run.observe()) and point != _QUICKLY:
                    text += "".join(f", then {step_text(x)}" for x in run.ask(case, judgement))
                    text += self._then(run)
                    judgement = run.observe()
                if judgement and point != _QUICKLY:
                    return run.lack_of_progress(case, text, judgement)
                self._history = run.history
                if judgement.is_undecided:
                    note_limit(OmissionKind.UNJUDGED_STATE, [case.actions])
                if judgement or judgement.is_undecided:
                    return None
                return run.failure(case, f"{text}, and no order of these steps fits", judgement)
        except FAILURES as error:
            steps = " and ".join(map(step_text, case.steps))
            return Failure.of(case, f"while {steps} overlap{held},", error)

    def _overlap(self, run: ProgramRun, case: OverlapCase) -> None:
        first, *others = self._paths.lanes(case)
        if case.moment:
            run.draw_near(self._lead)
            run.watcher.watch(stop_at=case.moment.number)
            run.launch([first])
            run.wait(until_held=True)
            if run.watcher.held is None and self.subjects.adapter.has_clock:
                run.linger(LATE_CALL)
            for lane in others:  # They queue up in this order.
                run.launch([lane])
                run.hold(self._hold)
            with run.watcher.released():
                run.wait()
        else:
            run.launch([first, *others])
            run.wait()

    def _just_before(self, run: ProgramRun, case: OverlapCase) -> None:
        """That finds a timer which checks, sleeps, and then acts."""
        run.draw_near(self.subjects.moments.lead(case))
        background = self.subjects.background
        for lane in sorted(self._paths.lanes(case), key=lambda x: x[0].label.action in background):
            run.launch([lane])
            run.wait()

    def _then(self, run: ProgramRun) -> str:
        """Take the steps that follow, if the spec has them after each order that fits the state."""
        then = self.case.then
        start = self.case.states[-1]
        taken = (self._paths.taken(start, order) for order in orders(self.case.lanes))
        ends = [steps[-1][1] if steps else start for steps in taken]
        shown = run.history.shown
        fitting = [end for end in ends if not state_differences(self._paths.named(end), shown)]
        if not (then and fitting and all(self._paths.taken(x, then[:1]) for x in fitting)):
            return ""
        steps = self._paths.lane(fitting[0], then)
        if then[0].kind is Kind.CRASH and self.record.is_watched:
            run.recover(steps, ALL)
            for label in then:
                run.history.add_answered(label)
        else:
            for step in steps:
                run.take(step)
        return f", then {', '.join(map(step_text, then))}{run.losses}"

    def _without_overlap(self) -> Skipped | None:
        """The reason, if the code fails the steps even one at a time. It may only ignore a step."""
        case = self.case
        judge = self.subjects.judge
        for order in orders(self._paths.lanes(case)):
            history = self._paths.history(case)
            try:
                with self.subjects.run(case, watched=self.record.is_watched) as run:
                    history = run.history
                    for step in order:
                        run.take(step)
                        run.observe()
                    self._then(run)
                    run.observe()
            except FAILURES:
                return self._skipped(order, history)
            except LeftWay:  # Nothing excuses the failure.
                continue
            if not judge.judge(replace(history, strict=False)):
                return self._skipped(order, history)
            self.case = replace(case, strict=self.case.strict and bool(judge.judge(history)))
        return None

    def _skipped(self, order: Sequence[OverlappingStep], history: History) -> Skipped:
        """Code that has refused a forbidden step fails for another reason."""
        why = skipped(self.subjects, self.case, [step.label for step in order], history)
        refused = (history.events[x.call] for x in history.events if isinstance(x, Refusal))
        if any(isinstance(call, Call) and call.label == why.step for call in refused):
            return Skipped(why.step, self.case.actions, OmissionKind.SEQUENTIAL_FAILURE)
        return why

    def _leave_out(self, why: Skipped) -> None:
        """Nobody can deliver a message before it is sent."""
        is_unsent = why.step.kind is Kind.DELIVER and why.kind is OmissionKind.UNGUARDED_OVERLAP
        if not (why.is_past_bound or is_unsent):
            self.record.left_out += 1
            self.record.doubts[why.kind.of(why.words)] = None


def are_in_conflict(paths: LabelFollower, state: State, lanes: Lanes) -> bool:
    """True for two lanes of one step each, which are both possible and whose order matters.

    The order of two equal steps shows in no state, but one of them may be lost.
    """
    if list(map(len, lanes)) != [1, 1] or not all(paths.taken(state, lane) for lane in lanes):
        return False
    first, second = (paths.taken(state, order) for order in orders(lanes))
    if len(first) < len(lanes) or len(second) < len(lanes):
        return True
    return first[-1][1] != (first[0][1] if lanes[0] == lanes[1] else second[-1][1])


def are_worth_a_queue(paths: LabelFollower, state: State, lanes: Lanes) -> bool:
    """True also if one of two steps changes nothing, since it may read or store an old state."""
    ends = [steps[0][1] for lane in lanes if (steps := paths.taken(state, lane))]
    return are_in_conflict(paths, state, lanes) or (len(ends) == 2 and ends.count(state) == 1)


def behind_another_step(subjects: ProgramSubjects, case: OverlapCase) -> OverlapCase | None:
    """The case whose steps queue up behind a third, and so begin together.

    That finds a check and an act which each take the lock by themselves. The third step is the last
    of the way, unless the case has a timer, which that step may only just have set.
    """

    def is_call(label: Label) -> bool:
        return label.kind not in BY_ENVIRONMENT and label.action not in subjects.background

    if case.labels and all(map(is_call, (case.labels[-1], *case.steps))):
        lanes = (case.labels[-1:], *case.lanes)
        return replace(case, states=case.states[:-1], labels=case.labels[:-1], lanes=lanes)
    paths = subjects.paths
    for label, after in paths.successors(case.states[-1]):
        is_further = is_call(label) and label not in case.steps and after != case.states[-1]
        if is_further and are_worth_a_queue(paths, after, case.lanes):
            return replace(case, lanes=((label,), *case.lanes))
    return None


def _answers(history: History) -> Iterator[str]:
    """Each call, with its result or its refusal."""
    endings = {x.call: x for x in history.events if isinstance(x, Answer | Refusal)}
    for at, event in enumerate(history.events):
        if isinstance(event, Call):
            ending = endings[at]
            if isinstance(ending, Refusal):
                yield f"{step_text(event.label)} (refused)"
            else:
                result = "" if ending == Answer(at) else f" → {show(ending.result)}"
                yield step_text(event.label) + result
