"""Times searches, on optimised code and with verified counts, and other programs."""

from __future__ import annotations

import os
from collections.abc import Callable, Sequence
from typing import NamedTuple, TypeVar

from quorate.checkers.result import CheckResult, Verdict
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.explorer.compiled import restricted_to
from quorate.checkers.specs.explorer.jit.kernel_code import BackgroundKernelBuild
from quorate.checkers.specs.explorer.jit.native import compile_instance
from quorate.language import Instance

T = TypeVar("T")


class StateCounts(NamedTuple):
    """The state counts and depth of a search."""

    distinct: int
    generated: int
    depth: int

    @classmethod
    def of(cls, result: CheckResult) -> StateCounts:
        """The counts of a result."""
        return cls(result.distinct_states or 0, result.generated_states or 0, result.depth)


class ElapsedTime(NamedTuple):
    """Wall-clock and processor seconds."""

    clock: float
    processor: float

    def __str__(self) -> str:
        return f"{self.clock:.2f} ({self.processor:.2f})"


def timed(work: Callable[[], T]) -> tuple[T, ElapsedTime]:
    """The result of some work, its wall-clock time and the processor time of child processes."""
    before = os.times()
    result = work()
    after = os.times()
    processor = after.children_user + after.children_system
    processor -= before.children_user + before.children_system
    return result, ElapsedTime(after.elapsed - before.elapsed, processor)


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
    instance: Instance, known: StateCounts, properties: Sequence[str] | None, workers: int
) -> CheckResult:
    """Run one search. Raises AssertionError unless it has the independently `known` counts."""
    result = explore(instance, properties=properties, workers=workers)
    assert result.verdict is Verdict.HOLDS
    found = StateCounts.of(result)
    assert found == known, f"{instance.name}: {found}, and not {known}"
    return result
