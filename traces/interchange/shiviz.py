"""A trace as a ShiViz log: an event and the vector clock of its process, two lines each.

ShiViz (https://bestchai.bitbucket.io/shiviz/) reads it with the expression that it proposes.
"""

from __future__ import annotations

import json

from quorate.support.escaping import plain

from ..differences import parts_of
from ..formatting import step_text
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
            before, after = map(parts_of, trace.states[earlier : earlier + 2])
            if message in after and message not in before:
                return clocks[earlier]
    return {}
