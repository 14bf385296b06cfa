"""The search: batches of seeds in forked workers, until one fails in a way that repeats.

The caller's process never runs the program. It forks one that intercepts the standard library, and
that one forks a process for each batch. So a run in a new process starts from the state on import.
"""

from __future__ import annotations

import gc
import math
import multiprocessing
import os
import sys
import warnings
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import closing, nullcontext, suppress
from dataclasses import dataclass, replace
from functools import partial
from itertools import count
from typing import Any, TypeVar

from quorate.harness import outside
from quorate.harness.event_loop.intercepting import (
    intercepting,
    number_newer_classes,
    search_before_forks,
    wrap_all_locks,
)
from quorate.harness.event_loop.plain_hosts import host_plain_functions
from quorate.harness.event_loop.real_sockets import watching_first
from quorate.harness.event_loop.schedule import (
    FAULTS,
    LOST_ANSWER,
    PARTITION,
    RESET,
    Schedule,
)
from quorate.harness.event_loop.scheduler import UNSCHEDULABLE, AbortKind, AbortReason, DelayChooser
from quorate.harness.event_loop.threaded.libraries import checked_libraries
from quorate.harness.event_loop.threaded.threads import as_program
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline, LimitReached
from quorate.support.omissions import (
    INTERRUPTION,
    BaseKind,
    Omission,
    OmissionKind,
    Variant,
    as_limits,
)
from quorate.support.outputs.streams import stream_on
from quorate.support.plurals import counted
from quorate.support.processes import ForkedWorker, ForkPool, ProcessDied, announce_finding
from quorate.support.stalls import OVERTIME, WorkerStalled
from quorate.support.system import usable_cores

from .alarm import BLOCKING, BLOCKS, SPINS
from .alternation import AlternatingSearch, Trial
from .collisions import FRESH_VALUES, collision
from .options import require_options
from .result import Interleaving, SavedSchedule
from .running import Observation, Program, ScheduledRun, run
from .shrinking import shrunk
from .strategies import SEEDS, kills, strategy
from .tally import RunTally

T = TypeVar("T")

TIME_LIMIT = 10.0
MAX_DELAY = 120.0
_ONLY_OF_A_PASS = (
    OmissionKind.THREAD_SWITCHES,
    OmissionKind.BRIEF_MAIN_DELAY,
    OmissionKind.UNFINISHED_THREAD,
    OmissionKind.NO_ZEROS,
)
_PATIENT = 1.0
"""Seconds of delay from which a program may give up at a time-out, unless told otherwise."""
_EXAMPLES = 6  # omissions of one kind
_BATCH = 0.25  # seconds
_LONG_RUN = 10  # seconds after which a run is cut off, unless the first took long too
_SPIN = 0.1  # seconds without a turn after which a run is suspected to spin
_RECORDING = 2.0  # further seconds for a run whose steps are recorded
_OTHERS = 200  # seeds with which a smaller failure is looked for
_MOST_RUNS = 1000  # for that, with the runs that shrink what it finds
_GRACE = OVERTIME + 2  # seconds that a process gets beyond its runs' own limits
_FAILURES = AbortKind.RAISED, AbortKind.STUCK, AbortKind.ENDLESS


