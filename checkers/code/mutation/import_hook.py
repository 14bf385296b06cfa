"""Substitutes a mutated module at import time.

As a pytest plugin, it loads the mutant from a file before any test is imported, also in
pytest-xdist workers.
"""

from __future__ import annotations

import importlib.abc
import importlib.machinery
import marshal
import os
import sys
from collections.abc import Sequence
from pathlib import Path
from types import CodeType, ModuleType

PLANTED = "QUORATE_MISTAKE"
"""The variable of the environment that names the file."""


class MutantImportHook(importlib.abc.MetaPathFinder, importlib.abc.Loader):
    """An import hook that supplies one mutated module."""

    def __init__(self, name: str, code: CodeType) -> None:
        self.name = name
        self.code = code

    def find_spec(
        self, fullname: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> importlib.machinery.ModuleSpec | None:
        """The module, as a package where the right one is a package."""
        if fullname != self.name:
            return None
        folder = [str(Path(self.code.co_filename).parent)]
        is_package = Path(self.code.co_filename).name == "__init__.py"
        spec = importlib.machinery.ModuleSpec(fullname, self, origin=self.code.co_filename)
        spec.submodule_search_locations = folder if is_package else None
        return spec

    def exec_module(self, module: ModuleType) -> None:
        """Run the mistaken code."""
        exec(self.code, vars(module))


def write(file: Path, name: str, code: CodeType) -> None:
    """Write a module for a process whose environment names the file."""
    file.write_bytes(marshal.dumps((name, code)))


if PLANTED in os.environ:
    _planted = Path(os.environ[PLANTED]).read_bytes()
    sys.meta_path.insert(0, MutantImportHook(*marshal.loads(_planted)))
