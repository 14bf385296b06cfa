"""Takes the steps of many states at once: by the explorer's code, or by CPython.

A state is a row of words. Steps are told apart only as far as the rates need it.
"""

from __future__ import annotations

import ctypes
import itertools
from collections import defaultdict
from collections.abc import Collection, Hashable, Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Generic, NamedTuple, TypeVar

import numpy as np

from quorate.language.instance import Instance
from quorate.language.ir.nodes import Action, Require, SpecIR
from quorate.language.ir.walk import has_choice, rewritten, with_sorts
from quorate.language.outline import semantics_of
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Trap, Trapped
from quorate.support.limits import Limit, LimitReached

from ...errors import AsymmetricSpec, FailingSpec, InternalDisagreement, SpecProblem
from ..explorer.bfs.expansion import Rows, StateExpander, states_found_by
from ..explorer.bfs.search import SearchEnd
from ..explorer.compiled import CompiledCheck
from ..explorer.queries.graph import no_next_state
from ..explorer.queries.labelled import LabelledStepper
from ..explorer.queries.visited import plain_search
from .quantities import MessageCopies
from .rates import RateTables
from .solving.elimination import Flags, Ints

K = TypeVar("K", bound=Hashable)
_OF_TWO = ctypes.CFUNCTYPE(ctypes.c_int64, ctypes.c_int64, ctypes.c_int64)


class AsymmetricStep(Exception):
    """A step has been seen to depend on the order of nodes."""


class FirstSeenNumbering(Generic[K]):
    """Numbers things in the order in which they first come."""

    def __init__(self) -> None:
        self.items: list[K] = []
        self._numbers: dict[K, int] = {}

    def __call__(self, item: K) -> int:
        number = self._numbers.setdefault(item, len(self.items))
        if number == len(self.items):
            self.items.append(item)
        return number


class RowNumbering:
    """Numbers rows of words in the order in which they first come."""

    def __init__(self) -> None:
        self._numbers: defaultdict[object, int] = defaultdict(itertools.count().__next__)

    def __len__(self) -> int:
        return len(self._numbers)

    def __call__(self, rows: Rows) -> tuple[Ints, Rows]:
        """The number of each row, and the rows that are new."""
        known = len(self)
        keys = np.ascontiguousarray(rows).view(f"V{8 * rows.shape[1]}").ravel().tolist()
        numbers = np.fromiter(map(self._numbers.__getitem__, keys), np.int32, len(keys))
        new = np.empty((len(self) - known, rows.shape[1]), np.uint64)
        unknown = numbers >= known
        new[numbers[unknown] - known] = rows[unknown]
        return numbers, new


class StepDescription(NamedTuple):
    """A step, which may be `cut` by a bound of the model or fail with a `trap`."""

    label: Label
    cut: bool = False
    trap: Trap | None = None


class SuccessorBatch(NamedTuple):
    """Edges: the position of the state, the number of the step, its copies, and the next state.

    The choices of one binding of an action's parameters are next to each other.
    """

    source: Ints
    step: Ints
    copies: Ints
    rows: Rows


