"""Matches another tool's trace to a spec: states by their types, steps by their effects.

Any step of the spec between two consecutive states matches; the file's action name breaks ties. If
none matches, the error describes the nearest step and the difference.

The file must give every variable of the spec, so an `ALIAS` of TLC must not hide one. A variable
that a class lacks is ignored, and names need not match exactly: `tmState` is read as `tm_state`.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import cached_property
from itertools import islice, pairwise

from quorate.language.evaluation.evaluator import IREvaluator
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Action, Property, PropertyKind
from quorate.language.ir.types import Type
from quorate.language.outline import SpecOutline, inspector_of, judges_start, semantics_of
from quorate.language.spellings.ambiguities import Ambiguities
from quorate.language.values.core import State, Value
from quorate.language.values.labels import Label, Transition, Trap, Trapped
from quorate.language.values.tla import TlaValues
from quorate.support.omissions import Omission

from ..claims.disabled import false_guards
from ..claims.lassos import refuting
from ..formatting import readable, show, step_text
from ..itf.values import Json
from ..plain_values import ForeignValue, is_literal, stands_for
from ..trace import Trace, TraceError, TraceMeta
from .reading import ForeignTrace, ImportedStep
from .values import ForeignValueReader, qualified

_WITNESSES = (PropertyKind.SOMETIMES, PropertyKind.SOMETIMES_STEP)
_MOST_BINDINGS = 200
"""The number of argument combinations examined to explain a disabled action."""


def match_trace(foreign: ForeignTrace, instance: Instance, meta: TraceMeta) -> Trace:
    """Convert a foreign trace to a run of the instance, with `meta` as its origin.

    Stuttering, which TLA+ allows anywhere, is dropped unless the spec has such a step. Raises
    TraceError if a state or step does not belong to the spec.
    """
    return match_with_doubts(foreign, instance, meta)[0]


def match_with_doubts(
    foreign: ForeignTrace, instance: Instance, meta: TraceMeta
) -> tuple[Trace, list[Omission]]:
    """The trace of `match_trace`, and a doubt for each value in it that has two readings."""
    matcher = (_UntypedMatcher if instance.universe.of_tla else _TraceMatcher)(foreign, instance)
    try:
        return matcher.trace(meta), matcher.ambiguities.omissions()
    except TraceError as error:
        if not matcher.ambiguities.notes:
            raise
        raise TraceError("\n  ".join([str(error), *matcher.ambiguities.notes.values()])) from None


class _TraceMatcher:
    def __init__(self, foreign: ForeignTrace, instance: Instance) -> None:
        self.foreign = foreign
        self.instance = instance
        self.names = tuple(variable.name for variable in instance.ir.variables)
        self.semantics = instance.reference()

    @cached_property
    def reader(self) -> ForeignValueReader:
        """The decoder of typed values."""
        return ForeignValueReader(self.instance.ir, self.instance.universe)

    @cached_property
    def ambiguities(self) -> Ambiguities:
        """The guesses about the trace's values."""
        return self.reader.ambiguities

    def trace(self, meta: TraceMeta) -> Trace:
        """The whole trace."""
        found = self._states()
        self._require_initial(found[0])
        states = [found[0]]
        labels = []
        places = [0]
        for index, (before, after) in enumerate(pairwise(found), start=1):
            label = self._label(before, after, index)
            if label is not None:
                states.append(after)
                labels.append(label)
            places.append(len(states) - 1)
        loop = None if self.foreign.loop is None else places[self.foreign.loop]
        about = _claimed(states, self.instance, meta)
        trace = Trace(self.names, tuple(states), tuple(labels), about, loop)
        trace.validate()
        if not trace.is_lasso:  # Apalache's flag may be set on the way to a broken invariant
            return replace(trace, loop=None)
        ir = self.instance.ir
        universe = self.instance.universe
        return refuting(trace, self.semantics, ir, universe) or trace

    def _states(self) -> list[State]:
        self.reader.order_nodes(self.foreign.states)
        return [self._state(index) for index in range(len(self.foreign.states))]

    def _is_value(self, item: Json, kind: Type, value: Value) -> bool:
        return bool(self.reader.value(item, kind, "") == value)

    def _state(self, index: int) -> State:
        where = f"{self.foreign.path}: state {index}"
        given = self.foreign.states[index]
        values = []
        for variable in self.instance.ir.variables:
            name = self.reader.variable(variable.name, given)
            if name is None:
                there = ", ".join(given)
                raise TraceError(f"{where}: no value for {variable.name} (there are: {there})")
            values.append(
                self.reader.value(given[name], variable.type, f"{where}, {variable.name}")
            )
        return tuple(values)

    # --- Steps ---

    def _label(self, before: State, after: State, index: int) -> Label | None:
        """The label of a step; None where nothing happens. Raises TraceError."""
        arrival = self.foreign.arrivals[index]
        steps = self.semantics.successors(before)
        fitting = [step.label for step in steps if step.target == after]
        if fitting:
            return max(fitting, key=lambda label: self._likeness(label, arrival))
        if before == after:
            return None
        told = "\n  ".join(self._reasons(before, after, steps, arrival))
        raise TraceError(
            f"{self.foreign.path}: no step of {self.instance.name} leads from state {index - 1} to "
            f"state {index}\n  {told}"
        )

    def _likeness(self, label: Label, arrival: ImportedStep) -> int:
        """Score a label against the step recorded in the file."""
        if not qualified(label.action, [arrival.action]):
            return 0
        kinds = {one.name: one.type for one in self._action(label.action).parameters}
        count = 1
        for name, value in label.parameters:
            try:
                item = arrival.given[qualified(name, arrival.given) or name]
                count += self._is_value(item, kinds[name], value)
            except (KeyError, TraceError):
                continue
        return count

    def _action(self, name: str) -> Action:
        return next(one for one in self.instance.ir.actions if one.name == name)

    def _reasons(
        self, before: State, after: State, steps: Sequence[Transition], arrival: ImportedStep
    ) -> list[str]:
        """Explain a missing step by the named action's guards, or by the nearest step."""
        named = [step for step in steps if qualified(step.label.action, [arrival.action])]
        reasons = [] if named else self._false_guards(before, arrival)
        possible = [step for step in named or steps if not isinstance(step.target, Trap)]
        if not possible:
            return reasons or ["no step is possible in that state"]
        nearest = min(possible, key=lambda step: len(self._differences(step.target, after)))
        return [
            *reasons,
            f"nearest is {step_text(nearest.label)}, after which",
            *(f"  {line}" for line in self._differences(nearest.target, after)),
        ]

    def _differences(self, ours: State | Trap, theirs: State) -> list[str]:
        assert not isinstance(ours, Trap)
        rows = zip(self.names, readable(ours), readable(theirs), strict=True)
        return [f"{name} is {show(a)}, not {show(b)}" for name, a, b in rows if a != b]

    def _false_guards(self, state: State, arrival: ImportedStep) -> list[str]:
        """List an action's false guards, for the arguments that have the fewest."""
        ir = self.instance.ir
        universe = self.instance.universe
        action = next((a for a in ir.actions if qualified(a.name, [arrival.action])), None)
        if action is None:
            return []
        found = []
        for label in islice(self._candidates(action, state), _MOST_BINDINGS):
            guards = false_guards(action, label, state, ir, universe)
            found.append((-self._likeness(label, arrival), len(guards), label, guards))
        if not found:
            return [f"{action.name} has no arguments with which it could be taken"]
        *_, label, guards = min(found, key=lambda one: one[:2])
        return [f"{step_text(label)} is not enabled", *(f"  {guard}" for guard in guards)]

    def _candidates(self, action: Action, state: State) -> Iterator[Label]:
        ir = self.instance.ir
        if inspector := inspector_of(ir):
            yield from inspector.candidates(action.name, state)
            return
        names = [parameter.name for parameter in action.parameters]
        for binding in IREvaluator(ir, self.instance.universe).bindings(action.name, state):
            yield Label(action.name, action.kind, tuple(zip(names, binding, strict=True)))

    # --- Ends ---

    def _require_initial(self, state: State) -> None:
        starts = [one for one in self.semantics.initial_states() if not isinstance(one, Trap)]
        if state not in starts:
            told = [""]
            if starts:
                nearest = min(starts, key=lambda start: len(self._differences(start, state)))
                told += self._differences(nearest, state)
            lines = "\n  ".join(told)
            raise TraceError(
                f"{self.foreign.path}: its first state is not an initial state of "
                f"{self.instance.name}, in which{lines}"
            )


