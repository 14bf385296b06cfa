"""Turns failing random runs into violations, of the spec or by an implementation."""

from __future__ import annotations

from dataclasses import dataclass

from quorate.harness.adapter import AnyAdapter
from quorate.harness.lockstep.coverage import ComparedVariableCounts, pending_work
from quorate.harness.lockstep.external import semantics_for
from quorate.harness.replay import ReplayResult, follow
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Property, SpecIR
from quorate.language.semantics import Semantics
from quorate.language.values.core import State
from quorate.language.values.labels import Label
from quorate.support.errors import UsageError
from quorate.support.omissions import Omission, OmissionKind
from quorate.traces.trace import Outcome

from ...result import Violation
from ..assertions import failure
from ..confirmation import ReferenceRun, TraceConfirmer
from .stepper import BOUNDS, PropertyHit
from .walk import RandomWalk, RandomWalker, shortened

ENGINE = "stateful"
CONFORMANCE = "conformance"
"""The property name reported when an implementation diverges from the spec."""


@dataclass(frozen=True)
class ImplementationUnderTest:
    """An implementation that takes every step with the spec, with these flaws."""

    adapter: AnyAdapter
    flaws: tuple[str, ...] = ()


class FailureShrinker:
    """Shrinks and confirms failing runs.

    Raises InternalDisagreement if the reference rejects a run.
    """

    def __init__(
        self,
        instance: Instance,
        ir: SpecIR,
        walker: RandomWalker,
        against: ImplementationUnderTest | None = None,
        engine: str = ENGINE,
    ) -> None:
        self._instance = instance
        self._walker = walker
        self._stepper = walker.stepper
        self._against = against
        self._confirmed = TraceConfirmer(instance, engine, ir.properties, ir.refinements)
        self._compared: ComparedVariableCounts | None = None

    def unseen(self) -> list[Omission]:
        """The doubts about variables that the implementation never showed."""
        names = (one.name for one in self._instance.ir.variables)
        hidden = self._compared.never_shown(names) if self._compared else ()
        return OmissionKind.HIDDEN_STATE.each(hidden)

    def pending(self) -> list[Omission]:
        """The doubt about the implementation's work that was unfinished at the end of a step."""
        return pending_work(self._compared.pending if self._compared else ())

    def violated(self, walk: RandomWalk, finding: PropertyHit) -> Violation:
        """Shrink and confirm a failing run."""
        self.require_capacity(walk, finding)
        shorter = shortened(walk, self._walker, lambda other: other.finding == finding)
        return self.confirmed(shorter, finding)

    def require_capacity(self, walk: RandomWalk, finding: PropertyHit) -> None:
        """Raise OutOfCapacity if a run ended for lack of capacity: it needs no shrinking."""
        if finding.name == BOUNDS and finding.of_step:
            self._confirmed.evaluator.successors(self._stepper.unpack(walk.states[-1]))

    def confirmed(self, walk: RandomWalk, finding: PropertyHit) -> Violation:
        """Confirm a failing run with the reference."""
        run = self._run(walk, confirmed=True)
        if finding.name == BOUNDS and finding.of_step:
            return failure(self._confirmed.trap(run)[0])
        if finding.name == BOUNDS:
            return failure(*self._confirmed.property_trap(run))
        trace = self._confirmed.shown(self._confirmed.trace(run, finding.name, finding.kind))
        return Violation(finding.name, finding.kind, trace, trace.claim)

    def lasso(self, walk: RandomWalk, loop: int, item: Property) -> Violation:
        """Confirm a run that refutes a claim of progress by repeating its steps from `loop` on."""
        return self._confirmed.lasso(self._run(walk, confirmed=True), loop, item)

    def followed(self, walk: RandomWalk) -> ReplayResult:
        """Replay a run on the implementation. Raises UsageError if the adapter fails."""
        assert self._against is not None, "there is an implementation"
        adapter = self._against.adapter
        flaws = self._against.flaws
        trace = self._confirmed.trace(self._run(walk, confirmed=False), "", "")
        semantics = semantics_for(adapter, self._instance.reference())
        result = follow(trace, adapter, ir=self._instance.ir, flaws=flaws, semantics=semantics)
        if result.outcome is Outcome.ADAPTER_ERROR:
            raise UsageError(f"the adapter fails at step {result.step}: {result.reason}")
        self._compared = self._compared or ComparedVariableCounts()
        self._compared.add(result.compared)
        return result

    def parted(self, walk: RandomWalk, result: ReplayResult) -> Violation:
        """Shrink and report a run on which the implementation diverges."""

        def parts(shorter: RandomWalk) -> bool:
            return self.followed(shorter).outcome is result.outcome

        walk = shortened(walk.until(result.step + 1), self._walker, parts)
        result = self.followed(walk)
        trace = self._confirmed.trace(self._run(walk, confirmed=True), "", "")
        told = "\n".join((result.lines()[0], *result.diff))
        return Violation(CONFORMANCE, CONFORMANCE, trace, told)

    def _run(self, walk: RandomWalk, *, confirmed: bool) -> ReferenceRun:
        """The walk with labels."""
        semantics = self._confirmed.reference if confirmed else self._confirmed.evaluator
        states = [self._stepper.unpack(state) for state in walk.states]
        if confirmed and states[0] not in semantics.initial_states():
            raise self._confirmed.disagreement("a run starts here", states[0])
        run = ReferenceRun((states[0],))
        steps = zip(walk.steps, walk.states[1:], states[1:], strict=True)
        for (action, given), packed, state in steps:
            label = self._stepper.label(action, packed | given)
            if confirmed or self._stepper.chooses(action):
                label = self._taken(semantics, run.last, label, state)
            run = run.then(label, state)
        return run

    def _taken(self, semantics: Semantics, before: State, label: Label, after: State) -> Label:
        """The label with its choices."""
        for step in semantics.taken(before, label):
            if step.target == after:
                return step.label
        raise self._confirmed.disagreement(f"{label} leads to another state", before)
