"""One node: its cores, its streams to peers, and the requests that it owes an answer."""

from __future__ import annotations

import asyncio
import re
import secrets
import sys
import traceback
from collections.abc import Callable, Coroutine, Iterable, Mapping
from dataclasses import replace
from itertools import count
from time import monotonic
from types import CoroutineType
from typing import Annotated, Any
from urllib.parse import parse_qsl, unquote

import msgspec

from ..contract import LocalError, NodeSetup, ProtocolError, Start
from ..contract.errors import UnknownOptionError
from ..contract.identity import NO_IDENTITY
from .config import ConfigError, HostPort, NodeConfig, NodeSettings
from .disk import DataFolder
from .driver import C, CoreDriver, HostedCore
from .events import NodeEventLog
from .metrics import NodeMetrics
from .peers import Item, PeerStreams
from .request import ForwardRequest, HttpError, HttpRequest

# These stand in place of a core, whose name has no slash.
_FORWARDED = "/request"
_ANSWERED = "/answer"
_REMOVED = "_removed"
_REQUEST = msgspec.msgpack.Decoder(tuple[int, str, str, bytes])
_ANSWER = msgspec.msgpack.Decoder(tuple[int, Annotated[int, msgspec.Meta(ge=200, le=599)], bytes])
_LATEST = 1 << 62  # A wrong time of a peer must leave room for this node's own.
_QUIET = 10.0  # seconds before a warning is repeated

REJOIN_PATH = "/peer/rejoin"
"""The route on which a rejoining node questions its peers."""
_ALWAYS_SERVED = "/", "/health", "/metrics", REJOIN_PATH

Handler = Callable[..., Any]


class _ErrorBody(msgspec.Struct):
    error: str


