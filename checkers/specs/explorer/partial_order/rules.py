"""The conditions on a stubborn set, as a circuit.

Its inputs describe a state and the transitions to postpone. It postpones every other transition
that cannot be moved in front of those, and turns LOST on if they may reach a goal by themselves.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

from quorate.language.ir.nodes import Expr, PropertyKind, SpecIR
from quorate.language.values.core import State
from quorate.language.values.universe import Universe
from quorate.support.limits import NO_DEADLINE, Deadline

from .circuit import OFF, ON, MonotoneCircuit
from .effects import StateWrite, TransitionEffects, transitions
from .envelope import PostponedStepGates
from .execution import SymbolicExecutor
from .formulas import FALSE, Formula, FormulaKind, FormulaSimplifier, WorkBudget, bits
from .interference import WriteConflictIndex, breaks, commute, growth, outcomes, spares
from .places import MISSING, SIZE, AccessPath, Route, follow
from .terms import ConstantTerm

LOST = 2
POSTPONED = 3
"""The gate of the first transition. Those of the others follow."""

_INITIAL = 75  # operations that an initial state counts for: n nodes may give n! of them
_SMALL = 4  # tests in a goal that is traced back through each transition


@dataclass(frozen=True)
class StubbornSetRules:
    """A circuit and its inputs. OFF stands for an input that makes no difference.

    `cells` has a gate for each class. `status` has two for each transition: disabled, enabled.
    `witnesses` has one for each witness, which is on until the search has found it.
    """

    circuit: MonotoneCircuit
    cells: Mapping[AccessPath, Sequence[int]]
    status: Sequence[Sequence[int]]
    witnesses: Mapping[str, int]


def rules_of(
    spec: SpecIR,
    universe: Universe,
    initial: Iterable[State],
    deadlock: bool,
    deadline: Deadline = NO_DEADLINE,
    budget: WorkBudget | None = None,
) -> StubbornSetRules:
    """Analyse a spec whose properties are invariants and witnesses.

    Raises LimitReached if it has too many cases, or after the deadline.
    """
    run = SymbolicExecutor(spec, universe)
    run.deadline = deadline
    if budget is not None:
        run.budget = budget
    builder = _StubbornRuleBuilder(spec, run, initial)
    builder.add_transitions()
    builder.add_goals(deadlock)
    builder.add_writes()
    return builder.finished()


class _StubbornRuleBuilder:
    """Wires the circuit of one spec."""

    def __init__(self, spec: SpecIR, run: SymbolicExecutor, initial: Iterable[State]) -> None:
        self.spec = spec
        self.run = run
        self.circuit = circuit = MonotoneCircuit()
        self.envelope = PostponedStepGates(run, circuit)
        self.initial = []
        for state in initial:
            run.spend(_INITIAL)
            self.initial.append(dict(zip(run.places, state, strict=True)))
        self.lost = circuit.open()
        self.traps: list[Formula] = []
        self.inside = self._predicate(spec.constraint)
        self.defined = run.all(run.safe)  # the constraint has a value
        self.transitions = transitions(run, spec, self.initial, self.inside)
        self.postponed = [circuit.open() for _ in self.transitions]
        self.status = [(circuit.open(), circuit.open()) for _ in self.transitions]
        self.witnesses: dict[str, int] = {}
        self.done: dict[StateWrite, int] = defaultdict(circuit.open)  # by a postponed step
        self.clashes: dict[StateWrite, int] = defaultdict(circuit.open)  # with a postponed step
        self.lengths: dict[StateWrite, int] = defaultdict(int)  # of a queue before it is shifted
        self.possible: dict[Route, list[int]] = {}
        self.writers: dict[StateWrite, list[tuple[int, Formula]]] = defaultdict(list)

    def _predicate(self, expr: Expr | None) -> Formula:
        self.run.begin({})
        found = self.run.holds(expr)
        self.traps += self.run.traps
        return found

    def add_transitions(self) -> None:
        """Wire what each transition does if it is postponed, and what forces it to be."""
        for number, one in enumerate(self.transitions):
            self.traps += one.traps
            if one.enabled is not FALSE:
                self._transition(number, one)

    def _transition(self, number: int, one: TransitionEffects) -> None:
        run = self.run
        circuit = self.circuit
        envelope = self.envelope
        postponed = self.postponed[number]
        disabled, enabled = self.status[number]
        circuit.wire(disabled if one.enabled.exact else envelope.rises(one.enabled), postponed)
        fires = circuit.all(postponed, envelope.may(one.enabled))
        for item in (one.enabled, one.safe, self.defined, one.basis):
            envelope.rely(fires, item)
        obstacles = [envelope.varies(one.basis)]
        for condition, write in one.writes:
            when = run.tightened(run.both(one.enabled, condition))
            if when is FALSE:
                continue
            self.writers[write].append((number, condition))
            circuit.wire(circuit.all(postponed, envelope.may(when)), self.done[write])
            obstacles.append(circuit.all(envelope.may(condition), self.clashes[write]))
            if write.shift:
                masks = {c.place: mask for c, mask in FormulaSimplifier(run, when).masks.items()}
                self.lengths[write] |= masks.get(write.place.at(SIZE, write.place.type), -1)
        circuit.wire(circuit.all(enabled, circuit.any(obstacles)), postponed)

    def add_goals(self, deadlock: bool) -> None:
        """Wire everything that the search must not miss to LOST."""
        run = self.run
        circuit = self.circuit
        goals = []
        for item in self.spec.properties:
            true = self._predicate(item.predicate)
            if item.kind is PropertyKind.ALWAYS:
                goals.append((ON, run.no(true)))
            else:
                # An unreached witness is a violation only if the constraint cuts nothing.
                self.witnesses[item.name] = wanted = circuit.open()
                goals += [(wanted, true), (wanted, run.no(self.inside))]
        goals += [(ON, trap) for trap in dict.fromkeys(self.traps)]
        cases = [(gate, case) for gate, goal in goals for case in goal.operands(FormulaKind.ANY)]
        entries = self._entries([case for _, case in cases])
        for wanted, case in cases:
            reached = circuit.all(wanted, self.envelope.becomes(case), entries.get(case, ON))
            circuit.wire(reached, self.lost)
        if deadlock:
            stopped = [
                circuit.any((disabled, self.envelope.rises(run.no(one.guard))))
                for one, (disabled, _) in zip(self.transitions, self.status, strict=True)
            ]
            circuit.wire(circuit.all(*stopped), self.lost)

    def _entries(self, goals: list[Formula]) -> dict[Formula, int]:
        """For small conjunctions of tests, a gate: a postponed step leads into it from outside.

        The classes of cells alone would forget that two cells only change together.
        """
        run = self.run
        small = [g for g in goals if 1 < len(g.parts) <= _SMALL and g.form is FormulaKind.ALL]
        small = [g for g in dict.fromkeys(small) if all(part.cell.place for part in g.parts)]
        places = {test: test.cell.place for g in small for test in g.parts if test.cell.place}
        tests = WriteConflictIndex((place.route, test) for test, place in places.items())
        # By test and transition: conditions of writes that may make it true, or surely do not.
        makes: dict[Formula, dict[int, list[Formula]]] = defaultdict(lambda: defaultdict(list))
        spoils: dict[tuple[Formula, int], list[Formula]] = defaultdict(list)
        for write, writers in self.writers.items():
            for test in tests(write):
                place = places[test]
                plain = isinstance(write.value, ConstantTerm) and growth(write, place) is None
                fails = plain and not outcomes(run, write, place) & test.mask
                for number, condition in writers:
                    (spoils[test, number] if fails else makes[test][number]).append(condition)

        def entry(goal: Formula, number: int) -> int:
            made = [run.any(makes[test].get(number, ())) for test in goal.parts]
            kept = [run.both(t, run.no(run.any(spoils[t, number]))) for t in goal.parts]
            after = map(run.any, zip(made, kept, strict=True))
            step = run.all((self.transitions[number].enabled, run.any(made), run.no(goal), *after))
            return self.circuit.all(self.postponed[number], self.envelope.may(run.tightened(step)))

        return {
            goal: self.circuit.any(
                entry(goal, number) for number in sorted({n for t in goal.parts for n in makes[t]})
            )
            for goal in small
        }

    def add_writes(self) -> None:
        """Wire each write to the cells, reads and writes that it touches."""
        run = self.run
        circuit = self.circuit
        envelope = self.envelope
        placed = [(cell, cell.place) for cell in envelope.possible if cell.place]
        cells = WriteConflictIndex((place.route, (cell, place)) for cell, place in placed)
        self.possible = {place.route: envelope.possible[cell] for cell, place in placed}
        watched = WriteConflictIndex((route, route) for route in envelope.changed)
        read = WriteConflictIndex((route, route) for route in envelope.read)
        writes = WriteConflictIndex((write.place.route, write) for write in self.done)
        for write, done in self.done.items():
            clashes = [self.done[other] for other in writes(write) if not commute(write, other)]
            clashes += [envelope.read[route] for route in read(write) if not spares(write, route)]
            for route in watched(write):
                if not spares(write, route):
                    circuit.wire(done, envelope.changed[route])
            for cell, place in cells(write):
                run.spend(4 + cell.size)
                tests = envelope.tested[cell]
                clashes += [tests[mask] for mask in breaks(run, write, place, tests)]
                self._widen(write, place)
            run.spend(len(clashes))
            circuit.wire(circuit.any(clashes), self.clashes[write])

    def _widen(self, write: StateWrite, cell: AccessPath) -> None:
        """Wire a write to the classes that it makes possible."""
        classes = self.possible[cell.route]
        circuit = self.circuit
        done = self.done[write]
        full = (1 << len(classes)) - 1
        amounts = growth(write, cell)
        if spares(write, cell.route):  # only a queue that lacks the item can get it
            _, position = cell.route[len(write.place.route)]
            sizes = self.possible.get((*write.place.route, SIZE), [ON])
            done = circuit.all(done, circuit.any(sizes[: position + 1]))
        if amounts is None:
            for at in bits(outcomes(self.run, write, cell) & full):
                circuit.wire(done, classes[at])
            return
        for size in bits(self.lengths.get(write, full) & full):
            for more in amounts:
                if size + more in cell.classes:
                    circuit.wire(circuit.all(done, classes[size]), classes[size + more])

    def finished(self) -> StubbornSetRules:
        """The rules, without the gates that are off in every reachable state."""
        envelope = self.envelope
        cells = {cell.place: cell for cell in envelope.current if cell.place}
        ports = {*self.postponed, *self.witnesses.values(), *(g for s in self.status for g in s)}
        for variables in self.initial:
            self.run.spend(len(cells))
            for place, cell in cells.items():
                if (value := follow(variables, place.route, self.run.universe)) is not MISSING:
                    ports.add(envelope.current[cell][place.class_of(value)])
        # With everything postponed, the envelope of the initial states has all reachable ones.
        ever = self.circuit.reached(ports)
        for cell in cells.values():
            pairs = zip(envelope.current[cell], envelope.possible[cell], strict=True)
            ports.update(current for current, possible in pairs if possible in ever)
        live = self.circuit.reached(ports)
        circuit, numbers = self.circuit.trimmed(live, ports, (self.lost, *self.postponed))
        inputs = {p: [numbers.get(g, OFF) for g in envelope.current[c]] for p, c in cells.items()}
        return StubbornSetRules(
            circuit,
            {place: gates for place, gates in inputs.items() if set(gates) != {OFF}},
            [[numbers.get(gate, OFF) for gate in pair] for pair in self.status],
            {name: numbers.get(gate, OFF) for name, gate in self.witnesses.items()},
        )
