"""The explorer: every reachable state of an instance, natively, shortest counterexample first.

The explorer compiles a large search twice. `narrowing/` rewrites the IR to types as narrow as the
values seen so far, as if bounds had been declared, so the lowering and the kernels know nothing of
widths but a negative trap. On that trap `check.py` takes wider types, and a new search adopts the
closed levels of the old one. Other code that runs a compiled step or condition has to heed that
trap too: it raises `TooNarrow`.

A checkpoint has digests of the IR and of its layout, which `checkpoint_identity.py` compares. If
they differ and another compiler has saved it, `api/running/check.py` sets it aside and searches
again. So a change to a compiler can cost users their saved levels.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING

from ..second_opinion.entry_points import engine_alone, entry_point

if TYPE_CHECKING:
    from os import PathLike

    from quorate.language.instance import Instance

    from ...result import CheckResult
    from .bfs.search import SearchProgress

__all__ = ["SearchProgress", "explore"]


def __getattr__(name: str) -> object:
    """`SearchProgress`, on demand: processes that only compile import this package, too."""
    if name == "SearchProgress":
        from .bfs.search import SearchProgress

        return SearchProgress
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}")


@entry_point
def explore(
    instance: Instance,
    *,
    properties: Sequence[str] | None = None,
    symmetry: bool | None = None,
    partial_order: bool = False,
    workers: int | None = None,
    max_states: int | None = None,
    max_depth: int | None = None,
    time_limit: float | None = None,
    max_memory: int | None = None,
    deadlock: bool = False,
    witness_traces: bool = False,
    once: bool = False,
    progress: Callable[[SearchProgress], None] | None = None,
    checkpoint: str | PathLike[str] | None = None,
    checkpoint_every: float | None = None,
    resume: str | PathLike[str] | None = None,
    cluster: str | None = None,
    actors: int | None = None,
    shortest_runs: float = 0,
    proposals_up_to: float = math.inf,
) -> CheckResult:
    """Check claims in every reachable state, breadth first.

    `properties` names claims and refinements of the instance (None: all). With `symmetry`,
    states that differ only in the numbering of interchangeable nodes count as one; it is off unless
    asked for, so that counts are those of other tools. Nodes that the spec may tell apart are not
    renamed, and `CheckResult.unreduced` says why. The limits are in states, levels and seconds; a
    search that reaches one is inconclusive, unless it had found something. They are seconds of the
    search, looked at before each level and a few times a second: a search that was over by then
    answers, however long it took. `deadlock` asks for states without a step, even beyond a
    `within`. `progress` is called a few times a second. `witness_traces` asks for a run to each
    witness, not only its length. `once` says that this spec will not be checked again: no time goes
    into code for the next check. `shortest_runs` are seconds for `SearchDetails.shortest_runs`.
    Bounds are proposed after a search of at most `proposals_up_to` states.

    Without `workers`, a large search takes all cores. `max_memory` is in bytes of the engine's own
    data, by default most of what the process may use; near it, levels go to disk. Closed levels are
    saved to the folder `checkpoint` every `checkpoint_every` seconds, at a limit and on a signal;
    `resume` goes on from such a folder. `cluster` is `local` or the address of a Ray cluster, among
    whose `actors` the states are divided. None of these changes a count or a counterexample.

    With `partial_order`, steps that no shortest run to a finding needs are skipped. If a claim
    forbids that or it would not pay, all are taken and the result says why. The search
    finishes the level on which it finds something, and reports all that is violated there, each
    with a shortest counterexample that the reference semantics has confirmed.

    If an unsafe store runs, or the coroutines of a process go on where its actions fail, CPython
    gets a short search. Where it contradicts compiled code, the result is CPython's, and its
    `engine` is `python`. If that search does not end, the result has a doubt.

    Raises UsageError for names and numbers that are not allowed, AsymmetricSpec for a spec that
    always depends on the order of such nodes, InternalDisagreement where the engine contradicts
    the reference.

    A resumed search may have other workers, memory and limits, but needs the same code of the spec,
    parameters and claims. Comments and docstrings may change. Levels that go to disk lie in the
    checkpoint's folder, or else in `TMPDIR` or `/var/tmp`. The parts that compressed states share
    cannot go there, and neither can the views of a `VIEW`. Liveness properties need all states
    uncompressed in this machine's memory, even with a cluster.
    """
    from .attempt import ExplorerOptions
    from .bfs.search import SearchLimits
    from .check import check

    limits = SearchLimits(max_states, max_depth, time_limit, max_memory)
    options = ExplorerOptions(
        workers=workers,
        limits=limits,
        deadlock=deadlock,
        witness_traces=witness_traces,
        once=once,
        progress=progress,
        shortest_runs=shortest_runs,
        proposals_up_to=proposals_up_to,
    )
    if partial_order:
        from .partial_order.choice import PartialOrderChoice  # other checks do not pay for it

        options = replace(options, partial_order=PartialOrderChoice())
    options.validate()
    with ExitStack() as stack:
        if checkpoint or resume or checkpoint_every or cluster or actors is not None:
            from .resources import CheckpointClusterOptions

            asked = CheckpointClusterOptions(checkpoint, checkpoint_every, resume, cluster, actors)
            options = asked.opened(instance, options, stack)
        chosen = partial(check, instance, properties=properties, symmetry=bool(symmetry))
        options = options.remembering(instance, properties, bool(symmetry))
        return chosen(options=options, time_limit=time_limit)


explore_compiled = engine_alone(explore)
"""The explorer without CPython, for commands and other engines."""
