"""Steps and checks a compiled spec, one state at a time.

Successors carry notes about the step that produced them (`instrumentation.py`). These are cleared
when a run moves to a state, so equal states are equal integers.
"""

from __future__ import annotations

import struct
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property

from quorate.language.base.diagnostics import Code, Diagnostic, SpecErrors
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Property, PropertyKind, SpecIR
from quorate.language.ir.walk import has_choice
from quorate.language.values.core import State, Value
from quorate.language.values.labels import Label
from quorate.language.values.universe import Universe

from ..explorer.jit.native import compile_quickly
from ..explorer.states.codec import StateCodec
from ..explorer.states.layout import FieldPosition, LayoutError
from .code import CompiledSpecCaller
from .instrumentation import BranchArm, noted
from .projection import projection

WITNESSES = (PropertyKind.SOMETIMES, PropertyKind.SOMETIMES_STEP)
BOUNDS = "bounds"


@dataclass(frozen=True)
class PropertyHit:
    """A violated property or refinement, a reached witness, or a trap (`bounds`).

    For a trap, `of_step` means that an action trapped in the run's last state. Otherwise a
    property, the constraint or a mapping did, in that state or on a step from it.
    """

    name: str
    kind: str
    of_step: bool = False


Observed = tuple[tuple[PropertyHit, bool], ...]
"""Violated properties (False) and reached witnesses (True)."""


class _PropertyBitDecoder(dict[int, Observed]):
    """Decodes the bits that compiled properties return. Few patterns occur, so they are cached."""

    def __init__(self, properties: Sequence[Property]) -> None:
        self.properties = properties

    def __missing__(self, bits: int) -> Observed:
        # A reached state witness is a 1. A violation and a reached step witness are a 0.
        self[bits] = found = tuple(
            (PropertyHit(item.name, item.kind.value), item.kind in WITNESSES)
            for number, item in enumerate(self.properties)
            if bits >> number & 1 == (item.kind is PropertyKind.SOMETIMES)
            and item.kind is not PropertyKind.ALWAYS_POSSIBLE
        )
        return found


