"""Builds translations from the parts in `lua/`, and finds the text that belongs to a digest."""

from __future__ import annotations

import gc
import hashlib
import re
import sys
from functools import cache, lru_cache
from pathlib import Path
from traceback import walk_stack
from typing import Any

from quorate.support import heap

from .expiry import SHIFT

_FOLDER = Path(__file__).with_name("lua")
_HANDLERS = "expiry", "streams", "order", "sharing"
_ONE_COMMAND = b"return {notes, handlers[ARGV[1]:lower()](ARGV)}"
_REBIND = b"function rebind(...) redis, server = ... end"
LIBRARY_NAME = re.compile(rb'(#!lua [^\n]*?name="?)(\w+)', re.IGNORECASE)
_NEARBY = 3  # references from a local variable
_texts: dict[bytes, bytes | None] = {}


def _joined(*parts: str) -> bytes:
    texts = [(_FOLDER / f"{part}.lua").read_bytes() for part in ("common", *parts)]
    return b"local SHIFT = %d\n%b" % (SHIFT, b"".join(texts))


@cache
def translations() -> dict[bytes, bytes]:
    """For each handler's name, a script that takes the words of the command as its arguments.

    It has only one part, since Lua builds all its functions anew in each call.
    """
    texts = [_joined(part) + _ONE_COMMAND for part in _HANDLERS]
    return {name: text for text in texts for name in re.findall(rb"handlers\.(\w+)", text)}


def digest(script: bytes) -> bytes:
    """The name by which EVALSHA knows a script."""
    return hashlib.sha1(script, usedforsecurity=False).hexdigest().encode()


@lru_cache(maxsize=256)
def wrapped(script: bytes) -> bytes:
    """The translation of a script of the program. Lines keep their numbers."""
    shebang = b""
    if script.startswith(b"#!"):
        shebang, newline, script = script.partition(b"\n")
        shebang += newline
    ending = _joined(*_HANDLERS, "view")
    return b"%blocal function program(redis, server, ...) %b\nend %b" % (shebang, script, ending)


@lru_cache(maxsize=256)
def wrapped_library(code: bytes, tag: str) -> bytes:
    """The translation of a library, whose names get a prefix. Lines keep their numbers."""
    shebang, _, body = code.partition(b"\n")
    lines = [
        LIBRARY_NAME.sub(rb"\1%b\2" % tag.encode(), shebang),
        b"local rebind local function library(redis, server) %b %b" % (_REBIND, body),
        b"end local TAG = '%b' local function translated(ARGV, program)" % tag.encode(),
        _joined(*_HANDLERS, "view") + b"end",
        (_FOLDER / "library.lua").read_bytes(),
    ]
    return b"\n".join(lines)


def remember(script: bytes) -> bytes:
    """Keep a script for `text_of`, and return its digest."""
    name = digest(script)
    _texts[name] = script
    return name


def is_registered(name: bytes) -> bool:
    """True if a script is being called through the result of redis-py's `register_script`."""
    for frame, _ in walk_stack(sys._getframe(1)):
        is_driver = frame.f_globals.get("__package__") in ("redis", "redis.commands")
        if is_driver and frame.f_code.co_qualname.endswith("Script.__call__"):
            return bool(frame.f_locals["self"].sha.encode() == name)
    return False


def text_of(name: bytes) -> bytes | None:
    """The script with a digest, if the program has it anywhere.

    It may have been loaded before the run, and the server does not give it back.
    """
    if name not in _texts:
        callers = walk_stack(sys._getframe(1))
        variables = [value for frame, _ in callers for value in frame.f_locals.values()]
        nearby = _search(name, variables, _NEARBY)
        _texts[name] = nearby or _search(name, [sys.modules, *variables, *heap.all_objects()])
        variables.clear()
    return _texts[name]


def _search(name: bytes, objects: list[Any], depth: int = sys.maxsize) -> bytes | None:
    seen: set[int] = set()
    while objects and depth >= 0:
        fresh = {id(found): found for found in objects if id(found) not in seen}
        seen.update(fresh)
        for found in fresh.values():
            text = found.encode(errors="replace") if type(found) is str else found
            is_likely = type(text) is bytes and (b"return" in text or b"call" in text)
            if is_likely and digest(text) == name:
                return bytes(text)
        objects = gc.get_referents(*fresh.values())
        depth -= 1
    return None
