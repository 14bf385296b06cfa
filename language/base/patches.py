"""Attributes that the compiler adds to the author's classes, to treat them as records.

The originals are kept, so that a digest of the sources is the same before and after translation.
"""

from __future__ import annotations

from typing import Any

_ORIGINALS = "__quorate_originals__"
_ABSENT = object()


def patch_class(cls: type, name: str, value: object) -> None:
    """Set an attribute of a class."""
    if _ORIGINALS not in vars(cls):
        setattr(cls, _ORIGINALS, {_ORIGINALS: _ABSENT})
    vars(cls)[_ORIGINALS].setdefault(name, vars(cls).get(name, _ABSENT))
    setattr(cls, name, value)


def original_vars(cls: type) -> dict[str, Any]:
    """The attributes of a class without its patches."""
    found = {**vars(cls), **vars(cls).get(_ORIGINALS, {})}
    return {name: value for name, value in found.items() if value is not _ABSENT}
