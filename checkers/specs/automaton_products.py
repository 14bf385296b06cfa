"""Judges any temporal formula on the product of a complete search's graph with an automaton.

An engine provides the graph and its products. Every state can stutter. A formula ignores that, so
such steps are taken out of a counterexample.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Collection, Hashable, Iterable, Iterator, Sequence
from functools import reduce
from operator import or_
from typing import Any, Generic, NamedTuple, TypeVar

from quorate.language.ltl.automata import Automata, Automaton, AutomatonTooLarge
from quorate.language.ltl.formulas import TRUE, Formula
from quorate.language.ltl.runs import Run

State = TypeVar("State", bound=Hashable)

EMPTY_CLAIM = "the claim is empty: no run satisfies its assumptions"
CUT = "a bound cuts a run on which the formula is not yet decided; raise the bound"
TOO_LARGE = "the automaton of its formula is too large; split it into several claims"
ONLY_VIEWS = "a cycle of views refutes it, but no run was found in which the states repeat too"

_MOST_ROUNDS = 24  # from the same view, until the hidden variables repeat too


class Step(NamedTuple):
    """A step between two nodes of a product, along an `edge` of the graph; None if it stutters."""

    source: int
    edge: Any
    target: int
    requests: int
    grants: int


class Path(NamedTuple):
    """Some steps from an initial node."""

    start: int
    steps: list[Step]

    @property
    def end(self) -> int:
        """The last node."""
        return self.steps[-1].target if self.steps else self.start


class Demand(NamedTuple):
    """A step that `grants` one of some bits, settles an `obligation`, or leads to a `node`.

    A weak obligation is also settled by a step to a state that does not enable it.
    """

    grants: int = 0
    obligation: Any = None
    node: int | None = None


class Product(ABC):
    """The pairs of a state and a state of an automaton that some run reaches, as numbered nodes.

    It `is_cut` if the automaton could go on beyond a bound. It `meets_goal` if some finite run
    does so, whatever follows. The paths and walks need `find_fair_parts` first.
    """

    is_cut: bool
    meets_goal: bool

    @abstractmethod
    def find_fair_parts(self, *, one_is_enough: bool = False) -> bool:
        """Find the largest parts that an accepted and fair run can repeat. True if there is one."""

    @abstractmethod
    def path_to_goal(self) -> Path | None:
        """A short path that meets the goal whatever follows, and that a fair run may begin with."""

    @abstractmethod
    def path_to_fair_part(self) -> Path:
        """A shortest path into a fair part."""

    @abstractmethod
    def walk(self, start: int, demand: Demand) -> list[Step]:
        """A short way inside the fair part of a node, whose last step meets a demand."""

    @abstractmethod
    def owed(self, steps: Sequence[Step]) -> Collection[Any]:
        """The obligations of fairness that a run neglects if it repeats some steps."""

    def fair_loop(self, entry: int) -> list[Step]:
        """An accepted and fair loop from a node of a fair part."""
        loop: list[Step] = []
        while True:
            end = loop[-1].target if loop else entry
            if demand := self._lacking(loop):
                loop += self.walk(end, demand)
            elif end != entry or not loop:
                loop += self.walk(end, Demand(node=entry))
            else:
                return loop

    def _lacking(self, loop: Sequence[Step]) -> Demand | None:
        if not loop:
            return None
        if bits := ungranted(loop):
            return Demand(grants=bits)
        owed = self.owed(loop)
        return Demand(obligation=min(owed, key=repr)) if owed else None


def ungranted(steps: Sequence[Step]) -> int:
    """The conditions of the automaton that a run fails if it repeats some steps."""
    requests = reduce(or_, (step.requests for step in steps))
    return requests & ~reduce(or_, (step.grants for step in steps))


class FormulaVerdict(NamedTuple, Generic[State]):
    """A claim holds unless it has the `states` of a counterexample, or a reason why it is `open`.

    The last state of a lasso is `states[loop]` again. `formula` is the case that it refutes.
    A counterexample without a `fair_run` is only known to go on as far as a bound.
    If ONLY_VIEWS leave a claim open, the last of some `views` has only the view of `views[loop]`.
    """

    states: Sequence[State] = ()
    loop: int | None = None
    formula: Formula | None = None
    open: str = ""
    fair_run: bool | None = None
    views: Sequence[State] = ()


class LabelledGraph(ABC, Generic[State]):
    """The steps of a complete search, with the truth of atoms and with one choice of fairness.

    `is_undefined_beyond` if an atom has no value on a step out of the constraint.
    """

    is_undefined_beyond = False

    def __init__(self) -> None:
        self._has_run: dict[Formula, bool] = {}

    @abstractmethod
    def product(self, automata: Automata, automaton: Automaton) -> Product:
        """The product with one of some automata. It is valid until the next one is made."""

    @abstractmethod
    def is_true(self, atom: Any, state: State, after: State | None) -> bool:
        """The truth of an atom in a state, or on a step."""

    @abstractmethod
    def initial_state(self, node: int) -> State:
        """The state in an initial node of the latest product."""

    @abstractmethod
    def successor(self, state: State, edge: Any) -> State | None:
        """The state behind an edge. Under a view, the state may lack that step."""

    @abstractmethod
    def view_of(self, state: State) -> Hashable:
        """All of a state that its view shows."""

    def distinct(self, formulas: Iterable[Formula], assumed: Formula) -> Iterator[Formula]:
        """Formulas that hold if and only if some do. Products are for the one yielded last."""
        return iter(formulas)

    def verdict(
        self, formulas: Iterable[Formula], assumed: Formula, *, needs_lasso: bool = False
    ) -> FormulaVerdict[State]:
        """Judge the cases of a claim on the fair runs that satisfy the `assumed` formula."""
        is_cut = False
        unconfirmed = None
        for formula in self.distinct(formulas, assumed):
            try:
                automata = Automata(formula, assumed)
            except AutomatonTooLarge:
                return FormulaVerdict(open=TOO_LARGE)
            for automaton in automata.refuting:
                product = self.product(automata, automaton)
                is_finite = automaton.is_finite and not needs_lasso
                if is_finite and not product.meets_goal:
                    continue
                is_cut |= product.is_cut and not is_finite
                found = self.counterexample(product, formula, needs_lasso=needs_lasso)
                if found is not None and found.states:
                    return found
                unconfirmed = unconfirmed or found
        if unconfirmed:
            return unconfirmed
        if is_cut or self.is_undefined_beyond:
            return FormulaVerdict(open=CUT)
        if assumed not in self._has_run:
            product = self.product(automata, automata.assumed)
            self._has_run[assumed] = product.is_cut or product.find_fair_parts(one_is_enough=True)
        if not self._has_run[assumed]:
            return FormulaVerdict(open=f"{EMPTY_CLAIM}; weaken the fairness", fair_run=False)
        return FormulaVerdict(fair_run=True)

    def finite_counterexample(self, formulas: Iterable[Formula]) -> FormulaVerdict[State] | None:
        """A finite run that refutes a case of a claim. The graph may be that of a search so far."""
        for formula in formulas:
            try:
                automata = Automata(formula, TRUE)
            except AutomatonTooLarge:
                return None
            for automaton in (one for one in automata.refuting if one.is_finite):
                product = self.product(automata, automaton)
                if product.meets_goal:
                    found = self.counterexample(product, formula, needs_lasso=False)
                    if found is not None and found.states:
                        return found
        return None

    def counterexample(
        self, product: Product, formula: Formula, *, needs_lasso: bool
    ) -> FormulaVerdict[State] | None:
        """A run that the product accepts. It has no states if only views make it one."""
        has_loop = product.find_fair_parts()
        if product.meets_goal and not needs_lasso and (path := product.path_to_goal()):
            states = self._along([self.initial_state(path.start)], path.steps)
            # The automaton reads a state together with the step out of it, which may be of no use.
            while len(states) > 1 and Run(states[:-1], None, self.is_true).refutes(formula):
                states.pop()
            if not states:
                return FormulaVerdict(open=ONLY_VIEWS)
            return FormulaVerdict(states, None, formula, fair_run=has_loop or None)
        if not has_loop:
            return None
        path = product.path_to_fair_part()
        loop = product.fair_loop(path.end)
        states = self._along([self.initial_state(path.start)], path.steps)
        rounds: dict[State, int] = {}
        views: dict[Hashable, int] = {}
        of_views: FormulaVerdict[State] = FormulaVerdict(open=ONLY_VIEWS)
        # Under symmetry, a round may end in a renaming of the view with which it has begun.
        while states and states[-1] not in rounds and len(rounds) <= _MOST_ROUNDS * len(views):
            rounds[states[-1]] = len(states) - 1
            first = views.setdefault(self.view_of(states[-1]), len(states) - 1)
            if first < len(states) - 1 and not of_views.views:
                of_views = of_views._replace(views=tuple(states), loop=first, fair_run=True)
            states = self._along(states, loop)
        if not states or states[-1] not in rounds:
            return of_views
        start = rounds[states[-1]]
        # The automaton may need a round or two to settle, which the run itself does not.
        while 0 < start < len(states) - 1 and states[start - 1] == states[-2]:
            states.pop()
            start -= 1
        return FormulaVerdict(states, start, formula, fair_run=True)

    def _along(self, states: list[State], steps: Iterable[Step]) -> list[State]:
        """Extend a run by some steps. The result is empty if it cannot take them."""
        for step in steps:
            if step.edge is not None:
                after = self.successor(states[-1], step.edge)
                if after is None:
                    return []
                states.append(after)
        return states
