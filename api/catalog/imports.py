"""Gives a call the modules that a command would import, in a process that has imported others.

Code under test runs in a fork, which forgets the user's modules: see `FreshStart`. A spec is also
imported in the caller's process, since results refer to its class. There it is imported again if
its files were edited, or if another project has modules of the same names.
"""

from __future__ import annotations

import contextlib
import importlib
import linecache
import os
import sys
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from importlib.machinery import ModuleSpec, PathFinder
from pathlib import Path
from types import ModuleType

from quorate.harness.evidence.modules import imported_by
from quorate.harness.user_errors import is_own
from quorate.language.base.graphs import depth_first
from quorate.language.base.sources import module_file
from quorate.language.cpython.reachable_code import ReachableCode
from quorate.language.declare.flaws import with_flaws
from quorate.language.spec import Spec
from quorate.support.errors import UsageError
from quorate.support.omissions import OmissionKind

from ..observer import current_observer
from .edits import (
    file_digest,
    has_old_bytecode,
    has_old_function,
    is_old,
    may_be_old,
    reads_on_import,
    remove_old_bytecode,
)
from .objects import held_modules


@dataclass
class _Imported:
    """A module of the user's. A reload gives it a new `spec`, and so a new record."""

    module: ModuleType
    spec: ModuleSpec
    file: str
    digest: bytes | None
    """That of the file at the import; None if it was edited before we saw it."""
    by_caller: bool
    holds_old_code: bool = False
    may_be_old: bool = False

    @property
    def is_edited(self) -> bool:
        return file_digest(self.file) != self.digest

    @cached_property
    def specs(self) -> list[type[Spec]]:
        members = list(vars(self.module).values())
        classes = (member for member in members if issubclass(type(member), type))
        return [cls for cls in classes if Spec in cls.__mro__ and cls.__module__ == self.spec.name]

    @property
    def imports(self) -> set[str]:
        """The names of its package, of the modules that it imports, and of those of its flaws."""
        derived = (cls for spec in self.specs for cls in spec.__subclasses__())
        flawed = (cls for cls in derived if cls.__module__ == self.spec.name)
        return self._written_imports | {base.__module__ for cls in flawed for base in cls.__mro__}

    @cached_property
    def _written_imports(self) -> set[str]:
        names = {self.spec.parent or ""}
        with contextlib.suppress(Exception):  # A proxy among its globals raises anything.
            names.update(imported_by(self.spec.name))
        return names


_imported: dict[str, _Imported] = {}
_libraries: dict[str, ModuleType] = {}
"""The modules that are not the user's. After a fork, each look into one would copy its pages."""
_added_folders: set[str] = set()
"""The entries of `sys.path` that calls have added."""


