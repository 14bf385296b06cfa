"""HTTP/1.1 for clients, with limits. httptools parses; ASGI would cost more than a whole write."""

from __future__ import annotations

import asyncio
import socket
import ssl
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from email.utils import formatdate
from functools import lru_cache
from http import HTTPStatus
from time import monotonic, time
from typing import cast

import httptools

from .config import ConfigError, HostPort, NodeSettings, TlsFiles
from .http_head import RequestHead, unparsed
from .metrics import NodeMetrics
from .request import HttpError, HttpRequest, error_body
from .tls import tls_context

_MAX_HEAD = 16 << 10
_MAX_PIPELINED = 128
_STEP = 4 << 10  # bytes parsed at a time, so that limits are noticed before much is stored
_LINGER = 1.0  # seconds for a refused client to stop sending; a reset would destroy the answer
_HEADS = {one.value: f"HTTP/1.1 {one.value} {one.phrase}\r\n".encode() for one in HTTPStatus}
_JSON = b"Content-Type: application/json\r\n"
_TEXT = b"Content-Type: text/plain; version=0.0.4; charset=utf-8\r\n"
_CLOSE = b"Connection: close\r\n"
_KEEP = b"Connection: keep-alive\r\n"


class HttpServer:
    """Accepts connections, and passes each whole request to `dispatch`."""

    def __init__(
        self, settings: NodeSettings, metrics: NodeMetrics, dispatch: Callable[[HttpRequest], None]
    ) -> None:
        self.settings = settings
        self.metrics = metrics
        self.dispatch = dispatch
        self.on_failed_handshake: Callable[[str, ssl.SSLError], None] = lambda host, error: None
        self.connections: set[_HttpConnection] = set()
        self._loop = asyncio.get_running_loop()
        self._socket: socket.socket | None = None
        self._context: ssl.SSLContext | None = None

    def bind(self, address: HostPort, tls: TlsFiles | None) -> None:
        """Take the address. Raises ConfigError."""
        self._context = tls and tls_context(tls, is_server=True)
        self._socket = bound(address)
        self._socket.setblocking(False)

    def start(self) -> HostPort:
        """Accept connections, and return the address with the actual port."""
        assert self._socket is not None
        self._loop.add_reader(self._socket, self._accept, self._socket)
        return HostPort(*self._socket.getsockname()[:2])

    def stop_listening(self) -> None:
        """Accept no more connections."""
        if self._socket is not None:
            self._loop.remove_reader(self._socket)
            self._socket.close()
            self._socket = None

    async def close(self) -> None:
        """Close all connections, after a moment for the last answers to leave."""
        self.stop_listening()
        for connection in list(self.connections):
            connection.close()
        deadline = monotonic() + _LINGER
        while self.connections and monotonic() < deadline:
            await asyncio.sleep(0.01)

    def expire(self, now: float) -> None:
        """End the connections whose clients are too slow."""
        for connection in [one for one in self.connections if one.deadline < now]:
            connection.expire()

    def _accept(self, listening: socket.socket) -> None:
        # Accepting here, not in asyncio, counts a connection before its TLS handshake.
        try:
            accepted, (host, *_) = listening.accept()
        except OSError as error:
            if not isinstance(error, BlockingIOError | ConnectionError):  # out of descriptors
                self._evict()
            return
        if len(self.connections) >= self.settings.max_connections and not self._evict():
            with accepted, suppress(OSError):
                if self._context is None:
                    accepted.send(_response(503, error_body("too many connections"), _CLOSE))
            return
        self.connections.add(_HttpConnection(self, accepted, self._context, host))

    def _evict(self) -> bool:
        """Make room by dropping a connection that awaits no answer.

        Slow clients push each other out, but a few may just be new, and then idle ones go first.
        """
        waiting = [one for one in self.connections if one.request is None]
        slow = [one for one in waiting if not one.is_proven]
        idle = [one for one in waiting if one.is_proven]
        if waiting:
            min(slow if len(slow) >= len(idle) else idle, key=lambda one: one.deadline).abort()
        return bool(waiting)


