"""Gives a session on the scheduled loop the plain methods that a replay calls, one step at a time.

The processes of a spec are steered. Each is held, and moved a little at a time until the state
agrees. A step that changes nothing visible could end at several awaits, and only later steps tell
at which. So if a step fails, the run starts again with other choices for the earlier ones.
"""

from __future__ import annotations

import asyncio
import heapq
import os
import random
import weakref
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, closing, suppress
from dataclasses import dataclass, field
from functools import partial
from typing import Any, NamedTuple, TypeVar

from quorate.language.base.attributes import replaced
from quorate.language.declare.processes import ALL_ENDED, ProcessStep, ProcessTable, move_of
from quorate.language.ir.nodes import Kind as StepKind
from quorate.language.values.labels import Label
from quorate.support.omissions import OmissionKind
from quorate.traces.differences import state_differences
from quorate.traces.partial_states import IGNORE, Named
from quorate.traces.trace import Setting

from ..adapter import NondeterministicStep, StepRefused, is_threaded
from ..event_loop.intercepting import intercepting, wrap_all_locks_once
from ..event_loop.loop import DeterministicTask, SimulatedLoop, described_error
from ..event_loop.patience import PATIENCE
from ..event_loop.real_sockets import watching_first
from ..event_loop.schedule import Schedule
from ..event_loop.scheduler import AbortKind, Deadlocked, DelayChooser, RunAborted, TaskGroup
from ..event_loop.sessions import LATE, SessionDriver, differs, process_name
from ..event_loop.threaded.threads import THREAD_PREFIX
from ..outside import note_omission
from ..user_errors import BUGS, UnhandledTaskError, raised_by_code
from .sections import recording_sections
from .setup import SessionSetup
from .steps import Firing, SectionEnd

T = TypeVar("T")

_MOVES = 2000  # of a process within one step
_LONG = 16  # extra moves after which other choices come first: a process may poll for ever
_SEARCH = 400_000  # turns of the loop for other choices
_START = 20  # turns that cost as much as a new session
_learnt = weakref.WeakKeyDictionary[type, dict[str, int]]()
"""For the class of an adapter, the extra moves that last worked for each action."""


class _ReplayedSpecStep(NamedTuple):
    """A step of the spec. Without a label, all processes run freely and must get stuck."""

    label: Label | None
    before: Named
    after: Named
    move: ProcessStep | None


