"""Paths relative to the repository's root, as code hosts expect them."""

from __future__ import annotations

import os
import sysconfig
from collections.abc import Sequence
from pathlib import Path

from ..support.omissions import SourceLine

_INSTALLED = tuple(Path(sysconfig.get_path(kind)) for kind in ("purelib", "platlib", "stdlib"))


def root() -> Path:
    """The root of the enclosing git repository, or the current folder."""
    here = Path.cwd()
    folders = (here, *here.parents)
    return next((folder for folder in folders if (folder / ".git").exists()), here)


def from_root(place: SourceLine) -> SourceLine | None:
    """The place with its file from the repository's root.

    None for files outside of it, and for packages that are installed in it: they are not committed.
    """
    file = Path(os.path.abspath(place.file))
    folder = root()
    if not file.is_relative_to(folder) or any(file.is_relative_to(one) for one in _INSTALLED):
        return None
    return SourceLine(file.relative_to(folder).as_posix(), place.line)


def shown(places: Sequence[SourceLine]) -> SourceLine | None:
    """The first location inside the repository, or else the first one."""
    return next((one for one in places if from_root(one)), places[0] if places else None)
