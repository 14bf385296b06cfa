"""The JSON object of a check. Its keys are a contract with scripts."""

from __future__ import annotations

import dataclasses
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from ...checkers.result import CheckResult, SecondOpinion, Verdict, Violation
from ...traces.trace import Setting
from ..catalog.registry import Model
from ..catalog.settings import Settings, full
from .engines import EXPLORE, Limits
from .results import CheckReport, command_line, not_checked_by


def document(report: CheckReport) -> dict[str, Any]:
    """The JSON object of a check."""
    known = about(report.model, report.settings, report.parameters, report.limits, report.command)
    return _document(known, report.result, report.saved, report.not_checked)


def about(
    model: Model,
    settings: Settings,
    parameters: Mapping[str, Setting],
    limits: Limits,
    command: str,
) -> dict[str, Any]:
    """The keys that describe the inputs of a check."""
    return {
        "model": model.name,
        "instance": settings.entry.name if settings.entry else None,
        "parameters": dict(parameters),
        "flaws": list(settings.flaws),
        "workers": limits.workers,
        "command": command,
    }


def remembered(
    model: Model, settings: Settings, limits: Limits, result: CheckResult
) -> dict[str, Any]:
    """The JSON object of a cached result without counterexamples."""
    parameters = full(model, settings.parameters)
    command = command_line(model, settings, parameters, limits, result.engine)
    known = about(model, settings, parameters, limits, command)
    return _document(known, result, {}, not_checked_by(model, settings, parameters, result))


def unanswered(about: Mapping[str, Any], reason: str, engine: str = EXPLORE) -> dict[str, Any]:
    """The JSON object of a check that ended without a verdict.

    `about` has `model` and, if known, `instance`, `parameters`, `flaws`, `workers` and `command`.
    """
    unknown: dict[str, Any] = {
        "instance": None,
        "parameters": {},
        "flaws": [],
        "workers": 1,
        "command": None,
    }
    result = CheckResult(
        engine=engine,
        verdict=Verdict.INCONCLUSIVE,
        reason=reason,
        distinct_states=0 if engine == EXPLORE else None,
        generated_states=0 if engine == EXPLORE else None,
        depth=0,
        seconds=0.0,
        peak_memory_bytes=0,
        engine_bytes=0,
        properties={},
        violations=(),
        coverage={},
        covered="nothing was checked",
    )
    return _document({**unknown, **about}, result, {}, [f"everything: {reason}"])


def _document(
    about: Mapping[str, Any],
    result: CheckResult,
    saved: Mapping[str, Path],
    not_checked: Sequence[str],
) -> dict[str, Any]:
    opinion = result.second_opinion
    counted = result.distinct_states is not None and result.seconds > 0
    rate = (result.distinct_states or 0) / result.seconds if counted else None
    return {
        "model": about["model"],
        "instance": about["instance"],
        "parameters": about["parameters"],
        "flaws": about["flaws"],
        "engine": result.engine,
        "not_compiled": result.not_compiled,
        "second_opinion": opinion and _of_opinion(opinion),
        "workers": max(about["workers"], result.workers),
        "verdict": result.verdict.value,
        "reason": result.reason or None,
        "covered": result.covered,
        "distinct_states": result.distinct_states,
        "generated_states": result.generated_states,
        "depth": result.depth,
        "levels": list(result.levels),
        "seconds": result.seconds,
        "states_per_second": rate,
        "peak_memory_bytes": result.peak_memory_bytes,
        "engine_bytes": result.engine_bytes,
        "disk_bytes": result.disk_bytes,
        "exchanged_bytes": result.exchanged_bytes,
        "resumable": result.resumable or None,
        "properties": {name: verdict.value for name, verdict in result.properties.items()},
        "violations": [_described(violation, saved) for violation in result.violations],
        "unproved": [_described(violation, saved) for violation in result.unproved],
        "assumptions": list(result.assumptions),
        "assumed": {name: list(texts) for name, texts in result.assumed.items()},
        "fair_runs": dict(result.fair_runs),
        "other_sizes": [dataclasses.asdict(one) for one in result.other_sizes],
        "obligations": [dataclasses.asdict(one) for one in result.obligations],
        "events": result.events,
        "queries": [dataclasses.asdict(one) for one in result.queries],
        "witnesses": dict(result.witnesses),
        "coverage": dict(result.coverage),
        "reach": None if result.reach is None else dataclasses.asdict(result.reach),
        "unreduced": list(result.unreduced),
        "skipped_steps": result.skipped_steps,
        "unskipped": result.unskipped,
        "left_out": dict(result.left_out),
        "proposed_bounds": dict(result.proposed_bounds),
        "growing": list(result.growing),
        "growth_limits": dict(result.growth_limits),
        "not_checked": list(not_checked),
        "command": about["command"],
    }


def _of_opinion(opinion: SecondOpinion) -> dict[str, Any]:
    lists = {"unconfirmed": list(opinion.unconfirmed), "lines": opinion.lines()}
    return dataclasses.asdict(opinion) | lists


def _described(violation: Violation, saved: Mapping[str, Path]) -> dict[str, Any]:
    return {
        "property": violation.property,
        "kind": violation.kind,
        "length": None if violation.trace is None else len(violation.trace),
        "loop": None if violation.trace is None else violation.trace.loop,
        "trace": str(saved[violation.property]) if violation.property in saved else None,
        "message": violation.message,
    }
