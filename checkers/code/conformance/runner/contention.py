"""Reads from the log of the servers how a step has fared beside others.

A step *aborts on contention* if it meets another at the server and commits nothing, as with `SKIP
LOCKED`, a failed `NOWAIT` or `WATCH`, a deadlock or a serialization failure. It counts as not taken
if it raises `StepRefused`, or returns a word of its own such as "busy". A request that returns
nothing, or the spec's result for a success, has claimed to have done its work. A worker that skips
a locked row and handles the next has taken a step, so its spec must `choose` the row.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence

from quorate.harness.event_loop.servers.connections import LogEntry
from quorate.harness.history import Contention, Event, SeveralCommits

from .cases import Lanes
from .scheduled import lane_name


def facts_of(
    call: int, log: Sequence[LogEntry], lane: str, lanes: Lanes, *, declines: bool = False
) -> Iterator[Event]:
    """The events for the judge, from the part of the log during which a lane has made a call.

    The threads and jobs of a lane have its name in front. Any other actor may work for any lane.
    A failed compare-and-set is contention only if the call `declines`, and another has committed.
    """
    names = [lane_name(lanes, at) for at in range(len(lanes))] if log else []
    contended = set()
    is_overtaken = declines and any(entry.trip and entry.trip.request.commits for entry in log)
    commits = Counter[str]()
    for trip in {entry.trip for entry in log if entry.trip}:
        owners = (name for name in names if f"{trip.actor} ".startswith(f"{name} "))
        owner = next(owners, trip.actor)
        if owner == lane or owner not in names:
            commits[owner] += trip.request.commits
            if trip.request.is_contended or (is_overtaken and trip.request.is_in_vain):
                contended.add(owner)
    if not commits[lane] and any(not commits[owner] for owner in contended):
        yield Contention(call)
    if commits.total() > 1:
        yield SeveralCommits(call)


def remedy(log: Sequence[LogEntry]) -> str:
    """Advice on an exception, if the server's last error came of contention; else empty."""
    failed = [entry for entry in log if entry.trip and entry.trip.request.has_failed]
    if not (failed and failed[-1].trip and failed[-1].trip.request.is_contended):
        return ""
    return (
        "avoid the conflict, retry the transaction, or let the adapter raise `StepRefused`:"
        f" {failed[-1].connection.server.name} gives up one of two conflicting requests"
    )
