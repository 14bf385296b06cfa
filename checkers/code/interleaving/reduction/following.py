"""Follows the calls and the instructions of the thread whose turn it is."""

from __future__ import annotations

import threading
from collections.abc import Callable
from types import FrameType

from quorate.harness.event_loop.threaded.threads import ThreadScheduler, local

from . import calls, effects
from .accesses import AccessLog, NativeWork
from .events import InterpreterEvents
from .frames import Call, RecordedThread, function_of
from .operands import slots_of, value_at
from .roles import TRANSPARENT, Role
from .steps import FINALIZER, WHOLE, Irreducible
from .summaries import Summaries

UNREPORTED = "the interpreter has not reported all that it ran"
_MOST_INSTRUCTIONS = 100_000
_POOLS = "concurrent.futures.thread"


class CallFollower:
    """Notes the accesses of the thread that is `running`, until there is an `obstacle`.

    Its callbacks never raise, since the program would get their exceptions.
    """

    def __init__(self, threads: ThreadScheduler, log: AccessLog, summaries: Summaries) -> None:
        self._threads = threads
        self._log = log
        self._summaries = summaries
        self.events = InterpreterEvents(self._on_instruction)
        self.running: RecordedThread | None = None
        self.obstacle = ""
        self.instructions = 0
        self.on_lone_point: Callable[[], None] = lambda: None
        """Is called at a point that the scheduler skips, since the other threads have ended."""
        self._turn = 0
        self._main = threading.get_ident()
        self._has_threads = False

    def give_up(self, error: Exception) -> None:
        """Follow nothing more."""
        reason = str(error) if isinstance(error, Irreducible) else f"following it raised {error!r}"
        self.obstacle = self.obstacle or reason
        self.running = None

    def resume(self, thread: RecordedThread) -> None:
        """Begin the turn of a thread."""
        self._turn += 1
        self._has_threads |= bool(self._threads.alive)
        self._log.work = NativeWork()
        self.running = thread
        if thread.calls:
            self._summaries.resume(thread.calls[-1])

    def _caller(self) -> RecordedThread | None:
        """The thread of this event, unless that only schedules the others, begins or ends."""
        thread = self.running
        if thread is None or thread.has_ended:
            return None
        if thread.path:
            return thread if local.thread is thread.contender else None
        return thread if threading.get_ident() == self._main else None

    def _on_instruction(self, frame: FrameType) -> None:
        thread = self.running
        if thread is None or not thread.calls:
            return
        call = thread.calls[-1]
        log = self._log
        try:
            if call.frame is not frame or call.role is not Role.FOLLOWED:
                return
            offset = frame.f_lasti
            if call.function.predecessors.get(offset, call.offset) != call.offset:
                raise Irreducible(UNREPORTED)
            call.offset = offset
            operation = call.function.operations.get(offset)
            if operation is None:
                return
            self.instructions += 1
            if self.instructions > _MOST_INSTRUCTIONS:
                raise Irreducible("a run is too long")
            call.turn = self._turn
            call.work = log.work = NativeWork()
            operands = [value_at(call.slots, index) for index in operation.slots]
            operation.effect(log, *operands or [frame])
        except Exception as error:  # noqa: BLE001
            self.give_up(error)

    def on_call(self, frame: FrameType, event: str, value: object) -> None:
        """The profile function."""
        try:
            if self._log.releasing == threading.get_ident():
                if event == "call":
                    self._enter_late_finalizer(frame)
            elif (thread := self._caller()) is None:
                pass
            elif event == "call":
                self._enter(thread, frame)
            elif event == "return":
                self._leave(thread, frame, value)
            elif event == "c_call" and thread.calls:
                self._enter_native(thread.calls[-1], value)
        except Exception as error:  # noqa: BLE001
            self.give_up(error)

    def _enter_native(self, call: Call, function: object) -> None:
        """A point may lie between an instruction and the native function that it calls."""
        if call.role is Role.FOLLOWED and call.turn != self._turn:
            is_harmless = function is print and calls.is_output_dropped()
            if call.work.uses_contents or not is_harmless:
                self._log.opaque()

    def _enter_late_finalizer(self, frame: FrameType) -> None:
        function = function_of(frame)
        if function.is_generator and not function.has_handlers:
            return
        if function.is_foreign or (function.role is Role.FOLLOWED and self._threads.alive):
            raise Irreducible(FINALIZER)

    def _enter(self, thread: RecordedThread, frame: FrameType) -> None:
        function = function_of(frame)
        caller = thread.calls[-1] if thread.calls else None
        outer = caller.role if caller else Role.FORWARDING
        if outer not in TRANSPARENT:
            if function.is_foreign and outer is not Role.IMPORT:
                raise Irreducible(f"{function.code.co_qualname} runs within the scheduler")
            return
        role = function.role
        if role is Role.FOLLOWED and outer is Role.OPAQUE and not function.is_foreign:
            role = Role.OPAQUE
        elif role is Role.POINT and self._has_threads and not self._threads.alive:
            self.on_lone_point()
        elif function.module == "weakref" and caller and caller.function.module == _POOLS:
            role = Role.IGNORED  # A pool lists its threads for the exit of the interpreter.
        call = Call(frame, slots_of(frame), function, role, self._turn)
        may_finalize = role is Role.FOLLOWED or function.code.co_qualname == "finalize.__call__"
        if may_finalize and self._has_threads and call.is_finalizer(caller):
            raise Irreducible(FINALIZER)
        if function.delegates and not (caller and caller.work.generators):
            self._log.opaque()  # It may have been dropped, which has closed the inner one.
        self._log.work = call.work
        if role is Role.FOLLOWED:
            self.events.follow(frame)
        else:
            self._summaries.enter(call, thread.calls)
        thread.calls.append(call)

    def _leave(self, thread: RecordedThread, frame: FrameType, value: object) -> None:
        if not thread.calls:
            thread.has_ended = bool(thread.path)
        elif thread.calls[-1].frame is frame:
            if thread.calls.pop().returns_unseen:
                raise Irreducible(UNREPORTED)
            if thread.calls:
                self._return_to(thread.calls[-1], value)
        elif thread.calls[-1].role in TRANSPARENT:
            raise Irreducible("it switches between stacks, as greenlets do")

    def _return_to(self, call: Call, value: object) -> None:
        log = self._log
        work = log.work = call.work
        if call.turn != self._turn:
            call.turn = self._turn
            self._summaries.resume(call)
            log.step.writes.update((generator, WHOLE) for generator in work.generators)
            if work.uses_contents:
                log.opaque()
        if work.uses_results:
            effects.inspect(log, value)
        if call.role is Role.FOLLOWED:
            self.events.follow(call.frame)
