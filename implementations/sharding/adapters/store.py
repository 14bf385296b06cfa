"""Drives a directory and its nodes along `sharded-store`. Each arc has one key."""

from __future__ import annotations

from collections.abc import Mapping
from copy import deepcopy
from functools import cache
from itertools import count
from types import SimpleNamespace
from typing import Any

from quorate.harness import sessions
from quorate.harness.adapter import StepRefused
from quorate.harness.sessions.clients import ClientHistory
from quorate.models.sharding import store_messages as spec
from quorate.models.sharding.store import ShardedStore
from quorate.runtime.contract import Persist, Received, Start
from quorate.runtime.storage import StorageLog
from quorate.traces.trace import Setting

from ..directory import ShardDirectory
from ..ring import CIRCLE, Ring
from ..store import StoreNode
from ..store_messages import STORE_CODEC, Done, Poll, Publish, Read, Snapshot, Update, View, Write
from ..tokens import TokenPlacement

_DIRECTORY = "directory"


@cache
def _key(arc: int, arcs: int) -> str:
    return next(key for key in map(str, count()) if Ring.position(key) * arcs // CIRCLE == arc)


def _number(data: Any) -> int:
    return sum(map(int, dict(data).values()))


class StoreClientHistory(ClientHistory):
    """Reads and writes of keys. A request that is not done stays open."""

    def __init__(self) -> None:
        super().__init__()
        self._calls: dict[str, int] = {}

    def see(self, site: sessions.NodeUnderTest, event: Any, effects: tuple[Any, ...]) -> None:
        """Note requests and their answers."""
        if isinstance(event, Write):
            self._calls[event.request] = self.call("put", event.value, event.key)
        elif isinstance(event, Read):
            self._calls[event.request] = self.call("get", None, event.key)
        for effect in effects:
            if isinstance(effect, Done) and effect.request in self._calls:
                self.answer(self._calls.pop(effect.request), effect.value)


class StoreSession(sessions.CoreSession[sessions.UnorderedNetwork]):
    """The session plays the administrator and the clients, and keeps the clients' history."""

    clients_seen = StoreClientHistory
    vocabulary = sessions.Vocabulary(
        spec=ShardedStore,
        others=(_DIRECTORY,),
        persist=STORE_CODEC.persist,
        number=_number,
        wire={Snapshot: spec.Replicate, Poll: None, View: None},
        actions={
            "join": lambda self, given: self.change(self.members[-1] | {given["node"].name}),
            "leave": lambda self, given: self.change(self.members[-1] - {given["node"].name}),
            "learn": lambda self, given: self.learn(given["node"].name),
            "put": lambda self, given: self.ask(given["node"].name, given["arc"], writes=True),
            "get": lambda self, given: self.ask(given["node"].name, given["arc"], writes=False),
            "retry": lambda self, given: self.run_out(given["node"].name, given["arc"]),
        },
    )

    def __init__(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> None:
        """Publish the first ring, and let all nodes learn it."""
        super().__init__(parameters, flaws)
        self.arcs: int = self.parameters["arcs"]
        self.asked: dict[str, tuple[int, int]] = {}  # A request's arc, and `latest` at its start.
        self.latest = dict.fromkeys(range(self.arcs), 0)
        self.served = dict(self.latest)
        self.stale = False
        self.tokens: list[str] = []
        layout = self.parameters["layout"]
        for name in self.names:
            for _ in range(self.parameters["virtual_nodes"]):
                layout, back = divmod(layout, len(self.tokens) + 1)
                self.tokens.insert(len(self.tokens) - back, name)
        self.members: list[frozenset[str]] = []
        self.change(frozenset(self.names[1:]))
        for name in self.names:
            self.learn(name)

    def recover(self, name: str, log: StorageLog) -> tuple[Any, tuple[object, ...]]:
        """Rebuild a core from its log."""
        if name == _DIRECTORY:
            return ShardDirectory(STORE_CODEC.load(log), arcs=self.parameters["arcs"]), ()
        node = StoreNode(name, STORE_CODEC.load(log), flaws=self.flaws)
        return node, tuple(node.handle(Start()))

    def change(self, members: frozenset[str]) -> None:
        """Publish the ring of other members."""
        if not members or members in self.members[-1:]:
            raise StepRefused("the members must change, and one must stay")
        # A simulation ignores bounds, and would change the ring faster than any arc can move.
        if len(self.members) > self.parameters["max_version"] and self.unsettled():
            raise StepRefused("beyond max_version, the administrator waits for hand-overs")
        size = len(self.tokens)
        copies = self.parameters["copies"]
        owners = {at * CIRCLE // size - 1: name for at, name in enumerate(self.tokens, 1)}
        tokens = TokenPlacement(owners, arcs=self.arcs, copies=copies, flaws=self.flaws)
        self.feed(_DIRECTORY, Publish(tokens.ring(members, len(self.members))))
        self.members.append(members)

    def learn(self, name: str) -> None:
        """A node polls, and the answer arrives at once."""
        poll = Poll(len(self.sites[name].core.views))
        answers = self.sites[_DIRECTORY].core.handle(Received(name, poll))
        if not answers:
            raise StepRefused(f"{name} has the latest view")
        self.feed(name, Received(_DIRECTORY, answers[0].message))

    def ask(self, name: str, arc: int, *, writes: bool) -> None:
        """Make a request, unless a copy of the replica begins no round: the spec has no queue."""
        replica = self.sites[name].core.replicas[arc]
        number = str(len(self.asked) + 1)
        key = _key(arc, self.arcs)
        request = Write(number, key, number) if writes else Read(number, key)
        is_ready = replica.owns and not replica.waiting
        is_taken = is_ready or Persist in map(type, deepcopy(replica).request(request))
        if not (self.sites[name].up and is_taken):
            raise StepRefused(f"{name} cannot begin a round")
        self.asked[number] = arc, self.latest[arc]
        self.feed(name, request)

    def carry_out_one(self, site: sessions.NodeUnderTest, effect: Any) -> None:
        """Note the answers that clients get."""
        if isinstance(effect, Done):
            arc, floor = self.asked[effect.request]
            value = int(effect.value or 0)
            self.stale |= value < floor
            self.latest[arc] = max(self.latest[arc], value)
            self.served[arc] = max(self.served[arc], site.core.replicas[arc].epoch)
        super().carry_out_one(site, effect)

    def image(self, sender: str, to: str, message: Any) -> Any:
        """Show an update as the copy that it leads to."""
        if isinstance(message, Update):
            data = self.sites[sender].core.replicas[message.arc].copy.items()
            message = Snapshot(message.arc, message.epoch, message.serial, data)
        return super().image(sender, to, message)

    def state(self) -> dict[str, Any]:
        """Show the cores, and the history."""
        return {
            **super().state(),
            "tokens": self.tokens,
            "views": self._views(),
            "requests": len(self.asked),
            "latest": self.latest,
            "served": self.served,
            "stale": self.stale,
        }

    def share(self, site: sessions.NodeUnderTest) -> dict[str, Any]:
        """Show a node's replicas. Of one that is down, show those that its log gives."""
        node = site.running or StoreNode(site.name, STORE_CODEC.load(site.log))
        copies = {one.arc: one.copy for one in node.replicas}
        return {
            "known": len(node.views) - 1,
            "copy": {
                arc: spec.Copy(one.last.epoch, one.last.serial, _number(one.data))
                for arc, one in copies.items()
            },
            "source": {one.arc: one.source for one in node.replicas},
            "waiting": {one.arc: one.waiting for one in node.replicas},
            "asked": dict(self.asked[x.request] for one in node.replicas for x in one.answers),
        }

    def _views(self) -> list[SimpleNamespace]:
        """The directory's rings, with the epochs that a node derives from them."""
        views = self.sites[_DIRECTORY].core.views
        replicas = StoreNode("", views[:1]).replicas
        shown = []
        for members, view in zip(self.members, views, strict=True):
            for one in replicas:
                one.enter(view)
            groups = [SimpleNamespace(epoch=r.epoch, holders=r.holders[r.epoch]) for r in replicas]
            shown.append(SimpleNamespace(members=members, groups=groups))
        return shown

    def unsettled(self) -> str:
        """Name the nodes that are behind, or wait for another."""
        version = len(self.members) - 1
        busy = (name for name in self.names if not self.sites[name].core.is_settled(version))
        return ", ".join(f"{name} is busy" for name in busy)


adapter = sessions.InProcess(StoreSession)
