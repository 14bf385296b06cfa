"""The history of a simulated cluster's clients, in the form that `quorate histories` reads."""

from __future__ import annotations

from bisect import bisect_right
from typing import Any

from .site import NodeUnderTest


class ClientHistory:
    """Turns events into calls and effects into answers. Each call is a process of its own."""

    model = "key-value"
    """The name of the model that the history must fit."""

    def __init__(self) -> None:
        self.events: list[dict[str, Any]] = []

    def see(self, site: NodeUnderTest, event: Any, effects: tuple[Any, ...]) -> None:
        """Note an event, None for a recovery, with those of its effects that are carried out."""
        raise NotImplementedError

    def call(self, f: str, value: Any = None, key: Any = None) -> int:
        """Record a call, and return its number."""
        number = len(self.events)
        self.events.append(
            {"process": number, "type": "invoke", "f": f, "key": key, "value": value}
        )
        return number

    def answer(self, call: int, value: Any = None, kind: str = "ok") -> None:
        """Record the answer to a call; `kind` may also be `fail` or `info`."""
        self.events.append(self.events[call] | {"type": kind, "value": value})


class CounterHistory(ClientHistory):
    """The clients of a replicated log whose state machine counts the commands that it executes."""

    model = "counter"

    def __init__(self) -> None:
        super().__init__()
        self._machines: dict[str, tuple[object, int]] = {}
        self._positions = [0]
        self._snapshots = [0]

    def count(self, site: NodeUnderTest) -> int:
        """The state of a site's machine. It is lost with the core, as in a crash or with a disk."""
        core, count = self._machines.get(site.name, (None, 0))
        return count if core is site.core else 0

    def execute(self, site: NodeUnderTest, position: int) -> int:
        """Let a site execute the command at a position of the log. Returns the new count."""
        count = self.count(site) + 1
        self._machines[site.name] = site.core, count
        if position > self._positions[-1]:
            self._positions.append(position)
            self._snapshots.append(count)
        return count

    def restore(self, site: NodeUnderTest, position: int) -> None:
        """Give a site the state of a snapshot: that of the first site to get to the position."""
        at = bisect_right(self._positions, position) - 1
        self._machines[site.name] = site.core, self._snapshots[at]
