"""Compares a compiled spec with its class under CPython, state by state."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from functools import partial
from typing import Any

from quorate.language.cpython.machine import SpecMachine
from quorate.language.cpython.rules import Function
from quorate.language.cpython.runner import GlobalMutationError
from quorate.language.cpython.snapshots import Snapshot
from quorate.language.declare.members import DeclarationError
from quorate.language.evaluation.evaluator import ClaimAtom, IREvaluator
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Refinement
from quorate.language.ltl.formulas import Operator, atoms_of
from quorate.language.machine import Predicate, PropertyRule
from quorate.language.reference import same_failure
from quorate.language.retries import AutoCapacityEvaluator
from quorate.language.semantics import SAFETY
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Trap, Trapped
from quorate.support.limits import LimitReached
from quorate.traces.formatting import show_briefly, step_text

from ...result import SecondOpinion
from .aliasing import cause_of
from .compiled import MemoizedEvaluator
from .sampling import CrossCheck, CrossCheckUnavailable, SemanticsMismatch, StatePair
from .steps import AbstractCrossChecker, StepCrossChecker


class CompilerCrossCheck(CrossCheck):
    """Holds a compiled instance against a machine, in its steps and in the named properties."""

    def __init__(
        self, instance: Instance, machine: SpecMachine, names: Iterable[str] | None
    ) -> None:
        self._instance = instance
        self._machine = machine
        machine.ordering = False  # The compiler has looked at that.
        asked = {*machine.rules.claims, *machine.rules.refinements} if names is None else {*names}
        claims = [machine.rules.claims[p.name] for p in instance.ir.properties if p.name in asked]
        self._of_steps = [one for one in claims if one.kind.of_steps]
        self._of_states = [one for one in claims if not one.kind.of_steps]
        self._atoms = _atoms_by_kind(claims)
        self._fair = any(one.fairness or one.temporal for one in claims)
        self._refinements = [one for one in instance.ir.refinements if one.name in asked]
        super().__init__(MemoizedEvaluator(instance.ir, AutoCapacityEvaluator(instance, instance)))
        self._abstract: dict[str, AbstractCrossChecker] = {}
        self._allowed: dict[Snapshot, bool] = {}
        self._at: StatePair | None = None

    def _has_failed(self) -> bool:
        return self._failed or self._comparer.ended

    def _opinion(self, work: Callable[[], object]) -> SecondOpinion:
        difference = obstacle = ""
        with self._machine.entered():
            try:
                self._comparer = StepCrossChecker(self._machine, self._compiled)
                work()
                self._failed |= self._comparer.ended
            except SemanticsMismatch as differs:
                cause = cause_of(self._machine, self._instance, self._path())
                difference = f"{differs}{cause and '; '}{cause}"
            except GlobalMutationError as error:
                difference = error.message
            except (DeclarationError, CrossCheckUnavailable, LimitReached) as error:
                obstacle = str(error)
        figures = len(self._states), self._whole, self._depth, self._runs
        return SecondOpinion(*figures, self._failed, difference, obstacle)

    def _path(self) -> list[tuple[Snapshot, Label | None]]:
        path = []
        at = self._at
        while at is not None:
            path.append((at.snapshot, at.label))
            at = at.before
        return path[::-1]

    def _starts(self) -> list[StatePair]:
        allowed = filter(self._judge, self._comparer.starts())
        return list({one.snapshot: one for one in allowed}.values())

    def _expand(self, visit: StatePair, only: str = "", *, new: bool = False) -> list[StatePair]:
        self._at = visit
        found = []
        for one in self._comparer.successors(visit, only):
            self._at = one
            seen = one.snapshot in self._allowed
            if self._fair and one.state == visit.state and one.snapshot != visit.snapshot:
                what = (
                    "changes only an order or what is shared, which fairness counts under CPython"
                )
                raise SemanticsMismatch(f"{step_text(one.label) if one.label else 'a step'} {what}")
            for claim in self._of_steps:
                self._compare(claim, "holds", claim.function, (visit, one))
            if one.state != visit.state:
                self._compare_atoms(Operator.ACTION, (visit, one))
            if not (new and seen) and self._judge(one):
                found.append(one)
        self._states.add(visit.state)
        return found

    def _judge(self, visit: StatePair) -> bool:
        """Compare all that is said about a state, once. True if it is inside the constraint."""
        if visit.snapshot not in self._allowed:
            self._at = visit
            for claim in self._of_states:
                for case in () if claim.temporal else claim.cases:
                    self._compare(claim, "holds", claim.function, (visit,), case)
                    self._compare(claim, "demands", claim.when, (visit,), case)
                self._compare(claim, "settled", claim.once, (visit,))
            self._compare_atoms(Operator.PREDICATE, (visit,))
            for refinement in self._refinements:
                self._compare_image(refinement, visit)
            own = partial(self._machine.allowed, visit.snapshot)
            theirs = self._compiled.value("allowed", "", [visit.state])
            self._allowed[visit.snapshot] = self._agreed("the constraint", own, theirs) is True
        return self._allowed[visit.snapshot]

    def _compare(
        self,
        claim: PropertyRule,
        method: str,
        function: Function | None,
        at: Sequence[StatePair],
        case: Any = (),
    ) -> None:
        if function is not None:
            own = partial(self._machine.is_true, function, [one.snapshot for one in at], case)
            theirs = self._compiled.value(method, claim.name, [one.state for one in at], case)
            self._failed |= self._agreed(claim.name, own, theirs) is False and claim.kind in SAFETY

    def _compare_atoms(self, kind: Operator, at: Sequence[StatePair]) -> None:
        """Compare the predicates of the formulas in a state, or their actions on a step."""
        snapshots = [one.snapshot for one in at]
        for atom, predicate in self._atoms[kind]:
            own = partial(self._machine.is_true, predicate, snapshots)
            self._agreed(str(predicate), own, self._compiled.atom(atom, [one.state for one in at]))

    def _compare_image(self, refinement: Refinement, visit: StatePair) -> None:
        """Compare a refinement's mapping, and the abstract spec in the state that it gives."""
        name = refinement.name

        def own() -> State:
            machine, snapshot = self._machine.abstract(name, visit.snapshot)
            if name not in self._abstract:
                evaluator = IREvaluator(refinement.abstract, self._instance.universe)
                compiled = MemoizedEvaluator(refinement.abstract, lambda work: work(evaluator))
                self._abstract[name] = AbstractCrossChecker(StepCrossChecker(machine, compiled))
            return self._abstract[name].comparer.values(snapshot)

        image = self._agreed(name, own, self._compiled.value("abstract", name, [visit.state]))
        if image is not None:
            try:
                self._abstract[name].compare(image)
            except SemanticsMismatch as differs:
                raise SemanticsMismatch(f"in {refinement.abstract.name}, {differs}") from None

    def _agreed(self, name: str, own: Callable[[], Any], theirs: Any) -> Any:
        """The value that both sides give, or None if both fail. Raises SemanticsMismatch."""
        try:
            ours = own()
        except Trapped as trapped:
            ours = trapped.trap
        if isinstance(ours, Trap) or isinstance(theirs, Trap):
            first, second = ([one] if isinstance(one, Trap) else [] for one in (ours, theirs))
            if same_failure(self._machine, first, second, own):
                self._failed = True
                return None
        elif ours == theirs:
            return theirs
        left, right = (
            f"fails ({one.message})" if isinstance(one, Trap) else f"is {show_briefly(one)}"
            for one in (ours, theirs)
        )
        label = self._at.label if self._at else None
        where = f"after {step_text(label)}" if label else "at the start"
        raise SemanticsMismatch(f"{where}, {name} {left} under CPython and {right} when compiled")


def _atoms_by_kind(
    claims: Iterable[PropertyRule],
) -> dict[Operator, list[tuple[ClaimAtom, Predicate]]]:
    """The atoms of the temporal formulas among some claims, each as both sides know it."""
    found: dict[Operator, list[tuple[ClaimAtom, Predicate]]] = defaultdict(list)
    for claim in claims:
        if rule := claim.temporal:
            kinds = {atom: kind for one in rule.formulas for atom, kind in atoms_of(one).items()}
            for atom, kind in kinds.items():
                found[kind].append((ClaimAtom(claim.name, atom), rule.predicate_of(atom)[0]))
    return found
