"""The folders of a node: it works in its own, and writes in no other."""

from __future__ import annotations

import os
import sys
import tempfile
from collections.abc import Iterator
from contextlib import chdir, contextmanager
from pathlib import Path

from quorate.language.base.attributes import replaced


class NodeFolders:
    """A node's folder, and one beside it for its temporary files."""

    def __init__(self, folder: Path) -> None:
        self._working = os.path.realpath(folder)
        self._temporary = f"{self._working}.tmp"
        self._own = (f"{self._working}/", f"{self._temporary}/")
        for path in self._own:
            os.makedirs(path, exist_ok=True)

    @contextmanager
    def entered(self) -> Iterator[None]:
        """Make them the process's working and temporary folder. Imports find what they did."""
        search_path = sys.path
        if any(str(entry)[:1] != "/" for entry in search_path):
            search_path = [_anchored(entry) for entry in search_path]
        with (
            replaced(sys, "path", search_path),
            replaced(tempfile, "tempdir", self._temporary),
            chdir(self._working),
        ):
            yield
            self._working = os.getcwd()

    def may_write(self, path: str) -> bool:
        """True for a path in these folders, and for a device such as /dev/null."""
        return os.path.dirname(path) == "/dev" or f"{os.path.realpath(path)}/".startswith(self._own)


def _anchored(entry: str) -> str:
    """An absolute entry of `sys.path`. One that names no file belongs to an import hook."""
    is_relative = str(entry)[:1] != "/" and os.access(entry or ".", os.F_OK)
    return os.path.abspath(entry) if is_relative else entry
