"""Runs conformance and simulation on a core in which a test has restored an old bug."""

from __future__ import annotations

from typing import Any

from quorate.checkers.conformance import conform
from quorate.checkers.simulation import Judge
from quorate.cli import registry
from quorate.cli.instances import build
from quorate.implementations.simulation import simulate


def divergences(name: str, against: str) -> int:
    """Count the kinds of divergence on the instance that CI uses for an implementation."""
    model = registry.find(name)
    assert model.manifest is not None
    (code,) = (one for one in model.manifest.implementations if one.name == against)
    parameters = {**model.manifest.driven_on(code).parameters, **code.parameters}
    return len(conform(build(model, parameters, ()), model.adapter(against)).groups)


def violation(name: str, *flaws: str, seeds: int, **given: Any) -> str | None:
    """The first violation in short simulations of a model's first instance."""
    model = registry.find(name)
    assert model.manifest is not None
    first = model.instances[0]
    instance = build(model, {**first.parameters, **given}, flaws)
    adapter = model.adapter(model.manifest.implementations[0].name)
    judge = Judge(instance.ir, instance.universe, first.properties)
    runs = (
        simulate(instance, adapter, seed=seed, events=400, watch=judge, settle=not flaws)
        for seed in range(seeds)
    )
    return next((run.violated for run in runs if run.violated), None)
