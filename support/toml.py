"""Parses TOML within bounded time and memory."""

from __future__ import annotations

import functools
import re
import tomllib
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from .errors import FileError


@functools.lru_cache(maxsize=128)
def toml_table(path: Path, text: str) -> dict[str, Any]:
    """Parse the text of a file. The result is shared: do not change it. Raises FileError."""
    if _LONG_KEY.search(text):  # tomllib takes memory with the square of its length
        raise FileError(_TOO_DEEP.format(path))
    try:
        table = tomllib.loads(text)
    except RecursionError:
        raise FileError(_TOO_DEEP.format(path)) from None
    except ValueError as error:  # also a number beyond all measure
        raise FileError(f"{path}: not TOML: {error}") from None
    level: list[Any] = [table]
    for _ in range(_DEEPEST):
        level = [inner for one in level for inner in _inside(one)]
    if level:
        raise FileError(_TOO_DEEP.format(path))
    return table


_DEEPEST = 50
_KEY = r"""(?:[\w-]+|"[^"\n]*"|'[^'\n]*')[ \t]*"""
_LONG_KEY = re.compile(rf"^[ \t]*(?:{_KEY}\.[ \t]*){{{_DEEPEST}}}", re.MULTILINE)
_TOO_DEEP = f"{{}}: tables and arrays stand in each other more than {_DEEPEST} deep"


def _inside(value: Any) -> Iterable[Any]:
    """The tables and arrays in one."""
    inner = value.values() if isinstance(value, dict) else value
    return (one for one in inner if isinstance(one, dict | list))
