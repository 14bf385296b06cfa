"""Translates an implementation's log into the vocabulary of a spec."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any

from ..traces.trace import Setting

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
