"""Lists the files of the code under test, and doubts those that may not be the ones meant."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from importlib.machinery import PathFinder
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING

from quorate.harness.evidence.modules import OURS, imported_by, is_code
from quorate.language.base.sources import module_file
from quorate.support.files import from_here
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.results import TestedCode

from .catalog.edits import file_digest
from .catalog.imports import is_outdated, may_hold_old_data
from .catalog.loading import source_folders
from .observer import current_observer
from .saved_runs import doubts_about_native_test

if TYPE_CHECKING:
    from quorate.reports.judged import JobResult

    from .catalog.model import Model


def note_implementation(model: Model, name: str) -> None:
    """Have the result of this call name the files of an implementation that is loaded."""
    tested = current_observer().tested
    if (key := (model.name, name)) not in tested:
        tested[key] = files_of_implementation(model, name)


def note_module(module: ModuleType) -> None:
    """Have the result of this call name the files of a module and of its imports."""
    current_observer().tested[module.__name__] = files_behind(module)


def note_jobs(jobs: Iterable[JobResult]) -> None:
    """Have the result of this call name the files that workers have tested."""
    for job in jobs:  # Their doubts are among those of the jobs.
        current_observer().tested[job.tested.files] = TestedCode(job.tested.files)


def files_of_implementation(model: Model, name: str) -> TestedCode:
    """The files of an adapter and its code, or those that a program's command names."""
    if (program := model.program_code(name)) is not None:
        return TestedCode(program.files, (*program.doubts, *doubts_about_native_test(model, name)))
    if "@" in name and ":" not in name:  # A version of a package is installed for the purpose.
        return TestedCode()
    return files_behind(model.adapter_module(name))


def files_behind(module: ModuleType) -> TestedCode:
    """The files of a module and of all that it imports.

    An installed library is left out, unless the project has a file of the same name.
    """
    folders = _folders_of(module)
    files = set()
    doubts: list[Omission] = []
    names = [module.__name__]
    for name in names:  # It grows on the way.
        if name.partition(".")[0] in sys.stdlib_module_names and name != module.__name__:
            continue
        own = _file_in(folders, name)
        file = module_file(name) if name in sys.modules else own and _file_to_import(name)
        if not (own or is_code(name)):
            continue
        if os.path.isfile(file):
            files.add(from_here(file))
            doubts += _doubts(name, file, own, folders)
        if name in sys.modules:
            names += sorted(set(_imports_of(name)).difference(names))
    return TestedCode(tuple(sorted(files)), tuple(doubts))


def _doubts(name: str, file: str, own: str, folders: Sequence[str]) -> Iterator[Omission]:
    """The doubts about a module's `file`. `own` is the project's file of that name, if any."""
    is_hiding = own and not any(_file_in([folder], name) == file for folder in folders)
    if is_hiding and file_digest(file) != file_digest(own):
        yield OmissionKind.HIDDEN_FILE.of(f"{from_here(file)} in place of {from_here(own)}")
    if is_outdated(name):
        yield OmissionKind.EDITED_FILE.of(from_here(file))
    if may_hold_old_data(name):
        reason = "was imported with the given class, and keeps the data that it read then"
        yield OmissionKind.OTHER_MODULE.of(f"{from_here(file)} {reason}")


def _imports_of(name: str) -> Iterator[str]:
    """The modules that a module imports, and its package."""
    with suppress(Exception):  # A proxy among its globals raises anything.
        yield from filter(None, imported_by(name))
    if "." in name and not name.startswith(OURS):
        yield name.rpartition(".")[0]


def _folders_of(module: ModuleType) -> list[str]:
    """The folders in which a module's project has its own files, the nearest first."""
    file = module_file(module.__name__)
    if module.__name__.startswith(OURS) or not (os.path.isfile(file) and is_code(module.__name__)):
        return []
    folder = Path(file).absolute().parent
    while (folder / "__init__.py").exists():
        folder = folder.parent
    return list(dict.fromkeys([str(folder), *source_folders(folder)]))


def _file_in(folders: Sequence[str], name: str) -> str:
    """The first file in some folders that has the name of a module; empty if there is none."""
    if name.partition(".")[0] == OURS.rstrip("."):
        return ""
    stems = [os.path.join(folder, *name.split(".")) for folder in folders]
    files = (stem + ending for stem in stems for ending in (f"{os.sep}__init__.py", ".py"))
    return next(filter(os.path.isfile, files), "")


def _file_to_import(name: str) -> str:
    """The file that a later import, as inside a function, will get. Nothing is imported."""
    folders = sys.path
    file = ""
    for part in name.split("."):
        if (found := PathFinder.find_spec(part, folders)) is None:
            return ""
        folders = list(found.submodule_search_locations or ())
        file = found.origin or ""
    return file
