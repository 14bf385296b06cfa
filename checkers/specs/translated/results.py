"""Turns the result on a translation into one on the spec, as the plain engine would give it."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import replace
from itertools import pairwise

from quorate.language.base.kinds import ASSERTIONS
from quorate.language.instance import Instance
from quorate.language.machine import Machine, MachineState
from quorate.language.outline import SpecOutline
from quorate.language.translated import TranslatableInstance, TranslatedInstance
from quorate.language.values.core import State
from quorate.support.omissions import OmissionKind
from quorate.traces.trace import OF_RUNS, Trace

from ...errors import InternalDisagreement
from ...result import (
    NOTHING_CLAIMED,
    CheckResult,
    PropertyVerdict,
    Verdict,
    Violation,
    conclusion,
    remark_lines,
)
from ..confirmation import ReferenceRun, TraceConfirmer
from ..cpython.search import CPythonStateSearch, PythonSearchLimits
from ..second_opinion.plain_search import search_under_cpython
from ..unchecked import postconditions_after, with_parts, with_unchecked

_DEADLOCK = "deadlock"
_FALSE = "always", "step"


class _SearchAlong(CPythonStateSearch):
    """A search that expands only the states of some runs."""

    along: Collection[MachineState] = ()

    def _expand(self, number: int) -> None:
        if self.states[number] in self.along:
            super()._expand(number)


def failure_at_start(original: Instance, machine: Machine, names: Sequence[str]) -> bool:
    """True if an initial state fails a claim about steps, which no translation looks at."""
    names = [name for name in names if machine.rules.claims[name].initially is not None]
    if not names:
        return False
    search = _SearchAlong(machine, names, PythonSearchLimits())
    return bool(search_under_cpython(original, properties=names, search=search).ended().violations)


def refuted_at_start(
    result: CheckResult, original: Instance, name: str, state: MachineState
) -> CheckResult:
    """The result after the machine has judged a claim about steps in one initial state."""
    assert isinstance(original, TranslatableInstance)
    only = original.starting_in(state)
    assert isinstance(only.ir, SpecOutline)
    search = _SearchAlong(only.ir.semantics.machine, [name], PythonSearchLimits())
    own = search_under_cpython(only, properties=[name], search=search).ended()
    if not own.violations:
        return left_open(result, [name], "a value in its initial condition outgrows the types")
    claims = replace(result.claims, undecided=())
    proof = replace(result.proof, counterexamples=(), obligations=())
    result = replace(result, would_help=(), assumptions=(), claims=claims, proof=proof)
    return _with_violations_of(own, result)


def confirmed(result: CheckResult, original: Instance, compiled: TranslatedInstance) -> CheckResult:
    """The result with the machine's own counterexamples. Raises InternalDisagreement."""
    possible = (_of_views(it, original, compiled) for it in result.claims.possible_violations)
    claims = replace(result.claims, possible_violations=tuple(possible))
    return _confirmed(replace(result, claims=claims), original, compiled)


def _of_views(violation: Violation, original: Instance, compiled: TranslatedInstance) -> Violation:
    """A cycle of views, with the machine's states and steps."""
    if (trace := violation.trace) is None:
        return violation
    confirmer = TraceConfirmer(original, trace.meta.engine, ())
    shown = [compiled.machine.shown(compiled.decoded(state)) for state in trace.states]
    run = confirmer.run(shown, knows_start=True)
    own = confirmer.trace(run, violation.property, violation.kind)
    return replace(violation, trace=replace(own, loop=trace.loop))


def _confirmed(
    result: CheckResult, original: Instance, compiled: TranslatedInstance
) -> CheckResult:
    if not result.violations:
        return result
    unreached = tuple(found for found in result.violations if found.kind == "sometimes")
    if unreached:  # A witness that no state satisfies has no run to confirm.
        others = tuple(found for found in result.violations if found not in unreached)
        result = _confirmed(replace(result, violations=others), original, compiled)
        return replace(result, violations=(*result.violations, *unreached))
    are_lassos = all(_follows_search(found.trace) for found in result.violations)
    are_false = all(found.kind in _FALSE for found in result.violations)
    if are_lassos or (are_false and compiled.has_wide_choice):
        runs = (_along(found, result.engine, original, compiled) for found in result.violations)
        return replace(result, violations=tuple(runs))
    traces = [found.trace for found in result.violations if found.trace]
    names = [claim.name for claim in compiled.ir.properties if not claim.kind.of_runs]
    deadlock = _DEADLOCK in result.properties
    search = _SearchAlong(compiled.machine, names, PythonSearchLimits(), deadlock=deadlock)
    search.along = {compiled.decoded(state) for trace in traces for state in trace.states}
    own = search_under_cpython(original, properties=names, search=search).ended()
    if not own.violations:
        raise InternalDisagreement(f"only compiled code finds this: {result.violations[0].message}")
    return _with_violations_of(own, result)


