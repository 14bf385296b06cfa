"""Translates an implementation's log into the vocabulary of a spec."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any

from quorate.support.omissions import OmissionKind, omit
from quorate.traces.trace import Setting

Line = dict[str, Any]
"""A line of a log: a JSON object."""
Numbered = Iterable[tuple[int, Line]]
"""Lines with their numbers in the log."""
Survey = Callable[[Numbered, Mapping[str, Setting]], tuple[Numbered, Mapping[str, Setting]]]
"""From a whole log and the user's parameters to the lines for `read` and the parameters to use."""


@dataclass(frozen=True)
class LogMap:
    """Maps the events of a log to a spec's actions.

    `events` gives the candidate actions for each event name; none if the event only reports state.
    `before` gives actions that may have happened unlogged at the same node just before it, such as
    the crash before a restart. `unlogged` lists actions that may happen anywhere, which slows the
    search (None: the network's actions). `read` converts a line to the documented format, returns
    None for an irrelevant line, and may raise ValueError. `survey` sees the whole log before the
    instance is built, to take its sizes or to relate lines; it may raise ValueError, too.
    `runs` names a key of the lines: those with one value there are a run of their own, from the
    spec's initial state, as when the spec has one transaction and the log has many.
    """

    events: Mapping[str, str | tuple[str, ...]] = field(default_factory=dict)
    before: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    unlogged: tuple[str, ...] | None = None
    read: Callable[[Line], Line | None] = lambda line: line
    survey: Survey | None = None
    runs: str | None = None


def consistent_cut(lines: Iterable[tuple[int, dict[str, Any]]]) -> list[tuple[int, dict[str, Any]]]:
    """The numbered lines of served nodes, up to the first that depends on a missing line.

    Lines are missing once an event log is full, or if it was copied while its node ran. The rest
    is reported as an omission. Raises ValueError if a whole log is missing.
    """
    found = list(lines)
    last: dict[str, int] = {}
    for number, line in found:
        node = line.get("node")
        time = line.get("time")
        if not isinstance(node, str) or not isinstance(time, int) or "event" not in line:
            raise ValueError(f"line {number} is not an event of a served node")
        last[node] = max(time, last.get(node, 0))
    heard = [(line["time"], *line["heard"]) for _, line in found if "heard" in line]
    if absent := sorted({sender for _, sender, _ in heard} - last.keys()):
        raise ValueError(f"the events of {', '.join(absent)} are missing")
    ends = [time for time, sender, sent in heard if sent > last[sender]]
    # After a cut, a missing line may reach others through a node that logs nothing of it.
    end = min([*ends, *(x["time"] + 1 for _, x in found if x["event"] == "Cut")], default=None)
    kept = [item for item in found if end is None or item[1]["time"] < end]
    if len(kept) < len(found) or any(line["event"] == "Cut" for _, line in found):
        omit(OmissionKind.CUT_LOG.of(f"{len(kept):,}"))
    return kept
