"""Checks a trace's claim against the semantics of its spec."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial

from quorate.language.evaluation.evaluator import IREvaluator
from quorate.language.evaluation.traps import is_limit
from quorate.language.ir.nodes import Property, PropertyKind, Refinement, SpecIR, TrapKind
from quorate.language.ir.walk import state_read
from quorate.language.ltl.formulas import Operator, atoms_of
from quorate.language.outline import inspector_of, judges_start, semantics_of
from quorate.language.progress import cases
from quorate.language.semantics import (
    FairnessSemantics,
    Semantics,
    TemporalSemantics,
    WideSemantics,
)
from quorate.language.values.core import State
from quorate.language.values.labels import Trap, Trapped
from quorate.language.values.universe import Universe

from ..formatting import step_text
from ..trace import OF_RUNS, Trace, TraceError
from . import lassos

SEARCH_LIMIT = 100_000
"""States looked at to see that a property has become impossible."""


@dataclass(frozen=True)
class ClaimVerdict:
    """The result of checking a claim, with its reason. `answer` is None if undecided."""

    answer: bool | None
    reason: str


@dataclass(frozen=True)
class _TraceUnderCheck:
    trace: Trace
    semantics: Semantics
    ir: SpecIR
    universe: Universe

    @property
    def name(self) -> str:
        return self.trace.meta.property

    @property
    def last(self) -> State:
        return self.trace.states[-1]


def verify_claim(
    trace: Trace, semantics: Semantics, ir: SpecIR, universe: Universe
) -> ClaimVerdict:
    """Check the claim of a trace whose steps are known to be valid.

    Raises TraceError where the spec has no such property.
    """
    kind = trace.meta.property_kind
    name = trace.meta.property
    judge = _JUDGES.get(kind)
    if judge is None:
        return ClaimVerdict(True, "the trace makes no claim")
    if kind not in ("deadlock", "bounds", "assertion"):
        _check_name(name, kind, ir)
    try:
        return judge(_TraceUnderCheck(trace, semantics, ir, universe))
    except Trapped as trapped:
        if trapped.trap.kind is TrapKind.ASSERT and kind in ("always", "step"):
            return ClaimVerdict(True, f"{name} fails: {trapped.trap.message}")
        return ClaimVerdict(
            None, f"{name} cannot be evaluated in the last state: {trapped.trap.message}"
        )


def trapping_property(
    semantics: Semantics,
    universe: Universe,
    properties: Sequence[Property],
    refinements: Sequence[Refinement],
    state: State,
    after: State | None = None,
    *,
    is_initial: bool = False,
) -> tuple[str, Trap] | None:
    """Find a property that traps in a state or, with `after`, on a step; return it with the trap.

    Mappings to abstract specs are evaluated too and, in a state, the constraint.
    """
    where = state if after is None else after
    tries: list[tuple[str, Callable[[], object]]] = [
        (item.name, partial(semantics.holds, item.name, state, after))
        for item in properties
        if (item.kind.of_steps is (after is not None) and not item.kind.of_runs)
        or (is_initial and judges_start(item))
    ]
    tries += [(one.name, partial(semantics.abstract, one.name, where)) for one in refinements]
    tries += [
        (item.name, partial(_atoms, semantics, item, universe, state, after))
        for item in properties
        if item.kind is PropertyKind.TEMPORAL
    ]
    if after is None:
        for item in properties:
            tries += [(item.name, partial(_conditions, semantics, item, state, universe))]
        tries.append(("the constraint", partial(semantics.allowed, state)))
    for name, attempt in tries:
        try:
            attempt()
        except Trapped as trapped:
            return name, trapped.trap
    return None


def _atoms(
    semantics: Semantics, item: Property, universe: Universe, state: State, after: State | None
) -> None:
    """Evaluate the predicates of a temporal formula, or else its actions. Raises `Trapped`."""
    assert isinstance(semantics, TemporalSemantics)
    formulas = [semantics.formula_of(item.name, case.arguments) for case in cases(item, universe)]
    for formula in (*formulas, *semantics.assumed_formulas().values()):
        for atom, kind in atoms_of(formula).items():
            if (kind is Operator.ACTION) is (after is not None) and after != state:
                semantics.atom_holds(atom, state, after)


def _conditions(semantics: Semantics, item: Property, state: State, universe: Universe) -> None:
    """Evaluate `when`, `once`, goal and fairness of a claim of progress. Raises `Trapped`."""
    for arguments, _, _ in cases(item, universe):
        if item.kind.of_runs and item.kind is not PropertyKind.TEMPORAL:
            semantics.holds(item.name, state, arguments=arguments)
        if item.when is not None:
            semantics.demands(item.name, state, arguments=arguments)
    if item.once is not None:
        semantics.settled(item.name, state)
    if item.fairness and isinstance(semantics, FairnessSemantics):
        for name in filter(semantics.has_formula, item.fairness):
            semantics.fairness_enabled(name, state)


def variables_read(name: str, ir: SpecIR) -> frozenset[str]:
    """The variables that a property reads; empty where the spec has no such property."""
    if inspector := inspector_of(ir):
        return inspector.variables_read(name)
    reads = (state_read(item.predicate) for item in ir.properties if item.name == name)
    return next(reads, frozenset())


def _check_name(name: str, kind: str, ir: SpecIR) -> None:
    kinds = {one.name: one.kind.value for one in ir.properties}
    kinds |= {one.name: "refinement" for one in ir.refinements}
    if name not in kinds:
        allowed = ", ".join(kinds) or "none"
        raise TraceError(f"{ir.name} has no claim {name!r}; it has: {allowed}")
    if kinds[name] != ("always" if kind == "inductive" else kind):
        raise TraceError(f"the trace has {name} as {kind!r}; in {ir.name} it is {kinds[name]!r}")


def _state(subject: _TraceUnderCheck, wanted: bool = False) -> ClaimVerdict:
    name = subject.name
    if subject.semantics.holds(name, subject.last):
        return ClaimVerdict(wanted, f"{name} holds in the last state")
    found = "does not hold" if wanted else "is violated"
    return ClaimVerdict(not wanted, f"{name} {found} in the last state")


def _inductive(subject: _TraceUnderCheck) -> ClaimVerdict:
    name = subject.name
    states = subject.trace.states
    if not all(subject.semantics.holds(name, state) for state in states[:-1]):
        return ClaimVerdict(False, f"{name} is violated before the last step")
    try:
        kept = subject.semantics.holds(name, subject.last)
    except Trapped:
        kept = False
    if kept:
        return ClaimVerdict(False, f"{name} is kept by the last step")
    return ClaimVerdict(
        True, f"the last step breaks {name}; whether the first state is reachable is not looked at"
    )


def _step(subject: _TraceUnderCheck, wanted: bool = False) -> ClaimVerdict:
    name = subject.name
    if len(subject.trace.states) < 2:
        if not any(claim.name == name for claim in filter(judges_start, subject.ir.properties)):
            return ClaimVerdict(False, "the trace has no step")
        if subject.semantics.holds(name, subject.last):
            return ClaimVerdict(False, f"{name} allows the initial state")
        return ClaimVerdict(True, f"{name} does not allow the initial state")
    holds = subject.semantics.holds(name, subject.trace.states[-2], subject.last)
    found = "holds on" if holds else "is violated by"
    return ClaimVerdict(holds is wanted, f"{name} {found} the last step")


def _deadlock(subject: _TraceUnderCheck) -> ClaimVerdict:
    semantics = subject.semantics
    enabled = semantics.successors(subject.last)
    if enabled and not (isinstance(semantics, WideSemantics) and semantics.was_stuck(subject.last)):
        return ClaimVerdict(False, f"{step_text(enabled[0].label)} is enabled in the last state")
    if semantics.cut(subject.last):
        unbounded = semantics_of(subject.ir, subject.universe, bounded=False)
        for step in unbounded.successors(subject.last):
            reason = f"only a bound keeps {step_text(step.label)} from the last state"
            return ClaimVerdict(False, reason)
    return ClaimVerdict(True, "no step is enabled in the last state")


def _bounds(subject: _TraceUnderCheck) -> ClaimVerdict:
    step = subject.trace.meta.trap
    if step is None:
        return _valueless(subject)
    for transition in subject.semantics.taken(subject.last, step.label):
        if transition.label.is_told_as(step.label) and isinstance(transition.target, Trap):
            return ClaimVerdict(True, f"{step_text(step.label)}: {transition.target.message}")
    return ClaimVerdict(False, f"{step_text(step.label)} does not fail in the last state")


def _assertion(subject: _TraceUnderCheck) -> ClaimVerdict:
    """Check that an assertion fails: in the trace's last step, or else in a property."""
    ir = subject.ir
    semantics = subject.semantics
    step = subject.trace.meta.trap
    found: list[tuple[str, State | Trap] | None]
    if step is None:
        items = [one for one in ir.properties if one.name == subject.name] or ir.properties
        ends = (subject.trace.states[-1:], subject.trace.states[-2:])
        found = [
            trapping_property(semantics, subject.universe, items, ir.refinements, *states)
            for states in ends
        ]
    else:
        taken = semantics.taken(subject.last, step.label)
        found = [(step_text(t.label), t.target) for t in taken if t.label.is_told_as(step.label)]
    for name, trap in filter(None, found):
        if isinstance(trap, Trap) and trap.kind is TrapKind.ASSERT:
            return ClaimVerdict(True, f"{name} fails: {trap.message}")
    return ClaimVerdict(False, "no assertion fails at the end of the trace")