@dataclass
class _ReplayAttempt:
    """One session on a loop of its own. `moved` has the extra moves of each step so far."""

    seed: int
    processes: dict[Any, tuple[TaskGroup, asyncio.Task[Any]]] = field(default_factory=dict)
    moved: list[int] = field(default_factory=list)
    is_cut: bool = False
    """True if a process was given up on that might still have come to agree."""

    result: object = IGNORE
    """The result of the last step. That of a process is not known."""
    is_resting: bool = False
    """True if nothing was under way at the end of the last call."""

    def __post_init__(self) -> None:
        """Give the session a state of `random` that is the same in every run."""
        self.loop = SimulatedLoop(DelayChooser(Schedule.fixed(self.seed)))
        self.driver = SessionDriver(self.loop)
        self.loop.scheduler.fault_free = True
        random.seed(self.seed)

    @property
    def has_drawn(self) -> bool:
        """True if the session has used random values."""
        unused = random.Random(self.seed).getstate()
        return "entropy" in vars(self.loop.scheduler) or random.getstate() != unused

    def run(self, work: Callable[[], Awaitable[T]]) -> T:
        """Run the loop until some work is done."""
        loop = self.loop
        self.is_resting = False
        self.driver.seen = None

        async def working() -> T:
            try:
                return await work()
            finally:
                if task not in loop.tasks:  # One that was given up may end in a later call.
                    self.is_resting = loop.is_resting()
                    loop.stop()

        # The loop learns of this task only if it is left over: its bookkeeping is costly.
        task = DeterministicTask(working(), loop=loop)
        task.label = "the adapter"
        try:
            with loop.entered(), suppress(RunAborted):
                try:
                    loop.run_forever()
                finally:
                    if not task.done():
                        loop.adopt(task)
                task.result()
                loop.find_unretrieved()
                if not loop._ready:  # A callback may be about to read a job's exception.
                    loop.threads.find_unretrieved(BUGS)
        except Deadlocked:
            raise NondeterministicStep(f"it waits for ever{self.driver.pending()}") from None
        except FileExistsError as error:
            self._refuse_leftover(error)
            raise
        ending = loop.scheduler.ending
        loop.scheduler.ending = None
        if ending is None:
            return task.result()  # type: ignore[no-any-return]
        failure = UnhandledTaskError if ending.kind is AbortKind.RAISED else NondeterministicStep
        raise failure(ending.text)

    def _refuse_leftover(self, error: FileExistsError) -> None:
        """A name may be taken only because all sessions draw the same random values."""
        path = error.filename2 or error.filename
        if not isinstance(path, str | bytes | os.PathLike):
            return
        is_own = os.path.basename(os.fsdecode(path)) in self.loop.files.names
        if self.has_drawn and not is_own:
            raise NondeterministicStep(
                f"{os.fsdecode(path)} is older than the session, and all sessions have the random "
                "seed 0; give the code a new folder in each run"
            ) from error

    async def begin(self, initial: Named) -> None:
        """Put the session into its initial state, and read it."""
        await self.driver.begin(initial)
        await self.look()

    async def step(self, label: Label, before: Named, after: Named) -> None:
        """Take a step that is no process's, and read the state."""
        self.result = await self.driver.step(label, before, after)
        await self.look()

    async def fire(self, leap_to: float) -> None:
        """Let time pass, and read the state."""
        await self.driver.pass_time(leap_to)
        self.driver.seen = await self.driver.shown()

    async def look(self) -> None:
        """Have the state in `driver.seen`. If no code can run, it needs no copy."""
        if (driver := self.driver).seen is None:
            driver.seen = await (
                driver.call("project") if self.loop.is_resting() else driver.shown()
            )

    async def listed(self, method: str) -> Any:
        """Call a method that lists something. A generator too must run on the loop."""
        found = await self.driver.call(method)
        return tuple(found) if isinstance(found, Iterator) else found

    async def steer(self, step: _ReplayedSpecStep, extra: int) -> bool:
        """Take a step of a process, and then `extra` moves; False if the states do not agree."""
        assert step.move is not None
        key = (step.move.process.name, step.move.arguments)
        driver = self.driver
        if key not in self.processes:
            group = TaskGroup(process_name(step.move), held=True)
            self.loop.parks = True
            self.processes[key] = group, driver.spawn(driver.process(*key), group.name, group)
            await self.loop.idle()
        group, task = self.processes[key]
        limit = self.loop.time() + PATIENCE
        for _ in range(_MOVES):
            agrees = not state_differences(step.after, await driver.shown())
            if agrees and (task.done() or not step.move.ends):
                break
            if not await self._move(group, task, step, limit := max(limit, self._own(group))):
                return False
        else:
            self.is_cut = True
            return False
        for _ in range(extra):
            if not await self._move(group, task, step, limit := max(limit, self._own(group))):
                return False
            if state_differences(step.after, await driver.shown()):
                return False
        return True

    def _own(self, group: TaskGroup) -> float:
        """The time at which a long sleep of a process ends; short ones may repeat for ever."""
        last = max(self.loop.deadlines(group), default=0)
        return last + 1 if last > self.loop.scheduler.now + PATIENCE / 2 else 0

    async def _move(
        self, group: TaskGroup, task: asyncio.Task[Any], step: _ReplayedSpecStep, limit: float
    ) -> bool:
        """Let a process do one thing: run to its next await, or have a job or a write happen."""
        while not group.parked:
            if event := next((e for e in self.loop.scheduler.pending if e.group is group), None):
                event.group = None
                break
            before = await self.driver.shown()
            if task.done() and not self.loop.deadlines(group):
                return False
            if not await self.driver.next_timer(limit):
                return False
            if (shown := await self.driver.shown()) != before:
                # Time alone has done it, as when a lease runs out. That must be this very step.
                return not state_differences(step.after, shown)
        else:
            self.loop.release(group, 1)
        await self.loop.idle()
        if task.done() and not task.cancelled() and (error := task.exception()):
            self.loop.raised(group.name, error, handled=True)
        return True

    def crash(self, step: _ReplayedSpecStep, tables: Sequence[ProcessTable]) -> None:
        """Kill the processes that another's step has ended or restarted."""
        assert step.label is not None
        crashes = step.label.kind is StepKind.CRASH
        targets = [value for _, value in step.label.parameters]
        mover = step.move and (step.move.process.name, step.move.arguments)
        for name, arguments in [process for process in self.processes if process != mover]:
            table = next(table for table in tables if table.name == name)
            was, now = (table.read(state, arguments) for state in (step.before, step.after))
            is_its = not (targets and arguments) or any(
                argument in targets for argument in arguments
            )
            if was != now or (crashes and is_its and now == table.initial):
                self.loop.hosts.crash(self.processes.pop((name, arguments))[0])

    async def gets_stuck(self) -> bool:
        """Let all processes go; True if one of them waits for ever."""
        self.let_go()
        tasks = [task for _, task in self.processes.values()]
        await self.driver.finished(tasks)
        waiting = [group for group, task in self.processes.values() if not task.done()]
        self.is_cut = any(map(self.loop.deadlines, waiting))  # one polls, and may yet go on
        return bool(waiting) and not self.is_cut

    def let_go(self) -> None:
        """Hold no process any longer."""
        for group, _ in self.processes.values():
            group.held = False
            self.loop.release(group, len(group.parked))

    async def wind_up(self) -> None:
        """Close the session, after its processes have been cancelled."""
        self.let_go()
        for _, task in self.processes.values():
            task.cancel()
        if self.processes:
            await self.loop.idle()
        await self.driver.close()

    def close(self) -> None:
        """Close the session and the loop."""
        with closing(self.loop):
            try:
                self.run(self.wind_up)
            finally:
                if not self.is_resting or self.loop.has_leftovers():
                    with suppress(NondeterministicStep):
                        self.run(self.loop.cancel_all)
                self.loop.note_unretrieved()
                # A session may run in a daemon, and then its threads are daemons by default.
                if self.loop.has_unfinished_threads(with_daemons=True):
                    note_omission(OmissionKind.UNFINISHED_THREAD.of("the end of a run"))