class CompiledStepper:
    """Steps and judges states of an instance; `ir` has the properties to be judged, and no others.

    Not for threads. Raises SpecErrors for a spec too large to compile.
    """

    def __init__(self, instance: Instance, ir: SpecIR) -> None:
        self.ir = ir
        self.noted = noted(ir)
        marked = replace(self.noted.ir, refinements=(*ir.refinements, projection(ir)))
        subsets = tuple((action.name,) for action in ir.actions)
        try:
            native = compile_quickly(marked, universe=instance.universe, subsets=subsets)
            abstract = [compile_quickly(one.abstract, abstract=True) for one in marked.refinements]
        except LayoutError as error:
            advice = "give it tighter bounds: between(...), at_most(...)"
            raise SpecErrors([Diagnostic(Code.SIZE, str(error), error.span, advice)]) from None
        self.native = native
        self.abstract_specs = abstract[:-1]
        """The code of the specs that this one refines."""
        self._code = CompiledSpecCaller(native)
        self._refined = [CompiledSpecCaller(one) for one in abstract]
        self._names = [f"expand_by_{number}" for number in range(len(subsets))]
        named = {item.name: item for item in ir.properties}
        self._states = _PropertyBitDecoder([named[name] for name in native.predicate_names])
        self._steps = _PropertyBitDecoder([named[name] for name in native.step_names])
        self._own = self._codec([variable.name for variable in ir.variables], instance.universe)
        self._parameters = [
            self._codec(self.noted.parameters[action.name], instance.universe)
            for action in ir.actions
        ]
        self._plain, self._given, *self._branches = self._masks()
        self.masks = [bits_of(native.codec.layout.parts[one.name]) for one in ir.variables]
        """The bits of each variable of the spec."""
        self._taken = 0

    def _codec(self, names: Sequence[str], universe: Universe) -> StateCodec:
        """Reads some variables of a packed state."""
        variables = [self.noted.ir.variable(name) for name in names]
        return StateCodec(variables, self.native.codec.layout, universe)

    def _masks(self) -> list[int]:
        """Return the bit masks of the spec's variables, of step arguments, and of each branch."""
        parts = self.native.codec.layout.parts
        own = [variable.name for variable in self.ir.variables]
        given = list(self.noted.given)
        branches = [variable.name for variable in self.noted.ir.variables][len(own) + len(given) :]
        groups = [own, given, *([name] for name in branches)]
        return [sum(bits_of(parts[name]) for name in names) for names in groups]

    def unpack(self, state: int) -> State:
        """The values of the spec's variables in a packed state."""
        return self._own.unpack(self._words(state))

    def pack(self, state: State) -> int:
        """The inverse of `unpack`."""
        return sum(word << 64 * at for at, word in enumerate(self._own.pack(state)))

    def value(self, variable: int, state: int) -> Value:
        """The value of one variable in a packed state."""
        return self._own.value(self._words(state), self.ir.variables[variable].name)

    def label(self, action: int, noted_state: int) -> Label:
        """The action with the values of its parameters, as the step noted them; no choices."""
        chosen = self.ir.actions[action]
        values = self._parameters[action].unpack(self._words(noted_state))
        names = (parameter.name for parameter in chosen.parameters)
        return Label(chosen.name, chosen.kind, tuple(zip(names, values, strict=True)))

    def chooses(self, action: int) -> bool:
        """Return True if the action makes nondeterministic choices."""
        return has_choice(self.ir.actions[action].body)

    def _words(self, state: int) -> Sequence[int]:
        count = self.native.words
        return struct.unpack(f"<{count}Q", state.to_bytes(8 * count, "little"))

    # Steps

    @cached_property
    def initial(self) -> list[int]:
        """The initial states. Raises CompiledCodeTrapped where one cannot be made."""
        return [state & self._plain for state in self._code.initial()]

    def expand(self, state: int, action: int) -> list[int]:
        """The successors by an action, with notes: see `arrive`. Raises CompiledCodeTrapped."""
        return self._code.expand(state, self._names[action])

    def sample(self, state: int, random: Callable[[], float]) -> tuple[int, int] | None:
        """Draw a successor: its action, and the state with notes. Raises CompiledCodeTrapped."""
        return self._code.sample(state, random)

    def arrive(self, noted_state: int) -> int:
        """The state that a step leads to; the branches that it took count as taken."""
        self._taken |= noted_state
        return noted_state & self._plain

    def plain(self, noted_state: int) -> int:
        """The state that a step would lead to."""
        return noted_state & self._plain

    def moves(self, state: int, noted_state: int) -> bool:
        """Return True if the step changes the state."""
        return state != noted_state & self._plain

    def given(self, noted_state: int) -> int:
        """Pack a step's parameters and choices into a number that is independent of the state."""
        return noted_state & self._given

    def branches(self, noted_state: int) -> int:
        """Pack the branches that a step has taken into a number."""
        return noted_state & ~(self._plain | self._given)

    def branches_left(self) -> list[BranchArm]:
        """The branches that no step has taken."""
        pairs = zip(self.noted.branches, self._branches, strict=True)
        return [branch for branch, bit in pairs if not self._taken & bit]

    # Judgement

    def allowed(self, state: int) -> bool:
        """Return True if the state satisfies the constraint. Raises CompiledCodeTrapped."""
        return self.ir.constraint is None or bool(self._code.judged("constraint", state))

    def abstract(self, state: int, refinement: int = -1) -> int:
        """The state of an abstract spec; without a number, the abstract state (`projection.py`)."""
        number = refinement % len(self._refined)
        return self._code.abstract(f"abstract_{number}", state, self._refined[number].size)

    def in_state(self, state: int) -> Observed:
        """Evaluate the state properties. Raises CompiledCodeTrapped."""
        if not self._states.properties:
            return ()
        return self._states[self._code.judged("predicates", state)]

    def on_step(self, state: int, after: int) -> Observed:
        """Evaluate the step properties and refinements. Raises CompiledCodeTrapped."""
        found: Observed = ()
        if self._steps.properties:
            found = self._steps[self._code.judged("steps", state, after)]
        return (*found, *self._unrefined(state, after)) if self.ir.refinements else found

    def _unrefined(self, state: int, after: int) -> Iterator[tuple[PropertyHit, bool]]:
        for number, refinement in enumerate(self.ir.refinements):
            before = self.abstract(state, number)
            then = self.abstract(after, number)
            if before != then and then not in self._refined[number].expand(before):
                yield PropertyHit(refinement.name, "refinement"), False

    def at_start(self, state: int) -> Iterator[PropertyHit]:
        """The refinements whose abstract spec does not start as this initial state does."""
        for number, refinement in enumerate(self.ir.refinements):
            if self.abstract(state, number) not in self._refined[number].initial():
                yield PropertyHit(refinement.name, "refinement")


def bits_of(part: FieldPosition) -> int:
    """The bits of a variable, in a packed state."""
    layout = part.layout
    width = layout.width if layout.small else 64 * layout.words
    return ((1 << width) - 1) << 64 * part.word + part.shift
