"""Runs a cluster on a perfect network, and so measures the scale of its time-outs."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import islice
from statistics import median_low

from .events import EventKind
from .run import NodeRun, delivery
from .schedule import NodeStep

TIMEOUT = 150
"""A typical time-out in the simulator's units of time, in which a message takes up to 10."""
MEASURED_STEPS = 3000
_FEWEST_TICKS = 5


def undisturbed_steps(run: NodeRun) -> Iterator[NodeStep]:
    """Steps for the caller to take: messages arrive at once, and then the next timer fires."""
    while run.violated is None:
        arriving = filter(run.can_arrive, run.in_flight())
        if oldest := min(arriving, key=lambda envelope: envelope.sent_by, default=None):
            yield delivery(oldest)._replace(at=run.latest)
            continue
        node = min(run.nodes, key=lambda name: run.nodes[name].due)
        if not run.nodes[node].timers:
            return
        yield NodeStep(EventKind.TIMEOUT, node, run.nodes[node].due)


def typical_timeout(run: NodeRun, request: NodeStep | None, steps: int = MEASURED_STEPS) -> float:
    """The milliseconds after which a new cluster does something by itself, such as an election.

    For a cluster that waits for a `request`, it is the usual length of the timers that it sets.
    """
    least = _FEWEST_TICKS * (run.options.tick or 0)
    for step in islice(undisturbed_steps(run), steps):
        had_reported = run.nodes[step.node].has_reported
        run.take(step)
        if had_reported and run.changed and run.latest >= 1:
            return max(run.latest, least)
    if request is not None:
        run.take(request)
    delays = {delay for _, reaction, _ in run.history for delay in reaction.timers.values()}
    lengths = [delay for delay in delays if delay is not None and delay >= 1]
    return max(median_low(lengths), least) if lengths else least or TIMEOUT
