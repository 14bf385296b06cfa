"""Encodes a protocol's messages for the network."""

from __future__ import annotations

import json
from base64 import b64encode
from typing import Any

from .errors import LocalError, RemoteError
from .schema import checker, conform, reader, writer

_ENCODER = json.JSONEncoder(
    separators=(",", ":"), check_circular=False, default=lambda data: b64encode(data).decode()
)


class MessageCodec:
    """A codec derived from the annotations of message classes. A message is `[name, *fields]`.

    Fields may be `str`, `int`, `bool`, `bytes`, None, enumerations, tuples, frozensets,
    dataclasses and unions. Both directions check every field, and no name in the data can create
    an object of another class.
    """

    def __init__(self, messages: Any) -> None:
        """`messages` is a dataclass or a union of some. Raises TypeError for other fields."""
        self._kind = messages
        self._check = checker(messages)
        # A union has names, so the form of a message stays when a protocol gains a second one.
        self._write = writer(messages | None)
        self._read = reader(messages | None)

    def encode(self, message: object) -> bytes:
        """The message as JSON. Raises LocalError for one that `decode` would refuse."""
        return _ENCODER.encode(self.to_plain(message)).encode()

    def decode(self, data: bytes) -> Any:
        """The inverse of `encode`. Raises RemoteError."""
        try:
            plain = json.loads(data.decode())
        except (ValueError, RecursionError) as error:
            raise RemoteError(f"not a message: {data[:80]!r} ({error})") from error
        return self.from_plain(plain)

    def to_plain(self, message: object) -> Any:
        """The message as nested lists, for a driver with its own format. Raises LocalError."""
        try:
            return self._write(message if self._check(message) else conform(message, self._kind))
        except ValueError as error:
            raise LocalError(f"not a message: {error}") from error

    def from_plain(self, plain: object) -> Any:
        """The inverse of `to_plain`. Raises RemoteError."""
        try:
            message = self._read(plain)
        except ValueError as error:
            raise RemoteError(f"not a message: {error}") from error
        if message is None:
            raise RemoteError("not a message: null")
        return message
