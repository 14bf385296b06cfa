"""The search for a spec that is not compiled, and so has only its `Semantics` to ask."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property, lru_cache

from quorate.language.base.kinds import TrapKind
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Property
from quorate.language.observable import observable
from quorate.language.outline import semantics_of
from quorate.language.semantics import ObservableSemantics
from quorate.language.values.core import State, Value
from quorate.language.values.labels import Label, Transition, Trap
from quorate.support.errors import UsageError

from .log import CandidateAction, LogEvent
from .order import Cut
from .renaming import NodeSymmetry
from .search import LogMatchSearch
from .steps import CompiledActions
from .untyped import needs_hidden_adds, without_added

_REMEMBERED = 4096  # expansions of an action in a state


class InterpretedActions(CompiledActions):
    """The steps of an outline, which its semantics lists."""

    def __init__(self, instance: Instance) -> None:
        super().__init__(instance.ir, instance.universe)
        self._instance = instance
        self._semantics = semantics_of(instance.ir, instance.universe)
        self.by_binding = lru_cache(_REMEMBERED)(self._expanded)

    @cached_property
    def observable(self) -> ObservableSemantics:
        """The semantics that also takes steps from states that no run reaches."""
        return observable(self._instance)

    def initial_states(self) -> tuple[State, ...]:
        """The initial states. Raises UsageError if they cannot be computed."""
        states: dict[State, None] = {}
        for state in self._semantics.initial_states():
            if isinstance(state, Trap):
                raise UsageError(
                    f"{self.ir.name}: an initial state cannot be computed: {state.message}"
                )
            states[state] = None
        return tuple(states)

    def plain(self, state: State) -> State:
        """The state itself."""
        return state

    def holds(self, claim: Property, state: State, after: State | None) -> bool:
        """See `CompiledActions`."""
        return self._semantics.holds(claim.name, state, after)

    def places_read(self, claim: Property) -> frozenset[int]:
        """The positions of all variables."""
        return frozenset(range(len(self.ir.variables)))

    def taken(self, state: State, action: str, binding: Sequence[Value]) -> Iterator[Transition]:
        """The steps of an action with these parameters."""
        return iter(self.by_binding(state, action).get(tuple(binding), ()))

    def _expanded(self, state: State, action: str) -> dict[tuple[Value, ...], list[Transition]]:
        semantics = self._semantics
        allowed, is_cut = semantics.steps_of(action, state)
        steps = list(allowed)
        # A constraint bounds the search of a model, and not the run of a system.
        for label in semantics.cut(state) if is_cut else ():
            if label.action == action:
                steps += semantics.taken(state, label)
        found: dict[tuple[Value, ...], list[Transition]] = {}
        for step in steps:
            # A failure may have ended the listing before the step that the log needs.
            if isinstance(step.target, Trap) and step.target.kind is not TrapKind.BOUND:
                self.limit = f"{action} fails in the spec: {step.target.message}"
            if len(step.label.parameters) == len(self.actions[action].parameters):
                binding = tuple(value for _, value in step.label.parameters)
                found.setdefault(binding, []).append(step)
        return found


@dataclass
class InterpretedSearch(LogMatchSearch):
    """A search that knows of no symmetry, and of no events that commute."""

    steps: InterpretedActions

    def symmetry(self) -> NodeSymmetry:
        """The symmetry in which all nodes keep their names."""
        return NodeSymmetry(replace(self.steps.ir, sorts=()), self.steps.universe)

    def may_be_first(self, event: LogEvent, cut: Cut) -> bool:
        """False, since nothing is known of what the event touches."""
        return False

    def bindings(self, state: State, candidate: CandidateAction) -> Iterator[tuple[Value, ...]]:
        """The parameters that the log allows and for which the action is enabled."""
        return filter(candidate.admits, self.steps.by_binding(state, candidate.action.name))

    def other_steps(self, state: State, candidate: CandidateAction) -> Sequence[Label]:
        """See `LogStepper`."""
        enabled = self.steps.by_binding(state, candidate.action.name).values()
        return [steps[0].label for steps in enabled]

    def targets(
        self, event: LogEvent, state: State, candidate: CandidateAction, binding: tuple[Value, ...]
    ) -> Iterator[State]:
        """The targets of one step that match the event."""
        self.effort += 1
        for step in self.steps.taken(state, candidate.action.name, binding):
            target = step.target
            if isinstance(target, Trap) or not event.admits(target):
                continue
            is_match = self._adds_again(event, state, step.label, target)
            if is_match and self.claims.allow_step(state, target):
                yield target

    def _adds_again(self, event: LogEvent, state: State, label: Label, target: State) -> bool:
        """False if the step, taken without the elements that were logged as added, lacks them."""
        for told, pattern in event.untyped_additions:
            item = pattern.item_for(told.value(target))
            if needs_hidden_adds(item, told.value(target)):
                self.unverified.add(event.name)
            fewer = without_added(item, told.value(state))
            if fewer == told.value(state):
                continue
            semantics = self.steps.observable
            before = semantics.assigned(state, {told.variable: fewer})
            ends = [] if before is None else [x.target for x in semantics.outcomes(before, label)]
            targets = [end for end in ends if not isinstance(end, Trap)]
            if not targets:
                self.unverified.add(event.name)
            elif not any(map(told.admits, targets)):
                return False
        return True
