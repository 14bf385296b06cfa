"""Traces on disk: ITF JSON. `write` stores a trace; `read_document`, then `decode`, load one."""

from .document import ItfDocument, parse_document, read_document
from .files import decode, encode, is_untyped, render_json, write

__all__ = [
    "ItfDocument",
    "decode",
    "encode",
    "is_untyped",
    "parse_document",
    "read_document",
    "render_json",
    "write",
]
