"""Finds fair lassos of a given length that refute claims of progress.

The last state of the run equals an earlier one, or the run stays in it. A fair loop may have to
pass a state twice, so these runs have a solver of their own, which allows that.

"No step of this obligation is enabled" speaks of all arguments and choices, and there may be too
many obligations to list. So fairness is added on demand. The reference names a step that a lasso
neglects; from then on, a loop in which that very step is enabled has to meet its obligation. Every
fair lasso satisfies this, and the unfair one does not.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, field, replace

import z3

from quorate.language.ir.nodes import Fairness, Property, PropertyKind
from quorate.language.progress import FairnessObligation, assumed_fairness, cases, obligations_met
from quorate.language.semantics import FairnessSemantics
from quorate.language.values.core import State
from quorate.support.plurals import counted
from quorate.traces.claims.lassos import judge_lasso

from ...result import Violation
from ..confirmation import TraceConfirmer
from . import bits, compare
from .bits import Bit
from .names import added, numbered
from .system import SmtPredicate, SmtTransition
from .unrolling import TransitionUnrolling, unknowns

_TRUE = SmtPredicate(True, ())


class LivenessFormulas:
    """The predicates of a claim of progress over `x`: goal and `when` of each case, and `once`."""

    def __init__(self, item: Property, formulas: TransitionUnrolling) -> None:
        self.item = item
        self.cases = [
            (
                formulas.predicate(case.predicate),
                formulas.predicate(case.when) if case.when else _TRUE,
            )
            for case in cases(item, formulas.system.types.universe)
        ]
        self.once = formulas.predicate(item.once) if item.once else _TRUE
        self._fairness_traps = [
            (bits.both(formulas.constraint.holds, condition), trap)
            for name, step in formulas.fair_steps.items()
            if name in item.fairness
            for condition, trap in step.endings
        ]

    @property
    def of_a_state(self) -> SmtPredicate:
        """The claim as a state can break it: only by leaving a predicate without a value."""
        predicates = (self.once, *(one for case in self.cases for one in case))
        traps = (trap for predicate in predicates for trap in predicate.traps)
        return SmtPredicate(True, (*traps, *self._fairness_traps))


@dataclass
class _FairnessFormulas:
    """An obligation: that it is `taken` from `x` to `y`, and conditions that enable it in `x`."""

    taken: Bit
    enabling: list[Bit] = field(default_factory=list)


class LassoSearch:
    """Runs that grow state by state. There is no lasso of up to `searched` states.

    `exhausted` says that no run is longer than that.
    """

    def __init__(self, formulas: TransitionUnrolling, confirmed: TraceConfirmer) -> None:
        claims = (one for one in confirmed.properties if one.kind.of_runs)
        self.claims = [LivenessFormulas(one, formulas) for one in claims]
        self.searched = 0
        self.exhausted = not self.claims
        self._formulas = formulas
        self._confirmed = confirmed
        self._ir = confirmed.instance.ir
        self._solver = formulas.solver()
        self._in_loop: dict[int, z3.BoolRef] = {}  # by level
        self._known: dict[FairnessObligation, _FairnessFormulas] = {}

    def longer(self) -> Iterator[Violation]:
        """Yield a lasso with one more state for each claim that has one.

        Raises LimitReached, SolverGaveUp and InternalDisagreement.
        """
        if self.exhausted:
            return
        last = self.searched + 1
        self._extend(last)
        if not self._solver.finds(f"a run of {counted(last, 'state')}, equal ones too"):
            self.exhausted = True
            return
        closed = self._closed(last)
        for claim in self.claims:
            wanted = bits.every((closed, self._refuted(claim), self._fault_free(claim, last)))
            literal = self._solver.literal(wanted)
            if found := self._fair_lasso(claim.item, literal, last):
                yield found
            self._solver.add(bits.negation(literal))
        self.searched = last

    def _fair_lasso(self, item: Property, wanted: z3.BoolRef, last: int) -> Violation | None:
        solver = self._solver
        confirmed = self._confirmed
        due = [one for one in self._known if one.fairness.name in item.fairness]
        while True:
            solver.add(bits.implies(wanted, bits.every(self._fair(one, last) for one in due)))
            if not solver.finds(f"{item.name}: a lasso of {counted(last, 'state')}", wanted):
                return None
            model = solver.model()
            run = confirmed.run([self._formulas.read(level, model) for level in self._in_loop])
            loop = [bits.holds(one, model) for one in self._in_loop.values()].index(True)
            trace = replace(confirmed.trace(run, item.name, item.kind.value), loop=loop)
            told = judge_lasso(trace, confirmed.evaluator, self._ir, confirmed.instance.universe)
            if told.answer:
                return confirmed.lasso(run, loop, item)
            states = dict.fromkeys(run.states[loop:])
            fairness = assumed_fairness(self._ir, item)
            due = self._enabled_steps(fairness, states)
            if told.neglected is not None:
                due += obligations_met(fairness, told.neglected[1])
            if not sum(self._learn(obligation, state) for obligation in due for state in states):
                raise confirmed.disagreement(f"a lasso is fair, but {told.reason}", run.last)

    # --- The run ---

    def _extend(self, level: int) -> None:
        formulas = self._formulas
        add = self._solver.add
        self._in_loop[level] = bits.fresh_bit(numbered("in the loop", level))
        add(formulas.state(level).fits)
        add(formulas.at(formulas.constraint.holds, level))
        if level == 1:
            add(formulas.initial())
            return
        add(formulas.at(formulas.transition, level - 1))
        add(formulas.differ(level, level - 1))
        add(bits.implies(self._in_loop[level - 1], self._in_loop[level]))

    def _closed(self, last: int) -> Bit:
        """That the first state of the loop equals the last state, or is the last."""
        parts: list[Bit] = [self._in_loop[last]]
        for level in range(1, last):
            other = bits.both(self._in_loop[level], self._formulas.differ(level, last))
            parts.append(bits.implies(other, self._in_loop.get(level - 1, False)))
        return bits.every(parts)

    def _recurs(self, bit: Bit, before: int | None = None) -> Bit:
        """That something is true in the loop. For a step, give the last level as `before`."""
        return bits.some(
            bits.both(inside, self._formulas.at(bit, level))
            for level, inside in self._in_loop.items()
            if level != before
        )

    def _stays(self, bit: Bit, before: int | None = None) -> Bit:
        return bits.negation(self._recurs(bits.negation(bit), before))

    def _refuted(self, claim: LivenessFormulas) -> Bit:
        kind = claim.item.kind
        return bits.some(self._fails(kind, goal.holds, when.holds) for goal, when in claim.cases)

    def _fails(self, kind: PropertyKind, goal: Bit, when: Bit) -> Bit:
        unmet = bits.negation(goal)
        at = self._formulas.at
        if kind is PropertyKind.EVENTUALLY_ALWAYS:
            return self._recurs(unmet)
        if kind is PropertyKind.EVENTUALLY:
            return bits.every(at(unmet, level) for level in self._in_loop)
        waits: Bit = False
        for level in self._in_loop:
            waits = bits.both(bits.either(waits, at(when, level)), at(unmet, level))
        return bits.both(waits, self._stays(unmet))

    def _fault_free(self, claim: LivenessFormulas, last: int) -> Bit:
        """That the loop satisfies `once` and `faults_stop`."""
        settled = self._stays(claim.once.holds)
        if not claim.item.faults_stop:
            return settled
        pairs = zip(self._ir.actions, self._formulas.transitions, strict=True)
        faultless = bits.some(taken for action, taken in pairs if not action.kind.is_fault)
        return bits.both(settled, self._stays(faultless, last))

    # --- Fairness ---

    def _enabled_steps(
        self, fairness: Iterable[Fairness], states: Collection[State]
    ) -> list[FairnessObligation]:
        """The obligations of each fairness with a `step` that some states enable."""
        semantics = self._confirmed.evaluator
        found = []
        for assumed in (assumed for assumed in fairness if assumed.step is not None):
            assert isinstance(semantics, FairnessSemantics)
            for state in states:
                enabled = semantics.fairness_enabled(assumed.name, state)
                found += [FairnessObligation(assumed, "", case) for case in enabled]
        return list(dict.fromkeys(found))

    def _fair(self, obligation: FairnessObligation, last: int) -> Bit:
        known = self._known[obligation]
        enabled = bits.some(known.enabling)
        owed = self._recurs(enabled) if obligation.fairness.strong else self._stays(enabled)
        return bits.implies(owed, self._recurs(known.taken, last))

    def _learn(self, obligation: FairnessObligation, state: State) -> bool:
        """Note arguments and choices that enable an obligation in a state. True if that is new."""
        formulas = self._formulas
        system = self._formulas.system
        if obligation not in self._known:
            self._known[obligation] = _FairnessFormulas(self._taken(obligation))
        known = self._known[obligation]
        ways = (bits.both(given, self._leaves(step)) for step, _, given in self._steps(obligation))
        enabled = bits.term(bits.some(ways))
        solver = formulas.solver(formulas.before.fits)
        solver.add(system.is_state(system.known(state).variables, formulas.before))
        solver.add(bits.both(enabled, bits.negation(bits.some(known.enabling))))
        if not solver.finds(f"a step of {obligation.fairness.name}"):
            return False
        model = solver.model()
        values = [(one, model.eval(one, True)) for one in _inputs(enabled).values()]
        known.enabling.append(z3.simplify(z3.substitute(enabled, *values)))
        return True

    def _taken(self, obligation: FairnessObligation) -> Bit:
        """That a step meets an obligation, with unknowns of its own: it may meet several."""
        ways = (bits.both(given, to) for _, to, given in self._steps(obligation))
        taken = bits.term(bits.some(ways))
        own = [
            (one, z3.Const(numbered(added(name, "duty"), len(self._known)), one.sort()))
            for name, one in _inputs(taken).items()
        ]
        found: Bit = z3.substitute(taken, *own)
        return found

    def _steps(self, obligation: FairnessObligation) -> Iterator[tuple[SmtTransition, Bit, Bit]]:
        """Yield each action of an obligation: its step, that it leads to `y`, and arguments."""
        formulas = self._formulas
        fairness = obligation.fairness
        constant = formulas.system.types.constant
        actions = (obligation.action,) if obligation.action else fairness.actions
        ways = list(zip(formulas.steps, formulas.transitions, strict=True))
        if fairness.step is not None:
            step = formulas.fair_steps[fairness.name]
            arrives = formulas.system.is_state(step.target, formulas.after)
            ways = [(step, bits.both(step.enabled, arrives))]
        for step, leads in ways:
            assert step.action is not None
            if step.action.name in actions or fairness.step:
                types = {one.name: one.type for one in step.action.parameters}
                names = types if fairness.per is None or fairness.step else fairness.per
                given = bits.every(
                    compare.equal(step.parameters[name], constant(value, types[name]))
                    for name, value in zip(names, obligation.values, strict=True)
                )
                yield step, leads, given

    def _leaves(self, step: SmtTransition) -> Bit:
        """That a step changes `x`, or ends at a bound or a trap: neither makes a run stop."""
        same = self._formulas.system.is_state(step.target, self._formulas.before)
        traps = (condition for condition, _ in step.endings)
        return bits.some((bits.both(step.enabled, bits.negation(same)), step.cut, *traps))


def _inputs(formula: z3.BoolRef) -> dict[str, z3.ExprRef]:
    """The unknowns that stand for arguments and choices."""
    return {name: one for name, one in unknowns([formula]).items() if name.startswith("i.")}
