"""A trace as a ShiViz log: an event and the vector clock of its process, two lines each.

ShiViz (https://bestchai.bitbucket.io/shiviz/) reads it with the expression that it proposes.
"""

from __future__ import annotations

import json

from quorate.language.values.core import FrozenMap, State, Value
from quorate.support.escaping import plain

from ..formatting import is_record, record_fields, step_text
from ..participants.events import events, message_of
from ..participants.numbered import with_named_nodes
from ..trace import Trace

Clock = dict[str, int]


def shiviz(trace: Trace) -> str:
    """Write the ShiViz log, ordering each receipt after the step that sent the message."""
    clocks: list[Clock] = []
    latest: dict[str, Clock] = {}
    lines: list[str] = []
    for index, event in enumerate(events(with_named_nodes(trace, trace.labels))):
        host = plain("_".join(event.target.split()))
        clock = dict(latest.get(host, {}))
        for other, count in _cause(trace, index, clocks).items():
            clock[other] = max(clock.get(other, 0), count)
        clock[host] = clock.get(host, 0) + 1
        latest[host] = clock
        clocks.append(clock)
        step = step_text(trace.labels[index])
        text = plain(" ".join((step + trace.remark(index + 1)).splitlines()))
        lines += [text, f"{host} {json.dumps(dict(sorted(clock.items())))}"]
    return "\n".join([*lines, ""])


def _cause(trace: Trace, index: int, clocks: list[Clock]) -> Clock:
    """Return the clock of the step that sent this step's message; empty if there is none."""
    message = message_of(trace.labels[index])
    if message is not None:
        for earlier in reversed(range(index)):
            before = trace.states[earlier]
            after = trace.states[earlier + 1]
            if _holds(after, message) and not _holds(before, message):
                return clocks[earlier]
    return {}


def _holds(value: State | Value, part: Value) -> bool:
    """Return True if a value equals or contains the part."""
    if value == part:
        return True
    if isinstance(value, FrozenMap):
        return any(_holds(one, part) for item in value.items() for one in item)
    if isinstance(value, frozenset | tuple):
        return any(_holds(one, part) for one in value)
    return is_record(value) and any(_holds(inner, part) for _, inner in record_fields(value))
