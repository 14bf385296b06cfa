"""Files as the pages of a repository name them: from its root, wherever the command ran."""

from __future__ import annotations

import os
import sysconfig
from collections.abc import Sequence
from pathlib import Path

from .judged import SourceLine

_INSTALLED = tuple(Path(sysconfig.get_path(kind)) for kind in ("purelib", "platlib", "stdlib"))


def root() -> Path:
    """The folder of the repository that we are in; without one, the folder that we are in."""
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
    """Of the places that something is about, the first that the repository has; else the first."""
    return next((one for one in places if from_root(one)), places[0] if places else None)
