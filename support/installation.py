"""The folders of this installation of Quorate, and the owner of any file."""

import os
import sys
import sysconfig
from enum import Enum
from functools import cache
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
PROTOCOL_PACKAGES = ("implementations", "integrations", "invariants", "models")
"""The folders that are judged."""
TOOL_PACKAGES = (
    "api",
    "checkers",
    "cli",
    "harness",
    "language",
    "reports",
    "runtime",
    "support",
    "traces",
)
PACKAGES = (*PROTOCOL_PACKAGES, *TOOL_PACKAGES)
RELEASES = f"{sys.implementation.cache_tag}-{sys.platform}"
"""The name of the folder into which Quorate itself installs releases of libraries."""


class Owner(Enum):
    """The party that a file belongs to."""

    PYTHON = "python"
    PACKAGE = "package"
    QUORATE = "quorate"
    USER = "user"


def _prefix(path: str | Path) -> str:
    return os.path.normcase(path) + os.sep


_ROOTS = ROOT, Path(__file__).parents[1]
_OURS = tuple(_prefix(root / name) for root in _ROOTS for name in PACKAGES)
# Homebrew's `sysconfig` names the library through a link. Windows keeps compiled modules apart.
_LIBRARY = os.path.dirname(os.__file__), sysconfig.get_path("stdlib"), f"{sys.base_prefix}/DLLs"
_PYTHONS = "<frozen", *map(_prefix, _LIBRARY), *map(_prefix, map(os.path.realpath, _LIBRARY))


@cache
def file_owner(file: str | Path) -> Owner:
    """The owner of a file or folder. It reads no disk, which may be a simulated one."""
    path = _prefix(file)
    if path.startswith(_OURS):
        return Owner.QUORATE
    if is_installed(file):  # Without a virtual environment, packages lie inside Python's library.
        return Owner.PACKAGE
    return Owner.PYTHON if path.startswith(_PYTHONS) else Owner.USER


def is_installed(file: str | Path) -> bool:
    """True for a file among the installed packages of any environment, which may include ours."""
    folders = os.path.normcase(file).split(os.sep)
    return not {"site-packages", "dist-packages", RELEASES}.isdisjoint(folders)


def is_library(file: str | Path) -> bool:
    """True for a file that nobody edits: Python's, or an installed one. A clone of ours is not."""
    return is_installed(file) or file_owner(file) is Owner.PYTHON
