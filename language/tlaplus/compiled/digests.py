"""A digest of all that a translation depends on, but for its hints.

It is taken from the terms and not from their files, which may have changed since they were read.
"""

from __future__ import annotations

import hashlib
import sys
from collections.abc import Iterator
from dataclasses import is_dataclass
from functools import cache
from pathlib import Path
from typing import Any

from ...base.kinds import SourceSpan
from ..core.specification import Specification
from ..core.values import Function
from .samples import state_text

_SOURCES = "tlaplus/**/*.py", "ir/*.py", "ltl/*.py", "symmetry/*.py", "values/*.py", "base/kinds.py"


def translation_key(specification: Specification) -> str:
    """A digest of a specification with its positions in files, and of our own code."""
    module = specification.module
    own = module.name, module.variables, module.order.names, module.assumptions, module.effects
    parts = {**vars(specification), "module": own}
    text = "\0".join((_own_digest(), *_words(tuple(parts.values()))))
    return hashlib.sha256(text.encode(errors="surrogatepass")).hexdigest()


def meaning_key(root: object) -> str:
    """A digest of some terms and the definitions that they use, wherever those are written."""
    text = "\0".join(_words(root, with_places=False))
    return hashlib.sha256(text.encode(errors="surrogatepass")).hexdigest()


def _words(root: object, *, with_places: bool = True) -> Iterator[str]:
    """The words of a graph of terms. A node that comes again is given by its number."""
    numbers: dict[int, int] = {}
    waiting: list[Any] = [root]
    while waiting:
        item = waiting.pop()
        if isinstance(item, tuple):
            yield f"({len(item)}"
            waiting += item
        elif type(item) is SourceSpan:
            yield f"{item.file}:{item.line}:{item.column}" if with_places else ""
        elif isinstance(item, frozenset | Function):
            yield state_text((item,))
        elif not is_dataclass(item):
            yield f"{type(item).__name__} {item!r}"
        elif id(item) in numbers:
            yield f"#{numbers[id(item)]}"
        else:
            numbers[id(item)] = len(numbers)
            yield type(item).__name__
            waiting += [getattr(item, name) for name in item.__dataclass_fields__]


@cache
def _own_digest() -> str:
    digest = hashlib.sha256(sys.version.encode())
    for pattern in _SOURCES:
        for file in sorted(Path(__file__).parents[2].glob(pattern)):
            digest.update(file.read_bytes())
    return digest.hexdigest()
