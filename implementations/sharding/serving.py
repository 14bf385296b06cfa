"""The sharded store on the runtime. The first node keeps the directory too."""

from __future__ import annotations

import secrets
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any
from zlib import crc32

import msgspec

from quorate.runtime.contract import Inspect, Persist, Start
from quorate.runtime.node.config import ConfigError, NodeSettings
from quorate.runtime.node.driver import HostedCore, Line
from quorate.runtime.node.json_values import exact_json
from quorate.runtime.node.node import NodeRuntime
from quorate.runtime.node.rejoining import NotYetError, RejoiningService
from quorate.runtime.node.request import ForwardRequest, HttpError, HttpRequest
from quorate.runtime.node.service import route

from .directory import ShardDirectory
from .ring import Ring
from .store import StoreNode
from .store_messages import Done, Publish, Read, Round, ShardMessage, View, Write
from .tokens import TokenPlacement

_FLAWS = (
    "transfer_replayed", "lookup_during_handover", "replicas_on_one_node", "modulo_placement",
    "offer_before_view", "old_epoch_accepted", "stale_copy_adopted", "released_early",
    "handover_not_resumed",
)  # fmt: skip


@dataclass(frozen=True)
class _ShardingSettings(NodeSettings):
    arcs: int = 32  # a power of two; each must fit in a message
    copies: int = 2


class _PutBody(msgspec.Struct, forbid_unknown_fields=True):
    value: msgspec.Raw


class _RingQuestion(msgspec.Struct):
    """A rejoining node's question. It may ask the keeper of the directory for a change."""

    add: frozenset[str] = frozenset()
    remove: frozenset[str] = frozenset()


class _RingProgress(msgspec.Struct):
    views: list[bytes]
    taken_over: int  # the version for which all its arcs have reached their holders, or -1