class BatchStepper:
    """Takes steps one by one, through the instance's semantics. `steps` numbers those seen."""

    symmetric = False

    def __init__(self, instance: Instance, rates: RateTables, methods: Sequence[str]) -> None:
        self.instance = instance
        self.methods = tuple(methods)
        self.steps = FirstSeenNumbering[StepDescription]()
        self._semantics = semantics_of(instance.ir, instance.universe)
        self._states = FirstSeenNumbering[State]()
        self._starts = self._semantics.initial_states()
        first = next((one for one in self._starts if not isinstance(one, Trap)), ())
        self.copies = MessageCopies(instance, first)
        conditional = [one for one in rates.rules if one.conditions]
        self._detailed = self.copies.actions | {
            action.name
            for action in instance.ir.actions
            if has_choice(action.body)
            or any(one.covers(action.name, action.kind) for one in conditional)
        }

    def state(self, row: Rows) -> State:
        """The state of a row."""
        return self._states.items[int(row[0])]

    def _rows(self, states: Sequence[State]) -> Rows:
        return np.array([self._states(one) for one in states], np.uint64).reshape(-1, 1)

    def canonical(self, rows: Rows) -> Rows:
        """The states that stand for these under symmetry."""
        return rows

    def initial(self) -> Rows:
        """The initial states, each once. Raises SpecProblem."""
        states: list[State] = []
        for one in self._starts:
            if isinstance(one, Trap):
                raise no_next_state(self.instance, one)
            states.append(one)
        if not states:
            raise SpecProblem(f"{self.instance.name} has no initial state")
        return self._rows(list(dict.fromkeys(states)))

    def every_state(self, most: int, seconds: float | None) -> Rows | None:
        """All states, if there is a quicker way to them than step by step. Raises LimitReached."""
        return None

    def judged(self, rows: Rows) -> tuple[Flags, Flags]:
        """For each state, True inside the constraint; and the value of each method."""
        semantics = self._semantics
        states = list(map(self.state, rows))
        try:
            inside = [semantics.allowed(one) for one in states]
            truth = [[semantics.holds(name, one) for name in self.methods] for one in states]
        except Trapped as trapped:
            where = f"a measured method or a constraint of {self.instance.name}"
            message = f"{where} has no value: {trapped.trap.message}"
            raise FailingSpec(message, trapped.trap.place) from None
        return np.array(inside, bool), np.array(truth, bool).reshape(len(rows), len(self.methods))

    def __call__(self, rows: Rows) -> SuccessorBatch:
        """All steps out of some states."""
        found = [
            (position, self.steps(step), target)
            for position, row in enumerate(rows)
            for step, target in self._steps_of(self.state(row))
        ]
        source, step = (np.array([one[at] for one in found], np.int32) for at in (0, 1))
        targets = self._rows([one[2] for one in found]).reshape(len(found), rows.shape[1])
        return SuccessorBatch(source, step, np.ones(len(found), np.int32), targets)

    def _steps_of(self, state: State) -> Iterator[tuple[StepDescription, State]]:
        found = [
            (StepDescription(one.label, trap=one.target), state)
            if isinstance(one.target, Trap)
            else (StepDescription(one.label), one.target)
            for one in self._semantics.successors(state)
        ]
        if cut := self._semantics.cut_choices(state):
            found += [(StepDescription(label, cut=True), state) for label in cut]
            binding = FirstSeenNumbering[Label]()
            found.sort(key=lambda one: binding(replace(one[0].label, choices=())))
        for step, target in found:
            label = step.label
            if not label.choices and label.action not in self._detailed:
                label = Label(label.action, label.kind)
            yield step._replace(label=label), target


