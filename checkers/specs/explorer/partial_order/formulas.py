"""Shared formulas in negation normal form, over tests of cells.

NOTE(undefined): a test of a cell that does not exist is neither true nor false. A formula that
stands for something that a step really evaluates has a value in Kleene's logic all the same, and
every simplification here keeps that value.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from enum import IntEnum
from itertools import groupby
from operator import attrgetter

from quorate.support.limits import NO_DEADLINE, Limit, LimitReached

from .places import AccessPath, PathStep, Route

_CHECK_EVERY = 1024  # operations: reading the clock costs as much as one
MOST_WORK = 1_500_000
"""Operations of one analysis, at most: a larger circuit would take a millisecond a state.

No clock decides, so that counts are reproducible.
"""


class FormulaKind(IntEnum):
    """The kinds of formulas."""

    TEST = 0  # the class of `cell` is in `mask`
    ALL = 1
    ANY = 2
    SOME = 3  # at least `mask` of the parts
    UNKNOWN = 4  # some function of `basis`


@dataclass(eq=False, slots=True)
class StateCell:
    """A place with `size` classes; or a choice; or the number of true formulas in `counted`."""

    size: int
    place: AccessPath | None = None
    counted: tuple[Formula, ...] = ()
    exact: bool = False

    @property
    def full(self) -> int:
        """The mask of all classes."""
        return (1 << self.size) - 1


@dataclass(eq=False, slots=True)
class ReadSet:
    """Everything that a value depends on: a whole place, or conditions with further bases.

    The value is the same in two states if the place is, and if each condition that is true in the
    first is true in the second, with the same value of its basis.
    """

    route: Route = ()
    cases: tuple[tuple[Formula, ReadSet], ...] = ()


NOTHING = ReadSet()
_NO_CELL = StateCell(0)


@dataclass(eq=False, slots=True)
class Formula:
    """A condition. It is `exact` if the classes of the state's cells decide it."""

    number: int
    form: FormulaKind
    parts: tuple[Formula, ...] = ()
    cell: StateCell = _NO_CELL
    mask: int = 0
    basis: ReadSet = NOTHING
    exact: bool = True
    opposite: Formula | None = field(default=None, repr=False)

    def operands(self, form: FormulaKind) -> tuple[Formula, ...]:
        """The conjuncts or the disjuncts."""
        return self.parts if self.form is form else (self,)


TRUE = Formula(0, FormulaKind.ALL)
FALSE = Formula(1, FormulaKind.ANY)
TRUE.opposite = FALSE
FALSE.opposite = TRUE


def bits(mask: int) -> Iterator[int]:
    """The positions of the ones in a mask."""
    return (at for at in range(mask.bit_length()) if mask >> at & 1)


@dataclass
class WorkBudget:
    """The operations that analyses may still take."""

    left: int

    @property
    def is_spent(self) -> bool:
        """True if an analysis has asked for more."""
        return self.left < 0


