"""Tests the result of a search against the temporal conjuncts of a specification.

A search ignores those conjuncts, so it may find a run that no behaviour begins with. An invariant
that holds in its larger graph holds in every behaviour, but there may be none.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from functools import cache, cached_property, partial
from typing import Any

from quorate.language.base.kinds import PropertyKind
from quorate.language.instance import Instance
from quorate.language.ltl import formulas as ltl
from quorate.language.ltl.automata import AutomatonTooLarge
from quorate.language.ltl.formulas import Formula, Operator
from quorate.language.ltl.runs import Run
from quorate.language.machine import Machine, MachineState, PropertyRule, TemporalRule
from quorate.language.outline import SpecOutline
from quorate.language.semantics import TemporalSemantics
from quorate.language.values.labels import Trapped
from quorate.support.limits import LimitReached, Stop
from quorate.support.omissions import OmissionKind
from quorate.traces.claims.lassos import with_unassumed
from quorate.traces.trace import OF_RUNS, Trace

from ..result import (
    CheckResult,
    PropertyVerdict,
    Verdict,
    Violation,
    conclusion,
    remark_lines,
)
from .cpython.cycles import LivenessVerdict
from .cpython.product import Condition, FormulaJudge
from .cpython.search import CPythonStateSearch, PythonSearchLimits

MOST_STATES = 20_000
"""The size of the largest spec in which a counterexample is continued to a behaviour."""

_DEADLOCK = "deadlock"
_SAFETY = PropertyKind.ALWAYS.value, PropertyKind.STEP.value, _DEADLOCK


def within_specification(
    result: CheckResult, instance: Instance, seconds: float | None
) -> CheckResult:
    """The result without passes that rest on excluded states, and with a doubt if all are."""
    outline = instance.ir
    if not (isinstance(outline, SpecOutline) and isinstance(outline.semantics, TemporalSemantics)):
        return result
    semantics = outline.semantics
    assumed = semantics.assumed_formulas()
    if not assumed:
        return result
    excluding = [name for name, formula in assumed.items() if not ltl.is_liveness(formula)]
    if result.verdict is Verdict.HOLDS and not any(result.claims.fair_runs.values()):
        exists = _Behaviours(semantics, semantics.machine, seconds).exists()
        names = ", ".join(assumed)
        if exists is None:
            unknown = OmissionKind.NO_BEHAVIOUR.of(f"no run is known to satisfy {names}")
            remedy = "check a smaller instance"
            result = result.omitting(replace(unknown, is_doubt=bool(excluding), own_remedy=remedy))
        elif not exists:
            why = f"the specification has no behaviour, since no fair run satisfies {names}"
            result = result.omitting(OmissionKind.NO_BEHAVIOUR.of(why))
    if excluding:
        result = _with_excluded_states(result, semantics.machine, ", ".join(excluding))
    return result


def _with_excluded_states(result: CheckResult, machine: Machine, conjuncts: str) -> CheckResult:
    """A result in which witnesses and claims about the search are undecided."""
    of_search = {claim.name for claim in machine.unchecked if claim.of_search}
    names = [
        name
        for name, verdict in result.properties.items()
        if verdict is PropertyVerdict.REACHED
        or (verdict is PropertyVerdict.HOLDS and name in of_search)
    ]
    result = replace(
        result.omitting(OmissionKind.EXCLUDED_STATES.of(conjuncts)),
        properties={**result.properties, **dict.fromkeys(names, PropertyVerdict.INCONCLUSIVE)},
    )
    if result.violations or not names:
        return result
    why = f"it may rest on states that the specification excludes ({conjuncts})"
    verdict, reason = conclusion((), result.reason, *remark_lines((name, why) for name in names))
    return replace(
        result,
        verdict=verdict,
        reason=reason,
        claims=replace(
            result.claims,
            undecided=(*result.claims.undecided, *names),
            passed_by_tlc=(*result.claims.passed_by_tlc, *names),
        ),
    )


def without_excluded_runs(
    result: CheckResult, instance: Instance, seconds: float | None
) -> CheckResult:
    """The result with only those counterexamples that a behaviour of the spec may begin with.

    The others become `unconfirmed`. If that is not decided within the limits, a doubt says so.
    """
    outline = instance.ir
    if not (isinstance(outline, SpecOutline) and isinstance(outline.semantics, TemporalSemantics)):
        return result
    names = ", ".join(outline.semantics.assumed_formulas())
    if not (names and result.violations):
        return result
    behaviours = _Behaviours(outline.semantics, outline.semantics.machine, seconds)
    kept: list[Violation] = []
    excluded: list[Violation] = []
    is_in_doubt = False
    for violation in result.violations:
        trace = violation.trace
        if trace is None or violation.kind in OF_RUNS:
            kept.append(violation)
            if trace and trace.loop is None and not result.claims.fair_runs.get(violation.property):
                is_in_doubt = True
            continue
        found = behaviours.verdict(violation) if violation.kind in _SAFETY else None
        noted = replace(violation, trace=with_unassumed(trace, outline))
        if found and found.finding:
            kept.append(replace(violation, trace=behaviours.trace_like(trace, found)))
            if not found.fair_run:
                is_in_doubt = True
        elif found or (violation.kind in _SAFETY and behaviours.refutes(trace)):
            excluded.append(noted)
        else:
            kept.append(noted)
            is_in_doubt = True
    if is_in_doubt:
        result = result.omitting(OmissionKind.UNASSUMED_FORMULA.of(names))
    return _with_violations(result, kept, excluded, names)


def _with_violations(
    result: CheckResult, kept: Sequence[Violation], excluded: Sequence[Violation], conjuncts: str
) -> CheckResult:
    if not excluded:
        return replace(result, violations=tuple(kept))
    names = [violation.property for violation in excluded]
    why = (
        f"the search has stopped at a counterexample that the specification excludes ({conjuncts});"
        " let the next-state relation exclude it too"
    )
    verdict, reason = conclusion(kept, *remark_lines((name, why) for name in names))
    return replace(
        result,
        verdict=verdict,
        reason=reason,
        properties={**result.properties, **dict.fromkeys(names, PropertyVerdict.INCONCLUSIVE)},
        violations=tuple(kept),
        cut_short=True,
        claims=replace(
            result.claims,
            possible_violations=(*result.claims.possible_violations, *excluded),
            undecided=() if kept else tuple(names),
        ),
    )


class _Behaviours:
    """The fair runs that satisfy all conjuncts of a specification."""

    def __init__(
        self, semantics: TemporalSemantics, machine: Machine, seconds: float | None
    ) -> None:
        self._semantics = semantics
        self._machine = machine
        self._assumed = ltl.all_of(semantics.assumed_formulas().values())
        limits = PythonSearchLimits(states=MOST_STATES, seconds=seconds)
        self._search = CPythonStateSearch(machine, (), limits, graph=True)

    def refutes(self, trace: Trace) -> bool:
        """True if a conjunct is false whatever follows a trace."""
        with suppress(Trapped):
            return Run(trace.states, None, self._semantics.atom_holds).refutes(self._assumed)
        return False

    @cached_property
    def _is_complete(self) -> bool:
        return not (self._search.run() or self._search.failures)

    def verdict(self, violation: Violation) -> LivenessVerdict | None:
        """The verdict on a violated claim as a temporal formula; None if it is not known."""
        claim = self._claim(violation.property, PropertyKind.TEMPORAL, self._formula(violation))
        with self._machine.entered(), suppress(LimitReached, MemoryError, AutomatonTooLarge):
            if self._is_complete:
                found = FormulaJudge(self._search).answer(claim)
                is_defined = found.finding is None or found.finding.trap is None
                return found if is_defined and (found.fair_run is False or not found.open) else None
        return None

    def exists(self) -> bool | None:
        """True if there is one, or a run that a constraint cuts; None if that is not known.

        A lasso among the first states of a large spec is enough.
        """
        search = self._search
        claim = self._claim("", PropertyKind.EVENTUALLY, ltl.FALSE)
        with self._machine.entered(), suppress(LimitReached, MemoryError, AutomatonTooLarge):
            stop = search.run()
            if (isinstance(stop, Stop) and stop.cancels) or search.failures:
                return None
            search.limits = search.limits._replace(states=None)
            found = FormulaJudge(search).answer(claim)
            if found.finding is not None:
                return True if found.finding.trap is None else None
            return None if stop else found.fair_run is not False
        return None

    def _claim(self, name: str, kind: PropertyKind, formula: Formula) -> PropertyRule:
        assumed = ltl.with_atoms(self._assumed, cache(self._condition))
        return PropertyRule(
            name,
            kind,
            bool,
            fairness=tuple(self._machine.rules.fairness),
            temporal=TemporalRule((formula,), assumed, lambda atom: (atom, ())),
        )

    def _condition(self, atom: Any) -> Condition:
        def holds(states: Sequence[MachineState]) -> bool:
            state, *later = map(self._machine.shown, states)
            return self._semantics.atom_holds(atom, state, later[0] if later else None)

        return Condition(holds)

    def _formula(self, violation: Violation) -> Formula:
        machine = self._machine

        def moves(states: Sequence[MachineState]) -> bool:
            return not machine.allowed(states[0]) or bool(machine.steps(states[0]))

        if violation.kind == _DEADLOCK:
            return ltl.always(Formula(Operator.PREDICATE, atom=Condition(moves)))
        claim = machine.rules.claims[violation.property]
        holds = partial(machine.is_true, claim.function)
        if not claim.kind.of_steps:
            return ltl.always(Formula(Operator.PREDICATE, atom=Condition(holds)))
        start = Condition(partial(machine.is_true, claim.initially))
        fails = Formula(Operator.ACTION, atom=Condition(lambda states: not holds(states)))
        return ltl.all_of(
            [Formula(Operator.PREDICATE, atom=start), ltl.always(ltl.negation(fails))]
        )

    def trace_like(self, trace: Trace, found: LivenessVerdict) -> Trace:
        """A trace about the same claim, along the run of a verdict."""
        assert found.finding is not None
        assert found.finding.path is not None
        states, labels = self._search.run_along(found.finding.path)
        return replace(trace, states=tuple(map(self._machine.shown, states)), labels=tuple(labels))
