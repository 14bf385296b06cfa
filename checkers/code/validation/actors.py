"""Finds what the `node` of an event stands for, in a spec without types."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from itertools import chain

from quorate.language.cpython.declared_types import DeclaredMap
from quorate.language.instance import Instance
from quorate.language.outline import class_machine_of
from quorate.language.spellings.declared import is_of_nodes
from quorate.language.values.core import Node, Value
from quorate.language.values.labels import Trap
from quorate.language.values.tla import TlaSequence, TlaString, TlaValue, nodes_of
from quorate.language.values.tuples import assembled
from quorate.support.suggestions import suggestion
from quorate.traces.formatting import record_fields
from quorate.traces.plain_values import as_mapping, plain
from quorate.traces.trace import TraceError

from .receivers import Receivers
from .untyped import keys_named


@dataclass(frozen=True)
class Actor:
    """The node of an event at the place `where`, and the `peers` that could stand in its place.

    `plain_nodes` are all strings and numbers that are known to be nodes. `possible_nodes` are the
    strings of a module that would count as nodes if an event named them.
    """

    name: str
    peers: frozenset[Value]
    where: str
    plain_nodes: frozenset[Value]
    possible_nodes: frozenset[Value]
    receivers: Receivers = field(compare=False, repr=False)

    def takes(self, arguments: Iterable[tuple[str, Value, bool]]) -> bool:
        """True if the first peer among a step's arguments is this node. Raises TraceError.

        Each argument comes with its parameter, and with True if it is logged. A message stands for
        its receiver.
        """
        arguments = list(arguments)
        has_node_parameter = any(nodes_of(parameter) for parameter, _, _ in arguments)
        for position, (parameter, argument, is_logged) in enumerate(arguments):
            node = self._receiver(argument)
            known = nodes_of(parameter) if node is argument else self.plain_nodes
            if isinstance(node, int) and node not in known and (position or has_node_parameter):
                continue
            if node in self.peers:
                return (is_logged and node is argument) or _names(self.name, [node])
            is_node = node.sort.size if isinstance(node, Node) else node in known
            is_node = is_node or (node in self.possible_nodes and not has_node_parameter)
            if is_node and not (self.peers or is_logged):
                name = str(plain(node))
                hint = suggestion(self.name, {name, *map(str, known)}) or f"the step has {name}"
                raise TraceError(f"{self.where}: no node {self.name!r}; {hint}")
        for _, argument, _ in arguments:
            peers = {x: value for x, value in _fields(argument).items() if self._is_peer(value)}
            if not all(_names(self.name, [peer]) for peer in peers.values()):
                self.receivers.passed_over.update(map(str, peers))
        return True

    def _is_peer(self, value: Value) -> bool:
        return value in self.peers and (value in self.plain_nodes or not isinstance(value, int))

    def _receiver(self, argument: Value) -> Value:
        fields = _fields(argument)
        return fields.get(self.receivers.among(fields), argument)

    def readdressed(
        self, arguments: tuple[Value, ...], *, is_delivery: bool
    ) -> tuple[Value, ...] | None:
        """The arguments of a step that this node does not take, with their message sent to it.

        None without such a message, or if the step can only be its receiver's. That goes for a
        delivery in a module, and for one without another node.
        """
        nodes = list(map(self._receiver, arguments))
        at = next(index for index, node in enumerate(nodes) if node in self.peers)
        message = arguments[at]
        others = (*nodes[:at], *nodes[at + 1 :])
        is_alone = isinstance(message, TlaValue) or not any(isinstance(x, Node) for x in others)
        if message is nodes[at] or (is_delivery and is_alone):
            return None
        fields = _fields(message)
        address = self.receivers.among(fields)
        fields[address] = next(iter(keys_named(self.peers, self.name)))
        kind = type(message)
        own = kind(fields) if isinstance(message, Mapping) else assembled(kind, fields.values())
        return (*arguments[:at], own, *arguments[at + 1 :])


class NodeDomains:
    """The sets of nodes of a spec: those that it declares, and the domains of its variables."""

    def __init__(self, instance: Instance) -> None:
        starts = (x for x in instance.evaluator().initial_states() if not isinstance(x, Trap))
        values = zip(instance.ir.variables, next(starts, ()), strict=False)
        self._of_variable = {
            variable.name: frozenset(as_mapping(value))
            for variable, value in values
            if isinstance(value, Mapping | TlaSequence)
        }
        universe = instance.universe
        self._by_type = _declared_keys(instance) if universe.of_python else {}
        ranges = {nodes_of(x.name) for action in instance.ir.actions for x in action.parameters}
        self._plain_nodes = frozenset[Value]().union(*ranges)
        self._declared: list[Iterable[Value]] = [
            *universe.nodes.values(),
            *universe.string_sets,
            *ranges,
        ]
        members = chain(*self._declared, *self._of_variable.values())
        self._possible = frozenset(value for value in members if isinstance(value, TlaString))
        self._peers: dict[str, frozenset[Value]] = {}

    def actor(self, name: str, where: str, receivers: Receivers) -> Actor:
        """The node with a name."""
        if name not in self._peers:
            domains = (*self._declared, *self._of_variable.values())
            self._peers[name] = frozenset().union(*(x for x in domains if _names(name, x)))
        return Actor(name, self._peers[name], where, self._plain_nodes, self._possible, receivers)

    def has_entry(self, variable: str, name: str) -> bool:
        """True if a variable has a value for a node from the start."""
        return _names(name, self._of_variable.get(variable, ()))

    def may_have_entry(self, variable: str, name: str) -> bool:
        """True if the type of a variable allows a value for a node."""
        return _names(name, self._by_type.get(variable, ()))


def _declared_keys(instance: Instance) -> dict[str, frozenset[Value]]:
    """The nodes that each map over nodes of a class may have as keys."""
    variables = class_machine_of(instance.ir).program.variables
    return {
        name: frozenset(variable.declared.key.values())
        for name, variable in variables.items()
        if isinstance(variable.declared, DeclaredMap) and is_of_nodes(variable.declared.key)
    }


def _names(name: str, nodes: Iterable[Value]) -> bool:
    return bool(list(keys_named(nodes, name)))


def _fields(message: Value) -> dict[Value, Value]:
    return dict(message if isinstance(message, Mapping) else record_fields(message))
