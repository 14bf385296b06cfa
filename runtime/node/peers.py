"""Streams between nodes: gRPC, with all waiting messages in one frame.

A node writes to a peer on the stream that it dialled. Only if it has no address, as for a member
that joined while it was down, does it answer on the peer's stream. A stream delivers in order,
without gaps or copies. Messages are dropped while there is none, and a full queue ends it.

Both ends of a new stream greet each other, and a writer greets again before its next message once
it knows more of its cluster. `contract/identity.py` says whom a node accepts. No frame travels
until the peers had their chance to say that the node has forgotten something: see `marks.py`.
"""

from __future__ import annotations

import asyncio
import os
from collections import deque
from collections.abc import Awaitable, Callable
from contextlib import suppress
from time import monotonic
from typing import Any, Protocol

import grpc
import msgspec

from ..contract.identity import (
    ClusterIdentity,
    PeerGreeting,
    PeerObjection,
    WriteMark,
    replaced_folder,
)
from . import greetings
from .config import ConfigError, HostPort, NodeConfig, NodeSettings
from .disk import DataFolder
from .http import bound
from .marks import decode_mark, encode_mark, marked_folder
from .metrics import NodeMetrics
from .tls import PEER_NAME, FailedHandshakes, HandshakeProbe

_SERVICE = "quorate.v1.Peer"
_METHOD = "Exchange"
_GREETING = "_greeting"  # in place of a core
_MARK = "_mark"  # likewise, as the first item of a frame
_PROBE_SECONDS = 2.0  # between two searches for the reason why dials fail
_UNCERTIFIED = "refused", "certificate"  # in the trailers, so that the caller looks at its own
_MAX_STREAMS = 256
_MAX_CLAIMS = 16
_OTHER_GROUP = "its protocol or its setting `cluster` differs"
_OVERHEAD = 64  # bytes allowed for the framing of a message

Item = tuple[str, str, bytes]
"""A message in a frame: the names of the sending and the receiving core, and its encoding."""
_FRAME = msgspec.msgpack.Decoder(tuple[int, list[Item]])


class MessageReceiver(Protocol):
    """The node, as its streams see it."""

    @property
    def time(self) -> int:
        """The time of its latest event."""

    def receive(self, sender: str, time: int, items: list[Item]) -> None:
        """Take the messages of a frame that left at the sender's `time`."""

    def connected(self, peer: str, up: bool) -> None:
        """Learn that messages can now travel both ways, or that some may have been lost."""

    def warn(self, text: str) -> None:
        """Tell the operator."""

    def say(self, text: str) -> None:
        """Tell the operator, however much else was said."""

    def bar(self, reason: str) -> bool:
        """Learn that the folder lacks what a peer was told. True if that ends the node."""

    def advice(self) -> str:
        """The way back for a node that has lost its data."""

    def peer_may_have_forgotten(self, peer: str) -> None:
        """Learn that a peer may lack what it has acknowledged."""

    def store_identity(self) -> bool:
        """Make the node's identity durable. False if that has failed."""

    def fail(self, error: Exception) -> None:
        """Stop for good."""


