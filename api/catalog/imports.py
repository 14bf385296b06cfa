"""Gives a call the modules that a command would import, in a process that has imported others.

A command starts afresh. A function may be called again after a file was edited, or for another
project whose modules have the same names. Python would then hand it the wrong code.
"""

from __future__ import annotations

import contextlib
import importlib
import linecache
import os
import struct
import sys
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from pathlib import Path
from types import ModuleType

from ...harness.user_errors import is_own
from ...support.errors import UsageError
from .objects import held_modules

_Stamp = tuple[int, int]
"""The time of a file's last change in nanoseconds, and its size."""
_UNKNOWN = (0, 0)
_BYTECODE_HEADER = struct.Struct("<4sIII")  # magic number, flags, the source's time and size


@dataclass(frozen=True)
class _Imported:
    """A module of the user's. A reload gives it a new `spec`, and so a new record."""

    module: ModuleType
    spec: ModuleSpec
    file: str
    stamp: _Stamp
    by_caller: bool

    @property
    def is_edited(self) -> bool:
        return _stamp(self.file) != self.stamp


_imported: dict[str, _Imported] = {}


class _CallImports:
    """Finds modules in the folders of one call, before other files of the user's."""

    def __init__(self) -> None:
        self._folders: list[str] = []
        self._project_folders: list[str] = []
        self._earlier = dict(_imported)
        self._set_aside: dict[str, _Imported] = {}
        """The caller's modules that are out of `sys.modules` until the call ends."""

    def find_spec(
        self, name: str, path: Sequence[str] | None = None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        """Leave to Python what it has in its library, in installed packages or on PYTHONPATH."""
        if path is not None:
            return None
        chosen = filter(None, os.environ.get("PYTHONPATH", "").split(os.pathsep))
        nearest = PathFinder.find_spec(name, [*chosen, *self._folders, *self._project_folders])
        if nearest is None or nearest.origin is None:
            return None
        usual = PathFinder.find_spec(name)
        return nearest if usual and usual.origin and is_own(usual.origin) else None

    def enter(self, folder: Path, project_folders: Sequence[str]) -> None:
        """Take out of `sys.modules` what would hide the files of a folder as they are now."""
        if str(folder) in self._folders:
            return
        self._folders.append(str(folder))
        self._project_folders += project_folders
        given = held_modules()
        present = {
            name: record
            for name, record in self._earlier.items()
            if sys.modules.get(name) is record.module and record.module not in given
        }
        hiding = {name for name, record in present.items() if self._hides_another(name, record)}
        nearby = tuple(os.path.join(place, "") for place in (str(folder), *project_folders))
        related = {
            name
            for name, record in present.items()
            if record.file.startswith(nearby) or not record.by_caller
        }
        edited = {name for name in related if present[name].is_edited}
        if not (hiding or edited):
            return
        # Whatever has imported an outdated module is outdated too.
        is_caller_outdated = any(present[name].by_caller for name in edited)
        dependent = {name for name in related if is_caller_outdated or not present[name].by_caller}
        for name in hiding | dependent:
            self._remove(name, present[name])

    def _hides_another(self, name: str, record: _Imported) -> bool:
        """True if a module, or its package, has the name of another in the call's folders."""
        wanted = self.find_spec(name.partition(".")[0])
        if wanted is None:
            return False
        places = wanted.submodule_search_locations or [str(wanted.origin)]
        file = Path(record.file).resolve()
        return not any(file.is_relative_to(Path(place).resolve()) for place in places)

    def _remove(self, name: str, record: _Imported) -> None:
        _unbind(name)
        if record.by_caller:
            self._set_aside[name] = record
        if record.is_edited and record.spec.cached:
            with contextlib.suppress(OSError):  # Bytecode tells times apart by whole seconds.
                os.remove(record.spec.cached)

    def restore(self) -> None:
        """Give the caller its modules back, and forget all that may refer to their stand-ins."""
        if not self._set_aside:
            return
        for name, record in _imported.items():
            if not record.by_caller:
                _unbind(name)
        for name, record in sorted(self._set_aside.items()):
            _bind(name, record.module)
        _imported.update(self._set_aside)


_current: _CallImports | None = None


@contextlib.contextmanager
def fresh_imports() -> Iterator[None]:
    """Make names and paths inside the block mean the files as they are now."""
    global _current
    if _current is not None:
        yield
        return
    importlib.invalidate_caches()
    linecache.checkcache()
    _record_modules(by_caller=True)
    _current = imports = _CallImports()
    sys.meta_path.insert(sys.meta_path.index(PathFinder), imports)
    try:
        yield
    finally:
        _current = None
        sys.meta_path.remove(imports)
        _record_modules(by_caller=False)
        imports.restore()


def prepare_imports(folder: Path, project_folders: Sequence[str]) -> None:
    """Announce that a module is about to be loaded from a folder."""
    if _current is not None:
        _current.enter(folder, project_folders)


def note_imports() -> None:
    """Note the files of modules that were just loaded, which may be edited while the call runs."""
    if _current is not None:
        _record_modules(by_caller=False)


def require_unedited(spec: type) -> None:
    """Raise UsageError if the compiler would read another text than a class was made from."""
    for base in spec.__mro__:
        record = _imported.get(base.__module__)
        if record is not None and record.is_edited and os.path.exists(record.file):
            raise UsageError(
                f"{record.file} has changed since {base.__name__} was imported from it: "
                "reload the module, or give the file in place of the class"
            )


def _record_modules(*, by_caller: bool) -> None:
    """Bring `_imported` up to date with `sys.modules`."""
    earlier = dict(_imported)
    _imported.clear()
    for name, module in sys.modules.copy().items():
        spec = vars(module).get("__spec__") if type(module) is ModuleType else None
        if spec is None or spec.name != name or name.startswith("quorate."):
            continue
        if name in earlier and earlier[name].spec is spec:
            _imported[name] = earlier[name]
        elif str(spec.origin).endswith(".py") and is_own(spec.origin):
            stamp = _stamp_at_import(spec) if by_caller else _stamp(spec.origin)
            _imported[name] = _Imported(module, spec, spec.origin, stamp, by_caller)


def _stamp(file: str) -> _Stamp:
    try:
        status = os.stat(file)
    except OSError:
        return _UNKNOWN
    return status.st_mtime_ns, status.st_size


def _stamp_at_import(spec: ModuleSpec) -> _Stamp:
    """The stamp of a module that is first seen now. Only its bytecode can tell of an edit."""
    changed, size = stamp = _stamp(str(spec.origin))
    if sys.dont_write_bytecode or type(spec.loader) is not SourceFileLoader or not spec.cached:
        return stamp
    # Bytecode that cannot be written may be older than the import.
    with contextlib.suppress(OSError, struct.error), open(spec.cached, "r+b") as bytecode:
        _, flags, *compiled = _BYTECODE_HEADER.unpack(bytecode.read(_BYTECODE_HEADER.size))
        if not flags and compiled != [changed // 10**9, size]:
            return _UNKNOWN
    return stamp


def _unbind(name: str) -> None:
    module = sys.modules.pop(name, None)
    package, _, last = name.rpartition(".")
    if package in sys.modules and vars(sys.modules[package]).get(last, False) is module:
        delattr(sys.modules[package], last)


def _bind(name: str, module: ModuleType) -> None:
    sys.modules[name] = module
    package, _, last = name.rpartition(".")
    if package in sys.modules:
        vars(sys.modules[package]).setdefault(last, module)
