"""Counterexamples: runs of packed states, as the reference confirms them.

Under symmetry a run of representatives is followed from a real initial state, by the first
transition each time whose target the next representative stands for.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from itertools import takewhile
from operator import eq, itemgetter

from quorate.language.evaluation.evaluator import IREvaluator
from quorate.language.ir.nodes import Property
from quorate.language.progress import assumed_fairness, obligations_met
from quorate.language.values.core import State
from quorate.language.values.labels import Trap
from quorate.traces.trace import Trace

from ...result import MAY_LIE_BEYOND, Violation
from ..confirmation import Matches, ReferenceRun, TraceConfirmer
from .bfs.search import initial_states
from .compiled import CompiledCheck
from .threads.workers import Words

_REACH = 2000  # states that the reference looks at to confirm that something is out of reach


class TraceBuilder:
    """Makes traces of one compiled check."""

    def __init__(self, compiled: CompiledCheck, engine: str) -> None:
        self._compiled = compiled
        self._confirmed = TraceConfirmer(
            compiled.instance, engine, compiled.properties, compiled.refinements
        )
        self._followed: list[tuple[tuple[Words, ...], ReferenceRun]] = []

    def state(self, path: Sequence[Words], item: Property, *, holds: bool) -> Trace:
        """A run to a state in which a predicate fails, or holds."""
        return self._confirmed.state(self._follow(path), item, holds=holds)

    def step(self, path: Sequence[Words], after: Words, item: Property, *, holds: bool) -> Trace:
        """A run on whose last step, from the end of `path`, a predicate fails, or holds."""

        def wanted(before: State, target: State) -> bool:
            return self._confirmed.holds(item.name, before, target) is holds

        return self._last_step(path, after, wanted, item.name, item.kind.value)

    def refinement(self, path: Sequence[Words], after: Words, name: str) -> Trace:
        """A run whose last step, from the end of `path`, is no step of the abstract spec."""
        reference = self._confirmed.reference
        abstract = self._abstract(name)

        def broken(before: State, target: State) -> bool:
            first = reference.abstract(name, before)
            second = reference.abstract(name, target)
            if first == second:
                return False
            return all(step.target != second for step in abstract.successors(first))

        return self._confirmed.shown(self._last_step(path, after, broken, name, "refinement"))

    def start(self, state: Words, name: str) -> Trace:
        """An initial state that is no initial state of the abstract spec."""
        confirmed = self._confirmed
        run = self._follow([state])
        if confirmed.reference.abstract(name, run.last) in self._abstract(name).initial_states():
            raise confirmed.disagreement(f"{name} is violated at the start", run.last)
        return confirmed.shown(confirmed.trace(run, name, "refinement"))

    def deadlock(self, path: Sequence[Words]) -> Trace:
        """A run to a state without a step."""
        confirmed = self._confirmed
        return confirmed.shown(confirmed.trace(self._follow(path), "deadlock", "deadlock"))

    def out_of_reach(self, path: Sequence[Words], item: Property) -> Trace:
        """A run to a state from which the actions of a property cannot bring it about."""
        confirmed = self._confirmed
        run = self._follow(path)
        if not confirmed.reference.demands(item.name, run.last):
            raise confirmed.disagreement(f"{item.name} has to stay in reach", run.last)
        seen = {run.last}
        todo = [run.last]
        cut = False
        while todo and len(seen) < _REACH:
            state = todo.pop()
            cut = cut or any(one.action in item.by for one in confirmed.evaluator.cut(state))
            if confirmed.holds(item.name, state):
                raise confirmed.disagreement(f"{item.name} is out of reach", run.last)
            for step in confirmed.steps(state):
                if step.label.action not in item.by or isinstance(step.target, Trap):
                    continue
                if step.target not in seen:
                    seen.add(step.target)
                    todo.append(step.target)
        trace = confirmed.trace(run, item.name, item.kind.value)
        if not cut:
            return trace
        return replace(trace, meta=replace(trace.meta, note=MAY_LIE_BEYOND, may_lie_beyond=True))

    def lasso(self, states: Sequence[Words], loop: int | None, item: Property) -> Violation:
        """A lasso of real states, not representatives, that refutes a claim of progress.

        A temporal formula may need no loop.
        """
        # A translation may have millions of initial states, and its machine confirms the start.
        knows_start = self._compiled.instance.is_translation
        unpacked = [self._compiled.unpack(words) for words in states]
        run = self._confirmed.run(unpacked, knows_start=knows_start)
        fairness = assumed_fairness(self._compiled.instance.ir, item)
        labels = list(run.labels)
        for at in () if loop is None else range(loop, len(labels)):
            # Of several names for one step, show the one that best fits the assumptions.
            steps = self._confirmed.evaluator.successors(run.states[at])
            names = [labels[at], *(one.label for one in steps if one.target == run.states[at + 1])]
            labels[at] = min(
                names, key=lambda one: (one.kind.is_fault, not obligations_met(fairness, one))
            )
        run = ReferenceRun(run.states, tuple(labels))
        return self._confirmed.lasso(run, loop, item, knows_start=knows_start)

    def of_views(self, states: Sequence[Words], loop: int | None, item: Property) -> Trace | None:
        """The run through some real states, of which the last has the view of `states[loop]`."""
        if not states:
            return None
        run = self._confirmed.run(list(map(self._compiled.unpack, states)), knows_start=True)
        return replace(self._confirmed.trace(run, item.name, item.kind.value), loop=loop)

    def trap(self, path: Sequence[Words]) -> Trace:
        """A run to a state out of which a step has no next state."""
        return self._confirmed.trap(self._follow(path))[0]

    def property_trap(self, path: Sequence[Words]) -> tuple[Trace, Trap]:
        """A run to a state, or a step, in which a property has no value, and why.

        For a step, `path` ends in the state before it; else in the state itself.
        """
        return self._confirmed.property_trap(self._follow(path))

    def _last_step(
        self,
        path: Sequence[Words],
        after: Words,
        shows: Callable[[State, State], bool],
        name: str,
        kind: str,
    ) -> Trace:
        confirmed = self._confirmed
        run = self._follow(path)
        is_wanted = self._stands_for(after)
        for step in confirmed.reference.successors(run.last):
            if isinstance(step.target, Trap) or not is_wanted(step.target):
                continue
            if shows(run.last, step.target):
                return confirmed.trace(run.then(step.label, step.target), name, kind)
        raise confirmed.disagreement(f"a step decides {name}", run.last)

    def _follow(self, path: Sequence[Words]) -> ReferenceRun:
        """The run of the reference that a run of packed states stands for.

        Shortest runs often begin alike, and steps that were confirmed are not taken again.
        """
        shared = ((_shared_length(path, other), run) for other, run in self._followed)
        length, known = max(shared, key=itemgetter(0), default=(0, ReferenceRun(())))
        wanted = [self._stands_for(words) for words in path[length:]]
        if length:
            begun = ReferenceRun(known.states[:length], known.labels[: length - 1])
            run = self._confirmed.extended(begun, wanted)
        elif self._compiled.instance.is_translation:  # It may have millions of initial states.
            run = self._confirmed.extended(ReferenceRun((self._start_for(path[0]),)), wanted[1:])
        else:
            run = self._confirmed.follow(wanted)
        self._followed.append((tuple(path), run))
        return run

    def _start_for(self, words: Words) -> State:
        """An initial state of compiled code that has the same representative."""
        compiled = self._compiled
        starts, _ = initial_states(compiled.native.addresses["initial"], compiled.native.words)
        wanted = compiled.canonical(words)
        return compiled.unpack(next(own for own in starts if compiled.canonical(own) == wanted))

    def _stands_for(self, words: Words) -> Matches:
        compiled = self._compiled
        wanted = compiled.canonical(words)  # initial states are given as they are
        return lambda state: compiled.has_room_for(state) and compiled.form(state) == wanted

    def _abstract(self, name: str) -> IREvaluator:
        item = next(r for r in self._compiled.refinements if r.name == name)
        return IREvaluator(item.abstract, self._confirmed.instance.universe)


def _shared_length(path: Sequence[Words], other: Sequence[Words]) -> int:
    """The number of states with which both paths begin."""
    return sum(takewhile(bool, map(eq, path, other)))