def interleave(
    program: Callable[[], Any],
    *,
    time_limit: float = TIME_LIMIT,
    schedules: int | None = None,
    seed: int = 0,
    faults: Sequence[str] = (),
    max_delay: float | None = None,
    workers: int | None = None,
    saved: SavedSchedule | None = None,
    fixed_clocks: bool = False,
    lines: bool = False,
    libraries: Iterable[str] | None = None,
    preemptions: int | None = None,
    preemptive: bool = True,
    share: float | None = None,
    progress: Callable[[str], None] = lambda _: None,
) -> Interleaving:
    """Run a function without arguments under many schedules, or under a `saved` one.

    The search ends at a failure, after `time_limit` seconds, or after that many `schedules`.
    `faults` are `KIND` or `KIND=FUNCTION`. `max_delay` bounds the seconds of a run's delays.
    With `lines`, threads change between any two lines of the program. All their orders with up to
    that many `preemptions` come first; if it is not given, they get half of the time and the runs.
    The lines of the `libraries` count as the program's.
    Unless it is `preemptive`, a thread runs until it blocks. With a `share` of a larger budget, the
    search and the shrinking get that many seconds each, and `time_limit` bounds only a single run.
    With `fixed_clocks`, the runs are those of `Schedule.fixed`. Raises UsageError.
    """
    faults = [faults] if isinstance(faults, str) else faults
    require_options(
        faults, time_limit=time_limit, schedules=schedules, max_delay=max_delay, workers=workers
    )
    if preemptions is not None and (type(preemptions) is not int or preemptions < 0):
        raise UsageError(f"preemptions is {preemptions!r}; it has to be a whole number from 0")
    start = Schedule.fixed() if fixed_clocks else Schedule()
    plain = replace(start, seed=seed * SEEDS, faults=tuple(faults), lines=bool(lines))
    if saved is not None:
        checked_libraries(saved.schedule.libraries)
    elif libraries is not None:
        plain = replace(plain, libraries=checked_libraries(libraries))
    shared = multiprocessing.RawArray("q", 3)  # the runs so far; 1 after Ctrl-C; 1 while shrinking
    cores = workers or usable_cores()
    most = schedules or math.inf

    def searching(_: None) -> Interleaving:
        with intercepting():
            if preemptive:
                wrap_all_locks()
            host_plain_functions(saved.schedule.faults if saved else faults)
            gc.disable()  # `run` collects at fixed points
            gc.freeze()
            # Only now the time begins: in a large process, the above takes seconds.
            search = _ScheduleSearch(
                program=as_program(program),
                plain=plain,
                time_limit=time_limit,
                most=most,
                max_delay=max_delay,
                workers=cores,
                shared=shared,
                preemptions=preemptions,
                preemptive=preemptive,
                share=share,
            )
            return search.concluded(saved)

    def stop() -> None:
        shared[1] = 1

    def tell() -> None:
        progress("found a failure, and shrinking it" if shared[2] else counted(shared[0], "run"))

    search_before_forks()
    number_newer_classes()
    pool = ForkPool(on_wait=tell, on_interrupt=stop)
    (finished,) = pool.run(searching, [None])
    return finished.result()


class _Collided(Exception):
    """The search has to begin again, since runs with one seed have disturbed each other."""


