"""The frames of RESP, and a small client."""

from __future__ import annotations

import select
from collections.abc import Sequence
from typing import Any, Self

from ..contract import Address
from ..links import dial

Word = bytes | str | int

OK = b"+OK\r\n"
QUEUED = b"+QUEUED\r\n"
_STRINGS = b"$=!"
_AGGREGATES = b"*~>%"
_MAP = ord("%")


class ReplyError(Exception):
    """The server has answered with an error."""

    @property
    def frame(self) -> bytes:
        """The error as the server sends it."""
        return f"-{self}\r\n".encode()


def bulk(word: Word) -> bytes:
    """The frame of a string."""
    data = word if isinstance(word, bytes) else str(word).encode()
    return b"$%d\r\n%b\r\n" % (len(data), data)


def encode(*words: Word) -> bytes:
    """The frame of a command."""
    return b"*%d\r\n%b" % (len(words), b"".join(map(bulk, words)))


def scan(data: bytes | bytearray, at: int = 0, missing: int = 1) -> tuple[int, int]:
    """Skip frames as far as they have arrived. Return the position and the number missing."""
    while missing and (line_end := data.find(b"\r\n", at)) >= 0:
        kind = data[at]
        end = line_end + 2
        if kind in _STRINGS and (size := int(data[at + 1 : line_end])) >= 0:
            end += size + 2
            if end > len(data):
                break
        elif kind in _AGGREGATES:
            missing += max(int(data[at + 1 : line_end]), 0) * (2 if kind == _MAP else 1)
        at = end
        missing -= 1
    return at, missing


def elements(frame: bytes) -> list[bytes]:
    """The frames within an array, a set or a map. Any other frame has none."""
    found = []
    at = frame.index(b"\n") + 1 if frame[0] in _AGGREGATES else len(frame)
    while at < len(frame):
        end, _ = scan(frame, at)
        found.append(frame[at:end])
        at = end
    return found


def decode(frame: bytes) -> Any:
    """Bytes, a number, None, a list or a `ReplyError`. A map is a flat list, as in version 2."""
    return _decode(frame, 0)[0]


def _decode(frame: bytes, at: int) -> tuple[Any, int]:
    kind = frame[at]
    end = frame.index(b"\r\n", at) + 2
    data = frame[at + 1 : end - 2]
    if kind in b"_" or (data == b"-1" and kind in b"$*"):
        return None, end
    if kind in _AGGREGATES:
        values = []
        for _ in range(int(data) * (2 if kind == _MAP else 1)):
            value, end = _decode(frame, end)
            values.append(value)
        return values, end
    if kind in _STRINGS:
        data = frame[end : end + int(data)]
        end += len(data) + 2
    if kind in b"-!":
        return ReplyError(data.decode(errors="replace")), end
    return int(data) if kind in b":" else data, end


def pairs(cells: list[Any]) -> dict[Any, Any]:
    """The map that a flat list stands for."""
    return dict(zip(cells[::2], cells[1::2], strict=True))


def checked(frame: bytes) -> Any:
    """Decode a frame. Raises ReplyError."""
    if isinstance(answer := decode(frame), ReplyError):
        raise answer
    return answer


class RedisClient:
    """A connection that blocks in real time. OSError means that it is broken."""

    def __init__(self, address: Address) -> None:
        self.link = dial(address)
        self._buffer = bytearray()

    @classmethod
    def logged_in(cls, address: Address, credentials: Sequence[bytes]) -> Self:
        """Connect with the arguments of AUTH, if there are any. Raises ReplyError."""
        client = cls(address)
        try:
            if credentials:
                client.call("AUTH", *credentials)
        except BaseException:
            client.close()
            raise
        return client

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def call(self, *words: Word) -> Any:
        """Run a command and decode its answer. Raises ReplyError."""
        self.link.sendall(encode(*words))
        return checked(self.receive())

    def has_data(self, patience: float) -> bool:
        """True if something arrives within so many seconds."""
        poll = select.poll()
        poll.register(self.link, select.POLLIN)
        return bool(self._buffer or poll.poll(patience * 1000))

    def receive(self) -> bytes:
        """Wait for the next frame."""
        end, missing = scan(self._buffer)
        while missing:
            if not (data := self.link.recv(65536)):
                raise ConnectionResetError("Redis has closed the connection")
            self._buffer += data
            end, missing = scan(self._buffer, end, missing)
        frame = bytes(self._buffer[:end])
        del self._buffer[:end]
        return frame

    def close(self) -> None:
        """Close the connection."""
        self.link.close()