class ScheduledSession:
    """A session with `Control.SCHEDULED`."""

    def __init__(
        self,
        setup: SessionSetup,
        parameters: Mapping[str, Setting],
        flaws: tuple[str, ...],
        seed: int,
    ) -> None:
        adapter = setup.adapter
        self._start = lambda driver: driver.start(adapter, parameters, flaws, setup.spec)
        self._tables = setup.processes
        self._learnt = _learnt.setdefault(type(adapter), {})
        self._steps: list[_ReplayedSpecStep] = []
        self._initial: Named = {}
        self._first_try: tuple[int, ...] = ()
        self.records_sections = False
        self.sections: Sequence[SectionEnd] = ()
        """The states within the last step, if they are recorded."""
        self.has_drawn = False
        """True once it is closed, if it has used random values."""
        self._contexts = ExitStack()
        self._contexts.enter_context(intercepting())
        if is_threaded(adapter):
            wrap_all_locks_once()
        self._now = _ReplayAttempt(seed)
        try:
            with watching_first("the start"):
                self._now.run(partial(self._start, self._now.driver))
        except BaseException as error:
            self.close()
            if isinstance(error, Exception) and (unreached := self.unreached()):
                text = f"it needs a real socket: nothing in the program listens on {unreached[0]}"
                raise NondeterministicStep(text) from error
            raise

    def unreached(self) -> list[str]:
        """The servers outside the program that the session has tried to reach."""
        return self._now.loop.network.unreached()

    @property
    def driver(self) -> SessionDriver:
        """The driver of the adapter's own session. Each new attempt has another."""
        return self._now.driver

    @property
    def result(self) -> object:
        """The value that the adapter's `apply` has returned last."""
        return self._now.result

    def __getattr__(self, name: str) -> Any:
        if name not in ("effects", "looked_at", "running_timers") or not self.driver.has(name):
            raise AttributeError(name)
        return lambda: self._now.run(partial(self._now.listed, name))

    def begin(self, initial: Named) -> None:
        """See `TakesInitialState`."""
        self._initial = initial
        with watching_first("the initial state"):
            self._now.run(partial(self._now.begin, initial))

    def select_key(self, key: int) -> None:
        """See `SelectsKey`."""
        self._now.run(partial(self.driver.call, "select_key", key))

    def project(self) -> Named:
        """See `Session`. After a step that failed, the state right then."""
        driver = self.driver
        return self._now.run(driver.shown) if driver.seen is None else driver.seen

    def pending(self) -> list[str]:
        """Name the tasks and threads that wait, but for the spec's processes, unless all rest."""
        if self._now.is_resting:
            return []
        steered = tuple(f"{group.name} " for group, _ in self._now.processes.values())
        every = self._now.loop.waiting(by_function=True)
        waiting = (name for name in every if not name.startswith(steered))
        return [name if name.startswith(THREAD_PREFIX) else f"task {name}" for name in waiting]

    @property
    def has_tasks(self) -> bool:
        """True if some task of the code or of the adapter is waiting."""
        loop = self._now.loop
        return any(not task.done() and task is not loop.hidden for task in loop.tasks)

    def linger(self) -> None:
        """Let pending work run on after the last step."""
        now = self._now
        self.driver.seen = None
        if now.is_resting:
            now.loop.scheduler.now += LATE
        else:
            now.run(partial(asyncio.sleep, LATE))

    def pass_time(self, leap_to: float) -> Firing:
        """See `SessionDriver`. Only an exception that no caller would expect is surely a mistake.

        Another may be the answer to a request, or only mean that the adapter has not answered.
        """
        now = self._now
        loop = now.loop
        errors: list[BaseException] = []
        with replaced(loop, "on_error", errors.append):
            now.run(partial(now.fire, leap_to))
        raised = []
        for error in errors:
            reason = described_error("its background work", error, handled=False)
            is_bug = isinstance(error, BUGS) and not reason.timed_out
            is_codes = is_bug and raised_by_code(error, now.driver.adapter)
            raised.append((reason.text, is_codes))
        return Firing(loop.scheduler.now, loop.deadlines(), raised)

    def violates(self, name: str) -> bool | None:
        """See `JudgesProperty`. A deadlock of processes is looked for in the code itself."""
        if self.driver.has("violates"):
            return self._now.run(partial(self.driver.call, "violates", name))  # type: ignore[no-any-return]
        if name != "deadlock" or not self._now.processes:
            return None
        return self._extended(_ReplayedSpecStep(None, {}, {}, None))

    def apply(self, label: Label, before: Named, after: Named) -> None:
        """See `Session`. A step that does not agree is noticed by the caller."""
        with watching_first(label.action):
            if label.action == ALL_ENDED:
                return
            if not self._tables:
                with ExitStack() as stack:
                    if self.records_sections:
                        self.sections = stack.enter_context(recording_sections(self.driver))
                    self._now.run(partial(self._now.step, label, before, after))
                return
            step = _ReplayedSpecStep(label, before, after, move_of(self._tables, label, after))
            if self._extended(step) or step.move is None:
                return
            if not state_differences(after, self.project()):
                raise StepRefused(f"the process does not end{self.driver.pending()}")

    def _take(self, step: _ReplayedSpecStep, extra: int) -> bool:
        now = self._now
        now.moved.append(extra)
        now.result = IGNORE
        if step.label is None:
            return now.run(now.gets_stuck)
        now.crash(step, self._tables)
        if step.move is not None:
            return now.run(partial(now.steer, step, extra))
        now.run(partial(now.step, step.label, step.before, step.after))
        return not differs(step.after, self.project())

    def _extended(self, step: _ReplayedSpecStep) -> bool:
        """Take one more step, with other choices for the earlier ones if need be."""
        self._steps.append(step)
        if not any(earlier.move for earlier in self._steps):
            return self._take(step, 0)
        with suppress(StepRefused):
            if self._take(step, self._learnt.get(step.label.action, 0) if step.label else 0):
                return True
        moved = self._first_try = tuple(self._now.moved)
        first = tuple(extra if self._is_open(at) else 0 for at, extra in enumerate(moved))
        failed = len(first) - 1 if first == moved else self._again(first)
        return failed is None or self._searched(first, failed)

    def _searched(self, first: tuple[int, ...], failed: int) -> bool:
        """Try all other choices, those with few and late changes first."""
        turns = 0
        queue: list[tuple[int, int, int, tuple[int, ...]]] = []
        changes = 0
        changed = -1
        choices = first
        is_cut = False
        while True:
            # Each combination comes once: only steps after the last changed one are changed.
            for at in range(max(changed, 0), failed + 1):
                extra = choices[at] + 1 if at == changed else 0
                extra += extra == first[at]
                goes_on = at != changed or failed > at
                if self._is_open(at) and goes_on:
                    other = (*choices[:at], extra, *choices[at + 1 :])
                    changes_then = changes + (at != changed)
                    heapq.heappush(queue, (max(other) // _LONG, changes_then, -at, other))
            is_cut |= self._now.is_cut
            if not queue and not is_cut:
                self._again((*self._first_try[:-1], 0), refusing=True)
                return False
            turns += self._now.loop.turns + _START
            if not queue or turns > _SEARCH:
                raise NondeterministicStep("the code can be steered in more ways than were tried")
            _, changes, back, choices = heapq.heappop(queue)
            if (found := self._again(choices)) is None:
                steps = zip(self._steps, choices, first, strict=True)
                self._learnt |= {s.label.action: n for s, n, old in steps if s.label and n != old}
                return True
            changed = -back
            failed = found

    def _is_open(self, at: int) -> bool:
        """True for a step that may end at several awaits: the next one is another's."""
        move = self._steps[at].move
        following = [step.move for step in self._steps[at + 1 : at + 2]]
        return move is not None and not any(later and later[:2] == move[:2] for later in following)

    def _again(self, choices: tuple[int, ...], *, refusing: bool = False) -> int | None:
        """Start anew with these extra moves. Return the step that fails, if one does."""
        self._now.close()
        now = self._now = _ReplayAttempt(self._now.seed)
        now.run(partial(self._start, now.driver))
        now.run(partial(now.driver.begin, self._initial))
        for at, (step, extra) in enumerate(zip(self._steps, choices, strict=True)):
            with suppress(*[] if refusing else [StepRefused]):
                if self._take(step, extra):
                    continue
            return at
        return None

    def close(self) -> None:
        """See `Session`."""
        self.has_drawn = self._now.has_drawn
        with self._contexts:
            self._now.close()
