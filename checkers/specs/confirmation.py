"""Traces of frozen states, confirmed by the reference semantics.

The reference re-evaluates every step of an engine's finding. If the two disagree,
`InternalDisagreement` is raised.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from operator import eq

from quorate.language.evaluation.traps import ASSERTIONS
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Property, Refinement, TrapKind
from quorate.language.semantics import SAFETY, Semantics
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Transition, Trap, Trapped
from quorate.support.limits import Limit, LimitReached
from quorate.traces.claims import lassos
from quorate.traces.claims.verification import trapping_property, verify_claim
from quorate.traces.trace import Trace, TraceMeta, TrapStep, stored

from ..errors import InternalDisagreement
from ..result import Violation

Matches = Callable[[State], bool]
"""A predicate that recognises the state an engine found."""


@dataclass(frozen=True)
class ReferenceRun:
    """A run of the reference: the states, and the labels of the steps between them."""

    states: tuple[State, ...]
    labels: tuple[Label, ...] = ()

    @property
    def last(self) -> State:
        """The state it ends in."""
        return self.states[-1]

    def then(self, label: Label, state: State) -> ReferenceRun:
        """The run with one more step."""
        return ReferenceRun((*self.states, state), (*self.labels, label))


@dataclass(frozen=True)
class TraceConfirmer:
    """Turns an engine's findings into confirmed traces."""

    instance: Instance
    engine: str
    properties: tuple[Property, ...]
    refinements: tuple[Refinement, ...] = ()
    reference: Semantics = field(init=False, repr=False)
    evaluator: Semantics = field(init=False, repr=False)

    def __post_init__(self) -> None:
        """Build both semantics once, since that is slow."""
        object.__setattr__(self, "reference", self.instance.reference())
        object.__setattr__(self, "evaluator", self.instance.evaluator())

    # -- runs --------------------------------------------------------------------------------------

    def run(self, states: Sequence[State], *, knows_start: bool = False) -> ReferenceRun:
        """The run through these states, of which the first is initial. The caller may know that."""
        wanted: list[Matches] = [partial(eq, state) for state in states]
        if knows_start:
            return self.extended(ReferenceRun((states[0],)), wanted[1:])
        return self.follow(wanted)

    def follow(self, wanted: Sequence[Matches]) -> ReferenceRun:
        """Find the first run from an initial state whose states match the predicates in order."""
        starts = [s for s in self.reference.initial_states() if not isinstance(s, Trap)]
        first = next((state for state in starts if wanted[0](state)), None)
        if first is None:
            raise InternalDisagreement(
                f"{self.engine} starts {self.instance.name} in a state that the reference does not"
            )
        return self.extended(ReferenceRun((first,)), wanted[1:])

    def extended(self, run: ReferenceRun, wanted: Sequence[Matches]) -> ReferenceRun:
        """A run with one more step for each predicate, to a state that matches it."""
        states = list(run.states)
        labels = list(run.labels)
        for matches in wanted:
            label, state = self.step_to(states[-1], matches)
            states.append(state)
            labels.append(label)
        return ReferenceRun(tuple(states), tuple(labels))

    def step_to(self, state: State, matches: Matches) -> tuple[Label, State]:
        """Find the first step to a matching state.

        The evaluator picks the action, because trying all of them in the reference is slow.
        """
        for label in self._likely_labels(state, matches):
            for step in self.reference.taken(state, label):
                if not isinstance(step.target, Trap) and matches(step.target):
                    return step.label, step.target
        raise self.disagreement("there is a step that the reference does not take", state)

    def _likely_labels(self, state: State, matches: Matches) -> Iterator[Label]:
        for step in self.evaluator.successors(state):
            if not isinstance(step.target, Trap) and matches(step.target):
                yield step.label
        # A finite counterexample may end with a step that an action constraint cuts.
        yield from self.evaluator.cut(state)

    def steps(self, state: State) -> Iterator[Transition]:
        """Take the steps that the evaluator finds in the reference; see `step_to`."""
        found = (step.label for step in self.evaluator.successors(state))
        labels = {(label.action, label.parameters): label for label in found}
        for label in labels.values():
            yield from self.reference.taken(state, label)

    def holds(self, name: str, state: State, after: State | None = None) -> bool:
        """Evaluate a property in the reference. It must not trap."""
        try:
            return self.reference.holds(name, state, after)
        except Trapped as trapped:
            raise self.disagreement(f"{name} has a value ({trapped})", state) from None

    # -- traces ------------------------------------------------------------------------------------

    def state(self, run: ReferenceRun, item: Property, *, holds: bool) -> Trace:
        """A run to a state in which a predicate fails, or holds."""
        if self.holds(item.name, run.last) is not holds:
            raise self.disagreement(f"{item.name} is {holds} in a state", run.last)
        return self.trace(run, item.name, item.kind.value)

    def step(self, run: ReferenceRun, item: Property, *, holds: bool) -> Trace:
        """A run on whose last step a predicate fails, or holds."""
        if self.holds(item.name, run.states[-2], run.last) is not holds:
            raise self.disagreement(f"{item.name} is {holds} on a step", run.states[-2])
        return self.trace(run, item.name, item.kind.value)

    def shown(self, trace: Trace) -> Trace:
        """Confirm the claim of a trace. Raises LimitReached if the reference cannot decide it."""
        found = verify_claim(trace, self.reference, self.instance.ir, self.instance.universe)
        if found.answer is None:
            raise LimitReached(found.reason, Limit.METHOD)
        if not found.answer:
            raise self.disagreement(trace.claim, trace.states[-1])
        return trace

    def lasso(
        self, run: ReferenceRun, loop: int | None, item: Property, *, knows_start: bool = False
    ) -> Violation:
        """Confirm that a run which ends in `states[loop]` again refutes a claim of progress."""
        trace = replace(self.trace(run, item.name, item.kind.value), loop=loop)
        if not knows_start and run.states[0] not in self.reference.initial_states():
            raise self.disagreement("a run starts in this state", run.states[0])
        for before, label, after in zip(run.states[:-1], run.labels, run.states[1:], strict=True):
            if all(step.target != after for step in self.reference.taken(before, label)):
                raise self.disagreement(f"{label} is a step of a lasso", before)
        found = lassos.judge_lasso(trace, self.reference, self.instance.ir, self.instance.universe)
        if not found.answer:
            raise self.disagreement(f"{trace.claim}, but {found.reason}", run.last)
        trace = replace(trace, meta=replace(trace.meta, note=found.note))
        return Violation(item.name, item.kind.value, trace, f"{trace.claim}: {found.reason}")

    def trap(self, run: ReferenceRun) -> tuple[Trace, Trap]:
        """Confirm a run that ends in a state where an action traps."""
        for step in self.reference.successors(run.last):
            if isinstance(step.target, Trap):
                ending = TrapStep(step.label, step.target)
                if step.target.kind is TrapKind.ASSERT:
                    return self.trace(run, ASSERTIONS, "assertion", ending), step.target
                return self.trace(run, "bounds", "bounds", ending), step.target
        raise self.disagreement("a step leaves a bound", run.last)

    def property_trap(
        self, run: ReferenceRun, steps: Sequence[Transition] = ()
    ) -> tuple[Trace, Trap]:
        """Confirm that a property traps in a run's last state or on a step from it.

        If some confirmed `steps` are given, only those are tried.
        """
        found = self._valueless(run.last, None)
        if found is None:
            for step in steps or self.reference.successors(run.last):
                if isinstance(step.target, Trap):
                    continue
                found = self._valueless(run.last, step.target)
                if found is not None:
                    run = run.then(step.label, step.target)
                    break
        if found is None:
            raise self.disagreement("a property has no value", run.last)
        name, trap = found
        trace = self.trace(run, "bounds", "bounds")
        note = f"{name} cannot be evaluated: {trap.message}"
        if trap.kind is TrapKind.ASSERT:
            own = any(one.name == name and one.kind in SAFETY for one in self.properties)
            trace = self.trace(run, name if own else ASSERTIONS, "assertion")
            note = f"{name} fails: {trap.message}"
        return replace(trace, meta=replace(trace.meta, note=note, failed_at=trap.place)), trap

    def _valueless(self, state: State, after: State | None) -> tuple[str, Trap] | None:
        """Find the first property, constraint or mapping that traps."""
        universe = self.instance.universe
        return trapping_property(
            self.reference, universe, self.properties, self.refinements, state, after
        )

    def trace(self, run: ReferenceRun, name: str, kind: str, trap: TrapStep | None = None) -> Trace:
        """The run as a trace about a property."""
        instance = self.instance
        meta = TraceMeta(
            model=instance.name,
            parameters=stored(instance.parameters),
            flaws=instance.flaws,
            property=name,
            property_kind=kind,
            engine=self.engine,
            trap=trap,
            processes=instance.processes,
        )
        names = tuple(variable.name for variable in instance.ir.variables)
        return Trace(names, run.states, run.labels, meta)

    def disagreement(self, claim: str, state: State) -> InternalDisagreement:
        """Build the error for a claim that the reference does not confirm."""
        names = [variable.name for variable in self.instance.ir.variables]
        shown = ", ".join(f"{n}={v!r}" for n, v in zip(names, state, strict=True))
        return InternalDisagreement(
            f"the engine and the reference disagree on {self.instance.name}: "
            f"{self.engine} says that {claim}; the state is {shown}"
        )
