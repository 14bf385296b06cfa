"""Steps a spec one action at a time: in compiled code if there is some, else by its semantics."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Sequence
from dataclasses import replace
from functools import cache, lru_cache
from operator import ne
from typing import Any, NamedTuple, Protocol

from quorate.checkers.errors import InternalDisagreement
from quorate.checkers.specs.stateful.code import CompiledCodeTrapped
from quorate.checkers.specs.stateful.instrumentation import with_condition_branches
from quorate.checkers.specs.stateful.stepper import CompiledStepper
from quorate.language.evaluation.evaluator import IREvaluator
from quorate.language.instance import Instance
from quorate.language.ir.bounds import bounds_of
from quorate.language.ir.nodes import Property, PropertyKind
from quorate.language.outline import semantics_of
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Trap, Trapped
from quorate.traces.spec_run import SpecRun


class SpecFailed(Exception):
    """The spec has run into a trap, or violates the property with this name."""

    def __init__(self, cause: Trap | str) -> None:
        super().__init__(cause.message if isinstance(cause, Trap) else f"{cause} is violated")
        self.cause = cause


class Move(NamedTuple):
    """A step out of a state. `arguments` tell it from the action's other steps, in any state."""

    action: int
    arguments: Hashable
    target: Any


class Stepper(Protocol):
    """The steps of an instance. Its methods raise SpecFailed and OutOfCapacity."""

    actions: list[str]
    bounded: set[int]
    """The actions that are known to have a `within`."""
    words: int
    """The size of a state, by which the cost of a step grows. 0 if it is not packed."""
    tried: int
    """The bindings that the evaluator has tried for `moves` so far. Most may have had no step."""

    def starts(self) -> Sequence[Any]:
        """The initial states."""

    def moves(self, state: Any, action: int) -> list[Move]:
        """The steps of an action, also those that change nothing. None leave the constraint."""

    def changes(self, state: Any, move: Move) -> bool:
        """True if a step leads to another state."""

    def effect(self, state: Any, move: Move) -> tuple[Hashable, int]:
        """The variables that a step changes and, if they are known, the branches that it takes."""

    def arrive(self, state: Any, move: Move) -> Any:
        """Judge a step, and return the state after it."""

    def values(self, state: Any) -> State:
        """The values of the variables."""

    def label(self, state: Any, move: Move) -> Label:
        """The label of a step."""


class InterpretedStepper:
    """A `Stepper` on the evaluator or on CPython, which judges `claims`."""

    def __init__(self, instance: Instance, claims: Sequence[Property] = ()) -> None:
        self.semantics = semantics_of(instance.ir, instance.universe)
        self.actions = [action.name for action in instance.ir.actions]
        self.bounded: set[int] = set()
        self.words = self.tried = 0
        self._claims = claims

    def starts(self) -> list[State]:
        """See `Stepper`."""
        found = list(dict.fromkeys(map(_untrapped, self.semantics.initial_states())))
        for state in found:
            self._require(PropertyKind.ALWAYS, state)
        return found

    def moves(self, state: State, action: int) -> list[Move]:
        """See `Stepper`."""
        if not self._is_true(self.semantics.allowed, state):
            return []
        steps, is_cut = self.semantics.steps_of(self.actions[action], state)
        if is_cut:
            self.bounded.add(action)
        if isinstance(self.semantics, IREvaluator):
            self.tried = self.semantics.tried
        return [Move(action, step.label, step.target) for step in steps]

    def moves_as(self, state: State, label: Label) -> list[Move]:
        """The steps with a label. The other steps of its action are not computed."""
        if not self._is_true(self.semantics.allowed, state):
            return []
        action = self.actions.index(label.action)
        steps = self.semantics.taken(state, label)
        return [Move(action, label, step.target) for step in steps if step.label == label]

    def retraced(self, run: SpecRun) -> SpecRun:
        """A run with this instance's own states. Raises StopIteration if the spec lacks it."""
        states = [next(start for start in self.starts() if start == run.states[0])]
        for label, after in zip(run.labels, run.states[1:], strict=True):
            moves = self.moves_as(states[-1], label)
            states.append(next(move.target for move in moves if move.target == after))
        return SpecRun(tuple(states), run.labels)

    def changes(self, state: State, move: Move) -> bool:
        """See `Stepper`."""
        return bool(move.target != state)

    def effect(self, state: State, move: Move) -> tuple[Hashable, int]:
        """See `Stepper`."""
        return tuple(map(ne, state, _untrapped(move.target))), 0

    def arrive(self, state: State, move: Move) -> State:
        """See `Stepper`."""
        after = _untrapped(move.target)
        self._require(PropertyKind.STEP, state, after)
        self._require(PropertyKind.ALWAYS, after)
        return after

    def _require(self, kind: PropertyKind, *states: State) -> None:
        for claim in self._claims:
            if claim.kind is kind and not self._is_true(self.semantics.holds, claim.name, *states):
                raise SpecFailed(claim.name)

    def _is_true(self, function: Callable[..., bool], *arguments: object) -> bool:
        try:
            return function(*arguments)
        except Trapped as trapped:
            raise SpecFailed(trapped.trap) from None

    def values(self, state: State) -> State:
        """See `Stepper`."""
        return state

    def label(self, state: State, move: Move) -> Label:
        """See `Stepper`."""
        assert isinstance(move.arguments, Label)
        return move.arguments


