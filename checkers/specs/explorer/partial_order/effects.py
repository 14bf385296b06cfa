"""The guard, traps and writes of each transition: an action with values for its keys."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import product

from quorate.language.ir.nodes import Action, SpecIR
from quorate.language.ir.types import MapType, OptionType, RecordType, SetType, Type, cardinality
from quorate.language.values.core import Value

from ..lowering.marks import keys_of
from .collections import FEW, MOST_ELEMENTS
from .execution import SymbolicExecutor
from .formulas import FALSE, NOTHING, TRUE, Formula, FormulaSimplifier, ReadSet
from .places import INNER, PRESENT, AccessPath, PathStep, Route, Step, follow
from .terms import (
    EMPTY,
    NO,
    ConstantTerm,
    OpaqueTerm,
    QueueTerm,
    RecordTerm,
    Shape,
    Term,
    UpdateTerm,
    fixed,
    type_at,
)


@dataclass(frozen=True)
class StateWrite:
    """A place gets a value. The writes of one step are to disjoint places."""

    place: AccessPath
    value: Shape

    @property
    def shift(self) -> QueueTerm | None:
        """The value, if the write only takes from the head of a queue and adds to its tail."""
        value = self.value
        return value if isinstance(value, QueueTerm) and value.base == self.place else None


@dataclass(frozen=True)
class TransitionEffects:
    """Steps of one action. For each value of their choices:

    1. There is a step if `guard` is true, unless one of `traps` is. `enabled` adds the constraint.
    2. If `enabled` is true, `safe` says that there is no trap.
    3. The step does the `writes` whose conditions are true. `basis` decides which, and what values.
    """

    guard: Formula
    enabled: Formula
    safe: Formula
    traps: tuple[Formula, ...]
    writes: tuple[tuple[Formula, StateWrite], ...]
    basis: ReadSet


def transitions(
    run: SymbolicExecutor, spec: SpecIR, initial: Sequence[Mapping[str, Value]], constraint: Formula
) -> list[TransitionEffects]:
    """All transitions, in the order of their marks.

    Most messages of a type are never sent. A transition that waits for one counts as disabled,
    and is analysed once another transition is seen to put it in.
    """
    written: set[Route] = set()

    def absent(place: AccessPath) -> bool:
        route = place.route
        if route[-1][0] not in (PathStep.MEMBER, PathStep.COPIES):
            return False
        if any(route[: length + 1] in written for length in range(len(route))):
            return False
        run.spend(len(initial))
        return not any(follow(state, route, run.universe) for state in initial)

    run.absent = absent
    cases = [(action, given) for action in spec.actions for given in _arguments(run, action)]
    found: dict[int, TransitionEffects] = {}
    waiting: dict[int, AccessPath | None] = dict.fromkeys(range(len(cases)))
    while due := [n for n, place in waiting.items() if not (place and absent(place))]:
        for number in due:
            action, arguments = cases[number]
            run.begin(dict(arguments), constraint)
            run.run(action.body)
            found[number] = _finished(run)
            writes = (write for _, write in found[number].writes)
            written.update(w.place.route for w in writes if w.value not in (NO, EMPTY))
            waiting[number] = run.awaited
            if run.awaited is None:
                del waiting[number]
    return list(found.values())


def _arguments(run: SymbolicExecutor, action: Action) -> Iterator[dict[str, Term]]:
    keys = keys_of(action)
    for values in product(*(run.domain(key.type) for key in keys)):
        known = {(k.parameter, k.field): fixed(v) for k, v in zip(keys, values, strict=True)}
        arguments: dict[str, Term] = {}
        for one in action.parameters:
            term: Term = {AccessPath(((PathStep.CHOICE, (action.name, one.name)),), one.type): TRUE}
            if isinstance(one.type, RecordType):
                steps = _steps(run, one.type) or ()
                parts = {s: known.get((one.name, s[1])) or run.part(term, s) for s in steps}
                term = {RecordTerm(one.type, parts): TRUE}
            arguments[one.name] = known.get((one.name, ""), term)
        yield arguments


def _finished(run: SymbolicExecutor) -> TransitionEffects:
    enabled = run.tightened(run.all(run.guards))
    safe = run.all(run.safe)
    changes = _WriteSetFinder(run, run.both(enabled, safe))
    places = run.places.items() if enabled is not FALSE else ()
    basis = run.depending((TRUE, changes.of(p, run.variables[name], TRUE)) for name, p in places)
    guard = run.all(run.guards[1:])
    return TransitionEffects(guard, enabled, safe, tuple(run.traps), tuple(changes.writes), basis)


def _steps(run: SymbolicExecutor, kind: Type) -> list[Step] | None:
    """The parts that together make up any value of a type, if they are few."""
    match kind:
        case RecordType(_, fields):
            return [(PathStep.FIELD, name) for name, _ in fields]
        case MapType(key) if cardinality(key) <= MOST_ELEMENTS:
            return [(PathStep.KEY, one) for one in run.domain(key)]
        case SetType(element) if cardinality(element) <= FEW:
            return [(PathStep.MEMBER, one) for one in run.domain(element)]
    return None


class _WriteSetFinder:
    """Finds the smallest places in which the state after a step differs from that before."""

    def __init__(self, run: SymbolicExecutor, taken: Formula) -> None:
        self._run = run
        self._given = FormulaSimplifier(run, taken)
        self.writes: list[tuple[Formula, StateWrite]] = []

    def of(self, place: AccessPath, term: Term, outer: Formula) -> ReadSet:
        """Note the writes that give a place a value, and return their basis."""
        run = self._run
        if place.is_cell or isinstance(place.type, OptionType):
            term = run.each(term, lambda shape: self._opened(place, shape))
        cases = []
        for shape, whole in term.items():
            condition = self._given(whole)
            if (here := run.both(outer, condition)) is not FALSE:
                cases.append((condition, self._shape(place, shape, here)))
        return run.depending(cases)

    def _opened(self, place: AccessPath, shape: Shape) -> Term:
        """A copy of another cell as constants, so that its values can be followed."""
        copied = isinstance(shape, AccessPath) and shape.is_cell
        if copied and shape not in (place, place.at(INNER, place.type)):
            return self._run.listed({shape: TRUE})
        return {shape: TRUE}

    def _shape(self, place: AccessPath, shape: Shape, here: Formula) -> ReadSet:
        run = self._run
        kind = place.type
        if shape == place:
            return NOTHING
        if isinstance(kind, OptionType):
            if isinstance(shape, ConstantTerm) or run.part_of(shape, PRESENT) != fixed(True):
                return self._whole(place, shape, here)
            there = self._given(run.truth(run.part_of(place, PRESENT)))
            inside = self.of(place.at(INNER, kind.inner), {shape: TRUE}, run.both(here, there))
            anew = self._whole(place, shape, run.both(here, run.no(there)))
            return run.depending(((there, inside), (run.no(there), anew)))
        edited = isinstance(shape, UpdateTerm) and shape.base == place
        steps = list(shape.parts) if isinstance(shape, UpdateTerm) and edited else _steps(run, kind)
        if steps is None or isinstance(shape, OpaqueTerm):
            return self._whole(place, shape, here)
        bases = []
        for step in steps:
            inner = type_at(kind, step)
            assert inner is not None
            bases.append(self.of(place.at(step, inner), run.part({shape: TRUE}, step), here))
        return run.depending((TRUE, basis) for basis in bases)

    def _whole(self, place: AccessPath, shape: Shape, here: Formula) -> ReadSet:
        write = StateWrite(place, shape)
        if here is not FALSE:
            self.writes.append((here, write))
        return self._run.basis(*write.shift.items if write.shift else ({shape: TRUE},))
