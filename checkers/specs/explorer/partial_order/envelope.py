"""Gates about the envelope of a state: all that postponed transitions can reach from it.

Each gate errs on one side only. If what it stands for is so, it is on.
"""

from __future__ import annotations

from collections import defaultdict

from .circuit import OFF, ON, MonotoneCircuit
from .formulas import NOTHING, Formula, FormulaBuilder, FormulaKind, ReadSet, StateCell, bits
from .places import Route


class PostponedStepGates:
    """Translates formulas to gates. The open gates here are wired to writes by `rules.py`.

    `current` and `possible` have a gate for each class of a cell, in the state and in its envelope.
    `changed`: a postponed step writes to a place. `tested` and `read`: one relies on a test of a
    cell, or on a whole place.
    """

    def __init__(self, formulas: FormulaBuilder, circuit: MonotoneCircuit) -> None:
        self._formulas = formulas
        self._circuit = circuit
        self.current: dict[StateCell, list[int]] = {}
        self.possible: dict[StateCell, list[int]] = {}
        self.changed: dict[Route, int] = defaultdict(circuit.open)
        self.tested: dict[StateCell, dict[int, int]] = defaultdict(dict)
        self.read: dict[Route, int] = {}
        self._true: dict[tuple[Formula, bool], int] = {}
        self._rising: dict[Formula | ReadSet, int] = {}
        self._relied: dict[Formula | ReadSet, int] = {}

    def may(self, formula: Formula, *, now: bool = False) -> int:
        """The formula is true somewhere in the envelope, or `now` in the state itself."""
        if (formula, now) not in self._true:
            self._formulas.spend(2 + len(formula.parts) // 2)
            self._true[formula, now] = self._may(formula, now)
        return self._true[formula, now]

    def _may(self, formula: Formula, now: bool) -> int:
        circuit = self._circuit
        cell = formula.cell
        if cell.counted:
            return self.may(self._formulas.spelled_out(formula), now=now)
        if cell.place:
            if cell not in self.current:
                self.current[cell] = [circuit.open() for _ in range(cell.size)]
                self.possible[cell] = [circuit.open() for _ in range(cell.size)]
                for pair in zip(self.current[cell], self.possible[cell], strict=True):
                    circuit.wire(*pair)
            gates = (self.current if now else self.possible)[cell]
            return circuit.any(gates[at] for at in bits(formula.mask))
        if formula.form in (FormulaKind.TEST, FormulaKind.UNKNOWN):
            return ON
        needed = {FormulaKind.ALL: len(formula.parts), FormulaKind.ANY: 1}
        least = needed.get(formula.form, formula.mask)
        return circuit.at_least(least, [self.may(part, now=now) for part in formula.parts])

    def rises(self, formula: Formula) -> int:
        """For some choices, the formula is false in the state and true in the envelope."""
        if formula not in self._rising:
            if formula.exact:
                cause = self.may(self._formulas.no(formula), now=True)
            elif formula.cell.counted:
                cause = self.rises(self._formulas.spelled_out(formula))
            else:
                causes = [self.varies(formula.basis), *map(self.rises, formula.parts)]
                cause = self._circuit.any(causes)
            self._rising[formula] = self._circuit.all(cause, self.may(formula))
        return self._rising[formula]

    def becomes(self, formula: Formula) -> int:
        """`rises`, for a formula that is known to be false in the state."""
        parts = formula.operands(FormulaKind.ANY)
        return self._circuit.any(self.may(p) if p.exact else self.rises(p) for p in parts)

    def varies(self, basis: ReadSet) -> int:
        """A value with this basis is not the same throughout the envelope."""
        if basis.route:
            return self.changed[basis.route]
        if basis not in self._rising:
            causes = [self.rises(condition) for condition, _ in basis.cases]
            for condition, inner in basis.cases:
                causes.append(self._circuit.all(self.may(condition), self.varies(inner)))
            self._rising[basis] = self._circuit.any(causes)
        return self._rising[basis]

    def rely(self, gate: int, item: Formula | ReadSet) -> None:
        """If the gate is on, a true formula has to stay true, or a basis the same."""
        if gate == OFF or item is NOTHING:
            return
        if item not in self._relied:
            self._relied[item] = self._circuit.open()
            self._pass_down(self._relied[item], item)
        self._circuit.wire(gate, self._relied[item])

    def _pass_down(self, gate: int, item: Formula | ReadSet) -> None:
        if isinstance(item, ReadSet):
            if item.route:
                self.read[item.route] = gate
            for condition, inner in item.cases:
                self.rely(gate, condition)
                if inner is not NOTHING:
                    self.rely(self._circuit.all(gate, self.may(condition)), inner)
            return
        gate = self._circuit.all(gate, self.may(item))
        if item.cell.counted:
            self.rely(gate, self._formulas.spelled_out(item))
        elif item.cell.place:
            self.tested[item.cell][item.mask] = gate
        self.rely(gate, item.basis)
        for part in item.parts:
            self.rely(gate, part)
