"""The framing of messages: a letter, a length and a body."""

from __future__ import annotations

import struct
from collections.abc import Iterator, Sequence

VERSION = 3 << 16
CANCEL_REQUEST = 80877102
TLS_REQUEST = 80877103
GSS_REQUEST = 80877104
HEADER = 5
ASIDE_KINDS = b"CCPBECC"
_length_at = struct.Struct("!xI").unpack_from


def message(kind: bytes, body: bytes = b"") -> bytes:
    """Frame a message. The first of a connection has no kind."""
    return kind + (len(body) + 4).to_bytes(4) + body


def decoded(data: bytes, codec: str = "utf-8") -> str:
    """Text from which `encoded` restores the bytes, also those that are not valid."""
    return data.decode(codec, "surrogateescape")


def encoded(text: str, codec: str = "utf-8") -> bytes:
    """See `decoded`."""
    return text.encode(codec, "surrogateescape")


def aside(sql: str) -> bytes:
    """Messages that run a statement, and spare the client's unnamed statement and portal."""
    name = b"quorate_aside\0"
    close = message(b"C", b"P" + name) + message(b"C", b"S" + name)
    parse = message(b"P", name + encoded(sql) + bytes(3))
    return (
        close
        + parse
        + message(b"B", name + name + bytes(6))
        + message(b"E", name + bytes(4))
        + close
    )


def error(severity: str, code: str, text: str) -> bytes:
    """An ErrorResponse."""
    fields = {"S": severity, "V": severity, "C": code, "M": text}
    listed = "".join(f"{letter}{value}\0" for letter, value in fields.items())
    return message(b"E", encoded(listed) + b"\0")


def query(sql: str) -> bytes:
    """A simple query."""
    return message(b"Q", encoded(sql) + b"\0")


SYNC = message(b"S")
FLUSH = message(b"H")
READY = message(b"Z", b"I")


def take_messages(buffer: bytearray) -> list[bytes]:
    """Remove the complete messages from a buffer."""
    found = []
    start = 0
    size = len(buffer)
    while start + HEADER <= size:
        end = start + 1 + _length_at(buffer, start)[0]
        if end > size:
            break
        found.append(bytes(buffer[start:end]))
        start = end
    del buffer[:start]
    return found


def values(body: bytes, start: int = 0) -> Iterator[bytes | None]:
    """The counted values of a row, or of a statement's parameters."""
    at = start + 2
    for _ in range(int.from_bytes(body[start:at])):
        (size,) = struct.unpack_from("!i", body, at)
        at += 4
        yield None if size < 0 else body[at : at + size]
        at += max(size, 0)


def data_row(cells: Sequence[bytes | None]) -> bytes:
    """The DataRow that has these `values`."""
    sized = (b"\xff" * 4 if cell is None else len(cell).to_bytes(4) + cell for cell in cells)
    return message(b"D", len(cells).to_bytes(2) + b"".join(sized))


def error_fields(response: bytes, codec: str = "utf-8") -> dict[str, str]:
    """The fields of an ErrorResponse by their letters: `C` is the SQLSTATE, and `M` the message."""
    fields = response[HEADER:].decode(codec, "replace").split("\0")
    return {field[0]: field[1:] for field in fields if field}
