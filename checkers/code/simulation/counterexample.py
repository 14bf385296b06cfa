"""A run of the spec that violates a property, made shorter and confirmed by the reference."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from functools import cache

from quorate.language.instance import Instance
from quorate.language.ir.nodes import Property, TrapKind
from quorate.language.retries import with_capacity
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Trap, Trapped
from quorate.support.shrinking import shrink
from quorate.traces.trace import Trace

from ...specs.confirmation import ReferenceRun, TraceConfirmer
from ...specs.stateful.long_runs import ENGINE

MORE_STEPS = 2
"""Steps by which a violation may lag on the spec: data lost in a crash shows at the restart."""


class CounterexampleShrinker:
    """Turns sequences of labels into counterexamples to one property."""

    def __init__(self, instance: Instance, item: Property) -> None:
        """Prepare for a state or step property."""
        self._confirmed = TraceConfirmer(instance, ENGINE, (item,))
        self._item = item
        self._target = cache(self._find_target)
        """Cached steps: deleting a step from a run leaves the prefix unchanged."""
        starts = self._confirmed.evaluator.initial_states()
        self._start = ReferenceRun(next((one,) for one in starts if not isinstance(one, Trap)))

    def of(self, labels: Sequence[Label]) -> Trace | None:
        """Shrink the labels to a trace; None if they violate nothing."""
        run, violated = self._follow(labels)
        failing = run if violated else self._later(run)
        if failing is None:
            return None

        def tried(labels: tuple[Label, ...]) -> tuple[Label, ...] | None:
            shorter, violated = self._follow(labels)
            return shorter.labels if violated else None

        run, _ = self._follow(shrink(failing.labels, tried))
        return self._trace(run)

    def _trace(self, run: ReferenceRun) -> Trace:
        """The run as the reference confirms it."""
        confirmed = self._confirmed
        for before, label, after in zip(run.states, run.labels, run.states[1:], strict=False):
            if all(step.target != after for step in confirmed.reference.taken(before, label)):
                raise confirmed.disagreement(f"{label} leads to another state", before)
        if self._holds(run) is None:
            if self._item.kind.of_steps:
                run = ReferenceRun(run.states[:-1], run.labels[:-1])
            return confirmed.property_trap(run)[0]
        shown = confirmed.step if self._item.kind.of_steps else confirmed.state
        return shown(run, self._item, holds=False)

    def _follow(self, labels: Sequence[Label]) -> tuple[ReferenceRun, bool]:
        """Take the enabled labels up to a violation. Return the run, and True if it has one."""
        run = self._start
        if self._is_violated(run):
            return run, True
        for label in labels:
            target = self._target(run.last, label)
            if target is not None:
                run = run.then(label, target)
                if self._is_violated(run):
                    return run, True
        return run, False

    def _find_target(self, state: State, label: Label) -> State | None:
        taken = self._confirmed.evaluator.taken(state, label)
        found = (one.target for one in taken if one.label == label)
        return next((one for one in found if not isinstance(one, Trap)), None)

    def _is_violated(self, run: ReferenceRun) -> bool:
        return not self._holds(run)

    def _holds(self, run: ReferenceRun) -> bool | None:
        """The property at the end of a run, or None if one of its assertions fails."""
        holds = self._confirmed.evaluator.holds
        try:
            if not self._item.kind.of_steps:
                return holds(self._item.name, run.last)
            return len(run.states) == 1 or holds(self._item.name, *run.states[-2:])
        except Trapped as trapped:
            if trapped.trap.kind is not TrapKind.ASSERT:
                raise
            return None

    def _later(self, run: ReferenceRun) -> ReferenceRun | None:
        """The run with a few steps more, if they show the violation."""
        level = [run]
        for _ in range(MORE_STEPS):
            longer = []
            for one in level:
                for step in self._confirmed.evaluator.successors(one.last):
                    if isinstance(step.target, Trap):
                        continue
                    longer.append(one.then(step.label, step.target))
                    if self._is_violated(longer[-1]):
                        return longer[-1]
            level = longer
        return None


def tightened(
    resized: Callable[[Mapping[str, int]], Instance],
    bounds: Mapping[str, tuple[int, int]],
    name: str,
    labels: Sequence[Label],
) -> Trace | None:
    """Rebuild a trace on the instance with the smallest bounds that allow it.

    `bounds` gives the range to try for each bounding parameter.
    """
    chosen = {bound: high for bound, (_, high) in bounds.items()}

    def made(sizes: Mapping[str, int]) -> Trace | None:
        instance = resized(sizes)
        item = next(one for one in instance.ir.properties if one.name == name)
        return with_capacity(instance, lambda: CounterexampleShrinker(instance, item).of(labels))

    trace = made(chosen)
    if trace is None:
        return None
    for bound, (low, high) in bounds.items():
        for lower in range(low, high):
            with suppress(ValueError):  # not with these others
                tried = made({**chosen, bound: lower})
                if tried is not None and len(tried) <= len(trace):
                    trace = tried
                    labels = tried.labels
                    chosen[bound] = lower
                    break
    return trace