def _with_violations_of(own: CheckResult, result: CheckResult) -> CheckResult:
    verdicts = dict.fromkeys(result.properties, PropertyVerdict.INCONCLUSIVE)
    return replace(
        result,
        verdict=own.verdict,
        reason=own.reason,
        properties=verdicts | dict(own.properties),
        violations=tuple(_found_by(found, result.engine) for found in own.violations),
    )


def _found_by(violation: Violation, engine: str) -> Violation:
    trace = violation.trace
    if trace is None:
        return violation
    return replace(violation, trace=replace(trace, meta=replace(trace.meta, engine=engine)))


def _along(
    violation: Violation, engine: str, original: Instance, compiled: TranslatedInstance
) -> Violation:
    """The machine's run through the states of a counterexample, without listing any others."""
    trace = violation.trace
    assert trace is not None
    (claim,) = (own for own in original.ir.properties if own.name == violation.property)
    confirmer = TraceConfirmer(original, engine, (claim,))
    shown = tuple(compiled.machine.shown(compiled.decoded(state)) for state in trace.states)
    if _follows_search(trace):
        knows_start = compiled.is_surely_initial(compiled.decoded(trace.states[0]))
        run = confirmer.run(shown, knows_start=knows_start)
        return confirmer.lasso(run, trace.loop, claim, knows_start=knows_start)
    run = replace(machine_run(compiled, trace.states), states=shown)
    confirm = confirmer.step if claim.kind.of_steps else confirmer.state
    trace = confirm(run, claim, holds=False)
    return Violation(claim.name, claim.kind.value, trace, trace.claim)


def machine_run(
    compiled: TranslatedInstance, states: Sequence[State], numbers: Collection[int] = ()
) -> ReferenceRun:
    """Some states of the IR with the machine's labels. Raises InternalDisagreement.

    The `numbers` are those that a solver has chosen along the way.
    """
    decoded = list(map(compiled.decoded, states))
    steps = [compiled.step_between(*pair, numbers=numbers) for pair in pairwise(decoded)]
    labels = tuple(label for label in steps if label is not None)
    if len(labels) < len(steps) or not compiled.is_surely_initial(decoded[0], numbers):
        raise InternalDisagreement(f"{compiled.interpreter} cannot take a run of the solver")
    return ReferenceRun(tuple(states), labels)


def with_progress(safety: CheckResult, progress: CheckResult, names: Sequence[str]) -> CheckResult:
    """The figures of a search with symmetry, and the verdicts on progress from one without."""
    if progress.stopped_by and not progress.is_cancelled:
        why = f"it needs a search without symmetry, and {progress.stopped_by}"
        claims = replace(safety.claims, stops=progress.stops)
        return left_open(replace(safety, claims=claims), names, why)
    return replace(
        safety.omitting(*(o for o in progress.omissions if o.kind is OmissionKind.EMPTY_CLAIM)),
        verdict=progress.verdict,
        reason=progress.reason,
        stopped_by=progress.stopped_by,
        seconds=safety.seconds + progress.seconds,
        peak_memory_bytes=progress.peak_memory_bytes,
        properties={**safety.properties, **progress.properties},
        violations=progress.violations,
        assumptions=progress.assumptions,
        claims=replace(
            safety.claims,
            remarks=progress.claims.remarks,
            undecided=progress.claims.undecided,
            stops=progress.claims.stops,
            fair_runs=progress.claims.fair_runs,
            passed_by_tlc=progress.claims.passed_by_tlc,
            possible_violations=progress.claims.possible_violations,
        ),
    )


