"""Keeps the compiled methods of Quorate's own dataclasses, as Python keeps compiled modules.

`dataclasses` writes each method as text and compiles it, in every process. For the hundreds of
classes that a check imports, that is a fifth of its start. The text is the key, so nothing that is
kept can be out of date.
"""

from __future__ import annotations

import contextlib
import dataclasses
import marshal
import zlib
from collections.abc import Iterator
from importlib.util import MAGIC_NUMBER
from typing import Any

from quorate.support import cache


@contextlib.contextmanager
def reusing_dataclass_code() -> Iterator[None]:
    """Have `dataclasses` run code from the cache within the block, and keep what is new after."""
    path = cache.cache_directory() / f"dataclasses-{MAGIC_NUMBER.hex()}.code"
    known = _loaded(cache.read(path) or b"")
    before = len(known)

    def run(text: str, names: dict[str, Any] | None, *more: Any) -> None:
        code = known.get(text)
        if code is None:  # `exec` would hand on this module's `from __future__`
            code = marshal.dumps(compile(text, "<string>", "exec", dont_inherit=True))
            if names and str(names.get("__name__")).startswith("quorate."):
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


def _loaded(entry: bytes) -> dict[str, bytes]:
    """The code by its text; none if the entry is damaged."""
    checksum = entry[:4]
    content = entry[4:]
    return marshal.loads(content) if content and checksum == _checksum(content) else {}


def _checksum(content: bytes) -> bytes:
    return zlib.crc32(content).to_bytes(4)
