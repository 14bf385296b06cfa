"""Reads from the log of the servers if a step has given way to another."""

from __future__ import annotations

from collections.abc import Sequence

from .....harness.event_loop.servers.connections import LogEntry
from .cases import Lanes
from .runner import lane_name


def has_given_way(log: Sequence[LogEntry], lane: str, lanes: Lanes) -> bool:
    """True if a step has met contention and committed nothing, in the log of its call.

    The threads and jobs of a lane have its name in front. Any other actor may work for any lane.
    """
    names = [lane_name(lanes, at) for at in range(len(lanes))] if log else []
    contended = set()
    committing = set()
    for trip in filter(None, (entry.trip for entry in log)):
        owners = (name for name in names if f"{trip.actor} ".startswith(f"{name} "))
        owner = next(owners, trip.actor)
        if trip.request.is_contended and (owner == lane or owner not in names):
            contended.add(owner)
        if trip.request.commits:
            committing.add(owner)
    return lane not in committing and bool(contended - committing)


def remedy(log: Sequence[LogEntry]) -> str:
    """Advice on an exception, if the server's last error came of contention; else empty."""
    failed = [entry for entry in log if entry.trip and entry.trip.request.has_failed]
    if not (failed and failed[-1].trip and failed[-1].trip.request.is_contended):
        return ""
    return (
        "avoid the conflict, retry the transaction, or let the adapter raise `StepRefused`:"
        f" {failed[-1].connection.server.name} gives up one of two conflicting requests"
    )
