"""The life of a node's process, from its options to a graceful end."""

from __future__ import annotations

import asyncio
import gc
import os
import signal
import sys
from contextlib import closing, suppress
from time import monotonic
from typing import Any

import uvloop

from ..contract import DamagedRecordError
from ..storage import StorageError
from .config import ConfigError, NodeConfig, split_settings
from .http import HttpServer
from .node import REJOIN_PATH, NodeRuntime
from .rejoining import RejoiningService
from .request import HttpError, HttpRequest
from .service import NodeService, find


def serve(config: NodeConfig, *, tied: bool = False) -> None:
    """Run a node until SIGTERM or SIGINT; if `tied`, also until standard input ends.

    Raises ConfigError for wrong options, and for a data folder that is damaged or fails.
    """
    kind = find(config.protocol)
    if config.role not in (kind.roles or (None,)):
        roles = f"one of {', '.join(kind.roles)}" if kind.roles else "none"
        raise ConfigError(f"--role: {config.protocol} takes {roles}")
    try:
        uvloop.run(_run(kind, config, tied))
    except (StorageError, DamagedRecordError) as error:
        raise ConfigError(f"{error}") from None
    except OSError as error:
        raise ConfigError(f"{error.filename or config.data}: {error.strerror or error}") from None


async def _run(kind: type[NodeService], config: NodeConfig, tied: bool) -> None:
    asked = _asked_to_stop(tied)
    node = NodeRuntime(config, *split_settings(kind.settings_type, config.settings))
    with closing(node.driver) as driver:
        process = _NodeProcess(node, kind(node))
        try:
            await process.start()
            await asyncio.wait([asked, driver.ended], return_when=asyncio.FIRST_COMPLETED)
            if not driver.ended.done():
                await process.drain()
        finally:
            driver.end(None)
            await asyncio.gather(process.http.close(), node.peers.close())
    if error := driver.ended.result():
        raise error


def _asked_to_stop(tied: bool) -> asyncio.Future[Any]:
    loop = asyncio.get_running_loop()
    asked = asyncio.Event()
    for number in (signal.SIGTERM, signal.SIGINT):
        loop.add_signal_handler(number, asked.set)

    def read() -> None:
        if not os.read(0, 4096):
            loop.remove_reader(0)
            asked.set()

    if tied:
        loop.add_reader(0, read)
    return loop.create_task(asked.wait())