class FormulaBuilder:
    """Makes formulas; equal ones are the same object."""

    def __init__(self) -> None:
        self.budget = WorkBudget(MOST_WORK)
        self.deadline = NO_DEADLINE
        self._made: dict[object, Formula] = {}
        self._joins: dict[object, Formula] = {}
        self._cells: dict[object, StateCell] = {}
        self._bases: dict[object, ReadSet] = {(): NOTHING}

    def spend(self, work: int) -> None:
        """Count operations. Raises LimitReached if they are too many, or after the deadline."""
        self.budget.left -= work
        if self.budget.left < 0:
            raise LimitReached("the analysis would take too long", Limit.STEPS)
        if self.budget.left % _CHECK_EVERY < work:
            self.deadline.check()

    def cell(self, place: AccessPath) -> StateCell:
        """The cell at a place."""
        if place not in self._cells:
            stored = place if place.route[0][0] is PathStep.VARIABLE else None
            self._cells[place] = StateCell(len(place.classes), stored, exact=stored is not None)
        return self._cells[place]

    def counter(self, parts: tuple[Formula, ...]) -> StateCell:
        """The cell that counts the true ones among formulas."""
        exact = all(part.exact for part in parts)
        return self._cells.setdefault(parts, StateCell(len(parts) + 1, None, parts, exact))

    def reading(self, route: Route) -> ReadSet:
        """The basis of a place's value."""
        if route[0][0] is PathStep.CHOICE:
            return NOTHING
        return self._bases.setdefault(route, ReadSet(route))

    def depending(self, cases: Iterable[tuple[Formula, ReadSet]]) -> ReadSet:
        """The basis of a value with alternatives, or with parts."""
        kept = tuple(dict.fromkeys(c for c in cases if c != (TRUE, NOTHING) and c[0] is not FALSE))
        if len(kept) == 1 and kept[0][0] is TRUE:
            return kept[0][1]
        return self._bases.setdefault(kept, ReadSet(cases=kept))

    def test(self, cell: StateCell, mask: int) -> Formula:
        """The class of a cell is in a mask."""
        if mask in (0, cell.full):
            return TRUE if mask else FALSE
        if (cell, mask) not in self._made:
            made = Formula(len(self._made) + 2, FormulaKind.TEST, (), cell, mask, exact=cell.exact)
            self._made[cell, mask] = made
        return self._made[cell, mask]

    def unknown(self, basis: ReadSet) -> Formula:
        """A new condition of which only the basis is known."""
        number = len(self._made) + 2
        self._made[number] = Formula(number, FormulaKind.UNKNOWN, basis=basis, exact=False)
        return self._made[number]

    def no(self, formula: Formula) -> Formula:
        """The negation."""
        if formula.opposite is None:
            parts = tuple(map(self.no, formula.parts))
            match formula.form:
                case FormulaKind.TEST:
                    made = self.test(formula.cell, formula.cell.full ^ formula.mask)
                case FormulaKind.UNKNOWN:
                    made = self.unknown(formula.basis)
                case FormulaKind.SOME:
                    made = self._node(FormulaKind.SOME, parts, len(parts) - formula.mask + 1)
                case form:
                    dual = FormulaKind.ANY if form is FormulaKind.ALL else FormulaKind.ALL
                    made = self._node(dual, parts)
            formula.opposite = made
            made.opposite = formula
        return formula.opposite

    def both(self, one: Formula, other: Formula) -> Formula:
        """The conjunction of two."""
        return other if one is TRUE else one if other is TRUE else self.all((one, other))

    def all(self, parts: Iterable[Formula]) -> Formula:
        """The conjunction."""
        return self.joined(FormulaKind.ALL, parts)

    def any(self, parts: Iterable[Formula]) -> Formula:
        """The disjunction."""
        return self.joined(FormulaKind.ANY, parts)

    def joined(self, form: FormulaKind, parts: Iterable[Formula]) -> Formula:
        """A flat conjunction or disjunction, with at most one test of each cell."""
        neutral = TRUE if form is FormulaKind.ALL else FALSE
        given = [part for part in parts if part is not neutral]
        if len(given) < 2:
            return given[0] if given else neutral
        key = (form, *given)
        if (found := self._joins.get(key)) is None:
            found = self._joins[key] = self._flat(form, given)
        return found

    def _flat(self, form: FormulaKind, given: list[Formula]) -> Formula:
        decisive = FALSE if form is FormulaKind.ALL else TRUE
        kept: dict[object, Formula] = {}
        for whole in given:
            for part in whole.operands(form):
                key = part.cell if part.form is FormulaKind.TEST else part
                if (old := kept.setdefault(key, part)) is not part:
                    mask = old.mask & part.mask if form is FormulaKind.ALL else old.mask | part.mask
                    kept[key] = self.test(part.cell, mask)
                if kept[key] is decisive:
                    return decisive
        self.spend(2 + len(kept) // 4)
        if any(part.opposite in kept for part in (*given, *kept.values())):
            return decisive
        return self._node(form, kept.values()) if len(kept) > 1 else kept.popitem()[1]

    def _node(self, form: FormulaKind, parts: Iterable[Formula], least: int = 0) -> Formula:
        ordered = tuple(sorted(parts, key=attrgetter("number")))
        key = form, ordered, least
        if key not in self._made:
            exact = all(part.exact for part in ordered)
            self._made[key] = Formula(len(self._made) + 2, form, ordered, mask=least, exact=exact)
        return self._made[key]

    def spelled_out(self, test: Formula) -> Formula:
        """A test of a counter, in terms of the formulas that it counts."""
        parts = test.cell.counted

        def at_least(least: int) -> Formula:
            if 0 < least <= len(parts):
                return self._node(FormulaKind.SOME, parts, least)
            return FALSE if least else TRUE

        runs = groupby(range(test.cell.size), lambda count: test.mask >> count & 1)
        spans = [list(run) for inside, run in runs if inside]
        return self.any(self.both(at_least(s[0]), self.no(at_least(s[-1] + 1))) for s in spans)

    def tightened(self, formula: Formula) -> Formula:
        """An equivalent formula, in which each conjunct is simplified by the others."""
        while formula.form is FormulaKind.ALL:
            simpler = self.all(map(FormulaSimplifier(self, formula).inside, formula.parts))
            if simpler is formula:
                break
            formula = simpler
        return formula


class FormulaSimplifier:
    """Simplifies formulas for the states in which a fact is true."""

    def __init__(self, formulas: FormulaBuilder, fact: Formula) -> None:
        self._formulas = formulas
        facts = fact.operands(FormulaKind.ALL)
        self.masks = {one.cell: one.mask for one in facts if one.form is FormulaKind.TEST}
        self._known = dict.fromkeys(facts, TRUE) | dict.fromkeys(map(formulas.no, facts), FALSE)

    def __call__(self, formula: Formula) -> Formula:
        """The simplified formula."""
        if formula.cell in self.masks:
            mask = self.masks[formula.cell]
            common = mask & formula.mask
            return TRUE if common == mask else formula if common else FALSE
        if formula not in self._known:
            self._known[formula] = self.inside(formula)
        return self._known[formula]

    def inside(self, formula: Formula) -> Formula:
        """The formula with its parts simplified."""
        if formula.form not in (FormulaKind.ALL, FormulaKind.ANY):
            return formula
        self._formulas.spend(1 + len(formula.parts) // 4)
        parts = tuple(map(self, formula.parts))
        return formula if parts == formula.parts else self._formulas.joined(formula.form, parts)
