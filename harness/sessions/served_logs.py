"""Tools for the log maps that read the event logs of `quorate serve`."""

from __future__ import annotations

import sys
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from typing import Any, ClassVar, TypeVar

from quorate.traces.trace import Setting

from ..log_map import Line, LogMap, Numbered, consistent_cut

T = TypeVar("T")

LEASE = 15
"""A lease in the spec's ticks. A real one lasts one tick more, which covers the rounding."""

_STAMPS = {"event", "node", "time", "write", "heard"}
"""A line with only these keys is the runtime's own, and no step of a core."""


class ServedLogMap:
    """Turns the lines of all nodes, in the order of their times, into the steps of a spec.

    A subclass sees all lines in its constructor, and then each in `steps`. Messages stay in the
    spec's network, so a delivery that changes nothing needs no step.
    """

    nodes: ClassVar[str]
    """The spec's node set."""
    crashes: ClassVar[str] = "max_crashes"
    """The spec's bound on crashes."""

    def __init__(self, lines: list[Line]) -> None:
        self.parameters: dict[str, Setting] = {"duplicating": True}
        self.unmodelled = ""
        """The reason why a mismatch is inconclusive from now on, once there is one."""
        self.names: dict[str, str] = {}
        self._ticks: int | None = None
        self._started: set[str] = set()
        self.parameters[self.crashes] = len(lines)

    def steps(self, line: Line) -> Iterable[Line]:
        """The steps for a line."""
        raise NotImplementedError

    def name_nodes(self, names: Iterable[str], singular: str) -> None:
        """Number the nodes in this order, as the spec does."""
        self.names = {name: f"{singular}{at}" for at, name in enumerate(names, 1)}
        self.parameters[self.nodes] = len(self.names)

    def step(self, action: str, node: str = "", whole: Line | None = None, **fields: Any) -> Line:
        """A step at a node, given by its real name. `whole` is the line's `global`."""
        fields["global"] = whole or {}
        return {"event": action, **({"node": self.names[node]} if node else {}), **fields}

    def restart(self, node: str) -> list[Line]:
        """The steps for a node's `Start`: none for its first, else the crash and the restart."""
        if node not in self._started:
            self._started.add(node)
            return []
        return [self.step("crash_node", node), self.step("restart_node", node)]

    def ticks(self, line: Line, lease: int, drift: int) -> list[Line]:
        """The ticks since the last call. Times are in microseconds, and `lag` is a step's own."""
        tick = lease // (LEASE + 1)
        if drift < 2 * tick:
            self.unmodelled = "a drift below an eighth of the lease"
        if line.get("lag", 0) > tick // 2:
            self.unmodelled = "a process stalled within a step"
        before = self._ticks
        self._ticks = line["time"] // tick
        # Nothing changes once all leases have run out.
        count = 0 if before is None else min(self._ticks - before, self.longest_wait())
        return [self.step("tick", parameters={"slow": []})] * count

    def longest_wait(self) -> int:
        """The most ticks that anything in the spec waits for."""
        return LEASE

    @classmethod
    def log_map(cls) -> LogMap:
        """The map for a manifest. A step named `observe` only shows state."""
        return LogMap(events={"observe": ()}, unlogged=(), survey=cls._survey)

    @classmethod
    def _survey(
        cls, numbered: Numbered, given: Mapping[str, Setting]
    ) -> tuple[Numbered, Mapping[str, Setting]]:
        lines = [entry for entry in consistent_cut(numbered) if entry[1].keys() - _STAMPS]
        try:
            for _, line in lines:
                if line["event"] == "Start":  # A core reads its clock before the node is up.
                    line["time"] -= line.pop("lag", 0)
            lines.sort(key=lambda entry: entry[1]["time"])
            log = cls([line for _, line in lines])
            steps = list(log._translate(lines))
        except (LookupError, TypeError, AttributeError, ArithmeticError) as error:
            raise ValueError(f"not the events of this protocol's nodes: {error!r}") from None
        return steps, {**log.parameters, **given}

    def _translate(self, lines: Numbered) -> Iterator[tuple[int, Line]]:
        for number, line in lines:
            for step in self.steps(line):
                yield number, {**step, "unmodelled": self.unmodelled}


def busiest(items: Iterable[T], noun: str) -> T:
    """The most frequent item, for a spec that has only one. Raises ValueError if there is none."""
    counts = Counter(items)
    if not counts:
        raise ValueError(f"no {noun} was used")
    ((item, _),) = counts.most_common(1)
    if len(counts) > 1:
        sys.stderr.write(f"note: the spec has one {noun}; this is the busiest of {len(counts)}\n")
    return item
