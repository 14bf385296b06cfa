"""Runs any core of `runtime.contract` as a free node."""

from __future__ import annotations

from collections import deque
from collections.abc import Hashable, Iterable, Iterator, Mapping
from enum import Enum
from itertools import groupby
from random import Random
from typing import Any, Generic, TypeVar

from quorate.runtime import contract
from quorate.runtime.storage import MemoryLog
from quorate.support.errors import UsageError

from ..user_errors import error_line
from .base import ClassSystem, ClientRequest, FreeNode, introduce
from .events import ClientAnswer, ClusterSetup, EventKind, NodeEvent, NodeSystem, Outgoing, Reaction

C = TypeVar("C", bound=contract.BaseCore[Any])


class _Crashed(BaseException):
    """The node has come to the point at which it crashes."""


class CoreNode(FreeNode, Generic[C]):
    """A core with its application. `start` calls `open`, and `request` calls `call`.

    Nothing is copied: messages are immutable, and `state` must not return what changes later.
    """

    core: C
    has_restarted: bool
    """False in the first life of the node."""

    def __init__(self) -> None:
        self._cluster: CoreCluster
        self._events: deque[object] = deque()
        self._timers: dict[str, Hashable] = {}
        self._clients: dict[Hashable, ClientRequest] = {}

    def open(self, kind: type[C], nodes: Iterable[str], **options: object) -> None:
        """Recover a core from this node's disk. Raises UsageError for a wrong option or flaw."""
        self._journal = kind.interface.journal(self._cluster.disks[self.name])
        setup = contract.NodeSetup(
            name=self.name,
            nodes=tuple(nodes),
            options=options,
            flaws=frozenset(self.flaws),
            now=self._cluster.now,
            nonce=self.random.getrandbits(63),
        )
        try:
            self.core = kind.open(setup, self._journal.load())
        except contract.LocalError as error:
            raise UsageError(f"{kind.__name__} cannot start: {error}") from error
        self.feed(contract.Start())

    @property
    def random(self) -> Random:
        """The source of the application's choices, which follows the seed of the run."""
        return self._cluster.random

    def feed(self, event: object) -> None:
        """Give the core an event, once the effects of earlier ones are carried out."""
        self._events.append(event)

    def call(self, request: object, client: ClientRequest | None = None) -> None:
        """Give the core a request that it may refuse. The `client` gets the answer."""
        call_id = object()
        if client is not None:
            self._clients[call_id] = client
        self.feed(contract.Call(call_id, request))

    def send(self, to: str, message: object) -> None:
        """Send a message of the core."""
        self._cluster.pass_point()
        self._cluster.reaction.sent.append(Outgoing(to, message))

    def receive(self, sender: str, message: Any) -> None:
        """Give the core a message."""
        self.feed(contract.Received(sender, message))

    def set_timer(self, timer: str, milliseconds: float | None) -> None:
        """Start a timer of the application, which ends in `timeout`. None cancels it."""
        self._cluster.reaction.timers[timer] = milliseconds

    def timeout(self, timer: str) -> None:
        """Tell the application that one of its timers has fired."""
        raise NotImplementedError

    def carry_out(self, effect: object) -> None:
        """Carry out an effect that only this protocol has, such as applying a command."""

    def succeed(self, client: ClientRequest) -> None:
        """Answer a client whose call has succeeded."""
        client.answer()

    def disconnected(self, peer: str) -> None:
        """Tell the node that its connection to a peer has broken, with the option `connections`."""

    @classmethod
    def system(cls) -> NodeSystem:
        """The system that runs nodes of this class. Quorate calls this."""
        return ClassSystem(cls, CoreCluster)

    def _react(self, event: NodeEvent) -> None:
        if event.kind is not EventKind.START and self.core.interface.clock:
            self.feed(contract.Clock(self._cluster.now))
        match event.kind:
            case EventKind.START:
                self.start()
            case EventKind.DELIVER:
                self.receive(event.peer, event.message)
            case EventKind.TIMEOUT if event.timer in self._timers:
                self.feed(contract.TimedOut(self._timers.pop(event.timer)))
            case EventKind.TIMEOUT:
                self.timeout(event.timer)
            case EventKind.REQUEST if event.request is not None:
                self.request(ClientRequest(event.request, self._cluster.answer))
            case EventKind.DISCONNECT:
                self.disconnected(event.peer)
        while self._events:
            effects = self.core.handle(self._events.popleft())
            for effect in effects if event.cut is None else self._with_sends_shuffled(effects):
                self._perform(effect)

    def _with_sends_shuffled(self, effects: Iterable[Any]) -> Iterator[Any]:
        """Each peer has its own queue, so a broadcast that is cut short may reach any of them."""
        peers = self.random.sample(self.nodes, len(self.nodes))
        for are_sends, group in groupby(effects, lambda effect: isinstance(effect, contract.Send)):
            batch = list(group)
            if are_sends:
                batch.sort(key=lambda send: peers.index(send.to))
            yield from batch

    def _perform(self, effect: Any) -> None:
        match effect:
            case contract.Send():
                self.send(effect.to, effect.message)
            case contract.Persist() | contract.Discard():
                self._cluster.pass_point()
                self._journal.write([effect])
            case contract.SetTimer():
                name = _timer_name(effect.timer)
                self._timers[name] = effect.timer
                self.set_timer(name, self.random.randint(*self.core.duration(effect)))
            case contract.CancelTimer():
                self.set_timer(_timer_name(effect.timer), None)
            case contract.FollowUpEffect():
                self.feed(effect.event)
            case contract.Reply():
                if client := self._clients.pop(effect.id, None):
                    self.succeed(client)
            case contract.Refusal():
                client = self._clients.pop(effect.id, None)
                if client and effect.reason is not contract.RefusalReason.UNKNOWN:
                    client.refuse()
            case _:
                self.carry_out(effect)


