"""Names the shared variables that the instructions of a step read, or store equal values in."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, field
from types import FrameType

from quorate.harness.event_loop.threaded.threads import ScheduledThread
from quorate.harness.user_errors import is_own

from ...interleaving.reduction import effects
from ...interleaving.reduction.accesses import AccessLog, NativeWork
from ...interleaving.reduction.events import InterpreterEvents
from ...interleaving.reduction.frames import function_of
from ...interleaving.reduction.instructions import Effect
from ...interleaving.reduction.operands import can_read_frames, slots_of, value_at
from ...interleaving.reduction.steps import WHOLE, Identity, Irreducible
from .shared_memory import ANY_VARIABLE, SharedMemory


class _NameLog(AccessLog):
    """Keeps only the names of the variables, and no object: dropping one may free a lock."""

    def __init__(self, memory: SharedMemory) -> None:
        super().__init__()
        self._memory = memory
        self.names: set[str] = set()
        self.is_opaque = False

    def identity(self, value: object) -> Identity:
        return WHOLE

    def key(self, key: Hashable) -> Identity:
        return WHOLE

    def name(self, name: str) -> Identity:
        return Identity(0, name)

    def read(self, value: object, part: Identity = WHOLE) -> None:
        names = self._memory.names_of([id(value)])
        self.names |= {part.kind} if part.kind and names <= {ANY_VARIABLE} else names

    def write(self, value: object, part: Identity = WHOLE) -> None:
        self.read(value, part)

    def opaque(self) -> None:
        self.is_opaque = self.work.uses_results = True


@dataclass
class _Instruction:
    """The instruction at which a frame stands. Its native part may call the program, and go on."""

    names: set[str] = field(default_factory=set)
    work: NativeWork = field(default_factory=NativeWork)


class ReadFollower:
    """Follows the frames that `enter` it, while it `is_on`."""

    def __init__(self, memory: SharedMemory) -> None:
        self._memory = memory
        self._log = _NameLog(memory)
        self._events = InterpreterEvents(self._on_instruction)
        self._frames: dict[FrameType, _Instruction] = {}
        self._names: set[str] = set()
        self._has_heard = False
        self.is_on = False

    @contextmanager
    def following(self) -> Iterator[None]:
        """Be on, if this interpreter allows it."""
        with ExitStack() as undo:
            undo.callback(self.stop)
            with suppress(Irreducible):
                undo.enter_context(self._events.monitored())
                self.is_on = can_read_frames()
            yield

    def stop(self) -> None:
        """Follow nothing more. A frame that stayed here would keep its cursors and their locks."""
        self.is_on = False
        self._frames.clear()

    def enter(self, frame: FrameType) -> None:
        """Hear that a function begins, or goes on after a `yield`."""
        self._frames[frame] = _Instruction()
        self._events.follow(frame)

    def leave(self, frame: FrameType, result: object) -> None:
        """Hear that any function returns or yields."""
        self._frames.pop(frame, None)
        caller = frame.f_back and self._frames.get(frame.f_back)
        if caller and caller.work.uses_results:
            self._record(caller, effects.inspect, [result])

    def hand_over(self, values: Iterable[object]) -> None:
        """Hear that code which is not followed gets some values."""
        self._names |= self._memory.names_behind(list(values))

    def since_last(self, thread: ScheduledThread | None) -> set[str]:
        """The variables that a thread has used since the last call of this method."""
        names = self._names
        frames = (frame for frame, _ in thread.stack()) if thread and self._has_heard else None
        if frames is None or any(map(self._is_unfollowed, frames)):
            names.add(ANY_VARIABLE)
        self._names = set[str]().union(*(open_one.names for open_one in self._frames.values()))
        return names

    def _is_unfollowed(self, frame: FrameType) -> bool:
        return is_own(frame.f_code.co_filename) and frame not in self._frames

    def _on_instruction(self, frame: FrameType) -> None:
        if frame not in self._frames:
            return
        self._has_heard = True
        instruction = self._frames[frame] = _Instruction()
        try:
            if operation := function_of(frame).operations.get(frame.f_lasti):
                slots = slots_of(frame)
                operands = [value_at(slots, index) for index in operation.slots]
                self._record(instruction, operation.effect, operands or [frame])
        except Exception:  # noqa: BLE001 - the program would get it
            self._names.add(ANY_VARIABLE)

    def _record(self, instruction: _Instruction, effect: Effect, operands: list[object]) -> None:
        """Native code that is not understood may use all that its operands lead to."""
        log = self._log
        log.names = instruction.names
        log.work = instruction.work
        log.is_opaque = False
        effect(log, *operands)
        if log.is_opaque:
            log.names |= self._memory.names_behind(operands)
        self._names |= log.names
