"""Serves the page on loopback, to that page alone, and only to those who know its address."""

from __future__ import annotations

import contextlib
import json
import secrets
import socketserver
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler
from typing import Any

from quorate.reports.exploring import frame
from quorate.support.errors import UsageError

from .questions import KINDS, WebUiRequest
from .worker import SpecWorker

HOST = "127.0.0.1"
MOST_BYTES = 4_000_000
"""The length of a question, which holds a path."""


class ExploreServer(socketserver.ThreadingTCPServer):
    """Listens on `port`, or on a free one if that is 0. Raises UsageError.

    It is no `HTTPServer`, which would ask a name server for its own name.
    """

    allow_reuse_address = daemon_threads = True

    def __init__(self, worker: SpecWorker, port: int) -> None:
        try:
            super().__init__((HOST, port), _ExploreRequestHandler)
        except OSError as error:
            raise UsageError(f"--port {port}: {error.strerror}") from None
        self.worker = worker
        self.page, self.policy = frame()
        port = self.server_address[1]
        self._root = f"http://{HOST}:{port}"
        self.token = secrets.token_urlsafe(16)
        self.url = f"{self._root}/{self.token}/"
        self.single_use_paths: dict[str, str] = {}
        """The paths that have yet to be used, each with the address to which it leads."""
        self.hosts = [f"{name}:{port}".removesuffix(":80") for name in (HOST, "localhost")]

    def single_use_url(self) -> str:
        """An address that leads to `url` once. Other users can read a browser's command line."""
        path = f"/{secrets.token_urlsafe(16)}"
        self.single_use_paths[path] = self.url
        return self._root + path


class _ExploreRequestHandler(BaseHTTPRequestHandler):
    server: ExploreServer
    timeout = 30

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):  # The tab was closed.
            super().handle()

    def log_message(self, *_: Any) -> None:
        pass

    def _is_ours(self) -> bool:
        """Another site can send requests here, also under a name of its own that leads here."""
        host = self.headers.get("Host")
        own = f"http://{host}"
        # Browsers name the origin of every POST, and only those reach the spec.
        origin = self.headers.get("Origin", own if self.command == "GET" else None)
        if host in self.server.hosts and origin == own:
            return True
        self.send_error(HTTPStatus.FORBIDDEN, "Only this server's own page is answered")
        return False

    def _has_token(self) -> bool:
        """Every user of the machine can send requests here, with any headers."""
        start = f"/{self.server.token}/"
        if secrets.compare_digest(self.path[: len(start)].encode(), start.encode()):
            return True
        self.send_error(HTTPStatus.FORBIDDEN, "Open the whole address that the command has printed")
        return False

    @property
    def _asked(self) -> str:
        """The path after the token."""
        return self.path.removeprefix(f"/{self.server.token}/")

    def do_GET(self) -> None:
        if not self._is_ours():
            return
        if url := self.server.single_use_paths.pop(self.path, None):
            self.send_response(HTTPStatus.SEE_OTHER)
            self.send_header("Location", url)
            self.end_headers()
        elif not self._has_token():
            return
        elif self._asked:
            self.send_error(HTTPStatus.NOT_FOUND)
        else:
            self._send(self.server.page, "text/html")

    def do_POST(self) -> None:
        if not (self._is_ours() and self._has_token()):
            return
        kind = self._asked
        length = self.headers.get("Content-Length", "0")
        if kind not in (*KINDS, "version"):
            self.send_error(HTTPStatus.NOT_FOUND)
        elif not (length.isdecimal() and len(length) < 10 and int(length) <= MOST_BYTES):
            self.send_error(HTTPStatus.REQUEST_ENTITY_TOO_LARGE)
        else:
            query = self.rfile.read(int(length)).decode(errors="replace")
            self._send(json.dumps(self._answer(kind, query)), "application/json")

    def _answer(self, kind: str, query: str) -> dict[str, Any]:
        worker = self.server.worker
        if kind == "version":
            return {"version": worker.version}
        try:
            return worker.ask(WebUiRequest.of(kind, query))
        except UsageError as error:
            return {"error": str(error), "version": worker.version}

    def _send(self, text: str, kind: str) -> None:
        body = text.encode()
        self.send_response(HTTPStatus.OK)
        self.send_header("Content-Type", f"{kind}; charset=utf-8")
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Content-Security-Policy", self.server.policy)
        self.send_header("X-Content-Type-Options", "nosniff")
        self.send_header("Cache-Control", "no-store")
        self.end_headers()
        self.wfile.write(body)
