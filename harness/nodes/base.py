"""The part that all classes of nodes in Python have in common."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any, ClassVar

from quorate.support.errors import UsageError
from quorate.support.suggestions import brief
from quorate.traces.trace import Setting

from ..user_errors import error_line
from .copies import copied
from .events import ClientAnswer, Cluster, ClusterSetup, NodeSystem, Request


class ClientRequest:
    """A client's request: an `action` of the spec with its `arguments`, or `read`.

    The arguments are random. If the action has parameters that name hosts, the request goes to the
    first of them, and arrives without that parameter.

    Only the first answer counts. A request without an answer may take effect at any later time, but
    only once. So if followers pass requests on over a network that copies messages, the leader has
    to detect the copies.
    """

    def __init__(self, request: Request, on_answer: Callable[[ClientAnswer], None]) -> None:
        self.id = request.id
        self.action = request.action
        self.arguments = copied(request.arguments)
        self._on_answer = on_answer

    def answer(self, value: object = None) -> None:
        """Tell the client that the request has succeeded, now or during a later event."""
        self._on_answer(ClientAnswer(self.id, copied(value)))

    def refuse(self) -> None:
        """Tell the client that the request will never take effect. In doubt, do not answer."""
        self._on_answer(ClientAnswer(self.id, is_refusal=True))


class FreeNode:
    """One life of a node. Extend `PlainNode` or `SocketNode`, and write the three methods below.

    Each time a node starts, Quorate makes a new object without arguments, and sets its attributes.

    An exception that the node does not catch is a panic, which fails the test. If it points to a
    mistake in your subclass itself, such as a failed import or an undefined name, the result is an
    error that names the line. It is also an error if one event takes over 20 seconds of real time.
    """

    options: ClassVar[Mapping[str, object]] = {}
    """The options of the cluster, such as `{"tick": 10}`. They replace those under `[nodes]` in the
    manifest, except that `skip` adds to its list."""
    name: str
    """The name that the spec has for this node, such as `server1`."""
    number: int
    """The position of the node in `nodes`, counted from the option `first_number`."""
    nodes: tuple[str, ...]
    """The names of all nodes."""
    peers: tuple[str, ...]
    """The names of the other nodes."""
    parameters: Mapping[str, Setting]
    """The parameters of the spec."""
    flaws: tuple[str, ...]
    """The flaws that the user has switched on."""

    def start(self) -> Any:
        """Start the node, or restart it from what it has stored."""
        raise missing_method(self, "start(self)")

    def request(self, request: ClientRequest) -> Any:
        """Hand a request to the node. It may come at any time, and the node may ignore it."""
        raise missing_method(self, "request(self, request)")

    def state(self) -> Mapping[str, Any] | None:
        """Return the node's share of the spec's variables, or None while it is still starting."""
        raise missing_method(self, "state(self)")

    @classmethod
    def system(cls) -> NodeSystem:
        """The system that runs nodes of this class. Quorate calls this."""
        raise UsageError(f"{cls.__name__} must be a subclass of PlainNode or of SocketNode")


@dataclass(eq=False)
class ClassSystem(NodeSystem):
    """The system of a class of nodes that keeps nothing between runs."""

    node_class: type[FreeNode]
    new_cluster: Callable[[Any, ClusterSetup], Cluster]
    is_traceable: bool = False

    def options(self) -> Mapping[str, object]:
        """See `NodeSystem`."""
        return options_of(self.node_class)

    def open(self, setup: ClusterSetup) -> Cluster:
        """See `NodeSystem`."""
        return self.new_cluster(self.node_class, setup)


def missing_method(node: FreeNode, signature: str) -> UsageError:
    """The error for a method that the user has not written."""
    return UsageError(f"{type(node).__name__} needs the method `{signature}`")


def options_of(node_class: type[FreeNode]) -> Mapping[str, object]:
    """The options that a class sets. Raises UsageError."""
    options: object = node_class.options
    if not isinstance(options, Mapping):
        raise UsageError(f"{node_class.__name__}.options is {brief(repr(options))}: give a dict")
    return options


def require_plain_methods(node_class: type[FreeNode], *names: str) -> None:
    """Raise UsageError if one of these methods is async."""
    for name in names:
        if inspect.iscoroutinefunction(getattr(node_class, name)):
            raise UsageError(f"`{name}` of {node_class.__name__} must not be async")


def reported_state(node: FreeNode) -> Mapping[str, Any] | None:
    """A copy of what a node reports. Raises UsageError, whose cause is the node's exception."""
    try:
        state: object = copied(type(node).state(node))  # It may have an attribute of that name.
    except UsageError:
        raise
    except (Exception, SystemExit) as error:
        raise UsageError(f"`state` of {node.name} fails: {error_line(error)}") from error
    if state is None or isinstance(state, dict | Mapping):
        return state
    raise UsageError(f"`state` of {node.name} returns {brief(repr(state))}: give a dict or None")


def introduce(node: FreeNode, name: str, setup: ClusterSetup) -> None:
    """Give a new node its place in the cluster."""
    node.name = name
    node.number = setup.nodes.index(name) + setup.options.first_number
    node.nodes = setup.nodes
    node.peers = tuple(other for other in setup.nodes if other != name)
    node.parameters = setup.parameters
    node.flaws = setup.flaws


def node_system(code: object) -> NodeSystem | None:
    """The system of nodes that an object stands for; None for anything else, such as an adapter."""
    if isinstance(code, NodeSystem):
        return code if code.has_nodes() else None
    if isinstance(code, FreeNode) or (isinstance(code, type) and issubclass(code, FreeNode)):
        return code.system()
    return None
