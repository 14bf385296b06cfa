"""Steps an adapter's session and compares states, turning failures into outcomes."""

from __future__ import annotations

import itertools
import os
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import ExitStack, suppress
from copy import deepcopy
from functools import wraps
from typing import TYPE_CHECKING, Any, Concatenate, ParamSpec, TypeVar, cast

from quorate.language.declare.processes import ALL_ENDED
from quorate.language.ir.nodes import Kind, SpecIR
from quorate.language.semantics import Semantics
from quorate.language.values.labels import Label
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.support.plurals import counted
from quorate.traces.differences import FieldDiff, state_differences
from quorate.traces.formatting import show, step_text
from quorate.traces.partial_states import Named
from quorate.traces.trace import Outcome, Setting, Trace

from ..adapter import (
    Adapter,
    AnyAdapter,
    Control,
    ForkableSession,
    HasTimers,
    JudgesProperty,
    LayeredSession,
    ListsEffects,
    ReportsEffects,
    ReportsQuiescence,
    ReportsTornSteps,
    RunningTimer,
    SelectsKey,
    Session,
    TakesInitialState,
    model_mismatch,
    waits_for_answer,
)
from ..coroutines import never_ran, with_loop
from ..coroutines.background import BackgroundTasks, listed
from ..evidence.record import SessionNotes, StepRecord, current_record
from ..evidence.summary import StepEvidence
from ..servers import leases
from ..servers.contract import Unschedulable
from .calls import Call, CallExecutor, ThreadExecutor, call_text
from .coverage import ComparedVariableCounts, misplaced_text
from .external import ExternalAdapter, HasPath, can_pass_time
from .result_record import wrong_result_reason
from .results import ResultTrail
from .setup import SessionSetup
from .steps import AllowedStep, ChosenStep, Firing, SectionEnd
from .stops import ReasonParts, ReplayStopped, stop_for
from .torn_steps import described, is_covered

if TYPE_CHECKING:
    from .scheduled import ScheduledSession

P = ParamSpec("P")
T = TypeVar("T")

ALL_EFFECTS = "all (the session has no method `effects`)"

SHORT_WAIT = 0.1
LONG_WAIT = 2.0
"""Seconds to wait for pending work; the longer time is for timers, after the last step."""

_METHODS = "apply", "project", "close"  # what every session has
_PAUSES = 0.0002, 0.05  # first and longest interval for polling `quiet`, in seconds
_TURNS = 20  # iterations of the event loop that ready tasks get, however short the wait


def _unless_unreached(
    method: Callable[Concatenate[SessionRun, P], T],
) -> Callable[Concatenate[SessionRun, P], T]:
    """Make a failure inconclusive if the simulation has kept the code from a real server."""

    @wraps(method)
    def guarded(run: SessionRun, /, *args: P.args, **options: P.kwargs) -> T:
        try:
            return method(run, *args, **options)
        except ReplayStopped:
            if not (unreached := run.unreached()):
                raise
        reason = f"it needs a real socket: nothing in the program listens on {unreached[0]}"
        raise ReplayStopped(Outcome.INCONCLUSIVE, reason)

    return guarded


