"""A client that is made of HTTP templates."""

from __future__ import annotations

import json
import re
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from http.client import HTTPConnection, HTTPException, HTTPResponse
from typing import Any
from urllib.parse import quote, urlsplit

from .calls import Call, Endpoint, Refused
from .loopback import require_host
from .places import FIELD

FIELDS = ("key", "value", "old", "new", "client")

_MOST_BYTES = 1 << 24
_REDIRECTS = 4


@dataclass(frozen=True)
class Request:
    """The template of one operation. A status that is not 2xx, and not listed, says nothing."""

    path: str
    method: str = "GET"
    body: str | None = None
    headers: Mapping[str, str] = field(default_factory=dict)
    result: str = ""
    """The keys and indexes, joined by dots, that lead to the result in the answer's JSON."""
    missing: Sequence[int] = ()
    """Statuses that mean "no such key": the result of a read is null, and of others false."""
    refused: Sequence[int] = ()
    """Statuses with which the operation has certainly not happened."""


class Web:
    """One connection, which is kept. A request is sent again only where it is redirected."""

    def __init__(self, requests: Mapping[str, Request], port: str, node: Endpoint) -> None:
        self._requests, self._node = requests, node
        self._link = HTTPConnection(node.host, node.ports[port], timeout=node.timeout)
        self._link.connect()

    def perform(self, call: Call) -> Any:
        """The result. Raises Refused, and other errors if the outcome is unknown."""
        request = self._requests[call.f]
        values = {"key": call.key, "value": call.value, "client": self._node.client}
        if isinstance(call.value, tuple):
            values.update(zip(("old", "new"), call.value, strict=False))

        def fill(template: str, form: Callable[[Any], str]) -> str:
            return FIELD.sub(lambda found: form(values.get(found[1])), template)

        path = fill(request.path, lambda value: quote(str(value), safe=""))
        body = None if request.body is None else fill(request.body, json.dumps).encode()
        headers = {name: fill(text, str) for name, text in request.headers.items()}
        if body and body.startswith((b"{", b"[")) and "content-type" not in map(str.lower, headers):
            headers["Content-Type"] = "application/json"
        status, data = self._exchange(request.method, path, body, headers)
        if status in request.missing:
            return None if call.value is None else False
        if 200 <= status < 300 and status not in request.refused:
            return _result(data.decode(), request.result)
        problem = f"HTTP {status} {data[:80].decode(errors='replace')}"
        raise Refused(problem) if status in request.refused else HTTPException(problem)

    def _exchange(
        self, method: str, path: str, body: bytes | None, headers: Mapping[str, str]
    ) -> tuple[int, bytes]:
        deadline = time.monotonic() + self._node.timeout
        for _ in range(_REDIRECTS):
            self._link.request(method, path, body, headers)
            with self._link.getresponse() as answer:
                data = _body(answer, deadline)
            if answer.status not in (307, 308):
                break
            path = self._follow(answer.headers.get("Location", ""))
        return answer.status, data

    def _follow(self, location: str) -> str:
        """Connect to the node that a redirection names, and return the path."""
        url = urlsplit(location)
        if url.netloc:
            require_host(url.hostname or "", "a redirection")
            if (port := self._node.routes.get(url.port or 80)) is None:
                raise HTTPException(f"redirected to {location}, which is no node")
            self.close()
            self._link = HTTPConnection(self._node.host, port, timeout=self._node.timeout)
        return url._replace(scheme="", netloc="").geturl()

    def close(self) -> None:
        """Close the connection."""
        self._link.close()


def _body(answer: HTTPResponse, deadline: float) -> bytes:
    data = bytearray()
    while piece := answer.read1(1 << 16):
        data += piece
        if len(data) > _MOST_BYTES or time.monotonic() > deadline:
            raise HTTPException("the answer is too long, or too slow")
    if answer.length:
        raise HTTPException("the answer is cut off")
    return bytes(data)


def _result(text: str, path: str) -> Any:
    """The value in an answer. A store may give a number back as text."""
    found: Any = text or None
    with suppress(ValueError):
        found = json.loads(text)
    try:
        for step in filter(None, path.split(".")):
            found = found[int(step)] if isinstance(found, list) else found[step]
    except (LookupError, TypeError, ValueError):
        raise HTTPException(f"the answer has no {path}: {text[:80]}") from None
    return int(found) if isinstance(found, str) and re.fullmatch("[0-9]{1,18}", found) else found
