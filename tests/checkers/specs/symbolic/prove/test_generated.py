"""Proofs about generated specs, checked by exploring small sizes.

`QUORATE_SPECS=1000` in the environment sets the number of specs.
"""

from __future__ import annotations

import os
import random
import sys
import types
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest

from quorate.checkers.specs.symbolic.conjuncts import PropertyConjunct, conjuncts
from quorate.checkers.specs.symbolic.prove.generalizing import (
    SizeDependentSpec,
    SizeGenericSpec,
    generalize_sizes,
)
from quorate.checkers.specs.symbolic.prove.obligations import ProofGoals
from quorate.checkers.specs.symbolic.prove.queries import ProofQuery, ProofQueryRunner
from quorate.checkers.specs.symbolic.prove.theory import LogicTransitionSystem
from quorate.checkers.specs.symbolic.prove.values import NotFirstOrder
from quorate.checkers.specs.symbolic.queries import SolverAnswer
from quorate.language import Instance, Spec, SpecErrors, instantiate
from quorate.support.limits import Deadline
from quorate.tests.depth import by_depth
from quorate.tests.generated.any_size import spec_source
from quorate.tests.reference_search import reference_search

SEEDS = int(os.environ.get("QUORATE_SPECS", by_depth(8, 140)))
STATES = 60
"""States of an instance that are looked at, about."""


def spec_of(seed: int, folder: Path, monkeypatch: pytest.MonkeyPatch) -> type[Spec]:
    """A generated spec, in a file of its own."""
    file = folder / f"sized_{seed}.py"
    file.write_text(spec_source(random.Random(seed).randrange), encoding="utf-8")
    module = types.ModuleType(file.stem)
    monkeypatch.setitem(sys.modules, file.stem, module)
    exec(compile(file.read_text(encoding="utf-8"), str(file), "exec"), module.__dict__)
    found: type[Spec] = module.Sized
    return found


def kept(found: SizeGenericSpec) -> list[str]:
    """The invariants that are proved together: those that some step breaks are left out."""
    theory = LogicTransitionSystem(found)
    asked = ProofQueryRunner(Deadline())

    def fails(claim: Any) -> bool:
        return asked.ask(ProofQuery(claim, "it"), range(1)) is not SolverAnswer.UNSAT

    items: list[PropertyConjunct] = []
    for item in found.ir.properties:
        parts = tuple(conjuncts(item))
        try:
            claims = ProofGoals(theory, parts)
            if not any(fails(claims.initial(part)) for part in parts):
                items += parts
        except NotFirstOrder:
            continue  # this one cannot be said
    while items:
        claims = ProofGoals(theory, tuple(items))
        lost = {part.item.name for part in items if any(fails(c) for c in claims.kept(part, items))}
        if not lost:
            break
        items = [part for part in items if part.item.name not in lost]
    return list(dict.fromkeys(part.item.name for part in items))


def broken(instance: Instance, names: list[str]) -> Mapping[str, int]:
    """The invariants of these names that a search breaks."""
    items = [item for item in instance.ir.properties if item.name in names]
    return reference_search(instance.evaluator(), items, max_states=STATES).violated


@pytest.mark.parametrize("first", range(0, SEEDS, 20))
def test_what_is_proved_holds_in_small_sizes(
    first: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    proved = 0
    for seed in range(first, min(first + 20, SEEDS)):
        spec = spec_of(seed, tmp_path, monkeypatch)

        def build(sizes: Mapping[str, Any], spec: type[Spec] = spec, seed: int = seed) -> Instance:
            return instantiate(spec, {"nodes": 1 + seed % 4, "terms": 2 + seed % 2, **sizes})

        try:
            found = generalize_sizes(build({}), build)
            names = kept(found)
        except (SpecErrors, SizeDependentSpec, NotFirstOrder):
            continue
        proved += len(names)
        for nodes in range(1, 6) if names else ():  # Each size of either, in changing pairs.
            sizes = nodes, 1 + (nodes + seed) % 5 if found.ordered else 2 + seed % 2
            try:
                instance = build(dict(zip(("nodes", "terms"), sizes, strict=True)))
            except SpecErrors:
                continue  # a number that is mentioned is beyond all terms
            assert not broken(instance, names), (seed, sizes)
    assert proved