def _timer_name(key: Hashable) -> str:
    return key.name.lower() if isinstance(key, Enum) else str(key)


class CoreCluster:
    """The cores of one run, with disks that lose unforced writes in a crash."""

    def __init__(self, node_class: type[CoreNode[Any]], setup: ClusterSetup) -> None:
        self.disks = {name: MemoryLog() for name in setup.nodes}
        self.random = Random(setup.seed)
        self.reaction = Reaction()
        self.now = 0
        self._node_class = node_class
        self._setup = setup
        self._nodes: dict[str, CoreNode[Any]] = {}
        self._last_point: int | None = None

    def pass_point(self) -> None:
        """Count a write or a send, or crash before it."""
        if self.reaction.points == self._last_point:
            raise _Crashed
        self.reaction.points += 1

    def answer(self, answer: ClientAnswer) -> None:
        """Add an answer to the current reaction."""
        self.reaction.answers.append(answer)

    def handle(self, event: NodeEvent) -> Reaction:
        """See `Cluster`. A core that rejects a peer's message as impossible panics."""
        reaction = self.reaction = Reaction()
        self.now = int(event.now)
        self._last_point = None if event.cut is None else event.cut.effects
        if event.kind is EventKind.START:
            node = self._node_class()
            node.has_restarted = event.node in self._nodes
            introduce(node, event.node, self._setup)
            node._cluster = self
            self._nodes[event.node] = node
        node = self._nodes[event.node]
        try:
            if event.kind is not EventKind.CRASH:
                node._react(event)
        except _Crashed:
            pass
        except UsageError:
            raise
        except Exception as error:  # noqa: BLE001 - the code under test raises anything
            reaction.panic = error_line(error)
            return reaction
        if event.cut is None:
            reaction.state = _state_of(node)
        else:
            disk = self.disks[event.node]
            disk.crash(kept=min(event.cut.kept, disk.unforced()))
        return reaction

    def close(self) -> None:
        """See `Cluster`."""


def _state_of(node: FreeNode) -> Mapping[str, Any] | None:
    try:
        return node.state()
    except Exception as error:
        raise UsageError(f"`state` of {node.name} fails: {error_line(error)}") from error
