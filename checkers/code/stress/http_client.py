"""A client that is made of HTTP templates.

In a body, placeholders are written as JSON. The key `port` of `[client]` names the port, by default
the first, and `refused` there holds for all templates. Redirections with 307 or 308 are followed.

A request with `{sequence}` whose outcome is unknown is sent again to other nodes, with the same
number. `{session}` is the result of the operation `session`, which a client calls when it first
needs one, and again after the status 410. Without that operation, it is the client's number.

For a `cas` without `result`, the status 2xx means success if the answer is empty. If `refused` has
a status below 500, 2xx means success unless the answer is 0 or contains `false`.
"""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from http import HTTPStatus
from http.client import HTTPConnection, HTTPException, HTTPResponse
from itertools import count
from typing import Any
from urllib.parse import quote, urlsplit

from quorate.support.limits import Deadline

from .calls import ClientCall, Endpoint, Refused
from .loopback import require_host
from .templates import FIELD

FIELDS = ("key", "value", "old", "new", "client", "session", "sequence")

_MOST_BYTES = 1 << 24
_REDIRECTS = _RETRIES = 4


class UnlistedStatus(HTTPException):
    """An answer whose status is not 2xx, and is in no list of the operation's template."""

    def __init__(self, problem: str, status: int) -> None:
        super().__init__(problem)
        self.status = status


@dataclass(frozen=True)
class HttpRequestTemplate:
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

    @property
    def fields(self) -> list[str]:
        """The names of the placeholders."""
        return FIELD.findall(" ".join([self.path, self.body or "", *self.headers.values()]))


class HttpTemplateClient:
    """One connection, which is kept. Only a request with a `{sequence}` is ever sent twice."""

    def __init__(
        self, requests: Mapping[str, HttpRequestTemplate], port: str, node: Endpoint
    ) -> None:
        self._requests = requests
        self._node = node
        self._ports = [one[port] for one in node.others.values() if port in one]
        self._link = HTTPConnection(node.host, node.ports[port], timeout=node.timeout)
        self._link.connect()

    def perform(self, call: ClientCall) -> Any:
        """The result. Raises Refused, and other errors if the outcome is unknown."""
        request = self._requests[call.f]
        client = self._node.client
        values = {"key": call.key, "value": call.value, "client": client}
        if isinstance(call.value, tuple):
            values.update(zip(("old", "new"), call.value, strict=False))
        if {"session", "sequence"}.isdisjoint(request.fields):
            return self._attempt(request, values)
        if "session" not in self._node.memory:
            self._node.memory["session"] = self._open_session(), count(1)
        session, numbers = self._node.memory["session"]
        values["session"] = session
        if "sequence" not in request.fields:
            return self._attempt(request, values)
        values["sequence"] = next(numbers)
        try:
            return self._attempt(request, values)
        except (OSError, HTTPException):
            return self._again(request, values)

    def _open_session(self) -> Any:
        if "session" not in self._requests:
            return self._node.client
        try:
            return self._attempt(self._requests["session"], {"client": self._node.client})
        except (OSError, HTTPException) as error:
            self.close()
            raise Refused(f"no session: {error}") from None

    def _again(self, request: HttpRequestTemplate, values: Mapping[str, Any]) -> Any:
        """Repeat a request at the other nodes. A refusal says nothing of the first attempt."""
        for _ in range(_RETRIES):
            time.sleep(self._node.timeout / _RETRIES)
            self._switch(self._ports[(self._ports.index(self._link.port) + 1) % len(self._ports)])
            with suppress(Refused, OSError, HTTPException):
                return self._attempt(request, values)
        raise HTTPException(f"no answer in {_RETRIES + 1} attempts")

    def _switch(self, port: int) -> None:
        self.close()
        self._link = HTTPConnection(self._node.host, port, timeout=self._node.timeout)

    def _attempt(self, request: HttpRequestTemplate, values: Mapping[str, Any]) -> Any:
        def fill(template: str, form: Callable[[Any], str]) -> str:
            return FIELD.sub(lambda found: form(values.get(found[1])), template)

        path = fill(request.path, lambda value: quote(str(value), safe=""))
        body = None if request.body is None else fill(request.body, json.dumps).encode()
        headers = {name: fill(text, str) for name, text in request.headers.items()}
        if body and body.startswith((b"{", b"[")) and "content-type" not in map(str.lower, headers):
            headers["Content-Type"] = "application/json"
        status, data = self._exchange(request.method, path, body, headers)
        # Without an operation that opens another session, the numbers must never begin anew.
        if status == HTTPStatus.GONE and "session" in self._requests:
            self._node.memory.pop("session", None)
        if status in request.missing:
            return None if values.get("value") is None else False
        if 200 <= status < 300 and status not in request.refused:
            found = _result(data.decode(), request.result)
            if request is self._requests.get("cas") and not request.result:
                by_status = not data or any(one < 500 for one in request.refused)
                return True if by_status and found != 0 and b"false" not in data.lower() else found
            return found
        problem = f"HTTP {status} {data[:80].decode(errors='replace')}"
        raise Refused(problem) if status in request.refused else UnlistedStatus(problem, status)

    def _exchange(
        self, method: str, path: str, body: bytes | None, headers: Mapping[str, str]
    ) -> tuple[int, bytes]:
        deadline = Deadline(self._node.timeout)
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
            self._switch(port)
        return url._replace(scheme="", netloc="").geturl()

    def close(self) -> None:
        """Close the connection."""
        self._link.close()


class JsonClient:
    """The base of a Python client for the nodes of `quorate serve`, whose port is named `http`."""

    def __init__(self, node: Endpoint) -> None:
        self._link = HTTPConnection(node.host, node.ports["http"], timeout=node.timeout)
        self._timeout = node.timeout
        self._link.connect()

    def ask(self, method: str, path: str, missing: Any = None, **body: object) -> Any:
        """The answer's JSON, or `missing` for a 404. A `Refused` begins with the status."""
        self._link.request(method, path, json.dumps(body) if body else None)
        with self._link.getresponse() as answer:
            data = _body(answer, Deadline(self._timeout))
        if answer.status == 200:
            return json.loads(data)
        if answer.status == 404 and missing is not None:
            return missing
        problem = f"{answer.status} {data[:80].decode(errors='replace').strip()}"
        if answer.status in (500, 504):
            raise HTTPException(problem)
        refusal = Refused(problem)
        refusal.status = answer.status
        raise refusal

    def close(self) -> None:
        """Close the connection."""
        self._link.close()


def _body(answer: HTTPResponse, deadline: Deadline) -> bytes:
    data = bytearray()
    while piece := answer.read1(1 << 16):
        data += piece
        if len(data) > _MOST_BYTES or deadline.is_over:
            raise HTTPException("the answer is too long, or too slow")
    if answer.length:
        raise HTTPException("the answer is cut off")
    return bytes(data)


def _result(text: str, path: str) -> Any:
    """The value in an answer."""
    found: Any = text or None
    with suppress(ValueError):
        found = json.loads(text)
    try:
        for step in filter(None, path.split(".")):
            found = found[int(step)] if isinstance(found, list) else found[step]
    except (LookupError, TypeError, ValueError):
        raise HTTPException(f"the answer has no {path}: {text[:80]}") from None
    return found
