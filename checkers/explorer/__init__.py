"""The explorer: every reachable state of an instance, natively, shortest counterexample first."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING

from ..capacity import roomy

if TYPE_CHECKING:
    from ...language.instance import Instance
    from ..result import CheckResult
    from .bfs.search import Progress

__all__ = ["Progress", "explore"]


def __getattr__(name: str) -> object:
    """`Progress`, when it is asked for: processes that only compile import this package, too."""
    if name == "Progress":
        from .bfs.search import Progress

        return Progress
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}")


@roomy("explore")
def explore(
    instance: Instance,
    *,
    properties: Sequence[str] | None = None,
    symmetry: bool | None = None,
    partial_order: bool = False,
    workers: int = 1,
    max_states: int | None = None,
    max_depth: int | None = None,
    time_limit: float | None = None,
    max_memory: int | None = None,
    deadlock: bool = False,
    witness_traces: bool = False,
    once: bool = False,
    progress: Callable[[Progress], None] | None = None,
) -> CheckResult:
    """Check properties in every reachable state, breadth first.

    `properties` names properties and refinements of the instance (None: all). With `symmetry`,
    states that differ only in the numbering of interchangeable nodes count as one; it is off
    unless asked for, so that counts are those of other tools. Nodes that the spec may tell apart
    are not renamed, and `CheckResult.unreduced` says why. The limits are in states, levels,
    seconds, and bytes of the engine's own data (a share of the machine's memory by default); a
    search that reaches one is inconclusive, unless it had found something by then. The seconds are
    those of the search, and are looked at before each level and a few times a second: a search that
    was over by then answers, however long it took. `deadlock` asks for states without a step,
    even beyond a `within`. `progress` is called a few times a second. `witness_traces` asks for a
    run to each witness, not only its length. `once` says that this spec will not be checked again:
    no time goes into code for the next check.

    With `partial_order`, steps that no shortest run to a finding needs are skipped. If a property
    forbids that, all are taken and `CheckResult.unskipped` says why.

    The search finishes the level on which it finds something, and reports all that is violated
    there, each with a shortest counterexample that the reference semantics has confirmed.

    Raises UsageError for names and numbers that are not allowed, AsymmetricSpec for a spec that
    always depends on the order of such nodes, InternalDisagreement where the engine contradicts
    the reference.
    """
    from .bfs.search import Limits
    from .check import Options, check

    limits = Limits(max_states, max_depth, time_limit, max_memory)
    options = Options(workers, limits, deadlock, witness_traces, once, progress, partial_order)
    return check(instance, properties, bool(symmetry), options)
