"""The twin of partial order reduction: sets picked in Python, and checked by brute force."""

from __future__ import annotations

import functools
import random
from dataclasses import replace
from itertools import product

from quorate.checkers.specs.explorer.lowering.marks import keys_of
from quorate.checkers.specs.explorer.partial_order.places import MISSING, follow
from quorate.checkers.specs.explorer.partial_order.rules import LOST, POSTPONED, rules_of
from quorate.checkers.specs.explorer.partial_order.search import PRESERVED
from quorate.language.evaluation.evaluator import IREvaluator
from quorate.language.ir.bounds import without_bounds
from quorate.language.ir.capacity import OutOfCapacity
from quorate.language.ir.nodes import PropertyKind
from quorate.language.values.domains import values_of
from quorate.language.values.labels import Trap, Trapped

CUT = "(cut)"
TRAP = "(trap)"
VALUELESS = "(valueless)"
DEADLOCK = "(deadlock)"


class Twin:
    """The state graph of an instance, by the evaluator. States are numbered as they are met."""

    def __init__(self, instance, deadlock=False):
        kept = tuple(item for item in instance.ir.properties if item.kind in PRESERVED)
        self.ir = replace(instance.ir, properties=kept, refinements=())
        self.universe = instance.universe
        self.deadlock = deadlock
        self.evaluator = IREvaluator(self.ir, self.universe)
        self.unbounded = IREvaluator(without_bounds(self.ir), self.universe)
        initial = [s for s in self.evaluator.initial_states() if not isinstance(s, Trap)]
        self.rules = rules_of(self.ir, self.universe, initial, deadlock)
        self.keys = {action.name: keys_of(action) for action in self.ir.actions}
        transitions = [
            (name, *values)
            for name, keys in self.keys.items()
            for values in product(*(values_of(key.type, self.universe) for key in keys))
        ]
        self.transitions = {one: number for number, one in enumerate(transitions)}
        self.states = []
        self.numbers = {}
        self.initial = set(map(self._number, initial))
        self.witnesses = frozenset(self.rules.witnesses)
        self.steps = functools.cache(self._steps)
        self.goals = functools.cache(self._goals)
        self.inputs = functools.cache(self._inputs)

    def _number(self, state):
        if self.numbers.setdefault(state, len(self.states)) == len(self.states):
            self.states.append(state)
        return self.numbers[state]

    def _transition(self, label):
        given = dict(label.parameters)
        keys = ((given[key.parameter], key.field) for key in self.keys[label.action])
        return self.transitions[label.action, *(getattr(v, f) if f else v for v, f in keys)]

    def _steps(self, state):
        """Pairs of transition and target; None if a step traps or needs more room."""
        try:
            found = self.evaluator.successors(self.states[state])
        except OutOfCapacity:
            return None
        if any(isinstance(step.target, Trap) for step in found):
            return None
        return {(self._transition(step.label), self._number(step.target)) for step in found}

    def _goals(self, state):
        values = self.states[state]
        try:
            met = {
                item.name
                for item in self.ir.properties
                if self.evaluator.holds(item.name, values) is (item.kind is PropertyKind.SOMETIMES)
            }
            if not self.evaluator.allowed(values):
                return met | {CUT}
        except (Trapped, OutOfCapacity):
            return {VALUELESS}
        if self.steps(state) is None:
            return met | {TRAP}
        stuck = self.deadlock and not self.steps(state) and not self.unbounded.successors(values)
        return met | {DEADLOCK} if stuck else met

    def _inputs(self, state):
        names = (variable.name for variable in self.ir.variables)
        variables = dict(zip(names, self.states[state], strict=True))
        enabled = {number for number, _ in self.steps(state)}
        gates = [pair[number in enabled] for number, pair in enumerate(self.rules.status)]
        for place, classes in self.rules.cells.items():
            if (value := follow(variables, place.route, self.universe)) is not MISSING:
                gates.append(classes[place.class_of(value)])
        return gates

    def _on(self, state, wanted, postponed):
        asked = [self.rules.witnesses[name] for name in wanted] + [POSTPONED + n for n in postponed]
        return self.rules.circuit.reached(self.inputs(state) + asked)

    def skipped(self, state, wanted):
        """The transitions that the search leaves out of a state."""
        postponed = set()
        for number in sorted({n for n, after in self.steps(state) if after != state}, reverse=True):
            if LOST not in self._on(state, wanted, postponed | {number}):
                postponed.add(number)
        return postponed

    def search(self, *, reduced, most=400):
        """The nearest states of each goal with their level, and the number of stored states.

        Like the explorer it ends with the first violation. None if there are over `most` states.
        """
        level = self.initial
        seen = set()
        found = {}
        depth = 0
        while level:
            seen |= level
            depth += 1
            if len(seen) > most or len(self.states) > 2 * most:
                return None
            for name in {name for state in level for name in self.goals(state)}:
                found.setdefault(name, (depth, {s for s in level if name in self.goals(s)}))
            if found.keys() - self.witnesses - {CUT}:
                break
            following = set()
            for state in (one for one in level if CUT not in self.goals(one)):
                left = self.skipped(state, self.witnesses - found.keys()) if reduced else ()
                following |= {after for number, after in self.steps(state) if number not in left}
            level = following - seen
        if self.witnesses <= found.keys():
            found.pop(CUT, None)
        return found, sum(CUT not in self.goals(state) for state in seen)

    def audit(self, seed, trials=12):
        """Postpone random transitions in known states, and test all that the circuit claims."""
        chance = random.Random(seed)
        for state in chance.choices(range(len(self.states)), k=trials if self.states else 0):
            if self.goals(state) <= self.witnesses:
                enabled = sorted({number for number, _ in self.steps(state)})
                odds = chance.random()
                self._audit(state, [number for number in enabled if chance.random() < odds])

    def _audit(self, state, postponed):
        wanted = self.witnesses - self.goals(state)
        on = self._on(state, wanted, postponed)
        harmless = (self.witnesses - wanted) | (set() if wanted else {CUT})
        # For each transition of the set: the ends of runs that take it first, then the same path.
        first = {
            n: self._after({state}, n) for n, _ in self.steps(state) if POSTPONED + n not in on
        }
        envelope = [(state, first)]
        seen = {state}
        for before, ends in envelope:
            for number, after in self.steps(before):
                if POSTPONED + number not in on:
                    assert ends[number] is None or after in ends[number], self.states[before]
                    continue
                met = self.goals(after)
                assert LOST in on or met <= harmless, (met, self.states[state], self.states[after])
                if not met & {CUT, TRAP, VALUELESS} and after not in seen and len(seen) < 30:
                    seen.add(after)
                    envelope.append((after, {n: self._after(e, number) for n, e in ends.items()}))

    def _after(self, states, transition):
        """The targets of a transition; None once a trap has ended the search."""
        if states is None or any(self.goals(state) & {TRAP, VALUELESS} for state in states):
            return None
        inside = (state for state in states if CUT not in self.goals(state))
        return {after for state in inside for n, after in self.steps(state) if n == transition}
