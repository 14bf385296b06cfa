"""Tells code that is made for certain sizes from code that is wrong in a larger one."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial
from itertools import takewhile

from quorate.harness.lockstep.coverage import ComparedVariableCounts
from quorate.harness.lockstep.setup import NO_NUMBER
from quorate.language.declare.computed import parts_of
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Kind
from quorate.language.retries import with_capacity
from quorate.language.values.core import Node
from quorate.traces.spec_run import SpecRun
from quorate.traces.trace import Outcome, stored

from ..runner.cases import LabelFollower
from .drawing import RunDrawer, RunPlan
from .driving import symptom
from .shrinking import FailureShrinker, followed
from .steppers import InterpretedStepper

_RUNS = 20  # that look for a way past a capacity


def fixed_parameter(shrunk: FailureShrinker, plans: Sequence[RunPlan]) -> str | None:
    """The parameter whose value the adapter or the code is not made for, if that is the cause.

    The failure has been shrunk, so it needs each parameter that is still raised.
    """
    raised = list(shrunk.size.raised)
    divergence = shrunk.failure.divergence
    if divergence.label is None or divergence.outcome is Outcome.ADAPTER_ERROR:
        return next(iter(raised), None)
    if shrunk.failure.hangs:
        return None
    return next((name for name in raised if _Suspect(shrunk, name).is_fixed(plans)), None)


def is_full(shrunk: FailureShrinker) -> bool:
    """True if the code turns a step away beyond a threshold, which may be its intended capacity."""
    size = shrunk.size
    run = shrunk.failure.run
    if not (size.threshold and run.labels and shrunk.sizes.is_unusual(size)):
        return False
    if run.labels[-1].kind not in (Kind.REQUEST, Kind.INTERNAL, Kind.DELIVER):
        return False
    if shrunk.failure.declines:
        return not shrunk.failure.hangs
    ignored = SpecRun((*run.states[:-1], run.states[-2]), run.labels)
    return ignored != run and not shrunk.code.failure(shrunk.instance, size.parameters, [ignored])


def rests_on_loss(shrunk: FailureShrinker, compared: ComparedVariableCounts) -> bool:
    """True if a failure may only show that the code or its adapter is not made for losses.

    It is not so if the adapter has shown each loss, from a set of messages: to the code, that is
    no more than a message that is very late.
    """
    run = shrunk.failure.run
    names = [variable.name for variable in shrunk.instance.ir.variables]
    for label, before, after in zip(run.labels, run.states, run.states[1:], strict=False):
        changed = (
            change for change in zip(names, before, after, strict=True) if change[1] != change[2]
        )
        is_shown = (isinstance(old, frozenset) and n in compared.times for n, old, _ in changed)
        if label.kind is Kind.DROP and not all(is_shown):
            return True
    return not run.labels or run.labels[-1].kind is Kind.DROP


@dataclass
class _Suspect:
    """A parameter that the code may have as a constant, with the next lower value that is valid."""

    shrunk: FailureShrinker
    name: str

    def __post_init__(self) -> None:
        sizes = self.shrunk.sizes
        size = self.shrunk.size
        self._counts_nodes = self.name in sizes.node_sets
        lower = (size.with_value(self.name, value) for value in reversed(size.raised[self.name]))
        self._lower = next(
            filter(None, (sizes.instance(smaller.parameters) for smaller in lower)), None
        )

    def is_fixed(self, plans: Sequence[RunPlan]) -> bool:
        """True if the code is never told the value, and cannot know it or declines to exceed it."""
        failure = self.shrunk.failure
        lower = self._lower
        is_given = failure.has_begin and any(map(self._has, parts_of(failure.run.states[0])))
        if self.name in self.shrunk.sizes.numbers:
            return not self._is_read()
        if lower is None or is_given or self._is_told_by_states(lower):
            return False
        left = failure.run.labels[self._fitting(failure.run, lower) :]
        if len(left) > 1 or self._is_read():
            return False
        if not left or self._takes_other_step(lower):
            return True
        adds = self._counts_nodes or left[0].kind in (Kind.REQUEST, Kind.INTERNAL)
        return failure.declines and adds and not self._is_exceeded(plans[:_RUNS], lower)

    def _is_told_by_states(self, lower: Instance) -> bool:
        """True if the adapter learns of a declared size from the start, or from a step's choice."""
        failure = self.shrunk.failure
        instance = self.shrunk.instance
        if instance.declared_sizes() is None:
            return False
        run = failure.run
        if run.states[0] not in lower.evaluator().initial_states():
            return failure.has_begin
        for label, before, after in zip(run.labels, run.states, run.states[1:], strict=False):
            fewer = {step.target for step in lower.evaluator().taken(before, label)}
            if after not in fewer:
                every = {step.target for step in instance.evaluator().taken(before, label)}
                return bool(fewer) and fewer < every and not failure.declines
        return False

    def _fitting(self, run: SpecRun, lower: Instance) -> int:
        """The number of steps at the start of a run that need no more than the lower value."""
        if not self._counts_nodes:
            pairs = zip(run.labels, followed(lower, run).labels, strict=False)
            return len(list(takewhile(lambda pair: pair[0] == pair[1], pairs)))
        named: set[Node] = set()
        for at, label in enumerate(run.labels):
            nodes = (
                part for part in parts_of([label.parameters, label.choices]) if self._has(part)
            )
            named.update(nodes)
            if len(named) > lower.parameters[self.name]:
                return at
        return len(run.labels)

    def _has(self, value: object) -> bool:
        return isinstance(value, Node) and self.name in (value.sort.name, *dict(value.sort.groups))

    def _takes_other_step(self, lower: Instance) -> bool:
        """True if the code does what only the lower value allows, as it gives up at `max_tries`."""
        shrunk = self.shrunk
        run = self.shrunk.failure.run
        states = () if self._counts_nodes else followed(lower, run).states
        if len(states) != len(run.labels):
            return False
        own = LabelFollower(shrunk.instance).successors(run.states[-2])
        steps = (step for step in LabelFollower(lower).successors(states[-1]) if step not in own)
        others = (SpecRun((*states, end), run.labels) for _, end in steps)
        fails = partial(shrunk.code.failure, lower, stored(lower.parameters))
        return any(shrunk.failure.declines or not fails([other]) for other in others)

    def _is_read(self) -> bool:
        """True if the run ends otherwise when the parameter is no number."""
        shrunk = self.shrunk
        failure = self.shrunk.failure
        parameters = {**shrunk.size.parameters, self.name: NO_NUMBER}
        found = shrunk.code.failure(shrunk.instance, parameters, [failure.run])
        if found is None or symptom(found.divergence) != symptom(failure.divergence):
            return True
        has_same_steps = found.run.labels == failure.run.labels
        return not has_same_steps or found.divergence.differences != failure.divergence.differences

    def _is_exceeded(self, plans: Sequence[RunPlan], lower: Instance) -> bool:
        """True if the code gets past the lower value in some other run."""
        shrunk = self.shrunk
        instance = self.shrunk.instance
        length = 2 * len(shrunk.failure.run.labels) + 10
        runs = with_capacity(
            instance, lambda: RunDrawer(InterpretedStepper(instance), length).runs(plans)
        )
        cut = ((run, self._fitting(run, lower)) for run in runs)
        past = (run.until(at + 1) for run, at in cut if at < len(run.labels))
        return any(not shrunk.code.failure(instance, shrunk.size.parameters, [r]) for r in past)
