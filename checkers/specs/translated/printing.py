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

    def of_search(self) -> Callable[[str], None]:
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
        self._seen: set[MachineState | None] = set()
        self._lock = threading.Lock()
        self._process = os.getpid()

    def __call__(self, encoded: State | None) -> bool:
        """See `Listener`. A fork for the second opinion prints nothing."""
        if os.getpid() != self._process:
            return False
        state = None if encoded is None else self._compiled.decoded(encoded)
        printer = self._compiled.machine.hooks.printer
        # The search meets any error by itself.
        with self._lock, printer.redirected(self._write), suppress(Trapped, SpecErrors):
            if state not in self._seen:
                self._seen.add(state)
                self._evaluate(state)
        return False

    def _evaluate(self, state: MachineState | None) -> None:
        machine = self._compiled.machine
        if state is None:
            deque(machine.initial_states(), maxlen=0)
            return
        is_expanded = machine.allowed(state)
        is_expanded &= self._meets_claims(PropertyKind.ALWAYS, state)
        for _, after in machine.steps(state) if is_expanded else ():
            if not isinstance(after, Trap):
                machine.is_true(machine.action_constraint, (state, after))
                self._meets_claims(PropertyKind.STEP, state, after)

    def _meets_claims(self, kind: PropertyKind, *states: MachineState) -> bool:
        machine = self._compiled.machine
        claims = (claim for claim in machine.rules.claims.values() if claim.kind is kind)
        return all(machine.is_true(claim.function, states) for claim in claims)
