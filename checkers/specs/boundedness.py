"""Tells the parts of a state that grow for ever from those that the spec has bounded already.

A breadth-first search sees both grow. A part counts as bounded if a guard or the constraint
compares it with a fixed number that it has not passed, or if long runs that try to make it grow
get no further.
"""

from __future__ import annotations

import ast
import contextlib
import inspect
import math
import random
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from types import SimpleNamespace

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.cpython.machine import SpecMachine
from quorate.language.cpython.semantics import CPythonSemantics
from quorate.language.declare.members import DeclarationError, DeclarationErrors
from quorate.language.declare.strings import syntax_of
from quorate.language.instance import Instance
from quorate.language.machine import Machine
from quorate.language.reference import ReferenceSemantics
from quorate.language.values.core import State
from quorate.language.values.labels import Trap, Trapped
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline, LimitReached

from ..growing_parts import GrowingPart
from .growth import sizes_of

_STEPS = 25  # of one run
_COMPARED = 3  # random successors, of which a run takes the one with the largest part
_PATIENCE = 8  # runs in a row in which a bounded part gets no larger
_ENDLESS = 70  # increases of a part that grows for ever: more than there can be nodes
_MOST_RUNS = 160


def plain_engine_of(instance: Instance) -> SpecMachine | None:
    """The plain engine for an instance, if it has one."""
    semantics = instance.reference()
    if isinstance(semantics, ReferenceSemantics | CPythonSemantics):
        return semantics.machine
    return None


def unbounded(
    parts: Sequence[GrowingPart], machine: Machine | None, deadline: Deadline
) -> tuple[GrowingPart, ...]:
    """The parts that are not seen to be bounded, or to stall, before the deadline."""
    if not isinstance(machine, SpecMachine) or not parts:
        return tuple(parts)
    ceilings = list(_ceilings(machine))
    records = [_Record(part, _is_guarded(part, ceilings)) for part in parts]
    # The search reports what goes wrong in a step, if it ever gets there.
    errors = UsageError, SpecErrors, DeclarationError, DeclarationErrors, Trapped, LimitReached
    with contextlib.suppress(*errors), machine.entered(), machine.until(deadline):
        _GrowingRuns(machine, records, deadline).take()
    return tuple(record.part for record in records if not (record.is_bounded or record.has_stalled))


@dataclass
class _Record:
    """The greatest size of a part in the runs so far, and the state that had it first."""

    part: GrowingPart
    is_guarded: bool
    size: float = 0
    state: State | None = None
    increases: int = 0
    idle_runs: int = 0

    @property
    def is_bounded(self) -> bool:
        # Runs that fall short of the search itself go on, for as long as there is time.
        return self.is_guarded or (self.idle_runs >= _PATIENCE and self.size >= self.part.largest)

    @property
    def has_stalled(self) -> bool:
        """True if the runs have met the part, and several have got no further than the search."""
        return self.idle_runs > _PATIENCE // 2 and 0 < self.size <= self.part.largest

    @property
    def is_open(self) -> bool:
        return not self.is_bounded and self.increases < _ENDLESS


class _GrowingRuns:
    """Random runs that go on from the state in which a part is largest."""

    def __init__(self, machine: SpecMachine, records: list[_Record], deadline: Deadline) -> None:
        self._semantics = CPythonSemantics(machine)
        self._names = machine.program.names
        self._records = records
        self._parts = [record.part for record in records]
        self._deadline = deadline
        self._chance = random.Random(0)

    def take(self) -> None:
        """Take runs for each part in turn, until all are decided. Raises LimitReached."""
        initial = self._semantics.initial_states()
        starts = [state for state in initial if not isinstance(state, Trap)]
        for number in range(_MOST_RUNS):
            undecided = [record for record in self._records if record.is_open]
            if not undecided or not starts:
                return
            record = undecided[number % len(undecided)]
            record.idle_runs += 1
            if record.state is None or record.idle_runs > _PATIENCE // 2:  # It may be a dead end.
                self._run(record.part, self._chance.choice(starts), 2 * _STEPS)
            else:
                self._run(record.part, record.state, _STEPS)

    def _run(self, part: GrowingPart, state: State, steps: int) -> None:
        for _ in range(steps):
            self._deadline.check()
            ends = (step.target for step in self._semantics.successors(state))
            following = [end for end in ends if not isinstance(end, Trap) and end != state]
            self._chance.shuffle(following)
            few = following[:_COMPARED]
            few.sort(key=lambda end: sizes_of([part], [self._named(end)]), reverse=True)
            chosen = next(filter(self._enter, few + following[_COMPARED:]), None)
            if chosen is None:
                return
            state = chosen

    def _named(self, state: State) -> dict[str, object]:
        return dict(zip(self._names, state, strict=True))

    def _enter(self, state: State) -> bool:
        """Note the sizes in a state, if a run may go there.

        A guarded part stays as small as in the search, so that those which follow it stop too,
        however high its bound is.
        """
        sizes = sizes_of(self._parts, [self._named(state)])
        pairs = list(zip(self._records, sizes, strict=True))
        if any(record.is_guarded and size > record.part.largest for record, size in pairs):
            return False
        if not self._semantics.allowed(state):
            return False
        for record, size in pairs:
            if size > record.size:
                record.size = size
                record.state = state
                record.increases += 1
                record.idle_runs = 0
        return True


