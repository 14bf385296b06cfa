"""Cuts the power of a program at each file call of a step, and with each loss."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Collection, Hashable, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field, replace
from random import Random

from quorate.harness.event_loop.files import FILES
from quorate.harness.event_loop.resources import Moment, PointKind
from quorate.harness.evidence.record import Fact, count_trial
from quorate.harness.history import Answer, Fault, Observation, Reboot
from quorate.harness.lockstep.crash_points import MOST
from quorate.harness.lockstep.steps import BY_ENVIRONMENT
from quorate.harness.outside import note_limit
from quorate.harness.programs.folders import is_named
from quorate.harness.programs.session import FAILURES
from quorate.harness.programs.watching.files import is_within
from quorate.harness.programs.watching.watcher import FilePoint
from quorate.language.roles.table import Role
from quorate.language.values.core import State
from quorate.language.values.labels import Label
from quorate.support.omissions import Omission, OmissionKind
from quorate.traces.differences import state_differences, visible_variables
from quorate.traces.formatting import step_text
from quorate.traces.partial_states import Named

from ...judge import Judgement
from ..runner.cases import OverlapCase
from ..runner.skipped import note_past_bound
from .refusals import after_refusals
from .runs import ALL, LATE_CALL, Failure, ProgramRun, ProgramSubjects, hold_time

_BEFORE = -1  # in place of a point: the whole step is undone
_AFTER = 0
_LINGER = 0.02  # seconds for which file calls are awaited after an answer
_LINGERING = 2  # cases of an action in which that is tried
_ATOMIC = "make the writes atomic, or keep the variable in memory if only the glue records it"


@dataclass
class CrashRecord:
    """What the crashes in one instance have shown, apart from a failure."""

    points: Counter[str] = field(default_factory=Counter)
    """The number of crashes at each kind of point."""
    omissions: dict[Omission, None] = field(default_factory=dict)
    cases: Counter[str] = field(default_factory=Counter)
    works_late: set[str] = field(default_factory=set)
    """The actions that call for files after their answer."""
    is_seen: dict[str, bool] = field(default_factory=lambda: defaultdict(bool))
    """Each action with file calls, with True if the state after a crash has shown its effect."""
    unjudged: set[str] = field(default_factory=set)
    """The actions that have a doubt about a run that has failed."""
    unasked: set[str] = field(default_factory=set)
    """The actions whose forbidden steps have hung or raised."""
    has_files: bool = False
    has_left_unsent: bool = False
    """True if a run has passed although its crash may have lost a message."""
    struck: set[str] = field(default_factory=set)
    """The folders that a crash has named."""
    spared: dict[str, bool] = field(default_factory=dict)
    """Those that a crash has left alone while they changed. One that a step names has True."""

    def doubt(self, doubt: Omission, remedy: str = "") -> None:
        """Note a doubt, with a `remedy` in place of that of its kind."""
        self.omissions[replace(doubt, own_remedy=remedy)] = None


@dataclass
class CrashCase:
    """The runs of one case.

    The step always runs to its end, and only the files go back to the moment of the crash. So what
    the glue or another node has in its memory is ahead of them. A run in which the whole step is
    undone shows which variables those are, and they are not compared unless the step has answered.
    """

    subjects: ProgramSubjects
    case: OverlapCase
    record: CrashRecord

    def __post_init__(self) -> None:
        case = self.case
        self._paths = self.subjects.paths
        self._start = case.states[-1]
        self._action = case.steps[0].action
        steps = self._paths.lane(self._start, (*case.steps, *case.then))
        self._steps = steps[: len(case.steps)]
        self._then = steps[len(case.steps) :]
        self._points: list[FilePoint] = []
        self._hold = 0.0
        self._ahead: Collection[str] = ()
        self._goes_on = True
        self._owing: set[Hashable] = set()  # each point, with a state in which work is due after it
        self._idles = False
        self._ways = 0
        self._text = ""

    def failure(self) -> Failure | None:
        """Try each point with each loss, up to a failure."""
        record = self.record
        record.cases[self._action] += 1
        if self._steps[1:] and not self._can_overlap():
            return None
        if found := self._with_each_loss(_AFTER):
            return found
        numbers = [at for at, point in enumerate(self._points, 1) if point.text]
        is_plain = bool(numbers) and not (self._steps[1:] or self.case.is_of_restart)
        if is_plain and (found := after_refusals(self.subjects, self.case, record.unasked)):
            return found
        if len(numbers) > MOST:
            record.doubt(OmissionKind.TOO_MANY_POINTS.of(self._action))
        if numbers and (trouble := self._trial(_BEFORE, 0)):
            self._leave_unjudged(trouble, "let the glue restart the code from its files alone")
            return None
        return next(filter(None, map(self._with_each_loss, numbers[:MOST])), None)

    def _can_overlap(self) -> bool:
        """False if only the first step enables the second, and the code takes that one unasked."""
        case = self.case
        first, second = case.steps
        if self._paths.taken(self._start, [second]):
            return True
        with suppress(*FAILURES), self.subjects.run(replace(case, strict=False)) as run:
            run.take(self._steps[1])
            if run.observe():
                is_refused = self.subjects.judge.judge(replace(run.history, strict=True))
                self.case = replace(case, strict=bool(is_refused))
                return True
        if self.subjects.is_past_bound(self._start, second):
            note_past_bound(self.subjects, second)
        else:
            order = f"`{second.action}` before `{first.action}`"
            self.record.doubt(OmissionKind.UNGUARDED_OVERLAP.of(order))
        return False

    def _with_each_loss(self, point: int) -> Failure | None:
        self._ways = loss = 0
        while loss <= self._ways:
            known = len(self._owing)
            found = self._trial(point, loss)
            if not found and len(self._owing) > known:
                found = self._trial(point, loss, idles=True)
            if found:
                return found
            loss += 1
        return None

    def _trial(self, point: int, loss: int, *, idles: bool = False) -> Failure | None:
        """If the run `idles`, only time passes after the crash, since a step may wake a worker."""
        self._idles = idles
        case = replace(self.case, moment=Moment(FILES, max(point, 0)), loss=loss)
        self._text = f"on the way to {step_text(case.steps[0])}"
        try:
            with self.subjects.run(case) as run:
                try:
                    return self._struck(run, case, point)
                finally:
                    self.record.omissions |= dict.fromkeys(run.watcher.doubts())
        except FAILURES as error:
            return Failure.of(case, f"{self._text}, and", error)

    # -- up to the crash ---------------------------------------------------------------------------

    def _struck(self, run: ProgramRun, case: OverlapCase, point: int) -> Failure | None:
        self._text = f"{step_text(case.steps[0])} is taken"
        self._advance(run, point, is_probe=not (point or case.loss or self._idles))
        is_answered = 0 not in run.open_calls
        is_visible = is_answered or (run.session.has_sent and not case.lanes[1:])
        self._text = self._moment(run, point, is_answered=is_answered)
        if set(run.open_calls) - {0}:
            run.watcher.release()
            run.wait()
            return None  # The second step waits for the first, as it should.
        history = run.history.then(Fault(run.open_calls))
        if is_visible and not is_answered:
            history = run.history.then(Answer(0), Fault(()))
        is_ahead = case.is_of_restart or not is_visible
        is_ahead |= bool(run.session.background and run.watcher.held)  # That work will go on.
        run.watcher.cut()
        run.wait()
        run.rest(_LINGER if self._action in self.record.works_late else 0)
        run.history = replace(history, events=[]) if case.is_of_restart else history
        run.hidden = self._ahead if is_ahead else ()
        try:
            run.recover(self._then, case.loss)
        finally:
            self._ways = run.ways
            self._text += run.losses
        for step in self._then[-1:] if case.is_of_restart else self._then:
            run.history.add_answered(step.label)
        return self._judged(run, case, point, is_whole=is_visible)

    def _advance(self, run: ProgramRun, point: int, *, is_probe: bool) -> None:
        """Take the first step up to a point, and meanwhile the second."""
        watcher = run.watcher
        watcher.watch(stop_at=point)
        if point == _BEFORE:
            watcher.cut()
        run.launch([self._steps[:1]], is_alone=not self._steps[1:])
        if point == _BEFORE:
            return
        run.wait(until_held=True)
        if is_probe:
            self._probe(run)
        elif point and watcher.held is None:
            run.linger(LATE_CALL)
        if self._steps[1:]:
            if watcher.held is None:  # The point must not stop the second step.
                watcher.watch()
            run.launch([self._steps[1:]])
            if watcher.held is None:
                run.wait()
            else:
                run.hold(self._hold)
        elif watcher.held is not None and watcher.held.kind is PointKind.SYNC:
            run.wait(self._hold)  # Its answer may not wait for the sync.

    def _probe(self, run: ProgramRun) -> None:
        """Learn the points of a step that has answered."""
        record = self.record
        self._hold = hold_time(run.seconds)
        run.watcher.look()
        known = len(run.watcher.points)
        may_work = self._action in record.works_late or record.cases[self._action] <= _LINGERING
        run.rest(_LINGER if may_work else 0)
        if any(point.text for point in run.watcher.points[known:]):
            record.works_late.add(self._action)
        hosts = run.hosts_of(self.case.then[0])
        record.struck |= {str(host) for host in hosts}
        for point in run.watcher.points:
            is_of_others = point.inode is not None and not is_within(point.inode, hosts)
            if is_of_others:
                top = str(point.inode).partition("/")[0]
                record.spared[top] = record.spared.get(top) or is_named(top, self.case.steps[0])
            self._points.append(replace(point, text="" if is_of_others else point.text))

    def _moment(self, run: ProgramRun, point: int, *, is_answered: bool) -> str:
        step = step_text(self.case.steps[0])
        when = "in the middle of"
        if is_answered or run.session.has_sent:
            when = "after the answer to" if is_answered else "after a message of"
        text = f"{self.case.fault_text} comes {when} {step}"
        if point > 0 and run.watcher.held is not None:
            text += f", {run.watcher.held.text or self._points[point - 1].text}"
        if self._steps[1:]:
            text += f". Meanwhile {step_text(self.case.steps[1])} has run"
        return text

    # -- after the recovery ------------------------------------------------------------------------

    def _judged(
        self, run: ProgramRun, case: OverlapCase, point: int, *, is_whole: bool
    ) -> Failure | None:
        if point == _BEFORE or (case.is_of_restart and not point):
            self._note_ahead(run)
        judgement = run.observe()
        if judgement.is_undecided:
            note_limit(OmissionKind.UNJUDGED_STATE, [self._action])
            return None
        if self._idles and judgement:
            return run.lack_of_progress(case, self._text, judgement)
        if point != _BEFORE and (run.watcher.files.has_any or self._ways):
            self.record.has_files = True
            self.record.points[self._points[point - 1].kind.value if point else "answer"] += 1
            count_trial(Fact.CRASHES, case.steps[:1])
        if not judgement:
            return self._unexplained(run, case, judgement, is_whole=is_whole)
        self.record.has_left_unsent |= bool(case.messages) and not judgement.is_exact
        self._doubt_writes(judgement.excused, _ATOMIC)
        if case.is_of_restart:
            self._judge_restart(run.session.project())
        if point != _BEFORE and run.owes(judgement):
            self._owing.add((point, *judgement.ends))
        if not run.hidden and (queries := run.ask(case, judgement)):
            self._text += f", then {', '.join(map(step_text, queries))}"
            if not (judgement := run.observe()):
                return self._failure_of(run, case, judgement)
        if not self._goes_on or case.lanes[1:]:
            return None
        if point > 0 or case.loss:
            return self._later_failure(run, case, way=ALL)
        self._try_going_on(run, case, is_ahead=point == _BEFORE or self._repeats_restart())
        return None

    def _doubt_writes(self, names: Iterable[str], remedy: str) -> None:
        for name in sorted(names):
            self.record.doubt(OmissionKind.EXCUSED_WRITE.of(f"`{name}` in {self._action}"), remedy)

    def _judge_restart(self, shown: Named) -> None:
        """Name the variables whose values are neither those of one restart, nor those of two."""
        twice = self._ends(*self.case.steps, *self.case.then)
        ends = *self._ends(*self.case.steps), *twice
        wrong = {*self._ahead}.intersection(*(_differing(end, shown) for end in ends))
        if twice:
            self._doubt_writes(wrong, "let the restart complete what an interrupted one has begun")
        elif wrong:
            note_limit(OmissionKind.UNJUDGED_STATE, [self._action])

    def _repeats_restart(self) -> bool:
        """True if the code restarts twice, and the spec does not say that this is like once."""
        case = self.case
        twice = self._ends(*case.steps, *case.then)
        return case.is_of_restart and twice != self._ends(*case.steps)

    def _try_going_on(self, run: ProgramRun, case: OverlapCase, *, is_ahead: bool) -> None:
        """Take the later steps after a crash between two steps, which loses nothing.

        If even those fail, the glue may be ahead, or may hold a file that the crash has replaced.
        """
        try:
            found = self._later_failure(run, case, way=0)
        except FAILURES as error:
            found = Failure.of(case, f"{self._text}, and", error)
        self._goes_on = found is None
        if found and is_ahead:
            note_limit(OmissionKind.UNJUDGED_STATE, [self._action])
        elif found:
            self._leave_unjudged(found, "repair the code, or give each node a folder of its own")

    def _leave_unjudged(self, found: Failure, remedy: str) -> None:
        if self._action not in self.record.unjudged:
            self.record.unjudged.add(self._action)
            self.record.doubt(OmissionKind.UNJUDGED_FAULT.of(self._action, found.reason), remedy)

    def _unexplained(
        self, run: ProgramRun, case: OverlapCase, judgement: Judgement, *, is_whole: bool
    ) -> Failure | None:
        judge = self.subjects.judge
        how = "leaves the step half done"
        if case.is_of_restart:
            how = "the next restart finds something lost"
        elif case.lanes[1:]:
            how = "no order of the two steps gives the state after the crash"
        elif is_whole:
            how = "some or all of the step is lost"
        elif (half := judge.half(run.history)) and not judge.are_harmful([half]):
            self.record.doubt(OmissionKind.HALF_STEP.of(self._action))
            return None
        return run.failure(case, f"{self._text}, and {how}", judgement)

    def _note_ahead(self, run: ProgramRun) -> None:
        """Find the variables that the files do not take back."""
        case = self.case
        shown = run.session.project()
        if case.is_of_restart:  # A second restart may rightly do again what the first has done.
            before = self._paths.named(case.states[-len(case.then)])
            run.hidden = self._ahead = _differing(before, self._steps[0].after)
            return
        undone = min(self._ends(*case.then), key=lambda end: len(_differing(end, shown)))
        done = self._ends(case.steps[0], *case.then)[0]
        ahead = set() if self._is_work_after_restart(shown) else _differing(undone, shown)
        run.hidden = self._ahead = ahead
        if lasting := _differing(undone, done):
            is_seen = bool((lasting - ahead) & visible_variables(undone, shown))
            self.record.is_seen[self._action] |= is_seen
        if ahead:
            text = f"{', '.join(sorted(ahead))} after a crash inside a step, since no file has it"
            self.record.omissions[OmissionKind.OUT_OF_SCOPE.of(text)] = None
        networks = {
            *case.messages,
            *self.subjects.instance.roles.names(Role.NETWORK, sorted(ahead)),
        }
        self.record.has_left_unsent |= bool(ahead & networks)
        if ahead & networks and not run.session.has_sent:
            why = "it sends a message, and Quorate cannot see if that comes before its sync"
            doubt = OmissionKind.UNJUDGED_FAULT.of(self._action, why)
            self.record.doubt(doubt, "let the glue say when the code has sent, with `sent`")

    def _is_work_after_restart(self, shown: Named) -> bool:
        """True if background work explains a state, as when a restart redoes what is overdue."""
        history = self._paths.history(self.case)
        for label in self.case.then:
            history.add_answered(label)
        judge = self.subjects.judge
        return bool(self.subjects.background and judge.judge(history.then(Observation(shown))))

    def _ends(self, *labels: Label) -> list[Named]:
        return self._paths.ends(self._start, labels)

    def _later_failure(self, run: ProgramRun, case: OverlapCase, way: int) -> Failure | None:
        """Take more steps and crash again, as a recovery may leave damage that no state shows."""
        orders = (case.then, (*case.steps, *case.then)) if not case.is_of_restart else (case.steps,)
        ends = (end for order in orders for end in self._ends(*order))
        fitting = {(*x.values(),) for x in ends if not state_differences(x, run.history.shown)}
        if len(fitting) != 1:
            return None
        (state,) = fitting
        for label in self._later_steps(state):
            (step,) = self._paths.lane(state, [label])
            state = (*step.after.values(),)
            self._text += f", then {step_text(label)}"
            run.take(step)
        if not (judgement := run.observe()):
            return self._failure_of(run, case, judgement)
        self._text += f", then {case.fault_text} again"
        is_allowed = len(self._paths.taken(state, case.then)) == len(case.then)
        try:
            run.recover(self._paths.lane(state, case.then), way if is_allowed else 0)
        finally:
            self._text += run.losses
        for label in case.then if is_allowed else ():
            run.history.add_answered(label)
        if not is_allowed:
            run.history.add(Reboot(case.then))
        judgement = run.observe()
        return None if judgement else self._failure_of(run, case, judgement)

    def _failure_of(self, run: ProgramRun, case: OverlapCase, found: Judgement) -> Failure | None:
        if found.is_undecided:
            note_limit(OmissionKind.UNJUDGED_STATE, [self._action])
            return None
        return run.failure(case, self._text, found)

    def _later_steps(self, state: State) -> Iterator[Label]:
        """The step again and some other, in an order that depends only on the case."""
        chance = Random(" ".join(map(step_text, (*self.case.labels, *self.case.steps))))
        for is_retry in chance.sample([True, False], 2):
            steps = [x for x in self._paths.successors(state) if x[0].kind not in BY_ENVIRONMENT]
            again = [x for x in steps if x[0].action == self._action]
            same = [x for x in again if x[0] == self.case.steps[0]]
            changing = [x for x in steps if x[1] != state]
            if choices := (is_retry and (same or again)) or changing:
                label, _ = chance.choice(choices)
                ((_, state),) = self._paths.taken(state, [label])
                yield label


def _differing(expected: Named, shown: Named) -> set[str]:
    return {name for name, value in expected.items() if state_differences({name: value}, shown)}
