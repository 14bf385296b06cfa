"""The messages between nodes with sockets, and their wording for diagrams."""

from __future__ import annotations

import io
import pickle
import re
import zlib
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any

from quorate.support.plurals import counted

_HEADERS = (0, 2, 4, 8)  # the usual sizes of a length in front of a message
_WIDTH = 300
_UNPACKED = 1 << 16
_WORD = re.compile(rb"[A-Za-z_][\w.:-]{2,}")


@dataclass(frozen=True)
class Packet:
    """Data, or a phrase such as "a reset". The network knows by its `number` where it goes."""

    content: bytes | str
    number: int = field(compare=False, repr=False)

    def __str__(self) -> str:
        text = f"TCP: {self.content}" if isinstance(self.content, str) else _readable(self.content)
        return text if len(text) <= _WIDTH else f"{text[:_WIDTH]}..."


class _DataUnpickler(pickle.Unpickler):
    """Reads only plain data, so that showing a message runs no code."""

    def find_class(self, module: str, name: str) -> Any:
        if (module, name) == ("_codecs", "encode"):  # Protocol 2 writes bytes that way.
            return str.encode
        raise pickle.UnpicklingError


def _readable(data: bytes) -> str:
    """Text or a pickle, also behind a length or compressed; otherwise the words among the bytes."""
    searched = data
    for header in _HEADERS:
        body = data[header:]
        with suppress(zlib.error):
            if unpacked := zlib.decompressobj().decompress(body, _UNPACKED):
                searched = body = unpacked
        with suppress(Exception):  # A damaged pickle raises anything.
            if body.startswith(pickle.PROTO):
                return repr(_DataUnpickler(io.BytesIO(body)).load())
            if (text := " ".join(body.decode().split())) and text.isprintable():
                return text
    words = b" ".join(_WORD.findall(searched)).decode()
    return f"{counted(len(data), 'byte')}: {words or data[:16].hex(' ')}"
