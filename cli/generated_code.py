"""Spares a command most of the work of compiling the methods of Quorate's own dataclasses.

`dataclasses` writes each method as text and compiles it, in every process. For the hundreds of
classes that a check imports, that is an eighth of its start. Most methods are never called, so they
are compiled at their first call where Python makes them one by one (before 3.13). The others are
kept in the cache. The text is the key, so nothing that is kept can be out of date.
"""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import marshal
import re
import zlib
from collections.abc import Iterator
from importlib.util import MAGIC_NUMBER
from types import FunctionType
from typing import Any

from quorate.support import cache

_ENGINES = tuple(
    f"quorate.{folder}."
    for folder in ("api", "checkers", "cli", "harness", "language", "reports", "support", "traces")
)
_METHOD = re.compile(r"def __create_fn__\(.*\n (def (__\w+__)\((?s:.*))\n return \2")
_FIRST_CALL = eval("lambda *given, **named: __compiled__()(*given, **named)").__code__.replace(
    co_qualname="__create_fn__"  # by which other code knows a generated method
)


@contextlib.contextmanager
def reusing_dataclass_code() -> Iterator[None]:
    """Have `dataclasses` run code from the cache within the block, and keep what is new after."""
    path = cache.cache_directory() / f"dataclasses-{MAGIC_NUMBER.hex()}.code"
    known = _loaded(cache.read(path) or b"")
    before = len(known)

    def run(text: str, names: dict[str, Any] | None, *more: Any) -> None:
        module = str(names and names.get("__name__"))
        if more and module.startswith(_ENGINES) and (method := _METHOD.fullmatch(text)):
            more[0]["__create_fn__"] = functools.partial(_deferred, module, *method.groups())
            return
        code = known.get(text)
        if code is None:  # `exec` would hand on this module's `from __future__`
            code = marshal.dumps(compile(text, "<string>", "exec", dont_inherit=True))
            if module.startswith("quorate."):
                known[text] = code
        exec(marshal.loads(code), names, *more)

    vars(dataclasses)["exec"] = run
    try:
        yield
    finally:
        del vars(dataclasses)["exec"]
        if len(known) > before:
            with contextlib.suppress(MemoryError):  # the command has its result already
                content = marshal.dumps(known)
                cache.write(path, _checksum(content) + content, quietly=True)


def _deferred(module: str, text: str, name: str, /, **names: Any) -> FunctionType:
    """A method that replaces its own code by that of a text when it is first called."""

    def compiled() -> FunctionType:
        made: dict[str, FunctionType] = {}
        exec(compile(text, "<string>", "exec", dont_inherit=True), names, made)
        real = made[name]
        method.__defaults__ = real.__defaults__
        method.__kwdefaults__ = real.__kwdefaults__
        method.__annotations__ = real.__annotations__
        method.__code__ = real.__code__.replace(co_qualname=f"__create_fn__.<locals>.{name}")
        return method

    names |= {"__name__": module, "__compiled__": compiled}
    method = FunctionType(_FIRST_CALL, names, name)
    return method


def _loaded(entry: bytes) -> dict[str, bytes]:
    """The code by its text; none if the entry is damaged."""
    checksum = entry[:4]
    content = entry[4:]
    return marshal.loads(content) if content and checksum == _checksum(content) else {}


def _checksum(content: bytes) -> bytes:
    return zlib.crc32(content).to_bytes(4)