def _valueless(subject: _TraceUnderCheck) -> ClaimVerdict:
    """Check that a property traps at the end of a `bounds` trace that has no failing step."""
    ir = subject.ir
    semantics = subject.semantics
    states = subject.trace.states
    search = partial(trapping_property, semantics, subject.universe, ir.properties, ir.refinements)
    found = search(states[-1])
    if found is None:
        found = search(*states[-2:]) if len(states) > 1 else search(states[0], is_initial=True)
    if found is None:
        return ClaimVerdict(False, "every claim can be evaluated in the last state")
    name, trap = found
    return ClaimVerdict(True, f"{name} cannot be evaluated: {trap.message}")


def _refinement(subject: _TraceUnderCheck) -> ClaimVerdict:
    from quorate.language.cpython.semantics import CPythonSemantics

    name = subject.name
    states = subject.trace.states
    refinement = next(one for one in subject.ir.refinements if one.name == name)
    before = states[-2] if len(states) > 1 else None
    if isinstance(subject.semantics, CPythonSemantics):
        *_, fit = subject.semantics.refines(name, states)
    else:
        fit = fits(refinement, subject.semantics, subject.universe, before, states[-1])
    if isinstance(fit, Trap):
        return ClaimVerdict(None, f"{name} cannot be decided: in the abstract spec, {fit.message}")
    if before is None:
        return ClaimVerdict(not fit, f"the first state is {'' if fit else 'not '}initial in {name}")
    return ClaimVerdict(not fit, f"the last step is {'a' if fit else 'no'} step of {name}")


