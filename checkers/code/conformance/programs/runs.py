"""One run of a case in a program, and the history of it."""

from __future__ import annotations

import time
from collections.abc import Collection, Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, replace
from functools import cached_property
from typing import NamedTuple

from quorate.harness.adapter import StepRefused
from quorate.harness.event_loop.disk import Inode
from quorate.harness.event_loop.files import ways_to_lose
from quorate.harness.event_loop.schedule import FORGET, ZEROS, ScheduleDecision
from quorate.harness.history import Answer, Call, CallerVariables, Observation, Refusal
from quorate.harness.outside import note_broken
from quorate.harness.programs import Program
from quorate.harness.programs.session import ProgramSession
from quorate.harness.programs.watching.watcher import Watcher
from quorate.harness.user_errors import CodeFailed, Fate, RemoteException
from quorate.language.base.kinds import Kind
from quorate.language.values.labels import Label
from quorate.support.limits import Deadline
from quorate.traces.differences import FieldDiff, state_differences
from quorate.traces.partial_states import IGNORE, Named
from quorate.traces.trace import stored

from ...judge import Judgement
from ...judge.choices import ChoiceJudge
from ..runner.cases import OverlapCase, OverlappingStep
from ..runner.progress import never_taken, stays
from ..runner.scheduled import TrialSubjects, fields_of
from ..runner.ways import WayFollower
from .moments import TimerMoments

ALL = -1
"""The way in which a crash loses all unsynced changes."""
LATE_CALL = 0.2
"""The seconds for which a file call is awaited that has come after its step's answer."""
_ATTEMPTS = 8  # at the way to a case, on which a program may choose at random
_SHORTEST_HOLD = 0.003  # seconds; after a millisecond, Go hands a lock to those who wait
_LONGEST_HOLD = 0.2


class LeftWay(Exception):
    """The code has not come to the state of a case, by a choice of its own."""


class Failure(NamedTuple):
    """A failed run of a case. `order` has the steps of the spec that come nearest to it."""

    case: OverlapCase
    reason: str
    order: tuple[Label, ...] = ()
    differences: tuple[FieldDiff, ...] = ()
    shown: Named | None = None
    is_hang: bool = False

    @classmethod
    def of(cls, case: OverlapCase, text: str, error: Exception) -> Failure:
        """The failure for one of a session's `FAILURES`, which follows some text."""
        fate = error.fate if isinstance(error, CodeFailed) else None
        verb = "refuses" if isinstance(error, StepRefused) else "raises"
        reason = f"{text} the code {fate.value if fate else verb}: {error}"
        return cls(case, reason, is_hang=fate is Fate.HANGS)


@dataclass(frozen=True)
class ProgramSubjects(TrialSubjects):
    """The code and the spec of all runs. A step may take so many `seconds`."""

    adapter: Program
    flaws: tuple[str, ...]
    seconds: float = 10.0

    @cached_property
    def _way(self) -> WayFollower:
        return WayFollower(ChoiceJudge(self.instance, self.adapter), self.paths)

    @cached_property
    def background(self) -> Sequence[str]:
        """The actions that are left to the program's timers."""
        return self._way.choices.background

    @cached_property
    def moments(self) -> TimerMoments:
        """The times at which timers work."""
        return TimerMoments(self._session_after, self.background)

    @contextmanager
    def run(self, case: OverlapCase, *, watched: bool = True) -> Iterator[ProgramRun]:
        """A run that has come to the state of a case. Raises FAILURES, LeftWay, Unwatchable."""
        delay = self.moments.delay(case)
        with self._on_way(case, watched=watched) as run:
            run.session.round_seconds = delay
            yield run

    @contextmanager
    def _session_after(self, case: OverlapCase, steps: Sequence[Label]) -> Iterator[ProgramSession]:
        with self._on_way(case, watched=False) as run:
            for step in self.paths.lane(case.states[-1], steps):
                run.take(step)
            yield run.session

    @contextmanager
    def _on_way(self, case: OverlapCase, *, watched: bool) -> Iterator[ProgramRun]:
        instance = self.instance
        for _ in range(_ATTEMPTS):
            session = self.adapter.new_session(instance.reference(), self.seconds, watched=watched)
            try:
                session.start(stored(instance.parameters), self.flaws)
                session.begin(self.paths.named(case.states[0]))
                run = ProgramRun(self, case, session)
                for step in self._way.steps(case, session.project):
                    run.follow(step)
                if not self._way.has_left:
                    yield run
                    return
            finally:
                with suppress(RemoteException):  # The glue need not expect what a crash has left.
                    session.close()
        raise LeftWay


