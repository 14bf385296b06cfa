"""The effects of the functions that are recorded as a whole, such as taking a lock."""

from __future__ import annotations

import threading
from typing import Any

from quorate.harness.event_loop.set_order import has_number
from quorate.harness.event_loop.threaded.threads import ThreadScheduler

from . import calls
from .accesses import AccessLog
from .frames import Call
from .gates import Gate, Gates
from .roles import Role

_HASHES = object()
"""The counter from which objects get their hashes, and so their places in sets."""
_CLOCK = object()
_JOBS = object()
_WITH_TIME_OUTS = "threading", "queue", "concurrent.futures._base"


class Summaries:
    """Notes the effects of calls by their roles."""

    def __init__(self, threads: ThreadScheduler, log: AccessLog, gates: Gates) -> None:
        self._threads = threads
        self._log = log
        self._gates = gates

    def enter(self, call: Call, callers: list[Call]) -> None:
        """Note the effects with which a call begins."""
        log = self._log
        match call.role:
            case Role.OPAQUE | Role.IMPORT:
                log.opaque()
            case Role.ACQUIRE:
                self._acquire(call)
            case Role.USE_LOCK:
                self._lock(call.variable("self"))
            case Role.NEW_THREAD:
                self._hash(call.variable("self"))
                log.write(vars(call.variable("self")))
            case Role.START:
                log.write(vars(call.variable("real")))
                self.end_of(call.variable("real"))
            case Role.JOIN:
                self._join(call)
            case Role.IS_ALIVE:
                self.end_of(call.variable("self"))
            case Role.EXIT:
                call.gates = self.remaining()
            case Role.CLOCK:
                self._read_clock(callers)
            case Role.HASH:
                self._hash(call.variable("self"))
            case Role.SUBMIT:
                self._submit(call.variable("pool"))
            case Role.JOB:
                calls.call_unpacking(log, *map(call.variable, ("function", "args", "options")))

    def resume(self, call: Call) -> None:
        """Note the effects with which a call goes on in a later step."""
        if call.role in (Role.OPAQUE, Role.IMPORT, Role.EXIT):
            self._log.opaque()
        elif call.role is Role.SUBMIT:
            self._log.write(_JOBS)
        self._gates.used |= dict.fromkeys(call.gates)

    def end_of(self, thread: threading.Thread) -> Gate:
        """Use the gate that is closed while a thread lives."""
        alive = self._threads.alive
        return self._gates.use(thread, lambda: id(thread) not in map(id, alive))

    def remaining(self) -> list[Gate]:
        """Use the gates of the threads for which the program waits when it ends."""
        alive = self._threads.alive
        return [self.end_of(real) for real in alive if not vars(real)["_daemonic"]]

    def _lock(self, lock: Any) -> Gate:
        return self._gates.use(lock._real, lock._is_free)

    def _is_first(self) -> bool:
        """True if the step has done nothing so far. It then makes no difference if it blocks."""
        step = self._log.step
        has_acted = step.is_opaque or step.reads or step.writes or self._gates.used
        return not has_acted and step.numbered == self._log.numbered

    def _acquire(self, call: Call) -> None:
        lock = call.variable("self")
        is_owned = hasattr(lock._real, "_is_owned") and lock._real._is_owned()
        is_patient = call.variable("blocking", True) is True and call.variable("timeout", -1) == -1
        is_first = self._is_first()
        call.gates = [self._lock(lock)]
        if is_first and is_patient and not is_owned:
            self._gates.awaited = call.gates

    def _join(self, call: Call) -> None:
        thread = call.variable("real")
        timeout = call.variable("timeout")
        is_first = self._is_first()
        call.gates = [self.end_of(thread)]
        is_patient = timeout is None or timeout > 0
        if is_first and is_patient and thread is not threading.current_thread():
            self._gates.awaited = call.gates
            # The order in which it has to wait may not be run.
            self._threads.scheduler.is_timed |= timeout is not None

    def _read_clock(self, callers: list[Call]) -> None:
        """Each reading moves the clock. Those that only compute a time-out show nobody that."""
        reader = next((call for call in reversed(callers) if call.role is Role.FOLLOWED), None)
        if reader is None or reader.function.module not in _WITH_TIME_OUTS:
            self._log.write(_CLOCK)

    def _hash(self, value: object) -> None:
        log = self._log
        if has_number(value):
            log.read(value, log.name("__hash__"))
        elif type(value).__hash__ is not object.__hash__:
            log.write(value, log.name("__hash__"))
            log.write(_HASHES)

    def _submit(self, pool: Any) -> None:
        self._log.write(_JOBS)
        self._log.read(pool._threads)
        if all(self.end_of(worker).is_open() for worker in pool._threads):
            self._log.write(vars(pool))
