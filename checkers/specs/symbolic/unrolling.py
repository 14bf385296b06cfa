"""Runs as formulas: the steps of an instance one after the other, over states numbered from 1.

What can be said about a state `x`, a step to `y` and its parameters and choices `i` is built once,
and renamed for each level.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from functools import cached_property, partial
from typing import TypeVar

import z3

from quorate.language.instance import Instance
from quorate.language.ir.nodes import Expr, Property
from quorate.language.values.core import State
from quorate.language.values.labels import Trap
from quorate.support.limits import Deadline

from ...result import SolverQuery
from . import bits
from .bits import Bit
from .names import added, named
from .queries import SmtSolver
from .system import SmtPredicate, SmtTransition, SmtTransitionSystem, SymbolicState
from .terms import applications

Term = TypeVar("Term", bound=z3.ExprRef)

_NAMES: dict[str, Callable[[int], str]] = {
    "x": lambda level: f"s{level}",
    "y": lambda level: f"s{level + 1}",
    "i": lambda level: f"i{level}",
}


class TransitionUnrolling:
    """The formulas of one instance; `at` moves them to a level.

    A step is taken from a state inside the constraint only. The unknowns of `before` and of the
    steps are constrained by nothing: `fits` of a state has to be asserted once for each level.
    """

    def __init__(
        self,
        instance: Instance,
        deadline: Deadline | None = None,
        log: list[SolverQuery] | None = None,
    ) -> None:
        """Raises UsageError where the instance is too large for formulas, and LimitReached."""
        self._log = [] if log is None else log
        self.system = SmtTransitionSystem.of(instance, deadline)
        self.before = self.system.snapshot("x")
        self.after = self.system.snapshot("y")
        self.start = self.system.start()
        self.steps: tuple[SmtTransition, ...] = tuple(
            self.system.step(action, self.before, named("i", action.name))
            for action in instance.ir.actions
        )
        self.constraint = SmtPredicate(True, ())
        if instance.ir.constraint is not None:
            self.constraint = self.predicate(instance.ir.constraint)
        self._unknowns: dict[int, tuple[z3.ExprRef, dict[str, z3.ExprRef]]] = {}

    def solver(self, *facts: Bit) -> SmtSolver:
        """A new solver that is told some facts. It has the deadline and the log of the formulas."""
        solver = SmtSolver(self.system.types.deadline, self._log)
        for fact in facts:
            solver.add(fact)
        return solver

    def predicate(self, expr: Expr) -> SmtPredicate:
        """An expression over a state `x`."""
        return self.system.predicate(expr, self.before)

    def judged(self, item: Property) -> SmtPredicate:
        """The predicate of a property over `x`, or over the step from `x` to `y`."""
        after = self.after if item.kind.of_steps else None
        return self.system.predicate(item.predicate, self.before, after)

    @cached_property
    def fair_steps(self) -> dict[str, SmtTransition]:
        """The `step` of each fairness that has one, out of `x`."""
        return {
            fairness.name: self.system.step(
                fairness.step, self.before, added(named("i", fairness.name), "fair")
            )
            for fairness in self.system.ir.fairness
            if fairness.step is not None
        }

    @cached_property
    def transitions(self) -> tuple[Bit, ...]:
        """For each action: that it leads from `x` to `y`."""
        inside = self.constraint.holds
        is_state = self.system.is_state
        ways = ((inside, step.enabled, is_state(step.target, self.after)) for step in self.steps)
        return tuple(map(bits.every, ways))

    @cached_property
    def transition(self) -> Bit:
        """That some action leads from `x` to `y`."""
        return bits.some(self.transitions)

    @cached_property
    def endings(self) -> tuple[tuple[Bit, Trap], ...]:
        """The conditions under which a step out of `x` traps."""
        return tuple(
            (bits.both(self.constraint.holds, condition), trap)
            for step in self.steps
            for condition, trap in step.endings
        )

    def initial(self, level: int = 1) -> Bit:
        """That the state of a level is an initial one."""
        there = self.system.is_state(self.start.target, self.state(level))
        return bits.both(self.start.enabled, there)

    def state(self, level: int) -> SymbolicState:
        """The unknown state of a level."""
        return self.system.snapshot(_NAMES["x"](level))

    def differ(self, first: int, second: int) -> Bit:
        """That the states of two levels are not the same."""
        same = self.system.is_state(self.state(first).variables, self.state(second))
        return bits.negation(same)

    def at(self, bit: Bit, level: int) -> Bit:
        """Something about `x`, `y` and `i`, moved to a level and the one after it."""
        return bit if isinstance(bit, bool) else self._moved(bit, level)

    def _moved(self, term: Term, level: int) -> Term:
        pairs = []
        for name, unknown in self._unknown(term).items():
            place, dot, rest = name.partition(".")
            if place in _NAMES:
                moved = z3.Const(_NAMES[place](level) + dot + rest, unknown.sort())
                pairs.append((unknown, moved))
        found: Term = z3.substitute(term, *pairs)
        return found

    def _unknown(self, term: z3.ExprRef) -> dict[str, z3.ExprRef]:
        number = term.get_id()  # of this term as long as it is kept
        if number not in self._unknowns:
            self._unknowns[number] = (term, unknowns([term]))
        return self._unknowns[number][1]

    def read(self, level: int, model: z3.ModelRef) -> State:
        """The state of a level in a model."""
        return self.system.read_state(self.state(level).variables, model)

    def chosen_numbers(self, level: int, model: z3.ModelRef) -> set[int]:
        """The numbers that a model chooses in the step out of a level."""
        found: set[int] = set()
        for step, taken in zip(self.steps, self.transitions, strict=True):
            if step.body.choices and bits.holds(self.at(taken, level), model):
                found |= self.system.chosen_numbers(step, model, partial(self._moved, level=level))
        return found


def unknowns(terms: Iterable[z3.ExprRef]) -> dict[str, z3.ExprRef]:
    """The unknowns of formulas, by name."""
    symbols = (one.decl() for one in applications(terms, z3.Z3_OP_UNINTERPRETED))
    return {symbol.name(): symbol() for symbol in symbols if symbol.arity() == 0}
