"""Always-possible properties: from every stored state, some actions can bring P about.

Properties with the same actions share one depth-first search (`kernels/graph/reach.py`).
"""

from __future__ import annotations

from collections.abc import Iterator

from quorate.language.ir.nodes import Property, SpecIR

from ..kernels.graph import fields as f
from ..lowering.claims import Batch
from ..threads.workers import Words
from .stored_graph import LivenessGraph


def out_of_reach(
    graph: LivenessGraph, spec: SpecIR, number: int, batch: Batch
) -> Iterator[tuple[Property, tuple[int, Words] | None]]:
    """Yield each property of a batch with the level and words of its first hopeless state."""
    graph.stage = "always possible"
    graph.survey(number, ascending=False)
    for by in dict.fromkeys(item.by for item, _ in batch):
        group = {1 << bit: item for bit, (item, _) in enumerate(batch) if item.by == by}
        graph[f.CASES] = sum(group)
        graph.actions = [at for at, action in enumerate(spec.actions) if action.name in by]
        holds = all(graph.run_shared("climbs"))
        if not holds:
            graph.begin()
            graph.run("reach", len(by).bit_length())
        for case, item in group.items():
            yield item, None if holds else graph.earliest(case << f.UNMET | case << f.ASKED)
