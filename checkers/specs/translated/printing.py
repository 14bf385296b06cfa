"""Prints the lines of a compiled search. The machine evaluates just the states that have some."""

from __future__ import annotations

import os
import threading
from collections import Counter, deque
from collections.abc import Callable
from contextlib import suppress

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.base.kinds import PropertyKind
from quorate.language.machine import MachineState
from quorate.language.translated import TranslatedInstance
from quorate.language.values.core import State
from quorate.language.values.labels import Trap, Trapped

Write = Callable[[str], object]


class MergedLines:
    """Writes each line of several searches of a spec as often as the one that has it most often."""

    def __init__(self, write: Write) -> None:
        self.count = 0
        self._write = write
        self._written: Counter[str] = Counter()

    def of_search(self) -> Write:
        """A function that takes the lines of one further search."""
        own: Counter[str] = Counter()

        def take(line: str) -> None:
            own[line] += 1
            if own[line] > self._written[line]:
                self._written[line] += 1
                self.count += 1
                self._write(line)

        return take


class StatePrinter:
    """A `Listener` that writes the lines of each state once, even if the search begins again."""

    def __init__(self, compiled: TranslatedInstance, write: Write) -> None:
        self._compiled = compiled
        self._write = write
        self._seen: set[tuple[MachineState | None, bool]] = set()
        self._lock = threading.Lock()
        self._process = os.getpid()

    def __call__(self, encoded: State | None, of_steps: bool) -> bool:
        """See `Listener`. A fork for the second opinion prints nothing."""
        if os.getpid() != self._process:
            return False
        state = None if encoded is None else self._compiled.decoded(encoded)
        printer = self._compiled.machine.hooks.printer
        # The search meets any error by itself.
        with self._lock, printer.redirected(self._write), suppress(Trapped, SpecErrors):
            if (state, of_steps) not in self._seen:
                self._seen.add((state, of_steps))
                self._evaluate(state, of_steps)
        return False

    def _evaluate(self, state: MachineState | None, of_steps: bool) -> None:
        machine = self._compiled.machine
        if state is None:
            deque(machine.initial_states(), maxlen=0)
        elif not of_steps:
            machine.allowed(state)
            self._judge(PropertyKind.ALWAYS, state)
        else:
            for _, after in machine.steps(state):
                if not isinstance(after, Trap):
                    machine.is_true(machine.action_constraint, (state, after))
                    self._judge(PropertyKind.STEP, state, after)

    def _judge(self, kind: PropertyKind, *states: MachineState) -> None:
        machine = self._compiled.machine
        for claim in machine.rules.claims.values():
            if claim.kind is kind:
                machine.is_true(claim.function, states)