class _HttpConnection(asyncio.Protocol):
    """One client. Its requests are served one at a time, in order."""

    def __init__(
        self, server: HttpServer, accepted: socket.socket, context: ssl.SSLContext | None, host: str
    ) -> None:
        self._host = host
        self._has_tls = context is not None
        self.request: HttpRequest | None = None
        self.deadline = monotonic() + server.settings.request_seconds
        self._server = server
        self._transport: asyncio.Transport | None = None
        self._parser = httptools.HttpRequestParser(self)
        self._queue: deque[tuple[HttpRequest, bytes] | HttpError] = deque()
        """Each request has the `Connection` field of its answer."""
        self._head = RequestHead()
        self._path = ""
        self._body = bytearray()
        self._head_size = 0
        self._start = b""
        self._connection = b""
        self._receiving = self._served = self._refused = self._expects = self._ended = False
        self._blocked = self._paused = self._serving = False
        self._opening = asyncio.ensure_future(self._open(accepted, context))
        self._opening.add_done_callback(lambda _: None if self._transport else accepted.close())

    async def _open(self, accepted: socket.socket, context: ssl.SSLContext | None) -> None:
        try:
            loop = asyncio.get_running_loop()
            await loop.connect_accepted_socket(lambda: self, accepted, ssl=context)
        except OSError as error:
            self._server.connections.discard(self)
            if isinstance(error, ssl.SSLError):
                self._server.on_failed_handshake(self._host, error)

    @property
    def is_proven(self) -> bool:
        """True if the client has sent whole requests, and nothing else."""
        return self._served and not (self._receiving or self._refused or self._blocked)

    def expire(self) -> None:
        """End the connection, unless it is the node that is slow."""
        if self.request is None and self._receiving and not (self._refused or self._blocked):
            self._refuse(HttpError(408, "the request did not arrive in time"))
        elif self.request is None:
            self.abort()

    def close(self) -> None:
        """End the connection once its answers are written."""
        if self._transport is None:
            self.abort()
        else:
            self._transport.close()

    def abort(self) -> None:
        """End the connection now."""
        self._server.connections.discard(self)
        self._opening.cancel()
        if self._transport is not None:
            self._transport.abort()

    # Called by the transport

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.Transport, transport)

    def connection_lost(self, exc: Exception | None) -> None:
        self._server.connections.discard(self)
        self._queue.clear()
        del self._parser  # it refers back to this object

    def eof_received(self) -> bool:
        waits = self.request is not None and not self._queue
        self._connection = _CLOSE
        self._ended = True
        return waits and self._transport is not None and self._transport.can_write_eof()

    def pause_writing(self) -> None:
        self._blocked = True

    def resume_writing(self) -> None:
        self._blocked = False
        self._serve()

    def data_received(self, data: bytes) -> None:
        try:
            for at in range(0, 0 if self._refused else len(data), _STEP):
                self._parse(data[at : at + _STEP])
        except HttpError as error:
            self._refuse(error)
        except httptools.HttpParserError as error:
            is_method = isinstance(error, httptools.HttpParserInvalidMethodError)
            if not isinstance(cause := error.__context__, HttpError):
                cause = unparsed(self._start, unknown_method=is_method)
            self._refuse(cause)
        self._serve()

    def _parse(self, part: bytes) -> None:
        self._head_size += len(part)
        self._start = self._start if self._receiving else part
        while part:
            try:
                self._parser.feed_data(part)
                break
            except httptools.HttpParserUpgrade as offer:
                # The parser has skipped the body, so a new one reads the request without the offer.
                part = self._head.without_upgrade() + part[offer.args[0] :]
                self._parser = httptools.HttpRequestParser(self)
                self._head = RequestHead()
        if self._head_size > _MAX_HEAD:
            if len(self._head.target) > _MAX_HEAD // 2:
                raise HttpError(414, "the path is too long")
            raise HttpError(431, f"the headers have more than {_MAX_HEAD} bytes")

    # Called by the parser

    def on_message_begin(self) -> None:
        self._receiving = True
        self.deadline = monotonic() + self._server.settings.request_seconds

    def on_url(self, url: bytes) -> None:
        self._head.method = self._parser.get_method().decode()
        self._head.target += url

    def on_header(self, name: bytes, value: bytes) -> None:
        if not self._head.version:  # Trailers are dropped.
            self._head.fields.append((name, value))

    def on_headers_complete(self) -> None:
        head = self._head
        head.version = self._parser.get_http_version()
        length, expects = head.check(has_tls=self._has_tls)
        self._check_size(length)
        self._path = head.path()
        self._expects = expects

    def on_body(self, body: bytes) -> None:
        self._check_size(len(self._body) + len(body))
        self._head_size = 0
        self._body += body

    def on_message_complete(self) -> None:
        if self._parser.should_upgrade():
            return
        if len(self._queue) >= _MAX_PIPELINED:
            raise HttpError(429, f"more than {_MAX_PIPELINED} requests in a pipeline")
        request = HttpRequest(self._head.method, self._path, bytes(self._body), self._respond)
        kept = _KEEP if self._head.version == "1.0" else b""
        self._queue.append((request, kept if self._parser.should_keep_alive() else _CLOSE))
        self._head = RequestHead()
        self._start = b""
        self._head_size = 0
        self._receiving = self._expects = False
        self._body.clear()

    def _check_size(self, size: int) -> None:
        if size > (most := self._server.settings.max_request_bytes):
            raise HttpError(413, f"the body has more than {most} bytes")

    # Answers

    def _refuse(self, error: HttpError) -> None:
        """Answer after the requests before, and ignore whatever else arrives."""
        self._refused = True
        self._expects = False
        self._queue.append(error)
        self._serve()

    def _serve(self) -> None:
        transport = self._transport
        if self._serving or transport is None:
            return
        self._serving = True
        while self._queue and not (self.request or self._blocked or transport.is_closing()):
            head = self._queue.popleft()
            if isinstance(head, HttpError):
                self._server.metrics.answered(head.status, 0)
                body = error_body(str(head))
                method = self._head.method
                transport.write(_response(head.status, body, _CLOSE, method))
                self.deadline = monotonic() + _LINGER
                self._linger(transport)
            else:
                self.request, self._connection = head
                self._server.dispatch(head[0])
        if self._expects and not (self.request or self._queue or transport.is_closing()):
            self._expects = False
            transport.write(b"HTTP/1.1 100 Continue\r\n\r\n")
        self._serving = False
        if self._paused != bool(self._queue) and not transport.is_closing():
            self._paused = not self._paused
            (transport.pause_reading if self._paused else transport.resume_reading)()

    def _respond(self, request: HttpRequest, status: int, body: bytes) -> None:
        now = monotonic()
        settings = self._server.settings
        self._server.metrics.answered(status, now - request.began)
        self.request = None
        self._served = True
        if self._transport is None or self._transport.is_closing():
            return
        fields = self._connection + request.answer_fields
        self._transport.write(_response(status, body, fields, request.method))
        hurried = self._receiving or self._blocked or self._connection == _CLOSE
        self.deadline = now + (settings.request_seconds if hurried else settings.idle_seconds)
        if self._connection == _CLOSE:
            self._linger(self._transport)
            if self._ended or not self._transport.can_write_eof():
                self._transport.close()
        if self._queue or self._expects or self._paused:
            asyncio.get_running_loop().call_soon(self._serve)

    def _linger(self, transport: asyncio.Transport) -> None:
        """End the answers, and drop what else arrives until the client closes too."""
        self._refused = True
        self._expects = False
        self._queue.clear()
        if transport.can_write_eof() and not transport.is_closing():
            transport.write_eof()


@lru_cache(1)
def _date(second: int) -> bytes:
    return f"Date: {formatdate(second, usegmt=True)}\r\n".encode()


def _response(status: int, body: bytes, fields: bytes, method: str = "") -> bytes:
    start = _HEADS.get(status) or b"HTTP/1.1 %d \r\n" % status
    start += _date(int(time()))
    if status in (204, 304):  # Clients read no body after these.
        return b"%b%b\r\n" % (start, fields)
    kind = _TEXT if body.startswith(b"#") else _JSON  # Metrics begin with a comment.
    head = b"%b%b%bContent-Length: %d\r\n\r\n" % (start, kind, fields, len(body))
    return head if method == "HEAD" else head + body


def bound(address: HostPort) -> socket.socket:
    """A socket that listens at the address. Raises ConfigError."""
    family = socket.AF_INET6 if ":" in address.host else socket.AF_INET
    try:
        return socket.create_server(address, family=family, backlog=1024)
    except OSError as error:
        reason = str(error.strerror).partition(" (")[0]
        raise ConfigError(f"cannot listen on {address}: {reason}") from None
