"""Every registered model: its manifest, and what its fast instances say."""

from __future__ import annotations

import dataclasses
from pathlib import Path

import pytest

from quorate.api.catalog import registry
from quorate.api.catalog.expectations import unmet_expectations
from quorate.api.catalog.manifest import InstanceEntry, Manifest
from quorate.api.catalog.model import Model
from quorate.api.catalog.settings import resolve_settings, typed_parameters
from quorate.api.running import check
from quorate.api.running.engines import CheckLimits
from quorate.checkers.result import (
    CheckResult,
    PropertyVerdict,
    RandomRunDetails,
    Verdict,
    Violation,
)
from quorate.checkers.specs.explorer import jit_tiers
from quorate.cli.commands import listing
from quorate.cli.terminal.detail import Verbosity, detailed
from quorate.support.results import Status
from quorate.tests.depth import by_depth, quick_cases, sample
from quorate.traces import Trace, TraceMeta

MANIFESTS = list(registry.manifests().values())
MODELS = [registry.from_manifest(manifest) for manifest in MANIFESTS]
FAST = [(model, entry) for model in MODELS for entry in model.instances if entry.fast]
LIMITS = CheckLimits(time_limit=120)


def test_the_models_of_atomic_commitment_are_registered() -> None:
    systems = {"two-phase-commit-system", "three-phase-commit-system"}
    assert {"transaction-commit", "two-phase-commit", *systems} <= {m.name for m in MANIFESTS}


@pytest.mark.slow
@pytest.mark.parametrize("manifest", MANIFESTS, ids=lambda manifest: manifest.name)
def test_what_a_manifest_names_is_there(manifest: Manifest) -> None:
    model = registry.from_manifest(manifest)
    assert manifest.instances
    assert manifest.title
    for entry in manifest.instances:
        settled = resolve_settings(model, instance=entry.name)
        if not entry.fast:  # the fast ones are built where they are checked, below
            assert model.spec(
                **typed_parameters(model, settled.parameters), **dict.fromkeys(settled.flaws, True)
            )
        assert set(entry.witnesses) <= set(model.properties)
    for implementation in manifest.implementations:
        assert model.adapter(implementation.name)


@pytest.mark.slow
@pytest.mark.parametrize("manifest", MANIFESTS, ids=lambda manifest: manifest.name)
def test_nothing_asked_for_is_a_fast_instance_that_is_as_expected(manifest: Manifest) -> None:
    model = registry.from_manifest(manifest)
    first = manifest.instances[0]
    assert resolve_settings(model) == resolve_settings(model, instance=first.name)
    assert (first.fast, first.expected, first.flaws) == (True, "holds", ())


@pytest.mark.slow
def test_every_flaw_is_found_by_some_instance() -> None:
    # Over all manifests: a variant inherits the flaws of the model that it varies.
    entries = [entry for manifest in MANIFESTS for entry in manifest.instances]
    found = {flaw for entry in entries if entry.violates is not None for flaw in entry.flaws}
    borne = {flaw for entry in entries if entry.violates is None for flaw in entry.flaws}
    known = {flaw for manifest in MANIFESTS for flaw in registry.from_manifest(manifest).flaws}
    assert known - found == {"candidate_forgets_vote"}  # harmless
    assert known - found <= borne


def is_small(entry: InstanceEntry) -> bool:
    return entry.distinct < 3000 if entry.distinct else (entry.length or 0) < 12


def few() -> list[tuple[Model, InstanceEntry]]:
    """The first instance of each model, and some that are violated."""
    violated = [(model, entry) for model, entry in FAST if entry.violates and is_small(entry)]
    return [*((model, model.instances[0]) for model in MODELS), *sample(violated, 10)]