def with_formulas(compiled: CheckResult, plain: CheckResult, names: Sequence[str]) -> CheckResult:
    """The result of a complete compiled search, with the plain engine's on temporal formulas."""
    reasons = [compiled.reason, plain.reason]
    if plain.stopped_by and not plain.is_cancelled:
        why = f"it needs a search without compiled code, and {plain.stopped_by}"
        reasons[1:] = remark_lines((name, why) for name in names)
    verdict, reason = conclusion(plain.violations, *reasons)
    verdicts = {name: plain.properties[name] for name in names}
    undecided = [name for name in names if verdicts[name] is PropertyVerdict.INCONCLUSIVE]
    return replace(
        compiled,
        verdict=verdict,
        reason=reason,
        stopped_by=plain.stopped_by if plain.is_cancelled else "",
        seconds=compiled.seconds + plain.seconds,
        peak_memory_bytes=plain.peak_memory_bytes,
        properties={**compiled.properties, **verdicts},
        violations=plain.violations,
        claims=replace(
            compiled.claims,
            undecided=() if plain.violations else (*compiled.claims.undecided, *undecided),
            stops=(*compiled.claims.stops, *plain.stops),
            fair_runs={**compiled.claims.fair_runs, **plain.claims.fair_runs},
            passed_by_tlc=(*compiled.claims.passed_by_tlc, *plain.claims.passed_by_tlc),
            possible_violations=(
                *compiled.claims.possible_violations,
                *plain.claims.possible_violations,
            ),
        ),
    )


def left_open(result: CheckResult, names: Sequence[str], why: str) -> CheckResult:
    """The result with further claims, which were not judged."""
    undecided = dict.fromkeys(names, PropertyVerdict.INCONCLUSIVE)
    result = replace(result, properties={**result.properties, **undecided})
    if not names:
        return result
    if result.verdict is not Verdict.HOLDS:
        return replace(result, reason=result.reason.removesuffix(f"; {NOTHING_CLAIMED}"))
    verdict, reason = conclusion((), *remark_lines((name, why) for name in names))
    claims = replace(result.claims, undecided=tuple(names))
    return replace(result, verdict=verdict, reason=reason, claims=claims)


def _follows_search(trace: Trace | None) -> bool:
    """True for a counterexample that is only looked for after a complete search."""
    return trace is not None and trace.meta.property_kind in OF_RUNS


def completed(result: CheckResult, machine: Machine, asked: Sequence[str] | None) -> CheckResult:
    """The result with all that the machine knows and the translation does not."""
    claims = machine.rules.claims
    verdicts = dict(result.properties)
    if machine.has_assertions():
        traces = [found.trace for found in result.violations]
        has_all_states = result.stopped_after_search or not result.stopped_by
        is_complete = has_all_states and all(map(_follows_search, traces))
        usual = PropertyVerdict.HOLDS if is_complete else PropertyVerdict.INCONCLUSIVE
        verdicts.setdefault(ASSERTIONS, usual)
    at_end = postconditions_after(result, machine.unchecked, asked)
    outdated = [OmissionKind.UNASKED_PROPERTY]
    if any(claim.kind.of_runs and name in verdicts for name, claim in claims.items()):
        outdated.append(OmissionKind.LIVENESS)
    every = dict.fromkeys([*claims, *(claim.name for claim in machine.unchecked)])
    unasked = [name for name in every if asked is not None and name not in asked]
    taken = result.search.coverage
    coverage = taken and {n: taken.get(n, 0) for n in machine.rules.actions}
    switched_off = tuple(n for n in coverage if not coverage[n] and machine.is_switched_off(n))
    result = replace(
        result,
        properties={n: verdicts[n] for n in (*claims, ASSERTIONS, _DEADLOCK) if n in verdicts},
        omissions=(
            *OmissionKind.UNASKED_PROPERTY.each(unasked),
            *(omission for omission in result.omissions if omission.kind not in outdated),
            *machine.omissions(),
        ),
        search=replace(
            result.search,
            coverage=coverage,
            switched_off=switched_off,
            shortest_runs=(),
        ),
    )
    return with_unchecked(with_parts(result, claims.values()), machine.unchecked, asked, at_end)