class ShardedStore(RejoiningService):
    """A key is served by the primary of its arc, and needs all holders of that arc."""

    settings_type = _ShardingSettings

    def __init__(self, node: NodeRuntime) -> None:
        super().__init__(node)
        self.require_flaws(*_FLAWS)
        assert isinstance(node.settings, _ShardingSettings)
        self._settings = node.settings
        if self._settings.arcs > 4096 or not (node.founders or node.config.peers):
            raise ConfigError("the store takes up to 4096 arcs, and a joining node needs peers")
        self._keeper = min(node.founders or node.config.peers)
        options = {**node.options, "directory": f"{self._keeper}/directory"}
        self._store = node.host(StoreNode, options=options)
        self._store.describe = self._describe
        self._directory: HostedCore[ShardDirectory] | None = None
        if node.name == self._keeper:
            options = {"arcs": self._settings.arcs}
            self._directory = node.host(ShardDirectory, part="directory", options=options)
            self._directory.describe = _describe_directory

    def is_ready(self) -> bool:
        """True if the node has a view of the ring, and reaches all holders of some arc."""
        node = self.node
        views = self._store.core.views
        reached = {node.name, *filter(node.peers.is_up, node.peers.states())}
        return bool(views) and any(map(reached.issuperset, views[-1].ring.arcs))

    def tick(self) -> None:
        """Publish the first ring."""
        if self._directory and not self._directory.core.views and not self.node.idle:
            self._directory.handle(Publish(self._ring({*self.node.founders}, None)))

    @route("GET", "/kv/{*}")
    async def get(self, _: HttpRequest, key: str) -> object:
        """Get a key's `value`, or null."""
        done = await self._store.ask(Read(secrets.token_hex(8), key))
        return {"value": None if done.value is None else msgspec.Raw(done.value)}

    @route("PUT", "/kv/{*}")
    async def put(self, request: HttpRequest, key: str) -> object:
        """Set a key's `value`; null deletes it."""
        text = exact_json(request.read(_PutBody).value, sort=False).decode()
        await self._store.ask(Write(secrets.token_hex(8), key, None if text == "null" else text))
        return {"ok": True}

    @route("GET", "/ring")
    async def ring(self, _: HttpRequest) -> object:
        """Get the latest `version` of the ring, and its `nodes`."""
        return await self._authority().ask(Inspect())

    @route("PUT", "/ring/{}")
    async def join(self, request: HttpRequest, name: str) -> object:
        """Add a node, which all others must have as a peer. It takes over its arcs."""
        directory = self._authority()
        if name != self.node.name and name not in self.node.config.peers:
            raise HttpError(409, "that is no peer of this node")
        return await self._publish(directory, {*directory.core.report()["nodes"], name})

    @route("DELETE", "/ring/{}")
    async def leave(self, request: HttpRequest, name: str) -> object:
        """Remove a node, which may be down. The others take over its arcs."""
        directory = self._authority()
        return await self._publish(directory, {*directory.core.report()["nodes"]} - {name})

    def _authority(self) -> HostedCore[ShardDirectory]:
        if self._directory is None:
            raise ForwardRequest(self._keeper)
        self.tick()
        return self._directory

    async def _publish(self, directory: HostedCore[ShardDirectory], members: set[str]) -> object:
        self._change_ring(directory, members)
        return await directory.ask(Inspect())

    def _change_ring(self, directory: HostedCore[ShardDirectory], members: set[str]) -> None:
        last = directory.core.views[-1].ring
        if not members:
            raise HttpError(409, "the last node cannot leave")
        if members != last.shares().keys():
            directory.handle(Publish(self._ring(members, last)))

    def _ring(self, members: set[str], last: Ring | None) -> Ring:
        sizes = self._settings
        flaws = self.node.config.flaws
        arcs, copies = (len(last.arcs), last.copies) if last else (sizes.arcs, sizes.copies)
        tokens = TokenPlacement.hashed(members, arcs=arcs, copies=copies, flaws=flaws)
        return tokens.ring(members, last.version + 1 if last else 0)

    # Rejoining

    async def rejoin(self) -> None:
        """Leave the ring, wait until the others have taken over, and join it again."""
        node = self.node
        views = await self.retry(self._latest_views)
        if (node.name,) in views[-1].ring.arcs:
            raise ConfigError(f"{node.name} had the only copy of some keys: restore all nodes")
        if self._directory:
            node.start_core("directory")
            for view in views[len(self._directory.core.views) :]:
                self._directory.handle(Publish(view.ring))
        itself = frozenset({node.name})
        without = await self.retry(lambda: self._changed_ring(_RingQuestion(remove=itself)))
        await self.wait_until_safe(lambda: self._require_taken_over(without))
        # In the other order, a crash between the two would leave it outside the ring for good.
        whole = await self.retry(lambda: self._changed_ring(_RingQuestion(add=itself)))
        node.take_part()
        await self.retry(lambda: self._require_taken_over(whole))

    def remedy(self) -> str:
        """See `NodeService`."""
        if self._settings.copies == 1:
            return "restore all nodes from one backup, since its keys have no other copy"
        return super().remedy()

    def answer_rejoining(self, request: HttpRequest) -> object:
        """See `RejoiningService`."""
        return self._ring_progress(request.read(_RingQuestion))

    def _ring_progress(self, question: _RingQuestion) -> _RingProgress:
        store = self._store.core
        views = store.views
        if self._directory:
            directory = self._authority()
            members = {*directory.core.report()["nodes"], *question.add} - question.remove
            self._change_ring(directory, members)
            views = directory.core.views
        is_busy = any(replica.is_taking_over for replica in store.replicas)
        encoded = [StoreNode.interface.codec.encode(view) for view in views]
        return _RingProgress(encoded, -1 if is_busy else len(store.views) - 1)

    async def _latest_views(self) -> list[View]:
        """All views that any peer has seen. Only a peer that has left the ring may be absent."""
        encoded: list[bytes] = []
        absent = set(self.node.config.peers)
        for peer in filter(self.node.peers.is_up, self.node.config.peers):
            if said := await self.ask_peer(peer, _RingQuestion(), _RingProgress):
                encoded = max(encoded, said.views, key=len)
                absent.remove(peer)
        views = [StoreNode.interface.codec.decode(data) for data in encoded]
        if not views:
            raise NotYetError("no other node has shown it the ring")
        former = {name for view in views for name in view.ring.shares()}
        former -= views[-1].ring.shares().keys()
        if self._directory and absent - former:
            raise NotYetError(f"{min(absent - former)} may know a later ring, and does not answer")
        return views

    async def _changed_ring(self, change: _RingQuestion) -> Ring:
        if self._directory:
            said = self._ring_progress(change)
        elif not (said := await self.ask_peer(self._keeper, change, _RingProgress)):
            raise NotYetError(f"{self._keeper} has to rejoin first")
        view: View = StoreNode.interface.codec.decode(said.views[-1])
        return view.ring

    async def _require_taken_over(self, ring: Ring) -> None:
        for name in ring.shares():
            said = await self.ask_peer(name, _RingQuestion(), _RingProgress)
            if not said or said.taken_over < ring.version:
                raise NotYetError(f"{name} has not taken over its keys yet")

    # The event log

    def _describe(self, event: Any, effects: Sequence[Any]) -> Iterator[Line]:
        """A line for each arc that an event concerns. Keys and values appear as checksums."""
        core = self._store.core
        message = getattr(event, "message", None)
        records = [one.record for one in effects if isinstance(one, Persist)]
        line: Line = {"event": type(message or event).__name__, "version": len(core.views) - 1}
        arcs = {one.arc for one in records if isinstance(one, Round)}
        if isinstance(event, Start) or (records and isinstance(message, View)):
            yield {**line, "event": "Start" if message is None else "Learn"}
            line["event"] = "Resumed"
        elif isinstance(message, ShardMessage) and core.views:
            fields = {name: value for name, value in vars(message).items() if name != "data"}
            line |= {"sender": event.sender, "message": fields}
            arcs.add(message.arc)
        elif isinstance(getattr(event, "timer", None), int):
            arcs.add(event.timer)
        elif not arcs and any(isinstance(one, Done) for one in effects):
            line["event"] = "Answered"  # without a round, which only a flawed core does
            arcs.add(core.views[-1].arc_of(event.request.key))
        for arc in sorted(arcs):
            replica = core.replicas[arc]
            last = core.replicas[arc].copy.last
            rounds = [_summary(x) for x in records if isinstance(x, Round) and x.arc == arc]
            state = {"epoch": last.epoch, "serial": last.serial, "source": replica.source}
            yield {**line, "arc": arc, "rounds": rounds, **state, "waiting": [*replica.waiting]}


def _summary(record: Round) -> tuple[object, ...]:
    data = [(_checksum(k), None if v is None else _checksum(v)) for k, v in record.data]
    return type(record).__name__, record.epoch, record.serial, data


def _checksum(text: str) -> int:
    return crc32(text.encode(errors="surrogatepass"))


def _describe_directory(_: object, effects: Sequence[Any]) -> Iterator[Line]:
    for ring in (one.record.ring for one in effects if isinstance(one, Persist)):
        sizes = {"arcs": len(ring.arcs), "copies": ring.copies}
        yield {"event": "Publish", "members": sorted(ring.shares()), **sizes}


service = ShardedStore