@quick_cases(
    "raft-core/proto-0",
    "batch/non-atomic-final-write",
    "multi-paxos-flexible/disjoint-quorums",
    "percolator/two-stay-down",
)
@pytest.mark.parametrize(
    ("model", "entry"),
    [
        pytest.param(model, entry, id=f"{model.name}/{entry.name}")
        for model, entry in by_depth(few(), FAST)
    ],
)
@pytest.mark.usefixtures("shared_instances")
def test_a_fast_instance_is_as_expected(
    model: Model, entry: InstanceEntry, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    # The cache is empty: fast code would be made in the last second of many a search, and waited
    # for. The longest have it made still, and test_jit_tiers.py is about nothing else.
    monkeypatch.setattr(jit_tiers, "PATIENCE", 5.0)
    settled = resolve_settings(model, instance=entry.name)
    report = check.run(model, settled, limits=LIMITS, trace_dir=tmp_path, quiet=True)
    assert unmet_expectations(entry, report.result) == []
    assert set(report.saved) == {v.property for v in report.result.violations if v.trace}


def result(length: int) -> CheckResult:
    """A result in which `p` is violated by a trace of some length, and `w` is reached."""
    trace = Trace((), ((),) * length, (), TraceMeta(model="m"))
    return CheckResult(
        engine="explore",
        verdict=Verdict.VIOLATED,
        reason="",
        distinct_states=10,
        generated_states=20,
        depth=5,
        seconds=0.1,
        peak_memory_bytes=0,
        properties={"p": PropertyVerdict.VIOLATED, "w": PropertyVerdict.REACHED},
        violations=(Violation("p", "always", trace, ""),),
    )


EXPECTED = InstanceEntry(
    name="i",
    parameters={},
    expected="violated",
    violates="p",
    length=3,
    distinct=10,
    generated=20,
    depth=5,
    provenance="by hand",
    witnesses=("w",),
)


def test_no_surprise() -> None:
    assert unmet_expectations(EXPECTED, result(3)) == []
    assert (
        unmet_expectations(dataclasses.replace(EXPECTED, length=None, distinct=None), result(4))
        == []
    )


def test_a_witness_is_not_blamed_when_a_violation_stops_the_search() -> None:
    found = result(3)
    found = dataclasses.replace(found, properties={**found.properties, "w": Verdict.INCONCLUSIVE})
    assert unmet_expectations(EXPECTED, found) == [
        "witness w: not decided, because the search stopped at a violation"
    ]


def test_random_runs_need_not_find_a_shortest_one() -> None:
    def drawn(length: int) -> CheckResult:
        return dataclasses.replace(
            result(length), distinct_states=None, random_runs=RandomRunDetails(events=100)
        )

    assert unmet_expectations(EXPECTED, drawn(4)) == []
    assert unmet_expectations(EXPECTED, drawn(2)) == ["p: expected 2 steps (length = 3), got 1"]


@pytest.mark.parametrize(
    ("change", "surprise"),
    [
        ({"length": 4}, "p: expected 3 steps (length = 4), got 2"),
        ({"violates": "q"}, "expected a violation of q, but p is violated (q was not checked)"),
        ({"expected": "holds", "violates": None}, "expected holds, got violated"),
        ({"distinct": 11}, "distinct states: expected 11 (by hand), got 10"),
        ({"generated": 21}, "generated states: expected 21"),
        ({"depth": 6}, "depth: expected 6"),
        ({"witnesses": ("p",)}, "witness p: expected to be reached, violated"),
        ({"witnesses": ("v",)}, "witness v: expected to be reached, not checked"),
    ],
)
def test_a_surprise(change: dict[str, object], surprise: str) -> None:
    entry = dataclasses.replace(EXPECTED, **change)  # type: ignore[arg-type]
    (found,) = unmet_expectations(entry, result(3))
    assert surprise in found


@pytest.mark.slow
@pytest.mark.parametrize("manifest", MANIFESTS, ids=lambda manifest: manifest.name)
def test_the_symmetry_of_instances_is_shown(
    manifest: Manifest, capsys: pytest.CaptureFixture[str], monkeypatch
) -> None:
    monkeypatch.setenv("COLUMNS", "1000")
    with detailed(Verbosity.FULL):
        assert listing.list_model(manifest.name).status is Status.HOLDS
    _, _, shown = capsys.readouterr().out.partition("\ninstances\n")
    lines = {line.split()[0]: line for line in shown.splitlines() if line}
    for entry in manifest.instances:
        if entry.symmetry is not None:
            assert ("--symmetry" if entry.symmetry else "--no-symmetry") in lines[entry.name]
