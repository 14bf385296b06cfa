"""Crash and restart: volatile variables are lost, durable ones survive."""

from __future__ import annotations

from typing import Annotated, Any, Generic

from ...language import (
    Map,
    Node,
    Spec,
    between,
    crash,
    derives,
    each,
    parameter,
    require,
    restart,
    within,
)
from .nodes import N


class CrashRestart(Spec, Generic[N]):
    """Nodes crash, at most `max_crashes` times in all, and restart unless `crash_stop`.

    In a spec with several node sets, `CrashRestart[Acceptor]` selects the set that crashes. A crash
    resets the node's volatile variables; a restart calls `recover`.
    """

    max_crashes: int = parameter(1, at_least=0)  # crashes in a run
    crash_stop: bool = parameter(False)  # a node that has crashed never restarts

    up: Map[N, bool] = each(True)  # the node is running
    crashes: Annotated[int, between(0, "max_crashes")] = 0  # crashes so far

    def recover(self, node: N) -> None:
        """Rebuild a node's volatile state after a restart. Does nothing by default."""

    def crash_processes(self, node: N) -> None:
        """End or reset each `@process` of a node. The language writes this method."""

    @crash
    def crash_node(self, node: N) -> None:
        """A node crashes and loses its volatile state."""
        require(self.up[node])
        within(self.crashes < self.max_crashes, "more crashes")
        self.crashes += 1
        self.up[node] = False
        self.lose_volatile(node)
        self.crash_processes(node)

    @restart
    def restart_node(self, node: N) -> None:
        """A node restarts and recovers from its durable state."""
        require(not self.crash_stop)
        require(not self.up[node])
        self.up[node] = True
        self.recover(node)


@derives("up", "crashes", on="crash_node")
def node_goes_down(spec: CrashRestart[Any], node: Node) -> None:
    """A node of the code under test has crashed."""
    spec.crashes += 1
    spec.up[node] = False


@derives("up", on="restart_node")
def node_comes_up(spec: CrashRestart[Any], node: Node) -> None:
    """A node of the code under test is running again."""
    spec.up[node] = True
