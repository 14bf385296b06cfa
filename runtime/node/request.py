"""A client's request on its way through a node."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from time import monotonic
from typing import Any, TypeVar

import msgspec

T = TypeVar("T")


class HttpError(Exception):
    """A route's error for the client. Any status but 500 and 504 says that nothing was done."""

    def __init__(self, status: int, reason: str) -> None:
        super().__init__(reason)
        self.status = status


class ForwardRequest(HttpError):
    """Another node has to take the request, and the runtime forwards it there if it can."""

    def __init__(self, node: str | None) -> None:
        super().__init__(503, f"cannot reach {node} from here" if node else "no leader is known")
        self.node = node


@dataclass(eq=False, repr=False, slots=True)
class HttpRequest:
    """A request that gets one answer. Later answers are ignored."""

    method: str
    path: str
    body: bytes
    respond: Callable[[HttpRequest, int, bytes], None]
    answer_fields: bytes = b""
    """Further lines for the head of the answer."""
    began: float = field(default_factory=monotonic)
    done: bool = False
    forwarded: bool = False
    waiting_in: dict[HttpRequest, Any] = field(default_factory=dict)
    """A table that the request leaves when it is answered."""

    def read(self, kind: type[T]) -> T:
        """The JSON body as a dataclass, a msgspec Struct or a plain type. Raises HttpError."""
        try:
            return msgspec.json.decode(self.body or b"{}", type=kind)
        except (ValueError, RecursionError) as error:
            raise HttpError(400, f"bad body: {str(error)[:200]}") from None

    def answer(self, value: object, status: int = 200) -> None:
        """Answer with a value as JSON."""
        self.finish(status, msgspec.json.encode(value) + b"\n")

    def fail(self, status: int, reason: str) -> None:
        """Answer with an error."""
        self.finish(status, error_body(reason))

    def finish(self, status: int, body: bytes) -> None:
        """Answer with a body that is encoded already."""
        if not self.done:
            self.done = True
            self.waiting_in.pop(self, None)
            self.respond(self, status, body)


def error_body(reason: str) -> bytes:
    """The body of every error."""
    return msgspec.json.encode({"error": reason.encode(errors="replace").decode()}) + b"\n"
