"""Places the nodes of a spec on hosts."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from quorate.harness.nodes.options import NodeOptions
from quorate.language.base.kinds import Kind
from quorate.language.semantics import ObservableSemantics
from quorate.language.values.core import Node
from quorate.language.values.labels import Trap
from quorate.support.errors import UsageError
from quorate.support.suggestions import unknown


class ClusterLayout:
    """The `hosts` by name, each with the nodes of the spec that it runs. Raises UsageError.

    A host is named after its first node. One of the option `others` has none.
    """

    def __init__(self, semantics: ObservableSemantics, options: NodeOptions) -> None:
        self._semantics = semantics
        self._options = options
        self.others = options.others
        node_sets = semantics.node_sets
        for name in (*options.hosts, *options.fresh):
            if name not in node_sets:
                raise unknown("node set", name, list(node_sets))
        self.node_sets = options.hosts or tuple(self._sets_with_shares())
        running = [node_sets[name] for name in self.node_sets]
        self.hosts: dict[str, tuple[Node, ...]] = dict.fromkeys(options.others, ())
        if options.colocated:
            for index in range(max(map(len, running), default=0)):
                together = tuple(nodes[index] for nodes in running if index < len(nodes))
                self.hosts[together[0].name] = together
        else:
            self.hosts |= {node.name: (node,) for nodes in running for node in nodes}
        if not self.hosts:
            raise UsageError(
                "no variable of the spec is a map from nodes: name the node sets that run in the "
                "nodes' option `hosts`, or single hosts in `others`"
            )
        self.host_of = {node: host for host, nodes in self.hosts.items() for node in nodes}

    def _sets_with_shares(self) -> Iterator[str]:
        initial = self._semantics.initial_states()[0]
        if isinstance(initial, Trap):
            raise UsageError(f"the spec has no initial state: {initial.message}")
        keys = {key for value in initial if isinstance(value, Mapping) for key in value}
        for name, nodes in self._semantics.node_sets.items():
            if name not in self._options.fresh and not keys.isdisjoint(nodes):
                yield name

    def host_parameter(self, action: str) -> str | None:
        """The first parameter of an action that ranges over nodes which run."""
        for name, values in self._semantics.argument_values(action).items():
            if values and all(isinstance(x, Node) and x in self.host_of for x in values):
                return name
        return None

    def hosts_taking(self, action: str) -> list[str]:
        """The hosts at which an action can happen. Without a node, it belongs to the `others`."""
        parameter = self.host_parameter(action)
        if parameter is None:
            return list(self._options.others or self.hosts)
        return [self.host_of[node] for node in self._semantics.argument_values(action)[parameter]]

    def fault_targets(self, kind: Kind) -> frozenset[str]:
        """The hosts that may crash, or those that may restart."""
        if self._options.restarts is not None:
            return frozenset(self.hosts if self._options.restarts else ())
        actions = (name for name, own in self._semantics.actions.items() if own is kind)
        return frozenset(host for action in actions for host in self.hosts_taking(action))