def _is_guarded(part: GrowingPart, ceilings: Iterable[tuple[str, float]]) -> bool:
    """True if a part has a ceiling that the search has not passed by more than one step."""
    return any(name == part.name and part.largest <= number + 1 for name, number in ceilings)


def _ceilings(machine: SpecMachine) -> Iterator[tuple[str, float]]:
    """Each variable or field that a guard or the constraint keeps below a number, and that."""
    program = machine.program
    for guard in _guards(program.spec, machine.rules.constraints):
        for comparison in ast.walk(guard):
            for smaller, larger in _inequalities(comparison):
                if _is_fixed(larger, program.parameters):
                    number = _number(larger, program.spec, program.parameters)
                    yield from ((name, number) for name in _measured(smaller, guard))


def _number(fixed: ast.expr, spec: type, parameters: Mapping[str, object]) -> float:
    """The value of a fixed expression; infinity if it is not known."""
    scope: dict[str, object] = {}
    members: dict[str, object] = {}
    for owner in reversed(spec.__mro__):
        scope |= getattr(inspect.getmodule(owner), "__dict__", {})
        members |= vars(owner)
    scope["self"] = SimpleNamespace(**{**members, **parameters})
    try:
        return float(eval(ast.unparse(fixed), scope))
    except Exception:  # noqa: BLE001 - it may name a local, or be no number
        return math.inf


def _guards(spec: type, constraints: Collection[str]) -> Iterator[ast.AST]:
    for node in syntax_of(spec):
        match node:
            case ast.Call(ast.Name("within" | "require"), [condition, *_]):
                yield condition
            case ast.FunctionDef(name) if name in constraints:
                yield node


def _inequalities(node: ast.AST) -> Iterator[tuple[ast.expr, ast.expr]]:
    """The smaller and the larger side of each inequality in a comparison."""
    if isinstance(node, ast.Compare):
        lefts = [node.left, *node.comparators]
        for left, operator, right in zip(lefts, node.ops, node.comparators, strict=False):
            if isinstance(operator, ast.Lt | ast.LtE):
                yield left, right
            elif isinstance(operator, ast.Gt | ast.GtE):
                yield right, left


def _is_fixed(value: ast.expr, parameters: Collection[str]) -> bool:
    """True for a number made of literals, constants and parameters."""
    match value:
        case ast.Name(name):
            return name.isupper()
        case ast.Attribute(attr=name):
            return name in parameters or name.isupper()
        case ast.BinOp(left, _, right):
            return _is_fixed(left, parameters) and _is_fixed(right, parameters)
        case ast.Call(ast.Name("len"), [collection]):
            return _is_fixed(collection, parameters)
    return isinstance(value, ast.Constant)


def _measured(value: ast.expr, guard: ast.AST) -> Iterator[str]:
    """The `GrowingPart.name` of each part that cannot grow unless a value in a guard does."""
    match value:
        case ast.Attribute(attr=name):
            yield name
        case ast.Subscript(whole) | ast.Call(ast.Attribute(whole, "get" | "values")):
            yield from _measured(whole, guard)
        case ast.Call(ast.Name("len"), [collection]):
            yield from (f"len({name})" for name in _measured(collection, guard))
        case ast.Call(ast.Name("max" | "sum" | "abs"), [inner]) | ast.GeneratorExp(inner):
            yield from _measured(inner, guard)
        case ast.BinOp(left, ast.Add(), right):
            yield from _measured(left, guard)
            yield from _measured(right, guard)
        case ast.Name(name):
            for loop in ast.walk(guard):
                if isinstance(loop, ast.comprehension) and ast.unparse(loop.target) == name:
                    yield from _measured(loop.iter, loop.iter)