class NodeRuntime:
    """The runtime as a service sees it. Raises ConfigError, StorageError and OSError."""

    def __init__(
        self, config: NodeConfig, settings: NodeSettings, options: Mapping[str, object]
    ) -> None:
        flaws = tuple(one for one in config.flaws if one != NO_IDENTITY)
        self.config = replace(config, flaws=flaws)
        self.name = config.name
        self.settings = settings
        self.options = options
        """The values of `--set` that are no settings."""
        self.cores: dict[str, HostedCore[Any]] = {}
        self.metrics = NodeMetrics()
        self.on_connection: Callable[[str, bool], None] = lambda peer, up: None
        self.on_forgetful_peer: Callable[[str], None] = lambda peer: None
        """Takes a peer that may come back with less than it has acknowledged."""
        self.remedy: Callable[[], str] = str
        self.idle: set[str] = set()
        """The cores that wait for their start. Messages for them are dropped."""
        self.absence = ""
        """The answer for clients, while the node starts or rejoins."""
        self.has_entered = asyncio.Event()
        """Set once the peers had their chance to object to the folder. Outside work that relies
        on the folder must wait for it."""
        self._is_excused = settings.lost_data
        self.draining = False
        self.removal = ""
        """The answer for clients, once this node knows that it is a member no more."""
        protocol = config.protocol.rpartition(":")[2]
        founders = () if settings.join else tuple(sorted([self.name, *config.peers]))
        identity = {"protocol": protocol, "node": self.name, "role": config.role}
        if settings.lost_data and settings.rejoin:
            raise ConfigError("give either rejoin or lost_data, which does not wait for safety")
        is_returning = settings.lost_data or settings.rejoin
        disk = DataFolder(config.data, identity, founders, lost_data=is_returning)
        self.identity = disk.identity
        self.identity.may_lose_data = settings.lost_data
        self.identity.is_flawed = NO_IDENTITY in config.flaws
        group = f"{protocol} {settings.cluster}"
        self.peers = PeerStreams(config, settings, self.metrics, self, group, disk)
        self.founders = disk.founders
        """The nodes that the cluster began with, in order; none if this one joined later."""
        events = NodeEventLog(config.data, self.name, disk.log.writes, settings.max_event_bytes)
        self.driver = CoreDriver(config, disk, events, self.metrics, self._send)
        self.open_requests: dict[HttpRequest, asyncio.Task[Any] | None] = {}
        self._routes: list[tuple[str, re.Pattern[str], Handler]] = []
        self._forwarded: dict[int, tuple[str, HttpRequest]] = {}
        self._ids = count(secrets.randbits(62))  # An answer may be for a request before a restart.
        self._warned: dict[str, float] = {}

    # For services

    def host(
        self,
        kind: type[C],
        *,
        part: str = "",
        nodes: Iterable[str] | None = None,
        options: Mapping[str, object] | None = None,
        flaws: Iterable[str] | None = None,
    ) -> HostedCore[C]:
        """Recover a core, by default with the founders and the user's options and flaws.

        A node's further cores each need a `part`, and are known to all cores as NODE/PART.
        """
        suffix = part and f"/{part}"
        setup = NodeSetup(
            self.name + suffix,
            tuple((one + suffix for one in self.founders) if nodes is None else nodes),
            self.options if options is None else options,
            frozenset(self.config.flaws if flaws is None else flaws),
        )
        try:
            self.cores[part] = hosted = HostedCore(self.driver, kind, setup)
        except UnknownOptionError as error:
            settings = ", ".join(vars(self.settings))
            raise ConfigError(f"{error}, and the settings {settings}") from None
        except LocalError as error:
            raise ConfigError(str(error)) from None
        except ProtocolError as error:
            raise ConfigError(f"{self.config.data / 'log'}: damaged: {error}") from None
        return hosted

    def require_same_founders(self) -> None:
        """Refuse peers with other founders: their majorities need not overlap with this node's."""
        self.identity.same_founders = True

    def drop(self, part: str) -> None:
        """Stop a core for good. If its name begins with `_`, late messages cause no warning."""
        self.cores.pop(part).stop()

    def route(self, method: str, path: str, handler: Handler) -> None:
        """Add a route; see `service.route`."""
        pattern = re.escape(path).replace(r"\{\}", "([^/]+)").replace(r"\{\*\}", "(.+)")
        self._routes.append((method, re.compile(pattern), handler))

    def dial(self, peer: str, address: HostPort | None) -> None:
        """Connect to a peer, at its `--peer` address if it has one; with None, disconnect.

        Raises ConfigError for an address that needs TLS.
        """
        if address is not None:
            self.config.check_peer(peer, address := self.config.peers.get(peer, address))
        self.peers.dial(peer, address)

    def tell_removed(self, name: str) -> None:
        """Let a node know of its removal, if it is within reach. That changes only what it says."""
        if name == self.name and not self.removal:
            self.removal = f"{name} was removed from its cluster: ask a member, and stop this node"
            self.warn(self.removal)
        elif self.peers.is_up(name):
            self.peers.send(name, ("", _REMOVED, b""))

    def refuse(self, request: HttpRequest, error: HttpError) -> None:
        """Answer with an error, or forward the request if the error names a node."""
        to = error.node if isinstance(error, ForwardRequest) else None
        if request.done or to is None or request.forwarded or not self.peers.is_up(to):
            reason = self.removal if isinstance(error, ForwardRequest) else ""
            request.fail(error.status, reason or str(error))
            return
        self._forwarded[number := next(self._ids)] = to, request
        data = msgspec.msgpack.encode((number, request.method, request.path, request.body))
        self.peers.send(to, ("", _FORWARDED, data))

    async def ask(self, peer: str, path: str, body: object, kind: Any = Any) -> Any:
        """Post JSON to a route of any node, where it counts as `forwarded`. Raises HttpError."""
        answered: asyncio.Future[tuple[int, bytes]] = self.driver.loop.create_future()

        def respond(_: HttpRequest, status: int, data: bytes) -> None:
            if not answered.done():
                answered.set_result((status, data))

        request = HttpRequest("POST", path, msgspec.json.encode(body), respond)
        if peer == self.name:
            request.forwarded = True
            self.dispatch(request)
        else:
            self.refuse(request, ForwardRequest(peer))
        try:
            status, data = await answered
        finally:
            request.finish(504, b"")
        try:
            if status != 200:
                raise HttpError(status, msgspec.json.decode(data, type=_ErrorBody).error)
            return msgspec.json.decode(data, type=kind)
        except (ValueError, RecursionError) as error:
            raise HttpError(500, f"the answer of {peer} cannot be read: {error}") from None

    def warn(self, text: str) -> None:
        """Tell the operator, but not the same thing again and again."""
        if self.driver.ended.done():
            return  # It would only distract from the reason for the end.
        now = monotonic()
        self._warned = {one: at for one, at in self._warned.items() if now < at + _QUIET}
        if text not in self._warned and len(self._warned) < 20:
            self._warned[text] = now
            self.say(text)

    def say(self, text: str) -> None:
        """See `MessageReceiver`."""
        sys.stderr.write(f"{self.name}: {ascii(text[:500])[1:-1]}\n")

    # A folder that lacks what the node has acknowledged

    def bar(self, reason: str) -> bool:
        """See `MessageReceiver`. The folder keeps the reason, since that peer may not stay up."""
        if self._is_excused:
            return False
        self._store_bar(reason)
        if self.settings.rejoin and self.idle:
            self._is_excused = self.identity.may_lose_data = True
            self.identity.is_waiting = True
            return False
        self.fail(ConfigError(f"{self.config.data}: {reason}. {self.advice()}"))
        return True

    def advice(self) -> str:
        """See `MessageReceiver`."""
        return (
            f"Check --data and --peer. If the latest folder of {self.name} is lost, "
            f"{self.remedy()}. See 'Bring a node back' in `quorate manual runtime`"
        )

    def problem(self) -> str:
        """The reason to serve no client, if the node may lack what it has acknowledged."""
        if (self.absence or not self.identity.met) and (suspicion := self.peers.suspicion()):
            return f"{suspicion}. {self.advice()}"
        return self.absence

    def stop_waiting(self) -> None:
        """Have the peers of a rejoining node take this folder in place of its earlier ones."""
        if self.identity.is_waiting:
            self.identity.begin_generation()
            self.store_identity()

    def start_core(self, part: str) -> None:
        """Start a core, if it is idle."""
        if part in self.idle:
            self.stop_waiting()
            self.idle.remove(part)
            self.cores[part].step(Start())

    def take_part(self) -> None:
        """Lift the folder's bar, if it has one, and start the idle cores."""
        self.stop_waiting()
        self._store_bar("")
        for part in list(self.cores):
            self.start_core(part)
        self.driver.commit()

    def peer_may_have_forgotten(self, peer: str) -> None:
        """See `MessageReceiver`."""
        self.driver.guarded(self.on_forgetful_peer, peer)

    def _store_bar(self, reason: str) -> None:
        disk = self.driver.disk
        if reason != disk.history.bar and not self.driver.ended.done():
            disk.history.set_bar(reason)
            disk.must_force = True
            self.driver.guarded(self.driver.commit)

    # Requests

    def dispatch(self, request: HttpRequest) -> None:
        """Run the route of a request."""
        try:
            handler, arguments = self._find(request)
            if self.draining:
                raise HttpError(503, "the node is shutting down")
            problem = self.problem()
            if problem and request.path.partition("?")[0] not in _ALWAYS_SERVED:
                raise HttpError(503, problem)
            is_full = len(self.open_requests) >= self.settings.max_requests
            if is_full and request.path not in ("/health", "/metrics"):
                raise HttpError(503, "too many requests are waiting")
            outcome = handler(request, *arguments)
        except Exception as error:  # noqa: BLE001 - one request's failure is not the node's
            self._failed(request, error)
            outcome = None
        task = None
        if isinstance(outcome, CoroutineType):
            task = self.driver.spawn(self._finish(request, outcome))
            task.add_done_callback(lambda _: outcome.close())  # It may end before it has begun.
        elif outcome is not None:
            request.answer(outcome)
        if not request.done:
            request.waiting_in = self.open_requests
            self.open_requests[request] = task

    def expire(self, now: float) -> None:
        """Give up the requests that have waited for too long."""
        oldest = now - self.settings.request_seconds
        for request, task in list(self.open_requests.items()):
            if request.began < oldest:
                request.fail(504, "no answer in time: the request may still take effect")
                if task is not None:
                    task.cancel()
        self._forwarded = {key: one for key, one in self._forwarded.items() if not one[1].done}

    def _find(self, request: HttpRequest) -> tuple[Handler, list[str]]:
        path, _, query = request.path.partition("?")
        asked = (request.method, "GET") if request.method == "HEAD" else (request.method,)
        for method, pattern, handler in self._routes:
            if method in asked and (found := pattern.fullmatch(path)):
                known = getattr(handler, "query", None)
                for name, _ in parse_qsl(query, keep_blank_values=True) if query else ():
                    if known is not None and name not in known:
                        advice = f"allowed: {', '.join(known) or 'none'}"
                        raise HttpError(400, f"unknown query parameter {name[:80]!r} ({advice})")
                try:
                    return handler, [unquote(one, errors="strict") for one in found.groups()]
                except UnicodeError:
                    raise HttpError(400, "the path is not UTF-8") from None
        methods = [x for x, pattern, _ in self._routes if path == "*" or pattern.fullmatch(path)]
        if not methods:
            raise HttpError(404, "no such route; GET / lists them")
        allowed = sorted({*methods, *["HEAD"] * ("GET" in methods), "OPTIONS"})
        request.answer_fields = f"Allow: {', '.join(allowed)}\r\n".encode()
        if request.method == "OPTIONS":
            return lambda _: {"methods": allowed}, []
        raise HttpError(405, f"use {' or '.join(methods)} here")

    async def _finish(self, request: HttpRequest, work: Coroutine[Any, Any, object]) -> None:
        try:
            request.answer(await work)
        except Exception as error:  # noqa: BLE001 - as in `dispatch`
            self._failed(request, error)

    def _failed(self, request: HttpRequest, error: Exception) -> None:
        if not isinstance(error, HttpError):
            place = traceback.extract_tb(error.__traceback__)[-1]
            self.warn(f"a route failed at {place.filename}:{place.lineno}: {error!r}")
            error = HttpError(500, "the route failed: the request may have taken effect")
        self.refuse(request, error)

    # Peers

    @property
    def time(self) -> int:
        """The time of the latest event in the event log."""
        return self.driver.events.written

    def connected(self, peer: str, up: bool) -> None:
        """See `MessageReceiver`."""
        for to, request in [] if up else list(self._forwarded.values()):
            if to == peer:
                request.fail(504, f"lost {peer}: the request may still take effect")
        self.driver.loop.call_soon(self.driver.guarded, self.on_connection, peer, up)

    def fail(self, error: Exception) -> None:
        """See `MessageReceiver`."""
        self.driver.end(error)

    def store_identity(self) -> bool:
        """See `MessageReceiver`."""
        self.driver.guarded(self.driver.disk.store_identity)
        self.driver.guarded(self.driver.commit)
        return not self.driver.ended.done()

    def receive(self, sender: str, time: int, items: list[Item]) -> None:
        """See `MessageReceiver`."""
        self.driver.events.hear(sender, min(time, _LATEST))
        for item in items:
            self.driver.guarded(self._receive, sender, *item)

    def _receive(self, sender: str, source: str, part: str, data: bytes) -> None:
        if part in self.idle:
            return
        try:
            if part in self.cores:
                self.cores[part].receive(f"{sender}/{source}" if source else sender, data)
            elif part == _FORWARDED:
                self._take_request(sender, *_REQUEST.decode(data))
            elif part == _ANSWERED:
                number, status, body = _ANSWER.decode(data)
                if number in self._forwarded:
                    self._forwarded.pop(number)[1].finish(status, body)
            elif part == _REMOVED:
                self.tell_removed(self.name)
            elif not part.startswith("_"):
                raise ProtocolError(f"no core {part!r} runs here")
        except (ProtocolError, msgspec.DecodeError, UnicodeError, RecursionError) as error:
            self.metrics.messages_refused += 1
            self.warn(f"refused a message of {sender}: {error}")

    def _take_request(self, sender: str, number: int, method: str, path: str, body: bytes) -> None:
        def respond(_: HttpRequest, status: int, body: bytes) -> None:
            self.peers.send(sender, ("", _ANSWERED, msgspec.msgpack.encode((number, status, body))))

        request = HttpRequest(method, path, body, respond)
        request.forwarded = True
        self.dispatch(request)

    def _send(self, source: str, to: str, data: bytes) -> None:
        node, _, part = to.partition("/")
        if node == self.name:
            self.driver.loop.call_soon(self.receive, node, 0, [(source, part, data)])
        else:
            self.peers.send(node, (source, part, data))
