"""Restores the counterexamples of a search in which the unread fields of records were constant."""

from __future__ import annotations

from dataclasses import replace

from quorate.language.instance import Instance
from quorate.language.values.core import State
from quorate.language.values.labels import Trap
from quorate.traces.claims.verification import verify_claim
from quorate.traces.trace import Trace

from ...result import CheckResult


class FieldFails(Exception):
    """A counterexample is no run of the spec, which fails in computing an unread field."""


def with_real_fields(result: CheckResult, plain: Instance) -> CheckResult:
    """The result with runs of CPython. Raises FieldFails."""
    real = (replace(it, trace=it.trace and _real(it.trace, plain)) for it in result.violations)
    return replace(result, violations=tuple(real))


def _real(trace: Trace, plain: Instance) -> Trace:
    """A run with the same labels and the same claim. No label has a record with such a field."""
    semantics = plain.reference()
    starts = semantics.initial_states()
    runs: list[tuple[State, ...]] = [(state,) for state in starts if not isinstance(state, Trap)]
    for label in trace.labels:
        runs = [
            (*run, step.target)
            for run in runs
            for step in semantics.taken(run[-1], label)
            if step.label == label and not isinstance(step.target, Trap)
        ]
    for run in runs:
        real = replace(trace, states=run)
        is_inside = all(map(semantics.allowed, run[:-1]))
        if is_inside and verify_claim(real, semantics, plain.ir, plain.universe).answer:
            return real
    raise FieldFails
