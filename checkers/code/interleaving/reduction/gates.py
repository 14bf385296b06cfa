"""Follows the things that threads wait for: locks, the ends of threads, and other conditions."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from .accesses import AccessLog


@dataclass(eq=False)
class Gate:
    """A condition on a `subject`. `was_open` is its state when the current step began."""

    subject: object
    is_open: Callable[[], object]
    was_open: bool


class Gates:
    """The gates of a run. A step that leaves one as it was has only read it.

    So two steps commute if each takes a lock, only reads, and releases it.
    """

    def __init__(self, log: AccessLog) -> None:
        self._log = log
        self._gates: dict[int, Gate] = {}
        self.used: dict[Gate, None] = {}
        """The gates of the current step."""
        self.awaited: list[Gate] = []
        """Those among them that it has waited for, before it did anything else."""

    def use(self, subject: object, is_open: Callable[[], object]) -> Gate:
        """Note that the step is about to ask or to change the gate of an object."""
        if (gate := self._gates.get(id(subject))) is None:
            gate = self._gates[id(subject)] = Gate(subject, is_open, bool(is_open()))
        self.used[gate] = None
        return gate

    def forget(self, gate: Gate) -> None:
        """Stop following a gate for which nobody can wait any more."""
        self._gates.pop(id(gate.subject), None)

    def begin_step(self) -> None:
        """Forget the uses by the step before."""
        self.used = {}
        self.awaited = []

    def end_step(self) -> None:
        """Add the gates to the accesses of the step."""
        log = self._log
        log.step.awaits.update(map(log.identity, self.awaited))
        for gate in self._gates.values() if log.step.is_opaque else self.used:
            log.read(gate)
            if gate.was_open != bool(gate.is_open()):
                gate.was_open = not gate.was_open
                log.write(gate)
                log.step.toggles.add(log.identity(gate))