class _CallImports:
    """Finds modules in the folders of one call, before other files of the user's."""

    def __init__(self, *, for_command: bool) -> None:
        self.is_for_command = for_command
        self._first_path = set(sys.path)
        self.folders: list[str] = []
        self._project_folders: list[str] = []
        self._earlier = dict(_imported)
        self._set_aside: dict[str, _Imported] = {}
        """The caller's modules that are out of `sys.modules` until the call ends."""
        self.outdated: list[_Imported] = []
        """The outdated modules that must stay, because they define an object of the call."""

    def find_spec(
        self, name: str, path: Sequence[str] | None = None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        """Leave to Python what it has in its library, in installed packages or on PYTHONPATH."""
        found = PathFinder.find_spec(name, path)
        if found is None or not _is_users(found):
            return found
        packages = name.split(".")[:-1]
        folders = [os.path.join(folder, *packages) for folder in self._search_path()]
        if path is not None:  # A namespace package has a folder in each project.
            folders = [folder for folder in folders if folder in path]
        nearest = PathFinder.find_spec(name, folders)
        if nearest is not None and nearest.origin is not None:
            found = nearest
        remove_old_bytecode(found)
        return found

    def _search_path(self) -> list[str]:
        chosen = filter(None, os.environ.get("PYTHONPATH", "").split(os.pathsep))
        return [*chosen, *self.folders, *self._project_folders]

    def enter(self, folder: Path, project_folders: Sequence[str]) -> None:
        """Take out of `sys.modules` what would hide the files of a folder as they are now."""
        if str(folder) in self.folders:
            return
        self.folders.append(str(folder))
        self._project_folders += project_folders
        _added_folders.update({str(folder), *project_folders} - self._first_path)
        present = {
            name: record
            for name, record in self._earlier.items()
            if sys.modules.get(name) is record.module
        }
        given = {module.__name__ for module in held_modules()} & present.keys()
        search_path = self._search_path()
        hiding = {name for name in present.keys() - given if _hides(present[name], search_path)}
        edited = {
            name for name, record in present.items() if record.holds_old_code or record.is_edited
        }
        if not (hiding or edited):
            return
        replaced = {name for name in edited if not present[name].by_caller}
        for name in _with_importers(replaced, present):  # The next call will not see these edits.
            present[name].holds_old_code = True
        edited = _with_importers(edited, present)
        self.outdated += [present[name] for name in edited & given]
        for name in _with_importers(hiding | edited, present) - given:
            self._remove(name, present[name])

    def _remove(self, name: str, record: _Imported) -> None:
        _unbind(name)
        if record.by_caller:
            self._set_aside[name] = record
        remove_old_bytecode(record.spec)

    def suspicion(self, record: _Imported, folder: Path) -> str:
        """The reason that an import of a folder's module may not be what its author meant."""
        if len(self.folders) > 1 and _hides(record, [str(folder)]):
            return f"is imported in place of its namesake in {folder}"
        if self.is_for_command:
            return ""
        if record.may_be_old and record.module not in held_modules():
            return "was written while this process ran, maybe after it was imported"
        parents = {str(parent) for parent in Path(record.file).parents}
        reachable = {*self._search_path(), *(set(sys.path) - _added_folders)}
        if parents & _added_folders and not parents & reachable:
            return "is found only because an earlier call has used its folder"
        return ""

    def restore(self) -> None:
        """Give the caller its modules back, and forget all that may refer to their stand-ins."""
        for name in _with_importers(self._set_aside, _imported) & _imported.keys():
            if not _imported[name].by_caller:
                _forget(name)
        for name, record in sorted(self._set_aside.items()):
            _bind(name, record.module)
        _imported.update(self._set_aside)


_current: _CallImports | None = None


@contextlib.contextmanager
def fresh_imports(*, for_command: bool = False) -> Iterator[None]:
    """Make names and paths inside the block mean the files as they are now."""
    global _current
    if _current is not None:
        yield
        return
    importlib.invalidate_caches()
    linecache.checkcache()
    _record_modules(by_caller=True)
    _current = imports = _CallImports(for_command=for_command)
    sys.meta_path.insert(sys.meta_path.index(PathFinder), imports)
    try:
        yield
    finally:
        _current = None
        sys.meta_path.remove(imports)
        _record_modules(by_caller=False)
        imports.restore()


class FreshStart:
    """Makes a fork forget the user's modules, so that it imports them as a new process would.

    The modules behind the objects that the caller has given stay, with all that they import.
    """

    def __init__(self, given: Iterable[ModuleType]) -> None:
        self.spec_places: dict[str, str] = {}
        """The places from which modules were loaded that are no code, each with its module."""
        roots = {module.__name__ for module in given} & sys.modules.keys()
        for name in roots - _imported.keys():  # such as a script or a notebook
            if not name.startswith("quorate."):
                with contextlib.suppress(Exception):  # A proxy among its globals raises anything.
                    roots.update(imported_by(name))
        self.kept = kept = _with_imports(roots & _imported.keys(), _imported)
        self._forgotten = {name: _imported[name] for name in _imported.keys() - kept}
        for name in self._forgotten:
            _forget(name)
        self._inherited = dict(sys.modules)
        in_use = {str(parent) for name in kept for parent in Path(_imported[name].file).parents}
        unused = _added_folders - in_use - set(_current.folders if _current else ())
        sys.path[:] = [entry for entry in sys.path if entry not in unused]

    def is_new(self, name: str) -> bool:
        """True for a module of the user's that was imported after the start."""
        if name.startswith("quorate.") or sys.modules.get(name) is self._inherited.get(name):
            return False
        return is_own(module_file(name) or "<")

    def spec_modules(self) -> set[str]:
        """The user's modules that have a spec or its claims, and all that they import."""
        _record_modules(by_caller=False)
        roots = {name for name, record in _imported.items() if record.specs}
        return _with_imports(roots | (_imported.keys() & self.spec_places.values()), _imported)

    def take_back(self) -> bool:
        """Take the caller's modules after all, but for outdated ones. False if there is none."""
        records = {
            name: record
            for name, record in self._forgotten.items()
            if record.by_caller and name not in sys.modules
        }
        edited = {name for name, x in records.items() if x.is_edited or x.holds_old_code}
        for name in _with_importers(edited, self._forgotten):
            records.pop(name, None)
        for name, record in sorted(records.items()):
            _bind(name, record.module)
            self._inherited[name] = record.module
        _imported.update(records)
        return bool(records)


_start: FreshStart | None = None


def start_afresh(given: Iterable[ModuleType] = ()) -> None:
    """Begin a `FreshStart` in a fork that is going to run code."""
    global _start
    _record_modules(by_caller=False)
    _start = FreshStart([*given, *held_modules()])


def has_started_afresh() -> bool:
    """True in a fork that has called `start_afresh`."""
    return _start is not None


def current_start() -> FreshStart:
    """The start of this fork."""
    assert _start is not None
    return _start


def is_for_command() -> bool:
    """True if a command has made the outermost call."""
    return _current is not None and _current.is_for_command


def prepare_imports(folder: Path, project_folders: Sequence[str]) -> None:
    """Announce that a module is about to be loaded from a folder."""
    if _current is not None:
        _current.enter(folder, project_folders)


def note_imports() -> None:
    """Note the files of modules that were just loaded, which may be edited while the call runs."""
    if _current is not None:
        _record_modules(by_caller=False)


def require_current(module: ModuleType) -> None:
    """Raise UsageError if a name has led to an outdated module that cannot be imported again."""
    for record in _current.outdated if _current else ():
        if record.module is module:
            raise _outdated(record)


def doubt_imports(name: str, folder: Path) -> None:
    """Add a doubt for each import of a module that may have got other code than was meant."""
    if _current is None or name not in _imported:
        return
    doubts = current_observer().doubts
    for used in sorted(_with_imports([name], _imported)):
        record = _imported[used]
        if reason := _current.suspicion(record, folder):
            doubt = OmissionKind.OTHER_MODULE.of(f"{record.file} {reason}")
            if doubt not in doubts:
                doubts.append(doubt)


def is_outdated(name: str) -> bool:
    """True if a loaded module of the user's was made from another text than its file has now."""
    record = _imported.get(name)
    if _current is None or record is None or sys.modules.get(name) is not record.module:
        return False
    return record.is_edited or has_old_function(record.module)


def may_hold_old_data(name: str) -> bool:
    """True for a module that a fork has kept with a given class, and that read data on import."""
    if _start is None or name not in _start.kept or _start.is_new(name):
        return False
    return name in sys.modules and reads_on_import(sys.modules[name])


def require_unedited(spec: type[Spec]) -> None:
    """Raise UsageError if the compiler would read another text than a class was made from."""
    flawed = with_flaws(spec)
    for base in reversed(flawed.__mro__):
        record = _imported.get(base.__module__)
        if record is not None and record.is_edited and os.path.exists(record.file):
            raise _changed(record.file, base.__name__)
    for function in ReachableCode(flawed, ()).functions:
        if is_old(function):
            raise _changed(function.__code__.co_filename, function.__qualname__)
    record = _imported.get(spec.__module__)
    if record is not None and record.holds_old_code and flawed is not spec:
        raise _outdated(record)
    if record is not None and not record.by_caller and _hides(record, sys.path):
        raise UsageError(
            f"{spec.__name__} comes from {record.file}, which an earlier call has imported, and "
            f"not from your own module {spec.__module__}: give the file in place of the class"
        )


def _outdated(record: _Imported) -> UsageError:
    return UsageError(
        f"{record.file}, or a file that it imports, has changed since it was imported: "
        "reload the modules, or give only names and files"
    )


def _changed(file: str, name: str) -> UsageError:
    return UsageError(
        f"{file} has changed since {name} was imported from it: "
        "reload the module, or give the file in place of the class"
    )


def _hides(record: _Imported, search_path: Iterable[str]) -> bool:
    """True if a module, or its package, has the name of another of the user's in these folders."""
    folders = list(search_path)
    for part in record.spec.name.split("."):
        wanted = PathFinder.find_spec(part, folders)
        if wanted is None:
            return False
        folders = list(wanted.submodule_search_locations or [str(wanted.origin)])
        if wanted.origin is not None:  # Otherwise it is a namespace package.
            if wanted.origin == record.file or not _is_users(wanted):
                return False
            file = Path(record.file).resolve()
            return not any(file.is_relative_to(Path(place).resolve()) for place in folders)
    return False


def _is_users(spec: ModuleSpec) -> bool:
    return spec.origin is not None and is_own(spec.origin)


def _with_importers(names: Collection[str], records: Mapping[str, _Imported]) -> set[str]:
    """Some modules, and all that import them directly or through others."""
    found = set(names)
    new = set(names)
    while new:
        new = {name for name in records.keys() - found if records[name].imports & new}
        found |= new
    return found


def _with_imports(names: Collection[str], records: Mapping[str, _Imported]) -> set[str]:
    """Some modules, and all that they import directly or through others."""
    return set(depth_first(names, lambda name: filter(records.__contains__, records[name].imports)))


def _record_modules(*, by_caller: bool) -> None:
    """Bring `_imported` up to date with `sys.modules`."""
    earlier = dict(_imported)
    kept: dict[str, _Imported] = {}
    _imported.clear()
    for name, module in sys.modules.copy().items():
        if _libraries.get(name) is module:
            continue
        spec = vars(module).get("__spec__") if type(module) is ModuleType else None
        if spec is None or spec.name != name:
            continue
        if name in earlier and earlier[name].spec is spec:
            _imported[name] = kept[name] = earlier.pop(name)
        elif name.startswith("quorate."):
            _libraries[name] = module
        elif str(spec.origin).endswith(".py") and is_own(spec.origin):
            _imported[name] = _first_seen(module, spec, by_caller=by_caller)
        elif spec.origin is not None:  # A namespace package may get an `__init__.py` by a reload.
            _libraries[name] = module
    if by_caller:  # A reload leaves the old code in the modules that have imported it.
        reloaded = {name for name, record in earlier.items() if record.is_edited}
        for name in _with_importers(reloaded, kept) - reloaded:
            kept[name].holds_old_code = True


def _first_seen(module: ModuleType, spec: ModuleSpec, *, by_caller: bool) -> _Imported:
    """The record of a module. The caller may have edited its file since the import."""
    file = str(spec.origin)
    record = _Imported(module, spec, file, file_digest(file), by_caller)
    if by_caller:
        record.holds_old_code = has_old_function(module)
        record.may_be_old = may_be_old(spec)
        if not sys.dont_write_bytecode and has_old_bytecode(spec):
            record.digest = None
            remove_old_bytecode(spec)  # A reload could take it again.
    return record


def _forget(name: str) -> None:
    _unbind(name)
    del _imported[name]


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