@dataclass
class _ScheduleSearch:
    program: Program
    plain: Schedule
    time_limit: float
    most: float
    max_delay: float | None
    workers: int
    shared: Any
    preemptions: int | None = None
    preemptive: bool = True
    share: float | None = None
    """The part of a budget to which the search, and the shrinking, are limited."""
    patience: float = math.inf
    isolated: bool = False
    """True if each run needs a new process."""

    def __post_init__(self) -> None:
        self.limit = min(self.time_limit, 120)
        self.tally = RunTally()
        self.deadline = Deadline(self.time_limit if self.share is None else self.share)
        self.first = ScheduledRun(self.plain)
        self.spin = math.inf
        self.shrinking = max(TIME_LIMIT, self.time_limit) if self.share is None else self.share
        self.is_alone = outside.current_record() is None
        """False within a campaign, which reports by itself where the code has reached outside."""

    # -- runs --------------------------------------------------------------------------------------

    def _limit(self, *, traced: bool) -> float:
        """The real seconds for one run."""
        return 10 * self.limit + 30 if traced else self.limit

    def _run(
        self, chooser: DelayChooser, *, traced: bool = False, within: Observation | None = None
    ) -> ScheduledRun:
        limit = self._limit(traced=traced)
        found = run(
            self.program,
            chooser,
            patience=self.patience,
            limit=limit,
            traced=traced,
            preemptive=self.preemptive,
            spin=self.spin + _RECORDING if within else self.spin,
            within=within or nullcontext,
            blocking=BLOCKING + 2 * self.first.seconds,
        )
        gc.collect(0)
        return self._excused(found)

    def _excused(self, found: ScheduledRun) -> ScheduledRun:
        """A failure is none if the simulation has refused a server that a plain run never dials."""
        new = [address for address in found.unreached if address not in self.first.unreached]
        if new and self._fails(found):
            return replace(found, ending=_needs_socket(new[0], _text(found)))
        return found

    def _plain_run(self) -> ScheduledRun:
        """Make the run without delays, by which the others are judged."""
        first = self.first = self._fresh(self.plain, watched=self.is_alone)
        self.spin = _SPIN + 4 * first.processor_seconds
        return first

    def _apart(self, work: Callable[[], T], seconds: float, *, loud: bool = False) -> T:
        """Do work in a new process. Raises ProcessDied, LimitReached, KeyboardInterrupt."""
        pool = ForkPool(time_limit=lambda _: seconds + _GRACE, on_wait=self._require_wanted)
        (finished,) = pool.run(partial(run_silenced, lambda _: work(), loud=loud), [None])
        return finished.result()

    def _require_wanted(self) -> None:
        if self.shared[1]:
            raise KeyboardInterrupt

    def _fresh(
        self, schedule: Schedule, *, traced: bool = False, loud: bool = False, watched: bool = False
    ) -> ScheduledRun:
        def work() -> ScheduledRun:
            with watching_first("the program") if watched else nullcontext():
                return self._run(DelayChooser(schedule), traced=traced)

        try:
            return self._apart(work, self._limit(traced=traced), loud=loud)
        except (ProcessDied, LimitReached) as error:
            return ScheduledRun(schedule, _lost(error))

    def _fails(self, found: ScheduledRun) -> bool:
        failed = found.ending is not None and found.ending.kind in _FAILURES
        return failed and not self._gave_up(found)

    def _gave_up(self, found: ScheduledRun) -> bool:
        timed_out = found.ending is not None and found.ending.timed_out
        delay = round(found.schedule.delay, 2)  # one aimed at a timer may be a little short of it
        is_late = timed_out and delay >= _PATIENT
        is_overdue = found.is_overdue and found.ending is not None
        return (is_late or is_overdue) and self.max_delay is None

    def _count(self, tally: RunTally, found: ScheduledRun) -> None:
        tally.runs += 1
        tally.broken += found.shape.servers.is_struck
        tally.disconnected += found.is_disconnected
        if found.is_trivial:
            tally.trivial += 1
        else:
            tally.digests.add(found.digest)
        tally.faults.update(
            decision.kind for decision in found.schedule.decisions if decision.kind in FAULTS
        )
        tally.functions |= found.functions
        tally.libraries |= found.libraries
        for line in found.threads[:1]:
            library = "another library" if self.plain.libraries else "a library"
            where = f"within a line or {library}" if self.plain.lines else "at every line"
            how = (
                f"threads are not switched {where}"
                if self.preemptive
                else "it runs until it blocks"
            )
            text = f"a thread starts at {line}; {how}"
            kind = OmissionKind.THREAD_SWITCHES if self.preemptive else Variant.OWN_THREAD
            tally.omissions[kind.of(text)] = 0
        for omission in (*Variant.UNFOLLOWED_WRITE.each(found.unfollowed), *found.untried):
            tally.omissions[omission] = 0
        for address in found.refused:
            text = f"a connection was refused: nothing in the program listens on {address}"
            tally.omissions[Variant.REFUSED_CONNECTION.of(text)] = 0
        if self._fails(found):
            tally.failed = found
            announce_finding(_text(found))
        elif self._gave_up(found):
            text = "ended at a time-out of the program, after a second or more of delays"
            if found.is_overdue:
                text = "failed after delays had used up a thread's time-out of a second or more"
            tally.omissions[OmissionKind.TIMED_OUT_RUNS.of(text)] += 1
        elif found.ending is not None and found.ending.signature == BLOCKS:
            pass  # The record of contacts has its line.
        elif found.ending is not None and found.ending.kind is AbortKind.OUT_OF_TIME:
            tally.omissions[OmissionKind.CUT_RUNS.of("were cut off", _text(found))] += 1
        elif found.ending is not None:
            tally.omissions[OmissionKind.ESCAPED_RUNS.of("escaped the loop", _text(found))] += 1
            if found.ending.signature == UNSCHEDULABLE:
                tally.escape = tally.escape or found.ending
        elif found.is_cut_short:
            text = "ended early, as a cancellation reached the main task"
            tally.omissions[Variant.CANCELLED_RUNS.of(text)] += 1

    def _batch(self, numbers: range) -> RunTally:
        tally = RunTally()
        budget = self.max_delay or MAX_DELAY
        for number in numbers:
            schedule = replace(self.plain, seed=self.plain.seed + number)
            found = self._run(strategy(schedule, self.first.shape, budget))
            self._count(tally, found)
            if tally.failed or self.shared[1] or self.deadline.is_over:
                break
            if found.ending is not None and found.ending.kind is AbortKind.OUT_OF_TIME:
                break  # a thread may still be running
        return tally

    def _batches(self, start: int) -> Iterator[range]:
        most = 1 if self.isolated else max(1, min(500, int(_BATCH / self.first.seconds)))
        for doubled in count(4):
            size = min(most, 1 << min(doubled, 10), self.most - start)
            if size <= 0 or self.deadline.is_over:
                return
            yield range(start, start := start + int(size))

    # -- the search --------------------------------------------------------------------------------

    def concluded(self, saved: SavedSchedule | None) -> Interleaving:
        """Search, or repeat a saved schedule. Say where the program has reached outside."""
        work = self.result if saved is None else partial(self.repeated, saved)
        if not self.is_alone:
            return work()
        with outside.recording() as record:
            found = work()
        doubts = record.doubts([outside.Contact.BLOCKED, outside.Contact.CONNECTED])
        more = as_limits(doubts) if found.failure else doubts
        return replace(found, omissions=(*more, *found.omissions))

    def result(self) -> Interleaving:
        """Search, and describe the outcome."""
        try:
            return self._searched()
        except _Collided:
            again = replace(self, patience=math.inf, isolated=False)
            again.deadline = self.deadline
            return again.result()
        except KeyboardInterrupt:
            return self._ended()

    def _searched(self) -> Interleaving:
        first = self._plain_run()
        self._count(self.tally, first)
        self.patience = 5000 + 20 * first.shape.turns
        if first.ending is not None:
            return self._at_once(self._without_collision(first), first.ending)
        self.limit = max(min(self.time_limit / 2, _LONG_RUN), 2, 50 * first.seconds)
        if self.most > 1 and not self.deadline.is_over:
            self._try_reuse()
        start = 1
        failed = self._enumerated()
        while (failed := failed or self._next_failure(start)) is not None:
            failed = self._without_collision(failed)
            if self._fresh(self.plain).ending is not None:
                text = "a run changes something outside its process, such as a file, so the next"
                return self._ended(obstacle=_escaped(f"{text} one fails: {_text(failed)}"))
            was_isolated = self.isolated
            if (confirmed := self._settled(failed)) is not None:
                return self._ended(confirmed)
            if failed.schedule.stepwise and self.isolated and not was_isolated:
                continue  # What earlier runs had left may have misled only the shrinking.
            start = failed.schedule.seed - self.plain.seed + 1
            failed = None
            self.tally.coverage = None
        return self._ended()

    def _settled(self, failed: ScheduledRun) -> ScheduledRun | None:
        """Shrink a failure and confirm it. An interrupt ends only the shrinking."""
        self.shared[2] = 1
        try:
            return self._confirmed(self._smallest(failed))
        except KeyboardInterrupt:
            self.shared[1] = 0
            self.tally.omissions[OmissionKind.UNSHRUNK_FAILURE.of()] = 0
            confirmed = self._confirmed(failed)
            self.shared[1] = 1
            return confirmed
        finally:
            self.shared[2] = 0

    def _collision(self, suspect: ScheduledRun) -> ScheduledRun | None:
        """See `collision`. After one, all runs draw new random values."""
        if (found := collision(suspect, partial(self._fresh, traced=True))) is not None:
            self.plain = replace(self.plain, fresh_values=True)
        return found

    def _without_collision(self, failed: ScheduledRun) -> ScheduledRun:
        """A failure whose repetition cannot collide. Raises _Collided if it is a collision."""
        if not _has_raised(failed) or (found := self._collision(failed)) is None:
            return failed
        if found.signature == failed.signature:
            raise _Collided
        return replace(failed, schedule=replace(failed.schedule, fresh_values=True))

    def _can_enumerate(self) -> bool:
        shape = self.first.shape
        is_threaded = self.preemptive and bool(shape.points or self.first.threads)
        return is_threaded and not (shape.durations or self.plain.faults)

    def _enumerated(self) -> ScheduledRun | None:
        """Go through the orders of the threads, if they are all that varies. Return a failure."""
        if not self._can_enumerate() or self.deadline.is_over:
            return None
        share = 0.5 if self.preemptions is None else 1
        deadline = Deadline(self.deadline.remaining * share)
        pool = ForkPool(reuse=True, on_wait=self._require_wanted)
        try:
            with closing(ForkedWorker(pool, partial(run_silenced, self._try))) as worker:
                tally = self._enumerate(deadline, (self.most - 1) * share, worker)
        except ProcessDied as error:
            text = "were lost while the orders of the threads were tried"
            self.tally.omissions[OmissionKind.ESCAPED_RUNS.of(text, _lost(error).text)] += 1
            return None
        except LimitReached:
            return None
        self.tally.add(tally)
        self.most -= tally.runs
        covered = self.tally.coverage = tally.coverage
        if covered is not None and covered.is_exhausted and not covered.sampled:
            self.most = 0
        return tally.failed

    def _try(self, trial: Trial) -> Any:
        return trial(self._run)

    def _enumerate(self, deadline: Deadline, most: float, worker: ForkedWorker) -> RunTally:
        def apart(trial: Trial) -> Any:
            gc.freeze()  # A collection in the child would copy the memory of the search.
            return self._apart(partial(self._try, trial), self.limit)

        def in_worker(trial: Trial) -> Any:
            return worker.do(trial, self.limit + _GRACE).result()

        def has_time() -> bool:
            return deadline.elapsed < deadline.remaining

        def is_early() -> bool:
            return tally.runs < most / 2 and has_time()

        tally = RunTally()
        shared = None if self.isolated else in_worker
        orders = AlternatingSearch(self.plain, self.preemptions, apart, shared, has_time)
        has_server = self.first.shape.servers.is_connected
        runs = orders.bounded_runs() if has_server else orders.runs(is_early)
        for found in runs if most >= 1 else ():
            if found.ending is None or found.ending.kind is not AbortKind.OUT_OF_TIME:
                self._count(tally, found)
            self.shared[0] = tally.runs
            if tally.failed or self.shared[1] or deadline.is_over or tally.runs + 1 > most:
                break
        tally.coverage = orders.coverage
        if orders.obstacle and not tally.failed:
            text = f"equivalent orders of the threads were not skipped: {orders.obstacle}"
            tally.omissions[OmissionKind.SAMPLE.of(text)] = 0
        return tally

    def _at_once(self, first: ScheduledRun, ending: AbortReason) -> Interleaving:
        """The result if even the plain run fails, or cannot be scheduled."""
        self.tally.omissions.clear()
        if ending.kind not in _FAILURES:
            return self._ended(obstacle=ending)
        if first.refused:
            return self._ended(obstacle=_needs_socket(first.refused[0], ending.text))
        self.isolated = True
        self.workers = 1
        if (confirmed := self._confirmed(first)) is not None:
            return self._ended(confirmed)
        self.tally.omissions.clear()
        return self._ended(obstacle=_escaped(f"this did not repeat: {ending.text}"))

    def _try_reuse(self) -> None:
        """See if a process can make several runs: a second plain one must be like the first."""

        def second() -> ScheduledRun:
            self._run(DelayChooser(self.plain))
            return self._run(DelayChooser(self.plain))

        try:
            again = self._apart(second, 2 * self.limit)
        except (ProcessDied, LimitReached):
            again = ScheduledRun(self.plain)
        self.isolated = again.course != self.first.course
        if self.isolated and self._collision(self.first) is not None:
            raise _Collided
        self.first = self.first if self.isolated else again  # its time is without imports

    def _next_failure(self, start: int) -> ScheduledRun | None:
        shape = self.first.shape
        pool = ForkPool(
            self.workers,
            ordered=True,
            deadline=Deadline(self.deadline.remaining + self.limit + _GRACE),
            on_wait=self._require_wanted,
        )
        if not (shape.events or shape.durations or shape.timers or self.plain.faults):
            self.most = min(self.most, 200)  # only `random` and the clock can differ
        with closing(pool.run(partial(run_silenced, self._batch), self._batches(start))) as batches:
            for batch in batches:
                if isinstance(batch.error, ProcessDied | LimitReached):
                    if (lost := _lost(batch.error)).signature != BLOCKS:
                        doubt = OmissionKind.ESCAPED_RUNS.of("were lost", lost.text)
                        self.tally.omissions[doubt] += 1
                    continue
                self.tally.add(tally := batch.result())
                self.shared[0] = self.tally.runs
                if tally.failed is not None:
                    return tally.failed
        return None

    def _smallest(self, failed: ScheduledRun) -> ScheduledRun:
        """Shrink a failure. The result is the same on any machine, unless a note says otherwise."""
        best = failed
        deadline = Deadline(self.shrinking)
        work = partial(self._shrunk, failed, lambda: not deadline.is_over)
        with suppress(ProcessDied, LimitReached):
            best = work() if self.isolated else self._apart(work, deadline.remaining + self.limit)
            can_be_smaller = best.schedule.size > 1 and best.course[0] not in ("endless", SPINS)
            if can_be_smaller and not self.isolated:
                work = partial(self._smaller, best, deadline)
                best = self._apart(work, deadline.remaining + self.limit)
            if best.schedule.loses_power and self.plain.faults:
                work = partial(self._by_a_kill, best, deadline)
                seconds = deadline.remaining + self.limit
                best = work() if self.isolated else self._apart(work, seconds)
        if deadline.is_over:
            self.tally.omissions[OmissionKind.UNSHRUNK_FAILURE.of()] = 0
        return best

    def _smaller(self, best: ScheduledRun, deadline: Deadline) -> ScheduledRun:
        """Try the next seeds: a like failure may need fewer decisions."""
        runs = count()
        first = best.schedule.seed + 1

        def may_run() -> bool:
            return next(runs) < _MOST_RUNS and not deadline.is_over

        for seed in range(first, first + _OTHERS):
            if best.schedule.size < 2 or not may_run():
                break
            schedule = replace(self.plain, seed=seed)
            run = self._run(strategy(schedule, self.first.shape, self.max_delay or MAX_DELAY))
            if self._fails(run) and run.course[0] == best.course[0]:
                smaller = self._shrunk(run, may_run)
                best = min(best, smaller, key=lambda x: len(x.schedule.decisions))
        return best

    def _by_a_kill(self, failed: ScheduledRun, deadline: Deadline) -> ScheduledRun:
        """Prefer a failure that needs no loss of power, since `kill=` would not make it go away."""
        for chooser in kills(self.plain, self.first.shape, self.max_delay or MAX_DELAY):
            if deadline.is_over:
                break
            work = partial(self._run, chooser)
            found = self._apart(work, self.limit) if self.isolated else work()
            if self._fails(found):
                return self._shrunk(found, lambda: not deadline.is_over)
        return failed

    def _shrunk(self, failed: ScheduledRun, may_run: Callable[[], bool]) -> ScheduledRun:
        def fails(schedule: Schedule) -> Schedule | None:
            if not may_run():
                return None
            found = self._fresh(schedule) if self.isolated else self._run(DelayChooser(schedule))
            is_like = self._fails(found) and found.course[0] == failed.course[0]
            return found.schedule if is_like else None

        return replace(failed, schedule=shrunk(failed.schedule, fails))

    def _confirmed(self, failed: ScheduledRun) -> ScheduledRun | None:
        """Run a failure twice in new processes. If it does not repeat, take more care from now."""
        spin = self.spin
        self.spin = spin if failed.course[0] == SPINS else math.inf  # tracing makes any run slow
        once = self._fresh(failed.schedule, traced=True)
        # In a process of its own, only what a run has left outside can change the exception.
        is_replaced = self.isolated and _has_raised(failed) and once.signature != failed.signature
        is_like = self._fails(once) and not is_replaced
        if is_like and self._fresh(failed.schedule, traced=True).course == once.course:
            return once
        self.spin = spin
        was_endless = failed.ending is not None and failed.ending.kind is AbortKind.ENDLESS
        if was_endless and not once.ending:
            self.patience = max(self.patience, once.shape.turns) * 2  # it was only long
            self.spin = max(self.spin, 2 * once.processor_seconds)
            return None
        is_last_try = (self.isolated and self.workers == 1) or self.deadline.is_over
        if is_last_try or failed.schedule.fresh_values:
            text = "failed in a way that did not repeat"
            self.tally.omissions[OmissionKind.UNREPEATED_FAILURE.of(text, _text(failed))] += 1
        self.workers = 1 if self.isolated else self.workers
        self.isolated = True
        return None

    def repeated(self, saved: SavedSchedule) -> Interleaving:
        """Run a saved schedule, once with the program's output."""
        self.patience = saved.patience
        self.spin = _SPIN
        once = self._fresh(saved.schedule, traced=True, loud=True)
        if once.ending is not None and once.ending.kind not in _FAILURES:
            return Interleaving(obstacle=once.ending)
        if once.ending is None:
            missed = len(saved.schedule.decisions) - len(once.schedule.decisions)
            what = counted(missed, "delay or fault", "delays or faults")
            note = f"{what} of the saved run did not happen again"
            found = [OmissionKind.STALE_SCHEDULE.of(note)] if missed > 0 else []
            if once.is_disconnected:
                note = "the run ended early with the driver's error"
                found.append(Variant.DISCONNECTED_RUNS.of(note))
            if not saved.has_our_hashes:
                note = f"it was found with PYTHONHASHSEED={saved.hash_seed or 'random'}"
                found.append(OmissionKind.STALE_SCHEDULE.of(note))
            return Interleaving(
                schedules=1, different=1, seconds=once.seconds, omissions=(*found,), first=once
            )
        if self._fresh(saved.schedule, traced=True).course != once.course:
            return Interleaving(obstacle=_escaped(f"this did not repeat: {_text(once)}"))
        return Interleaving(once, saved)

    def _ended(
        self, failure: ScheduledRun | None = None, obstacle: AbortReason | None = None
    ) -> Interleaving:
        tally = self.tally
        named = self.plain.libraries
        unsearched = tuple(sorted(tally.libraries - {*named}))
        covered = tally.coverage and replace(tally.coverage, libraries=named, unsearched=unsearched)
        kinds = [fault.partition("=")[0] for fault in self.plain.faults]
        faults = {kind: tally.faults[kind] for kind in kinds}
        omissions = _examples(omission for omission, runs in tally.omissions.items() if not runs)
        if self.plain.fresh_values:
            omissions.append(FRESH_VALUES)
        if failure is None and obstacle is None:
            omissions = [*self._missed(faults), *omissions]
            if self.isolated:
                slower = "runs differ within one process, so each had its own, which is slower"
                omissions.append(OmissionKind.SAMPLE.of(slower))
            omissions += self._unreached()
            omissions += self._of_servers(faults) if self.is_alone else ()
            omissions += OmissionKind.UNUSED_LIBRARY.each(sorted({*named} - tally.libraries))
            obstacle = tally.escape if self.is_alone else None
        elif failure is not None:  # what else might have been tried no longer matters
            omissions = [omission for omission in omissions if omission.kind not in _ONLY_OF_A_PASS]
        if self.shared[1] and failure is None:
            omissions.append(INTERRUPTION)
        return Interleaving(
            failure=failure,
            saved=SavedSchedule(failure.schedule, int(self.patience)) if failure else None,
            obstacle=obstacle,
            schedules=tally.runs,
            different=len(tally.digests),
            seconds=self.deadline.elapsed,
            max_delay=self.max_delay or MAX_DELAY,
            faults=faults,
            omissions=as_limits(omissions) if failure else tuple(omissions),
            coverage=None if failure or obstacle else covered,
            first=self.first,
            trivial=tally.trivial,
        )

    def _unreached(self) -> Iterator[Omission]:
        """The bound on preemptions, if it was asked for and not reached."""
        covered = self.tally.coverage
        bound = self.preemptions
        if bound is not None and not (
            covered and (covered.is_exhausted or covered.preemptions >= bound)
        ):
            text = f"not every order with up to {counted(bound, 'preemption')} was tried"
            yield OmissionKind.SAMPLE.of(f"{text}: it is too large, or has timers, I/O or faults")

    def _of_servers(self, faults: Mapping[str, int]) -> Iterator[Omission]:
        """The faults that connections to servers have not met, or that no final check followed."""
        use = self.first.shape.servers
        if use.has_committed and LOST_ANSWER not in faults:
            yield OmissionKind.NO_LOST_ANSWER.of(f"the fault {LOST_ANSWER} tries that")
        if use.is_connected and PARTITION in faults and not {RESET, LOST_ANSWER} <= {*faults}:
            yield OmissionKind.UNCUT_SERVER.of()
        elif use.is_connected and PARTITION in faults:
            yield from as_limits([OmissionKind.UNCUT_SERVER.of()])
        for kind in faults:
            if lines := ", ".join(use.spared(kind)[:_EXAMPLES]):
                text = f"{kind} spared what seems to be set-up or a final check: {lines}"
                yield OmissionKind.SPARED_SETUP.of(text)
        if ended := self.tally.disconnected:
            runs = f"{ended:,} of {counted(self.tally.broken, 'run')} with a broken connection"
            doubt = Variant.DISCONNECTED_RUNS.of(f"{runs} ended early with the driver's error")
            yield replace(doubt, is_doubt=ended == self.tally.broken)

    def _missed(self, faults: Mapping[str, int]) -> Iterator[Omission]:
        """The runs that could not be judged, and the faults that were never injected."""
        for omission in _examples(+self.tally.omissions):
            runs = self.tally.omissions[omission]
            yield replace(omission, subject=f"{runs:,} of the runs {omission.subject}")
        for kind, _, function in (fault.partition("=") for fault in self.plain.faults):
            if function and function not in self.tally.functions:
                why = "sent no statement" if kind == LOST_ANSWER else "was never started as a task"
                text = f"{function} {why}, so no fault struck it"
                yield OmissionKind.UNSTARTED_TASK.of(text)
            elif not faults[kind]:
                yield Variant.UNSTRUCK_FAULT.of(kind)


