"""Runs searches for timing: on optimised code from the start, with verified counts."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from ..checkers.result import CheckResult, Verdict
from ..checkers.specs.explorer import explore
from ..checkers.specs.explorer.compiled import restricted_to
from ..checkers.specs.explorer.jit.kernel_code import BackgroundKernelBuild
from ..checkers.specs.explorer.jit.native import compile_instance
from ..language import Instance


@dataclass(frozen=True)
class KnownStateCounts:
    """Independently known counts, so that an incorrect search is never timed."""

    distinct: int
    generated: int
    depth: int


def prepare(instance: Instance, properties: Sequence[str] | None) -> None:
    """Put optimised code into the cache; a search otherwise starts on unoptimised code."""
    ir = restricted_to(instance.ir, properties)
    subsets = tuple(dict.fromkeys(item.by for item in ir.properties if item.by))
    native = compile_instance(ir, universe=instance.universe, subsets=subsets)
    if BackgroundKernelBuild.wanted(native.words > 1):
        BackgroundKernelBuild(native.words > 1).finish()
    for refinement in ir.refinements:
        compile_instance(refinement.abstract)


def explored(
    instance: Instance, known: KnownStateCounts, properties: Sequence[str] | None, workers: int
) -> CheckResult:
    """Run one search. Raises AssertionError if its counts are wrong."""
    result = explore(instance, properties=properties, workers=workers)
    assert result.verdict is Verdict.HOLDS
    found = KnownStateCounts(
        result.distinct_states or 0, result.generated_states or 0, result.depth
    )
    assert found == known, f"{instance.name}: {found}, and not {known}"
    return result