class _NodeProcess:
    """Wires a service to its node and the HTTP server."""

    def __init__(self, node: NodeRuntime, service: NodeService) -> None:
        self.node = node
        self.service = service
        self.http = HttpServer(node.settings, node.metrics, node.dispatch)
        node.on_connection = service.connected
        node.remedy = service.remedy
        self.http.on_failed_handshake = node.peers.handshakes.note_client
        node.metrics.status = self._status
        self._routes = [
            ("GET", "/", self._index),
            ("GET", "/health", self._health),
            ("GET", "/metrics", self._metrics),
            *service.routes(),
        ]
        for one in self._routes:
            node.route(*one)
        if isinstance(service, RejoiningService):
            node.route("POST", REJOIN_PATH, self._answer_rejoining)
        elif node.settings.rejoin:
            raise ConfigError(f"{node.config.protocol} has no rejoin: {service.remedy()}")

    async def start(self) -> None:
        node = self.node
        config = self.node.config
        if self._is_barred():
            return
        await self.service.start()
        self.http.bind(config.http, config.tls)
        peers = node.peers.bind()
        for name, address in config.peers.items():
            node.dial(name, address)
        node.idle = set(node.cores)
        if not node.settings.rejoin:
            node.take_part()
        node.driver.commit()
        self._tell_founding()
        await node.peers.start()
        node.driver.spawn(self._keep_house())
        await asyncio.sleep(0)  # The first tick may dial further peers.
        await node.peers.greet_all()
        if node.driver.ended.done():
            return
        node.absence = f"{node.name} is starting"
        node.driver.spawn(self._enter())
        clients = self.http.start()
        gc.freeze()  # Collections need not look at the modules again.
        scheme = "https" if config.tls else "http"
        with suppress(OSError):
            sys.stdout.write(f"{node.name} ready: {scheme}://{clients}, peers at {peers}\n")
            sys.stdout.flush()

    def _tell_founding(self) -> None:
        """Say that the store is new, since a mistyped folder looks healthy."""
        node = self.node
        is_returning = node.settings.lost_data or node.settings.rejoin
        if node.driver.disk.is_new and node.founders and not is_returning:
            others = ", ".join(sorted(node.config.peers))
            company = f"with {others}" if others else "alone"
            folder = node.config.data.absolute()
            node.say(f"{folder} has no data, so this node founds a new store {company}")

    def _is_barred(self) -> bool:
        """Apply what the folder itself shows of a loss. True if that ends the node."""
        node = self.node
        node.idle = set(node.cores)
        reason = node.driver.disk.history.bar
        if node.settings.rejoin and not node.identity.met:
            if not node.config.peers:
                raise ConfigError("rejoin needs a --peer for each other node")
            reason = f"{node.name} has begun to rejoin with an empty folder"
        return bool(reason) and node.bar(reason)

    async def _enter(self) -> None:
        """Talk to peers and serve clients, as soon as that is safe."""
        node = self.node
        while node.peers.suspicion():
            await asyncio.sleep(0.05)
        node.peers.open()
        if node.driver.disk.history.bar and isinstance(self.service, RejoiningService):
            node.absence = f"{node.name} waits to rejoin"
            await self.service.rejoin()
            node.say("has rejoined")
        node.take_part()
        node.absence = ""
        node.has_entered.set()

    def _answer_rejoining(self, request: HttpRequest) -> None:
        assert isinstance(self.service, RejoiningService)
        if not request.forwarded:
            raise HttpError(403, "this route is for nodes")
        driver = self.node.driver
        driver.guarded(driver.commit)  # The service must have seen all effects of its cores.
        answer = None if self.node.idle else self.service.answer_rejoining(request)
        driver.guarded(driver.commit)
        if not driver.ended.done():
            request.answer(answer)

    async def drain(self) -> None:
        """Take no new requests, answer the open ones, and let the service hand over."""
        node = self.node
        driver = self.node.driver
        node.draining = True
        self.http.stop_listening()
        while node.open_requests and not driver.ended.done():
            await asyncio.sleep(0.01)
        with suppress(TimeoutError):
            await asyncio.wait_for(self.service.stop(), node.settings.request_seconds)
        driver.events.add({"event": "Stop"})
        driver.disk.must_force = True
        driver.guarded(driver.commit)

    async def _keep_house(self) -> None:
        while True:
            self.service.tick()
            await asyncio.sleep(min(0.25, self.node.settings.request_seconds / 4))
            self.node.expire(now := monotonic())
            self.http.expire(now)
            self.node.driver.commit()
            self.node.peers.share_marks()

    def _status(self) -> dict[str, Any]:
        node = self.node
        node.driver.guarded(node.driver.commit)  # The cores' state may not be durable yet.
        problem = node.problem()
        is_out = problem or node.driver.ended.done() or node.peers.is_shut_out()
        return {
            "node": node.name,
            "ready": self.service.is_ready() and not is_out,
            **self.service.status(),
            **({"problem": problem} if problem else {}),
            "cluster": dict(sorted(node.identity.cluster.folders.items())),
            "peers": node.peers.states(),
            "refusals": node.peers.refusals(),
            "failed_handshakes": node.peers.handshakes.texts(),
            "claimed_by": node.peers.claims(),
            "connections": len(self.http.connections),
            "open_requests": len(node.open_requests),
            "log_bytes": node.driver.disk.log.size,
        }

    def _index(self, _: HttpRequest) -> object:
        """List the routes."""
        return {f"{method} {path}": handler.__doc__ for method, path, handler in self._routes}

    def _health(self, request: HttpRequest) -> None:
        """Show the node's state, with status 503 if it is not ready."""
        status = self._status()
        request.answer(status, 200 if status["ready"] else 503)

    def _metrics(self, request: HttpRequest) -> None:
        """Show the metrics for Prometheus."""
        request.finish(200, self.node.metrics.text())