def _untrapped(end: State | Trap) -> State:
    if isinstance(end, Trap):
        raise SpecFailed(end)
    return end


class NativeStepper:
    """A `Stepper` on compiled code: 20 times faster than CPython, after a tenth of a second."""

    def __init__(self, instance: Instance, claims: tuple[Property, ...]) -> None:
        ir = replace(instance.ir, properties=claims, refinements=())
        self.bounded = {at for at, action in enumerate(ir.actions) if any(bounds_of(action.body))}
        self.code = code = CompiledStepper(instance, with_condition_branches(ir))
        self.words = max(code.masks, default=0).bit_length() // 64
        self.tried = 0
        given = code.given(-1)  # These bits lie above the state's, and small numbers hash faster.
        self._shift = max((given & -given).bit_length() - 1, 0)
        self._given = given >> self._shift
        self._exact = InterpretedStepper(instance, claims)
        self.actions = self._exact.actions
        self._chooses = cache(code.chooses)
        self._label = cache(lambda action, given: code.label(action, given << self._shift))
        self._value = lru_cache(1 << 14)(code.value)

    def starts(self) -> list[int]:
        """See `Stepper`."""
        self._exact.starts()
        return self.code.initial

    def moves(self, state: int, action: int) -> list[Move]:
        """See `Stepper`."""
        code = self.code
        try:
            targets = code.expand(state, action) if code.allowed(state) else ()
        except CompiledCodeTrapped:
            values = self.values(state)
            for move in self._exact.moves(values, action):
                _untrapped(move.target)
            raise InternalDisagreement(
                "compiled code has a trap that the evaluator lacks"
            ) from None
        return [self.move(action, target) for target in targets]

    def move(self, action: int, target: int) -> Move:
        """The step to a successor with its notes."""
        return Move(action, target >> self._shift & self._given, target)

    def changes(self, state: int, move: Move) -> bool:
        """See `Stepper`."""
        return self.code.plain(move.target) != state

    def effect(self, state: int, move: Move) -> tuple[Hashable, int]:
        """See `Stepper`."""
        code = self.code
        changed = state ^ move.target
        return tuple([not changed & mask for mask in code.masks]), code.branches(move.target)

    def arrive(self, state: int, move: Move) -> int:
        """See `Stepper`."""
        code = self.code
        after = code.plain(move.target)
        try:
            if not code.on_step(state, after) and not code.in_state(after):
                return after
        except CompiledCodeTrapped:
            pass
        self._exact.arrive(self.values(state), move._replace(target=self.values(after)))
        raise InternalDisagreement("compiled code has a violation that the evaluator lacks")

    def values(self, state: int) -> State:
        """See `Stepper`."""
        return tuple([self._value(at, state & mask) for at, mask in enumerate(self.code.masks)])

    def label(self, state: int, move: Move) -> Label:
        """See `Stepper`."""
        label = self._label(move.action, move.arguments)
        if not self._chooses(move.action):
            return label
        after = self.values(move.target)
        for step in self._exact.semantics.taken(self.values(state), label):
            if step.target == after:
                return step.label
        raise InternalDisagreement("compiled code has a step that the evaluator lacks")