def _examples(omissions: Iterable[Omission]) -> list[Omission]:
    """The first few of each kind or variant."""
    kinds = Counter[BaseKind]()
    found = []
    for omission in omissions:
        kinds[omission.variant] += 1
        if kinds[omission.variant] <= _EXAMPLES:
            found.append(omission)
    return found


def _has_raised(found: ScheduledRun) -> bool:
    return found.ending is not None and found.ending.kind is AbortKind.RAISED


def _text(found: ScheduledRun) -> str:
    return found.ending.text if found.ending else ""


def _escaped(text: str) -> AbortReason:
    return AbortReason(AbortKind.ESCAPED, text)


def _needs_socket(address: str, failure: str) -> AbortReason:
    text = f"it needs a real socket: nothing in the program listens on {address}"
    return _escaped(f"{text}, and {failure}")


def _lost(error: Exception) -> AbortReason:
    if isinstance(error, WorkerStalled) and (lines := outside.stalled_lines(error)):
        text = f"it blocks in native code ({', '.join(lines)})"
        return AbortReason(AbortKind.OUT_OF_TIME, text, BLOCKS)
    if isinstance(error, LimitReached):
        return AbortReason(AbortKind.OUT_OF_TIME, "it blocks in native code")
    return _escaped(f"its process ended with {error}")


def run_silenced(work: Callable[[Any], T], task: Any, *, loud: bool = False) -> T:
    """Do work in a worker, without input. Its output is dropped, or with `loud` goes to stderr."""
    null = os.open(os.devnull, os.O_RDWR)
    for number, target in enumerate((null, 2, 2) if loud else (null, null, null)):
        os.dup2(target, number)
    if null > 2:  # A worker may get many tasks.
        os.close(null)
    sys.stdout = sys.stderr = stream_on(2)
    sys.unraisablehook = lambda _: None  # of tasks that a failed run leaves behind
    warnings.simplefilter("ignore")
    return work(task)