class SessionRun:
    """One session of an adapter. Methods raise ReplayStopped when the run ends.

    The adapter receives copies of values. `compared` records the variables it shows. `background`
    has the session's tasks, timers and threads; `has_raised` is set once one of them or the code
    has raised, which may be as late as `close`. The `trail` compares the results of steps.
    """

    def __init__(
        self,
        setup: SessionSetup,
        calls: CallExecutor,
        compared: ComparedVariableCounts | None = None,
    ) -> None:
        self._setup = setup
        self._returned: object = None
        self.initial: Named = {}
        self.trail: ResultTrail | None = None
        self._scheduled: ScheduledSession | None = None
        # `AsyncCaller` awaits coroutines, so asynchronous sessions need no special handling.
        self._adapter = cast(Adapter, setup.adapter)
        self._has_clock = can_pass_time(setup.adapter)
        self.calls = calls
        self.compared = ComparedVariableCounts() if compared is None else compared
        self.background = BackgroundTasks()
        self.has_raised = False
        self.has_begin = False  # The adapter's session has taken the initial state.
        self.pending: list[str] = []  # the scheduled tasks and threads, after the last step
        self.timers: set[str] = set()  # those and the callbacks, if a timer is pending
        self.evidence = StepEvidence()  # of the last step
        self.path = 0  # the statements that the last step has run, if they are recorded
        self._notes: SessionNotes | None = None
        self.seed = 0  # of a scheduled session
        self._session: Session | None = None
        self._databases = ExitStack()
        self._working_directory = os.getcwd()  # The code may change it.
        # Protocol checks are slow, so look up the per-step methods once.
        self._settles: ReportsQuiescence | None = None
        self._reports: ReportsEffects | None = None
        self._tears: ReportsTornSteps | None = None
        self._lists: ListsEffects | None = None

    def _hold(self, session: Any) -> None:
        self._session = session
        self._settles = _having(session, "quiet")
        self._reports = _having(session, "effects")
        self._tears = _having(session, "tears")
        self._lists = _having(session, "looked_at")
        if self._reports is None and self._lists is None:
            self.compared.note_effects({ALL_EFFECTS: False})

    @_unless_unreached
    def start(
        self,
        parameters: Mapping[str, Setting],
        flaws: tuple[str, ...],
        initial: Named,
        chosen: Callable[[Named], Named] | None = None,
    ) -> Named:
        """Make the session; its state, which is the initial one.

        If the code may begin in another, `chosen` gets its state and returns that one. Each step
        must then be a `ChosenStep`, whose proposer compares the results.
        """
        self.initial = initial
        if reason := model_mismatch(self._adapter, self._setup.variables):
            raise ReplayStopped(Outcome.ADAPTER_ERROR, reason)
        if leases.reset_in_place and self._adapter.control is not Control.SCHEDULED:
            try:
                self._databases = leases.lease_in_place()
            except Unschedulable as error:
                raise ReplayStopped(Outcome.INCONCLUSIVE, str(error)) from None
        self.background.enter()
        self._enter_record()
        with leases.without_setup():
            own = made = self._call("start", lambda: self._made(parameters, flaws))
        self.background.keep()
        needed = ("project",) if self._scheduled and self._setup.processes else _METHODS
        if self._scheduled is not None:
            self._session = made
            own = self._scheduled.driver.session
        if missing := [name for name in needed if not callable(getattr(own, name, None))]:
            reason = f"start returned {own!r}, which has no {', '.join(missing)}"
            raise ReplayStopped(Outcome.ADAPTER_ERROR, reason)
        self._hold(made)
        self.has_begin = _having(own, "begin") is not None
        begins: TakesInitialState | None = _having(made, "begin")
        if begins is not None:
            self._work("begin", lambda: begins.begin(dict(initial)))
        self._settle("the start")
        if (record := current_record()) is not None:
            record.made(own)
            record.started()
        if chosen is not None:
            self.initial = chosen(self.project())
        elif results := self._setup.results:
            self.trail = ResultTrail(results, parameters, results.start(initial), initial)
        if chosen is None and self._setup.background:  # It may have begun already.
            return {}
        return self._compare(self.initial, tuple)

    def _made(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> Any:
        setup = self._setup
        if isinstance(self._adapter, ExternalAdapter):
            return self._adapter.start(parameters, flaws, setup.semantics, setup.patience)
        if self._adapter.control is not Control.SCHEDULED:
            return with_loop(lambda: self._adapter.start(dict(parameters), flaws))
        from .scheduled import ScheduledSession

        made = ScheduledSession(setup, parameters, flaws, self.seed)
        self._scheduled = made
        return made

    @_unless_unreached
    def step(self, label: Label, before: Named, after: Named, *, is_passed: bool = False) -> Named:
        """Take an `AllowedStep`. Return the state, as far as it was compared."""
        self.take(label, before, after)
        shown = {} if is_passed else self._compare(after, self.effects)
        if self.trail is not None:
            self.trail = self.trail.after(label, after, self.result, self.compared.results)
            if self.trail.results.are_binding:
                self.require_result()
        if not is_passed:
            self.compared.note_step(label, before, after, shown)
        return shown

    @_unless_unreached
    def chosen_step(self, step: ChosenStep) -> tuple[AllowedStep, Named]:
        """Take a step with several outcomes. Return the one that the code took, and its state."""
        if self._scheduled is not None:
            self._scheduled.driver.outcomes = step.ends
        self._record_sections()
        self.take(*step.asked[:3])
        taken, wrong_result = step.chosen(self.project(), self.result)
        shown = self._compare(taken.after, self.effects)
        self._refuse_result(wrong_result)
        self.compared.note_step(*taken[:3], shown)
        return taken, shown

    def _record_sections(self) -> None:
        if self._scheduled is not None:
            self._scheduled.records_sections = bool(self._setup.background)

    @property
    def sections(self) -> Sequence[SectionEnd]:
        """The states within the last chosen or forbidden step of code with background work."""
        return () if self._scheduled is None else self._scheduled.sections

    @property
    def is_waiting(self) -> bool:
        """True if the code is known to wait for a step that answers its call."""
        return waits_for_answer(self._own)

    def is_steered(self, label: Label) -> bool:
        """True if the adapter is known to pass the choices of a step on to the code."""
        return isinstance(self._own, LayeredSession) and self._own.takes_choices(label)

    def are_alike(self, first: Label, second: Label) -> bool:
        """True if the adapter is known to make the same call for two steps."""
        return isinstance(self._own, LayeredSession) and self._own.are_alike(first, second)

    def require_result(self) -> None:
        """Raise ReplayStopped if the last step has not returned what the spec's action does."""
        self._refuse_result(self.trail.differences if self.trail else ())

    def _refuse_result(self, differences: tuple[FieldDiff, ...]) -> None:
        if differences:
            parts = ReasonParts(wrong_result_reason(show(self.result)), only_states=True)
            raise ReplayStopped(Outcome.STATE_MISMATCH, parts, differences)

    def take(self, label: Label, before: Named, after: Named, *, forbidden: bool = False) -> None:
        """Take a step without comparing the resulting state, and note its `evidence`."""
        if label.action == ALL_ENDED and before == after:  # No code stands for it.
            self.evidence = StepEvidence()
            return
        if forbidden:
            self._record_sections()
        record = current_record()
        if record is None:
            self._take(label, before, after, None)
            return
        if forbidden or not record.begins_routine(label, self._notes):
            self._enter_record()
            record.begin(label, forbidden=forbidden)
        is_refused = False
        try:
            record.begin_path()
            self._take(label, before, after, record)
            self.path = record.path()
            if isinstance(self._adapter, ExternalAdapter):
                self.path = cast(HasPath, self._session).path
            if not forbidden:
                record.note_allowed(before, after, self.result)
        except ReplayStopped as stopped:
            is_refused = stopped.outcome is Outcome.STEP_REFUSED
            raise
        finally:
            self.evidence = record.end(forbidden=forbidden, is_refused=is_refused)

    def _enter_record(self) -> None:
        if (record := current_record()) is not None:
            self._notes = record.enter_session(self._notes)

    def _take(self, label: Label, before: Named, after: Named, record: StepRecord | None) -> None:
        def apply() -> object:
            if record is not None and self._scheduled is None:
                record.applying(label)
            return self._given().apply(label, dict(before), dict(after))

        self.background.enter()
        self._returned = self._work(label, apply)
        self._settle(label)
        if self._scheduled is not None and self._scheduled.has_tasks:
            self.compared.leave_tasks.add(label.action)

    @_unless_unreached
    def finish(self, last: Named, seconds: float, *, passive: bool) -> None:
        """Let pending work run on after the last step, in which the spec reached `last`.

        Raises ReplayStopped if that work raises, or changes the state though the spec is `passive`.
        Only then is the wait long: other specs have steps for the passing of time.
        """
        if (scheduled := self._scheduled) is not None and not self.calls.stuck:
            pending = listed(scheduled.pending())
            self._call("a pending task", scheduled.linger)
            return self._require_same(last, pending) if passive else None
        if self.background.is_empty or self.calls.stuck:
            return None
        self.background.enter()
        self._require_sound()
        pending = listed(self.background.pending())
        agreed = pending and passive and not state_differences(last, self.project())
        timers = max([0, *self.background.delays(seconds)]) if passive else 0
        self._wait(min(seconds, timers + SHORT_WAIT), self.background.raised)
        self.background.excuse(TimeoutError)  # of waiting for a step that is no longer driven
        self._require_sound()
        return self._require_same(last, pending) if agreed else None

    def pass_time(self, leap_to: float) -> Firing:
        """Let the next timer fire. The clock of a scheduled session may first leap to a time."""
        session = cast("ScheduledSession", self._given())  # A program's has that method too.
        return self._call("a timer", lambda: session.pass_time(leap_to))

    def _require_same(self, last: Named, pending: str) -> None:
        if found := state_differences(last, self.project()):
            fields = ", ".join(difference.field for difference in found)
            reason = f"{fields} changed after the step had ended; still pending then: {pending}"
            raise ReplayStopped(Outcome.UNEXPECTED_EFFECT, reason, found)

    def tear(self, steps: Iterable[Label], crashed: Callable[[], Iterable[Named]]) -> int:
        """Try crashes between the effects of the last step, and return their number.

        `steps` are the spec's steps from the previous state, and `crashed` gives the states after
        its crashes there. Raises ReplayStopped for a crash that the spec lacks.
        """
        session = self._tears
        self.compared.can_tear |= session is not None
        if session is None or not (crashes := [step for step in steps if step.kind is Kind.CRASH]):
            return 0
        tears = self._call("tears", lambda: tuple(session.tears(crashes)))
        for tear in tears:
            if not is_covered(tear, crashed()):
                raise ReplayStopped(Outcome.UNEXPECTED_EFFECT, *described(tear))
        return len(tears)

    @_unless_unreached
    def attempt(self, label: Label, before: Named, is_allowed: Callable[[Named], bool]) -> bool:
        """Try a step that the spec forbids here. Return True if nothing changed.

        Raises ReplayStopped if it leads to a state that is not allowed. A step of several events
        may end between two of them, where the spec has no state; `ComparedVariableCounts.halfway`
        counts those.
        """
        text = step_text(label)
        partly = False
        try:
            self.take(label, before, before, forbidden=True)
        except ReplayStopped as stopped:
            if stopped.outcome is Outcome.RAISED and stopped.error is not None:
                advice = "if the code refuses the step in this way, raise StepRefused for it"
                parts = ReasonParts(stopped.reason, advice=advice)
                raise ReplayStopped(Outcome.RAISED, parts) from None
            if stopped.outcome is not Outcome.STEP_REFUSED:
                raise
            partly = stopped.partly
            told = f"it refuses {text}, and changes"
            anyway = " all the same"
            try:
                shown = self._shown_after(text)
            except ReplayStopped:
                if not partly:
                    raise
                self.compared.halfway[label.action] += 1
                return False
        else:
            told = f"the spec does not allow {text} here; it changes"
            anyway = ""
            shown = self.project()
        found = state_differences(before, shown)
        if found and not is_allowed(shown):
            if partly:
                self.compared.halfway[label.action] += 1
                return False
            fields = ", ".join(difference.field for difference in found)
            raise ReplayStopped(Outcome.UNEXPECTED_EFFECT, f"{told} {fields}{anyway}", found)
        if effects := self.effects():
            reason = f"the spec does not allow {text} here; it did: {', '.join(effects)}"
            raise ReplayStopped(Outcome.UNEXPECTED_EFFECT, reason)
        return not found

    def _shown_after(self, refused: str) -> Named:
        """The state after a refused step: it was shown before, and nothing may have changed."""
        try:
            return self.project()
        except ReplayStopped as stopped:
            reason = f"it refuses {refused}, and then shows no state: {stopped.reason}"
            raise ReplayStopped(Outcome.UNEXPECTED_EFFECT, reason) from None

    def effects(self) -> tuple[str, ...]:
        """Return the last step's effects that the spec lacks, if the session reports them."""
        if self._reports is None:
            return ()
        found = self._call("effects", self._reports.effects)
        return self._call("effects", lambda: tuple(map(str, found)))

    def project(self) -> Named:
        """The implementation's state."""
        shown = self._call("project", self._given().project)
        if type(shown) is not dict and not isinstance(shown, Mapping):
            raise ReplayStopped(Outcome.ADAPTER_ERROR, f"project returned {shown!r}, not a mapping")
        if unknown := sorted(map(str, shown.keys() - self._setup.variables)):
            known = ", ".join(self._setup.variables)
            reason = f"project gives {', '.join(unknown)}; the spec's variables are {known}"
            raise ReplayStopped(Outcome.ADAPTER_ERROR, reason)
        return shown

    def select_key(self, key: int) -> None:
        """Turn the session to a key."""
        if _having(self._own, "select_key") is None:
            reason = "the adapter has `shared_steps`, so its session needs a method `select_key`"
            raise ReplayStopped(Outcome.ADAPTER_ERROR, reason)
        session = cast(SelectsKey, self._session)
        self._work("select_key", lambda: session.select_key(key))

    def lose_messages(self, key: int, before: Named, after: Named) -> None:
        """See `LayeredSession`. Any other session sees to its messages itself."""
        if self._scheduled is not None and isinstance(self._own, LayeredSession):
            self._own.lose_messages(key, before, after)

    @property
    def _own(self) -> object:
        """The adapter's own session, around which a scheduled one is built."""
        return self._session if self._scheduled is None else self._scheduled.driver.session

    @property
    def result(self) -> object:
        """The value that the last `apply` has returned."""
        return self._returned if self._scheduled is None else self._scheduled.result

    def running(self) -> tuple[RunningTimer, ...]:
        """The timers that are running, if the session lists them."""
        session: HasTimers | None = _having(self._session, "running_timers")
        if session is None:
            return ()
        found = self._call("running_timers", session.running_timers)
        return self._call("running_timers", lambda: tuple(found))

    def violates(self, name: str) -> bool | None:
        """Ask the session if a property is violated; None if it cannot decide."""
        session = self._session
        if not isinstance(session, JudgesProperty):
            return None
        return self._call("violates", lambda: session.violates(name))

    @property
    def has_session(self) -> bool:
        """True once `start` has made a session, even if its state is not the initial one."""
        return self._session is not None

    @property
    def has_drawn(self) -> bool:
        """True if a scheduled session, which is now closed, has used random values."""
        return self._scheduled is not None and self._scheduled.has_drawn

    @property
    def forks(self) -> bool:
        """True if the session can be copied."""
        return _having(self._session, "fork") is not None

    def fork(self) -> SessionRun:
        """A run that goes on by itself from here."""
        session = self._session
        assert isinstance(session, ForkableSession)
        copied = SessionRun(self._setup, self.calls, self.compared)
        copied._notes = self._notes and self._notes.forked()
        copied.trail = self.trail
        copied.has_begin = self.has_begin
        copied.background.enter()
        copied._hold(self._call("fork", session.fork))
        return copied

    def close(self) -> str:
        """Close the session. Return an error message, or "" on success."""
        if self.calls.stuck:
            self._databases.close()
            os.chdir(self._working_directory)
            return "the session did not answer and was left behind, not closed"
        session = self._session
        self._session = None
        self.background.enter()
        known = self.has_raised
        try:
            if session is not None:
                _done("close", self._call("close", session.close))
            if self._lists is not None:
                self.compared.note_effects(self._call("looked_at", self._lists.looked_at))
            if not known:
                self._require_sound()
        except ReplayStopped as stopped:
            follows = known and stopped.outcome is Outcome.RAISED  # from the first exception
            if self.unreached():
                self.has_raised = known
                return ""
            return "" if follows else f"closing the session: {stopped.reason}"
        finally:
            self.background.leave()
            with suppress(ReplayStopped):  # cancelled tasks end now, not within the next session
                self._wait(0, lambda: False)
            self._databases.close()
            os.chdir(self._working_directory)
        return ""

    def _given(self) -> Session:
        assert self._session is not None, "start comes first"
        return self._session

    def _call(self, what: Call, function: Callable[[], T]) -> T:
        """Make a call of the session. An exception that comes from the code is a divergence."""
        try:
            return self.calls(what, function)
        except ReplayStopped as stopped:
            raise self._attributed(stopped) from None

    def _pause(self, seconds: float) -> None:
        self._call("a pending task", lambda: self.calls.waiter.pause(seconds))

    def _attributed(self, stopped: ReplayStopped) -> Exception:
        error = stopped.error
        if isinstance(error, UsageError) and isinstance(self._adapter, ExternalAdapter):
            return error
        if error is not None:
            stopped = stop_for(error, self._adapter, stopped.reason)
        self.has_raised |= stopped.outcome is Outcome.RAISED
        return stopped

    def _work(self, what: Call, function: Callable[[], object]) -> object:
        """Make a call that does work. If it fails, a task that has raised is the likelier cause."""
        try:
            _done(what, result := self._call(what, function))
        except ReplayStopped:
            self._require_sound()
            raise
        return result

    def _require_sound(self) -> None:
        """Raise ReplayStopped if a task or thread has raised, and nobody has handled it."""
        raised = self.background.raised
        if raised():
            # Whoever awaits that task may not have had its turn.
            self._wait(SHORT_WAIT, lambda: not raised())
        if reason := raised():
            self.has_raised = True
            raise ReplayStopped(Outcome.RAISED, reason)

    def _wait(self, seconds: float, until: Callable[[], object]) -> bool:
        """Run pending work until a condition holds, or nothing more can happen within the time."""
        background = self.background
        began = time.monotonic()
        if background.is_empty or self.calls.stuck:
            return False
        pause, longest = _PAUSES
        for turn in itertools.count():
            spent = time.monotonic() - began
            if turn < _TURNS and background.is_due(0):
                self._pause(0)
            elif (spent < seconds and background.is_due(seconds - spent)) or (
                (not turn or spent < min(seconds, SHORT_WAIT)) and background.may_wake()
            ):
                self._pause(pause := min(2 * pause, longest))
            else:
                break
            if until():
                return True
        return False

    def _settle(self, what: Call) -> None:
        """End a step: wait until the session is quiet, and check its background work."""
        if self._settles is not None:
            self._await_quiet(self._settles, what)
        if self._scheduled is not None:
            self.pending = self._scheduled.pending()
            self.timers = self._scheduled.driver.timers()
            if self.timers:
                self.timers.update(self.pending)
            self.compared.pending.update(self.pending)
            self.compared.early |= self._scheduled.driver.early
        elif self._has_clock:
            self.timers = {"a timer"}
        if not self.background.is_empty:
            self._require_sound()
            self.compared.pending.update(self.background.pending())

    def _await_quiet(self, session: ReportsQuiescence, what: Call) -> None:
        deadline = Deadline(self._setup.patience)
        pause, longest = _PAUSES
        while not (quiet := self._call("quiet", session.quiet)):
            self._require_sound()
            if deadline.is_over:
                after = call_text(what, "")
                reason = f"not quiet within {counted(self._setup.patience, 'second')} after {after}"
                raise ReplayStopped(Outcome.INCONCLUSIVE, ReasonParts(reason, self.still_running()))
            self._pause(pause)
            pause = min(2 * pause, longest)
        _done("quiet", quiet)

    def unreached(self) -> list[str]:
        """The servers outside the program that a scheduled session has tried to reach."""
        return [] if self._scheduled is None else self._scheduled.unreached()

    def still_running(self) -> str:
        """The words on pending work, if there is any."""
        pending = listed(self.background.pending())
        return f"still running: {pending}" if pending else ""

    def _compare(self, expected: Named, effects: Callable[[], tuple[str, ...]]) -> Named:
        """Return the state, which agrees. Else, see if it was only read too early."""
        try:
            return self._agreed(expected, self.project(), effects())
        except ReplayStopped as stopped:
            running = self.still_running()
            if stopped.outcome is not Outcome.STATE_MISMATCH or self._settles or not running:
                raise
            found = deepcopy(stopped.differences)  # the code may go on changing these values
            late = self._wait(SHORT_WAIT, lambda: not state_differences(expected, self.project()))
            self._require_sound()
            if not late:
                parts = stopped.reason_parts._replace(running=running)
                raise ReplayStopped(stopped.outcome, parts, found) from None
        advice = "with `Control.SCHEDULED`, work that goes on after an answer is judged"
        parts = ReasonParts("the states agreed only some time after the step", running, advice)
        raise ReplayStopped(Outcome.INCONCLUSIVE, parts, found)

    def _agreed(self, expected: Named, shown: Named, effects: tuple[str, ...] = ()) -> Named:
        """Return the projected state. Raises ReplayStopped on a difference or on extra effects."""
        found = self.compared.differences(expected, shown)
        if found and (reason := misplaced_text(expected, shown, self._setup.texts)):
            raise ReplayStopped(Outcome.ADAPTER_ERROR, reason)
        if effects:
            reason = f"beyond the spec's step it did: {', '.join(effects)}"
            raise ReplayStopped(Outcome.UNEXPECTED_EFFECT, reason, found)
        if found:
            fields = ", ".join(difference.field for difference in found)
            parts = ReasonParts(f"the states differ in {fields}", only_states=True)
            raise ReplayStopped(Outcome.STATE_MISMATCH, parts, found)
        return shown


def _having(session: Any, method: str) -> Any:
    """The session if it has a method, else None; much faster than `isinstance` of a protocol."""
    return session if callable(getattr(session, method, None)) else None


def _done(what: Call, result: object) -> None:
    """Raise ReplayStopped if a method returned without running its body, as a generator does."""
    if kind := never_ran(result):
        raise ReplayStopped(
            Outcome.ADAPTER_ERROR, f"{call_text(what)} is a {kind} that is never run"
        )


def threaded_run(
    adapter: AnyAdapter,
    trace: Trace,
    ir: SpecIR,
    seconds: float,
    semantics: Semantics | None = None,
) -> SessionRun:
    """A session in a thread of its own, for a caller that also closes its `calls`."""
    setup = SessionSetup.of(ir, semantics, trace.meta.processes, adapter, seconds)
    return SessionRun(setup, ThreadExecutor(setup.call_limit))
