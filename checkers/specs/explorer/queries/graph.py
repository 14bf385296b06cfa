"""The state graph of an instance: every reachable state, and every step out of it.

The search stores only states, so they are expanded again here. Compiled code yields successors in
the evaluator's order and counts them by action, which gives the action of each edge. Full labels
are computed on demand.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from functools import cached_property, lru_cache

import numpy as np

from quorate.checkers.errors import FailingSpec, SpecProblem
from quorate.language.instance import Instance
from quorate.language.ir.nodes import TrapKind
from quorate.language.retries import growing
from quorate.language.semantics import Semantics
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Trap, Trapped

from ..bfs.expansion import Numbers, Rows, StateExpander, states_found_by
from ..bfs.search import BreadthFirstSearch, HitKind, SearchEnd, initial_states
from ..compiled import CompiledCheck
from ..jit.native import NativeSpec
from .labelled import LabelledStepper
from .visited import plain_search

_PART = 1 << 12  # states that are expanded before their successors are looked up
_BLOCK = 16  # states that are expanded together for their labels: one alone costs half as much


@dataclass(frozen=True)
class StateGraph:
    """States and the steps between them, by number.

    1. States are numbered in the order of a breadth-first search. The last ones, from `expanded`
       on, have no edges: they are outside the constraint, or beyond the limit of the search.
    2. The edges out of state `s` are those from `first[s]` up to `first[s + 1]`, in the order in
       which the evaluator gives the steps. `target` and `action` have an entry for each edge;
       actions are numbered as in the spec.
    3. `reason` is why the search ended; unless that is COMPLETE, states are missing.
    """

    instance: Instance
    reason: SearchEnd
    initial: Numbers
    expanded: int
    first: Numbers
    target: Numbers
    action: Numbers
    _rows: Rows = field(repr=False)
    _expansion: _EdgeEnumerator = field(repr=False)

    def __getstate__(self) -> dict[str, object]:
        return {name: value for name, value in vars(self).items() if name != "_successors"}

    @property
    def states(self) -> int:
        """The number of states."""
        return len(self._rows)

    @property
    def edges(self) -> int:
        """The number of edges."""
        return len(self.target)

    @cached_property
    def source(self) -> Numbers:
        """The state that each edge leaves."""
        return np.repeat(np.arange(self.states), np.diff(self.first))

    def state(self, number: int) -> State:
        """The state of a number."""
        return self._expansion.compiled.unpack(self._rows[number].tolist())

    def targets(self, number: int) -> list[int]:
        """The targets of a state's outgoing edges, in order."""
        found: list[int] = self.target[self.first[number] : self.first[number + 1]].tolist()
        return found

    def labels(self, number: int) -> list[Label]:
        """The labels of the edges out of a state, in order."""
        start = self.first[number]
        end = self.first[number + 1]
        if start == end:
            return []
        labelled = self._expansion.labelled
        if labelled is None:
            steps = self._expansion.evaluator.successors(self.state(number))
            return [step.label for step in steps]
        base = self.first[block := number - number % _BLOCK]
        successors = self._successors(block)[start - base : end - base].tolist()
        return list(map(labelled.label, self.action[start:end].tolist(), successors))

    @cached_property
    def _successors(self) -> Callable[[int], Rows]:
        """The successors of the block of states that begins at a number."""
        expand = self._expansion.take
        rows = self._rows[: self.expanded]
        return lru_cache(_PART // _BLOCK)(lambda first: expand(rows[first : first + _BLOCK])[0])

    def noted(self, native: NativeSpec) -> Iterator[Rows]:
        """All steps once more, some at a time, as code takes them that notes something of each.

        Its variables are those of the spec, in the same words, and others in words behind them,
        which are zero before a step.
        """
        take = StateExpander(native)
        for start in range(0, self.expanded, _PART):
            yield take(self._rows[start : min(start + _PART, self.expanded)])[0]


@growing
def graph_of(
    instance: Instance, *, max_states: int | None = None, time_limit: float | None = None
) -> StateGraph:
    """The graph of the states inside the constraint, as far as the limits allow.

    Raises UsageError, SpecErrors, KeyboardInterrupt; SpecProblem where a step has no next state.
    """
    compiled = CompiledCheck.of(instance, (), False)
    with plain_search(compiled, max_states, time_limit, upgrades=True) as (search, reason):
        if reason is SearchEnd.FOUND:
            trap = compiled.native.traps[search.findings[0].number - 1]
            found = _evaluated_traps(compiled, search)
            raise no_next_state(instance, next((one for one in found if one == trap), trap))
        expand = _EdgeEnumerator(instance)
        expand.compiled = compiled
        return _expanded(instance, expand, states_found_by(search), reason)


def _evaluated_traps(compiled: CompiledCheck, search: BreadthFirstSearch) -> list[Trap]:
    """The traps where a search has stopped, with their places, which compiled code does not keep.

    Raises OutOfCapacity if a lack of provisional capacity is what stopped it.
    """
    ends: list[State | Trap] = []
    evaluator = compiled.instance.evaluator()
    hit = search.findings[0]
    try:
        if hit.kind is HitKind.INITIAL_TRAP:
            ends += evaluator.initial_states()
        elif evaluator.allowed(state := compiled.unpack(hit.before)):
            ends += (one.target for one in evaluator.successors(state))
    except Trapped as trapped:
        return [trapped.trap]
    return [one for one in ends if isinstance(one, Trap)]


def no_next_state(instance: Instance, trap: Trap) -> SpecProblem:
    """The error for a graph in which a step fails."""
    asserted = trap.kind is TrapKind.ASSERT
    what = "violates an assertion" if asserted else "has a step without a next state"
    advice = "`quorate check` shows the way there"
    return FailingSpec(f"{instance.name} {what}: {trap.message}; {advice}", trap.place)


def _expanded(
    instance: Instance, expand: _EdgeEnumerator, rows: Rows, reason: SearchEnd
) -> StateGraph:
    """The graph of the states that a search has found."""
    numbering = _StateNumbering(rows)
    none = np.zeros(0, np.int64)
    degrees = [none]
    actions = [none]
    targets = [none]
    for start in range(0, len(rows), _PART):
        part = rows[start : start + _PART]
        successors, counts = expand.take(part)
        targets.append(numbering.of(successors[:, : rows.shape[1]]))
        actions.append(np.repeat(np.tile(np.arange(counts.shape[1]), len(part)), counts.ravel()))
        degrees.append(counts.sum(axis=1))
    functions = expand.compiled.functions()
    starts, _ = initial_states(functions.initial, functions.words)
    initial = numbering.of(np.array(starts, np.uint64).reshape(-1, functions.words))
    every = numbering.rows()
    degrees.append(np.zeros(len(every) - len(rows), np.int64))
    return StateGraph(
        instance=instance,
        reason=reason,
        initial=np.unique(initial),
        expanded=len(rows),
        first=np.concatenate([[0], np.cumsum(np.concatenate(degrees))]),
        target=np.concatenate(targets),
        action=np.concatenate(actions),
        _rows=every,
        _expansion=expand,
    )


class _EdgeEnumerator:
    """Takes all steps out of states, and says which they are.

    Machine code cannot go to another process, so it is made when it is first used.
    """

    def __init__(self, instance: Instance) -> None:
        self._instance = instance

    @cached_property
    def compiled(self) -> CompiledCheck:
        return CompiledCheck.of(self._instance, (), False)

    @cached_property
    def labelled(self) -> LabelledStepper | None:
        return LabelledStepper.of(self._instance)

    @cached_property
    def evaluator(self) -> Semantics:
        return self._instance.evaluator()

    @cached_property
    def take(self) -> StateExpander:
        return StateExpander((self.labelled or self.compiled).native)

    def __reduce__(self) -> tuple[object, ...]:
        return _EdgeEnumerator, (self._instance,)


class _StateNumbering:
    """Numbers packed states: those of the search first, others as they come."""

    def __init__(self, rows: Rows) -> None:
        self._rows = rows
        self._seed = 0
        while True:  # until no two states have the same hash: at once, as good as always
            keys = self._hashed(rows)
            self._order = np.argsort(keys)
            self._keys = keys[self._order]
            if (self._keys[1:] != self._keys[:-1]).all():
                break
            self._seed += 1
        self._others: dict[bytes, int] = {}

    def of(self, rows: Rows) -> Numbers:
        """The number of each of the states."""
        if not len(self._rows):
            found = np.zeros(len(rows), np.int64)
            known = np.zeros(len(rows), bool)
        else:
            places = np.searchsorted(self._keys, self._hashed(rows))
            found = self._order[np.minimum(places, len(self._order) - 1)]
            known = (self._rows[found] == rows).all(axis=1)
        for index in np.flatnonzero(~known):
            key = rows[index].tobytes()
            found[index] = self._others.setdefault(key, len(self._rows) + len(self._others))
        return found

    def rows(self) -> Rows:
        """All states that have a number, in order."""
        others = np.frombuffer(b"".join(self._others), np.uint64)
        return np.concatenate([self._rows, others.reshape(-1, self._rows.shape[1])])

    def _hashed(self, rows: Rows) -> Rows:
        """A hash for each state; that of a state of one word is the word itself."""
        keys = rows[:, 0].copy()
        for word in range(1, rows.shape[1]):
            keys ^= (keys >> np.uint64(32)) + np.uint64(self._seed)
            keys *= np.uint64(0x9E3779B97F4A7C15)
            keys ^= keys >> np.uint64(29)
            keys += rows[:, word] * np.uint64(0xD6E8FEB86659FD93)
        return keys