def fits(
    refinement: Refinement,
    semantics: Semantics,
    universe: Universe,
    before: State | None,
    after: State,
) -> bool | Trap:
    """Return True if a step maps to an abstract step or a stutter.

    Without `before`, check for an abstract initial state. Raises `Trapped` if the mapping traps.
    A `Trap` is the limit that kept the abstract spec from showing all its steps.
    """
    image = semantics.abstract(refinement.name, after)
    target = IREvaluator(refinement.abstract, universe)
    if before is None:
        ends = target.initial_states()
    elif (start := semantics.abstract(refinement.name, before)) == image:
        return True
    else:
        ends = [one.target for one in target.successors(start)]
    limits = (end for end in ends if isinstance(end, Trap) and is_limit(end))
    return image in ends or next(limits, False)


def _always_possible(subject: _TraceUnderCheck) -> ClaimVerdict:
    name = subject.name
    if not subject.semantics.demands(name, subject.last):
        return ClaimVerdict(False, f"{name} does not have to stay in reach from the last state")
    found = _can_reach_goal(subject)
    if found is None:
        return ClaimVerdict(None, f"more than {SEARCH_LIMIT} states to look at for {name}")
    if found:
        return ClaimVerdict(False, f"{name} can still be reached from the last state")
    return ClaimVerdict(True, f"no state with {name} can be reached from the last state")


def _can_reach_goal(subject: _TraceUnderCheck) -> bool | None:
    """Return True if the actions that the claim names can reach it; None beyond SEARCH_LIMIT."""
    semantics = subject.semantics
    by = next(one.by for one in subject.ir.properties if one.name == subject.name)
    seen = {subject.last}
    queue = deque(seen)
    # The evaluator says which steps there are: the reference takes long to try all.
    evaluator = semantics_of(subject.ir, subject.universe)
    while queue:
        state = queue.popleft()
        if semantics.holds(subject.name, state):
            return True
        if not semantics.allowed(state):
            # Beyond the state constraint: looked at, but not left.
            continue
        steps = (one.label for one in evaluator.successors(state) if one.label.action in by)
        for label in {(one.action, one.parameters): one for one in steps}.values():
            for transition in semantics.taken(state, label):
                if not isinstance(transition.target, Trap) and transition.target not in seen:
                    seen.add(transition.target)
                    queue.append(transition.target)
        if len(seen) > SEARCH_LIMIT:
            return None
    return False


def _lasso(subject: _TraceUnderCheck) -> ClaimVerdict:
    found = lassos.judge_lasso(subject.trace, subject.semantics, subject.ir, subject.universe)
    if not (found.answer and subject.trace.is_lasso):
        return ClaimVerdict(found.answer, found.reason)
    return ClaimVerdict(True, f"{found.reason}; the run {subject.trace.ending}, and is fair")


_Judge = Callable[[_TraceUnderCheck], ClaimVerdict]
_JUDGES: dict[str, _Judge] = {
    "always": _state,
    "inductive": _inductive,
    "sometimes": partial(_state, wanted=True),
    "step": _step,
    "sometimes_step": partial(_step, wanted=True),
    "deadlock": _deadlock,
    "bounds": _bounds,
    "assertion": _assertion,
    "refinement": _refinement,
    "always_possible": _always_possible,
    **dict.fromkeys(OF_RUNS, _lasso),
}
