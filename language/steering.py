"""The rules that choose what happens to free nodes: scenarios, and the permitted requests."""

from __future__ import annotations

from collections.abc import Callable, Collection
from random import Random
from typing import Protocol

from .declare.code_rules import permits, scenario
from .values.core import Node

__all__ = ["SteeredRun", "permits", "scenario"]


class SteeredRun(Protocol):
    """A run of free nodes. Messages arrive and time passes only in `reach` and `wait`."""

    random: Random
    """The source of a scenario's choices."""

    def reach(self, waypoint: Callable[[], object], clocks: Collection[Node]) -> None:
        """Like `wait`, until a waypoint is true. If it stays false, the scenario is given up."""

    def expect(self, situation: Callable[[], object]) -> None:
        """Count the run as reaching the scenario only if this is true now. It goes on anyway."""

    def wait(
        self,
        clocks: Collection[Node] = (),
        timeouts: float = 0,
        until: Callable[[], object] | None = None,
    ) -> bool:
        """Deliver what is not held, and let some `clocks` run for so many typical time-outs.

        Returns True as soon as `until` is true.
        """

    def hold(self, senders: Collection[Node], receivers: Collection[Node]) -> None:
        """Hold back the messages in one direction."""

    def release(self, senders: Collection[Node], receivers: Collection[Node]) -> None:
        """Let the messages in one direction arrive again, the oldest first."""

    def delay(self, senders: Collection[Node], receivers: Collection[Node]) -> None:
        """Like `release`, but new messages overtake the waiting ones, until the next `release`."""

    def lose(self, senders: Collection[Node], receivers: Collection[Node]) -> None:
        """Like `release`, but the waiting messages are lost, and their connections break."""

    def request(self, node: Node, action: str, **arguments: object) -> None:
        """Hand a node a request, if the spec permits it. Further arguments are random."""

    def read(self, node: Node) -> None:
        """Ask a node for the latest value, if the option `answers` has reads."""

    def restart(self, node: Node) -> None:
        """Crash a node and start it again, if the options allow that."""

    def dropped(self, variable: str, node: Node) -> int:
        """The number of elements that a node reports as compacted in a sequence."""
