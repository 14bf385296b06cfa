"""Keeps the runs that were drawn for a size. They depend on the spec alone, and not on the code."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import NamedTuple

from quorate.language.instance import Instance
from quorate.language.ir.capacity import Key
from quorate.traces.spec_run import SpecRun

from .steppers import InterpretedStepper


class DrawnRuns(NamedTuple):
    """The best runs first, one to a failure of the spec, and the capacities that they need."""

    runs: Sequence[SpecRun]
    failing: SpecRun | None
    capacities: Mapping[Key, int]


@dataclass
class KeptRuns:
    """Holds runs under a text with all that they depend on. `read` and `write` may outlast it."""

    read: Callable[[str], DrawnRuns | None] = lambda _: None
    write: Callable[[str, DrawnRuns], None] = lambda *_: None
    _known: dict[str, DrawnRuns] = field(default_factory=dict)

    def keep(self, key: str, drawn: DrawnRuns) -> None:
        """Keep new runs."""
        self._known[key] = drawn
        with suppress(Exception):  # A class of the spec may refuse to be pickled.
            self.write(key, drawn)

    def recalled(self, key: str, instance: Instance) -> DrawnRuns | None:
        """The runs, unless their values are not those of this instance, as after a new import."""
        with suppress(Exception):  # Unpickling may raise anything.
            if drawn := self._known.get(key) or self.read(key):
                instance.take_capacities(drawn.capacities)
                stepper = InterpretedStepper(instance)
                checked = 1 if instance.compiled else len(drawn.runs)
                own = [_retraced(stepper, run) for run in drawn.runs[:checked]]
                return drawn._replace(runs=[*own, *drawn.runs[checked:]])
        return None


def _retraced(stepper: InterpretedStepper, run: SpecRun) -> SpecRun:
    """A run with the instance's own states, since under CPython copies have no steps."""
    states = [next(start for start in stepper.starts() if start == run.states[0])]
    for label, after in zip(run.labels, run.states[1:], strict=True):
        moves = stepper.moves_as(states[-1], label)
        states.append(next(move.target for move in moves if move.target == after))
    return SpecRun(tuple(states), run.labels)