class ProgramRun:
    """A session, with the `history` of the steps that it has taken since the state of its case."""

    def __init__(self, subjects: ProgramSubjects, case: OverlapCase, session: ProgramSession):
        self.session = session
        self.history = replace(subjects.paths.history(case), strict=case.strict)
        self.hidden: Collection[str] = ()
        """The variables that are left out of observations."""
        self.seconds = 0.0
        """The time that the last step took."""
        self.ways = 0
        """The number of ways in which the last crash could lose changes."""
        self.losses = ""
        """The words for those that it has lost."""
        self._subjects = subjects
        self._calls: dict[int, Label] = {}  # those under way, by their positions in the history
        self._lanes: dict[int, Sequence[OverlappingStep]] = {}  # the steps that wait for each

    @property
    def watcher(self) -> Watcher:
        """The watcher of a run that has one."""
        assert self.session.watcher is not None
        return self.session.watcher

    @property
    def open_calls(self) -> tuple[int, ...]:
        """The positions of the calls that have not answered."""
        return tuple(self._calls)

    def follow(self, step: OverlappingStep) -> None:
        """Take a step of the way. A crash there loses nothing."""
        self.session.apply(*step)
        if (watcher := self.session.watcher) is not None:
            watcher.look()
            if step.label.kind is Kind.CRASH:
                watcher.files.disk.sync(None)

    def draw_near(self, seconds: float) -> None:
        """Let a part of the time pass that the case's timer needs."""
        if seconds:
            self.session.advance(seconds)
            self.session.round_seconds = round(self.session.round_seconds - seconds, 3)

    def launch(self, lanes: Sequence[Sequence[OverlappingStep]], *, is_alone: bool = False) -> None:
        """Begin the first step of each lane. The others follow as the answers come."""
        steps = {}
        for first, *later in lanes:
            position = self.history.add(Call(first.label, CallerVariables()))
            self._calls[position] = first.label
            self._lanes[position] = later
            steps[position + 1] = first
        self.session.launch(steps, is_alone=is_alone)

    def wait(self, seconds: float | None = None, *, until_held: bool = False) -> None:
        """Record answers until all have come, or for some time, or until a call is held."""

        def is_held() -> bool:
            return until_held and self.watcher.held is not None

        began = time.monotonic()
        while self._calls and (reply := self.session.reply(seconds, is_held)) is not None:
            position = reply.number - 1
            has_result = self._subjects.judge.returns(self._calls.pop(position).action)
            answer = Answer(position, reply.result if has_result else IGNORE)
            self.history.add(Refusal(position) if reply.result is None else answer)
            if later := self._lanes.pop(position):
                self.launch([later])
        self.seconds = time.monotonic() - began

    def hold(self, seconds: float) -> None:
        """Record answers while a call is held, until the others have been still for some time."""
        deadline = Deadline(_LONGEST_HOLD)
        while True:
            known = len(self.watcher.points)
            self.wait(seconds)
            is_busy = len(self.watcher.points) > known or self.watcher.has_running_thread()
            if deadline.is_over or not (is_busy and self.open_calls[1:]):
                return

    def linger(self, seconds: float) -> None:
        """Let work in the background go on for some time, or until one of its calls is held."""
        self.session.reply(seconds, lambda: self.watcher.held is not None)
        self.watcher.look()

    def rest(self, seconds: float) -> None:
        """Let that work end. A clock knows when it has, but threads of the code get some time."""
        if self._subjects.adapter.has_clock:
            self.session.project()
        if seconds:
            self.linger(seconds)
        self.watcher.look()

    def take(self, step: OverlappingStep) -> None:
        """Take a step by itself, and record it."""
        if step.label.action in self.session.background and not self.session.round_seconds:
            self.session.apply(*step)
            self.history.add_answered(step.label)
        else:
            self.launch([[step]], is_alone=True)
            self.wait()

    def ask(self, case: OverlapCase, judgement: Judgement) -> list[Label]:
        """Ask those of a case's queries that still are some after a judgement."""
        paths = self._subjects.paths
        order = paths.taken(case.states[-1], judgement.order) if case.queries else []
        if not order or len(order) < len(judgement.order):
            return []
        queries = paths.queries_in(state := order[-1][1], case.queries)
        for step in paths.lane(state, queries):
            self.take(step)
        return queries

    def lack_of_progress(self, case: OverlapCase, text: str, found: Judgement) -> Failure | None:
        """The failure of code that owes a fair step after a judgement. The run cannot go on."""
        judge = self._subjects.time_judge
        if not self.owes(found):
            return None
        shown = self.session.project()
        judge.expect_progress()
        owed = judge.owed(shown, has_timers=True, is_waiting=False)
        if owed is None or self.session.await_change() or not stays(self.session, shown, owed):
            return None
        reason = f"{text}, and the code then {never_taken(owed)}"
        return Failure(case, reason, found.order, state_differences(owed[1], shown), shown)

    def owes(self, found: Judgement) -> bool:
        """True if a fair step of the background is enabled, wherever the code may be."""
        judge = self._subjects.time_judge
        is_known = self.session.background and not self.hidden and judge.begin_in(*found.ends)
        return bool(is_known and judge.due)

    def observe(self) -> Judgement:
        """Record the state, and have the history judged."""
        shown = self.session.project()
        self.history.add(Observation({x: shown[x] for x in shown if x not in self.hidden}))
        judgement = self._subjects.judge.judge(self.history)
        note_broken(judgement.broken, ", ".join(label.action for label in judgement.order))
        return judgement

    def failure(self, case: OverlapCase, text: str, judgement: Judgement) -> Failure:
        """The failure for a history that the spec does not explain."""
        found = judgement.differences
        what = f"the value of `{fields_of(found, '` and `')}`" if found else "an answer"
        reason = f"{text}: {what} is wrong"
        return Failure(case, reason, judgement.order, found, self.history.shown)

    # -- a crash -----------------------------------------------------------------------------------

    def hosts_of(self, crash: Label) -> list[Inode]:
        """The folders that a crash strikes. Without any, it strikes all files."""
        hosts = self.watcher.files.hosts()
        names = self._subjects.adapter.folders.struck(crash, [host.name for host in hosts])
        return [host for host in hosts if host.name in names]

    def recover(self, steps: Sequence[OverlappingStep], way: int) -> None:
        """Take a crash and its restart on the files as the cut has left them.

        The ways to lose changes count from 1, apart from `ALL`. Before a restart,
        what the crash step has written is undone, since a real crash has no clean shutdown.
        """
        self.watcher.cut()
        files = self.watcher.files
        crash, *restart = steps
        hosts = self.hosts_of(crash.label)
        lost = self._losses(hosts, way)
        zeroed = [loss.at for loss in lost if loss.kind == ZEROS]
        synced = {change.inode: len(change.inode.data) for change in files.disk.unsynced}
        texts = files.lose(hosts, {loss.at: loss.kept for loss in lost}, zeroed)
        self.losses = "".join(f" ({text})" for text in texts)
        if restart:
            self.session.apply(*crash)
            files.keep_truncations(synced)
            files.rewrite(hosts)
        self.watcher.restore_power()
        for step in restart or [crash]:
            self.session.apply(*step)

    def _losses(self, hosts: Collection[Inode], way: int) -> list[ScheduleDecision]:
        program = self._subjects.adapter
        exposed = self.watcher.files.exposed(hosts) if program.power_loss else []
        ways = ways_to_lose(exposed, zeros=program.zeros)
        self.ways = len(ways)
        if way == ALL:
            return [ScheduleDecision(change.key, FORGET) for change in exposed]
        return ways[way - 1] if 0 < way <= len(ways) else []


def hold_time(step_seconds: float) -> float:
    """The time for which a call is held, if a step takes so long by itself."""
    return min(max(3 * step_seconds, _SHORTEST_HOLD), _LONGEST_HOLD)
