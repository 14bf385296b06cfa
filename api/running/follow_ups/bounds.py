"""Keeps the advice on bounds from hiding a bug."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

from quorate.checkers.result import CheckResult
from quorate.checkers.specs.boundedness import plain_engine_of, unbounded
from quorate.checkers.specs.growth import admitting, limits_of
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.instance import Instance
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline, LimitReached

from ...catalog.model import Model
from ..saving import saved_of

_SECONDS = 3.0
_AFTER_INTERRUPT = 1.0
_MOST_BYTES = 2**23  # of a trace, since the deadline is looked at only between traces


def with_safe_bounds(
    result: CheckResult, model: Model, instance: Instance, trace_dir: Path
) -> CheckResult:
    """Propose no bound for what has one, and none that a saved counterexample exceeds."""
    seconds = _AFTER_INTERRUPT if result.interrupted else _SECONDS
    parts = unbounded(result.bounds.growth, plain_engine_of(instance), Deadline(seconds))
    deadline = Deadline(seconds)
    for path in saved_of(model, trace_dir) if parts else ():
        if deadline.is_over or _is_too_large(path):
            # Any bound might hide a counterexample that was not read.
            growing = tuple(sorted(limits_of(parts)))
            bounds = replace(result.bounds, growth=(), growing=growing, growth_limits={})
            return replace(result, bounds=bounds)
        if states := _saved_states(model, path):
            parts = admitting(parts, states)
    limits = limits_of(parts)
    bounds = replace(
        result.bounds, growth=parts, growing=tuple(sorted(limits)), growth_limits=limits
    )
    return replace(result, bounds=bounds)


def _is_too_large(path: Path) -> bool:
    return path.is_file() and path.stat().st_size > _MOST_BYTES


def _saved_states(model: Model, path: Path) -> list[dict[str, object]]:
    from ..replay import load  # It brings the harness along.

    try:
        trace = load(path, model).trace
    except (UsageError, SpecErrors, LimitReached):
        return []  # A trace of an earlier version of the spec may not fit any more.
    return [dict(zip(trace.variables, state, strict=True)) for state in trace.states]
