"""Saves a program's crash or overlap as a trace, and repeats it."""

from __future__ import annotations

from dataclasses import replace

from quorate.harness.event_loop.schedule import CRASH, Schedule
from quorate.harness.event_loop.scheduler import AbortKind, AbortReason
from quorate.harness.programs.watching.calls import Unwatchable
from quorate.support.errors import UsageError
from quorate.traces.trace import Outcome, Trace

from ...interleaving import Interleaving
from ...interleaving.result import SavedSchedule
from ...interleaving.running import ScheduledRun
from ..result import Divergence, DivergenceGroup, campaign_trace
from ..runner.cases import OverlapCase
from ..runner.scheduled import TURNS
from ..runner.ways import OTHER_CHOICE
from .crashes import CrashCase, CrashRecord
from .overlaps import REPEATS, OverlapRecord, OverlapTrials
from .runs import Failure, LeftWay, ProgramSubjects


def group_of(subjects: ProgramSubjects, failure: Failure) -> DivergenceGroup:
    """The divergence of a failed run. Its schedule is the plain one, as a program has no other."""
    case = failure.case
    saved = SavedSchedule(Schedule.fixed(), TURNS)
    run = subjects.paths.run_of(case, failure.order or (*case.steps, *case.recovery))
    overlap = case.saved(saved.document())
    trace = campaign_trace(subjects.instance, run, failure.reason, overlap=overlap)
    outcome = Outcome.RAISED if failure.shown is None else Outcome.STATE_MISMATCH
    first = Divergence(case.states[-1], case.steps[0], outcome, failure.reason, failure.differences)
    ended = ScheduledRun(saved.schedule, AbortReason(AbortKind.RAISED, failure.reason))
    return DivergenceGroup(first, 1, trace, Interleaving(ended, saved, schedules=1), failure.shown)


def repeated_in(
    subjects: ProgramSubjects, trace: Trace
) -> tuple[Interleaving, DivergenceGroup | None]:
    """Run the case that a trace has saved. Raises UsageError.

    A change of the code moves its file calls, so all of them are tried.
    """
    case = replace(OverlapCase.of(trace), roles=subjects.instance.roles)
    if case.lanes[1:] and not subjects.adapter.concurrent:
        raise UsageError("the steps of this trace overlap, which needs the option `concurrent`")
    if case.fault not in ("", CRASH):
        raise UsageError(f"a program cannot have the fault of this trace: {case.fault}")
    crashes = CrashRecord()
    overlaps = OverlapRecord()
    try:
        if case.fault:
            failure = CrashCase(subjects, case, crashes).failure()
        else:
            trials = OverlapTrials(subjects, case, overlaps)
            failure = trials.failure(rounds=3 * REPEATS)
            failure = failure and trials.repeated(failure)
    except LeftWay:
        return Interleaving(obstacle=AbortReason(AbortKind.ESCAPED, OTHER_CHOICE)), None
    except Unwatchable as reason:
        text = f"the program's files cannot be watched: {reason}"
        return Interleaving(obstacle=AbortReason(AbortKind.ESCAPED, text)), None
    if failure is not None:
        return Interleaving(schedules=1), group_of(subjects, failure)
    if doubts := [x for x in (*crashes.omissions, *overlaps.doubts) if x.is_doubt]:
        return Interleaving(obstacle=AbortReason(AbortKind.ESCAPED, str(doubts[0]))), None
    return Interleaving(schedules=crashes.points.total() + overlaps.runs), None
