"""Holds the steps of a compiled spec against those of its class under CPython, in one state."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from quorate.language.base.kinds import Kind
from quorate.language.cpython.machine import SpecMachine
from quorate.language.cpython.snapshots import FrozenObject, Snapshot
from quorate.language.machine import MachineStep, PrunedStep
from quorate.language.reference import same_failure
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Trap
from quorate.traces.formatting import step_text

from .compiled import MemoizedEvaluator, Numbers
from .sampling import CrossCheckUnavailable, SemanticsMismatch, StatePair, difference_between

_START = Label("start", Kind.INTERNAL)


class StepCrossChecker:
    """One spec, compiled and under CPython. Raises SemanticsMismatch, CrossCheckUnavailable."""

    def __init__(self, machine: SpecMachine, compiled: MemoizedEvaluator) -> None:
        self.machine = machine
        self.compiled = compiled
        own = list(machine.program.variables)
        if missing := [name for name in compiled.names if name not in own]:
            raise CrossCheckUnavailable(f"the class does not declare {missing[0]}")
        self._places = [own.index(name) for name in compiled.names]
        self._numbers: list[dict[FrozenObject, int]] = [{} for _ in self._places]
        self._actions = {one.name for one in compiled.ir.actions}
        self.ended = False
        """True once both sides have met the same failure."""

    def values(self, snapshot: Snapshot) -> State:
        """The values that a snapshot gives the variables of the compiled spec."""
        value = self.machine.objects.value
        return tuple([value(snapshot[at], snapshot, at) for at in self._places])

    def _numbered(self, snapshot: Snapshot) -> tuple[int | None, ...]:
        pairs = zip(self._numbers, self._places, strict=True)
        found = [known.get(snapshot[at]) for known, at in pairs]
        for place, at in enumerate(self._places if None in found else ()):
            if found[place] is None:
                value = self.machine.objects.value(snapshot[at], snapshot, at)
                found[place] = number = self.compiled.number(place, value)
                if number is not None and not snapshot[at].linked:
                    self._numbers[place][snapshot[at]] = number
        return tuple(found)

    def starts(self) -> list[StatePair]:
        """The initial states."""
        own = [MachineStep(_START, one) for one in self.machine.initial_states()]
        theirs = [
            one if isinstance(one, Trap) else self.compiled.numbered(one)
            for one in self.compiled.ask(lambda one: one.initial_states())
        ]
        return self._matched(own, theirs, None, _START, self.machine.initial_states)

    def successors(self, visit: StatePair, only: str = "") -> list[StatePair]:
        """The states after each step, or `only` after those of one action."""
        found = []
        machine = self.machine
        for name in [only] if only else machine.rules.actions:
            cuts: list[PrunedStep] = []
            steps = machine.steps(visit.snapshot, [machine.rules.actions[name]], cuts)
            is_compiled = name in self._actions
            theirs, cut = (
                self.compiled.successors(name, visit.state) if is_compiled else ([], False)
            )
            groups: dict[Any, tuple[Label, list[MachineStep], list[Numbers | Trap]]] = {}
            for step in steps:
                groups.setdefault(step.label.parameters, (step.label, [], []))[1].append(step)
            for label, end in theirs:
                groups.setdefault(label.parameters, (label, [], []))[2].append(end)
            for label, own, ends in groups.values():
                again = partial(machine.labelled, visit.snapshot, label)
                # The compiler may know more arguments, such as strings that the class builds.
                found += self._matched(own or again(), ends, visit, label, again)
            if cut != bool(cuts) and not self.ended:
                side = "when compiled" if cut else "under CPython"
                raise SemanticsMismatch(f"{name} ends at a `within` only {side}")
        return found

    def _matched(
        self,
        own: list[MachineStep],
        theirs: Sequence[Numbers | Trap],
        before: StatePair | None,
        label: Label,
        again: Callable[[], object],
    ) -> list[StatePair]:
        """Pair the ends of one step on both sides."""
        traps = [one.target for one in own if isinstance(one.target, Trap)]
        others = [one for one in theirs if isinstance(one, Trap)]
        if not (traps or others):
            found: Any = [
                StatePair(one.target, self._numbered(one.target), before, before and one.label)  # type: ignore[arg-type]
                for one in own
            ]
            if {one.state for one in found} == set(theirs):
                return found  # type: ignore[no-any-return]
        elif same_failure(self.machine, traps, others, again):
            self.ended = True
            return []
        where = f"after {step_text(replace(label, choices=()))}" if before else "at the start"
        if traps or others:
            side, trap = ("under CPython", traps[0]) if traps else ("when compiled", others[0])
            how = "in another way" if traps and others else "only"
            raise SemanticsMismatch(f"{where}, the step fails {how} {side} ({trap.message})")
        ours = [self.values(one.snapshot) for one in found]
        compiled = [self.compiled.state(one) for one in theirs]  # type: ignore[arg-type]
        told = difference_between(self.compiled.names, ours, compiled, "CPython")
        raise SemanticsMismatch(f"{where}, {told}")


class AbstractCrossChecker:
    """The two sides of an abstract spec, compared in every state that has mapped values.

    Several states under CPython can have the same values, and share different objects.
    """

    def __init__(self, comparer: StepCrossChecker) -> None:
        self.comparer = comparer
        self._mapped: set[Numbers] = set()
        self._met: set[Snapshot] = set()
        self._waiting: dict[Numbers, list[StatePair]] = {}

    def compare(self, image: State) -> None:
        """Take up the values that a mapping has given. Raises SemanticsMismatch."""
        state = self.comparer.compiled.numbered(image)
        if state in self._mapped:
            return
        comparer = self.comparer
        with comparer.machine.entered():
            todo = self._waiting.pop(state, []) if self._mapped else self._new(comparer.starts())
            self._mapped.add(state)
            while todo:
                visit = todo.pop()
                if visit.state in self._mapped:
                    todo += self._new(self.comparer.successors(visit))
                else:
                    self._waiting.setdefault(visit.state, []).append(visit)

    def _new(self, visits: list[StatePair]) -> list[StatePair]:
        found = {one.snapshot: one for one in visits if one.snapshot not in self._met}
        self._met.update(found)
        return list(found.values())
