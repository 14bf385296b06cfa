"""The values that running code can report, and no spec can make."""

from __future__ import annotations

import base64
import hashlib
import re
from collections.abc import Iterator, Mapping
from typing import Any

from ..base.kinds import NodeSort
from .core import Node, Text, Value, singular
from .tuples import field_names, has_fields


class CannotJudge(Exception):
    """Raised by a rule that cannot tell from the reports.

    The result gives its text as a doubt, unless it comes from a scenario or from `@permits`.
    """


class Unknown(Text):
    """A part of a state that has not been reported.

    `UNKNOWN` may be any value. With another text, it stands for the same value wherever it occurs.
    """

    __slots__ = ()


UNKNOWN = Unknown("?")


def has_unknown(value: Value) -> bool:
    """True if any part of a frozen value is `Unknown`."""
    if isinstance(value, int | str | Node | None):
        return isinstance(value, Unknown)
    if isinstance(value, tuple):
        return any(map(has_unknown, value))
    if isinstance(value, Mapping):
        return any(map(has_unknown, value.values()))
    names = field_names(value) if has_fields(value) else ()
    return any(has_unknown(getattr(value, name)) for name in names)


class OpaquePayload(Node):
    """A payload that has no name in the spec, such as a no-op. Its text identifies it."""

    __slots__ = ("_text",)

    def __init__(self, sort: NodeSort, text: str) -> None:
        digest = hashlib.blake2b(text.encode(errors="surrogatepass"), digest_size=8).digest()
        super().__init__(sort, int.from_bytes(digest))
        self._text = text

    @property
    def name(self) -> str:
        """The payload as the code has reported it."""
        return self._text

    def __reduce__(self) -> tuple[Any, ...]:
        return OpaquePayload, (self.sort, self._text)


def from_client(payload: object) -> bool:
    """True for a payload that is or contains a client's value, and False for the code's own."""
    if isinstance(payload, OpaquePayload):
        name = re.compile(rf"{singular(payload.sort.name)}\d".encode())
        return any(map(name.search, _readings(payload.name)))
    return payload is not None


def _readings(text: str) -> Iterator[bytes]:
    """A text, and the bytes that it may hold as a list of numbers, in hex or in base64."""
    yield text.encode(errors="replace")
    yield bytes(int(number) % 256 for number in re.findall(r"[0-9]{1,3}", text))
    for digits in re.findall(r"(?:[0-9a-fA-F]{2})+", text):
        yield bytes.fromhex(digits)
    for word in re.findall(r"[A-Za-z0-9+/_-]+", text):
        yield base64.urlsafe_b64decode(word + "A" * (-len(word) % 4))