class _PeerLink:
    """The state of the streams to and from one peer."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.address: HostPort | None = None
        self.queue: deque[Item] = deque()
        self.queued = 0
        self.waiting = asyncio.Event()
        self.dialler: asyncio.Task[None] | None = None
        self.writer: asyncio.Task[None] | None = None
        self.reader: asyncio.Task[None] | None = None
        self.answered = False  # on the stream that this node dialled
        self.fresh = True  # Before its first stream, a peer is probably still starting.
        self.up = False
        self.tried = False  # A dial has ended, for whatever reason.
        self.was_asked = False  # A dial has ended or was answered.
        self.told: tuple[ClusterIdentity, int] | None = None  # in the writer's last greeting
        self.refusal: PeerObjection | None = None  # at the last dial
        self.marked: WriteMark | None = None  # the last that the writer has sent
        self.probe: asyncio.Task[None] | None = None
        self.tls_failure: str | None = None  # at the last probe


class PeerStreams:
    """All streams of a node."""

    def __init__(
        self,
        config: NodeConfig,
        settings: NodeSettings,
        metrics: NodeMetrics,
        node: MessageReceiver,
        group: str,
        disk: DataFolder,
    ) -> None:
        """Only nodes of the same `group` are accepted."""
        os.environ.setdefault("GRPC_VERBOSITY", "NONE")  # or each broken stream is news
        self._config = config
        self._settings = settings
        self._metrics = metrics
        self._node = node
        self._group = group.encode()
        self._me = disk.identity
        self._founders = disk.founders
        self._history = disk.history
        self._marks = disk.peer_marks
        self._is_open = asyncio.Event()
        self.handshakes = FailedHandshakes(node.say)
        self._links: dict[str, _PeerLink] = {}
        self._claims: dict[str, float] = {}  # when each node of another cluster last dialled
        self._server: grpc.aio.Server | None = None
        self._pem = [file.read_bytes() for file in config.tls or ()]
        self._probe = HandshakeProbe(config.name, config.tls)
        self._patience = max(config.timeout * 4, 2)
        patience = int(self._patience * 1000)
        largest = max(settings.max_message_bytes, greetings.MOST_BYTES)
        self._options: list[tuple[str, Any]] = [
            ("grpc.max_receive_message_length", largest + 2 * _OVERHEAD),
            ("grpc.max_metadata_size", 2 * greetings.MOST_BYTES),
            ("grpc.keepalive_time_ms", patience),
            ("grpc.keepalive_timeout_ms", patience),
            ("grpc.http2.ping_timeout_ms", patience),
            ("grpc.http2.max_pings_without_data", 0),
            ("grpc.http2.max_ping_strikes", 0),
            ("grpc.http2.bdp_probe", 0),
            ("grpc.http2.lookahead_bytes", 1 << 20),
            ("grpc.server_handshake_timeout_ms", patience),
            ("grpc.min_reconnect_backoff_ms", patience),  # despite its name, the time to connect
            ("grpc.max_connection_idle_ms", patience),
            ("grpc.max_allowed_incoming_connections", _MAX_STREAMS),
            ("grpc.so_reuseport", 0),
            ("grpc.enable_http_proxy", 0),
            ("grpc.enable_retries", 0),
            ("grpc.service_config_disable_resolution", 1),
            ("grpc.use_local_subchannel_pool", 1),
        ]

    def bind(self) -> HostPort:
        """Take the address, and return it with the actual port. Raises ConfigError."""
        address = self._config.listen
        bound(address).close()  # gRPC would not say why it fails
        server = grpc.aio.server(options=self._options, maximum_concurrent_rpcs=_MAX_STREAMS)
        methods = {_METHOD: grpc.stream_stream_rpc_method_handler(self._accept)}
        server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler(_SERVICE, methods)])
        try:
            if self._pem:
                authority, certificate, key = self._pem
                credentials = grpc.ssl_server_credentials([(key, certificate)], authority, True)
                port = server.add_secure_port(str(address), credentials)
            else:
                port = server.add_insecure_port(str(address))
        except RuntimeError:
            raise ConfigError(f"cannot listen on {address}") from None
        self._server = server
        return HostPort(address.host, port)

    async def start(self) -> None:
        """Accept streams."""
        assert self._server is not None
        await self._server.start()
        if not self._config.peers and (defect := self._probe.own_defect()):
            self.handshakes.note_caller("itself", defect)  # It has nobody to probe.

    async def greet_all(self) -> None:
        """Wait until each peer has answered or failed to, but not long for one that is silent."""
        if self._me.may_lose_data and not self._me.met:
            return
        deadline = monotonic() + min(max(2 * self._config.timeout, 0.5), 5)
        while monotonic() < deadline:
            if all(link.was_asked or not link.address for link in self._links.values()):
                return
            await asyncio.sleep(0.005)

    def suspicion(self) -> str:
        """The objection of a peer that knows this node with another folder, if there is one."""
        refusals = filter(None, (link.refusal for link in self._links.values()))
        return next((found.text for found in refusals if found.replaced == self._me.node), "")

    def open(self) -> None:
        """Let frames travel."""
        self._is_open.set()

    def share_marks(self) -> None:
        """Sync the peers' marks, and send this node's also to peers that get no messages."""
        self._marks.sync()
        for link in self._links.values():
            link.waiting.set()

    def dial(self, name: str, address: HostPort | None) -> None:
        """Keep a stream open to the peer at this address; with None, stop."""
        link = self._links.get(name) or _PeerLink(name)
        if link.address != address:
            self._links[name] = link
            link.address = address
            link.refusal = None
            self._clear_tls_failure(link)
            if link.dialler is not None:
                link.dialler.cancel()
            if link.writer is not None:  # Its stream says nothing about the new address.
                self._reset(link)
            link.dialler = address and asyncio.create_task(self._keep_dialling(link, address))

    def hang_up(self, name: str) -> None:
        """Stop dialling a peer, and end its stream too: it can be answered only on a new one."""
        if (link := self._links.get(name)) and link.address is not None:
            self.dial(name, None)
            if link.reader is not None:
                link.reader.cancel()

    def is_up(self, name: str) -> bool:
        """True if messages can travel both ways."""
        return name in self._links and self._links[name].up

    def claims(self) -> dict[str, str]:
        """Advice about each node of another cluster that has dialled this one lately."""
        oldest = monotonic() - max(10, 4 * self._config.timeout)
        return {x: _advice(self._me.node, x) for x, at in self._claims.items() if at > oldest}

    def states(self) -> dict[str, bool]:
        """`is_up` for each peer that is dialled or connected."""
        return {name: one.up for name, one in self._links.items() if one.address or one.up}

    def refusals(self) -> dict[str, str]:
        """The reason for each address at which the wrong node has answered, or TLS has failed."""
        found = {}
        for name, link in self._links.items():
            if link.tls_failure:
                found[name] = f"the TLS handshake failed: {link.tls_failure}"
            elif link.refusal:
                found[name] = link.refusal.text
        return found

    def is_shut_out(self) -> bool:
        """True if the peers that refuse this node outnumber it and those that it talks to."""
        return len(self.refusals()) > 1 + sum(one.up for one in self._links.values())

    def send(self, to: str, item: Item) -> None:
        """Queue a message, or drop it. Never waits."""
        link = self._links.get(to)
        size = len(item[2]) + _OVERHEAD
        if link is None or (link.writer is None and not link.fresh):
            self._metrics.messages_dropped += 1
        elif size > self._settings.max_message_bytes:
            self._node.warn(f"a message for {to} is larger than max_message_bytes")
            self._reset(link)
        elif link.queued > self._settings.max_queue_bytes:
            self._node.warn(f"{to} is too slow: more than max_queue_bytes are waiting")
            self._reset(link)
        else:
            link.queue.append(item)
            link.queued += size
            link.waiting.set()

    async def close(self) -> None:
        """End all streams."""
        links = list(self._links.values())
        tasks = [task for one in links for task in (one.dialler, one.writer, one.reader) if task]
        tasks += [link.probe for link in links if link.probe]
        while running := [task for task in tasks if task.cancel()]:  # gRPC may swallow one.
            await asyncio.wait(running, timeout=0.1)
        await asyncio.gather(*tasks, return_exceptions=True)
        if self._server is not None:
            await self._server.stop(None)

    # Dialling

    async def _keep_dialling(self, link: _PeerLink, address: HostPort) -> None:
        pause = 0.01
        task = asyncio.current_task()
        # A call that fails while it is being cancelled raises its own error instead.
        while task is not None and not task.cancelling():
            if await self._dial_once(link, address):
                pause = 0.01
            elif link.refusal is not None:
                self._refused(link, link.refusal)
            elif link.tried and (link.probe is None or link.probe.done()):
                link.probe = asyncio.create_task(self._find_tls_failure(link, address))
            link.tried = link.was_asked = True
            await asyncio.sleep(pause)
            pause = min(pause * 1.5, self._config.timeout / 2)

    async def _find_tls_failure(self, link: _PeerLink, address: HostPort) -> None:
        link.tls_failure = await self._probe.reason(link.name, address, self._patience)
        if link.tls_failure:
            self.handshakes.note_peer(link.name, link.tls_failure)
        if link.tls_failure or not self._pem:
            await asyncio.sleep(_PROBE_SECONDS)

    def _clear_tls_failure(self, link: _PeerLink) -> None:
        if link.probe is not None:
            link.probe.cancel()
        link.tls_failure = None
        self.handshakes.clear_peer(link.name)

    async def _dial_once(self, link: _PeerLink, address: HostPort) -> bool:
        """Use a new channel, or gRPC's own backoff would add to ours. True if it was accepted."""
        trusted = None
        if self._pem:
            trusted = await self._probe.certificate(link.name, address, self._patience)
            if trusted is None:
                link.refusal = None
                return False
        async with self._channel(link.name, address, trusted) as channel:
            return await self._use(link, channel)

    def _channel(self, name: str, address: HostPort, trusted: bytes | None) -> grpc.aio.Channel:
        if not self._pem:
            return grpc.aio.insecure_channel(f"dns:///{address}", self._options)
        # gRPC checks only one name, so it gets a certificate with both in place of the authority.
        _, certificate, key = self._pem
        credentials = grpc.ssl_channel_credentials(trusted, key, certificate)
        options = [*self._options, ("grpc.ssl_target_name_override", name)]
        return grpc.aio.secure_channel(f"dns:///{address}", credentials, options)

    async def _use(self, link: _PeerLink, channel: grpc.aio.Channel) -> bool:
        """Open a stream, and write to it until it ends. Return True if the peer accepted it."""
        mine = greetings.metadata(self._me, link.name, self._mark_of(link.name))
        said = (*mine, ("group-bin", self._group))
        call: Any = channel.stream_stream(f"/{_SERVICE}/{_METHOD}")(metadata=said)
        try:
            if (answer := await call.read()) is grpc.aio.EOF:
                return False
        except grpc.aio.AioRpcError as error:
            link.refusal = None
            if _UNCERTIFIED in tuple(error.trailing_metadata() or ()):
                return False
            if error.code() is grpc.StatusCode.PERMISSION_DENIED:
                link.refusal = PeerObjection((error.details() or "")[:300])
            elif error.code() is grpc.StatusCode.FAILED_PRECONDITION:
                link.refusal = replaced_folder(self._me.node, link.name)
            return False
        greeting = answer.removesuffix(greetings.ANSWERS_HERE)
        link.refusal = self._admit(greetings.decoded, greeting, link.name)
        if link.refusal is not None:
            return False
        link.answered = greeting != answer
        link.was_asked = True
        self._clear_tls_failure(link)
        await _first_of(self._start_writing(link, call.write), self._read(link, call.read))
        return True

    def _refused(self, link: _PeerLink, refusal: PeerObjection) -> None:
        """Warn that a peer has refused this node.

        The node stops only if it is a founder that has never met a peer, and so many founders
        refuse it that it cannot get a majority.
        """
        self._clear_tls_failure(link)
        self._node.warn(f"cannot use {link.name} at {link.address}: {refusal.text}")
        me = self._me
        links = filter(None, map(self._links.get, self._founders))
        against = sum(one.refusal is not None and one.refusal.replaced == me.node for one in links)
        if 2 * against >= len(self._founders) > 0 and not (me.met or me.may_lose_data):
            advice = self._node.advice()
            if refusal.replaced == me.node:
                self._node.fail(ConfigError(f"{self._config.data}: {refusal.text}. {advice}"))

    # Accepting

    async def _accept(self, _: object, context: Any) -> None:
        said = dict(context.invocation_metadata())
        name = said.get("from", "")
        if self._pem and not _is_certified(name, context):
            await self._refuse_uncertified(name[:64], context)
        if said.get("to") != self._config.name or name in ("", self._config.name):
            reason = f"the node at this address is {self._config.name}"
            await context.abort(grpc.StatusCode.PERMISSION_DENIED, reason)
        if said.get("group-bin") != self._group:
            self._note_claim(name)
            await context.abort(grpc.StatusCode.PERMISSION_DENIED, _OTHER_GROUP)
        if self._may_yet_be_taken_back(name, said):
            await context.abort(grpc.StatusCode.UNAVAILABLE, "it is still asking its other peers")
        if objection := self._admit(greetings.from_metadata, said):
            self._node.warn(f"refused {name}: {objection.text}")
            if objection.is_foreign or objection.replaced == self._me.node:
                self._note_claim(name)
            code = grpc.StatusCode.PERMISSION_DENIED
            if objection.replaced == name:
                code = grpc.StatusCode.FAILED_PRECONDITION
            await context.abort(code, objection.text)
        link = self._links.setdefault(name, _PeerLink(name))
        if link.reader is not None:  # The peer has given the old stream up.
            link.reader.cancel()
            link.reader = None
            self._note(link)
        link.reader = reader = self._read(link, context.read)
        self._note(link)
        try:
            here = link.address is None
            answer = greetings.encoded(self._me, name, self._mark_of(name))
            await context.write(answer + greetings.ANSWERS_HERE if here else answer)
            if not here:
                await _first_of(reader)
            elif link.address is None:
                await _first_of(reader, self._start_writing(link, context.write))
        finally:
            reader.cancel()
            if link.reader is reader:
                link.reader = None
                self._note(link)
                if link.address is None and self._links.get(name) is link:
                    del self._links[name]

    async def _refuse_uncertified(self, name: str, context: Any) -> None:
        defect = f"lacks its own DNS name or {PEER_NAME}"
        if name not in self._links or not self._links[name].address:  # else a probe names it
            self.handshakes.note_caller(name, f"its certificate {defect}")
        reason = f"the certificate of {name} {defect}"
        await context.abort(grpc.StatusCode.PERMISSION_DENIED, reason, (_UNCERTIFIED,))

    def _may_yet_be_taken_back(self, name: str, said: dict[str, Any]) -> bool:
        """True if two empty nodes would found a cluster before this one has asked for its own."""
        me = self._me
        others = (one for one in self._links.values() if one.name != name)
        if me.met or not me.may_lose_data or all(x.tried or not x.address for x in others):
            return False
        with suppress(ValueError):
            return greetings.from_metadata(said).is_new
        return False

    def _note_claim(self, name: str) -> None:
        """Only tell the operator: either side may be wrong, and no peer may stop this node."""
        self._claims.pop(name := name[:64], None)
        self._claims[name] = monotonic()
        if len(self._claims) > _MAX_CLAIMS:
            del self._claims[next(iter(self._claims))]
        self._node.warn(_advice(self._me.node, name))

    # Both directions

    def _admit(self, read: Callable[..., PeerGreeting], *given: Any) -> PeerObjection | None:
        """Read a greeting, and store what it says unless there is an objection."""
        try:
            greeting = read(*given)
        except ValueError as error:
            return PeerObjection(f"a greeting cannot be read: {str(error)[:200]}")
        objection = self._me.objection(greeting)
        if (loss := self._loss_shown_by(greeting, objection)) and self._node.bar(loss):
            return PeerObjection(loss)
        if objection:
            return objection
        if greeting.may_lose_data:
            self._node.peer_may_have_forgotten(greeting.node)
        if self._me.accept(greeting):
            if not self._node.store_identity():
                return PeerObjection(f"{self._me.node} is stopping")
            for link in self._links.values():
                link.waiting.set()
        return None

    def _loss_shown_by(self, greeting: PeerGreeting, objection: PeerObjection | None) -> str:
        """The evidence that this node has forgotten something. Only its own cluster has any."""
        me = self._me
        if objection is not None:
            shared = me.cluster.folders.items() & greeting.cluster.folders.items()
            if shared and objection.replaced == me.node:
                return f"{greeting.node} has met {me.node} with another data folder"
            return ""
        if greeting.your_folder != me.folder or greeting.your_generation < me.generation:
            return ""
        has_mark = greeting.your_mark is None or self._history.has(greeting.your_mark)
        if has_mark and greeting.your_generation == me.generation:
            return ""
        return f"the folder of {me.node} is an older copy: it lacks what {greeting.node} was told"

    def _mark_of(self, peer: str) -> WriteMark | None:
        return None if self._me.is_flawed else self._marks.get(peer, self._folder_of(peer))

    def _folder_of(self, peer: str) -> str:
        return marked_folder(self._me.met.get(peer, ""), self._me.generations.get(peer, 0))

    def _read(self, link: _PeerLink, read: Callable[[], Awaitable[Any]]) -> asyncio.Task[None]:
        folder = self._folder_of(link.name)

        async def run() -> None:
            nonlocal folder
            while isinstance(frame := await read(), bytes):
                await self._is_open.wait()
                try:
                    time, items = _FRAME.decode(frame)
                    if items and items[0][1] == _MARK:
                        self._marks.put(link.name, folder, decode_mark(items.pop(0)[2]))
                except ValueError:
                    self._metrics.messages_refused += 1
                    return
                except OSError as error:
                    self._node.fail(error)
                    return
                if not items or items[0][1] != _GREETING:
                    self._node.receive(link.name, time, items)
                elif objection := self._admit(greetings.decoded, items[0][2], link.name):
                    self._node.warn(f"left {link.name}: {objection.text}")
                    self._reset(link)
                    return
                else:
                    folder = self._folder_of(link.name)

        return asyncio.create_task(run())

    def _start_writing(
        self, link: _PeerLink, write: Callable[[bytes], Awaitable[None]]
    ) -> asyncio.Task[None]:
        async def run() -> None:
            await self._is_open.wait()
            # A certificate can be good for a server, and yet be refused when its owner dials.
            while self._pem and not link.up:
                link.waiting.clear()
                await link.waiting.wait()
            while True:
                while not (link.queue or self._owes_greeting(link) or self._owes_mark(link)):
                    link.waiting.clear()
                    await link.waiting.wait()
                await write(self._next_frame(link))

        if not link.fresh:
            self._reset(link)
        link.fresh = False
        link.told = link.marked = None
        link.writer = writer = asyncio.create_task(run())
        writer.add_done_callback(lambda _: self._reset(link) if link.writer is writer else None)
        self._note(link)
        return writer

    def _owes_greeting(self, link: _PeerLink) -> bool:
        return link.told != (self._me.cluster, self._me.generation)

    def _owes_mark(self, link: _PeerLink) -> bool:
        return link.marked != self._history.mark and not self._me.is_waiting

    def _next_frame(self, link: _PeerLink) -> bytes:
        if self._owes_greeting(link):
            link.told = self._me.cluster, self._me.generation
            greeting = greetings.encoded(self._me, link.name)
            return msgspec.msgpack.encode((0, [("", _GREETING, greeting)]))
        items = []
        budget = self._settings.max_message_bytes
        while link.queue and (size := len(link.queue[0][2]) + _OVERHEAD) <= budget:
            items.append(link.queue.popleft())
            link.queued -= size
            budget -= size
        self._metrics.messages_sent += len(items)
        time = 0
        if items:
            self._metrics.frames_sent += 1
            time = self._node.time
        if self._owes_mark(link):
            link.marked = self._history.mark
            items.insert(0, ("", _MARK, encode_mark(link.marked)))
        return msgspec.msgpack.encode((time, items))

    def _reset(self, link: _PeerLink) -> None:
        if link.writer is not None:
            link.writer.cancel()
        self._metrics.messages_dropped += len(link.queue)
        link.queue.clear()
        link.writer = None
        link.queued = 0
        link.fresh = False
        self._note(link)

    def _note(self, link: _PeerLink) -> None:
        up = link.writer is not None and (link.reader is not None or link.answered)
        if up != link.up:
            link.up = up
            link.waiting.set()
            self._node.connected(link.name, up)


def _is_certified(name: str, context: Any) -> bool:
    return {name.encode(), PEER_NAME.encode()} <= {*(context.peer_identities() or ())}


def _advice(node: str, claimant: str) -> str:
    return (
        f"{claimant} takes {node} for a member of another cluster. If {node} belongs there, it "
        "lacks that cluster's data: stop it, and check its --data, join and cluster, or see "
        "'Bring a node back' in `quorate manual runtime`. If not, check the folder and the "
        f"peers of {claimant}"
    )


async def _first_of(*tasks: asyncio.Task[None]) -> None:
    """Wait until one task ends, for whatever reason, and end the others."""
    try:
        await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
    finally:
        for task in tasks:
            if not task.cancel():
                with suppress(asyncio.CancelledError):
                    task.exception()  # A broken stream is normal.