class _UntypedMatcher(_TraceMatcher):
    """Recognises each state among those that the spec can be in by then."""

    def __init__(self, foreign: ForeignTrace, instance: Instance) -> None:
        super().__init__(foreign, instance)
        self.semantics = semantics_of(instance.ir, instance.universe, bounded=False)
        added = instance.ir.added_variables if isinstance(instance.ir, SpecOutline) else ()
        self.declared = tuple(name for name in self.names if name not in added)
        """The variables that another tool knows. Those that Quorate adds come after them."""
        self.ambiguities = Ambiguities(TraceError)

    def _is_value(self, item: Json, kind: Type, value: Value) -> bool:
        return stands_for(item, value)

    def _states(self) -> list[State]:
        """The states up to the first that the spec does not have."""
        found: list[State] = []
        ends = list(self.semantics.initial_states())
        for index, given in enumerate(self.foreign.states):
            where = f"{self.foreign.path}: state {index}"
            if missing := [name for name in self.declared if name not in given]:
                raise TraceError(
                    f"{where}: no value for {missing[0]} (there are: {', '.join(given)})"
                )
            items = [given[name] for name in self.declared]
            options = [end for end in ends if not isinstance(end, Trap)]
            fitting = [end for end in dict.fromkeys(options) if all(map(stands_for, items, end))]
            if not fitting:
                return [*found, TlaValues(self._guessed(items, options))]
            state = fitting[0] if len(fitting) == 1 else self._chosen(items, fitting, where)
            found.append(state)
            ends = [*(step.target for step in self.semantics.successors(state)), state]
        return found

    def _chosen(self, items: list[Json], fitting: list[State], where: str) -> State:
        """The first of several states that the items may be, unless another is more literal."""
        literal = [state for state in fitting if all(map(is_literal, items, state))]
        taken, *rivals = literal or fitting
        for rival in rivals[:1]:
            for name, item, ours, other in zip(self.declared, items, taken, rival, strict=False):
                if ours != other:
                    reading = f"as {show(ours)}, but may be {show(other)}"
                    self.ambiguities.note(item, reading, f"{where}, {name}")
        return taken

    def _guessed(self, items: list[Json], options: list[State]) -> Iterator[Value]:
        """The values of a state for an error message. Those that are not recognised stay text."""
        for at, item in enumerate(items):
            known = (state[at] for state in options if stands_for(item, state[at]))
            yield next(known, ForeignValue(item, json.dumps))
        if options:
            yield from options[0][len(items) :]


