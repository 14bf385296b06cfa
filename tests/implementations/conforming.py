"""Holds a built-in core against its spec: on every edge, on random walks, in simulation."""

from __future__ import annotations

from typing import Any

import pytest

from quorate.api.catalog import registry
from quorate.api.running.instances import build
from quorate.checkers.code.conformance import Conformance, ConformanceVerdict, conform
from quorate.checkers.code.simulation import InvariantMonitor
from quorate.harness import check_adapter
from quorate.harness.simulation import simulate
from quorate.language import Instance
from quorate.tests.depth import by_depth
from quorate.traces.trace import stored


def pair(model: str, settings: str, flaws: str = "") -> tuple[Instance, Any]:
    """An instance and its adapter. `settings` are as for `--set`; later ones override earlier."""
    found = registry.find(model)
    words = {"true": True, "false": False}
    pairs = (one.split("=") for one in settings.split())
    given = {name: int(text) if text.isdigit() else words.get(text, text) for name, text in pairs}
    adapter = found.adapter(found.manifest.implementations[0].name)
    return build(found, given, tuple(flaws.split())), adapter


def listed(model: str, instance: str) -> str:
    """The settings of an instance in a manifest."""
    (entry,) = (one for one in registry.find(model).instances if one.name == instance)
    return " ".join(f"{name}={value}".lower() for name, value in entry.parameters.items())


def case(name: str, settings: str, *counts: int, flaws: str = "") -> Any:
    return pytest.param(name.partition("/")[0], settings, flaws, *counts, id=name)


def graphs(*cases: Any, edges: int) -> list[Any]:
    """Cases that end in their number of edges. A shallow run has those with at most `edges`."""
    return by_depth([one for one in cases if one.values[-1] <= edges], [*cases])


def with_each(model: str, settings: str, walks: int, steps: int, *flaws: str) -> list[Any]:
    return [case(f"{model}/{one or 'correct'}", settings, walks, steps, flaws=one) for one in flaws]


def check_edges(
    instance: Instance, adapter: Any, states: int, edges: int, **how: Any
) -> Conformance:
    found = conform(instance, adapter, **how)
    assert not found.divergences, found.divergences[0].reason
    assert found.agreement is ConformanceVerdict.CONFORMS
    counts = (found.transitions.states, found.transitions.edges, found.transitions.driven)
    assert counts == (states, edges, edges), counts
    return found


def check_walks(instance: Instance, adapter: Any, walks: int, steps: int, seed: int = 0) -> None:
    found = check_adapter(
        adapter,
        instance.evaluator(),
        ir=instance.ir,
        parameters=stored(instance.parameters),
        flaws=instance.flaws,
        walks=walks,
        steps=steps,
        seed=seed,
    )
    assert found is None, found[1].lines()


def divergences(name: str, against: str, **how: Any) -> int:
    """Count the kinds of divergence on the instance that an implementation names."""
    model = registry.find(name)
    assert model.manifest is not None
    (code,) = (one for one in model.manifest.implementations if one.name == against)
    parameters = {**model.instance(code.instance).parameters, **code.parameters}
    return len(conform(build(model, parameters, ()), model.adapter(against), **how).groups)


def violation(name: str, *flaws: str, seeds: int, **given: Any) -> str | None:
    """The first violation in short simulations of a model's first instance."""
    model = registry.find(name)
    assert model.manifest is not None
    first = model.instances[0]
    instance = build(model, {**first.parameters, **given}, flaws)
    adapter = model.adapter(model.manifest.implementations[0].name)
    judge = InvariantMonitor(instance.ir, instance.universe, first.properties)
    runs = (
        simulate(instance, adapter, seed=seed, events=400, watch=judge, settle=not flaws)
        for seed in range(seeds)
    )
    return next((run.violated for run in runs if run.violated), None)
