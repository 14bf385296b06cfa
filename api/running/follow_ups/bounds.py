"""Keeps the advice on bounds from hiding a bug."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from ....checkers.result import CheckResult
from ....checkers.specs.boundedness import machine_of, unbounded
from ....checkers.specs.growth import admitting, limits_of
from ....language.base.diagnostics import SpecErrors
from ....language.instance import Instance
from ....support.errors import UsageError
from ....support.limits import Deadline, LimitReached
from ...catalog.registry import Model
from ..saving import saved_of

_SECONDS = 3.0
_AFTER_INTERRUPT = 1.0


def with_safe_bounds(
    result: CheckResult, model: Model, instance: Instance, trace_dir: Path
) -> CheckResult:
    """Propose no bound for what has one, and none that a saved counterexample exceeds."""
    deadline = Deadline(_AFTER_INTERRUPT if result.interrupted else _SECONDS)
    parts = unbounded(result.growth, machine_of(instance), deadline)
    if parts:
        parts = admitting(parts, list(_saved_states(model, trace_dir)))
    limits = limits_of(parts)
    return replace(result, growth=parts, growing=tuple(sorted(limits)), growth_limits=limits)


def _saved_states(model: Model, trace_dir: Path) -> Iterator[dict[str, object]]:
    for path in saved_of(model, trace_dir):
        from ..replay import load  # It brings the harness along.

        # A trace of an earlier version of the spec may not fit any more.
        with contextlib.suppress(UsageError, SpecErrors, LimitReached):
            trace = load(path, model).trace
            yield from (dict(zip(trace.variables, state, strict=True)) for state in trace.states)