def broken_earlier(trace: Trace, instance: Instance) -> dict[str, int]:
    """The properties that a trace breaks before its end, each with the first such state."""
    broken = ((one, at) for one, at in _shown(trace.states, instance) if one.kind not in _WITNESSES)
    return {item.name: index for item, index in broken if index < len(trace) - 1}


def _claimed(states: Sequence[State], instance: Instance, meta: TraceMeta) -> TraceMeta:
    """The claim of a trace: a property that first breaks at its end, else a witness found there."""
    for item, index in _shown(states, instance):
        if index == len(states) - 1:
            return replace(meta, property=item.name, property_kind=item.kind.value)
    return meta


def _shown(states: Sequence[State], instance: Instance) -> Iterator[tuple[Property, int]]:
    """Properties that are broken, then witnesses that are found, with the first such state."""
    semantics = instance.reference()
    for item in sorted(instance.ir.properties, key=lambda one: one.kind in _WITNESSES):
        if item.kind is PropertyKind.ALWAYS_POSSIBLE or item.kind.of_runs:
            continue
        back = int(item.kind.of_steps)
        for index in range(0 if judges_start(item) else back, len(states)):
            try:
                holds = semantics.holds(item.name, *states[max(index - back, 0) : index + 1])
            except Trapped:
                continue
            if holds is (item.kind in _WITNESSES):
                yield item, index
                break