class NativeBatchStepper(BatchStepper):
    """Takes steps in the explorer's machine code, and leaves rare cases to the evaluator."""

    def __init__(
        self, instance: Instance, rates: RateTables, methods: Sequence[str], symmetry: bool
    ) -> None:
        named = _named_sorts(instance, rates)
        instance = instance.edited(lambda ir: _prepared(ir, rates, methods, named))
        super().__init__(instance, rates, methods)
        try:
            self._compiled = CompiledCheck.of(instance, methods, symmetry)
        except AsymmetricSpec:
            self._compiled = CompiledCheck.of(instance, methods, False)
        self.symmetric = self._compiled.symmetric
        self._native = native = self._compiled.native
        self._actions = native.spec.actions
        self._noted = np.array([one.name in self._detailed for one in self._actions], bool)
        self._labelled = None
        if self._detailed:
            self._labelled = LabelledStepper.of(replace(instance, ir=native.spec), self._detailed)
        self._stepping = self._labelled.native if self._labelled else native
        self._notes = RowNumbering()
        self._noted_steps = list[int]()

    def state(self, row: Rows) -> State:
        """See `BatchStepper`."""
        return self._native.unpack(row.tolist())

    def _rows(self, states: Sequence[State]) -> Rows:
        packed = [self._native.pack(one) for one in states]
        return np.array(packed, np.uint64).reshape(-1, self._native.words)

    def _each(self, function: str, rows: Rows, others: Iterable[int]) -> list[int]:
        rows = np.ascontiguousarray(rows)
        return list(map(_OF_TWO(self._native.addresses[function]), _addresses(rows), others))

    def canonical(self, rows: Rows) -> Rows:
        """See `BatchStepper`."""
        if not self.symmetric:
            return rows
        found = np.zeros(rows.shape, np.uint64)
        self._each("canonical", rows, _addresses(found))
        return found

    def every_state(self, most: int, seconds: float | None) -> Rows | None:
        """See `BatchStepper`."""
        with plain_search(self._compiled, most, seconds) as (search, reason):
            if reason in (SearchEnd.MAX_STATES, SearchEnd.MEMORY, SearchEnd.ENDLESS):
                raise LimitReached("the graph is too large to store", Limit.STATES)
            return states_found_by(search) if reason is SearchEnd.COMPLETE else None

    def judged(self, rows: Rows) -> tuple[Flags, Flags]:
        """See `BatchStepper`."""
        trap = ctypes.c_int64(0)
        native = self._native
        on_trap = itertools.repeat(ctypes.addressof(trap))
        inside = np.ones(len(rows), bool)
        if "constraint" in native.addresses:
            inside = np.array(self._each("constraint", rows, on_trap), bool)
        masks = np.array(self._each("predicates", rows, on_trap), np.int64)
        if trap.value:
            super().judged(rows)
            raise self._unexplained()
        bits = np.array([native.predicate_names.index(one) for one in self.methods], np.int64)
        return inside, (masks[:, None] >> bits & 1).astype(bool)

    def _unexplained(self) -> Exception:
        """The error for a trap that the evaluator does not have: it watches the order of nodes."""
        if self._compiled.reduction and self._compiled.reduction.watched:
            return AsymmetricStep()
        return InternalDisagreement("compiled code fails where the evaluator does not")

    def __call__(self, rows: Rows) -> SuccessorBatch:
        """See `BatchStepper`."""
        if not self._actions or (self._detailed and self._labelled is None):
            return super().__call__(rows)
        expand = StateExpander(self._stepping)
        targets, counts = expand(rows)
        if expand.trapped:
            return self._trapped(rows)
        found = self._steps(targets, counts)
        slow = np.zeros(len(rows), bool)
        for name, cuts in zip(self._stepping.bounds, expand.cuts.T, strict=False):
            action = next((one for one in self._actions if one.name == name), None)
            if name in self._detailed:  # compiled code does not say which binding was cut
                slow |= cuts > 0
            elif action is not None and len(source := np.flatnonzero(cuts)):
                step = self.steps(StepDescription(Label(name, action.kind), cut=True))
                steps = np.full(len(source), step)
                found = _joined(found, SuccessorBatch(source, steps, cuts[source], rows[source]))
        if slow.any():
            again = super().__call__(rows[slow])
            kept = ~slow[found.source]
            again = again._replace(source=np.flatnonzero(slow)[again.source])
            found = _joined(SuccessorBatch._make(one[kept] for one in found), again)
        return found

    def _trapped(self, rows: Rows) -> SuccessorBatch:
        if len(rows) > 1:
            half = len(rows) // 2
            first = self(rows[:half])
            second = self(rows[half:])
            return _joined(first, second._replace(source=second.source + half))
        found = super().__call__(rows)
        if not any(self.steps.items[one].trap for one in found.step):
            raise self._unexplained()
        return found

    def _steps(self, targets: Rows, counts: Ints) -> SuccessorBatch:
        """Number the steps. Equal ones in a row, as of a parameter that only counts, become one."""
        ends = np.cumsum(counts.ravel())
        begins = np.ones(len(targets) + 1, bool)
        begins[1:-1] = (targets[1:] != targets[:-1]).any(axis=1)
        begins[ends] = True
        first = np.flatnonzero(begins)
        source, action = np.divmod(np.searchsorted(ends, first[:-1], "right"), counts.shape[1])
        targets = targets[first[:-1]]
        words = self._native.words
        plain = [self.steps(StepDescription(Label(one.name, one.kind))) for one in self._actions]
        step = np.array(plain, np.int32)[action]
        noted = self._noted[action]
        if self._labelled and noted.any():
            notes = np.column_stack([action[noted].astype(np.uint64), targets[noted, words:]])
            numbers, new = self._notes(notes)
            for number, *note in new.tolist():
                label = self._labelled.label(number, [0] * words + note)
                self._noted_steps.append(self.steps(StepDescription(label)))
            step[noted] = np.array(self._noted_steps)[numbers]
        return SuccessorBatch(source, step, np.diff(first), targets[:, :words])


def _addresses(rows: Rows) -> range:
    size = 8 * rows.shape[1]
    return range(rows.ctypes.data, rows.ctypes.data + size * len(rows), size)


def _joined(first: SuccessorBatch, second: SuccessorBatch) -> SuccessorBatch:
    return SuccessorBatch._make(np.concatenate(both) for both in zip(first, second, strict=True))


def _named_sorts(instance: Instance, rates: RateTables) -> set[str]:
    """The sorts of which the rates name a node: such nodes are not interchangeable."""
    named = {word for rule in rates.rules for _, word in rule.conditions}
    named |= {word for rule in rates.choices for table in rule.tables for word in table}
    nodes = instance.universe.nodes.items()
    return {sort for sort, members in nodes if any(one.name.lower() in named for one in members)}


def _prepared(
    ir: SpecIR, rates: RateTables, methods: Sequence[str], named: Collection[str]
) -> SpecIR:
    """The actions that can happen, each with one counter for its bounds, and the methods."""

    def counted(action: Action) -> Action:
        return rewritten(
            action, Require, lambda one: replace(one, beyond=action.name) if one.beyond else one
        )

    ir = replace(
        ir,
        actions=tuple(counted(one) for one in ir.actions if not rates.is_off(one)),
        properties=tuple(one for one in ir.properties if one.name in methods),
        refinements=(),
        fairness=(),
    )
    return with_sorts(ir, lambda one: replace(one, ordered=True) if one.name in named else one)


def stepper_of(
    instance: Instance, rates: RateTables, methods: Sequence[str], *, symmetry: bool
) -> BatchStepper:
    """The quickest stepper for an instance. `methods` name properties of it."""
    if instance.compiled:
        return NativeBatchStepper(instance, rates, methods, symmetry)
    return BatchStepper(instance, rates, methods)
