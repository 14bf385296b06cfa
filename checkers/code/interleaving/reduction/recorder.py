"""Makes a run for an `OrderSearch`: it lets that choose the threads, and tells it their steps."""

from __future__ import annotations

import math
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from functools import partial

from quorate.harness.event_loop.loop import SimulatedLoop
from quorate.harness.event_loop.schedule import SWITCH, Schedule, ScheduleDecision
from quorate.harness.event_loop.scheduler import DelayChooser
from quorate.harness.event_loop.threaded.stepwise import Contender
from quorate.harness.event_loop.threaded.threads import ScheduledThread

from .accesses import AccessLog
from .following import UNREPORTED, CallFollower
from .frames import RecordedThread
from .gates import Gate, Gates
from .orders import Blocked, OrderSearch
from .roles import Role
from .steps import Irreducible, Step
from .summaries import Summaries

_KNOWN_WAITS = Role.ACQUIRE, Role.JOIN, Role.SLEEP, Role.EXIT


class StepRecorder(DelayChooser):
    """The chooser of one run, which must be made within `recording`."""

    def __init__(self, schedule: Schedule, search: OrderSearch) -> None:
        super().__init__(replace(schedule, stepwise=True))
        self._search = search
        self._log = AccessLog()
        self._gates = Gates(self._log)
        self._recorded: dict[Contender, RecordedThread] = {}
        self._conditions: dict[RecordedThread, Gate] = {}
        """The other things that threads wait for. Only opaque steps may change them."""
        self._chosen = ""
        self._ended_at = 0.0
        self.opaque_steps = 0

    @contextmanager
    def recording(self, loop: SimulatedLoop) -> Iterator[None]:
        """Record the run of a loop."""
        self._threads = loop.threads
        self._scheduler = loop.scheduler
        self._summaries = Summaries(loop.threads, self._log, self._gates)
        self.follower = CallFollower(loop.threads, self._log, self._summaries)
        stepwise = loop.threads.stepwise
        assert stepwise is not None
        stepwise.watches[self._before_choice] = None
        stepwise.on_choice = self._on_choice
        main = self._recorded[stepwise.main] = RecordedThread(stepwise.main, ())
        self.follower.on_lone_point = partial(self._split_step, stepwise.main)
        with ExitStack() as undo:
            undo.callback(self._let_go)
            undo.callback(self._finish)
            try:
                undo.enter_context(self.follower.events.reported(self.follower.on_call))
                self.follower.running = main
            except Irreducible as error:
                self.follower.give_up(error)
            yield

    def switch(self, key: str, others: tuple[str, ...], _: bool, /) -> ScheduleDecision | None:
        """See `DelayChooser`."""
        return (
            ScheduleDecision(key, SWITCH, target=self._chosen) if self._chosen in others else None
        )

    def _before_choice(self) -> float:
        if (thread := self.follower.running) is not None and self._scheduler.ending is None:
            self.follower.running = None
            try:
                with self._threads.peeking():
                    self._log.release()
                self._end_step(thread)
                self._require_known_waits()
            except Irreducible as error:
                self.follower.give_up(error)
        return math.inf

    def _on_choice(self, usual: Contender, ready: list[Contender]) -> None:
        self._chosen = ""
        if self.follower.obstacle or self._scheduler.ending or not self._search.is_listening:
            self._let_go()
            return
        if self._scheduler.now > self._ended_at:
            self._search.pass_time(self._blocked())
            self._expire()
        threads = [self._recorded[contender] for contender in (usual, *ready)]
        by_path = {thread.path: thread for thread in threads}
        chosen = by_path[self._search.choose(list(by_path), self._blocked())]
        self._chosen = chosen.contender.label
        self._begin_step(chosen)

    def _let_go(self) -> None:
        """Keep no frames or objects alive in the rest of the run."""
        with self._threads.peeking():
            for thread in self._recorded.values():
                thread.calls.clear()
            self._log.close()

    def _split_step(self, main: Contender) -> None:
        """Begin a step without a choice, so that a `join` leads its step in every order."""
        main.until = None
        self._before_choice()
        self._on_choice(main, [main])

    def _expire(self) -> None:
        for thread in self._recorded.values():
            if thread.deadline <= self._scheduler.now:
                thread.gates = []
                thread.deadline = math.inf

    def _blocked(self) -> Blocked:
        return {
            thread.path: identity
            for thread in self._recorded.values()
            for gate in thread.gates
            if not gate.was_open and (identity := self._log.known(gate))
        }

    def _begin_step(self, thread: RecordedThread) -> None:
        self._log.step = Step(thread.path, self._log.numbered)
        self._gates.begin_step()
        self._gates.awaited = thread.gates
        thread.gates = []
        thread.deadline = math.inf
        if thread in self._conditions:
            self._gates.forget(self._conditions.pop(thread))
            self._log.step.is_opaque = True
        self.follower.resume(thread)

    def _end_step(self, thread: RecordedThread) -> None:
        contender = thread.contender
        self._ended_at = self._scheduler.now
        if isinstance(contender, ScheduledThread) and contender not in self._threads.alive.values():
            if not thread.has_ended:
                raise Irreducible(UNREPORTED)
            self._summaries.end_of(contender.real)
        elif contender.until is not None:
            self._note_wait(thread)
            if thread.gates is self._gates.awaited:
                return  # It has only found out that it is blocked.
        self._note_children(thread)
        self._report_step()

    def _note_wait(self, thread: RecordedThread) -> None:
        until = thread.contender.until
        assert until is not None
        thread.deadline = thread.contender.deadline
        if thread.calls and thread.calls[-1].role in _KNOWN_WAITS:
            thread.gates = thread.calls[-1].gates
        else:
            self._log.step.is_opaque = True
            self._conditions[thread] = self._gates.use(thread, until)
            thread.gates = [self._conditions[thread]]

    def _note_children(self, parent: RecordedThread) -> None:
        for child in self._threads.alive.values():
            if child not in self._recorded:
                self._recorded[child] = RecordedThread(child, (*parent.path, parent.children))
                self._log.step.started.append(self._recorded[child].path)
                parent.children += 1
        if self._log.step.started and (main := self._exiting()):
            main.gates = [*main.gates, *self._summaries.remaining()]

    def _exiting(self) -> RecordedThread | None:
        """The main thread, if it only waits for the others to end."""
        main = next(iter(self._recorded.values()))
        return main if main.calls and main.calls[-1].role is Role.EXIT else None

    def _report_step(self) -> None:
        step = self._log.step
        self._gates.end_step()
        if step.is_opaque:
            step.reads.clear()
            step.writes.clear()
            if self._threads.alive:
                self.opaque_steps += 1
        self._search.take(step)

    def _require_known_waits(self) -> None:
        """Give up if a thread could wake for a reason that no step shows."""
        if not self.follower.events.is_intact:
            raise Irreducible(UNREPORTED)
        if self._scheduler.loop.servers.is_used:
            raise Irreducible("it uses a database server")
        if self._exiting() and any(thread.is_pooled for thread in self._threads.alive.values()):
            raise Irreducible("it ends without shutting down a pool")
        if any(thread.deadline <= self._ended_at for thread in self._recorded.values()):
            raise Irreducible("a time-out expires while a thread reads the clock")
        if any(gate.was_open != bool(gate.is_open()) for gate in self._conditions.values()):
            raise Irreducible("a thread waits for something that is not followed")

    def _finish(self) -> None:
        is_deadlock = self.follower.running is None
        self.follower.running = None
        if not is_deadlock:
            self._log.step.is_opaque = True
            self._report_step()
        if not self.follower.obstacle:
            self._search.finish(self._blocked(), is_deadlock=is_deadlock)
